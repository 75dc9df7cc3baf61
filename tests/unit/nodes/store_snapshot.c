/* Determinism and snapshots: the same entries give the same hash and the same results, on every
 * catalog, however it came by its state. */

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/replication.h"
#include "store/catalog/content/unfiled.h"
#include "store/catalog/machine/catalog.h"
#include "store/catalog/machine/catalog_restore.h"
#include "store/catalog/machine/catalog_snapshot.h"
#include "store/catalog/replay.h"
#include "store/catalog/repositories/manifest_commands.h"
#include "store/catalog/snapshot_stream.h"
#include "store/catalog/table.h"
#include "tests/lib/catalog_fuzz.h"
#include "tests/lib/seeds.h"

#include <fcntl.h>
#include <sys/wait.h>

/* A snapshot in memory. */
struct stream {
    struct buffer bytes;
    size_t at;
    size_t step; /* At most so many bytes at once. */
};

static enum error stream_sink(void *data, struct bytes piece)
{
    struct stream *stream = data;

    buffer_append(&stream->bytes, piece);
    return buffer_status(&stream->bytes);
}

static enum error stream_source(void *data, void *out, size_t size, size_t *n)
{
    struct stream *stream = data;
    struct bytes piece = bytes_slice(buffer_view(&stream->bytes), stream->at,
                                     size < stream->step ? size : stream->step);

    if (piece.size > 0) {
        memcpy(out, piece.data, piece.size);
    }
    stream->at += piece.size;
    *n = piece.size;
    return OK;
}

static uint64_t take_snapshot(struct catalog *catalog, struct stream *stream)
{
    struct reason why;
    uint64_t index;
    struct catalog_view *view = catalog_view_open(catalog, &index);

    *stream = (struct stream){.step = 7};
    buffer_init(&stream->bytes, (size_t)1 << 28);
    assert_int_equal(catalog_view_write(view, stream_sink, stream, &why), OK);
    catalog_view_close(view);
    return index;
}

static enum error restore(struct catalog *catalog, uint64_t index, struct stream *stream)
{
    struct reason why = {""};
    enum error error, checked;

    stream->at = 0;
    checked = catalog_restore_check(index, stream_source, stream, NULL);
    stream->at = 0;
    error = catalog_restore(catalog, index, stream_source, stream, &why);
    assert_int_equal(checked, error); /* A receiver knows the result before it drops its log. */
    if (error != OK) {
        assert_true(strlen(why.text) > 0);
    }
    return error;
}

/* --- random commands ------------------------------------------------------------------------- */

struct run {
    struct fuzz fuzz;
    struct buffer commands[FUZZ_ENTRY_MAX];
    size_t n;
    uint64_t index, time_ms;
};

static void run_init(struct run *run, uint64_t seed)
{
    size_t i;

    *run = (struct run){.index = 0};
    fuzz_init(&run->fuzz, seed);
    for (i = 0; i < FUZZ_ENTRY_MAX; i++) {
        buffer_init(&run->commands[i], (size_t)512 * 1024);
    }
}

static void run_release(struct run *run)
{
    size_t i;

    fuzz_release(&run->fuzz);
    for (i = 0; i < FUZZ_ENTRY_MAX; i++) {
        buffer_release(&run->commands[i]);
    }
}

/* The next entry; indexes have gaps, as barriers make them, and clocks jump. */
static void run_next(struct run *run)
{
    size_t i;

    run->index += 1 + fuzz_number(&run->fuzz, 2);
    run->time_ms = fuzz_number(&run->fuzz, 10) == 0 ? 3 : run->time_ms + 20;
    run->n = 1 + fuzz_number(&run->fuzz, FUZZ_ENTRY_MAX);
    for (i = 0; i < run->n; i++) {
        buffer_clear(&run->commands[i]);
        fuzz_next(&run->fuzz, &run->commands[i]);
    }
}

static void run_apply(const struct run *run, struct catalog *catalog, struct buffer *results)
{
    fuzz_apply(catalog, run->index, run->time_ms, run->commands, run->n, results);
}

static void assert_same(struct catalog_fixture *left, struct catalog_fixture *right)
{
    char left_hash[65], right_hash[65];

    fixture_hash(left, left_hash);
    fixture_hash(right, right_hash);
    assert_string_equal(left_hash, right_hash);
    assert_int_equal(catalog_applied_index(left->catalog), catalog_applied_index(right->catalog));
}

/* One thread: the thread sanitizer has nothing to find here, and takes ten times as long. */
#ifdef __SANITIZE_THREAD__
constexpr int FUZZ_COMMANDS = 4000;
#else
constexpr int FUZZ_COMMANDS = 20000;
#endif

/* One catalog sees everything. A second one does, and is stopped cleanly and opened now and then. A
 * third one is restored from the first one's snapshots all the time. */
static void test_fuzz__all_ways_lead_to_one_state(void **)
{
    struct catalog_fixture all, stopped, restored;
    struct buffer results[3];
    struct stream stream;
    size_t i, entries = 0, commands = 0;
    struct run run;

    fixture_init(&all);
    fixture_init(&stopped);
    fixture_init(&restored);
    run_init(&run, 20261123);
    for (i = 0; i < 3; i++) {
        buffer_init(&results[i], (size_t)1 << 24);
    }
    for (; commands < FUZZ_COMMANDS; commands += run.n) {
        run_next(&run);
        for (i = 0; i < 3; i++) {
            buffer_clear(&results[i]);
        }
        run_apply(&run, all.catalog, &results[0]);
        run_apply(&run, stopped.catalog, &results[1]);
        run_apply(&run, restored.catalog, &results[2]);
        assert_true(bytes_equal(buffer_view(&results[0]), buffer_view(&results[1])));
        assert_true(bytes_equal(buffer_view(&results[0]), buffer_view(&results[2])));
        entries++;
        if (entries % 500 == 0) {
            catalog_close(stopped.catalog);
            fixture_open(&stopped);
            assert_same(&all, &stopped);
        }
        if (entries % 1200 == 0) {
            uint64_t index = take_snapshot(all.catalog, &stream);

            assert_int_equal(index, run.index);
            assert_int_equal(restore(restored.catalog, index, &stream), OK);
            buffer_release(&stream.bytes);
            assert_same(&all, &restored);
        }
    }
    assert_same(&all, &stopped);
    assert_same(&all, &restored);
    run_release(&run);
    for (i = 0; i < 3; i++) {
        buffer_release(&results[i]);
    }
    fixture_release(&all);
    fixture_release(&stopped);
    fixture_release(&restored);
}

/* Returns the number of unfiled blobs, on which records, groups and bytes must agree. */
static uint64_t count_unfiled(struct catalog *catalog)
{
    uint64_t n = 0, grouped = 0;
    struct holder_group group;
    struct blob_record blob;
    struct catalog_txn txn;
    struct buffer content;
    struct digest digest;

    buffer_init(&content, UNFILED_SIZE_MAX);
    catalog_read(catalog, &txn);
    BLOB_FOR_EACH (digest, blob, &txn, &(struct digest){}) {
        assert_int_equal(catalog_unfiled_read(&txn, &digest, &content), blob.is_unfiled);
        n += blob.is_unfiled;
    }
    HOLDER_GROUP_FOR_EACH (group, &txn) {
        grouped += group.is_unfiled ? group.blobs : 0;
    }
    assert_int_equal(grouped, n);
    assert_int_equal(table_count(&txn, TABLE_UNFILED), n);
    catalog_read_end(&txn);
    buffer_release(&content);
    return n;
}

/* A catalog that gets unfiled content by a snapshot goes on as one that saw its commands. */
static void test_fuzz__unfiled_content_is_in_snapshots(void **)
{
    uint64_t n_sent = 0, n_ended = 0;

    for (uint64_t seed = 1; seed <= 3; seed++) {
        struct catalog_fixture all, restored;
        struct stream stream;
        struct run run;

        fixture_init(&all);
        fixture_init(&restored);
        fixture_set_level(&all, LEVEL_7);
        run_init(&run, seed);
        run.fuzz.carries_content = true;
        run.index = all.index;
        for (unsigned i = 0; i < 200; i++) {
            uint64_t before = count_unfiled(all.catalog);

            if (i == 0 || i == 20) {
                uint64_t index = take_snapshot(all.catalog, &stream);

                assert_int_equal(restore(restored.catalog, index, &stream), OK);
                buffer_release(&stream.bytes);
                n_sent += count_unfiled(restored.catalog);
            }
            run_next(&run);
            run_apply(&run, all.catalog, NULL);
            run_apply(&run, restored.catalog, NULL);
            n_ended += count_unfiled(restored.catalog) < before;
        }
        assert_same(&all, &restored);
        run_release(&run);
        fixture_release(&all);
        fixture_release(&restored);
    }
    assert_true(n_sent > 0 && n_ended > 0);
}

/* --- the catalog's own laws, checked on a random state --------------------------------------- */

static void test_fuzz__derived_tables_agree(void **)
{
    uint64_t grouped = 0, grouped_bytes = 0;
    struct holder_group group;
    struct blob_record blob;
    struct digest digest;
    struct replication_count count;
    struct catalog_fixture fixture;
    struct catalog_txn txn;
    uint64_t bytes = 0;
    struct run run;
    size_t i;

    fixture_init(&fixture);
    run_init(&run, 7);
    for (i = 0; i < 3000; i++) {
        run_next(&run);
        run_apply(&run, fixture.catalog, NULL);
    }
    catalog_read(fixture.catalog, &txn);
    assert_true(table_count(&txn, TABLE_TAGS) > 3);
    assert_int_equal(table_count(&txn, TABLE_TAGS), table_count(&txn, TABLE_TAGS_BY_DIGEST));
    assert_int_equal(table_count(&txn, TABLE_BLOBS), table_count(&txn, TABLE_BLOBS_BY_HOLDERS));
    HOLDER_GROUP_FOR_EACH (group, &txn) {
        grouped += group.blobs;
        grouped_bytes += group.bytes;
    }
    assert_int_equal(grouped, table_count(&txn, TABLE_BLOBS));
    BLOB_FOR_EACH (digest, blob, &txn, &(struct digest){}) {
        bytes += blob.size;
    }
    assert_int_equal(grouped_bytes, bytes);
    catalog_count_replication(&txn, 3, &count);
    assert_int_equal(count.blobs, grouped);
    catalog_read_end(&txn);
    run_release(&run);
    fixture_release(&fixture);
}

/* --- batching -------------------------------------------------------------------------------- */

/* All keys and values of a table. */
static struct buffer records_of(struct catalog *catalog, enum table table)
{
    struct catalog_txn txn;
    struct buffer records;

    buffer_init(&records, (size_t)1 << 28);
    catalog_read(catalog, &txn);
    TABLE_FOR_EACH (row, &txn, table) {
        buffer_append(&records, row.key);
        buffer_append(&records, row.value);
    }
    catalog_read_end(&txn);
    return records;
}

/* How commands are grouped into entries shows in the indexes of records and nowhere else. */
static void test_fuzz__batching_changes_only_indexes(void **)
{
    static const enum table tables[] = {
        TABLE_REPOSITORIES,         TABLE_LINKS,          TABLE_BLOBS,         TABLE_MANIFESTS,
        TABLE_REPOSITORY_MANIFESTS, TABLE_TAGS_BY_DIGEST, TABLE_REFERRERS,     TABLE_USERS,
        TABLE_REFERENCE_COUNTS,     TABLE_HOLDER_SETS,    TABLE_COMMAND_ORDER, TABLE_JOIN_TOKENS};
    struct catalog_fixture one, many;
    struct run run;
    size_t i, k;

    fixture_init(&one);
    fixture_init(&many);
    run_init(&run, 99);
    for (i = 0; i < 1000; i++) {
        run_next(&run);
        fuzz_apply(many.catalog, i + 1, 1, run.commands, run.n, NULL);
        for (k = 0; k < run.n; k++) {
            fuzz_apply(one.catalog, ++one.index, 1, &run.commands[k], 1, NULL);
        }
    }
    for (i = 0; i < sizeof tables / sizeof tables[0]; i++) {
        struct buffer left = records_of(one.catalog, tables[i]);
        struct buffer right = records_of(many.catalog, tables[i]);

        assert_true(bytes_equal(buffer_view(&left), buffer_view(&right)));
        buffer_release(&left);
        buffer_release(&right);
    }
    run_release(&run);
    fixture_release(&one);
    fixture_release(&many);
}

/* --- snapshots ------------------------------------------------------------------------------- */

static void test_snapshot__is_of_its_moment_and_restores_twice(void **)
{
    struct catalog_fixture from, into;
    struct reason why;
    struct stream stream = {.step = 1000};
    struct catalog_view *view;
    char before[65], after[65];
    uint64_t index;

    fixture_init(&from);
    fixture_init(&into);
    (void)fixture_image(&from, "dev/a", "one", "v1");
    fixture_hash(&from, before);
    view = catalog_view_open(from.catalog, &index);
    (void)fixture_image(&from, "dev/a", "two", "v1");
    buffer_init(&stream.bytes, (size_t)1 << 28);
    assert_int_equal(catalog_view_write(view, stream_sink, &stream, &why), OK);
    catalog_view_close(view);
    assert_int_equal(index, 3);

    (void)fixture_image(&into, "dev/other", "three", "v3"); /* To be forgotten. */
    assert_int_equal(restore(into.catalog, index, &stream), OK);
    fixture_hash(&into, after);
    assert_string_equal(before, after);
    assert_int_equal(restore(into.catalog, index + 4, &stream), OK); /* Barriers followed it. */
    assert_int_equal(catalog_applied_index(into.catalog), index + 4);
    fixture_hash(&into, after);
    assert_string_equal(before, after);
    assert_int_equal(restore(into.catalog, index - 1, &stream), ERROR_CORRUPT);
    buffer_release(&stream.bytes);
    catalog_close(into.catalog);
    fixture_open(&into);
    fixture_hash(&into, after);
    assert_string_equal(before, after);
    fixture_release(&from);
    fixture_release(&into);
}

/* Larger than the pieces in which it is read; several of them, at all offsets in these. */
static void test_snapshot__takes_large_records(void **)
{
    struct catalog_fixture from, into;
    struct manifest_put put;
    struct stream stream;
    char before[65], after[65], name[16];
    struct buffer text;
    uint64_t index;

    fixture_init(&from);
    fixture_init(&into);
    buffer_init(&text, 500000);
    for (size_t i = 0; i < 12; i++) {
        snprintf(name, sizeof name, "large-%zu", i);
        put = fixture_put_of("dev/a", name);
        while (text.size < 40000 * i) {
            buffer_append_string(&text, name);
        }
        put.annotations = buffer_view(&text);
        assert_int_equal(fixture_put(&from, &put), OK);
    }
    fixture_hash(&from, before);
    index = take_snapshot(from.catalog, &stream);
    stream.step = 100000;
    assert_int_equal(restore(into.catalog, index, &stream), OK);
    fixture_hash(&into, after);
    assert_string_equal(before, after);
    buffer_release(&text);
    buffer_release(&stream.bytes);
    fixture_release(&from);
    fixture_release(&into);
}

/* Every byte flipped, every length cut: refused with the old state in place, or harmless. */
static void test_snapshot__damage_is_refused(void **)
{
    struct catalog_fixture from, into;
    struct stream stream, bad;
    char before[65], after[65];
    uint64_t index;
    size_t i;

    fixture_init(&from);
    fixture_init(&into);
    (void)fixture_image(&from, "dev/a", "one", "v1");
    (void)fixture_image(&into, "dev/b", "two", "v2");
    fixture_hash(&into, before);
    index = take_snapshot(from.catalog, &stream);
    bad.step = 4096;
    for (i = 0; i < stream.bytes.size; i += 37) {
        buffer_init(&bad.bytes, (size_t)1 << 28);
        buffer_append(&bad.bytes, buffer_view(&stream.bytes));
        bad.bytes.data[i] ^= 0x41;
        assert_int_not_equal(restore(into.catalog, index, &bad), OK);
        bad.bytes.data[i] ^= 0x41;
        bad.bytes.size = i;
        assert_int_not_equal(restore(into.catalog, index, &bad), OK);
        buffer_release(&bad.bytes);
    }
    buffer_init(&bad.bytes, (size_t)1 << 28);
    buffer_append(&bad.bytes, buffer_view(&stream.bytes));
    buffer_append_byte(&bad.bytes, 0);
    assert_int_not_equal(restore(into.catalog, index, &bad), OK);
    buffer_release(&bad.bytes);
    fixture_hash(&into, after);
    assert_string_equal(before, after);
    assert_int_equal(restore(into.catalog, index, &stream), OK);
    buffer_release(&stream.bytes);
    fixture_release(&from);
    fixture_release(&into);
}

/* A snapshot with one record, of the table `name`; its hash is made for the table `hashed`. */
static void snapshot_of_table(const char *name, const char *hashed, struct stream *out)
{
    const struct bytes key = BYTES_LITERAL("key"), value = BYTES_LITERAL("value");
    uint64_t hash[4] = {};
    struct buffer frames[4];
    char text[65];

    for (size_t i = 0; i < 4; i++) {
        buffer_init(&frames[i], 255);
        pack_array(&frames[i], i == FRAME_HEAD ? 4 : i == FRAME_TABLE ? 2 : 3);
        pack_uint(&frames[i], i);
    }
    pack_text(&frames[FRAME_HEAD], SNAPSHOT_MAGIC);
    pack_uint(&frames[FRAME_HEAD], SNAPSHOT_FORMAT);
    pack_uint(&frames[FRAME_HEAD], 1);
    pack_text(&frames[FRAME_TABLE], name);
    pack_bin(&frames[FRAME_RECORD], key);
    pack_bin(&frames[FRAME_RECORD], value);
    state_hash_add_unknown(hash, hashed, key, value);
    state_hash_format(hash, text);
    pack_uint(&frames[FRAME_END], 1);
    pack_text(&frames[FRAME_END], text);
    *out = (struct stream){.step = 7};
    buffer_init(&out->bytes, 4096);
    for (size_t i = 0; i < 4; i++) {
        const uint8_t size[SNAPSHOT_SIZE_SIZE] = {0, 0, 0, (uint8_t)frames[i].size};

        buffer_append(&out->bytes, bytes_of(size, sizeof size));
        buffer_append(&out->bytes, buffer_view(&frames[i]));
        buffer_release(&frames[i]);
    }
}

/* One calls for an upgrade, the other for an earlier backup. */
static void test_snapshot__a_newer_table_differs_from_a_damaged_name(void **)
{
    static const struct {
        const char *name, *hashed;
        enum error error;
    } cases[] = {{"later", "later", ERROR_UNSUPPORTED},
                 {"tagr", "tags", ERROR_CORRUPT},
                 {"tags", "tags", OK}};
    struct catalog_fixture into;
    struct stream stream;

    fixture_init(&into);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        snapshot_of_table(cases[i].name, cases[i].hashed, &stream);
        assert_int_equal(restore(into.catalog, 1, &stream), cases[i].error);
        buffer_release(&stream.bytes);
    }
    fixture_release(&into);
}

static enum error broken_sink(void *data, struct bytes piece)
{
    (void)piece;
    return ++*(size_t *)data > 10 ? ERROR_FULL : OK;
}

static void test_snapshot__failing_sink_is_told(void **)
{
    struct catalog_fixture fixture;
    struct catalog_view *view;
    struct reason why = {""};
    uint64_t index;
    size_t n = 0;

    fixture_init(&fixture);
    (void)fixture_image(&fixture, "dev/a", "one", "v1");
    view = catalog_view_open(fixture.catalog, &index);
    assert_int_equal(catalog_view_write(view, broken_sink, &n, &why), ERROR_FULL);
    assert_int_equal(n, 11);
    catalog_view_close(view);
    fixture_release(&fixture);
}

/* --- damaged catalogs ------------------------------------------------------------------------ */

static enum error exit_at_last_frame(void *, struct bytes piece)
{
    if (piece.data[SNAPSHOT_SIZE_SIZE + 1] == FRAME_END) {
        _exit(0);
    }
    return OK;
}

/* Returns true if a child process completes a snapshot, and false if it stops as a node would. */
static bool yields_snapshot(struct catalog *catalog)
{
    uint64_t index;
    struct catalog_view *view = catalog_view_open(catalog, &index);
    pid_t child = fork();
    int status;

    assert_true(child >= 0);
    if (child == 0) {
        dup2(open("/dev/null", O_WRONLY), STDERR_FILENO);
        _exit(catalog_view_write(view, exit_at_last_frame, NULL, NULL) == OK ? 1 : 2);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    catalog_view_close(view);
    assert_true(WIFEXITED(status));
    assert_true(WEXITSTATUS(status) == 0 || WEXITSTATUS(status) == EXIT_FAIL_STOP);
    return WEXITSTATUS(status) == 0;
}

/* Returns a random byte of a key or a value in the table's file, or NULL if there is none. */
static const uint8_t *pick_byte(struct fuzz *fuzz, struct catalog_txn *txn, enum table table,
                                bool is_key)
{
    const uint8_t *picked = NULL;
    uint64_t n = 0;

    TABLE_FOR_EACH (row, txn, table) {
        struct bytes part = is_key ? row.key : row.value;

        if (part.size > 0 && fuzz_number(fuzz, ++n) == 0) {
            picked = part.data + fuzz_number(fuzz, part.size);
        }
    }
    return picked;
}

/* Returns false if the table has no such byte. */
static bool try_flip(struct fuzz *fuzz, struct catalog_fixture *from, struct catalog_fixture *into,
                     enum table table, bool is_key)
{
    unsigned bit = (unsigned)fuzz_number(fuzz, 8);
    struct catalog_txn txn;
    struct stream stream;
    const uint8_t *at;

    catalog_read(from->catalog, &txn);
    at = pick_byte(fuzz, &txn, table, is_key);
    if (at != NULL) {
        fixture_flip_bit(at, bit);
        if (yields_snapshot(from->catalog)) {
            uint64_t index = take_snapshot(from->catalog, &stream);

            /* Only the wording of a command's result is no part of the state. */
            assert_true(table == TABLE_COMMANDS && !is_key);
            assert_int_equal(restore(into->catalog, index, &stream), OK);
            assert_same(from, into);
            buffer_release(&stream.bytes);
        }
        fixture_flip_bit(at, bit);
    }
    catalog_read_end(&txn);
    return at != NULL;
}

static void test_fuzz__a_flipped_bit_in_the_catalog_yields_no_snapshot(void **)
{
    for (uint64_t seed = 1; seed <= SEEDS_OF(5u); seed++) {
        struct catalog_fixture from, into;
        unsigned n_flips = 0;
        struct run run;

        fixture_init(&from);
        fixture_init(&into);
        run_init(&run, seed);
        for (unsigned i = 0; i < 200; i++) {
            run_next(&run);
            run_apply(&run, from.catalog, NULL);
        }
        for (unsigned table = 0; table < TABLE_N; table++) {
            n_flips += try_flip(&run.fuzz, &from, &into, (enum table)table, true);
            n_flips += try_flip(&run.fuzz, &from, &into, (enum table)table, false);
        }
        assert_true(n_flips >= 20);
        assert_true(yields_snapshot(from.catalog));
        run_release(&run);
        fixture_release(&from);
        fixture_release(&into);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_fuzz__all_ways_lead_to_one_state),
        cmocka_unit_test(test_fuzz__unfiled_content_is_in_snapshots),
        cmocka_unit_test(test_fuzz__derived_tables_agree),
        cmocka_unit_test(test_fuzz__batching_changes_only_indexes),
        cmocka_unit_test(test_snapshot__is_of_its_moment_and_restores_twice),
        cmocka_unit_test(test_snapshot__takes_large_records),
        cmocka_unit_test(test_snapshot__damage_is_refused),
        cmocka_unit_test(test_snapshot__a_newer_table_differs_from_a_damaged_name),
        cmocka_unit_test(test_snapshot__failing_sink_is_told),
        cmocka_unit_test(test_fuzz__a_flipped_bit_in_the_catalog_yields_no_snapshot),
    };

    return cmocka_run_group_tests_name("store/snapshot", tests, NULL, NULL);
}
