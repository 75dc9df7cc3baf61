#ifndef NODE_API_PROMOTION_STAGE_REPORT_H
#define NODE_API_PROMOTION_STAGE_REPORT_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>

/* The report of a stage for auditors: its releases in a period, as a chain of signed pages. Each
 * request returns one page, so neither a node nor a client holds more than that. A page is an
 * in-toto statement in a DSSE envelope, like a receipt. Its predicate has
 *
 *   report      what the whole report covers; the same in all its pages
 *   page        its number, from 1
 *   previous    the SHA-256 of the previous page's statement; null in the first
 *   releases    and gaps: together, each of the page's revisions exactly once
 *   pipeline_changes  those of the period; they follow the last release
 *   totals      only in the last page, which it marks as the last
 *
 * docs/reference/promotions.md describes the members. */

#define STAGE_REPORT_TYPE "urn:caisson:stage-report:v1"

struct api_call;
struct catalog_txn;
struct policy_record;
struct promotion;
struct stage;

/* The steps of GET /api/v1/environments/{stage}/report. */
enum error stage_report_make_key(struct api_call *call);
enum error stage_report_get(struct api_call *call);

/* Keeps the parsed gates of one revision of a pipeline from one release to the next. It starts with
 * zeros; the caller releases document. */
struct report_policy {
    uint64_t number;
    json_t *document;
    size_t parsed; /* The bytes of all documents that were parsed. */
};

/* A committed promotion as an entry of "releases". The caller owns it. */
json_t *stage_report_release(struct catalog_txn *txn, const struct promotion *promotion,
                             struct report_policy *policy);

/* The first object in the list whose member has this text, borrowed; NULL if there is none. */
const json_t *stage_report_find(const json_t *list, const char *key, struct bytes name);

/* Returns true if the stage that had the name `then` in this document of the pipeline has passed
 * its revisions on to the stage that is now called `now`, or is that stage. */
bool stage_report_is_same_stage(struct catalog_txn *txn, const struct policy_record *record,
                                struct bytes then, struct bytes now);
/* The details of the audit record that put the document into force, which the caller owns, and its
 * number. Returns NULL and leaves *number as it is if the record was cut. */
json_t *stage_report_find_audit(struct catalog_txn *txn, const struct policy_record *record,
                                uint64_t *number);
/* Add "first_change" and "last_change" to "report": the numbers of the period's documents. */
void stage_report_add_changes(struct catalog_txn *txn, struct bytes pipeline, uint64_t since_ms,
                              uint64_t until_ms, json_t *report);
/* The document with this number as an entry of "pipeline_changes", which the caller owns. Adds the
 * bytes that were parsed to *parsed. */
json_t *stage_report_change(struct catalog_txn *txn, struct bytes pipeline, struct bytes stage,
                            uint64_t number, size_t *parsed);

/* The number of changes to the pipeline that the report announces but does not list. Only a saved
 * report from before 0.11 can have such changes. */
int64_t stage_report_missing_changes(const json_t *report, const json_t *totals);
/* Returns true if no release, change or report of a check is missing. The field "is_complete" of
 * the totals is only about releases, because verifiers compute it from the pages. */
bool stage_report_is_complete(const json_t *report, const json_t *totals);

/* Add "repositories", "unguarded" and "pipeline_created" to "report". stage: as it is now. */
void stage_report_add_periods(struct catalog_txn *txn, struct bytes pipeline,
                              const struct stage *stage, uint64_t since_ms, uint64_t until_ms,
                              json_t *report);
/* The reason of an entry of "unguarded", as a static text. */
const char *stage_report_describe_period(const json_t *period);

constexpr size_t STAGE_REPORT_HTML_MAX = 32 << 20; /* Bytes for one page. */

/* Append the HTML for the predicate of one page. The texts of all pages, in order, are one
 * self-contained document. key: the public key that signed the page. */
void stage_report_html(const json_t *page, struct bytes key, struct buffer *out);

#endif
