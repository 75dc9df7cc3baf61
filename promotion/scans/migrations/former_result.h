#ifndef PROMOTION_SCANS_MIGRATIONS_FORMER_RESULT_H
#define PROMOTION_SCANS_MIGRATIONS_FORMER_RESULT_H

struct scan_reduced;

/* Below LEVEL_12, members of the last release must understand a worker's result. This changes its
 * report, digest and summary into their form (promotion/reports/migrations/former_report.h), which
 * lacks the packages without findings. Any thread, and slow for a large result. */
void former_result_make(struct scan_reduced *result);

#endif
