#include "cli/doctor/findings.h"

#include "cli/report.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

/* The list is full: drop the first good finding that was not denied, or else the last finding. */
static void make_room(struct findings *findings)
{
    size_t i = 0;

    while (i < FINDINGS_MAX - 1 &&
           (findings->list[i].level != FINDING_GOOD || findings->list[i].is_denied)) {
        i++;
    }
    findings->n--;
    memmove(&findings->list[i], &findings->list[i + 1],
            (findings->n - i) * sizeof findings->list[0]);
}

void findings_add(struct findings *findings, enum finding_level level, const char *about,
                  const char *format, ...)
{
    struct doctor_finding *finding;
    va_list args;

    if (findings->n == FINDINGS_MAX) {
        make_room(findings);
    }
    finding = &findings->list[findings->n++];
    *finding = (struct doctor_finding){.level = level, .about = about};
    va_start(args, format);
    vsnprintf(finding->what, sizeof finding->what, format, args);
    va_end(args);
}

void findings_fix(struct findings *findings, const char *format, ...)
{
    va_list args;

    if (findings->n > 0) {
        struct doctor_finding *finding = &findings->list[findings->n - 1];

        va_start(args, format);
        vsnprintf(finding->fix, sizeof finding->fix, format, args);
        va_end(args);
    }
}

void findings_mark_skipped(struct findings *findings)
{
    if (findings->n > 0) {
        findings->list[findings->n - 1].is_skipped = true;
    }
}

void findings_mark_denied(struct findings *findings)
{
    findings_mark_skipped(findings);
    if (findings->n > 0) {
        findings->list[findings->n - 1].is_denied = true;
    }
}

void findings_mark_note(struct findings *findings)
{
    if (findings->n > 0) {
        findings->list[findings->n - 1].is_note = true;
    }
}

const struct doctor_finding *findings_worst(const struct findings *findings)
{
    const struct doctor_finding *worst = NULL;

    for (size_t i = 0; i < findings->n; i++) {
        const struct doctor_finding *finding = &findings->list[i];

        if (finding->level != FINDING_GOOD && (worst == NULL || finding->level > worst->level)) {
            worst = finding;
        }
    }
    return worst;
}

size_t findings_count(const struct findings *findings)
{
    size_t n = 0;

    for (size_t i = 0; i < findings->n; i++) {
        n += findings->list[i].level != FINDING_GOOD;
    }
    return n;
}

/* Returns the first of the worst among either the denied checks or the problems that were found, or
 * NULL. *n is their number. */
static const struct doctor_finding *worst_among(const struct findings *findings, bool are_denied,
                                                size_t *n)
{
    const struct doctor_finding *worst = NULL;

    *n = 0;
    for (size_t i = 0; i < findings->n; i++) {
        const struct doctor_finding *finding = &findings->list[i];

        if (finding->is_denied == are_denied && (are_denied || finding->level != FINDING_GOOD)) {
            worst = worst == NULL || finding->level > worst->level ? finding : worst;
            ++*n;
        }
    }
    return worst;
}

void findings_print_sentence(const struct findings *findings, const char *good)
{
    size_t n;
    const struct doctor_finding *worst = worst_among(findings, false, &n);
    char rest[40] = "";

    if (worst == NULL) {
        worst = worst_among(findings, true, &n);
    }
    if (worst == NULL) {
        cli_line("Healthy%s", good);
        return;
    }
    if (n > 1) {
        snprintf(rest, sizeof rest, " (and %zu more)", n - 1);
    }
    cli_line("%s: %s%s",
             worst->is_denied              ? "Incomplete"
             : worst->level == FINDING_BAD ? "UNHEALTHY"
                                           : "Warning",
             worst->what, rest);
}

void findings_print(const struct findings *findings)
{
    static const char *const levels[] = {
        [FINDING_GOOD] = "ok", [FINDING_SOON] = "warning", [FINDING_BAD] = "ERROR"};

    for (size_t i = 0; i < findings->n; i++) {
        const struct doctor_finding *finding = &findings->list[i];
        const char *label = finding->is_skipped ? "skipped"
                            : finding->is_note  ? "note"
                                                : levels[finding->level];

        cli_line("%-7s  %s: %s", label, finding->about, finding->what);
        if (finding->fix[0] != '\0') {
            cli_line("%-7s  %s", "", finding->fix);
        }
    }
}

json_t *findings_json(const struct findings *findings)
{
    static const char *const levels[] = {
        [FINDING_GOOD] = "good", [FINDING_SOON] = "soon", [FINDING_BAD] = "bad"};
    json_t *list = json_array();
    size_t n_denied;

    for (size_t i = 0; i < findings->n; i++) {
        const struct doctor_finding *finding = &findings->list[i];
        json_t *what = json_string(finding->what), *fix = json_string(finding->fix);

        /* The value is null if a name from elsewhere is not UTF-8 or was cut. */
        json_array_append_new(list, json_pack("{s:s, s:s, s:o, s:o, s:o*, s:o*}", "about",
                                              finding->about, "level", levels[finding->level],
                                              "what", what != NULL ? what : json_null(), "fix",
                                              fix != NULL ? fix : json_null(), "is_skipped",
                                              finding->is_skipped ? json_true() : NULL, "is_note",
                                              finding->is_note ? json_true() : NULL));
    }
    return json_pack("{s:b, s:b, s:o}", "well", findings_worst(findings) == NULL, "is_complete",
                     worst_among(findings, true, &n_denied) == NULL, "findings", list);
}
