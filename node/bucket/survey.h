#ifndef NODE_BUCKET_SURVEY_H
#define NODE_BUCKET_SURVEY_H

#include "base/error.h"
#include "store/catalog/bucket/lifecycle.h"
#include "store/catalog/bucket/objects.h"
#include "store/catalog/content/replication.h"

#include <stddef.h>

/* One comparison of a bucket with the catalog, on the home worker.
 *
 *   read owner.json --> list the prefix, and sort its keys --> check each object of the catalog
 *                       (delete the unknown ones)              (propose that it is lost, or found)
 *   --> read the lifecycle rules --> list the open uploads (abort the forgotten ones)
 *
 * The list only saves requests: an object that it lacks, or shows as archived, is asked for. That
 * one is lost if the answer is NoSuchKey while owner.json can be read, or if its digest is wrong
 * twice. Other failures make it unreadable if they last (node/bucket/fault.h). A survey needs 8
 * bytes of memory for each object. */

struct bucket_record;
struct survey;
struct worker;

enum survey_class {
    /* Objects of the catalog. */
    SURVEY_GOOD,
    SURVEY_FOUND, /* It was lost, and is there again. */
    SURVEY_MISSING,
    SURVEY_DAMAGED,
    SURVEY_UNREADABLE, /* It is archived or refused, or reading it keeps failing. */
    /* Other keys. */
    SURVEY_PENDING,       /* Begun or dead. */
    SURVEY_NO_SUMS,       /* The file with the sums of a good object is absent. */
    SURVEY_UNKNOWN,       /* This cluster wrote it. */
    SURVEY_UPLOAD,        /* A multipart upload of this cluster that nobody will finish or abort. */
    SURVEY_OTHER_CLUSTER, /* Unknown, and another cluster wrote it, which may need it. */
    SURVEY_UNUSED_ADOPTED, /* No content has it any more. */
    SURVEY_FOREIGN,
    SURVEY_DELETED, /* By a prune. */
    SURVEY_CLASSES
};

constexpr int SURVEY_FINDINGS_MAX = 100;

struct survey_result {
    struct blobs_count counts[SURVEY_CLASSES];
    /* The first that are neither good nor pending; objects of the catalog displace other keys. */
    struct survey_finding {
        enum survey_class class;
        char key[OBJECT_KEY_MAX];
        struct object_fault fault; /* Only for SURVEY_UNREADABLE. */
    } findings[SURVEY_FINDINGS_MAX];
    size_t n_findings;
    enum lifecycle_finding lifecycle;
    struct reason why_unchecked; /* For LIFECYCLE_UNCHECKED. */
    /* The remaining fields are set by a survey with retries. */
    struct digest resume;  /* The option `after` for the next one. */
    uint64_t wasted_bytes; /* Read of objects that did not come back. */
};

struct survey_options {
    bool reads_content; /* Check the digest of every object. */
    bool prunes;
    bool prunes_other_clusters; /* Also SURVEY_OTHER_CLUSTER. */
    bool only_reports;          /* Propose nothing. */
    bool is_of_copy;            /* The place is not the cluster's yet. Needs only_reports. */
    /* Not 0: list nothing, and only try the unreadable objects again, until so many have failed.
     */
    unsigned retries;
    /* With retries: begin after this content, or try no other. Algorithm 0: not set. */
    struct digest after, only;
};

/* The record is copied; result is cleared, and then filled as the survey goes on. cb always comes,
 * from the loop, and the survey is gone afterwards. why: it ended early; NULL: it is complete. */
struct survey *survey_start(struct worker *home, const struct bucket_record *record,
                            const struct survey_options *options, struct survey_result *result,
                            void (*cb)(void *data, const struct reason *why), void *data);
/* End it early, because the node stops. */
void survey_stop(struct survey *survey);

#endif
