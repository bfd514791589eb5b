// The intrinsics of the processor that is compiled for, or SIMDe's in their place.
#pragma once

#if defined(CK_EMULATED)
#include <simde/x86/avx512.h>
#define X86(NAME) simde##NAME
#elif defined(__x86_64__)
#include <immintrin.h>
#define X86(NAME) NAME
#elif defined(__aarch64__)
#include <arm_neon.h>
#endif
