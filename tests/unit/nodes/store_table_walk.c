/* The walk that verifies a catalog finds damage to records and to the pages that lead to them. */

#include "store/catalog/table_walk.h"

#include "store/catalog/catalog_state.h"
#include "store/catalog/table_file.h"
#include "tests/lib/catalog_fixture.h"

constexpr unsigned RECORDS = 400;
constexpr unsigned KEY_SIZE = 16;

static struct bytes key_of(unsigned number, char text[KEY_SIZE + 1])
{
    snprintf(text, KEY_SIZE + 1, "walked-key-%05u", number % 100000);
    return text_of(text);
}

/* Fills a table of several pages in one transaction, so that the file has no old copies of them. */
static void fill(struct catalog_fixture *fixture)
{
    struct catalog_txn txn;
    char text[KEY_SIZE + 1];

    fixture_init(fixture);
    txn = (struct catalog_txn){.catalog = fixture->catalog};
    table_file_begin(fixture->catalog->current, true, &txn);
    for (unsigned i = 0; i < RECORDS; i++) {
        table_put(&txn, TABLE_COMMAND_ORDER, key_of(i, text), text_of("a value of some length"));
    }
    table_file_commit(&txn, 7);
    catalog_load_state(fixture->catalog);
}

static unsigned count_lost(struct catalog_txn *txn)
{
    char text[KEY_SIZE + 1];
    struct bytes value;
    unsigned n = 0;

    for (unsigned i = 0; i < RECORDS; i++) {
        n += table_get(txn, TABLE_COMMAND_ORDER, key_of(i, text), &value) != OK;
    }
    return n;
}

/* Returns the bytes of the whole file in LMDB's map, whose pages begin with their numbers. */
static struct bytes mapped_file(struct catalog_txn *txn)
{
    size_t page_size = table_file_page_size(txn->file), number;
    char text[KEY_SIZE + 1];
    const uint8_t *page;
    struct bytes value;
    struct stat info;
    int fd;

    assert_int_equal(table_get(txn, TABLE_COMMAND_ORDER, key_of(0, text), &value), OK);
    page = value.data - (uintptr_t)value.data % page_size;
    memcpy(&number, page, sizeof number);
    assert_true(mdb_env_get_fd(txn->file->mdb, &fd) == 0);
    assert_true(fstat(fd, &info) == 0);
    return bytes_of(page - number * page_size, (size_t)info.st_size);
}

/* The file has each key in a leaf page, and some also in an inner page, where the hash misses them.
 */
static void test_walk__finds_every_flipped_key_that_hides_a_record(void **)
{
    struct catalog_fixture fixture;
    struct catalog_txn txn;
    unsigned n_in_inner_pages = 0;
    struct bytes file;

    fill(&fixture);
    catalog_read(fixture.catalog, &txn);
    file = mapped_file(&txn);
    for (size_t at = 0; at + KEY_SIZE <= file.size; at++) {
        if (memcmp(file.data + at, "walked-key-", 11) != 0) {
            continue;
        }
        for (unsigned bit = 0; bit < 3; bit++) {
            struct reason why = {""};
            enum error error;

            fixture_flip_bit(file.data + at + KEY_SIZE - 1, bit);
            error = table_walk_all(&txn, &why);
            assert_int_equal(error, count_lost(&txn) > 0 ? ERROR_CORRUPT : OK);
            n_in_inner_pages += strstr(why.text, "its key does not find") != NULL;
            fixture_flip_bit(file.data + at + KEY_SIZE - 1, bit);
        }
    }
    assert_true(n_in_inner_pages >= 3);
    assert_int_equal(table_walk_all(&txn, NULL), OK);
    catalog_read_end(&txn);
    fixture_release(&fixture);
}

static void test_walk__a_clean_stop_does_not_keep_damage(void **)
{
    struct catalog_fixture fixture;
    struct catalog_txn txn;
    char text[KEY_SIZE + 1];
    struct bytes value;

    fill(&fixture);
    catalog_close(fixture.catalog);
    fixture_open(&fixture);
    assert_int_equal(catalog_applied_index(fixture.catalog), 7);
    catalog_read(fixture.catalog, &txn);
    assert_int_equal(table_get(&txn, TABLE_COMMAND_ORDER, key_of(200, text), &value), OK);
    fixture_flip_bit(value.data, 0);
    catalog_read_end(&txn);
    catalog_close(fixture.catalog);
    fixture_open(&fixture);
    assert_int_equal(catalog_applied_index(fixture.catalog), 0);
    fixture_release(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_walk__finds_every_flipped_key_that_hides_a_record),
        cmocka_unit_test(test_walk__a_clean_stop_does_not_keep_damage),
    };

    return cmocka_run_group_tests_name("store/table_walk", tests, NULL, NULL);
}
