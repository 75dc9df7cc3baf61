#ifndef PROMOTION_SCANS_IMAGE_SCAN_H
#define PROMOTION_SCANS_IMAGE_SCAN_H

#include "base/bytes.h"
#include "base/digest.h"
#include "promotion/record/scan_search.h"

#include <jansson.h>
#include <stdint.h>

/* The vulnerabilities of an image, for people. They come from the reports that gates would read,
 * about the image and each of its platforms: the results of the registry's scanners, and of the
 * attached reports the newest of each scanner and signer, even if it was deleted. Exceptions
 * and OpenVEX are not subtracted, and nothing is verified here. */

struct catalog_txn;
struct image_manifest;
struct kept_result;
struct manifest_record;
struct pipeline;

/* Where the findings of one report are, whether it is attached or a worker's result. */
struct scan_stored {
    struct digest digest; /* The digest of its blob, or else of the text. */
    struct bytes text;    /* Empty, unless the state itself has them, as it may below LEVEL_12. */
    bool is_former;       /* It was stored below LEVEL_12, and takes more memory to open. */
};

/* details: those of a fact, or of the result, which is NULL for a fact. The text is borrowed from
 * them. Returns false if no findings were kept, as of a report that is too large. */
bool scan_stored_of(struct bytes details, const struct kept_result *result,
                    struct scan_stored *out);

/* Opens reports, also those of the former forms. A blob that a gate's question names is
 * (struct scan_stored){.digest = blob}. */
struct scan_source {
    /* Borrowed from the source; NULL: it is not available. */
    const struct scan_report *(*report)(struct scan_source *source,
                                        const struct scan_stored *stored);
    /* Does it have the vulnerability? Only image_scan_lacks() asks this. */
    enum scan_presence (*find)(struct scan_source *source, const struct scan_stored *stored,
                               const struct scan_query *query);
};

struct image_scan {
    struct catalog_txn *txn;
    const struct pipeline *pipeline; /* Its keys count. NULL: the repository is in none. */
    struct bytes repository;
    /* It is asked for the list, and for the counts only if several different reports have findings.
     * NULL: read no report. Each count is then the highest of any report, and there is no list. */
    struct scan_source *source;
    uint64_t now_ms;
    bool doubts_unverified; /* An unverified attachment makes the outcome "incomplete". */
    bool has_list;          /* Name each vulnerability, not only their numbers. */
    /* With has_list: list only so many of the worst severities, and at most so many findings. The
     * counts include the others. 0: all. */
    size_t n_severities, list_max;
    /* With has_list: list one page, which fits into an answer, and set "last" in the document. The
     * page follows the one that had this "last"; empty: it is the first. */
    bool is_paged;
    struct bytes last;
    bool is_stale; /* Set by the call: last is not one of the present reports, so no row is listed.
                    */
    bool has_advisories; /* With has_list: add the titles, scores and links. */
    size_t cost;         /* Grows with each call, by about the bytes that it read. */
    /* The list marks the findings that exceptions cover in this repository. Empty: in its own. */
    struct bytes target;
};

/* The schema Vulnerabilities of docs/openapi.yaml; null if neither keys nor scanners apply, and it
 * has no result. The caller owns it. The time grows with the reports that the source supplies, so
 * large ones must not be supplied on an event loop. */
json_t *image_scan_json(struct image_scan *scan, const struct digest *root);

/* One report about an image or one of its platforms. All is borrowed for the visit. */
struct image_report {
    const struct image_manifest *manifest;
    struct bytes signer; /* A scanner of the registry, or a key of the pipeline. */
    const json_t *summary;
    struct bytes details;             /* The summary as it is stored. */
    const struct kept_result *result; /* NULL: the report is attached. */
    const struct digest *layer;       /* The attached document; NULL for a result. */
    bool is_deleted;
    bool has_findings; /* They were kept, and stored says where. */
    struct scan_stored stored;
};

/* Visit the reports that image_scan_json() sums up, without asking the source. Returns false if
 * some are left out or have no findings kept. A stored text lasts as long as the transaction. */
bool image_scan_visit(struct image_scan *scan, const struct digest *root,
                      void (*visit)(void *data, const struct image_report *report), void *data);

/* Why the attached reports that count may not tell all. */
struct scan_doubts {
    bool is_unverified; /* An attachment is not verified yet. */
    bool is_refused;    /* See promotion/gates/refused_reports.h. */
    bool is_too_much;   /* There is more evidence than gates read. */
};

/* Visit only the attached reports that count for this one manifest, without its platforms. The
 * pipeline must have keys. The reports have no manifest->record. */
struct scan_doubts
image_scan_visit_attached(const struct image_scan *scan, const struct digest *digest,
                          void (*visit)(void *data, const struct image_report *report), void *data);

/* The platforms that the manifest lists, if it is an index, but that the repository does not have,
 * as when a remote has not fetched them. Nobody can scan these. Appends their names to the JSON
 * array names, unless that is NULL, and returns their number. */
size_t image_scan_absent(struct catalog_txn *txn, struct bytes repository,
                         const struct manifest_record *manifest, json_t *names);
/* The names of these for all indexes of an image, as a JSON array that the caller owns. */
json_t *image_scan_absent_json(struct catalog_txn *txn, struct bytes repository,
                               const struct digest *root);

/* Who has found a vulnerability, and so can tell where it is not. */
struct scan_witness {
    struct bytes signer; /* A scanner of the registry, or a key of the pipeline. */
    struct digest tool;  /* The hash of its URI without the version. A key may sign for several. */
    uint64_t known_ms;   /* The time of a database that has it. */
};
/* scanner: the URI of the tool, as in a summary. The witness borrows only the signer. */
struct scan_witness scan_witness_of(struct bytes signer, struct bytes scanner, uint64_t known_ms);
/* The same for the author of a report. result is NULL if it is attached. */
struct scan_witness scan_witness_of_report(struct bytes signer, const json_t *summary,
                                           const struct kept_result *result);

/* Is the image free of the vulnerability? No report may name it, and the witness must have scanned
 * each platform without a gap, and with a database that is at least as new: an older one may not
 * know it. */
bool image_scan_lacks(struct image_scan *scan, const struct digest *root, const char *id,
                      const struct scan_witness *witness);

#endif
