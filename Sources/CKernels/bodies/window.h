// Attention over the last positions alone. It begins at the panel that holds the first position of a tile's first row; positions that a row
// does not see there have weight zero. Leading zeros change no sum, so a row has the same bits in any tile, and those of kernel_attend if
// the window holds all positions before it.

static void kernel_attend_window(long rows, long step, long n, long window, long width, const float *query, long query_stride,
                                 const float *keys, const float *values, long value_stride, float scale, float *output,
                                 long output_stride, float *logsumexps, float *scratch) {
    for (long r0 = 0; r0 < rows; r0 += TILE_ROWS) {
        long count = rows - r0 < TILE_ROWS ? rows - r0 : TILE_ROWS, first = n + r0 * step - window;
        long start = first > 0 ? first & ~(CK_PANEL - 1l) : 0;
        long last = n + (r0 + count - 1) * step - start, stride = score_stride(last);
        float factors[TILE_ROWS];
        scores_of(count, (last + CK_PANEL - 1) / CK_PANEL, width, query + r0 * query_stride, query_stride, keys + start * width, scratch,
                  stride);
        for (long r = 0; r < count; r++) {
            float *s = scratch + r * stride, total;
            long own = n + (r0 + r) * step - start;
            for (long j = 0; j < own - window; j++) s[j] = -INFINITY;
            float top = exponentials_of(own, s, scale, &total);
            memset(s + own, 0, (size_t)(last - own) * sizeof(float));
            factors[r] = 1.0f / total;
            if (logsumexps) logsumexps[r0 + r] = top + logf(total);
        }
        weighted_values(count, last, width, scratch, stride, values + start * value_stride, value_stride, factors,
                        output + r0 * output_stride, output_stride);
    }
}

// y += a · x
INLINE void add_multiple(long n, float a, const float *x, float *y) {
    for (long i = 0; i < n; i++) y[i] += a * x[i];
}

// The sums of kernel_attend_backward, pair by pair: a row meets no more than `window` positions.
static void kernel_attend_window_backward(long n, long window, long group, long width, const float *q, const float *k, const float *v,
                                          const float *out, const float *dout, long q_stride, long k_stride, long v_stride,
                                          long out_stride, float scale, const float *logsumexps, long logsumexp_stride, float *dq,
                                          float *dk, float *dv, long dq_stride, long dk_stride, long dv_stride, float *scratch) {
    for (long g = 0; g < group; g++)
        for (long i = 0; i < n; i++) {
            const float *qi = q + i * q_stride + g * width, *di = dout + i * out_stride + g * width;
            float *dqi = dq + i * dq_stride + g * width, total = logsumexps[g * logsumexp_stride + i];
            float delta = dot(di, out + i * out_stride + g * width, width);
            long first = i + 1 > window ? i + 1 - window : 0, count = i + 1 - first;
            for (long j = 0; j < count; j++) scratch[j] = dot(qi, k + (first + j) * k_stride, width) * scale - total;
            kernel_exp(count, scratch, scratch);
            for (long j = 0; j < count; j++) {
                const float *kj = k + (first + j) * k_stride, *vj = v + (first + j) * v_stride;
                float weight = scratch[j], slope = weight * (dot(di, vj, width) - delta) * scale;
                add_multiple(width, slope, kj, dqi);
                add_multiple(width, slope, qi, dk + (first + j) * dk_stride);
                add_multiple(width, weight, di, dv + (first + j) * dv_stride);
            }
        }
}
