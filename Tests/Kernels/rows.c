// Kernels that take each row alone: normalisation, rotation and gating.
#include "check.h"

enum { ROWS = 3, LAST = ROWS - 1, HEADS = 2, POSITIONS = 5 };
static const float epsilon = 1e-5f;
static const double tolerance = 32 * ULP;
static const long widths[] = {1, 2, 15, 16, 17, 32, 33, 100};

// MARK: Normalisation

// The normalised row; returns the inverse of its deviation from the mean, which is 0 unless the row is centred.
static double normalise(long width, const float *x, bool is_centred, double *mean, double *normal) {
    double sum = 0, squares = 0;
    FOR(i, width) sum += x[i];
    *mean = is_centred ? sum / (double)width : 0;
    FOR(i, width) squares += (x[i] - *mean) * (x[i] - *mean);
    double scale = 1 / sqrt(squares / (double)width + epsilon);
    FOR(i, width) normal[i] = (x[i] - *mean) * scale;
    return scale;
}

// Adds the gradients of normal · gain.
static void normalise_backward(long width, const double *normal, double scale, bool is_centred, const float *gain, const double *dy,
                               double *dx, double *dgain) {
    double along = 0, shift = 0;
    FOR(i, width) along += dy[i] * gain[i] * normal[i] / (double)width, shift += dy[i] * gain[i] / (double)width;
    FOR(i, width) dx[i] += scale * (dy[i] * gain[i] - normal[i] * along - (is_centred ? shift : 0)), dgain[i] += dy[i] * normal[i];
}

static void check_norm(long width, bool is_centred) {
    begin_case("%s and its backward pass, width %ld", is_centred ? "ck_layernorm" : "ck_rmsnorm", width);
    Matrix x = uniform(ROWS, width, 0, 4), gain = uniform(1, width, 0, 2), bias = uniform(1, width, 0, 1), dy = uniform(ROWS, width, 0, 1);
    Matrix dx = uniform(ROWS, width, 0, 1), dgain = uniform(1, width, 0, 1), dbias = uniform(1, width, 0, 1);
    Matrix y = blank(ROWS, width, 0), means = blank(1, ROWS, 0), scales = blank(1, ROWS, 0);
    // Only epsilon keeps a row of zeros finite.
    FOR(i, width) AT(x, 1, i) = 0;
    double *y_ = doubles_of(y, false), *means_ = doubles_of(means, false), *scales_ = doubles_of(scales, false);
    double *normal = guarded(8 * width);
    double *dx_ = doubles_of(dx, true), *dgain_ = doubles_of(dgain, true), *dbias_ = doubles_of(dbias, true), *dy_ = doubles_of(dy, true);
    FOR(r, ROWS) {
        scales_[r] = normalise(width, &AT(x, r, 0), is_centred, means_ + r, normal);
        FOR(i, width) y_[r * width + i] = normal[i] * gain.values[i] + (is_centred ? bias.values[i] : 0), dbias_[i] += AT(dy, r, i);
        normalise_backward(width, normal, scales_[r], is_centred, gain.values, dy_ + r * width, dx_ + r * width, dgain_);
    }
    Matrix alone = blank(1, width, 0), dx_alone = copy_of(rows_of(dx, LAST, 1));
    float mean, scale, *unused = zeroed(4 * width);
    if (is_centred) {
        ck_layernorm(ROWS, width, x.values, gain.values, bias.values, epsilon, y.values, means.values, scales.values);
        ck_layernorm_backward(ROWS, width, x.values, gain.values, means.values, scales.values, dy.values, dx.values, dgain.values,
                              dbias.values);
        ck_layernorm(1, width, &AT(x, LAST, 0), gain.values, bias.values, epsilon, alone.values, &mean, &scale);
        ck_layernorm_backward(1, width, &AT(x, LAST, 0), gain.values, &mean, &scale, &AT(dy, LAST, 0), dx_alone.values, unused, unused);
        expect_close("means", means, means_, tolerance);
        expect_close("dbias", dbias, dbias_, tolerance);
    } else {
        ck_rmsnorm(ROWS, width, x.values, gain.values, epsilon, y.values, scales.values);
        ck_rmsnorm_backward(ROWS, width, x.values, gain.values, scales.values, dy.values, dx.values, dgain.values);
        ck_rmsnorm(1, width, &AT(x, LAST, 0), gain.values, epsilon, alone.values, &scale);
        ck_rmsnorm_backward(1, width, &AT(x, LAST, 0), gain.values, &scale, &AT(dy, LAST, 0), dx_alone.values, unused);
    }
    expect_close("y", y, y_, tolerance);
    expect_close("scales", scales, scales_, tolerance);
    FOR(r, ROWS) expect_close("dx", rows_of(dx, r, 1), dx_ + r * width, tolerance * (1 + scales_[r]));
    expect_close("dgain", dgain, dgain_, tolerance);
    expect_same_bits("y of a row alone", alone, rows_of(y, LAST, 1));
    expect_same_bits("dx of a row alone", dx_alone, rows_of(dx, LAST, 1));
}

// MARK: Rotation

static void rotate(long half, const float *cosines, const float *sines, int direction, const double *x, double *y) {
    FOR(i, half) {
        y[i] = x[i] * cosines[i] - direction * x[half + i] * sines[i];
        y[half + i] = x[half + i] * cosines[i] + direction * x[i] * sines[i];
    }
}

static void check_rotation(long half, bool has_norm) {
    long width = 2 * half, all = HEADS * width;
    begin_case("%s and its backward pass, width %ld", has_norm ? "ck_norm_rotate" : "ck_rotate", width);
    const int32_t positions[ROWS] = {POSITIONS - 1, 0, 2};
    Matrix x = uniform(ROWS, all, 3, 4), dy = uniform(ROWS, all, 1, 1), dx = uniform(ROWS, all, 2, 1), y = blank(ROWS, all, 5);
    Matrix gain = uniform(1, width, 0, 2), dgain = uniform(1, width, 0, 1), scales = blank(ROWS, HEADS, 0), alone = blank(1, all, 0);
    const float *cosines = uniform(POSITIONS, half, 0, 1).values, *sines = uniform(POSITIONS, half, 0, 1).values;
    double *x_ = doubles_of(x, true), *y_ = doubles_of(y, false), *dy_ = doubles_of(dy, true), *dx_ = doubles_of(dx, true);
    double *dgain_ = doubles_of(dgain, true), *scales_ = doubles_of(scales, false);
    double *normal = guarded(8 * width), *back = guarded(8 * width);
    FOR(r, ROWS) FOR(h, HEADS) {
        long head = r * all + h * width, angles = positions[r] * half;
        rotate(half, cosines + angles, sines + angles, -1, dy_ + head, back);
        if (has_norm) {
            double mean, scale = scales_[r * HEADS + h] = normalise(width, &AT(x, r, h * width), false, &mean, normal);
            FOR(i, width) x_[head + i] = normal[i] * gain.values[i];
            normalise_backward(width, normal, scale, false, gain.values, back, dx_ + head, dgain_);
        } else {
            FOR(i, width) dx_[head + i] += back[i];
        }
        rotate(half, cosines + angles, sines + angles, 1, x_ + head, y_ + head);
    }
    if (has_norm) {
        ck_norm_rotate(ROWS, HEADS, width, x.values, x.stride, gain.values, epsilon, positions, cosines, sines, y.values, y.stride,
                       scales.values);
        ck_norm_rotate_backward(ROWS, HEADS, width, x.values, x.stride, gain.values, positions, cosines, sines, scales.values, dy.values,
                                dy.stride, dx.values, dx.stride, dgain.values);
        ck_norm_rotate(1, HEADS, width, &AT(x, LAST, 0), 0, gain.values, epsilon, positions + LAST, cosines, sines, alone.values, 0,
                       guarded(4 * HEADS));
        expect_close("inverse_rms", scales, scales_, tolerance);
        expect_close("dgain", dgain, dgain_, tolerance);
    } else {
        ck_rotate(ROWS, HEADS, width, x.values, x.stride, positions, cosines, sines, y.values, y.stride);
        ck_rotate_backward(ROWS, HEADS, width, positions, cosines, sines, dy.values, dy.stride, dx.values, dx.stride);
        ck_rotate(1, HEADS, width, &AT(x, LAST, 0), 0, positions + LAST, cosines, sines, alone.values, 0);
        add_to_digest("ck_rotate", y);
        add_to_digest("ck_rotate_backward", dx);
    }
    expect_close("y", y, y_, tolerance);
    expect_close("dx", dx, dx_, tolerance);
    expect_same_bits("y of a row alone", alone, rows_of(y, LAST, 1));
}

// MARK: Gating

typedef enum { SWIGLU, SWIGLU_ACCUMULATING, GELU, GATED_GELU } Gate;

static double activation(Gate gate, double x) {
    return gate < GELU ? x / (1 + exp(-x)) : x / 2 * (1 + tanh(sqrt(2 / M_PI) * (x + 0.044715 * x * x * x)));
}

static void run_gate(Gate gate, Matrix x, Matrix y, Matrix dy, Matrix dx) {
    if (gate < GELU) {
        ck_swiglu(y.rows, y.columns, x.values, y.values);
        ck_swiglu_backward(y.rows, y.columns, x.values, dy.values, dx.values, gate == SWIGLU_ACCUMULATING);
    } else {
        ck_gelu(y.rows, y.columns, gate == GATED_GELU, x.values, y.values);
        ck_gelu_backward(y.rows, y.columns, gate == GATED_GELU, x.values, dy.values, dx.values);
    }
}

static void check_gate(long width, Gate gate) {
    const char *const names[] = {"ck_swiglu", "ck_swiglu, accumulating,", "ck_gelu", "ck_gelu, gated,"};
    begin_case("%s and its backward pass, width %ld", names[gate], width);
    long inputs = gate == GELU ? width : 2 * width;
    Matrix x = uniform(ROWS, inputs, 0, 4), y = blank(ROWS, width, 0), dy = uniform(ROWS, width, 0, 1);
    Matrix dx = gate == SWIGLU ? blank(ROWS, inputs, 0) : uniform(ROWS, inputs, 0, 1);
    // Beyond the range of exp.
    AT(x, 0, 0) = 200, AT(x, 1, width - 1) = -200;
    double *y_ = doubles_of(y, false), *dx_ = doubles_of(dx, gate != SWIGLU);
    FOR(r, ROWS) FOR(i, width) {
        double g = AT(x, r, i), up = gate == GELU ? 1 : AT(x, r, width + i);
        y_[r * width + i] = activation(gate, g) * up;
        dx_[r * inputs + i] += AT(dy, r, i) * up * (activation(gate, g + 1e-5) - activation(gate, g - 1e-5)) / 2e-5;
        if (gate != GELU) dx_[r * inputs + width + i] += AT(dy, r, i) * activation(gate, g);
    }
    Matrix alone = blank(1, width, 0), dx_alone = copy_of(rows_of(dx, LAST, 1));
    run_gate(gate, x, y, dy, dx);
    run_gate(gate, rows_of(x, LAST, 1), alone, rows_of(dy, LAST, 1), dx_alone);
    expect_close("y", y, y_, tolerance);
    expect_close("dx", dx, dx_, tolerance);
    expect_same_bits("y of a row alone", alone, rows_of(y, LAST, 1));
    expect_same_bits("dx of a row alone", dx_alone, rows_of(dx, LAST, 1));
    AT(x, 0, width - 1) = NAN;
    run_gate(gate, x, y, dy, dx);
    EXPECT(isnan(AT(y, 0, width - 1)) && isnan(AT(dx, 0, width - 1)));
}

static void check_polynomial_gelu(long width, bool gated) {
    begin_case("ck_polynomial_gelu%s, width %ld", gated ? ", gated" : "", width);
    Matrix x = uniform(ROWS, gated ? 2 * width : width, 0, 4), y = blank(ROWS, width, 0);
    AT(x, 0, 0) = 200, AT(x, 1, width - 1) = -200;
    double *y_ = doubles_of(y, false);
    FOR(r, ROWS) FOR(i, width) y_[r * width + i] = AT(x, r, i) / 2 * erfc(-AT(x, r, i) / sqrt(2)) * (gated ? AT(x, r, width + i) : 1);
    ck_polynomial_gelu(ROWS, width, gated, x.values, y.values);
    // The formula's own error, times the largest value beside a gate.
    expect_close("y", y, y_, 3e-6 * (gated ? 4 : 1));
}

void check_rows(void) {
    FOR(w, COUNT(widths)) {
        FOR(is_centred, 2) check_norm(widths[w], is_centred);
        FOR(has_norm, 2) check_rotation(widths[w], has_norm);
        for (Gate gate = SWIGLU; gate <= GATED_GELU; gate++) check_gate(widths[w], gate);
        FOR(gated, 2) check_polynomial_gelu(widths[w], gated);
    }
    check_rotation(256, true);
}
