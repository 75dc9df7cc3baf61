#include "store/catalog/name_set.h"

#include "base/bytes.h"
#include "base/hash.h"
#include "base/memory.h"
#include "base/pack.h"
#include "store/catalog/table.h"

#include <stdlib.h>

static_assert((NAMES_NEAR & (NAMES_NEAR - 1)) == 0, "capacities are powers of two");

struct bytes names_at(const struct names *names, size_t i)
{
    return (names->more != NULL ? names->more : names->near)[i];
}

/* An index follows the names in `more`: twice as many slots, each 0 or a name's position plus 1.
 * Returns the name's slot, or the free one for it. Only administrators name groups. */
static uint32_t *slot_of(const struct names *names, struct bytes name)
{
    uint32_t *slots = (uint32_t *)(void *)(names->more + names->capacity);
    size_t mask = 2 * names->capacity - 1, i = hash_bytes(0, name) & mask;

    while (slots[i] != 0 && !bytes_equal(names->more[slots[i] - 1], name)) {
        i = (i + 1) & mask;
    }
    return &slots[i];
}

static void grow(struct names *names)
{
    struct names old = *names;

    names->capacity = 4 * old.n;
    names->more = memory_zero_array(names->capacity, sizeof *names->more + 2 * sizeof(uint32_t));
    for (size_t i = 0; i < old.n; i++) {
        names->more[i] = names_at(&old, i);
        *slot_of(names, names->more[i]) = (uint32_t)i + 1;
    }
    free(old.more);
}

void names_append(struct names *names, struct bytes name)
{
    if (names->more == NULL && names->n < NAMES_NEAR) {
        names->near[names->n++] = name;
        return;
    }
    if (names->more == NULL || names->n == names->capacity) {
        grow(names);
    }
    names->more[names->n++] = name;
    *slot_of(names, name) = (uint32_t)names->n;
}

static bool has_name(const struct names *names, struct bytes name)
{
    if (names->more != NULL) {
        return *slot_of(names, name) != 0;
    }
    for (size_t i = 0; i < names->n; i++) {
        if (bytes_equal(names->near[i], name)) {
            return true;
        }
    }
    return false;
}

void names_add(struct names *names, struct bytes name)
{
    if (!has_name(names, name)) {
        names_append(names, name);
    }
}

void names_add_list(struct names *names, struct bytes list, size_t max, enum table table)
{
    bool is_first = names->n == 0;
    struct unpacker in;
    size_t n;

    unpack_start(&in, list);
    for (n = unpack_array(&in); n > 0 && unpack_status(&in) == OK; n--) {
        struct bytes name = unpack_string(&in, max);

        if (is_first) {
            names_append(names, name);
        } else {
            names_add(names, name);
        }
    }
    record_check(&in, table);
}
