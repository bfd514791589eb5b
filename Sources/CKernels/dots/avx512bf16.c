#include "../sets.h"
#if HAS_X86_SETS
#define TABLE ck_avx512bf16_dots
#define LANES 16
#define HAS_VNNI 1
#define HAS_BF16 1
#include "../intrinsics.h"
BEGIN_TARGET("arch=x86-64-v4,avx512vnni,avx512bf16")
#include "x86.h"
#include "../bodies/dots.h"
END_TARGET
#endif
