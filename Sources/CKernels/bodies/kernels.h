// The fp32 kernels of one instruction set, as one table. Included once for each set, between BEGIN_TARGET and END_TARGET.

#include "vectors.h"
#include "gemm.h"
#include "panels.h"
#include "frozen.h"
#include "norm.h"
#include "swiglu.h"
#include "softmax.h"
#include "attention.h"
#include "vector.h"
#include "layernorm.h"
#include "gelu.h"
#include "window.h"
#include "half.h"
#include "bytes.h"
#include "rotate.h"
#include "recurrence.h"

const ck_table TABLE = {
    kernel_pack,     kernel_gemm,    kernel_freeze,   kernel_thaw,             kernel_frozen_gemm, kernel_frozen_gemm_back,
    kernel_frozen_largest,
    kernel_rmsnorm,   kernel_rmsnorm_backward, kernel_norm_rotate, kernel_norm_rotate_backward,
    kernel_swiglu,   kernel_swiglu_backward, kernel_attend, kernel_attend_cached, kernel_store_keys,
    kernel_attend_backward, kernel_attend_scratch, kernel_attend_backward_scratch, kernel_logsumexp,
    kernel_softmax,  kernel_selected_logprobs, kernel_selected_logprobs_backward, kernel_argmax, kernel_draw, kernel_add,
    kernel_scale,    kernel_sum_of_squares, kernel_exp, kernel_all_finite, kernel_adamw,
    kernel_layernorm, kernel_layernorm_backward, kernel_gelu, kernel_gelu_backward, kernel_polynomial_gelu,
    kernel_attend_window, kernel_attend_window_backward,
    kernel_narrow, kernel_widen, kernel_round_to_half,
    kernel_narrow_to_bytes, kernel_round_to_bytes, kernel_widen_byte_keys, kernel_widen_byte_values,
    kernel_rotate, kernel_rotate_backward,
    kernel_convolve, kernel_convolution_history, kernel_convolve_backward, kernel_delta_rule, kernel_delta_rule_backward,
};
