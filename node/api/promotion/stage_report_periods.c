/* The periods in which images could enter a stage without a promotion. A report lists only
 * promotions, so it is not complete if it has such a period. */

#include "node/api/promotion/stage_report.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "promotion/pipelines/pipeline_parse.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/policy.h"
#include "promotion/policy/repository_map.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/repository_record.h"
#include "store/catalog/name.h"
#include "store/catalog/stamps.h"

#include <stdio.h>
#include <string.h>

/* Every page and every cursor has the list, so it is short. */
constexpr unsigned PERIODS_MAX = 8;
/* These limit the time of one request. */
constexpr size_t PARSED_MAX = 4 << 20;  /* Bytes of pipeline documents. */
constexpr unsigned RECORDS_MAX = 50000; /* Revisions, audit records and repositories. */
constexpr unsigned REPOSITORIES_MAX = 20000;

/* The walk goes from the newest revision of the pipeline back to the start of the report. */
struct walk {
    struct catalog_txn *txn;
    struct bytes pipeline;
    const struct stage *stage;
    uint64_t since_ms, until_ms;
    struct period {
        const char *reason;
        uint64_t since_ms, until_ms;
    } periods[PERIODS_MAX]; /* Newest first. */
    size_t n_periods, parsed, n_records;
    /* The result of oldest_outside() for the last pattern, since patterns seldom change. */
    char pattern[NAME_MAX_SIZE + 1];
    uint64_t oldest_ms;
};

/* If there is no room, the oldest period grows, and its reason becomes "unknown". */
static void add_period(struct walk *walk, const char *reason, uint64_t since_ms, uint64_t until_ms)
{
    struct period *last = walk->n_periods > 0 ? &walk->periods[walk->n_periods - 1] : NULL;

    if (until_ms <= walk->since_ms || since_ms >= walk->until_ms) {
        return;
    }
    since_ms = since_ms > walk->since_ms ? since_ms : walk->since_ms;
    until_ms = until_ms < walk->until_ms ? until_ms : walk->until_ms;
    if (last != NULL && last->since_ms == until_ms && strcmp(last->reason, reason) == 0) {
        last->since_ms = since_ms;
    } else if (last != NULL && walk->n_periods == PERIODS_MAX) {
        last->since_ms = since_ms;
        last->reason = "unknown";
    } else {
        walk->periods[walk->n_periods++] = (struct period){reason, since_ms, until_ms};
    }
}

/* The time when the oldest of the stage's repositories was created that an earlier pattern does not
 * match. Returns UINT64_MAX if there is none, and 0 if there are too many to search. */
static uint64_t oldest_outside(struct walk *walk, const struct repository_pattern *earlier)
{
    const struct repository_pattern *pattern = &walk->stage->repos;
    struct repository_record record;
    struct bytes name, capture;

    if (bytes_equal(earlier->text, pattern->text)) {
        return UINT64_MAX;
    }
    if (bytes_equal_string(earlier->text, walk->pattern)) {
        return walk->oldest_ms;
    }
    snprintf(walk->pattern, sizeof walk->pattern, BYTES_FMT, BYTES_ARG(earlier->text));
    walk->oldest_ms = UINT64_MAX;
    REPOSITORY_FOR_EACH_UNDER (name, walk->txn, pattern->prefix) {
        if (++walk->n_records > RECORDS_MAX) {
            walk->oldest_ms = 0;
            break;
        }
        if (repository_pattern_match(pattern, name, &capture) &&
            !repository_pattern_match(earlier, name, &capture) &&
            catalog_repository(walk->txn, name, &record) == OK &&
            record.created_ms < walk->oldest_ms) {
            walk->oldest_ms = record.created_ms;
        }
    }
    return walk->oldest_ms;
}

/* The stage as an earlier document has it, under any name; NULL if it does not. */
static const struct stage *find_stage(const struct walk *walk, const struct policy_record *record,
                                      const struct pipeline *pipeline)
{
    for (size_t i = 0; i < pipeline->n_stages; i++) {
        if (stage_report_is_same_stage(walk->txn, record, bytes_of_string(pipeline->stages[i].name),
                                       bytes_of_string(walk->stage->name))) {
            return &pipeline->stages[i];
        }
    }
    return NULL;
}

/* Adds the time in which this revision allowed more than promotions into the stage's repositories.
 * It was in force until end_ms. */
static void judge_revision(struct walk *walk, const struct policy_record *record, uint64_t end_ms)
{
    const struct stage *stage;
    struct pipeline *pipeline;
    struct reason why;

    walk->parsed += record->document.size;
    if (walk->parsed > PARSED_MAX ||
        pipeline_parse(record->document, walk->pipeline, &pipeline, &why) != OK) {
        add_period(walk, "unknown", record->time_ms, end_ms);
        return;
    }
    stage = find_stage(walk, record, pipeline);
    if (stage == NULL || !repository_pattern_overlap(&stage->repos, &walk->stage->repos)) {
        add_period(walk, "absent", record->time_ms, end_ms);
    } else if (!stage->is_promotion_only) {
        add_period(walk, "open", record->time_ms, end_ms);
    } else {
        /* A narrower pattern only matters once a repository exists that it left out. */
        uint64_t oldest_ms = oldest_outside(walk, &stage->repos);

        if (oldest_ms < end_ms) {
            add_period(walk, oldest_ms == 0 ? "unknown" : "absent",
                       oldest_ms > record->time_ms ? oldest_ms : record->time_ms, end_ms);
        }
    }
    pipeline_release(pipeline);
}

/* The revisions do not show that the pipeline was deleted between two of them; only the audit trail
 * does. Adds that period, and returns the time until which `before` was certainly in force. */
static uint64_t add_deletion(struct walk *walk, const struct policy_record *before,
                             const struct policy_record *after)
{
    uint64_t number = 0;
    json_t *details = stage_report_find_audit(walk->txn, after, &number);
    bool has_previous = json_member_bytes(details, "previous").size > 0;
    struct audit_record event;

    json_decref(details);
    if (has_previous) {
        return after->time_ms;
    }
    AUDIT_FOR_EACH_BACK (event, walk->txn, number) {
        if (number == 0 || event.index <= before->index || ++walk->n_records > RECORDS_MAX) {
            break;
        }
        if (bytes_equal_string(event.kind, "policy.deleted") &&
            bytes_equal(event.pipeline, walk->pipeline)) {
            add_period(walk, "absent", event.time_ms, after->time_ms);
            return event.time_ms;
        }
    }
    add_period(walk, "unknown", before->time_ms, after->time_ms);
    return before->time_ms;
}

/* Returns true if one of the stage's repositories is known to be older than this time. */
static bool had_repositories(const struct walk *walk, uint64_t time_ms)
{
    const struct repository_pattern *pattern = &walk->stage->repos;
    struct repository_record record;
    struct bytes name, capture;
    size_t n = 0;

    REPOSITORY_FOR_EACH_UNDER (name, walk->txn, pattern->prefix) {
        if (++n > REPOSITORIES_MAX) {
            break;
        }
        if (repository_pattern_match(pattern, name, &capture) &&
            catalog_repository(walk->txn, name, &record) == OK && record.created_ms < time_ms) {
            return true;
        }
    }
    return false;
}

static void walk_back(struct walk *walk, struct policy_record record)
{
    uint64_t end_ms = UINT64_MAX;
    struct policy_record before;

    for (;;) {
        if (record.time_ms < walk->until_ms && end_ms > walk->since_ms) {
            judge_revision(walk, &record, end_ms);
        }
        if (record.time_ms <= walk->since_ms || record.number == 1) {
            break;
        }
        if (++walk->n_records > RECORDS_MAX ||
            policy_find_number(walk->txn, walk->pipeline, record.number - 1, &before) != OK) {
            add_period(walk, "unknown", 0, record.time_ms);
            return;
        }
        end_ms = before.time_ms < walk->until_ms ? add_deletion(walk, &before, &record)
                                                 : record.time_ms;
        record = before;
    }
    end_ms = record.time_ms < walk->until_ms ? record.time_ms : walk->until_ms;
    if (record.time_ms > walk->since_ms && had_repositories(walk, end_ms)) {
        add_period(walk, "before_pipeline", 0, end_ms);
    }
}

void stage_report_add_periods(struct catalog_txn *txn, struct bytes pipeline,
                              const struct stage *stage, uint64_t since_ms, uint64_t until_ms,
                              json_t *report)
{
    struct walk walk = {txn, pipeline, stage, since_ms, until_ms};
    struct policy_record record;
    json_t *list = json_array();

    if (policy_find(txn, pipeline, &record) == OK) {
        walk_back(&walk, record);
    } else {
        add_period(&walk, "unknown", since_ms, until_ms);
    }
    while (walk.n_periods > 0) {
        const struct period *period = &walk.periods[--walk.n_periods];

        json_array_append_new(list, json_pack("{s:s, s:o, s:o}", "reason", period->reason, "since",
                                              stamp_json(txn, period->since_ms), "until",
                                              stamp_json(txn, period->until_ms)));
    }
    json_object_set_new(report, "repositories", json_of_text(stage->repos.text));
    json_object_set_new(report, "unguarded", list);
    if (policy_find_number(txn, pipeline, 1, &record) == OK && record.time_ms > since_ms) {
        json_object_set_new(report, "pipeline_created", stamp_json(txn, record.time_ms));
    }
}

const char *stage_report_describe_period(const json_t *period)
{
    struct bytes reason = json_member_bytes(period, "reason");

    if (bytes_equal_string(reason, "open")) {
        return "the stage accepted images without a promotion";
    }
    if (bytes_equal_string(reason, "absent")) {
        return "the stage did not exist with these repositories";
    }
    return bytes_equal_string(reason, "before_pipeline")
               ? "the pipeline did not exist yet, but repositories of the stage did"
               : "it is unknown whether the stage accepted only promotions";
}
