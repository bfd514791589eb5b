// Matrix products by the system's OpenBLAS, which is loaded when it is first asked for, so that a program starts without it.
#pragma once

#ifdef __cplusplus
extern "C" {
#endif

// 1 if the machine has OpenBLAS.
int cob_is_installed(void);

// C[M, N] = A · B, added to C if `adds` is 1; rows are lda, ldb and ldc apart. On the calling thread alone.
// a_transposed = 0: A is [M, K]; 1: A is [K, M]. b_transposed = 0: B is [K, N]; 1: B is [N, K]. Nothing may be asked of a machine
// without OpenBLAS.
void cob_sgemm(int a_transposed, int b_transposed, int M, int N, int K, const float *A, int lda, const float *B, int ldb, int adds,
               float *C, int ldc);

#ifdef __cplusplus
}
#endif
