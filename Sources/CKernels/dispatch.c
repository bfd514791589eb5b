// The functions of CKernels.h, each passed on to the chosen instruction set.
#include "sets.h"

#define chosen ck_chosen.table

long ck_packed_size(long K, long N) { return (N + CK_PANEL - 1) / CK_PANEL * CK_PANEL * K; }

void ck_pack(const float *B, long ldb, long K, long N, int transposed, float *packed) {
    chosen->pack(B, ldb, K, N, transposed, packed);
}

void ck_gemm(long M, long N, long K, const float *A, long lda, int transposed, const float *packed, float *C, long ldc, const float *addend) {
    chosen->gemm(M, N, K, A, lda, transposed, packed, C, ldc, addend);
}

long ck_panel_size(int form, long K) {
    if (form == CK_INT8) return (K + CK_SCALED - 1) / CK_SCALED * CK_PANEL * (CK_SCALED + (long)sizeof(float));
    return K * CK_PANEL * (form == CK_BFLOAT16 ? 2 : 4);
}

void ck_freeze(int form, long start, long rows, long K, const float *W, long ldw, void *panels) {
    chosen->freeze(form, start, rows, K, W, ldw, panels);
}

void ck_thaw(int form, long start, long rows, long K, const void *panels, float *W, long ldw) {
    chosen->thaw(form, start, rows, K, panels, W, ldw);
}

void ck_frozen_gemm(int form, long M, long N, long K, const float *A, long lda, const void *panels, float *C, long ldc, const float *addend) {
    chosen->frozen_gemm(form, M, N, K, A, lda, panels, C, ldc, addend);
}

void ck_frozen_gemm_back(int form, long M, long N, long K, const float *Y, long ldy, const void *panels, long start, long columns, float *C, long ldc, const float *addend) {
    chosen->frozen_gemm_back(form, M, N, K, Y, ldy, panels, start, columns, C, ldc, addend);
}

long ck_rounded_size(long M, long K) { return ck_chosen.dots && ck_chosen.dots->rounded_size ? ck_chosen.dots->rounded_size(M, K) : 0; }

void ck_round(long start, long rows, long K, const float *A, long lda, void *rounded) { ck_chosen.dots->round(start, rows, K, A, lda, rounded); }

void ck_rounded_gemm(long M, long N, long K, const void *rounded, const void *panels, float *C, long ldc, const float *addend) {
    ck_chosen.dots->rounded_gemm(M, N, K, rounded, panels, C, ldc, addend);
}

int ck_dot_type(int form, int back) {
    if (!ck_chosen.dots) return CK_DOT_NONE;
    return form == CK_INT8 && !back ? CK_DOT_INT8 : ck_chosen.dots->dot_type;
}

long ck_dot_size(int type, long M, long K) {
    return (M + CK_DOT_ROWS - 1) / CK_DOT_ROWS * CK_DOT_ROWS * ((K + CHUNK - 1) / CHUNK) * record_size(type);
}

void ck_frozen_largest(int form, long K, const void *panel, float *largest) { chosen->frozen_largest(form, K, panel, largest); }

void ck_dot_round(int type, long M, long K, const float *A, long lda, const float *largest, void *rounded) {
    ck_chosen.dots->dot_round(type, M, K, A, lda, largest, rounded);
}

void ck_dot_gemm(int type, int form, long M, long N, long K, const void *rounded, const void *panels, const float *largest, float *C,
                 long ldc, const float *addend) {
    ck_chosen.dots->dot_gemm(type, form, M, N, K, rounded, panels, largest, C, ldc, addend);
}

void ck_dot_gemm_back(int form, long M, long N, long K, const void *rounded, const void *panels, const float *largest, long start,
                      long columns, float *C, long ldc, const float *addend) {
    ck_chosen.dots->dot_gemm_back(form, M, N, K, rounded, panels, largest, start, columns, C, ldc, addend);
}

void ck_rotate(long rows, long heads, long width, const float *x, long x_stride, const int32_t *positions, const float *cosines,
               const float *sines, float *y, long y_stride) {
    chosen->rotate(rows, heads, width, x, x_stride, positions, cosines, sines, y, y_stride);
}

void ck_rotate_backward(long rows, long heads, long width, const int32_t *positions, const float *cosines, const float *sines,
                        const float *dy, long dy_stride, float *dx, long dx_stride) {
    chosen->rotate_backward(rows, heads, width, positions, cosines, sines, dy, dy_stride, dx, dx_stride);
}

void ck_convolve(ck_convolution c, const long *path, long first, long count, const float *history, float *y) {
    chosen->convolve(c, path, first, count, history, y);
}

void ck_convolution_history(ck_convolution c, const long *path, long count, const float *history, float *next) {
    chosen->convolution_history(c, path, count, history, next);
}

void ck_convolve_backward(ck_convolution c, const long *path, long first, long count, const float *dy, float *dx, float *dweights) {
    chosen->convolve_backward(c, path, first, count, dy, dx, dweights);
}

long ck_delta_state_size(long key_width, long value_width) { return key_width * ((value_width + 15) / 16 * 16); }

void ck_delta_rule(ck_delta_head head, const long *path, long first, long count, float *state, float *y, long y_stride) {
    chosen->delta_rule(head, path, first, count, state, y, y_stride);
}

long ck_delta_scratch(long key_width, long count) { return 16 * key_width * (DELTA_CHUNK + 3 + count / DELTA_CHUNK); }

void ck_delta_rule_backward(ck_delta_head head, ck_delta_head gradients, const long *path, long first, long count, const float *dy,
                            long y_stride, float *scratch) {
    chosen->delta_rule_backward(head, gradients, path, first, count, dy, y_stride, scratch);
}

void ck_rmsnorm(long rows, long width, const float *x, const float *gain, float epsilon, float *y, float *inverse_rms) {
    chosen->rmsnorm(rows, width, x, gain, epsilon, y, inverse_rms);
}

void ck_rmsnorm_backward(long rows, long width, const float *x, const float *gain, const float *inverse_rms, const float *dy, float *dx, float *dgain) {
    chosen->rmsnorm_backward(rows, width, x, gain, inverse_rms, dy, dx, dgain);
}

void ck_norm_rotate(long rows, long heads, long width, const float *x, long x_stride, const float *gain, float epsilon, const int32_t *positions, const float *cosines, const float *sines, float *y, long y_stride, float *inverse_rms) {
    chosen->norm_rotate(rows, heads, width, x, x_stride, gain, epsilon, positions, cosines, sines, y, y_stride, inverse_rms);
}

void ck_norm_rotate_backward(long rows, long heads, long width, const float *x, long x_stride, const float *gain, const int32_t *positions, const float *cosines, const float *sines, const float *inverse_rms, const float *dy, long dy_stride, float *dx, long dx_stride, float *dgain) {
    chosen->norm_rotate_backward(rows, heads, width, x, x_stride, gain, positions, cosines, sines, inverse_rms, dy, dy_stride, dx, dx_stride, dgain);
}

void ck_swiglu(long rows, long width, const float *x, float *y) {
    chosen->swiglu(rows, width, x, y);
}

void ck_swiglu_backward(long rows, long width, const float *x, const float *dy, float *dx, int accumulate) {
    chosen->swiglu_backward(rows, width, x, dy, dx, accumulate);
}

long ck_attend_scratch(long positions) { return chosen->attend_scratch(positions); }

void ck_attend(long rows, long step, long n, long width, const float *query, long query_stride, const float *keys, const float *values, long value_stride, float scale, float *output, long output_stride, float *logsumexps, float *scratch) {
    chosen->attend(rows, step, n, width, query, query_stride, keys, values, value_stride, scale, output, output_stride, logsumexps, scratch);
}

void ck_attend_cached(long rows, long heads, long group, long width, const float *query, const float *key, const float *value, long value_stride, float *keys, float *values, const long *bases, long capacity, const int32_t *positions, float scale, float *output, float *scratch) {
    chosen->attend_cached(rows, heads, group, width, query, key, value, value_stride, keys, values, bases, capacity, positions, scale, output, scratch);
}

void ck_store_keys(long rows, long width, const float *x, long x_stride, float *keys, long start) {
    chosen->store_keys(rows, width, x, x_stride, keys, start);
}

long ck_attend_backward_scratch(long n, long width) { return chosen->attend_backward_scratch(n, width); }

void ck_attend_backward(long n, long start, long group, long width, const float *q, const float *k, const float *v, const float *out, const float *dout, long q_stride, long k_stride, long v_stride, long out_stride, float scale, const float *logsumexps, long logsumexp_stride, int add_q, int add_k, int add_v, float *dq, float *dk, float *dv, long dq_stride, long dk_stride, long dv_stride, long part, long parts, float *scratch) {
    chosen->attend_backward(n, start, group, width, q, k, v, out, dout, q_stride, k_stride, v_stride, out_stride, scale, logsumexps, logsumexp_stride, add_q, add_k, add_v, dq, dk, dv, dq_stride, dk_stride, dv_stride, part, parts, scratch);
}

float ck_logsumexp(const float *x, long n, float inverse_temperature) {
    return chosen->logsumexp(x, n, inverse_temperature);
}

float ck_softmax(const float *x, long n, float inverse_temperature, float *y) {
    return chosen->softmax(x, n, inverse_temperature, y);
}

void ck_selected_logprobs(long rows, long n, const float *logits, const int32_t *targets, float *logprobs, float *logsumexps) {
    chosen->selected_logprobs(rows, n, logits, targets, logprobs, logsumexps);
}

void ck_selected_logprobs_backward(long rows, long n, float *logits, const int32_t *targets, const float *logsumexps, const float *slopes) {
    chosen->selected_logprobs_backward(rows, n, logits, targets, logsumexps, slopes);
}

long ck_argmax(const float *x, long n) {
    return chosen->argmax(x, n);
}

long ck_draw(const float *probabilities, long n, float u) {
    return chosen->draw(probabilities, n, u);
}

void ck_add(long n, const float *x, float *y) {
    chosen->add(n, x, y);
}

void ck_scale(long n, float a, float *x) {
    chosen->scale(n, a, x);
}

double ck_sum_of_squares(long n, const float *x) {
    return chosen->sum_of_squares(n, x);
}

void ck_exp(long n, const float *x, float *y) {
    chosen->exp(n, x, y);
}

int ck_all_finite(long n, const float *x) {
    return chosen->all_finite(n, x);
}

void ck_adamw(long n, float *w, const float *g, float *m, float *v, float gradient_scale, float learning_rate, float beta1, float beta2, float epsilon, float decay, float bias_correction1, float bias_correction2) {
    chosen->adamw(n, w, g, m, v, gradient_scale, learning_rate, beta1, beta2, epsilon, decay, bias_correction1, bias_correction2);
}

void ck_layernorm(long rows, long width, const float *x, const float *gain, const float *bias, float epsilon, float *y, float *means, float *inverse_deviations) {
    chosen->layernorm(rows, width, x, gain, bias, epsilon, y, means, inverse_deviations);
}

void ck_layernorm_backward(long rows, long width, const float *x, const float *gain, const float *means, const float *inverse_deviations, const float *dy, float *dx, float *dgain, float *dbias) {
    chosen->layernorm_backward(rows, width, x, gain, means, inverse_deviations, dy, dx, dgain, dbias);
}

void ck_gelu(long rows, long width, int gated, const float *x, float *y) {
    chosen->gelu(rows, width, gated, x, y);
}

void ck_gelu_backward(long rows, long width, int gated, const float *x, const float *dy, float *dx) {
    chosen->gelu_backward(rows, width, gated, x, dy, dx);
}

void ck_polynomial_gelu(long rows, long width, int gated, const float *x, float *y) {
    chosen->polynomial_gelu(rows, width, gated, x, y);
}

void ck_attend_window(long rows, long step, long n, long window, long width, const float *query, long query_stride, const float *keys, const float *values, long value_stride, float scale, float *output, long output_stride, float *logsumexps, float *scratch) {
    chosen->attend_window(rows, step, n, window, width, query, query_stride, keys, values, value_stride, scale, output, output_stride, logsumexps, scratch);
}

void ck_attend_window_backward(long n, long window, long group, long width, const float *q, const float *k, const float *v, const float *out, const float *dout, long q_stride, long k_stride, long v_stride, long out_stride, float scale, const float *logsumexps, long logsumexp_stride, float *dq, float *dk, float *dv, long dq_stride, long dk_stride, long dv_stride, float *scratch) {
    chosen->attend_window_backward(n, window, group, width, q, k, v, out, dout, q_stride, k_stride, v_stride, out_stride, scale, logsumexps, logsumexp_stride, dq, dk, dv, dq_stride, dk_stride, dv_stride, scratch);
}

void ck_narrow(long n, const float *x, uint16_t *y, long y_step) { chosen->narrow(n, x, y, y_step); }

void ck_widen(long n, const uint16_t *x, float *y) { chosen->widen(n, x, y); }

void ck_round_to_half(long n, const float *x, float *y) { chosen->round_to_half(n, x, y); }

void ck_narrow_to_bytes(long n, const float *x, int8_t *y, long y_step, void *scale) { chosen->narrow_to_bytes(n, x, y, y_step, scale); }

void ck_round_to_bytes(long n, const float *x, float *y) { chosen->round_to_bytes(n, x, y); }

void ck_widen_byte_keys(long panels, long D, const int8_t *x, float *y) { chosen->widen_byte_keys(panels, D, x, y); }

void ck_widen_byte_values(long n, long D, const int8_t *x, float *y) { chosen->widen_byte_values(n, D, x, y); }
