#include <stdlib.h>
#include <string.h>

#include "pixels.h"

// Both passes compute a strip of 16 pixels that share their weights: 16 of a row in the vertical pass, 16 of a column in the horizontal one.
enum { STRIP = 16, STRIP_BYTES = 3 * STRIP, LANES = 8, VECTORS = STRIP_BYTES / LANES };

typedef uint8_t bytes __attribute__((vector_size(LANES)));
typedef int32_t integers __attribute__((vector_size(4 * LANES)));

#define INLINE static inline __attribute__((always_inline))

INLINE ptrdiff_t smaller(ptrdiff_t a, ptrdiff_t b) { return a < b ? a : b; }

// Writes the weighted sum of `count` strips that lie `step` bytes apart, rounded and clamped to bytes.
INLINE void weigh(const uint8_t *strips, ptrdiff_t step, const int32_t *weights, ptrdiff_t count, uint8_t *result) {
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
        integers rounded = (sums[v] + (1 << (CP_WEIGHT_BITS - 1))) >> CP_WEIGHT_BITS;
        // A comparison sets all bits of a lane in which it holds.
        integers clamped = (rounded & (rounded > 0)) | (rounded > 255);
        bytes values = __builtin_convertvector(clamped, bytes);
        memcpy(result + v * LANES, &values, LANES);
    }
}

// Turns up to 16 rows into one strip for each of `width` columns.
INLINE void transpose(const uint8_t *rows, ptrdiff_t row_bytes, ptrdiff_t count, ptrdiff_t width, uint8_t *strips) {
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

INLINE ptrdiff_t inputs_of(cp_weights axis) { return axis.starts[axis.outputs - 1] + axis.counts[axis.outputs - 1] - axis.starts[0]; }

INLINE bool resample(const uint8_t *input, ptrdiff_t input_width, cp_weights horizontal, cp_weights vertical, uint8_t *output) {
    ptrdiff_t left = horizontal.starts[0], top = vertical.starts[0], columns = inputs_of(horizontal), rows = inputs_of(vertical);
    ptrdiff_t row_bytes = 3 * horizontal.outputs;
    uint8_t *strips = calloc((size_t)columns, STRIP_BYTES), strip[STRIP_BYTES];
    // The last strip of the last row may reach beyond the row.
    uint8_t *intermediate = calloc((size_t)(rows * row_bytes + STRIP_BYTES), 1);
    bool has_memory = strips && intermediate;
    for (ptrdiff_t y = 0; has_memory && y < rows; y += STRIP) {
        ptrdiff_t count = smaller(STRIP, rows - y);
        transpose(input + 3 * ((top + y) * input_width + left), 3 * input_width, count, columns, strips);
        for (ptrdiff_t x = 0; x < horizontal.outputs; x++) {
            const uint8_t *first = strips + (horizontal.starts[x] - left) * STRIP_BYTES;
            weigh(first, STRIP_BYTES, horizontal.weights + x * horizontal.stride, horizontal.counts[x], strip);
            for (ptrdiff_t i = 0; i < count; i++) memcpy(intermediate + (y + i) * row_bytes + 3 * x, strip + 3 * i, 3);
        }
    }
    for (ptrdiff_t y = 0; has_memory && y < vertical.outputs; y++) {
        const uint8_t *first = intermediate + (vertical.starts[y] - top) * row_bytes;
        for (ptrdiff_t offset = 0; offset < row_bytes; offset += STRIP_BYTES) {
            weigh(first + offset, row_bytes, vertical.weights + y * vertical.stride, vertical.counts[y], strip);
            memcpy(output + y * row_bytes + offset, strip, (size_t)smaller(STRIP_BYTES, row_bytes - offset));
        }
    }
    free(strips);
    free(intermediate);
    return has_memory;
}

#if defined(__x86_64__) && defined(__linux__)
#define HAS_AVX2_VERSION
__attribute__((target("avx2"))) static bool resample_avx2(
    const uint8_t *input, ptrdiff_t input_width, const cp_weights *horizontal, const cp_weights *vertical, uint8_t *output) {
    return resample(input, input_width, *horizontal, *vertical, output);
}
#endif

bool cp_resample(const uint8_t *input, ptrdiff_t input_width, cp_weights horizontal, cp_weights vertical, uint8_t *output) {
#ifdef HAS_AVX2_VERSION
    if (__builtin_cpu_supports("avx2")) return resample_avx2(input, input_width, &horizontal, &vertical, output);
#endif
    return resample(input, input_width, horizontal, vertical, output);
}
