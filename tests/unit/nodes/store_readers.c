/* Readers on two threads while a third one applies and restores: each view is whole. */

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/machine/catalog_restore.h"
#include "store/catalog/machine/catalog_snapshot.h"
#include "store/catalog/table.h"
#include "store/catalog/table_file.h"
#include "tests/lib/catalog_fuzz.h"

#include "store/catalog/table_walk.h"
#include <pthread.h>
#include <stdatomic.h>

struct shared {
    struct catalog *catalog;
    atomic_bool is_over;
    atomic_uint views, torn, backwards;
};

static void *read_views(void *data)
{
    struct shared *shared = data;
    uint64_t last = 0;

    while (!atomic_load(&shared->is_over)) {
        struct catalog_txn txn;
        uint64_t index;
        struct bytes tag;

        catalog_read(shared->catalog, &txn);
        index = catalog_txn_index(&txn);
        atomic_fetch_add(&shared->torn, table_walk_all(&txn, NULL) != OK);
        TAG_FOR_EACH (tag, &txn, text_of("dev/a"), BYTES_NONE) {
            /* Only the reading matters. */
        }
        catalog_read_end(&txn);
        atomic_fetch_add(&shared->backwards, index < last);
        last = index;
        atomic_fetch_add(&shared->views, 1);
    }
    return NULL;
}

struct pipe_buffer {
    struct buffer bytes;
    size_t at;
};

static enum error pipe_sink(void *data, struct bytes piece)
{
    struct pipe_buffer *pipe = data;

    buffer_append(&pipe->bytes, piece);
    return OK;
}

static enum error pipe_source(void *data, void *out, size_t size, size_t *n)
{
    struct pipe_buffer *pipe = data;
    struct bytes piece = bytes_slice(buffer_view(&pipe->bytes), pipe->at, size);

    if (piece.size > 0) {
        memcpy(out, piece.data, piece.size);
    }
    pipe->at += piece.size;
    *n = piece.size;
    return OK;
}

static void restore_itself(struct catalog *catalog)
{
    struct pipe_buffer pipe = {.at = 0};
    struct reason why;
    uint64_t index;
    struct catalog_view *view = catalog_view_open(catalog, &index);

    buffer_init(&pipe.bytes, (size_t)1 << 28);
    assert_int_equal(catalog_view_write(view, pipe_sink, &pipe, &why), OK);
    catalog_view_close(view);
    assert_int_equal(catalog_restore(catalog, index, pipe_source, &pipe, &why), OK);
    buffer_release(&pipe.bytes);
}

static void test_readers__see_whole_states(void **)
{
    struct shared shared;
    struct catalog_fixture fixture;
    pthread_t readers[2];
    struct fuzz fuzz;
    uint64_t index;
    size_t i;

    fixture_init(&fixture);
    fuzz_init(&fuzz, 5);
    shared.catalog = fixture.catalog;
    atomic_init(&shared.is_over, false);
    atomic_init(&shared.views, 0);
    atomic_init(&shared.torn, 0);
    atomic_init(&shared.backwards, 0);
    for (i = 0; i < 2; i++) {
        assert_int_equal(pthread_create(&readers[i], NULL, read_views, &shared), 0);
    }
    /* At least 1,500 entries, and until the readers have seen something of it. */
    for (index = 1; index <= 1500 || atomic_load(&shared.views) < 20; index++) {
        struct buffer command = fixture_command();

        fuzz_next(&fuzz, &command);
        fuzz_apply(fixture.catalog, index, index, &command, 1, NULL);
        buffer_release(&command);
        if (index % 250 == 0) {
            restore_itself(fixture.catalog);
        }
    }
    atomic_store(&shared.is_over, true);
    for (i = 0; i < 2; i++) {
        assert_int_equal(pthread_join(readers[i], NULL), 0);
    }
    assert_int_equal(atomic_load(&shared.torn), 0);
    assert_int_equal(atomic_load(&shared.backwards), 0);
    fuzz_release(&fuzz);
    fixture_release(&fixture);
}

static size_t pages_of(struct catalog *catalog)
{
    struct catalog_txn txn;
    MDB_envinfo info;

    catalog_read(catalog, &txn);
    assert_int_equal(mdb_env_info(txn.file->mdb, &info), 0);
    catalog_read_end(&txn);
    return info.me_last_pgno;
}

/* An idle reader with an old view would keep LMDB from reusing pages: ten or more for each entry.
 */
static void test_readers__keep_no_old_view_when_idle(void **)
{
    struct catalog_txn early, late;
    struct catalog_fixture fixture;
    size_t before;

    fixture_init(&fixture);
    before = pages_of(fixture.catalog);
    catalog_read(fixture.catalog, &early);
    catalog_read(fixture.catalog, &late);
    catalog_read_end(&early);
    assert_int_equal(fixture_blob(&fixture, "dev/a", "one"), OK);
    catalog_read_end(&late);
    for (int i = 0; i < 200; i++) {
        assert_int_equal(fixture_blob(&fixture, "dev/a", "one"), OK);
    }
    assert_true(pages_of(fixture.catalog) < before + 200);
    fixture_release(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_readers__see_whole_states),
        cmocka_unit_test(test_readers__keep_no_old_view_when_idle),
    };

    return cmocka_run_group_tests_name("store/readers", tests, NULL, NULL);
}
