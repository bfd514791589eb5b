#include "../sets.h"
#if HAS_X86_SETS
#define TABLE ck_avx512_dots
#define LANES 16
#include "../intrinsics.h"
BEGIN_TARGET("arch=x86-64-v4")
#include "x86.h"
#include "../bodies/dots.h"
END_TARGET
#endif
