// The dot-product instructions of x86-64, on LANES sums at a time. Each adds the products of the two or four numbers in a lane of `a`
// and of `b` to the lane's sum.

#define TILE_ROWS (LANES == 16 ? 12 : 6)
#define TILE_COLUMNS (2 * LANES)
#define HAS_INT16 1

typedef int32_t lanes __attribute__((vector_size(4 * LANES), aligned(4)));

#if LANES == 16
#define MM(NAME) X86(_mm512_##NAME)
typedef X86(__m512i) integers;
#else
#define MM(NAME) X86(_mm256_##NAME)
typedef X86(__m256i) integers;
#endif

#ifdef CK_EMULATED
#define IN_REGISTER(SUMS)
#define VNNI(NAME) MM(NAME##_epi32)
#else
// Keeps the compiler from regrouping whole-number sums, for which it would need more registers than there are.
#define IN_REGISTER(SUMS) __asm__("" : "+v"(SUMS))
#if LANES == 16
#define VNNI(NAME) MM(NAME##_epi32)
#else
#define VNNI(NAME) MM(NAME##_avx_epi32)
#endif
#endif

static inline __attribute__((always_inline)) lanes dot_int16(lanes sums, lanes a, lanes b) {
#if HAS_VNNI && !defined(CK_EMULATED)
    // As an intrinsic the compiler would take it apart again.
#if LANES == 16
    __asm__("vpdpwssd %2, %1, %0" : "+v"(sums) : "v"(a), "v"(b));
#else
    __asm__("%{vex%} vpdpwssd %2, %1, %0" : "+x"(sums) : "x"(a), "x"(b));
#endif
#elif HAS_VNNI
    sums = (lanes)VNNI(dpwssd)((integers)sums, (integers)a, (integers)b);
#else
    sums += (lanes)MM(madd_epi16)((integers)a, (integers)b);
    IN_REGISTER(sums);
#endif
    return sums;
}

// The instructions take one factor unsigned: the bytes of `b` have 128 added.
enum { BYTE_OFFSET = 128 };

#if HAS_VNNI
enum { BYTE_ROWS = TILE_ROWS };

static inline __attribute__((always_inline)) lanes dot_int8(lanes sums, lanes a, lanes b) {
    return (lanes)VNNI(dpbusd)((integers)sums, (integers)b, (integers)a);
}
#else
// The ones take a register, which AVX2 does not have to spare.
enum { BYTE_ROWS = LANES == 16 ? 12 : 4 };

// The sums of pairs would saturate in 16 bits if the magnitudes of two neighbours in `a` added up to more than 128.
static inline __attribute__((always_inline)) lanes dot_int8(lanes sums, lanes a, lanes b) {
    return dot_int16(sums, (lanes)MM(maddubs_epi16)((integers)b, (integers)a), 0x10001 + (lanes){0});
}
#endif

#if HAS_BF16
// The sums are floats.
static inline __attribute__((always_inline)) lanes dot_bfloat16(lanes sums, lanes a, lanes b) {
    return (lanes)MM(dpbf16_ps)((X86(__m512))sums, (X86(__m512bh))a, (X86(__m512bh))b);
}
#endif
