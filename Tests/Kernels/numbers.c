// Kernels of one vector: half precision, softmax and draws, sums, and the optimiser.
#include "check.h"

static const long lengths[] = {1, 2, 15, 16, 17, 33, 100, 4096, 4097, 9001};

// MARK: Half precision

enum { HALVES = 1 << 16, HALF_INFINITY = 0x7c00, HALF_SIGN = 0x8000 };

static float half_value(long bits) {
    int exponent = bits >> 10 & 31, fraction = bits & 1023;
    float size = exponent == 31 ? (fraction ? NAN : INFINITY) : exponent ? ldexpf(1024 + fraction, exponent - 25) : ldexpf(fraction, -24);
    return bits & HALF_SIGN ? -size : size;
}

static void check_widening(void) {
    begin_case("ck_widen of every fp16 number");
    uint16_t *halves = guarded(2 * HALVES);
    float *y = guarded(4 * HALVES);
    FOR(i, HALVES) halves[i] = (uint16_t)i;
    ck_widen(HALVES, halves, y);
    FOR(i, HALVES) if (isnan(half_value(i)) ? !isnan(y[i]) : bits_of(y[i]) != bits_of(half_value(i))) fail("%#lx becomes %a", i, y[i]);
}

// Every finite fp16 number, the tie above it, and the floats on both sides of that tie.
static void check_narrowing(long sign) {
    begin_case("ck_narrow around every fp16 number with the sign bit %#lx", sign);
    float *x = guarded(4 * 4 * HALF_INFINITY);
    uint16_t *y = guarded(2 * 4 * HALF_INFINITY);
    FOR(i, HALF_INFINITY) {
        float low = half_value(sign | i), tie = i + 1 < HALF_INFINITY ? (low + half_value(sign | (i + 1))) / 2 : low * 65520 / 65504;
        x[4 * i] = low, x[4 * i + 1] = float_of(bits_of(tie) - 1), x[4 * i + 2] = tie, x[4 * i + 3] = float_of(bits_of(tie) + 1);
    }
    ck_narrow(4 * HALF_INFINITY, x, y, 1);
    FOR(i, 4 * HALF_INFINITY) {
        long low = i / 4, goes_up = low + 1 < HALF_INFINITY && (i % 4 == 3 || (i % 4 == 2 && low % 2));
        if (y[i] != (sign | (low + goes_up))) fail("%a becomes %#x, not %#lx", x[i], y[i], sign | (low + goes_up));
    }
}

static void check_half_limits(void) {
    begin_case("ck_round_to_half beyond the limits");
    float x[] = {INFINITY, -INFINITY, 1e30f, -7e4f, 1e-40f, -1e-10f, NAN, float_of(0x7f800001), float_of(0xffffffff)};
    const float expected[] = {65504, -65504, 65504, -65504, 0, -0.0f};
    ck_round_to_half(COUNT(x), x, x);
    FOR(i, COUNT(x)) if (i < COUNT(expected) ? bits_of(x[i]) != bits_of(expected[i]) : !isnan(x[i])) fail("number %ld becomes %a", i, x[i]);
}

static void check_half_lengths(long n) {
    begin_case("half precision of %ld numbers", n);
    enum { STEP = 3 };
    Matrix x = uniform(1, n, 0, 100), y = blank(1, n, 0), widened = blank(1, n, 0);
    uint16_t *dense = guarded(2 * n), *spread = guarded(2 * ((n - 1) * STEP + 1));
    ck_narrow(n, x.values, dense, 1);
    ck_narrow(n, x.values, spread, STEP);
    FOR(i, (n - 1) * STEP + 1) EXPECT(spread[i] == (i % STEP ? 0xffff : dense[i / STEP]));
    ck_widen(n, dense, widened.values);
    ck_round_to_half(n, x.values, y.values);
    expect_close("rounded", y, doubles_of(x, true), 0x1p-11);
    expect_same_bits("narrowed and widened", widened, y);
    add_to_digest("ck_round_to_half", y);
}

// MARK: Keys and values in 8 bits

static void check_bytes(long D) {
    begin_case("a panel of keys and values of width %ld in 8 bits", D);
    Matrix x = uniform(CK_PANEL, D, 0, 100), rounded = blank(CK_PANEL, D, 0), again = blank(CK_PANEL, D, 0);
    Matrix keys = blank(D, CK_PANEL, 0), values = blank(CK_PANEL, D, 0);
    int8_t *panel = guarded(CK_PANEL * (D + 4)), *rows = guarded(CK_PANEL * (D + 4));
    FOR(d, D) x.values[d] = 0;
    FOR(i, CK_PANEL) {
        ck_round_to_bytes(D, x.values + i * D, rounded.values + i * D);
        ck_round_to_bytes(D, rounded.values + i * D, again.values + i * D);
        ck_narrow_to_bytes(D, x.values + i * D, panel + i, CK_PANEL, panel + D * CK_PANEL + 4 * i);
        ck_narrow_to_bytes(D, x.values + i * D, rows + i * (D + 4), 1, rows + i * (D + 4) + D);
        float largest = 0;
        FOR(d, D) largest = fmaxf(largest, fabsf(x.values[i * D + d]));
        FOR(d, D) EXPECT(fabsf(rounded.values[i * D + d] - x.values[i * D + d]) <= largest / 253);
    }
    ck_widen_byte_keys(1, D, panel, keys.values);
    ck_widen_byte_values(CK_PANEL, D, rows, values.values);
    expect_same_bits("rounded again", again, rounded);
    expect_same_bits("values", values, rounded);
    FOR(i, CK_PANEL) FOR(d, D) EXPECT(bits_of(keys.values[d * CK_PANEL + i]) == bits_of(rounded.values[i * D + d]));
    add_to_digest("ck_round_to_bytes", rounded);
    x.values[D - 1] = INFINITY;
    ck_round_to_bytes(D, x.values, x.values);
    FOR(d, D) EXPECT(isnan(x.values[d]));
}

// MARK: Softmax

static double logsumexp(const float *x, long n, double inverse_temperature) {
    double top = -INFINITY, sum = 0;
    FOR(i, n) top = fmax(top, x[i]);
    FOR(i, n) sum += exp((x[i] - top) * inverse_temperature);
    return top * inverse_temperature + log(sum);
}

static void check_softmax(long n, float inverse_temperature, float shift) {
    begin_case("ck_softmax of %ld logits around %g, times %g", n, shift, inverse_temperature);
    float *x = uniform(1, n, 0, 8).values, *y = guarded(4 * n);
    FOR(i, n) x[i] = i % 5 == 1 ? -INFINITY : x[i] + shift;
    double total = logsumexp(x, n, inverse_temperature), tolerance = 8 * ULP * (16 + fabs(total));
    float actual = ck_softmax(x, n, inverse_temperature, y);
    expect_near("logsumexp", 0, 0, actual, total, tolerance);
    EXPECT(actual == ck_logsumexp(x, n, inverse_temperature));
    FOR(i, n) {
        double probability = exp((double)x[i] * inverse_temperature - total);
        expect_near("y", 0, i, y[i], probability, tolerance * probability);
    }
    x[n - 1] = NAN;
    EXPECT(isnan(ck_logsumexp(x, n, inverse_temperature)));
}

static void check_logprobs(long n) {
    begin_case("ck_selected_logprobs and its backward pass, %ld logits", n);
    enum { ROWS = 3 };
    const int32_t targets[ROWS] = {(int32_t)n - 1, 0, (int32_t)n / 2};
    const float slopes[ROWS] = {1.5f, 0, -0.25f};
    Matrix logits = uniform(ROWS, n, 0, 8), gradient = copy_of(logits);
    float *logprobs = guarded(4 * ROWS), *totals = guarded(4 * ROWS);
    ck_selected_logprobs(ROWS, n, logits.values, targets, logprobs, totals);
    ck_selected_logprobs_backward(ROWS, n, gradient.values, targets, totals, slopes);
    FOR(r, ROWS) {
        double total = logsumexp(&AT(logits, r, 0), n, 1);
        expect_near("logprobs", r, 0, logprobs[r], AT(logits, r, targets[r]) - total, 64 * ULP);
        // The sampler's logprobs come from ck_logsumexp, and must be the trainer's.
        EXPECT(totals[r] == ck_logsumexp(&AT(logits, r, 0), n, 1));
        FOR(i, n) {
            double probability = exp(AT(logits, r, i) - total), is_target = i == targets[r];
            expect_near("gradient", r, i, AT(gradient, r, i), slopes[r] * (is_target - probability), 128 * ULP * (is_target + probability));
        }
    }
}

static void check_argmax(long n) {
    begin_case("ck_argmax of %ld numbers", n);
    float *x = uniform(1, n, 0, 1).values;
    FOR(i, n) x[i] -= 5;
    const long places[] = {n - 1, n / 2, 0};
    FOR(p, COUNT(places)) {
        x[places[p]] = -2;
        EXPECT(ck_argmax(x, n) == places[p]);
    }
}

// Whole numbers as weights make every running sum exact.
static void check_draw(long n) {
    begin_case("ck_draw from %ld probabilities", n);
    float *weights = guarded(4 * n);
    double total = 0;
    FOR(i, n) total += weights[i] = i == n / 3 ? 1 : i == 0 || i == n - 1 ? 0 : (float)(random_bits() % 4);
    FOR(step, 17) {
        float u = (float)step / 16;
        long expected = 0;
        double sum = 0;
        for (long i = 0; i < n && sum <= u * total; sum += weights[i++])
            if (weights[i] > 0) expected = i;
        expect_near("the index", 0, step, (double)ck_draw(weights, n, u), (double)expected, 0);
    }
}

// MARK: Vectors

static void check_vectors(long n) {
    begin_case("vectors of %ld numbers", n);
    Matrix x = uniform(1, n, 0, 87), y = uniform(1, n, 0, 1), actual = copy_of(y), expected = blank(1, n, 0);
    FOR(i, n) expected.values[i] = (x.values[i] + y.values[i]) * 0.3f;
    ck_add(n, x.values, actual.values);
    ck_scale(n, 0.3f, actual.values);
    expect_same_bits("ck_add, then ck_scale", actual, expected);
    double squares = 0;
    FOR(i, n) squares += (double)x.values[i] * x.values[i];
    expect_near("ck_sum_of_squares", 0, 0, ck_sum_of_squares(n, x.values), squares, 16 * ULP * squares);
    ck_exp(n, x.values, y.values);
    FOR(i, n) expect_near("ck_exp", 0, i, y.values[i], exp(x.values[i]), 2 * ULP * exp(x.values[i]));
    x.values[0] = 0x1.fffffep127f;
    EXPECT(ck_all_finite(n, x.values));
    const float others[] = {NAN, INFINITY, -INFINITY};
    FOR(i, COUNT(others)) {
        x.values[i * (n - 1) / 2] = others[i];
        EXPECT(!ck_all_finite(n, x.values));
        x.values[i * (n - 1) / 2] = 0;
    }
}

static void check_exp_limits(void) {
    begin_case("ck_exp beyond its range");
    float x[] = {0, -INFINITY, -100, 100, NAN};
    ck_exp(COUNT(x), x, x);
    EXPECT(x[0] == 1 && x[1] == 0 && x[2] == 0 && x[3] > 1e38f && isnan(x[4]));
}

static void check_adamw(long n) {
    begin_case("ck_adamw of %ld weights", n);
    const float gradient_scale = 0.5f, rate = 0.1f, beta1 = 0.9f, beta2 = 0.95f, epsilon = 1e-3f, decay = 0.01f;
    const float first = 0.19f, second = 0.0975f;
    Matrix w = uniform(1, n, 0, 1), g = uniform(1, n, 0, 1), m = uniform(1, n, 0, 1), v = uniform(1, n, 0, 1);
    FOR(i, n) v.values[i] *= v.values[i];
    g.values[0] = m.values[0] = v.values[0] = 0;
    double *w_ = doubles_of(w, true), *m_ = doubles_of(m, true), *v_ = doubles_of(v, true);
    FOR(i, n) {
        double gradient = (double)g.values[i] * gradient_scale;
        m_[i] = beta1 * m_[i] + (1.0 - beta1) * gradient;
        v_[i] = beta2 * v_[i] + (1.0 - beta2) * gradient * gradient;
        w_[i] = w_[i] * (1.0 - decay) - rate * (m_[i] / first) / (sqrt(v_[i] / second) + epsilon);
    }
    ck_adamw(n, w.values, g.values, m.values, v.values, gradient_scale, rate, beta1, beta2, epsilon, decay, first, second);
    expect_close("w", w, w_, 16 * ULP);
    expect_close("m", m, m_, 4 * ULP);
    expect_close("v", v, v_, 4 * ULP);
}

void check_numbers(void) {
    check_widening();
    check_narrowing(0);
    check_narrowing(HALF_SIGN);
    check_half_limits();
    check_exp_limits();
    FOR(i, COUNT(lengths)) {
        check_half_lengths(lengths[i]);
        check_bytes(lengths[i]);
        check_softmax(lengths[i], 1, 0);
        check_softmax(lengths[i], 1.7f, i % 2 ? 200 : -200);
        check_logprobs(lengths[i]);
        check_argmax(lengths[i]);
        check_draw(lengths[i]);
        check_vectors(lengths[i]);
        check_adamw(lengths[i]);
    }
}
