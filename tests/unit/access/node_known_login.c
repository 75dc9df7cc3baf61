/* A connection's last login counts as long as its key or password does, and the rights are those of
 * the moment. */

#include "node/access/known_login.h"

#include "base/clock.h"
#include "node/access/access.h"
#include "node/access/decision.h"
#include "node/access/logins.h"
#include "node/access/robot_key.h"
#include "node/core/worker.h"
#include "store/catalog/access/robots.h"
#include "store/catalog/access/users.h"
#include "store/catalog/replay.h"
#include "tests/lib/catalog_fixture.h"

constexpr uint64_t DAY = 24 * 3600 * 1000;
#define HEADER "Basic bm90IGRlY29kZWQgYWdhaW4="

static const uint8_t no_grants[] = {0x90}, zeros[32];
static const uint8_t may_pull[] = {0x91, 0x92, 0xa2, '*', '*', ACTION_PULL};

static void put_user(struct catalog_fixture *fixture, const char *name, const char *person,
                     uint8_t password, struct bytes grants)
{
    uint8_t hash[32] = {password};
    const struct user_record user = {.name = text_of(name),
                                     .salt = bytes_of(zeros, 16),
                                     .hash = bytes_of(hash, sizeof hash),
                                     .bindings = grants,
                                     .person = text_of(person)};

    assert_int_equal(fixture_put_user(fixture, &user), OK);
}

static void delete_user(struct catalog_fixture *fixture, const char *name)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_user_delete(&command, &id, text_of("admin"), text_of(name));
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

static void start(struct catalog_fixture *fixture, struct worker *worker)
{
    fixture_init(fixture);
    fixture->time_ms = clock_wall_ms(); /* Keys are compared with it. */
    fixture_set_level(fixture, LEVEL_3);
    put_user(fixture, "ann", "", 1, bytes_of(may_pull, sizeof may_pull));
    *worker =
        (struct worker){.access = access_cache_open(OPEN_NOBODY), .catalog = fixture->catalog};
}

static void end(struct catalog_fixture *fixture, struct worker *worker)
{
    access_cache_close(worker->access);
    fixture_release(fixture);
}

/* What the next request with the same header gets: ERROR_UNAUTHORIZED when the login has to be
 * checked again, else the answer to a pull. */
static enum error next_request(struct worker *worker, const struct known_login *login,
                               uint64_t now_ms)
{
    enum error error = ERROR_UNAUTHORIZED;
    struct identity identity;
    struct catalog_txn txn;
    struct reason why;

    assert_int_equal(identity_from_actor(&identity, known_login_user(login)), OK);
    catalog_read(worker->catalog, &txn);
    identity.txn = &txn;
    if (known_login_counts(login, &txn, now_ms)) {
        error = access_decide(worker, &identity, ACCESS_PULL, text_of("team/app"), &why);
    }
    catalog_read_end(&txn);
    return error;
}

/* --- keys ------------------------------------------------------------------------------------- */

/* Makes the robot "ci" and logs it in. */
static void log_in_robot(struct catalog_fixture *fixture, struct worker *worker,
                         struct known_login *login)
{
    const struct user_record user = {.name = text_of("ci"),
                                     .bindings = bytes_of(may_pull, sizeof may_pull),
                                     .person = text_of("ann")};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    struct login_check check = {.data = NULL};
    char key[ROBOT_KEY_TEXT + 1];
    uint8_t hash[32];
    enum error error;

    robot_key_make(key);
    robot_key_hash(text_of(key), hash);
    command_robot_put(&command, &id, text_of("admin"), &user, bytes_of(hash, sizeof hash),
                      text_of("cai_12345678"), DAY);
    assert_int_equal(fixture_apply(fixture, &command), OK);
    assert_int_equal(credentials_set(text_of("ci"), text_of(key), &check.credentials), OK);
    assert_true(login_check_start(worker, &check, &error, NULL));
    assert_int_equal(error, OK);
    known_login_keep(login, text_of(HEADER), &check);
    credentials_release(&check.credentials);
}

static void test_known_login__ends_with_its_key(void **)
{
    struct known_login login = {.header_size = 0};
    struct catalog_fixture fixture;
    struct buffer command;
    struct command_id id;
    struct worker worker;

    start(&fixture, &worker);
    log_in_robot(&fixture, &worker, &login);
    assert_int_equal(next_request(&worker, &login, fixture.time_ms), OK);
    assert_int_equal(next_request(&worker, &login, fixture.time_ms + DAY), ERROR_UNAUTHORIZED);
    command = fixture_command();
    id = fixture_id(&fixture);
    command_robot_rotate(&command, &id, text_of("admin"), text_of("ci"), bytes_of(zeros, 32),
                         text_of("cai_87654321"), DAY, 0);
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    assert_int_equal(next_request(&worker, &login, fixture.time_ms), ERROR_UNAUTHORIZED);
    end(&fixture, &worker);
}

static void test_known_login__has_the_rights_of_the_moment(void **)
{
    struct known_login login = {.header_size = 0};
    struct catalog_fixture fixture;
    struct worker worker;

    start(&fixture, &worker);
    log_in_robot(&fixture, &worker, &login);
    put_user(&fixture, "ci", "ann", 0, bytes_of(no_grants, sizeof no_grants));
    assert_int_equal(next_request(&worker, &login, fixture.time_ms), ERROR_DENIED);
    put_user(&fixture, "ci", "ann", 0, bytes_of(may_pull, sizeof may_pull));
    assert_int_equal(next_request(&worker, &login, fixture.time_ms), OK);
    delete_user(&fixture, "ci");
    assert_int_equal(next_request(&worker, &login, fixture.time_ms), ERROR_UNAUTHORIZED);
    end(&fixture, &worker);
}

/* --- passwords -------------------------------------------------------------------------------- */

/* As after a right password. */
static void log_in_ann(struct catalog_fixture *fixture, struct known_login *login)
{
    struct login_check check = {.data = NULL};
    struct user_record user;
    struct catalog_txn txn;

    catalog_read(fixture->catalog, &txn);
    assert_int_equal(catalog_user(&txn, text_of("ann"), &user), OK);
    check.revision = user.revision;
    catalog_read_end(&txn);
    assert_int_equal(credentials_set(text_of("ann"), text_of("secret"), &check.credentials), OK);
    known_login_keep(login, text_of(HEADER), &check);
    credentials_release(&check.credentials);
}

static void test_known_login__ends_with_its_password(void **)
{
    struct known_login login = {.header_size = 0};
    struct catalog_fixture fixture;
    struct worker worker;

    start(&fixture, &worker);
    log_in_ann(&fixture, &login);
    assert_int_equal(next_request(&worker, &login, fixture.time_ms), OK);
    put_user(&fixture, "ann", "", 2, bytes_of(may_pull, sizeof may_pull));
    assert_int_equal(next_request(&worker, &login, fixture.time_ms), ERROR_UNAUTHORIZED);
    log_in_ann(&fixture, &login);
    assert_int_equal(next_request(&worker, &login, fixture.time_ms), OK);
    delete_user(&fixture, "ann");
    assert_int_equal(next_request(&worker, &login, fixture.time_ms), ERROR_UNAUTHORIZED);
    end(&fixture, &worker);
}

/* --- headers ---------------------------------------------------------------------------------- */

static void test_known_login__is_that_of_one_header(void **)
{
    static const uint8_t long_header[KNOWN_LOGIN_HEADER + 1] = "Basic ";
    struct known_login login = {.header_size = 0};
    struct login_check check = {.data = NULL};

    assert_int_equal(credentials_set(text_of("ann"), text_of("secret"), &check.credentials), OK);
    assert_false(known_login_is(&login, BYTES_NONE));
    known_login_keep(&login, text_of(HEADER), &check);
    assert_true(known_login_is(&login, text_of(HEADER)));
    assert_false(known_login_is(&login, text_of("Basic bm90IGRlY29kZWQgYWdhaW5=")));
    assert_false(known_login_is(&login, text_of("Basic bm90")));
    assert_false(known_login_is(&login, BYTES_NONE));
    known_login_keep(&login, bytes_of(long_header, sizeof long_header), &check);
    assert_int_equal(login.header_size, 0);
    assert_false(known_login_is(&login, bytes_of(long_header, sizeof long_header)));
    assert_false(known_login_is(&login, text_of(HEADER)));
    credentials_release(&check.credentials);
}

static void test_known_login__of_a_directory_ends_when_it_must_be_asked_again(void **)
{
    struct known_login login = {.header_size = 0};
    struct catalog_fixture fixture;
    struct worker worker;

    start(&fixture, &worker);
    log_in_ann(&fixture, &login);
    login.until_ms = clock_monotonic_ms() + DAY;
    assert_int_equal(next_request(&worker, &login, fixture.time_ms), OK);
    login.until_ms = clock_monotonic_ms();
    assert_int_equal(next_request(&worker, &login, fixture.time_ms), ERROR_UNAUTHORIZED);
    end(&fixture, &worker);
}

/* The next request would not know that the login is offline, and so could approve. */
static void test_known_login__an_offline_one_is_not_kept(void **)
{
    struct known_login login = {.header_size = 0};
    struct login_check check = {.is_offline = true};

    assert_int_equal(credentials_set(text_of("ann"), text_of("secret"), &check.credentials), OK);
    known_login_keep(&login, text_of(HEADER), &check);
    assert_false(known_login_is(&login, text_of(HEADER)));
    credentials_release(&check.credentials);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_known_login__ends_with_its_key),
        cmocka_unit_test(test_known_login__has_the_rights_of_the_moment),
        cmocka_unit_test(test_known_login__ends_with_its_password),
        cmocka_unit_test(test_known_login__is_that_of_one_header),
        cmocka_unit_test(test_known_login__of_a_directory_ends_when_it_must_be_asked_again),
        cmocka_unit_test(test_known_login__an_offline_one_is_not_kept),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
