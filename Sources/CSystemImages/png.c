#include <setjmp.h>
#include <stdlib.h>

#include "loading.h"

// The declarations of png.h, repeated here so that no development package is needed. All versions 1.6 have the same interface.
typedef struct png_struct png_struct;
typedef struct png_info png_info;
typedef void message_callback(png_struct *, const char *);

typedef struct {
    void *opaque;
    uint32_t version, width, height, format, flags, colormap_entries, warning_or_error;
    char message[64];
} png_image;

enum { PNG_COLOR_TYPE_GRAY = 0, PNG_HANDLE_CHUNK_NEVER = 1, PNG_IMAGE_VERSION = 1, PNG_FORMAT_RGB = 2 };

static struct {
    png_struct *(*create_read_struct)(const char *, void *, message_callback *, message_callback *);
    png_info *(*create_info_struct)(png_struct *);
    void (*destroy_read_struct)(png_struct **, png_info **, png_info **);
    void *(*get_error_ptr)(png_struct *);
    void (*set_read_fn)(png_struct *, void *, void (*)(png_struct *, uint8_t *, size_t));
    void (*set_keep_unknown_chunks)(png_struct *, int, const uint8_t *, int);
    void (*read_info)(png_struct *, png_info *);
    uint32_t (*get_IHDR)(png_struct *, png_info *, uint32_t *, uint32_t *, int *, int *, int *, int *, int *);
    void (*set_expand)(png_struct *);
    void (*set_strip_16)(png_struct *);
    void (*set_strip_alpha)(png_struct *);
    void (*set_gray_to_rgb)(png_struct *);
    int (*set_interlace_handling)(png_struct *);
    void (*read_update_info)(png_struct *, png_info *);
    size_t (*get_rowbytes)(png_struct *, png_info *);
    void (*read_row)(png_struct *, uint8_t *, uint8_t *);
    int (*image_write_to_memory)(png_image *, void *, size_t *, int, const void *, int32_t, const void *);
} png;
static bool is_loaded;

#define SYMBOL(name) {"png_" #name, &png.name}

static void load(void) {
    const symbol symbols[] = {
        SYMBOL(create_read_struct), SYMBOL(create_info_struct), SYMBOL(destroy_read_struct), SYMBOL(get_error_ptr), SYMBOL(set_read_fn),
        SYMBOL(set_keep_unknown_chunks), SYMBOL(read_info), SYMBOL(get_IHDR), SYMBOL(set_expand), SYMBOL(set_strip_16),
        SYMBOL(set_strip_alpha), SYMBOL(set_gray_to_rgb), SYMBOL(set_interlace_handling), SYMBOL(read_update_info), SYMBOL(get_rowbytes),
        SYMBOL(read_row), SYMBOL(image_write_to_memory)};
    is_loaded = load_library("png16", 16, symbols, COUNT(symbols));
}

const char *ci_png_unusable(void) {
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, load);
    if (is_loaded) return NULL;
#ifdef __APPLE__
    return "the library libpng is not installed (Homebrew: brew install libpng)";
#else
    return "the library libpng is not installed (Debian and Ubuntu: apt-get install libpng16-16; Fedora: dnf install libpng)";
#endif
}

// The state of one decoding. libpng reports an error through a callback that must not return.
typedef struct {
    png_struct *reader;
    png_info *info;
    const uint8_t *unread;
    size_t unread_size;
    jmp_buf exit;
    ci_status status;
    char *reason;
} decoding;

static _Noreturn void stop(decoding *current, ci_status status) {
    current->status = status;
    longjmp(current->exit, 1);
}

static void on_error(png_struct *reader, const char *text) {
    decoding *current = png.get_error_ptr(reader);
    stop(current, failure(current->reason, text));
}

// Warnings concern data that changes no pixel. Without this callback, libpng prints them.
static void on_warning(png_struct *reader, const char *text) { (void)reader, (void)text; }

static void on_read(png_struct *reader, uint8_t *into, size_t size) {
    decoding *current = png.get_error_ptr(reader);
    if (size > current->unread_size) stop(current, ci_status_truncated);
    memcpy(into, current->unread, size);
    current->unread += size;
    current->unread_size -= size;
}

// Converts rows that begin with big-endian grey values of 16 bits to RGB, in place. Pillow clamps such values to 255, which turns most
// images white. So if any value exceeds 255, all are scaled, as Pillow scales colours of 16 bits.
static void convert_deep_grey(uint8_t *pixels, ci_size size) {
    uint8_t high_bytes = 0;
    for (size_t y = 0; y < size.height; y++) {
        for (size_t x = 0; x < size.width; x++) high_bytes |= pixels[3 * y * size.width + 2 * x];
    }
    for (size_t y = 0; y < size.height; y++) {
        uint8_t *row = pixels + 3 * y * size.width;
        for (size_t x = size.width; x-- > 0;) memset(row + 3 * x, row[high_bytes ? 2 * x : 2 * x + 1], 3);
    }
}

// The function that calls `setjmp` owns no state, because `longjmp` may lose changes to its variables.
__attribute__((noinline)) static void decode(decoding *current, ci_size size, uint8_t *pixels) {
    if (setjmp(current->exit)) return;
    png_struct *reader = current->reader = png.create_read_struct("1.6.0", current, on_error, on_warning);
    png_info *info = current->info = reader ? png.create_info_struct(reader) : NULL;
    if (!info) stop(current, failure(current->reason, NO_MEMORY));
    png.set_read_fn(reader, current, on_read);
    // Skips texts and colour profiles, which may be compressed and large. Pillow applies neither profiles nor gamma.
    png.set_keep_unknown_chunks(reader, PNG_HANDLE_CHUNK_NEVER, NULL, -1);
    png.read_info(reader, info);
    uint32_t width, height;
    int depth, colour_type;
    png.get_IHDR(reader, info, &width, &height, &depth, &colour_type, NULL, NULL, NULL);
    bool is_deep_grey = depth == 16 && colour_type == PNG_COLOR_TYPE_GRAY;
    if (!is_deep_grey) {
        png.set_expand(reader);
        png.set_strip_16(reader);
        png.set_strip_alpha(reader);
        png.set_gray_to_rgb(reader);
    }
    int passes = png.set_interlace_handling(reader);
    png.read_update_info(reader, info);
    if (width != size.width || height != size.height || png.get_rowbytes(reader, info) != (size_t)width * (is_deep_grey ? 2 : 3)) {
        stop(current, failure(current->reason, OTHER_SIZE));
    }
    for (int pass = 0; pass < passes; pass++) {
        for (size_t y = 0; y < height; y++) png.read_row(reader, pixels + 3 * y * size.width, NULL);
    }
    if (is_deep_grey) convert_deep_grey(pixels, size);
}

ci_status ci_png_decode(const uint8_t *file, size_t file_size, ci_size size, uint8_t *pixels, char *reason) {
    decoding current = {.unread = file, .unread_size = file_size, .status = ci_status_done, .reason = reason};
    decode(&current, size, pixels);
    png.destroy_read_struct(&current.reader, &current.info, NULL);
    return current.status;
}

size_t ci_png_encode(const uint8_t *pixels, ci_size size, uint8_t *file, size_t capacity, char *reason) {
    png_image image = {.version = PNG_IMAGE_VERSION, .width = size.width, .height = size.height, .format = PNG_FORMAT_RGB};
    size_t written = capacity;
    if (png.image_write_to_memory(&image, file, &written, false, pixels, 0, NULL)) return written;
    failure(reason, written > capacity ? "the file is larger than its buffer" : image.message);
    return 0;
}
