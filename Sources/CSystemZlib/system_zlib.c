#include "system_zlib.h"

#include <dlfcn.h>
#include <limits.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

// `z_stream` of zlib.h, declared here so that no development package is needed. `inflateInit2_` refuses another size or major version.
struct czl_stream {
    const unsigned char *next_in;
    unsigned avail_in;
    unsigned long total_in;
    unsigned char *next_out;
    unsigned avail_out;
    unsigned long total_out;
    const char *msg;
    void *state;
    void *(*zalloc)(void *, unsigned, unsigned);
    void (*zfree)(void *, void *);
    void *opaque;
    int data_type;
    unsigned long adler;
    unsigned long reserved;
};

enum { Z_NO_FLUSH = 0, Z_OK = 0, Z_STREAM_END = 1, Z_BUF_ERROR = -5, Z_VERSION_ERROR = -6, MAX_WBITS = 15, GZIP_WRAPPER = 16 };
enum { Z_FINISH = 4, Z_DEFAULT_COMPRESSION = -1, Z_DEFLATED = 8, DEF_MEM_LEVEL = 8, Z_DEFAULT_STRATEGY = 0 };

static struct {
    int (*init)(czl_stream *, int, const char *, int);
    int (*inflate)(czl_stream *, int);
    int (*reset)(czl_stream *);
    int (*end)(czl_stream *);
    int (*deflate_init)(czl_stream *, int, int, int, int, int, const char *, int);
    int (*deflate)(czl_stream *, int);
    int (*deflate_end)(czl_stream *);
    unsigned long (*crc32)(unsigned long, const unsigned char *, unsigned);
} zlib;
static const char *unusable;

static bool find(void *library, const char *name, void *function) {
    void *address = dlsym(library, name);
    memcpy(function, &address, sizeof address);
    return address != NULL;
}

static int begin(czl_stream *stream, int window_bits) { return zlib.init(stream, window_bits, "1.2.0", (int)sizeof *stream); }

static int window_bits_of(bool is_gzip) { return is_gzip ? MAX_WBITS + GZIP_WRAPPER : -MAX_WBITS; }

// zlib counts bytes in `unsigned`.
static unsigned clamped(size_t size) { return size < UINT_MAX ? (unsigned)size : UINT_MAX; }

static void load(void) {
#ifdef __APPLE__
    static const char *const name = "libz.1.dylib";
    static const char *const missing = "the system library zlib (libz.1.dylib) cannot be loaded";
#else
    static const char *const name = "libz.so.1";
    static const char *const missing = "the library zlib is not installed (Debian and Ubuntu: apt-get install zlib1g)";
#endif
    void *library = dlopen(name, RTLD_NOW | RTLD_LOCAL);
    if (!library || !find(library, "inflateInit2_", &zlib.init) || !find(library, "inflate", &zlib.inflate) ||
        !find(library, "inflateReset", &zlib.reset) || !find(library, "inflateEnd", &zlib.end) || !find(library, "crc32", &zlib.crc32) ||
        !find(library, "deflateInit2_", &zlib.deflate_init) || !find(library, "deflate", &zlib.deflate) ||
        !find(library, "deflateEnd", &zlib.deflate_end)) {
        unusable = missing;
        return;
    }
    czl_stream probe = {0};
    int status = begin(&probe, MAX_WBITS);
    if (status == Z_OK) zlib.end(&probe);
    if (status == Z_VERSION_ERROR) unusable = "the installed zlib is not compatible with version 1.2 (Debian and Ubuntu: install zlib1g)";
}

const char *czl_unusable(void) {
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, load);
    return unusable;
}

czl_stream *czl_open(bool is_gzip) {
    czl_stream *stream = czl_unusable() ? NULL : calloc(1, sizeof *stream);
    if (stream && begin(stream, window_bits_of(is_gzip)) != Z_OK) {
        free(stream);
        return NULL;
    }
    return stream;
}

czl_step czl_inflate(czl_stream *stream, const void *input, size_t input_size, void *output, size_t output_size) {
    stream->next_in = input;
    stream->avail_in = clamped(input_size);
    stream->next_out = output;
    stream->avail_out = clamped(output_size);
    int status = zlib.inflate(stream, Z_NO_FLUSH);
    // Z_BUF_ERROR only means that no progress was possible, which the counts show.
    czl_step step = {
        .read = clamped(input_size) - stream->avail_in,
        .written = clamped(output_size) - stream->avail_out,
        .ended = status == Z_STREAM_END,
        .failed = status != Z_OK && status != Z_STREAM_END && status != Z_BUF_ERROR};
    if (step.ended && zlib.reset(stream) != Z_OK) step.failed = true;
    return step;
}

void czl_close(czl_stream *stream) {
    zlib.end(stream);
    free(stream);
}

size_t czl_deflate(bool is_gzip, const void *input, size_t input_size, void *output, size_t output_size) {
    if (czl_unusable() || input_size > UINT_MAX) return 0;
    czl_stream stream = {.next_in = input, .avail_in = (unsigned)input_size, .next_out = output, .avail_out = clamped(output_size)};
    int status = zlib.deflate_init(
        &stream, Z_DEFAULT_COMPRESSION, Z_DEFLATED, window_bits_of(is_gzip), DEF_MEM_LEVEL, Z_DEFAULT_STRATEGY, "1.2.0",
        (int)sizeof stream);
    if (status != Z_OK) return 0;
    status = zlib.deflate(&stream, Z_FINISH);
    size_t written = stream.total_out;
    zlib.deflate_end(&stream);
    return status == Z_STREAM_END ? written : 0;
}

uint32_t czl_crc32(const void *bytes, size_t size) {
    unsigned long sum = 0;
    for (size_t done = 0; done < size; done += clamped(size - done)) {
        sum = zlib.crc32(sum, (const unsigned char *)bytes + done, clamped(size - done));
    }
    return (uint32_t)sum;
}
