#include "base/crc32c.h"

#include "base/bytes.h"

#include <stdatomic.h>

constexpr unsigned CRC32C_POLYNOMIAL = 0x82f63b78u;

static uint32_t extend_bitwise(uint32_t crc, struct bytes bytes)
{
    static _Atomic uint32_t
        table[256]; /* Filled on first use; racing threads write the same values. */
    size_t i;

    if (atomic_load_explicit(&table[255], memory_order_acquire) == 0) {
        for (uint32_t n = 0; n < 256; n++) {
            uint32_t value = n;

            for (int bit = 0; bit < 8; bit++) {
                value = (value & 1) != 0 ? value >> 1 ^ CRC32C_POLYNOMIAL : value >> 1;
            }
            atomic_store_explicit(&table[n], value, memory_order_release);
        }
    }
    for (i = 0; i < bytes.size; i++) {
        crc = atomic_load_explicit(&table[(crc ^ bytes.data[i]) & 0xff], memory_order_relaxed) ^
              crc >> 8;
    }
    return crc;
}

#if defined(__x86_64__)
#include <immintrin.h>

/* The instruction for this sum is slow while another thread uses the same core; multiplying is not.
 * A vector is moved past n bytes by multiplying its halves with x^(8n + 31) and x^(8n - 33) modulo
 * the polynomial, bits reversed. Four vectors at once hide the latency. */
constexpr unsigned LANES_SIZE = 64;
#define PAST_LANES  0x9e4addf8, 0x740eef02
#define PAST_VECTOR 0x493c7d27, 0xf20c0dfe

[[gnu::target("pclmul")]]
static inline __m128i moved(__m128i vector, __m128i past, __m128i next)
{
    return _mm_xor_si128(_mm_xor_si128(_mm_clmulepi64_si128(vector, past, 0x00),
                                       _mm_clmulepi64_si128(vector, past, 0x11)),
                         next);
}

static inline __m128i vector_at(const uint8_t *at)
{
    return _mm_loadu_si128((const __m128i_u *)at);
}

/* size: a multiple of LANES_SIZE, not 0. */
[[gnu::target("sse4.2,pclmul")]]
static uint64_t extend_lanes(uint32_t crc, const uint8_t *at, size_t size)
{
    const __m128i past_lanes = _mm_set_epi64x(PAST_LANES);
    const __m128i past_vector = _mm_set_epi64x(PAST_VECTOR);
    const uint8_t *end = at + size;
    __m128i a = _mm_xor_si128(vector_at(at), _mm_cvtsi32_si128((int)crc));
    __m128i b = vector_at(at + 16), c = vector_at(at + 32), d = vector_at(at + 48);

    for (at += LANES_SIZE; at < end; at += LANES_SIZE) {
        a = moved(a, past_lanes, vector_at(at));
        b = moved(b, past_lanes, vector_at(at + 16));
        c = moved(c, past_lanes, vector_at(at + 32));
        d = moved(d, past_lanes, vector_at(at + 48));
    }
    d = moved(moved(moved(a, past_vector, b), past_vector, c), past_vector, d);
    return _mm_crc32_u64(_mm_crc32_u64(0, (uint64_t)_mm_cvtsi128_si64(d)),
                         (uint64_t)_mm_extract_epi64(d, 1));
}

/* The same with vectors of 512 bits, at twice the speed. */
#define WIDE [[gnu::target("avx512f,vpclmulqdq")]]
constexpr unsigned WIDE_SIZE = 256;
constexpr unsigned WIDE_MIN = 4096; /* Less is not worth waking the wide units. */
#define PAST_WIDE 0xb9e02b86, 0xdcb17aa4

WIDE static inline __m512i moved_wide(__m512i vector, __m512i past, __m512i next)
{
    return _mm512_xor_si512(_mm512_xor_si512(_mm512_clmulepi64_epi128(vector, past, 0x00),
                                             _mm512_clmulepi64_epi128(vector, past, 0x11)),
                            next);
}

/* size: a multiple of WIDE_SIZE, not 0. The sum of out, from 0, is that of the bytes, from crc. */
WIDE static void fold_wide(uint32_t crc, const uint8_t *at, size_t size, uint8_t out[LANES_SIZE])
{
    const __m512i past_wide = _mm512_broadcast_i32x4(_mm_set_epi64x(PAST_WIDE));
    const __m512i past_lanes = _mm512_broadcast_i32x4(_mm_set_epi64x(PAST_LANES));
    const uint8_t *end = at + size;
    __m512i a = _mm512_xor_si512(_mm512_loadu_si512(at), _mm512_maskz_set1_epi32(1, (int)crc));
    __m512i b = _mm512_loadu_si512(at + 64), c = _mm512_loadu_si512(at + 128);
    __m512i d = _mm512_loadu_si512(at + 192);

    for (at += WIDE_SIZE; at < end; at += WIDE_SIZE) {
        a = moved_wide(a, past_wide, _mm512_loadu_si512(at));
        b = moved_wide(b, past_wide, _mm512_loadu_si512(at + 64));
        c = moved_wide(c, past_wide, _mm512_loadu_si512(at + 128));
        d = moved_wide(d, past_wide, _mm512_loadu_si512(at + 192));
    }
    d = moved_wide(moved_wide(moved_wide(a, past_lanes, b), past_lanes, c), past_lanes, d);
    _mm512_storeu_si512(out, d);
}

[[gnu::target("sse4.2")]]
static uint32_t extend_sse42(uint32_t crc, struct bytes bytes)
{
    const uint8_t *at = bytes.data;
    size_t left = bytes.size;
    uint64_t sum = crc;

    if (left >= WIDE_MIN && __builtin_cpu_supports("avx512f") &&
        __builtin_cpu_supports("vpclmulqdq")) {
        uint8_t folded[LANES_SIZE];

        fold_wide(crc, at, left - left % WIDE_SIZE, folded);
        sum = extend_lanes(0, folded, sizeof folded);
        at += left - left % WIDE_SIZE;
        left %= WIDE_SIZE;
    }
    if (left >= LANES_SIZE && __builtin_cpu_supports("pclmul")) {
        sum = extend_lanes((uint32_t)sum, at, left - left % LANES_SIZE);
        at += left - left % LANES_SIZE;
        left %= LANES_SIZE;
    }
    for (; left >= 8; left -= 8, at += 8) {
        uint64_t word;

        memcpy(&word, at, sizeof word);
        sum = _mm_crc32_u64(sum, word);
    }
    crc = (uint32_t)sum;
    for (; left > 0; left--, at++) {
        crc = _mm_crc32_u8(crc, *at);
    }
    return crc;
}
#endif

uint32_t crc32c_extend(uint32_t crc, struct bytes bytes)
{
#if defined(__x86_64__)
    if (__builtin_cpu_supports("sse4.2")) {
        return ~extend_sse42(~crc, bytes);
    }
#endif
    return ~extend_bitwise(~crc, bytes);
}

uint32_t crc32c(struct bytes bytes)
{
    return crc32c_extend(0, bytes);
}
