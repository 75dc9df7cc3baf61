#ifndef PROMOTION_SCANS_SCAN_MARKS_H
#define PROMOTION_SCANS_SCAN_MARKS_H

#include "base/bytes.h"

#include <stddef.h>

/* Which vulnerabilities were announced (scan_news.h), so that not every image that has one
 * announces it again. A mark lasts 30 to 60 days. Without it, news is repeated, and never lost.
 * All functions are for apply. */

struct command_context;
struct write_rule;

/* The most marks for one repository in 30 days. A further mark removes the oldest. */
constexpr unsigned SCAN_MARKS_MAX = 1000;
constexpr unsigned SCAN_SINGLES_MAX = 1000; /* See scan_marks_take_singles(). */

/* The marks of one repository, while they are changed. */
struct scan_marks {
    struct bytes repository;
    struct buffer current, previous; /* Private. */
};

/* The repository is borrowed until scan_marks_close(), and must not be from the transaction. */
void scan_marks_open(const struct command_context *context, struct bytes repository,
                     struct scan_marks *out);
/* Mark the vulnerability. False: it was announced before, at least as severe, and as fixable if it
 * is. severity: an index into severity_names. */
bool scan_marks_add(struct scan_marks *marks, struct bytes name, size_t severity, bool is_fixable);
/* Release the marks, after storing them if is_changed. */
void scan_marks_close(const struct command_context *context, struct scan_marks *marks,
                      bool is_changed);

/* How many of `wanted` vulnerabilities may get a record of their own, out of the cluster's
 * SCAN_SINGLES_MAX for this day. They are counted as used. */
size_t scan_marks_take_singles(const struct command_context *context, size_t wanted);

/* Below LEVEL_8, a mark is for a whole stage, and has no severity. */
bool scan_stage_is_marked(const struct command_context *context, const struct write_rule *rule,
                          struct bytes name);
void scan_stage_mark(const struct command_context *context, const struct write_rule *rule,
                     struct bytes name);

#endif
