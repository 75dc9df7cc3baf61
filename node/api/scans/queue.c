/* The queue of scans for people: what it holds, and requests to it. */

#include "node/api/scans/queue.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"
#include "base/list.h"
#include "base/text/document.h"
#include "node/access/decision.h"
#include "node/api/at_leader.h"
#include "node/api/image_digest.h"
#include "node/api/operation.h"
#include "node/content/upkeep/upkeep.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/handler/naming.h"
#include "node/http/remote_name.h"
#include "node/scans/queue.h"
#include "node/scans/scheduler.h"
#include "promotion/scans/image_scan.h"
#include "promotion/views/shortfalls.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/scans/scanners.h"
#include "store/catalog/scans/scans.h"
#include "store/catalog/stamps.h"

constexpr unsigned ROWS_DEFAULT = 50;
constexpr unsigned ROWS_MAX =
    300; /* The answer must fit through another node (PROXY_ANSWER_MAX). */
constexpr unsigned JUDGED_MAX = 2000; /* Images of one scanner whose rights one request looks at. */
constexpr unsigned REQUEST_MAX = 256; /* Platforms times scanners. */
constexpr unsigned NAMING_MAX =
    20000; /* Manifests and references that one list reads to find platforms. */

static enum error not_leader(struct api_call *call)
{
    return fail(call->why, ERROR_UNAVAILABLE, "the leader has changed");
}

static json_t *image_json(const struct scheduler_view *view, const struct scan_image *image)
{
    return json_pack("{s:o, s:o, s:o, s:o}", "scanner", json_of_text(view->scanner.name),
                     "repository", json_of_text(image->repository), "digest",
                     json_of_digest(image->digest), "platform",
                     json_of_text_or_null(bytes_of_string(image->platform)));
}

static void add_place(json_t *object, uint64_t position, uint64_t wait_ms)
{
    json_object_set_new(object, "state", json_string(position > 0 ? "waiting" : "running"));
    json_object_set_new(object, "position",
                        position > 0 ? json_integer((json_int_t)position) : json_null());
    json_object_set_new(object, "wait_seconds",
                        wait_ms > 0 ? json_integer((json_int_t)(wait_ms + 999) / 1000)
                                    : json_null());
}

/* --- the list --------------------------------------------------------------------------------- */

struct listing {
    json_t *scanners, *workers, *waiting, *failures;
    struct access_view access;
    uint64_t share; /* Rows of each list for one scanner. */
    unsigned naming_left;
    /* The remaining fields describe the current scanner. */
    struct scheduler_view view;
    uint64_t n_rows, n_judged;
    bool is_cut;
};

/* NULL: the caller may not see it, or the list is full. */
static json_t *add_row(struct listing *listing, json_t *list, const struct line_entry *entry)
{
    struct scan_image image = line_entry_image(entry);
    json_t *row;

    if (listing->n_rows == listing->share || listing->n_judged == JUDGED_MAX) {
        listing->is_cut = true;
        return NULL;
    }
    listing->n_judged++;
    if (!access_view_may(&listing->access, ACTION_PULL, image.repository)) {
        return NULL;
    }
    listing->n_rows++;
    row = image_json(&listing->view, &image);
    json_array_append_new(list, row);
    return row;
}

static json_t *add_waiting(struct listing *listing, const struct line_entry *entry)
{
    json_t *row = add_row(listing, listing->waiting, entry);

    if (row != NULL) {
        json_object_set_new(row, "reason", json_string(scan_reason_name(entry->reason)));
        json_object_set_new(row, "since", json_of_time(entry->since_ms));
        json_object_set_new(row, "tries", json_integer(entry->n_failed));
    }
    return row;
}

static void list_waiting(struct listing *listing, size_t n_able)
{
    const struct scan_line *line = &listing->view.scheduler->line;
    uint64_t position = 0, cost_ms = 0;

    listing->n_rows = listing->n_judged = 0;
    LIST_FOR_EACH (worker, &line->workers) {
        LIST_FOR_EACH (item, &container_of(worker, struct scan_worker, link)->claims) {
            const struct line_entry *entry = container_of(item, struct line_entry, link);
            json_t *row = add_waiting(listing, entry);

            if (row != NULL) {
                add_place(row, 0, scan_line_cost_ms(line, entry));
            }
        }
    }
    for (size_t i = 0; i < SCAN_REASON_FAILED; i++) {
        LIST_FOR_EACH (item, &line->waiting[i]) {
            const struct line_entry *entry = container_of(item, struct line_entry, link);
            json_t *row = add_waiting(listing, entry);

            position++;
            cost_ms += scan_line_cost_ms(line, entry);
            if (row != NULL) {
                add_place(row, position, scan_line_wait_ms(line, entry, cost_ms, n_able));
            }
        }
    }
}

/* The queue finds a failed image again by its digest alone, so only an index knows its platform. */
static json_t *find_platform(struct listing *listing, const struct line_entry *entry)
{
    struct naming naming = {
        .digest = &entry->digest, .is_child = true, .left = listing->naming_left};
    struct manifest_record manifest;
    json_t *platform = NULL;
    struct reference ref;
    struct digest index;

    NAMING_FOR_EACH (index, manifest, listing->view.txn, bytes_of_string(entry->repository),
                     &naming) {
        REFERENCE_FOR_EACH (ref, &manifest) {
            if (platform == NULL && digest_equal(&ref.digest, &entry->digest)) {
                platform = json_of_text_or_null(bytes_of_string(ref.platform));
            }
        }
        break;
    }
    listing->naming_left = naming.left;
    return platform != NULL ? platform : json_null();
}

static void list_failures(struct listing *listing)
{
    const struct scheduler_view *view = &listing->view;

    listing->n_rows = listing->n_judged = 0;
    LIST_FOR_EACH (item, &view->scheduler->line.waiting[SCAN_REASON_FAILED]) {
        const struct line_entry *entry = container_of(item, struct line_entry, link);
        json_t *row = add_row(listing, listing->failures, entry);
        struct scan_record record;

        if (row != NULL && entry->platform[0] == '\0') {
            json_object_set_new(row, "platform", find_platform(listing, entry));
        }
        if (row != NULL &&
            catalog_scan(view->txn, &entry->digest, view->scanner.name, &record) == OK) {
            json_object_set_new(row, "time", stamp_json(view->txn, record.failure.time_ms));
            json_object_set_new(row, "cause", json_of_text(record.failure.cause));
        }
    }
}

static void list_workers(struct listing *listing)
{
    const struct scheduler_view *view = &listing->view;

    LIST_FOR_EACH (item, &view->scheduler->line.workers) {
        const struct scan_worker *worker = container_of(item, struct scan_worker, link);
        const char *state = !scan_worker_is_present(worker, view->now_ms) ? "absent"
                            : !list_is_empty(&worker->claims)             ? "scanning"
                            : worker->database_ms == 0                    ? "no database"
                                                                          : "idle";

        json_array_append_new(
            listing->workers,
            json_pack("{s:o, s:s, s:s, s:s, s:o, s:o, s:o}", "scanner",
                      json_of_text(view->scanner.name), "name", worker->name, "state", state,
                      "tool_version", worker->tool_version, "database_time",
                      json_of_time(worker->database_ms), "database_error",
                      json_of_text_or_null(bytes_of_string(worker->database_error)), "asked",
                      json_of_time(worker->asked_ms)));
    }
}

static bool has_only_old_workers(const struct scheduler_view *view)
{
    size_t n_old = 0, n_new = 0;

    LIST_FOR_EACH (item, &view->scheduler->line.workers) {
        const struct scan_worker *worker = container_of(item, struct scan_worker, link);

        if (scan_worker_is_present(worker, view->now_ms)) {
            n_new += worker->records_gaps;
            n_old += !worker->records_gaps;
        }
    }
    return n_old > 0 && n_new == 0;
}

static void list_scanner(struct api_call *call, struct listing *listing)
{
    const struct scheduler_view *view = &listing->view;
    const struct scan_line *line = &view->scheduler->line;
    struct scan_totals totals = scan_scheduler_totals(view->scheduler, view->now_ms);
    bool is_old = line->database_ms != 0 &&
                  line->database_ms + view->scanner.database_max_age_ms < view->now_ms;
    json_t *blocked = NULL;

    if (has_only_old_workers(view) && access_view_may(&listing->access, ACTION_AUDIT, BYTES_NONE)) {
        blocked = shortfalls_find_refusing_old_workers(view->txn, view->scanner.name);
    }
    listing->is_cut = false;
    list_waiting(listing, totals.n_able);
    list_failures(listing);
    /* Their names are those of machines. */
    if (bytes_equal(call->actor, view->scanner.name) ||
        access_view_may(&listing->access, ACTION_AUDIT, BYTES_NONE)) {
        list_workers(listing);
    }
    json_array_append_new(
        listing->scanners,
        json_pack("{s:o, s:s, s:I, s:o, s:o, s:b, s:I, s:I, s:I, s:I, s:o, s:b, s:b, s:o*}", "name",
                  json_of_text(view->scanner.name), "tool", scanner_tool_names[view->scanner.tool],
                  "workers", (json_int_t)totals.n_able, "absent_since",
                  json_of_time(totals.absent_since_ms), "database_time",
                  json_of_time(line->database_ms), "database_is_old", is_old, "waiting",
                  (json_int_t)totals.waiting, "running", (json_int_t)totals.running, "failed",
                  (json_int_t)totals.failed, "upgrading", (json_int_t)totals.upgrades, "oldest",
                  json_of_time(totals.oldest_ms), "counting",
                  !scan_scheduler_is_settled(view->scheduler), "more", listing->is_cut,
                  "blocked_by_old_workers", blocked));
}

static enum error queue_show(struct api_call *call)
{
    struct listing listing = {.naming_left = NAMING_MAX};
    struct scanner_record scanner;
    struct scan_visit visit;
    uint64_t n, n_scanners = 0;

    if (api_query_uint(call, "n", ROWS_DEFAULT, ROWS_MAX, &n) != OK) {
        return ERROR_INVALID;
    }
    scan_queue_enter(call->worker->upkeep->scans, &visit);
    if (!visit.is_leader) {
        scan_queue_leave(&visit);
        return not_leader(call);
    }
    call->answer = json_pack("{s:o, s:o, s:o, s:o}", "scanners", listing.scanners = json_array(),
                             "workers", listing.workers = json_array(), "waiting",
                             listing.waiting = json_array(), "failures",
                             listing.failures = json_array());
    exchange_view_access(call->exchange, &visit.txn, &listing.access);
    SCANNER_FOR_EACH (scanner, &visit.txn) {
        n_scanners += scanner.tool != SCANNER_NO_TOOL;
    }
    listing.share = n_scanners > 0 ? (n + n_scanners - 1) / n_scanners : 0;
    SCANNER_FOR_EACH (scanner, &visit.txn) {
        if (scan_visit_view(&visit, scanner.name, &listing.view)) {
            list_scanner(call, &listing);
        }
    }
    scan_queue_leave(&visit);
    return OK;
}

/* --- requests --------------------------------------------------------------------------------- */

/* A client repeats its request with the `since` of the first answer, until all is done. So it sees
 * the end, and a new leader learns of the request. */
struct request {
    struct bytes repository;
    struct digest digest;
    uint64_t since_ms;
    struct scheduler_view view;
    json_t *scans;
    bool is_refused;
};

static void request_image(void *data, const struct scan_image *image)
{
    struct request *request = data;
    const struct scheduler_view *view = &request->view;
    const struct line_entry *entry = scan_line_find(&view->scheduler->line, image->digest);
    struct scan_record record;
    struct scan_place place;
    json_t *row;

    request->is_refused |= json_array_size(request->scans) == REQUEST_MAX;
    if (request->is_refused) {
        return;
    }
    row = image_json(view, image);
    json_array_append_new(request->scans, row);
    /* A result that came meanwhile may be of the old package list: then the request still waits. */
    if ((entry == NULL || !entry->is_requested) &&
        catalog_scan(view->txn, image->digest, view->scanner.name, &record) == OK &&
        scan_tried_ms(&record) > request->since_ms) {
        json_object_set_new(row, "state", json_string(record.has_failure ? "failed" : "done"));
        json_object_set_new(row, "cause",
                            record.has_failure ? json_of_text(record.failure.cause) : json_null());
        return;
    }
    request->is_refused = !scan_scheduler_request(view, image);
    place = scan_view_place(view, image->digest);
    add_place(row, place.position, place.wait_ms);
    json_object_set_new(row, "absent_since", json_of_time(place.absent_since_ms));
}

static enum error read_request(struct api_call *call, struct request *out)
{
    static const char *const allowed[] = {"repository", "digest", "since", NULL};
    static const char place[] = "the request";
    struct bytes digest = BYTES_NONE, since = BYTES_NONE;
    struct manifest_record manifest;
    enum error error = api_check_members(call, place, allowed);

    error = error != OK
                ? error
                : document_text(call->body, place, "repository", &out->repository, call->why);
    error = error != OK ? error : document_text(call->body, place, "digest", &digest, call->why);
    error = error != OK ? error : document_text(call->body, place, "since", &since, call->why);
    if (error != OK) {
        return error;
    }
    if (!repository_name_is_valid(out->repository) || digest_parse(digest, &out->digest) != OK) {
        return fail(call->why, ERROR_INVALID, "a scan needs the repository and digest of an image");
    }
    out->since_ms = stamp_time(call->txn, catalog_last_stamp(call->txn));
    if (since.size > 0 && clock_parse(since, &out->since_ms) != OK) {
        return fail(call->why, ERROR_INVALID, "since must be a value from an earlier response");
    }
    out->since_ms = stamp_at(call->txn, out->since_ms);
    out->repository = exchange_repository(call->exchange, out->repository);
    error = exchange_check_action(call->exchange, ACTION_PULL, out->repository, call->why);
    error = error != OK ? error
                        : image_digest_check(call->exchange, call->txn, out->repository,
                                             &out->digest, call->why);
    return error != OK ? error
                       : catalog_manifest(call->txn, out->repository, &out->digest, &manifest);
}

static enum error request_post(struct api_call *call)
{
    struct request request = {.repository = BYTES_NONE};
    struct scanner_record scanner;
    struct scan_visit visit;
    bool is_covered = false;
    enum error error = read_request(call, &request);

    if (error != OK) {
        return error;
    }
    call->answer =
        json_pack("{s:o, s:o, s:o}", "since", stamp_json(call->txn, request.since_ms), "scans",
                  request.scans = json_array(), "absent",
                  image_scan_absent_json(call->txn, request.repository, &request.digest));
    scan_queue_enter(call->worker->upkeep->scans, &visit);
    SCANNER_FOR_EACH (scanner, &visit.txn) {
        if (error == OK && scanner_covers(&visit.txn, &scanner, request.repository) &&
            scan_visit_view(&visit, scanner.name, &request.view)) {
            is_covered = true;
            error = scan_images_each(&visit.txn, request.repository, &request.digest, request_image,
                                     &request, call->why);
        }
    }
    scan_queue_leave(&visit);
    if (!visit.is_leader) {
        return not_leader(call);
    }
    if (error != OK) {
        return error;
    }
    if (!is_covered) {
        return fail(call->why, ERROR_NOT_FOUND,
                    "no scanner covers " BYTES_FMT ": see `caisson scanner list`",
                    BYTES_ARG(request.repository));
    }
    if (request.is_refused) {
        return fail(call->why, ERROR_DENIED,
                    "too many scans were requested at the same time: request fewer platforms, or "
                    "try again later");
    }
    return json_array_size(request.scans) > 0
               ? OK
               : fail(call->why, ERROR_INVALID,
                      "there is nothing to scan: it is a chart or other data, or a remote has "
                      "fetched none of its platforms: pull it first");
}

const struct route routes_scan_queue[] = {
    LEADER_ROUTE(HTTP_GET_, "/api/v1/scans", ACCESS_LOGIN, .view = queue_show),
    LEADER_ROUTE(HTTP_POST_, "/api/v1/scans/request", ACCESS_LOGIN, .body = API_BODY_JSON,
                 .view = request_post),
    {},
};
