/* TABLE_META "clock" -> [[[after, back, open until], ...], [[size, stamp], ...]]
 *
 * A stamp becomes a time of day by passing through the corrections, oldest first. */

#include "store/catalog/stamps.h"

#include "base/assert.h"
#include "base/json.h"
#include "base/pack.h"
#include "store/catalog/apply.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"

#include <string.h>

#define CLOCK_KEY BYTES_LITERAL("clock")
constexpr unsigned CORRECTIONS_MAX = 32;
constexpr unsigned JUMPS_MAX = 8;
constexpr int64_t DAY_MS = 24 * 3600 * 1000;
/* Stamps may be this far ahead without a correction, because leaders' clocks differ a little, and
 * because a busy cluster uses more than one stamp in a millisecond. */
constexpr int64_t TOLERANCE_MS = 60 * 1000;
/* Clocks that return within this time from the past are taken to have been wrong. */
constexpr int64_t MISTAKE_MS = 7 * DAY_MS;

struct correction {
    int64_t after_ms; /* It applies to the times after this one. */
    int64_t back_ms;  /* Negative if it moves them forward. */
    /* Nothing shows that the clocks were ahead, so it may be the mistake itself. Up to this stamp,
     * it is taken back if the clocks return. 0: it is final. */
    int64_t open_until_ms;
};

/* A step forward between two commands. It may be an idle time, which apply cannot tell apart. */
struct jump {
    int64_t size_ms, stamp_ms; /* The stamp is that of the second command. */
};

struct clock_record {
    struct correction corrections[CORRECTIONS_MAX];
    struct jump jumps[JUMPS_MAX]; /* Each is later and smaller than the one before. */
    size_t n, n_jumps;
};

static void clock_read(struct catalog_txn *txn, struct clock_record *out)
{
    struct unpacker in;
    struct bytes value;

    out->n = out->n_jumps = 0;
    if (table_get(txn, TABLE_META, CLOCK_KEY, &value) != OK) {
        return;
    }
    unpack_start(&in, value);
    unpack_array_of(&in, 2);
    for (size_t n = unpack_array(&in); out->n < n && out->n < CORRECTIONS_MAX; out->n++) {
        unpack_array_of(&in, 3);
        out->corrections[out->n].after_ms = (int64_t)unpack_uint(&in);
        out->corrections[out->n].back_ms = (int64_t)unpack_uint(&in);
        out->corrections[out->n].open_until_ms = (int64_t)unpack_uint(&in);
    }
    for (size_t n = unpack_array(&in); out->n_jumps < n && out->n_jumps < JUMPS_MAX;
         out->n_jumps++) {
        unpack_array_of(&in, 2);
        out->jumps[out->n_jumps].size_ms = (int64_t)unpack_uint(&in);
        out->jumps[out->n_jumps].stamp_ms = (int64_t)unpack_uint(&in);
    }
    record_check(&in, TABLE_META);
}

static void clock_write(struct catalog_txn *txn, const struct clock_record *clock)
{
    struct buffer value;

    buffer_init(&value, (size_t)32 * (CORRECTIONS_MAX + JUMPS_MAX));
    pack_array(&value, 2);
    pack_array(&value, clock->n);
    for (size_t i = 0; i < clock->n; i++) {
        pack_array(&value, 3);
        pack_uint(&value, (uint64_t)clock->corrections[i].after_ms);
        pack_uint(&value, (uint64_t)clock->corrections[i].back_ms);
        pack_uint(&value, (uint64_t)clock->corrections[i].open_until_ms);
    }
    pack_array(&value, clock->n_jumps);
    for (size_t i = 0; i < clock->n_jumps; i++) {
        pack_array(&value, 2);
        pack_uint(&value, (uint64_t)clock->jumps[i].size_ms);
        pack_uint(&value, (uint64_t)clock->jumps[i].stamp_ms);
    }
    CHECK(buffer_status(&value) == OK);
    table_put(txn, TABLE_META, CLOCK_KEY, buffer_view(&value));
    buffer_release(&value);
}

/* How far new stamps are ahead of the time of day. */
static int64_t lead_of(const struct clock_record *clock)
{
    int64_t lead_ms = 0;

    for (size_t i = 0; i < clock->n; i++) {
        lead_ms += clock->corrections[i].back_ms;
    }
    return lead_ms;
}

/* --- reading ---------------------------------------------------------------------------------- */

static bool is_plain_time(uint64_t ms)
{
    return ms > 0 && ms < INT64_MAX / 2;
}

uint64_t stamp_time(struct catalog_txn *txn, uint64_t stamp_ms)
{
    struct clock_record clock;
    int64_t ms = (int64_t)stamp_ms;

    if (!is_plain_time(stamp_ms)) {
        return stamp_ms;
    }
    clock_read(txn, &clock);
    for (size_t i = 0; i < clock.n; i++) {
        ms -= ms > clock.corrections[i].after_ms ? clock.corrections[i].back_ms : 0;
    }
    return ms > 0 ? (uint64_t)ms : 1;
}

json_t *stamp_json(struct catalog_txn *txn, uint64_t stamp_ms)
{
    return json_of_time(stamp_time(txn, stamp_ms));
}

uint64_t stamp_age(struct catalog_txn *txn, uint64_t stamp_ms, uint64_t now_ms)
{
    uint64_t time_ms = stamp_time(txn, stamp_ms);

    return now_ms > time_ms ? now_ms - time_ms : 0;
}

uint64_t stamp_at(struct catalog_txn *txn, uint64_t time_ms)
{
    struct clock_record clock;
    int64_t ms = (int64_t)time_ms;

    if (!is_plain_time(time_ms)) {
        return time_ms;
    }
    clock_read(txn, &clock);
    for (size_t i = clock.n; i-- > 0;) {
        const struct correction *correction = &clock.corrections[i];

        if (ms > correction->after_ms) {
            ms += correction->back_ms;
            ms = ms > correction->after_ms ? ms : correction->after_ms;
        }
    }
    return (uint64_t)ms;
}

uint64_t stamp_now(struct catalog_txn *txn, uint64_t now_ms)
{
    uint64_t last_ms = catalog_last_stamp(txn);
    struct clock_record clock;

    clock_read(txn, &clock);
    now_ms += (uint64_t)lead_of(&clock);
    return now_ms > last_ms ? now_ms : last_ms;
}

uint64_t stamp_deadline(struct catalog_txn *txn, uint64_t stamp_ms, uint64_t end_ms)
{
    uint64_t lead_ms = is_plain_time(end_ms) ? stamp_ms - stamp_time(txn, stamp_ms) : 0;

    return lead_ms == 0 || end_ms > lead_ms ? end_ms - lead_ms : 1;
}

uint64_t stamp_settled_time(struct catalog_txn *txn, uint64_t now_ms)
{
    int64_t settled_ms = (int64_t)now_ms;
    struct clock_record clock;

    clock_read(txn, &clock);
    for (size_t i = 0; i < clock.n_jumps && clock.jumps[i].size_ms > DAY_MS; i++) {
        if ((int64_t)now_ms + lead_of(&clock) < clock.jumps[i].stamp_ms + DAY_MS) {
            settled_ms -= clock.jumps[i].size_ms;
        }
    }
    return settled_ms > 0 ? (uint64_t)settled_ms : 0;
}

/* --- following the clocks --------------------------------------------------------------------- */

/* Up to 32 corrections are kept. At the limit, the oldest correction joins the next. Stamps between
 * them then look too recent, which deletes nothing early. */
static void add_correction(struct clock_record *clock, struct correction correction)
{
    if (clock->n == CORRECTIONS_MAX) {
        clock->corrections[1].back_ms += clock->corrections[0].back_ms;
        memmove(clock->corrections, clock->corrections + 1,
                --clock->n * sizeof *clock->corrections);
    }
    clock->corrections[clock->n++] = correction;
}

/* Returns true if the clocks have returned from a time in the past. */
static bool take_back(struct clock_record *clock, int64_t last_ms, int64_t now_ms)
{
    struct correction wrong = {.back_ms = 0};
    int64_t idle_ms, lead_ms;

    while (clock->n > 0 && last_ms < clock->corrections[clock->n - 1].open_until_ms &&
           now_ms + lead_of(clock) - clock->corrections[clock->n - 1].back_ms >
               last_ms - TOLERANCE_MS / 2) {
        wrong = clock->corrections[--clock->n];
    }
    lead_ms = lead_of(clock);
    idle_ms = now_ms + lead_ms - last_ms - 1;
    /* The stamps of that time continue the last one before it, so they lack an idle time between
     * the two. Move them forward by it, but not the stamps that follow. */
    if (idle_ms > TOLERANCE_MS && idle_ms < wrong.back_ms) {
        add_correction(
            clock, (struct correction){wrong.open_until_ms - MISTAKE_MS - lead_ms, -idle_ms, 0});
        add_correction(clock, (struct correction){now_ms - 1, idle_ms, 0});
    }
    return wrong.back_ms > 0;
}

/* Returns true if the clocks were set back. */
static bool correct(struct clock_record *clock, int64_t last_ms, int64_t now_ms)
{
    int64_t lead_ms = lead_of(clock), back_ms = last_ms + 1 - lead_ms - now_ms;
    struct correction correction = {now_ms - 1, back_ms, last_ms + MISTAKE_MS};
    size_t n = clock->n_jumps;

    if (back_ms <= TOLERANCE_MS) {
        return false;
    }
    while (n > 0 && clock->jumps[n - 1].size_ms < back_ms - TOLERANCE_MS) {
        n--;
    }
    /* If they return into a time that a jump has skipped, the correction applies from there. If
     * both are of about the same size, that jump was the mistake. */
    if (n > 0 && clock->jumps[n - 1].stamp_ms - lead_ms > now_ms) {
        int64_t idle_ms = clock->jumps[n - 1].size_ms - back_ms;

        correction.after_ms = clock->jumps[n - 1].stamp_ms - lead_ms - back_ms - 1;
        correction.open_until_ms = idle_ms < back_ms && idle_ms < DAY_MS ? 0
                                                                         : correction.open_until_ms;
        clock->n_jumps = n - 1;
    }
    add_correction(clock, correction);
    return true;
}

/* Returns true if the record has changed. */
static bool step_forward(struct clock_record *clock, int64_t last_ms, int64_t now_ms)
{
    int64_t lead_ms = lead_of(clock), step_ms = now_ms + lead_ms - last_ms;

    if (step_ms <= TOLERANCE_MS) {
        return false;
    }
    if (lead_ms > 0 && now_ms > last_ms) {
        add_correction(clock, (struct correction){last_ms - lead_ms, -lead_ms, 0});
    }
    while (clock->n_jumps == JUMPS_MAX ||
           (clock->n_jumps > 0 && clock->jumps[clock->n_jumps - 1].size_ms <= step_ms)) {
        clock->n_jumps--;
    }
    clock->jumps[clock->n_jumps++] = (struct jump){step_ms, now_ms + lead_of(clock)};
    return true;
}

/* If the clocks jump forward again within seven days of a step back that may be a mistake, the
 * correction is cancelled. During those days, the leader writes entries regularly, so that an idle
 * period does not look like that jump. */
static bool is_idle_too_long(const struct clock_record *clock, int64_t last_ms, int64_t now_ms)
{
    const struct correction *last = clock->n > 0 ? &clock->corrections[clock->n - 1] : NULL;

    return last != NULL && last_ms < last->open_until_ms &&
           now_ms + lead_of(clock) - last_ms > last->back_ms / 4;
}

bool stamps_need_check(struct catalog_txn *txn, uint64_t now_ms)
{
    int64_t last_ms = (int64_t)catalog_last_stamp(txn);
    struct clock_record clock;

    clock_read(txn, &clock);
    return is_idle_too_long(&clock, last_ms, (int64_t)now_ms) ||
           correct(&clock, last_ms, (int64_t)now_ms);
}

uint64_t stamp_next(struct catalog_txn *txn, uint64_t last_ms, uint64_t now_ms)
{
    if (!replays_below(txn, LEVEL_9) && is_plain_time(now_ms)) {
        struct clock_record clock;

        clock_read(txn, &clock);
        if (take_back(&clock, (int64_t)last_ms, (int64_t)now_ms) ||
            correct(&clock, (int64_t)last_ms, (int64_t)now_ms) ||
            step_forward(&clock, (int64_t)last_ms, (int64_t)now_ms)) {
            clock_write(txn, &clock);
        }
        now_ms += (uint64_t)lead_of(&clock);
    }
    return now_ms > last_ms ? now_ms : last_ms + 1;
}

/* --- clock.check: [] -------------------------------------------------------------------------- */

void command_clock_check(struct buffer *out, const struct command_id *id)
{
    command_begin(out, COMMAND_CLOCK_CHECK, id, BYTES_LITERAL("caisson"));
    pack_array(out, 0);
}

void apply_clock_check(const struct command_context *, struct unpacker *body,
                       struct outcome *outcome)
{
    unpack_array_of(body, 0);
    (void)body_check(body, outcome);
}
