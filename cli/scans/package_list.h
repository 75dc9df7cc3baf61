#ifndef CLI_SCANS_PACKAGE_LIST_H
#define CLI_SCANS_PACKAGE_LIST_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>
#include <stdint.h>

/* The packages of an image, as a scanner lists them: CycloneDX, with properties of its own. So only
 * that scanner may match the list. */

constexpr size_t PACKAGE_LIST_MAX = 64 << 20; /* Bytes, without gzip. */
constexpr int PACKAGE_SYSTEM_MAX = 64;

/* Parse a list, and drop what no match reads: files, and findings. *out is the caller's.
 * ERROR_INVALID, ERROR_TOO_LARGE. */
enum error package_list_read(struct bytes text, json_t **out, struct reason *why);

/* Append text to out, in gzip. ERROR_TOO_LARGE: over the limit of out. */
enum error package_list_pack(struct bytes text, struct buffer *out, struct reason *why);
/* The reverse. Also ERROR_CORRUPT. */
enum error package_list_unpack(struct bytes packed, struct buffer *out, struct reason *why);

struct package_summary {
    char system[PACKAGE_SYSTEM_MAX]; /* "debian 12.1", without control characters; "": none. */
    uint64_t n_packages;             /* Those with a package URL; others cannot be matched. */
    bool is_system_unknown;          /* It has packages, and the scanner cannot match them. */
    bool is_system_unread;           /* The image names a system, but has no packages of it. */
};

void package_list_summarize(const json_t *list, struct package_summary *out);

/* The value of a property of a component, or of the list itself; borrowed. Empty: it has none. */
struct bytes package_list_property(const json_t *owner, const char *name);

/* What only the layers show is kept in the list, for later matches: first the gaps, a list as in
 * promotion/reports/scan_gaps.h, which is borrowed. */
void package_list_set_gaps(json_t *list, const json_t *gaps);
/* The caller owns them. NULL: the list is by a worker that did not look for gaps. */
json_t *package_list_gaps(const json_t *list);
/* Then the release that an image of Alpine takes its packages from, such as "edge". `trivy image`
 * uses the advisories of that release, but CycloneDX has no place for it. */
void package_list_set_repository(json_t *list, struct bytes release);
/* Make that the version of the list's system. False: it is that already, or there is none. */
bool package_list_use_repository(json_t *list);

/* Their names and versions, as promotion/evidence/scan_result.h describes them: each once. The
 * caller frees it. */
char *package_list_installed(const json_t *list);

/* A scanner finds nothing, and does not say why, if its database lacks a system. A probe shows
 * that: a list with the system of another list, and ancient versions of packages that have
 * advisories in every system. Appends the probe; nothing if list has no packages of a system. */
void package_list_probe(const json_t *list, struct buffer *out);
/* The same for Debian 12, which every database has. */
void package_list_probe_debian(struct buffer *out);

#endif
