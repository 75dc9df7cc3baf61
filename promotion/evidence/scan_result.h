#ifndef PROMOTION_EVIDENCE_SCAN_RESULT_H
#define PROMOTION_EVIDENCE_SCAN_RESULT_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "promotion/evidence/signature.h"

#include <jansson.h>

/* What a scan worker hands in, and how a node reads it: in-toto statements in DSSE envelopes,
 * signed with the scanner's Ed25519 key. Worker and node reduce a report with the same code, so the
 * worker can tell whether the findings have changed. Any thread. */

#define SCAN_RESULT_TYPE "https://cosign.sigstore.dev/attestation/vuln/v1"
#define SCAN_SAME_TYPE   "urn:caisson:scan:same:v1"

constexpr size_t SCAN_STATEMENT_MAX = 48 * 1024 * 1024; /* Bytes. */
constexpr size_t SCAN_VALUES_MAX = 2000000;             /* JSON values in a statement. */
constexpr size_t SCAN_ENVELOPE_MAX = SCAN_STATEMENT_MAX / 3 * 4 + 1024;
constexpr size_t SCAN_PACKAGES_MAX = 4 * 1024 * 1024; /* A package list, as gzip. */
constexpr int SCAN_UNCHANGED_MAX = 1000;              /* Images in one statement. */
constexpr int SCAN_LABEL_MAX =
    64; /* The maximum length of a tool's version, and of a system's name. */

/* What the results of a tool ("trivy") have as their "scanner"; static. NULL: no such tool. */
const char *scan_tool_uri(const char *name);

/* --- a result --------------------------------------------------------------------------------- */

/* One run of a scanner. Everything is borrowed. */
struct scan_run {
    struct digest subject; /* The image of one platform. */
    const char *tool;      /* "trivy", "grype". */
    const char *tool_version;
    uint64_t finished_ms, database_ms;
    const char *system;  /* "debian 12"; "": none. */
    uint64_t n_packages; /* 0: the result is about nothing. */
    /* Lines of "NAME\tVERSION\n", with no other control characters; NULL: unknown. */
    const char *installed;
    const char *nothing;    /* Another reason why the result proves nothing; NULL: none. */
    const json_t *gaps;     /* A list as in scan_gaps.h; NULL: it is not known whether any exist. */
    struct digest packages; /* SHA-256 of the package list, as gzip; algorithm 0: none. */
    const json_t *report;   /* The tool's own JSON. */
};

/* The statement about a run; the caller's. It holds only those parts of the report that are read.
 * NULL: one of the texts is not UTF-8. */
json_t *scan_result_statement(const struct scan_run *run);

/* A statement, reduced. */
struct scan_reduced {
    char tool[SCAN_LABEL_MAX + 1], tool_version[SCAN_LABEL_MAX + 1], system[SCAN_LABEL_MAX + 1];
    uint64_t finished_ms, database_ms, n_packages;
    struct digest packages; /* Algorithm 0: none. */
    /* The blob of the report (promotion/reports/scan_report.h), with its SHA-256 and summary. */
    struct buffer report;
    struct digest digest;
    json_t *summary;
    /* The SHA-256 of the summary without its times. Rows and jobs have it as text. */
    struct digest fingerprint;
};

/* The caller releases out, which holds nothing after an error. ERROR_DENIED: the statement is about
 * another image. ERROR_INVALID: it is no result, or its report is not that of the tool.
 * ERROR_TOO_LARGE: the report exceeds SCAN_REPORT_MAX. */
enum error scan_result_read(const json_t *statement, const struct digest *subject,
                            struct scan_reduced *out, struct reason *why);
/* All zero is allowed, and so is a second call. */
void scan_reduced_release(struct scan_reduced *result);

/* --- "the same": a newer database changed nothing for these images ---------------------------- */

struct scan_unchanged {
    struct digest subject, findings;
};

struct scan_unchanged_list {
    char tool_version[SCAN_LABEL_MAX + 1];
    uint64_t database_ms;
    struct scan_unchanged *images; /* 1 to SCAN_UNCHANGED_MAX. */
    size_t n_images;
};

/* The caller's. NULL: the version is not UTF-8. */
json_t *scan_same_statement(const struct scan_unchanged_list *same);
/* The caller frees out->images, which is NULL after an error. ERROR_INVALID. */
enum error scan_same_read(const json_t *statement, struct scan_unchanged_list *out,
                          struct reason *why);

/* --- envelopes -------------------------------------------------------------------------------- */

/* Append the signed envelope of a statement to out, as JSON: at most SCAN_ENVELOPE_MAX bytes.
 * ERROR_TOO_LARGE. */
enum error scan_envelope_sign(const json_t *statement,
                              const uint8_t private_key[SIGNATURE_KEY_SIZE], struct buffer *out,
                              struct reason *why);
/* The statement in an envelope; the caller's. public_key: raw. ERROR_DENIED: it was not signed with
 * that key. ERROR_INVALID, ERROR_TOO_LARGE. */
enum error scan_envelope_open(struct bytes envelope, struct bytes public_key, json_t **out,
                              struct reason *why);

#endif
