#ifndef TESTS_LIB_ACCESS_FIXTURE_H
#define TESTS_LIB_ACCESS_FIXTURE_H

/* One worker without listeners or peers, for tests of logins and permissions. Its catalog is that
 * of shop_open(), and its loop runs only inside access_run(). */

#include "node/access/robot_key.h"
#include "node/core/control/control.h"
#include "node/core/log_time.h"
#include "node/core/network.h"
#include "node/core/worker.h"
#include "store/catalog/access/providers.h"
#include "tests/lib/promotion_fixture.h"

#include <jansson.h>

/* The time of day at which each test begins. */
constexpr uint64_t ACCESS_NOW_S = 1800000000;
constexpr uint64_t ACCESS_NOW_MS = ACCESS_NOW_S * 1000;

struct access_fixture {
    struct catalog_fixture catalog;
    struct worker worker;
    struct log_time clock;
    struct network loopback;  /* The only network that the worker may connect to. */
    uv_prepare_t before_poll; /* Private. */
};

/* cmocka's setup and teardown. The state is a struct access_fixture. */
int access_setup(void **state);
int access_teardown(void **state);
#define ACCESS_TEST(test) cmocka_unit_test_setup_teardown(test, access_setup, access_teardown)

/* Applies a command of the user "admin", which must succeed. */
#define ACCESS_APPLY(fixture, encoder, ...)                                                        \
    do {                                                                                           \
        struct buffer command_ = fixture_command();                                                \
        struct command_id id_ = fixture_id(&(fixture)->catalog);                                   \
                                                                                                   \
        encoder(&command_, &id_, text_of("admin"), __VA_ARGS__);                                   \
        if (fixture_apply(&(fixture)->catalog, &command_) != OK) {                                 \
            fail_msg("%s", (fixture)->catalog.result.why.text);                                    \
        }                                                                                          \
    } while (0)

/* Moves the clock of the worker and of the log. It goes on from there. */
void access_set_time(struct access_fixture *fixture, uint64_t now_ms);

/* Runs the worker's loop until a callback sets the flag. */
void access_run(struct access_fixture *fixture, const bool *is_done);

/* For a test's own control_propose(): applies the command, and answers from the worker's loop. */
void access_propose(struct worker *worker, struct control_propose *request, control_propose_cb cb);

/* Parses JSON that is written with single quotes. The caller frees the result. */
[[gnu::format(printf, 1, 2)]]
json_t *access_json(const char *format, ...);

/* Packs grants such as "pull,push:dev/web !delete:dev/web", where '!' marks a deny rule. The caller
 * releases the result. */
struct buffer access_grants(const char *text);

/* Creates or replaces a user with grants in that form. */
void access_put_user(struct access_fixture *fixture, const char *name, const char *grants);

/* The revision of a user, who must exist. */
uint64_t access_revision(struct access_fixture *fixture, const char *name);

struct access_key {
    char text[ROBOT_KEY_TEXT + 1];
    uint8_t hash[32];
};

/* Creates or replaces the key OWNER@laptop. limits are grants, or "" for a key without limits. */
struct access_key access_put_key(struct access_fixture *fixture, const char *owner,
                                 const char *limits, uint64_t life_ms);

/* Creates or replaces an identity provider. settings: JSON with single quotes. */
void access_put_provider(struct access_fixture *fixture, const char *name, enum provider_kind kind,
                         const char *settings);

/* Creates or replaces a trust rule without grants. claims: JSON with single quotes. */
void access_put_rule(struct access_fixture *fixture, const char *name, const char *issuer,
                     const char *claims);

/* Records a login through a provider. The person's id there is the user's name. */
void access_put_person(struct access_fixture *fixture, const char *user, const char *provider);

/* The provider reports that this person has left, which blocks the account. */
void access_block_person(struct access_fixture *fixture, const char *user, const char *provider);

/* Gives the cluster a key that signs tokens, if one is due. */
void access_put_token_key(struct access_fixture *fixture);

#endif
