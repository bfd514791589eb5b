// Decodes and encodes images with the system's libjpeg-turbo, libpng and libwebp. Each is loaded on first use, so that a program starts
// without it.
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

// The size of a buffer for the reason of a failure; JMSG_LENGTH_MAX of libjpeg.
enum { CI_REASON_SIZE = 200 };

typedef enum __attribute__((enum_extensibility(closed))) ci_status { ci_status_done, ci_status_truncated, ci_status_failed } ci_status;

// The size of an image. Its pixels have three bytes, and its rows follow each other without gaps.
typedef struct {
    uint32_t width;
    uint32_t height;
} ci_size;

// The reason why the library cannot be used on this machine; null if it can. Call its other functions only if this returned null.
const char *ci_jpeg_unusable(void);
const char *ci_png_unusable(void);
const char *ci_webp_unusable(void);

// Decodes a file to RGB without alpha, in the orientation in which it is stored. It fails if the file states another size.
// With `ci_status_failed`, `reason` holds a C string.
ci_status ci_jpeg_decode(const uint8_t *file, size_t file_size, ci_size size, uint8_t *pixels, char *reason);
ci_status ci_png_decode(const uint8_t *file, size_t file_size, ci_size size, uint8_t *pixels, char *reason);
ci_status ci_webp_decode(const uint8_t *file, size_t file_size, ci_size size, uint8_t *pixels, char *reason);

// Encodes pixels as a file of at most `capacity` bytes, and returns its size. If that is 0, `reason` holds a C string.
size_t ci_jpeg_encode(const uint8_t *pixels, ci_size size, int quality, uint8_t *file, size_t capacity, char *reason);
size_t ci_png_encode(const uint8_t *pixels, ci_size size, uint8_t *file, size_t capacity, char *reason);

#ifdef __cplusplus
}
#endif
