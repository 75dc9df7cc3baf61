#include "base/turn_record.h"

#include "base/assert.h"

#include <stdio.h>
#include <string.h>

const unsigned turn_buckets_ms[TURN_BUCKETS] = {1,   2,   5,   10,   20,   50,
                                                100, 200, 500, 1000, 2000, 5000};

bool turn_cause_equal(struct turn_cause a, struct turn_cause b)
{
    return a.kind == b.kind && a.name == b.name;
}

void turn_cause_format(struct turn_cause cause, char text[TURN_TEXT_MAX])
{
    const char *name = cause.name != NULL ? cause.name : "other";
    size_t size = strlen(name);

    if (size > 2 && strcmp(name + size - 2, ".c") == 0) {
        size -= 2;
    }
    (void)snprintf(text, TURN_TEXT_MAX, "%s%s%.*s", cause.kind != NULL ? cause.kind : "",
                   cause.kind != NULL ? " " : "", (int)size, name);
}

static struct turn_share longer(struct turn_share a, struct turn_share b)
{
    return b.ns > a.ns ? b : a;
}

static void add_share(struct turn_record *record, struct turn_share share)
{
    struct turn_share *least = &record->shares[0];

    for (unsigned i = 0; i < record->n_shares; i++) {
        if (turn_cause_equal(record->shares[i].cause, share.cause)) {
            record->shares[i].ns += share.ns;
            return;
        }
        if (record->shares[i].ns < least->ns) {
            least = &record->shares[i];
        }
    }
    if (record->n_shares < TURN_SHARES) {
        record->shares[record->n_shares++] = share;
    } else {
        *least = longer(*least, share);
    }
}

void turn_record_begin(struct turn_record *record, uint64_t now_ns)
{
    PRE(!record->is_running);
    record->is_running = true;
    record->began_ns = record->switched_ns = now_ns;
    record->cause = TURN_OTHER;
    record->n_shares = 0;
}

void turn_record_switch(struct turn_record *record, struct turn_cause cause, uint64_t now_ns)
{
    PRE(record->is_running);
    if (now_ns > record->switched_ns) {
        add_share(record, (struct turn_share){record->cause, now_ns - record->switched_ns});
        record->switched_ns = now_ns;
    }
    record->cause = cause;
}

/* Moves on to the window of now_ns, and forgets the turns that are too old then. */
static void move_window(struct turn_record *record, uint64_t now_ns)
{
    const struct turn_share none = {.ns = 0};
    uint64_t window = now_ns / TURN_WINDOW_NS;

    if (window > record->window) {
        record->longest[1] = window == record->window + 1 ? record->longest[0] : none;
        record->longest[0] = none;
        record->window = window;
    }
}

struct turn_share turn_record_end(struct turn_record *record, uint64_t now_ns)
{
    struct turn_share turn = {.ns = 0};

    turn_record_switch(record, TURN_OTHER, now_ns);
    record->is_running = false;
    for (unsigned i = 0; i < record->n_shares; i++) {
        turn = longer(turn, record->shares[i]);
    }
    turn.ns = record->switched_ns - record->began_ns;
    record->count++;
    record->sum_ns += turn.ns;
    for (unsigned i = 0; i < TURN_BUCKETS; i++) {
        if (turn.ns <= turn_buckets_ms[i] * UINT64_C(1000000)) {
            record->buckets[i]++;
            break;
        }
    }
    move_window(record, now_ns);
    record->longest[0] = longer(record->longest[0], turn);
    return turn;
}

struct turn_share turn_record_longest(const struct turn_record *record, uint64_t now_ns)
{
    struct turn_record copy = *record;

    if (copy.is_running) {
        (void)turn_record_end(&copy, now_ns);
    }
    move_window(&copy, now_ns);
    return longer(copy.longest[0], copy.longest[1]);
}
