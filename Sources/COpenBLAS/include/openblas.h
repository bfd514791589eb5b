// Matrix products by the system's OpenBLAS, or on macOS by Accelerate. It is loaded on first use, so that a program starts without it.
#pragma once

#ifdef __cplusplus
extern "C" {
#endif

// 1 if the machine has the library.
int cob_is_installed(void);

// C[M, N] = A · B, added to C if `adds` is 1; rows are lda, ldb and ldc apart. OpenBLAS uses only the calling thread.
// a_transposed = 0: A is [M, K]; 1: A is [K, M]. b_transposed = 0: B is [K, N]; 1: B is [N, K]. Nothing may be asked of a machine
// without the library.
void cob_sgemm(int a_transposed, int b_transposed, int M, int N, int K, const float *A, int lda, const float *B, int ldb, int adds,
               float *C, int ldc);

#ifdef __cplusplus
}
#endif
