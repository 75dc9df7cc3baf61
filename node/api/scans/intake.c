#include "node/api/scans/intake.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/json_span.h"
#include "base/memory.h"
#include "base/pool.h"
#include "base/text/document.h"
#include "base/text/letters.h"
#include "node/api/operation.h"
#include "node/content/blob_serve.h"
#include "node/content/memory_claim.h"
#include "node/content/replicate.h"
#include "node/content/upkeep/upkeep.h"
#include "node/core/worker.h"
#include "node/http/background.h"
#include "node/http/exchange.h"
#include "node/http/handler/at_leader.h"
#include "node/http/handler/fresh.h"
#include "node/http/response.h"
#include "node/scans/blob_load.h"
#include "node/scans/blob_save.h"
#include "node/scans/queue.h"
#include "promotion/evidence/scan_result.h"
#include "promotion/evidence/signature.h"
#include "promotion/reports/scan_report.h"
#include "promotion/scans/migrations/former_news.h"
#include "promotion/scans/migrations/former_result.h"
#include "promotion/scans/scan_changes.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/content.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/level.h"
#include "store/catalog/placement.h"
#include "store/catalog/scans/scan_commands.h"
#include "store/catalog/scans/scanners.h"
#include "store/catalog/scans/scans.h"

#include <stdlib.h>
#include <string.h>

/* Changes go to the leader, which has the claims. A signed statement needs no claim, so that a
 * change of leader does not waste it. */

static_assert(SCAN_PACKAGES_MAX <= (size_t)REPLICATE_SIZE_MAX, "lists are copied from memory");
static_assert(SCAN_UNCHANGED_MAX <= SCAN_SAME_MAX, "one statement is one command");
/* NOLINTNEXTLINE(misc-redundant-expression): equal today, but set apart. */
static_assert(SCAN_CHANGES_MAX <= SCAN_NEWS_MAX, "the command carries them");

/* The state of every route here begins with this. */
struct sender {
    struct digest image; /* Algorithm 0: the route has none. */
    /* As it was when the request began, for the command, which is refused if that has changed. */
    enum scanner_tool tool;
    uint8_t pem[SCANNER_KEY_MAX];
    size_t pem_size;
};

static struct scan_queue *queue_of(const struct api_call *call)
{
    return call->worker->upkeep->scans;
}

static struct scanner_record scanner_of(const struct api_call *call)
{
    const struct sender *sender = call->state;

    return (struct scanner_record){
        .name = call->actor, .tool = sender->tool, .key = bytes_of(sender->pem, sender->pem_size)};
}

static enum error sender_find(struct exchange *exchange, struct catalog_txn *txn,
                              struct sender *out, struct reason *why)
{
    struct bytes name = exchange_parameter(exchange, "scanner"), actor = exchange_actor(exchange);
    struct bytes digest = exchange_parameter(exchange, "digest");
    struct scanner_record scanner;

    if (name.size > 0 && !bytes_equal(name, actor)) {
        return fail(why, ERROR_DENIED, "only the scanner's own account may do this");
    }
    if (catalog_scanner(txn, actor, &scanner) != OK || scanner.tool == SCANNER_NO_TOOL) {
        return fail(why, ERROR_DENIED,
                    BYTES_FMT " is not a scanner with a tool: see `caisson scanner list`",
                    BYTES_ARG(actor));
    }
    if (digest.size > 0 && digest_parse(digest, &out->image) != OK) {
        return fail(why, ERROR_INVALID, "the path must contain the digest of an image");
    }
    CHECK(scanner.key.size <= sizeof out->pem);
    out->tool = scanner.tool;
    out->pem_size = scanner.key.size;
    memcpy(out->pem, scanner.key.data, scanner.key.size);
    return OK;
}

static enum error sender_check(struct api_call *call)
{
    return sender_find(call->exchange, call->txn, call->state, call->why);
}

/* --- package lists ---------------------------------------------------------------------------- */

struct list_state {
    struct sender sender;
    struct digest digest;
    uint64_t size;
    struct replicate replicate;
};

static enum error list_offer(struct api_call *call)
{
    const struct list_state *list = call->state;
    const struct scanner_record scanner = scanner_of(call);
    const struct scan_blob blob = {
        list->digest,
        list->size,
        placement_slot_of_digest(&list->digest),
        {list->replicate.holders, list->replicate.n_holders, list->replicate.as_of_ms, BYTES_NONE}};

    command_scan_list(call->command, call->id, call->actor, &scanner, &list->sender.image, &blob);
    call->answer = json_pack("{s:o}", "packages", json_of_digest(&blob.digest));
    return OK;
}

static void list_stored_cb(struct replicate *request, enum error error, const struct reason *why)
{
    static const struct api_operation offer = {.state_size = sizeof(struct list_state),
                                               .change = list_offer};
    struct exchange *exchange = request->data;
    struct list_state *list = exchange_data(exchange);

    if (error == OK) {
        api_continue(exchange, &offer, NULL, list);
        free(list);
    } else {
        exchange_fail(exchange, error, why);
    }
    exchange_release(exchange);
}

/* A node never unpacks a list: only the scanner reads it, in its sandbox. */
static void list_body_cb(struct exchange *exchange, struct bytes body)
{
    struct list_state *list = exchange_data(exchange);

    if (!bytes_starts_with(body, BYTES_LITERAL("\x1f\x8b"))) {
        exchange_fail(exchange, ERROR_INVALID,
                      &(struct reason){"a package list must be compressed with gzip"});
        return;
    }
    digest_of(DIGEST_SHA256, body, &list->digest);
    list->size = body.size;
    list->replicate.data = exchange;
    exchange_hold(exchange);
    replicate_start(exchange_worker(exchange), &list->replicate, BYTES_NONE, &list->digest, body,
                    list_stored_cb);
}

static void list_put(struct exchange *exchange)
{
    struct worker *worker = exchange_worker(exchange);
    struct list_state *list;
    struct catalog_txn txn;
    struct reason why;
    enum error error;

    if (goes_to_leader(exchange)) {
        return;
    }
    list = memory_zero(sizeof *list);
    exchange_set_data(exchange, list, free);
    catalog_read(worker->catalog, &txn);
    error = sender_find(exchange, &txn, &list->sender, &why);
    catalog_read_end(&txn);
    if (error != OK) {
        exchange_fail(exchange, error, &why);
    } else if (!scan_queue_is_claimed(worker->upkeep->scans, exchange_actor(exchange),
                                      &list->sender.image)) {
        exchange_fail_as(exchange, 409, "CONFLICT", NULL,
                         "no worker has a job for this image: the job timed out, or the leader has "
                         "changed; request the next job");
    } else {
        exchange_read_body(exchange, SCAN_PACKAGES_MAX, list_body_cb);
    }
}

static void list_serve(struct exchange *exchange)
{
    struct sender sender = {.pem_size = 0};
    struct blob_record blob;
    struct scan_record row;
    struct catalog_txn txn;
    struct reason why;
    enum error error;

    catalog_read(exchange_worker(exchange)->catalog, &txn);
    error = sender_find(exchange, &txn, &sender, &why);
    if (error == OK && (catalog_scan(&txn, &sender.image, exchange_actor(exchange), &row) != OK ||
                        !row.has_result || row.result.package_list.algorithm == 0 ||
                        catalog_blob(&txn, &row.result.package_list, &blob) != OK)) {
        error = fail(&why, ERROR_NOT_FOUND, "the scanner has no package list of this image");
    }
    catalog_read_end(&txn);
    if (error == OK) {
        blob_serve(exchange, &row.result.package_list, &blob, false);
    } else {
        exchange_fail(exchange, error, &why);
    }
}

static void list_get(struct exchange *exchange)
{
    exchange_read_fresh(exchange, FRESH_LATEST, list_serve);
}

/* --- signed statements ------------------------------------------------------------------------ */

struct signed_state {
    struct sender sender;
    struct bytes envelope; /* The exchange keeps it; data NULL: it was not read yet. */
    size_t need;           /* The memory for all steps, in bytes; 0: it was not claimed yet. */
    struct memory_claim claim;
    /* Results of the work on other threads. */
    enum error error;
    struct reason why;
    struct scan_reduced result;
    struct scan_unchanged_list same;
    /* A result is stored as a blob:
     *
     *   read it --> save the blob --> load the report before it --> compare --> propose */
    bool is_former; /* The cluster is below LEVEL_12. */
    bool is_saved;
    struct scan_save save;
    /* The result before it. The digest has algorithm 0 if there is no blob to load, and the summary
     * is empty if there is nothing to compare. */
    struct digest before;
    struct buffer before_summary, before_text, news;
    struct manifest_load load;
    struct pool_work comparison;
    struct api_call *call;
};

static void signed_release(void *data)
{
    struct signed_state *state = data;

    scan_reduced_release(&state->result);
    free(state->same.images);
    buffer_release(&state->before_summary);
    buffer_release(&state->before_text);
    buffer_release(&state->news);
    memory_claim_end(&state->claim);
}

/* Off the loop: a report may have megabytes. */
static void signed_read(void *data)
{
    struct signed_state *state = data;
    const struct sender *sender = &state->sender;
    uint8_t key[SIGNATURE_KEY_SIZE];
    json_t *statement = NULL;

    memory_give_back(state->need);
    state->error = signature_key_of_pem(bytes_of(sender->pem, sender->pem_size), key)
                       ? scan_envelope_open(state->envelope, bytes_of(key, sizeof key), &statement,
                                            &state->why)
                       : fail(&state->why, ERROR_DENIED, "the scanner's key is not an Ed25519 key");
    if (state->error == OK) {
        state->error =
            sender->image.algorithm != 0
                ? scan_result_read(statement, &sender->image, &state->result, &state->why)
                : scan_same_read(statement, &state->same, &state->why);
    }
    json_decref(statement);
    if (state->error == OK && sender->image.algorithm != 0 && state->is_former) {
        former_result_make(&state->result);
    }
    memory_give_back(state->need);
}

/* A scan may have begun before its database was replaced. The API lets a worker omit which one it
 * used. */
static enum error check_database(struct api_call *call, uint64_t built_ms)
{
    struct bytes text = api_query(call, "database");
    struct scanner_record scanner;
    struct digest digest;

    if (text.size == 0) {
        return OK;
    }
    if (digest_parse(text, &digest) != OK) {
        return fail(call->why, ERROR_INVALID, "database must be the digest of a manifest");
    }
    return catalog_scanner(call->txn, call->actor, &scanner) == OK &&
                   scanner_database_is_replaced(&scanner, &digest, built_ms)
               ? fail(call->why, ERROR_CONFLICT,
                      "the scanner's database was replaced during the scan, which will be repeated")
               : OK;
}

/* The statement's tree and the rows that are made of it are gone before the two reports are opened.
 * Beside either, there are a few copies of the text. */
static size_t signed_need(struct api_call *call)
{
    const struct sender *sender = call->state;
    size_t size = call->text.size + 1;
    struct blob_record before;
    struct scan_record row;

    if (sender->image.algorithm != 0 &&
        catalog_scan(call->txn, &sender->image, call->actor, &row) == OK && row.has_result &&
        row.result.findings.algorithm != 0 &&
        catalog_blob(call->txn, &row.result.findings, &before) == OK && before.size > size) {
        size = (size_t)before.size;
    }
    return 4 * size + json_tree_size_max(size, SCAN_VALUES_MAX);
}

static void claimed_cb(void *call)
{
    api_resume(call);
}

static void claim_memory(struct api_call *call)
{
    struct signed_state *state = call->state;

    memory_claim_start(call->worker, &state->claim, exchange_background_client(call->exchange),
                       state->need, claimed_cb, call);
}

/* Have the statement read in the background, then let write make the command. */
static enum error signed_change(struct api_call *call, api_step write)
{
    struct signed_state *state = call->state;

    if (state->need == 0) {
        state->need = signed_need(call);
        if (state->need > BACKGROUND_SMALL_CLAIM) {
            call->wait = claim_memory;
            return OK;
        }
    }
    if (state->envelope.data == NULL) {
        state->envelope = call->text.size > 0 ? call->text : BYTES_LITERAL("");
        state->is_former = catalog_level(call->txn) < LEVEL_12;
        call->work = signed_read;
        return OK;
    }
    return state->error == OK ? write(call) : fail(call->why, state->error, "%s", state->why.text);
}

/* --- results ---------------------------------------------------------------------------------- */

/* In the pool. If the findings before cannot be read, all are news: better twice than never. */
static void compare_work(struct pool_work *work)
{
    struct signed_state *state = container_of(work, struct signed_state, comparison);
    struct scan_report *before = scan_report_open(buffer_view(&state->before_text));
    struct scan_report *now = scan_report_open(buffer_view(&state->result.report));
    json_t *summary = NULL, *changes;

    CHECK(now != NULL);
    (void)json_parse(buffer_view(&state->before_summary), SCAN_DETAILS_MAX, &summary, NULL);
    changes = scan_changes(summary, before != NULL ? before : &(struct scan_report){}, now);
    if (state->is_former) {
        former_news_make(changes);
    }
    buffer_init(&state->news, SCAN_NEWS_MAX);
    if (json_array_size(changes) > 0) {
        json_write(&state->news, changes);
    }
    CHECK(buffer_status(&state->news) == OK);
    json_decref(changes);
    json_decref(summary);
    scan_report_close(now);
    scan_report_close(before);
    memory_give_back(state->need);
}

static void compared_cb(struct pool_work *work)
{
    api_resume(container_of(work, struct signed_state, comparison)->call);
}

static void before_loaded_cb(struct manifest_load *load, enum error error, struct bytes content)
{
    struct signed_state *state = container_of(load, struct signed_state, load);

    if (error == OK) {
        buffer_append(&state->before_text, content);
    }
    pool_start(&state->call->worker->loop, &state->comparison, compare_work, compared_cb);
}

static void saved_cb(struct scan_save *save, enum error error, const struct reason *why)
{
    struct signed_state *state = container_of(save, struct signed_state, save);

    state->is_saved = true;
    if (error != OK) {
        state->error = fail(&state->why, error, "%s", why->text);
        api_resume(state->call);
    } else if (state->before.algorithm != 0) {
        scan_blob_load(state->call->worker, &state->load, &state->before, before_loaded_cb);
    } else if (state->before_summary.size > 0) {
        pool_start(&state->call->worker->loop, &state->comparison, compare_work, compared_cb);
    } else {
        api_resume(state->call);
    }
}

static void save_report(struct api_call *call)
{
    struct signed_state *state = call->state;

    state->call = call;
    scan_save_start(call->worker, &state->save, &state->result.digest,
                    buffer_view(&state->result.report), saved_cb);
}

/* Note what the result is to be compared with. */
static void find_before(struct api_call *call)
{
    struct signed_state *state = call->state;
    struct scan_record row = scan_row_read(call->txn, &state->sender.image, call->actor);

    if (digest_equal(&row.result.findings, &state->result.digest)) {
        return;
    }
    state->before = row.result.findings;
    buffer_init(&state->before_summary, SCAN_DETAILS_MAX);
    buffer_append(&state->before_summary, row.result.details);
    buffer_init(&state->before_text, SCAN_REPORT_MAX);
    if (state->before.algorithm == 0) {
        buffer_append(&state->before_text, row.result.details);
    }
}

static enum error result_write(struct api_call *call)
{
    struct signed_state *state = call->state;
    const struct scan_reduced *result = &state->result;
    const struct scanner_record scanner = scanner_of(call);
    struct kept_result kept = {.tool_version = bytes_of_string(result->tool_version),
                               .database_ms = result->database_ms,
                               .system = bytes_of_string(result->system),
                               .n_packages = result->n_packages,
                               .package_list = result->packages};
    char fingerprint[DIGEST_TEXT_MAX];
    struct buffer summary;
    enum error error;

    if (strcmp(result->tool, scanner_tool_names[scanner.tool]) != 0) {
        return fail(call->why, ERROR_DENIED, "the report is by %s, but the scanner's tool is %s",
                    result->tool, scanner_tool_names[scanner.tool]);
    }
    error = check_database(call, result->database_ms);
    if (error != OK) {
        return error;
    }
    if (!state->is_saved) {
        find_before(call);
        call->wait = save_report;
        return OK;
    }
    digest_format(&result->fingerprint, fingerprint);
    kept.fingerprint = bytes_of_string(fingerprint);
    buffer_init(&summary, SCAN_DETAILS_MAX);
    json_write(&summary, result->summary);
    CHECK(buffer_status(&summary) == OK); /* All its members have small limits. */
    kept.details = buffer_view(&summary);
    command_scan_stored(call->command, call->id, call->actor, &scanner, &state->sender.image, &kept,
                        &state->save.blob, buffer_view(&state->news));
    buffer_release(&summary);
    return OK;
}

static enum error result_change(struct api_call *call)
{
    return signed_change(call, result_write);
}

/* If a newer result came first, or the image is gone, the job is over all the same. */
static enum error job_refused(struct api_call *call, const struct command_result *result)
{
    const struct sender *sender = call->state;

    if (result->error == ERROR_CONFLICT || result->error == ERROR_MANIFEST_UNKNOWN) {
        scan_queue_done(queue_of(call), call->actor, &sender->image);
    }
    return result->error;
}

static void result_answer(struct api_call *call)
{
    const struct signed_state *state = call->state;

    scan_queue_done(queue_of(call), call->actor, &state->sender.image);
    exchange_answer_json(
        call->exchange, 200,
        json_pack("{s:o}", "findings", json_of_digest(&state->result.fingerprint)));
}

/* --- the same findings as before -------------------------------------------------------------- */

static enum error same_write(struct api_call *call)
{
    const struct scan_unchanged_list *same = &((struct signed_state *)call->state)->same;
    const struct scanner_record scanner = scanner_of(call);
    enum error error = check_database(call, same->database_ms);
    struct scan_renewal *images;
    char *texts;

    if (error != OK) {
        return error;
    }
    images = memory_zero_array(same->n_images, sizeof *images);
    texts = memory_alloc_array(same->n_images, DIGEST_TEXT_MAX);
    for (size_t i = 0; i < same->n_images; i++) {
        char *fingerprint = texts + i * DIGEST_TEXT_MAX;

        digest_format(&same->images[i].findings, fingerprint);
        images[i] = (struct scan_renewal){same->images[i].subject, bytes_of_string(fingerprint)};
    }
    command_scan_same(call->command, call->id, call->actor, &scanner,
                      bytes_of_string(same->tool_version), same->database_ms, images,
                      same->n_images);
    free(images);
    free(texts);
    return OK;
}

static enum error same_change(struct api_call *call)
{
    return signed_change(call, same_write);
}

/* Keep the images that are up to date now. The others had other findings after all. */
static enum error same_view(struct api_call *call)
{
    struct scan_unchanged_list *same = &((struct signed_state *)call->state)->same;
    struct scan_record row;
    size_t n = 0;

    for (size_t i = 0; i < same->n_images; i++) {
        if (catalog_scan(call->txn, &same->images[i].subject, call->actor, &row) == OK &&
            row.has_result && row.result.database_ms >= same->database_ms) {
            same->images[n++] = same->images[i];
        }
    }
    same->n_images = n;
    return OK;
}

static void same_answer(struct api_call *call)
{
    const struct scan_unchanged_list *same = &((struct signed_state *)call->state)->same;

    for (size_t i = 0; i < same->n_images; i++) {
        scan_queue_done(queue_of(call), call->actor, &same->images[i].subject);
    }
    exchange_answer_json(
        call->exchange, 200,
        json_pack("{s:I}", "renewed", (json_int_t)scan_same_count(call->result->body)));
}

/* --- failures --------------------------------------------------------------------------------- */

#define FAILURE "the failure"

struct failure_state {
    struct sender sender;
    unsigned n_tries;
};

static enum error failure_read(struct api_call *call, char cause[SCAN_CAUSE_MAX + 1],
                               struct scan_failure *out)
{
    static const char *const members[] = {"cause", "tool_version", "database_time", NULL};
    struct bytes time = BYTES_NONE;
    const char *text = NULL;

    if (api_check_members(call, FAILURE, members) != OK ||
        document_string(call->body, FAILURE, "cause", &text, call->why) != OK ||
        document_text(call->body, FAILURE, "tool_version", &out->tool_version, call->why) != OK ||
        document_text(call->body, FAILURE, "database_time", &time, call->why) != OK) {
        return ERROR_INVALID;
    }
    if (text == NULL || out->tool_version.size > SCAN_LABEL_MAX ||
        (time.size > 0 && clock_parse(time, &out->database_ms) != OK)) {
        return fail(call->why, ERROR_INVALID,
                    "a failure needs a cause; tool_version is limited to %d characters, and "
                    "database_time must be an RFC 3339 time",
                    SCAN_LABEL_MAX);
    }
    letters_copy(cause, SCAN_CAUSE_MAX + 1, text, strlen(text));
    out->cause = bytes_of_string(cause);
    return OK;
}

static enum error failure_change(struct api_call *call)
{
    struct failure_state *state = call->state;
    const struct scanner_record scanner = scanner_of(call);
    struct scan_failure failure = {.database_ms = 0};
    char cause[SCAN_CAUSE_MAX + 1];

    if (failure_read(call, cause, &failure) != OK) {
        return ERROR_INVALID;
    }
    state->n_tries = scan_queue_fail(queue_of(call), call->actor, &state->sender.image);
    if (state->n_tries >= SCAN_TRIES) {
        command_scan_failure(call->command, call->id, call->actor, &scanner, &state->sender.image,
                             &failure);
    }
    return OK;
}

static void failure_answer(struct api_call *call)
{
    const struct failure_state *state = call->state;

    if (call->result != NULL) {
        scan_queue_done(queue_of(call), call->actor, &state->sender.image);
    }
    exchange_answer_json(
        call->exchange, 200,
        json_pack("{s:i, s:b}", "tries", (int)state->n_tries, "recorded", call->result != NULL));
}

/* --- routes ----------------------------------------------------------------------------------- */

static void run_at_leader(struct exchange *exchange)
{
    if (!goes_to_leader(exchange)) {
        api_run(exchange);
    }
}

/* Without dry runs: the steps change the queue, too. */
#define LEADER_ROUTE(methods, pattern, ...)                                                        \
    ROUTE_ROW(methods, pattern, ACCESS_LOGIN, run_at_leader,                                       \
              (&(const struct api_operation){__VA_ARGS__}), false)

const struct route routes_scan_intake[] = {
    ROUTE(HTTP_PUT_, "/api/v1/scans/{digest}/{scanner}/packages", ACCESS_LOGIN, list_put),
    ROUTE(HTTP_GET_, "/api/v1/scans/{digest}/{scanner}/packages", ACCESS_LOGIN, list_get),
    LEADER_ROUTE(HTTP_PUT_, "/api/v1/scans/{digest}/{scanner}", .check = sender_check,
                 .body = API_BODY_TEXT, .body_max = SCAN_ENVELOPE_MAX,
                 .state_size = sizeof(struct signed_state), .state_release = signed_release,
                 .change = result_change, .refused = job_refused, .then = result_answer),
    LEADER_ROUTE(HTTP_POST_, "/api/v1/scans/same", .check = sender_check, .body = API_BODY_TEXT,
                 .body_max = (size_t)1024 * 1024, .state_size = sizeof(struct signed_state),
                 .state_release = signed_release, .change = same_change, .view = same_view,
                 .then = same_answer),
    LEADER_ROUTE(HTTP_POST_, "/api/v1/scans/{digest}/{scanner}/failure", .check = sender_check,
                 .body = API_BODY_JSON, .state_size = sizeof(struct failure_state),
                 .change = failure_change, .refused = job_refused, .then = failure_answer),
    {},
};
