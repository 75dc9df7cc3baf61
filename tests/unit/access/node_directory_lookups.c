/* How a directory is asked: which servers are trusted, what their answers to a password mean, which
 * server is asked next, and what counts as an outage. */

#include "base/clock.h"
#include "base/kept_connection.h"
#include "base/memory.h"
#include "node/access/directory/bind_throttle.h"
#include "node/access/directory/library.h"
#include "node/access/directory/session.h"
#include "node/access/directory/trust.h"
#include "node/access/directory_failures.h"
#include "node/access/provider_failures.h"
#include "node/core/peers/outbound.h"
#include "store/catalog/access/mappings.h"
#include "tests/lib/scripted_ldap.h"
#include "tests/lib/x509_fixture.h"

#include <fcntl.h>
#include <ldap.h>
#include <sched.h>
#include <unistd.h>

#define ANN PERSON("ann")
#define WEB GROUP("web") MEMBER(PERSON_DN("ann"))

/* The directory "corp" has both servers, which have the same entries. */
struct fixture {
    struct access_fixture *node;
    struct scripted_ldap *first, *second;
    struct directories *directories;
    struct bind_throttle *throttle;
    struct session *session;
    struct directory_lookup lookup;
    bool is_final;
};

static void watch_nothing(void *, const struct directory_lookup *)
{
}

int clock_gettime(clockid_t id, struct timespec *out)
{
    return still_clock_gettime(id, out);
}

static int setup(void **state)
{
    struct fixture *fixture = memory_zero(sizeof *fixture);
    struct worker *worker;

    clock_skip(KEPT_CONNECTION_MS); /* The process forgets the timeouts of earlier tests. */
    (void)access_setup(state);
    fixture->node = *state;
    worker = &fixture->node->worker;
    fixture->first = scripted_ldap_open();
    fixture->second = scripted_ldap_open();
    LDAP_LOAD(fixture->first, ROOT_OPENLDAP, ANN, WEB);
    LDAP_LOAD(fixture->second, ROOT_OPENLDAP, ANN, WEB);
    ldap_put_directory(fixture->node, "corp", READER_PASSWORD, fixture->first, fixture->second);
    fixture->directories =
        directories_open(worker->catalog, outbound_rules(worker->outbound), watch_nothing, NULL);
    fixture->throttle = bind_throttle_open();
    fixture->session = session_open("corp", fixture->throttle);
    *state = fixture;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *fixture = *state;

    session_close(fixture->session);
    bind_throttle_close(fixture->throttle);
    directories_close(fixture->directories);
    scripted_ldap_close(fixture->first);
    scripted_ldap_close(fixture->second);
    *state = fixture->node;
    free(fixture);
    return access_teardown(state);
}

#define TEST(test) cmocka_unit_test_setup_teardown(test, setup, teardown)

static struct deadline new_deadline(void)
{
    return (struct deadline){clock_monotonic_ms() + LOOKUP_MS, NULL};
}

/* --- one connection --------------------------------------------------------------------------- */

static enum error open_link(const struct scripted_ldap *server, enum ldap_safety safety,
                            const char *ca, struct ldap_link **link)
{
    const struct ldap_server address = {"127.0.0.1", scripted_ldap_port(server), safety};
    const struct deadline deadline = new_deadline();
    struct reason why;

    return ldap_link_open(&address, text_of(ca), NULL, &deadline, link, &why);
}

/* OpenSSL reads the real time of day, so these certificates are valid for a century. */
static struct x509_pair make_certificate(const char *san, const struct x509_pair *issuer)
{
    const struct x509_spec spec = {.name = issuer != NULL ? "server" : "CA",
                                   .san = san,
                                   .extended = "",
                                   .from_days = -18000,
                                   .to_days = 18000,
                                   .is_ca = issuer == NULL};

    return x509_make(&spec, issuer);
}

static void test_link__needs_a_certificate_for_its_address_from_its_ca(void **state)
{
    static const struct {
        const char *name, *san;
        size_t issuer;
        enum error error;
    } rows[] = {{"the right one", "IP:127.0.0.1", 0, OK},
                {"another address", "IP:127.0.0.2", 0, ERROR_DENIED},
                {"another CA", "IP:127.0.0.1", 1, ERROR_DENIED}};
    struct x509_pair cas[] = {make_certificate(NULL, NULL), make_certificate(NULL, NULL)};
    char *ca = x509_pem((const struct x509_pair *[]){&cas[0]}, 1);
    struct fixture *fixture = *state;
    struct bind_answer answer;
    struct ldap_link *link;

    /* A server without TLS gets no password. */
    assert_int_equal(open_link(fixture->first, LDAP_STARTTLS, ca, &link), ERROR_DENIED);
    assert_int_equal(open_link(fixture->first, LDAP_TLS, ca, &link), ERROR_UNAVAILABLE);
    for (size_t i = 0; i < 2 * COUNT(rows); i++) {
        enum ldap_safety safety = i % 2 == 0 ? LDAP_TLS : LDAP_STARTTLS;
        struct x509_pair pair = make_certificate(rows[i / 2].san, &cas[rows[i / 2].issuer]);

        scripted_ldap_use_tls(fixture->first, &pair, safety);
        assert_row_equal(rows[i / 2].name, open_link(fixture->first, safety, ca, &link),
                         rows[i / 2].error);
        if (link != NULL) {
            assert_int_equal(
                ldap_link_bind(link, READER_DN, text_of(READER_PASSWORD), &answer, NULL), OK);
            assert_int_equal(answer.code, LDAP_SUCCESS);
        }
        ldap_link_close(link);
        x509_release(&pair);
    }
    free(ca);
    x509_release(&cas[0]);
    x509_release(&cas[1]);
}

static void test_trust__needs_a_certificate_for_the_whole_host_name(void **state)
{
    static const struct {
        const char *host;
        bool is_trusted, is_name;
    } rows[] = {{"dc1.example", true, true},
                {"dc2.example", false, true},
                {"dc1.sub.example", false, true},
                {"127.0.0.1", true, false}};
    struct x509_pair root = make_certificate(NULL, NULL);
    struct x509_pair pair =
        make_certificate("DNS:dc1.example,DNS:dc*.sub.example,IP:127.0.0.1", &root);
    char *ca = x509_pem((const struct x509_pair *[]){&root}, 1);
    const struct deadline deadline = new_deadline();
    struct fixture *fixture = *state;

    scripted_ldap_use_tls(fixture->first, &pair, LDAP_TLS);
    for (size_t i = 0; i < COUNT(rows); i++) {
        SSL *ssl = server_trust_open(text_of(ca), rows[i].host, NULL);
        int fd;

        /* RFC 6066 allows only names in the handshake. */
        assert_row_equal(rows[i].host, SSL_get_servername(ssl, TLSEXT_NAMETYPE_host_name) != NULL,
                         rows[i].is_name);
        assert_int_equal(socket_connect("127.0.0.1", scripted_ldap_port(fixture->first), NULL, true,
                                        &deadline, &fd, NULL),
                         OK);
        assert_true(fcntl(fd, F_SETFL, 0) == 0 && SSL_set_fd(ssl, fd) == 1);
        assert_row_equal(rows[i].host, SSL_connect(ssl) == 1, rows[i].is_trusted);
        SSL_free(ssl);
        close(fd);
    }
    free(ca);
    x509_release(&pair);
    x509_release(&root);
}

static void test_link__refuses_a_malformed_filter(void **state)
{
    struct fixture *fixture = *state;
    struct ldap_link *link;
    bool matches;

    assert_int_equal(open_link(fixture->first, LDAP_PLAIN, "", &link), OK);
    assert_int_equal(ldap_link_matches(link, PERSON_DN("ann"), "(uid=ann", &matches, NULL),
                     ERROR_DENIED);
    assert_int_equal(ldap_link_matches(link, PERSON_DN("ann"), "(uid=ann)", &matches, NULL), OK);
    assert_true(matches);
    ldap_link_close(link);
}

/* The request is too large for the socket's buffer, so that sending it fails. */
static void test_link__to_a_server_that_has_stopped_fails_at_once(void **)
{
    const size_t size = (size_t)8 * 1024 * 1024;
    struct scripted_ldap *server = scripted_ldap_open();
    char *password = memory_zero(size);
    struct bind_answer answer;
    struct ldap_link *link;

    assert_int_equal(open_link(server, LDAP_PLAIN, "", &link), OK);
    scripted_ldap_close(server);
    assert_int_equal(ldap_link_bind(link, READER_DN, bytes_of(password, size), &answer, NULL),
                     ERROR_UNAVAILABLE);
    ldap_link_close(link);
    free(password);
}

/* --- one server ------------------------------------------------------------------------------- */

/* Asks the first server through the fixture's session. */
static enum error ask_first(struct fixture *fixture)
{
    const struct deadline deadline = new_deadline();

    assert_int_equal(session_refresh(fixture->session, fixture->node->worker.catalog, NULL), OK);
    return session_ask(fixture->session, 0, NULL, &deadline, &fixture->lookup, &fixture->is_final);
}

static enum error find(struct fixture *fixture, const char *name, bool is_test)
{
    fixture->lookup = (struct directory_lookup){.typed = text_of(name), .is_test = is_test};
    return ask_first(fixture);
}

static enum error check_password(struct fixture *fixture, enum person_state state,
                                 const char *password)
{
    fixture->lookup = (struct directory_lookup){.kind = LOOKUP_PASSWORD,
                                                .person = {.dn = PERSON_DN("ann"), .state = state},
                                                .password = text_of(password)};
    return ask_first(fixture);
}

static void test_password__is_right_only_if_the_server_says_so(void **state)
{
    static const struct {
        const char *name;
        struct ldap_fault fault;
        enum error error;
        bool is_account_refused;
    } rows[] = {
        {"accepted", {.code = 0}, OK},
        {"wrong", {.code = LDAP_INVALID_CREDENTIALS}, ERROR_UNAUTHORIZED},
        {"wrong in AD", {.code = LDAP_INVALID_CREDENTIALS, .text = "data 52e"}, ERROR_UNAUTHORIZED},
        {"locked in AD",
         {.code = LDAP_INVALID_CREDENTIALS, .text = "error, data 775, v1"},
         ERROR_UNAUTHORIZED,
         true},
        {"unwilling", {.code = LDAP_UNWILLING_TO_PERFORM}, ERROR_UNAUTHORIZED, true},
        {"unfinished", {.code = LDAP_SASL_BIND_IN_PROGRESS}, ERROR_UNAUTHORIZED, true},
        {"needs TLS", {.code = LDAP_CONFIDENTIALITY_REQUIRED}, ERROR_DENIED},
        {"needs signing", {.code = LDAP_STRONG_AUTH_REQUIRED}, ERROR_DENIED},
        {"operations error", {.code = LDAP_OPERATIONS_ERROR}, ERROR_UNAVAILABLE},
        {"busy", {.code = LDAP_BUSY}, ERROR_UNAVAILABLE},
        {"unavailable", {.code = LDAP_UNAVAILABLE}, ERROR_UNAVAILABLE},
        {"other", {.code = LDAP_OTHER}, ERROR_UNAVAILABLE},
        {"hangs up", {.hangs_up = true}, ERROR_UNAVAILABLE},
        {"no answer", {.is_mute = true, .skip_ms = LOOKUP_MS}, ERROR_TIMEOUT},
    };
    struct fixture *fixture = *state;
    const struct directory_lookup *lookup = &fixture->lookup;

    assert_int_equal(check_password(fixture, PERSON_ACTIVE, "ann's secre"), ERROR_UNAUTHORIZED);
    assert_int_equal(check_password(fixture, PERSON_LOCKED, "wrong"), ERROR_UNAUTHORIZED);
    assert_true(lookup->is_account_refused);
    for (size_t i = 0; i < COUNT(rows); i++) {
        scripted_ldap_fail(fixture->first, rows[i].fault);
        assert_row_equal(rows[i].name, check_password(fixture, PERSON_ACTIVE, "ann's secret"),
                         rows[i].error);
        assert_row_equal(rows[i].name, lookup->is_account_refused, rows[i].is_account_refused);
        assert_row_equal(rows[i].name, lookup->is_unclear,
                         rows[i].fault.hangs_up || rows[i].fault.is_mute);
        assert_row_equal(rows[i].name, fixture->is_final,
                         true); /* No other server gets the password. */
    }
}

/* The password policy control, whose value has five or seven bytes. */
#define POLICY_OID             "\x04\x19" LDAP_CONTROL_PASSWORDPOLICYRESPONSE
#define POLICY_ERROR(number)   "\x30\x22" POLICY_OID "\x04\x05\x30\x03\x81\x01" number
#define POLICY_WARNING(choice) "\x30\x24" POLICY_OID "\x04\x07\x30\x05\xa0\x03" choice
#define EXPIRES_SOON           POLICY_WARNING("\x80\x01\x3c")

static void test_password__that_is_accepted_may_still_need_a_change(void **state)
{
    const struct {
        const char *name;
        struct bytes controls;
        enum person_state state;
    } rows[] = {
        {"no control", BYTES_NONE, PERSON_ACTIVE},
        {"expires soon", BYTES_LITERAL(EXPIRES_SOON), PERSON_ACTIVE},
        {"expired", BYTES_LITERAL(CONTROL_EXPIRED), PERSON_RENEWAL},
        {"expired, first of two", BYTES_LITERAL(CONTROL_EXPIRED EXPIRES_SOON), PERSON_RENEWAL},
        {"expired, last of two", BYTES_LITERAL(EXPIRES_SOON CONTROL_EXPIRED), PERSON_RENEWAL},
        {"expired by the policy", BYTES_LITERAL(POLICY_ERROR("\x00")), PERSON_RENEWAL},
        {"reset", BYTES_LITERAL(POLICY_ERROR("\x02")), PERSON_RENEWAL},
        {"the last grace login", BYTES_LITERAL(POLICY_WARNING("\x81\x01\x00")), PERSON_RENEWAL},
    };
    struct fixture *fixture = *state;

    for (size_t i = 0; i < COUNT(rows); i++) {
        LDAP_FAIL(fixture->first, .controls = rows[i].controls);
        assert_row_equal(rows[i].name, check_password(fixture, PERSON_ACTIVE, "ann's secret"), OK);
        assert_row_equal(rows[i].name, fixture->lookup.person.state, rows[i].state);
        assert_row_equal(rows[i].name, check_password(fixture, PERSON_DISABLED, "ann's secret"),
                         OK);
        assert_row_equal(rows[i].name, fixture->lookup.person.state, PERSON_DISABLED);
    }
}

static void test_steps__are_recorded_while_there_is_room(void **state)
{
    struct fixture *fixture = *state;

    assert_int_equal(check_password(fixture, PERSON_ACTIVE, "ann's secret"), OK);
    for (unsigned i = 0; i < LOOKUP_STEPS; i++) {
        assert_int_equal(ask_first(fixture), OK);
    }
    assert_int_equal(fixture->lookup.n_steps, LOOKUP_STEPS);
}

static bool are_groups(const struct memberships *groups, const char *dn)
{
    uint8_t id[EXTERNAL_GROUP_SIZE];

    mapping_id(text_of("corp"), text_of(dn), id);
    return groups->n_mapped == 1 && memcmp(groups->mapped, id, sizeof id) == 0;
}

static void test_groups__follow_the_mappings_of_their_own_directory(void **state)
{
    struct fixture *fixture = *state;

    ldap_put_directory(fixture->node, "lab", NULL, fixture->second, NULL);
    ldap_map_group(fixture->node, "testers", "lab", GROUP_DN("web"));
    assert_int_equal(find(fixture, "ann", false), OK);
    assert_int_equal(fixture->lookup.groups.n_mapped, 0);
    ldap_map_group(fixture->node, "web", "corp", GROUP_DN("web"));
    assert_int_equal(find(fixture, "ann", false), OK);
    assert_true(are_groups(&fixture->lookup.groups, GROUP_DN("web")));
    ldap_map_group(fixture->node, "web", "corp", GROUP_DN("admins"));
    assert_int_equal(find(fixture, "ann", false), OK);
    assert_int_equal(fixture->lookup.groups.n_mapped, 0);
    scripted_ldap_put(fixture->first, GROUP("admins") MEMBER(PERSON_DN("ann")));
    assert_int_equal(find(fixture, "ann", false), OK);
    assert_true(are_groups(&fixture->lookup.groups, GROUP_DN("admins")));
    ldap_map_group(fixture->node, "web", "lab", GROUP_DN("admins"));
    assert_int_equal(find(fixture, "ann", false), OK);
    assert_int_equal(fixture->lookup.groups.n_mapped, 0);
}

static void test_groups__of_active_directory_are_resolved_again_for_a_test(void **state)
{
    struct fixture *fixture = *state;

    LDAP_LOAD(fixture->first, ROOT_AD, ANN "|tokenGroups=new", WEB "|objectSid=old");
    ldap_map_group(fixture->node, "web", "corp", GROUP_DN("web"));
    assert_int_equal(find(fixture, "ann", false), OK);
    assert_int_equal(fixture->lookup.groups.n_mapped, 0);
    scripted_ldap_put(fixture->first, WEB "|objectSid=new");
    assert_int_equal(find(fixture, "ann", true), OK);
    assert_true(are_groups(&fixture->lookup.groups, GROUP_DN("web")));
}

static enum error recheck(struct fixture *fixture, struct known_person *people, size_t n)
{
    fixture->lookup =
        (struct directory_lookup){.kind = LOOKUP_PEOPLE, .people = people, .n_people = n};
    return ask_first(fixture);
}

static void test_recheck__gives_each_person_their_own_state_and_groups(void **state)
{
    struct known_person people[] = {{"id-ann", 6}, {"id-cat", 6}, {"id-ben", 6}};
    struct fixture *fixture = *state;

    scripted_ldap_put(fixture->first, PERSON("ben") "|shadowExpire=1");
    scripted_ldap_put(fixture->first, GROUP("admins") MEMBER(PERSON_DN("ben")));
    ldap_map_group(fixture->node, "web", "corp", GROUP_DN("web"));
    ldap_map_group(fixture->node, "admins", "corp", GROUP_DN("admins"));
    assert_int_equal(recheck(fixture, people, COUNT(people)), OK);
    assert_true(people[0].is_there && !people[1].is_there && people[2].is_there);
    assert_int_equal(people[0].state, PERSON_ACTIVE);
    assert_int_equal(people[2].state, PERSON_ENDED);
    assert_true(are_groups(&people[0].groups, GROUP_DN("web")));
    assert_true(are_groups(&people[2].groups, GROUP_DN("admins")));
    assert_string_equal(fixture->lookup.hidden.text, "");
}

static void test_absence__is_believed_only_if_others_are_visible(void **state)
{
    struct known_person ben = {"id-ben", 6};
    struct fixture *fixture = *state;

    ldap_map_group(fixture->node, "web", "corp", GROUP_DN("web"));
    assert_int_equal(find(fixture, "ben", false), ERROR_NOT_FOUND);
    assert_int_equal(recheck(fixture, &ben, 1), OK);
    LDAP_LOAD(fixture->first, ROOT_OPENLDAP, WEB);
    assert_int_equal(find(fixture, "ben", false), ERROR_DENIED);
    assert_int_equal(find(fixture, "ben", true), ERROR_NOT_FOUND);
    assert_int_equal(recheck(fixture, &ben, 1), ERROR_DENIED);
    LDAP_LOAD(fixture->first, ROOT_OPENLDAP, ANN, GROUP("web"));
    assert_int_equal(find(fixture, "ann", false), OK);
    LDAP_LOAD(fixture->first, ROOT_OPENLDAP, ANN, GROUP("web") "|-member=");
    assert_int_equal(find(fixture, "ann", false), ERROR_DENIED);
}

static void test_answer__larger_than_64_mib_ends_the_connection(void **state)
{
    struct fixture *fixture = *state;

    scripted_ldap_put(fixture->first, ANN "|gidNumber=%0*d", 1024 * 1024, 0);
    assert_int_equal(find(fixture, "ann", false), OK);
    session_close(fixture->session); /* A kept connection would be tried first. */
    fixture->session = session_open("corp", fixture->throttle);
    LDAP_FAIL(fixture->first, .trigger = "gidNumber", .n_repeats = 64);
    assert_int_equal(find(fixture, "ann", false), ERROR_UNAVAILABLE);
}

/* Returns the number of connections that a successful search opens. */
static unsigned connections_of_search(struct fixture *fixture, bool is_test)
{
    (void)scripted_ldap_counts(fixture->first);
    assert_int_equal(find(fixture, "ann", is_test), OK);
    return scripted_ldap_counts(fixture->first).connections;
}

static void test_connection__is_kept_until_it_is_old_or_has_failed(void **state)
{
    struct fixture *fixture = *state;

    assert_int_equal(connections_of_search(fixture, false), 1);
    clock_skip(KEPT_CONNECTION_MS - 1);
    assert_int_equal(connections_of_search(fixture, false), 0);
    clock_skip(1);
    assert_int_equal(connections_of_search(fixture, false), 1);
    assert_int_equal(connections_of_search(fixture, true), 1);
    LDAP_FAIL(fixture->first, .trigger = "gidNumber", .code = LDAP_BUSY);
    assert_int_equal(find(fixture, "ann", false), ERROR_UNAVAILABLE);
    assert_false(fixture->is_final);
    assert_int_equal(scripted_ldap_counts(fixture->first).connections, 1); /* It tried a new one. */
    LDAP_RECOVER(fixture->first);
    assert_int_equal(connections_of_search(fixture, false), 1);
    /* After a timeout, no thread uses an earlier connection to that server. */
    LDAP_FAIL(fixture->first, .hangs_up = true, .skip_ms = LOOKUP_MS);
    assert_int_equal(find(fixture, "ann", false), ERROR_TIMEOUT);
    assert_false(fixture->is_final);
    assert_int_equal(kept_connection_age_max_ms("127.0.0.1", scripted_ldap_port(fixture->first)),
                     0);
}

static void test_search_account__needs_a_password_unless_it_is_anonymous(void **state)
{
    struct fixture *fixture = *state;

    ldap_put_directory(fixture->node, "corp", "", fixture->first, NULL);
    assert_int_equal(find(fixture, "ann", false), ERROR_DENIED);
    ldap_put_directory(fixture->node, "corp", NULL, fixture->first, NULL);
    assert_int_equal(find(fixture, "ann", false), OK);
    assert_int_equal(scripted_ldap_counts(fixture->first).reader_binds, 0);
}

/* Another thread's lookup, which has to log in. */
static enum error find_on_new_connection(struct fixture *fixture)
{
    struct session *open = fixture->session;
    enum error error;

    fixture->session = session_open("corp", fixture->throttle);
    error = find(fixture, "ann", false);
    session_close(fixture->session);
    fixture->session = open;
    return error;
}

static void test_search_account__logs_in_once_more_after_an_import(void **state)
{
    static const struct {
        bool do_searches_fail;
        enum error later;
    } rows[] = {{false, ERROR_DENIED}, {true, OK}, {true, ERROR_DENIED}};
    struct fixture *fixture = *state;

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        assert_int_equal(find(fixture, "ann", true), OK); /* A test forgets the last refusal. */
        LDAP_FAIL(fixture->first, .code = LDAP_INVALID_CREDENTIALS, .trigger = READER_PASSWORD);
        assert_int_equal(find_on_new_connection(fixture), ERROR_DENIED);
        if (rows[i].do_searches_fail) {
            LDAP_FAIL(fixture->first, .code = LDAP_NO_SUCH_OBJECT);
            assert_int_equal(find(fixture, "ann", false), ERROR_INVALID);
        }
        LDAP_RECOVER(fixture->first);
        assert_int_equal(find(fixture, "ann", false), OK);
        assert_int_equal(find_on_new_connection(fixture), rows[i].later);
    }
}

/* --- all servers ------------------------------------------------------------------------------ */

struct question {
    struct directory_lookup lookup;
    bool is_done;
};

static void answered_cb(struct directory_lookup *lookup)
{
    container_of(lookup, struct question, lookup)->is_done = true;
}

static void start(struct fixture *fixture, struct question *question, const char *directory,
                  bool is_test)
{
    *question = (struct question){
        .lookup = {.typed = text_of("ann"), .is_test = is_test, .hidden = {"from an earlier use"}}};
    snprintf(question->lookup.provider, sizeof question->lookup.provider, "%s", directory);
    directory_ask(fixture->directories, &fixture->node->worker.mailbox, &question->lookup,
                  answered_cb);
}

static enum error finish(struct fixture *fixture, struct question *question)
{
    access_run(fixture->node, &question->is_done);
    assert_string_equal(question->lookup.hidden.text, "");
    return question->lookup.error;
}

static bool was_asked(struct scripted_ldap *server)
{
    struct ldap_counts counts = scripted_ldap_counts(server);

    return counts.reader_binds + counts.searches > 0;
}

enum asked { NEITHER, FIRST, SECOND, BOTH };

/* Looks for a person, expects this result, and returns which servers were asked. */
static enum asked ask(struct fixture *fixture, const char *directory, bool is_test,
                      enum error expected)
{
    struct question question;

    start(fixture, &question, directory, is_test);
    assert_int_equal(finish(fixture, &question), expected);
    return (enum asked)(was_asked(fixture->first) * FIRST + was_asked(fixture->second) * SECOND);
}

static void test_servers__the_one_that_worked_last_is_asked_first(void **state)
{
    struct fixture *fixture = *state;

    assert_int_equal(ask(fixture, "corp", false, OK), FIRST);
    LDAP_FAIL(fixture->first, .code = LDAP_BUSY);
    assert_int_equal(ask(fixture, "corp", false, OK), BOTH);
    LDAP_RECOVER(fixture->first);
    assert_int_equal(ask(fixture, "corp", false, OK), SECOND);
    clock_skip(HOUR_MS);
    assert_int_equal(ask(fixture, "corp", false, OK), SECOND);
    LDAP_FAIL(fixture->second, .hangs_up = true, .skip_ms = LOOKUP_MS / 2);
    assert_int_equal(ask(fixture, "corp", false, OK), BOTH);
    assert_int_equal(ask(fixture, "corp", false, OK), FIRST);
}

static void test_servers__that_are_all_silent_are_not_asked_for_a_while(void **state)
{
    struct fixture *fixture = *state;

    ldap_put_directory(fixture->node, "lab", NULL, fixture->second, NULL);
    LDAP_FAIL(fixture->first, .hangs_up = true);
    LDAP_FAIL(fixture->second, .hangs_up = true);
    assert_int_equal(ask(fixture, "corp", false, ERROR_UNAVAILABLE), BOTH);
    assert_int_equal(ask(fixture, "corp", true, ERROR_UNAVAILABLE), BOTH);
    LDAP_RECOVER(fixture->second);
    assert_int_equal(ask(fixture, "lab", false, OK), SECOND);
    assert_int_equal(ask(fixture, "corp", false, ERROR_UNAVAILABLE), NEITHER);
    clock_skip(3000);
    assert_int_equal(ask(fixture, "corp", false, OK), BOTH);
    assert_int_equal(ask(fixture, "corp", false, OK), SECOND);
    LDAP_FAIL(fixture->second, .hangs_up = true, .skip_ms = LOOKUP_MS);
    assert_int_equal(ask(fixture, "corp", false, ERROR_TIMEOUT), SECOND);
    assert_int_equal(ask(fixture, "corp", false, ERROR_UNAVAILABLE), NEITHER);
    /* New settings are tried at once. */
    LDAP_RECOVER(fixture->first);
    ldap_put_directory(fixture->node, "corp", NULL, fixture->first, NULL);
    assert_int_equal(ask(fixture, "corp", false, OK), FIRST);
}

static void test_servers__that_were_silent_are_tried_by_one_lookup_at_a_time(void **state)
{
    struct fixture *fixture = *state;
    struct question trial, other;

    ldap_put_directory(fixture->node, "corp", NULL, fixture->first, NULL);
    LDAP_FAIL(fixture->first, .hangs_up = true);
    assert_int_equal(ask(fixture, "corp", false, ERROR_UNAVAILABLE), FIRST);
    clock_skip(3000);
    LDAP_FAIL(fixture->first, .is_mute = true);
    start(fixture, &trial, "corp", false);
    while (!was_asked(fixture->first)) {
        (void)sched_yield();
    }
    start(fixture, &other, "corp", false);
    assert_int_equal(finish(fixture, &other), ERROR_UNAVAILABLE);
    assert_string_not_equal(other.lookup.why.text, "");
    directories_stop(fixture->directories);
    assert_int_equal(finish(fixture, &trial), ERROR_CANCELED);
}

static void test_lookup__whose_time_ran_out_in_the_queue_is_no_outage(void **state)
{
    struct question late = {.lookup = {.provider = "corp", .until_ms = clock_monotonic_ms()}};
    struct fixture *fixture = *state;

    directory_ask(fixture->directories, &fixture->node->worker.mailbox, &late.lookup, answered_cb);
    assert_int_equal(finish(fixture, &late), ERROR_TIMEOUT);
    assert_int_equal(ask(fixture, "corp", false, OK), FIRST);
}

static void test_lookups__past_the_limit_of_the_queue_are_refused(void **state)
{
    const size_t n = 2 * LOOKUPS_MAX;
    struct question *questions = memory_zero(n * sizeof *questions);
    struct fixture *fixture = *state;
    size_t n_busy = 0;

    LDAP_FAIL(fixture->first, .is_mute = true);
    for (size_t i = 0; i < n; i++) {
        start(fixture, &questions[i], "corp", false);
    }
    directories_stop(fixture->directories);
    for (size_t i = 0; i < n; i++) {
        bool is_busy = finish(fixture, &questions[i]) != ERROR_CANCELED;

        assert_true(!is_busy || (i >= LOOKUPS_MAX && questions[i].lookup.error == ERROR_BUSY));
        n_busy += is_busy;
    }
    assert_in_range(n_busy, LOOKUPS_MAX - 4, LOOKUPS_MAX); /* Each of four threads may hold one. */
    free(questions);
}

static void count_searches(void *data, const char *provider, enum lookup_step step, uint64_t n,
                           uint64_t ns)
{
    uint64_t *counts = data;

    (void)ns;
    assert_int_not_equal(step, STEP_PASSWORD);
    counts[strcmp(provider, "lab") == 0] += step == STEP_SEARCH ? n : 0;
}

static void test_directories__each_have_their_own_connections_and_counts(void **state)
{
    struct fixture *fixture = *state;
    struct question question;
    uint64_t searches[2] = {};

    ldap_put_directory(fixture->node, "lab", NULL, fixture->second, NULL);
    LDAP_LOAD(fixture->second, ROOT_OPENLDAP, PERSON("ben"));
    for (unsigned i = 0; i < 30; i++) {
        start(fixture, &question, i % 3 == 0 ? "corp" : "lab", false);
        assert_int_equal(finish(fixture, &question), i % 3 == 0 ? OK : ERROR_NOT_FOUND);
    }
    assert_in_range(scripted_ldap_counts(fixture->first).connections, 1, 4);
    assert_in_range(scripted_ldap_counts(fixture->second).connections, 1, 4);
    ldap_put_directory(fixture->node, "corp", NULL, fixture->first, NULL);
    assert_int_equal(ask(fixture, "corp", false, OK), FIRST);
    directories_times(fixture->directories, count_searches, searches);
    assert_int_equal(searches[0], 11);
    assert_int_equal(searches[1], 20);
}

static void test_directories__that_are_gone_leave_room_for_others(void **state)
{
    struct fixture *fixture = *state;

    access_put_provider(fixture->node, "ci", PROVIDER_ISSUER, "{}");
    assert_int_equal(ask(fixture, "ci", false, ERROR_DENIED), NEITHER);
    for (unsigned i = 0; i <= 4 * PROVIDERS_MAX; i++) {
        char name[16];

        snprintf(name, sizeof name, "gone-%u", i);
        assert_int_equal(ask(fixture, name, false, ERROR_DENIED), NEITHER);
    }
    assert_int_equal(ask(fixture, "corp", false, OK), FIRST);
}

/* --- the search account's password ------------------------------------------------------------ */

static void test_search_account__is_not_tried_again_after_a_refusal(void **state)
{
    struct fixture *fixture = *state;

    ldap_put_directory(fixture->node, "lab", READER_PASSWORD, fixture->second, NULL);
    ldap_put_directory(fixture->node, "corp", "outdated", fixture->first, fixture->second);
    assert_int_equal(ask(fixture, "corp", false, ERROR_DENIED), FIRST);
    assert_int_equal(ask(fixture, "lab", false, OK), SECOND);
    clock_skip(BIND_REFUSED_MS - 1);
    assert_int_equal(ask(fixture, "corp", false, ERROR_DENIED), NEITHER);
    clock_skip(1);
    assert_int_equal(ask(fixture, "corp", false, ERROR_DENIED), FIRST);
    assert_int_equal(ask(fixture, "corp", true, ERROR_DENIED), FIRST);
    ldap_put_directory(fixture->node, "corp", READER_PASSWORD, fixture->first, fixture->second);
    assert_int_equal(ask(fixture, "corp", false, OK), FIRST);
}

static void test_search_account__is_used_again_after_a_test_that_works(void **state)
{
    struct fixture *fixture = *state;

    LDAP_FAIL(fixture->first, .code = LDAP_INVALID_CREDENTIALS);
    assert_int_equal(find(fixture, "ann", false), ERROR_DENIED);
    LDAP_FAIL(fixture->first, .code = LDAP_BUSY);
    assert_int_equal(find(fixture, "ann", true), ERROR_UNAVAILABLE);
    LDAP_RECOVER(fixture->first);
    assert_int_equal(find(fixture, "ann", false), ERROR_DENIED);
    assert_int_equal(find(fixture, "ann", true), OK);
    clock_skip(KEPT_CONNECTION_MS);
    assert_int_equal(connections_of_search(fixture, false), 1);
}

/* --- reports ---------------------------------------------------------------------------------- */

enum report { NOTHING, WORKED, SILENT, SETUP };

static void read_report(void *data, const char *provider,
                        const struct provider_failure kinds[FAILURE_KINDS])
{
    (void)provider;
    *(enum report *)data = kinds[FAILURE_SILENT].n > 0         ? SILENT
                           : kinds[FAILURE_SETUP].n > 0        ? SETUP
                           : kinds[FAILURE_SETUP].over_ms != 0 ? WORKED
                                                               : NOTHING;
}

static void test_failures__are_reported_by_who_has_to_act(void **state)
{
    static const struct {
        const char *name;
        struct directory_lookup lookup;
        enum report report;
    } rows[] = {
        {"half a login", {.kind = LOOKUP_PERSON}, NOTHING},
        {"an unknown name", {.kind = LOOKUP_PERSON, .error = ERROR_NOT_FOUND}, NOTHING},
        {"a test", {.kind = LOOKUP_PERSON, .is_test = true}, WORKED},
        {"a right password", {.kind = LOOKUP_PASSWORD}, WORKED},
        {"a wrong password", {.kind = LOOKUP_PASSWORD, .error = ERROR_UNAUTHORIZED}, WORKED},
        {"a timeout", {.kind = LOOKUP_PEOPLE, .error = ERROR_TIMEOUT}, SILENT},
        {"no connection", {.kind = LOOKUP_PASSWORD, .error = ERROR_UNAVAILABLE}, SILENT},
        {"a full queue", {.error = ERROR_BUSY}, SILENT},
        {"a refusal", {.error = ERROR_DENIED}, SETUP},
        {"a failed test", {.error = ERROR_DENIED, .is_test = true}, NOTHING},
        {"a stop", {.error = ERROR_CANCELED}, NOTHING},
        {"a hidden person", {.kind = LOOKUP_PERSON, .hidden = {"hidden"}}, SETUP},
        {"a hidden person's password", {.kind = LOOKUP_PASSWORD, .hidden = {"hidden"}}, NOTHING},
    };
    struct fixture *fixture = *state;

    for (size_t i = 0; i < COUNT(rows); i++) {
        struct provider_failures *failures = provider_failures_open();
        enum report report = NOTHING;

        fixture->lookup = rows[i].lookup;
        strcpy(fixture->lookup.provider, "corp");
        directory_failures_report(failures, &fixture->lookup);
        provider_failures_walk(failures, read_report, &report);
        assert_row_equal(rows[i].name, report, rows[i].report);
        provider_failures_close(failures);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_link__needs_a_certificate_for_its_address_from_its_ca),
        TEST(test_trust__needs_a_certificate_for_the_whole_host_name),
        TEST(test_link__refuses_a_malformed_filter),
        TEST(test_link__to_a_server_that_has_stopped_fails_at_once),
        TEST(test_password__is_right_only_if_the_server_says_so),
        TEST(test_password__that_is_accepted_may_still_need_a_change),
        TEST(test_steps__are_recorded_while_there_is_room),
        TEST(test_groups__follow_the_mappings_of_their_own_directory),
        TEST(test_groups__of_active_directory_are_resolved_again_for_a_test),
        TEST(test_recheck__gives_each_person_their_own_state_and_groups),
        TEST(test_absence__is_believed_only_if_others_are_visible),
        TEST(test_answer__larger_than_64_mib_ends_the_connection),
        TEST(test_connection__is_kept_until_it_is_old_or_has_failed),
        TEST(test_search_account__logs_in_once_more_after_an_import),
        TEST(test_search_account__needs_a_password_unless_it_is_anonymous),
        TEST(test_servers__the_one_that_worked_last_is_asked_first),
        TEST(test_servers__that_are_all_silent_are_not_asked_for_a_while),
        TEST(test_servers__that_were_silent_are_tried_by_one_lookup_at_a_time),
        TEST(test_lookup__whose_time_ran_out_in_the_queue_is_no_outage),
        TEST(test_lookups__past_the_limit_of_the_queue_are_refused),
        TEST(test_directories__each_have_their_own_connections_and_counts),
        TEST(test_directories__that_are_gone_leave_room_for_others),
        TEST(test_search_account__is_not_tried_again_after_a_refusal),
        TEST(test_search_account__is_used_again_after_a_test_that_works),
        TEST(test_failures__are_reported_by_who_has_to_act),
    };

    ldap_library_setup();
    return cmocka_run_group_tests(tests, NULL, NULL);
}
