#include "node/access/directory/bind_throttle.h"

#include "base/assert.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/memory.h"
#include "node/core/peers/socket.h"
#include "store/catalog/access/providers.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

constexpr unsigned SLICE_NS = 100000000; /* Interval for noticing that the node stops. */

struct turn {
    char provider[PROVIDER_NAME_MAX + 1];
    bool is_taken;
    uint64_t revision;   /* Revision of the settings at the last login. */
    uint64_t refused_ms; /* 0: it was not refused. */
    struct reason why;
    bool are_searches_failing;
    uint64_t recovered_ms; /* When a refusal was last forgotten early; 0: never. */
};

struct bind_throttle {
    uv_mutex_t lock;
    uv_cond_t ended;
    struct turn turns[PROVIDERS_MAX];
};

struct bind_throttle *bind_throttle_open(void)
{
    struct bind_throttle *throttle = memory_zero(sizeof *throttle);

    CHECK(uv_mutex_init(&throttle->lock) == 0 && uv_cond_init(&throttle->ended) == 0);
    return throttle;
}

void bind_throttle_close(struct bind_throttle *throttle)
{
    uv_cond_destroy(&throttle->ended);
    uv_mutex_destroy(&throttle->lock);
    free(throttle);
}

/* The directory's slot, or an unused one; NULL if there is none. The caller holds the lock. */
static struct turn *find(struct bind_throttle *throttle, const char *provider)
{
    struct turn *unused = NULL;

    for (size_t i = 0; i < PROVIDERS_MAX; i++) {
        struct turn *turn = &throttle->turns[i];

        if (strcmp(turn->provider, provider) == 0) {
            return turn;
        }
        if (!turn->is_taken && (unused == NULL || turn->provider[0] == '\0')) {
            unused = turn;
        }
    }
    if (unused != NULL) {
        *unused = (struct turn){.is_taken = false};
        snprintf(unused->provider, sizeof unused->provider, "%s", provider);
    }
    return unused;
}

static enum error take(struct turn *turn, uint64_t revision, bool is_test, struct reason *why)
{
    if (turn == NULL || turn->is_taken) {
        return fail(why, ERROR_TIMEOUT, "the search account takes too long to log in");
    }
    if (turn->revision != revision) { /* They may have another password. */
        turn->revision = revision;
        turn->refused_ms = 0;
    }
    if (turn->refused_ms != 0 && !is_test &&
        clock_monotonic_ms() - turn->refused_ms < BIND_REFUSED_MS) {
        *why = turn->why;
        return ERROR_DENIED;
    }
    turn->is_taken = true;
    return OK;
}

enum error bind_throttle_begin(struct bind_throttle *throttle, const char *provider,
                               uint64_t revision, bool is_test, const struct deadline *deadline,
                               struct reason *why)
{
    struct turn *turn;
    enum error error;

    uv_mutex_lock(&throttle->lock);
    while (((turn = find(throttle, provider)) == NULL || turn->is_taken) &&
           deadline_left_ms(deadline) > 0) {
        (void)uv_cond_timedwait(&throttle->ended, &throttle->lock, SLICE_NS);
    }
    error = take(turn, revision, is_test, why);
    uv_mutex_unlock(&throttle->lock);
    return error;
}

void bind_throttle_end(struct bind_throttle *throttle, const char *provider, bool has_worked,
                       const struct reason *refusal)
{
    struct turn *turn;

    uv_mutex_lock(&throttle->lock);
    turn = find(throttle, provider);
    CHECK(turn != NULL && turn->is_taken);
    turn->is_taken = false;
    if (refusal != NULL) {
        turn->refused_ms = clock_monotonic_ms();
        turn->why = *refusal;
    } else if (has_worked) {
        turn->refused_ms = 0;
    }
    uv_cond_broadcast(&throttle->ended);
    uv_mutex_unlock(&throttle->lock);
}

static void note_search(struct turn *turn, bool has_worked)
{
    const uint64_t now_ms = clock_monotonic_ms();

    if (has_worked && turn->are_searches_failing && turn->refused_ms != 0 &&
        (turn->recovered_ms == 0 || now_ms - turn->recovered_ms >= BIND_REFUSED_MS)) {
        turn->refused_ms = 0;
        turn->recovered_ms = now_ms;
    }
    turn->are_searches_failing = !has_worked;
}

void bind_throttle_note_search(struct bind_throttle *throttle, const char *provider,
                               bool has_worked)
{
    struct turn *turn;

    uv_mutex_lock(&throttle->lock);
    turn = find(throttle, provider);
    if (turn != NULL) {
        note_search(turn, has_worked);
    }
    uv_mutex_unlock(&throttle->lock);
}
