#include "node/serve/buffer_limits.h"

#include "base/assert.h"

constexpr uint64_t MIB = 1024 * 1024;

/* With the lower bounds, one account's share has room for the largest manifest or response. */
constexpr uint64_t BODIES_MIN = 32 * MIB;
constexpr uint64_t BODIES_MAX = 128 * MIB; /* For each worker. */
constexpr uint64_t ANSWERS_MIN = 10 * MIB;
constexpr uint64_t ANSWERS_MAX = 256 * MIB;
constexpr uint64_t SHARES_MAX = 2048 * MIB; /* base/shares.h counts in 32 bits. */

static uint64_t smaller(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static size_t within(uint64_t value, uint64_t least, uint64_t most)
{
    return (size_t)(value < least ? least : smaller(value, most));
}

struct buffer_limits buffer_limits_of(uint64_t memory, unsigned n_workers)
{
    const uint64_t part = memory / 16;

    PRE(n_workers > 0);
    return (struct buffer_limits){
        .bodies = within(part, BODIES_MIN, smaller(n_workers * BODIES_MAX, SHARES_MAX)),
        .answers = within(part / n_workers, ANSWERS_MIN, ANSWERS_MAX),
    };
}
