#include "node/content/background_read.h"

#include "base/assert.h"
#include "base/json_span.h"
#include "base/mailbox.h"
#include "node/content/content.h"
#include "node/content/memory_claim.h"
#include "node/core/worker.h"
#include "store/blobs/read.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/table.h"

#include <string.h>

static size_t need_of(const struct background_read *read, size_t size)
{
    return size * read->growth +
           (read->n_values > 0 ? json_tree_size_max(size, read->n_values) : 0);
}

static void finish(struct background_read *read, enum error error)
{
    buffer_release(&read->content);
    if (!read->is_claimed) {
        background_release(&read->claim);
    }
    read->done(read, error);
}

bool background_read_local(struct worker *worker, const struct digest *digest, size_t limit,
                           struct buffer *out)
{
    PRE(background_is_this_thread());
    return blob_load(worker->content->blobs, digest, limit, out, NULL) == OK;
}

static void read_run(struct background_job *job)
{
    struct background_read *read = container_of(job, struct background_read, job);
    size_t size;

    if (!read->has_content) {
        read->has_content =
            background_read_local(read->worker, &read->digest, read->limit, &read->content);
    }
    size = read->content.size;
    if (read->has_content) {
        read->run(read, &read->content);
    }
    buffer_release(&read->content);
    memory_give_back(need_of(read, size));
}

static void start_job(struct background_read *read);

static void loaded_cb(struct manifest_load *load, enum error error, struct bytes content)
{
    struct background_read *read = container_of(load, struct background_read, load);

    /* The cache of manifests does not apply the limit. */
    if (error != OK || content.size > read->limit) {
        finish(read, error != OK ? error : ERROR_TOO_LARGE);
        return;
    }
    buffer_init(&read->content, read->limit);
    buffer_append(&read->content, content);
    read->has_content = true;
    start_job(read);
}

static void job_done(struct background_job *job)
{
    struct background_read *read = container_of(job, struct background_read, job);

    if (read->has_content) {
        finish(read, OK);
    } else {
        pullable_load_start(read->worker, &read->load, &(struct pullable){.digest = read->digest},
                            read->limit, loaded_cb);
    }
}

static void start_job(struct background_read *read)
{
    bool is_taken;

    read->job = (struct background_job){
        .client = read->client, .is_required = true, .run = read_run, .done = job_done};
    is_taken = background_start(&read->worker->mailbox, &read->job);
    CHECK(is_taken);
}

static void granted_cb(struct background_job *claim)
{
    struct background_read *read = container_of(claim, struct background_read, claim);

    if (read->is_needed == NULL || read->is_needed(read)) {
        start_job(read);
    } else {
        finish(read, ERROR_CANCELED);
    }
}

static void refused_cb(struct task *task)
{
    struct background_read *read = container_of(task, struct background_read, refusal);

    buffer_release(&read->content);
    read->done(read, read->error);
}

static void refuse(struct background_read *read, enum error error)
{
    read->error = error;
    read->refusal.run = refused_cb;
    mailbox_post(&read->worker->mailbox, &read->refusal);
}

static void claim_memory(struct background_read *read, size_t size)
{
    uint64_t key;

    PRE(!background_is_this_thread());
    PRE(read->growth > 0 && read->run != NULL && read->done != NULL);
    if (read->is_claimed) {
        start_job(read);
        return;
    }
    memcpy(&key, read->digest.raw, sizeof key);
    read->claim = (struct background_job){
        .client = read->client, .is_required = read->is_required, .done = granted_cb};
    if (!background_claim(&read->worker->mailbox, &read->claim, need_of(read, size), key)) {
        refuse(read, ERROR_BUSY);
    }
}

uint64_t background_read_size(struct worker *worker, const struct digest *digest, size_t limit)
{
    struct catalog_txn txn;
    struct blob_record blob;
    uint64_t size;

    catalog_read(worker->catalog, &txn);
    size = catalog_blob(&txn, digest, &blob) == OK ? blob.size : limit;
    catalog_read_end(&txn);
    return size;
}

void background_read_start(struct worker *worker, struct background_read *read,
                           const struct digest *digest, size_t limit)
{
    uint64_t size = background_read_size(worker, digest, limit);

    read->worker = worker;
    read->digest = *digest;
    read->limit = limit;
    read->content = (struct buffer){};
    read->has_content = false;
    if (size > limit) {
        refuse(read, ERROR_TOO_LARGE);
    } else {
        claim_memory(read, (size_t)size);
    }
}

void background_read_text(struct worker *worker, struct background_read *read, struct buffer *text)
{
    read->worker = worker;
    read->content = *text;
    read->has_content = true;
    *text = (struct buffer){};
    digest_of(DIGEST_SHA256, buffer_view(&read->content), &read->digest);
    claim_memory(read, read->content.size);
}
