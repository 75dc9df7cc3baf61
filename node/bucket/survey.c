#include "node/bucket/survey.h"

#include "base/assert.h"
#include "base/memory.h"
#include "node/bucket/bucket.h"
#include "node/bucket/owner.h"
#include "node/bucket/survey_state.h"
#include "node/core/worker.h"

#include <stdio.h>
#include <string.h>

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
    periodic_init(&survey->job, &home->loop, survey_check_objects, NULL);
    survey->s3 = bucket_client_open(home, place);
    if (options->retries > 0) {
        survey->name.digest = options->after;
        periodic_after(&survey->job, 0);
    } else if (options->only_reports && !options->is_of_copy) {
        survey_list_keys(survey); /* Also to see what a take-over would find. */
    } else {
        survey_read_owner(survey, survey_list_keys);
    }
    return survey;
}

void survey_stop(struct survey *survey)
{
    if (!periodic_is_closing(&survey->job)) {
        survey_give_up(survey, "go on", "the node is stopping");
    }
}
