// SHA-256 (FIPS 180-4), by the processor's own instructions if it has them.
#pragma once
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

// The state of an unfinished digest.
typedef struct {
    uint32_t state[8];
    uint64_t length;   // bytes taken so far
    uint8_t rest[64];  // those of an unfinished block: the first length % 64
} cd_sha256;

void cd_sha256_begin(cd_sha256 *hash);
void cd_sha256_add(cd_sha256 *hash, const void *bytes, size_t count);
// Writes the 32 bytes of the digest; the hash has to begin anew after it.
void cd_sha256_end(cd_sha256 *hash, uint8_t *digest);

// 1 if the processor has instructions for it.
int cd_sha256_is_native(void);
// For tests: whether the portable code is used all the same. Not for concurrent use.
void cd_sha256_use_portable(int portable);

#ifdef __cplusplus
}
#endif
