/* Records near and above the limit: which commands are refused, and what snapshots make of them. */

#include "store/catalog/record_size.h"

#include "base/memory.h"
#include "base/pack.h"
#include "store/catalog/machine/catalog_restore.h"
#include "store/catalog/machine/catalog_snapshot.h"
#include "store/catalog/replay.h"
#include "store/catalog/snapshot_stream.h"
#include "tests/lib/catalog_fixture.h"
#include "tests/lib/seeds.h"

#define TEST_WRITE ((enum command_kind)900)
constexpr unsigned N_KEYS = 2;
/* Version 0.8 writes and reads no larger frame, its size included. */
constexpr unsigned OLD_FRAME_MAX = 4 * 1024 * 1024;

/* The longest keys make the largest frames. */
static struct bytes key_of(uint64_t number, uint8_t key[TABLE_KEY_MAX])
{
    memset(key, 'a' + (int)number, TABLE_KEY_MAX);
    return bytes_of(key, TABLE_KEY_MAX);
}

/* The body is [key, size, key, size, ...]. */
static void write_apply(const struct command_context *context, struct unpacker *body,
                        struct outcome *)
{
    for (size_t n = unpack_array(body); n > 0; n -= 2) {
        uint8_t room[TABLE_KEY_MAX];
        struct bytes key = key_of(unpack_uint(body), room);
        size_t size = unpack_uint(body);
        uint8_t *value = memory_alloc(size);

        memset(value, (int)(size % 251), size);
        table_put(context->txn, TABLE_AWAITED, key, bytes_of(value, size));
        free(value);
    }
}

static const struct command_row row = {TEST_WRITE, "test.write", write_apply};

static void begin(struct catalog_fixture *fixture, unsigned level)
{
    fixture_init(fixture);
    catalog_close(fixture->catalog);
    fixture_add_rows(fixture, &row, 1);
    fixture_open(fixture);
    fixture_set_level(fixture, level);
}

static enum error write_records(struct catalog_fixture *fixture, const size_t *pairs, size_t n)
{
    struct command_id id = fixture_id(fixture);
    struct buffer command = fixture_command();

    command_begin(&command, TEST_WRITE, &id, text_of("tester"));
    pack_array(&command, n);
    for (size_t i = 0; i < n; i++) {
        pack_uint(&command, pairs[i]);
    }
    return fixture_apply(fixture, &command);
}

static size_t size_of(struct catalog_fixture *fixture, size_t number)
{
    uint8_t room[TABLE_KEY_MAX];
    struct catalog_txn txn;
    struct bytes value;
    enum error error;

    catalog_read(fixture->catalog, &txn);
    error = table_get(&txn, TABLE_AWAITED, key_of(number, room), &value);
    catalog_read_end(&txn);
    return error == OK ? value.size : 0;
}

struct stream {
    struct buffer bytes;
    size_t at;
};

static enum error sink(void *data, struct bytes piece)
{
    buffer_append(&((struct stream *)data)->bytes, piece);
    return OK;
}

static enum error source(void *data, void *out, size_t size, size_t *n)
{
    struct stream *stream = data;
    struct bytes piece = bytes_slice(buffer_view(&stream->bytes), stream->at, size);

    if (piece.size > 0) {
        memcpy(out, piece.data, piece.size);
    }
    stream->at += *n = piece.size;
    return OK;
}

/* Checks that a snapshot restores the same state, and returns the size of its largest frame. */
static size_t copy_by_snapshot(struct catalog_fixture *from)
{
    struct stream stream = {.at = 0};
    struct catalog_fixture into;
    char before[65], after[65];
    size_t largest = 0, size;
    uint64_t index;
    struct catalog_view *view = catalog_view_open(from->catalog, &index);

    buffer_init(&stream.bytes, (size_t)1 << 28);
    assert_int_equal(catalog_view_write(view, sink, &stream, NULL), OK);
    catalog_view_close(view);
    fixture_init(&into);
    assert_int_equal(catalog_restore(into.catalog, index, source, &stream, NULL), OK);
    fixture_hash(from, before);
    fixture_hash(&into, after);
    assert_string_equal(before, after);
    fixture_release(&into);
    for (size_t at = 0; at < stream.bytes.size; at += size) {
        size = 0;
        for (size_t i = 0; i < SNAPSHOT_SIZE_SIZE; i++) {
            size = size << 8 | stream.bytes.data[at + i];
        }
        size += SNAPSHOT_SIZE_SIZE;
        largest = size > largest ? size : largest;
    }
    buffer_release(&stream.bytes);
    return largest;
}

static void test_record_size__the_largest_record_fits_a_snapshot_of_version_0_8(void **)
{
    struct catalog_fixture fixture;

    begin(&fixture, LEVEL_9);
    assert_int_equal(write_records(&fixture, (size_t[]){0, RECORD_SIZE_MAX + 1}, 2),
                     ERROR_TOO_LARGE);
    assert_non_null(strstr(fixture.result.why.text, "Split the change"));
    assert_int_equal(write_records(&fixture, (size_t[]){0, RECORD_SIZE_MAX}, 2), OK);
    assert_in_range(copy_by_snapshot(&fixture), RECORD_SIZE_MAX, OLD_FRAME_MAX);
    fixture_end(&fixture);
}

static size_t draw_size(unsigned *seed)
{
    static const size_t sizes[] = {1, RECORD_SIZE_MAX, RECORD_SIZE_MAX + 1, OLD_FRAME_MAX + 1,
                                   2 * OLD_FRAME_MAX + 77};

    return sizes[(size_t)rand_r(seed) % (sizeof sizes / sizeof sizes[0])];
}

/* Applies a command with two random writes, and compares the result with the rule. */
static void step(struct catalog_fixture *fixture, bool has_limit, unsigned *seed)
{
    size_t pairs[4], old[N_KEYS], new[N_KEYS];
    bool is_refused = false;

    for (size_t k = 0; k < N_KEYS; k++) {
        old[k] = new[k] = size_of(fixture, k);
    }
    for (size_t i = 0; i < 4; i += 2) {
        pairs[i] = (size_t)rand_r(seed) % N_KEYS;
        new[pairs[i]] = pairs[i + 1] = draw_size(seed);
    }
    for (size_t k = 0; k < N_KEYS; k++) {
        is_refused |= has_limit && new[k] > RECORD_SIZE_MAX && new[k] > old[k];
    }
    assert_int_equal(write_records(fixture, pairs, 4), is_refused ? ERROR_TOO_LARGE : OK);
    for (size_t k = 0; k < N_KEYS; k++) {
        assert_int_equal(size_of(fixture, k), is_refused ? old[k] : new[k]);
    }
}

static void test_record_size__older_records_stay_usable_but_do_not_grow(void **)
{
    for (unsigned i = 1; i <= SEEDS_OF(2); i++) {
        struct catalog_fixture fixture;
        unsigned seed = i;

        begin(&fixture, LEVEL_8);
        step(&fixture, false, &seed);
        assert_int_equal(write_records(&fixture, (size_t[]){0, (size_t)OLD_FRAME_MAX * i + 1}, 2),
                         OK);
        catalog_close(fixture.catalog);
        fixture_open(&fixture);
        fixture_set_level(&fixture, LEVEL_9);
        assert_true(copy_by_snapshot(&fixture) > OLD_FRAME_MAX);
        for (unsigned k = 0; k < 6; k++) {
            step(&fixture, true, &seed);
        }
        fixture_end(&fixture);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_record_size__the_largest_record_fits_a_snapshot_of_version_0_8),
        cmocka_unit_test(test_record_size__older_records_stay_usable_but_do_not_grow),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
