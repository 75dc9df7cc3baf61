#include "node/api/content/gc.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/duration.h"
#include "node/api/at_leader.h"
#include "node/api/operation.h"
#include "node/api/pattern.h"
#include "node/content/upkeep/collector.h"
#include "node/content/upkeep/file_deleter.h"
#include "node/content/upkeep/upkeep.h"
#include "node/core/control/control.h"
#include "node/core/route.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/handler/at_leader.h"
#include "node/http/response.h"
#include "raft/consensus.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/collection.h"
#include "store/catalog/content/untagged.h"
#include "store/catalog/history_lifetimes.h"
#include "store/catalog/table.h"
#include "store/catalog/untagged_lifetime.h"

constexpr unsigned PREVIEW_ROWS = 1000;
constexpr unsigned STATUS_IMAGES = 10;
/* See work_max in struct gc_preview_options. */
constexpr unsigned BACKGROUND_WORK = 500000;
constexpr unsigned LOOP_WORK = 10000;

static json_t *duration_json(uint64_t ms)
{
    char text[DURATION_TEXT_MAX];

    if (ms == 0) {
        return json_string(GC_FOREVER);
    }
    duration_format(ms, text);
    return json_string(text);
}

/* --- status ----------------------------------------------------------------------------------- */

static json_t *settings_json(struct catalog_txn *txn)
{
    struct collection_setting setting;
    json_t *untagged = json_array();
    struct bytes glob;
    uint64_t kept_ms;

    catalog_collection_setting(txn, &setting);
    UNTAGGED_LIFETIME_FOR_EACH (glob, kept_ms, txn) {
        json_array_append_new(untagged,
                              json_pack("{s:o, s:o}", "repositories", json_of_text_or_null(glob),
                                        "untagged", duration_json(kept_ms)));
    }
    return json_pack("{s:o, s:o, s:o, s:o}", "lease", duration_json(setting.grace_ms), "undo",
                     duration_json(catalog_undo_period(txn)), "untagged", untagged, "history",
                     gc_history_json(catalog_history_lifetimes(txn)));
}

static json_t *gc_json(struct worker *worker, size_t work_max)
{
    const struct gc_preview_options options = {.images_max = STATUS_IMAGES, .work_max = work_max};
    struct collector_status leader;
    struct consensus_status log;
    struct file_deleter_status files;
    struct catalog_txn txn;
    json_t *settings, *due;

    control_status(worker->control, &log);
    collector_status(worker->upkeep->collector, &leader);
    file_deleter_status(worker->upkeep->deleter, &files);
    catalog_read(worker->catalog, &txn);
    settings = settings_json(&txn);
    due = gc_preview_json(worker, &txn, &options);
    catalog_read_end(&txn);
    return json_pack("{s:o, s:b, s:o, s:{s:I, s:I, s:I, s:I}, s:{s:I, s:I, s:I, s:b}, s:o}",
                     "settings", settings, "is_leader", (int)(log.role == ROLE_LEADER), "starts_in",
                     leader.waits_ms > 0 ? duration_json(leader.waits_ms) : json_null(),
                     "collected", "manifests", (json_int_t)leader.manifests, "links",
                     (json_int_t)leader.links, "blobs", (json_int_t)leader.blobs, "bytes",
                     (json_int_t)leader.bytes, "disk", "removed_files", (json_int_t)files.files,
                     "removed_bytes", (json_int_t)files.bytes, "unknown_files",
                     (json_int_t)files.unknown, "is_behind", (int)files.is_behind, "due", due);
}

static enum error gc_get(struct api_call *call)
{
    call->answer = gc_json(call->worker, BACKGROUND_WORK);
    return OK;
}

static void post_gc(struct exchange *exchange)
{
    if (!goes_to_leader(exchange)) {
        collector_start(exchange_worker(exchange)->upkeep->collector);
        exchange_answer_json(exchange, 202, gc_json(exchange_worker(exchange), LOOP_WORK));
    }
}

static enum error read_draft(struct api_call *call, struct bytes text, struct untagged_setting *out)
{
    *out = (struct untagged_setting){.glob = api_query(call, "repositories"),
                                     .is_removed = bytes_equal_string(text, "unset")};
    if (!out->is_removed && !bytes_equal_string(text, GC_FOREVER) &&
        (duration_parse(text, &out->kept_ms, call->why) != OK || out->kept_ms > LIFETIME_MAX_MS)) {
        return fail(
            call->why, ERROR_INVALID,
            "untagged must be a duration of up to ten years such as 30d, forever, or unset");
    }
    return repositories_check(out->glob, call->why);
}

static enum error preview_get(struct api_call *call)
{
    struct gc_preview_options options = {PREVIEW_ROWS, PREVIEW_ROWS, BACKGROUND_WORK, NULL};
    struct bytes untagged = api_query(call, "untagged");
    struct untagged_setting draft;

    options.ignores_limit = bytes_equal_string(untagged, "unused");
    if (untagged.size > 0 && !options.ignores_limit) {
        enum error error = read_draft(call, untagged, &draft);

        if (error != OK) {
            return error;
        }
        options.draft = &draft;
    }
    call->answer = gc_preview_json(call->worker, call->txn, &options);
    return OK;
}

const struct route routes_gc[] = {
    LEADER_ROUTE(HTTP_GET_, "/api/v1/gc", ACCESS_AUDIT, .view = gc_get, .is_local = true,
                 .is_long = true),
    ROUTE(HTTP_POST_, "/api/v1/gc", ACCESS_ADMIN, post_gc),
    API_ROUTE(HTTP_GET_, "/api/v1/gc/preview", ACCESS_ADMIN, .view = preview_get, .is_long = true),
    API_ROUTE(HTTP_GET_, "/api/v1/gc/why/{digest}", ACCESS_ADMIN, .view = gc_why_get,
              .is_long = true),
    API_ROUTE(HTTP_PUT_, "/api/v1/gc/settings", ACCESS_ADMIN, .body = API_BODY_JSON,
              .setting = &gc_untagged_handler, .change = gc_settings_put),
    API_ROUTE(HTTP_DELETE_, "/api/v1/gc/settings", ACCESS_ADMIN, .change = gc_untagged_delete),
    {},
};
