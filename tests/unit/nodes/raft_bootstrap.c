/* A log that begins with the state of another cluster. */

#include "base/bytes.h"
#include "base/error.h"
#include "raft/disk/snapshot_reader.h"
#include "raft/disk/storage_snapshot.h"
#include "raft/surviving_state.h"
#include "tests/lib/storage_fixture.h"

constexpr unsigned INDEX = 70000;
constexpr unsigned TERM = 41;

static const char content[] = "all that the machine knows";

/* --- a machine that only has a state ---------------------------------------------------------- */

struct machine_data {
    unsigned n_open;
    enum error error;
};

static void *snapshot_open(void *data, uint64_t *index)
{
    struct machine_data *machine = data;

    machine->n_open++;
    *index = INDEX;
    return machine;
}

static enum error snapshot_write(void *view, enum error (*sink)(void *, struct bytes),
                                 void *sink_data, struct reason *why)
{
    const struct machine_data *machine = view;
    enum error error = sink(sink_data, bytes_of_string(content));

    if (machine->error != OK) { /* cmocka has another fail(). */
        snprintf(why->text, sizeof why->text, "no more");
        error = machine->error;
    }
    return error;
}

static void snapshot_close(void *view)
{
    struct machine_data *machine = view;

    machine->n_open--;
}

static enum error found(struct fixture *f, enum error machine_error)
{
    struct machine_data data = {.error = machine_error};
    const struct surviving_state_founder founder = {.directory = f->directory,
                                                    .cluster = FIXTURE_CLUSTER,
                                                    .id = FIXTURE_ID,
                                                    .address = "10.0.0.9:5100",
                                                    .term = TERM,
                                                    .segment_size = f->segment_size,
                                                    .machine = {.data = &data,
                                                                .snapshot_open = snapshot_open,
                                                                .snapshot_write = snapshot_write,
                                                                .snapshot_close = snapshot_close}};
    enum error error = surviving_state_bootstrap(&founder, &f->why);

    assert_int_equal(data.n_open, 0);
    return error;
}

static void begin(struct fixture *f)
{
    storage_fixture_init(f);
    f->entry_max = STORAGE_ENTRY_MAX;
    f->segment_size = 4ull * STORAGE_ENTRY_MAX;
}

/* --- tests ------------------------------------------------------------------------------------ */

static void check_content(struct fixture *f)
{
    struct snapshot_reader *reader;
    char read[sizeof content] = "";
    size_t n = 1, size = 0;

    assert_int_equal(storage_snapshot_open(f->storage, INDEX, TERM, &reader, &f->why), OK);
    while (n > 0) {
        assert_int_equal(snapshot_reader_read(reader, read + size, sizeof read - 1 - size, &n), OK);
        size += n;
        if (size == sizeof read - 1) {
            break;
        }
    }
    assert_string_equal(read, content);
    snapshot_reader_close(reader);
}

static void check_snapshot(const struct fixture *f)
{
    assert_non_null(f->snapshot);
    assert_int_equal(f->snapshot->index, INDEX);
    assert_int_equal(f->snapshot->term, TERM);
    assert_int_equal(f->snapshot->configuration.n, 1);
    assert_int_equal(f->snapshot->configuration.servers[0].id, FIXTURE_ID);
    assert_int_equal(f->snapshot->configuration.servers[0].role, RAFT_VOTER);
    assert_non_null(strstr(f->snapshot->configuration.servers[0].address, "@10.0.0.9:5100"));
}

static void test_bootstrap__opens_as_a_log_behind_its_snapshot(void **)
{
    struct fixture f;

    begin(&f);
    assert_int_equal(found(&f, OK), OK);
    assert_int_equal(storage_fixture_open(&f), OK);
    assert_int_equal(f.term, TERM);
    assert_int_equal(f.vote, 0);
    assert_int_equal(f.start, INDEX + 1);
    assert_int_equal(f.n, 0);
    check_snapshot(&f);
    check_content(&f);
    fixture_fill(&f, INDEX + 1, 3, TERM + 1);
    fixture_close(&f);
    /* And once more, with entries behind it. */
    assert_int_equal(storage_fixture_open(&f), OK);
    check_snapshot(&f);
    fixture_check(&f, INDEX + 1, INDEX + 3, INDEX + 1, TERM + 1);
    storage_fixture_end(&f);
}

static void test_bootstrap__fails_with_the_machine(void **)
{
    struct fixture f;

    begin(&f);
    assert_int_equal(found(&f, ERROR_FULL), ERROR_FULL);
    assert_string_equal(f.why.text, "no more");
    assert_int_equal(storage_fixture_open(&f), OK);
    assert_null(f.snapshot);
    storage_fixture_end(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_bootstrap__opens_as_a_log_behind_its_snapshot),
        cmocka_unit_test(test_bootstrap__fails_with_the_machine),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
