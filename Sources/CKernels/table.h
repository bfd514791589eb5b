// The functions of CKernels.h as one instruction set implements them.
#pragma once
#include "include/CKernels.h"
#include <math.h>
#include <string.h>

typedef struct {
    void (*pack)(const float *, long, long, long, int, float *);
    void (*gemm)(long, long, long, const float *, long, int, const float *, float *, long, const float *);
    void (*freeze)(int, long, long, long, const float *, long, void *);
    void (*thaw)(int, long, long, long, const void *, float *, long);
    void (*frozen_gemm)(int, long, long, long, const float *, long, const void *, float *, long, const float *);
    void (*frozen_gemm_back)(int, long, long, long, const float *, long, const void *, long, long, float *, long, const float *);
    void (*frozen_largest)(int, long, const void *, float *);
    void (*rmsnorm)(long, long, const float *, const float *, float, float *, float *);
    void (*rmsnorm_backward)(long, long, const float *, const float *, const float *, const float *, float *, float *);
    void (*norm_rotate)(long, long, long, const float *, long, const float *, float, const int32_t *, const float *, const float *, float *, long, float *);
    void (*norm_rotate_backward)(long, long, long, const float *, long, const float *, const int32_t *, const float *, const float *, const float *, const float *, long, float *, long, float *);
    void (*swiglu)(long, long, const float *, float *);
    void (*swiglu_backward)(long, long, const float *, const float *, float *, int);
    void (*attend)(long, long, long, long, const float *, long, const float *, const float *, long, float, float *, long, float *, float *);
    void (*attend_cached)(long, long, long, long, const float *, const float *, const float *, long, float *, float *, const long *, long, const int32_t *, float, float *, float *);
    void (*store_keys)(long, long, const float *, long, float *, long);
    void (*attend_backward)(long, long, long, long, const float *, const float *, const float *, const float *, const float *, long, long, long, long, float, const float *, long, int, int, int, float *, float *, float *, long, long, long, long, long, float *);
    long (*attend_scratch)(long);
    long (*attend_backward_scratch)(long, long);
    float (*logsumexp)(const float *, long, float);
    float (*softmax)(const float *, long, float, float *);
    void (*selected_logprobs)(long, long, const float *, const int32_t *, float *, float *);
    void (*selected_logprobs_backward)(long, long, float *, const int32_t *, const float *, const float *);
    long (*argmax)(const float *, long);
    long (*draw)(const float *, long, float);
    void (*add)(long, const float *, float *);
    void (*scale)(long, float, float *);
    double (*sum_of_squares)(long, const float *);
    void (*exp)(long, const float *, float *);
    int (*all_finite)(long, const float *);
    void (*adamw)(long, float *, const float *, float *, float *, float, float, float, float, float, float, float, float);
    void (*layernorm)(long, long, const float *, const float *, const float *, float, float *, float *, float *);
    void (*layernorm_backward)(long, long, const float *, const float *, const float *, const float *, const float *, float *, float *, float *);
    void (*gelu)(long, long, int, const float *, float *);
    void (*gelu_backward)(long, long, int, const float *, const float *, float *);
    void (*polynomial_gelu)(long, long, int, const float *, float *);
    void (*attend_window)(long, long, long, long, long, const float *, long, const float *, const float *, long, float, float *, long, float *, float *);
    void (*attend_window_backward)(long, long, long, long, const float *, const float *, const float *, const float *, const float *, long, long, long, long, float, const float *, long, float *, float *, float *, long, long, long, float *);
    void (*narrow)(long, const float *, uint16_t *, long);
    void (*widen)(long, const uint16_t *, float *);
    void (*round_to_half)(long, const float *, float *);
    void (*narrow_to_bytes)(long, const float *, int8_t *, long, void *);
    void (*round_to_bytes)(long, const float *, float *);
    void (*widen_byte_keys)(long, long, const int8_t *, float *);
    void (*widen_byte_values)(long, long, const int8_t *, float *);
    void (*rotate)(long, long, long, const float *, long, const int32_t *, const float *, const float *, float *, long);
    void (*rotate_backward)(long, long, long, const int32_t *, const float *, const float *, const float *, long, float *, long);
    void (*convolve)(ck_convolution, const long *, long, long, const float *, float *);
    void (*convolution_history)(ck_convolution, const long *, long, const float *, float *);
    void (*convolve_backward)(ck_convolution, const long *, long, long, const float *, float *, float *);
    void (*delta_rule)(ck_delta_head, const long *, long, long, float *, float *, long);
    void (*delta_rule_backward)(ck_delta_head, ck_delta_head, const long *, long, long, const float *, long, float *);
} ck_table;

// The positions whose states the delta rule's backward pass holds at once.
enum { DELTA_CHUNK = 16 };

// The products in fewer than 32 bits.
typedef struct {
    // The 16-bit type of ck_dot_type, or CK_DOT_NONE.
    int dot_type;
    void (*dot_round)(int, long, long, const float *, long, const float *, void *);
    void (*dot_gemm)(int, int, long, long, long, const void *, const void *, const float *, float *, long, const float *);
    void (*dot_gemm_back)(int, long, long, long, const void *, const void *, const float *, long, long, float *, long, const float *);
    // These three are null if the set has no 16-bit integer products.
    long (*rounded_size)(long, long);
    void (*round)(long, long, long, const float *, long, void *);
    void (*rounded_gemm)(long, long, long, const void *, const void *, float *, long, const float *);
} ck_dot_table;

// A rounded row is a record for each chunk of k: its numbers, then a scale and a sum for each of up to four stretches.
enum { CHUNK = 256, RECORD_TAIL = 32 };
static inline int is_bytes(int type) { return type == CK_DOT_INT8 || type == CK_DOT_COARSE_INT8; }
static inline long record_size(int type) { return CHUNK * (is_bytes(type) ? 1 : 2) + RECORD_TAIL; }
