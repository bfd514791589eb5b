// Matrix product with the right-hand side packed into panels of 32 columns.
//
// Weights are packed once for each version of them and used for every batch, which a BLAS interface cannot express; and
// each output is one chain of multiply-adds over k, so a row's result is the same in any batch, which OpenBLAS does not give.

static void kernel_pack(const float *B, long ldb, long K, long N, int transposed, float *packed) {
    for (long j = 0; j < N; j += CK_PANEL) {
        long columns = N - j < CK_PANEL ? N - j : CK_PANEL;
        float *panel = packed + j * K;
        if (columns < CK_PANEL) memset(panel, 0, (size_t)(K * CK_PANEL) * sizeof(float));
        if (transposed) {
            long whole_k = K / SQUARE * SQUARE;
            for (long k0 = 0; k0 < whole_k; k0 += SQUARE)
                for (long c0 = 0; c0 < columns; c0 += SQUARE) {
                    row x[SQUARE];
                    UNROLLED for (int c = 0; c < SQUARE; c++)
                        x[c] = c0 + c < columns ? *(const row *)(B + (j + c0 + c) * ldb + k0) : (row){0};
                    transpose(x);
                    UNROLLED for (int k = 0; k < SQUARE; k++) *(row *)(panel + (k0 + k) * CK_PANEL + c0) = x[k];
                }
            for (long c = 0; c < columns; c++)
                for (long k = whole_k; k < K; k++) panel[k * CK_PANEL + c] = B[(j + c) * ldb + k];
        } else {
            for (long k = 0; k < K; k++) memcpy(panel + k * CK_PANEL, B + k * ldb + j, (size_t)columns * sizeof(float));
        }
    }
}

// One pointer into A serves POINTER_ROWS rows, and advances once every UNROLLED_STEPS values of k.
enum { POINTER_ROWS = 4, UNROLLED_STEPS = 4 };

// The position of a tile in its operands. A's element (i, k) lies at i · lda + k, or at k · lda + i if A is transposed.
typedef struct {
    const float *a[(TILE_ROWS + POINTER_ROWS - 1) / POINTER_ROWS];
    const float *b;
} tile_position;

// Adds the products of the next `steps` k to the sums `c`, and advances the position.
INLINE void add_steps(int steps, int rows, int vectors, int transposed, long lda, tile_position *at, v16 c[][CK_PANEL / 16]) {
    UNROLLED for (int k = 0; k < steps; k++) {
        v16 b[CK_PANEL / 16];
        UNROLLED for (int j = 0; j < vectors; j++) b[j] = v16_load(at->b + k * CK_PANEL + 16 * j);
        UNROLLED for (int i = 0; i < rows; i++) {
            v16 a = v16_splat(transposed ? at->a[0][k * lda + i] : at->a[i / POINTER_ROWS][i % POINTER_ROWS * lda + k]);
            UNROLLED for (int j = 0; j < vectors; j++) c[i][j] += a * b[j];
        }
    }
    at->b += steps * CK_PANEL;
    UNROLLED for (int group = 0; group * POINTER_ROWS < (transposed ? 1 : rows); group++) {
        at->a[group] += transposed ? steps * lda : steps;
        // Without this barrier the compiler derives each row's address from the previous one, an addition for every two products.
        __asm__("" : "+r"(at->a[group]));
    }
}

// Adds A · B to the sums `c` of `rows` × 16 · `vectors` outputs, k in order. Meanwhile `step` bytes from `ahead` on are fetched for each k.
INLINE void add_products(int rows, int vectors, int transposed, long K, const float *A, long lda, const float *B, const char *ahead,
                         long step, v16 c[][CK_PANEL / 16]) {
    tile_position at = {.b = B};
    UNROLLED for (int group = 0; group * POINTER_ROWS < rows; group++) at.a[group] = A + group * POINTER_ROWS * lda;
    for (const char *due = ahead; K >= UNROLLED_STEPS; K -= UNROLLED_STEPS) {
        due += UNROLLED_STEPS * step;
        _Pragma("clang loop unroll(disable)") for (; ahead < due; ahead += 64) __builtin_prefetch(ahead, 0, 2);
        add_steps(UNROLLED_STEPS, rows, vectors, transposed, lda, &at, c);
    }
    _Pragma("clang loop unroll(disable)") for (; K > 0; K--) add_steps(1, rows, vectors, transposed, lda, &at, c);
}

// TILE_ROWS × TILE_COLUMNS outputs live in registers: 12 × 32 of AVX-512's 32, 6 × 16 of AVX2's 16. Their destination is fetched
// into the cache while they are summed; so is the next input, of which each tile of rows asks for a part: from `ahead` on, `step`
// floats for each k. Of a narrow matrix, as those of adapters are, only the first `columns` are computed. One of A's strides is 1.
INLINE void product_tile(int rows, int vectors, long K, const float *A, long row_stride, long k_stride, const float *B, float *C, long ldc,
                         const float *addend, long ld_addend, const float *ahead, long step, long columns) {
    for (int half = 0; half < columns; half += 16 * vectors) {
        v16 c[TILE_ROWS][CK_PANEL / 16];
        UNROLLED for (int i = 0; i < rows; i++) UNROLLED for (int j = 0; j < vectors; j++) {
            c[i][j] = (v16){0};
            __builtin_prefetch((addend ? addend + i * ld_addend : C + i * ldc) + half + 16 * j, 0);
        }
        long bytes = half == 0 ? step * (long)sizeof(float) : 0;
        if (k_stride == 1) add_products(rows, vectors, 0, K, A, row_stride, B + half, (const char *)ahead, bytes, c);
        else add_products(rows, vectors, 1, K, A, k_stride, B + half, (const char *)ahead, bytes, c);
        UNROLLED for (int i = 0; i < rows; i++) UNROLLED for (int j = 0; j < vectors; j++) {
            float *out = C + i * ldc + half + 16 * j;
            v16_store(out, addend ? v16_load(addend + i * ld_addend + half + 16 * j) + c[i][j] : c[i][j]);
        }
    }
}
#define TILE(ROWS)                                                                                                             \
    static void tile_##ROWS(long K, const float *A, long row_stride, long k_stride, const float *B, float *C, long ldc,        \
                            const float *addend, long ld_addend, const float *ahead, long step, long columns) {                \
        /* Few rows take the whole panel, or the multipliers would wait for each other's results. */                           \
        const int vectors = (ROWS <= 2 ? CK_PANEL : TILE_COLUMNS) / 16;                                                        \
        if (ROWS == 12 && columns <= 16)                                                                                       \
            product_tile(ROWS, 1, K, A, row_stride, k_stride, B, C, ldc, addend, ld_addend, ahead, step, columns);             \
        else product_tile(ROWS, vectors, K, A, row_stride, k_stride, B, C, ldc, addend, ld_addend, ahead, step, columns);      \
    }
typedef void (*tile)(long K, const float *A, long row_stride, long k_stride, const float *B, float *C, long ldc, const float *addend,
                     long ld_addend, const float *ahead, long step, long columns);
TILE(1) TILE(2) TILE(3) TILE(4) TILE(5) TILE(6)
#if TILE_ROWS == 12
TILE(7) TILE(8) TILE(9) TILE(10) TILE(11) TILE(12)
static const tile tiles[] = {0,      tile_1, tile_2, tile_3, tile_4,  tile_5,  tile_6,
                             tile_7, tile_8, tile_9, tile_10, tile_11, tile_12};
#else
static const tile tiles[] = {0, tile_1, tile_2, tile_3, tile_4, tile_5, tile_6};
#endif

// C = A · B (+ addend): A's element (i, k) lies at i · row_stride + k · k_stride, and one of these strides is 1. A panel of B holds
// panel_rows ≥ K rows.
INLINE void product(long M, long N, long K, const float *A, long row_stride, long k_stride, const float *packed, long panel_rows,
                    float *C, long ldc, const float *addend, long ld_addend) {
    for (long j = 0; j < N; j += CK_PANEL) {
        const float *panel = packed + j * panel_rows;
        long columns = N - j < CK_PANEL ? N - j : CK_PANEL;
        // Weights come from memory: while this panel is used for few rows, the next one arrives.
        long parts = (M + TILE_ROWS - 1) / TILE_ROWS, step = j + CK_PANEL < N ? CK_PANEL / parts : 0;
        for (long i = 0; i < M;) {
            long rows = M - i < TILE_ROWS ? M - i : TILE_ROWS;
            const float *a = A + i * row_stride, *add = addend ? addend + i * ld_addend + j : 0;
            float *out = C + i * ldc + j;
            const float *ahead = panel + (step ? CK_PANEL * panel_rows + i / TILE_ROWS * K * step : 0);
            if (columns == CK_PANEL) {
                tiles[rows](K, a, row_stride, k_stride, panel, out, ldc, add, ld_addend, ahead, step, CK_PANEL);
            } else {
                float edge[TILE_ROWS * CK_PANEL];
                tiles[rows](K, a, row_stride, k_stride, panel, edge, CK_PANEL, 0, 0, ahead, step, columns);
                for (long r = 0; r < rows; r++)
                    for (long c = 0; c < columns; c++)
                        out[r * ldc + c] = add ? add[r * ld_addend + c] + edge[r * CK_PANEL + c] : edge[r * CK_PANEL + c];
            }
            i += rows;
        }
    }
}

// The most columns or rows of B in a product with the factors of an adapter, and the most of its numbers that stay in the cache.
enum { NARROW = 64, CACHED_FLOATS = 1 << 17 };

static void kernel_gemm(long M, long N, long K, const float *A, long lda, int transposed, const float *packed, float *C, long ldc,
                        const float *addend) {
    if (K == 0)
        for (long i = 0; i < M; i++) {
            if (!addend) memset(C + i * ldc, 0, (size_t)N * sizeof(float));
            else if (addend != C) memcpy(C + i * ldc, addend + i * ldc, (size_t)N * sizeof(float));
        }
    // The products of adapters have a B that stays in the cache, and wait for A or C: these are passed through once, row by row.
    if (!transposed && K > 0 && (K <= NARROW || N <= NARROW) && N * K <= CACHED_FLOATS) {
        for (long i = 0; i < M; i += TILE_ROWS)
            product(M - i < TILE_ROWS ? M - i : TILE_ROWS, N, K, A + i * lda, lda, 1, packed, K, C + i * ldc, ldc,
                    addend ? addend + i * ldc : 0, ldc);
        return;
    }
    long strip = transposed ? CK_STRIP : K;
    for (long k0 = 0; k0 < K; k0 += strip) {
        long k = K - k0 < strip ? K - k0 : strip;
        product(M, N, k, A + k0 * (transposed ? lda : 1), transposed ? 1 : lda, transposed ? lda : 1, packed + k0 * CK_PANEL, K, C, ldc,
                k0 > 0 ? C : addend, ldc);
    }
}
