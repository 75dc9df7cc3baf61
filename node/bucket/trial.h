#ifndef NODE_BUCKET_TRIAL_H
#define NODE_BUCKET_TRIAL_H

#include "base/error.h"
#include "node/bucket/bucket.h"

#include <stdbool.h>

/* A few requests to a bucket that need not be the cluster's yet, by a client of their own, on any
 * worker. Each kind of trial first reads owner.json. */

struct bucket_record;
struct worker;

enum trial_kind {
    /* Write, read, list and delete a key below PREFIX/test/. Only list, if the settings are
     * read-only or the prefix is another cluster's. */
    TRIAL_TEST,
    /* Write owner.json if there is none, unless the settings are read-only. */
    TRIAL_CLAIM,
    TRIAL_SEIZE, /* Write it, whoever it names. */
};

struct trial_outcome {
    enum error error;
    struct reason why;
    enum bucket_owner owner; /* Before the trial. */
    bool has_written;
    bool keeps_versions, has_lifecycle; /* TRIAL_TEST; false if the bucket does not tell. */
};

/* The record is copied. cb always comes, from the loop, once the client is closed. */
void trial_start(struct worker *worker, const struct bucket_record *record, enum trial_kind kind,
                 void (*cb)(void *data, const struct trial_outcome *outcome), void *data);

#endif
