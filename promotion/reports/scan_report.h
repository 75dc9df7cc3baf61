#ifndef PROMOTION_REPORTS_SCAN_REPORT_H
#define PROMOTION_REPORTS_SCAN_REPORT_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>
#include <string.h>

/* What a scanner has reported about one image. Attached reports and the results of workers are both
 * stored in this form, as a blob of JSON with two tables. Equal reports have equal blobs:
 *
 *   {"findings": [{"ids": ["CVE-2026-1111", "DSA-5999-1"], "package": 0, "severity": "high",
 *                  "fixable": true, "fixed": ["1:1.3-1"], "score": "7.5", "title": "..",
 *                  "url": "https://.."}],
 *    "packages": [{"name": "zlib1g", "version": "1:1.2-1", "purls": ["pkg:deb/debian/zlib1g@.."],
 *                  "paths": [..], "modules": [..]}]}
 *
 * Members without a value are left out. The replicated state keeps only a summary:
 *
 *   {"report": "sha256:..", "vulnerabilities": {"high": {"fixable": 1, "unfixable": 0}, ..},
 *    "listsPackages": true, "nothing": "Trivy found no packages that it knows"}
 *
 * "listsPackages" says that packages without a finding are in the table too. "nothing" says that
 * the scanner found nothing to scan, so that its empty result is no proof. Readers add the scanner,
 * the times and the gaps (scan_gaps.h). All functions are pure, for any thread. */

struct digest;

/* The largest blob, in bytes. A report that needs more is refused whole. */
constexpr size_t SCAN_REPORT_MAX = 32 * 1024 * 1024;
/* An open report takes at most this many times the size of its blob. */
constexpr unsigned SCAN_REPORT_GROWTH = 8;

/* A list of texts, each of which ends with NUL. All zero: an empty list. */
struct scan_texts {
    const char *first, *end;
};

/* NOLINTBEGIN(bugprone-macro-parentheses): text is the name of a variable. */
#define SCAN_TEXT_FOR_EACH(text, texts)                                                            \
    for (const char *text = (texts).first; text != (texts).end; text += strlen(text) + 1)
/* NOLINTEND(bugprone-macro-parentheses) */

/* One version of one package, in all places where the image has it. */
struct scan_package {
    const char *name, *version; /* As reported; "": unknown. */
    /* As reported. Several differ only in their spelling or their qualifiers, such as "arch". */
    struct scan_texts purls;
    struct scan_texts paths;
    /* The package URLs of the main modules of the programs that contain it. "" stands for a place
     * whose module is unknown, and so does an empty list. */
    struct scan_texts modules;
};

/* One vulnerability in one package. */
struct scan_finding {
    struct scan_texts ids; /* The first is the scanner's own, and is never missing or empty. */
    const struct scan_package *package;
    size_t severity; /* An index into severity_names. */
    bool is_fixable;
    struct scan_texts fixed; /* As reported. A fixable finding may have none. */
    double score;            /* The CVSS base score; 0: unknown. */
    const char *title, *url; /* "": unknown. The URL begins with "https://". */
};

struct scan_report {
    struct scan_package *packages;
    size_t n_packages;
    struct scan_finding *findings; /* The worst first, and then by ID. */
    size_t n_findings;
    /* It was stored below LEVEL_12, in a form that has only counted some of its findings. */
    bool is_partial;
    size_t size;  /* The bytes of memory that it takes. */
    char *former; /* The text of a report from below LEVEL_12, for the gates there; else NULL. */
    char *texts;  /* Private. */
};

/* Read a blob, or what was stored in its place below LEVEL_12. The text is borrowed for the call.
 * It may have megabytes, so do not call this on an event loop. The caller closes the result. NULL:
 * the text is neither. */
struct scan_report *scan_report_open(struct bytes text);
/* A report with its own copy of these tables and their texts, which the caller closes. */
struct scan_report *scan_report_copy(const struct scan_report *tables);
/* NULL is allowed. */
void scan_report_close(struct scan_report *report);

/* A list of this one text, which it borrows. */
struct scan_texts scan_texts_of(const char *text);
/* The texts, or a list of "" if there are none. */
struct scan_texts scan_texts_or_unknown(struct scan_texts texts);
/* The texts as a new list, or joined with ", " as a new string that is JSON null for none. */
json_t *scan_texts_json(struct scan_texts texts);
json_t *scan_texts_joined(struct scan_texts texts);

/* --- summaries -------------------------------------------------------------------------------- */

/* The digest of the blob. Returns false if the summary was stored below LEVEL_12. */
bool scan_summary_report(const json_t *summary, struct digest *out);
/* The URI of a scanner without its version, borrowed. A newer version of a tool takes the place of
 * an older one. */
struct bytes scan_tool_of(struct bytes uri);
/* The number of findings. This also reads the lists that were stored below LEVEL_12. */
size_t scan_summary_count(const json_t *summary, size_t severity, bool is_fixable);
/* The same for those with and without a fix together. */
size_t scan_summary_total(const json_t *summary, size_t severity);

#endif
