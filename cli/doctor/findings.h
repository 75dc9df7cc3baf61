#ifndef CLI_DOCTOR_FINDINGS_H
#define CLI_DOCTOR_FINDINGS_H

#include <jansson.h>
#include <stddef.h>

/* The results of `caisson doctor`: subject, result and remedy of each check. */

constexpr int FINDINGS_MAX = 96;
constexpr int FINDING_TEXT_MAX = 640;

enum finding_level {
    FINDING_GOOD,
    FINDING_SOON, /* Works now, but needs attention soon. */
    FINDING_BAD,
};

struct doctor_finding {
    enum finding_level level;
    bool is_skipped;   /* Nothing was checked, so it is not shown with its level. */
    bool is_denied;    /* It was skipped because the caller lacks a login or a permission. */
    bool is_note;      /* Advice, such as an open step of the checklist; no problem. */
    const char *about; /* The subject, such as "disk"; a literal. */
    char what[FINDING_TEXT_MAX];
    char fix[FINDING_TEXT_MAX]; /* The remedy; "": none. */
};

struct findings {
    size_t n; /* If the list is full, good findings are dropped first. */
    struct doctor_finding list[FINDINGS_MAX];
};

[[gnu::format(printf, 4, 5)]]
void findings_add(struct findings *findings, enum finding_level level, const char *about,
                  const char *format, ...);
/* Set the remedy of the latest finding. */
[[gnu::format(printf, 2, 3)]]
void findings_fix(struct findings *findings, const char *format, ...);
/* Mark the latest finding as one that reports a check which did not run. */
void findings_mark_skipped(struct findings *findings);
/* Mark the latest finding as skipped because the caller lacks a login or a permission. Its level
 * still decides the exit code, but the summary calls the result neither healthy nor unhealthy. */
void findings_mark_denied(struct findings *findings);
/* Mark the latest finding, which is a good one, as a note. */
void findings_mark_note(struct findings *findings);
/* The first of the worst findings; NULL: all are good. */
const struct doctor_finding *findings_worst(const struct findings *findings);
/* The number of findings that are not good. */
size_t findings_count(const struct findings *findings);

/* Print one sentence: the worst problem that was found, or else what the caller was not allowed to
 * check, or else that all is healthy. good: the words after "Healthy". */
void findings_print_sentence(const struct findings *findings, const char *good);
/* Print a line for each finding, with its remedy below. */
void findings_print(const struct findings *findings);
/* {"well", "is_complete", "findings": [{"about", "level": "good" | "soon" | "bad", "what",
 * "fix"}]}. A finding also has "is_skipped" or "is_note" if that is true. "is_complete" is false if
 * a check was denied. */
json_t *findings_json(const struct findings *findings);

#endif
