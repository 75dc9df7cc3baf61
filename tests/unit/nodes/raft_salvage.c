#include "base/error.h"
#include "raft/disk/log_load.h"
#include "raft/disk/segment.h"
#include "tests/lib/storage_fixture.h"

/* What can still be read of a log that nobody goes on with, without a change to it. */

constexpr unsigned ENTRIES = 1200;

static void fill(struct fixture *f)
{
    storage_fixture_init(f);
    assert_int_equal(storage_fixture_open(f), OK);
    storage_set_term(f->storage, 1);
    for (uint64_t index = 1; index < ENTRIES; index += 40) {
        fixture_append(f, index, 40, 1);
    }
    fixture_close(f);
}

static void salvage(const struct fixture *f, uint64_t from, struct log_salvaged *out)
{
    char path[256];

    fixture_path(f, "log", path);
    assert_int_equal(log_salvage(path, FIXTURE_CLUSTER, FIXTURE_ID, from, out, NULL), OK);
}

/* All entries of out are as they were appended; its last index. */
static uint64_t check(const struct log_salvaged *out)
{
    uint8_t data[4000];

    for (size_t i = 0; i < out->loaded.n; i++) {
        const struct raft_entry *entry = &out->loaded.entries[i];
        size_t size = fixture_data(out->loaded.start_index + i, 1, data);

        assert_int_equal(entry->buf.len, size);
        assert_memory_equal(entry->buf.base, data, size);
    }
    return out->loaded.n == 0 ? 0 : out->loaded.start_index + out->loaded.n - 1;
}

static void test_salvage__an_intact_log_is_read_whole(void **)
{
    struct log_salvaged out;
    struct fixture f;

    fill(&f);
    salvage(&f, 0, &out);
    assert_int_equal(check(&out), ENTRIES);
    assert_int_equal(out.last_seen, ENTRIES);
    assert_string_equal(out.damage.text, "");
    log_loaded_release(&out.loaded);
    salvage(&f, ENTRIES, &out);
    assert_int_equal(out.loaded.n, 0);
    log_loaded_release(&out.loaded);
    storage_fixture_end(&f);
}

/* The rest can only be used by a state that has what is missing. */
static void test_salvage__damage_ends_it_and_what_follows_is_for_newer_states(void **)
{
    struct log_salvaged out;
    uint64_t before, after;
    struct fixture f;

    fill(&f);
    fixture_zero(&f, "log/segment-0000000000000002", 0, SEGMENT_HEADER_SIZE);
    salvage(&f, 0, &out);
    before = check(&out);
    assert_in_range(before, 1, ENTRIES - 1);
    assert_int_equal(out.loaded.start_index, 1);
    assert_int_equal(out.last_seen, ENTRIES);
    assert_non_null(strstr(out.damage.text, "segment-0000000000000002"));
    log_loaded_release(&out.loaded);

    salvage(&f, before, &out);
    assert_int_equal(out.loaded.n, 0);
    log_loaded_release(&out.loaded);

    salvage(&f, ENTRIES - 1, &out);
    assert_int_equal(check(&out), ENTRIES);
    after = out.loaded.start_index;
    assert_true(after > before + 1);
    log_loaded_release(&out.loaded);

    salvage(&f, after - 1, &out);
    assert_int_equal(out.loaded.start_index, after);
    log_loaded_release(&out.loaded);
    storage_fixture_end(&f);
}

static void test_salvage__entries_before_the_damage_of_a_segment_count(void **)
{
    struct log_salvaged out;
    struct segment_header header = {};
    struct fixture f;

    storage_fixture_init(&f);
    segment_layout(f.entry_max, f.segment_size, &header);
    assert_int_equal(storage_fixture_open(&f), OK);
    fixture_fill(&f, 1, 30, 1);
    fixture_close(&f);
    fixture_zero(&f, "log/segment-0000000000000001", segment_body_offset(&header) + 3000, 16);
    assert_int_equal(storage_fixture_open(&f), ERROR_CORRUPT);
    salvage(&f, 0, &out);
    assert_in_range(check(&out), 2, 28);
    assert_true(out.damage.text[0] != '\0');
    log_loaded_release(&out.loaded);
    storage_fixture_end(&f);
}

static void test_salvage__changes_nothing(void **)
{
    struct log_salvaged out;
    char command[600];
    struct fixture f;

    fill(&f);
    fixture_zero(&f, "log/segment-0000000000000002", 0, SEGMENT_HEADER_SIZE);
    fixture_keep(&f, "before");
    salvage(&f, 0, &out);
    log_loaded_release(&out.loaded);
    snprintf(command, sizeof command, "diff -r '%s' '%s/before'", f.directory, f.root);
    assert_int_equal(system(command), 0);
    storage_fixture_end(&f);
}

static void test_salvage__a_log_of_another_member_is_refused(void **)
{
    struct log_salvaged out;
    char path[256];
    struct fixture f;

    fill(&f);
    fixture_path(&f, "log", path);
    assert_int_equal(log_salvage(path, FIXTURE_CLUSTER, FIXTURE_ID + 1, 0, &out, NULL),
                     ERROR_FOREIGN);
    log_loaded_release(&out.loaded);
    assert_int_equal(log_salvage(f.root, FIXTURE_CLUSTER, FIXTURE_ID, 0, &out, NULL),
                     ERROR_NOT_FOUND);
    log_loaded_release(&out.loaded);
    storage_fixture_end(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_salvage__an_intact_log_is_read_whole),
        cmocka_unit_test(test_salvage__damage_ends_it_and_what_follows_is_for_newer_states),
        cmocka_unit_test(test_salvage__entries_before_the_damage_of_a_segment_count),
        cmocka_unit_test(test_salvage__changes_nothing),
        cmocka_unit_test(test_salvage__a_log_of_another_member_is_refused),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
