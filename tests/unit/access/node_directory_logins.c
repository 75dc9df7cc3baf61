/* Logins with a directory's password at one node: who gets in, as which account and with which
 * groups, what counts while the directory is down, and how many wrong passwords reach it. */

#include "base/clock.h"
#include "base/memory.h"
#include "node/access/access.h"
#include "node/access/directory/library.h"
#include "node/access/directory/settings.h"
#include "node/access/directory_admission.h"
#include "node/access/directory_failures.h"
#include "node/access/directory_login.h"
#include "node/access/failed_attempts.h"
#include "node/access/login_counts.h"
#include "node/access/logins.h"
#include "node/access/provider_failures.h"
#include "node/core/peers/body.h"
#include "node/core/peers/outbound.h"
#include "node/core/peers/peers.h"
#include "node/core/peers/request.h"
#include "store/catalog/access/groups.h"
#include "tests/lib/scripted_ldap.h"

#include <ldap.h>
#include <sched.h>
#include <stdatomic.h>

#define ANN        PERSON("ann")
#define BEN        PERSON("ben")
#define ANN_SECRET "ann's secret"
#define BEN_SECRET "ben's secret"
#define WEB        GROUP("web") MEMBER(PERSON_DN("ann")) MEMBER(PERSON_DN("ben"))

struct login {
    struct login_check check;
    enum error error;
    bool is_done;
    char account[ACTOR_MAX + 1]; /* "" after a refusal. */
};

/* The directory "corp" knows ann and ben, whose group is mapped. "lab" is not in the catalog yet.
 */
struct fixture {
    struct access_fixture *node;
    struct scripted_ldap *corp, *lab;
    struct directory_logins *logins;
    struct login last;
};

/* --- the log ---------------------------------------------------------------------------------- */

static unsigned n_proposals;
static bool has_quorum;

void control_propose(struct worker *worker, struct control_propose *request, control_propose_cb cb)
{
    n_proposals++;
    if (has_quorum) {
        access_propose(worker, request, cb);
    } else {
        buffer_release(&request->bytes);
        cb(request, ERROR_UNAVAILABLE, NULL);
    }
}

void control_status(struct control *, struct consensus_status *out)
{
    *out = (struct consensus_status){.role = ROLE_LEADER};
}

void control_read(struct worker *, struct control_read *request, control_read_cb cb)
{
    cb(request, OK);
}

/* --- the other members ------------------------------------------------------------------------ */

/* A worker that has these peers is the first of three members, and is cut off from the others. */
static struct peers {
    uint64_t self;
} cut_off = {1};

uint64_t peers_self(const struct peers *peers)
{
    return peers->self;
}

size_t peers_of_site(struct peers *peers, uint64_t ids[PEERS_MAX])
{
    for (size_t i = 0; i < 3; i++) {
        ids[i] = peers->self + i;
    }
    return 3;
}

size_t peers_members(struct peers *peers, uint64_t ids[PEERS_MAX])
{
    return peers_of_site(peers, ids);
}

size_t peers_to_wait_for(struct peers *peers, uint64_t ids[PEERS_MAX])
{
    return peers_of_site(peers, ids);
}

struct peer_name peers_name(const struct peers *peers, uint64_t member)
{
    (void)peers, (void)member;
    return (struct peer_name){"node-1"};
}

bool peers_is_down(const struct peers *peers, uint64_t member)
{
    return member != peers->self;
}

bool peers_is_closing(const struct peers *)
{
    return false;
}

/* The linker needs the next six, although no request is ever sent. */
void peer_request_init(struct peer_request *request, uint64_t member, const char *method,
                       const char *target, const struct peer_events *events)
{
    (void)request, (void)member, (void)events;
    fail_msg("a member that is down got %s %s", method, target);
}

void peer_request_start(struct peers *peers, struct peer_request *request)
{
    (void)peers, (void)request;
}

void peer_request_body(struct peer_request *request, struct bytes body)
{
    (void)request, (void)body;
}

void peer_cancel(struct peer_request *)
{
}

unsigned peer_status(const struct peer_request *request)
{
    return request->status;
}

const char *peer_answer_header(const struct peer_request *request, const char *name)
{
    (void)request, (void)name;
    return "";
}

/* --- helpers ---------------------------------------------------------------------------------- */

static atomic_uint n_lookups;

static void watch_lookup(void *failures, const struct directory_lookup *lookup)
{
    directory_failures_report(failures, lookup);
    n_lookups++;
}

int clock_gettime(clockid_t id, struct timespec *out)
{
    return still_clock_gettime(id, out);
}

static int setup(void **state)
{
    struct fixture *fixture = memory_zero(sizeof *fixture);
    struct worker *worker;

    (void)access_setup(state);
    fixture->node = *state;
    worker = &fixture->node->worker;
    fixture->corp = scripted_ldap_open();
    fixture->lab = scripted_ldap_open();
    LDAP_LOAD(fixture->corp, ROOT_PPOLICY, ANN, BEN, WEB);
    ldap_put_directory(fixture->node, "corp", READER_PASSWORD, fixture->corp, NULL);
    ldap_map_group(fixture->node, "web", "corp", GROUP_DN("web"));
    fixture->logins = logins_directory(access_logins(worker->access));
    directory_logins_use(fixture->logins,
                         directories_open(worker->catalog, outbound_rules(worker->outbound),
                                          watch_lookup, access_provider_failures(worker->access)));
    n_lookups = 0;
    n_proposals = 0;
    has_quorum = true;
    *state = fixture;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *fixture = *state;

    directories_close(directory_logins_directories(fixture->logins));
    scripted_ldap_close(fixture->corp);
    scripted_ldap_close(fixture->lab);
    *state = fixture->node;
    free(fixture);
    return access_teardown(state);
}

#define TEST(test) cmocka_unit_test_setup_teardown(test, setup, teardown)

static void checked_cb(struct login_check *check, enum error error)
{
    struct login *login = check->data;

    login->error = error;
    login->is_done = true;
}

static void start(struct fixture *fixture, struct login *login, const char *name,
                  const char *password)
{
    *login = (struct login){.check = {.data = login}};
    assert_int_equal(credentials_set(text_of(name), text_of(password), &login->check.credentials),
                     OK);
    login->is_done =
        login_check_start(&fixture->node->worker, &login->check, &login->error, checked_cb);
}

static enum error finish(struct fixture *fixture, struct login *login)
{
    clock_run(&fixture->node->worker.loop, &login->is_done);
    if (login->error == OK) {
        snprintf(login->account, sizeof login->account, BYTES_FMT,
                 BYTES_ARG(login->check.credentials.user));
        assert_int_equal(login->check.revision, access_revision(fixture->node, login->account));
    }
    credentials_release(&login->check.credentials);
    return login->error;
}

static enum error log_in(struct fixture *fixture, const char *name, const char *password)
{
    start(fixture, &fixture->last, name, password);
    return finish(fixture, &fixture->last);
}

static const char *account_of(struct fixture *fixture, const char *name, const char *password)
{
    (void)log_in(fixture, name, password);
    return fixture->last.account;
}

static void append_group(void *data, struct bytes through, struct bytes grants)
{
    (void)grants;
    if (!bytes_equal_string(through, SUBJECT_ANONYMOUS)) {
        buffer_append(data, through);
    }
}

/* Asserts the one group of an account, or with "" that it has none. */
static void assert_group(struct fixture *fixture, const char *account, const char *group)
{
    struct catalog_txn txn;
    struct buffer names;

    buffer_init(&names, 256);
    catalog_read(fixture->node->worker.catalog, &txn);
    subject_walk(&txn, text_of(account), append_group, &names);
    catalog_read_end(&txn);
    assert_string_equal(buffer_string(&names), group);
    buffer_release(&names);
}

/* The number of people's passwords that "corp" has received since the last call. */
static unsigned passwords_sent(struct fixture *fixture)
{
    return scripted_ldap_counts(fixture->corp).person_binds;
}

static void add_person_failures(void *data, const char *provider,
                                const struct provider_failure kinds[FAILURE_KINDS])
{
    (void)provider;
    *(int *)data += (int)kinds[FAILURE_PERSON].n;
}

/* The number of refusals that were reported to administrators. */
static int count_reports(struct fixture *fixture)
{
    int n = 0;

    provider_failures_walk(access_provider_failures(fixture->node->worker.access),
                           add_person_failures, &n);
    return n;
}

/* --- accounts --------------------------------------------------------------------------------- */

static void test_password__logs_in_only_its_owner_and_is_remembered(void **state)
{
    struct fixture *fixture = *state;

    for (unsigned round = 0; round < 2; round++) {
        assert_string_equal(account_of(fixture, "ann", ANN_SECRET), "ann");
        assert_string_equal(account_of(fixture, "BEN", BEN_SECRET), "ben");
        assert_int_equal(log_in(fixture, "ann", BEN_SECRET), ERROR_UNAUTHORIZED);
        assert_int_equal(log_in(fixture, "cat", ANN_SECRET), ERROR_UNAUTHORIZED);
        assert_int_equal(passwords_sent(fixture), round == 0 ? 3 : 0);
    }
    assert_int_equal(count_reports(fixture), 0);
    scripted_ldap_put(fixture->corp, ANN "|shadowExpire=1");
    clock_skip(DIRECTORY_RIGHT_MS);
    assert_int_equal(log_in(fixture, "ann", ANN_SECRET), ERROR_UNAUTHORIZED);
}

static void test_account__is_stored_only_if_its_groups_have_changed(void **state)
{
    struct fixture *fixture = *state;

    ldap_map_group(fixture->node, "admins", "corp", GROUP_DN("admins"));
    scripted_ldap_put(fixture->corp, GROUP("admins"));
    for (unsigned round = 0; round < 2; round++) {
        assert_int_equal(log_in(fixture, "ann", ANN_SECRET), OK);
        assert_group(fixture, "ann", "web");
        assert_int_equal(n_proposals, 1);
        clock_skip(DIRECTORY_RIGHT_MS);
    }
    LDAP_LOAD(fixture->corp, ROOT_PPOLICY, ANN, GROUP("admins") MEMBER(PERSON_DN("ann")));
    has_quorum = false; /* She must not get in with the group that she has left. */
    assert_int_equal(log_in(fixture, "ann", ANN_SECRET), ERROR_UNAVAILABLE);
    has_quorum = true;
    assert_int_equal(log_in(fixture, "ann", ANN_SECRET), OK);
    assert_group(fixture, "ann", "admins");
    scripted_ldap_put(fixture->corp, GROUP("admins"));
    clock_skip(DIRECTORY_RIGHT_MS);
    assert_int_equal(log_in(fixture, "ann", ANN_SECRET), OK);
    assert_group(fixture, "ann", "");
}

static void test_account__follows_the_id_and_not_the_name(void **state)
{
    struct fixture *fixture = *state;

    assert_string_equal(account_of(fixture, "ann", ANN_SECRET), "ann");
    assert_string_equal(account_of(fixture, "ben", BEN_SECRET), "ben");
    /* ann is now called ben, and a newcomer has her former name. */
    LDAP_LOAD(fixture->corp, ROOT_PPOLICY, WEB,
              PERSON_DN("ben") "|objectClass=person|uid=ben|entryUUID=id-ann|userPassword=renamed",
              PERSON_DN("ann") "|objectClass=person|uid=ann|entryUUID=id-new|userPassword=new");
    assert_string_equal(account_of(fixture, "ben", "renamed"), "ann");
    assert_int_equal(log_in(fixture, "ann", "new"), ERROR_DENIED);
}

static void test_newcomer__needs_a_mapped_group_and_a_name_that_is_free_or_linked(void **state)
{
    static const struct {
        const char *name, *password;
        enum admission admission;
        enum error error;
    } rows[] = {{"ann", ANN_SECRET, ADMISSION_CHANGED, OK},
                {"cat", "cat's secret", ADMISSION_NO_GROUP, ERROR_DENIED},
                {"alice", "alice's secret", ADMISSION_TAKEN, ERROR_DENIED},
                {"bob", "bob's secret", ADMISSION_CHANGED, OK},
                {"carol", "carol's secret", ADMISSION_TAKEN, ERROR_DENIED}};
    struct fixture *fixture = *state;

    LDAP_LOAD(fixture->corp, ROOT_PPOLICY, ANN, PERSON("cat"), PERSON("alice"), PERSON("bob"),
              PERSON("carol"), WEB MEMBER(PERSON_DN("alice")) MEMBER(PERSON_DN("carol")));
    access_put_provider(fixture->node, "sso", PROVIDER_ISSUER, "{}");
    ACCESS_APPLY(fixture->node, command_external_link, text_of("bob"), text_of("corp"), BYTES_NONE);
    ACCESS_APPLY(fixture->node, command_external_link, text_of("carol"), text_of("sso"),
                 BYTES_NONE);
    for (size_t i = 0; i < COUNT(rows); i++) {
        struct directory_lookup lookup = {.provider = "corp", .person = {.id = "id", .id_size = 2}};
        char account[ACTOR_MAX + 1];
        struct catalog_txn txn;

        snprintf(lookup.person.name, sizeof lookup.person.name, "%s", rows[i].name);
        lookup.groups.n_mapped = rows[i].admission != ADMISSION_NO_GROUP;
        catalog_read(fixture->node->worker.catalog, &txn);
        assert_row_equal(rows[i].name, directory_admission(&txn, &lookup, account, NULL),
                         rows[i].admission);
        catalog_read_end(&txn);
        n_proposals = 0;
        assert_row_equal(rows[i].name, log_in(fixture, rows[i].name, rows[i].password),
                         rows[i].error);
        assert_string_equal(fixture->last.account, rows[i].error == OK ? rows[i].name : "");
        /* The log decides about a name, because this node may be behind. */
        assert_row_equal(rows[i].name, (int)n_proposals, rows[i].admission != ADMISSION_NO_GROUP);
    }
    assert_group(fixture, "alice", "");
}

static void test_account__that_another_provider_has_blocked_stays_blocked(void **state)
{
    struct fixture *fixture = *state;

    access_put_provider(fixture->node, "sso", PROVIDER_ISSUER, "{}");
    access_put_person(fixture->node, "ann", "sso");
    ACCESS_APPLY(fixture->node, command_external_link, text_of("ann"), text_of("corp"), BYTES_NONE);
    assert_int_equal(log_in(fixture, "ann", ANN_SECRET), OK);
    access_block_person(fixture->node, "ann", "sso");
    assert_int_equal(log_in(fixture, "ann", ANN_SECRET), ERROR_UNAUTHORIZED);
}

/* The scripted server accepts the right password in all of these states. */
static void test_state__of_a_person_decides_although_the_password_is_right(void **state)
{
    static const struct {
        const char *attributes;
        enum error error;
        bool is_sent, must_change;
    } rows[] = {
        {"|pwdAccountLockedTime=20270101000000Z", OK, true}, /* The lock has run out. */
        {"|pwdAccountLockedTime=000001010000Z", ERROR_UNAUTHORIZED, false},
        {"|shadowExpire=1", ERROR_UNAUTHORIZED, false},
        {"|pwdReset=TRUE", ERROR_UNAUTHORIZED, true, true},
        {"|-pwdAccountLockedTime=", ERROR_UNAVAILABLE, true},
    };
    struct fixture *fixture = *state;

    for (size_t i = 0; i < COUNT(rows); i++) {
        const char *row = rows[i].attributes;
        int n_reports = count_reports(fixture);

        clock_skip(DIRECTORY_OFFLINE_MS);
        scripted_ldap_put(fixture->corp, ANN "%s", row);
        assert_row_equal(row, log_in(fixture, "ann", ANN_SECRET), rows[i].error);
        assert_row_equal(row, (int)passwords_sent(fixture), rows[i].is_sent);
        assert_row_equal(row, fixture->last.check.must_change, rows[i].must_change);
        assert_row_equal(row, count_reports(fixture) - n_reports,
                         rows[i].error == ERROR_UNAUTHORIZED);
        /* The next answer is the same, and a stranger learns nothing. */
        assert_row_equal(row, log_in(fixture, "ann", ANN_SECRET), rows[i].error);
        assert_row_equal(row, fixture->last.check.why.text[0] != '\0',
                         rows[i].must_change || rows[i].error == ERROR_UNAVAILABLE);
        assert_row_equal(row, log_in(fixture, "ann", "wrong"), ERROR_UNAUTHORIZED);
        assert_string_equal(fixture->last.check.why.text, "");
        (void)passwords_sent(fixture);
    }
}

static void test_refusal__of_the_account_is_reported_to_administrators(void **state)
{
    struct fixture *fixture = *state;

    LDAP_FAIL(fixture->corp, .trigger = ANN_SECRET, .code = LDAP_CONSTRAINT_VIOLATION);
    assert_int_equal(log_in(fixture, "ann", ANN_SECRET), ERROR_UNAUTHORIZED);
    assert_int_equal(count_reports(fixture), 1);
    LDAP_FAIL(fixture->corp, .controls = BYTES_LITERAL(CONTROL_EXPIRED));
    assert_int_equal(log_in(fixture, "ben", BEN_SECRET), ERROR_UNAUTHORIZED);
    assert_true(fixture->last.check.must_change);
    assert_int_equal(count_reports(fixture), 2);
}

/* --- outages ---------------------------------------------------------------------------------- */

static void test_outage__lets_in_only_a_password_that_was_right_recently(void **state)
{
    struct fixture *fixture = *state;

    assert_int_equal(log_in(fixture, "ann", ANN_SECRET), OK);
    assert_false(fixture->last.check.is_offline);
    assert_int_equal(log_in(fixture, "ann", "wrong"), ERROR_UNAUTHORIZED);
    LDAP_FAIL(fixture->corp, .hangs_up = true);
    clock_skip(DIRECTORY_OFFLINE_MS - 1);
    assert_string_equal(account_of(fixture, "ann", ANN_SECRET), "ann");
    assert_true(fixture->last.check.is_offline);
    assert_int_equal(log_in(fixture, "ann", "wrong"), ERROR_UNAVAILABLE);
    assert_int_equal(log_in(fixture, "ben", BEN_SECRET), ERROR_UNAVAILABLE);
    clock_skip(1);
    assert_int_equal(log_in(fixture, "ann", ANN_SECRET), ERROR_UNAVAILABLE);
}

static void test_outage__does_not_revive_a_password_that_was_refused_since(void **state)
{
    struct fixture *fixture = *state;

    assert_int_equal(log_in(fixture, "ann", ANN_SECRET), OK);
    clock_skip(DIRECTORY_RIGHT_MS);
    LDAP_FAIL(fixture->corp, .trigger = ANN_SECRET, .code = LDAP_INVALID_CREDENTIALS);
    assert_int_equal(log_in(fixture, "ann", ANN_SECRET), ERROR_UNAUTHORIZED);
    clock_skip(LOGINS_WRONG_MS);
    LDAP_FAIL(fixture->corp, .hangs_up = true);
    assert_int_equal(log_in(fixture, "ann", ANN_SECRET), ERROR_UNAVAILABLE);
}

/* A different answer would reveal that the name is a local user's. */
static void test_outage__answers_a_wrong_password_alike_for_all_names(void **state)
{
    struct fixture *fixture = *state;

    LDAP_FAIL(fixture->corp, .hangs_up = true);
    assert_int_equal(log_in(fixture, "alice", "wrong"), ERROR_UNAVAILABLE);
    assert_int_equal(log_in(fixture, "nobody", "wrong"), ERROR_UNAVAILABLE);
    ACCESS_APPLY(fixture->node, command_external_link, text_of("alice"), text_of("corp"),
                 BYTES_NONE);
    assert_int_equal(log_in(fixture, "alice", "wrong"), ERROR_UNAVAILABLE);
}

static void test_login__is_refused_only_while_there_is_no_directory(void **state)
{
    struct fixture *fixture = *state;

    ACCESS_APPLY(fixture->node, command_group_delete, text_of("web"));
    ACCESS_APPLY(fixture->node, command_provider_delete, text_of("corp"));
    assert_int_equal(log_in(fixture, "ann", ANN_SECRET), ERROR_UNAUTHORIZED);
    ldap_put_directory(fixture->node, "corp", NULL, fixture->corp, NULL);
    ldap_map_group(fixture->node, "web", "corp", GROUP_DN("web"));
    assert_int_equal(log_in(fixture, "ann", ANN_SECRET), OK);
}

/* --- two directories -------------------------------------------------------------------------- */

static void append_right(void *data, const char *provider, const char *result, uint64_t n)
{
    if (strcmp(result, "right") == 0 && n > 0) {
        buffer_print(data, "%s ", provider);
    }
}

static void test_directories__the_first_that_knows_a_name_decides(void **state)
{
    struct fixture *fixture = *state;
    struct buffer counted;

    LDAP_LOAD(fixture->lab, ROOT_OPENLDAP, PERSON("cat"), WEB MEMBER(PERSON_DN("cat")),
              PERSON_DN("ann") "|objectClass=person|uid=ann|entryUUID=id-ann|userPassword=lab");
    ldap_put_directory(fixture->node, "lab", NULL, fixture->lab, NULL);
    ldap_map_group(fixture->node, "testers", "lab", GROUP_DN("web"));
    assert_string_equal(account_of(fixture, "cat", "cat's secret"), "cat");
    assert_group(fixture, "cat", "testers");
    buffer_init(&counted, 64);
    login_counts_walk(directory_logins_counts(fixture->logins), append_right, &counted);
    assert_string_equal(buffer_string(&counted), "lab ");
    buffer_release(&counted);
    assert_int_equal(log_in(fixture, "ann", "lab"), ERROR_UNAUTHORIZED);
    assert_int_equal(log_in(fixture, "ann", ANN_SECRET), OK);
    /* Her namesake has the same id, and still does not get her account during an outage. */
    clock_skip(LOGINS_WRONG_MS);
    LDAP_FAIL(fixture->corp, .hangs_up = true);
    assert_int_equal(log_in(fixture, "ann", "lab"), ERROR_DENIED);
    assert_group(fixture, "ann", "web");
    assert_int_equal(log_in(fixture, "ben", BEN_SECRET), ERROR_UNAVAILABLE);
    LDAP_FAIL(fixture->lab, .hangs_up = true);
    assert_int_equal(log_in(fixture, "ben", BEN_SECRET), ERROR_UNAVAILABLE);
    assert_non_null(strstr(fixture->last.check.why.text, "corp"));
}

/* --- many passwords --------------------------------------------------------------------------- */

static void test_logins__at_once_share_only_the_result_of_the_same_password(void **state)
{
    static const char *const rows[][3] = {{"ANN", ANN_SECRET, "ann"},
                                          {"ANN", "wrong", ""},
                                          {"ben", ANN_SECRET, ""},
                                          {"ben", BEN_SECRET, "ben"}};
    struct fixture *fixture = *state;
    struct login logins[3 * COUNT(rows)];

    for (size_t i = 0; i < COUNT(logins); i++) {
        start(fixture, &logins[i], rows[i % COUNT(rows)][0], rows[i % COUNT(rows)][1]);
    }
    for (size_t i = 0; i < COUNT(logins); i++) {
        const char *account = rows[i % COUNT(rows)][2];

        assert_int_equal(finish(fixture, &logins[i]), account[0] != '\0' ? OK : ERROR_UNAUTHORIZED);
        assert_string_equal(logins[i].account, account);
    }
    assert_int_equal(passwords_sent(fixture), COUNT(rows));
}

static void try_wrong_passwords(struct fixture *fixture, const char *name, enum error expected)
{
    static const char *const passwords[FAILED_ATTEMPTS_MAX] = {"wrong 1", "wrong 2", "wrong 3"};

    for (size_t i = 0; i < COUNT(passwords); i++) {
        assert_row_equal(passwords[i], log_in(fixture, name, passwords[i]), expected);
    }
}

static void test_wrong_passwords__reach_the_directory_only_three_times(void **state)
{
    struct fixture *fixture = *state;

    try_wrong_passwords(fixture, "ann", ERROR_UNAUTHORIZED);
    clock_skip(LOGINS_WRONG_MS);
    try_wrong_passwords(fixture, "ANN", ERROR_UNAUTHORIZED);
    assert_int_equal(log_in(fixture, "ann", ANN_SECRET), ERROR_BUSY);
    assert_true(fixture->last.check.is_delayed && fixture->last.check.is_person);
    assert_int_equal(fixture->last.check.retry_ms, FAILED_ATTEMPTS_MS - LOGINS_WRONG_MS);
    assert_int_equal(passwords_sent(fixture), FAILED_ATTEMPTS_MAX);
    assert_int_equal(log_in(fixture, "ben", BEN_SECRET), OK);
    clock_skip(FAILED_ATTEMPTS_MS);
    assert_int_equal(log_in(fixture, "ann", ANN_SECRET), OK);
}

static void test_wrong_passwords__at_once_take_turns(void **state)
{
    static const char *const passwords[] = {"wrong 1", "wrong 2", "wrong 3", "wrong 4", "wrong 5"};
    struct fixture *fixture = *state;
    struct login logins[COUNT(passwords)];
    uint64_t began_ms = clock_monotonic_ms();
    unsigned n_delayed = 0;

    for (size_t i = 0; i < COUNT(logins); i++) {
        start(fixture, &logins[i], "ann", passwords[i]);
    }
    while (n_lookups < COUNT(logins)) { /* All have found the person before any goes on. */
        (void)sched_yield();
    }
    for (size_t i = 0; i < COUNT(logins); i++) {
        assert_int_not_equal(finish(fixture, &logins[i]), OK);
        n_delayed += logins[i].error == ERROR_BUSY &&
                     logins[i].check.retry_ms == FAILED_ATTEMPTS_MS;
    }
    assert_int_equal(n_delayed, COUNT(logins) - FAILED_ATTEMPTS_MAX);
    assert_int_equal(clock_monotonic_ms(), began_ms); /* None had to poll for its turn. */
    assert_int_equal(passwords_sent(fixture), FAILED_ATTEMPTS_MAX);
}

static void test_wrong_passwords__count_unless_the_directory_did_not_check_them(void **state)
{
    struct fixture *fixture = *state;

    for (unsigned i = 0; i <= FAILED_ATTEMPTS_MAX; i++) {
        char password[16];

        snprintf(password, sizeof password, "wrong %u", i);
        LDAP_FAIL(fixture->corp, .trigger = "wrong", .code = LDAP_BUSY);
        assert_int_equal(log_in(fixture, "ann", password), ERROR_UNAVAILABLE);
        clock_skip(3000); /* The directory is asked again after an outage. */
        assert_int_equal(log_in(fixture, "cat", password), ERROR_UNAUTHORIZED);
    }
    assert_int_equal(passwords_sent(fixture), FAILED_ATTEMPTS_MAX + 1);
    for (unsigned i = 0; i <= FAILED_ATTEMPTS_MAX; i++) {
        char password[16];

        snprintf(password, sizeof password, "wrong %u", i);
        LDAP_FAIL(fixture->corp, .trigger = "wrong", .hangs_up = true);
        assert_int_equal(log_in(fixture, "ben", password),
                         i < FAILED_ATTEMPTS_MAX ? ERROR_UNAVAILABLE : ERROR_BUSY);
        clock_skip(GUESS_OPEN_MS);
    }
    assert_int_equal(passwords_sent(fixture), FAILED_ATTEMPTS_MAX);
}

static void test_wrong_passwords__of_strangers_do_not_lock_out_the_right_one(void **state)
{
    struct fixture *fixture = *state;

    scripted_ldap_put(fixture->corp, ANN "|modifyTimestamp=1");
    assert_int_equal(log_in(fixture, "ann", ANN_SECRET), OK);
    clock_skip(DIRECTORY_RIGHT_MS);
    try_wrong_passwords(fixture, "ann", ERROR_UNAUTHORIZED);
    scripted_ldap_put(fixture->corp, ANN "|modifyTimestamp=2"); /* It has recorded them. */
    assert_int_equal(log_in(fixture, "ann", "wrong 4"), ERROR_BUSY);
    assert_int_equal(log_in(fixture, "ann", ANN_SECRET), OK);
    assert_false(fixture->last.check.is_offline);
}

/* After four unanswered passwords, even one that worked might lock the account. */
static void test_wrong_passwords__at_the_limit_let_the_right_one_in_only_as_offline(void **state)
{
    struct fixture *fixture = *state;

    assert_int_equal(log_in(fixture, "ann", ANN_SECRET), OK);
    clock_skip(DIRECTORY_RIGHT_MS);
    try_wrong_passwords(fixture, "ann", ERROR_UNAUTHORIZED);
    LDAP_FAIL(fixture->corp, .trigger = ANN_SECRET, .hangs_up = true);
    assert_int_equal(log_in(fixture, "ann", ANN_SECRET), OK);
    LDAP_RECOVER(fixture->corp);
    clock_skip(GUESS_OPEN_MS);
    (void)passwords_sent(fixture);
    assert_int_equal(log_in(fixture, "ann", ANN_SECRET), OK);
    assert_true(fixture->last.check.is_offline);
    assert_int_equal(log_in(fixture, "ANN", ANN_SECRET),
                     ERROR_BUSY); /* This is not in the cache. */
    assert_int_equal(log_in(fixture, "ann", "wrong 4"), ERROR_BUSY);
    assert_int_equal(passwords_sent(fixture), 0);
}

/* The node's share is one wrong password. It cannot tell whether the right one was changed since.
 */
static void test_wrong_passwords__reach_the_directory_once_from_a_node_that_is_cut_off(void **state)
{
    struct fixture *fixture = *state;

    fixture->node->worker.peers = &cut_off;
    scripted_ldap_put(fixture->corp, ANN "|modifyTimestamp=1");
    assert_int_equal(log_in(fixture, "ann", ANN_SECRET), OK);
    clock_skip(DIRECTORY_RIGHT_MS);
    assert_int_equal(log_in(fixture, "ann", "wrong 1"), ERROR_UNAUTHORIZED);
    assert_int_equal(passwords_sent(fixture), 2);
    scripted_ldap_put(fixture->corp, ANN "|modifyTimestamp=2");
    assert_int_equal(log_in(fixture, "ann", "wrong 2"), ERROR_BUSY);
    assert_int_equal(log_in(fixture, "ann", ANN_SECRET), OK);
    assert_true(fixture->last.check.is_offline);
    assert_int_equal(passwords_sent(fixture), 0);
}

static void test_wrong_passwords__of_a_local_user_are_refused_also_past_the_limit(void **state)
{
    struct fixture *fixture = *state;

    scripted_ldap_put(fixture->corp, PERSON("alice") "|uid=alias");
    try_wrong_passwords(fixture, "alias", ERROR_UNAUTHORIZED);
    assert_int_equal(log_in(fixture, "alice", "wrong 4"), ERROR_UNAUTHORIZED);
    assert_int_equal(passwords_sent(fixture), FAILED_ATTEMPTS_MAX);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_password__logs_in_only_its_owner_and_is_remembered),
        TEST(test_account__is_stored_only_if_its_groups_have_changed),
        TEST(test_account__follows_the_id_and_not_the_name),
        TEST(test_newcomer__needs_a_mapped_group_and_a_name_that_is_free_or_linked),
        TEST(test_account__that_another_provider_has_blocked_stays_blocked),
        TEST(test_state__of_a_person_decides_although_the_password_is_right),
        TEST(test_refusal__of_the_account_is_reported_to_administrators),
        TEST(test_outage__lets_in_only_a_password_that_was_right_recently),
        TEST(test_outage__does_not_revive_a_password_that_was_refused_since),
        TEST(test_outage__answers_a_wrong_password_alike_for_all_names),
        TEST(test_login__is_refused_only_while_there_is_no_directory),
        TEST(test_directories__the_first_that_knows_a_name_decides),
        TEST(test_logins__at_once_share_only_the_result_of_the_same_password),
        TEST(test_wrong_passwords__reach_the_directory_only_three_times),
        TEST(test_wrong_passwords__at_once_take_turns),
        TEST(test_wrong_passwords__count_unless_the_directory_did_not_check_them),
        TEST(test_wrong_passwords__of_strangers_do_not_lock_out_the_right_one),
        TEST(test_wrong_passwords__at_the_limit_let_the_right_one_in_only_as_offline),
        TEST(test_wrong_passwords__reach_the_directory_once_from_a_node_that_is_cut_off),
        TEST(test_wrong_passwords__of_a_local_user_are_refused_also_past_the_limit),
    };

    ldap_library_setup();
    return cmocka_run_group_tests(tests, NULL, NULL);
}
