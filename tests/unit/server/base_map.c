/* The hash map, against an array, and its hash function. */

#include "base/assert.h"
#include "base/bytes.h"
#include "base/hash.h"
#include "base/map.h"
#include "tests/lib/test.h"

constexpr unsigned ENTRIES = 500;

struct entry {
    struct map_link link;
    unsigned key;
    bool is_in;
};

static uint64_t hash_of(const struct map *map, unsigned key)
{
    return map_hash(map, bytes_of(&key, sizeof key), BYTES_NONE);
}

static unsigned count_in_map(const struct map *map, unsigned key)
{
    unsigned n = 0;

    MAP_FOR_EACH (link, map, hash_of(map, key)) {
        const struct entry *entry = container_of(link, struct entry, link);

        assert_true(entry->is_in && entry->key == key);
        n++;
    }
    return n;
}

/* Few buckets and fewer keys than entries: chains are long, and keys occur several times. */
static void test_map__finds_what_was_added_and_not_removed(void **)
{
    static struct entry entries[ENTRIES];
    struct map map;

    map_init(&map, 8);
    for (unsigned step = 0; step < 20000; step++) {
        struct entry *entry = &entries[hash_bytes(step, BYTES_NONE) % ENTRIES];
        unsigned expected = 0;

        if (entry->is_in) {
            map_remove(&entry->link);
        } else {
            entry->key = step % 101;
            map_add(&map, &entry->link, hash_of(&map, entry->key));
        }
        entry->is_in = !entry->is_in;
        for (unsigned i = 0; i < ENTRIES; i++) {
            expected += entries[i].is_in && entries[i].key == entry->key;
        }
        assert_int_equal(count_in_map(&map, entry->key), expected);
    }
    for (unsigned i = 0; i < ENTRIES; i++) {
        if (entries[i].is_in) {
            map_remove(&entries[i].link);
        }
    }
    map_release(&map);
}

static void test_map__hashes_depend_on_the_map_and_on_where_parts_end(void **)
{
    struct map one, other;

    map_init(&one, 1);
    map_init(&other, 1);
    assert_true(hash_of(&one, 7) != hash_of(&other, 7));
    assert_true(map_hash(&one, BYTES_LITERAL("ab"), BYTES_LITERAL("c")) !=
                map_hash(&one, BYTES_LITERAL("a"), BYTES_LITERAL("bc")));
    map_release(&one);
    map_release(&other);
}

/* The values are Python's: PYTHONHASHSEED=0 python3 -c 'print(hash(b"abc"))'. */
static void test_hash__is_siphash_1_3(void **)
{
    assert_int_equal(hash_bytes(0, BYTES_LITERAL("abc")), 0xc03bc3a0042630f2u);
    assert_int_equal(hash_bytes(0, BYTES_LITERAL("library/nginx:1.27.0")), 0x9a232d7ffae339eu);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_map__finds_what_was_added_and_not_removed),
        cmocka_unit_test(test_map__hashes_depend_on_the_map_and_on_where_parts_end),
        cmocka_unit_test(test_hash__is_siphash_1_3),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
