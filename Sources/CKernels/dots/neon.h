// The dot-product instructions of arm64, on four sums at a time. Each adds the products of the two or four numbers in a lane of `a` and
// of `b` to the lane's sum.

#define LANES 4
#define TILE_ROWS 6
#define TILE_COLUMNS 16

typedef int32_t lanes __attribute__((vector_size(4 * LANES), aligned(4)));

enum { BYTE_OFFSET = 0, BYTE_ROWS = TILE_ROWS };

static inline __attribute__((always_inline)) lanes dot_int8(lanes sums, lanes a, lanes b) {
    return (lanes)vdotq_s32((int32x4_t)sums, (int8x16_t)a, (int8x16_t)b);
}

#if HAS_BF16
// The sums are floats.
static inline __attribute__((always_inline)) lanes dot_bfloat16(lanes sums, lanes a, lanes b) {
    return (lanes)vbfdotq_f32((float32x4_t)sums, (bfloat16x8_t)a, (bfloat16x8_t)b);
}
#endif
