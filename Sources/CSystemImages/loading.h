// What the wrappers of the three libraries share.
#pragma once
#include <dlfcn.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>

#include "system_images.h"

#define COUNT(array) (sizeof(array) / sizeof *(array))

static const char *const OTHER_SIZE = "its headers state different sizes";
static const char *const NO_MEMORY = "memory ran out";

// A function of a library, and the pointer that receives its address.
typedef struct {
    const char *name;
    void *pointer;
} symbol;

// Opens the library lib`name` with a major version, and finds all symbols. Returns false if the library or a symbol is missing.
static inline bool load_library(const char *name, int version, const symbol *symbols, size_t count) {
    char path[128];
    void *library = NULL;
#ifdef __APPLE__
    // The folders of Homebrew and MacPorts; the system has no public copy.
    static const char *const folders[] = {"", "/opt/homebrew/lib/", "/usr/local/lib/", "/opt/local/lib/"};
    for (size_t i = 0; i < COUNT(folders) && !library; i++) {
        snprintf(path, sizeof path, "%slib%s.%d.dylib", folders[i], name, version);
        library = dlopen(path, RTLD_NOW | RTLD_LOCAL);
    }
#else
    snprintf(path, sizeof path, "lib%s.so.%d", name, version);
    library = dlopen(path, RTLD_NOW | RTLD_LOCAL);
#endif
    for (size_t i = 0; library && i < count; i++) {
        void *address = dlsym(library, symbols[i].name);
        if (!address) return false;
        memcpy(symbols[i].pointer, &address, sizeof address);
    }
    return library != NULL;
}

static inline ci_status failure(char *reason, const char *text) {
    snprintf(reason, CI_REASON_SIZE, "%s", text);
    return ci_status_failed;
}
