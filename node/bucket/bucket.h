#ifndef NODE_BUCKET_BUCKET_H
#define NODE_BUCKET_BUCKET_H

#include "base/error.h"

#include <stdint.h>

/* Manages a node's use of the bucket, as worker->bucket. It exists on every node, follows the
 * bucket's record in the catalog, and does nothing while there is no record. It owns the S3 client,
 * tracks whether the bucket responds and which cluster owns it, and runs the jobs of this folder.
 * Call all functions on the home worker's thread, unless their comment says otherwise. */

struct bucket;
struct bucket_record;
struct s3;
struct s3_counts;
struct s3_request;
struct worker;

struct bucket *bucket_open(struct worker *home);
/* Stops the jobs and the client. Afterwards, all functions behave as if there were no bucket. */
void bucket_close(struct bucket *bucket, void (*closed_cb)(void *data), void *data);
/* Fails the requests in progress. A shutdown uses this when it cannot wait for their handlers
 * any longer. */
void bucket_fail_all(struct bucket *bucket);
/* Call this after all workers have stopped. */
void bucket_release(struct bucket *bucket);
/* Limits the rate of writes to the bucket. 0 means no limit. */
void bucket_set_rate(struct bucket *bucket, uint64_t bytes_per_second);

/* Returns the bucket's current record from the catalog, or NULL if there is no bucket. Its
 * strings are also NUL-terminated. The next call into this module may overwrite them. */
const struct bucket_record *bucket_current(struct bucket *bucket);
/* Returns the client for that record, or NULL if there is no bucket. The client remains the same
 * until bucket_close(). */
struct s3 *bucket_s3(struct bucket *bucket);
/* Opens another client on the loop of any worker. record need not be the one in the catalog. The
 * caller must close the client. */
struct s3 *bucket_client_open(struct worker *worker, const struct bucket_record *record);
/* Returns the counters that all S3 clients of this node share. Any thread may call it. */
struct s3_counts *bucket_counts(struct bucket *bucket);
/* Scales a duration that this folder uses. Returns ms, or a thirtieth of it while a test has
 * enabled the failpoint bucket.short_times. Any thread may call it. */
uint64_t bucket_time_ms(uint64_t ms);

/* --- availability ---
 * Only reads of owner.json can mark the bucket as down, so that a single bad object cannot. That
 * takes three consecutive failures, or one read that times out. A node reads the file as soon as
 * another request fails or is slow, and then repeats the read until the bucket responds. */

/* Checks whether a read may be sent. Returns ERROR_UNAVAILABLE if there is no bucket, or if it
 * is down, in which case the reason includes the bucket's own message. */
enum error bucket_check_up(struct bucket *bucket, struct reason *why);
/* Like bucket_check_up(), with a reason that is safe to show to users who may only pull. */
enum error bucket_check_up_public(struct bucket *bucket, struct reason *why);
/* Returns a request's reason for users who may only pull. It omits the server's own message,
 * which may name accounts and policies. */
struct reason bucket_public_reason(const struct s3_request *request, const struct reason *why);
/* Records that the bucket has responded to a read, even if only with "no such key". */
void bucket_note_answer(struct bucket *bucket);
/* Records that a read of owner.json has failed. */
void bucket_note_failure(struct bucket *bucket, const struct s3_request *request,
                         const struct reason *why);

/* --- ownership (node/bucket/owner.h) --- */

/* Returns true if this cluster may write and delete objects now. Both the record and a recent
 * read of owner.json must name this cluster, and the bucket must be up and not read-only.
 * Otherwise why, which may be NULL, receives the reason. */
bool bucket_may_write(struct bucket *bucket, struct reason *why);
/* Returns true if local copies of blobs that are in the bucket may be removed from the disk.
 * Both the record and the last response for owner.json must name this cluster. The bucket may be
 * down, which bucket_check_up() checks. */
bool bucket_may_evict(struct bucket *bucket, struct reason *why);

/* --- for status and metrics --- */

enum bucket_owner {
    BUCKET_OWNER_UNKNOWN, /* owner.json was not read yet. */
    BUCKET_OWNER_SELF,
    BUCKET_OWNER_OTHER,   /* It names another cluster, or is malformed. */
    BUCKET_OWNER_MISSING, /* The bucket reports that there is no such key. */
};

struct bucket_status {
    bool exists; /* The catalog has a bucket. */
    bool is_up;
    bool is_slow; /* A request has timed out and is being retried. */
    struct reason why_down;
    enum bucket_owner owner;
    bool may_write;
    struct reason why_no_writes;
    /* Why the last write, delete or renewal of credentials failed. The text is "" if it did not
     * fail. */
    struct reason write_failure, delete_failure, renewal_failure;
};

/* The flags with which a node reports its status to the other members. Other versions read these
 * values, so do not change them. */
enum bucket_sign {
    BUCKET_SIGN_EXISTS = 1,
    BUCKET_SIGN_DOWN = 2,
    BUCKET_SIGN_FOREIGN = 4,
    BUCKET_SIGN_UNOWNED = 8,
    BUCKET_SIGN_NO_WRITE = 16,
    BUCKET_SIGN_NO_DELETE = 32,
    BUCKET_SIGN_NO_RENEWAL = 64,
    BUCKET_SIGN_SLOW = 128,
};

/* Returns the flags for this status, or 0 if there is no bucket. It has no side effects. */
uint64_t bucket_signs(const struct bucket_status *status);

/* Copies the status, which is at most a second old. Any thread may call it. */
void bucket_status(struct bucket *bucket, struct bucket_status *out);

/* --- for the jobs of this folder --- */

struct periodic;
struct setback;

/* Should this node do the leader's work in the bucket now? The leader does. Another member does too
 * if the leader and all members before it report one of these signs (enum bucket_sign), so that the
 * trouble of some nodes does not stop the job. The work must be safe for several nodes at once. */
bool bucket_is_on_duty(struct bucket *bucket, const struct periodic *job, uint64_t signs);

/* Pauses a job after a failure. what describes the operation for the log, such as "writing to".
 * Reads may still work when a write fails, so the failure only triggers a probe of the bucket. */
void setback_note(struct bucket *bucket, struct setback *setback, const char *what,
                  const struct reason *why);
bool setback_is_over(const struct bucket *bucket, const struct setback *setback);

#endif
