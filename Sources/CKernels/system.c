#include "CKernels.h"

#ifdef __GLIBC__
#include <malloc.h>

void ck_return_large_blocks(int bytes) { mallopt(M_MMAP_THRESHOLD, bytes); }
#else
void ck_return_large_blocks(int bytes) { (void)bytes; }
#endif

#include <sched.h>
#include <time.h>

void ck_wait(long turn) {
    if (turn > 8000) {
        // An interruption only shortens the pause.
        (void)nanosleep(&(struct timespec){0, 50000}, 0);
        return;
    }
    if (turn > 4000) {
        sched_yield();
        return;
    }
#if defined(__x86_64__)
    __builtin_ia32_pause();
#elif defined(__aarch64__)
    __asm__ volatile("yield");
#endif
}
