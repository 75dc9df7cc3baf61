/* Random commands on remotes, among pushes to other repositories and with flipped bytes: the
 * catalog's own checks hold, two nodes agree, and a deleted remote leaves nothing behind. */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "store/catalog/cached/blocked.h"
#include "store/catalog/cached/cached.h"
#include "store/catalog/cached/evictions.h"
#include "store/catalog/cached/remote_commands.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/pulls.h"
#include "store/catalog/content/quota.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/table.h"
#include "tests/lib/catalog_fixture.h"
#include "tests/lib/catalog_fuzz.h"
#include "tests/lib/remote_fixture.h"

constexpr unsigned STEPS = 2000;
/* All contents are numbers with so many digits. */
constexpr unsigned CONTENT_SIZE = 2;

static const char *const repositories[] = {"hub/a", "hub/b", "quay/a/b", "dev/a", "hub"};
static const char *const remotes[] = {"hub", "quay"};

static void content(struct fuzz *fuzz, char text[8])
{
    snprintf(text, 8, "%02u", (unsigned)fuzz_number(fuzz, 30));
}

static struct digest any_digest(struct fuzz *fuzz)
{
    char text[8];

    content(fuzz, text);
    return digest_of_text(text);
}

static struct bytes any_repository(struct fuzz *fuzz)
{
    return text_of(repositories[fuzz_number(fuzz, sizeof repositories / sizeof repositories[0])]);
}

static struct bytes any_remote(struct fuzz *fuzz)
{
    return text_of(remotes[fuzz_number(fuzz, 2)]);
}

static void add_image(struct fuzz *fuzz, uint64_t now_ms, const struct command_id *id,
                      struct buffer *out)
{
    static const uint64_t holders[] = {1};
    char texts[8][8];
    struct cached_parts parts = {.manifest = texts[0]};
    struct cached_blob blobs[2];
    struct cached_tag tag;
    struct cached_image image = {.repository = any_repository(fuzz),
                                 .n_manifests = 1,
                                 .blobs = blobs,
                                 .n_blobs = fuzz_number(fuzz, 3),
                                 .as_of_ms = now_ms,
                                 .tags = &tag,
                                 .n_tags = fuzz_number(fuzz, 2)};
    const char **named = fuzz_number(fuzz, 3) == 0 ? parts.images : parts.layers;
    struct made_manifest made;
    struct buffer packed;

    for (size_t i = 0; i < 8; i++) {
        content(fuzz, texts[i]);
    }
    for (size_t i = 0; i < 3; i++) {
        named[i] = texts[i + 1];
    }
    parts.subject = fuzz_number(fuzz, 4) == 0 ? texts[4] : NULL;
    made = made_of(&parts, &packed);
    made.as_of_ms = now_ms;
    image.manifests = &made;
    for (size_t i = 0; i < 2; i++) {
        blobs[i] = (struct cached_blob){digest_of_text(texts[i + 1]), CONTENT_SIZE, holders,
                                        fuzz_number(fuzz, 5) == 0 ? 0 : 1};
    }
    tag = (struct cached_tag){fuzz_tag(fuzz), made.digest};
    command_remote_manifest(out, id, text_of("node/1"), &image);
    buffer_release(&packed);
}

static void add_eviction(struct fuzz *fuzz, struct catalog_fixture *fixture,
                         const struct command_id *id, struct buffer *out)
{
    const struct eviction_goal goal = {.bytes = fuzz_number(fuzz, 20), .now_ms = fixture->time_ms};
    struct eviction images[3];
    struct catalog_txn txn;
    size_t n;

    catalog_read(fixture->catalog, &txn);
    n = catalog_evictions(&txn, fuzz_number(fuzz, 2) == 0 ? BYTES_NONE : any_remote(fuzz), &goal,
                          images, 3);
    catalog_read_end(&txn);
    command_remote_evict(out, id, text_of("node/1"), images, n);
}

static void add_rare(struct fuzz *fuzz, const struct command_id *id, struct buffer *out)
{
    const struct remote_drop drop = {any_remote(fuzz), any_digest(fuzz), fuzz_number(fuzz, 2) == 0,
                                     text_of("")};
    const struct quota quota = {.max_bytes = fuzz_number(fuzz, 60), .max_tags = QUOTA_NONE};

    switch (fuzz_number(fuzz, 6)) {
    case 0:
        command_remote_freeze(out, id, text_of("ann"), any_remote(fuzz), fuzz_number(fuzz, 3) == 0,
                              text_of(""));
        return;
    case 1:
        command_remote_delete(out, id, text_of("ann"), any_remote(fuzz));
        return;
    case 2:
        command_quota_put(out, id, text_of("ann"), text_of(fuzz_number(fuzz, 2) ? "**" : "hub/**"),
                          &quota);
        return;
    case 3:
        command_remote_drop(out, id, text_of("ann"), &drop);
        return;
    default:
        command_remote_put(out, id, text_of("ann"), any_remote(fuzz),
                           text_of(fuzz_number(fuzz, 2)
                                       ? "{\"upstream\": \"http://a\"}"
                                       : "{\"upstream\": \"http://b\", \"copies\": 1}"));
        return;
    }
}

static void add_step(struct fuzz *fuzz, struct catalog_fixture *fixture, struct buffer *out)
{
    const struct content_name name = {any_repository(fuzz), any_digest(fuzz)};
    const struct cached_tag_update news = {.repository = name.repository,
                                           .tag = fuzz_tag(fuzz),
                                           .digest = fuzz_number(fuzz, 2) == 0 ? name.digest
                                                                               : (struct digest){},
                                           .gone_ms = fuzz_number(fuzz, 3)};
    const struct command_id id = fixture_id(fixture);
    uint64_t which = fuzz_number(fuzz, 20);

    if (which < 9) {
        add_image(fuzz, fixture->time_ms, &id, out);
    } else if (which < 11) {
        command_remote_tag(out, &id, text_of("node/1"), &news);
    } else if (which < 13) {
        command_remote_used(out, &id, text_of("node/1"), fixture->time_ms, &name, 1);
    } else if (which < 15) {
        add_eviction(fuzz, fixture, &id, out);
    } else if (which < 18) {
        static const uint64_t holders[] = {1};

        command_blob_commit(out, &id, text_of("ci"), name.repository, &name.digest, CONTENT_SIZE, 0,
                            holders, 1, fixture->time_ms);
    } else {
        add_rare(fuzz, &id, out);
    }
    if (fuzz_number(fuzz, 20) == 0) {
        fuzz_damage(fuzz, out);
    }
}

static void delete_all(struct catalog_fixture *fixture, const char *name)
{
    enum error error;

    do {
        struct buffer command = fixture_command();
        struct command_id id = fixture_id(fixture);

        command_remote_delete(&command, &id, text_of("ann"), text_of(name));
        error = fixture_apply(fixture, &command);
    } while (error == OK && remote_delete_has_more(&fixture->result));
}

/* Run the same random log, and give the hash of what it leads to. */
static void run(uint64_t seed, char hash[65])
{
    struct catalog_fixture fixture;
    struct catalog_txn txn;
    struct fuzz fuzz;

    fuzz_init(&fuzz, seed);
    remote_fixture_init(&fixture);
    for (unsigned i = 0; i < STEPS; i++) {
        struct buffer command = fixture_command();

        add_step(&fuzz, &fixture, &command);
        (void)fixture_apply(&fixture, &command);
    }
    fixture_hash(&fixture, hash);
    delete_all(&fixture, "hub");
    delete_all(&fixture, "quay");
    catalog_read(fixture.catalog, &txn);
    assert_int_equal(table_count(&txn, TABLE_REMOTES), 0);
    assert_int_equal(table_count(&txn, TABLE_BLOCKED), 0);
    assert_int_equal(table_count(&txn, TABLE_GONE_TAGS), 0);
    assert_int_equal(table_count(&txn, TABLE_PULL_ORDER), 0);
    catalog_read_end(&txn);
    fixture_end(&fixture);
    fuzz_release(&fuzz);
}

static void test_remotes__random_commands(void **)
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
        cmocka_unit_test(test_remotes__random_commands),
    };

    return cmocka_run_group_tests_name("store/remote_properties", tests, NULL, NULL);
}
