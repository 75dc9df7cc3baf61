#include "node/remotes/records.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/list.h"
#include "base/log.h"
#include "base/mailbox.h"
#include "base/memory.h"
#include "base/pool.h"
#include "node/content/content.h"
#include "node/content/copy_time.h"
#include "node/content/manifest_parse.h"
#include "node/content/uploads.h"
#include "node/core/control/control.h"
#include "node/core/control/periodic.h"
#include "node/core/peers/peers.h"
#include "node/core/worker.h"
#include "node/remotes/cached.h"
#include "node/remotes/lookups.h"
#include "node/remotes/private.h"
#include "node/remotes/public_sweep.h"
#include "raft/consensus.h"
#include "store/blobs/place.h"
#include "store/catalog/cached/cached.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/content/unlisted_tags.h"
#include "store/catalog/table.h"

#include <stdlib.h>
#include <string.h>

#define ACTOR BYTES_LITERAL("caisson")
constexpr unsigned REFERENCES_SIZE = 1024 * 1024;

static const struct reason no_leader = {
    "the Raft log cannot accept entries now: there is no leader"};

/* --- tags ------------------------------------------------------------------------------------- */

struct tag_job {
    struct remotes *remotes;
    struct control_propose propose;
    char *repository, *tag;
};

static void tag_proposed(struct control_propose *propose, enum error error,
                         const struct command_result *result)
{
    struct tag_job *job = container_of(propose, struct tag_job, propose);
    struct remotes *remotes = job->remotes;

    if (error == OK && result->error != OK && result->error != ERROR_MANIFEST_UNKNOWN) {
        LOG_INFO("%s:%s is not updated: %s", job->repository, job->tag, result->why.text);
    }
    free(job->repository);
    free(job->tag);
    free(job);
    remotes_end(remotes);
}

static struct tag_job *tag_job_make(struct remotes *remotes, const char *repository,
                                    const char *tag)
{
    struct tag_job *job = memory_zero(sizeof *job);

    job->remotes = remotes;
    job->repository = memory_string(repository);
    job->tag = memory_string(tag);
    buffer_init(&job->propose.bytes, COMMAND_SIZE_MAX);
    remotes_begin(remotes);
    return job;
}

void record_tag(struct remotes *remotes, const char *repository, const char *tag,
                const struct digest *digest)
{
    struct tag_job *job = tag_job_make(remotes, repository, tag);
    const struct cached_tag set = {.name = bytes_of_string(job->tag), .digest = *digest};
    const struct cached_image image = {
        .repository = bytes_of_string(job->repository), .tags = &set, .n_tags = 1};
    const struct cached_tag_update update = {
        .repository = image.repository, .tag = set.name, .digest = *digest};
    struct tag_record record;
    struct catalog_txn txn;
    struct command_id id;
    bool is_here;

    catalog_read(remotes->home->catalog, &txn);
    is_here = catalog_tag(&txn, image.repository, set.name, &record) == OK;
    catalog_read_end(&txn);
    command_id_make(&id);
    if (is_here) { /* This also restores a tag that was marked as gone. */
        command_remote_tag(&job->propose.bytes, &id, ACTOR, &update);
    } else {
        command_remote_manifest(&job->propose.bytes, &id, ACTOR, &image);
    }
    control_propose(remotes->home, &job->propose, tag_proposed);
}

void record_gone(struct remotes *remotes, const char *repository, const char *tag, uint64_t gone_ms)
{
    struct tag_job *job = tag_job_make(remotes, repository, tag);
    const struct cached_tag_update update = {.repository = bytes_of_string(job->repository),
                                             .tag = bytes_of_string(job->tag),
                                             .gone_ms = gone_ms};
    struct command_id id;

    command_id_make(&id);
    command_remote_tag(&job->propose.bytes, &id, ACTOR, &update);
    control_propose(remotes->home, &job->propose, tag_proposed);
}

static void listed_propose(struct remotes *remotes, const char *repository,
                           const struct listed_tag *tags, size_t n)
{
    struct tag_job *job = tag_job_make(remotes, repository, "*");
    struct command_id id;

    command_id_make(&id);
    command_remote_listed(&job->propose.bytes, &id, ACTOR, bytes_of_string(repository), tags, n);
    control_propose(remotes->home, &job->propose, tag_proposed);
}

void record_listed(struct remotes *remotes, struct catalog_txn *txn, const char *repository,
                   const json_t *upstream)
{
    struct bytes name = bytes_of_string(repository), tag;
    json_t *missing = cached_tags_missing_in(txn, name, upstream);
    bool has_unlisted = repository_has_unlisted_tags(txn, name);
    struct listed_tag changes[REMOTE_LISTED_MAX];
    size_t n = 0;

    TAG_FOR_EACH (tag, txn, name, BYTES_NONE) {
        bool is_listed = json_object_getn(missing, (const char *)tag.data, tag.size) == NULL;

        if (is_listed == (has_unlisted && tag_is_unlisted(txn, name, tag))) {
            changes[n++] = (struct listed_tag){.name = tag, .is_listed = is_listed};
        }
        if (n == REMOTE_LISTED_MAX) {
            listed_propose(remotes, repository, changes, n);
            n = 0;
        }
    }
    if (n > 0) {
        listed_propose(remotes, repository, changes, n);
    }
    json_decref(missing);
}

/* --- manifests -------------------------------------------------------------------------------- */

struct manifest_job {
    struct remotes *remotes;
    struct control_propose propose;
    char *repository;
    struct digest digest;
    struct buffer content;
    struct manifest manifest;
    uint64_t as_of_ms;
    bool has_tags;
    struct pool_work work;
    enum error status;
    struct reason why;
    record_cb cb;
    void *data;
};

static void manifest_over(struct manifest_job *job, enum error error, const struct reason *why)
{
    struct remotes *remotes = job->remotes;

    if (error == OK) {
        public_see_manifest(remotes, job->repository);
    }
    job->cb(job->data, error, why);
    manifest_release(&job->manifest);
    buffer_release(&job->content);
    free(job->repository);
    free(job);
    remotes_end(remotes);
}

static void manifest_propose(struct manifest_job *job, bool with_tags);

static void manifest_proposed(struct control_propose *propose, enum error error,
                              const struct command_result *result)
{
    struct manifest_job *job = container_of(propose, struct manifest_job, propose);

    if (error == OK && result->error == ERROR_CONFLICT && job->has_tags) {
        /* The remote is frozen: store the manifest, but do not move the tag. */
        manifest_propose(job, false);
    } else if (error == OK && result->error == ERROR_CANCELED) {
        manifest_propose(job, job->has_tags); /* There is more room under the quota now. */
    } else if (error != OK) {
        manifest_over(job, error, &no_leader);
    } else {
        manifest_over(job, result->error, &result->why);
    }
}

static void made_manifest_of(const struct manifest_job *job, struct buffer *references,
                             struct made_manifest *out)
{
    const struct manifest_put put =
        manifest_put_of(&job->manifest, &job->digest, job->content.size);

    references_pack(references, put.references, put.n_references);
    *out = (struct made_manifest){.digest = job->digest, .as_of_ms = job->as_of_ms, .n_holders = 1};
    out->holders[0] = peers_self(job->remotes->home->peers);
    out->facts.size = put.size;
    out->facts.media_type = put.media_type;
    out->facts.artifact_type = put.artifact_type;
    out->facts.subject = put.subject;
    out->facts.annotations = put.annotations;
    out->facts.references = buffer_view(references);
}

static void manifest_propose(struct manifest_job *job, bool with_tags)
{
    struct remotes *remotes = job->remotes;
    struct cached_image image = {.repository = bytes_of_string(job->repository), .n_manifests = 1};
    struct cached_tag tags[REMOTE_TAGS_MAX];
    struct bytes names[REMOTE_TAGS_MAX];
    struct made_manifest made;
    struct buffer references;
    struct command_id id;

    if (with_tags) {
        image.n_tags = lookups_tags_at(remotes->lookups, job->repository, &job->digest, names,
                                       REMOTE_TAGS_MAX);
    }
    for (size_t i = 0; i < image.n_tags; i++) {
        tags[i] = (struct cached_tag){.name = names[i], .digest = job->digest};
    }
    job->has_tags = image.n_tags > 0;
    buffer_init(&references, REFERENCES_SIZE);
    made_manifest_of(job, &references, &made);
    image.manifests = &made;
    image.tags = tags;
    buffer_init(&job->propose.bytes, COMMAND_SIZE_MAX);
    command_id_make(&id);
    command_remote_manifest(&job->propose.bytes, &id, ACTOR, &image);
    buffer_release(&references);
    if (buffer_status(&job->propose.bytes) != OK) {
        buffer_release(&job->propose.bytes);
        manifest_over(
            job, ERROR_DENIED,
            &(struct reason){"the manifest has too many references to fit in one Raft log entry"});
        return;
    }
    control_propose(remotes->home, &job->propose, manifest_proposed);
}

/* Runs in the pool. Half of the free space mark is reserved for manifests, since no image can be
 * served without its manifest. */
static void manifest_save(struct pool_work *work)
{
    struct manifest_job *job = container_of(work, struct manifest_job, work);
    struct content *content = job->remotes->home->content;

    job->status = uploads_check_last_space(content->uploads, &job->why);
    if (job->status == OK) {
        job->status =
            blob_save(content->blobs, &job->digest, buffer_view(&job->content), &job->why);
    }
}

static void manifest_saved(struct pool_work *work)
{
    struct manifest_job *job = container_of(work, struct manifest_job, work);

    if (job->status == OK) {
        manifest_propose(job, true);
    } else {
        manifest_over(job, job->status, &job->why);
    }
}

/* Ensures that the callback is not called inside record_manifest(). */
static void manifest_refuse(struct pool_work *)
{
}

void record_manifest(struct remotes *remotes, const char *repository, const struct digest *digest,
                     const char *media_type, struct bytes content, record_cb cb, void *data)
{
    struct manifest_job *job = memory_zero(sizeof *job);

    job->remotes = remotes;
    job->repository = memory_string(repository);
    job->digest = *digest;
    job->cb = cb;
    job->data = data;
    buffer_init(&job->content, content.size);
    buffer_append(&job->content, content);
    remotes_begin(remotes);
    job->status = manifest_parse(buffer_view(&job->content), bytes_of_string(media_type),
                                 &job->manifest, &job->why);
    job->status = job->status == OK ? OK : ERROR_MANIFEST_INVALID;
    job->as_of_ms = copy_time_begin(remotes->home);
    pool_start(&remotes->home->loop, &job->work,
               job->status == OK ? manifest_save : manifest_refuse, manifest_saved);
}

/* --- blobs ------------------------------------------------------------------------------------ */

/* A blob that has arrived, and waits for others of its repository. */
struct blob_note {
    struct list link;
    char *repository;
    struct digest digest;
    uint64_t size, as_of_ms;
    bool is_alone; /* Try it in a separate entry: one with other blobs was refused. */
    record_cb cb;
    void *data;
};

struct records {
    struct remotes *remotes;
    struct list blobs; /* Oldest first. */
};

struct blobs_job {
    struct remotes *remotes;
    struct control_propose propose;
    struct list notes;
};

static void notes_over(struct list *notes, enum error error, const struct reason *why)
{
    LIST_FOR_EACH (item, notes) {
        struct blob_note *note = container_of(item, struct blob_note, link);

        list_remove(&note->link);
        note->cb(note->data, error, why);
        free(note->repository);
        free(note);
    }
}

/* An entry takes effect as a whole, so one refused blob would hold up the others. After
 * ERROR_CANCELED, there is more room under the quota, and all are proposed again together. */
static bool try_again(struct blobs_job *job, enum error error)
{
    bool is_alone = error != ERROR_CANCELED;

    if (periodic_is_closing(&job->remotes->job) ||
        (is_alone && job->notes.next == job->notes.previous)) {
        return false;
    }
    LIST_FOR_EACH (item, &job->notes) {
        struct blob_note *note = container_of(item, struct blob_note, link);

        note->is_alone |= is_alone;
        list_remove(&note->link);
        list_append(&job->remotes->records->blobs, &note->link);
    }
    return true;
}

static void blobs_proposed(struct control_propose *propose, enum error error,
                           const struct command_result *result)
{
    struct blobs_job *job = container_of(propose, struct blobs_job, propose);
    struct remotes *remotes = job->remotes;

    if (error != OK) {
        notes_over(&job->notes, error, &no_leader);
    } else if (result->error == OK || !try_again(job, result->error)) {
        notes_over(&job->notes, result->error, &result->why);
    }
    free(job);
    remotes_end(remotes);
}

static bool go_together(const struct blob_note *first, const struct blob_note *note)
{
    return note == first || (!first->is_alone && !note->is_alone &&
                             strcmp(note->repository, first->repository) == 0);
}

/* Propose all notes of the first one's repository in one entry. */
static void blobs_propose(struct records *records)
{
    struct remotes *remotes = records->remotes;
    struct blob_note *first = container_of(records->blobs.next, struct blob_note, link);
    struct cached_blob *blobs = memory_zero_array(REMOTE_BLOBS_MAX, sizeof *blobs);
    struct cached_image image = {.repository = bytes_of_string(first->repository), .blobs = blobs};
    struct blobs_job *job = memory_zero(sizeof *job);
    uint64_t self = peers_self(remotes->home->peers);
    struct command_id id;

    job->remotes = remotes;
    list_init(&job->notes);
    LIST_FOR_EACH (item, &records->blobs) {
        struct blob_note *note = container_of(item, struct blob_note, link);

        if (image.n_blobs < REMOTE_BLOBS_MAX && go_together(first, note)) {
            list_remove(&note->link);
            list_append(&job->notes, &note->link);
            blobs[image.n_blobs++] = (struct cached_blob){.digest = note->digest,
                                                          .size = note->size,
                                                          .holders = &self,
                                                          .n_holders = note->as_of_ms != 0};
            if (note->as_of_ms != 0 && (image.as_of_ms == 0 || note->as_of_ms < image.as_of_ms)) {
                image.as_of_ms = note->as_of_ms;
            }
        }
    }
    if (image.as_of_ms == 0) {
        image.as_of_ms = copy_time_begin(remotes->home);
    }
    buffer_init(&job->propose.bytes, COMMAND_SIZE_MAX);
    command_id_make(&id);
    command_remote_manifest(&job->propose.bytes, &id, ACTOR, &image);
    free(blobs);
    remotes_begin(remotes);
    control_propose(remotes->home, &job->propose, blobs_proposed);
}

void record_blob(struct remotes *remotes, const char *repository, const struct digest *digest,
                 uint64_t size, uint64_t as_of_ms, record_cb cb, void *data)
{
    struct blob_note *note = memory_zero(sizeof *note);

    note->repository = memory_string(repository);
    note->digest = *digest;
    note->size = size;
    note->as_of_ms = as_of_ms;
    note->cb = cb;
    note->data = data;
    list_append(&remotes->records->blobs, &note->link);
}

struct link_task {
    struct task task;
    struct remotes *remotes;
    char *repository;
    struct digest digest;
    uint64_t size;
};

static void linked_cb(void *, enum error error, const struct reason *why)
{
    if (error != OK) { /* The next pull tries again. */
        LOG_DEBUG("a blob was not linked: %s", why->text);
    }
}

static void link_run(struct task *task)
{
    struct link_task *link = container_of(task, struct link_task, task);

    if (!periodic_is_closing(&link->remotes->job)) {
        record_blob(link->remotes, link->repository, &link->digest, link->size, 0, linked_cb, NULL);
    }
    free(link->repository);
    free(link);
}

void record_link(struct worker *worker, struct bytes repository, const struct digest *digest,
                 uint64_t size)
{
    struct link_task *link = memory_zero(sizeof *link);

    link->remotes = worker->remotes;
    link->repository = bytes_to_string(repository);
    link->digest = *digest;
    link->size = size;
    link->task.run = link_run;
    mailbox_post(&worker->remotes->home->mailbox, &link->task);
}

void records_tick(struct records *records)
{
    while (!list_is_empty(&records->blobs) && !periodic_is_closing(&records->remotes->job)) {
        blobs_propose(records);
    }
}

/* --- life ------------------------------------------------------------------------------------- */

struct records *records_open(struct remotes *remotes)
{
    struct records *records = memory_zero(sizeof *records);

    records->remotes = remotes;
    list_init(&records->blobs);
    return records;
}

void records_cancel(struct records *records)
{
    notes_over(&records->blobs, ERROR_UNAVAILABLE, &(struct reason){"this node is stopping"});
}

void records_close(struct records *records)
{
    PRE(list_is_empty(&records->blobs));
    free(records);
}
