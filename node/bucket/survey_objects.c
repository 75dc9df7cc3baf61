/* A survey's check of each object that the catalog has, or has lost. */

#include "base/digest.h"
#include "base/log.h"
#include "node/bucket/put.h"
#include "node/bucket/survey_state.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/holders.h"

#include <stdio.h>

#define RECORDS_MAX 2000 /* In one turn of the loop. */

#define SUMS_KEY_MAX (OBJECT_KEY_MAX + sizeof OBJECT_SUMS_SUFFIX)

/* Without its sums an object is still whole, and must not count as lost: ranges only take longer.
 */
static void sums_done_cb(struct s3_request *request, enum error error, const struct reason *why)
{
    struct survey *survey = SURVEY_OF(request, request);
    char key[SUMS_KEY_MAX];

    if (error != OK && request->result != S3_NO_KEY && request->result != S3_WRONG_RANGE &&
        request->result != S3_REFUSED) {
        survey_give_up(survey, "read the sums of an object", why->text);
        return;
    }
    if (error != OK && survey_state_of(survey, &survey->name) == OBJECT_STORED) {
        snprintf(key, sizeof key, "%s" OBJECT_SUMS_SUFFIX, survey->key);
        survey_note(survey, SURVEY_NO_SUMS, key, 0);
    }
    periodic_after(&survey->job, 0);
}

static void probe_sums(struct survey *survey)
{
    static const struct s3_events events = {.done = sums_done_cb};
    char key[SUMS_KEY_MAX];

    snprintf(key, sizeof key, "%s" OBJECT_SUMS_SUFFIX, survey->key);
    s3_send(survey->s3, &survey->request,
            &(struct s3_ask){.operation = S3_GET, .key = key, .size = 1, .tries = SURVEY_TRIES},
            &events);
}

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

    if (!periodic_end(&survey->job)) {
        return;
    }
    if (error != OK || result->error != OK) {
        survey_give_up(survey, "record what was found",
                       error != OK ? error_text(error) : result->why.text);
    } else {
        periodic_after(&survey->job, 0);
    }
}

/* The bucket differs from the record. */
static void correct(struct survey *survey, enum survey_class class)
{
    enum object_state state = survey_state_of(survey, &survey->name);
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
    LOG_WARN("the object %s is %s", survey->key,
             class == SURVEY_FOUND     ? "in the bucket again"
             : class == SURVEY_MISSING ? "missing in the bucket"
                                       : "damaged in the bucket");
    survey_note(survey, class, survey->key, survey->size);
    command_id_make(&id);
    buffer_init(&survey->propose.bytes, COMMAND_SIZE_MAX);
    (survey->is_lost ? command_bucket_found : command_bucket_lost)(
        &survey->propose.bytes, &id, survey->home->self->id, &survey->name, 1);
    periodic_begin(&survey->job);
    control_propose(survey->home, &survey->propose, proposed_cb);
}

static void correct_missing(struct survey *survey)
{
    correct(survey, SURVEY_MISSING);
}

static void take_failure(struct survey *survey, const struct reason *why)
{
    enum s3_result result = survey->request.result;

    if (result == S3_REFUSED) {
        go_on(survey, SURVEY_UNREADABLE);
    } else if (result != S3_NO_KEY) {
        survey_give_up(survey, "read an object", why->text);
    } else if (survey->is_lost) {
        go_on(survey, SURVEY_MISSING);
    } else if (survey->options.only_reports) {
        correct_missing(survey);
    } else {
        survey_read_owner(survey, correct_missing);
    }
}

static void read_whole(struct survey *survey);

static void take_wrong_content(struct survey *survey)
{
    if (survey->is_lost) {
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
        take_failure(survey, why);
    } else if (!digest_equal(&digest, &survey->name.digest)) {
        take_wrong_content(survey);
    } else if (survey->is_lost) {
        correct(survey, SURVEY_FOUND);
    } else {
        go_on(survey, SURVEY_GOOD);
    }
}

static void read_whole(struct survey *survey)
{
    static const struct s3_events events = {.piece = whole_piece_cb, .done = whole_done_cb};

    if (survey->is_hashing) {
        hasher_release(&survey->hasher);
    }
    hasher_init(&survey->hasher, (enum digest_algorithm)survey->name.digest.algorithm);
    survey->is_hashing = true;
    survey->n_read = 0;
    s3_send(survey->s3, &survey->request,
            &(struct s3_ask){.operation = S3_GET, .key = survey->key, .tries = SURVEY_TRIES},
            &events);
}

static void probe_done_cb(struct s3_request *request, enum error error, const struct reason *why)
{
    struct survey *survey = SURVEY_OF(request, request);

    if (error == OK && request->size == survey->size) {
        go_on(survey, SURVEY_GOOD);
    } else if (error == OK || request->result == S3_WRONG_RANGE) {
        read_whole(survey);
    } else {
        take_failure(survey, why);
    }
}

/* A GET of one byte, since the 404 of a HEAD proves nothing. */
static void probe(struct survey *survey)
{
    static const struct s3_events events = {.done = probe_done_cb};

    s3_send(
        survey->s3, &survey->request,
        &(struct s3_ask){.operation = S3_GET, .key = survey->key, .size = 1, .tries = SURVEY_TRIES},
        &events);
}

/* Does the object of survey->name need a request? */
static bool takes_up(struct survey *survey, struct catalog_txn *txn, const struct blob_record *blob)
{
    if (blob->object == 0 || (!blob->has_object && survey->options.is_of_copy)) {
        return false;
    }
    survey->doubts_sums = blob->size > PUT_PART_SIZE && blob->object != OBJECT_ADOPTED &&
                          !survey_has_listed(survey, true, 0);
    if (blob->has_object && !survey->options.reads_content && !survey->doubts_sums &&
        survey_has_listed(survey, false, blob->size)) {
        survey_note(survey, SURVEY_GOOD, "", blob->size);
        return false;
    }
    object_key(&survey->place.record, &survey->name, survey->key);
    survey->size = blob->size;
    survey->is_lost = !blob->has_object;
    survey->counts_if_lost = blob->store != STORE_DISK || catalog_blob_is_lost(txn, blob);
    survey->was_wrong = false;
    return true;
}

void survey_check_objects(struct periodic *job)
{
    struct survey *survey = SURVEY_OF(job, job);
    struct blob_record blob;
    struct catalog_txn txn;
    struct digest digest;
    bool asks = false;
    size_t n = 0;

    catalog_read(survey->home->catalog, &txn);
    BLOB_FOR_EACH (digest, blob, &txn, &survey->name.digest) {
        survey->name = (struct object_name){digest, blob.object};
        asks = takes_up(survey, &txn, &blob);
        if (asks || ++n == RECORDS_MAX) {
            break;
        }
    }
    catalog_read_end(&txn);
    if (asks && (survey->is_lost || survey->options.reads_content)) {
        read_whole(survey);
    } else if (asks) {
        probe(survey);
    } else if (n == RECORDS_MAX) {
        periodic_after(job, 1);
    } else {
        survey_list_uploads(survey);
    }
}
