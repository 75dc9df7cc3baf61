#ifndef CLI_DRILL_CHECK_H
#define CLI_DRILL_CHECK_H

#include <stdint.h>

/* Checks that each tag behaved like a single register despite the faults. Pure: a history in, a
 * result out.
 *
 * Two independent checks. The simple one finds errors that users would notice: a read that started
 * after a newer push was acknowledged, but still shows the replaced value (stale), or does so after
 * all faults were healed (lost). The complete one searches for an order of all operations of a tag
 * in which each takes effect between its start and its end and every read and swap sees the value
 * before it (Wing and Gong, with Lowe's memoization). If there is none, the history is not
 * linearizable. An operation without an answer may have taken effect at any later time, or never.
 *
 * A refused swap proves nothing here (the tag had some other value) and is left out. */

struct drill_history;

/* The limit on states to search for one tag; beyond it the tag counts as undecided, which is not a
 * pass. */
constexpr unsigned DRILL_SEARCH_MAX = 2000000;

struct drill_check {
    uint64_t lost;      /* Acknowledged pushes and swaps that final reads did not show. */
    uint64_t stale;     /* Reads and lists that showed an outdated state. */
    uint64_t undecided; /* Tags. */
    uint64_t broken;    /* Tags whose history is not linearizable. */
    char first[256];    /* A sentence about the first finding; "" if there is none. */
};

/* Sorts history->operations by start. */
void drill_check(struct drill_history *history, struct drill_check *out);
bool drill_check_passed(const struct drill_check *check);

#endif
