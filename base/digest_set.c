#include "base/digest_set.h"

#include "base/memory.h"
#include "base/random.h"

#include <stdlib.h>
#include <string.h>

constexpr int SLOT_SIZE = 32; /* A whole SHA-256, or half of a SHA-512, which is also unique. */

static const uint8_t empty[SLOT_SIZE];

/* The slot that has the digest, or would take it. */
static size_t find(const struct digest_set *set, const uint8_t *raw)
{
    uint64_t words[2];
    size_t at;

    memcpy(words, raw, sizeof words);
    /* The random seed prevents crafted digests from all colliding. */
    at = (size_t)(((words[0] ^ set->seed) * (words[1] | 1)) >> 16) & (set->capacity - 1);
    while (memcmp(set->slots[at], empty, SLOT_SIZE) != 0 &&
           memcmp(set->slots[at], raw, SLOT_SIZE) != 0) {
        at = (at + 1) & (set->capacity - 1);
    }
    return at;
}

static void grow(struct digest_set *set)
{
    struct digest_set larger = {
        .capacity = set->capacity == 0 ? 64 : set->capacity * 2, .n = set->n, .seed = set->seed};

    if (set->capacity == 0) {
        random_bytes(&larger.seed, sizeof larger.seed);
    }
    larger.slots = memory_zero_array(larger.capacity, SLOT_SIZE);
    for (size_t i = 0; i < set->capacity; i++) {
        if (memcmp(set->slots[i], empty, SLOT_SIZE) != 0) {
            memcpy(larger.slots[find(&larger, set->slots[i])], set->slots[i], SLOT_SIZE);
        }
    }
    free(set->slots);
    *set = larger;
}

bool digest_set_add(struct digest_set *set, const struct digest *digest)
{
    size_t at;

    if (set->n * 3 >= set->capacity * 2) {
        grow(set);
    }
    at = find(set, digest->raw);
    if (memcmp(set->slots[at], empty, SLOT_SIZE) != 0) {
        return false;
    }
    memcpy(set->slots[at], digest->raw, SLOT_SIZE);
    set->n++;
    return true;
}

bool digest_set_has(const struct digest_set *set, const struct digest *digest)
{
    /* A digest of zeros, which anybody can write into a tag or an index, equals an empty slot. */
    return set->capacity > 0 && memcmp(digest->raw, empty, SLOT_SIZE) != 0 &&
           memcmp(set->slots[find(set, digest->raw)], digest->raw, SLOT_SIZE) == 0;
}

void digest_set_release(struct digest_set *set)
{
    free(set->slots);
    *set = (struct digest_set){.n = 0};
}
