// The kernels of linear attention. Their gradients are compared with central differences of references in doubles.
#include "check.h"

// The path leaves one row out, and has more than two chunks of the backward pass. Positions before FIRST have no output.
enum { LENGTH = 35, ROWS = LENGTH + 1, FIRST = 2, TAPS = 4, GAP = 3 };
static const double tolerance = 256 * ULP;

static const long *path_with_a_gap(void) {
    long *path = guarded(8 * LENGTH);
    FOR(t, LENGTH) path[t] = t < FIRST ? t : t + 1;
    return path;
}

// A computation in doubles, of which the loss is Σ y · dy.
typedef struct Reference {
    void (*compute)(struct Reference *);
    const long *path;
    long key_width;
    long width;
    double *inputs[5];
    double *y;
    double *dy;
} Reference;

static double loss(Reference *r) {
    double sum = 0;
    r->compute(r);
    FOR(i, ROWS * r->width) sum += r->y[i] * r->dy[i];
    return sum;
}

// Compares about fifteen numbers of a gradient, which was `initial` before the kernel added to it.
static void expect_gradient(Reference *r, int input, Matrix actual, Matrix initial) {
    const double step = 1e-5;
    long count = actual.rows * actual.columns;
    for (long i = 0; i < count; i += count / 15 + 1) {
        double value = r->inputs[input][i];
        r->inputs[input][i] = value + step;
        double above = loss(r);
        r->inputs[input][i] = value - step;
        double slope = (above - loss(r)) / (2 * step);
        r->inputs[input][i] = value;
        long row = i / actual.columns;
        long column = i % actual.columns;
        expect_near("gradient", row, column, AT(actual, row, column), AT(initial, row, column) + slope, tolerance * (1 + fabs(slope)));
    }
}

static Matrix zeros(long rows, long columns, long gap) { return uniform(rows, columns, gap, 0); }

// The rows of the outputs must have the same bits; zeros may differ in their sign elsewhere.
static void expect_same_outputs(const char *name, Matrix actual, Matrix expected) {
    expect_same_bits(name, rows_of(actual, FIRST + 1, LENGTH - FIRST), rows_of(expected, FIRST + 1, LENGTH - FIRST));
}

// MARK: Convolution

static void convolve(Reference *r) {
    const double *x = r->inputs[0];
    const double *weights = r->inputs[1];
    for (long t = FIRST; t < LENGTH; t++) FOR(c, r->width) {
        double sum = 0;
        FOR(back, TAPS) if (back <= t) sum += weights[(TAPS - 1 - back) * r->width + c] * x[r->path[t - back] * r->width + c];
        r->y[r->path[t] * r->width + c] = sum / (1 + exp(-sum));
    }
}

static void check_convolution(long channels) {
    begin_case("ck_convolve and its backward pass, %ld channels", channels);
    const long *path = path_with_a_gap();
    Matrix x = uniform(ROWS, channels, GAP, 2);
    Matrix weights = uniform(TAPS, channels, 0, 1);
    Matrix y = zeros(ROWS, channels, 0);
    Matrix dy = uniform(ROWS, channels, 0, 1);
    Reference r = {convolve, path, 0, channels, {0}, doubles_of(y, false), doubles_of(dy, true)};
    r.inputs[0] = doubles_of(x, true);
    r.inputs[1] = doubles_of(weights, true);
    ck_convolution c = {channels, TAPS, x.values, x.stride, weights.values, channels};
    ck_convolve(c, path, FIRST, LENGTH, 0, y.values);
    convolve(&r);
    expect_close("y", y, r.y, tolerance);

    Matrix stepwise = zeros(ROWS, channels, 0);
    Matrix history = blank(TAPS - 1, channels, 0);
    ck_convolution_history(c, path, FIRST, 0, history.values);
    for (long t = FIRST; t < LENGTH; t++) {
        ck_convolve(c, path + t, 0, 1, history.values, stepwise.values);
        ck_convolution_history(c, path + t, 1, history.values, history.values);
    }
    expect_same_outputs("y of single steps", stepwise, y);

    Matrix initial[] = {uniform(ROWS, channels, GAP, 1), uniform(TAPS, channels, 0, 1)};
    Matrix d[] = {copy_of(initial[0]), copy_of(initial[1])};
    ck_convolve_backward(c, path, FIRST, LENGTH, dy.values, d[0].values, d[1].values);
    FOR(i, 2) expect_gradient(&r, (int)i, d[i], initial[i]);
}

// MARK: The gated delta rule

enum { QUERY, KEY, VALUE, DECAY, RATE, INPUTS };

static void delta_rule(Reference *r) {
    FOR(column, r->width) {
        double state[r->key_width];
        FOR(i, r->key_width) state[i] = 0;
        FOR(t, LENGTH) {
            long row = r->path[t];
            const double *k = r->inputs[KEY] + row * r->key_width;
            double error = r->inputs[VALUE][row * r->width + column];
            double output = 0;
            FOR(i, r->key_width) {
                state[i] *= r->inputs[DECAY][row];
                error -= k[i] * state[i];
            }
            FOR(i, r->key_width) {
                state[i] += k[i] * r->inputs[RATE][row] * error;
                output += r->inputs[QUERY][row * r->key_width + i] * state[i];
            }
            if (t >= FIRST) r->y[row * r->width + column] = output;
        }
    }
}

static ck_delta_head head_of(const Matrix *m) {
    return (ck_delta_head){m[KEY].columns, m[VALUE].columns, m[QUERY].values, m[KEY].values, m[KEY].stride, m[VALUE].values,
                           m[VALUE].stride, m[DECAY].values, m[RATE].values, m[RATE].stride};
}

static void check_delta_rule(long key_width, long value_width) {
    begin_case("ck_delta_rule and its backward pass, widths %ld and %ld", key_width, value_width);
    const long *path = path_with_a_gap();
    const long widths[INPUTS] = {key_width, key_width, value_width, 1, 1};
    Matrix y = zeros(ROWS, value_width, 1);
    Matrix dy = uniform(ROWS, value_width, 1, 1);
    Reference r = {delta_rule, path, key_width, value_width, {0}, doubles_of(y, false), doubles_of(dy, true)};
    Matrix inputs[INPUTS], initial[INPUTS], d[INPUTS];
    FOR(i, INPUTS) {
        inputs[i] = uniform(ROWS, widths[i], GAP, i == KEY ? 1 / sqrtf((float)key_width) : 1);
        if (i >= DECAY) FOR(row, ROWS) AT(inputs[i], row, 0) = 1 - fabsf(AT(inputs[i], row, 0)) / 4;
        r.inputs[i] = doubles_of(inputs[i], true);
        initial[i] = uniform(ROWS, widths[i], GAP, 1);
        d[i] = copy_of(initial[i]);
    }
    ck_delta_head head = head_of(inputs);
    long state_bytes = 4 * ck_delta_state_size(key_width, value_width);
    ck_delta_rule(head, path, FIRST, LENGTH, zeroed(state_bytes), y.values, y.stride);
    delta_rule(&r);
    expect_close("y", y, r.y, tolerance);

    Matrix stepwise = zeros(ROWS, value_width, 1);
    float *state = zeroed(state_bytes);
    FOR(t, LENGTH) ck_delta_rule(head, path + t, 0, 1, state, stepwise.values, stepwise.stride);
    expect_same_outputs("y of single steps", stepwise, y);

    ck_delta_rule_backward(head, head_of(d), path, FIRST, LENGTH, dy.values, dy.stride, guarded(4 * ck_delta_scratch(key_width, LENGTH)));
    FOR(i, INPUTS) expect_gradient(&r, (int)i, d[i], initial[i]);
}

void check_recurrence(void) {
    const long channels[] = {1, 16, 35};
    FOR(i, COUNT(channels)) check_convolution(channels[i]);
    const long widths[][2] = {{1, 1}, {6, 17}, {16, 32}};
    FOR(i, COUNT(widths)) check_delta_rule(widths[i][0], widths[i][1]);
}
