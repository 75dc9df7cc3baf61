/* Who sends next, and how much (node/http/fair.h), for random clients that begin and end downloads:
 * many connections get no more turns than one, and a turn is short while others ask. */

#include "node/core/route.h"
#include "node/core/worker.h"
#include "node/http/fair.h"
#include "node/http/private.h"
#include "tests/lib/test.h"

#include <stdio.h>
#include <string.h>

constexpr unsigned FILES = 24;
constexpr unsigned CLIENTS = 4;
constexpr unsigned MEMBER = CLIENTS; /* Another node: what it copies has a rate of its own. */
constexpr size_t TURN = 1024 * 1024;
constexpr size_t SHARED = 128 * 1024; /* While others ask. */

static struct worker worker;
static struct {
    struct exchange exchange;
    unsigned client;
    bool is_sending, waits;
    unsigned passed; /* Turns of other files of its client while it waited. */
} files[FILES];
static unsigned passed[CLIENTS]; /* Turns of other clients while a file of this one waited. */
static uint64_t seed;

static unsigned number(unsigned below)
{
    seed = seed * 6364136223846793005u + 1442695040888963407u;
    return (unsigned)(seed >> 33) % below;
}

static void make_exchange(struct exchange *exchange, unsigned client)
{
    static const struct route pull = {.access = ACCESS_PULL};

    memset(exchange, 0, sizeof *exchange);
    exchange->match.route = &pull;
    exchange->worker = &worker;
    exchange->is_internal = client == MEMBER;
    exchange->identity.size = (size_t)snprintf(exchange->identity.name,
                                               sizeof exchange->identity.name, "user-%u", client);
    snprintf(exchange->request.address, sizeof exchange->request.address, "192.0.2.%u", client);
}

/* Has anybody but this client files on their way? */
static bool others_send(unsigned client)
{
    for (unsigned i = 0; i < FILES; i++) {
        if (files[i].is_sending && files[i].client != client && files[i].client != MEMBER) {
            return true;
        }
    }
    return false;
}

/* A request; returns whether another client is there, too. */
static bool ask(unsigned client)
{
    static unsigned last = MEMBER;
    bool is_beside = others_send(client) || (last != MEMBER && last != client);
    struct exchange exchange;

    make_exchange(&exchange, client);
    assert_false(fair_refuses(&exchange)); /* There are no limits here. */
    last = client == MEMBER ? last : client;
    return client != MEMBER && is_beside;
}

static bool waits(unsigned client)
{
    bool found = false;

    for (unsigned i = 0; i < FILES; i++) {
        found |= files[i].waits && files[i].client == client;
    }
    return found;
}

static void begin_or_end(unsigned i)
{
    if (files[i].is_sending) {
        fair_sending_end(&files[i].exchange);
    } else {
        files[i].client = number(CLIENTS + 1);
        make_exchange(&files[i].exchange, files[i].client);
        fair_sending_begin(&files[i].exchange);
    }
    files[i].is_sending = !files[i].is_sending;
    files[i].waits = false;
    files[i].passed = 0;
    if (files[i].client != MEMBER && !waits(files[i].client)) {
        passed[files[i].client] = 0; /* It is out of line. */
    }
}

static void check_parts(bool is_shared)
{
    for (unsigned i = 0; i < FILES; i++) {
        if (files[i].is_sending) {
            assert_int_equal(fair_part(&files[i].exchange, TURN),
                             is_shared && files[i].client != MEMBER ? SHARED : TURN);
            assert_int_equal(fair_part(&files[i].exchange, 100), 100);
        }
    }
}

static void wait_for_turn(unsigned i)
{
    if (files[i].is_sending && files[i].client != MEMBER) {
        fair_wait(&files[i].exchange);
        fair_wait(&files[i].exchange); /* Has one place in line all the same. */
        files[i].waits = true;
    }
}

/* One file has its turn. Nobody is passed twice by the same client or file. */
static void take_turn(void)
{
    struct exchange *next = fair_next(&worker);
    unsigned chosen = 0;

    while (chosen < FILES && &files[chosen].exchange != next) {
        chosen++;
    }
    if (chosen == FILES) {
        assert_null(next);
    } else {
        assert_true(files[chosen].waits);
        files[chosen].waits = false;
    }
    for (unsigned client = 0; client < CLIENTS; client++) {
        bool is_passed = next != NULL && files[chosen].client != client && waits(client);

        assert_true(next != NULL || !waits(client));
        passed[client] = is_passed ? passed[client] + 1 : 0;
        assert_true(passed[client] < CLIENTS);
    }
    for (unsigned i = 0; i < FILES; i++) {
        bool is_passed = next != NULL && files[i].client == files[chosen].client;

        files[i].passed = files[i].waits ? files[i].passed + is_passed : 0;
        assert_true(files[i].passed < FILES);
    }
}

static void test_fair__many_connections_have_the_turns_of_one(void **)
{
    bool is_shared = false;

    for (unsigned round = 1; round <= 50; round++) {
        seed = round;
        for (unsigned step = 0; step < 200; step++) {
            begin_or_end(number(FILES));
            is_shared = ask(number(CLIENTS + 1)) || is_shared;
            if (number(20) == 0) { /* Nobody asks for a while. */
                worker.shared_ms -= worker.shared_ms != 0 ? 3000 : 0;
                is_shared = false;
            }
            check_parts(is_shared);
            wait_for_turn(number(FILES));
            wait_for_turn(number(FILES));
            take_turn();
        }
    }
    for (unsigned i = 0; i < FILES; i++) {
        if (files[i].is_sending) {
            begin_or_end(i);
        }
    }
    assert_int_equal(worker.n_sending, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_fair__many_connections_have_the_turns_of_one),
    };

    worker_init(&worker, 0);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
