#include <stdlib.h>
#include <string.h>

#include "pixels.h"

// Both passes compute a strip of 16 pixels that share their weights: of a row in the vertical pass, of a column in the horizontal one.
enum { STRIP = 16, STRIP_BYTES = 3 * STRIP, LANES = 8, VECTORS = STRIP_BYTES / LANES };
enum { HALF = 1 << (CP_WEIGHT_BITS - 1) };

typedef uint8_t bytes __attribute__((vector_size(LANES)));
typedef int32_t integers __attribute__((vector_size(4 * LANES)));

// Writes the weighted sum of `count` strips that lie `step` bytes apart, rounded and clamped to bytes.
__attribute__((always_inline)) static inline void weigh_portably(
    const uint8_t *strips, ptrdiff_t step, const int32_t *weights, ptrdiff_t count, uint8_t *result) {
    integers sums[VECTORS] = {0};
    for (ptrdiff_t i = 0; i < count; i++) {
#pragma clang loop unroll(full)
        for (int v = 0; v < VECTORS; v++) {
            bytes values;
            memcpy(&values, strips + i * step + v * LANES, LANES);
            sums[v] += __builtin_convertvector(values, integers) * weights[i];
        }
    }
#pragma clang loop unroll(full)
    for (int v = 0; v < VECTORS; v++) {
        integers rounded = (sums[v] + HALF) >> CP_WEIGHT_BITS;
        // A comparison sets all bits of a lane in which it holds.
        integers clamped = (rounded & (rounded > 0)) | (rounded > 255);
        bytes values = __builtin_convertvector(clamped, bytes);
        memcpy(result + v * LANES, &values, LANES);
    }
}

#if defined(__x86_64__) && defined(__linux__)
#define HAS_AVX2_VERSION
__attribute__((target("avx2"))) static void weigh_avx2(
    const uint8_t *strips, ptrdiff_t step, const int32_t *weights, ptrdiff_t count, uint8_t *result) {
    weigh_portably(strips, step, weights, count, result);
}
#endif

static void weigh(const uint8_t *strips, ptrdiff_t step, const int32_t *weights, ptrdiff_t count, uint8_t *result) {
#ifdef HAS_AVX2_VERSION
    if (__builtin_cpu_supports("avx2")) {
        weigh_avx2(strips, step, weights, count, result);
        return;
    }
#endif
    weigh_portably(strips, step, weights, count, result);
}

// The same for the first byte of each strip.
static uint8_t weigh_byte(const uint8_t *strips, ptrdiff_t step, const int32_t *weights, ptrdiff_t count) {
    int32_t sum = HALF;
    for (ptrdiff_t i = 0; i < count; i++) sum += strips[i * step] * weights[i];
    sum >>= CP_WEIGHT_BITS;
    return sum < 0 ? 0 : sum > 255 ? 255 : (uint8_t)sum;
}

// Turns up to 16 rows into one strip for each of `width` columns.
static void transpose(const uint8_t *rows, ptrdiff_t row_bytes, ptrdiff_t count, ptrdiff_t width, uint8_t *strips) {
    ptrdiff_t x = 0;
    // Four bytes take one move. The next pixel overwrites the fourth, and the last column must not read beyond the image.
    for (; count == STRIP && x + 1 < width; x++) {
#pragma clang loop unroll(full)
        for (int y = 0; y < STRIP; y++) memcpy(strips + x * STRIP_BYTES + 3 * y, rows + y * row_bytes + 3 * x, 4);
    }
    for (; x < width; x++) {
        for (ptrdiff_t y = 0; y < count; y++) memcpy(strips + x * STRIP_BYTES + 3 * y, rows + y * row_bytes + 3 * x, 3);
    }
}

bool cp_resample_horizontally(const uint8_t *input, ptrdiff_t width, ptrdiff_t top, ptrdiff_t rows, cp_weights weights, uint8_t *output) {
    ptrdiff_t left = weights.starts[0], right = weights.starts[weights.outputs - 1] + weights.counts[weights.outputs - 1];
    uint8_t *strips = calloc((size_t)(right - left), STRIP_BYTES), result[STRIP_BYTES];
    if (!strips) return false;
    for (ptrdiff_t y = 0; y < rows; y += STRIP) {
        ptrdiff_t count = rows - y < STRIP ? rows - y : STRIP;
        transpose(input + 3 * ((top + y) * width + left), 3 * width, count, right - left, strips);
        for (ptrdiff_t x = 0; x < weights.outputs; x++) {
            const uint8_t *first = strips + (weights.starts[x] - left) * STRIP_BYTES;
            weigh(first, STRIP_BYTES, weights.weights + x * weights.stride, weights.counts[x], result);
            for (ptrdiff_t i = 0; i < count; i++) memcpy(output + 3 * ((y + i) * weights.outputs + x), result + 3 * i, 3);
        }
    }
    free(strips);
    return true;
}

void cp_resample_vertically(const uint8_t *input, ptrdiff_t width, ptrdiff_t skipped_rows, cp_weights weights, uint8_t *output) {
    ptrdiff_t row_bytes = 3 * width;
    for (ptrdiff_t y = 0; y < weights.outputs; y++) {
        const uint8_t *first = input + (weights.starts[y] - skipped_rows) * row_bytes;
        const int32_t *row_weights = weights.weights + y * weights.stride;
        uint8_t *row = output + y * row_bytes;
        ptrdiff_t i = 0;
        for (; i + STRIP_BYTES <= row_bytes; i += STRIP_BYTES) weigh(first + i, row_bytes, row_weights, weights.counts[y], row + i);
        for (; i < row_bytes; i++) row[i] = weigh_byte(first + i, row_bytes, row_weights, weights.counts[y]);
    }
}
