#include "sets.h"
#if HAS_X86_SETS
#define TABLE ck_avx2
#define TILE_ROWS 6
#define TILE_COLUMNS 16
#define CONVERTS_HALVES 1
BEGIN_TARGET("arch=x86-64-v3")
#include "bodies/kernels.h"
END_TARGET
#endif
