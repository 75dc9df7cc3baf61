#ifndef PROMOTION_RETENTION_EXPLAIN_H
#define PROMOTION_RETENTION_EXPLAIN_H

struct reason;

/* Fill why (may be NULL) with a sentence about something other than an error; for errors use
 * fail(). */
[[gnu::format(printf, 2, 3)]]
void explain(struct reason *why, const char *format, ...);

#endif
