// Compresses and decompresses deflate and gzip with the system's zlib, which is loaded on first use, so that a program starts without it.
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

// The state of one decompression.
typedef struct czl_stream czl_stream;

// The result of one call of `czl_inflate`.
typedef struct {
    size_t read;
    size_t written;
    // The stream has ended, and a gzip member's checksum and length are right. The next call begins a new stream.
    bool ended;
    // The input is invalid, or memory ran out.
    bool failed;
} czl_step;

// The reason why zlib cannot be used on this machine; null if it can.
const char *czl_unusable(void);

// Opens a stream of gzip members (RFC 1952) or of raw deflate (RFC 1951); null if zlib cannot be used or memory ran out.
czl_stream *czl_open(bool is_gzip);

// Decompresses until the input is used up, the output is full or the stream ends. Keeps neither pointer.
czl_step czl_inflate(czl_stream *stream, const void *input, size_t input_size, void *output, size_t output_size);

// Frees a stream.
void czl_close(czl_stream *stream);

// Compresses all input, and returns the size of the result; 0 if zlib cannot be used, memory ran out or the output is too small.
size_t czl_deflate(bool is_gzip, const void *input, size_t input_size, void *output, size_t output_size);

// The CRC-32 of some bytes. Call it only if `czl_unusable` returns null.
uint32_t czl_crc32(const void *bytes, size_t size);

#ifdef __cplusplus
}
#endif
