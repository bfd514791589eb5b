// For sched_getaffinity.
#define _GNU_SOURCE

#include "CKernels.h"

#ifdef __GLIBC__
#include <malloc.h>

void ck_return_large_blocks(int bytes) { mallopt(M_MMAP_THRESHOLD, bytes); }
#else
void ck_return_large_blocks(int bytes) { (void)bytes; }
#endif

#include <sched.h>
#include <time.h>
#include <unistd.h>

int ck_affinity_cores(void) {
#ifdef __linux__
    // One cpu_set_t holds 1,024 cores; Linux supports up to 8,192.
    cpu_set_t mask[8];
    if (sched_getaffinity(getpid(), sizeof mask, mask) == 0) return CPU_COUNT_S(sizeof mask, mask);
#endif
    return 0;
}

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
