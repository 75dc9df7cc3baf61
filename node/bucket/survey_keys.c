/* A survey's lists of keys and of open uploads, and the deleting of what nothing needs. */

#include "base/log.h"
#include "base/memory.h"
#include "node/bucket/bucket.h"
#include "node/bucket/owner.h"
#include "node/bucket/survey_state.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "store/catalog/catalog_read.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* --- marks ------------------------------------------------------------------------------------ */

/* Stands for an object with its size, or for its sums. Digests are random, so two marks are as good
 * as never equal. */
static uint64_t mark_of(const struct object_name *name, bool is_sums, uint64_t size)
{
    uint64_t start;

    memcpy(&start, name->digest.raw, sizeof start);
    return (start ^ name->number) + (is_sums ? UINT64_MAX : size);
}

static int compare_marks(const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

    return (x > y) - (x < y);
}

bool survey_has_listed(const struct survey *survey, bool is_sums, uint64_t size)
{
    uint64_t mark = mark_of(&survey->name, is_sums, size);

    return survey->n_marks > 0 &&
           bsearch(&mark, survey->marks, survey->n_marks, sizeof mark, compare_marks) != NULL;
}

/* --- strays ----------------------------------------------------------------------------------- */

static void settle_strays(struct survey *survey);

static void deleted_cb(struct s3_request *request, enum error error, const struct reason *why)
{
    struct survey *survey = SURVEY_OF(request, request);

    if (error != OK) {
        survey_give_up(survey, "delete", why->text);
        return;
    }
    LOG_INFO("deleted the %s %s", survey->is_at_uploads ? "abandoned upload of" : "unknown object",
             survey->key);
    survey_note(survey, SURVEY_DELETED, survey->key, survey->size);
    settle_strays(survey);
}

/* upload NULL: delete the key itself. */
static void delete_stray(struct survey *survey, const char *upload)
{
    static const struct s3_events events = {.done = deleted_cb};
    struct reason why;

    if (!survey_is_in_place(survey)) {
        return;
    }
    if (!bucket_may_write(survey->home->bucket, &why)) {
        survey_give_up(survey, "delete", why.text);
        return;
    }
    s3_send(survey->s3, &survey->request,
            &(struct s3_ask){.operation = upload != NULL ? S3_ABORT : S3_DELETE,
                             .key = survey->key,
                             .upload = upload,
                             .tries = SURVEY_TRIES},
            &events);
}

/* A name is begun before its first byte is sent. So one that was listed, and that a catalog which
 * has caught up since then does not know, will never be in a record of this cluster. But it may be
 * in one of the cluster that made it. */
static enum survey_class class_of(const struct survey *survey, const struct stray *stray)
{
    enum object_state state = survey_state_of(survey, &stray->name);

    if (state == OBJECT_UNKNOWN &&
        !object_number_is_of(survey->home->self->cluster, stray->name.number)) {
        return SURVEY_OTHER_CLUSTER;
    }
    if (stray->upload != NULL) {
        return state == OBJECT_BEGUN || state == OBJECT_DEAD ? SURVEY_PENDING : SURVEY_UPLOAD;
    }
    return state == OBJECT_UNKNOWN ? SURVEY_UNKNOWN : SURVEY_PENDING;
}

static void settle_strays(struct survey *survey)
{
    while (survey->n_strays > 0) {
        const struct stray stray = survey->strays[--survey->n_strays];
        enum survey_class class = class_of(survey, &stray);
        bool deletes = survey->options.prunes && class != SURVEY_PENDING &&
                       (class != SURVEY_OTHER_CLUSTER || survey->options.prunes_other_clusters);
        size_t used;

        object_key(&survey->place.record, &stray.name, survey->key);
        used = strlen(survey->key);
        snprintf(survey->key + used, sizeof survey->key - used, "%s",
                 stray.is_sums ? OBJECT_SUMS_SUFFIX : "");
        survey->size = stray.size;
        if (deletes) {
            delete_stray(survey, stray.upload);
            free(stray.upload);
            return;
        }
        free(stray.upload);
        survey_note(survey, class, survey->key, stray.size);
    }
    if (survey->is_at_uploads) {
        survey_end(survey);
        return;
    }
    if (survey->token != NULL) {
        survey_list_keys(survey);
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
        survey_give_up(survey, "read the metadata database", error_text(error));
    } else if (survey->options.prunes) {
        survey_read_owner(survey, settle_strays);
    } else {
        settle_strays(survey);
    }
}

/* --- lists ------------------------------------------------------------------------------------ */

static void sort_entry(struct survey *survey, struct catalog_txn *txn, const struct s3_entry *entry)
{
    struct bytes key = bytes_of_string(entry->key);
    struct stray found = {.size = entry->size};
    enum object_state state;

    if (!object_key_parse(&survey->place.record, key, &found.name, &found.is_sums) ||
        found.name.number <= OBJECT_ADOPTED) {
        if (!bytes_equal_string(bytes_slice(key, strlen(survey->prefix), SIZE_MAX), OWNER_FILE) &&
            !bytes_starts_with(key, bytes_of_string(survey->adopted))) {
            survey_note(survey, SURVEY_FOREIGN, entry->key, entry->size);
        }
        return;
    }
    state = catalog_object_state(txn, &found.name);
    if (state == OBJECT_BEGUN || state == OBJECT_DEAD) {
        survey_note(survey, SURVEY_PENDING, entry->key, entry->size);
    } else if (survey->is_at_uploads) {
        found.upload = bytes_to_string(bytes_of_string(entry->upload));
        survey->strays[survey->n_strays++] = found;
    } else if (state == OBJECT_UNKNOWN) {
        survey->strays[survey->n_strays++] = found;
    } else if (!entry->is_archived) {
        survey->marks[survey->n_marks++] = mark_of(&found.name, found.is_sums, entry->size);
    }
}

static void sort_page(struct survey *survey)
{
    const struct s3_request *request = &survey->request;
    size_t n = request->n_entries + 1;
    struct catalog_txn txn;

    survey->marks = memory_resize_array(survey->marks, survey->n_marks + n, sizeof *survey->marks);
    survey->strays = memory_resize_array(survey->strays, n, sizeof *survey->strays);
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

static void listed_cb(struct s3_request *request, enum error error, const struct reason *why)
{
    struct survey *survey = SURVEY_OF(request, request);

    if (error != OK) {
        survey_give_up(survey, "list the bucket", why->text);
        return;
    }
    if (request->has_more && survey->token != NULL && strcmp(survey->token, request->token) == 0) {
        survey_give_up(survey, "list the bucket", "it returns the same page again");
        return;
    }
    free(survey->token);
    survey->token = request->has_more ? bytes_to_string(bytes_of_string(request->token)) : NULL;
    sort_page(survey);
}

void survey_list_keys(struct survey *survey)
{
    static const struct s3_events events = {.done = listed_cb};
    const struct s3_ask ask = {
        .operation = S3_LIST, .key = survey->prefix, .token = survey->token, .tries = SURVEY_TRIES};

    s3_send(survey->s3, &survey->request, &ask, &events);
}

/* --- open uploads ----------------------------------------------------------------------------- */

static void uploads_cb(struct s3_request *request, enum error error, const struct reason *why)
{
    struct survey *survey = SURVEY_OF(request, request);

    if (error != OK) {
        survey_give_up(survey, "list multipart uploads", why->text);
        return;
    }
    survey->is_at_uploads = true;
    sort_page(survey);
}

/* One page, since there should be none. Servers that list uploads only by their exact key, such as
 * MinIO, show none. A cluster that only reads needs no right to ask. */
void survey_list_uploads(struct survey *survey)
{
    static const struct s3_events events = {.done = uploads_cb};
    char key[OBJECT_KEY_MAX];

    if (!bytes_equal_string(survey->place.record.owner, survey->home->self->cluster)) {
        survey_end(survey);
        return;
    }
    snprintf(key, sizeof key, "%sblobs/", survey->prefix);
    s3_send(survey->s3, &survey->request,
            &(struct s3_ask){.operation = S3_UPLOADS, .key = key, .tries = SURVEY_TRIES}, &events);
}
