// The loops over all pixels of an image. Pixels have three bytes, and rows follow each other without gaps.
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

// The number of fractional bits of a weight.
enum { CP_WEIGHT_BITS = 22 };

// The weights of resampling along one axis. Output `i` is the weighted sum of the `counts[i]` inputs from `starts[i]` on, with the weights
// from `weights[i * stride]` on. Neither the starts nor the ends of these ranges decrease.
typedef struct {
    ptrdiff_t outputs;
    const ptrdiff_t *starts;
    const ptrdiff_t *counts;
    const int32_t *weights;
    ptrdiff_t stride;
} cp_weights;

// Resamples `rows` rows, from the row `top` on. Returns false if memory ran out.
bool cp_resample_horizontally(const uint8_t *input, ptrdiff_t width, ptrdiff_t top, ptrdiff_t rows, cp_weights weights, uint8_t *output);

// Resamples all columns. The input lacks the first `skipped_rows` rows, to which no weight may refer.
void cp_resample_vertically(const uint8_t *input, ptrdiff_t width, ptrdiff_t skipped_rows, cp_weights weights, uint8_t *output);

// Sets the output's pixel (x, y) to the input's pixel number `first + x * x_step + y * y_step`.
void cp_rearrange(
    const uint8_t *input, ptrdiff_t first, ptrdiff_t x_step, ptrdiff_t y_step, uint8_t *output, ptrdiff_t width, ptrdiff_t height);

#ifdef __cplusplus
}
#endif
