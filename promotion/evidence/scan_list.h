#ifndef PROMOTION_EVIDENCE_SCAN_LIST_H
#define PROMOTION_EVIDENCE_SCAN_LIST_H

#include "base/error.h"
#include "base/text/package_url.h"
#include "promotion/evidence/advisories.h"

#include <jansson.h>
#include <stddef.h>

/* The vulnerabilities in a scan report, in the format of facts: see report.c. */

struct refusal;

struct vulnerability {
    const char *id;                /* As in the report, up to the first space. */
    const char *other_id;          /* NULL: none. */
    const char *package, *version; /* NULL: unknown. */
    const char *purl;              /* The package's; NULL: unknown. */
    const json_t *aliases[2];      /* Lists of ids, or of objects with an "id"; NULL: none. */
    size_t severity;               /* Index into severity_names. */
    bool is_fixable;
    const char *fixed_in; /* The package's version with the fix; NULL: unknown. */
    struct advisory advisory;
};

/* A report that is being read. The first error sticks, so readers need not check for it. */
struct scan_list {
    /* Set by readers: why the scanner had nothing to scan. Ignored if there are vulnerabilities. */
    const char *nothing;
    /* Set by the owner: a set that gets the advisories, which are not among the details. May be
     * NULL. */
    json_t *advisories;
    /* Private to scan_list.c. */
    enum error error;
    struct refusal *refusal;
    json_t *lists, *aliases, *versions;
    json_t *fixes;   /* By severity: the fixed version of each fixable entry, or "". */
    json_t *unnamed; /* Ids that are only counted, by prefix; NULL: too many. */
    json_t *seen;    /* Keys of all entries so far, to find duplicates. */
    size_t size, aliases_size, versions_size, unnamed_size; /* As text. */
    bool is_cut;                                            /* Some entries are only counted. */
    bool has_fix;                                           /* Some fixed version is known. */
    char arch[PACKAGE_URL_MAX];                             /* The packages'; "": unknown. */
    bool has_other_arch; /* Some packages are for another one, such as i386 beside amd64. */
};

void scan_list_open(struct scan_list *out, struct refusal *refusal);

/* Add a vulnerability, which is borrowed. One without an id is refused. */
void scan_list_add(struct scan_list *list, const struct vulnerability *found);

/* The list under key; NULL if it is absent or null, which tools write for an empty list. Other
 * values are refused, since they could hold vulnerabilities. */
const json_t *scan_list_member(struct scan_list *list, const json_t *object, const char *key);

/* Refuse the report. what: a sentence with the reason. */
void scan_list_refuse(struct scan_list *list, const char *what);

/* Put the whole lists into the details, and release them. */
enum error scan_list_close(struct scan_list *list, json_t *details);

/* Make such details fit into the catalog (EVIDENCE_DETAILS_MAX). If they are too long, drop the
 * names of packages, then ids, starting with the least severe. */
void scan_list_fit(json_t *details);

/* The size of the prefix that an id shares with others: "CVE-2026-", "GHSA-". */
size_t scan_id_prefix(const char *id);

/* The version without the epoch of Debian and RPM or the "v" of Go, which package URLs may leave
 * out: "3.0.1" for "1:3.0.1" and "v3.0.1". Borrowed from the text. */
const char *scan_version(const char *text);

#endif
