#include "promotion/policy/pipeline.h"

#include "base/bytes.h"
#include "base/cache.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/document.h"
#include "base/text/duration.h"
#include "promotion/evidence/trust_verify.h"
#include "store/catalog/replay.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

const struct stage *pipeline_stage(const struct pipeline *pipeline, struct bytes name)
{
    size_t i;

    for (i = 0; i < pipeline->n_stages; i++) {
        if (bytes_equal_string(name, pipeline->stages[i].name)) {
            return &pipeline->stages[i];
        }
    }
    return NULL;
}

void pipeline_stage_names(const struct pipeline *pipeline, char *text, size_t size)
{
    size_t used = 0, i;

    text[0] = '\0';
    for (i = 0; i < pipeline->n_stages && used < size; i++) {
        used += (size_t)snprintf(text + used, size - used, "%s%s", i > 0 ? ", " : "",
                                 pipeline->stages[i].name);
    }
}

enum error pipeline_check_receipts(const struct pipeline *pipeline, const struct stage *stage,
                                   struct reason *why)
{
    struct bytes name = stage->receipts, capture;

    for (size_t i = 0; i < pipeline->n_stages && name.size > 0; i++) {
        const struct stage *other = &pipeline->stages[i];

        if (repository_pattern_match(&other->repos, name, &capture) ||
            (other != stage && bytes_equal(other->receipts, name))) {
            return fail(why, ERROR_INVALID,
                        "stage %s: receipts need a repository of their own, but " BYTES_FMT
                        " also belongs to stage %s of pipeline %s",
                        stage->name, BYTES_ARG(name), other->name, pipeline->name);
        }
    }
    return OK;
}

void pipeline_write(const struct pipeline *pipeline, struct buffer *out)
{
    json_write(out, pipeline->document);
}

enum error pipeline_duration(unsigned level, const json_t *object, const char *place,
                             const char *key, uint64_t *ms, struct reason *why)
{
    return document_duration_as(object, place, key, level < LEVEL_7 ? DURATION_FIRST_FORMS : 0, ms,
                                why);
}

static bool is_offset_time(struct bytes text)
{
    uint64_t time_ms;
    bool is_plain = (text.size == 20 || (text.size == 24 && text.data[19] == '.')) &&
                    text.data[10] == 'T' && text.data[text.size - 1] == 'Z';

    return !is_plain && clock_parse(text, &time_ms) == OK;
}

static const char *find_offset_time(const json_t *value)
{
    static const char *const keys[] = {"since", "until", "notAfter"};
    const char *key, *found = NULL;
    json_t *member;
    size_t i;

    json_array_foreach(value, i, member)
    {
        found = found != NULL ? found : find_offset_time(member);
    }
    json_object_foreach((json_t *)(uintptr_t)value, key, member)
    {
        found = found != NULL ? found : find_offset_time(member);
        for (i = 0; i < sizeof keys / sizeof keys[0] && found == NULL; i++) {
            if (strcmp(key, keys[i]) == 0 && json_is_string(member) &&
                is_offset_time(bytes_of_string(json_string_value(member)))) {
                found = json_string_value(member);
            }
        }
    }
    return found;
}

const char *pipeline_offset_time(const struct pipeline *pipeline)
{
    return find_offset_time(pipeline->document);
}

enum error pipeline_check_keys(const struct pipeline *pipeline, struct reason *why)
{
    struct trust *trust = NULL;
    enum error error = OK;

    if (pipeline->trust != NULL) {
        error = trust_open(pipeline->trust, 0, &trust, why);
        trust_free(trust);
        error = error == OK ? trust_check_pems(pipeline->trust, why) : error;
    }
    return error;
}

void gate_release(struct gate *gate)
{
    size_t i;

    for (i = 0; i < gate->n_parts; i++) {
        gate_release(&gate->parts[i]);
    }
    free(gate->parts);
    free(gate->settings);
    gate->parts = NULL;
    gate->n_parts = 0;
    gate->settings = NULL;
}

static void release_members(void *value)
{
    struct pipeline *pipeline = value;
    /* n_stages is not set if parsing has failed. */
    size_t n = (cache_value_bytes(value).size - sizeof *pipeline) / sizeof *pipeline->stages;

    for (size_t i = 0; i < n; i++) {
        for (size_t k = 0; k < pipeline->stages[i].n_gates; k++) {
            gate_release(&pipeline->stages[i].gates[k]);
        }
    }
    json_decref(pipeline->trust);
    json_decref(pipeline->document);
}

struct pipeline *pipeline_new(json_t *document, size_t n_stages)
{
    struct pipeline *pipeline =
        cache_value_new(sizeof *pipeline + n_stages * sizeof *pipeline->stages, release_members);

    pipeline->document = document;
    return pipeline;
}

void pipeline_release(struct pipeline *pipeline)
{
    cache_value_release(pipeline);
}
