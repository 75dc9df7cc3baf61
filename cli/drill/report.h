#ifndef CLI_DRILL_REPORT_H
#define CLI_DRILL_REPORT_H

#include "base/error.h"

#include <jansson.h>
#include <stdint.h>

/* The report of a drill: one JSON document that the cluster keeps. The text and the HTML page are
 * made from it, even years later. */

struct buffer;
struct drill_result;
struct drill_setup;

constexpr int DRILL_SENTENCE_SIZE = 1400;

struct drill_limits {
    uint64_t write_gap_ms, read_gap_ms, errors; /* UINT64_MAX: none. */
};

/* The whole document, from a checked result; the caller releases it (json_decref). */
json_t *drill_report_json(const struct drill_setup *setup, const struct drill_result *result,
                          const struct drill_limits *limits);
bool drill_report_passed(const json_t *report);
/* False if acknowledged writes were lost, reads were stale, or a history was not linearizable. */
bool drill_report_is_safe(const json_t *report);
/* False for reports of versions that neither observed faults, nor pushed layers, nor counted
 * expected errors separately. */
bool drill_report_has_proof_fields(const json_t *report);

/* Reports are signed, so their reasons keep the stored wording. Returns the text to show instead:
 * either stored itself, which may be NULL, or the text of shown, which must not overlap it. */
const char *drill_reason_shown(const char *stored, struct reason *shown);
/* Writes a sentence that says what a report's step has proven about a zone or a site. Returns false
 * if the step is about neither. */
bool drill_step_describe(const json_t *step, char out[DRILL_SENTENCE_SIZE]);
/* Writes what the drill has promoted, such as "3, with 1 during a failure". Returns false for a
 * report of a version that did not promote. */
bool drill_promotions_describe(const json_t *report, char out[DRILL_SENTENCE_SIZE]);
/* The report as plain text. Missing members are shown as "-", since another version may
 * have written the document. */
void drill_report_text(const json_t *report, struct buffer *out);
/* Print that text on stdout. At a narrow terminal, its table is fitted to the width. */
void drill_report_print(const json_t *report);
/* The report as one self-contained HTML page, without scripts or external resources. */
void drill_report_html(const json_t *report, struct buffer *out);

#endif
