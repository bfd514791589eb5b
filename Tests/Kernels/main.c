// Checks all kernels of one instruction set against references in double precision.
//
// usage: kernels SET       checks the set, and prints failures and digests
//        kernels --has SET  succeeds if this processor can run the set
//        kernels --chosen   prints the set that was chosen for this processor
#include <stdio.h>
#include <stdlib.h>

#include "check.h"
#include "sets.h"

static void check_choice(void) {
    const struct {
        unsigned features;
        const char *set;
    } processors[] = {
        {0, "baseline"},
#if HAS_X86_SETS
        {CK_HAS_AVX2 | CK_IS_AMD, "avx2"},
        {CK_HAS_AVX2 | CK_HAS_AVXVNNI, "avxvnni"},
        {CK_HAS_AVX2 | CK_HAS_AVX512, "avx512"},
        {CK_HAS_AVX2 | CK_HAS_AVX512 | CK_HAS_AVX512VNNI, "avx512vnni"},
        // Sapphire Rapids, whose bf16 is slow, and Zen 4.
        {CK_HAS_AVX2 | CK_HAS_AVXVNNI | CK_HAS_AVX512 | CK_HAS_AVX512VNNI | CK_HAS_AVX512BF16, "avx512vnni"},
        {CK_HAS_AVX2 | CK_HAS_AVX512 | CK_HAS_AVX512VNNI | CK_HAS_AVX512BF16 | CK_IS_AMD, "avx512bf16"},
#endif
#if HAS_ARM_SETS
        {CK_HAS_NEON_DOT, "neondot"},
        {CK_HAS_NEON_DOT | CK_HAS_NEON_BF16, "neonbf16"},
#endif
    };
    FOR(p, COUNT(processors)) {
        begin_case("the set for the features %#x", processors[p].features);
        const char *set = ck_best_set(processors[p].features)->name;
        if (strcmp(set, processors[p].set)) fail("it is %s, not %s", set, processors[p].set);
    }
}

static void check_machine(const char *set) {
    begin_case("the properties of the set");
    bool is_x86 = !strncmp(set, "avx", 3), has_bfloat16 = strstr(set, "bf16");
    EXPECT(!ck_use_instruction_set("no such set"));
    EXPECT(!strcmp(ck_instruction_set(), !strncmp(set, "avx512", 6) ? "avx512" : is_x86 ? "avx2" : "baseline"));
#if defined(__aarch64__)
    EXPECT(ck_gemm_is_fast());
#else
    EXPECT(ck_gemm_is_fast() == is_x86);
#endif
    // The checks of products skip what a set lacks, so no set may lack more than it should.
    int type = has_bfloat16 ? CK_DOT_BFLOAT16 : is_x86 ? CK_DOT_INT16 : CK_DOT_NONE;
    EXPECT(ck_dot_type(CK_FLOAT32, 0) == type && ck_dot_type(CK_BFLOAT16, 0) == type);
    FOR(form, 3) EXPECT(ck_dot_type((int)form, 1) == type);
    EXPECT(ck_dot_type(CK_INT8, 0) == (strcmp(set, "baseline") ? CK_DOT_INT8 : CK_DOT_NONE));
    EXPECT((ck_rounded_size(1, 1) > 0) == is_x86);

    begin_case("ck_affinity_cores");
#ifdef __linux__
    EXPECT(ck_affinity_cores() >= 1);
#else
    EXPECT(ck_affinity_cores() == 0);
#endif

    // These two have no result: the pause and the yield must be instructions that the processor has, and return.
    begin_case("ck_wait and ck_return_large_blocks");
    ck_wait(0);
    ck_wait(1 << 20);
    ck_return_large_blocks(1 << 20);
}

int main(int count, char **arguments) {
    if (count == 2 && !strcmp(arguments[1], "--chosen")) return puts(ck_chosen.name) < 0;
    if (count == 3 && !strcmp(arguments[1], "--has")) return !ck_use_instruction_set(arguments[2]);
    if (count != 2 || !ck_use_instruction_set(arguments[1])) {
        fputs("error: name one instruction set of sets.c that this processor has\n", stderr);
        return 2;
    }
    check_choice();
    check_machine(arguments[1]);
    check_products();
    check_rows();
    check_attention();
    check_recurrence();
    check_numbers();
    end_case();
    print_digests();
    return failure_count() > 0;
}
