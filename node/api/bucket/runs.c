/* /api/v1/bucket/verify, /prune and /take-over: runs of the leader (node/bucket/verify.h). */

#include "base/bytes.h"
#include "base/json.h"
#include "base/text/document.h"
#include "node/api/at_leader.h"
#include "node/api/bucket/bucket.h"
#include "node/api/bucket/settings.h"
#include "node/api/operation.h"
#include "node/bucket/verify.h"
#include "node/core/worker.h"

#define PATH  "/api/v1/bucket"
#define PLACE "the verify"

static json_t *report_json(const struct verify_report *report)
{
    static const char *const steps[] = {
        [VERIFY_CHECKING] = "checking", [VERIFY_WAITING] = "waiting", [VERIFY_OVER] = "over"};
    static const char *const classes[SURVEY_CLASSES] = {[SURVEY_GOOD] = "good",
                                                        [SURVEY_FOUND] = "found",
                                                        [SURVEY_MISSING] = "missing",
                                                        [SURVEY_DAMAGED] = "damaged",
                                                        [SURVEY_PENDING] = "pending",
                                                        [SURVEY_UNREADABLE] = "unreadable",
                                                        [SURVEY_UNKNOWN] = "unknown",
                                                        [SURVEY_FOREIGN] = "foreign",
                                                        [SURVEY_DELETED] = "deleted",
                                                        [SURVEY_NO_SUMS] = "no_sums",
                                                        [SURVEY_UPLOAD] = "open_upload",
                                                        [SURVEY_OTHER_CLUSTER] = "other_cluster",
                                                        [SURVEY_UNUSED_ADOPTED] = "unused_adopted"};
    const struct survey_result *result = &report->result;
    json_t *findings = json_array();
    json_t *object = json_pack(
        "{s:s, s:s, s:o, s:o, s:o, s:o}", "id", report->id, "step", steps[report->step], "started",
        json_of_time(report->started_ms), "finished",
        json_of_time(report->step == VERIFY_OVER ? report->finished_ms : 0), "error",
        report->why.text[0] != '\0' ? json_of_text(bytes_of_string(report->why.text)) : json_null(),
        "findings", findings);

    for (size_t i = 0; i < SURVEY_CLASSES; i++) {
        json_object_set_new(object, classes[i], bucket_count_json(result->counts[i]));
    }
    for (size_t i = 0; i < result->n_findings; i++) {
        const struct survey_finding *finding = &result->findings[i];
        bool has_fault = finding->class == SURVEY_UNREADABLE;

        json_array_append_new(findings,
                              json_pack("{s:o, s:s, s:s*, s:s*}", "key",
                                        json_of_text(bytes_of_string(finding->key)), "what",
                                        classes[finding->class], "cause",
                                        has_fault ? fault_cause_name(finding->fault.cause) : NULL,
                                        "reason", has_fault ? finding->fault.text : NULL));
    }
    if (result->lifecycle != LIFECYCLE_NOT_ASKED) {
        json_object_set_new(object, "lifecycle",
                            json_string(lifecycle_finding_name(result->lifecycle)));
    }
    if (result->lifecycle == LIFECYCLE_UNCHECKED) {
        json_object_set_new(object, "lifecycle_reason",
                            json_of_text(bytes_of_string(result->why_unchecked.text)));
    }
    return object;
}

static enum error run_show(struct api_call *call)
{
    struct verify_report *report = call->state;
    struct bytes id = api_query(call, "id");
    bool exists = bucket_verify_report(call->worker->bucket, report);

    if (id.size > 0 && !bytes_equal_string(id, report->id)) {
        return fail(call->why, ERROR_NOT_FOUND,
                    "the leader has changed, or has begun another run, so the result is unknown: "
                    "run the command again");
    }
    if (!exists) {
        return fail(call->why, ERROR_NOT_FOUND, "this leader has not verified the bucket yet");
    }
    call->answer = report_json(report);
    return OK;
}

/* An order without a place is about the cluster's bucket. */
static enum error start(struct api_call *call, struct verify_order order)
{
    struct bucket_record current;
    enum error error;

    if (!catalog_bucket(call->txn, &current)) {
        return fail(call->why, ERROR_NOT_FOUND, NO_BUCKET);
    }
    if ((order.takes_over || order.options.prunes) && current.is_read_only) {
        return fail(call->why, ERROR_DENIED,
                    "the bucket is read-only: see `caisson bucket update --read-only no`");
    }
    if (order.options.prunes && !catalog_owns_bucket(call->txn)) {
        return fail(call->why, ERROR_DENIED,
                    "this cluster can only read the bucket until it takes the bucket over: see "
                    "`caisson bucket take-over --help`");
    }
    order.place = order.place != NULL ? order.place : &current;
    error = bucket_verify_start(call->worker->bucket, &order, call->state, call->why);
    call->answer = error == OK ? report_json(call->state) : NULL;
    return error;
}

static enum error verify_post(struct api_call *call)
{
    static const char *const allowed[] = {"content", "report_only", "bucket", NULL};
    const json_t *copy = json_object_get(call->body, "bucket");
    struct verify_order order = {};
    struct survey_options *options = &order.options;
    struct bucket_settings settings;
    enum error error = api_check_members(call, PLACE, allowed);

    if (error == OK) {
        error = document_bool(call->body, PLACE, "content", &options->reads_content, call->why);
    }
    if (error == OK) {
        error = document_bool(call->body, PLACE, "report_only", &options->only_reports, call->why);
    }
    if (error == OK && copy != NULL) {
        error = bucket_settings_read(copy, &settings, call->why);
        order.place = &settings.record;
        options->only_reports = options->is_of_copy = true;
    }
    return error != OK ? error : start(call, order);
}

static enum error prune_post(struct api_call *call)
{
    static const char *const allowed[] = {"other_clusters", NULL};
    struct verify_order order = {.options.prunes = true, .actor = call->actor};
    enum error error = api_check_members(call, "the prune", allowed);

    if (error == OK) {
        error = document_bool(call->body, "the prune", "other_clusters",
                              &order.options.prunes_other_clusters, call->why);
    }
    return error != OK ? error : start(call, order);
}

static enum error take_over_post(struct api_call *call)
{
    static const char *const none[] = {NULL};
    enum error error = api_check_members(call, "the take-over", none);

    return error != OK
               ? error
               : start(call, (struct verify_order){.takes_over = true, .actor = call->actor});
}

#define START_ROUTE(path, step)                                                                    \
    LEADER_ROUTE(HTTP_POST_, PATH path, ACCESS_ADMIN, .body = API_BODY_OPTIONAL,                   \
                 .state_size = sizeof(struct verify_report), .view = (step), .status = 202,        \
                 .as_conflict = ERROR_BUSY)

const struct route routes_bucket_runs[] = {
    LEADER_ROUTE(HTTP_GET_, PATH "/verify", ACCESS_ADMIN,
                 .state_size = sizeof(struct verify_report), .view = run_show, .is_local = true),
    START_ROUTE("/verify", verify_post),
    START_ROUTE("/prune", prune_post),
    START_ROUTE("/take-over", take_over_post),
    {},
};
