#include "node/bucket/bucket.h"

#include "base/assert.h"
#include "base/failpoint.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/random.h"
#include "node/bucket/evictor.h"
#include "node/bucket/owner.h"
#include "node/bucket/private.h"
#include "node/bucket/record_copy.h"
#include "node/bucket/remover.h"
#include "node/bucket/retrier.h"
#include "node/bucket/samples.h"
#include "node/bucket/verify.h"
#include "node/bucket/writer.h"
#include "node/core/config.h"
#include "node/core/control/control.h"
#include "node/core/peers/outbound.h"
#include "node/core/peers/outbound_rules.h"
#include "node/core/peers/peers.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "raft/consensus.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/machine/catalog.h"

#include <stdlib.h>

constexpr unsigned TICK_MS = 1000;
constexpr unsigned FAILURES_DOWN = 3;
constexpr unsigned SETBACK_MIN_MS = 1000;
constexpr unsigned SETBACK_MAX_MS = 60000;

uint64_t bucket_time_ms(uint64_t ms)
{
    return FAILPOINT_FAILS("bucket.short_times") ? ms / 30 : ms;
}

/* --- following the record --------------------------------------------------------------------- */

static struct s3_place place_of(const struct bucket_copy *copy)
{
    return (struct s3_place){.endpoint = (const char *)copy->record.endpoint.data,
                             .region = (const char *)copy->record.region.data,
                             .name = (const char *)copy->record.name.data,
                             .storage_class = (const char *)copy->record.storage_class.data,
                             .encryption = (const char *)copy->record.encryption.data,
                             .kms_key = (const char *)copy->record.kms_key.data,
                             .is_path_style = copy->record.is_path_style};
}

struct s3 *bucket_client_open(struct worker *worker, const struct bucket_record *record)
{
    const struct config *config = worker->self->config;
    struct outbound_rules rules;
    struct bucket_copy copy;

    bucket_copy_set(&copy, record);
    outbound_rules_bucket(config, worker->catalog, &rules);
    return s3_open(&(struct s3_options){.loop = &worker->loop,
                                        .rules = &rules,
                                        .place = place_of(&copy),
                                        .credentials = config->bucket_credentials,
                                        .role = config->bucket_role,
                                        .counts = bucket_counts(worker->bucket),
                                        .again_ms = bucket_time_ms(S3_AGAIN_MS)});
}

static void point_client(struct bucket *bucket)
{
    const struct s3_place place = place_of(&bucket->kept);

    if (bucket->s3 != NULL) {
        s3_move(bucket->s3, &place);
    } else {
        bucket->s3 = bucket_client_open(bucket->home, &bucket->kept.record);
    }
}

static bool is_same_use(const struct bucket_record *a, const struct bucket_record *b)
{
    return bytes_equal(a->region, b->region) && a->is_path_style == b->is_path_style &&
           bytes_equal(a->storage_class, b->storage_class) && bytes_equal(a->owner, b->owner) &&
           bytes_equal(a->encryption, b->encryption) && bytes_equal(a->kms_key, b->kms_key) &&
           a->is_read_only == b->is_read_only;
}

/* record NULL: there is none. */
static void follow(struct bucket *bucket, const struct bucket_record *record)
{
    bool has_moved = record == NULL || !bucket->exists ||
                     !bucket_is_same_place(record, &bucket->kept.record);
    bool has_changed = has_moved || !is_same_use(record, &bucket->kept.record);

    bucket->exists = record != NULL;
    if (record != NULL) {
        bucket_copy_set(&bucket->kept, record);
    }
    if (record != NULL && has_changed) {
        point_client(bucket);
    }
    if (has_moved) {
        bucket->moves++;
        bucket->failures = 0;
        owner_forget(bucket);
    }
    if (has_changed) {
        bucket->writes = bucket->deletes = (struct setback){};
        owner_soon(bucket, 0);
    }
}

const struct bucket_record *bucket_current(struct bucket *bucket)
{
    struct bucket_record record;
    struct catalog_txn txn;

    if (periodic_is_closing(&bucket->job)) {
        return NULL;
    }
    if (bucket->index != catalog_applied_index(bucket->home->catalog)) {
        catalog_read(bucket->home->catalog, &txn);
        bucket->index = catalog_txn_index(&txn);
        if (catalog_bucket(&txn, &record)) {
            follow(bucket, &record);
        } else if (bucket->exists) {
            follow(bucket, NULL);
        }
        catalog_read_end(&txn);
    }
    return bucket->exists ? &bucket->kept.record : NULL;
}

struct s3 *bucket_s3(struct bucket *bucket)
{
    return bucket_current(bucket) != NULL ? bucket->s3 : NULL;
}

struct s3_counts *bucket_counts(struct bucket *bucket)
{
    return &bucket->counts;
}

/* --- up or down ------------------------------------------------------------------------------- */

static enum error check_up(struct bucket *bucket, const struct reason *failure, struct reason *why)
{
    if (bucket_current(bucket) == NULL) {
        return fail(why, ERROR_UNAVAILABLE, "%s",
                    periodic_is_closing(&bucket->job) ? "the node is stopping"
                                                      : "the cluster has no bucket");
    }
    return bucket->failures < FAILURES_DOWN
               ? OK
               : fail(why, ERROR_UNAVAILABLE, "the bucket is down: %s", failure->text);
}

enum error bucket_check_up(struct bucket *bucket, struct reason *why)
{
    return check_up(bucket, &bucket->why_failed, why);
}

enum error bucket_check_up_public(struct bucket *bucket, struct reason *why)
{
    return check_up(bucket, &bucket->why_failed_public, why);
}

struct reason bucket_public_reason(const struct s3_request *request, const struct reason *why)
{
    struct reason shown = *why;

    PRE(request->message_at < sizeof shown.text);
    if (request->message_at > 0) {
        shown.text[request->message_at] = '\0';
    }
    return shown;
}

void bucket_note_answer(struct bucket *bucket)
{
    if (bucket->failures >= FAILURES_DOWN) {
        LOG_INFO("the bucket is responding again");
    }
    bucket->failures = 0;
}

void bucket_note_failure(struct bucket *bucket, const struct s3_request *request,
                         const struct reason *why)
{
    bucket->why_failed = *why;
    bucket->why_failed_public = bucket_public_reason(request, why);
    if (bucket->failures >= FAILURES_DOWN) {
        return;
    }
    bucket->failures = request->is_silent ? FAILURES_DOWN : bucket->failures + 1;
    if (bucket->failures == FAILURES_DOWN) {
        LOG_WARN("the bucket is down: %s", why->text);
        owner_soon(bucket, bucket_time_ms(TICK_MS));
        if (request->is_silent) {
            s3_stop_waiting(bucket->s3);
        }
    }
}

/* A cold pull asks one node after the other. If each began to wait only then, their times would add
 * up; so a node probes as soon as any of them has trouble. */
static void heed_alarms(struct bucket *bucket)
{
    struct consensus_status log;
    unsigned alarms = s3_is_kept_waiting(bucket->s3);

    control_status(bucket->home->control, &log);
    for (size_t i = 0; i < log.n_members; i++) {
        uint64_t signs = log.members[i].member.id != log.id ? log.members[i].signs : 0;

        alarms += (signs & BUCKET_SIGN_SLOW) != 0;
        alarms += (signs & BUCKET_SIGN_DOWN) != 0;
    }
    if (alarms > bucket->alarms) {
        owner_soon(bucket, 0);
    }
    bucket->alarms = alarms;
}

bool bucket_is_on_duty(struct bucket *bucket, const struct periodic *job, uint64_t signs)
{
    const struct member_status *leader;
    struct consensus_status log;

    if (periodic_leads(job)) {
        return true;
    }
    control_status(bucket->home->control, &log);
    leader = consensus_find_member(&log, log.leader);
    if (!log.has_quorum || self_is_stopping(bucket->home->self) || leader == NULL ||
        (leader->signs & signs) == 0 || peers_is_far(bucket->home->peers, log.leader)) {
        return false;
    }
    for (size_t i = 0; i < log.n_members; i++) {
        const struct member_status *other = &log.members[i];

        if (other->member.id < log.id && other->connected &&
            (other->signs & (signs | BUCKET_SIGN_EXISTS)) == BUCKET_SIGN_EXISTS &&
            !peers_is_far(bucket->home->peers, other->member.id)) {
            return false;
        }
    }
    return true;
}

void setback_note(struct bucket *bucket, struct setback *setback, const char *what,
                  const struct reason *why)
{
    uint64_t most_ms = bucket_time_ms(SETBACK_MAX_MS);

    setback->why = *why;
    if (!setback_is_over(bucket, setback)) {
        return; /* Requests that ran side by side count once. */
    }
    LOG_WARN("%s the bucket failed, and will be retried: %s", what, why->text);
    setback->wait_ms = setback->wait_ms == 0 ? bucket_time_ms(SETBACK_MIN_MS)
                                             : setback->wait_ms * 2;
    setback->wait_ms = setback->wait_ms < most_ms ? setback->wait_ms : most_ms;
    setback->until_ms = uv_now(&bucket->home->loop) + setback->wait_ms -
                        random_u64() % (setback->wait_ms / 2);
    owner_soon(bucket, 0);
}

bool setback_is_over(const struct bucket *bucket, const struct setback *setback)
{
    return uv_now(&bucket->home->loop) >= setback->until_ms;
}

/* --- whose it is ------------------------------------------------------------------------------ */

static enum error check_owned(struct bucket *bucket, struct reason *why)
{
    const struct bucket_record *record = bucket_current(bucket);

    if (record == NULL) {
        return bucket_check_up(bucket, why);
    }
    if (bytes_equal_string(record->owner, BUCKET_NO_OWNER)) {
        return fail(why, ERROR_FOREIGN,
                    "a takeover has not finished: if it is no longer running, run `caisson bucket "
                    "take-over` again");
    }
    if (!bytes_equal_string(record->owner, bucket->home->self->cluster)) {
        return fail(why, ERROR_FOREIGN,
                    "the bucket belongs to cluster " BYTES_FMT
                    ", from which this cluster was restored or recovered: if that cluster no "
                    "longer exists, run `caisson bucket take-over`",
                    BYTES_ARG(record->owner));
    }
    return bucket->watch.owner == BUCKET_OWNER_SELF
               ? OK
               : fail(why, ERROR_FOREIGN, "%s", bucket->watch.why.text);
}

bool bucket_may_evict(struct bucket *bucket, struct reason *why)
{
    return check_owned(bucket, why) == OK;
}

static enum error check_writable(struct bucket *bucket, struct reason *why)
{
    enum error error = bucket_check_up(bucket, why);

    if (error == OK) {
        error = check_owned(bucket, why);
    }
    if (error == OK && bucket->kept.record.is_read_only) {
        return fail(why, ERROR_DENIED, "the bucket is set to read-only");
    }
    if (error == OK &&
        uv_now(&bucket->home->loop) - bucket->watch.known_ms > bucket_time_ms(OWNER_TRUST_MS)) {
        return fail(why, ERROR_UNAVAILABLE, OWNER_FILE " could not be read recently");
    }
    return error;
}

bool bucket_may_write(struct bucket *bucket, struct reason *why)
{
    return check_writable(bucket, why) == OK;
}

/* --- status ----------------------------------------------------------------------------------- */

uint64_t bucket_signs(const struct bucket_status *status)
{
    int signs = BUCKET_SIGN_EXISTS | (status->is_up ? 0 : BUCKET_SIGN_DOWN) |
                (status->is_slow ? BUCKET_SIGN_SLOW : 0) |
                (status->owner == BUCKET_OWNER_OTHER ? BUCKET_SIGN_FOREIGN : 0) |
                (status->owner == BUCKET_OWNER_MISSING ? BUCKET_SIGN_UNOWNED : 0) |
                (status->write_failure.text[0] != '\0' ? BUCKET_SIGN_NO_WRITE : 0) |
                (status->delete_failure.text[0] != '\0' ? BUCKET_SIGN_NO_DELETE : 0) |
                (status->renewal_failure.text[0] != '\0' ? BUCKET_SIGN_NO_RENEWAL : 0);

    return status->exists ? (uint64_t)signs : 0;
}

static void publish(struct bucket *bucket)
{
    struct bucket_status status = {.exists = bucket->exists,
                                   .owner = bucket->watch.owner,
                                   .write_failure = bucket->writes.why,
                                   .delete_failure = bucket->deletes.why};

    status.is_up = bucket_check_up(bucket, &status.why_down) == OK;
    status.may_write = bucket_may_write(bucket, &status.why_no_writes);
    if (bucket->s3 != NULL) {
        status.is_slow = s3_is_kept_waiting(bucket->s3);
        status.renewal_failure = *s3_renewal_failure(bucket->s3);
    }
    control_signs(bucket->home->control, bucket_signs(&status));
    uv_mutex_lock(&bucket->lock);
    bucket->status = status;
    uv_mutex_unlock(&bucket->lock);
}

void bucket_status(struct bucket *bucket, struct bucket_status *out)
{
    uv_mutex_lock(&bucket->lock);
    *out = bucket->status;
    uv_mutex_unlock(&bucket->lock);
}

/* --- life ------------------------------------------------------------------------------------- */

static void tick(struct periodic *job)
{
    struct bucket *bucket = container_of(job, struct bucket, job);

    periodic_after(job, bucket_time_ms(TICK_MS));
    owner_tick(bucket);
    if (bucket->exists) {
        heed_alarms(bucket);
        writer_tick(bucket->writer);
        remover_tick(bucket->remover);
        retrier_tick(bucket->retrier);
        cache_evictor_wake(bucket->evictor);
    }
    verifier_tick(bucket->verifier);
    if (bucket->exists || bucket->status.exists) {
        publish(bucket);
    }
}

struct bucket *bucket_open(struct worker *home)
{
    struct bucket *bucket = memory_zero(sizeof *bucket);

    PRE(home->number == 0);
    bucket->home = home;
    CHECK(uv_mutex_init(&bucket->lock) == 0);
    periodic_open(&bucket->job, JOB_BUCKET_CHECKS, home, tick, NULL);
    periodic_after(&bucket->job, 0);
    bucket->verifier = verifier_open(bucket);
    owner_open(bucket);
    bucket->writer = writer_open(bucket);
    bucket->retrier = retrier_open(bucket);
    bucket->remover = remover_open(bucket);
    bucket->evictor = cache_evictor_open(home);
    bucket->samples = samples_open(bucket);
    bucket_set_rate(bucket, home->self->config->bucket_rate);
    return bucket;
}

void bucket_set_rate(struct bucket *bucket, uint64_t bytes_per_second)
{
    if (!periodic_is_closing(&bucket->job)) {
        writer_set_rate(bucket->writer, bytes_per_second);
    }
}

void bucket_fail_all(struct bucket *bucket)
{
    if (bucket->s3 != NULL && !periodic_is_closing(&bucket->job)) {
        s3_fail_all(bucket->s3);
    }
}

/* The client closes after the last job. */
static void job_closed_cb(void *data)
{
    struct bucket *bucket = data;

    if (--bucket->n_closing > 0) {
        return;
    }
    if (bucket->s3 != NULL) {
        s3_close(bucket->s3, bucket->closed_cb, bucket->closed_data);
    } else {
        bucket->closed_cb(bucket->closed_data);
    }
}

/* The data for one more call of job_closed_cb(). */
static void *one_more(struct bucket *bucket)
{
    bucket->n_closing++;
    return bucket;
}

void bucket_close(struct bucket *bucket, void (*closed_cb)(void *data), void *data)
{
    bucket->closed_cb = closed_cb;
    bucket->closed_data = data;
    periodic_close(&bucket->job, job_closed_cb, one_more(bucket));
    writer_close(bucket->writer, job_closed_cb, one_more(bucket));
    verifier_close(bucket->verifier, job_closed_cb, one_more(bucket));
    retrier_close(bucket->retrier, job_closed_cb, one_more(bucket));
    remover_close(bucket->remover, job_closed_cb, one_more(bucket));
    cache_evictor_close(bucket->evictor, job_closed_cb, one_more(bucket));
    samples_close(bucket->samples);
    owner_close(bucket);
}

void bucket_release(struct bucket *bucket)
{
    verifier_release(bucket->verifier);
    buffer_release(&bucket->watch.file);
    uv_mutex_destroy(&bucket->lock);
    free(bucket);
}
