/* What a client presents in place of its password: a browser's session, docker's refresh token, the
 * token of a key, and the keys of jobs and scans. Each ends with the things that it was made from.
 */

#include "node/access/image_key.h"
#include "node/access/job_key.h"
#include "node/access/key_ends.h"
#include "node/access/refresh_token.h"
#include "node/access/session.h"
#include "node/access/token.h"
#include "store/catalog/access/authorities.h"
#include "store/catalog/access/keys.h"
#include "store/catalog/access/robots.h"
#include "store/catalog/access/token_keys.h"
#include "store/catalog/scans/scanners.h"
#include "tests/lib/access_fixture.h"

constexpr uint64_t DAY_MS = 24 * HOUR_MS;

/* Holds any of these texts. */
struct presented {
    char text[1024];
};

static struct presented presented_of(struct buffer *taken)
{
    struct presented out;

    assert_in_range(taken->size, 1, sizeof out.text - 1);
    snprintf(out.text, sizeof out.text, "%s", buffer_string(taken));
    buffer_release(taken);
    return out;
}

static void change_password(struct access_fixture *fixture, const char *name)
{
    const struct user_record user = {.name = text_of(name),
                                     .salt = text_of("another salt...."),
                                     .hash = text_of("the hash of another password...."),
                                     .bindings = NO_GRANTS};

    assert_int_equal(fixture_put_user(&fixture->catalog, &user), OK);
}

/* The cluster's keys are replaced together with its first CA. */
static void replace_cluster_keys(struct access_fixture *fixture)
{
    uint8_t present[SHA256_SIZE];

    ca_identify(text_of("certificate"), present);
    ACCESS_APPLY(fixture, command_ca_replace, present, text_of("certificate 2"), text_of("key 2"),
                 text_of("bridge"));
}

/* --- sessions --------------------------------------------------------------------------------- */

static struct presented write_session(struct access_fixture *fixture, struct session_login *session,
                                      uint64_t now_ms)
{
    struct buffer out = fixture_command();

    assert_int_equal(session_write(fixture->catalog.catalog, session, now_ms, &out), OK);
    return presented_of(&out);
}

static struct presented begin_session(struct access_fixture *fixture, const char *user,
                                      struct session_login *session)
{
    session_begin(session, text_of(user), fixture->catalog.time_ms);
    return write_session(fixture, session, fixture->catalog.time_ms);
}

static bool session_counts(struct access_fixture *fixture, const struct presented *cookie,
                           uint64_t now_ms)
{
    struct session_login session;

    return session_read(fixture->catalog.catalog, text_of(cookie->text), now_ms, &session) == OK;
}

static void test_session__ends_without_use_and_at_the_latest_after_a_week(void **state)
{
    const uint64_t last_ms = ACCESS_NOW_MS + SESSION_MOST_MS;
    struct access_fixture *fixture = *state;
    struct session_login session;
    struct presented cookie = begin_session(fixture, "alice", &session);

    assert_true(session_counts(fixture, &cookie, ACCESS_NOW_MS + SESSION_LIFE_MS - 1));
    assert_false(session_counts(fixture, &cookie, ACCESS_NOW_MS + SESSION_LIFE_MS));
    assert_false(session_wants_renewal(&session, ACCESS_NOW_MS + SESSION_RENEW_MS));
    assert_true(session_wants_renewal(&session, ACCESS_NOW_MS + SESSION_RENEW_MS + 1));
    cookie = write_session(fixture, &session, last_ms - 2 * HOUR_MS);
    assert_true(session_counts(fixture, &cookie, last_ms - 1));
    assert_false(session_counts(fixture, &cookie, last_ms));
    assert_false(session_wants_renewal(&session, last_ms - 1));
}

static void test_session__ends_with_a_logout_a_new_password_or_its_account(void **state)
{
    enum { KEPT, LOGGED_OUT, NEW_PASSWORD, DELETED, BLOCKED, SESSIONS };
    static const char *const users[SESSIONS] = {"alice", "alice", "bob", "carol", "uma"};
    struct access_fixture *fixture = *state;
    struct session_login sessions[SESSIONS];
    struct presented cookies[SESSIONS];
    struct buffer out = fixture_command();

    access_put_provider(fixture, "corp", PROVIDER_DIRECTORY, "{}");
    access_put_person(fixture, "uma", "corp");
    for (size_t i = 0; i < SESSIONS; i++) {
        cookies[i] = begin_session(fixture, users[i], &sessions[i]);
        assert_true(session_counts(fixture, &cookies[i], ACCESS_NOW_MS));
    }
    access_put_user(fixture, "alice", "pull:**"); /* Her password stays. */
    ACCESS_APPLY(fixture, command_session_end, bytes_of(sessions[LOGGED_OUT].id, SESSION_ID_SIZE));
    change_password(fixture, "bob");
    shop_remove_user(&fixture->catalog, "carol");
    access_block_person(fixture, "uma", "corp");
    for (size_t i = 0; i < SESSIONS; i++) {
        if (session_counts(fixture, &cookies[i], ACCESS_NOW_MS) != (i == KEPT)) {
            fail_msg("session %zu, which belongs to %s", i, users[i]);
        }
    }
    for (size_t i = DELETED; i <= BLOCKED; i++) {
        assert_int_equal(session_write(fixture->catalog.catalog, &sessions[i], ACCESS_NOW_MS, &out),
                         ERROR_UNAUTHORIZED);
    }
    buffer_release(&out);
}

/* A backup has the former key. */
static void test_session__a_former_key_counts_only_for_its_own_time(void **state)
{
    struct access_fixture *fixture = *state;
    struct session_login session;
    const struct presented before = begin_session(fixture, "alice", &session);
    struct presented postdated, after;

    session_begin(&session, text_of("alice"), ACCESS_NOW_MS + HOUR_MS);
    postdated = write_session(fixture, &session, ACCESS_NOW_MS + HOUR_MS);
    replace_cluster_keys(fixture);
    after = begin_session(fixture, "alice", &session);
    assert_true(session_counts(fixture, &before, ACCESS_NOW_MS + HOUR_MS));
    assert_false(session_counts(fixture, &postdated, ACCESS_NOW_MS + HOUR_MS));
    ACCESS_APPLY(fixture, command_ca_forget, true);
    assert_false(session_counts(fixture, &before, ACCESS_NOW_MS + HOUR_MS));
    assert_true(session_counts(fixture, &after, ACCESS_NOW_MS + HOUR_MS));
}

/* --- refresh tokens --------------------------------------------------------------------------- */

/* The text is empty if the user cannot have a token. */
static struct presented write_refresh_token(struct access_fixture *fixture, const char *name)
{
    struct buffer out = fixture_command();
    struct user_record user;
    struct catalog_txn txn;
    bool is_written;

    catalog_read(fixture->catalog.catalog, &txn);
    assert_int_equal(catalog_user(&txn, text_of(name), &user), OK);
    is_written = refresh_token_write(&txn, &user, &out);
    catalog_read_end(&txn);
    if (!is_written) {
        buffer_release(&out);
        return (struct presented){""};
    }
    return presented_of(&out);
}

static bool refresh_token_counts(struct access_fixture *fixture, const struct presented *token)
{
    struct user_record user;
    struct catalog_txn txn;
    enum error error;

    catalog_read(fixture->catalog.catalog, &txn);
    error = refresh_token_read(&txn, text_of(token->text), &user);
    catalog_read_end(&txn);
    return error == OK;
}

static void test_refresh_token__every_changed_byte_is_refused(void **state)
{
    struct access_fixture *fixture = *state;
    struct presented token;

    /* The users have the same hash, and names that differ in one byte. */
    access_put_user(fixture, "ann", "");
    access_put_user(fixture, "an0", "");
    token = write_refresh_token(fixture, "ann");
    assert_true(refresh_token_counts(fixture, &token));
    for (size_t i = 0; token.text[i] != '\0'; i++) {
        struct presented changed = token, cut = token;

        changed.text[i] = token.text[i] == '0' ? '1' : '0';
        cut.text[i] = '\0';
        if (refresh_token_counts(fixture, &changed) || refresh_token_counts(fixture, &cut)) {
            fail_msg("byte %zu of %s", i, token.text);
        }
    }
}

static void test_refresh_token__needs_a_password_and_ends_with_it(void **state)
{
    struct access_fixture *fixture = *state;
    const struct presented token = write_refresh_token(fixture, "alice");

    access_put_user(fixture, "alice", "pull:**");
    assert_true(refresh_token_counts(fixture, &token));
    change_password(fixture, "alice");
    assert_false(refresh_token_counts(fixture, &token));
    access_put_provider(fixture, "corp", PROVIDER_DIRECTORY, "{}");
    access_put_person(fixture, "uma", "corp");
    assert_string_equal(write_refresh_token(fixture, "uma").text, "");
}

static void test_refresh_token__ends_when_the_keys_of_its_time_are_forgotten(void **state)
{
    struct access_fixture *fixture = *state;
    const struct presented before = write_refresh_token(fixture, "alice");
    struct presented after;

    replace_cluster_keys(fixture);
    after = write_refresh_token(fixture, "alice");
    assert_true(refresh_token_counts(fixture, &before));
    assert_true(refresh_token_counts(fixture, &after));
    ACCESS_APPLY(fixture, command_ca_forget, true);
    assert_false(refresh_token_counts(fixture, &before));
    assert_true(refresh_token_counts(fixture, &after));
}

/* --- tokens and the keys of jobs -------------------------------------------------------------- */

/* key: that of the login, or NULL. With a job, the result is a job's key instead of a token. */
static struct presented sign(struct access_fixture *fixture, const char *user, uint64_t revision,
                             const struct access_key *key, json_t *job)
{
    struct bytes hash = key != NULL ? bytes_of(key->hash, sizeof key->hash) : BYTES_NONE;
    struct buffer out = fixture_command();
    json_t *access = json_array();
    struct catalog_txn txn;
    struct token_key signer;

    access_put_token_key(fixture);
    catalog_read(fixture->catalog.catalog, &txn);
    assert_int_equal(catalog_token_key(&txn, 0, &signer), OK);
    assert_int_equal(
        job != NULL
            ? job_key_write(&signer, text_of(user), revision, job, ACCESS_NOW_S, 3600, &out)
            : token_write(&signer, text_of(user), revision, hash, access, NULL, ACCESS_NOW_S, &out),
        OK);
    catalog_read_end(&txn);
    json_decref(access);
    return presented_of(&out);
}

enum reading { REFUSED, ANONYMOUS_TOKEN, USER_TOKEN, LIMITED_TOKEN, JOB_KEY };

static enum reading read_after(struct access_fixture *fixture, struct presented presented,
                               uint64_t seconds)
{
    struct bytes text = text_of(presented.text);
    struct catalog_txn txn;
    struct token token;
    struct job_key key;
    bool is_token, is_key;

    catalog_read(fixture->catalog.catalog, &txn);
    is_token = token_read(&txn, NULL, text, ACCESS_NOW_S + seconds, &token) == OK;
    is_key = job_key_read(&txn, NULL, text, ACCESS_NOW_S + seconds, &key) == OK;
    catalog_read_end(&txn);
    json_decref(token.claims);
    json_decref(key.claims);
    assert_false(is_token && is_key);
    if (!is_token) {
        return is_key ? JOB_KEY : REFUSED;
    }
    return token.is_anonymous ? ANONYMOUS_TOKEN : token.is_limited ? LIMITED_TOKEN : USER_TOKEN;
}

static void test_token__only_that_of_anonymous_needs_no_account(void **state)
{
    struct access_fixture *fixture = *state;

    assert_int_equal(read_after(fixture, sign(fixture, "anonymous", 0, NULL, NULL), 0),
                     ANONYMOUS_TOKEN);
    assert_int_equal(read_after(fixture, sign(fixture, "anonymous", 1, NULL, NULL), 0), REFUSED);
    assert_int_equal(read_after(fixture, sign(fixture, "nobody", 0, NULL, NULL), 0), REFUSED);
    assert_int_equal(read_after(fixture, sign(fixture, "alice", 0, NULL, NULL), 0), REFUSED);
}

static void test_token__has_the_limits_and_the_end_of_its_key(void **state)
{
    struct access_fixture *fixture = *state;
    const struct access_key plain = access_put_key(fixture, "alice", "", 100000);
    const struct access_key limited = access_put_key(fixture, "bob", "pull:prod/web", HOUR_MS);
    const struct presented alice =
        sign(fixture, "alice", access_revision(fixture, "alice"), &plain, NULL);
    const struct presented bob =
        sign(fixture, "bob", access_revision(fixture, "bob"), &limited, NULL);

    assert_int_equal(read_after(fixture, alice, 100), USER_TOKEN);
    assert_int_equal(read_after(fixture, alice, 101), REFUSED);
    assert_int_equal(read_after(fixture, bob, 0), LIMITED_TOKEN);
    ACCESS_APPLY(fixture, command_key_delete, text_of("bob@laptop"));
    assert_int_equal(read_after(fixture, bob, 0), REFUSED);
}

static void test_job_key__ends_in_time_or_with_its_rule(void **state)
{
    struct access_fixture *fixture = *state;
    json_t *job = access_json("{'issuer':'ci'}");
    struct presented key;

    access_put_provider(fixture, "ci", PROVIDER_ISSUER, "{}");
    access_put_rule(fixture, "build", "ci", "{'project':'7'}");
    key = sign(fixture, "build", access_revision(fixture, "build"), NULL, job);
    assert_int_equal(read_after(fixture, key, 3599), JOB_KEY);
    assert_int_equal(read_after(fixture, key, 3600), REFUSED);
    access_put_rule(fixture, "build", "ci", "{'project':'8'}");
    assert_int_equal(read_after(fixture, key, 0), REFUSED);
    json_decref(job);
}

/* --- the keys of scans ------------------------------------------------------------------------ */

static void test_image_key__opens_one_image_and_its_blobs_for_a_scanner(void **state)
{
    static const struct {
        const char *account, *repository, *content;
        bool is_manifest, opens;
    } rows[] = {
        {"alice", "dev/a", "one", true, true},
        {"alice", "dev/a", "config of one", false, true},
        {"alice", "dev/a", "layer of one", false, true},
        {"alice", "dev/a", "two", true, false},
        {"alice", "dev/a", "layer of two", false, false},
        {"alice", "dev/a", "layer of one", true, false},
        {"alice", "dev/b", "one", true, false},
        {"alice", "dev/b", "layer of one", false, false},
        {"bob", "dev/a", "one", true, false},
    };
    struct access_fixture *fixture = *state;
    const struct digest image = fixture_image(&fixture->catalog, "dev/a", "one", NULL);
    struct buffer key = fixture_command();
    struct catalog_txn txn;
    struct token token;

    (void)fixture_image(&fixture->catalog, "dev/a", "two", NULL);
    (void)fixture_image(&fixture->catalog, "dev/b", "one", NULL);
    ACCESS_APPLY(fixture, command_scanner_set, text_of("alice"), true);
    access_put_token_key(fixture);
    catalog_read(fixture->catalog.catalog, &txn);
    assert_int_equal(
        image_key_write(&txn, text_of("alice"), text_of("dev/a"), &image, ACCESS_NOW_S, &key), OK);
    assert_int_equal(token_read(&txn, NULL, buffer_view(&key), ACCESS_NOW_S, &token), OK);
    for (size_t i = 0; i < COUNT(rows); i++) {
        const struct digest wanted = digest_of_text(rows[i].content);

        if (image_key_opens(&txn, token.access, text_of(rows[i].account),
                            text_of(rows[i].repository), rows[i].is_manifest,
                            &wanted) != rows[i].opens) {
            fail_msg("%s asks for '%s' in %s", rows[i].account, rows[i].content,
                     rows[i].repository);
        }
    }
    catalog_read_end(&txn);
    json_decref(token.claims);
    buffer_release(&key);
}

/* --- keys ------------------------------------------------------------------------------------- */

static void test_key__is_told_from_a_password_by_its_form(void **)
{
    char key[ROBOT_KEY_TEXT + 2] = "";
    uint8_t hash[32];

    robot_key_make(key);
    assert_true(robot_key_is_one(text_of(key)));
    assert_false(robot_key_is_one(bytes_of(key, ROBOT_KEY_TEXT - 1)));
    assert_false(robot_key_is_one(bytes_of(key, ROBOT_KEY_TEXT + 1)));
    key[10] ^= 1;
    assert_false(robot_key_is_one(text_of(key)));
    /* The check digits fit, but the text has another prefix. */
    key[0] = 'x';
    robot_key_hash(bytes_of(key, ROBOT_KEY_TEXT - 8), hash);
    snprintf(key + ROBOT_KEY_TEXT - 8, 9, "%02x%02x%02x%02x", hash[0], hash[1], hash[2], hash[3]);
    assert_false(robot_key_is_one(text_of(key)));
}

static void test_key__of_a_robot_ends_soon_in_its_last_two_weeks(void **)
{
    static const struct {
        const char *name;
        size_t n_keys;
        unsigned life_days, age_days;
        bool ends_soon;
    } rows[] = {
        {"15 days are left", 1, 90, 75, false},
        {"14 days are left", 1, 90, 76, true},
        {"it has expired", 1, 90, 91, true},
        {"a short first key", 1, 9, 1, true},
        {"a short key that replaced another", 2, 9, 5, false},
        {"the last third of such a key", 2, 9, 6, true},
        {"the last third of a long key", 2, 90, 75, false},
    };

    for (size_t i = 0; i < COUNT(rows); i++) {
        struct robot_key keys[2] = {{.ends_ms = 0}};

        keys[rows[i].n_keys - 1].ends_ms = rows[i].life_days * DAY_MS;
        if (robot_key_ends_soon(keys, rows[i].n_keys, rows[i].age_days * DAY_MS) !=
            rows[i].ends_soon) {
            fail_msg("%s", rows[i].name);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        ACCESS_TEST(test_session__ends_without_use_and_at_the_latest_after_a_week),
        ACCESS_TEST(test_session__ends_with_a_logout_a_new_password_or_its_account),
        ACCESS_TEST(test_session__a_former_key_counts_only_for_its_own_time),
        ACCESS_TEST(test_refresh_token__every_changed_byte_is_refused),
        ACCESS_TEST(test_refresh_token__needs_a_password_and_ends_with_it),
        ACCESS_TEST(test_refresh_token__ends_when_the_keys_of_its_time_are_forgotten),
        ACCESS_TEST(test_token__only_that_of_anonymous_needs_no_account),
        ACCESS_TEST(test_token__has_the_limits_and_the_end_of_its_key),
        ACCESS_TEST(test_job_key__ends_in_time_or_with_its_rule),
        ACCESS_TEST(test_image_key__opens_one_image_and_its_blobs_for_a_scanner),
        cmocka_unit_test(test_key__is_told_from_a_password_by_its_form),
        cmocka_unit_test(test_key__of_a_robot_ends_soon_in_its_last_two_weeks),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
