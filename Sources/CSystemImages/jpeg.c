#include <setjmp.h>
#include <stdlib.h>

#include "loading.h"

// The structures of jpeglib.h, declared here so that no development package is needed. Versions 6.2 and 8 of the interface agree on all
// fields that are named here, and the library refuses a structure of the wrong size.
typedef struct common common;

typedef struct {
    void (*error_exit)(common *);
    void (*emit_message)(common *, int level);
    void (*output_message)(common *);
    void (*format_message)(common *, char *buffer);
    void *other_fields[32];
} error_manager;

typedef struct {
    void (*progress_monitor)(common *);
    long pass_counter, pass_limit;
    int completed_passes, total_passes;
} progress_manager;

struct common {
    error_manager *err;
    void *mem;
    progress_manager *progress;
    void *client_data;
    int is_decompressor, global_state;
};

typedef struct {
    common common;
    void *src;
    unsigned image_width, image_height;
    int num_components, jpeg_color_space, out_color_space;
    unsigned scale_num, scale_denom;
    double output_gamma;
    int decompression_options[12];
    unsigned output_width, output_height;
    int out_color_components, output_components, rec_outbuf_height, actual_number_of_colors;
    void *colormap;
    unsigned output_scanline;
    int input_scan_number;
    void *other_fields[64];
} decompressor;

typedef struct {
    uint8_t *next_output_byte;
    size_t free_in_buffer;
    void (*init_destination)(common *);
    int (*empty_output_buffer)(common *);
    void (*term_destination)(common *);
} destination_manager;

typedef struct {
    common common;
    destination_manager *dest;
    unsigned image_width, image_height;
    int input_components, in_color_space;
    void *other_fields[72];
} compressor;

enum { JCS_RGB = 2, JCS_CMYK = 4 };

// A version of the interface, with the sizes of its structures on 64-bit systems.
typedef struct {
    int library_version, interface_version;
    size_t decompressor_size, compressor_size;
} interface;

// Ubuntu, Homebrew and conda-forge build libjpeg-turbo with the first; Debian and Fedora with the second.
static const interface interfaces[] = {{8, 80, 656, 584}, {62, 62, 632, 520}};
_Static_assert(sizeof(decompressor) >= 656 && sizeof(compressor) >= 584, "the structures must hold those of every interface");

// Each scan of a progressive file visits all pixels, and may have only a few bytes. Encoders write about ten.
enum { MAXIMUM_SCANS = 100 };

static struct {
    error_manager *(*std_error)(error_manager *);
    void (*create_decompress)(decompressor *, int, size_t);
    void (*mem_src)(decompressor *, const uint8_t *, unsigned long);
    int (*read_header)(decompressor *, int);
    int (*start_decompress)(decompressor *);
    unsigned (*read_scanlines)(decompressor *, uint8_t **, unsigned);
    void (*create_compress)(compressor *, int, size_t);
    void (*set_defaults)(compressor *);
    void (*set_quality)(compressor *, int, int);
    void (*start_compress)(compressor *, int);
    unsigned (*write_scanlines)(compressor *, const uint8_t **, unsigned);
    void (*finish_compress)(compressor *);
    void (*destroy)(common *);
} jpeg;
static const interface *loaded;

static void load(void) {
    const symbol symbols[] = {
        {"jpeg_std_error", &jpeg.std_error},
        {"jpeg_CreateDecompress", &jpeg.create_decompress},
        {"jpeg_mem_src", &jpeg.mem_src},
        {"jpeg_read_header", &jpeg.read_header},
        {"jpeg_start_decompress", &jpeg.start_decompress},
        {"jpeg_read_scanlines", &jpeg.read_scanlines},
        {"jpeg_CreateCompress", &jpeg.create_compress},
        {"jpeg_set_defaults", &jpeg.set_defaults},
        {"jpeg_set_quality", &jpeg.set_quality},
        {"jpeg_start_compress", &jpeg.start_compress},
        {"jpeg_write_scanlines", &jpeg.write_scanlines},
        {"jpeg_finish_compress", &jpeg.finish_compress},
        {"jpeg_destroy", &jpeg.destroy}};
    for (size_t i = 0; i < COUNT(interfaces) && !loaded; i++) {
        if (load_library("jpeg", interfaces[i].library_version, symbols, COUNT(symbols))) loaded = &interfaces[i];
    }
}

const char *ci_jpeg_unusable(void) {
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, load);
    if (loaded) return NULL;
#ifdef __APPLE__
    return "the library libjpeg-turbo is not installed (Homebrew: brew install jpeg-turbo)";
#else
    return "the library libjpeg-turbo is not installed (Debian: apt-get install libjpeg62-turbo; Ubuntu: apt-get install libjpeg-turbo8; "
           "Fedora: dnf install libjpeg-turbo)";
#endif
}

// The state of one call. libjpeg reports an error through a callback that must not return.
typedef struct {
    error_manager errors;
    jmp_buf exit;
    ci_status status;
    char *reason;
} call;

static _Noreturn void stop(common *codec, ci_status status) {
    call *current = codec->client_data;
    current->status = status;
    longjmp(current->exit, 1);
}

static char *reason_of(common *codec) { return ((call *)codec->client_data)->reason; }

static void on_error(common *codec) {
    codec->err->format_message(codec, reason_of(codec));
    stop(codec, ci_status_failed);
}

// libjpeg only warns if it invents pixels, and cameras cause other warnings that are harmless. The codes of messages differ between
// versions, but their texts do not.
static void on_message(common *codec, int level) {
    if (level >= 0) return;
    char *text = reason_of(codec);
    codec->err->format_message(codec, text);
    if (strstr(text, "Premature end of JPEG file")) stop(codec, ci_status_truncated);
    if (strstr(text, "Corrupt JPEG data") && !strstr(text, "extraneous bytes")) stop(codec, ci_status_failed);
}

static void on_progress(common *codec) {
    if (((decompressor *)codec)->input_scan_number <= MAXIMUM_SCANS) return;
    snprintf(reason_of(codec), CI_REASON_SIZE, "it has more than %d scans", MAXIMUM_SCANS);
    stop(codec, ci_status_failed);
}

static void begin(call *current, common *codec) {
    codec->err = jpeg.std_error(&current->errors);
    codec->client_data = current;
    current->errors.error_exit = on_error;
    current->errors.emit_message = on_message;
}

// Files hold CMYK inverted, as Adobe's programs write it: 255 means no ink.
static void convert_cmyk(const uint8_t *cmyk, uint32_t width, uint8_t *rgb) {
    for (size_t x = 0; x < width; x++) {
        const uint8_t *inks = cmyk + 4 * x;
        for (size_t channel = 0; channel < 3; channel++) rgb[3 * x + channel] = (uint8_t)((inks[channel] * inks[3] + 127) / 255);
    }
}

// The functions that call `setjmp` own no state, because `longjmp` may lose changes to their variables.
__attribute__((noinline)) static void decompress(
    call *current, decompressor *codec, const uint8_t *file, size_t file_size, ci_size size, uint8_t *pixels, uint8_t *cmyk_row) {
    if (setjmp(current->exit)) return;
    progress_manager progress = {.progress_monitor = on_progress};
    jpeg.create_decompress(codec, loaded->interface_version, loaded->decompressor_size);
    codec->common.progress = &progress;
    jpeg.mem_src(codec, file, file_size);
    jpeg.read_header(codec, true);
    if (codec->image_width != size.width || codec->image_height != size.height) {
        stop(&codec->common, failure(current->reason, OTHER_SIZE));
    }
    bool is_cmyk = codec->num_components == 4;
    codec->out_color_space = is_cmyk ? JCS_CMYK : JCS_RGB;
    jpeg.start_decompress(codec);
    for (size_t y = 0; y < size.height; y++) {
        uint8_t *row = pixels + 3 * y * size.width;
        if (jpeg.read_scanlines(codec, is_cmyk ? &cmyk_row : &row, 1) != 1) stop(&codec->common, ci_status_truncated);
        if (is_cmyk) convert_cmyk(cmyk_row, size.width, row);
    }
}

ci_status ci_jpeg_decode(const uint8_t *file, size_t file_size, ci_size size, uint8_t *pixels, char *reason) {
    uint8_t *cmyk_row = calloc(size.width, 4);
    if (!cmyk_row) return failure(reason, NO_MEMORY);
    call current = {.status = ci_status_done, .reason = reason};
    decompressor codec = {0};
    begin(&current, &codec.common);
    decompress(&current, &codec, file, file_size, size, pixels, cmyk_row);
    jpeg.destroy(&codec.common);
    free(cmyk_row);
    return current.status;
}

static void do_nothing(common *codec) { (void)codec; }

static int on_full_buffer(common *codec) { stop(codec, failure(reason_of(codec), "the file is larger than its buffer")); }

__attribute__((noinline)) static void compress(
    call *current, compressor *codec, const uint8_t *pixels, ci_size size, int quality, destination_manager *destination) {
    if (setjmp(current->exit)) return;
    jpeg.create_compress(codec, loaded->interface_version, loaded->compressor_size);
    codec->dest = destination;
    codec->image_width = size.width;
    codec->image_height = size.height;
    codec->input_components = 3;
    codec->in_color_space = JCS_RGB;
    jpeg.set_defaults(codec);
    jpeg.set_quality(codec, quality, true);
    jpeg.start_compress(codec, true);
    for (size_t y = 0; y < size.height; y++) {
        const uint8_t *row = pixels + 3 * y * size.width;
        jpeg.write_scanlines(codec, &row, 1);
    }
    jpeg.finish_compress(codec);
}

size_t ci_jpeg_encode(const uint8_t *pixels, ci_size size, int quality, uint8_t *file, size_t capacity, char *reason) {
    call current = {.status = ci_status_done, .reason = reason};
    compressor codec = {0};
    destination_manager destination = {file, capacity, do_nothing, on_full_buffer, do_nothing};
    begin(&current, &codec.common);
    compress(&current, &codec, pixels, size, quality, &destination);
    jpeg.destroy(&codec.common);
    return current.status == ci_status_done ? capacity - destination.free_in_buffer : 0;
}
