#include "check.h"

#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

enum { GUARD_BYTES = 256, MOST_BLOCKS = 512, MOST_PRINTED = 20 };

typedef struct {
    unsigned char *mapping, *start;
    long mapped;
    // Without rows if the block is no matrix.
    Matrix matrix;
} Block;

static Block blocks[MOST_BLOCKS];
static long block_count, failures, failures_before_case, failed_cases;
static char case_name[200];
static uint64_t random_state;

static uint64_t hashed(uint64_t hash, uint32_t word) { return (hash ^ word) * 0x100000001b3; }

// MARK: Cases

void fail(const char *format, ...) {
    if (failures++ > failures_before_case || failed_cases++ >= MOST_PRINTED) return;
    va_list arguments;
    va_start(arguments, format);
    printf("FAILED %s: ", case_name);
    vprintf(format, arguments);
    printf("\n");
    fflush(stdout);
    va_end(arguments);
}

long failure_count(void) { return failures; }

static void report_signal(int number) {
    printf("FAILED %s: %s\n", case_name, number == SIGILL ? "an instruction that this processor lacks" : "an access outside of its arrays");
    fflush(stdout);
    _exit(1);
}

static bool is_untouched(const void *start, long bytes) {
    FOR(i, bytes) if (((const unsigned char *)start)[i] != 0xff) return false;
    return true;
}

void end_case(void) {
    FOR(b, block_count) {
        Matrix matrix = blocks[b].matrix;
        if (!is_untouched(blocks[b].start - GUARD_BYTES, GUARD_BYTES)) fail("a write before array %ld", b);
        FOR(r, matrix.rows - 1)
            if (!is_untouched(&AT(matrix, r, matrix.columns), 4 * (matrix.stride - matrix.columns)))
                fail("a write after row %ld of array %ld", r, b);
        munmap(blocks[b].mapping, (size_t)blocks[b].mapped);
    }
    block_count = 0;
    failures_before_case = failures;
}

void begin_case(const char *format, ...) {
    end_case();
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(case_name, sizeof case_name, format, arguments);
    va_end(arguments);
    random_state = 1;
    for (const char *letter = case_name; *letter; letter++) random_state = hashed(random_state, (unsigned char)*letter);
    signal(SIGSEGV, report_signal), signal(SIGBUS, report_signal), signal(SIGILL, report_signal);
}

// MARK: Memory and inputs

void *guarded(long bytes) {
    long page = sysconf(_SC_PAGESIZE), usable = (bytes + GUARD_BYTES + page - 1) / page * page;
    unsigned char *mapping = mmap(0, (size_t)(usable + page), PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (block_count == MOST_BLOCKS || mapping == MAP_FAILED || mprotect(mapping + usable, (size_t)page, PROT_NONE) != 0) {
        printf("FAILED %s: no memory for array %ld of %ld bytes\n", case_name, block_count, bytes);
        exit(1);
    }
    unsigned char *start = mapping + usable - bytes;
    memset(start - GUARD_BYTES, 0xff, (size_t)(bytes + GUARD_BYTES));
    blocks[block_count++] = (Block){mapping, start, usable + page, {0}};
    return start;
}

void *zeroed(long bytes) { return memset(guarded(bytes), 0, (size_t)bytes); }

Matrix blank(long rows, long columns, long gap) {
    Matrix matrix = {rows, columns, columns + gap, guarded(rows ? 4 * (rows * (columns + gap) - gap) : 0)};
    return blocks[block_count - 1].matrix = matrix;
}

uint32_t random_bits(void) {
    random_state = random_state * 6364136223846793005u + 1442695040888963407u;
    return (uint32_t)(random_state >> 32);
}

Matrix uniform(long rows, long columns, long gap, float size) {
    Matrix matrix = blank(rows, columns, gap);
    FOR(r, rows) FOR(c, columns) AT(matrix, r, c) = (float)((int32_t)random_bits() >> 8) * 0x1p-23f * size;
    return matrix;
}

Matrix copy_of(Matrix matrix) {
    Matrix copy = blank(matrix.rows, matrix.columns, matrix.stride - matrix.columns);
    FOR(r, matrix.rows) memcpy(&AT(copy, r, 0), &AT(matrix, r, 0), (size_t)matrix.columns * sizeof(float));
    return copy;
}

Matrix rows_of(Matrix matrix, long first, long count) { return (Matrix){count, matrix.columns, matrix.stride, &AT(matrix, first, 0)}; }

double *doubles_of(Matrix matrix, bool is_kept) {
    double *numbers = zeroed(8 * matrix.rows * matrix.columns);
    if (is_kept) FOR(r, matrix.rows) FOR(c, matrix.columns) numbers[r * matrix.columns + c] = AT(matrix, r, c);
    return numbers;
}

uint32_t bits_of(float x) {
    uint32_t bits;
    memcpy(&bits, &x, sizeof bits);
    return bits;
}

float float_of(uint32_t bits) {
    float x;
    memcpy(&x, &bits, sizeof x);
    return x;
}

float nearest_bfloat16(float x) {
    int exponent;
    double fraction = frexp(x, &exponent);
    return (float)ldexp(rint(256 * fraction), exponent - 8);
}

// MARK: Comparisons

void expect_near(const char *name, long row, long column, double actual, double expected, double tolerance) {
    if (actual == expected || fabs(actual - expected) <= tolerance) return;
    fail("%s[%ld][%ld] is %.9g, not %.9g ± %.2g", name, row, column, actual, expected, tolerance);
}

void expect_close(const char *name, Matrix actual, const double *expected, double tolerance) {
    FOR(r, actual.rows) FOR(c, actual.columns) {
        double reference = expected[r * actual.columns + c];
        expect_near(name, r, c, AT(actual, r, c), reference, tolerance * (1 + fabs(reference)));
    }
}

void expect_same_bits(const char *name, Matrix actual, Matrix expected) {
    FOR(r, expected.rows) FOR(c, expected.columns)
        if (bits_of(AT(actual, r, c)) != bits_of(AT(expected, r, c)))
            fail("%s: [%ld][%ld] is %a, not %a", name, r, c, AT(actual, r, c), AT(expected, r, c));
}

static struct {
    const char *name;
    uint64_t hash;
} digests[16];

void add_to_digest(const char *name, Matrix results) {
    long d = 0;
    while (digests[d].name && strcmp(digests[d].name, name)) d++;
    digests[d].name = name;
    FOR(r, results.rows) FOR(c, results.columns)
        digests[d].hash = hashed(digests[d].hash, isnan(AT(results, r, c)) ? 1 : bits_of(AT(results, r, c)));
}

void print_digests(void) {
    for (long d = 0; digests[d].name; d++) printf("digest %s %016llx\n", digests[d].name, (unsigned long long)digests[d].hash);
}
