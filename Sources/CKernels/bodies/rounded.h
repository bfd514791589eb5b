// Products of whole numbers, for matrices that are held as bytes. Rows of A are rounded to 16 bits with a scale for each CK_SCALED of
// them, and the sum of such a stretch is exact: the error that this adds is a hundredth of the error from rounding W. Nearly
// twice as many numbers go through a multiplier as floats do, four times as many if the processor also adds them up itself.

typedef int16_t s32 __attribute__((vector_size(64), aligned(2)));
typedef int16_t s16 __attribute__((vector_size(32), aligned(2)));
typedef int8_t b32 __attribute__((vector_size(32), aligned(1)));

// Pairs of k in a stretch; stretches of a panel that are unpacked at a time; rows of A that go through together.
enum { PAIRS = CK_SCALED / 2, STRETCHES = 4, ROUNDED_ROWS = 96 };

// sums + a · b, neighbours added.
INLINE i16 add_pairs(i16 sums, s32 a, s32 b) {
    lanes x[16 / LANES], y[16 / LANES], c[16 / LANES];
    memcpy(x, &a, sizeof x), memcpy(y, &b, sizeof y), memcpy(c, &sums, sizeof c);
    UNROLLED for (int i = 0; i < 16 / LANES; i++) c[i] = dot_int16(c[i], x[i], y[i]);
    memcpy(&sums, c, sizeof c);
    return sums;
}

// Rows lie in groups of TILE_ROWS, so that a tile reads them one after the other: [K/2][TILE_ROWS] pairs, then [K/64][TILE_ROWS] scales.
INLINE long group_size(long K) { return stretches_of(K) * (2 * CK_SCALED + (long)sizeof(float)) * TILE_ROWS; }

static long kernel_rounded_size(long M, long K) { return (M + TILE_ROWS - 1) / TILE_ROWS * group_size(K); }

// One stretch of `count` numbers, filled up with zeros, as pairs TILE_ROWS apart; returns its scale. An infinity or NaN makes
// the scale NaN, and so every sum that it is in.
INLINE float round_stretch(const float *a, long count, int32_t *pairs) {
    v16 x[CK_SCALED / 16], most = {0}, nothing = {0};
    for (int j = 0; j < CK_SCALED / 16; j++) {
        long left = count - 16 * j;
        x[j] = left >= 16 ? v16_load(a + 16 * j) : left > 0 ? v16_load_part(a + 16 * j, left, 0) : (v16){0};
        most = v16_larger(v16_larger(x[j], -x[j]), most);
        nothing += x[j] * 0;
    }
    int is_finite = v16_sum(nothing) == 0;
    // A stretch too small to be divided by counts as zero.
    float top = v16_largest(most), inverse = is_finite && top > 1e-30f ? 32767 / top : 0;
    const float magic = 12582912.0f;
    int16_t rounded[CK_SCALED];
    for (int j = 0; j < CK_SCALED / 16; j++) {
        v16 y = inverse > 0 ? (x[j] * inverse + magic) - magic : (v16){0};
        *(s16 *)(rounded + 16 * j) = __builtin_convertvector(__builtin_convertvector(y, i16), s16);
    }
    for (int p = 0; p < PAIRS; p++) memcpy(pairs + p * TILE_ROWS, rounded + 2 * p, sizeof *pairs);
    return is_finite ? top / 32767 : NAN;
}

static void kernel_round(long start, long rows, long K, const float *A, long lda, void *rounded) {
    long stretches = stretches_of(K);
    for (long i = 0; i < rows; i++) {
        char *group = (char *)rounded + (start + i) / TILE_ROWS * group_size(K);
        int32_t *pairs = (int32_t *)group + (start + i) % TILE_ROWS;
        float *scales = (float *)(group + stretches * 2 * CK_SCALED * TILE_ROWS) + (start + i) % TILE_ROWS;
        for (long s = 0; s < stretches; s++)
            scales[s * TILE_ROWS] = round_stretch(
                A + i * lda + s * CK_SCALED, K - s * CK_SCALED < CK_SCALED ? K - s * CK_SCALED : CK_SCALED, pairs + s * PAIRS * TILE_ROWS);
    }
}

// sums[ROWS][32] accumulate (or are set to) the products of some stretches, in order. B holds pairs of k for 32 columns each: as bytes
// if IS_HELD, else as the 16 bits that they were unpacked to. Meanwhile `step` bytes from `ahead` on are fetched for each pair.
#define ROUNDED_TILE(NAME, ROWS, IS_HELD)                                                                                      \
    static void NAME(long stretches, const int32_t *A, const float *a_scales, const void *B, const float *b_scales,            \
                     float *sums, int goes_on, const char *ahead, long step) {                                                 \
        enum { WIDTH = ROWS <= 2 ? CK_PANEL : TILE_COLUMNS };                                                                  \
        for (int half = 0; half < CK_PANEL; half += WIDTH)                                                                     \
            for (long s = 0; s < stretches; s++) {                                                                             \
                i16 c[ROWS][WIDTH / 16];                                                                                       \
                _Pragma("clang loop unroll(full)") for (int i = 0; i < ROWS; i++)                                              \
                    _Pragma("clang loop unroll(full)") for (int j = 0; j < WIDTH / 16; j++) c[i][j] = (i16){0};                \
                for (long p = s * PAIRS; p < (s + 1) * PAIRS; p++) {                                                           \
                    s32 b[WIDTH / 16];                                                                                         \
                    __builtin_prefetch(ahead + p * step, 0, 2);                                                                \
                    _Pragma("clang loop unroll(full)") for (int j = 0; j < WIDTH / 16; j++) {                                  \
                        long place = 2 * (p * CK_PANEL + half + 16 * j);                                                       \
                        b[j] = IS_HELD ? __builtin_convertvector(*(const b32 *)((const int8_t *)B + place), s32)               \
                                       : *(const s32 *)((const int16_t *)B + place);                                           \
                    }                                                                                                          \
                    _Pragma("clang loop unroll(full)") for (int i = 0; i < ROWS; i++) {                                        \
                        s32 a = (s32)(A[p * TILE_ROWS + i] - (i16){0});                                                        \
                        _Pragma("clang loop unroll(full)") for (int j = 0; j < WIDTH / 16; j++)                                \
                            c[i][j] = add_pairs(c[i][j], a, b[j]);                                                             \
                    }                                                                                                          \
                }                                                                                                              \
                _Pragma("clang loop unroll(full)") for (int j = 0; j < WIDTH / 16; j++) {                                      \
                    v16 scales = v16_load(b_scales + s * CK_PANEL + half + 16 * j);                                            \
                    _Pragma("clang loop unroll(full)") for (int i = 0; i < ROWS; i++) {                                        \
                        float *sum = sums + i * CK_PANEL + half + 16 * j;                                                      \
                        v16 before = goes_on || s > 0 ? v16_load(sum) : (v16){0};                                              \
                        v16 scale = scales * a_scales[s * TILE_ROWS + i];                                                      \
                        v16_store(sum, before + __builtin_convertvector(c[i][j], v16) * scale);                                \
                    }                                                                                                          \
                }                                                                                                              \
            }                                                                                                                  \
    }
typedef void (*rounded_tile)(long stretches, const int32_t *A, const float *a_scales, const void *B, const float *b_scales, float *sums,
                             int goes_on, const char *ahead, long step);
#define ROUNDED_TILES(ROWS) ROUNDED_TILE(unpacked_##ROWS, ROWS, 0) ROUNDED_TILE(held_##ROWS, ROWS, 1)
ROUNDED_TILES(1) ROUNDED_TILES(2) ROUNDED_TILES(3) ROUNDED_TILES(4) ROUNDED_TILES(5) ROUNDED_TILES(6)
#if TILE_ROWS == 12
ROUNDED_TILES(7) ROUNDED_TILES(8) ROUNDED_TILES(9) ROUNDED_TILES(10) ROUNDED_TILES(11) ROUNDED_TILES(12)
static const rounded_tile unpacked_tiles[] = {0,          unpacked_1, unpacked_2, unpacked_3,  unpacked_4,  unpacked_5, unpacked_6,
                                              unpacked_7, unpacked_8, unpacked_9, unpacked_10, unpacked_11, unpacked_12};
static const rounded_tile held_tiles[] = {0,      held_1, held_2, held_3,  held_4,  held_5, held_6,
                                          held_7, held_8, held_9, held_10, held_11, held_12};
#else
static const rounded_tile unpacked_tiles[] = {0, unpacked_1, unpacked_2, unpacked_3, unpacked_4, unpacked_5, unpacked_6};
static const rounded_tile held_tiles[] = {0, held_1, held_2, held_3, held_4, held_5, held_6};
#endif

static void kernel_rounded_gemm(long M, long N, long K, const void *rounded, const void *panels, float *C, long ldc,
                                const float *addend) {
    float sums[ROUNDED_ROWS * CK_PANEL];
    int16_t strip[STRETCHES * CK_SCALED * CK_PANEL];
    long all = stretches_of(K), size = ck_panel_size(CK_INT8, K), stretch = CK_SCALED * CK_PANEL;
    for (long i0 = 0; i0 < M; i0 += ROUNDED_ROWS) {
        long rows = M - i0 < ROUNDED_ROWS ? M - i0 : ROUNDED_ROWS;
        // Rows of one tile read the bytes as they are; for more it pays to unpack them first.
        int is_held = rows <= TILE_ROWS;
        for (long j = 0; j < N; j += CK_PANEL) {
            const char *panel = (const char *)panels + j / CK_PANEL * size;
            const float *b_scales = int8_scales(panel, K);
            for (long s0 = 0, count; s0 < all; s0 += count) {
                count = is_held || all - s0 < STRETCHES ? all - s0 : STRETCHES;
                const char *held = panel + s0 * stretch;
                if (!is_held)
                    for (long b = 0; b < count * stretch; b += 32)
                        *(s32 *)(strip + b) = __builtin_convertvector(*(const b32 *)(held + b), s32);
                for (long i = 0; i < rows; i += TILE_ROWS) {
                    long tile = rows - i < TILE_ROWS ? rows - i : TILE_ROWS;
                    const int32_t *group = (const int32_t *)((const char *)rounded + (i0 + i) / TILE_ROWS * group_size(K));
                    const float *a_scales = (const float *)(group + all * PAIRS * TILE_ROWS);
                    (is_held ? held_tiles : unpacked_tiles)[tile](
                        count, group + s0 * PAIRS * TILE_ROWS, a_scales + s0 * TILE_ROWS, is_held ? (const void *)held : strip,
                        b_scales + s0 * CK_PANEL, sums + i * CK_PANEL, s0 > 0, held + count * stretch, i == 0 ? 2 * CK_PANEL : 0);
                }
            }
            store_sums(rows, N - j < CK_PANEL ? N - j : CK_PANEL, sums, C + i0 * ldc + j, ldc, addend ? addend + i0 * ldc + j : 0);
        }
    }
}
