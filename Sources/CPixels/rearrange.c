#include <string.h>

#include "pixels.h"

// A rotation reads columns. Square tiles keep their cache lines until all of their bytes are used.
enum { TILE = 64 };

void cp_rearrange(
    const uint8_t *input, ptrdiff_t first, ptrdiff_t x_step, ptrdiff_t y_step, uint8_t *output, ptrdiff_t width, ptrdiff_t height) {
    for (ptrdiff_t top = 0; top < height; top += TILE) {
        for (ptrdiff_t left = 0; left < width; left += TILE) {
            ptrdiff_t bottom = top + TILE < height ? top + TILE : height, right = left + TILE < width ? left + TILE : width;
            for (ptrdiff_t y = top; y < bottom; y++) {
                for (ptrdiff_t x = left; x < right; x++) {
                    memcpy(output + 3 * (y * width + x), input + 3 * (first + x * x_step + y * y_step), 3);
                }
            }
        }
    }
}
