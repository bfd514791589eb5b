#include "openblas.h"

#include <dlfcn.h>
#include <pthread.h>
#include <string.h>

// As in every CBLAS: row-major order, plain and transposed.
enum { ROW_MAJOR = 101, PLAIN = 111, TRANSPOSED = 112 };

static void (*sgemm)(int order, int a_form, int b_form, int M, int N, int K, float factor, const float *A, int lda, const float *B,
                     int ldb, float kept, float *C, int ldc);

static void load(void) {
#ifdef __APPLE__
    void *library = dlopen("/System/Library/Frameworks/Accelerate.framework/Accelerate", RTLD_NOW | RTLD_LOCAL);
    void *product = library ? dlsym(library, "cblas_sgemm") : 0;
#else
    void *library = dlopen("libopenblas.so.0", RTLD_NOW | RTLD_LOCAL);
    if (!library) return;
    void *product = dlsym(library, "cblas_sgemm"), *set_threads = dlsym(library, "openblas_set_num_threads");
    if (!product || !set_threads) return;
    // Shards are the parallelism; a BLAS with threads of its own would fight them.
    void (*set_num_threads)(int);
    memcpy(&set_num_threads, &set_threads, sizeof set_threads);
    set_num_threads(1);
#endif
    memcpy(&sgemm, &product, sizeof product);
}

int cob_is_installed(void) {
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, load);
    return sgemm != 0;
}

void cob_sgemm(int a_transposed, int b_transposed, int M, int N, int K, const float *A, int lda, const float *B, int ldb, int adds,
               float *C, int ldc) {
    if (!cob_is_installed()) __builtin_trap();
    sgemm(ROW_MAJOR, a_transposed ? TRANSPOSED : PLAIN, b_transposed ? TRANSPOSED : PLAIN, M, N, K, 1, A, lda, B, ldb, adds ? 1 : 0, C, ldc);
}
