/* The bucket's record, the names of objects, and what an object means for copies on disks. */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/bucket/bucket.h"
#include "store/catalog/bucket/objects.h"
#include "store/catalog/content/collection.h"
#include "store/catalog/content/copy_rule.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/settings.h"
#include "store/catalog/content/wanted_copies.h"
#include "store/catalog/keys.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"
#include "tests/lib/content_fixture.h"
#include "tests/lib/old_commands.h"

constexpr unsigned LARGE = OBJECT_SMALL_MAX + 1;
constexpr uint64_t DAY_MS = 24 * 3600 * 1000;

static struct catalog_fixture fixture;
static struct bucket_record bucket;
static struct digest layer;
static struct catalog_txn txn;

#define NAME(number)       (&(struct object_name){layer, number})
#define STEP(verb, number) MUST(command_bucket_##verb, 1, NAME(number), 1)
#define STATE(number)      READ(catalog_object_state(&txn, NAME(number)))

static struct blob_record record(void)
{
    struct blob_record blob;

    assert_int_equal(READ(catalog_blob(&txn, &layer, &blob)), OK);
    return blob;
}

static struct objects_count objects(void)
{
    struct objects_count count;

    catalog_read(fixture.catalog, &txn);
    catalog_count_objects(&txn, &count);
    catalog_read_end(&txn);
    return count;
}

static struct replication_count copies(void)
{
    struct replication_count count;

    catalog_read(fixture.catalog, &txn);
    catalog_count_replication(&txn, COPIES_DEFAULT, &count);
    catalog_read_end(&txn);
    return count;
}

static void recount(void)
{
    while (READ(catalog_copies_are_due(&txn))) {
        MUST(command_blob_copies, ADMIN);
    }
}

static enum error set_store(const char *glob, enum content_store store)
{
    enum error error =
        RUN(command_settings_put, ADMIN, text_of(glob), &(struct replication_setting){3, 2, store});

    recount();
    return error;
}

static void push(const char *repository, uint64_t size)
{
    MUST(command_blob_commit, ADMIN, text_of(repository), &layer, size, 7, (uint64_t[]){1, 2}, 2,
         fixture.time_ms);
}

static void evict(void)
{
    MUST(command_blob_release, 1, &layer, 1);
    MUST(command_blob_release, 2, &layer, 1);
}

static void collect(void)
{
    for (int i = 0; i < 2; i++) {
        fixture.time_ms += DAY_MS;
        MUST(command_collect, ADMIN, fixture.time_ms, 10);
    }
}

static size_t due_in(uint64_t ms)
{
    struct object_record due[8];

    return READ(catalog_objects_due(&txn, fixture.time_ms + ms, 0, due, 8));
}

static void add_members(unsigned level)
{
    static const char *const names[] = {"node-1", "node-2", "node-3"};

    for (uint64_t i = 1; i <= 3; i++) {
        struct member_record member = {i, text_of(names[i - 1]), text_of("127.0.0.1:1"),
                                       text_of("127.0.0.1:2"), text_of("127.0.0.1:3")};

        MUST(command_member_put, text_of("node/1"), &member, BYTES_NONE, NULL);
    }
    for (uint64_t i = 1; i <= 3; i++) {
        MUST(command_member_announce, text_of("node/1"), i,
             i == 3 || level > LEVEL_7 ? level : LEVEL_7, text_of("1"));
    }
}

static void begin_at(unsigned level)
{
    fixture_init(&fixture);
    add_members(level);
    layer = digest_of_text("layer");
    bucket = (struct bucket_record){text_of("images"), text_of("a/b"), text_of("http://[::1]:9"),
                                    text_of("eu"), .keep_deleted_ms = 7 * DAY_MS};
}

/* Three members, and a layer on the first two that has the object 10. */
static void begin_stored(enum content_store store)
{
    begin_at(LEVEL_7);
    MUST(command_bucket_put, ADMIN, &bucket, false);
    assert_int_equal(set_store("", store), OK);
    push("dev/a", LARGE);
    assert_int_equal(objects().waiting.bytes, LARGE);
    STEP(begin, 10);
    STEP(stored, 10);
    assert_int_equal(STATE(10), OBJECT_STORED);
}

static uint64_t fields_of_record(void)
{
    struct table_key key = key_of_digest(&layer);
    struct bytes value;

    assert_int_equal(table_get(&txn, TABLE_BLOBS, table_key_view(&key), &value), OK);
    return value.data[0] & 15u;
}

static void test_level__an_old_member_is_named(void **)
{
    begin_at(LEVEL_6);
    assert_int_equal(RUN(command_bucket_put, ADMIN, &bucket, false), ERROR_UNSUPPORTED);
    assert_non_null(strstr(fixture.result.why.text, "node-3"));
    assert_int_equal(set_store("", STORE_BOTH), ERROR_INVALID);
    assert_null(strstr(fixture.result.why.text, "bucket")); /* As the old member answers. */
    push("dev/a", LARGE);
    assert_int_equal(READ(fields_of_record()), 8);
    fixture_end(&fixture);
}

static void test_encryption__needs_its_level(void **)
{
    begin_at(LEVEL_7);
    bucket.encryption = text_of("AES256");
    assert_int_equal(RUN(command_bucket_put, ADMIN, &bucket, false), ERROR_INVALID);
    fixture_end(&fixture);
    begin_at(LEVEL_8);
    bucket.encryption = text_of("AES256");
    MUST(command_bucket_put, ADMIN, &bucket, false);
    fixture_end(&fixture);
}

static void test_store__follows_all_users(void **)
{
    begin_at(LEVEL_7);
    assert_int_equal(set_store("dev/*", STORE_BUCKET), ERROR_INVALID);
    MUST(command_bucket_put, ADMIN, &bucket, false);
    push("dev/a", LARGE);
    assert_int_equal(record().store, STORE_DISK);
    assert_int_equal(set_store("dev/*", STORE_BUCKET), OK);
    assert_int_equal(record().store, STORE_BUCKET);
    push("prod/a", LARGE);
    push("dev/b", LARGE);
    assert_int_equal(record().store, STORE_BOTH);
    assert_int_equal(fixture_unlink(&fixture, "dev/b", "layer"), OK);
    assert_int_equal(record().store, STORE_BOTH);
    assert_int_equal(fixture_unlink(&fixture, "prod/a", "layer"), OK);
    assert_int_equal(record().store, STORE_BUCKET);
    assert_int_equal(fixture_unlink(&fixture, "dev/a", "layer"), OK);
    assert_int_equal(record().store, STORE_BUCKET);
    assert_int_equal(set_store("dev/*", STORE_DISK), OK);
    assert_int_equal(record().store, STORE_DISK);
    assert_int_equal(set_store("dev/*", STORE_BUCKET), OK);
    layer = digest_of_text("small");
    push("dev/a", OBJECT_SMALL_MAX);
    assert_int_equal(record().store, STORE_DISK);
    fixture_end(&fixture);
}

static uint64_t writers(const uint64_t *away, size_t n_away)
{
    struct digest digest;
    uint64_t sum = 0;

    for (uint64_t member = 1; member <= 3; member++) {
        OBJECT_WANTED_FOR_EACH(digest, &txn, member, away, n_away, NULL)
        {
            sum += UINT64_C(1) << member;
        }
    }
    return sum;
}

static void test_writer__is_one_holder_unless_it_is_away(void **)
{
    begin_stored(STORE_BOTH);
    assert_int_equal(READ(writers(NULL, 0)), 0);
    STEP(lost, 10);
    assert_in_set(READ(writers(NULL, 0)), ((LargestIntegralType[]){2, 4}), 2);
    assert_int_equal(READ(writers((uint64_t[]){1, 2, 3}, 3)), 2 + 4);
    fixture_end(&fixture);
}

static void test_names__never_return(void **)
{
    begin_stored(STORE_BUCKET);
    STEP(stored, 10);
    STEP(abandon, 10);
    STEP(gone, 10);
    STEP(begin, 11);
    assert_int_equal(STATE(10), OBJECT_STORED);
    assert_int_equal(STATE(11), OBJECT_UNKNOWN);
    STEP(lost, 10);
    STEP(begin, 11);
    STEP(begin, 12);
    STEP(begin, 13);
    STEP(abandon, 11);
    STEP(begin, 11);
    STEP(stored, 11);
    assert_int_equal(STATE(11), OBJECT_DEAD);
    STEP(gone, 11);
    STEP(stored, 11);
    assert_int_equal(STATE(11), OBJECT_DEAD);
    assert_false(record().has_object);
    STEP(stored, 12);
    STEP(stored, 13);
    STEP(found, 10);
    assert_int_equal(record().object, 12);
    assert_int_equal(objects().dead.bytes, 3 * LARGE);
    assert_int_equal(due_in(0), 2); /* A record had the third. */
    collect();
    assert_int_equal(STATE(12), OBJECT_DEAD);
    assert_int_equal(due_in(4 * DAY_MS), 2);
    assert_int_equal(due_in(8 * DAY_MS), 4);
    for (uint64_t number = 10; number <= 13; number++) {
        STEP(gone, number);
    }
    assert_int_equal(READ(table_count(&txn, TABLE_OBJECTS)), 0);
    fixture_end(&fixture);
}

static uint64_t lost_blobs(void)
{
    struct digest digest;
    uint64_t n = 0;

    BLOB_LOST_FOR_EACH (digest, &txn) {
        n++;
    }
    return n;
}

static uint64_t repairs_of(uint64_t member)
{
    struct table_key place = {.size = 0};
    struct digest digest;
    uint64_t n = 0;

    BLOB_DUE_FOR_EACH (digest, &txn, member, DUTY_REPAIR, COPIES_DEFAULT, &place) {
        n++;
    }
    return n;
}

static void test_cold__needs_no_disk(void **)
{
    begin_stored(STORE_BUCKET);
    assert_int_equal(READ(catalog_count_cache(&txn, 1).bytes), LARGE);
    assert_int_equal(READ(catalog_count_cache(&txn, 3).bytes), 0);
    assert_int_equal(READ(catalog_count_depending(&txn, 1, 2)), 0);
    assert_int_equal(copies().misplaced, 0);
    evict();
    evict();
    assert_int_equal(record().n_holders, 0);
    assert_int_equal(record().n_releases, 2);
    assert_int_equal(copies().lost + copies().under_replicated, 0);
    assert_int_equal(READ(lost_blobs() + repairs_of(3)), 0);
    MUST(command_blob_mount, ADMIN, text_of("dev/b"), text_of("dev/a"), &layer);
    STEP(lost, 10);
    assert_int_equal(copies().lost, 1);
    assert_int_equal(READ(lost_blobs()), 1);
    assert_int_equal(objects().missing.blobs, 1);
    assert_int_equal(RUN(command_blob_mount, ADMIN, text_of("dev/c"), text_of("dev/a"), &layer),
                     ERROR_UNAVAILABLE);
    STEP(found, 10);
    assert_int_equal(set_store("", STORE_BOTH), OK);
    assert_int_equal(READ(repairs_of(3)), 1);
    assert_int_equal(copies().lost, 0);
    assert_int_equal(READ(lost_blobs()), 0);
    fixture_end(&fixture);
}

static void test_release__only_of_cold_content_of_the_owner(void **)
{
    begin_stored(STORE_BOTH);
    evict();
    STEP(lost, 10);
    assert_int_equal(set_store("", STORE_BUCKET), OK);
    evict();
    STEP(begin, 11);
    STEP(abandon, 11);
    STEP(found, 10);
    /* The cluster gets another id than the owner's, as by a recovery. */
    MUST(command_cluster_create,
         &(struct cluster_record){text_of("0123456789abcdef0123456789abcdef"), text_of("ca"),
                                  text_of("key")},
         &(struct member_record){1, text_of("node-1"), text_of("127.0.0.1:1"),
                                 text_of("127.0.0.1:2"), text_of("127.0.0.1:3")},
         NULL, LEVEL_FIRST);
    MUST(command_bucket_put, ADMIN, &bucket, false);
    evict();
    assert_int_equal(record().n_holders, 2);
    assert_int_equal(RUN(command_bucket_begin, 1, NAME(12), 1), ERROR_DENIED);
    assert_int_equal(due_in(0), 0);
    MUST(command_bucket_put, ADMIN, &bucket, true);
    MUST(command_bucket_disown, ADMIN);
    MUST(command_bucket_put, ADMIN, &bucket, false);
    evict();
    assert_int_equal(record().n_holders, 2);
    MUST(command_bucket_put, ADMIN, &bucket, true);
    evict();
    assert_int_equal(record().n_holders, 0);
    assert_int_equal(due_in(0), 1);
    fixture_end(&fixture);
}

static void test_put__moves_only_while_read_only(void **)
{
    begin_stored(STORE_BUCKET);
    STEP(lost, 10);
    STEP(begin, 11);
    STEP(begin, 12);
    bucket.endpoint = text_of("https://other");
    assert_int_equal(RUN(command_bucket_put, ADMIN, &bucket, false), ERROR_DENIED);
    bucket.endpoint = text_of("http://[::1]:9");
    bucket.is_read_only = true;
    MUST(command_bucket_put, ADMIN, &bucket, false);
    STEP(stored, 11); /* The copy to the other place may have missed it. */
    assert_int_equal(STATE(11), OBJECT_DEAD);
    bucket.endpoint = text_of("https://other");
    MUST(command_bucket_put, ADMIN, &bucket, false);
    bucket.is_read_only = false;
    MUST(command_bucket_put, ADMIN, &bucket, false);
    STEP(stored, 12); /* Its writer has heard of nothing. */
    assert_int_equal(STATE(12), OBJECT_DEAD);
    bucket.prefix = text_of("a/../b");
    assert_int_equal(RUN(command_bucket_put, ADMIN, &bucket, false), ERROR_INVALID);
    fixture_end(&fixture);
}

static void test_delete__waits_for_the_disks(void **)
{
    begin_stored(STORE_BUCKET);
    assert_int_equal(RUN(command_bucket_delete, ADMIN, false), ERROR_DENIED);
    MUST(command_blob_release, 1, &layer, 1);
    assert_int_equal(set_store("", STORE_DISK), OK);
    assert_int_equal(RUN(command_bucket_delete, ADMIN, false), ERROR_DENIED);
    MUST(command_blob_holders, 3, &layer, 1, true, fixture.time_ms);
    MUST(command_bucket_delete, ADMIN, false);
    assert_int_equal(RUN(command_bucket_delete, ADMIN, false), ERROR_NOT_FOUND);
    fixture_end(&fixture);
}

static void test_delete__by_force_trusts_no_object(void **)
{
    begin_stored(STORE_BUCKET);
    STEP(stored, 11);
    MUST(command_bucket_delete, ADMIN, true);
    evict();
    assert_int_equal(record().n_holders, 2);
    assert_int_equal(RUN(command_bucket_put, ADMIN, &bucket, false), ERROR_UNAVAILABLE);
    recount();
    MUST(command_bucket_put, ADMIN, &bucket, false);
    assert_int_equal(STATE(10), OBJECT_LOST);
    assert_int_equal(STATE(11), OBJECT_UNKNOWN);
    assert_int_equal(objects().waiting.blobs, 1);
    fixture_end(&fixture);
}

static void test_adopt__replaces_no_checked_copy(void **)
{
    begin_stored(STORE_BUCKET);
    STEP(lost, 10);
    MUST(command_bucket_adopt, ADMIN, text_of("old/a"), &layer, LARGE);
    assert_false(record().has_object);
    collect();
    MUST(command_bucket_adopt, ADMIN, text_of("old/a"), &layer, LARGE);
    assert_int_equal(STATE(OBJECT_ADOPTED), OBJECT_STORED);
    assert_int_equal(RUN(command_bucket_adopt, ADMIN, text_of("old/b"), &layer, 5), ERROR_INVALID);
    collect();
    assert_int_equal(STATE(OBJECT_ADOPTED), OBJECT_UNKNOWN);
    MUST(command_bucket_adopt, ADMIN, text_of("old/a"), &layer, LARGE);
    bucket.deletes_adopted = true;
    MUST(command_bucket_put, ADMIN, &bucket, false);
    collect();
    assert_int_equal(STATE(OBJECT_ADOPTED), OBJECT_DEAD);
    assert_int_equal(RUN(command_bucket_adopt, ADMIN, text_of("old/a"), &layer, LARGE),
                     ERROR_DENIED);
    bucket.deletes_adopted = false;
    assert_int_equal(RUN(command_bucket_put, ADMIN, &bucket, false), ERROR_DENIED);
    fixture_end(&fixture);
}

static void test_adopt__is_no_reason_to_release_a_push(void **)
{
    begin_stored(STORE_BUCKET);
    collect();
    MUST(command_bucket_adopt, ADMIN, text_of("old/a"), &layer, LARGE);
    assert_int_equal(RUN(command_blob_commit, ADMIN, text_of("dev/a"), &layer, LARGE, 7,
                         (uint64_t[]){1}, 1, fixture.time_ms),
                     ERROR_UNAVAILABLE);
    assert_int_equal(STATE(OBJECT_ADOPTED), OBJECT_STORED);
    push("dev/a", LARGE);
    evict();
    assert_int_equal(record().n_holders, 2);
    assert_int_equal(objects().waiting.blobs, 1);
    assert_int_equal(objects().missing.blobs, 0);
    fixture_end(&fixture);
}

static void raise_level(void)
{
    for (uint64_t i = 1; i <= 3; i++) {
        MUST(command_member_announce, text_of("node/1"), i, LEVEL_8, text_of("2"));
    }
}

static void test_unreadable__is_lost_until_its_reason_ends(void **)
{
    const struct object_fault fault = {FAULT_ARCHIVED, 0, "it answered 403"};
    struct unreadable_object object;

    begin_stored(STORE_BUCKET);
    assert_int_not_equal(RUN(command_bucket_unreadable, 1, NAME(10), &fault), OK);
    raise_level();
    MUST(command_bucket_unreadable, 1, NAME(11), &fault);
    assert_int_equal(STATE(10), OBJECT_STORED);
    for (int way = 0; way < 3; way++) {
        MUST(command_bucket_unreadable, 1, NAME(10), &fault);
        MUST(command_bucket_unreadable, 2, NAME(10), &fault);
        assert_int_equal(STATE(10), OBJECT_LOST);
        assert_true(READ(catalog_unreadable(&txn, NAME(10), &object)));
        assert_string_equal(object.fault.text, fault.text);
        assert_int_equal(READ(catalog_count_unreadable(&txn).bytes), LARGE);
        if (way == 0) {
            STEP(found, 10);
        } else if (way == 1) {
            STEP(lost, 10);
        } else {
            collect();
        }
        assert_false(READ(catalog_unreadable(&txn, NAME(10), &object)));
        assert_int_equal(READ(catalog_count_unreadable(&txn).blobs), 0);
    }
    fixture_end(&fixture);
}

static enum error release_with(uint64_t member, struct copy_evidence evidence)
{
    return RUN(command_blob_release_confirmed, member, &layer, &evidence, 1);
}

static bool may_leave(uint64_t member, struct copy_evidence evidence)
{
    struct blob_record blob = record();

    return READ(copy_may_go(&txn, &blob, member, COPY_REMOVAL, &evidence));
}

static void test_evidence__must_be_of_the_present_object(void **)
{
    begin_stored(STORE_BUCKET);
    assert_int_equal(release_with(1, (struct copy_evidence){.object = 10}), ERROR_INVALID);
    raise_level();
    assert_int_equal(release_with(1, (struct copy_evidence){0, {2}, 1}), OK);
    assert_int_equal(release_with(1, (struct copy_evidence){.object = 11}), OK);
    assert_int_equal(record().n_holders, 2);
    assert_false(may_leave(1, (struct copy_evidence){0, {1, 2, 3}, 3}));
    assert_true(may_leave(1, (struct copy_evidence){.object = 10}));
    assert_int_equal(release_with(1, (struct copy_evidence){.object = 10}), OK);
    assert_int_equal(record().n_holders, 1);
    STEP(lost, 10);
    assert_int_equal(release_with(2, (struct copy_evidence){10, {1}, 1}), OK);
    assert_int_equal(record().n_holders, 1);
    assert_false(may_leave(2, (struct copy_evidence){10, {1}, 1}));
    fixture_end(&fixture);
}

static void test_upload__gets_a_new_object(void **)
{
    begin_stored(STORE_BOTH);
    push("dev/a", LARGE);
    assert_int_equal(STATE(10), OBJECT_STORED);
    raise_level();
    MUST(command_blob_mount, ADMIN, text_of("dev/b"), BYTES_NONE, &layer);
    assert_int_equal(STATE(10), OBJECT_STORED);
    push("dev/a", LARGE);
    assert_int_equal(STATE(10), OBJECT_DEAD);
    assert_int_equal(objects().waiting.blobs, 1);
    assert_int_equal(objects().missing.blobs, 0);
    fixture_end(&fixture);
}

static void test_number__tells_its_cluster(void **)
{
    static const char one[] = "fedcba98765432100123456789abcdef";
    static const char other[] = "fedcbb98765432100123456789abcdef";

    assert_int_equal(object_number_make(one, UINT64_MAX), 0xfedcbaffffffffff);
    assert_true(object_number_is_of(one, object_number_make(one, 0)));
    assert_false(object_number_is_of(other, object_number_make(one, UINT64_MAX)));
    assert_true(object_number_make("00000000", 0) > OBJECT_ADOPTED);
}

/* A key with any one byte changed is refused, or is exactly the key of another name. */
static void test_key__parses_only_itself(void **)
{
    struct object_name name = {.number = 0xabcdef}, read;
    char key[OBJECT_KEY_MAX], again[OBJECT_KEY_MAX];
    bool is_sums;

    bucket = (struct bucket_record){.prefix = text_of("a/b")};
    digest_of(DIGEST_SHA512, text_of(""), &name.digest);
    object_key(&bucket, &name, key);
    assert_true(bytes_starts_with(text_of(key), text_of("a/b/blobs/sha512/cf/cf83e1")));
    assert_true(bytes_ends_with(text_of(key), text_of("7da3e.0000000000abcdef")));
    for (size_t i = 0, size = strlen(key); i < size; i++) {
        const char right = key[i];

        assert_false(object_key_parse(&bucket, bytes_of(key, i), &read, &is_sums));
        for (unsigned byte = 0; byte < 256; byte++) {
            key[i] = (char)byte;
            if (object_key_parse(&bucket, bytes_of(key, size), &read, &is_sums)) {
                object_key(&bucket, &read, again);
                assert_memory_equal(again, key, size + 1);
            }
        }
        key[i] = right;
    }
    memcpy(key + strlen(key), OBJECT_SUMS_SUFFIX, sizeof OBJECT_SUMS_SUFFIX);
    assert_true(object_key_parse(&bucket, text_of(key), &read, &is_sums));
    assert_true(is_sums && read.number == name.number && digest_equal(&read.digest, &name.digest));
    name.number = OBJECT_ADOPTED;
    object_key(&bucket, &name, key);
    assert_true(bytes_starts_with(text_of(key), text_of("docker/registry/v2/blobs/sha512/cf/cf")));
    assert_false(object_key_parse(&bucket, text_of(key), &read, &is_sums));
}

static uint64_t evictable_copies(uint64_t member)
{
    struct digest digest;
    uint64_t n = 0;

    BLOB_CACHED_FOR_EACH(digest, &txn, member, NULL)
    {
        assert_true(digest_equal(&digest, &layer));
        n++;
    }
    return n;
}

static void test_eviction__is_offered_only_copies_that_the_bucket_replaces(void **)
{
    begin_stored(STORE_BOTH);
    assert_int_equal(READ(evictable_copies(1)), 0);
    assert_int_equal(set_store("", STORE_BUCKET), OK);
    assert_int_equal(READ(evictable_copies(1)), 1);
    assert_int_equal(READ(evictable_copies(3)), 0);
    MUST(command_blob_release, 1, &layer, 1);
    assert_int_equal(READ(evictable_copies(1)), 0);
    assert_int_equal(READ(evictable_copies(2)), 1);
    STEP(lost, 10); /* The copy on the second member is the last one now. */
    assert_int_equal(READ(evictable_copies(2)), 0);
    fixture_end(&fixture);
}

/* Takes ownership of after. */
static void assert_last_audit_record(const char *kind, json_t *after)
{
    struct audit_record last;
    json_t *stored = NULL;

    catalog_read(fixture.catalog, &txn);
    AUDIT_FOR_EACH_BACK (last, &txn, 0) {
        assert_true(bytes_equal_string(last.kind, kind));
        assert_true(bytes_equal(last.actor, ADMIN) && bytes_equal(last.object, bucket.name));
        stored = json_loadb((const char *)last.after.data, last.after.size, 0, NULL);
        break;
    }
    catalog_read_end(&txn);
    assert_true(json_equal(stored, after));
    json_decref(stored);
    json_decref(after);
}

static void test_prune__is_audited_and_keeps_known_objects(void **)
{
    const struct blobs_count deleted = {.blobs = 3, .bytes = 700};

    begin_stored(STORE_BUCKET);
    MUST(command_bucket_prune, ADMIN, true, NULL);
    assert_last_audit_record("bucket.prune-began", json_pack("{s:b}", "other_clusters", true));
    MUST(command_bucket_prune, ADMIN, true, &deleted);
    assert_last_audit_record("bucket.pruned", json_pack("{s:i, s:i}", "objects", 3, "bytes", 700));
    assert_int_equal(STATE(10), OBJECT_STORED);
    fixture_end(&fixture);
}

/* As begin_stored(), at LEVEL_8. The layer has lost three objects, and now has the object 13. */
static void begin_rewritten(void)
{
    begin_at(LEVEL_8);
    MUST(command_bucket_put, ADMIN, &bucket, false);
    assert_int_equal(set_store("", STORE_BOTH), OK);
    push("dev/a", LARGE);
    for (uint64_t number = 10; number <= 13; number++) {
        STEP(begin, number);
        STEP(stored, number);
        if (number < 13) {
            STEP(lost, number);
        }
    }
    assert_int_equal(STATE(13), OBJECT_STORED);
}

static uint64_t rewrite_due_ms(void)
{
    const struct blob_record blob = record();

    return READ(catalog_rewrite_due_ms(&txn, &layer, &blob));
}

static void test_rewrite__waits_after_three_losses_unless_a_client_uploads(void **)
{
    begin_rewritten();
    assert_int_equal(rewrite_due_ms(), 0);
    STEP(lost, 13);
    assert_in_range(rewrite_due_ms(), fixture.time_ms + 3599000, fixture.time_ms + 3600000);
    push("dev/a", LARGE);
    assert_int_equal(STATE(13), OBJECT_DEAD);
    assert_int_equal(rewrite_due_ms(), 0);
    fixture_end(&fixture);
}

/* The number of the object that is due after skipping some, in ms from now; 0: there is none. */
static uint64_t number_due(uint64_t ms, size_t skip)
{
    struct object_record due;

    return READ(catalog_objects_due(&txn, fixture.time_ms + ms, skip, &due, 1)) == 1
               ? due.name.number
               : 0;
}

static void test_deletion__takes_abandoned_objects_at_once_and_stored_ones_later(void **)
{
    begin_stored(STORE_BOTH);
    STEP(lost, 10);
    STEP(begin, 11);
    STEP(abandon, 11);
    STEP(begin, 12);
    STEP(stored, 12);
    assert_int_equal(number_due(0, 0), 11);
    assert_int_equal(number_due(0, 1), 0);
    assert_int_equal(number_due(7 * DAY_MS - 1, 1), 0);
    assert_int_equal(number_due(7 * DAY_MS, 0), 11);
    assert_int_equal(number_due(7 * DAY_MS, 1), 10);
    assert_int_equal(number_due(7 * DAY_MS, 2), 0);
    fixture_end(&fixture);
}

static void adopt_and_collect(void)
{
    MUST(command_bucket_adopt, ADMIN, text_of("dev/a"), &layer, LARGE);
    assert_int_equal(READ(catalog_count_unused(&txn).blobs), 0);
    collect();
    assert_int_equal(READ(catalog_count_unused(&txn).bytes), LARGE);
}

/* An object that was adopted again is in use, so it must leave the list of those to delete. */
static void test_adopted_object__is_deleted_only_while_unused_and_on_request(void **)
{
    begin_at(LEVEL_8);
    bucket.adopt_prefix = text_of("old");
    MUST(command_bucket_put, ADMIN, &bucket, false);
    adopt_and_collect();
    adopt_and_collect();
    assert_int_equal(number_due(30 * DAY_MS, 0), 0);
    bucket.deletes_adopted = true;
    MUST(command_bucket_put, ADMIN, &bucket, false);
    assert_int_equal(number_due(0, 0), 0);
    assert_int_equal(number_due(30 * DAY_MS, 0), OBJECT_ADOPTED);
    fixture_end(&fixture);
}

static size_t count_unreadable_after(const struct digest *after)
{
    struct unreadable_object object;
    size_t n = 0;

    OBJECT_UNREADABLE_FOR_EACH(object, &txn, after)
    {
        assert_int_equal(object.name.number, 13);
        n++;
    }
    return n;
}

static void test_unreadable__can_be_listed_in_pages(void **)
{
    begin_rewritten();
    MUST(command_bucket_unreadable, 1, NAME(13), &(struct object_fault){.cause = FAULT_ARCHIVED});
    assert_int_equal(READ(count_unreadable_after(&(struct digest){})), 1);
    assert_int_equal(READ(count_unreadable_after(&layer)), 0);
    fixture_end(&fixture);
}

/* Another bucket must not inherit these names, so the recount lasts until all are forgotten. */
static void test_delete__forgets_more_names_than_one_command_can(void **)
{
    struct object_name names[OBJECTS_BATCH_MAX];

    begin_stored(STORE_BOTH);
    for (uint64_t batch = 1; batch <= 2; batch++) {
        for (size_t i = 0; i < OBJECTS_BATCH_MAX; i++) {
            names[i] = (struct object_name){layer, batch * 1000 + i};
        }
        MUST(command_bucket_stored, 1, names, OBJECTS_BATCH_MAX);
    }
    MUST(command_bucket_delete, ADMIN, true);
    recount();
    assert_int_equal(READ(table_count(&txn, TABLE_OBJECTS)), 0);
    MUST(command_bucket_put, ADMIN, &bucket, false);
    fixture_end(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_level__an_old_member_is_named),
        cmocka_unit_test(test_encryption__needs_its_level),
        cmocka_unit_test(test_store__follows_all_users),
        cmocka_unit_test(test_writer__is_one_holder_unless_it_is_away),
        cmocka_unit_test(test_names__never_return),
        cmocka_unit_test(test_cold__needs_no_disk),
        cmocka_unit_test(test_release__only_of_cold_content_of_the_owner),
        cmocka_unit_test(test_put__moves_only_while_read_only),
        cmocka_unit_test(test_delete__waits_for_the_disks),
        cmocka_unit_test(test_delete__by_force_trusts_no_object),
        cmocka_unit_test(test_adopt__replaces_no_checked_copy),
        cmocka_unit_test(test_adopt__is_no_reason_to_release_a_push),
        cmocka_unit_test(test_unreadable__is_lost_until_its_reason_ends),
        cmocka_unit_test(test_evidence__must_be_of_the_present_object),
        cmocka_unit_test(test_upload__gets_a_new_object),
        cmocka_unit_test(test_number__tells_its_cluster),
        cmocka_unit_test(test_key__parses_only_itself),
        cmocka_unit_test(test_eviction__is_offered_only_copies_that_the_bucket_replaces),
        cmocka_unit_test(test_prune__is_audited_and_keeps_known_objects),
        cmocka_unit_test(test_rewrite__waits_after_three_losses_unless_a_client_uploads),
        cmocka_unit_test(test_deletion__takes_abandoned_objects_at_once_and_stored_ones_later),
        cmocka_unit_test(test_adopted_object__is_deleted_only_while_unused_and_on_request),
        cmocka_unit_test(test_unreadable__can_be_listed_in_pages),
        cmocka_unit_test(test_delete__forgets_more_names_than_one_command_can),
    };

    return cmocka_run_group_tests_name("store/bucket", tests, NULL, NULL);
}
