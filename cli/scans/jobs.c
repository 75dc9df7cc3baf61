#include "cli/scans/jobs.h"

#include "base/clock.h"
#include "base/json.h"
#include "base/memory.h"
#include "cli/answers.h"
#include "cli/backup/scratch.h"
#include "cli/quantity.h"
#include "cli/report.h"
#include "cli/scans/fetch.h"
#include "cli/transfer/endpoint.h"
#include "promotion/evidence/scan_result.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

constexpr unsigned ROUND_MS = 60000;
/* A node's machine may die without closing its connections. */
constexpr unsigned ASK_S = 60; /* More than a request for jobs waits. */
constexpr unsigned SEND_S = 300;
#define JSON_TYPE "Content-Type: application/json"
constexpr size_t ANSWER_MAX = 1 << 20;

struct job {
    const char *repository, *digest_text;
    struct digest digest;
    const char *key;                  /* To read the layers; NULL: match the package list. */
    struct digest packages, findings; /* Algorithm 0: none. */
    bool gates_know_gaps;             /* The cluster lets no incomplete result pass. */
};

/* The path of a job's result, with a suffix. */
#define JOB_PATH(worker, job, suffix)                                                              \
    CLI_PATH("/api/v1/scans/%s/%s" suffix, (job)->digest_text, (worker)->file.scanner)

/* --- requests --------------------------------------------------------------------------------- */

/* A request that has to succeed. The caller releases the answer in any case. */
static enum error demand(const struct job_runner *worker, const struct endpoint_ask *ask,
                         const char *what, struct endpoint_answer *answer, struct reason *why)
{
    enum error error;

    while (atomic_load(&worker->is_leaving)) {
        pause();
    }
    error = endpoint_ask(worker->endpoint, ask, answer, why);
    return error == OK && answer->status >= 300
               ? endpoint_refused(worker->endpoint, answer, what, why)
               : error;
}

static enum error send_bytes(const struct job_runner *worker, const char *method, const char *path,
                             const char *type, struct bytes body, const char *what,
                             struct reason *why)
{
    const struct endpoint_ask ask = {
        .method = method, .path = path, .headers = {type}, .body = body, .timeout_s = SEND_S};
    struct endpoint_answer answer;
    enum error error = demand(worker, &ask, what, &answer, why);

    endpoint_answer_release(&answer);
    return error;
}

enum error jobs_ask(const struct job_runner *worker, const char *path, json_t *body,
                    const char *what, json_t **out, struct reason *why)
{
    struct endpoint_ask ask = {
        .method = "GET", .path = path, .limit = ANSWER_MAX, .timeout_s = ASK_S};
    struct endpoint_answer answer;
    struct buffer text;
    enum error error;

    buffer_init(&text, ANSWER_MAX);
    if (body != NULL) {
        json_write(&text, body);
        json_decref(body);
        ask.method = "POST";
        ask.headers[0] = JSON_TYPE;
        ask.body = buffer_view(&text);
    }
    error = demand(worker, &ask, what, &answer, why);
    if (out != NULL) {
        *out = NULL;
    }
    if (error == OK && out != NULL && answer.status != 204 &&
        json_parse(buffer_view(&answer.body), ANSWER_MAX, out, NULL) != OK) {
        error = fail(why, ERROR_INVALID, "the answer of %s with %s is not JSON",
                     worker->client.server, what);
    }
    endpoint_answer_release(&answer);
    buffer_release(&text);
    return error;
}

json_t *jobs_cause(const struct reason *why)
{
    struct buffer quoted;
    json_t *cause;

    buffer_init(&quoted, 8 * sizeof why->text);
    json_escape(&quoted, bytes_of_string(why->text));
    cause = json_loads(buffer_string(&quoted), JSON_DECODE_ANY, NULL);
    buffer_release(&quoted);
    return cause;
}

/* It names the database, which the registry may have replaced during the scan. */
static enum error send_signed(const struct job_runner *worker, const char *method, const char *path,
                              const json_t *statement, struct reason *why)
{
    char database[DIGEST_TEXT_MAX], address[CLI_URL_MAX];
    struct buffer envelope;
    enum error error;

    digest_format(&worker->database.digest, database);
    snprintf(address, sizeof address, "%s?database=%s", path, database);
    buffer_init(&envelope, SCAN_ENVELOPE_MAX);
    error = scan_envelope_sign(statement, worker->file.private_key, &envelope, why);
    if (error == OK) {
        error = send_bytes(worker, method, address, JSON_TYPE, buffer_view(&envelope), "the result",
                           why);
    }
    buffer_release(&envelope);
    return error;
}

/* --- one job ---------------------------------------------------------------------------------- */

static bool read_digest(const json_t *object, const char *key, struct digest *out)
{
    bool is_read = digest_parse(json_member_bytes(object, key), out) == OK;

    if (!is_read) {
        *out = (struct digest){};
    }
    return is_read;
}

static enum error read_job(const json_t *object, struct job *job, struct reason *why)
{
    const char *read = cli_text(object, "read");

    *job =
        (struct job){.repository = json_member_string(object, "repository"),
                     .digest_text = json_member_string(object, "digest"),
                     .gates_know_gaps = json_is_true(json_object_get(object, "gates_know_gaps"))};
    (void)read_digest(object, "findings", &job->findings);
    if (strcmp(read, "layers") == 0) {
        job->key = json_member_string(object, "key");
    } else if (strcmp(read, "packages") == 0) {
        (void)read_digest(object, "packages", &job->packages);
    }
    return job->repository != NULL && read_digest(object, "digest", &job->digest) &&
                   (job->key != NULL || job->packages.algorithm != 0)
               ? OK
               : fail(why, ERROR_UNSUPPORTED,
                      "the cluster sent a job that this worker does not understand: upgrade the "
                      "worker");
}

/* Hands in the package list, and sets its digest. */
static enum error scan_layers(struct job_runner *worker, struct job *job,
                              struct tool_result *result, struct reason *why)
{
    const struct tool_database *java_index = &worker->java_index.loaded;
    json_t *gaps = json_array();
    char layout[PATH_MAX];
    enum error error = scratch_make(layout, why);

    if (error == OK) {
        error = fetch_image(&worker->client, job->key, job->repository, &job->digest, layout, gaps,
                            why);
    }
    if (error == OK) {
        error = tool_scan_image(&worker->tool, &worker->database.loaded,
                                java_index->time_ms != 0 ? java_index : NULL, layout, gaps, result,
                                why);
    }
    scratch_remove(layout);
    json_decref(gaps);
    if (error != OK || result->packages.size == 0) {
        return error;
    }
    digest_of(DIGEST_SHA256, buffer_view(&result->packages), &job->packages);
    return send_bytes(worker, "PUT", JOB_PATH(worker, job, "/packages"),
                      "Content-Type: application/gzip", buffer_view(&result->packages),
                      "the package list", why);
}

static enum error scan_packages(struct job_runner *worker, const struct job *job,
                                struct tool_result *result, struct reason *why)
{
    const struct endpoint_ask ask = {
        .method = "GET", .path = JOB_PATH(worker, job, "/packages"), .limit = SCAN_PACKAGES_MAX};
    struct endpoint_answer answer;
    struct digest found;
    enum error error = demand(worker, &ask, "the package list", &answer, why);

    if (error == OK) {
        digest_of(DIGEST_SHA256, buffer_view(&answer.body), &found);
        error = digest_equal(&found, &job->packages)
                    ? tool_scan_packages(&worker->tool, &worker->database.loaded,
                                         buffer_view(&answer.body), result, why)
                    : fail(why, ERROR_DIGEST, "the package list does not match its digest");
    }
    endpoint_answer_release(&answer);
    return error;
}

/* Hand in the result, unless a package list has the findings that the registry knows. */
static enum error hand_in(const struct job_runner *worker, const struct job *job,
                          const struct tool_result *result, bool *is_same, struct reason *why)
{
    /* A gate can allow a gap, but not a result that proves nothing. Earlier clusters know only the
     * latter. */
    bool is_gap_enough = job->gates_know_gaps && result->gaps != NULL;
    const struct scan_run run = {.subject = job->digest,
                                 .tool = worker->tool.name,
                                 .tool_version = worker->tool.version,
                                 .finished_ms = clock_wall_ms(),
                                 .database_ms = worker->database.loaded.time_ms,
                                 .system = result->system,
                                 .n_packages = result->n_packages,
                                 .installed = result->installed,
                                 .nothing = is_gap_enough ? NULL : result->nothing,
                                 .gaps = result->gaps,
                                 .packages = job->packages,
                                 .report = result->report};
    json_t *statement = scan_result_statement(&run);
    struct scan_reduced reduced;
    enum error error = statement != NULL
                           ? scan_result_read(statement, &job->digest, &reduced, why)
                           : fail(why, ERROR_INVALID, "the name of the system is not UTF-8");

    if (error == OK) {
        *is_same = job->key == NULL && digest_equal(&reduced.fingerprint, &job->findings);
        scan_reduced_release(&reduced);
    }
    if (error == OK && !*is_same) {
        error = send_signed(worker, "PUT", JOB_PATH(worker, job, ""), statement, why);
    }
    json_decref(statement);
    return error;
}

static enum error run_job(struct job_runner *worker, struct job *job, bool *is_same,
                          struct reason *why)
{
    uint64_t begun_ms = clock_monotonic_ms();
    struct tool_result result = {};
    enum error error = job->key != NULL ? scan_layers(worker, job, &result, why)
                                        : scan_packages(worker, job, &result, why);

    if (error == OK) {
        error = hand_in(worker, job, &result, is_same, why);
    }
    if (error == OK && !*is_same) {
        cli_line("%s@%.19s: %s %" PRIu64 " package%s%s%s in %s", job->repository, job->digest_text,
                 job->key != NULL ? "scanned" : "other findings for", result.n_packages,
                 cli_plural((int64_t)result.n_packages), result.system[0] != '\0' ? " of " : "",
                 result.system, CLI_DURATION(clock_monotonic_ms() - begun_ms));
        for (size_t i = 0; i < json_array_size(result.gaps); i++) {
            cli_line("%s@%.19s: incomplete: %s", job->repository, job->digest_text,
                     cli_text(json_array_get(result.gaps, i), "text"));
        }
    }
    tool_result_release(&result);
    return error;
}

/* A worker that can scan nothing would have every image recorded as failed. Its files may have been
 * cleaned away, or its tool replaced by one that cannot read the loaded database. */
static enum error check_self(const struct job_runner *worker, struct reason *why)
{
    char directory[PATH_MAX];
    enum error error = scratch_make(directory, why);

    scratch_remove(directory);
    if (error == OK) {
        error = tool_database_check(&worker->tool, &worker->database.loaded, why);
    }
    if (error != OK) {
        reason_prefix(why, "this worker can no longer scan");
    }
    return error == OK ? OK : ERROR_UNSUPPORTED;
}

/* Ends the claim. Without one, as after a change of leader, the try does not count. */
static enum error report_failure(struct job_runner *worker, const struct job *job,
                                 const struct reason *cause, struct reason *why)
{
    char time[CLOCK_TEXT_MAX];
    json_t *body, *answer;
    enum error error;

    clock_format(worker->database.loaded.time_ms, time);
    body = json_pack("{s:o, s:s, s:s}", "cause", jobs_cause(cause), "tool_version",
                     worker->tool.version, "database_time", time);
    error = jobs_ask(worker, JOB_PATH(worker, job, "/failure"), body, "the failure", &answer, why);
    cli_note("%s@%.19s: %s", job->repository, job->digest_text, cause->text);
    worker->n_failed += json_member_int(answer, "tries", 0) > 0;
    json_decref(answer);
    return error == ERROR_NOT_FOUND ? OK : error; /* The image was deleted meanwhile. */
}

/* --- all jobs --------------------------------------------------------------------------------- */

static enum error report_same(const struct job_runner *worker, struct scan_unchanged_list *same,
                              struct reason *why)
{
    json_t *statement;
    enum error error;

    snprintf(same->tool_version, sizeof same->tool_version, "%s", worker->tool.version);
    same->database_ms = worker->database.loaded.time_ms;
    statement = scan_same_statement(same);
    error = statement != NULL ? send_signed(worker, "POST", "/api/v1/scans/same", statement, why)
                              : fail(why, ERROR_INVALID, "the tool's version is not UTF-8");
    json_decref(statement);
    if (error == OK) {
        cli_line("%zu image%s: the same findings", same->n_images,
                 cli_plural((int64_t)same->n_images));
    }
    return error;
}

enum error jobs_run(struct job_runner *worker, const json_t *jobs, struct reason *why)
{
    size_t n = json_array_size(jobs) < SCAN_UNCHANGED_MAX ? json_array_size(jobs)
                                                          : SCAN_UNCHANGED_MAX;
    struct scan_unchanged_list same = {.images = memory_zero_array(n + 1, sizeof *same.images)};
    uint64_t end_ms = clock_monotonic_ms() + ROUND_MS;
    enum error error = OK;

    for (size_t i = 0; i < n && error == OK && (i == 0 || clock_monotonic_ms() < end_ms); i++) {
        struct reason cause = {""};
        bool is_same = false;
        struct job job;

        error = read_job(json_array_get(jobs, i), &job, why);
        if (error == OK && run_job(worker, &job, &is_same, &cause) != OK) {
            error = check_self(worker, why);
            error = error != OK ? error : report_failure(worker, &job, &cause, why);
        } else if (is_same) {
            same.images[same.n_images++] = (struct scan_unchanged){job.digest, job.findings};
        }
    }
    if (error == OK && same.n_images > 0) {
        error = report_same(worker, &same, why);
    }
    free(same.images);
    return error;
}
