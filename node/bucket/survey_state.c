#include "node/bucket/survey_state.h"

#include "node/bucket/bucket.h"
#include "node/bucket/owner.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* --- the end ---------------------------------------------------------------------------------- */

static void client_closed_cb(void *data)
{
    struct survey *survey = data;

    survey->cb(survey->data, survey->why.text[0] != '\0' ? &survey->why : NULL);
    buffer_release(&survey->owner_file);
    free(survey->token);
    free(survey->marks);
    while (survey->n_strays > 0) {
        free(survey->strays[--survey->n_strays].upload);
    }
    free(survey->strays);
    free(survey);
}

static void job_closed_cb(void *data)
{
    struct survey *survey = data;

    s3_close(survey->s3, client_closed_cb, survey);
}

void survey_end(struct survey *survey)
{
    s3_cancel(&survey->request);
    periodic_close(&survey->job, job_closed_cb, survey);
}

void survey_give_up(struct survey *survey, const char *what, const char *why)
{
    snprintf(survey->why.text, sizeof survey->why.text, "cannot %s: %.400s", what, why);
    survey_end(survey);
}

/* --- what all steps use ----------------------------------------------------------------------- */

bool survey_has_recorded(struct survey *survey, enum error error,
                         const struct command_result *result)
{
    if (!periodic_end(&survey->job)) {
        return false;
    }
    if (error != OK || result->error != OK) {
        survey_give_up(survey, "record what was found",
                       error != OK ? error_text(error) : result->why.text);
        return false;
    }
    return true;
}

void survey_note(struct survey *survey, enum survey_class class, const char *key, uint64_t size)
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
        result->findings[at].fault = survey->streak.last;
        snprintf(result->findings[at].key, OBJECT_KEY_MAX, "%s", key);
    }
}

enum object_state survey_state_of(const struct survey *survey, const struct object_name *name)
{
    struct catalog_txn txn;
    enum object_state state;

    catalog_read(survey->home->catalog, &txn);
    state = catalog_object_state(&txn, name);
    catalog_read_end(&txn);
    return state;
}

bool survey_is_in_place(struct survey *survey)
{
    const struct bucket_record *current = bucket_current(survey->home->bucket);

    if (current == NULL || !bucket_is_same_place(current, &survey->place.record)) {
        survey_give_up(survey, "go on", "the cluster no longer uses this bucket");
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

    if (error != OK && request->result == S3_NO_KEY && survey->options.is_of_copy) {
        survey_give_up(survey, "use the new location",
                       "it has no " OWNER_FILE
                       ", so it is empty or an incomplete copy: copy the whole prefix there first");
    } else if (error != OK) {
        survey_give_up(survey, "read " OWNER_FILE, why->text);
    } else if (owner_parse(buffer_view(&survey->owner_file), cluster) != OK) {
        survey_give_up(survey, "read " OWNER_FILE, "it specifies no cluster");
    } else if (survey->options.prunes && strcmp(cluster, survey->home->self->cluster) != 0) {
        survey_give_up(survey, "delete", OWNER_FILE " specifies another cluster");
    } else {
        survey->after_owner(survey);
    }
}

void survey_read_owner(struct survey *survey, void (*then)(struct survey *survey))
{
    static const struct s3_events events = {.piece = owner_piece_cb, .done = owner_done_cb};
    char key[OBJECT_KEY_MAX];

    snprintf(key, sizeof key, "%s" OWNER_FILE, survey->prefix);
    survey->after_owner = then;
    buffer_clear(&survey->owner_file);
    s3_send(survey->s3, &survey->request,
            &(struct s3_ask){.operation = S3_GET, .key = key, .tries = SURVEY_TRIES}, &events);
}
