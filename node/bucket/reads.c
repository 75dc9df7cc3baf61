#include "node/bucket/reads.h"

#include "base/assert.h"
#include "base/error.h"
#include "node/bucket/bucket.h"
#include "node/bucket/evictor.h"
#include "node/bucket/loss.h"
#include "node/bucket/owner.h"
#include "node/content/blob_answer.h"
#include "node/content/content.h"
#include "node/core/worker.h"
#include "node/download/follow.h"
#include "node/s3/s3.h"
#include "store/catalog/bucket/objects.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/table.h"

struct reads *reads_of(struct worker *worker)
{
    return container_of(worker->content->cold, struct reads, cold);
}

bool reads_name(struct reads *reads, const struct digest *digest, struct object_name *name)
{
    struct blob_record blob = {};
    struct catalog_txn txn;
    enum error error;

    catalog_read(reads->home->catalog, &txn);
    error = catalog_blob(&txn, digest, &blob);
    catalog_read_end(&txn);
    *name = (struct object_name){.digest = *digest, .number = blob.object};
    return error == OK && blob.has_object;
}

enum error reads_find(struct reads *reads, const struct digest *digest, struct object_name *name,
                      char key[OBJECT_KEY_MAX], struct reason *why)
{
    struct bucket *bucket = reads->home->bucket;
    enum error error = bucket_check_up_public(bucket, why);

    if (error != OK) {
        return error;
    }
    if (!reads_name(reads, digest, name)) {
        return fail(why, ERROR_UNAVAILABLE, "the bucket no longer has this blob");
    }
    if (loss_is_hanging(reads, name)) {
        return fail(why, ERROR_UNAVAILABLE, READS_HANGING);
    }
    object_key(bucket_current(bucket), name, key);
    return OK;
}

void reads_note(struct reads *reads, const struct s3_request *request, const struct reason *why,
                struct reason *out)
{
    enum s3_result result = request->result;

    if (result != S3_OK) {
        reason_set(out, "the bucket did not return this blob: %.400s",
                   bucket_public_reason(request, why).text);
    }
    if (result == S3_OK || result == S3_NO_KEY || result == S3_WRONG_RANGE ||
        request->is_archived) {
        bucket_note_answer(reads->home->bucket);
    } else {
        owner_soon(reads->home->bucket, 0);
    }
}

static bool cache_fits(struct worker *worker, uint64_t size)
{
    return size <= cache_limit(worker) / 4;
}

bool reads_may_keep(struct reads *reads, uint64_t size)
{
    return cache_fits(reads->home, size) && bucket_may_evict(reads->home->bucket, NULL);
}

enum follow_need reads_need(struct worker *worker, uint64_t size)
{
    return cache_fits(worker, size) ? FOLLOW_BYTES : FOLLOW_PASSING;
}

void reads_follow(struct reads *reads, const struct blob_answer *answer)
{
    struct follow_options options = {.repository = READS_NAME,
                                     .digest = answer->digest,
                                     .size = answer->record.size,
                                     .range = answer->range,
                                     .need = FOLLOW_FILE};

    if (answer->range.length == options.size) {
        options.need = answer->is_uncached ? FOLLOW_PASSING
                                           : reads_need(answer->worker, options.size);
    }
    follow_start(reads->downloads, answer->exchange, &options);
}
