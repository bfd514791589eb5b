// The instruction sets, and the one that was chosen for this processor.
//
// With CK_EMULATED defined, all x86 sets are compiled for the host's own instructions, their intrinsics by SIMDe, and
// ck_use_instruction_set accepts them all. Only tests are built so.
#pragma once
#include "table.h"

#if defined(__x86_64__) || defined(CK_EMULATED)
#define HAS_X86_SETS 1
#endif
#if defined(__aarch64__) && !defined(CK_EMULATED)
#define HAS_ARM_SETS 1
#endif

// The functions between these two may use the named instructions.
#ifdef CK_EMULATED
#define BEGIN_TARGET(FEATURES)
#define END_TARGET
#else
#define PRAGMA(TEXT) _Pragma(#TEXT)
#define BEGIN_TARGET(FEATURES) PRAGMA(clang attribute push(__attribute__((target(FEATURES))), apply_to = function))
#define END_TARGET PRAGMA(clang attribute pop)
#endif

// The features of a processor that decide between sets.
enum {
    CK_HAS_AVX2 = 1 << 0,
    CK_HAS_AVXVNNI = 1 << 1,
    CK_HAS_AVX512 = 1 << 2,
    CK_HAS_AVX512VNNI = 1 << 3,
    CK_HAS_AVX512BF16 = 1 << 4,
    CK_HAS_NEON_DOT = 1 << 5,
    CK_HAS_NEON_BF16 = 1 << 6,
    CK_IS_AMD = 1 << 7,
};

typedef struct {
    const char *name;
    // The name of its fp32 kernels.
    const char *family;
    // The features without which it cannot run, and those without which a later set is faster.
    unsigned needs, prefers;
    const ck_table *table;
    // Null if the set has no dot-product instructions.
    const ck_dot_table *dots;
} ck_set;

extern ck_set ck_chosen;

// The fastest set for a processor with these features.
const ck_set *ck_best_set(unsigned features);

extern const ck_table ck_baseline, ck_avx2, ck_avx512;
extern const ck_dot_table ck_avx2_dots, ck_avxvnni_dots, ck_avx512_dots, ck_avx512vnni_dots, ck_avx512bf16_dots;
extern const ck_dot_table ck_neondot_dots, ck_neonbf16_dots;
