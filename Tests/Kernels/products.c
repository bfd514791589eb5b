// Matrix products of every kind, and the forms in which frozen matrices are held.
#include "check.h"

typedef enum { PACKED, FROZEN, ROUNDED, DOT } Kind;

// Random numbers with a row of zeros and an outlier, or the largest magnitudes that an integer sum can meet.
typedef enum { RANDOM, EXTREME } Pattern;

// C = A · Wᵀ, or A · W if `back` is set.
typedef struct {
    Kind kind;
    int form, back, type;
    // The numbers that are held.
    Matrix W;
    char *panels;
    float *largest;
} Product;

static const char *const kind_names[] = {"ck_gemm", "ck_frozen_gemm", "ck_rounded_gemm", "ck_dot_gemm"};
static const char *const form_names[] = {"fp32", "bf16", "int8"};

// Rows, outputs, and the length of a sum: every height of a tile, and both sides of each panel, stretch, strip and block.
static const long shapes[][3] = {
    {1, 1, 1},    {1, 70, 577}, {1, 32, 256},  {2, 33, 264}, {2, 64, 63},  {3, 31, 257}, {4, 65, 64},  {5, 17, 129},
    {6, 32, 65},  {7, 48, 7},   {8, 33, 128},  {9, 15, 255}, {10, 34, 31}, {11, 16, 33}, {12, 64, 72}, {13, 33, 513},
    {25, 97, 40}, {97, 33, 66}, {277, 33, 10}, {3, 290, 2},  {270, 3, 260}, {3, 64, 72},
};

static long panel_count(long rows) { return (rows + CK_PANEL - 1) / CK_PANEL; }
static bool rounds_to_bytes(const Product *p) { return p->type == CK_DOT_INT8 || p->type == CK_DOT_COARSE_INT8; }
static long smaller(long a, long b) { return a < b ? a : b; }
static float weight(const Product *p, long output, long k) { return p->back ? AT(p->W, k, output) : AT(p->W, output, k); }

static double largest_of(const float *x, long n) {
    double most = 0;
    FOR(i, n) most = fmax(most, fabs(x[i]));
    return most;
}

// MARK: Holding

// Freezes in two ranges of rows, checks the numbers that are held, and keeps them in place of W.
static void freeze(Product *p) {
    long N = p->W.rows, K = p->W.columns, size = ck_panel_size(p->form, K), cut = N / 3;
    Matrix W = p->W, held = blank(N, K, 2);
    p->panels = zeroed(panel_count(N) * size);
    bool is_coarse = p->type == CK_DOT_COARSE_INT8;
    long span = is_coarse ? 256 : CK_SCALED;
    int form = is_coarse ? CK_COARSE_INT8 : p->form;
    ck_freeze(form, cut, N - cut, K, &AT(W, cut, 0), W.stride, p->panels);
    ck_freeze(form, 0, cut, K, W.values, W.stride, p->panels);
    ck_thaw(p->form, 0, N / 2, K, p->panels, held.values, held.stride);
    ck_thaw(p->form, N / 2, N - N / 2, K, p->panels, &AT(held, N / 2, 0), held.stride);
    FOR(n, N) for (long k0 = 0; k0 < K; k0 += span) {
        long count = smaller(span, K - k0);
        double tolerance = p->form == CK_INT8 ? 0.5001 * largest_of(&AT(W, n, k0), count) / 127 : 0;
        for (long k = k0; k < k0 + count; k++)
            expect_near("held", n, k, AT(held, n, k), p->form == CK_BFLOAT16 ? nearest_bfloat16(AT(W, n, k)) : AT(W, n, k), tolerance);
    }
    if (p->kind == FROZEN) add_to_digest("ck_freeze", held);
    p->W = held;
    p->largest = guarded(4 * CK_PANEL * panel_count(N));
    FOR(j, panel_count(N)) ck_frozen_largest(p->form, K, p->panels + j * size, p->largest + j * CK_PANEL);
    FOR(n, CK_PANEL * panel_count(N)) expect_near("largest", n, 0, p->largest[n], n < N ? largest_of(&AT(held, n, 0), K) : 0, 0);
}

static void check_ties(void) {
    begin_case("ck_freeze of ties");
    const float given[][4] = {{1 + 0x1p-8f, 1 + 0x3p-8f, -1 - 0x3p-8f, INFINITY}, {127, 0.5f, 1.5f, -2.5f}};
    const float expected[][4] = {{1, 1 + 0x1p-6f, -1 - 0x1p-6f, INFINITY}, {127, 0, 2, -2}};
    FOR(i, 2) {
        int form = i ? CK_INT8 : CK_BFLOAT16;
        float held[4];
        void *panel = zeroed(ck_panel_size(form, 4));
        ck_freeze(form, 0, 1, 4, given[i], 4, panel);
        ck_thaw(form, 0, 1, 4, panel, held, 4);
        FOR(k, 4) expect_near(form_names[form], 0, k, held[k], expected[i][k], 0);
    }
}

// MARK: Multiplying

// A in the type of the product, rounded in two ranges of rows.
static const void *rounded(const Product *p, Matrix A) {
    long M = A.rows, K = A.columns;
    if (p->kind == ROUNDED) {
        void *rows = guarded(ck_rounded_size(M, K));
        ck_round(M / 2, M - M / 2, K, &AT(A, M / 2, 0), A.stride, rows);
        ck_round(0, M / 2, K, A.values, A.stride, rows);
        return rows;
    }
    char *rows = guarded(ck_dot_size(p->type, M, K));
    long cut = M > CK_DOT_ROWS ? CK_DOT_ROWS : 0;
    const float *largest = p->back ? p->largest : 0;
    ck_dot_round(p->type, M - cut, K, &AT(A, cut, 0), A.stride, largest, rows + ck_dot_size(p->type, cut, K));
    ck_dot_round(p->type, cut, K, A.values, A.stride, largest, rows);
    return rows;
}

// Columns `start` (a multiple of CK_PANEL) to `end` of C.
static void multiply_columns(const Product *p, Matrix A, Matrix C, const float *addend, long start, long end) {
    long M = A.rows, N = p->W.rows, K = p->W.columns, count = end - start;
    if (p->kind == PACKED) {
        float *packed = guarded(4 * ck_packed_size(A.columns, count));
        ck_pack(p->back ? &AT(p->W, 0, start) : &AT(p->W, start, 0), p->W.stride, A.columns, count, !p->back, packed);
        ck_gemm(M, count, A.columns, A.values, A.stride, 0, packed, C.values + start, C.stride, addend ? addend + start : 0);
    } else if (p->back && p->kind == FROZEN) {
        ck_frozen_gemm_back(p->form, M, N, K, A.values, A.stride, p->panels, start, count, C.values, C.stride, addend);
    } else if (p->back) {
        ck_dot_gemm_back(p->form, M, N, K, rounded(p, A), p->panels, p->largest, start, count, C.values, C.stride, addend);
    } else {
        const char *panels = p->panels + start / CK_PANEL * ck_panel_size(p->form, K);
        float *to = C.values + start;
        if (addend) addend += start;
        if (p->kind == FROZEN) ck_frozen_gemm(p->form, M, count, K, A.values, A.stride, panels, to, C.stride, addend);
        else if (p->kind == ROUNDED) ck_rounded_gemm(M, count, K, rounded(p, A), panels, to, C.stride, addend);
        else ck_dot_gemm(p->type, p->form, M, count, K, rounded(p, A), panels, p->largest + start, to, C.stride, addend);
    }
}

enum { RESULT_GAP = 3 };

static Matrix multiply(const Product *p, Matrix A, const float *addend) {
    Matrix C = blank(A.rows, p->back ? p->W.columns : p->W.rows, RESULT_GAP);
    multiply_columns(p, A, C, addend, 0, C.columns);
    return C;
}

// MARK: The reference

// For each number of a row of A, the distance between the integers that it may be rounded to.
static void rounding_steps(const Product *p, const float *a, long K, double *steps) {
    long length = p->type == CK_DOT_INT16 || p->type == CK_DOT_COARSE_INT8 ? 256 : CK_SCALED;
    for (long k0 = 0; k0 < K; k0 += length) {
        long end = smaller(K, k0 + length);
        double most = 0, sum = 0;
        for (long k = k0; k < end; k++) {
            double size = fabs(a[k]) * (p->back ? p->largest[k] : 1);
            most = fmax(most, size), sum += size;
        }
        double step = p->kind == ROUNDED ? most / 32767 : rounds_to_bytes(p) ? 2 * most / 127 : fmax(most / 32767, sum / 261000);
        for (long k = k0; k < end; k++) steps[k] = !p->back ? step : p->largest[k] > 0 ? step / p->largest[k] : 0;
    }
}

// Rounding to bfloat16 is repeated exactly. Rounding to integers may cost half a step in each factor; random inputs must also stay within
// six standard deviations of that, which one lost term exceeds.
static void expect_product(const Product *p, Pattern pattern, Matrix A, Matrix C, const float *addend) {
    long K = A.columns;
    bool is_integer = p->kind == ROUNDED || p->type == CK_DOT_INT16 || rounds_to_bytes(p);
    Product exact = *p;
    if (p->type == CK_DOT_BFLOAT16) {
        A = copy_of(A), exact.W = copy_of(p->W);
        FOR(i, A.rows) FOR(k, K) AT(A, i, k) = nearest_bfloat16(AT(A, i, k));
        FOR(n, p->W.rows) FOR(k, p->W.columns) AT(exact.W, n, k) = nearest_bfloat16(AT(p->W, n, k));
    }
    double *steps = guarded(8 * K);
    FOR(i, C.rows) {
        if (is_integer) rounding_steps(p, &AT(A, i, 0), K, steps);
        FOR(j, C.columns) {
            double sum = addend ? addend[i * C.stride + j] : 0, size = fabs(sum), worst = 0, variance = 0;
            FOR(k, K) {
                double a = AT(A, i, k), w = weight(&exact, j, k);
                sum += a * w, size += fabs(a * w);
                if (!is_integer) continue;
                double weight_step = p->type == CK_DOT_INT16 ? p->largest[p->back ? k : j] / 8191.0 : 0;
                double error = steps[k] * (fabs(w) + weight_step) + weight_step * fabs(a);
                worst += error / 2, variance += error * error / 12;
            }
            double summing = (4 + (pattern == RANDOM ? sqrt((double)K) : (double)K)) * ULP * size;
            expect_near("C", i, j, AT(C, i, j), sum, summing + (pattern == RANDOM ? fmin(worst, 6 * sqrt(variance)) : worst));
        }
    }
}

// MARK: Checks

static void fill_inputs(Pattern pattern, Matrix A, Matrix W) {
    if (pattern == EXTREME) {
        // Rows of equal numbers, and rows in which every second, fourth, … number is not zero.
        FOR(i, A.rows) FOR(k, A.columns) AT(A, i, k) = k % (1 << i / 2) ? 0 : i % 2 ? -3 : 3;
        FOR(n, W.rows) FOR(k, W.columns) AT(W, n, k) = n % 40 == 1 ? -0.75f : 0.75f;
        return;
    }
    FOR(n, W.rows) FOR(k, W.columns) AT(W, n, k) *= n == 5 ? 0 : (float)(1 + n % 3) * (k / CK_SCALED % 2 ? 0.5f : 1);
    FOR(i, A.rows) FOR(k, A.columns) AT(A, i, k) *= i == 2 ? 0 : i == 3 && k == 1 ? 300 : i == 4 ? 1e-12f : i == 5 ? 1e12f : 1;
}

// A result keeps its bits in another batch, in another range of columns, beside rows that are not finite, and if the addend is C itself.
static void check_invariance(const Product *p, Matrix A, Matrix C, Matrix addend) {
    long M = A.rows, cut = M / 2, columns = C.columns > CK_PANEL ? CK_PANEL : 0;
    const long ranges[][2] = {{M - 1, 1}, {cut, smaller(2, M - cut)}, {M > 1, M - (M > 1)}};
    FOR(r, COUNT(ranges)) {
        long first = ranges[r][0], count = ranges[r][1];
        Matrix part = multiply(p, rows_of(A, first, count), addend.values ? &AT(addend, first, 0) : 0);
        expect_same_bits("in another batch", part, rows_of(C, first, count));
    }
    Matrix split = addend.values ? copy_of(addend) : blank(M, C.columns, RESULT_GAP), broken = copy_of(A);
    AT(broken, cut, A.columns - 1) = M % 3 == 0 ? NAN : M % 3 == 1 ? INFINITY : -INFINITY;
    multiply_columns(p, broken, split, addend.values ? split.values : 0, columns, C.columns);
    if (columns) multiply_columns(p, broken, split, addend.values ? split.values : 0, 0, columns);
    FOR(j, C.columns) if (isfinite(AT(split, cut, j))) fail("C[%ld][%ld] is finite, although its row of A is not", cut, j);
    FOR(i, M) if (i != cut) expect_same_bits("in two ranges of columns", rows_of(split, i, 1), rows_of(C, i, 1));
}

static void check_transposed(const Product *p, Pattern pattern, Matrix A, Matrix addend) {
    long N = p->back ? p->W.columns : p->W.rows;
    Matrix turned = blank(A.columns, A.rows, 1), C = blank(A.rows, N, RESULT_GAP);
    FOR(i, A.rows) FOR(k, A.columns) AT(turned, k, i) = AT(A, i, k);
    float *packed = guarded(4 * ck_packed_size(A.columns, N));
    ck_pack(p->W.values, p->W.stride, A.columns, N, !p->back, packed);
    ck_gemm(A.rows, N, A.columns, turned.values, turned.stride, 1, packed, C.values, C.stride, addend.values);
    expect_product(p, pattern, A, C, addend.values);
}

// The name of the digest of a product whose bits are the same with all sets, or null.
static const char *digest_name(const Product *p) {
#if defined(CK_EMULATED) && defined(__x86_64__) && !defined(__FMA__)
    // This host cannot fuse the multiplication by the scales, as all real sets do.
    return 0;
#endif
    if (p->kind == ROUNDED) return "ck_rounded_gemm";
    if (p->type == CK_DOT_COARSE_INT8) return "ck_dot_gemm/coarse";
    return p->type == CK_DOT_INT8 ? "ck_dot_gemm/int8" : p->type == CK_DOT_INT16 ? "ck_dot_gemm/int16" : 0;
}

static void check_product(Product p, Pattern pattern, long M, long outputs, long length, bool adds) {
    begin_case("%s%s of %s, %ld rows, %ld outputs, sums of %ld%s%s", kind_names[p.kind], p.back ? " (back)" : "",
               p.type == CK_DOT_COARSE_INT8 ? "coarse int8" : form_names[p.form], M, outputs, length, adds ? ", with an addend" : "",
               pattern == EXTREME ? ", extreme inputs" : "");
    Matrix A = uniform(M, length, M % 2, 1), addend = adds ? uniform(M, outputs, RESULT_GAP, 1) : (Matrix){0};
    p.W = p.back ? uniform(length, outputs, 1, 1) : uniform(outputs, length, 1, 1);
    fill_inputs(pattern, A, p.W);
    if (p.kind != PACKED) freeze(&p);
    Matrix C = multiply(&p, A, addend.values);
    expect_product(&p, pattern, A, C, addend.values);
    check_invariance(&p, A, C, addend);
    if (digest_name(&p)) add_to_digest(digest_name(&p), C);
    if (p.kind == PACKED) check_transposed(&p, pattern, A, addend);
    if (p.kind == FROZEN) expect_same_bits("beside ck_gemm", C, multiply(&(Product){PACKED, .back = p.back, .W = p.W}, A, addend.values));
}

static void check_empty_sums(void) {
    begin_case("ck_gemm with sums of 0");
    Matrix C = blank(3, 33, 1), addend = uniform(3, 33, 1, 1);
    ck_gemm(3, 33, 0, guarded(0), 0, 0, guarded(0), C.values, C.stride, 0);
    expect_close("C", C, doubles_of(C, false), 0);
    ck_gemm(3, 33, 0, guarded(0), 0, 0, guarded(0), C.values, C.stride, addend.values);
    expect_same_bits("the addend", C, addend);
}

static void check_shapes(Product product) {
    FOR(s, COUNT(shapes)) {
        bool adds = (s + product.form + product.back) % 2;
        check_product(product, RANDOM, shapes[s][0], shapes[s][1], shapes[s][2], adds);
        // Few rows have paths of their own.
        if (shapes[s][0] <= 4) check_product(product, RANDOM, shapes[s][0], shapes[s][1], shapes[s][2], !adds);
    }
    check_product(product, EXTREME, 14, 3, 300, false);
}

void check_products(void) {
    check_ties();
    check_empty_sums();
    for (Kind kind = PACKED; kind <= DOT; kind++)
        for (int form = CK_FLOAT32; form <= CK_INT8; form++)
            for (int back = 0; back < 2; back++) {
                Product product = {kind, form, back, .type = kind == DOT ? ck_dot_type(form, back) : CK_DOT_NONE};
                if (kind == PACKED && form != CK_FLOAT32) continue;
                if (kind == ROUNDED && (form != CK_INT8 || back || !ck_rounded_size(1, 1))) continue;
                if (kind == DOT && product.type == CK_DOT_NONE) continue;
                check_shapes(product);
                if (product.type == CK_DOT_INT8) check_shapes((Product){DOT, CK_INT8, .type = CK_DOT_COARSE_INT8});
            }
}
