/* Untagged manifests: which may go, and what keeps them. */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/collection.h"
#include "store/catalog/content/leases.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/untagged.h"
#include "store/catalog/machine/catalog.h"
#include "store/catalog/name.h"
#include "store/catalog/replay.h"
#include "store/catalog/repositories/manifest_commands.h"
#include "store/catalog/table.h"
#include "store/catalog/untagged_lifetime.h"
#include "tests/lib/catalog_fixture.h"
#include "tests/lib/deletion_fixture.h"

#include <dlfcn.h>
#include <lmdb.h>

constexpr unsigned KEPT_MS = 2u * GRACE_DEFAULT_MS;
#define REPO "dev/a"

static void keep_untagged(struct catalog_fixture *fixture, const char *glob, uint64_t kept_ms)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_untagged_lifetime_put(&command, &id, text_of("admin"), text_of(glob), kept_ms);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

static enum keep_reason reason(struct catalog_fixture *fixture, const struct digest *digest)
{
    struct catalog_txn txn;
    enum keep_reason found;

    catalog_read(fixture->catalog, &txn);
    found = untagged_reason(&txn, text_of(REPO), digest, fixture->time_ms);
    catalog_read_end(&txn);
    return found;
}

static enum error tag_delete(struct catalog_fixture *fixture, const char *tag)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_tag_delete(&command, &id, text_of("ci"), text_of(REPO), text_of(tag), NULL);
    return fixture_apply(fixture, &command);
}

static void test_tags(void **)
{
    struct catalog_fixture fixture;
    struct digest image;

    fixture_init(&fixture);
    image = fixture_image(&fixture, REPO, "image", "v1");
    keep_untagged(&fixture, "", KEPT_MS);
    fixture.time_ms += 10 * KEPT_MS;
    assert_int_equal(reason(&fixture, &image), KEEP_REASON_TAG);
    assert_int_equal(tag_delete(&fixture, "v1"), OK);
    assert_int_equal(reason(&fixture, &image), KEEP_REASON_SETTING);
    fixture.time_ms += KEPT_MS;
    assert_int_equal(reason(&fixture, &image), KEEP_REASON_NONE);
    /* The longest pattern holds; for ever is one of the answers. */
    keep_untagged(&fixture, "dev/*", 0);
    assert_int_equal(reason(&fixture, &image), KEEP_REASON_SETTING);
    fixture_release(&fixture);
}

/* A second push of the image starts the time anew. */
static void test_pushed_again(void **)
{
    struct catalog_fixture fixture;
    struct digest image;

    fixture_init(&fixture);
    keep_untagged(&fixture, "", KEPT_MS);
    image = fixture_image(&fixture, REPO, "image", NULL);
    fixture.time_ms += KEPT_MS;
    assert_int_equal(reason(&fixture, &image), KEEP_REASON_NONE);
    fixture_image(&fixture, REPO, "image", NULL);
    assert_int_equal(reason(&fixture, &image), KEEP_REASON_SETTING);
    fixture_release(&fixture);
}

/* A platform's image whose index is still to come, however short the setting. */
static void test_a_push_is_good_for_a_lease(void **)
{
    struct catalog_fixture fixture;
    struct digest image;

    fixture_init(&fixture);
    keep_untagged(&fixture, "", LIFETIME_MIN_MS);
    image = fixture_image(&fixture, REPO, "image", NULL);
    fixture.time_ms += GRACE_DEFAULT_MS - 1;
    assert_int_equal(reason(&fixture, &image), KEEP_REASON_SETTING);
    fixture.time_ms += 1;
    assert_int_equal(reason(&fixture, &image), KEEP_REASON_NONE);
    fixture_release(&fixture);
}

/* What an index names and what refers to something that is there stays with it. */
static void test_relatives(void **)
{
    struct catalog_fixture fixture;
    struct manifest_put put;
    struct reference child;
    struct bytes tag = text_of("all");
    struct digest image, signature;

    fixture_init(&fixture);
    keep_untagged(&fixture, "", KEPT_MS);
    image = fixture_image(&fixture, REPO, "image", NULL);
    put = fixture_put_of(REPO, "signature");
    put.subject = image;
    signature = put.digest;
    assert_int_equal(fixture_put(&fixture, &put), OK);
    child = (struct reference){REFERENCE_MANIFEST, image, strlen("image"), false, "linux/amd64"};
    put = fixture_put_of(REPO, "index");
    put.media_type = text_of(INDEX_TYPE);
    put.references = &child;
    put.n_references = 1;
    put.tags = &tag;
    put.n_tags = 1;
    assert_int_equal(fixture_put(&fixture, &put), OK);
    fixture.time_ms += KEPT_MS;
    assert_int_equal(reason(&fixture, &image), KEEP_REASON_INDEX);
    assert_int_equal(reason(&fixture, &signature), KEEP_REASON_SUBJECT);
    fixture_release(&fixture);
}

static enum error put_lease(struct catalog_fixture *fixture, const struct digest *digest,
                            const char *holder, uint64_t until_ms, bool is_end)
{
    const struct lease lease = {.repository = text_of(REPO),
                                .holder = text_of(holder),
                                .digest = *digest,
                                .until_ms = until_ms};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    if (is_end) {
        command_lease_delete(&command, &id, text_of("cd"), &lease);
    } else {
        command_lease_put(&command, &id, text_of("cd"), &lease);
    }
    return fixture_apply(fixture, &command);
}

static enum error extend(struct catalog_fixture *fixture, const struct lease *lease,
                         uint64_t *end_ms)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    struct catalog_txn txn;
    enum error error;

    command_lease_extend(&command, &id, text_of("job"), lease);
    error = fixture_apply(fixture, &command);
    catalog_read(fixture->catalog, &txn);
    *end_ms = catalog_lease_end(&txn, lease);
    catalog_read_end(&txn);
    return error;
}

/* A longer lease may have come between the request's read and its command. */
static void test_leases__an_extension_never_shortens(void **)
{
    struct lease lease = {.repository = text_of(REPO), .holder = text_of("cluster/eu")};
    struct catalog_fixture fixture;
    uint64_t end_ms;

    fixture_init(&fixture);
    lease.digest = fixture_image(&fixture, REPO, "image", NULL);
    lease.until_ms = fixture.time_ms + KEPT_MS;
    assert_int_equal(extend(&fixture, &lease, &end_ms), ERROR_INVALID);
    fixture_set_level(&fixture, LEVEL_7);
    assert_int_equal(extend(&fixture, &lease, &end_ms), OK);
    assert_int_equal(end_ms, lease.until_ms);
    assert_int_equal(put_lease(&fixture, &lease.digest, "cluster/eu", 0, false), OK);
    assert_int_equal(extend(&fixture, &lease, &end_ms), OK);
    assert_int_equal(end_ms, UINT64_MAX);
    fixture_release(&fixture);
}

/* Somebody runs it: it stays until he says so or his time is over, and cannot be deleted. */
static void test_leases(void **)
{
    struct digest nothing = digest_of_text("nothing");
    struct catalog_fixture fixture;
    struct digest image;
    char hash[65];

    fixture_init(&fixture);
    keep_untagged(&fixture, "", KEPT_MS);
    image = fixture_image(&fixture, REPO, "image", NULL);
    assert_int_equal(put_lease(&fixture, &nothing, "cluster/eu", 0, false), ERROR_MANIFEST_UNKNOWN);
    assert_int_equal(put_lease(&fixture, &image, "promotion/1", 0, false), ERROR_INVALID);
    assert_int_equal(put_lease(&fixture, &image, "a b", 0, false), ERROR_INVALID);
    assert_int_equal(put_lease(&fixture, &image, "cluster/eu", 5, false), ERROR_INVALID);
    assert_int_equal(
        put_lease(&fixture, &image, "cluster/eu", fixture.time_ms + 3 * KEPT_MS, false), OK);
    assert_int_equal(put_lease(&fixture, &image, "cluster/us", 0, false), OK);
    fixture.time_ms += 2 * KEPT_MS;
    assert_int_equal(reason(&fixture, &image), KEEP_REASON_LEASE);
    assert_int_equal(fixture_delete_manifest(&fixture, REPO, &image), ERROR_DENIED);
    assert_int_equal(put_lease(&fixture, &image, "cluster/us", 0, true), OK);
    assert_int_equal(put_lease(&fixture, &image, "cluster/us", 0, true), ERROR_NOT_FOUND);
    assert_int_equal(reason(&fixture, &image), KEEP_REASON_LEASE);
    fixture.time_ms += KEPT_MS;
    assert_int_equal(reason(&fixture, &image), KEEP_REASON_NONE);
    assert_int_equal(fixture_delete_manifest(&fixture, REPO, &image), OK);
    fixture_hash(&fixture, hash);
    fixture_release(&fixture);
}

/* The same bytes pushed as something else: who needed them does so still. */
static void test_another_media_type(void **)
{
    struct catalog_fixture fixture;
    struct manifest_put put;
    struct digest image;
    char hash[65];

    fixture_init(&fixture);
    keep_untagged(&fixture, "", KEPT_MS);
    image = fixture_image(&fixture, REPO, "image", "v1");
    assert_int_equal(put_lease(&fixture, &image, "cluster/eu", 0, false), OK);
    put = fixture_put_of(REPO, "image");
    put.media_type = text_of(INDEX_TYPE);
    assert_int_equal(fixture_put(&fixture, &put), OK);
    fixture.time_ms += 10 * KEPT_MS;
    assert_int_equal(reason(&fixture, &image), KEEP_REASON_TAG);
    assert_int_equal(tag_delete(&fixture, "v1"), OK);
    assert_int_equal(reason(&fixture, &image), KEEP_REASON_LEASE);
    fixture_hash(&fixture, hash);
    fixture_release(&fixture);
}

/* --- what a tag had --------------------------------------------------------------------------- */

static size_t reads; /* Records that were looked at one after the other. */

int mdb_cursor_get(MDB_cursor *cursor, MDB_val *key, MDB_val *value, MDB_cursor_op operation)
{
    static typeof(&mdb_cursor_get) real;

    if (real == NULL) {
        real = (typeof(&mdb_cursor_get))dlsym(RTLD_NEXT, "mdb_cursor_get");
    }
    reads += operation != MDB_SET; /* That is how a deletion finds its one key. */
    return real(cursor, key, value, operation);
}

/* Stands for promotion.commit: [tag, number of the image, revisions to keep]. */
static void apply_revision(const struct command_context *context, struct unpacker *body,
                           struct outcome *)
{
    struct digest digest;
    uint64_t image, keep;
    struct bytes tag;

    unpack_array_of(body, 3);
    tag = unpack_string(body, TAG_MAX_SIZE);
    image = unpack_uint(body);
    keep = unpack_uint(body);
    digest_of(DIGEST_SHA256, bytes_of(&image, sizeof image), &digest);
    reads = 0;
    catalog_keep_revision(context, text_of(REPO), tag, &digest, keep);
}

/* Leases of other holders and of other tags: [how many]. */
static void apply_others(const struct command_context *context, struct unpacker *body,
                         struct outcome *)
{
    uint64_t n = unpack_uint(body);

    for (uint64_t i = 0; i < n; i++) {
        struct lease lease = {.repository = text_of(REPO),
                              .holder = text_of(i % 2 == 0 ? "cluster/eu" : LEASE_REVISION "v10"),
                              .time_ms = context->stamp_ms};

        digest_of(DIGEST_SHA256, bytes_of(&i, sizeof i), &lease.digest);
        catalog_lease_put(context->txn, &lease);
    }
}

#define KIND_REVISION ((enum command_kind)903)
#define KIND_OTHERS   ((enum command_kind)904)

static const struct command_row revision_rows[] = {
    {KIND_REVISION, "test.revision", apply_revision, 0},
    {KIND_OTHERS, "test.others", apply_others, 0},
};

static void revision(struct catalog_fixture *fixture, uint64_t image, uint64_t keep)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_begin(&command, KIND_REVISION, &id, text_of("ci"));
    pack_array(&command, 3);
    pack_string(&command, text_of("v1"));
    pack_uint(&command, image);
    pack_uint(&command, keep);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

/* One bit for each image that the tag keeps. */
static unsigned kept(struct catalog_fixture *fixture)
{
    struct catalog_txn txn;
    unsigned images = 0;
    struct digest digest;
    struct lease lease;

    catalog_read(fixture->catalog, &txn);
    LEASE_FOR_EACH (lease, &txn, text_of(REPO), NULL, fixture->time_ms) {
        for (uint64_t image = 0;
             bytes_equal(lease.holder, text_of(LEASE_REVISION "v1")) && image < 8; image++) {
            digest_of(DIGEST_SHA256, bytes_of(&image, sizeof image), &digest);
            if (digest_equal(&digest, &lease.digest)) {
                images |= 1u << image;
            }
        }
    }
    catalog_read_end(&txn);
    return images;
}

/* The last ones stay; what comes again counts as new. However much else is leased in the
 * repository, an entry only goes through the tag's own. */
static void test_revisions(void **)
{
    struct catalog_fixture fixture;
    struct buffer command = fixture_command();
    struct command_id id;
    char hash[65];

    fixture_init(&fixture);
    catalog_close(fixture.catalog);
    fixture_add_rows(&fixture, revision_rows, 2);
    fixture_open(&fixture);
    id = fixture_id(&fixture);
    command_begin(&command, KIND_OTHERS, &id, text_of("ci"));
    pack_uint(&command, 100000);
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    for (uint64_t image = 0; image < 5; image++) {
        revision(&fixture, image, 3);
        assert_in_range(reads, 1, 3 + 3);
    }
    assert_int_equal(kept(&fixture), 1u << 2 | 1u << 3 | 1u << 4);
    revision(&fixture, 2, 3);
    revision(&fixture, 5, 3);
    assert_int_equal(kept(&fixture), 1u << 2 | 1u << 4 | 1u << 5);
    revision(&fixture, 6, 1);
    assert_in_range(reads, 1, 4 + 1 + 3);
    assert_int_equal(kept(&fixture), 1u << 6);
    fixture_hash(&fixture, hash);
    fixture_release(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_tags),
        cmocka_unit_test(test_pushed_again),
        cmocka_unit_test(test_a_push_is_good_for_a_lease),
        cmocka_unit_test(test_relatives),
        cmocka_unit_test(test_leases),
        cmocka_unit_test(test_leases__an_extension_never_shortens),
        cmocka_unit_test(test_another_media_type),
        cmocka_unit_test(test_revisions),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
