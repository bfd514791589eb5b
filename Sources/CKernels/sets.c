// Chooses the fastest instruction set of this processor, once, before main.
#include "sets.h"

#if defined(__x86_64__) && !defined(CK_EMULATED)
#include <cpuid.h>
#elif defined(__aarch64__) && defined(__linux__)
#include <sys/auxv.h>
#endif

// The fastest first.
static const ck_set sets[] = {
#if HAS_X86_SETS
    // Intel's AVX512-BF16 has half the throughput of its fp32, and a quarter of its 16-bit VNNI.
    {"avx512bf16", "avx512", CK_HAS_AVX512 | CK_HAS_AVX512VNNI | CK_HAS_AVX512BF16, CK_IS_AMD, &ck_avx512, &ck_avx512bf16_dots},
    {"avx512vnni", "avx512", CK_HAS_AVX512 | CK_HAS_AVX512VNNI, 0, &ck_avx512, &ck_avx512vnni_dots},
    {"avx512", "avx512", CK_HAS_AVX512, 0, &ck_avx512, &ck_avx512_dots},
    {"avxvnni", "avx2", CK_HAS_AVX2 | CK_HAS_AVXVNNI, 0, &ck_avx2, &ck_avxvnni_dots},
    {"avx2", "avx2", CK_HAS_AVX2, 0, &ck_avx2, &ck_avx2_dots},
#endif
#if HAS_ARM_SETS
    {"neonbf16", "baseline", CK_HAS_NEON_DOT | CK_HAS_NEON_BF16, 0, &ck_baseline, &ck_neonbf16_dots},
    {"neondot", "baseline", CK_HAS_NEON_DOT, 0, &ck_baseline, &ck_neondot_dots},
#endif
    {"baseline", "baseline", 0, 0, &ck_baseline, 0},
};

ck_set ck_chosen = {"baseline", "baseline", 0, 0, &ck_baseline, 0};

static unsigned processor_features(void) {
#if defined(CK_EMULATED)
    return ~0u;
#elif defined(__x86_64__)
    __builtin_cpu_init();
    unsigned features = __builtin_cpu_is("amd") ? CK_IS_AMD : 0, a = 0, b, c, d;
    if (__builtin_cpu_supports("avx2") && __builtin_cpu_supports("fma") && __builtin_cpu_supports("bmi2")) features |= CK_HAS_AVX2;
    if (__builtin_cpu_supports("avx512f") && __builtin_cpu_supports("avx512bw") && __builtin_cpu_supports("avx512cd") &&
        __builtin_cpu_supports("avx512dq") && __builtin_cpu_supports("avx512vl"))
        features |= CK_HAS_AVX512;
    if (__builtin_cpu_supports("avx512vnni")) features |= CK_HAS_AVX512VNNI;
    // Older run-time libraries do not know these two.
    __get_cpuid_count(7, 1, &a, &b, &c, &d);
    return features | (a & bit_AVXVNNI ? CK_HAS_AVXVNNI : 0) | (a & bit_AVX512BF16 ? CK_HAS_AVX512BF16 : 0);
#elif defined(__aarch64__) && defined(__APPLE__)
    // All Apple silicon has the dot product. Its bf16 (M2 and later) is not used, since no measurement shows that it beats fp32 there.
    return CK_HAS_NEON_DOT;
#elif defined(__aarch64__) && defined(__linux__)
    // HWCAP_ASIMDDP and HWCAP2_BF16, which older headers lack.
    return (getauxval(AT_HWCAP) & 1 << 20 ? CK_HAS_NEON_DOT : 0) | (getauxval(AT_HWCAP2) & 1 << 14 ? CK_HAS_NEON_BF16 : 0);
#else
    return 0;
#endif
}

const ck_set *ck_best_set(unsigned features) {
    const ck_set *set = sets;
    while ((set->needs | set->prefers) & ~features) set++;
    return set;
}

__attribute__((constructor)) static void choose(void) { ck_chosen = *ck_best_set(processor_features()); }

const char *ck_instruction_set(void) { return ck_chosen.family; }

int ck_use_instruction_set(const char *name) {
    for (size_t i = 0; i < sizeof sets / sizeof *sets; i++)
        if (!strcmp(name, sets[i].name) && !(sets[i].needs & ~processor_features())) {
            ck_chosen = sets[i];
            return 1;
        }
    return 0;
}

int ck_gemm_is_fast(void) {
#if defined(__aarch64__)
    return 1;
#else
    return ck_chosen.table != &ck_baseline;
#endif
}
