/* Random commands among which repositories become caches and get other names: two nodes agree, and
 * all that is counted is what is there. */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "store/catalog/cached/cache_commands.h"
#include "store/catalog/cached/evictions.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/caches.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/pulls.h"
#include "store/catalog/content/quota.h"
#include "store/catalog/content/renames.h"
#include "store/catalog/keys.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"
#include "tests/lib/catalog_fixture.h"
#include "tests/lib/catalog_fuzz.h"

constexpr unsigned STEPS = 3000;

static void add_eviction(struct fuzz *fuzz, struct catalog_fixture *fixture,
                         const struct command_id *id, struct buffer *out)
{
    const struct eviction_goal goal = {.bytes = fuzz_number(fuzz, 20), .now_ms = fixture->time_ms};
    struct eviction images[3];
    struct catalog_txn txn;
    size_t n;

    catalog_read(fixture->catalog, &txn);
    n = catalog_evictions(&txn, BYTES_NONE, &goal, images, 3);
    catalog_read_end(&txn);
    command_remote_evict(out, id, text_of("node/1"), images, n);
}

static void add_step(struct fuzz *fuzz, struct catalog_fixture *fixture, struct buffer *out)
{
    const struct content_name name = {fuzz_repository(fuzz), fuzz_digest(fuzz)};
    struct bytes glob = text_of(fuzz_number(fuzz, 2) == 0 ? "dev/*" : "dev/a/**");
    const struct command_id id = fixture_id(fixture);

    switch (fuzz_number(fuzz, 60)) {
    case 0:
        command_cache_put(out, &id, text_of("ann"), glob, 20 + fuzz_number(fuzz, 100));
        return;
    case 1:
        command_cache_delete(out, &id, text_of("ann"), glob);
        return;
    case 2:
    case 3:
    case 4:
        command_repository_rename(out, &id, text_of("ann"), name.repository, fuzz_repository(fuzz),
                                  fuzz_number(fuzz, 2) * 5000, NULL);
        return;
    case 5:
        command_alias_delete(out, &id, text_of("ann"), name.repository);
        return;
    case 6:
        command_remote_used(out, &id, text_of("node/1"), fixture->time_ms, &name, 1);
        return;
    case 7:
        add_eviction(fuzz, fixture, &id, out);
        return;
    default:
        fuzz_next(fuzz, out);
        return;
    }
}

/* --- counting ------------------------------------------------------------------------------- */

/* The size of the content in a table of repositories and digests. */
static uint64_t bytes_in(struct catalog_txn *txn, enum table table)
{
    struct blob_record blob;
    struct digest digest;
    uint64_t bytes = 0;

    TABLE_FOR_EACH (row, txn, table) {
        assert_true(key_take_name(&row.key).size > 0);
        key_take_digest(&row.key, &digest);
        assert_int_equal(catalog_blob(txn, &digest, &blob), OK);
        bytes += blob.size;
    }
    return bytes;
}

static void check_counts(struct catalog_fixture *fixture)
{
    struct catalog_txn txn;
    uint64_t uses = 0, users, bytes = 0, tags = 0;
    struct bytes repository, value;
    struct usage usage;

    catalog_read(fixture->catalog, &txn);
    users = table_count(&txn, TABLE_LINKS);
    TABLE_FOR_EACH (row, &txn, TABLE_REPOSITORY_MANIFESTS) {
        users += table_get(&txn, TABLE_LINKS, row.key, &value) != OK;
    }
    TABLE_FOR_EACH (row, &txn, TABLE_USES) {
        uses += number_read(TABLE_USES, row.value);
    }
    REPOSITORY_FOR_EACH (repository, &txn, BYTES_NONE) {
        catalog_usage(&txn, repository, &usage);
        bytes += usage.bytes;
        tags += usage.tags;
    }
    assert_int_equal(bytes,
                     bytes_in(&txn, TABLE_LINKS) + bytes_in(&txn, TABLE_REPOSITORY_MANIFESTS));
    assert_int_equal(tags, table_count(&txn, TABLE_TAGS));
    assert_int_equal(uses, table_count(&txn, TABLE_LINKS) +
                               table_count(&txn, TABLE_REPOSITORY_MANIFESTS));
    assert_int_equal(table_count(&txn, TABLE_USERS_OF), users);
    assert_int_equal(table_count(&txn, TABLE_TAGS_BY_DIGEST), table_count(&txn, TABLE_TAGS));
    assert_int_equal(table_count(&txn, TABLE_TAG_ORDER), table_count(&txn, TABLE_TAGS));
    assert_int_equal(table_count(&txn, TABLE_GRACE_PERIODS), table_count(&txn, TABLE_GRACE_ENDS));
    catalog_read_end(&txn);
}

/* Run the same random log, and give the hash of what it leads to. */
static void run(uint64_t seed, char hash[65])
{
    struct catalog_fixture fixture;
    struct fuzz fuzz;

    fuzz_init(&fuzz, seed);
    fuzz.ids = 1000000; /* Not those of the fixture. */
    fixture_init(&fixture);
    fixture_set_level(&fixture, seed % 2 == 0 ? LEVEL_6 : LEVEL_7);
    for (unsigned i = 0; i < STEPS; i++) {
        struct buffer command = fixture_command();

        add_step(&fuzz, &fixture, &command);
        (void)fixture_apply(&fixture, &command);
        if (i % 100 == 0) {
            check_counts(&fixture);
        }
    }
    check_counts(&fixture);
    fixture_hash(&fixture, hash);
    fixture_end(&fixture);
    fuzz_release(&fuzz);
}

static void test_repositories__random_commands(void **)
{
    char first[65], second[65];

    for (uint64_t seed = 1; seed <= 3; seed++) {
        run(seed, first);
        run(seed, second);
        assert_string_equal(first, second);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_repositories__random_commands),
    };

    return cmocka_run_group_tests_name("store/repository_properties", tests, NULL, NULL);
}
