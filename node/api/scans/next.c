/* POST /api/v1/scans/next: a worker asks for its next jobs, and waits for some. */

#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/random.h"
#include "base/text/document.h"
#include "base/text/letters.h"
#include "node/access/image_key.h"
#include "node/access/token.h"
#include "node/api/operation.h"
#include "node/api/scans/queue.h"
#include "node/content/upkeep/upkeep.h"
#include "node/core/log_time.h"
#include "node/core/worker.h"
#include "node/http/caller.h"
#include "node/http/exchange.h"
#include "node/http/handler/cluster_key.h"
#include "node/http/handler/long_poll.h"
#include "node/http/response.h"
#include "node/scans/queue.h"
#include "node/scans/scheduler.h"
#include "store/catalog/scans/scanners.h"

#define PLACE "the request"
constexpr int WAIT_MAX_S = 60;
constexpr unsigned LOOK_MS = 100;
constexpr unsigned BUSY_MS = 2;
/* "Nothing waits" is only said once that is known. A survey may take this long. */
constexpr unsigned SURVEY_WAIT_MS = 25000;
constexpr uint64_t FUTURE_MS = 24 * 3600 * 1000;

struct question {
    struct scan_greeting greeting; /* Borrows from the body. */
    struct digest database; /* Algorithm 0: it has not loaded the one that the scanner names. */
    bool names_databases;   /* The body has "loaded". */
    bool is_leaving;
    uint64_t wait_ms, began_ms;
    bool has_greeted;
};

/* --- the question ----------------------------------------------------------------------------- */

static enum error check_scanner(struct api_call *call, struct scanner_record *scanner)
{
    if (catalog_scanner(call->txn, call->actor, scanner) != OK ||
        scanner->tool == SCANNER_NO_TOOL) {
        return fail(call->why, ERROR_DENIED,
                    BYTES_FMT " is not a scanner with a tool: see `caisson scanner list`",
                    BYTES_ARG(call->actor));
    }
    return OK;
}

static enum error read_word(struct api_call *call, const char *key, struct bytes *out)
{
    enum error error = document_text(call->body, PLACE, key, out, call->why);
    bool is_word = out->size > 0 && out->size <= SCAN_TEXT_MAX;

    for (size_t i = 0; is_word && i < out->size; i++) {
        is_word = out->data[i] >= ' ' && out->data[i] <= '~';
    }
    return error != OK || is_word
               ? error
               : fail(call->why, ERROR_INVALID, PLACE " needs %s: 1 to %u characters of ASCII", key,
                      SCAN_TEXT_MAX);
}

static enum error read_database(struct api_call *call, struct scan_greeting *out)
{
    struct bytes time = BYTES_NONE, *cause = &out->database_error;
    enum error error = document_text(call->body, PLACE, "database_time", &time, call->why);

    error = error != OK ? error
                        : document_text(call->body, PLACE, "database_error", cause, call->why);
    *cause = letters_start(*cause, SCAN_ERROR_MAX);
    if (error != OK || time.size == 0) {
        return error;
    }
    if (clock_parse(time, &out->database_ms) != OK) {
        return fail(call->why, ERROR_INVALID, "database_time must be an RFC 3339 time");
    }
    /* Its results would be refused, and every other worker's database would count as old. */
    if (out->database_ms > agreed_time_ms(call->worker) + FUTURE_MS) {
        out->database_ms = 0;
        *cause = BYTES_LITERAL("its database is dated more than a day in the future");
    }
    return OK;
}

/* "loaded": [{"name", "digest", "time"}]. For a short while after a change of the settings, a
 * worker still names what the scanner no longer does. The member is optional; without it, only
 * "database_time" counts. */
static enum error read_loaded(struct api_call *call, const struct scanner_record *scanner,
                              struct scanner_loaded *out)
{
    struct question *question = call->state;
    const json_t *list = json_object_get(call->body, "loaded"), *entry;
    size_t i;

    *out = (struct scanner_loaded){
        .built_ms[SCANNER_LOAD_DATABASE] = list == NULL ? question->greeting.database_ms : 0};
    json_array_foreach(list, i, entry)
    {
        struct bytes name = json_member_bytes(entry, "name");
        bool is_database = bytes_equal(name, scanner->database);
        enum scanner_load kind = is_database ? SCANNER_LOAD_DATABASE : SCANNER_LOAD_JAVA;
        struct digest digest;
        uint64_t built_ms;

        if (name.size == 0 || digest_parse(json_member_bytes(entry, "digest"), &digest) != OK ||
            clock_parse(json_member_bytes(entry, "time"), &built_ms) != OK) {
            return fail(call->why, ERROR_INVALID,
                        "each entry of loaded needs a name, a digest and an RFC 3339 time");
        }
        if ((is_database || bytes_equal(name, scanner->java_database)) &&
            built_ms <= agreed_time_ms(call->worker) + FUTURE_MS) {
            out->digests[kind] = digest;
            out->built_ms[kind] = built_ms;
        }
    }
    question->names_databases = list != NULL;
    question->database = out->digests[SCANNER_LOAD_DATABASE];
    return OK;
}

/* The time of the worker's database, or 0 if it may not scan with that one. */
static uint64_t usable_database_ms(const struct scheduler_view *view,
                                   const struct question *question)
{
    uint64_t built_ms = question->greeting.database_ms;

    return question->names_databases &&
                   scanner_database_is_replaced(&view->scanner, &question->database, built_ms)
               ? 0
               : built_ms;
}

/* The catalog learns of a database before any job is done with it. */
static enum error record_loaded(struct api_call *call, const struct scanner_record *scanner)
{
    struct scanner_loaded loaded;
    struct scan_visit visit;
    struct scheduler_view view;
    enum error error = read_loaded(call, scanner, &loaded);

    if (error != OK) {
        return error;
    }
    scan_queue_enter(call->worker->upkeep->scans, &visit);
    if (scan_visit_view(&visit, scanner->name, &view)) {
        uint64_t built_ms = scanner_loaded_is_news(call->txn, scanner, &loaded)
                                ? loaded.built_ms[SCANNER_LOAD_DATABASE]
                                : usable_database_ms(&view, call->state);

        if (scan_scheduler_is_newest_abandoned(&view, built_ms)) {
            loaded.abandoned_ms = view.scanner.newest_database_ms;
        }
    }
    scan_queue_leave(&visit);
    if (scanner_loaded_is_news(call->txn, scanner, &loaded)) {
        command_scanner_loaded(call->command, call->id, call->actor, scanner, &loaded);
    }
    return OK;
}

/* Further members are allowed: workers may be newer than the nodes. */
static enum error read_question(struct api_call *call)
{
    struct question *question = call->state;
    struct scanner_record scanner;
    int64_t wait_s = 0;
    enum error error = check_scanner(call, &scanner);

    error = error != OK ? error : read_word(call, "worker", &question->greeting.name);
    error = error != OK
                ? error
                : document_bool(call->body, PLACE, "leaving", &question->is_leaving, call->why);
    if (error != OK || question->is_leaving) {
        return error;
    }
    error = read_word(call, "tool_version", &question->greeting.tool_version);
    error = error != OK ? error : read_database(call, &question->greeting);
    error = error != OK
                ? error
                : document_int(call->body, PLACE, "wait", 0, WAIT_MAX_S, &wait_s, call->why);
    error = error != OK ? error
                        : document_bool(call->body, PLACE, "records_gaps",
                                        &question->greeting.records_gaps, call->why);
    question->wait_ms = (uint64_t)wait_s * 1000;
    question->greeting.number = random_u64();
    question->began_ms = clock_monotonic_ms();
    return error != OK ? error : record_loaded(call, &scanner);
}

/* --- the answer ------------------------------------------------------------------------------- */

/* NULL: no key could be made. */
static json_t *job_json(const struct scheduler_view *view, const struct scan_job *job,
                        uint64_t until_ms)
{
    const struct scan_image *image = &job->image;
    bool reads_layers = job->package_list.algorithm == 0;
    json_t *object =
        json_pack("{s:o, s:o, s:s?, s:s, s:o, s:o}", "repository", json_of_text(image->repository),
                  "digest", json_of_digest(image->digest), "platform",
                  image->platform[0] != '\0' ? image->platform : NULL, "read",
                  reads_layers ? "layers" : "packages", "findings",
                  json_of_text_or_null(job->fingerprint), "until", json_of_time(until_ms));
    struct buffer key;

    /* Without this, a worker of version 0.11 would not report an incomplete result. */
    json_object_set_new(object, "gates_know_gaps", json_true());
    if (!reads_layers) {
        json_object_set_new(object, "packages", json_of_digest(&job->package_list));
        return object;
    }
    buffer_init(&key, TOKEN_MAX);
    if (image_key_write(view->txn, view->scanner.name, image->repository, image->digest,
                        view->now_ms / 1000, &key) == OK) {
        json_object_set_new(object, "key", json_of_text(buffer_view(&key)));
    } else {
        json_decref(object);
        object = NULL;
    }
    buffer_release(&key);
    return object;
}

/* What one look at the queue has found. */
struct queue_finding {
    json_t *jobs;
    bool is_final;  /* There is no point in waiting. */
    bool is_unsure; /* There may be jobs that the queue has not found yet. */
    enum error error;
    struct reason why;
};

static void take_jobs(const struct scheduler_view *view, struct scan_worker *worker,
                      struct queue_finding *out)
{
    struct scan_job jobs[SCAN_BATCH_MAX];
    size_t n = scan_scheduler_take(view, worker, jobs, &out->is_unsure);

    out->is_unsure |= !scan_scheduler_is_settled(view->scheduler);
    out->jobs = n > 0 ? json_array() : NULL;
    for (size_t i = 0; i < n; i++) {
        if (json_array_append_new(out->jobs, job_json(view, &jobs[i], worker->until_ms)) != 0) {
            out->error = fail(&out->why, ERROR_UNAVAILABLE, "no key could be created for the job");
            scan_line_dismiss(&view->scheduler->line, bytes_of_string(worker->name));
            return;
        }
    }
}

static void find_jobs(struct api_call *call, struct scan_visit *visit, struct queue_finding *out)
{
    struct question *question = call->state;
    struct scan_greeting greeting = question->greeting;
    struct scan_worker *worker;
    struct scheduler_view view;
    struct scan_line *line;

    if (!scan_visit_view(visit, call->actor, &view)) {
        out->error = visit->is_leader
                         ? fail(&out->why, ERROR_DENIED, "the scanner has just been removed")
                         : fail(&out->why, ERROR_UNAVAILABLE, "the leader has changed");
        return;
    }
    line = &view.scheduler->line;
    if (question->is_leaving) {
        scan_line_dismiss(line, question->greeting.name);
        out->is_final = true;
        return;
    }
    greeting.database_ms = usable_database_ms(&view, question);
    worker = question->has_greeted ? scan_line_resume(line, greeting.number, view.now_ms) : NULL;
    /* The scanner's database may be replaced while the worker waits. */
    if (worker != NULL && worker->database_ms != greeting.database_ms) {
        question->has_greeted = false;
    }
    worker = question->has_greeted ? worker : scan_line_greet(line, &greeting, view.now_ms);
    if (worker == NULL && !question->has_greeted) {
        out->error = fail(&out->why, ERROR_UNAVAILABLE, "%u workers of this scanner are busy",
                          SCAN_WORKERS_MAX);
    } else if (worker == NULL) {
        out->is_final = true; /* It has asked again meanwhile, or has left. */
    } else if (!question->has_greeted) {
        /* The next visit first takes its database into account. */
        question->has_greeted = true;
        out->is_unsure = true;
    } else if (worker->database_ms != 0) {
        take_jobs(&view, worker, out);
        out->is_unsure |= visit->has_changes;
    }
}

static unsigned look(struct exchange *exchange, bool is_over)
{
    struct api_call *call = api_call_of(exchange);
    const struct question *question = call->state;
    uint64_t waited_ms = clock_monotonic_ms() - question->began_ms;
    struct queue_finding found = {.error = OK};
    struct scan_visit visit;

    if (is_over && !question->is_leaving) {
        exchange_fail_later(exchange, 0, &(struct reason){"this node is stopping"});
        return 0;
    }
    if (!exchange_is_confirmed(exchange)) {
        return 0;
    }
    scan_queue_enter(call->worker->upkeep->scans, &visit);
    find_jobs(call, &visit, &found);
    scan_queue_leave(&visit);
    if (found.error != OK) {
        json_decref(found.jobs);
        exchange_fail(exchange, found.error, &found.why);
    } else if (found.jobs != NULL) {
        exchange_answer_json(exchange, 200, json_pack("{s:o}", "jobs", found.jobs));
    } else if (found.is_unsure && waited_ms < SURVEY_WAIT_MS) {
        return waited_ms < LOOK_MS ? BUSY_MS : LOOK_MS;
    } else if (!found.is_final && waited_ms < question->wait_ms) {
        return LOOK_MS;
    } else if (found.is_unsure && question->wait_ms == 0) {
        exchange_fail_later(exchange, 0,
                            &(struct reason){"the leader is still looking for images to scan"});
    } else {
        exchange_answer(exchange, 204, NULL, BYTES_NONE);
    }
    return 0;
}

static void start_looking(struct exchange *exchange)
{
    long_poll(exchange, look);
}

static void wait_for_jobs(struct api_call *call)
{
    cluster_token_key_ensure(call->exchange, start_looking);
}

static void next_post(struct exchange *exchange)
{
    if (!long_poll_goes_to_leader(exchange)) {
        api_run(exchange);
    }
}

const struct route routes_scan_next[] = {
    ROUTE_ROW(HTTP_POST_, "/api/v1/scans/next", ACCESS_LOGIN, next_post,
              (&(const struct api_operation){.body = API_BODY_JSON,
                                             .body_max = 16 * 1024,
                                             .state_size = sizeof(struct question),
                                             .change = read_question,
                                             .retries = true,
                                             .then = wait_for_jobs}),
              false),
    {},
};
