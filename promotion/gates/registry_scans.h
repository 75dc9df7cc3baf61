#ifndef PROMOTION_GATES_REGISTRY_SCANS_H
#define PROMOTION_GATES_REGISTRY_SCANS_H

#include "base/bytes.h"
#include "promotion/gates/scan_incomplete.h"
#include "store/catalog/scans/scans.h"

#include <stddef.h>
#include <stdint.h>

/* The results of the registry's own scanners, for the gate "vulnerabilities". Private to
 * promotion/.
 *
 * A result is a fact about a digest, not an attachment: it is no part of a plan, so a new one voids
 * no approval. Each scanner among the gate's signers that covers the repository has its say: the
 * gate waits for it even if attached reports would be enough, for these could otherwise pass an
 * image before the scanner has objected. */

struct digest;
struct evidence_case;
struct gate_input;
struct vex;

enum registry_state {
    REGISTRY_NO_SCANNER, /* There is none of this name that has a tool. */
    REGISTRY_NOT_COVERED,
    REGISTRY_NO_IMAGE,   /* A chart, or other data. */
    REGISTRY_UNREADABLE, /* An image without a layer of a type that scanners read. */
    REGISTRY_AWAITED,    /* There is no result, or a new one is needed. */
    REGISTRY_GIVEN_UP,   /* The same, and the tries since the request have failed. */
    REGISTRY_CURRENT,
};

/* Why a result has to be made again. */
enum registry_need {
    NEED_RECENT_SCAN,     /* It is older than scannedWithin. */
    NEED_RECENT_DATABASE, /* Its database is older than the limit. */
    NEED_NEWEST_DATABASE, /* The workers have loaded a newer one. */
    NEED_LAYERS,          /* The scanner's key, database or Java index was replaced since. */
    NEED_GAPS,            /* It is from before the request, and does not say what it left out. */
    NEED_REPORT,          /* It was stored below LEVEL_12, without package URLs. */
};

/* Where one scanner stands with one image. Borrowed from the transaction. */
struct registry_scan {
    enum registry_state state;
    const char *scanner;
    struct scan_record row;    /* All zero: there is none. */
    uint64_t ends_ms;          /* The last moment at which its result is new enough. */
    enum registry_need need;   /* If it has a result that is not current. */
    uint64_t db_max_age_ms;    /* The gate's limit, or else the scanner's; 0: none. */
    uint64_t database_from_ms; /* Only a database of this time or later helps; 0: any. */
};

/* digest: a manifest of the repository that is no index. */
void registry_scan_find(const struct gate_input *input, const char *scanner,
                        struct bytes repository, const struct digest *digest,
                        struct registry_scan *out);

/* What the gate's scanners have to say about the subject of a case. */
struct registry_tally {
    size_t n_counted, n_awaited;  /* Results within the limits, and those still to come. */
    struct registry_scan awaited; /* The first of the latter. */
    char nothing[256];            /* Why a result about an image is no proof; "": there is none. */
    struct refused_gaps refused;  /* The refused gaps in the first incomplete result. */
    const char *incomplete;       /* The name of its scanner. */
    bool is_no_image;
    char note[256]; /* A message: why another scanner does not count. */
};

/* Judge the current results. Fails the case for one that is over the limits, for a scan that was
 * given up, and for a scanner that does not exist. */
void registry_scans_judge(struct evidence_case *one, struct vex *vex, struct registry_tally *out);
/* Let the case wait if a result is still to come, or fail it after the deadline. False: none is. */
bool registry_scans_wait(struct evidence_case *one, const struct registry_tally *tally);
/* For a case with too few signers: set its outcome. False: the scanners have no part in that. */
bool registry_scans_lack(struct evidence_case *one, const struct registry_tally *tally);
/* Add the note to the sentence of the outcome. */
void registry_scans_add_note(struct evidence_case *one, const struct registry_tally *tally);

#endif
