#include "loading.h"

static struct {
    int (*get_info)(const uint8_t *, size_t, int *, int *);
    uint8_t *(*decode_rgb_into)(const uint8_t *, size_t, uint8_t *, size_t, int);
} webp;
static bool is_loaded;

static void load(void) {
    const symbol symbols[] = {{"WebPGetInfo", &webp.get_info}, {"WebPDecodeRGBInto", &webp.decode_rgb_into}};
    // Debian 11 and Ubuntu 20.04 have version 6, with the same two functions.
    is_loaded = load_library("webp", 7, symbols, COUNT(symbols)) || load_library("webp", 6, symbols, COUNT(symbols));
}

const char *ci_webp_unusable(void) {
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, load);
    if (is_loaded) return NULL;
#ifdef __APPLE__
    return "the library libwebp is not installed (Homebrew: brew install webp)";
#else
    return "the library libwebp is not installed (Debian and Ubuntu: apt-get install libwebp7; Fedora: dnf install libwebp)";
#endif
}

ci_status ci_webp_decode(const uint8_t *file, size_t file_size, ci_size size, uint8_t *pixels, char *reason) {
    int width, height;
    if (!webp.get_info(file, file_size, &width, &height)) return failure(reason, "its header is invalid");
    if ((uint32_t)width != size.width || (uint32_t)height != size.height) return failure(reason, OTHER_SIZE);
    size_t capacity = 3 * (size_t)size.width * size.height;
    if (!webp.decode_rgb_into(file, file_size, pixels, capacity, 3 * width)) return failure(reason, "its image data is invalid");
    return ci_status_done;
}
