// Sixteen-float vectors that every instruction set lowers to its own registers, and exp.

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
