// x · Φ(x) by the tanh formula (arXiv:1606.08415), of rows alone or as the gate of the values beside them:
// ½x(1 + tanh(√(2/π)(x + 0.044715x³))) = x / (1 + exp(−u)) with u = x(a + bx²).
#define GELU_A 1.59576912160573071f
#define GELU_B 0.07135481627159997f

// Each row of x holds `width` numbers; if `gated`, as many more follow that they are multiplied with.
static void kernel_gelu(long rows, long width, int gated, const float *x, float *y) {
    for (long r = 0; r < rows; r++, x += gated ? 2 * width : width, y += width)
        for (long i = 0; i < width; i += 16) {
            long n = width - i < 16 ? width - i : 16;
            v16 g = v16_load_some(x + i, n, 0);
            v16 value = g / (1.0f + v16_exp(-g * (GELU_A + GELU_B * g * g)));
            if (gated) value *= v16_load_some(x + width + i, n, 0);
            v16_store_some(y + i, value, n);
        }
}

// dx += dL/dx.
static void kernel_gelu_backward(long rows, long width, int gated, const float *x, const float *dy, float *dx) {
    for (long r = 0; r < rows; r++, x += gated ? 2 * width : width, dx += gated ? 2 * width : width, dy += width)
        for (long i = 0; i < width; i += 16) {
            long n = width - i < 16 ? width - i : 16;
            v16 g = v16_load_some(x + i, n, 0), d = v16_load_some(dy + i, n, 0);
            v16 share = 1.0f / (1.0f + v16_exp(-g * (GELU_A + GELU_B * g * g)));
            v16 slope = share + g * share * (1.0f - share) * (GELU_A + 3.0f * GELU_B * g * g);
            if (gated) {
                v16_store_some(dx + width + i, v16_load_some(dx + width + i, n, 0) + d * g * share, n);
                d *= v16_load_some(x + width + i, n, 0);
            }
            v16_store_some(dx + i, v16_load_some(dx + i, n, 0) + d * slope, n);
        }
}

// x · Φ(x) = max(x, 0) − |x| · erfc(|x| / √2) / 2, with erfc(z) ≈ (1 + a₁z + … + a₆z⁶)⁻¹⁶ (Abramowitz and Stegun, 7.1.28).
static void kernel_polynomial_gelu(long rows, long width, int gated, const float *x, float *y) {
    // Fused multiply-adds would change the bits of embeddings that users have stored.
#pragma clang fp contract(off)
    for (long r = 0; r < rows; r++, x += gated ? 2 * width : width, y += width)
        for (long i = 0; i < width; i += 16) {
            long n = width - i < 16 ? width - i : 16;
            v16 g = v16_load_some(x + i, n, 0);
            // Beyond 8 the second term is below the rounding error, and would become subnormal, which is slow.
            v16 size = v16_select(v16_absolute(g) < v16_splat(8), v16_absolute(g), v16_splat(8));
            v16 z = size * 0.70710678f;
            v16 power = 0.0002765672f + z * 0.0000430638f;
            power = 0.0001520143f + z * power;
            power = 0.0092705272f + z * power;
            power = 0.0422820123f + z * power;
            power = 0.0705230784f + z * power;
            power = 1.0f + z * power;
            UNROLLED for (int squaring = 0; squaring < 4; squaring++) power *= power;
            v16 value = v16_select(g < v16_splat(0), v16_splat(0), g) - 0.5f * size / power;
            if (gated) value *= v16_load_some(x + width + i, n, 0);
            v16_store_some(y + i, value, n);
        }
}
