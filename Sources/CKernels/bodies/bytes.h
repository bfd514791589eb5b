// Keys and values in 8 bits: the numbers of one head at one position are whole multiples of one scale, from -127 to 127.

typedef int8_t bytes16 __attribute__((vector_size(16), aligned(1)));

// The scale has 12 significant bits, so its multiples are exact, and rounding them again finds the same scale.
INLINE float scale_of_bytes(long n, const float *x) {
    v16 most = {0}, nothing = {0};
    for (long i = 0; i < n; i += 16) {
        v16 part = v16_load_some(x + i, n - i < 16 ? n - i : 16, 0);
        most = v16_larger(v16_absolute(part), most);
        nothing += part * 0;
    }
    if (v16_sum(nothing) != 0) return NAN;
    float scale = v16_largest(most) / 127;
    uint32_t bits;
    memcpy(&bits, &scale, sizeof bits);
    bits = (bits + 0x800) & ~0xfffu;
    memcpy(&scale, &bits, sizeof bits);
    return scale > 1e-30f ? scale : 0;
}

// The nearest multiples of a scale, ties to even.
INLINE bytes16 multiples_of(v16 x, float scale) {
    if (!(scale > 0)) return (bytes16){0};
    // A division is never fused with the addition, so all instruction sets give the same bits.
    return __builtin_convertvector((u16)(x / scale + 12582912.0f), bytes16);
}

INLINE v16 floats_of(bytes16 x) { return __builtin_convertvector(__builtin_convertvector(x, i16), v16); }

static void kernel_narrow_to_bytes(long n, const float *x, int8_t *y, long y_step, void *scale) {
    float own = scale_of_bytes(n, x);
    memcpy(scale, &own, sizeof own);
    for (long i = 0; i < n; i += 16) {
        long count = n - i < 16 ? n - i : 16;
        bytes16 multiples = multiples_of(v16_load_some(x + i, count, 0), own);
        for (long j = 0; j < count; j++) y[(i + j) * y_step] = multiples[j];
    }
}

static void kernel_round_to_bytes(long n, const float *x, float *y) {
    float scale = scale_of_bytes(n, x);
    for (long i = 0; i < n; i += 16) {
        long count = n - i < 16 ? n - i : 16;
        v16_store_some(y + i, floats_of(multiples_of(v16_load_some(x + i, count, 0), scale)) * scale, count);
    }
}

// Bytes by which a cache is fetched ahead, since the processor's own prefetcher stops at the end of each page.
enum { BYTES_AHEAD = 2048 };

static void kernel_widen_byte_keys(long panels, long D, const int8_t *x, float *y) {
    for (long p = 0; p < panels; p++, x += CK_PANEL * sizeof(float)) {
        v16 scales[CK_PANEL / 16];
        memcpy(scales, x + D * CK_PANEL, sizeof scales);
        for (long d = 0; d < D; d++) {
            __builtin_prefetch(x + BYTES_AHEAD);
            for (int j = 0; j < CK_PANEL / 16; j++, x += 16, y += 16) v16_store(y, floats_of(*(const bytes16 *)x) * scales[j]);
        }
    }
}

static void kernel_widen_byte_values(long n, long D, const int8_t *x, float *y) {
    for (long position = 0; position < n; position++, x += D + sizeof(float), y += D) {
        float scale;
        memcpy(&scale, x + D, sizeof scale);
        long d = 0;
        for (; d + 16 <= D; d += 16) {
            __builtin_prefetch(x + d + BYTES_AHEAD);
            v16_store(y + d, floats_of(*(const bytes16 *)(x + d)) * scale);
        }
        for (; d < D; d++) y[d] = x[d] * scale;
    }
}
