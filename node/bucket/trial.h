#ifndef NODE_BUCKET_TRIAL_H
#define NODE_BUCKET_TRIAL_H

#include "base/error.h"
#include "node/bucket/bucket.h"
#include "node/bucket/owner.h"

/* A few requests to a bucket that need not be the cluster's yet, by a client of their own, on any
 * worker. Each kind of trial first reads owner.json. */

struct bucket_record;
struct worker;

enum trial_kind {
    /* Send every kind of request that a node uses, for keys below PREFIX/blobs/test/, with one part
     * of the size that layers have. Only read, if the settings are read-only or the prefix is
     * another cluster's. */
    TRIAL_TEST,
    TRIAL_QUICK_TEST, /* The same, with the smallest part that S3 allows. */
    /* Write owner.json if there is none, unless the settings are read-only. */
    TRIAL_CLAIM,
    TRIAL_SEIZE, /* Write it, whoever it names. */
};

/* What a test finds out without failing, because nodes can work without knowing it. */
enum trial_check {
    TRIAL_VERSIONING, /* Warns: the bucket keeps versions. */
    TRIAL_LIFECYCLE,  /* Warns: a rule deletes or archives objects below the prefix. */
    TRIAL_ADOPTED,    /* Warns: the same for adopted layers. Unknown: whether they can be read. */
    TRIAL_LISTS,      /* Unknown: a list lacks the test's object or upload. */
    TRIAL_CHECKS
};

struct trial_outcome {
    enum error error;
    struct reason why;
    enum bucket_owner owner;      /* Before the trial. */
    char owner_id[OWNER_ID_SIZE]; /* The cluster that owner.json names; "": none. */
    bool has_written;
    struct {
        bool warns;
        struct reason why_unknown; /* "": it was checked, or there is nothing to check. */
    } checks[TRIAL_CHECKS];
};

/* The record is copied. cb always comes, from the loop, once the client is closed. */
void trial_start(struct worker *worker, const struct bucket_record *record, enum trial_kind kind,
                 void (*cb)(void *data, const struct trial_outcome *outcome), void *data);

#endif
