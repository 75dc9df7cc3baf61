/* A survey's check of each object that the catalog has, or has lost. */

#include "base/digest.h"
#include "base/log.h"
#include "node/bucket/bucket.h"
#include "node/bucket/loss.h"
#include "node/bucket/put.h"
#include "node/bucket/reads.h"
#include "node/bucket/survey_state.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/holders.h"

#include <stdio.h>

constexpr int RECORDS_MAX = 2000; /* In one turn of the loop. */
constexpr unsigned RECOVERIES_MAX = 2;

constexpr size_t SUMS_KEY_MAX = OBJECT_KEY_MAX + sizeof OBJECT_SUMS_SUFFIX;

/* size 0: to the end. Long waits are left to weigh_failure(): MinIO asks for one after each read of
 * a damaged object. */
static void get(struct survey *survey, const char *key, uint64_t offset, uint64_t size,
                const struct s3_events *events)
{
    s3_send(survey->s3, &survey->request,
            &(struct s3_ask){.operation = S3_GET,
                             .key = key,
                             .offset = offset,
                             .size = size,
                             .tries = survey->is_unreadable && size > 0 ? 1 : SURVEY_TRIES,
                             .is_urgent = true},
            events);
}

/* --- sums ------------------------------------------------------------------------------------- */

/* Without its sums an object is still whole, and must not count as lost: ranges only take longer.
 */
static void note_no_sums(struct survey *survey)
{
    char key[SUMS_KEY_MAX];

    if (survey_state_of(survey, &survey->name) == OBJECT_STORED) {
        snprintf(key, sizeof key, "%s" OBJECT_SUMS_SUFFIX, survey->key);
        survey_note(survey, SURVEY_NO_SUMS, key, 0);
    }
    periodic_after(&survey->job, 0);
}

static void sums_done_cb(struct s3_request *request, enum error error, const struct reason *)
{
    struct survey *survey = SURVEY_OF(request, request);

    if (error == OK) {
        periodic_after(&survey->job, 0);
    } else if (request->result == S3_UNAVAILABLE) {
        survey_read_owner(survey, note_no_sums);
    } else {
        note_no_sums(survey);
    }
}

static void probe_sums(struct survey *survey)
{
    static const struct s3_events events = {.done = sums_done_cb};
    char key[SUMS_KEY_MAX];

    snprintf(key, sizeof key, "%s" OBJECT_SUMS_SUFFIX, survey->key);
    get(survey, key, 0, 1, &events);
}

/* --- results --------------------------------------------------------------------------------- */

static void go_on(struct survey *survey, enum survey_class class)
{
    if (class == SURVEY_FOUND || !survey->is_lost || survey->counts_if_lost) {
        survey_note(survey, class, survey->key, survey->size);
    }
    if (class == SURVEY_GOOD && survey->doubts_sums) {
        probe_sums(survey);
    } else {
        periodic_after(&survey->job, 0);
    }
}

static void proposed_cb(struct control_propose *request, enum error error,
                        const struct command_result *result)
{
    struct survey *survey = SURVEY_OF(request, propose);

    if (survey_has_recorded(survey, error, result)) {
        periodic_after(&survey->job, 0);
    }
}

/* The bucket differs from the record. */
static void correct(struct survey *survey, enum survey_class class)
{
    enum object_state state = survey_state_of(survey, &survey->name);
    struct buffer *command = &survey->propose.bytes;
    struct command_id id;

    if (state != OBJECT_LOST && state != OBJECT_STORED) {
        periodic_after(&survey->job, 0); /* It was collected or replaced meanwhile. */
        return;
    }
    /* A pull or another survey may have told the log first. */
    if (survey->options.only_reports || (state == OBJECT_LOST) != survey->is_lost) {
        go_on(survey, class);
        return;
    }
    if (!survey_is_in_place(survey)) {
        return;
    }
    LOG_WARN("the object %s is %s%s", survey->key,
             class == SURVEY_FOUND     ? "in the bucket again"
             : class == SURVEY_MISSING ? "missing in the bucket"
             : class == SURVEY_DAMAGED ? "damaged in the bucket"
                                       : "unreadable: ",
             class == SURVEY_UNREADABLE ? survey->streak.last.text : "");
    survey_note(survey, class, survey->key, survey->size);
    buffer_init(command, COMMAND_SIZE_MAX);
    if (class == SURVEY_UNREADABLE) {
        fault_command(survey->home, &survey->name, &survey->streak.last, command);
    } else {
        command_id_make(&id);
        (class == SURVEY_FOUND ? command_bucket_found : command_bucket_lost)(
            command, &id, survey->home->self->id, &survey->name, 1);
    }
    periodic_begin(&survey->job);
    control_propose(survey->home, &survey->propose, proposed_cb);
}

static void correct_missing(struct survey *survey)
{
    correct(survey, SURVEY_MISSING);
}

/* --- failures --------------------------------------------------------------------------------- */

/* Would the catalog learn nothing from the fault of this lost object? */
static bool is_old_news(const struct survey *survey)
{
    const struct object_fault *fault = &survey->streak.last;

    if (survey->streak.is_throttled) {
        return true;
    }
    if (!survey->is_unreadable) {
        return !survey->counts_if_lost;
    }
    return fault->cause == survey->recorded.cause && fault->offset == survey->recorded.offset;
}

/* owner.json could be read after the failure. A survey waits at most FAULT_FAILING_MS for one
 * object, and only once for a row of refused ones, which may be all of the bucket. */
static void weigh_failure(struct survey *survey)
{
    const struct fault_streak *streak = &survey->streak;
    bool is_refused = streak->last.cause == FAULT_REFUSED;

    if (survey->is_lost && is_old_news(survey)) {
        go_on(survey, SURVEY_UNREADABLE);
    } else if (survey->is_lost || (is_refused && survey->is_refusing) ||
               (fault_streak_has_lasted(streak, UINT64_MAX) && !survey->is_doubtful)) {
        survey->is_refusing = is_refused && !survey->is_lost;
        correct(survey, SURVEY_UNREADABLE);
    } else if (fault_streak_has_lasted(streak, bucket_time_ms(FAULT_FAILING_MS))) {
        /* It is reported, but it may be throttled, or fail only on the way to this node. */
        if (!survey->options.only_reports) {
            loss_watch(reads_of(survey->home), &survey->name, streak);
        }
        go_on(survey, SURVEY_UNREADABLE);
    } else {
        survey->repeats = true;
        periodic_after(&survey->job, fault_streak_pause_ms(streak));
    }
}

/* offset: of the first byte that was not read. */
static void take_failure(struct survey *survey, uint64_t offset, const struct reason *why)
{
    const struct s3_request *request = &survey->request;

    if (request->result == S3_NO_KEY) {
        if (survey->is_lost && !survey->is_unreadable) {
            go_on(survey, SURVEY_MISSING);
        } else if (survey->options.only_reports) {
            correct_missing(survey);
        } else {
            survey_read_owner(survey, correct_missing);
        }
    } else if (!fault_streak_add(&survey->streak, request, why, offset,
                                 uv_now(&survey->home->loop))) {
        survey_give_up(survey, "read an object", why->text);
    } else if (survey->options.retries > 0 && is_old_news(survey)) {
        go_on(survey, SURVEY_UNREADABLE);
    } else {
        survey->is_doubtful = request->status < 400;
        survey_read_owner(survey, weigh_failure);
    }
}

/* --- reading ---------------------------------------------------------------------------------- */

static void read_whole(struct survey *survey);

static void take_wrong_content(struct survey *survey)
{
    survey->result->wasted_bytes += survey->n_read;
    if (survey->is_lost && !survey->is_unreadable) {
        go_on(survey, SURVEY_DAMAGED);
    } else if (survey->was_wrong) {
        correct(survey, SURVEY_DAMAGED);
    } else {
        survey->was_wrong = true; /* Perhaps only on the way. */
        read_whole(survey);
    }
}

static void whole_piece_cb(struct s3_request *request, struct bytes piece)
{
    struct survey *survey = SURVEY_OF(request, request);

    survey->n_read += piece.size;
    hasher_update(&survey->hasher, piece);
    if (survey->n_read > survey->size) {
        s3_cancel(request);
        take_wrong_content(survey);
    }
}

static void whole_done_cb(struct s3_request *request, enum error error, const struct reason *why)
{
    struct survey *survey = SURVEY_OF(request, request);
    struct digest digest;

    hasher_peek(&survey->hasher, &digest);
    if (error != OK) {
        survey->result->wasted_bytes += survey->n_read;
        take_failure(survey, survey->n_read < survey->size ? survey->n_read : 0, why);
    } else if (!digest_equal(&digest, &survey->name.digest)) {
        take_wrong_content(survey);
    } else if (survey->is_lost) {
        correct(survey, SURVEY_FOUND);
    } else {
        survey->is_refusing = false;
        go_on(survey, SURVEY_GOOD);
    }
}

static void read_whole(struct survey *survey)
{
    static const struct s3_events events = {.piece = whole_piece_cb, .done = whole_done_cb};

    hasher_init(&survey->hasher, survey->name.digest.algorithm);
    survey->n_read = 0;
    get(survey, survey->key, 0, 0, &events);
}

static void probe_done_cb(struct s3_request *request, enum error error, const struct reason *why)
{
    struct survey *survey = SURVEY_OF(request, request);
    bool is_enough = !survey->is_lost && !survey->options.reads_content && !survey->was_wrong;

    if (error != OK && request->result != S3_WRONG_RANGE) {
        take_failure(survey, survey->streak.last.offset, why);
        return;
    }
    /* A server may give single bytes, but never the whole: that must come to an end, too. */
    if (survey->n_recoveries++ < RECOVERIES_MAX) {
        survey->streak = (struct fault_streak){};
    }
    survey->is_refusing = false;
    if (error == OK && request->size == survey->size && is_enough) {
        go_on(survey, SURVEY_GOOD);
    } else {
        read_whole(survey);
    }
}

/* A GET of one byte, since the 404 of a HEAD proves nothing. It asks for the byte at which the last
 * read has failed, if one has. */
static void probe(struct survey *survey)
{
    static const struct s3_events events = {.done = probe_done_cb};

    get(survey, survey->key, survey->streak.last.offset, 1, &events);
}

/* --- choosing --------------------------------------------------------------------------------- */

/* Does the object of survey->name need a request? */
static bool takes_up(struct survey *survey, struct catalog_txn *txn, const struct blob_record *blob)
{
    const struct survey_options *options = &survey->options;
    struct unreadable_object unreadable = {};

    if (blob->object == 0 || (blob->has_object && options->retries > 0)) {
        return false;
    }
    survey->is_lost = !blob->has_object;
    survey->is_unreadable = survey->is_lost && catalog_unreadable(txn, &survey->name, &unreadable);
    /* An unreadable object can still be restored, so a move must not leave it behind. */
    if (survey->is_lost && options->is_of_copy &&
        !(survey->is_unreadable && catalog_blob_is_lost(txn, blob))) {
        return false;
    }
    survey->doubts_sums = blob->size > PUT_PART_SIZE && blob->object != OBJECT_ADOPTED &&
                          !survey_has_listed(survey, true, 0);
    if (blob->has_object && !options->reads_content && !survey->doubts_sums &&
        survey_has_listed(survey, false, blob->size)) {
        survey_note(survey, SURVEY_GOOD, "", blob->size);
        return false;
    }
    object_key(&survey->place.record, &survey->name, survey->key);
    survey->size = blob->size;
    survey->counts_if_lost = blob->store != STORE_DISK || catalog_blob_is_lost(txn, blob);
    survey->was_wrong = false;
    survey->n_recoveries = 0;
    survey->recorded = unreadable.fault;
    survey->streak = (struct fault_streak){.last.offset = unreadable.fault.offset};
    return options->retries == 0 || survey->counts_if_lost;
}

/* Step to the next content that the survey is about. False: there is none. */
static bool step(struct survey *survey, struct catalog_txn *txn, struct blob_record *blob)
{
    struct digest *digest = &survey->name.digest;
    const struct digest after = *digest;
    struct unreadable_object object;
    struct blob_record next;
    struct digest found;

    if (survey->options.only.algorithm != 0) {
        *digest = survey->options.only;
        return after.algorithm == 0 && catalog_blob(txn, digest, blob) == OK;
    }
    if (survey->options.retries > 0) {
        OBJECT_UNREADABLE_FOR_EACH(object, txn, &after)
        {
            *digest = object.name.digest;
            if (catalog_blob(txn, digest, blob) == OK) {
                return true;
            }
        }
        return false;
    }
    BLOB_FOR_EACH (found, next, txn, &after) {
        *digest = found;
        *blob = next;
        return true;
    }
    return false;
}

static void check_next(struct survey *survey)
{
    bool asks = false, has_more = true;
    struct blob_record blob;
    struct catalog_txn txn;

    catalog_read(survey->home->catalog, &txn);
    for (size_t n = 0; !asks && has_more && n < RECORDS_MAX; n++) {
        has_more = step(survey, &txn, &blob);
        if (has_more) {
            survey->name.number = blob.object;
            asks = takes_up(survey, &txn, &blob);
        }
    }
    catalog_read_end(&txn);
    survey->result->resume = has_more ? survey->name.digest : (struct digest){};
    if (asks && !survey->is_unreadable && (survey->is_lost || survey->options.reads_content)) {
        read_whole(survey);
    } else if (asks) {
        probe(survey);
    } else if (has_more) {
        periodic_after(&survey->job, 1);
    } else if (survey->options.retries > 0) {
        survey_end(survey);
    } else {
        survey_check_rules(survey);
    }
}

void survey_check_objects(struct periodic *job)
{
    struct survey *survey = SURVEY_OF(job, job);
    const struct blobs_count *counts = survey->result->counts;
    uint64_t n_failed = counts[SURVEY_UNREADABLE].blobs + counts[SURVEY_MISSING].blobs +
                        counts[SURVEY_DAMAGED].blobs;

    if (survey->repeats) {
        survey->repeats = false;
        probe(survey);
    } else if (survey->options.retries > 0 && n_failed >= survey->options.retries) {
        survey_end(survey);
    } else {
        check_next(survey);
    }
}
