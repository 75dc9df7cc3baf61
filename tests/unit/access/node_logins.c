/* Which checks of passwords keep their places while more wait than can be looked at. No loop runs,
 * so none of them ends: the first LOGINS_HASHES_MAX are with their worker, the others wait. */

#include "node/access/logins.h"

#include "node/access/access.h"
#include "node/core/worker.h"
#include "tests/lib/catalog_fixture.h"

#define WAITING (LOGINS_HASHES_MAX + LOGINS_QUEUE_MAX)

/* They stay until the process ends. */
static struct worker worker;
static struct login_check crowd[WAITING], repeated, latest, other;

static bool is_taken(struct login_check *check, const char *user, uint8_t network)
{
    enum error error = OK;

    check->network[0] = network;
    assert_int_equal(credentials_set(text_of(user), text_of("secret"), &check->credentials), OK);
    return !login_check_start(&worker, check, &error, NULL);
}

/* Was the check answered that there is no place? */
static bool is_dropped(const struct login_check *check)
{
    return check->answer == ERROR_BUSY;
}

static void test_logins__a_repeated_password_keeps_its_place(void **state)
{
    struct catalog_fixture fixture;
    size_t n_dropped = 0;
    char user[16];

    (void)state;
    fixture_init(&fixture);
    worker_init(&worker, 0);
    worker.access = access_cache_open(OPEN_NOBODY);
    worker.catalog = fixture.catalog;
    for (size_t i = 0; i < WAITING; i++) {
        snprintf(user, sizeof user, "user-%zu", i);
        assert_true(is_taken(&crowd[i], user, 1));
    }
    assert_true(is_taken(&repeated, user, 1));
    assert_true(is_taken(&latest, "latest", 1)); /* The repeated one has moved to a better place. */
    /* Somebody from a quiet network takes the place of one of the crowd. */
    assert_true(is_taken(&other, "ann", 2));
    for (size_t i = 0; i < WAITING; i++) {
        n_dropped += is_dropped(&crowd[i]);
    }
    assert_int_equal(n_dropped + is_dropped(&latest), 1);
    assert_false(is_dropped(&repeated));
    assert_false(is_dropped(&other));
    fixture_release(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_logins__a_repeated_password_keeps_its_place),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
