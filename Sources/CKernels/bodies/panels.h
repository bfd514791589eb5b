// The layout of a frozen matrix, which all products with it read. W [N, K] is held once, in panels of 32 of its rows, [K][32] each: as
// floats, as bfloat16, or as bytes with a scale for each 64 of a row.

typedef uint16_t h16 __attribute__((vector_size(32), aligned(2)));
typedef int16_t pair16 __attribute__((vector_size(32), aligned(2)));
typedef uint32_t u16 __attribute__((vector_size(64), aligned(4)));

// Stretches of a row that share a scale.
INLINE long stretches_of(long K) { return (K + CK_SCALED - 1) / CK_SCALED; }

// Bytes lie in pairs of k, [K/2][32][2], K filled up to a multiple of CK_SCALED.
INLINE long int8_place(long k, long c) { return (k / 2 * CK_PANEL + c) * 2 + k % 2; }
INLINE float *int8_scales(const char *panel, long K) { return (float *)(panel + stretches_of(K) * CK_SCALED * CK_PANEL); }

// 16 numbers at row k of a panel, from column c on.
INLINE v16 frozen_load(int form, const char *panel, long K, long k, long c) {
    if (form == CK_BFLOAT16) return (v16)(__builtin_convertvector(*(const h16 *)(panel + 2 * (k * CK_PANEL + c)), u16) << 16);
    if (form == CK_INT8) {
        const float *scales = int8_scales(panel, K) + k / CK_SCALED * CK_PANEL;
        // Each pair of bytes has one of an even k below one of an odd k.
        pair16 pairs = *(const pair16 *)(panel + k / 2 * 2 * CK_PANEL + 2 * c), numbers = (k % 2 ? pairs : pairs << 8) >> 8;
        return __builtin_convertvector(numbers, v16) * v16_load(scales + c);
    }
    return v16_load((const float *)panel + k * CK_PANEL + c);
}

// How many of the M - start rows go through together next: about as many each time, a multiple of `unit` but for the last.
INLINE long block_of(long M, long start, long unit) {
    long blocks = (M - start + CK_BLOCK_ROWS - 1) / CK_BLOCK_ROWS, rows = (M - start + blocks - 1) / blocks;
    rows = (rows + unit - 1) / unit * unit;
    return M - start < rows ? M - start : rows;
}

INLINE void store_sums(long rows, long columns, const float *sums, float *C, long ldc, const float *addend) {
    if (columns == CK_PANEL) {
        for (long i = 0; i < rows; i++)
            _Pragma("clang loop unroll(full)") for (int c = 0; c < CK_PANEL; c += 16) {
                v16 sum = v16_load(sums + i * CK_PANEL + c);
                v16_store(C + i * ldc + c, addend ? v16_load(addend + i * ldc + c) + sum : sum);
            }
        return;
    }
    for (long i = 0; i < rows; i++)
        for (long c = 0; c < columns; c++)
            C[i * ldc + c] = addend ? addend[i * ldc + c] + sums[i * CK_PANEL + c] : sums[i * CK_PANEL + c];
}
