// Sixteen-float vectors that every instruction set lowers to its own registers, and exp.

#pragma clang fp contract(fast)
// Vectors are passed between inlined functions only, so the warning about their calling convention does not apply.
#pragma clang diagnostic ignored "-Wpsabi"

#define UNROLLED _Pragma("clang loop unroll(full)")

typedef float v16 __attribute__((vector_size(64), aligned(4)));
typedef int32_t i16 __attribute__((vector_size(64), aligned(4)));
typedef uint32_t bits16 __attribute__((vector_size(64), aligned(4)));
#define INLINE static inline __attribute__((always_inline))

INLINE v16 v16_splat(float a) { return a - (v16){0}; }
INLINE v16 v16_load(const float *p) { return *(const v16 *)p; }
INLINE void v16_store(float *p, v16 x) { *(v16 *)p = x; }

// The first n < 16 floats, the rest filled.
INLINE v16 v16_load_part(const float *p, long n, float fill) {
    v16 x = v16_splat(fill);
    memcpy(&x, p, (size_t)n * sizeof(float));
    return x;
}
INLINE void v16_store_part(float *p, v16 x, long n) { memcpy(p, &x, (size_t)n * sizeof(float)); }

// The same for n up to 16, quick if it is 16.
INLINE v16 v16_load_some(const float *p, long n, float fill) { return n == 16 ? v16_load(p) : v16_load_part(p, n, fill); }
INLINE void v16_store_some(float *p, v16 x, long n) {
    if (n == 16) v16_store(p, x);
    else v16_store_part(p, x, n);
}

typedef float v8 __attribute__((vector_size(32)));
typedef float v4 __attribute__((vector_size(16)));

// Fixed order: halves are folded onto each other.
INLINE float v16_sum(v16 x) {
    v8 b = __builtin_shufflevector(x, x, 0, 1, 2, 3, 4, 5, 6, 7) + __builtin_shufflevector(x, x, 8, 9, 10, 11, 12, 13, 14, 15);
    v4 c = __builtin_shufflevector(b, b, 0, 1, 2, 3) + __builtin_shufflevector(b, b, 4, 5, 6, 7);
    return (c[0] + c[2]) + (c[1] + c[3]);
}
INLINE v16 v16_select(i16 mask, v16 a, v16 b) { return (v16)(((i16)a & mask) | ((i16)b & ~mask)); }
INLINE v16 v16_larger(v16 a, v16 b) { return v16_select(a > b, a, b); }
INLINE v16 v16_absolute(v16 x) { return (v16)((bits16)x & 0x7fffffff); }

// Of numbers, none of them NaN.
INLINE float v16_largest(v16 x) {
    x = v16_larger(__builtin_shufflevector(x, x, 8, 9, 10, 11, 12, 13, 14, 15, 0, 1, 2, 3, 4, 5, 6, 7), x);
    x = v16_larger(__builtin_shufflevector(x, x, 4, 5, 6, 7, 0, 1, 2, 3, 4, 5, 6, 7, 0, 1, 2, 3), x);
    float a = x[2] > x[0] ? x[2] : x[0], b = x[3] > x[1] ? x[3] : x[1];
    return b > a ? b : a;
}

// The first n ≤ 16 floats of a vector, the rest filled.
INLINE v16 v16_first(v16 x, long n, float fill) {
    return v16_select((i16){0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15} < (int32_t)n, x, v16_splat(fill));
}

// exp to about 1 unit in the last place on [-87, 88]; 0 below (also for −inf), clamped above; NaN gives NaN.
INLINE v16 v16_exp(v16 x) {
    const float log2e = 1.44269504088896341f, high = 0.693359375f, low = -2.12194440e-4f, magic = 12582912.0f;
    i16 tiny = x < v16_splat(-87.33654f);
    v16 y = v16_select(x > v16_splat(88.3762f), v16_splat(88.3762f), x);
    y = v16_select(tiny, v16_splat(0), y);
    v16 shifted = y * log2e + magic, k = shifted - magic;
    v16 r = y - k * high;
    r = r - k * low;
    v16 p = v16_splat(1.9875691500e-4f);
    p = p * r + 1.3981999507e-3f;
    p = p * r + 8.3334519073e-3f;
    p = p * r + 4.1665795894e-2f;
    p = p * r + 1.6666665459e-1f;
    p = p * r + 5.0000001201e-1f;
    p = p * (r * r) + r + 1.0f;
    // The last bits of `shifted` are k. Of a NaN they are anything, but p is NaN then.
    return v16_select(tiny, v16_splat(0), p * (v16)(((bits16)shifted + 127) << 23));
}

// x[r][c] := x[c][r], as many at a time as there are registers for.
#if TILE_ROWS == 12
enum { SQUARE = 16 };
typedef v16 row;

// Each round interleaves the first half of the rows with the second; after four, rows are columns.
INLINE void transpose(row *x) {
    for (int round = 0; round < 4; round++) {
        row y[16];
        _Pragma("clang loop unroll(full)") for (int i = 0; i < 8; i++) {
            y[2 * i] = __builtin_shufflevector(x[i], x[i + 8], 0, 16, 1, 17, 2, 18, 3, 19, 4, 20, 5, 21, 6, 22, 7, 23);
            y[2 * i + 1] = __builtin_shufflevector(x[i], x[i + 8], 8, 24, 9, 25, 10, 26, 11, 27, 12, 28, 13, 29, 14, 30, 15, 31);
        }
        memcpy(x, y, sizeof y);
    }
}
#else
enum { SQUARE = 8 };
typedef float row __attribute__((vector_size(32), aligned(4)));

// Single numbers, pairs and halves change places, which AVX2 has an instruction each for.
INLINE void transpose(row *x) {
    row y[8], z[8];
    _Pragma("clang loop unroll(full)") for (int i = 0; i < 8; i += 2) {
        y[i] = __builtin_shufflevector(x[i], x[i + 1], 0, 8, 1, 9, 4, 12, 5, 13);
        y[i + 1] = __builtin_shufflevector(x[i], x[i + 1], 2, 10, 3, 11, 6, 14, 7, 15);
    }
    _Pragma("clang loop unroll(full)") for (int i = 0; i < 8; i += 4)
        _Pragma("clang loop unroll(full)") for (int j = 0; j < 2; j++) {
            z[i + 2 * j] = __builtin_shufflevector(y[i + j], y[i + j + 2], 0, 1, 8, 9, 4, 5, 12, 13);
            z[i + 2 * j + 1] = __builtin_shufflevector(y[i + j], y[i + j + 2], 2, 3, 10, 11, 6, 7, 14, 15);
        }
    _Pragma("clang loop unroll(full)") for (int i = 0; i < 4; i++) {
        x[i] = __builtin_shufflevector(z[i], z[i + 4], 0, 1, 2, 3, 8, 9, 10, 11);
        x[i + 4] = __builtin_shufflevector(z[i], z[i + 4], 4, 5, 6, 7, 12, 13, 14, 15);
    }
}
#endif
