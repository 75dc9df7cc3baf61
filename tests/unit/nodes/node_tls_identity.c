#include "node/cluster/tls_identity.h"

#include "base/bytes.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/tls/tls.h"
#include "base/tls/tls_authority.h"
#include "base/tls/tls_clock.h"
#include "node/cluster/files.h"
#include "node/cluster/init.h"
#include "store/catalog/access/authorities.h"
#include "store/catalog/replay.h"
#include "tests/lib/catalog_fixture.h"
#include "tests/lib/test.h"

#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

constexpr uint64_t YEAR_MS = 365ull * 24 * 3600 * 1000;

/* A member and the catalog of its cluster. */
struct fixture {
    struct catalog_fixture catalog;
    char root[32], directory[48], tls[64];
    struct cluster_files files;
    struct reason why;
};

static int remove_entry(const char *path, const struct stat *, int flag, struct FTW *)
{
    (void)flag;
    return remove(path);
}

static void apply(struct fixture *fixture, struct bytes bytes)
{
    struct buffer command = fixture_command();

    buffer_append(&command, bytes);
    assert_int_equal(fixture_apply(&fixture->catalog, &command), OK);
}

static void create(struct fixture *fixture)
{
    struct cluster_init init = {.admin_password = "a long password"};
    struct node_identity *identity = &init.files.identity;
    struct bytes commands[BOOTSTRAP_COMMANDS_MAX];
    struct buffer text;
    size_t n;

    cluster_files_init(&init.files);
    snprintf(init.files.directory, sizeof init.files.directory, "%s", fixture->directory);
    snprintf(identity->name, sizeof identity->name, "one");
    snprintf(identity->raft_address, sizeof identity->raft_address, "127.0.0.1:5100");
    snprintf(identity->data_address, sizeof identity->data_address, "127.0.0.1:5200");
    snprintf(identity->client_address, sizeof identity->client_address, "127.0.0.1:5000");
    assert_int_equal(cluster_init(&init, &fixture->why), OK);
    fixture->files = init.files;
    assert_int_equal(cluster_files_bootstrap(&fixture->files, &text, commands, &n, &fixture->why),
                     OK);
    assert_true(n > 0);
    apply(fixture, commands[0]); /* It creates the cluster. */
    buffer_release(&text);
}

static int setup(void **state)
{
    struct fixture *fixture = calloc(1, sizeof *fixture);
    struct command_id id;
    struct buffer command;

    assert_non_null(fixture);
    fixture_init(&fixture->catalog);
    snprintf(fixture->root, sizeof fixture->root, "/tmp/node_identity.XXXXXX");
    assert_non_null(mkdtemp(fixture->root));
    snprintf(fixture->directory, sizeof fixture->directory, "%s/d", fixture->root);
    snprintf(fixture->tls, sizeof fixture->tls, "%s/tls", fixture->directory);
    create(fixture);
    command = fixture_command();
    id = fixture_id(&fixture->catalog);
    command_member_announce(&command, &id, text_of("node/one"), fixture->files.identity.member,
                            LEVEL_12, text_of("1.0"));
    assert_int_equal(fixture_apply(&fixture->catalog, &command), OK);
    *state = fixture;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *fixture = *state;

    tls_clock_set(0);
    cluster_files_release(&fixture->files);
    fixture_release(&fixture->catalog);
    nftw(fixture->root, remove_entry, 16, FTW_DEPTH | FTW_PHYS);
    free(fixture);
    return 0;
}

static void read_cas(struct fixture *fixture, struct cluster_cas *cas)
{
    struct catalog_txn txn;

    catalog_read(fixture->catalog.catalog, &txn);
    assert_int_equal(cluster_cas_read(&txn, cas), OK);
    catalog_read_end(&txn);
}

static bool is_due(struct fixture *fixture)
{
    struct cluster_cas cas;
    bool is_due;

    read_cas(fixture, &cas);
    is_due = tls_identity_is_due(&fixture->files, &cas, tls_clock_ms());
    cluster_cas_release(&cas);
    return is_due;
}

/* As a start of the node does. */
static void reopen(struct fixture *fixture)
{
    cluster_files_release(&fixture->files);
    if (cluster_files_open(fixture->directory, &fixture->files, &fixture->why) != OK) {
        fail_msg("%s", fixture->why.text);
    }
}

static void make(struct fixture *fixture, struct tls_identity *tls_identity)
{
    struct cluster_cas cas;

    read_cas(fixture, &cas);
    tls_identity_init(tls_identity);
    assert_int_equal(
        tls_identity_make(&fixture->files, &cas, tls_clock_ms(), tls_identity, &fixture->why), OK);
    cluster_cas_release(&cas);
}

static void renew(struct fixture *fixture)
{
    struct tls_identity tls_identity;

    make(fixture, &tls_identity);
    assert_int_equal(tls_identity_write(&fixture->files, &tls_identity, &fixture->why), OK);
    reopen(fixture);
    assert_true(bytes_equal(buffer_view(&fixture->files.key), buffer_view(&tls_identity.key)));
    assert_true(bytes_equal(buffer_view(&fixture->files.certificate),
                            buffer_view(&tls_identity.certificate)));
    assert_true(bytes_equal(buffer_view(&fixture->files.ca), buffer_view(&tls_identity.ca)));
    tls_identity_release(&tls_identity);
}

static void replace_ca(struct fixture *fixture)
{
    struct buffer command = fixture_command(), certificate, key, bridge;
    struct command_id id = fixture_id(&fixture->catalog);
    uint8_t present[SHA256_SIZE];
    struct cluster_cas cas;

    read_cas(fixture, &cas);
    buffer_init(&certificate, 16384);
    buffer_init(&key, 16384);
    buffer_init(&bridge, 16384);
    assert_int_equal(tls_make_next_ca(buffer_view(&cas.certificate), buffer_view(&cas.key),
                                      &certificate, &key, &bridge, &fixture->why),
                     OK);
    ca_identify(buffer_view(&cas.certificate), present);
    command_ca_replace(&command, &id, text_of("ann"), present, buffer_view(&certificate),
                       buffer_view(&key), buffer_view(&bridge));
    assert_int_equal(fixture_apply(&fixture->catalog, &command), OK);
    buffer_release(&bridge);
    buffer_release(&key);
    buffer_release(&certificate);
    cluster_cas_release(&cas);
}

static void test_tls_identity__are_renewed_at_half_of_their_time(void **state)
{
    struct fixture *fixture = *state;
    uint64_t now_ms = tls_clock_ms();

    assert_false(is_due(fixture));
    tls_clock_set(now_ms + 2 * YEAR_MS);
    assert_false(is_due(fixture));
    tls_clock_set(now_ms + 3 * YEAR_MS);
    assert_true(is_due(fixture));
    renew(fixture);
    assert_false(is_due(fixture));
    tls_clock_set(now_ms + 12 * YEAR_MS); /* Away for longer than even the CA lasts. */
    assert_true(is_due(fixture));
    renew(fixture);
    assert_false(is_due(fixture));
    tls_clock_set(now_ms);
    fixture->catalog.time_ms = now_ms;
    replace_ca(fixture);
    renew(fixture);
    tls_clock_set(1000); /* All machines begin in 1970. The log knows better. */
    assert_false(is_due(fixture));
    tls_clock_set(now_ms + 12 * YEAR_MS);
    renew(fixture);
    /* The clock was wrong, and the TLS identity would be good for years too long. This machine's
     * own clock is no reason: it may be the one that is wrong. */
    tls_clock_set(0);
    assert_false(is_due(fixture));
    tls_clock_set(now_ms);
    assert_true(is_due(fixture));
    renew(fixture);
    assert_false(is_due(fixture));
}

/* Without a quorum, a member renews by its machine's clock if that is ahead of the agreed time. */
static void test_tls_identity__are_renewed_once_by_a_later_clock(void **state)
{
    struct fixture *fixture = *state;
    uint64_t agreed_ms = tls_clock_ms(), later_ms = agreed_ms + 6 * YEAR_MS;
    struct tls_identity tls_identity;
    struct cluster_cas cas;

    tls_clock_set(agreed_ms);
    read_cas(fixture, &cas);
    assert_true(tls_identity_is_due(&fixture->files, &cas, later_ms));
    tls_identity_init(&tls_identity);
    assert_int_equal(tls_identity_make(&fixture->files, &cas, later_ms, &tls_identity, NULL), OK);
    assert_int_equal(tls_identity_write(&fixture->files, &tls_identity, NULL), OK);
    reopen(fixture);
    assert_false(tls_identity_is_due(&fixture->files, &cas, later_ms));
    /* A quorum shows that the machine's clock was wrong. */
    assert_true(tls_identity_is_due(&fixture->files, &cas, agreed_ms));
    tls_identity_release(&tls_identity);
    cluster_cas_release(&cas);
}

static void test_tls_identity__follow_the_ca(void **state)
{
    struct fixture *fixture = *state;

    for (unsigned i = 0; i < FORMER_CAS_MAX + 2; i++) {
        replace_ca(fixture);
        assert_true(is_due(fixture));
        renew(fixture);
        assert_false(is_due(fixture));
    }
}

/* After a crash the catalog begins with an older state. */
static void test_tls_identity__do_not_go_back_to_a_former_ca(void **state)
{
    struct fixture *fixture = *state;
    uint64_t now_ms = tls_clock_ms();
    struct cluster_cas before, after;

    read_cas(fixture, &before);
    replace_ca(fixture);
    renew(fixture);
    read_cas(fixture, &after);
    assert_int_equal(before.since, 0);
    assert_true(after.since > 0);
    assert_false(tls_identity_is_due(&fixture->files, &before, now_ms));
    assert_false(tls_identity_is_due(&fixture->files, &before, now_ms + 4 * YEAR_MS));
    /* Others trust the former CA, but no certificate that has expired. */
    assert_true(tls_identity_is_due(&fixture->files, &before, now_ms + 6 * YEAR_MS));
    assert_true(tls_identity_is_due(&fixture->files, &after, now_ms + 4 * YEAR_MS));
    cluster_cas_release(&after);
    cluster_cas_release(&before);
}

static void test_tls_identity__are_whole_after_a_crash(void **state)
{
    struct fixture *fixture = *state;
    struct tls_identity tls_identity;
    struct buffer both;

    replace_ca(fixture);
    make(fixture, &tls_identity);
    buffer_init(&both, 65536);
    buffer_append(&both, buffer_view(&tls_identity.ca));
    buffer_append(&both, buffer_view(&fixture->files.ca));
    /* Before the certificate: the old TLS identity count. */
    assert_int_equal(durable_write(fixture->tls, "ca.crt", 0644, buffer_view(&both), NULL), OK);
    assert_int_equal(
        durable_write(fixture->tls, "node.key.next", 0600, buffer_view(&tls_identity.key), NULL),
        OK);
    reopen(fixture);
    assert_false(bytes_equal(buffer_view(&fixture->files.key), buffer_view(&tls_identity.key)));
    assert_true(is_due(fixture));
    /* After it: the new ones. */
    assert_int_equal(
        durable_write(fixture->tls, "node.crt", 0644, buffer_view(&tls_identity.certificate), NULL),
        OK);
    reopen(fixture);
    assert_true(bytes_equal(buffer_view(&fixture->files.key), buffer_view(&tls_identity.key)));
    /* The next renewal begins with that, and dies at once: nothing is lost. */
    assert_true(is_due(fixture));
    renew(fixture);
    assert_false(is_due(fixture));
    buffer_release(&both);
    tls_identity_release(&tls_identity);
}

/* A disk that was full for a moment: the node goes on with what it has, and tries again. */
static void test_tls_identity__of_a_try_that_failed_do_no_harm(void **state)
{
    struct fixture *fixture = *state;
    static const struct {
        bool has_certificate, has_key;
    } tries[] = {{false, false}, {true, false}, {true, true}};

    for (size_t i = 0; i < sizeof tries / sizeof tries[0]; i++) {
        struct tls_identity tls_identity;

        make(fixture, &tls_identity);
        assert_int_equal(durable_write(fixture->tls, "node.key.next", 0600,
                                       buffer_view(&tls_identity.key), NULL),
                         OK);
        if (tries[i].has_certificate) {
            assert_int_equal(durable_write(fixture->tls, "node.crt", 0644,
                                           buffer_view(&tls_identity.certificate), NULL),
                             OK);
        }
        if (tries[i].has_key) {
            assert_int_equal(
                durable_write(fixture->tls, "node.key", 0600, buffer_view(&tls_identity.key), NULL),
                OK);
        }
        tls_identity_release(&tls_identity);
        renew(fixture);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_tls_identity__are_renewed_at_half_of_their_time, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(test_tls_identity__are_renewed_once_by_a_later_clock, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(test_tls_identity__follow_the_ca, setup, teardown),
        cmocka_unit_test_setup_teardown(test_tls_identity__do_not_go_back_to_a_former_ca, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(test_tls_identity__are_whole_after_a_crash, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(test_tls_identity__of_a_try_that_failed_do_no_harm, setup,
                                        teardown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
