#ifndef PROMOTION_EVIDENCE_ADVISORIES_H
#define PROMOTION_EVIDENCE_ADVISORIES_H

#include <jansson.h>

/* What a scan report tells people about its vulnerabilities. No gate reads it, and it never enters
 * the log. Any thread.
 *
 * A set of advisories is a JSON object by id, the schema Advisories of docs/openapi.yaml:
 *
 *   {"CVE-2026-1111": {"title": "openssl: an overflow", "score": 9.8, "url": "https://.."}} */

constexpr unsigned ADVISORIES_MAX = 5000;    /* In one set. */
constexpr unsigned ADVISORY_TITLE_MAX = 160; /* In bytes. A longer title is cut. */
constexpr unsigned ADVISORY_URL_MAX = 300;   /* In bytes. A longer link is left out. */

/* As in the report. The texts are borrowed UTF-8, or NULL if they are unknown. */
struct advisory {
    const char *title; /* Or a description, of which the start is used. */
    const char *url;   /* Or several, with spaces between them. The first is used if it is https. */
    double score;      /* The CVSS base score; 0: unknown. */
};

/* Adds what is usable of the advisory to the set, unless that has the id already or is full. */
void advisories_add(json_t *set, const char *id, const struct advisory *advisory);

/* The set as a JSON string, which the caller owns; NULL if it is empty. It is compressed and in
 * base64, so that a blob of findings stays small and quick to parse, and so that a search does not
 * take the id in "Incomplete fix for CVE-2026-1111" for a finding. */
json_t *advisories_pack(const json_t *set);
/* Adds the entries of such a string to the set. Any other value, or NULL, adds nothing. */
void advisories_unpack(json_t *set, const json_t *packed);

#endif
