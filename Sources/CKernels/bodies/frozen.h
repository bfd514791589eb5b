// Products in fp32 with a frozen matrix: x · Wᵀ and y · W. Formats other than fp32 are unpacked a strip at a time, which stays in the
// first-level cache; an output is the same chain of multiply-adds as from ck_pack's panels.

// Rows of k in a strip, a multiple of CK_SCALED.
enum { STRIP_ROWS = 128 };

static void kernel_freeze(int form, long start, long rows, long K, const float *W, long ldw, void *panels) {
    long span = form == CK_COARSE_INT8 ? CHUNK : CK_SCALED;
    if (form == CK_COARSE_INT8) form = CK_INT8;
    for (long r = 0; r < rows; r++) {
        char *panel = (char *)panels + (start + r) / CK_PANEL * ck_panel_size(form, K);
        long c = (start + r) % CK_PANEL;
        const float *w = W + r * ldw;
        if (form == CK_FLOAT32) {
            for (long k = 0; k < K; k++) ((float *)panel)[k * CK_PANEL + c] = w[k];
        } else if (form == CK_BFLOAT16) {
            for (long k = 0; k < K; k++) {
                uint32_t bits;
                memcpy(&bits, w + k, sizeof bits);
                // To the nearest, ties to even.
                ((uint16_t *)panel)[k * CK_PANEL + c] = (uint16_t)((bits + 0x7fff + ((bits >> 16) & 1)) >> 16);
            }
        } else {
            float *scales = int8_scales(panel, K);
            for (long k0 = 0; k0 < K; k0 += span) {
                long k1 = k0 + span < K ? k0 + span : K;
                float most = 0;
                for (long k = k0; k < k1; k++) most = fabsf(w[k]) > most ? fabsf(w[k]) : most;
                float scale = most / 127, inverse = most > 0 ? 127 / most : 0;
                for (long k = k0; k < k1; k += CK_SCALED) scales[k / CK_SCALED * CK_PANEL + c] = scale;
                for (long k = k0; k < k1; k++) ((int8_t *)panel)[int8_place(k, c)] = (int8_t)lrintf(w[k] * inverse);
            }
        }
    }
}

static void kernel_frozen_largest(int form, long K, const void *panel, float *largest) {
    for (long c = 0; c < CK_PANEL; c += 16) {
        v16 most = {0};
        for (long k = 0; k < K; k++) most = v16_larger(v16_absolute(frozen_load(form, panel, K, k, c)), most);
        v16_store(largest + c, most);
    }
}

static void kernel_thaw(int form, long start, long rows, long K, const void *panels, float *W, long ldw) {
    for (long r = 0; r < rows; r++) {
        const char *panel = (const char *)panels + (start + r) / CK_PANEL * ck_panel_size(form, K);
        long c = (start + r) % CK_PANEL;
        float *w = W + r * ldw;
        if (form == CK_FLOAT32) {
            for (long k = 0; k < K; k++) w[k] = ((const float *)panel)[k * CK_PANEL + c];
        } else if (form == CK_BFLOAT16) {
            for (long k = 0; k < K; k++) {
                uint32_t bits = (uint32_t)((const uint16_t *)panel)[k * CK_PANEL + c] << 16;
                memcpy(w + k, &bits, sizeof bits);
            }
        } else {
            const float *scales = int8_scales(panel, K);
            for (long k = 0; k < K; k++)
                w[k] = (float)((const int8_t *)panel)[int8_place(k, c)] * scales[k / CK_SCALED * CK_PANEL + c];
        }
    }
}

// sums[rows][32] accumulate (or are set to) Σ_k A[i][k] · B[k], k in order. Meanwhile, `step` bytes from `ahead` on are fetched for each k.
INLINE void chain_tile(int rows, long K, const float *A, long lda, const float *B, float *sums, int goes_on, const char *ahead, long step) {
    const int vectors = TILE_COLUMNS / 16;
    for (int half = 0; half < CK_PANEL; half += TILE_COLUMNS) {
        v16 c[TILE_ROWS][CK_PANEL / 16];
        UNROLLED for (int i = 0; i < rows; i++) UNROLLED for (int j = 0; j < vectors; j++)
            c[i][j] = goes_on ? v16_load(sums + i * CK_PANEL + half + 16 * j) : (v16){0};
        add_products(rows, vectors, 0, K, A, lda, B + half, ahead, half == 0 ? step : 0, c);
        UNROLLED for (int i = 0; i < rows; i++) UNROLLED for (int j = 0; j < vectors; j++)
            v16_store(sums + i * CK_PANEL + half + 16 * j, c[i][j]);
    }
}
#define CHAIN(ROWS)                                                                                                            \
    static void chain_##ROWS(long K, const float *A, long lda, const float *B, float *sums, int goes_on, const char *ahead,    \
                             long step) {                                                                                      \
        chain_tile(ROWS, K, A, lda, B, sums, goes_on, ahead, step);                                                            \
    }
typedef void (*chain)(long K, const float *A, long lda, const float *B, float *sums, int goes_on, const char *ahead, long step);
CHAIN(1) CHAIN(2) CHAIN(3) CHAIN(4) CHAIN(5) CHAIN(6)
#if TILE_ROWS == 12
CHAIN(7) CHAIN(8) CHAIN(9) CHAIN(10) CHAIN(11) CHAIN(12)
static const chain chains[] = {0,       chain_1, chain_2, chain_3,  chain_4,  chain_5, chain_6,
                               chain_7, chain_8, chain_9, chain_10, chain_11, chain_12};
#else
static const chain chains[] = {0, chain_1, chain_2, chain_3, chain_4, chain_5, chain_6};
#endif

INLINE void chain_strip(long rows, long k, const float *A, long lda, const float *strip, float *sums, int goes_on, const char *ahead,
                        long step) {
    for (long i = 0; i < rows; i += TILE_ROWS)
        chains[rows - i < TILE_ROWS ? rows - i : TILE_ROWS](k, A + i * lda, lda, strip, sums + i * CK_PANEL, goes_on, ahead,
                                                            i == 0 ? step : 0);
}

// One row: numbers go from the panels straight into the sums of several panels at once, which wait for each other less than for memory.
enum { PANELS_AT_ONCE = TILE_ROWS == 12 ? 4 : 1 };

INLINE void frozen_row(int form, long panel_count, long K, const float *a, const char *panels, float *sums) {
    long size = ck_panel_size(form, K);
    v16 c[PANELS_AT_ONCE][2];
    for (int p = 0; p < PANELS_AT_ONCE; p++) c[p][0] = c[p][1] = (v16){0};
    if (panel_count < PANELS_AT_ONCE) {
        for (long p = 0; p < panel_count; p++) {
            v16 low = {0}, high = {0};
            for (long k = 0; k < K; k++) {
                low += v16_splat(a[k]) * frozen_load(form, panels + p * size, K, k, 0);
                high += v16_splat(a[k]) * frozen_load(form, panels + p * size, K, k, 16);
            }
            v16_store(sums + p * CK_PANEL, low);
            v16_store(sums + p * CK_PANEL + 16, high);
        }
        return;
    }
    for (long k = 0; k < K; k++) {
        v16 x = v16_splat(a[k]);
        _Pragma("clang loop unroll(full)") for (int p = 0; p < PANELS_AT_ONCE; p++) {
            c[p][0] += x * frozen_load(form, panels + p * size, K, k, 0);
            c[p][1] += x * frozen_load(form, panels + p * size, K, k, 16);
        }
    }
    for (int p = 0; p < PANELS_AT_ONCE; p++) {
        v16_store(sums + p * CK_PANEL, c[p][0]);
        v16_store(sums + p * CK_PANEL + 16, c[p][1]);
    }
}

INLINE void frozen_product(int form, long M, long N, long K, const float *A, long lda, const char *panels, float *C, long ldc,
                           const float *addend) {
    __attribute__((aligned(64))) float sums[CK_BLOCK_ROWS * CK_PANEL], strip[STRIP_ROWS * CK_PANEL];
    if (M == 1) {
        long size = ck_panel_size(form, K);
        for (long j = 0; j < N; j += PANELS_AT_ONCE * CK_PANEL) {
            float sums[PANELS_AT_ONCE * CK_PANEL];
            long columns = N - j < PANELS_AT_ONCE * CK_PANEL ? N - j : PANELS_AT_ONCE * CK_PANEL;
            frozen_row(form, (columns + CK_PANEL - 1) / CK_PANEL, K, A, panels + j / CK_PANEL * size, sums);
            for (long c = 0; c < columns; c++) C[j + c] = addend ? addend[j + c] + sums[c] : sums[c];
        }
        return;
    }
    long size = ck_panel_size(form, K), row_size = CK_PANEL * (form == CK_BFLOAT16 ? 2 : 1);
    for (long i = 0, rows; i < M; i += rows) {
        rows = block_of(M, i, TILE_ROWS);
        for (long j = 0; j < N; j += CK_PANEL) {
            const char *panel = panels + j / CK_PANEL * size;
            for (long k0 = 0; k0 < K; k0 += STRIP_ROWS) {
                long k = K - k0 < STRIP_ROWS ? K - k0 : STRIP_ROWS;
                for (long r = 0; r < k; r++)
                    for (long c = 0; c < CK_PANEL; c += 16) v16_store(strip + r * CK_PANEL + c, frozen_load(form, panel, K, k0 + r, c));
                // The next strip follows in memory, also from one panel to the next.
                const char *ahead = panel + (k0 + k) * row_size;
                int is_last = k0 + k == K && j + CK_PANEL >= N;
                chain_strip(rows, k, A + i * lda + k0, lda, strip, sums, k0 > 0, ahead, is_last ? 0 : row_size);
            }
            store_sums(rows, N - j < CK_PANEL ? N - j : CK_PANEL, sums, C + i * ldc + j, ldc, addend ? addend + i * ldc + j : 0);
        }
    }
}

static void kernel_frozen_gemm(int form, long M, long N, long K, const float *A, long lda, const void *panels, float *C, long ldc,
                               const float *addend) {
    if (form == CK_FLOAT32) kernel_gemm(M, N, K, A, lda, 0, panels, C, ldc, addend);
    else if (form == CK_BFLOAT16) frozen_product(CK_BFLOAT16, M, N, K, A, lda, panels, C, ldc, addend);
    else frozen_product(CK_INT8, M, N, K, A, lda, panels, C, ldc, addend);
}

// Columns `start` to `start + columns` of y · W [M, K]; `start` is a multiple of 32.
INLINE void frozen_product_back(int form, long M, long N, long K, const float *Y, long ldy, const char *panels, long start, long columns,
                                float *C, long ldc, const float *addend) {
    __attribute__((aligned(64))) float sums[CK_BLOCK_ROWS * CK_PANEL], strip[STRIP_ROWS * CK_PANEL];
    long size = ck_panel_size(form, K);
    for (long i = 0, rows; i < M; i += rows) {
        rows = block_of(M, i, TILE_ROWS);
        for (long j = start; j < start + columns; j += CK_PANEL) {
            long width = start + columns - j < CK_PANEL ? start + columns - j : CK_PANEL;
            for (long n0 = 0; n0 < N; n0 += STRIP_ROWS) {
                long n = N - n0 < STRIP_ROWS ? N - n0 : STRIP_ROWS;
                for (long c = 0; c < n; c += 16) {
                    const char *panel = panels + (n0 + c) / CK_PANEL * size;
                    for (long k = 0; k < CK_PANEL; k += SQUARE) {
                        row x[16 / SQUARE][SQUARE];
                        for (long r = 0; r < SQUARE; r++) {
                            v16 numbers = k + r < width ? frozen_load(form, panel, K, j + k + r, c % CK_PANEL) : (v16){0};
                            for (int part = 0; part < 16 / SQUARE; part++) memcpy(&x[part][r], (float *)&numbers + part * SQUARE, sizeof(row));
                        }
                        for (int part = 0; part < 16 / SQUARE; part++) {
                            transpose(x[part]);
                            for (long r = 0; r < SQUARE; r++) *(row *)(strip + (c + part * SQUARE + r) * CK_PANEL + k) = x[part][r];
                        }
                    }
                }
                chain_strip(rows, n, Y + i * ldy + n0, ldy, strip, sums, n0 > 0, panels, 0);
            }
            store_sums(rows, width, sums, C + i * ldc + j, ldc, addend ? addend + i * ldc + j : 0);
        }
    }
}

static void kernel_frozen_gemm_back(int form, long M, long N, long K, const float *Y, long ldy, const void *panels, long start,
                                    long columns, float *C, long ldc, const float *addend) {
    if (form == CK_FLOAT32) frozen_product_back(CK_FLOAT32, M, N, K, Y, ldy, panels, start, columns, C, ldc, addend);
    else if (form == CK_BFLOAT16) frozen_product_back(CK_BFLOAT16, M, N, K, Y, ldy, panels, start, columns, C, ldc, addend);
    else frozen_product_back(CK_INT8, M, N, K, Y, ldy, panels, start, columns, C, ldc, addend);
}
