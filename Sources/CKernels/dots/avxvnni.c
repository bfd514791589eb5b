#include "../sets.h"
#if HAS_X86_SETS
#define TABLE ck_avxvnni_dots
#define LANES 8
#define HAS_VNNI 1
#include "../intrinsics.h"
BEGIN_TARGET("arch=x86-64-v3,avxvnni")
#include "x86.h"
#include "../bodies/dots.h"
END_TARGET
#endif
