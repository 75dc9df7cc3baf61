/* A slot's value says who may touch its name. While it is 0, the adding thread may write the name;
 * while it is not, the taking thread may read it. Only the first raises the value, and only the
 * second lowers it. The first STATISTIC_N slots are those of empty subjects. */

#include "node/core/traffic/tally.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/hash.h"
#include "base/memory.h"
#include "base/random.h"
#include "store/catalog/statistics/statistics.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

constexpr unsigned PROBES = 32;

struct slot_name {
    uint8_t statistic, size;
    uint8_t text[STATISTIC_SUBJECT_MAX];
};

struct tally {
    _Atomic uint64_t values[TALLY_SLOTS]; /* Apart, so that looking for work touches no names. */
    struct slot_name names[TALLY_SLOTS];
    uint64_t seed;
    size_t next; /* Where taking goes on, so that busy slots do not starve the others. */
};

struct tally *tally_open(void)
{
    struct tally *tally = memory_zero(sizeof *tally);

    tally->seed = random_u64();
    return tally;
}

void tally_close(struct tally *tally)
{
    free(tally);
}

static bool slot_add(struct tally *tally, size_t slot, const struct figure *figure)
{
    struct slot_name *name = &tally->names[slot];

    if (atomic_load(&tally->values[slot]) == 0) {
        name->statistic = (uint8_t)figure->statistic;
        name->size = (uint8_t)figure->subject.size;
        if (name->size > 0) {
            memcpy(name->text, figure->subject.data, name->size);
        }
    } else if (name->statistic != figure->statistic ||
               !bytes_equal(bytes_of(name->text, name->size), figure->subject)) {
        return false;
    }
    atomic_fetch_add(&tally->values[slot], figure->value);
    return true;
}

bool tally_add(struct tally *tally, const struct figure *figure)
{
    uint64_t hash;

    PRE(figure->subject.size <= STATISTIC_SUBJECT_MAX);
    if (figure->subject.size == 0) {
        return slot_add(tally, figure->statistic, figure);
    }
    hash = hash_bytes(tally->seed, figure->subject);
    for (unsigned i = 0; i < PROBES; i++) {
        if (slot_add(tally, STATISTIC_N + (hash + i) % (TALLY_SLOTS - STATISTIC_N), figure)) {
            return true;
        }
    }
    return false;
}

size_t tally_take(struct tally *tally, struct tally_sum *out, size_t max)
{
    size_t n = 0;

    for (size_t i = 0; i < TALLY_SLOTS && n < max; i++) {
        size_t slot = tally->next++ % TALLY_SLOTS;
        const struct slot_name *name = &tally->names[slot];

        if (atomic_load(&tally->values[slot]) > 0) {
            struct tally_sum *sum = &out[n++];

            memcpy(sum->text, name->text, name->size);
            sum->figure.statistic = (enum statistic)name->statistic;
            sum->figure.subject = bytes_of(sum->text, name->size);
            sum->figure.value = atomic_exchange(&tally->values[slot], 0); /* Must be last. */
        }
    }
    return n;
}

size_t tally_size(const struct tally *tally)
{
    size_t n = 0;

    for (size_t slot = 0; slot < TALLY_SLOTS; slot++) {
        n += atomic_load(&tally->values[slot]) > 0;
    }
    return n;
}
