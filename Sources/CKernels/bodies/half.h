// Conversions between fp32 and fp16, in which keys and values are held at the fastest precision. All instruction sets give the same bits.

INLINE v16 within_half(v16 x) {
    const v16 limit = v16_splat(65504);
    return v16_select(x > limit, limit, v16_select(x < -limit, -limit, x));
}

#if CONVERTS_HALVES || defined(__aarch64__)
typedef _Float16 half16 __attribute__((vector_size(32)));

INLINE h16 narrowed(v16 x) { return (h16)__builtin_convertvector(within_half(x), half16); }
INLINE v16 widened(h16 x) { return __builtin_convertvector((half16)x, v16); }
#else
// Without conversion instructions the compiler would call a run-time library that older systems lack. A subnormal fp16 number is a
// multiple of 2^-24, which is the last place of 0.5.
INLINE h16 narrowed(v16 x) {
    u16 bits = (u16)within_half(x), size = bits & 0x7fffffff;
    u16 subnormal = (u16)((v16)size + 0.5f) - 0x3f000000, normal = (size - (112u << 23) + 0xfff + (size >> 13 & 1)) >> 13;
    v16 finite = v16_select((v16)size < 0x1p-14f, (v16)subnormal, (v16)normal);
    return __builtin_convertvector((u16)v16_select(x != x, (v16)(0x7e00 + (u16){0}), finite) | (bits >> 16 & 0x8000), h16);
}

INLINE v16 widened(h16 x) {
    u16 bits = __builtin_convertvector(x, u16), size = bits & 0x7fff;
    v16 subnormal = (v16)(size + 0x3f000000) - 0.5f, normal = (v16)((size << 13) + (112u << 23));
    v16 value = v16_select(size >= 0x7c00, (v16)(size << 13 | 0x7f800000), v16_select(size < 0x400, subnormal, normal));
    return (v16)((u16)value | (bits & 0x8000) << 16);
}
#endif

static void kernel_narrow(long n, const float *x, uint16_t *y, long y_step) {
    for (long i = 0; i < n; i += 16) {
        long count = n - i < 16 ? n - i : 16;
        uint16_t halves[16];
        *(h16 *)halves = narrowed(v16_load_some(x + i, count, 0));
        if (y_step == 1 && count == 16) memcpy(y + i, halves, sizeof halves);
        else for (long j = 0; j < count; j++) y[(i + j) * y_step] = halves[j];
    }
}

static void kernel_widen(long n, const uint16_t *x, float *y) {
    long i = 0;
    for (; i + 16 <= n; i += 16) {
        // A cache is read from memory, and the processor's own prefetcher stops at the end of each page.
        __builtin_prefetch(x + i + 1024);
        v16_store(y + i, widened(*(const h16 *)(x + i)));
    }
    if (i == n) return;
    h16 rest = {0};
    memcpy(&rest, x + i, (size_t)(n - i) * sizeof *x);
    v16_store_part(y + i, widened(rest), n - i);
}

static void kernel_round_to_half(long n, const float *x, float *y) {
    for (long i = 0; i < n; i += 16) {
        long count = n - i < 16 ? n - i : 16;
        v16_store_some(y + i, widened(narrowed(v16_load_some(x + i, count, 0))), count);
    }
}
