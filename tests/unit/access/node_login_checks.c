/* Checks of passwords and keys at one node: who gets in, what is remembered, and what a refusal
 * reveals. No directory is ever reached: its answers are put into the cache. */

#include "base/clock.h"
#include "base/hex.h"
#include "base/password.h"
#include "node/access/access.h"
#include "node/access/directory/directories.h"
#include "node/access/directory_login.h"
#include "node/access/failed_attempts.h"
#include "node/access/lockout_guard.h"
#include "node/access/login_cache.h"
#include "node/access/login_providers.h"
#include "node/access/logins.h"
#include "node/access/timing_mask.h"
#include "node/core/peers/outbound.h"
#include "store/catalog/access/external_identities.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/imported.h"
#include "store/catalog/access/keys.h"
#include "store/catalog/access/mappings.h"
#include "tests/lib/access_fixture.h"

/* Reads of the log wait here until the test answers them. */
static struct control_read *reads[ACCESS_REFRESHES_MAX];
static size_t n_reads;

/* These stand in for the log. */
void control_propose(struct worker *worker, struct control_propose *request, control_propose_cb cb)
{
    access_propose(worker, request, cb);
}

void control_status(struct control *, struct consensus_status *out)
{
    *out = (struct consensus_status){.role = ROLE_LEADER};
}

void control_read(struct worker *, struct control_read *request, control_read_cb cb)
{
    assert_true(n_reads < COUNT(reads));
    request->cb = cb;
    reads[n_reads++] = request;
}

struct login {
    struct login_check check;
    enum error error;
    bool is_done;
    bool is_immediate; /* The answer needed no hashing. */
};

static void checked_cb(struct login_check *check, enum error error)
{
    struct login *login = check->data;

    login->error = error;
    login->is_done = true;
}

static void prepare(struct access_fixture *fixture, struct login *login, const char *user,
                    const char *password)
{
    *login = (struct login){.check = {.data = login, .worker = &fixture->worker}};
    assert_int_equal(credentials_set(text_of(user), text_of(password), &login->check.credentials),
                     OK);
}

static void start(struct access_fixture *fixture, struct login *login, const char *user,
                  const char *password)
{
    prepare(fixture, login, user, password);
    login->is_done = login->is_immediate =
        login_check_start(&fixture->worker, &login->check, &login->error, checked_cb);
}

static void start_again(struct login *login)
{
    login->is_done = login->is_immediate = login_check_again(&login->check, &login->error);
}

static enum error finish(struct access_fixture *fixture, struct login *login)
{
    access_run(fixture, &login->is_done);
    credentials_release(&login->check.credentials);
    return login->error;
}

static enum error log_in(struct access_fixture *fixture, struct login *login, const char *user,
                         const char *password)
{
    start(fixture, login, user, password);
    return finish(fixture, login);
}

static void put_password(struct access_fixture *fixture, const char *name, const char *password)
{
    static const uint8_t salt[PASSWORD_SALT_SIZE] = {1};
    uint8_t hash[PASSWORD_HASH_SIZE];
    const struct user_record user = {.name = text_of(name),
                                     .salt = bytes_of(salt, sizeof salt),
                                     .hash = bytes_of(hash, sizeof hash),
                                     .bindings = NO_GRANTS};

    assert_int_equal(password_hash(text_of(password), salt, hash), OK);
    assert_int_equal(fixture_put_user(&fixture->catalog, &user), OK);
}

/* Delivers an event from another node. sign: its kind, as in node/access/login_gossip.c. */
static void hear(struct access_fixture *fixture, const void *pair, char sign)
{
    char text[33];

    hex_format(bytes_of(pair, 16), text);
    text[32] = sign;
    assert_true(logins_hear(access_logins(fixture->worker.access), bytes_of(text, sizeof text)));
}

/* Other nodes saw this many wrong passwords for the user, from the network of these tests. */
static struct attempt_origin hear_wrong(struct access_fixture *fixture, const char *user, size_t n)
{
    static const uint8_t network[16];
    struct attempt_origin origin;

    attempt_origin_of(text_of(user), network, access_revision(fixture, user), &origin);
    for (size_t i = 0; i < n; i++) {
        hear(fixture, origin.pair, '-');
    }
    return origin;
}

/* --- passwords -------------------------------------------------------------------------------- */

static void test_password__is_hashed_once_and_ends_with_its_record(void **state)
{
    struct access_fixture *fixture = *state;
    struct login right[2], wrong[2], login;

    put_password(fixture, "ann", "right");
    for (size_t i = 0; i < 2; i++) {
        start(fixture, &right[i], "ann", "right");
        start(fixture, &wrong[i], "ann", "wrong");
    }
    for (size_t i = 0; i < 2; i++) {
        assert_int_equal(finish(fixture, &right[i]), OK);
        assert_int_equal(finish(fixture, &wrong[i]), ERROR_UNAUTHORIZED);
    }
    assert_int_equal(log_in(fixture, &login, "ann", "right"), OK);
    assert_true(login.is_immediate);
    assert_int_equal(log_in(fixture, &login, "ann", "wrong"), ERROR_UNAUTHORIZED);
    assert_true(login.is_immediate);
    assert_int_equal(log_in(fixture, &login, "alice", "right"), ERROR_UNAUTHORIZED);
    access_put_user(fixture, "ann", ""); /* This sets another hash. */
    assert_int_equal(log_in(fixture, &login, "ann", "right"), ERROR_UNAUTHORIZED);
}

/* A node that was behind the log checks a refused password again. */
static void test_password__is_checked_again_only_if_its_user_has_changed(void **state)
{
    struct access_fixture *fixture = *state;
    struct login login;

    start(fixture, &login, "ann", "right");
    assert_false(login.is_immediate); /* An unknown user takes as long as a wrong password. */
    access_run(fixture, &login.is_done);
    assert_int_equal(login.error, ERROR_UNAUTHORIZED);
    access_put_user(fixture, "ann", "");
    start_again(&login);
    access_run(fixture, &login.is_done);
    assert_int_equal(login.error, ERROR_UNAUTHORIZED);
    start_again(&login);
    assert_true(login.is_immediate);
    assert_int_equal(login.error, ERROR_UNAUTHORIZED);
    put_password(fixture, "ann", "right");
    start_again(&login);
    assert_int_equal(finish(fixture, &login), OK);
}

static void test_password__an_account_without_one_is_like_an_unknown_user(void **state)
{
    struct access_fixture *fixture = *state;
    struct login login;

    access_put_provider(fixture, "ci", PROVIDER_ISSUER, "{}");
    access_put_rule(fixture, "build", "ci", "{'project':'7'}");
    assert_int_equal(log_in(fixture, &login, "build", "any"), ERROR_UNAUTHORIZED);
    assert_int_equal(login.check.revision, 0);
}

static void test_password__an_imported_one_is_stored_with_our_hash(void **state)
{
    static const char bcrypt[] = "$2y$05$abcdefghijklmnopqrstuuJJZo02gACGeeIzuz3kpMP/No31mTMhS";
    const struct user_record user = {.name = text_of("ann"), .bindings = NO_GRANTS};
    struct access_fixture *fixture = *state;
    struct catalog_txn txn;
    struct login login;
    struct bytes hash;

    ACCESS_APPLY(fixture, command_user_import, &user, text_of(bcrypt));
    assert_int_equal(log_in(fixture, &login, "ann", "another password"), ERROR_UNAUTHORIZED);
    assert_int_equal(log_in(fixture, &login, "ann", "a password of before"), OK);
    catalog_read(fixture->catalog.catalog, &txn);
    assert_int_equal(catalog_imported(&txn, user.name, &hash), ERROR_NOT_FOUND);
    catalog_read_end(&txn);
    /* The next login is at a node that remembers nothing. */
    access_cache_close(fixture->worker.access);
    fixture->worker.access = access_cache_open(OPEN_NOBODY);
    assert_int_equal(log_in(fixture, &login, "ann", "a password of before"), OK);
}

static void test_password__waits_after_wrong_ones_at_other_nodes_until_one_works(void **state)
{
    struct access_fixture *fixture = *state;
    struct attempt_origin origin = hear_wrong(fixture, "alice", 20);
    struct login login;

    assert_int_equal(log_in(fixture, &login, "alice", "guess"), ERROR_BUSY);
    assert_true(login.check.is_delayed);
    assert_in_range(login.check.retry_ms, 1, ATTEMPTS_DELAY_MAX_MS);
    hear(fixture, origin.pair, '+');
    assert_int_equal(log_in(fixture, &login, "alice", "guess"), ERROR_UNAUTHORIZED);
    /* A directory accepts that password after all. */
    (void)hear_wrong(fixture, "alice", 20);
    logins_worked(&login.check);
    assert_int_equal(log_in(fixture, &login, "alice", "another"), ERROR_UNAUTHORIZED);
}

/* --- keys ------------------------------------------------------------------------------------- */

static void test_key__logs_in_only_its_owner(void **state)
{
    static const struct {
        const char *typed;
        enum error error;
    } rows[] = {
        {"alice", OK}, {"ALICE", OK}, {"bob", ERROR_UNAUTHORIZED}, {"alic", ERROR_UNAUTHORIZED}};
    struct access_fixture *fixture = *state;
    struct access_key key = access_put_key(fixture, "alice", "", HOUR_MS);
    struct login login;

    for (size_t i = 0; i < COUNT(rows); i++) {
        start(fixture, &login, rows[i].typed, key.text);
        if (!login.is_immediate || login.error != rows[i].error || login.check.is_limited ||
            (login.error == OK && !bytes_equal_string(login.check.credentials.user, "alice"))) {
            fail_msg("as %s", rows[i].typed);
        }
        (void)finish(fixture, &login);
    }
    key = access_put_key(fixture, "alice", "pull:prod/web", HOUR_MS);
    assert_int_equal(log_in(fixture, &login, "alice", key.text), OK);
    assert_true(login.check.is_limited);
}

static void test_key__ends_in_time_when_replaced_or_with_its_account(void **state)
{
    enum { KEPT, EXPIRED, REPLACED, BLOCKED, KEYS };
    static const char *const owners[KEYS] = {"alice", "bob", "carol", "uma"};
    struct access_fixture *fixture = *state;
    struct access_key keys[KEYS];
    struct login login;

    access_put_provider(fixture, "corp", PROVIDER_DIRECTORY, "{}");
    access_put_person(fixture, "uma", "corp");
    for (size_t i = 0; i < KEYS; i++) {
        keys[i] = access_put_key(fixture, owners[i], "", i == EXPIRED ? HOUR_MS : 9 * HOUR_MS);
        assert_int_equal(log_in(fixture, &login, owners[i], keys[i].text), OK);
    }
    (void)access_put_key(fixture, "carol", "", HOUR_MS);
    access_block_person(fixture, "uma", "corp");
    access_set_time(fixture, fixture->catalog.time_ms + HOUR_MS);
    for (size_t i = 0; i < KEYS; i++) {
        if (log_in(fixture, &login, owners[i], keys[i].text) !=
            (i == KEPT ? OK : ERROR_UNAUTHORIZED)) {
            fail_msg("the key of %s", owners[i]);
        }
    }
}

static void test_key__that_was_unknown_counts_once_the_node_has_caught_up(void **state)
{
    struct access_fixture *fixture = *state;
    struct access_key key;
    const struct login_key record = {.hash = bytes_of(key.hash, sizeof key.hash),
                                     .owner = text_of("alice")};
    struct login login;

    robot_key_make(key.text);
    robot_key_hash(text_of(key.text), key.hash);
    start(fixture, &login, "alice", key.text);
    assert_int_equal(login.error, ERROR_UNAUTHORIZED);
    ACCESS_APPLY(fixture, command_key_put, &record, text_of("laptop"), HOUR_MS);
    start_again(&login);
    assert_int_equal(finish(fixture, &login), OK);
}

/* --- the answers of directories --------------------------------------------------------------- */

/* Passwords whose numbers differ by 256 compete for one place in the cache. */
static void set_mac(struct login *login, unsigned password)
{
    login->check.key[0] = (uint8_t)password;
    login->check.key[31] = (uint8_t)(password >> 8);
}

static void cache_answer(struct access_fixture *fixture, struct login_cache *cache,
                         unsigned password, bool is_right, uint64_t offline_ms)
{
    struct login login;

    prepare(fixture, &login, "uma", "password");
    set_mac(&login, password);
    (void)!login_cache_get(cache, &login.check, false); /* Each check begins with this. */
    login.check.revision = access_revision(fixture, "uma");
    login_cache_put(cache, &login.check, is_right, offline_ms);
    credentials_release(&login.check.credentials);
}

static enum error cached(struct access_fixture *fixture, struct login_cache *cache,
                         unsigned password, bool is_offline)
{
    struct login login;
    enum error error;

    prepare(fixture, &login, "uma@corp.example", "password");
    set_mac(&login, password);
    error = login_cache_get(cache, &login.check, is_offline);
    assert_int_equal(bytes_equal_string(login.check.credentials.user, "uma"), error == OK);
    credentials_release(&login.check.credentials);
    return error;
}

static struct login_cache *open_cache(struct access_fixture *fixture)
{
    access_put_provider(fixture, "corp", PROVIDER_DIRECTORY, "{}");
    access_put_person(fixture, "uma", "corp");
    return login_cache_open();
}

static void test_cache__has_the_last_answer_about_the_same_password(void **state)
{
    struct access_fixture *fixture = *state;
    struct login_cache *cache = open_cache(fixture);

    cache_answer(fixture, cache, 1, true, HOUR_MS);
    assert_int_equal(cached(fixture, cache, 1, false), OK);
    assert_int_equal(cached(fixture, cache, 257, false), ERROR_CANCELED);
    cache_answer(fixture, cache, 257, false, HOUR_MS);
    assert_int_equal(cached(fixture, cache, 1, false), OK);
    assert_int_equal(cached(fixture, cache, 257, false), ERROR_UNAUTHORIZED);
    assert_int_equal(cached(fixture, cache, 513, false), ERROR_CANCELED);
    cache_answer(fixture, cache, 1, false, HOUR_MS);
    assert_int_equal(cached(fixture, cache, 1, false), ERROR_UNAUTHORIZED);
    assert_int_equal(cached(fixture, cache, 1, true), ERROR_CANCELED);
    login_cache_close(cache);
}

static void test_cache__counts_offline_only_for_the_configured_time(void **state)
{
    struct access_fixture *fixture = *state;
    struct login_cache *cache = open_cache(fixture);

    cache_answer(fixture, cache, 1, true, HOUR_MS);
    cache_answer(fixture, cache, 2, true, 0);
    assert_int_equal(cached(fixture, cache, 1, true), OK);
    assert_int_equal(cached(fixture, cache, 2, true), ERROR_CANCELED);
    assert_int_equal(cached(fixture, cache, 2, false), OK);
    login_cache_close(cache);
}

static void test_cache__ends_with_the_account_and_is_stale_after_new_mappings(void **state)
{
    const struct group_record group = {
        .name = text_of("web"), .grants = NO_GRANTS, .members = BYTES_LITERAL("\x90")};
    const struct mapping mapping = {.provider = text_of("corp"), .value = text_of("cn=web")};
    struct access_fixture *fixture = *state;
    struct login_cache *cache = open_cache(fixture);

    cache_answer(fixture, cache, 1, true, HOUR_MS);
    ACCESS_APPLY(fixture, command_group_map, &group, &mapping, 1);
    assert_int_equal(cached(fixture, cache, 1, false), ERROR_CANCELED);
    assert_int_equal(cached(fixture, cache, 1, true), OK);
    cache_answer(fixture, cache, 1, true, HOUR_MS);
    assert_int_equal(cached(fixture, cache, 1, false), OK);
    access_put_user(fixture, "uma", "pull:**");
    assert_int_equal(cached(fixture, cache, 1, false), ERROR_CANCELED);
    assert_int_equal(cached(fixture, cache, 1, true), ERROR_CANCELED);
    login_cache_close(cache);
}

static void test_cache__does_not_count_for_a_blocked_account(void **state)
{
    struct access_fixture *fixture = *state;
    struct login_cache *cache = open_cache(fixture);

    access_block_person(fixture, "uma", "corp");
    cache_answer(fixture, cache, 1, true, HOUR_MS);
    assert_int_equal(cached(fixture, cache, 1, false), ERROR_CANCELED);
    assert_int_equal(cached(fixture, cache, 1, true), ERROR_CANCELED);
    login_cache_close(cache);
}

static void test_directories__that_know_the_account_are_asked_first(void **state)
{
    static const struct {
        const char *typed, *order;
        bool is_linked;
    } rows[] = {
        {"uma", "cab", true}, {"UMA", "cab", false}, {"vic", "bca", true}, {"alice", "abc", false}};
    struct access_fixture *fixture = *state;
    struct catalog_txn txn;

    access_put_provider(fixture, "a", PROVIDER_DIRECTORY, "{}");
    access_put_provider(fixture, "b", PROVIDER_DIRECTORY, "{}");
    access_put_provider(fixture, "c", PROVIDER_DIRECTORY, "{}");
    access_put_provider(fixture, "d", PROVIDER_ISSUER, "{}");
    access_put_person(fixture, "uma", "c");
    access_put_person(fixture, "vic", "b");
    ACCESS_APPLY(fixture, command_external_link, text_of("vic"), text_of("c"), BYTES_NONE);
    catalog_read(fixture->catalog.catalog, &txn);
    for (size_t i = 0; i < COUNT(rows); i++) {
        struct login_providers found;
        char order[PROVIDERS_MAX + 1] = "";

        login_providers_find(&txn, text_of(rows[i].typed), &found);
        for (size_t k = 0; k < found.n; k++) {
            order[k] = found.names[k][0];
        }
        assert_string_equal(order, rows[i].order);
        assert_int_equal(found.is_linked, rows[i].is_linked);
    }
    catalog_read_end(&txn);
}

/* --- refusals with a directory ---------------------------------------------------------------- */

static void watch_nothing(void *, const struct directory_lookup *)
{
}

/* The directory has no servers in its settings, so it is silent without any connection. */
static struct directories *use_directory(struct access_fixture *fixture)
{
    struct worker *worker = &fixture->worker;
    struct directories *directories =
        directories_open(worker->catalog, outbound_rules(worker->outbound), watch_nothing, NULL);

    access_put_provider(fixture, "corp", PROVIDER_DIRECTORY, "{}");
    directory_logins_use(logins_directory(access_logins(worker->access)), directories);
    return directories;
}

static void close_directory(struct directories *directories)
{
    directories_stop(directories);
    directories_close(directories);
}

static void test_directory__is_asked_at_once_about_a_name_without_a_password(void **state)
{
    struct access_fixture *fixture = *state;
    struct directories *directories = use_directory(fixture);
    struct login login;

    assert_int_equal(log_in(fixture, &login, "uma", "password"), ERROR_UNAVAILABLE);
    assert_false(login.check.is_counted); /* It did not go through the queue for hashing. */
    close_directory(directories);
}

/* Returns what the client gets for a refused password. The check has nearly used up its time, so
 * little is left to wait. */
static enum error refuse(struct access_fixture *fixture, const char *user, const char *password)
{
    struct login login;

    prepare(fixture, &login, user, password);
    login.check.begun_ms = clock_monotonic_ms() - (TIMING_MASK_MS - 20);
    assert_true(timing_mask_refusal(&login.check, ERROR_UNAUTHORIZED, checked_cb));
    assert_false(login.is_done);
    return finish(fixture, &login);
}

static void test_refusals__of_any_spelling_of_a_name_count_together(void **state)
{
    struct access_fixture *fixture = *state;
    struct directories *directories = use_directory(fixture);
    struct guess elsewhere;

    guess_make(fixture->catalog.catalog, "", text_of("ann"), "", text_of("first"), &elsewhere);
    hear(fixture, &elsewhere, '!');
    assert_int_equal(refuse(fixture, "CORP\\ann", "second"), ERROR_UNAUTHORIZED);
    assert_int_equal(refuse(fixture, "ANN ", "third"), ERROR_UNAUTHORIZED);
    assert_int_equal(refuse(fixture, "ann@corp.example", "fourth"), ERROR_BUSY);
    assert_int_equal(refuse(fixture, "ann", "second"), ERROR_UNAUTHORIZED);
    assert_int_equal(refuse(fixture, "bob", "fourth"), ERROR_UNAUTHORIZED);
    close_directory(directories);
}

static void test_refusals__are_delayed_only_if_they_could_reveal_a_name(void **state)
{
    static const struct {
        const char *name;
        enum error error;
        bool is_delayed, is_key, is_token, is_held;
    } rows[] = {
        {"too many wrong passwords", ERROR_BUSY, .is_delayed = true, .is_held = true},
        {"a full queue", ERROR_BUSY, .is_held = false},
        {"a right password", OK, .is_held = false},
        {"a key", ERROR_UNAUTHORIZED, .is_key = true},
        {"a job's token", ERROR_UNAUTHORIZED, .is_token = true},
    };
    struct access_fixture *fixture = *state;
    struct directories *directories;
    struct login login;

    prepare(fixture, &login, "ann", "password");
    assert_false(timing_mask_refusal(&login.check, ERROR_UNAUTHORIZED, checked_cb));
    credentials_release(&login.check.credentials);
    directories = use_directory(fixture);
    for (size_t i = 0; i < COUNT(rows); i++) {
        prepare(fixture, &login, "ann", "password");
        login.check.begun_ms = clock_monotonic_ms() - (TIMING_MASK_MS - 20);
        login.check.is_delayed = rows[i].is_delayed;
        login.check.is_key = rows[i].is_key;
        login.check.is_token = rows[i].is_token;
        login.is_done = !timing_mask_refusal(&login.check, rows[i].error, checked_cb);
        if (login.is_done == rows[i].is_held) {
            fail_msg("%s", rows[i].name);
        }
        (void)finish(fixture, &login);
    }
    close_directory(directories);
}

/* --- limits of the node ----------------------------------------------------------------------- */

static void test_joins__with_unknown_tokens_have_a_burst(void **state)
{
    struct access_fixture *fixture = *state;
    uint64_t begun_ms = clock_monotonic_ms();
    unsigned n_allowed = 0;

    for (unsigned i = 0; i < 10 * ACCESS_JOIN_BURST; i++) {
        n_allowed += access_join_attempt(fixture->worker.access);
    }
    assert_in_range(n_allowed, ACCESS_JOIN_BURST,
                    ACCESS_JOIN_BURST + (clock_monotonic_ms() - begun_ms) / ACCESS_JOIN_MS);
}

static void refreshed_cb(struct access_refresh *refresh)
{
    ++*(unsigned *)refresh->data;
}

static void test_refreshes__have_a_limit_at_any_moment(void **state)
{
    struct access_fixture *fixture = *state;
    struct access_refresh refreshes[ACCESS_REFRESHES_MAX + 1];
    unsigned n_done = 0;

    fixture->worker.control = (void *)fixture; /* Only the functions above get it. */
    for (unsigned round = 1; round <= 2; round++) {
        for (size_t i = 0; i < COUNT(refreshes); i++) {
            refreshes[i].data = &n_done;
            assert_int_equal(access_refresh(&fixture->worker, &refreshes[i], refreshed_cb),
                             i < ACCESS_REFRESHES_MAX);
        }
        while (n_reads > 0) {
            struct control_read *read = reads[--n_reads];

            read->cb(read, OK);
        }
        assert_int_equal(n_done, round * ACCESS_REFRESHES_MAX);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        ACCESS_TEST(test_password__is_hashed_once_and_ends_with_its_record),
        ACCESS_TEST(test_password__is_checked_again_only_if_its_user_has_changed),
        ACCESS_TEST(test_password__an_account_without_one_is_like_an_unknown_user),
        ACCESS_TEST(test_password__an_imported_one_is_stored_with_our_hash),
        ACCESS_TEST(test_password__waits_after_wrong_ones_at_other_nodes_until_one_works),
        ACCESS_TEST(test_key__logs_in_only_its_owner),
        ACCESS_TEST(test_key__ends_in_time_when_replaced_or_with_its_account),
        ACCESS_TEST(test_key__that_was_unknown_counts_once_the_node_has_caught_up),
        ACCESS_TEST(test_cache__has_the_last_answer_about_the_same_password),
        ACCESS_TEST(test_cache__counts_offline_only_for_the_configured_time),
        ACCESS_TEST(test_cache__ends_with_the_account_and_is_stale_after_new_mappings),
        ACCESS_TEST(test_cache__does_not_count_for_a_blocked_account),
        ACCESS_TEST(test_directories__that_know_the_account_are_asked_first),
        ACCESS_TEST(test_directory__is_asked_at_once_about_a_name_without_a_password),
        ACCESS_TEST(test_refusals__of_any_spelling_of_a_name_count_together),
        ACCESS_TEST(test_refusals__are_delayed_only_if_they_could_reveal_a_name),
        ACCESS_TEST(test_joins__with_unknown_tokens_have_a_burst),
        ACCESS_TEST(test_refreshes__have_a_limit_at_any_moment),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
