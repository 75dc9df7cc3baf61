#ifndef PROMOTION_SCANS_FINDING_LIST_H
#define PROMOTION_SCANS_FINDING_LIST_H

#include "promotion/reports/scan_report.h"
#include "promotion/reports/severity.h"

#include <jansson.h>

/* The findings of several reports as one list. A finding that several of them have
 * (promotion/reports/scan_match.h) is one row, with the worst severity and all IDs and fixes. The
 * list borrows the reports. Any thread. */

struct catalog_txn;

/* All zero: an empty list. */
struct finding_list {
    size_t n;                  /* Rows. */
    size_t counts[SEVERITIES]; /* The rows of each severity. */
    /* Private. */
    struct list_part *parts;
    struct list_member *members;
    struct list_row *rows;
    size_t n_parts, n_members, n_known, parts_room;
    json_t *known; /* The numbers of the first n_known rows, as a set of findings. */
};

/* Add a report about the platform, which may be "". Returns its number: that of the reports that
 * were added before it, or its former one if the list has it already. */
size_t finding_list_add(struct finding_list *list, const struct scan_report *report,
                        const char *platform);
/* The number of findings of each severity. Rows that differ only in the package's version, as
 * platforms often do, count as often as one report has them. Call it before sorting. */
void finding_list_count(const struct finding_list *list, size_t out[SEVERITIES]);
/* Put the worst rows first. No report may be added afterwards. */
void finding_list_sort(struct finding_list *list);
/* It is then empty. */
void finding_list_release(struct finding_list *list);

/* These take the number of a row. */

/* As scan_finding_json(), with the ID and the package as the first report has them. */
json_t *finding_list_json(const struct finding_list *list, size_t row);
/* The number of that report. */
size_t finding_list_origin(const struct finding_list *list, size_t row);
/* The platforms of all its reports, as a new list. */
json_t *finding_list_platforms(const struct finding_list *list, size_t row);
/* As scan_advisory_add(), from all its reports. If another row has given the ID a different title,
 * score or link, its own are set in out. */
size_t finding_list_add_advisory(const struct finding_list *list, size_t row, json_t *set,
                                 json_t *out);
/* As scan_exceptions_mark(), if the exceptions exempt it in each of its reports, as gates ask. */
void finding_list_mark(const struct finding_list *list, size_t row, struct catalog_txn *txn,
                       const json_t *exceptions, json_t *out);

#endif
