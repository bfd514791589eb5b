// Rotary position embedding of heads without a norm. Multiplications and additions stay apart, as in the runs that were recorded.

// (a, b) := (a · cos − b · sin, b · cos + a · sin), of the two halves of a head; `direction` −1 turns back and adds to y.
INLINE void rotate_heads(int direction, long rows, long heads, long width, const float *x, long x_stride, const int32_t *positions,
                         const float *cosines, const float *sines, float *y, long y_stride) {
#pragma clang fp contract(off)
    long half = width / 2;
    for (long r = 0; r < rows; r++)
        for (long h = 0; h < heads; h++)
            for (long i = 0; i < half; i += 16) {
                long n = half - i < 16 ? half - i : 16, angle = positions[r] * half + i;
                const float *in = x + r * x_stride + h * width + i;
                float *out = y + r * y_stride + h * width + i;
                v16 a = v16_load_some(in, n, 0), b = v16_load_some(in + half, n, 0);
                v16 cosine = v16_load_some(cosines + angle, n, 0), sine = v16_load_some(sines + angle, n, 0);
                v16 low = direction > 0 ? a * cosine - b * sine : v16_load_some(out, n, 0) + (a * cosine + b * sine);
                v16 high = direction > 0 ? b * cosine + a * sine : v16_load_some(out + half, n, 0) + (b * cosine - a * sine);
                v16_store_some(out, low, n);
                v16_store_some(out + half, high, n);
            }
}

static void kernel_rotate(long rows, long heads, long width, const float *x, long x_stride, const int32_t *positions, const float *cosines,
                          const float *sines, float *y, long y_stride) {
    rotate_heads(1, rows, heads, width, x, x_stride, positions, cosines, sines, y, y_stride);
}

static void kernel_rotate_backward(long rows, long heads, long width, const int32_t *positions, const float *cosines, const float *sines,
                                   const float *dy, long dy_stride, float *dx, long dx_stride) {
    rotate_heads(-1, rows, heads, width, dy, dy_stride, positions, cosines, sines, dx, dx_stride);
}
