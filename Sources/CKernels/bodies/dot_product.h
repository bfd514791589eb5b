// Products with a frozen matrix by dot-product instructions, which multiply two or four times as many numbers as fp32 does.
//
// W stays as it is held. A strip of it is rounded into the first-level cache and serves a block of rows. An output is the same chain of
// operations in any tile, so a row's result does not depend on its batch.

typedef float float_lanes __attribute__((vector_size(4 * LANES), aligned(4)));

// The operands of a tile: `to` = `from` (if not null) + records · weights.
typedef struct {
    const char *records;
    // A strip, or a panel from the chunk's first k on.
    const void *weights;
    long steps;
    // Of the 32 outputs, for each stretch.
    const float *scales;
    const float *from;
    float *to;
    long from_stride, to_stride;
    // Meanwhile `step` bytes from here on are fetched for each STEPS_AT_ONCE.
    const char *ahead;
    long step;
} dot_operands;

INLINE lanes dot_of(int type, lanes sums, lanes a, lanes b) {
#if HAS_BF16
    if (type == CK_DOT_BFLOAT16) return dot_bfloat16(sums, a, b);
#elif HAS_INT16
    if (type == CK_DOT_INT16) return dot_int16(sums, a, b);
#endif
    return dot_int8(sums, a, b);
}

// The form of weights that are a strip. One or two tiles of FEW_ROWS wait for memory, so they take the panel as it is held, in one pass.
enum { STRIP = -1, FEW_ROWS = 2 };

// Cache lines of the next strip that a tile fetches for each STEPS_AT_ONCE.
enum { LINES_AT_ONCE = 2 };

INLINE void dot_tile(int type, int form, int rows, const dot_operands *o) {
    const int vectors = (form == STRIP ? TILE_COLUMNS : CK_PANEL) / LANES;
    const long step_size = 4 * CK_PANEL;
    v16 factors[2] = {0};
    if (form != STRIP && type == CK_DOT_INT16) factors[0] = weight_factors(o->scales), factors[1] = weight_factors(o->scales + 16);
    const long size = record_size(type), stretch = type == CK_DOT_INT8 ? CK_SCALED / 4 : o->steps, step = o->step;
    const char *ahead = o->ahead;
    for (int half = 0; half < CK_PANEL; half += vectors * LANES)
        for (long s = 0; s * stretch < o->steps; s++) {
            const char *tails = o->records + size - RECORD_TAIL + 4 * s, *a = o->records + 4 * s * stretch;
            const char *weights = (const char *)o->weights + s * stretch * step_size + 4 * half;
            lanes c[TILE_ROWS][CK_PANEL / LANES];
            UNROLLED for (int i = 0; i < rows; i++) {
                int32_t offset = is_bytes(type) && BYTE_OFFSET > 0 ? *(const int32_t *)(tails + i * size + RECORD_TAIL / 2) : 0;
                UNROLLED for (int j = 0; j < vectors; j++) c[i][j] = offset + (lanes){0};
                if (o->from) __builtin_prefetch(o->from + i * o->from_stride + half);
                __builtin_prefetch(o->to + i * o->to_stride + half, 1);
            }
            for (const char *end = a + 4 * stretch; a < end; ahead += step) {
                if (form == STRIP) UNROLLED for (int line = 0; line < LINES_AT_ONCE; line++) __builtin_prefetch(ahead + 64 * line, 0, 2);
                UNROLLED for (int p = 0; p < STEPS_AT_ONCE; p++, a += 4, weights += step_size) {
                    lanes b[CK_PANEL / LANES];
                    if (form == STRIP) {
                        UNROLLED for (int j = 0; j < vectors; j++) b[j] = ((const lanes *)weights)[j];
                    } else {
                        UNROLLED for (int line = 0; line < step_size; line += 64) __builtin_prefetch(weights + FETCH_DISTANCE + line);
                        u16 both[2] = {step_at(form, weights, 0, 0, 0, factors[0]), step_at(form, weights, 0, 0, 1, factors[1])};
                        memcpy(b, both, sizeof b);
                    }
                    UNROLLED for (int i = 0; i < rows; i++) {
                        lanes numbers = *(const int32_t *)(a + i * size) + (lanes){0};
                        UNROLLED for (int j = 0; j < vectors; j++) c[i][j] = dot_of(type, c[i][j], numbers, b[j]);
                    }
                }
            }
            const float *from = s ? o->to : o->from, *scales = o->scales;
            float *to = o->to;
            long from_stride = s ? o->to_stride : o->from_stride, to_stride = o->to_stride;
            UNROLLED for (int i = 0; i < rows; i++)
                UNROLLED for (int j = 0; j < vectors; j++) {
                    long column = half + LANES * j;
                    float_lanes sum = from ? *(const float_lanes *)(from + i * from_stride + column) : (float_lanes){0};
                    if (type == CK_DOT_BFLOAT16) {
                        sum += (float_lanes)c[i][j];
                    } else {
                        float_lanes scale = *(const float *)(tails + i * size) * *(const float_lanes *)(scales + s * CK_PANEL + column);
                        sum += __builtin_convertvector(c[i][j], float_lanes) * scale;
                    }
                    *(float_lanes *)(to + i * to_stride + column) = sum;
                }
        }
}

// Tiles that no processor of this set calls are left empty.
#define DOT_TILES(ROWS)                                                                                                        \
    static void pairs_##ROWS(const dot_operands *o) {                                                                          \
        if (ROWS <= TILE_ROWS && DOT16 != CK_DOT_NONE) dot_tile(DOT16, STRIP, ROWS, o);                                        \
    }                                                                                                                          \
    static void quads_##ROWS(const dot_operands *o) {                                                                          \
        if (ROWS <= BYTE_ROWS) dot_tile(CK_DOT_INT8, STRIP, ROWS, o);                                                          \
    }                                                                                                                          \
    static void coarse_##ROWS(const dot_operands *o) {                                                                         \
        if (ROWS <= BYTE_ROWS) dot_tile(CK_DOT_COARSE_INT8, STRIP, ROWS, o);                                                   \
    }
DOT_TILES(1) DOT_TILES(2) DOT_TILES(3) DOT_TILES(4) DOT_TILES(5) DOT_TILES(6)
DOT_TILES(7) DOT_TILES(8) DOT_TILES(9) DOT_TILES(10) DOT_TILES(11) DOT_TILES(12)
static void (*const dot_tiles[3][CK_DOT_ROWS])(const dot_operands *) = {
    {pairs_1, pairs_2, pairs_3, pairs_4, pairs_5, pairs_6, pairs_7, pairs_8, pairs_9, pairs_10, pairs_11, pairs_12},
    {quads_1, quads_2, quads_3, quads_4, quads_5, quads_6, quads_7, quads_8, quads_9, quads_10, quads_11, quads_12},
    {coarse_1, coarse_2, coarse_3, coarse_4, coarse_5, coarse_6, coarse_7, coarse_8, coarse_9, coarse_10, coarse_11, coarse_12},
};

static void few_rows_tile(int form, long rows, const dot_operands *o) {
    if (form == CK_INT8) rows == 1 ? dot_tile(CK_DOT_INT8, CK_INT8, 1, o) : dot_tile(CK_DOT_INT8, CK_INT8, 2, o);
    else if (DOT16 != CK_DOT_NONE) rows == 1 ? dot_tile(DOT16, CK_BFLOAT16, 1, o) : dot_tile(DOT16, CK_BFLOAT16, 2, o);
}

// Up to 32 columns of a block of rows of C, which are summed chunk by chunk over `length` numbers.
typedef struct {
    int type;
    long first_row, rows, columns, length;
    const char *rounded;
    // At the block's first row and column.
    float *C;
    const float *addend;
    long ldc;
    // [rows][32], between chunks.
    float *sums;
} dot_block;

// Adds one chunk's products. The next strip is fetched meanwhile: `pieces` of so many bytes, `distance` apart.
static void add_chunk(const dot_block *b, long chunk, int form, const void *weights, long steps, const float *scales, const char *next,
                      long pieces, long bytes, long distance) {
    int is_first = chunk == 0, is_last = (chunk + 1) * CHUNK >= b->length, is_whole = b->columns == CK_PANEL;
    if (is_first && b->addend && !is_whole)
        for (long i = 0; i < b->rows; i++) {
            memset(b->sums + i * CK_PANEL, 0, CK_PANEL * sizeof(float));
            memcpy(b->sums + i * CK_PANEL, b->addend + i * b->ldc, (size_t)b->columns * sizeof(float));
        }
    int reads_addend = is_first && is_whole, writes_result = is_last && is_whole;
    const float *from = is_first && !b->addend ? 0 : reads_addend ? b->addend : b->sums;
    float *to = writes_result ? b->C : b->sums;
    dot_operands o = {0, weights, steps, scales, 0, 0, reads_addend ? b->ldc : CK_PANEL, writes_result ? b->ldc : CK_PANEL, 0, 0};
    long most = form != STRIP ? FEW_ROWS : is_bytes(b->type) ? BYTE_ROWS : TILE_ROWS, fetched = 0;
    int kind = b->type == CK_DOT_COARSE_INT8 ? 2 : b->type == CK_DOT_INT8;
    for (long i = 0; i < b->rows; i += most) {
        o.records = b->rounded + record_place(b->type, b->length, b->first_row + i, chunk);
        o.from = from ? from + i * o.from_stride : 0;
        o.to = to + i * o.to_stride;
        o.ahead = pieces ? next + fetched : o.records;
        o.step = pieces ? 64 * LINES_AT_ONCE : 0;
        fetched += o.step * (CK_PANEL / TILE_COLUMNS) * steps / STEPS_AT_ONCE;
        if (pieces && fetched >= bytes) pieces--, next += distance, fetched = 0;
        if (form != STRIP) few_rows_tile(form, b->rows - i, &o);
        else dot_tiles[kind][(b->rows - i < most ? b->rows - i : most) - 1](&o);
    }
    if (is_last && !is_whole) store_sums(b->rows, b->columns, b->sums, b->C, b->ldc, 0);
}

static void kernel_dot_gemm(int type, int form, long M, long N, long K, const void *rounded, const void *panels, const float *largest,
                            float *C, long ldc, const float *addend) {
    __attribute__((aligned(64))) float sums[CK_BLOCK_ROWS * CK_PANEL];
    __attribute__((aligned(64))) u16 strip[CHUNK];
    long size = ck_panel_size(form, K), row_size = row_size_of(form);
    for (long i = 0, rows; i < M; i += rows) {
        rows = block_of(M, i, CK_DOT_ROWS);
        for (long j = 0; j < N; j += CK_PANEL) {
            const char *panel = (const char *)panels + j / CK_PANEL * size;
            dot_block block = {type, i, rows, N - j < CK_PANEL ? N - j : CK_PANEL, K, rounded, C + i * ldc + j,
                               addend ? addend + i * ldc + j : 0, ldc, sums};
            for (long k = 0; k < K; k += CHUNK) {
                long count = K - k < CHUNK ? K - k : CHUNK;
                int is_held = type == CK_DOT_INT8 ? rows <= 2 * FEW_ROWS
                                                  : form == CK_BFLOAT16 && rows <= FEW_ROWS && count % (2 * STEPS_AT_ONCE) == 0;
                if (!is_held) {
                    if (form == CK_INT8) fill_strip(CK_INT8, panel, K, k, count, largest + j, strip);
                    else if (form == CK_FLOAT32) fill_strip(CK_FLOAT32, panel, K, k, count, largest + j, strip);
                    else fill_strip(CK_BFLOAT16, panel, K, k, count, largest + j, strip);
                }
                const float *scales = is_bytes(type) ? int8_scales(panel, K) + k / CK_SCALED * CK_PANEL : largest + j;
                // The next strip follows in memory, also from one panel to the next.
                add_chunk(&block, k / CHUNK, is_held ? form : STRIP, is_held ? (const void *)(panel + k * row_size) : strip,
                          steps_of(form, count), scales, panel + (k + count) * row_size, 1, CHUNK * row_size, 0);
            }
        }
    }
}

static void kernel_dot_gemm_back(int form, long M, long N, long K, const void *rounded, const void *panels, const float *largest,
                                 long start, long columns, float *C, long ldc, const float *addend) {
    __attribute__((aligned(64))) float sums[CK_BLOCK_ROWS * CK_PANEL], ones[CK_PANEL];
    __attribute__((aligned(64))) u16 strip[CHUNK];
    for (int c = 0; c < CK_PANEL; c++) ones[c] = 1;
    long size = ck_panel_size(form, K), row_size = row_size_of(form);
    for (long i = 0, rows; i < M; i += rows) {
        rows = block_of(M, i, CK_DOT_ROWS);
        for (long j = start; j < start + columns; j += CK_PANEL) {
            long width = start + columns - j < CK_PANEL ? start + columns - j : CK_PANEL;
            dot_block block = {DOT16, i, rows, width, N, rounded, C + i * ldc + j, addend ? addend + i * ldc + j : 0, ldc, sums};
            for (long n0 = 0; n0 < N; n0 += CHUNK) {
                long n = n0;
                for (; n < n0 + CHUNK && n < N; n += CK_PANEL) {
                    const char *panel = (const char *)panels + n / CK_PANEL * size;
                    if (form == CK_FLOAT32) steps_of_panel(CK_FLOAT32, panel, K, j, width, largest + n, strip + (n - n0));
                    else if (form == CK_BFLOAT16) steps_of_panel(CK_BFLOAT16, panel, K, j, width, largest + n, strip + (n - n0));
                    else steps_of_panel(CK_INT8, panel, K, j, width, largest + n, strip + (n - n0));
                }
                const char *next = (const char *)panels + (n < N ? n / CK_PANEL * size + j * row_size : (j + CK_PANEL) * row_size);
                add_chunk(&block, n0 / CHUNK, STRIP, strip, (n - n0) / 2, ones, next, CHUNK / CK_PANEL, CK_PANEL * row_size, size);
            }
        }
    }
}
