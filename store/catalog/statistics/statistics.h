#ifndef STORE_CATALOG_STATISTICS_STATISTICS_H
#define STORE_CATALOG_STATISTICS_STATISTICS_H

#include "base/bytes.h"
#include "store/catalog/table.h"

#include <stddef.h>
#include <stdint.h>

/* Figures for plots, by hour and by day of the log's time, and the pulls of each repository. Old
 * periods are dropped. Nothing is decided by them: they may lack what a node had not yet reported
 * (node/content/upkeep/reporter.h). Needs LEVEL_7. */

struct command_context;
struct command_id;

/* Stored: add at the end. The subject of each, and its unit if it is no count. */
enum statistic : uint8_t {
    STATISTIC_STORED,    /* None. Bytes of one copy; a level, where all others are sums. */
    STATISTIC_PUSHES,    /* None. */
    STATISTIC_PULLS,     /* None; but a repository in statistics.add. */
    STATISTIC_HITS,      /* A remote. */
    STATISTIC_MISSES,    /* A remote. */
    STATISTIC_RELEASES,  /* A pipeline. */
    STATISTIC_ROLLBACKS, /* A pipeline. */
    STATISTIC_LEAD,      /* A pipeline. Seconds, of all its releases. */
    STATISTIC_WAIT,      /* "pipeline/stage/gate". Milliseconds. */
    STATISTIC_N
};
constexpr unsigned STATISTIC_SUBJECT_MAX = 255;
constexpr unsigned STATISTICS_ADD_MAX =
    250; /* Figures in one entry: its apply delays all other commands. */

/* A period is a time divided by the step's ms. */
struct statistics_step {
    const char *name;
    uint64_t ms;
    uint64_t kept; /* Periods, with the present one. */
};
extern const struct statistics_step statistics_hours, statistics_days;

struct figure {
    enum statistic statistic;
    struct bytes subject;
    uint64_t value;
};

/* The sum in a period; 0: nothing was counted. subject: at most STATISTIC_SUBJECT_MAX bytes. */
uint64_t statistics_sum(struct catalog_txn *txn, const struct statistics_step *step,
                        uint64_t period, enum statistic statistic, struct bytes subject);
/* The figures of a period whose subjects begin with a prefix, by subject. */
#define FIGURE_FOR_EACH(figure, txn, step, period, statistic, prefix)                              \
    RECORD_FOR_EACH (figure, figure_cursor(txn, step, period, statistic, prefix), figure_next)
struct table_cursor figure_cursor(struct catalog_txn *txn, const struct statistics_step *step,
                                  uint64_t period, enum statistic statistic, struct bytes prefix);
bool figure_next(struct table_cursor *cursor, struct figure *out);

/* The last STATISTIC_STORED reported in this period, and the last by its end. False, and *bytes
 * stays: there is none. */
bool statistics_stored_in(struct catalog_txn *txn, const struct statistics_step *step,
                          uint64_t period, uint64_t *bytes);
bool statistics_stored_by(struct catalog_txn *txn, const struct statistics_step *step,
                          uint64_t period, uint64_t *bytes);

/* How often a repository was pulled from, and when that was last reported; both 0: never. */
struct repository_pulls {
    uint64_t count, last_ms;
};
struct repository_pulls catalog_repository_pulls(struct catalog_txn *txn, struct bytes repository);

/* Add at most STATISTICS_ADD_MAX figures to the present periods. */
void command_statistics_add(struct buffer *out, const struct command_id *id,
                            const struct figure *figures, size_t n);

/* --- in apply --------------------------------------------------------------------------------- */

/* Add a figure to the present periods. Does nothing below LEVEL_7. */
void statistics_add(const struct command_context *context, const struct figure *figure);
/* The repository has another name now; to empty: it is gone. */
void repository_pulls_move(struct catalog_txn *txn, struct bytes from, struct bytes to);

#endif
