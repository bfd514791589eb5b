// Guarded memory, inputs and comparisons for the checks of the kernels. Scripts/kernels builds and runs them.
#pragma once
#include <math.h>
#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#include "CKernels.h"

#define COUNT(ARRAY) ((long)(sizeof(ARRAY) / sizeof *(ARRAY)))
#define FOR(INDEX, END) for (long INDEX = 0; INDEX < (END); INDEX++)
#define AT(MATRIX, ROW, COLUMN) (MATRIX).values[(ROW) * (MATRIX).stride + (COLUMN)]

// The distance from 1 to the next float.
#define ULP 0x1p-23

typedef struct {
    long rows, columns, stride;
    float *values;
} Matrix;

// Ends the last case and names the next, whose random numbers depend on that name alone. All memory of the last case is freed, and it
// fails if a guard byte has changed.
void begin_case(const char *format, ...) __attribute__((format(printf, 1, 2)));
void end_case(void);

// Counts a failure, and prints the first few with their case.
void fail(const char *format, ...) __attribute__((format(printf, 1, 2)));
long failure_count(void);

// Bytes with all bits set, which as floats are NaN. Guard bytes precede them, and an inaccessible page follows them.
void *guarded(long bytes);
void *zeroed(long bytes);

// A guarded matrix with `gap` floats of guard bytes between its rows: of NaN, or uniform in (−size, size).
Matrix blank(long rows, long columns, long gap);
Matrix uniform(long rows, long columns, long gap, float size);
Matrix copy_of(Matrix matrix);
Matrix rows_of(Matrix matrix, long first, long count);

// The numbers of a matrix as doubles, without gaps; zeros if `is_kept` is false.
double *doubles_of(Matrix matrix, bool is_kept);

uint32_t random_bits(void);
uint32_t bits_of(float x);
float float_of(uint32_t bits);

// The nearest bfloat16 of a finite number, ties to even.
float nearest_bfloat16(float x);

#define EXPECT(CONDITION) ((CONDITION) ? (void)0 : fail("%s:%d: %s is false", __FILE_NAME__, __LINE__, #CONDITION))

// NaN is near to nothing.
void expect_near(const char *name, long row, long column, double actual, double expected, double tolerance);

// Each number may differ from its reference by tolerance · (1 + |reference|).
void expect_close(const char *name, Matrix actual, const double *expected, double tolerance);

void expect_same_bits(const char *name, Matrix actual, Matrix expected);

// Adds results to the digest of this name, which must be the same for all instruction sets. All NaNs count as one.
void add_to_digest(const char *name, Matrix results);
void print_digests(void);

void check_products(void);
void check_rows(void);
void check_attention(void);
void check_recurrence(void);
void check_numbers(void);
