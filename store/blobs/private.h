#ifndef STORE_BLOBS_PRIVATE_H
#define STORE_BLOBS_PRIVATE_H

#include "base/digest.h"
#include "store/blobs/blob_store.h"
#include "store/blobs/path.h"

#include <limits.h>
#include <stdatomic.h>

/* The inside of a blob store, for the files of store/blobs/ only. */

constexpr int STAGING_NAME_MAX = 33; /* 32 hex digits. */
constexpr int BLOB_MODE = 0600;
constexpr unsigned MARK_SLOTS = 4096;

/* See store/blobs/marks.c. */
struct mark_slot {
    uint64_t key, mark_ms; /* They belong to the blob that was marked last. */
    uint64_t forgotten_ms; /* No other blob of this slot was marked later. */
    uint64_t changes;      /* How often a file of this slot was claimed, replaced or collected. */
};

struct blob_store {
    char directory[PATH_MAX];
    int root, uploads, quarantine, trash;
    int blobs[DIGEST_SHA512 + 1]; /* blobs/<algorithm>, by enum digest_algorithm. */
    atomic_uint_fast64_t quarantined;
    atomic_uint_fast64_t heard_ms; /* The latest known log time: blob_store_set_log_time(). */
    atomic_uint_fast64_t start_ms; /* See blob_store_set_start_time(). */
    atomic_bool keeps_read_times;  /* store/blobs/read_times.h */
    uv_mutex_t lock; /* Held over each rename, so that a check and its move are atomic. */
    struct mark_slot marks[MARK_SLOTS]; /* Guarded by that lock. */
    /* For the two below. Event loops take it, so it is never held while the disk works. */
    uv_mutex_t findings_lock;
    struct blob_finding findings[BLOB_FINDINGS_MAX];
    size_t n_findings;
    struct { /* For store/blobs/transit.c, in bytes. */
        uint64_t reserved, written, borrowed_max;
        /* What counts as free now, what did before the last files ended, and until when that does.
         */
        atomic_uint_fast64_t borrowed, borrowed_before, before_until_ms;
    } transit;
};

constexpr int BLOB_SUMS_PATH_MAX = BLOB_PATH_MAX + 5; /* "ab/<hex>.sums". */

#endif
