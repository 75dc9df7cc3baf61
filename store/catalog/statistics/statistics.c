/* TABLE_STATISTICS:
 *   "hour" or "day", period, statistic, subject -> number; the oldest come first, to be dropped
 *   "repository", name                          -> [pulls, last_ms] */

#include "store/catalog/statistics/statistics.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/apply.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/keys.h"
#include "store/catalog/name.h"
#include "store/catalog/replay.h"
#include "store/catalog/stamps.h"
#include "store/catalog/table.h"

constexpr uint64_t HOUR_MS = 3600 * 1000;
/* Old rows that each new figure drops: more than the one that it may add. */
constexpr unsigned DROPS = 4;

const struct statistics_step statistics_hours = {"hour", HOUR_MS, (uint64_t)8 * 24};
const struct statistics_step statistics_days = {"day", 24 * HOUR_MS, 400};

/* Sums stop where JSON's integers do. */
static uint64_t sum_of(uint64_t a, uint64_t b)
{
    return b > INT64_MAX || a > INT64_MAX - b ? INT64_MAX : a + b;
}

/* --- periods ---------------------------------------------------------------------------------- */

static struct table_key figure_key(const struct statistics_step *step, uint64_t period,
                                   enum statistic statistic, struct bytes subject)
{
    struct table_key key = key_of_name(bytes_of_string(step->name));

    PRE(subject.size <= STATISTIC_SUBJECT_MAX);
    table_key_add_uint(&key, period);
    table_key_add_uint(&key, statistic);
    table_key_add(&key, subject);
    return key;
}

uint64_t statistics_sum(struct catalog_txn *txn, const struct statistics_step *step,
                        uint64_t period, enum statistic statistic, struct bytes subject)
{
    struct table_key key = figure_key(step, period, statistic, subject);

    return number_get(txn, TABLE_STATISTICS, table_key_view(&key));
}

struct table_cursor figure_cursor(struct catalog_txn *txn, const struct statistics_step *step,
                                  uint64_t period, enum statistic statistic, struct bytes prefix)
{
    struct table_key key = figure_key(step, period, statistic, prefix);

    return table_cursor_under(txn, TABLE_STATISTICS, table_key_view(&key));
}

bool figure_next(struct table_cursor *cursor, struct figure *out)
{
    if (!table_cursor_next(cursor)) {
        return false;
    }
    (void)key_take_name(&cursor->key);
    (void)key_take_number(&cursor->key);
    out->statistic = (enum statistic)key_take_number(&cursor->key);
    out->subject = cursor->key;
    out->value = number_read(TABLE_STATISTICS, cursor->value);
    return true;
}

bool statistics_stored_in(struct catalog_txn *txn, const struct statistics_step *step,
                          uint64_t period, uint64_t *bytes)
{
    struct table_key key = figure_key(step, period, STATISTIC_STORED, BYTES_NONE);
    struct bytes value;

    if (table_get(txn, TABLE_STATISTICS, table_key_view(&key), &value) != OK) {
        return false;
    }
    *bytes = number_read(TABLE_STATISTICS, value);
    return true;
}

static bool stored_lately(struct catalog_txn *txn, const struct statistics_step *step,
                          uint64_t period, uint64_t *bytes)
{
    for (uint64_t back = 0; back < step->kept && back <= period; back++) {
        if (statistics_stored_in(txn, step, period - back, bytes)) {
            return true;
        }
    }
    return false;
}

bool statistics_stored_by(struct catalog_txn *txn, const struct statistics_step *step,
                          uint64_t period, uint64_t *bytes)
{
    uint64_t day = period * step->ms / statistics_days.ms;

    return stored_lately(txn, step, period, bytes) ||
           (step != &statistics_days && day > 0 &&
            stored_lately(txn, &statistics_days, day - 1, bytes));
}

static void drop_old(struct catalog_txn *txn, const struct statistics_step *step, uint64_t period)
{
    struct table_key prefix = key_of_names(bytes_of_string(step->name), BYTES_NONE), key;

    for (unsigned i = 0; i < DROPS; i++) {
        if (!table_first_key(table_cursor_under(txn, TABLE_STATISTICS, table_key_view(&prefix)),
                             &key) ||
            key_number(table_key_view(&key), prefix.size) + step->kept > period) {
            return;
        }
        (void)table_delete(txn, TABLE_STATISTICS, table_key_view(&key));
    }
}

static void step_add(const struct command_context *context, const struct statistics_step *step,
                     const struct figure *figure)
{
    uint64_t period = context->now_ms / step->ms, before = 0;
    struct table_key key = figure_key(step, period, figure->statistic, figure->subject);

    if (figure->statistic != STATISTIC_STORED) {
        before = number_get(context->txn, TABLE_STATISTICS, table_key_view(&key));
    }
    number_put(context->txn, TABLE_STATISTICS, table_key_view(&key), sum_of(before, figure->value));
    drop_old(context->txn, step, stamp_settled_time(context->txn, context->now_ms) / step->ms);
}

void statistics_add(const struct command_context *context, const struct figure *figure)
{
    if (!replays_below(context->txn, LEVEL_7)) {
        step_add(context, &statistics_hours, figure);
        step_add(context, &statistics_days, figure);
    }
}

/* --- repositories ----------------------------------------------------------------------------- */

static struct table_key pulls_key(struct bytes repository)
{
    return key_of_names(BYTES_LITERAL("repository"), repository);
}

struct repository_pulls catalog_repository_pulls(struct catalog_txn *txn, struct bytes repository)
{
    struct repository_pulls pulls = {};
    struct table_key key;
    struct unpacker in;
    struct bytes value;

    if (repository.size > NAME_MAX_SIZE) {
        return pulls;
    }
    key = pulls_key(repository);
    if (table_get(txn, TABLE_STATISTICS, table_key_view(&key), &value) == OK) {
        unpack_start(&in, value);
        unpack_array_of(&in, 2);
        pulls.count = unpack_uint(&in);
        pulls.last_ms = unpack_uint(&in);
        record_check(&in, TABLE_STATISTICS);
    }
    return pulls;
}

static void pulls_store(struct catalog_txn *txn, struct bytes repository,
                        struct repository_pulls pulls)
{
    struct table_key key = pulls_key(repository);
    struct buffer value;

    buffer_init(&value, 32);
    pack_array(&value, 2);
    pack_uint(&value, pulls.count);
    pack_uint(&value, pulls.last_ms);
    table_put(txn, TABLE_STATISTICS, table_key_view(&key), buffer_view(&value));
    buffer_release(&value);
}

void repository_pulls_move(struct catalog_txn *txn, struct bytes from, struct bytes to)
{
    struct repository_pulls pulls = catalog_repository_pulls(txn, from);
    struct table_key key = pulls_key(from);

    if (table_delete(txn, TABLE_STATISTICS, table_key_view(&key)) == OK && to.size > 0) {
        pulls_store(txn, to, pulls);
    }
}

static void pulls_add(const struct command_context *context, struct bytes repository, uint64_t n)
{
    if (catalog_repository_exists(context->txn, repository) == OK) {
        uint64_t before = catalog_repository_pulls(context->txn, repository).count;

        pulls_store(context->txn, repository,
                    (struct repository_pulls){sum_of(before, n), context->stamp_ms});
    }
}

/* --- statistics.add: [[statistic, subject, value], ...] --------------------------------------- */

void command_statistics_add(struct buffer *out, const struct command_id *id,
                            const struct figure *figures, size_t n)
{
    PRE(n <= STATISTICS_ADD_MAX);
    command_begin(out, COMMAND_STATISTICS_ADD, id, BYTES_LITERAL("cluster"));
    pack_array(out, n);
    for (size_t i = 0; i < n; i++) {
        pack_array(out, 3);
        pack_uint(out, figures[i].statistic);
        pack_string(out, figures[i].subject);
        pack_uint(out, figures[i].value);
    }
}

void apply_statistics_add(const struct command_context *context, struct unpacker *body,
                          struct outcome *outcome)
{
    struct figure pulls = {.statistic = STATISTIC_PULLS};
    size_t n = unpack_array(body);

    for (size_t i = 0; i < n && i < STATISTICS_ADD_MAX; i++) {
        struct figure figure;
        uint64_t statistic;

        unpack_array_of(body, 3);
        statistic = unpack_uint(body);
        figure.subject = unpack_string(body, STATISTIC_SUBJECT_MAX);
        figure.value = unpack_uint(body);
        if (unpack_status(body) != OK || statistic >= STATISTIC_N) {
            (void)outcome_fail(outcome, ERROR_INVALID, "statistics.add: malformed command");
            return;
        }
        figure.statistic = (enum statistic)statistic;
        if (figure.statistic == STATISTIC_PULLS) {
            pulls_add(context, figure.subject, figure.value);
            pulls.value = sum_of(pulls.value, figure.value);
        } else {
            statistics_add(context, &figure);
        }
    }
    if (body_check(body, outcome) && pulls.value > 0) {
        statistics_add(context, &pulls);
    }
}
