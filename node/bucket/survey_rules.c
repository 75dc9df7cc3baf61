/* A survey's look at what is not an object of the catalog, but may become trouble: lifecycle rules,
 * which can be added at any time, and adopted keys that no content uses any more. */

#include "base/log.h"
#include "node/bucket/survey_state.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"

static void note_unused(struct survey *survey)
{
    struct object_record object;
    char key[OBJECT_KEY_MAX];
    struct catalog_txn txn;

    catalog_read(survey->home->catalog, &txn);
    OBJECT_UNUSED_FOR_EACH(object, &txn)
    {
        if (survey->result->n_findings == SURVEY_FINDINGS_MAX) {
            break;
        }
        object_key(&survey->place.record, &object.name, key);
        survey_note(survey, SURVEY_UNUSED_ADOPTED, key, object.size);
    }
    survey->result->counts[SURVEY_UNUSED_ADOPTED] = catalog_count_unused(&txn);
    catalog_read_end(&txn);
}

static void recorded_cb(struct control_propose *request, enum error error,
                        const struct command_result *result)
{
    struct survey *survey = SURVEY_OF(request, propose);

    if (survey_has_recorded(survey, error, result)) {
        survey_list_uploads(survey);
    }
}

static void record_finding(struct survey *survey)
{
    enum lifecycle_finding finding = survey->result->lifecycle;
    struct catalog_txn txn;
    struct command_id id;
    bool is_news;

    catalog_read(survey->home->catalog, &txn);
    is_news = catalog_lifecycle_finding(&txn) != finding;
    catalog_read_end(&txn);
    if (finding == LIFECYCLE_RULE_FOUND) {
        LOG_WARN("a lifecycle rule of the bucket expires or archives objects of this cluster");
    }
    if (!is_news || survey->options.only_reports) {
        survey_list_uploads(survey);
        return;
    }
    command_id_make(&id);
    buffer_init(&survey->propose.bytes, COMMAND_SIZE_MAX);
    command_bucket_lifecycle(&survey->propose.bytes, &id, survey->home->self->id,
                             &survey->place.record, finding);
    periodic_begin(&survey->job);
    control_propose(survey->home, &survey->propose, recorded_cb);
}

static void ask_rules(struct survey *survey, const char *prefix);

static void rules_cb(struct s3_request *request, enum error error, const struct reason *why)
{
    struct survey *survey = SURVEY_OF(request, request);
    struct survey_result *result = survey->result;

    if (error != OK) {
        result->lifecycle = LIFECYCLE_UNCHECKED;
        result->why_unchecked = *why;
    } else if (request->is_set) {
        result->lifecycle = LIFECYCLE_RULE_FOUND;
    } else if (survey->place.record.has_adopted && !survey->has_asked_adopted) {
        survey->has_asked_adopted = true;
        ask_rules(survey, survey->adopted);
        return;
    } else {
        result->lifecycle = LIFECYCLE_NONE;
    }
    record_finding(survey);
}

static void ask_rules(struct survey *survey, const char *prefix)
{
    static const struct s3_events events = {.done = rules_cb};

    s3_send(survey->s3, &survey->request,
            &(struct s3_ask){.operation = S3_LIFECYCLE, .key = prefix}, &events);
}

void survey_check_rules(struct survey *survey)
{
    if (survey->options.is_of_copy) { /* `bucket test` has just done that. */
        survey_end(survey);
        return;
    }
    note_unused(survey);
    ask_rules(survey, survey->prefix);
}
