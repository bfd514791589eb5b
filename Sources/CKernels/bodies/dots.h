// The products in fewer than 32 bits of one instruction set, as one table. Included once for each set, after its instructions.

#include "vectors.h"
#include "panels.h"

#if HAS_BF16
#define DOT16 CK_DOT_BFLOAT16
#elif HAS_INT16
#define DOT16 CK_DOT_INT16
#else
#define DOT16 CK_DOT_NONE
#endif

#include "dot_rounding.h"
#include "dot_product.h"
#if HAS_INT16
#include "rounded.h"
#endif

const ck_dot_table TABLE = {
    .dot_type = DOT16,
    .dot_round = kernel_dot_round,
    .dot_gemm = kernel_dot_gemm,
    .dot_gemm_back = kernel_dot_gemm_back,
#if HAS_INT16
    .rounded_size = kernel_rounded_size,
    .round = kernel_round,
    .rounded_gemm = kernel_rounded_gemm,
#endif
};
