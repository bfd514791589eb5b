// Rounding of both factors for dot-product instructions: rows of A into records, and W a strip at a time.
//
// In int16 a row of W is scaled to at most WEIGHT_LIMIT, and a chunk of a row of A so that its magnitudes add up to at most CHUNK_LIMIT.
// Their product fits 31 bits, so no sum of a chunk can overflow. Both factors keep 11 to 13 significant bits, to bfloat16's 8.
// In int8 the magnitudes of two neighbours in A add up to at most 128, which spares x86 without VNNI a quarter of its instructions. It
// costs half a bit, and less in the stretches with outliers, which cause most of the error.

// The second leaves room for half a unit of rounding in each number.
enum { WEIGHT_LIMIT = 8191, CHUNK_LIMIT = 261000 };

// Numbers too small to be divided by count as zero.
#define NEGLIGIBLE 1e-30f

typedef int8_t b16 __attribute__((vector_size(16), aligned(1)));

// x · factor to the nearest whole number, ties to even, in the low 16 bits.
INLINE u16 whole(v16 x, v16 factor) { return (u16)(x * factor + 12582912.0f); }

// x to the nearest bfloat16, ties to even, in the low 16 bits.
INLINE u16 brain(v16 x) {
    u16 bits = (u16)x;
    return (u16)v16_select(x != x, (v16)(bits | 1 << 22), (v16)(bits + 0x7fff + (bits >> 16 & 1))) >> 16;
}

// MARK: Rows of A

// Numbers `first` to `first + 16` of `count`, filled up with zeros.
INLINE v16 padded_load(const float *a, long first, long count) {
    return count - first >= 16 ? v16_load(a + first) : count > first ? v16_load_part(a + first, count - first, 0) : (v16){0};
}

// Both functions round `count` numbers of a chunk, and zeros up to a multiple of 64. An infinity or NaN makes the scale NaN.
INLINE void round_to_16_bits(const float *a, long count, const float *largest, char *record) {
    long vectors = stretches_of(count) * (CK_SCALED / 16);
    h16 *numbers = (h16 *)record;
    if (DOT16 == CK_DOT_BFLOAT16) {
        for (long j = 0; j < vectors; j++) numbers[j] = __builtin_convertvector(brain(padded_load(a, 16 * j, count)), h16);
        return;
    }
    v16 x[CHUNK / 16], most = {0}, sum = {0};
    for (long j = 0; j < vectors; j++) {
        x[j] = padded_load(a, 16 * j, count);
        if (largest) x[j] *= padded_load(largest, 16 * j, count);
        most = v16_larger(v16_absolute(x[j]), most);
        sum += v16_absolute(x[j]);
    }
    float total = v16_sum(sum), by_sum = total * (1.0f / CHUNK_LIMIT), by_most = v16_largest(most) * (1.0f / 32767);
    float scale = !(total < INFINITY) ? NAN : by_sum > by_most ? by_sum : by_most;
    v16 inverse = v16_splat(scale > NEGLIGIBLE ? 1 / scale : 0);
    for (long j = 0; j < vectors; j++) numbers[j] = __builtin_convertvector(whole(x[j], inverse), h16);
    *(float *)(record + 2 * CHUNK) = scale * (1.0f / WEIGHT_LIMIT);
}

// Each `span` numbers share a scale: CK_SCALED or CHUNK.
INLINE void round_to_8_bits(const float *a, long count, long span, char *record) {
    float *scales = (float *)(record + CHUNK);
    int32_t *offsets = (int32_t *)scales + CHUNK / CK_SCALED;
    long filled = stretches_of(count) * CK_SCALED, length = span == CK_SCALED ? span : filled;
    float padded[CHUNK];
    if (count < filled) {
        for (long k = 0; k < filled; k += 16) v16_store(padded + k, padded_load(a, k, count));
        a = padded;
    }
    // All scales come first, so that no stretch waits for its own.
    for (long s = 0; s * span < count; s++) {
        // Magnitudes have the order of their bits, in which infinity and NaN are the largest.
        i16 most = {0};
        for (long k = 0; k < length; k += 16) {
            v16 size = v16_absolute(v16_load(a + s * span + k));
            size += __builtin_shufflevector(size, size, 1, 0, 3, 2, 5, 4, 7, 6, 9, 8, 11, 10, 13, 12, 15, 14);
            most = __builtin_elementwise_max((i16)size, most);
        }
        float largest = __builtin_bit_cast(float, __builtin_reduce_max(most));
        scales[s] = largest < INFINITY ? largest * (1.0f / 127) : NAN;
    }
    for (long s = 0; s * span < count; s++) {
        v16 inverse = v16_splat(scales[s] > NEGLIGIBLE ? 1 / scales[s] : 0);
        u16 sum = {0};
        for (long k = 0; k < length; k += 16) {
            u16 numbers = whole(v16_load(a + s * span + k), inverse);
            *(b16 *)(record + s * span + k) = __builtin_convertvector(numbers, b16);
            sum += numbers;
        }
        // The stretch's sums begin here, which takes the offset of W's bytes out again.
        offsets[s] = -BYTE_OFFSET * (int16_t)__builtin_reduce_add(sum);
    }
}

// Records lie as [group of rows][chunk][row], so that a tile finds its rows at fixed distances.
INLINE long record_place(int type, long K, long row, long chunk) {
    return ((row / CK_DOT_ROWS * ((K + CHUNK - 1) / CHUNK) + chunk) * CK_DOT_ROWS + row % CK_DOT_ROWS) * record_size(type);
}

static void kernel_dot_round(int type, long M, long K, const float *A, long lda, const float *largest, void *rounded) {
    for (long i = 0; i < M; i++)
        for (long k = 0; k < K; k += CHUNK) {
            char *record = (char *)rounded + record_place(type, K, i, k / CHUNK);
            long count = K - k < CHUNK ? K - k : CHUNK;
            if (type == CK_DOT_INT8) round_to_8_bits(A + i * lda + k, count, CK_SCALED, record);
            else if (type == CK_DOT_COARSE_INT8) round_to_8_bits(A + i * lda + k, count, CHUNK, record);
            else round_to_16_bits(A + i * lda + k, count, largest ? largest + k : 0, record);
        }
}

// MARK: Strips of W

// A strip has a step for each pair (of bytes, each four) of the numbers that are summed over: a lane for each of 32 outputs.
// Tiles take so many steps at a time.
enum { STEPS_AT_ONCE = 4 };

// Bytes by which a panel is fetched ahead of its use.
enum { FETCH_DISTANCE = 2048 };

// Bytes of a panel for each k.
INLINE long row_size_of(int form) { return CK_PANEL * (form == CK_FLOAT32 ? 4 : form == CK_BFLOAT16 ? 2 : 1); }

typedef uint16_t h32 __attribute__((vector_size(64), aligned(2)));

// The low 16 bits of each lane of both.
INLINE u16 paired(u16 low, u16 high) {
    return (u16)__builtin_shufflevector((h32)low, (h32)(high << 16), 0, 33, 2, 35, 4, 37, 6, 39, 8, 41, 10, 43, 12, 45, 14, 47, 16, 49, 18,
                                        51, 20, 53, 22, 55, 24, 57, 26, 59, 28, 61, 30, 63);
}

// The factors that take 16 rows of W to whole numbers.
INLINE v16 weight_factors(const float *largest) {
    if (DOT16 != CK_DOT_INT16) return (v16){0};
    v16 most = v16_load(largest);
    return v16_select(most > NEGLIGIBLE, (float)WEIGHT_LIMIT / most, (v16){0});
}

INLINE u16 weights_in_16_bits(int form, v16 x, v16 factors) {
    return DOT16 == CK_DOT_INT16 ? whole(x, factors) : form == CK_BFLOAT16 ? (u16)x >> 16 : brain(x);
}

// Columns 16 j to 16 j + 16 of the step of x · Wᵀ that begins at k. Bytes are held in pairs already.
INLINE u16 step_at(int form, const char *panel, long K, long k, int j, v16 factors) {
    if (form == CK_INT8) {
        const h16 *pairs = (const h16 *)(panel + k * CK_PANEL) + j;
        return paired(__builtin_convertvector(pairs[0], u16), __builtin_convertvector(pairs[2], u16)) ^ BYTE_OFFSET * 0x01010101u;
    }
    return paired(weights_in_16_bits(form, frozen_load(form, panel, K, k, 16 * j), factors),
                  weights_in_16_bits(form, frozen_load(form, panel, K, k + 1, 16 * j), factors));
}

// The steps of `count` numbers, which zeros fill up.
INLINE long steps_of(int form, long count) {
    if (form == CK_INT8) return stretches_of(count) * (CK_SCALED / 4);
    return (count + 2 * STEPS_AT_ONCE - 1) / (2 * STEPS_AT_ONCE) * STEPS_AT_ONCE;
}

// The strip of x · Wᵀ for `count` of a panel's k from k0 on.
INLINE void fill_strip(int form, const char *panel, long K, long k0, long count, const float *largest, u16 *strip) {
    v16 factors[2] = {weight_factors(largest), weight_factors(largest + 16)};
    long steps = steps_of(form, count), whole_steps = form == CK_INT8 ? steps : count / 2;
    for (long p = 0; p < whole_steps; p++) {
        long k = k0 + (form == CK_INT8 ? 4 : 2) * p;
        UNROLLED for (int j = 0; j < 2; j++) {
            __builtin_prefetch(panel + k * row_size_of(form) + FETCH_DISTANCE + 64 * j);
            strip[2 * p + j] = step_at(form, panel, K, k, j, factors[j]);
        }
    }
    for (long p = whole_steps; p < steps; p++)
        for (int j = 0; j < 2; j++) {
            v16 last = 2 * p < count ? frozen_load(form, panel, K, k0 + 2 * p, 16 * j) : (v16){0};
            strip[2 * p + j] = paired(weights_in_16_bits(form, last, factors[j]), (u16){0});
        }
}

INLINE v16 evens(v16 a, v16 b) { return __builtin_shufflevector(a, b, 0, 2, 4, 6, 8, 10, 12, 14, 16, 18, 20, 22, 24, 26, 28, 30); }
INLINE v16 odds(v16 a, v16 b) { return __builtin_shufflevector(a, b, 1, 3, 5, 7, 9, 11, 13, 15, 17, 19, 21, 23, 25, 27, 29, 31); }

// The 32 rows of a panel at one k, as 16 pairs of neighbours.
INLINE u16 pairs_of_rows(int form, const char *panel, long K, long k, v16 even_factors, v16 odd_factors) {
    v16 even, odd;
    if (form == CK_BFLOAT16) {
        u16 pairs = *(const u16 *)(panel + 2 * k * CK_PANEL);
        even = (v16)(pairs << 16), odd = (v16)(pairs & 0xffff0000);
    } else {
        v16 low = frozen_load(form, panel, K, k, 0), high = frozen_load(form, panel, K, k, 16);
        even = evens(low, high), odd = odds(low, high);
    }
    return paired(weights_in_16_bits(form, even, even_factors), weights_in_16_bits(form, odd, odd_factors));
}

// The 16 steps of a strip of y · W that one panel gives, for `width` of its k from k0 on.
INLINE void steps_of_panel(int form, const char *panel, long K, long k0, long width, const float *largest, u16 *steps) {
    v16 low = weight_factors(largest), high = weight_factors(largest + 16), even = evens(low, high), odd = odds(low, high);
    u16 pairs[CK_PANEL];
    for (long k = 0; k < width; k++) pairs[k] = pairs_of_rows(form, panel, K, k0 + k, even, odd);
    for (long k = width; k < CK_PANEL; k++) pairs[k] = (u16){0};
    for (int k = 0; k < CK_PANEL; k += SQUARE)
        for (int p = 0; p < 16; p += SQUARE) {
            row x[SQUARE];
            UNROLLED for (int r = 0; r < SQUARE; r++) memcpy(x + r, (uint32_t *)(pairs + k + r) + p, sizeof *x);
            transpose(x);
            UNROLLED for (int r = 0; r < SQUARE; r++) memcpy((uint32_t *)steps + (p + r) * CK_PANEL + k, x + r, sizeof *x);
        }
}
