/* `caisson scan worker`: asks the registry for images, and scans them. It keeps nothing that it
 * cannot get again, so it may be killed at any time. */

#include "base/assert.h"
#include "base/clock.h"
#include "base/durable.h"
#include "base/json.h"
#include "base/random.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/options.h"
#include "cli/quantity.h"
#include "cli/report.h"
#include "cli/scans/jobs.h"
#include "cli/transfer/endpoint.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>
#include <uv.h>

#define NEXT_PATH "/api/v1/scans/next"
constexpr int WAIT_S = 30;          /* For which the registry keeps a request without a job. */
constexpr unsigned LOOK_MS = 30000; /* Between looks at the settings, the tool and the database. */
constexpr unsigned PAUSE_MS = 1000; /* After a round that did nothing; doubled after each error. */
constexpr unsigned PAUSE_MAX_MS = 30000;
constexpr unsigned LEAVE_MS = 3000;
constexpr int HOST_SIZE = 48;
constexpr int MARK_SIZE = 2; /* Random bytes in a name. */

static struct {
    const char *config;
    bool is_once;
} given;

struct loop {
    struct job_runner worker;
    char name[HOST_SIZE + 32];
    char ca_file[32];
    json_t *settings;    /* The scanner's settings, as last read. */
    uint64_t look_at_ms; /* Monotonic. */
    /* Why the database or Java index is not the one that its name stands for; "": both are. */
    struct reason database_trouble;
    sigset_t stops;
};

/* --- settings, tool and database -------------------------------------------------------------- */

/* Otherwise each result would be refused, and each image be recorded as failed. */
static bool has_key(const struct worker_file *file, const json_t *settings)
{
    struct bytes message = BYTES_LITERAL("a worker's key");
    uint8_t key[SIGNATURE_KEY_SIZE], signature[SIGNATURE_SIZE];

    signature_sign(file->private_key, message, signature);
    return signature_key_of_pem(json_member_bytes(settings, "key"), key) &&
           signature_is_valid(bytes_of(key, sizeof key), message,
                              bytes_of(signature, sizeof signature));
}

static bool has_changed(const struct loop *loop, const json_t *settings, const char *key)
{
    return strcmp(cli_text(settings, key), cli_text(loop->settings, key)) != 0;
}

static enum error read_settings(struct loop *loop, struct reason *why)
{
    const char *scanner = loop->worker.file.scanner;
    json_t *settings;
    enum error error = jobs_ask(&loop->worker, CLI_PATH("/api/v1/scanners/%s", scanner), NULL,
                                "the scanner's settings", &settings, why);

    if (error != OK) {
        return error;
    }
    if (has_changed(loop, settings, "tool") || has_changed(loop, settings, "database")) {
        database_release(&loop->worker.database);
    }
    if (has_changed(loop, settings, "java_database")) {
        database_release(&loop->worker.java_index);
    }
    json_decref(loop->settings);
    loop->settings = settings;
    if (cli_text(settings, "tool")[0] == '\0') {
        return fail(why, ERROR_DENIED, "the scanner %s has no tool, so it gets no jobs", scanner);
    }
    return has_key(&loop->worker.file, settings)
               ? OK
               : fail(why, ERROR_DENIED,
                      "the key in %s does not belong to the scanner %s: use its newest worker file",
                      given.config, scanner);
}

/* key: the setting with its name. Sets why if it cannot be loaded. */
static void load_database(struct loop *loop, struct database *database, const char *key,
                          struct reason *why)
{
    struct job_runner *worker = &loop->worker;
    const char *name = cli_text(loop->settings, key);
    uint64_t before_ms = database->loaded.time_ms;
    struct reason cause = {""};

    if (name[0] != '\0' &&
        database_refresh(database, &worker->tool, endpoint_reader(worker->endpoint), name,
                         &cause) != OK) {
        *why = cause;
    }
    if (database->loaded.time_ms != before_ms) {
        cli_line("%s %s, with the %s of %s from %s", worker->tool.name, worker->tool.version,
                 database->is_java_index ? "Java index" : "database",
                 CLI_TIME(database->loaded.time_ms), name);
    }
}

/* A database that cannot be loaded stops nothing: the registry shows why. Without the Java index,
 * results say which archives were not identified. */
static void load_databases(struct loop *loop)
{
    struct reason why = {""};

    load_database(loop, &loop->worker.java_index, "java_database", &why);
    load_database(loop, &loop->worker.database, "database", &why);
    if (why.text[0] != '\0' && strcmp(why.text, loop->database_trouble.text) != 0) {
        cli_note("%s", why.text);
    }
    loop->database_trouble = why;
}

/* All three may change while the worker runs: results must name the version that made them. */
static enum error look(struct loop *loop, struct reason *why)
{
    const struct worker_file *file = &loop->worker.file;
    const struct sandbox_limits limits = {
        .time_ms = file->timeout_ms, .disk = file->max_scratch, .memory = file->max_memory};
    enum error error = read_settings(loop, why);

    if (error == OK && tool_open(&loop->worker.tool, cli_text(loop->settings, "tool"),
                                 file->program, &limits, why) != OK) {
        error = ERROR_UNSUPPORTED;
    }
    if (error == OK) {
        load_databases(loop);
        loop->look_at_ms = clock_monotonic_ms() + LOOK_MS;
    }
    return error;
}

/* --- the loop --------------------------------------------------------------------------------- */

/* For the audit trail. */
static void add_loaded(json_t *list, const struct database *database, const char *name)
{
    if (database->loaded.time_ms != 0) {
        json_array_append_new(list, json_pack("{s:s, s:o, s:o}", "name", name, "digest",
                                              json_of_digest(&database->digest), "time",
                                              json_of_time(database->loaded.time_ms)));
    }
}

static json_t *question(const struct loop *loop)
{
    const struct job_runner *worker = &loop->worker;
    const struct reason *trouble = &loop->database_trouble;
    json_t *loaded = json_array();
    char time[CLOCK_TEXT_MAX];

    add_loaded(loaded, &worker->database, cli_text(loop->settings, "database"));
    add_loaded(loaded, &worker->java_index, cli_text(loop->settings, "java_database"));
    clock_format(worker->database.loaded.time_ms, time);
    return json_pack("{s:s, s:s, s:s?, s:o?, s:i, s:o, s:b}", "worker", loop->name, "tool_version",
                     worker->tool.version, "database_time",
                     worker->database.loaded.time_ms > 0 ? time : NULL, "database_error",
                     trouble->text[0] != '\0' ? jobs_cause(trouble) : NULL, "wait",
                     given.is_once ? 0 : WAIT_S, "loaded", loaded, "records_gaps", true);
}

static enum error run_round(struct loop *loop, bool *is_idle, struct reason *why)
{
    uint64_t n_failed = loop->worker.n_failed;
    enum error error = clock_monotonic_ms() >= loop->look_at_ms ? look(loop, why) : OK;
    json_t *answer = NULL;

    if (error == OK) {
        error = jobs_ask(&loop->worker, NEXT_PATH, question(loop), "jobs", &answer, why);
    }
    *is_idle = json_array_size(json_object_get(answer, "jobs")) == 0;
    if (error == OK) {
        error = jobs_run(&loop->worker, json_object_get(answer, "jobs"), why);
    }
    json_decref(answer);
    /* If the fault is the worker's, it must end before it fails more images. */
    if (error != OK || loop->worker.n_failed > n_failed) {
        loop->look_at_ms = 0;
    }
    return error;
}

/* Give up the claims, so that other workers need not wait for their end. */
static void leave(const struct loop *loop)
{
    const struct cli_call call = {"POST", NEXT_PATH,
                                  json_pack("{s:s, s:b}", "worker", loop->name, "leaving", true),
                                  .is_quiet = true, .timeout_ms = LEAVE_MS};
    struct cli_reply reply;

    (void)!cli_request(&loop->worker.client, &call, &reply);
    cli_reply_release(&reply);
}

static int end_with(const struct loop *loop, enum error error, const struct reason *why)
{
    if (error != ERROR_UNAUTHORIZED && error != ERROR_UNAVAILABLE) {
        leave(loop);
    }
    return cli_fail_with(error, why);
}

/* Only a person can fix these. */
static bool is_final(enum error error)
{
    return error == ERROR_UNAUTHORIZED || error == ERROR_DENIED || error == ERROR_UNSUPPORTED;
}

static int run_for_ever(struct loop *loop)
{
    unsigned pause_ms = PAUSE_MS;

    for (;;) {
        uint64_t begun_ms = clock_monotonic_ms();
        struct reason why = {""};
        bool is_idle;
        enum error error = run_round(loop, &is_idle, &why);

        if (is_final(error)) {
            return end_with(loop, error, &why);
        }
        if (error != OK) {
            cli_note("%s; trying again in %s", why.text, CLI_DURATION(pause_ms));
            uv_sleep(pause_ms);
            pause_ms = pause_ms < PAUSE_MAX_MS / 2 ? 2 * pause_ms : PAUSE_MAX_MS;
            continue;
        }
        pause_ms = PAUSE_MS;
        if (is_idle && clock_monotonic_ms() - begun_ms < PAUSE_MS) {
            uv_sleep(PAUSE_MS);
        }
    }
}

static int run_once(struct loop *loop)
{
    struct reason why = {""};
    enum error error = OK;
    bool is_idle = false;
    uint64_t n_failed;

    while (error == OK && !is_idle) {
        error = run_round(loop, &is_idle, &why);
    }
    n_failed = loop->worker.n_failed;
    if (error != OK) {
        return end_with(loop, error, &why);
    }
    if (n_failed > 0) {
        return cli_fail(CLI_FAILED, "%llu scan%s failed", (unsigned long long)n_failed,
                        cli_plural((int64_t)n_failed));
    }
    return loop->database_trouble.text[0] == '\0' ? CLI_OK : CLI_FAILED;
}

/* --- start and stop --------------------------------------------------------------------------- */

/* On a thread of its own, since the main one may be in a download or a scan for minutes. The
 * sandbox and the temporary files go with the process. */
static void wait_for_stop(void *data)
{
    struct loop *loop = data;
    int number;

    CHECK(sigwait(&loop->stops, &number) == 0);
    atomic_store(&loop->worker.is_leaving, true);
    leave(loop);
    _exit(given.is_once ? 128 + number : CLI_OK);
}

/* Workers of one name end each other's claims, and containers may share host name and pid. */
static void name_worker(struct loop *loop)
{
    char host[HOST_NAME_MAX + 1] = "", mark[2 * MARK_SIZE + 1];

    (void)gethostname(host, sizeof host - 1);
    random_hex(mark, MARK_SIZE);
    snprintf(loop->name, sizeof loop->name, "%.*s-%ld-%s", HOST_SIZE,
             cli_is_plain(host, "", sizeof host) ? host : "worker", (long)getpid(), mark);
}

/* libcurl wants the CA in a file. This one is in memory, where no cleaner of /var/tmp finds it, and
 * stays open until the exit. */
static enum error write_ca(struct loop *loop, struct reason *why)
{
    int file = memfd_create("ca", MFD_CLOEXEC);

    if (file < 0) {
        return fail_errno(why, errno, "create a file for the CA");
    }
    snprintf(loop->ca_file, sizeof loop->ca_file, "/proc/self/fd/%d", file);
    return durable_write_at(file, bytes_of_string(loop->worker.file.ca), 0, why);
}

static int start(struct loop *loop)
{
    struct job_runner *worker = &loop->worker;
    struct reason why = {""};
    enum error error;
    int code;

    if (worker_file_read(given.config, &worker->file, &why) != OK) {
        return cli_fail(CLI_USAGE, "%s", why.text);
    }
    if (worker->file.ca != NULL && write_ca(loop, &why) != OK) {
        return cli_fail(CLI_FAILED, "%s", why.text);
    }
    worker->client = (struct cli_client){.server = worker->file.server,
                                         .user = worker->file.scanner,
                                         .password = worker->file.password,
                                         .ca_file = worker->file.ca != NULL ? loop->ca_file : NULL,
                                         .ignores_login = true};
    code = cli_client_ready(&worker->client);
    if (code != CLI_OK) {
        return code;
    }
    error = endpoint_open(&worker->client, &worker->endpoint, &why);
    return error == OK ? CLI_OK : cli_fail_with(error, &why);
}

static int run_worker(const struct cli_args *args)
{
    static struct loop loop;
    uv_thread_t stopper;
    int code;

    if (given.config == NULL) {
        return cli_usage(args);
    }
    (void)signal(SIGPIPE, SIG_IGN);         /* libcurl reports connections that were cut. */
    (void)setvbuf(stdout, NULL, _IOLBF, 0); /* It is a log. */
    sigemptyset(&loop.stops);
    sigaddset(&loop.stops, SIGINT);
    sigaddset(&loop.stops, SIGTERM);
    CHECK(pthread_sigmask(SIG_BLOCK, &loop.stops, NULL) == 0); /* Before any thread starts. */
    name_worker(&loop);
    loop.worker.java_index.is_java_index = true;
    code = start(&loop);
    if (code == CLI_OK) {
        CHECK(uv_thread_create(&stopper, wait_for_stop, &loop) == 0);
        code = given.is_once ? run_once(&loop) : run_for_ever(&loop);
        /* The stopper uses the file, so that stays until the exit. */
        CHECK(pthread_detach(stopper) == 0);
    }
    database_release(&loop.worker.database);
    database_release(&loop.worker.java_index);
    endpoint_close(loop.worker.endpoint);
    json_decref(loop.settings);
    return code;
}

static const struct cli_option options[] = {
    CLI_OPTION("--config", given.config), CLI_OPTION("--once", given.is_once), {}};

const struct cli_command cli_scan_worker_commands[] = {
    {"scan worker", "scan queued images with Trivy or Grype",
     "Usage: caisson scan worker --config FILE [--once]\n"
     "\n"
     "  --config FILE  the file that `caisson scanner create --worker-file` wrote\n"
     "  --once         exit when the queue is empty, with exit code 1 if a scan\n"
     "                 failed, or the database could not be loaded\n"
     "\n"
     "Runs a scan worker. The worker fetches the next image from the queue, scans it\n"
     "in a sandbox without network access, and submits the signed result. It requires\n"
     "the tool in PATH, bubblewrap, and space in $TMPDIR or /var/tmp for the database\n"
     "and the largest image. Any number of workers may use the same file, on any\n"
     "machines.\n"
     "\n"
     "Example:\n"
     "  caisson scan worker --config /etc/caisson/scanners/trivy.yaml\n",
     CLI_ACTION(run_worker, {.hint = "specify only the worker's configuration file: --config FILE"},
                options, .is_standalone = true, .has_no_results = true)},
    {},
};
