#include "node/bucket/survey.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/log.h"
#include "base/memory.h"
#include "node/bucket/bucket.h"
#include "node/bucket/owner.h"
#include "node/bucket/record_copy.h"
#include "node/core/control/control.h"
#include "node/core/periodic.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "node/s3/s3.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/holders.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TRIES        5
#define RECORDS_MAX  2000 /* In one turn of the loop. */
#define ADOPTED_ROOT "docker/registry/v2/"

/* A listed key that the catalog did not know. */
struct stray {
    struct object_name name;
    bool is_sums;
    uint64_t size;
};

/* One request, read or proposal is under way at a time. */
struct survey {
    struct worker *home;
    struct periodic job;
    struct bucket_copy place;
    char prefix[BUCKET_PREFIX_MAX + 2];                        /* Empty, or with its '/'. */
    char adopted[BUCKET_PREFIX_MAX + 1 + sizeof ADOPTED_ROOT]; /* The same for another registry. */
    struct survey_options options;
    struct survey_result *result;
    struct s3 *s3;
    struct s3_request request;
    struct control_read read;
    struct control_propose propose;
    /* Reading owner.json. */
    struct buffer owner_file;
    void (*after_owner)(struct survey *survey);
    /* Listing. */
    char *token; /* Of the next page; NULL: there is none. */
    uint64_t *marks;
    size_t n_marks;
    struct stray *strays; /* Of this page. */
    size_t n_strays;
    /* Checking. */
    struct object_name name;
    char key[OBJECT_KEY_MAX];
    uint64_t size, n_read;
    bool is_lost, counts_if_lost, was_wrong;
    struct hasher hasher;
    bool is_hashing;
    /* The end. */
    struct reason why;
    void (*cb)(void *data, const struct reason *why);
    void *data;
};

#define SURVEY_OF(pointer, member) container_of(pointer, struct survey, member)

/* --- the end ---------------------------------------------------------------------------------- */

static void client_closed_cb(void *data)
{
    struct survey *survey = data;

    survey->cb(survey->data, survey->why.text[0] != '\0' ? &survey->why : NULL);
    if (survey->is_hashing) {
        hasher_release(&survey->hasher);
    }
    buffer_release(&survey->owner_file);
    free(survey->token);
    free(survey->marks);
    free(survey->strays);
    free(survey);
}

static void job_closed_cb(void *data)
{
    struct survey *survey = data;

    s3_close(survey->s3, client_closed_cb, survey);
}

static void end(struct survey *survey)
{
    s3_cancel(&survey->request);
    periodic_close(&survey->job, job_closed_cb, survey);
}

static void give_up(struct survey *survey, const char *what, const char *why)
{
    snprintf(survey->why.text, sizeof survey->why.text, "cannot %s: %.400s", what, why);
    end(survey);
}

void survey_stop(struct survey *survey)
{
    if (!periodic_is_closing(&survey->job)) {
        give_up(survey, "go on", "the node stops");
    }
}

/* --- what both halves use --------------------------------------------------------------------- */

static void note(struct survey *survey, enum survey_class class, const char *key, uint64_t size)
{
    struct survey_result *result = survey->result;
    size_t at = result->n_findings;

    result->counts[class].blobs++;
    result->counts[class].bytes += size;
    if (class == SURVEY_GOOD || class == SURVEY_PENDING) {
        return;
    }
    if (class < SURVEY_PENDING) { /* In front of the other keys. */
        for (at = 0; at < result->n_findings && result->findings[at].class < SURVEY_PENDING;) {
            at++;
        }
    }
    if (at < SURVEY_FINDINGS_MAX) {
        result->n_findings += result->n_findings < SURVEY_FINDINGS_MAX;
        memmove(&result->findings[at + 1], &result->findings[at],
                (result->n_findings - at - 1) * sizeof result->findings[0]);
        result->findings[at].class = class;
        snprintf(result->findings[at].key, OBJECT_KEY_MAX, "%s", key);
    }
}

/* Stands for a name with a size. Numbers are random, so two marks are as good as never equal. */
static uint64_t mark_of(const struct object_name *name, uint64_t size)
{
    uint64_t start;

    memcpy(&start, name->digest.raw, sizeof start);
    return (start ^ name->number) + size;
}

static int compare_marks(const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

    return (x > y) - (x < y);
}

static enum object_state state_of(const struct survey *survey, const struct object_name *name)
{
    struct catalog_txn txn;
    enum object_state state;

    catalog_read(survey->home->catalog, &txn);
    state = catalog_object_state(&txn, name);
    catalog_read_end(&txn);
    return state;
}

/* False: the survey has ended, because what it sees is no longer about the cluster's bucket. */
static bool is_still_there(struct survey *survey)
{
    const struct bucket_record *current = bucket_current(survey->home->bucket);

    if (current == NULL || !bucket_is_same_place(current, &survey->place.record)) {
        give_up(survey, "go on", "the cluster no longer uses this bucket");
        return false;
    }
    return true;
}

static void owner_piece_cb(struct s3_request *request, struct bytes piece)
{
    buffer_append(&SURVEY_OF(request, request)->owner_file, piece);
}

static void owner_done_cb(struct s3_request *request, enum error error, const struct reason *why)
{
    struct survey *survey = SURVEY_OF(request, request);
    char cluster[OWNER_ID_SIZE];

    if (error != OK) {
        give_up(survey, "read " OWNER_FILE, why->text);
    } else if (owner_parse(buffer_view(&survey->owner_file), cluster) != OK) {
        give_up(survey, "read " OWNER_FILE, "it names no cluster");
    } else if (survey->options.prunes && strcmp(cluster, survey->home->self->cluster) != 0) {
        give_up(survey, "delete", OWNER_FILE " names another cluster");
    } else {
        survey->after_owner(survey);
    }
}

/* An empty or wrong bucket lacks every object, and this file too. */
static void read_owner(struct survey *survey, void (*then)(struct survey *survey))
{
    static const struct s3_events events = {.piece = owner_piece_cb, .done = owner_done_cb};
    char key[OBJECT_KEY_MAX];

    snprintf(key, sizeof key, "%s" OWNER_FILE, survey->prefix);
    survey->after_owner = then;
    buffer_clear(&survey->owner_file);
    s3_send(survey->s3, &survey->request,
            &(struct s3_ask){.operation = S3_GET, .key = key, .tries = TRIES}, &events);
}

/* --- checking the objects of the catalog ------------------------------------------------------ */

static void go_on(struct survey *survey, enum survey_class class)
{
    if (class == SURVEY_FOUND || !survey->is_lost || survey->counts_if_lost) {
        note(survey, class, survey->key, survey->size);
    }
    periodic_after(&survey->job, 0);
}

static void proposed_cb(struct control_propose *request, enum error error,
                        const struct command_result *result)
{
    struct survey *survey = SURVEY_OF(request, propose);

    if (!periodic_end(&survey->job)) {
        return;
    }
    if (error != OK || result->error != OK) {
        give_up(survey, "record what was found",
                error != OK ? error_text(error) : result->why.text);
    } else {
        periodic_after(&survey->job, 0);
    }
}

/* The bucket differs from the record. */
static void correct(struct survey *survey, enum survey_class class)
{
    struct command_id id;

    if (state_of(survey, &survey->name) != (survey->is_lost ? OBJECT_LOST : OBJECT_STORED)) {
        periodic_after(&survey->job, 0); /* It was collected or replaced meanwhile. */
        return;
    }
    if (survey->options.only_reports) {
        go_on(survey, class);
        return;
    }
    if (!is_still_there(survey)) {
        return;
    }
    LOG_WARN("the object %s is %s", survey->key,
             class == SURVEY_FOUND     ? "in the bucket again"
             : class == SURVEY_MISSING ? "missing in the bucket"
                                       : "damaged in the bucket");
    note(survey, class, survey->key, survey->size);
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
        give_up(survey, "read an object", why->text);
    } else if (survey->is_lost) {
        go_on(survey, SURVEY_MISSING);
    } else if (survey->options.only_reports) {
        correct_missing(survey);
    } else {
        read_owner(survey, correct_missing);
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
            &(struct s3_ask){.operation = S3_GET, .key = survey->key, .tries = TRIES}, &events);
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

    s3_send(survey->s3, &survey->request,
            &(struct s3_ask){.operation = S3_GET, .key = survey->key, .size = 1, .tries = TRIES},
            &events);
}

/* Does the object of survey->name need a request? */
static bool takes_up(struct survey *survey, struct catalog_txn *txn, const struct blob_record *blob)
{
    uint64_t mark = mark_of(&survey->name, blob->size);

    if (blob->object == 0 || (!blob->has_object && survey->options.is_of_copy)) {
        return false;
    }
    if (blob->has_object && !survey->options.reads_content && survey->n_marks > 0 &&
        bsearch(&mark, survey->marks, survey->n_marks, sizeof mark, compare_marks) != NULL) {
        note(survey, SURVEY_GOOD, "", blob->size);
        return false;
    }
    object_key(&survey->place.record, &survey->name, survey->key);
    survey->size = blob->size;
    survey->is_lost = !blob->has_object;
    survey->counts_if_lost = blob->store != STORE_DISK || catalog_blob_is_lost(txn, blob);
    survey->was_wrong = false;
    return true;
}

static void check_more(struct periodic *job)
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
        end(survey);
    }
}

/* --- listing ---------------------------------------------------------------------------------- */

static void list_page(struct survey *survey);
static void settle_strays(struct survey *survey);

static void deleted_cb(struct s3_request *request, enum error error, const struct reason *why)
{
    struct survey *survey = SURVEY_OF(request, request);

    if (error != OK) {
        give_up(survey, "delete", why->text);
        return;
    }
    LOG_INFO("deleted the unknown object %s", survey->key);
    note(survey, SURVEY_DELETED, survey->key, survey->size);
    settle_strays(survey);
}

static void delete_stray(struct survey *survey)
{
    static const struct s3_events events = {.done = deleted_cb};
    struct reason why;

    if (!is_still_there(survey)) {
        return;
    }
    if (!bucket_may_write(survey->home->bucket, &why)) {
        give_up(survey, "delete", why.text);
        return;
    }
    s3_send(survey->s3, &survey->request,
            &(struct s3_ask){.operation = S3_DELETE, .key = survey->key, .tries = TRIES}, &events);
}

/* A name is begun before its first byte is sent. So one that was listed, and that a catalog which
 * has caught up since then does not know, will never be in a record. */
static void settle_strays(struct survey *survey)
{
    while (survey->n_strays > 0) {
        const struct stray *stray = &survey->strays[--survey->n_strays];
        bool is_unknown = state_of(survey, &stray->name) == OBJECT_UNKNOWN;
        size_t used;

        object_key(&survey->place.record, &stray->name, survey->key);
        used = strlen(survey->key);
        snprintf(survey->key + used, sizeof survey->key - used, "%s",
                 stray->is_sums ? OBJECT_SUMS_SUFFIX : "");
        survey->size = stray->size;
        if (is_unknown && survey->options.prunes) {
            delete_stray(survey);
            return;
        }
        note(survey, is_unknown ? SURVEY_UNKNOWN : SURVEY_PENDING, survey->key, stray->size);
    }
    if (survey->token != NULL) {
        list_page(survey);
        return;
    }
    qsort(survey->marks, survey->n_marks, sizeof *survey->marks, compare_marks);
    periodic_after(&survey->job, 0);
}

static void caught_up_cb(struct control_read *request, enum error error)
{
    struct survey *survey = SURVEY_OF(request, read);

    if (!periodic_end(&survey->job)) {
        return;
    }
    if (error != OK) {
        give_up(survey, "read the catalog", error_text(error));
    } else if (survey->options.prunes) {
        read_owner(survey, settle_strays);
    } else {
        settle_strays(survey);
    }
}

static void sort_entry(struct survey *survey, struct catalog_txn *txn, const struct s3_entry *entry)
{
    struct bytes key = bytes_of_string(entry->key);
    struct stray found = {.size = entry->size};
    enum object_state state;

    if (!object_key_parse(&survey->place.record, key, &found.name, &found.is_sums) ||
        found.name.number <= OBJECT_ADOPTED) {
        if (!bytes_equal_string(bytes_slice(key, strlen(survey->prefix), SIZE_MAX), OWNER_FILE) &&
            !bytes_starts_with(key, bytes_of_string(survey->adopted))) {
            note(survey, SURVEY_FOREIGN, entry->key, entry->size);
        }
        return;
    }
    state = catalog_object_state(txn, &found.name);
    if (state == OBJECT_UNKNOWN) {
        survey->strays[survey->n_strays++] = found;
    } else if (state == OBJECT_BEGUN || state == OBJECT_DEAD) {
        note(survey, SURVEY_PENDING, entry->key, entry->size);
    } else if (!found.is_sums) {
        survey->marks[survey->n_marks++] = mark_of(&found.name, entry->size);
    }
}

static void listed_cb(struct s3_request *request, enum error error, const struct reason *why)
{
    struct survey *survey = SURVEY_OF(request, request);
    size_t n = request->n_entries + 1;
    struct catalog_txn txn;

    if (error != OK) {
        give_up(survey, "list the bucket", why->text);
        return;
    }
    if (request->has_more && survey->token != NULL && strcmp(survey->token, request->token) == 0) {
        give_up(survey, "list the bucket", "it returns the same page again");
        return;
    }
    free(survey->token);
    survey->token = request->has_more ? bytes_to_string(bytes_of_string(request->token)) : NULL;
    survey->marks = memory_resize(survey->marks, (survey->n_marks + n) * sizeof *survey->marks);
    survey->strays = memory_resize(survey->strays, n * sizeof *survey->strays);
    catalog_read(survey->home->catalog, &txn);
    for (size_t i = 0; i < request->n_entries; i++) {
        sort_entry(survey, &txn, &request->entries[i]);
    }
    catalog_read_end(&txn);
    if (survey->n_strays > 0) {
        periodic_begin(&survey->job);
        control_read(survey->home, &survey->read, caught_up_cb);
    } else {
        settle_strays(survey);
    }
}

static void list_page(struct survey *survey)
{
    static const struct s3_events events = {.done = listed_cb};
    const struct s3_ask ask = {
        .operation = S3_LIST, .key = survey->prefix, .token = survey->token, .tries = TRIES};

    s3_send(survey->s3, &survey->request, &ask, &events);
}

struct survey *survey_start(struct worker *home, const struct bucket_record *record,
                            const struct survey_options *options, struct survey_result *result,
                            void (*cb)(void *data, const struct reason *why), void *data)
{
    struct survey *survey = memory_zero(sizeof *survey);
    const struct bucket_record *place = &survey->place.record;

    PRE(options->only_reports ? !options->prunes : !options->is_of_copy);
    memset(result, 0, sizeof *result);
    survey->home = home;
    survey->options = *options;
    survey->result = result;
    survey->cb = cb;
    survey->data = data;
    bucket_copy_set(&survey->place, record);
    snprintf(survey->prefix, sizeof survey->prefix, BYTES_FMT "%s", BYTES_ARG(place->prefix),
             place->prefix.size > 0 ? "/" : "");
    snprintf(survey->adopted, sizeof survey->adopted, BYTES_FMT "%s" ADOPTED_ROOT,
             BYTES_ARG(place->adopt_prefix), place->adopt_prefix.size > 0 ? "/" : "");
    buffer_init(&survey->owner_file, OWNER_FILE_MAX);
    periodic_init(&survey->job, &home->loop, check_more, NULL);
    survey->s3 = bucket_client_open(home, place);
    if (options->only_reports && !options->is_of_copy) {
        list_page(survey); /* Also to see what a take-over would find. */
    } else {
        read_owner(survey, list_page);
    }
    return survey;
}
