#ifndef PROMOTION_REPORTS_SCAN_BUILDER_H
#define PROMOTION_REPORTS_SCAN_BUILDER_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>

/* Makes the blob and the summary of a report (scan_report.h) from what a reader finds in it. The
 * same finding in several places or from several databases becomes one, with the worst severity and
 * all IDs and fixes. The order of the calls does not change the blob. Pure, for any thread. */

constexpr size_t SCAN_TITLE_MAX = 160; /* The bytes of a title that are kept. */

/* Each finding takes time and memory, however short it is in the blob. Repeated ones count too. */
constexpr size_t SCAN_FINDINGS_MAX = 200000;

/* Private: what the calls have said about packages, or about findings. */
struct scan_mentions {
    struct scan_mention *all;
    size_t n, room;
};

/* The first error sticks, so readers need not check for it. */
struct scan_builder {
    /* Set by readers: why the scanner had nothing to scan. Ignored if there are findings. */
    const char *nothing;
    bool lists_packages; /* Set by readers: they have added the packages without findings too. */
    /* Private. */
    enum error error;
    struct reason why;
    struct scan_mentions packages, findings;
    struct buffer texts; /* The texts of the mention that is being made. */
    json_t *versions;    /* The names and bare versions of the packages, as keys. */
    size_t size;         /* Bytes that were added, also more than once. */
};

/* In these two, all is borrowed UTF-8, and may be NULL if the report does not tell. Each json_t is
 * a string or a list of strings, and other values in it are ignored. */

struct reported_package {
    const char *purl, *name, *version;
    const json_t *paths;
    const char *module; /* The package URL of the main module of the program that contains it. */
};

struct reported_finding {
    const char *id;
    const json_t *aliases;
    size_t severity; /* An index into severity_names. */
    const json_t *fixed;
    bool is_fixable; /* A fix exists, even if fixed names no version. */
    double score;
    const char *title; /* Or a description, of which only the start is kept. */
    const char *url;   /* Or several, with spaces between them. The first is kept if it is https. */
};

void scan_builder_open(struct scan_builder *out);

/* Add a package, with or without findings. */
void scan_builder_add_package(struct scan_builder *builder, const struct reported_package *package);
/* Add a finding, and its package. A finding without an ID refuses the report. */
void scan_builder_add(struct scan_builder *builder, const struct reported_package *package,
                      const struct reported_finding *finding);
/* Add a package from a list of installed ones, unless the report has one of that name and version.
 * Call it after all others. */
void scan_builder_add_installed(struct scan_builder *builder, const char *name,
                                const char *version);

/* The list under key; NULL if it is absent or null, which tools write for an empty list. Any other
 * value refuses the report, since it could hold findings. */
const json_t *scan_builder_list(struct scan_builder *builder, const json_t *object,
                                const char *key);
/* Refuse the report. what: a sentence with the reason. */
void scan_builder_refuse(struct scan_builder *builder, const char *what);
/* Has the report been refused? A reader that may repeat work checks this to end early. */
bool scan_builder_has_failed(const struct scan_builder *builder);

/* Write the blob to out, which this initializes in any case, set the members of the summary, and
 * release the builder. ERROR_INVALID: a reader has refused the report. ERROR_TOO_LARGE: it exceeds
 * SCAN_REPORT_MAX or SCAN_FINDINGS_MAX. After an error, the summary is unchanged. */
enum error scan_builder_close(struct scan_builder *builder, struct buffer *out, json_t *summary,
                              struct reason *why);

#endif
