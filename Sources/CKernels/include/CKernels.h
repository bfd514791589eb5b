// Fused loops of the engine, in plain C with run-time dispatch on the instruction set (sets.h). All arrays are
// contiguous fp32 unless a stride is named; sizes are element counts. No function allocates or keeps state.
//
// Every output row depends on its own input row alone and is reduced in a fixed order: a result does not change with the
// number of rows it is computed together with.
#pragma once
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

// MARK: Matrix product

// Columns in one panel of a packed matrix.
#define CK_PANEL 32

// A product with A transposed sums over so many k at a time, so that this strip of A stays in cache.
#define CK_STRIP 256

// Floats that a packed K×N matrix takes.
long ck_packed_size(long K, long N);

// Packs B for ck_gemm. transposed = 0: B is [K, N] with row stride ldb; 1: B is [N, K] with row stride ldb.
void ck_pack(const float *B, long ldb, long K, long N, int transposed, float *packed);

// C[M, N] = A · B, plus `addend` [M, N] with C's row stride if it is not null; the addend may be C itself.
// transposed = 0: A is [M, K] with row stride lda; 1: A is [K, M].
void ck_gemm(long M, long N, long K, const float *A, long lda, int transposed, const float *packed, float *C, long ldc,
             const float *addend);

// MARK: Products with frozen matrices

// How the numbers of a matrix W [N, K] that no longer changes are held, in panels of 32 of its rows.
enum { CK_FLOAT32, CK_BFLOAT16, CK_INT8 };

// Numbers of a row that share a scale if they are held as bytes.
#define CK_SCALED 64

// A form for ck_freeze alone: it writes CK_INT8 in which each 256 numbers of a row have the same scale.
enum { CK_COARSE_INT8 = CK_INT8 + 1 };

// Rows of A that go through a product together; each such block reads the weights once.
#define CK_BLOCK_ROWS 264

// Bytes that a panel takes; W takes one for each 32 rows begun.
long ck_panel_size(int form, long K);

// Rows `start` to `start + rows` of W, ldw apart, to and from their places in the panels. Rounds to the nearest, ties to even.
void ck_freeze(int form, long start, long rows, long K, const float *W, long ldw, void *panels);
void ck_thaw(int form, long start, long rows, long K, const void *panels, float *W, long ldw);

// C[M, N] = A · Wᵀ, plus `addend` as in ck_gemm: bit for bit the result of ck_gemm for the numbers that are held. A: [M, K].
void ck_frozen_gemm(int form, long M, long N, long K, const float *A, long lda, const void *panels, float *C, long ldc,
                    const float *addend);

// Columns `start` (a multiple of 32) to `start + columns` of C[M, K] = Y · W, likewise. Y: [M, N].
void ck_frozen_gemm_back(int form, long M, long N, long K, const float *Y, long ldy, const void *panels, long start, long columns,
                         float *C, long ldc, const float *addend);

// MARK: Products with bytes, in whole numbers

// Bytes that A [M, K] takes once it is rounded for these products; 0 if this machine has none: floats are as quick there.
long ck_rounded_size(long M, long K);

// Rounds rows `start` to `start + rows` of it, of which A is the first, to 16 bits, each CK_SCALED numbers with a scale of their own.
void ck_round(long start, long rows, long K, const float *A, long lda, void *rounded);

// ck_frozen_gemm with CK_INT8 and rounded rows: the same up to their rounding. All instruction sets give the same bits.
void ck_rounded_gemm(long M, long N, long K, const void *rounded, const void *panels, float *C, long ldc, const float *addend);

// MARK: Products by dot-product instructions

// The type to which both factors are rounded, a strip of W at a time. Sums are fp32, or exact int32 over a stretch of 256 (64 for bytes).
// The integer types give the same bits with all instruction sets.
enum { CK_DOT_NONE, CK_DOT_BFLOAT16, CK_DOT_INT16, CK_DOT_INT8 };

// May take the place of CK_DOT_INT8 if W was frozen as CK_COARSE_INT8. It is faster for many rows, since it scales a quarter as many sums.
enum { CK_DOT_COARSE_INT8 = CK_DOT_INT8 + 1 };

// The fastest type on this machine for A · Wᵀ, or for Y · W if `back` is set; CK_DOT_NONE if no type is faster than fp32.
// The functions below take no other type for this form and direction.
int ck_dot_type(int form, int back);

// Rounded rows lie in groups of so many: a range of rows that begins at a multiple of it can be rounded and multiplied on its own.
#define CK_DOT_ROWS 12

// Bytes that A [M, K] takes once it is rounded.
long ck_dot_size(int type, long M, long K);

// The largest magnitude in each of the 32 rows of a panel, which CK_DOT_INT16 scales by; the other types ignore `largest`.
void ck_frozen_largest(int form, long K, const void *panel, float *largest);

// Rounds A [M, K]. `largest` is null for ck_dot_gemm; for ck_dot_gemm_back it is W's, whose scales are folded into the columns.
// An infinity or NaN leaves no finite result in its row.
void ck_dot_round(int type, long M, long K, const float *A, long lda, const float *largest, void *rounded);

// ck_frozen_gemm and ck_frozen_gemm_back up to rounding. `largest` has 32 floats for each panel.
void ck_dot_gemm(int type, int form, long M, long N, long K, const void *rounded, const void *panels, const float *largest, float *C,
                 long ldc, const float *addend);
void ck_dot_gemm_back(int form, long M, long N, long K, const void *rounded, const void *panels, const float *largest, long start,
                      long columns, float *C, long ldc, const float *addend);

// MARK: This machine

// The number of cores in this process's CPU affinity mask; 0 if the system has no such mask.
int ck_affinity_cores(void);

// 1 if ck_gemm has a vector kernel for this machine; 0 if a BLAS library is the better choice.
int ck_gemm_is_fast(void);

// The instructions of the fp32 kernels: "avx512", "avx2" or "baseline" (on arm64, NEON).
const char *ck_instruction_set(void);

// For tests: switches to another set of sets.c; returns 0 if the machine lacks it. Not for concurrent use.
int ck_use_instruction_set(const char *name);

// MARK: Normalisation, rotation, gating

// y[r] = x[r] / rms(x[r]) · gain; inverse_rms[r] is kept for the backward pass.
void ck_rmsnorm(long rows, long width, const float *x, const float *gain, float epsilon, float *y, float *inverse_rms);

// dx += dL/dx, dgain += dL/dgain.
void ck_rmsnorm_backward(long rows, long width, const float *x, const float *gain, const float *inverse_rms, const float *dy,
                         float *dx, float *dgain);

// Per head: RMS norm with gain, then rotation by position (the two halves of a head form the pairs). `x` and `y` point at
// the first head of row 0; rows are x_stride and y_stride apart. cosines, sines: [positions, width/2].
void ck_norm_rotate(long rows, long heads, long width, const float *x, long x_stride, const float *gain, float epsilon,
                    const int32_t *positions, const float *cosines, const float *sines, float *y, long y_stride,
                    float *inverse_rms);

// dx += and dgain +=. inverse_rms: [rows, heads] from the forward pass.
void ck_norm_rotate_backward(long rows, long heads, long width, const float *x, long x_stride, const float *gain,
                             const int32_t *positions, const float *cosines, const float *sines, const float *inverse_rms,
                             const float *dy, long dy_stride, float *dx, long dx_stride, float *dgain);

// The rotation alone. No multiplication is fused with an addition, so all instruction sets give the same bits.
void ck_rotate(long rows, long heads, long width, const float *x, long x_stride, const int32_t *positions, const float *cosines,
               const float *sines, float *y, long y_stride);

// dx += dy rotated back.
void ck_rotate_backward(long rows, long heads, long width, const int32_t *positions, const float *cosines, const float *sines,
                        const float *dy, long dy_stride, float *dx, long dx_stride);

// y[r] = silu(gate[r]) · up[r]; each row of x holds the gates, then the ups.
void ck_swiglu(long rows, long width, const float *x, float *y);

// dx = dL/dx, or += if accumulate is set.
void ck_swiglu_backward(long rows, long width, const float *x, const float *dy, float *dx, int accumulate);

// y[r] = (x[r] − mean) / deviation · gain + bias; means and inverse_deviations [rows] are kept for the backward pass.
void ck_layernorm(long rows, long width, const float *x, const float *gain, const float *bias, float epsilon, float *y, float *means,
                  float *inverse_deviations);

// dx +=, dgain += and dbias +=.
void ck_layernorm_backward(long rows, long width, const float *x, const float *gain, const float *means,
                           const float *inverse_deviations, const float *dy, float *dx, float *dgain, float *dbias);

// y[r] = gelu(x[r]) by the tanh formula; if `gated`, each row of x holds the gates, then the ups that they are multiplied with.
void ck_gelu(long rows, long width, int gated, const float *x, float *y);

// dx += dL/dx.
void ck_gelu_backward(long rows, long width, int gated, const float *x, const float *dy, float *dx);

// As ck_gelu, but within 3e-6 of the exact function, and with the same bits on every processor.
void ck_polynomial_gelu(long rows, long width, int gated, const float *x, float *y);

// MARK: Attention

// Keys of one key head lie in panels of 32 positions, [positions/32][width][32]; values as rows, value_stride apart.

// Floats of scratch that attention over so many positions needs.
long ck_attend_scratch(long positions);

// Query row r (at query + r · query_stride, output alike) attends over the first n + r · step positions. logsumexps: [rows] of
// the scaled scores, or null.
void ck_attend(long rows, long step, long n, long width, const float *query, long query_stride, const float *keys, const float *values,
               long value_stride, float scale, float *output, long output_stride, float *logsumexps, float *scratch);

// The same, each row over the last `window` of its positions alone.
void ck_attend_window(long rows, long step, long n, long window, long width, const float *query, long query_stride, const float *keys,
                      const float *values, long value_stride, float scale, float *output, long output_stride, float *logsumexps,
                      float *scratch);

// One new position for each row: its key and value [heads · width] join the cache at `positions[r]`, then its query heads
// [heads · group · width] attend over it and all before. Row r's keys and values start at bases[r], each head capacity · width
// floats, capacity a multiple of 32; values lie as [heads][capacity][width].
void ck_attend_cached(long rows, long heads, long group, long width, const float *query, const float *key, const float *value,
                      long value_stride, float *keys, float *values, const long *bases, long capacity, const int32_t *positions,
                      float scale, float *output, float *scratch);

// Writes rows [rows, width] into the panels as the positions from `start` on.
void ck_store_keys(long rows, long width, const float *x, long x_stride, float *keys, long start);

// Floats of scratch that the backward pass of n positions needs.
long ck_attend_backward_scratch(long n, long width);

// Backward of causal attention of one sequence and one key head with `group` query heads.
// q, out, dout, dq are group·width wide, k, v, dk, dv width wide, each with its own row stride (dout shares out's). logsumexps:
// [group] rows of n, from ck_attend. dq, dk, dv are set, or added to if add_q, add_k, add_v say so.
// Only the positions from `start` on have queries: q, out, dout, dq and logsumexps begin there; k, v, dk and dv have all n rows.
// The work is done by `parts` calls, 1 or an even number, which may run at the same time: they write disjoint outputs, with the same bits
// for any number of parts. More than one take 7 products in place of 5.
void ck_attend_backward(long n, long start, long group, long width, const float *q, const float *k, const float *v, const float *out,
                        const float *dout, long q_stride, long k_stride, long v_stride, long out_stride, float scale,
                        const float *logsumexps, long logsumexp_stride, int add_q, int add_k, int add_v, float *dq, float *dk, float *dv,
                        long dq_stride, long dk_stride, long dv_stride, long part, long parts, float *scratch);

// The same for ck_attend_window. dq, dk and dv are added to; scratch holds `window` floats.
void ck_attend_window_backward(long n, long window, long group, long width, const float *q, const float *k, const float *v,
                               const float *out, const float *dout, long q_stride, long k_stride, long v_stride, long out_stride,
                               float scale, const float *logsumexps, long logsumexp_stride, float *dq, float *dk, float *dv,
                               long dq_stride, long dk_stride, long dv_stride, float *scratch);

// MARK: Half precision

// y[i · y_step] = x[i] in fp16: the nearest, ties to even. Numbers beyond ±65504 become that limit; NaN stays NaN.
void ck_narrow(long n, const float *x, uint16_t *y, long y_step);

// y[i] = the fp16 number x[i], exactly.
void ck_widen(long n, const uint16_t *x, float *y);

// ck_narrow, then ck_widen; y may be x.
void ck_round_to_half(long n, const float *x, float *y);

// MARK: Keys and values in 8 bits

// y[i · y_step] = x[i] as a whole multiple of a scale, from -127 to 127. The scale is a float, and need not be aligned. An infinity or
// NaN makes it NaN.
void ck_narrow_to_bytes(long n, const float *x, int8_t *y, long y_step, void *scale);

// y[i] = the multiple of the scale that ck_narrow_to_bytes takes for x[i]; y may be x. Rounding it again changes nothing.
void ck_round_to_bytes(long n, const float *x, float *y);

// Panels of keys, each as bytes [D][32] and then 32 scales, to floats [panels][D][32].
void ck_widen_byte_keys(long panels, long D, const int8_t *x, float *y);

// n values, each as D bytes and then its scale, to floats [n][D].
void ck_widen_byte_values(long n, long D, const int8_t *x, float *y);

// MARK: Softmax and logprobs

// log Σ exp(x/temperature) of one row.
float ck_logsumexp(const float *x, long n, float inverse_temperature);

// y = softmax(x/temperature) of one row; returns the log-sum-exp.
float ck_softmax(const float *x, long n, float inverse_temperature, float *y);

// Rows of logits to logprobs of their targets.
void ck_selected_logprobs(long rows, long n, const float *logits, const int32_t *targets, float *logprobs, float *logsumexps);

// logits := dL/dlogits, given dL/dlogprob of each row.
void ck_selected_logprobs_backward(long rows, long n, float *logits, const int32_t *targets, const float *logsumexps,
                                   const float *slopes);

// Index of the largest value; the lowest on a tie.
long ck_argmax(const float *x, long n);

// The first index whose running sum of probabilities exceeds u·Σp; the last positive one if rounding leaves none.
long ck_draw(const float *probabilities, long n, float u);

// MARK: Vectors

void ck_add(long n, const float *x, float *y);               // y += x
void ck_scale(long n, float a, float *x);                    // x *= a
double ck_sum_of_squares(long n, const float *x);
void ck_exp(long n, const float *x, float *y);
int ck_all_finite(long n, const float *x);

// AdamW (arXiv:1711.05101): bias_correction1 = 1 − β1^t and so on; decay = learning rate · weight decay.
void ck_adamw(long n, float *w, const float *g, float *m, float *v, float gradient_scale, float learning_rate, float beta1,
              float beta2, float epsilon, float decay, float bias_correction1, float bias_correction2);

// MARK: Linear attention

// These kernels follow a path: position t < count of a sequence is row path[t] of each array. Positions from `first` on have an output.

// A causal convolution of each channel by itself. The rows of its weights [taps][channels], outputs and history are `stride` apart.
typedef struct {
    long channels;
    long taps;
    const float *x;
    long x_stride;
    const float *weights;
    long stride;
} ck_convolution;

// y[t] = silu(Σ weights[tap] · x[t − (taps − 1) + tap]). The history holds the taps − 1 inputs before the path; null means zeros.
void ck_convolve(ck_convolution c, const long *path, long first, long count, const float *history, float *y);

// The history after the path; `next` may be `history`.
void ck_convolution_history(ck_convolution c, const long *path, long count, const float *history, float *next);

// Adds the gradients of a path without a history.
void ck_convolve_backward(ck_convolution c, const long *path, long first, long count, const float *dy, float *dx, float *dweights);

// The inputs of one head of the gated delta rule (arXiv:2412.06464), or their gradients, with the distances between their rows.
typedef struct {
    long key_width;
    long value_width;
    float *q;
    float *k;
    long key_stride;
    float *v;
    long value_stride;
    float *decay;
    float *rate;
    long gate_stride;
} ck_delta_head;

// The floats of a state S [key_width][value_width], which is stored in panels of 16 columns.
long ck_delta_state_size(long key_width, long value_width);

// At each position S := decay · S, then S += rate · k (v − kᵀS), and y = qᵀS. A path in pieces gives the same bits as the whole.
void ck_delta_rule(ck_delta_head head, const long *path, long first, long count, float *state, float *y, long y_stride);

// Adds the gradients of a path that began with S = 0. They have the layout of the inputs; scratch has ck_delta_scratch floats.
void ck_delta_rule_backward(ck_delta_head head, ck_delta_head gradients, const long *path, long first, long count, const float *dy,
                            long y_stride, float *scratch);
long ck_delta_scratch(long key_width, long count);

// MARK: Memory

// One turn of a spin wait for another core: a short pause at first, from a few thousand turns on a yield to the scheduler,
// and after some milliseconds a short sleep.
void ck_wait(long turn);

// From now on the system's allocator gives blocks of so many bytes or more back to the system when they are freed. Only glibc needs this,
// and its return value is ignored: results do not depend on it. The one function here that changes anything outside of its arguments.
void ck_return_large_blocks(int bytes);

#ifdef __cplusplus
}
#endif
