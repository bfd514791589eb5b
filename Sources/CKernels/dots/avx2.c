#include "../sets.h"
#if HAS_X86_SETS
#define TABLE ck_avx2_dots
#define LANES 8
#include "../intrinsics.h"
BEGIN_TARGET("arch=x86-64-v3")
#include "x86.h"
#include "../bodies/dots.h"
END_TARGET
#endif
