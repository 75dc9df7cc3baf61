#include "base/durable.h"
#include "node/cluster/data_path.h"
#include "node/cluster/data_verdict.h"
#include "node/cluster/init.h"
#include "node/cluster/mount_table.h"
#include "raft/exclusion.h"
#include "tests/lib/directory.h"
#include "tests/lib/test.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

static void make_member(const char *directory)
{
    struct cluster_init init = {.admin_password = NULL};

    cluster_files_init(&init.files);
    snprintf(init.files.directory, sizeof init.files.directory, "%s", directory);
    init.files.identity = (struct node_identity){.name = "one",
                                                 .raft_address = "127.0.0.1:5100",
                                                 .data_address = "127.0.0.1:5200",
                                                 .client_address = "127.0.0.1:5000"};
    assert_int_equal(cluster_init(&init, NULL), OK);
    cluster_files_release(&init.files);
}

static enum data_state state_of(const char *directory)
{
    struct data_verdict verdict;

    data_verdict_read(directory, &verdict);
    return verdict.state;
}

/* Each is stored on top of the less serious ones. */
static void test_verdict__names_the_most_serious_exclusion(void **state)
{
    static const enum data_state states[EXCLUSION_N] = {
        DATA_MEMBER,   DATA_CONTRADICTED, DATA_DELETED, DATA_CLONED,
        DATA_REVERTED, DATA_DAMAGED,      DATA_SHUT_OUT};
    struct test_directory directory;

    (void)state;
    test_directory_make(&directory);
    make_member(directory.path);
    assert_int_equal(exclusion_store(directory.path, EXCLUSION_SHUT_OUT, NULL, NULL), OK);
    exclusion_lift(directory.path, EXCLUSION_SHUT_OUT);
    assert_int_equal(state_of(directory.path), DATA_MEMBER);
    for (enum exclusion kind = EXCLUSION_N - 1; kind > EXCLUSION_NONE; kind--) {
        struct data_verdict verdict;
        struct reason why;

        assert_int_equal(exclusion_store(directory.path, kind, NULL, NULL), OK);
        data_verdict_read(directory.path, &verdict);
        assert_int_equal(verdict.state, states[kind]);
        assert_true(verdict.has_identity && verdict.finding.text[0] != '\0');
        assert_int_equal(data_verdict_check_vacant(&verdict, "", &why), ERROR_EXISTS);
        assert_non_null(strstr(why.text, directory.path));
    }
    test_directory_remove(&directory);
}

static void test_verdict__a_long_finding_does_not_cut_the_command(void **state)
{
    struct data_verdict verdict = {.directory = "/srv/it's here"};
    char finding[sizeof verdict.finding.text];
    struct reason advice, why;

    (void)state;
    memset(finding, 'x', sizeof finding - 1);
    finding[sizeof finding - 1] = '\0';
    data_verdict_exclude(&verdict, EXCLUSION_REVERTED, finding);
    data_verdict_advise(&verdict, "", &advice);
    assert_non_null(strstr(advice.text, "--keep-content --data-dir '/srv/it'\\''s here' --peer"));
    assert_int_equal(data_verdict_fail(&verdict, "", &why), ERROR_CORRUPT);
    assert_non_null(strstr(why.text, advice.text));
}

static void test_mounts__only_a_missing_disk_of_the_directory_counts(void **state)
{
    static const struct {
        const char *wanted, *mounted, *lacking;
    } cases[] = {
        {"a / ext4 defaults\nb none swap sw\n", "", ""},
        {"# a /no/disk ext4 defaults\n", "", ""},
        {"a /no/disk/ ext4 nofail 0 2\n", "a / ext4 rw\n", "/no/disk"},
        {"a /no/disk ext4 defaults\n", "a /no/disk ext4 rw\n", ""},
        {"a /no/di ext4 defaults\n", "", ""},
        {"a /no/disk/my\\040data/log ext4 defaults\n", "", ""},
        {"a /no ext4 defaults\nb /no/disk/my\\040data xfs defaults\n", "a /no ext4 rw\n",
         "/no/disk/my data"},
        {"a /no ext4 defaults\n", "b /no/disk ext4 rw\n", ""},
    };
    char wanted[DATA_PATH_SIZE], mounted[DATA_PATH_SIZE], found[PATH_MAX];
    const struct mount_table_files files = {wanted, mounted};
    struct test_directory directory;

    (void)state;
    test_directory_make(&directory);
    data_path_join(directory.path, "wanted", wanted);
    data_path_join(directory.path, "mounted", mounted);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        assert_int_equal(
            durable_write(directory.path, "wanted", 0600, bytes_of_string(cases[i].wanted), NULL),
            OK);
        assert_int_equal(
            durable_write(directory.path, "mounted", 0600, bytes_of_string(cases[i].mounted), NULL),
            OK);
        assert_int_equal(mount_table_lacks(files, "/no/disk/my data", found),
                         cases[i].lacking[0] != '\0');
        assert_string_equal(found, cases[i].lacking);
    }
    assert_int_equal(unlink(mounted), 0);
    assert_false(mount_table_lacks(files, "/no/disk/my data", found));
    test_directory_remove(&directory);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_verdict__names_the_most_serious_exclusion),
        cmocka_unit_test(test_verdict__a_long_finding_does_not_cut_the_command),
        cmocka_unit_test(test_mounts__only_a_missing_disk_of_the_directory_counts),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
