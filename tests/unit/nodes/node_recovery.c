#include "base/bytes.h"
#include "base/durable.h"
#include "base/error.h"
#include "node/cluster/data_state.h"
#include "node/cluster/files.h"
#include "node/cluster/init.h"
#include "node/cluster/recover.h"
#include "node/cluster/recovery_files.h"
#include "tests/lib/directory.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* The files of a member that becomes the first of a new cluster, and what is no such member. */

static void path_of(const char *directory, const char *name, char path[160])
{
    assert_true(snprintf(path, 160, "%s/%s", directory, name) < 160);
}

static bool is_there(const char *directory, const char *name)
{
    char path[160];

    path_of(directory, name, path);
    return access(path, F_OK) == 0;
}

static void put(const char *directory, const char *part, const char *name, const char *text)
{
    char path[160];

    path_of(directory, part, path);
    assert_int_equal(durable_make_directory(path, NULL), OK);
    assert_int_equal(durable_write(path, name, 0600, bytes_of_string(text), NULL), OK);
}

static void assert_text(const char *directory, const char *name, const char *expected)
{
    struct buffer text;

    assert_int_equal(durable_read(directory, name, 100, &text, NULL), OK);
    assert_string_equal(buffer_string(&text), expected);
    buffer_release(&text);
}

/* An old member, and a new one in recovery/. */
static void make(const char *directory)
{
    static const char *const parts[] = {"log", "snapshots", "meta", "tls"};

    put(directory, "", "node.json", "old");
    put(directory, "blobs", "b", "kept");
    put(directory, "quarantine/member", "x", "of an older one");
    assert_int_equal(recovery_files_begin(directory, NULL), OK);
    put(directory, RECOVERY_DIRECTORY, "node.json", "new");
    put(directory, RECOVERY_DIRECTORY, RECOVERY_REPORT, "{}");
    for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++) {
        char part[40];

        put(directory, parts[i], "file", "old");
        snprintf(part, sizeof part, RECOVERY_DIRECTORY "/%s", parts[i]);
        put(directory, part, "file", "new");
    }
}

static void assert_recovered(const char *directory)
{
    assert_false(recovery_is_interrupted(directory));
    assert_false(is_there(directory, RECOVERY_DIRECTORY));
    assert_text(directory, "node.json", "new");
    assert_text(directory, "log/file", "new");
    assert_text(directory, "snapshots/file", "new");
    assert_text(directory, "meta/file", "new");
    assert_text(directory, "tls/file", "new");
    assert_text(directory, "blobs/b", "kept");
    assert_text(directory, RECOVERY_REPORT, "{}");
    assert_text(directory, "quarantine/member/node.json", "old");
    assert_text(directory, "quarantine/member/log/file", "old");
    assert_text(directory, "quarantine/member/tls/file", "old");
    assert_false(is_there(directory, "quarantine/member/x"));
}

static void test_recovery__the_new_member_takes_the_place_of_the_old(void **)
{
    struct test_directory directory;

    test_directory_make(&directory);
    make(directory.path);
    assert_false(recovery_is_interrupted(directory.path));
    assert_int_equal(recovery_files_commit(directory.path, NULL), OK);
    assert_true(recovery_is_interrupted(directory.path));
    assert_int_equal(recovery_files_finish(directory.path, NULL), OK);
    assert_recovered(directory.path);
    test_directory_remove(&directory);
}

/* log/ is on another disk, and stays there. */
static void test_recovery__a_part_that_is_elsewhere_gets_new_content(void **)
{
    struct test_directory directory, elsewhere;
    char path[160];

    test_directory_make(&directory);
    test_directory_make(&elsewhere);
    make(directory.path);
    path_of(directory.path, "log/file", path);
    assert_int_equal(unlink(path), 0);
    path_of(directory.path, "log", path);
    assert_int_equal(rmdir(path), 0);
    assert_int_equal(symlink(elsewhere.path, path), 0);
    put(directory.path, "log", "older", "old");
    assert_int_equal(recovery_files_commit(directory.path, NULL), OK);
    assert_int_equal(recovery_files_finish(directory.path, NULL), OK);
    assert_text(elsewhere.path, "file", "new");
    assert_false(is_there(elsewhere.path, "older"));
    assert_text(directory.path, "quarantine/member/log/older", "old");
    assert_text(directory.path, "meta/file", "new");
    assert_text(directory.path, "node.json", "new");
    assert_false(is_there(directory.path, RECOVERY_DIRECTORY));
    test_directory_remove(&directory);
    test_directory_remove(&elsewhere);
}

static void move(const char *directory, const char *from, const char *to)
{
    char source[160], target[160];

    path_of(directory, from, source);
    path_of(directory, to, target);
    assert_int_equal(rename(source, target), 0);
}

/* As after a crash between any two steps; meanwhile nobody takes the directory for an empty one. */
static void test_recovery__goes_on_where_it_was_interrupted(void **)
{
    for (int step = 0; step < 4; step++) {
        struct data_state found;
        struct test_directory directory;
        struct reason why = {""};

        test_directory_make(&directory);
        make(directory.path);
        assert_int_equal(recovery_files_commit(directory.path, NULL), OK);
        if (step > 0) {
            move(directory.path, "log", "quarantine/member/log");
        }
        if (step > 1) {
            move(directory.path, "recovery/log", "log");
        }
        if (step > 2) {
            move(directory.path, "recovery/recovered.json", "recovered.json");
        }
        data_state_read(directory.path, &found);
        assert_int_equal(data_state_check_vacant(&found, "", &why), ERROR_FOREIGN);
        assert_non_null(strstr(why.text, "caisson cluster recover"));
        assert_int_equal(recovery_files_finish(directory.path, NULL), OK);
        assert_recovered(directory.path);
        test_directory_remove(&directory);
    }
}

static void test_recovery__one_that_never_got_far_changes_nothing(void **)
{
    struct data_state found;
    struct test_directory directory;

    test_directory_make(&directory);
    make(directory.path);
    data_state_read(directory.path, &found);
    assert_true(data_state_has_member(&found));
    assert_int_equal(recovery_files_drop(directory.path, NULL), OK);
    assert_false(is_there(directory.path, RECOVERY_DIRECTORY));
    assert_text(directory.path, "log/file", "old");
    test_directory_remove(&directory);
}

static enum error recover(const char *directory, struct reason *why)
{
    struct cluster_recovery recovery = {.directory = directory};
    enum error error = cluster_recover(&recovery, why);

    assert_null(recovery.report);
    return error;
}

static void test_recovery__says_what_cannot_be_recovered(void **)
{
    struct cluster_init init = {.admin_password = "a long password"};
    struct node_identity *identity = &init.files.identity;
    struct test_directory directory;
    struct reason why = {""};
    char path[160];

    test_directory_make(&directory);
    path_of(directory.path, "nothing", path);
    assert_int_equal(recover(path, &why), ERROR_NOT_FOUND);
    assert_false(is_there(directory.path, "nothing"));

    path_of(directory.path, "node", path);
    cluster_files_init(&init.files);
    snprintf(init.files.directory, sizeof init.files.directory, "%s", path);
    snprintf(identity->name, sizeof identity->name, "node-1");
    snprintf(identity->raft_address, sizeof identity->raft_address, "127.0.0.1:5100");
    snprintf(identity->data_address, sizeof identity->data_address, "127.0.0.1:5200");
    snprintf(identity->client_address, sizeof identity->client_address, "127.0.0.1:5000");
    assert_int_equal(cluster_init(&init, &why), OK);
    assert_int_equal(recover(path, &why), ERROR_BUSY); /* As while it runs. */
    cluster_files_release(&init.files);
    assert_int_equal(recover(path, &why), ERROR_NOT_FOUND); /* It never ran. */
    assert_true(is_there(path, "node.json") && !is_there(path, RECOVERY_DIRECTORY));
    test_directory_remove(&directory);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_recovery__the_new_member_takes_the_place_of_the_old),
        cmocka_unit_test(test_recovery__a_part_that_is_elsewhere_gets_new_content),
        cmocka_unit_test(test_recovery__goes_on_where_it_was_interrupted),
        cmocka_unit_test(test_recovery__one_that_never_got_far_changes_nothing),
        cmocka_unit_test(test_recovery__says_what_cannot_be_recovered),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
