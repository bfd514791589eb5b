#include "sets.h"
#if HAS_X86_SETS
#define TABLE ck_avx512
#define TILE_ROWS 12
#define TILE_COLUMNS 32
#define CONVERTS_HALVES 1
BEGIN_TARGET("arch=x86-64-v4")
#include "bodies/kernels.h"
END_TARGET
#endif
