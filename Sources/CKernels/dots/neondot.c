#include "../sets.h"
#if HAS_ARM_SETS
#define TABLE ck_neondot_dots
#include "../intrinsics.h"
BEGIN_TARGET("dotprod")
#include "neon.h"
#include "../bodies/dots.h"
END_TARGET
#endif
