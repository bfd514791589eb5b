#include "../sets.h"
#if HAS_ARM_SETS
#define TABLE ck_neonbf16_dots
#define HAS_BF16 1
#include "../intrinsics.h"
BEGIN_TARGET("dotprod,bf16")
#include "neon.h"
#include "../bodies/dots.h"
END_TARGET
#endif
