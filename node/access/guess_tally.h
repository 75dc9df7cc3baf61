#ifndef NODE_ACCESS_GUESS_TALLY_H
#define NODE_ACCESS_GUESS_TALLY_H

#include <stddef.h>
#include <stdint.h>

/* Adds up the attempts that several members count for one person, and decides whether one more
 * password may go to the directory.
 *
 * Members that do not reach each other may all reach the directory. So k of n members have only
 * k/n of the limit, rounded down, for all attempts that any of the k counts. However the members
 * lose and find each other, the limit holds: the last password that passed saw every attempt that
 * involved one of its k members, and by the same argument the other n - k passed only their
 * share. */

constexpr unsigned FAILED_ATTEMPTS_MAX = 3;
constexpr unsigned GUESS_TALLY_MAX =
    8; /* Above every limit, so further attempts would change nothing. */

enum guess_decision {
    GUESS_NEW,     /* Ask the directory. */
    GUESS_KNOWN,   /* The directory refused it. */
    GUESS_WAIT,    /* The directory is being asked: its answer decides. */
    GUESS_TOO_MANY /* Wait for *retry_ms. */
};

/* Where members disagree, the later state is true. */
enum attempt_state { ATTEMPT_NONE, ATTEMPT_OPEN, ATTEMPT_UNANSWERED, ATTEMPT_REFUSED };

/* Zeroed: empty. Members send it as it is, so it has only bytes, and any content is valid. */
struct guess_tally {
    struct {
        uint8_t vote[8]; /* The id of the vote that let it through. */
        uint8_t state;
    } attempts[GUESS_TALLY_MAX];
    uint8_t has_worked; /* The password in question worked recently. */
    uint8_t seconds[2]; /* Until the attempts are forgotten; big-endian. */
};

/* Count an attempt, once, however many members report it. left_ms: until it is forgotten. */
void guess_tally_add(struct guess_tally *tally, uint64_t vote, enum attempt_state state,
                     uint64_t left_ms);
void guess_tally_merge(struct guess_tally *tally, const struct guess_tally *other);
/* Returns the vote of the i-th attempt if the directory has refused it, otherwise 0. */
uint64_t guess_tally_refused(const struct guess_tally *tally, size_t i);

/* How many wrong passwords n_there of n_members may let through. */
unsigned guess_share(size_t n_there, size_t n_members);
/* Never GUESS_KNOWN. may_be_old: the directory does not show whether the person's password has
 * changed, so one that worked may be wrong now. */
enum guess_decision guess_tally_judge(const struct guess_tally *tally, size_t n_there,
                                      size_t n_members, bool may_be_old, uint64_t *retry_ms);

#endif
