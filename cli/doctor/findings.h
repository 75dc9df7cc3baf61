#ifndef CLI_DOCTOR_FINDINGS_H
#define CLI_DOCTOR_FINDINGS_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>

/* The results of `caisson doctor`: subject, result and remedy of each check. */

#define FINDINGS_MAX     96
#define FINDING_TEXT_MAX 640

enum finding_level {
    FINDING_GOOD,
    FINDING_SOON, /* Works now, but needs attention soon. */
    FINDING_BAD,
};

struct finding {
    enum finding_level level;
    bool is_skipped;   /* Nothing was checked, so it is not shown as "ok". */
    const char *about; /* The subject, such as "disk"; a literal. */
    char what[FINDING_TEXT_MAX];
    char fix[FINDING_TEXT_MAX]; /* The remedy; "": none. */
};

struct findings {
    size_t n; /* If the list is full, good findings are dropped first. */
    struct finding list[FINDINGS_MAX];
};

void findings_add(struct findings *findings, enum finding_level level, const char *about,
                  const char *format, ...) __attribute__((format(printf, 4, 5)));
/* Set the remedy of the latest finding. */
void findings_fix(struct findings *findings, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* Mark the latest finding as one that reports a check which did not run. */
void findings_mark_skipped(struct findings *findings);
/* The first of the worst findings; NULL: all are good. */
const struct finding *findings_worst(const struct findings *findings);
/* The number of findings that are not good. */
size_t findings_count(const struct findings *findings);

/* Print one sentence: that all is well, or else the worst finding. good: the words after "All is
 * well". */
void findings_print_sentence(const struct findings *findings, const char *good);
/* Print a line for each finding, with its remedy below. */
void findings_print(const struct findings *findings);
/* {"well", "findings": [{"about", "level": "good" | "soon" | "bad", "what", "fix"}]} */
json_t *findings_json(const struct findings *findings);

#endif
