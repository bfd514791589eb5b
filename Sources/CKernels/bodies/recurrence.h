// Linear attention: a short causal convolution, and the gated delta rule.

// MARK: Convolution

// The input of position t of a path, which may lie before its beginning; null for zeros.
INLINE const float *input_at(ck_convolution c, const long *path, long t, const float *history) {
    if (t >= 0) return c.x + path[t] * c.x_stride;
    return history ? history + (c.taps - 1 + t) * c.stride : 0;
}

INLINE v16 convolved(ck_convolution c, const long *path, long t, const float *history, long channel, long n) {
    v16 sum = {0};
    for (long tap = 0; tap < c.taps; tap++) {
        const float *input = input_at(c, path, t - (c.taps - 1) + tap, history);
        if (input) sum += v16_load_some(c.weights + tap * c.stride + channel, n, 0) * v16_load_some(input + channel, n, 0);
    }
    return sum;
}

static void kernel_convolve(ck_convolution c, const long *path, long first, long count, const float *history, float *y) {
    for (long t = first; t < count; t++)
        for (long channel = 0; channel < c.channels; channel += 16) {
            long n = c.channels - channel < 16 ? c.channels - channel : 16;
            v16 sum = convolved(c, path, t, history, channel, n);
            v16_store_some(y + path[t] * c.stride + channel, sum / (1.0f + v16_exp(-sum)), n);
        }
}

static void kernel_convolution_history(ck_convolution c, const long *path, long count, const float *history, float *next) {
    for (long tap = 0; tap < c.taps - 1; tap++) {
        const float *input = input_at(c, path, count - (c.taps - 1) + tap, history);
        for (long channel = 0; channel < c.channels; channel++) next[tap * c.stride + channel] = input ? input[channel] : 0;
    }
}

INLINE void add_some(float *target, v16 x, long n) { v16_store_some(target, v16_load_some(target, n, 0) + x, n); }

static void kernel_convolve_backward(ck_convolution c, const long *path, long first, long count, const float *dy, float *dx,
                                     float *dweights) {
    for (long t = first; t < count; t++)
        for (long channel = 0; channel < c.channels; channel += 16) {
            long n = c.channels - channel < 16 ? c.channels - channel : 16;
            v16 sum = convolved(c, path, t, 0, channel, n);
            v16 sigmoid = 1.0f / (1.0f + v16_exp(-sum));
            v16 dsum = v16_load_some(dy + path[t] * c.stride + channel, n, 0) * sigmoid * (1.0f + sum * (1.0f - sigmoid));
            for (long tap = 0; tap < c.taps; tap++) {
                long source = t - (c.taps - 1) + tap;
                if (source < 0) continue;
                long input = path[source] * c.x_stride + channel;
                long weight = tap * c.stride + channel;
                add_some(dx + input, dsum * v16_load_some(c.weights + weight, n, 0), n);
                add_some(dweights + weight, dsum * v16_load_some(c.x + input, n, 0), n);
            }
        }
}

// MARK: The gated delta rule

// The columns of a state are independent of each other. So 16 of them, which stay in the first cache, go through all positions.

// Σ weights[i] · rows[i], in four sums so that none waits for the last.
INLINE v16 weighted_sum(const float *weights, const v16 *rows, long count) {
    v16 sums[4] = {{0}};
    long i = 0;
    for (; i + 4 <= count; i += 4) UNROLLED for (int j = 0; j < 4; j++) sums[j] += weights[i + j] * rows[i + j];
    for (; i < count; i++) sums[0] += weights[i] * rows[i];
    return (sums[0] + sums[1]) + (sums[2] + sums[3]);
}

// The state of n columns after a row; `after` may be `before`.
INLINE void delta_step(ck_delta_head h, long row, long column, long n, const v16 *before, v16 *after) {
    const float *k = h.k + row * h.key_stride;
    float decay = h.decay[row * h.gate_stride];
    v16 value = v16_load_some(h.v + row * h.value_stride + column, n, 0);
    v16 delta = h.rate[row * h.gate_stride] * (value - decay * weighted_sum(k, before, h.key_width));
    for (long i = 0; i < h.key_width; i++) after[i] = decay * before[i] + k[i] * delta;
}

static void kernel_delta_rule(ck_delta_head h, const long *path, long first, long count, float *state, float *y, long y_stride) {
    for (long column = 0; column < h.value_width; column += 16) {
        long n = h.value_width - column < 16 ? h.value_width - column : 16;
        v16 *own = (v16 *)(state + column * h.key_width);
        for (long t = 0; t < count; t++) {
            long row = path[t];
            delta_step(h, row, column, n, own, own);
            if (t >= first) v16_store_some(y + row * y_stride + column, weighted_sum(h.q + row * h.key_stride, own, h.key_width), n);
        }
    }
}

// Adds a row's gradients to d, and turns dstate from the gradient of the state after it into that of the state before it.
INLINE void delta_step_backward(ck_delta_head h, ck_delta_head d, long row, long column, long n, const v16 *before, v16 *dstate) {
    long key = row * h.key_stride;
    long value = row * h.value_stride + column;
    long gate = row * h.gate_stride;
    float decay = h.decay[gate];
    float rate = h.rate[gate];
    v16 recalled = weighted_sum(h.k + key, before, h.key_width);
    v16 error = v16_load_some(h.v + value, n, 0) - decay * recalled;
    v16 delta = rate * error;
    v16 ddelta = weighted_sum(h.k + key, dstate, h.key_width);
    v16 drecalled = -decay * rate * ddelta;
    v16 ddecay = -rate * ddelta * recalled;
    for (long i = 0; i < h.key_width; i++) {
        ddecay += dstate[i] * before[i];
        d.k[key + i] += v16_sum(dstate[i] * delta + drecalled * before[i]);
        dstate[i] = decay * dstate[i] + h.k[key + i] * drecalled;
    }
    add_some(d.v + value, rate * ddelta, n);
    d.rate[gate] += v16_sum(ddelta * error);
    d.decay[gate] += v16_sum(ddecay);
}

// The scratch memory holds the state's gradient, the states of one chunk of positions, and the state before each chunk.
static void kernel_delta_rule_backward(ck_delta_head h, ck_delta_head d, const long *path, long first, long count, const float *dy,
                                       long y_stride, float *scratch) {
    long width = h.key_width;
    size_t bytes = (size_t)width * sizeof(v16);
    long chunks = (count + DELTA_CHUNK - 1) / DELTA_CHUNK;
    v16 *dstate = (v16 *)scratch;
    v16 *states = dstate + width;
    v16 *starts = states + (DELTA_CHUNK + 1) * width;
    for (long column = 0; column < h.value_width; column += 16) {
        long n = h.value_width - column < 16 ? h.value_width - column : 16;
        memset(dstate, 0, bytes);
        memset(starts, 0, bytes);
        for (long t = 0; t < (chunks - 1) * DELTA_CHUNK; t++) {
            v16 *next = starts + (t / DELTA_CHUNK + 1) * width;
            delta_step(h, path[t], column, n, t % DELTA_CHUNK ? next : next - width, next);
        }
        for (long chunk = chunks - 1; chunk >= 0; chunk--) {
            long start = chunk * DELTA_CHUNK;
            long length = count - start < DELTA_CHUNK ? count - start : DELTA_CHUNK;
            memcpy(states, starts + chunk * width, bytes);
            for (long t = 0; t < length; t++) delta_step(h, path[start + t], column, n, states + t * width, states + (t + 1) * width);
            for (long t = length - 1; t >= 0; t--) {
                long row = path[start + t];
                if (start + t >= first) {
                    v16 doutput = v16_load_some(dy + row * y_stride + column, n, 0);
                    for (long i = 0; i < width; i++) {
                        d.q[row * h.key_stride + i] += v16_sum(doutput * states[(t + 1) * width + i]);
                        dstate[i] += h.q[row * h.key_stride + i] * doutput;
                    }
                }
                delta_step_backward(h, d, row, column, n, states + t * width, dstate);
            }
        }
    }
}
