#ifndef NODE_BUCKET_PRIVATE_H
#define NODE_BUCKET_PRIVATE_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/list.h"
#include "node/bucket/bucket.h"
#include "node/bucket/record_copy.h"
#include "node/core/control/periodic.h"
#include "node/s3/s3.h"
#include "store/catalog/bucket/bucket.h"

/* The state that the files of this folder share. */

/* The state of owner.c, which reads who owns the bucket. */
struct owner_watch {
    struct s3_request request;
    struct buffer file;
    bool is_reading;
    struct list waiting, served; /* Waits for the next read, and for the running one. */
    uint64_t asked_ms;           /* When the last read began. */
    uint64_t due_ms;             /* When the next one does. */
    /* The last answer, and when it was asked for. */
    enum bucket_owner owner;
    struct reason why; /* Unless it is BUCKET_OWNER_SELF. */
    uint64_t known_ms;
};

/* A job's pause after failures, longer each time. */
struct setback {
    uint64_t wait_ms, until_ms;
    struct reason why; /* "": the last try succeeded. */
};

struct bucket {
    struct worker *home;
    struct periodic job;
    /* The record, as of this index of the log. */
    uint64_t index;
    bool exists;
    struct bucket_copy kept;
    uint64_t moves; /* How often the record has named another place, or none. */
    struct s3 *s3;  /* NULL until there is a bucket. */
    struct s3_counts counts;
    unsigned failures; /* In a row. */
    struct reason why_failed;
    struct reason why_failed_public; /* See bucket_public_reason(). */
    unsigned alarms; /* Signs of the members that it is slow or down, at the last tick. */
    struct owner_watch watch;
    struct setback writes, deletes;
    /* The jobs. */
    struct verifier *verifier;
    struct writer *writer;
    struct retrier *retrier;
    struct remover *remover;
    struct cache_evictor *evictor;
    struct samples *samples;
    /* For other threads. */
    uv_mutex_t lock;
    struct bucket_status status;
    struct digest wished; /* See retrier_wish(); algorithm 0: nothing. */
    /* Closing. */
    unsigned n_closing;
    void (*closed_cb)(void *data);
    void *closed_data;
};

#endif
