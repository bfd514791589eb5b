// Causal attention: whole sequences, windows, the KV cache, and the backward passes.
#include "check.h"

static const float scale = 0.37f;
static const double tolerance = 128 * ULP;

// One sequence and key head. Queries begin at position `start`; a window of 0 is none.
typedef struct {
    long n, start, group, width, window;
} Shape;

typedef struct {
    Shape shape;
    Matrix q, k, v, out, logsumexps;
    float *keys;
} Head;

static long padded(long positions) { return (positions + CK_PANEL - 1) / CK_PANEL * CK_PANEL; }

static long first_seen(Shape s, long position) { return s.window && position >= s.window ? position + 1 - s.window : 0; }

// The softmax of query head g of a row over the positions that it sees; returns the log-sum-exp.
static double attention_weights(const Head *h, long row, long g, double *weights) {
    Shape s = h->shape;
    long position = s.start + row;
    double total = 0;
    FOR(j, s.n) weights[j] = 0;
    for (long j = first_seen(s, position); j <= position; j++) {
        double score = 0;
        FOR(d, s.width) score += (double)AT(h->q, row, g * s.width + d) * AT(h->k, j, d);
        total += weights[j] = exp(score * scale);
    }
    FOR(j, position + 1) weights[j] /= total;
    return log(total);
}

// Rows from `first` on, a position apart (step 1); or the query heads of that row (step 0).
static void attend(const Head *h, long first, long g, long rows, long step, float *out, long out_stride, float *logsumexps) {
    Shape s = h->shape;
    long n = s.start + first + 1, stride = step ? h->q.stride : s.width;
    const float *q = &AT(h->q, first, g * s.width);
    float *scratch = guarded(4 * ck_attend_scratch(n + (rows - 1) * step));
    if (s.window)
        ck_attend_window(rows, step, n, s.window, s.width, q, stride, h->keys, h->v.values, h->v.stride, scale, out, out_stride,
                         logsumexps, scratch);
    else ck_attend(rows, step, n, s.width, q, stride, h->keys, h->v.values, h->v.stride, scale, out, out_stride, logsumexps, scratch);
}

static Head check_forward(Shape s) {
    long rows = s.n - s.start, all = s.group * s.width, cut = s.n / 3;
    Head h = {.shape = s, .q = uniform(rows, all, 1, 2)};
    h.k = uniform(s.n, s.width, 2, 1), h.v = uniform(s.n, s.width, 3, 1);
    h.out = blank(rows, all, 4), h.logsumexps = blank(s.group, rows, 1);
    // The rest of the last panel stays NaN, which must reach no result.
    h.keys = guarded(4 * padded(s.n) * s.width);
    ck_store_keys(s.n - cut, s.width, &AT(h.k, cut, 0), h.k.stride, h.keys, cut);
    ck_store_keys(cut, s.width, h.k.values, h.k.stride, h.keys, 0);
    FOR(j, s.n) FOR(d, s.width) EXPECT(h.keys[(j / CK_PANEL * s.width + d) * CK_PANEL + j % CK_PANEL] == AT(h.k, j, d));
    FOR(g, s.group) attend(&h, 0, g, rows, 1, &AT(h.out, 0, g * s.width), h.out.stride, &AT(h.logsumexps, g, 0));

    double *weights = guarded(8 * s.n), *out = doubles_of(h.out, false), *logsumexps = doubles_of(h.logsumexps, false);
    FOR(r, rows) FOR(g, s.group) {
        logsumexps[g * rows + r] = attention_weights(&h, r, g, weights);
        FOR(j, s.start + r + 1) FOR(d, s.width) out[r * all + g * s.width + d] += weights[j] * AT(h.v, j, d);
    }
    expect_close("output", h.out, out, tolerance);
    expect_close("logsumexps", h.logsumexps, logsumexps, tolerance);

    Head unbounded = h;
    unbounded.shape.window = 0;
    for (long r = rows - 1; r >= 0; r -= 1 + rows / 8) {
        Matrix alone = blank(1, all, 0);
        attend(&h, r, 0, s.group, 0, alone.values, s.width, 0);
        expect_same_bits("a position alone", alone, rows_of(h.out, r, 1));
        if (!s.window || first_seen(s, s.start + r) > 0) continue;
        attend(&unbounded, r, 0, s.group, 0, alone.values, s.width, 0);
        expect_same_bits("without the window", alone, rows_of(h.out, r, 1));
    }
    return h;
}

// MARK: The cache

// Two sequences of two key heads get their last positions. All four have this head's keys, and values of a sign that tells them apart.
static void check_cached(const Head *h) {
    enum { ROWS = 2, HEADS = 2 };
    Shape s = h->shape;
    long capacity = padded(s.n), head_size = capacity * s.width, all = s.group * s.width;
    const int32_t positions[ROWS] = {(int32_t)s.n - 1, (int32_t)s.start};
    const long bases[ROWS] = {HEADS * head_size, 0};
    Matrix keys = blank(ROWS * HEADS, head_size, 0), values = copy_of(keys), keys_after = copy_of(keys), values_after = copy_of(keys);
    Matrix q = blank(ROWS, HEADS * all, 0), out = copy_of(q), expected = copy_of(q);
    Matrix k = blank(ROWS, HEADS * s.width, 0), v = blank(ROWS, HEADS * s.width, 3);
    FOR(r, ROWS) FOR(head, HEADS) {
        long position = positions[r], place = bases[r] + head * head_size;
        float factor = (float)(1 << r) * (head ? -1 : 1);
        ck_store_keys(position, s.width, h->k.values, h->k.stride, keys.values + place, 0);
        ck_store_keys(position + 1, s.width, h->k.values, h->k.stride, keys_after.values + place, 0);
        FOR(j, position + 1) FOR(d, s.width) values_after.values[place + j * s.width + d] = factor * AT(h->v, j, d);
        memcpy(values.values + place, values_after.values + place, (size_t)(4 * position * s.width));
        FOR(d, s.width) AT(k, r, head * s.width + d) = AT(h->k, position, d), AT(v, r, head * s.width + d) = factor * AT(h->v, position, d);
        FOR(d, all) AT(q, r, head * all + d) = AT(h->q, position - s.start, d);
        FOR(d, all) AT(expected, r, head * all + d) = factor * AT(h->out, position - s.start, d);
    }
    ck_attend_cached(ROWS, HEADS, s.group, s.width, q.values, k.values, v.values, v.stride, keys.values, values.values, bases, capacity,
                     positions, scale, out.values, guarded(4 * ck_attend_scratch(s.n)));
    expect_same_bits("ck_attend_cached", out, expected);
    expect_same_bits("the cached keys", keys, keys_after);
    expect_same_bits("the cached values", values, values_after);
}

// MARK: Backward

typedef struct {
    Matrix dq, dk, dv;
} Gradients;

static Gradients copied(Gradients g) { return (Gradients){copy_of(g.dq), copy_of(g.dk), copy_of(g.dv)}; }

// The bits of `adds` stand for dq, dk and dv.
static void backward(const Head *h, Matrix dout, int adds, Gradients g, long part, long parts) {
    Shape s = h->shape;
    if (s.window)
        ck_attend_window_backward(s.n, s.window, s.group, s.width, h->q.values, h->k.values, h->v.values, h->out.values, dout.values,
                                  h->q.stride, h->k.stride, h->v.stride, h->out.stride, scale, h->logsumexps.values, h->logsumexps.stride,
                                  g.dq.values, g.dk.values, g.dv.values, g.dq.stride, g.dk.stride, g.dv.stride, guarded(4 * s.window));
    else
        ck_attend_backward(s.n, s.start, s.group, s.width, h->q.values, h->k.values, h->v.values, h->out.values, dout.values, h->q.stride,
                           h->k.stride, h->v.stride, h->out.stride, scale, h->logsumexps.values, h->logsumexps.stride, adds & 1,
                           adds >> 1 & 1, adds >> 2, g.dq.values, g.dk.values, g.dv.values, g.dq.stride, g.dk.stride, g.dv.stride,
                           part, parts, guarded(4 * ck_attend_backward_scratch(s.n, s.width)));
}

// Copies the numbers that one part has changed; no other part may have changed them.
static void merge(const char *name, Matrix part, Matrix before, Matrix merged) {
    FOR(r, part.rows) FOR(c, part.columns) {
        if (bits_of(AT(part, r, c)) == bits_of(AT(before, r, c))) continue;
        if (bits_of(AT(merged, r, c)) != bits_of(AT(before, r, c))) fail("two parts write %s[%ld][%ld]", name, r, c);
        AT(merged, r, c) = AT(part, r, c);
    }
}

static void check_parts(const Head *h, Matrix dout, int adds, Gradients before, Gradients whole, long parts) {
    Gradients merged = copied(before);
    FOR(part, parts) {
        Gradients own = copied(before);
        backward(h, dout, adds, own, part, parts);
        merge("dq", own.dq, before.dq, merged.dq), merge("dk", own.dk, before.dk, merged.dk), merge("dv", own.dv, before.dv, merged.dv);
    }
    expect_same_bits("dq in parts", merged.dq, whole.dq);
    expect_same_bits("dk in parts", merged.dk, whole.dk);
    expect_same_bits("dv in parts", merged.dv, whole.dv);
}

static void check_backward(const Head *h, int adds) {
    Shape s = h->shape;
    long rows = s.n - s.start, all = s.group * s.width;
    Matrix dout = uniform(rows, all, h->out.stride - all, 1);
    Gradients before;
    before.dq = adds & 1 ? uniform(rows, all, 5, 1) : blank(rows, all, 5);
    before.dk = adds & 2 ? uniform(s.n, s.width, 6, 1) : blank(s.n, s.width, 6);
    before.dv = adds & 4 ? uniform(s.n, s.width, 7, 1) : blank(s.n, s.width, 7);
    double *dq = doubles_of(before.dq, adds & 1), *dk = doubles_of(before.dk, adds & 2), *dv = doubles_of(before.dv, adds & 4);
    double *weights = guarded(8 * s.n), *slopes = guarded(8 * s.n);
    FOR(r, rows) FOR(g, s.group) {
        const float *q = &AT(h->q, r, g * s.width), *d_out = &AT(dout, r, g * s.width);
        double mean = 0;
        attention_weights(h, r, g, weights);
        FOR(j, s.start + r + 1) {
            slopes[j] = 0;
            FOR(d, s.width) slopes[j] += (double)d_out[d] * AT(h->v, j, d);
            mean += weights[j] * slopes[j];
        }
        FOR(j, s.start + r + 1) FOR(d, s.width) {
            double slope = weights[j] * (slopes[j] - mean) * scale;
            dq[r * all + g * s.width + d] += slope * AT(h->k, j, d);
            dk[j * s.width + d] += slope * q[d];
            dv[j * s.width + d] += weights[j] * d_out[d];
        }
    }
    Gradients whole = copied(before);
    backward(h, dout, adds, whole, 0, 1);
    expect_close("dq", whole.dq, dq, tolerance);
    expect_close("dk", whole.dk, dk, tolerance);
    expect_close("dv", whole.dv, dv, tolerance);
    if (s.window) return;
    const long parts[] = {2, 6, 32};
    FOR(p, COUNT(parts)) check_parts(h, dout, adds, before, whole, parts[p]);
}

void check_attention(void) {
    // Every height of a tile, both sides of a panel and of each size of the backward pass's blocks, and widths with and without a rest.
    const Shape shapes[] = {
        {1, 0, 1, 1, 0},    {2, 0, 2, 16, 0},   {13, 0, 3, 64, 0},  {16, 7, 5, 32, 0},  {31, 0, 1, 33, 0},   {32, 22, 4, 48, 0},
        {33, 0, 2, 15, 0},  {65, 54, 7, 32, 0}, {70, 69, 4, 80, 0}, {96, 64, 1, 17, 0}, {97, 0, 2, 8, 0},    {130, 33, 1, 16, 0},
        {257, 0, 1, 4, 0},  {300, 201, 2, 6, 0}, {5, 0, 1, 3, 1},   {33, 0, 2, 16, 64}, {70, 0, 1, 33, 17},  {100, 0, 4, 8, 32},
        {140, 0, 2, 5, 67}, {110, 85, 2, 32, 40},
    };
    FOR(i, COUNT(shapes)) {
        Shape s = shapes[i];
        begin_case("attention over %ld positions, queries from %ld, group %ld, width %ld, window %ld",
                   s.n, s.start, s.group, s.width, s.window);
        Head head = check_forward(s);
        if (!s.window) check_cached(&head);
        // The backward pass of a window always adds, and has queries at all positions.
        if (!s.window || !s.start) check_backward(&head, s.window ? 7 : (int)(i % 8));
    }
}
