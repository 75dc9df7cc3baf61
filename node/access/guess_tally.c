#include "node/access/guess_tally.h"

#include "base/assert.h"

#include <string.h>

static uint64_t vote_of(const struct guess_tally *tally, size_t i)
{
    uint64_t vote;

    memcpy(&vote, tally->attempts[i].vote, sizeof vote);
    return vote;
}

static uint64_t left_ms_of(const struct guess_tally *tally)
{
    return (uint64_t)(tally->seconds[0] << 8 | tally->seconds[1]) * 1000;
}

void guess_tally_add(struct guess_tally *tally, uint64_t vote, enum attempt_state state,
                     uint64_t left_ms)
{
    if (left_ms > left_ms_of(tally)) {
        uint64_t seconds = (left_ms + 999) / 1000;

        tally->seconds[0] = (uint8_t)(seconds >> 8);
        tally->seconds[1] = (uint8_t)seconds;
    }
    for (size_t i = 0; i < GUESS_TALLY_MAX; i++) {
        uint8_t *known = &tally->attempts[i].state;

        if (*known == ATTEMPT_NONE || vote_of(tally, i) == vote) {
            memcpy(tally->attempts[i].vote, &vote, sizeof vote);
            *known = (uint8_t)state > *known ? (uint8_t)state : *known;
            return;
        }
    }
}

void guess_tally_merge(struct guess_tally *tally, const struct guess_tally *other)
{
    tally->has_worked |= other->has_worked;
    for (size_t i = 0; i < GUESS_TALLY_MAX && other->attempts[i].state != ATTEMPT_NONE; i++) {
        guess_tally_add(tally, vote_of(other, i), (enum attempt_state)other->attempts[i].state,
                        left_ms_of(other));
    }
}

uint64_t guess_tally_refused(const struct guess_tally *tally, size_t i)
{
    PRE(i < GUESS_TALLY_MAX);
    return tally->attempts[i].state == ATTEMPT_REFUSED ? vote_of(tally, i) : 0;
}

/* During a network partition, each side allows only its share of the three attempts, rounded down.
 * For example, if five nodes split into groups of three and two, each group allows one attempt. */
unsigned guess_share(size_t n_there, size_t n_members)
{
    PRE(n_there <= n_members && n_members > 0);
    return (unsigned)(FAILED_ATTEMPTS_MAX * n_there / n_members);
}

enum guess_decision guess_tally_judge(const struct guess_tally *tally, size_t n_there,
                                      size_t n_members, bool may_be_old, uint64_t *retry_ms)
{
    unsigned most = guess_share(n_there, n_members), n = 0, n_open = 0;

    if (tally->has_worked && !may_be_old) {
        most = FAILED_ATTEMPTS_MAX + 1; /* It is right, and so brings nobody closer to a lock. */
    } else if (tally->has_worked && 2 * n_there > n_members) {
        most++; /* There is one such place, and only one majority. */
    }
    for (size_t i = 0; i < GUESS_TALLY_MAX; i++) {
        n += tally->attempts[i].state != ATTEMPT_NONE;
        n_open += tally->attempts[i].state == ATTEMPT_OPEN;
    }
    *retry_ms = 0;
    if (n < most) {
        return GUESS_NEW;
    }
    if (n - n_open < most) {
        return GUESS_WAIT;
    }
    *retry_ms = n > 0 ? left_ms_of(tally) : 1000; /* Without a share, only more members help. */
    return GUESS_TOO_MANY;
}
