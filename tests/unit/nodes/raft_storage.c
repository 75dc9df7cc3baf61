#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "raft/disk/snapshot_file.h"
#include "raft/disk/storage.h"
#include "tests/lib/storage_fixture.h"

#include <sched.h>
#include <signal.h>
#include <stdatomic.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/wait.h>

/* Bootstrap, entries of any size, a full disk. */

/* --- bootstrap ------------------------------------------------------------------------------- */

static void test_storage__bootstrap(void **)
{
    struct raft_configuration configuration, decoded;
    struct fixture f;

    storage_fixture_init(&f);
    fixture_configuration(&configuration);
    assert_int_equal(fixture_open_only(&f), OK);
    assert_true(storage_is_empty(f.storage));
    assert_int_equal(storage_bootstrap(f.storage, &configuration, &f.why), OK);
    for (int i = 0; i < 2; i++) {
        fixture_load(&f);
        assert_int_equal(f.term, 1);
        assert_int_equal(f.start, 1);
        assert_int_equal(f.n, 1);
        assert_int_equal(f.entries[0].type, RAFT_CHANGE);
        assert_int_equal(configuration_decode(bytes_of(f.entries[0].buf.base, f.entries[0].buf.len),
                                              &decoded, &f.why),
                         OK);
        assert_int_equal(decoded.n, 2);
        assert_string_equal(decoded.servers[1].address, "127.0.0.1:5002");
        raft_configuration_close(&decoded);
        fixture_fill(&f, 2 + (unsigned)i, 1, 1);
        fixture_close(&f);
        assert_int_equal(fixture_open_only(&f), OK);
        assert_int_equal(storage_bootstrap(f.storage, &configuration, &f.why), ERROR_EXISTS);
        if (i == 0) {
            fixture_close(&f);
            fixture_remove(f.directory);
            assert_int_equal(fixture_open_only(&f), OK);
            assert_int_equal(storage_bootstrap(f.storage, &configuration, &f.why), OK);
            fixture_close(&f);
            assert_int_equal(fixture_open_only(&f), OK);
        }
    }
    raft_configuration_close(&configuration);
    storage_fixture_end(&f);
}

static void test_configuration_decode__hostile_bytes(void **)
{
    struct raft_configuration configuration;
    struct raft_buffer encoded;
    struct reason why;

    fixture_configuration(&configuration);
    assert_int_equal(raft_configuration_encode(&configuration, &encoded), 0);
    raft_configuration_close(&configuration);
    for (size_t size = 0; size < 56; size++) {
        uint8_t *copy = malloc(size + 1);

        assert_non_null(copy);
        memcpy(copy, encoded.base, size);
        assert_int_equal(configuration_decode(bytes_of(copy, size), &configuration, &why),
                         ERROR_CORRUPT);
        free(copy);
    }
    memset((uint8_t *)encoded.base + 1, 0xff, 8);
    assert_int_equal(
        configuration_decode(bytes_of(encoded.base, encoded.len), &configuration, &why),
        ERROR_CORRUPT);
    raft_free(encoded.base);
}

/* --- space ----------------------------------------------------------------------------------- */

/* Between the process that writes and the one that looks on. */
struct progress {
    atomic_ullong index; /* Appended and synced up to here. */
    atomic_bool is_low;
};

/* On a small file system of its own: the log says early that space is low, uses up what it has, and
 * then waits for more rather than lose an entry. */
static void append_for_ever(const char *directory, struct progress *progress)
{
    struct fixture f;

    storage_fixture_init(&f);
    fixture_remove(f.root);
    snprintf(f.directory, sizeof f.directory, "%s", directory);
    if (storage_fixture_open(&f) != OK) {
        _exit(1);
    }
    storage_set_term(f.storage, 1);
    for (uint64_t index = 1;; index++) {
        unsigned before = f.done;

        /* The log may reach its end before it finds the disk full, so look while it waits, too. */
        fixture_start_append(&f, index, 1, 1);
        while (f.done == before) {
            struct storage_status status;

            uv_run(&f.loop, UV_RUN_ONCE);
            storage_status(f.storage, &status);
            if (f.is_low && status.is_low_space) {
                atomic_store(&progress->is_low, true);
            }
        }
        atomic_store(&progress->index, index);
    }
}

/* The log is low and has moved no further for a while. False: the process that writes ended. */
static bool waits_for_space(pid_t child, struct progress *progress)
{
    unsigned long long before = 0;
    int still = 0;

    while (still < 50) {
        unsigned long long now = atomic_load(&progress->index);

        if (waitpid(child, NULL, WNOHANG) != 0) {
            return false;
        }
        still = atomic_load(&progress->is_low) && now == before ? still + 1 : 0;
        before = now;
        usleep(10000);
    }
    return true;
}

/* Exit codes: 0 all held, 77 cannot mount here, else the step that failed. */
static int full_disk_in_namespace(const char *directory)
{
    struct progress *progress;
    unsigned long long stopped;
    struct fixture f;
    pid_t child;

    if (unshare(CLONE_NEWNS) != 0 || mount("none", "/", NULL, MS_REC | MS_PRIVATE, NULL) != 0 ||
        mkdir(directory, 0700) != 0 || mount("none", directory, "tmpfs", 0, "size=400k") != 0) {
        return 77;
    }
    progress =
        mmap(NULL, sizeof *progress, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    CHECK(progress != MAP_FAILED);
    child = fork();
    if (child == 0) {
        append_for_ever(directory, progress);
    }
    if (!waits_for_space(child, progress)) {
        return 2;
    }
    stopped = atomic_load(&progress->index);
    if (mount("none", directory, NULL, MS_REMOUNT, "size=8m") != 0) {
        return 3;
    }
    while (atomic_load(&progress->index) < stopped + 100) {
        if (waitpid(child, NULL, WNOHANG) != 0) {
            return 3;
        }
        usleep(1000);
    }
    kill(child, SIGKILL);
    waitpid(child, NULL, 0);
    storage_fixture_init(&f);
    fixture_remove(f.root);
    snprintf(f.directory, sizeof f.directory, "%s", directory);
    if (storage_fixture_open(&f) != OK || f.n < stopped + 100) {
        return 4;
    }
    for (uint64_t i = 0; i < f.n; i++) {
        uint8_t data[4000];
        size_t size = fixture_data(i + 1, 1, data);

        if (f.entries[i].buf.len != size || memcmp(f.entries[i].buf.base, data, size) != 0) {
            return 5;
        }
    }
    fixture_fill(&f, f.n + 1, 300, 1);
    fixture_close(&f);
    return 0;
}

static void test_storage__full_disk(void **)
{
    struct fixture f;
    pid_t child;
    int status;

    storage_fixture_init(&f);
    child = fork();
    assert_true(child >= 0);
    if (child == 0) {
        _exit(full_disk_in_namespace(f.directory));
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    storage_fixture_end(&f);
    assert_true(WIFEXITED(status));
    if (WEXITSTATUS(status) == 77) {
        print_message("skipped: a mount of its own needs root\n");
        skip();
    }
    assert_int_equal(WEXITSTATUS(status), 0);
}

static void test_storage__entries_of_any_size(void **)
{
    static const size_t sizes[] = {0, 1, 7, 8, 3999, 4000};
    struct raft_entry entries[6];
    struct fixture_append *append = calloc(1, sizeof *append);
    struct fixture f;

    assert_non_null(append);
    storage_fixture_init(&f);
    assert_int_equal(storage_fixture_open(&f), OK);
    storage_set_term(f.storage, 1);
    append->fixture = &f;
    append->req.data = append;
    for (size_t i = 0; i < 6; i++) {
        entries[i] = (struct raft_entry){.term = 1, .type = RAFT_BARRIER};
        entries[i].buf.len = sizes[i];
        entries[i].buf.base = calloc(1, sizes[i] + 1);
        assert_non_null(entries[i].buf.base);
    }
    storage_append(f.storage, &append->req, entries, 6, fixture_appended);
    fixture_wait(&f, 1);
    fixture_close(&f);
    assert_int_equal(storage_fixture_open(&f), OK);
    assert_int_equal(f.n, 6);
    for (size_t i = 0; i < 6; i++) {
        assert_int_equal(f.entries[i].buf.len, sizes[i]);
        assert_int_equal(f.entries[i].type, RAFT_BARRIER);
        free(entries[i].buf.base);
    }
    storage_fixture_end(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        /* First: it forks, and later ones leave libuv's pool running. */
        cmocka_unit_test(test_storage__full_disk),
        cmocka_unit_test(test_storage__bootstrap),
        cmocka_unit_test(test_configuration_decode__hostile_bytes),
        cmocka_unit_test(test_storage__entries_of_any_size),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
