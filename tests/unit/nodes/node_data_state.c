#include "base/durable.h"
#include "base/json.h"
#include "node/cluster/data_path.h"
#include "node/cluster/data_state.h"
#include "node/cluster/fence_notice.h"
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

static enum data_kind state_of(const char *directory)
{
    struct data_state data_state;

    data_state_read(directory, &data_state);
    return data_state.kind;
}

/* Each is stored on top of the less serious ones. */
static void test_data_state__names_the_most_serious_exclusion(void **)
{
    static const enum data_kind states[EXCLUSION_N] = {
        DATA_MEMBER,   DATA_CONTRADICTED, DATA_DELETED,  DATA_CLONED,
        DATA_REVERTED, DATA_DAMAGED,      DATA_SHUT_OUT, DATA_STRANDED};
    struct test_directory directory;

    test_directory_make(&directory);
    make_member(directory.path);
    assert_int_equal(exclusion_store(directory.path, EXCLUSION_SHUT_OUT, NULL, NULL), OK);
    exclusion_lift(directory.path, EXCLUSION_SHUT_OUT);
    assert_int_equal(state_of(directory.path), DATA_MEMBER);
    for (enum exclusion kind = EXCLUSION_N - 1; kind > EXCLUSION_NONE; kind--) {
        struct data_state data_state;
        struct reason why;

        assert_int_equal(exclusion_store(directory.path, kind, NULL, NULL), OK);
        data_state_read(directory.path, &data_state);
        assert_int_equal(data_state.kind, states[kind]);
        assert_true(data_state.has_identity && data_state.finding.text[0] != '\0');
        assert_int_equal(data_state_check_vacant(&data_state, "", &why), ERROR_EXISTS);
        assert_non_null(strstr(why.text, directory.path));
    }
    test_directory_remove(&directory);
}

/* The notice is stored only after its signature was checked, so it needs none here. */
static void store_notice(const char *directory, const char *from)
{
    json_t *notice = json_pack("{s:o}", "text",
                               json_sprintf("{\"from\": \"%s\", \"cluster\": \"%032d\", "
                                            "\"site\": \"b\", \"address\": \"b:5000\"}",
                                            from, 2));
    struct buffer text;

    buffer_init(&text, 1024);
    json_write(&text, notice);
    assert_int_equal(durable_write(directory, FENCE_FILE, 0600, buffer_view(&text), NULL), OK);
    buffer_release(&text);
    json_decref(notice);
}

/* A damaged notice may be about this cluster, whose members must not serve again. */
static void test_data_state__a_notice_fences_unless_it_is_about_another_cluster(void **)
{
    static const char *const damaged[] = {"", "{\"text\": \"{\\\"fro", "{\"text\": \"{}\"}"};
    struct test_directory directory;
    struct data_state data_state;

    test_directory_make(&directory);
    make_member(directory.path);
    store_notice(directory.path, "0123456789abcdef0123456789abcdef");
    data_state_read(directory.path, &data_state);
    assert_int_equal(data_state.kind, DATA_MEMBER);
    store_notice(directory.path, data_state.identity.cluster);
    assert_int_equal(state_of(directory.path), DATA_SHUT_OUT);
    for (size_t i = 0; i < sizeof damaged / sizeof damaged[0]; i++) {
        assert_int_equal(
            durable_write(directory.path, FENCE_FILE, 0600, bytes_of_string(damaged[i]), NULL), OK);
        if (state_of(directory.path) != DATA_SHUT_OUT) {
            fail_msg("the notice '%s' does not fence the node", damaged[i]);
        }
    }
    test_directory_remove(&directory);
}

static void test_data_state__a_long_finding_does_not_cut_the_command(void **)
{
    struct data_state data_state = {.directory = "/srv/it's here"};
    char finding[sizeof data_state.finding.text];
    struct reason advice, why;

    memset(finding, 'x', sizeof finding - 1);
    finding[sizeof finding - 1] = '\0';
    data_state_exclude(&data_state, EXCLUSION_REVERTED, finding);
    data_state_advise(&data_state, "", &advice);
    assert_non_null(strstr(advice.text, "--keep-content --data-dir '/srv/it'\\''s here' --peer"));
    assert_int_equal(data_state_fail(&data_state, "", &why), ERROR_CORRUPT);
    assert_non_null(strstr(why.text, advice.text));
}

static void test_mounts__only_a_missing_disk_of_the_directory_counts(void **)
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
        cmocka_unit_test(test_data_state__names_the_most_serious_exclusion),
        cmocka_unit_test(test_data_state__a_long_finding_does_not_cut_the_command),
        cmocka_unit_test(test_mounts__only_a_missing_disk_of_the_directory_counts),
        cmocka_unit_test(test_data_state__a_notice_fences_unless_it_is_about_another_cluster),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
