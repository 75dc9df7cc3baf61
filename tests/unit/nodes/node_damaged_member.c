#include "base/bytes.h"
#include "base/durable.h"
#include "base/error.h"
#include "node/cluster/damaged_member.h"
#include "tests/lib/directory.h"

#include <sched.h>
#include <sys/mount.h>
#include <sys/wait.h>
#include <unistd.h>

/* What becomes of the files of a member that gives itself up. */

static bool is_there(const char *directory, const char *name)
{
    char path[128];

    snprintf(path, sizeof path, "%s/%s", directory, name);
    return access(path, F_OK) == 0;
}

static bool put(const char *directory, const char *part, const char *name)
{
    char path[128];

    snprintf(path, sizeof path, "%s/%s", directory, part);
    return durable_make_directory(path, NULL) == OK &&
           durable_write(path, name, 0600, BYTES_LITERAL("x"), NULL) == OK;
}

static bool give_up(const char *directory)
{
    return durable_write(directory, "node.json", 0600, BYTES_LITERAL("{}"), NULL) == OK &&
           damaged_member_mark(directory, NULL) == OK && damaged_member_is_marked(directory) &&
           damaged_member_clear(directory, NULL) == OK &&
           damaged_member_finish(directory, NULL) == OK && !damaged_member_is_marked(directory);
}

static void test_given_up__old_files_go_aside(void **)
{
    struct test_directory directory;

    test_directory_make(&directory);
    assert_true(put(directory.path, "log", "vote") && put(directory.path, "blobs", "b"));
    assert_true(give_up(directory.path));
    assert_false(is_there(directory.path, "log"));
    assert_true(is_there(directory.path, "quarantine/member/log/vote"));
    assert_true(is_there(directory.path, "quarantine/member/node.json"));
    assert_true(is_there(directory.path, "blobs/b"));
    test_directory_remove(&directory);
}

/* Exit codes: 0 all held, 77 cannot mount here, else the step that failed. */
static int give_up_in_namespace(const char *directory)
{
    char path[128];

    snprintf(path, sizeof path, "%s/log", directory);
    if (unshare(CLONE_NEWNS) != 0 || mount("none", "/", NULL, MS_REC | MS_PRIVATE, NULL) != 0 ||
        mkdir(path, 0700) != 0 || mount("none", path, "tmpfs", 0, "size=400k") != 0) {
        return 77;
    }
    if (!put(directory, "log", "vote") || !put(directory, "log/deep", "file") ||
        !put(directory, "meta", "data")) {
        return 1;
    }
    if (!give_up(directory)) {
        return 2;
    }
    if (!is_there(directory, "log") || is_there(directory, "log/vote") ||
        is_there(directory, "log/deep")) {
        return 3;
    }
    return is_there(directory, "quarantine/member/meta/data") &&
                   is_there(directory, "quarantine/member/log/vote")
               ? 0
               : 4;
}

/* The cluster has taken the new member by then: a failure would cost a token at each start. */
static void test_given_up__a_log_on_a_mount_of_its_own_is_copied_and_emptied(void **)
{
    struct test_directory directory;
    pid_t child;
    int status;

    test_directory_make(&directory);
    child = fork();
    assert_true(child >= 0);
    if (child == 0) {
        _exit(give_up_in_namespace(directory.path));
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    test_directory_remove(&directory);
    assert_true(WIFEXITED(status));
    if (WEXITSTATUS(status) == 77) {
        print_message("skipped: a mount of its own needs root\n");
        skip();
    }
    assert_int_equal(WEXITSTATUS(status), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_given_up__old_files_go_aside),
        cmocka_unit_test(test_given_up__a_log_on_a_mount_of_its_own_is_copied_and_emptied),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
