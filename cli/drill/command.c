/* `caisson drill run`: reads the command line, runs the drill (cli/drill/run.h), writes the reports
 * and stores the result in the cluster. */

#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/random.h"
#include "base/text/duration.h"
#include "cli/answers.h"
#include "cli/change.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/cluster/local_change.h"
#include "cli/drill/check.h"
#include "cli/drill/drill.h"
#include "cli/drill/faults.h"
#include "cli/drill/health.h"
#include "cli/drill/history.h"
#include "cli/drill/local.h"
#include "cli/drill/nodes.h"
#include "cli/drill/report.h"
#include "cli/drill/repository.h"
#include "cli/drill/run.h"
#include "cli/drill/signals.h"
#include "cli/output.h"
#include "cli/own_keys.h"
#include "cli/report.h"
#include "cli/repositories/repositories.h"
#include "cli/search_path.h"
#include "node/core/peers/admin_route.h"
#include "node/core/peers/node_name.h"
#include "node/core/peers/url_place.h"
#include "store/catalog/name.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

static struct {
    const char *hook, *directory, *nodes, *repository, *hold, *calm, *timeout, *report, *zone,
        *balancer;
    const char *write_gap, *read_gap, *errors, *lag, *recovery;
    bool is_local, is_unrecorded;
} given;

#define EXIT_CODES                                                                                 \
    "Exit codes: 0 if the drill passed; 1 if it could not run, did not observe a\n"                \
    "fault, or a layer or promotion failed; 2 if a limit was exceeded; 5 if no node\n"             \
    "responded; 6 if an acknowledged write was lost, a read was stale, or the history\n"           \
    "is not linearizable; 64 if the command line is invalid.\n"

static const char *const usage =
    "Usage: caisson drill run [KIND ...] [OPTIONS]\n"
    "\n"
    "Injects failures while test clients push and read, checks their results, and\n"
    "measures interruptions. A drill passes only if each failure took effect, and\n"
    "images could be pushed and pulled. It also promotes them, if that is allowed.\n"
    "\n"
    "Kinds of failure, run in the order given (default: handover):\n"
    "\n"
    "  handover          leadership moves to another node\n"
    "  kill-leader       the leader is killed and started again\n"
    "  pause             the leader is suspended and then resumed\n"
    "  partition         the leader is cut off from the network\n"
    "  full-disk         the leader's disk is full\n"
    "  hang-disk         the leader's disk hangs\n"
    "  rolling-restart   every node is restarted, the leader last\n"
    "  zone              all nodes of one zone are killed at once and started again\n"
    "  standby           measures the standby site's lag (the recovery point), and\n"
    "                    rehearses a recovery on one of its nodes\n"
    "  switch-over       the standby site becomes the active one, and then returns\n"
    "  take-over         the active site is killed, and the standby site takes over;\n"
    "                    only with --local, and only as the last kind\n"
    "\n"
    "Access to the nodes (not needed for handover and switch-over):\n"
    "  --hook COMMAND        called as COMMAND ACTION NODE with ACTION one of kill,\n"
    "                        start, pause, resume, cut, heal, fill, free, freeze,\n"
    "                        thaw, restart, rehearse; must exit with 0\n"
    "  --cluster-dir DIR     the directory of a cluster that scripts/cluster started\n"
    "  --local               use a temporary cluster\n"
    "  --nodes N             the size of the temporary cluster (default 3; with\n"
    "                        the kind zone, 6 nodes in the zones a, b and c);\n"
    "                        standby, switch-over and take-over add 2 standby nodes\n"
    "\n"
    "  --zone ZONE           the zone to kill (default: that of the leader)\n"
    "  --balancer URL        write and read tags through this load balancer, so that\n"
    "                        the gaps and errors are those that its clients see\n"
    "  --repository NAME     the repository for test images (default caisson/drill)\n"
    "  --hold TIME           the minimum duration of a fault (default 3s)\n"
    "  --calm TIME           pause before the first fault and after each (default 1s)\n"
    "  --timeout TIME        timeout of one test request (default 5s)\n"
    "  --max-write-gap TIME  fail if writes are interrupted for longer than this\n"
    "  --max-read-gap TIME   fail if reads are interrupted for longer than this\n"
    "  --max-errors N        fail if more than N requests fail, excluding requests to\n"
    "                        the faulty nodes\n"
    "  --max-lag TIME        the standby site's maximum lag (default 1m)\n"
    "  --max-recovery TIME   the limit of the recovery time (default 5m)\n"
    "  --report DIR          write report.txt, report.json, report.html and\n"
    "                        operations.jsonl to this directory\n"
    "  --no-record           do not store the result in the cluster\n"
    "\n" EXIT_CODES "\n"
    "Examples:\n"
    "  caisson drill run --local kill-leader pause --max-write-gap 5s --report out\n"
    "  caisson drill run kill-leader --hook /etc/caisson/drill-hook\n";

struct drill_command {
    struct cli_client client;
    enum drill_fault faults[DRILL_STEPS_MAX];
    size_t n_faults, n_local;
    struct drill_limits limits;
    struct drill_setup setup;
    struct drill_faults injector;
    struct drill_local local;
    char real_directory[PATH_MAX], *password;
    bool is_dry_run;
};

static void tell(const char *sentence)
{
    fprintf(stderr, "  %s\n", sentence);
}

/* --- the command line ------------------------------------------------------------------------- */

static enum error read_time(const char *text, uint64_t fallback, uint64_t *ms, struct reason *why)
{
    *ms = fallback;
    return text == NULL ? OK : duration_parse(bytes_of_string(text), ms, why);
}

static enum error read_number(const char *text, const char *what, uint64_t most, uint64_t fallback,
                              uint64_t *out, struct reason *why)
{
    *out = fallback;
    if (text != NULL && (bytes_to_uint(bytes_of_string(text), out) != OK || *out > most)) {
        return fail(why, ERROR_INVALID, "%s must be a number of at most %llu, not '%s'", what,
                    (unsigned long long)most, text);
    }
    return OK;
}

static bool wants(const struct drill_command *drill, enum drill_fault fault)
{
    for (size_t i = 0; i < drill->n_faults; i++) {
        if (drill->faults[i] == fault) {
            return true;
        }
    }
    return false;
}

static bool wants_standby_site(const struct drill_command *drill)
{
    return wants(drill, DRILL_STANDBY) || wants(drill, DRILL_SWITCH_OVER) ||
           wants(drill, DRILL_TAKE_OVER);
}

static enum error read_standby_limits(struct drill_command *drill, struct reason *why)
{
    enum error error = read_time(given.lag, 60000, &drill->setup.max_lag_ms, why);

    if ((given.lag != NULL || given.recovery != NULL) && !wants(drill, DRILL_STANDBY) &&
        !wants(drill, DRILL_TAKE_OVER)) {
        return fail(why, ERROR_INVALID,
                    "--max-lag and --max-recovery are only for the kinds standby and take-over");
    }
    return error == OK ? read_time(given.recovery, 300000, &drill->setup.max_recovery_ms, why)
                       : error;
}

/* The URL is stored in the report, so only its scheme, host and port are kept. */
static enum error read_balancer(struct drill_command *drill, struct reason *why)
{
    struct url_place place, server;

    if (given.is_local) {
        return fail(why, ERROR_INVALID, "--balancer and --local cannot be combined");
    }
    if (url_without_scheme(given.balancer) == given.balancer ||
        !url_place_read(given.balancer, &place)) {
        return fail(why, ERROR_INVALID,
                    "--balancer must be a URL such as https://registry.example");
    }
    if (!url_place_has_tls(&place) && url_place_read(drill->client.server, &server) &&
        url_place_has_tls(&server)) {
        return fail(why, ERROR_INVALID, "--balancer must use https, because it gets your login");
    }
    snprintf(drill->setup.balancer, sizeof drill->setup.balancer, "%s://%s:%u", place.scheme,
             place.host, place.port);
    return OK;
}

/* The kinds must have been read. */
static enum error read_options(struct drill_command *drill, struct reason *why)
{
    char hook[PATH_MAX];
    uint64_t n = wants(drill, DRILL_ZONE) ? 2 * DRILL_LOCAL_ZONES : 3;
    enum error error = read_time(given.hold, 3000, &drill->setup.hold_ms, why);

    error = error == OK ? read_time(given.calm, 1000, &drill->setup.calm_ms, why) : error;
    error = error == OK ? read_time(given.timeout, 5000, &drill->setup.timeout_ms, why) : error;
    error = error == OK ? read_time(given.write_gap, UINT64_MAX, &drill->limits.write_gap_ms, why)
                        : error;
    error = error == OK ? read_time(given.read_gap, UINT64_MAX, &drill->limits.read_gap_ms, why)
                        : error;
    error = error == OK ? read_number(given.errors, "--max-errors", UINT32_MAX, UINT64_MAX,
                                      &drill->limits.errors, why)
                        : error;
    error = error == OK ? read_number(given.nodes, "--nodes", DRILL_LOCAL_NODES_MAX, n, &n, why)
                        : error;
    error = error == OK ? read_standby_limits(drill, why) : error;
    error = error == OK && given.balancer != NULL ? read_balancer(drill, why) : error;
    drill->n_local = (size_t)n;
    if (error == OK && (n == 0 || drill->setup.timeout_ms == 0 || drill->setup.hold_ms > 600000 ||
                        drill->setup.calm_ms > 600000)) {
        error = fail(why, ERROR_INVALID,
                     "--nodes and --timeout must be greater than 0, and --hold and --calm must be "
                     "at most 10m");
    }
    if (error == OK && given.is_local + (given.hook != NULL) + (given.directory != NULL) > 1) {
        error = fail(why, ERROR_INVALID, "--hook, --cluster-dir and --local cannot be combined");
    }
    if (error == OK && given.hook != NULL && !search_path_find(given.hook, hook)) {
        error =
            fail(why, ERROR_INVALID,
                 "the hook %s is not an executable file: check its path, and run chmod +x on it",
                 given.hook);
    }
    drill->setup.zone = given.zone;
    if (error == OK && given.zone != NULL && !wants(drill, DRILL_ZONE)) {
        error = fail(why, ERROR_INVALID, "--zone is only for `caisson drill run zone`");
    }
    drill->setup.repository = given.repository == NULL ? CLI_DRILL_REPOSITORY : given.repository;
    if (error == OK && !repository_name_is_valid(bytes_of_string(drill->setup.repository))) {
        error = fail(why, ERROR_INVALID, "'%s' is not a valid repository name",
                     drill->setup.repository);
    }
    return error;
}

static enum error read_faults(struct drill_command *drill, size_t n, char *const *names,
                              struct reason *why)
{
    enum error error = OK;

    if (n > DRILL_STEPS_MAX) {
        return fail(why, ERROR_INVALID, "a drill can have at most %d kinds of failure",
                    DRILL_STEPS_MAX);
    }
    drill->faults[0] = DRILL_HANDOVER;
    drill->n_faults = n == 0 ? 1 : n;
    for (size_t i = 0; error == OK && i < n; i++) {
        error = drill_fault_parse(names[i], &drill->faults[i], why);
        if (error == OK && drill->faults[i] == DRILL_TAKE_OVER && (!given.is_local || i + 1 < n)) {
            error = fail(why, ERROR_INVALID,
                         "take-over destroys the cluster, so it needs --local and must be the last "
                         "kind; for your own cluster, use the kind standby");
        }
    }
    return error;
}

/* --- the cluster ------------------------------------------------------------------------------ */

static enum error make_local(struct drill_command *drill, struct reason *why)
{
    struct drill_setup *setup = &drill->setup;
    enum drill_disk disk = wants(drill, DRILL_HANG_DISK)   ? DRILL_DISK_FREEZABLE
                           : wants(drill, DRILL_FULL_DISK) ? DRILL_DISK_SMALL
                                                           : DRILL_DISK_SHARED;
    const struct drill_local_plan plan = {
        .n_nodes = drill->n_local,
        .n_standby = wants_standby_site(drill) ? DRILL_LOCAL_STANDBY : 0,
        .has_zones = wants(drill, DRILL_ZONE),
        .has_network = wants(drill, DRILL_PARTITION),
        .disk = disk};
    enum error error;

    fprintf(stderr, "Creating a temporary cluster of %zu nodes\n", plan.n_nodes + plan.n_standby);
    error = drill_local_start(&drill->local, setup, &plan, why);
    drill->injector.freezer = disk == DRILL_DISK_FREEZABLE ? &drill->local.freezer : NULL;
    drill->injector.directory = drill->local.directory;
    drill->injector.is_ours = true;
    drill->injector.disk = drill->local.disk;
    memcpy(drill->injector.network, drill->local.network, sizeof drill->injector.network);
    return error;
}

static int find_cluster(struct drill_command *drill, struct reason *why)
{
    const struct cli_call call = {.method = "GET", .path = "/api/v1/cluster"};
    struct cli_reply reply;
    const char *scheme;
    int code;

    if (given.is_local) {
        drill->client.server = drill->setup.nodes[0].url;
        drill->client.user = drill->setup.user;
        drill->client.password = drill->setup.password;
    }
    scheme = strncmp(drill->client.server, "https:", 6) == 0 ? "https" : "http";
    code = cli_send(&drill->client, &call, &reply);
    if (code == CLI_OK &&
        drill_nodes_read(&drill->setup, reply.body, scheme, wants_standby_site(drill), why) != OK) {
        code = cli_fail(CLI_FAILED, "%s", why->text);
    }
    if (code == CLI_OK && !drill->is_dry_run &&
        admin_route_applies(drill->client.admin, drill->client.server)) {
        code = cli_fail(CLI_FAILED,
                        "a drill sends requests to every node, so it needs a login, even with "
                        "sudo: run caisson login, or specify --user and --password-file");
    }
    for (size_t i = 0; code == CLI_OK && i < drill_count_nodes(&drill->setup); i++) {
        node_name_accept(drill->setup.nodes[i].url, drill->client.server);
    }
    if (code == CLI_OK && !drill->is_dry_run &&
        json_is_true(json_object_get(json_object_get(reply.body, "can_lose_a_node"), "yes")) &&
        drill_check_addresses(&drill->setup, why) != OK) {
        code = cli_fail(CLI_FAILED, "%s", why->text);
    }
    cli_reply_release(&reply);
    return code;
}

/* --- the result ------------------------------------------------------------------------------- */

static enum error write_one(const char *directory, const char *name, const struct buffer *text,
                            struct reason *why)
{
    char path[512];
    FILE *file;
    size_t n;

    snprintf(path, sizeof path, "%s/%s", directory, name);
    file = fopen(path, "we");
    if (file == NULL) {
        return fail_errno(why, errno, "cannot write %s", path);
    }
    n = fwrite(buffer_string(text), 1, text->size, file);
    if (fclose(file) != 0 || n != text->size) {
        return fail_errno(why, errno, "cannot write %s", path);
    }
    return OK;
}

static void write_operations(const struct drill_command *drill, const struct drill_result *result,
                             struct buffer *out)
{
    const char *names[DRILL_NODES_MAX + 1] = {[DRILL_BALANCER] = "(balancer)"};

    for (size_t i = 0; i < drill_count_nodes(&drill->setup); i++) {
        names[i] = drill->setup.nodes[i].name;
    }
    for (size_t i = 0; i < result->history.n; i++) {
        drill_operation_write(&result->history.operations[i], names, out);
    }
}

static enum error write_reports(const struct drill_command *drill,
                                const struct drill_result *result, const json_t *report,
                                struct reason *why)
{
    const char *directory = given.report;
    struct buffer text;
    enum error error;

    if (mkdir(directory, 0777) != 0 && errno != EEXIST) {
        return fail_errno(why, errno, "cannot create %s", directory);
    }
    buffer_init(&text, (size_t)1 << 28);
    drill_report_text(report, &text);
    error = write_one(directory, "report.txt", &text, why);
    buffer_clear(&text);
    drill_report_html(report, &text);
    error = error == OK ? write_one(directory, "report.html", &text, why) : error;
    buffer_clear(&text);
    json_write(&text, report);
    error = error == OK ? write_one(directory, "report.json", &text, why) : error;
    buffer_clear(&text);
    write_operations(drill, result, &text);
    error = error == OK ? write_one(directory, "operations.jsonl", &text, why) : error;
    buffer_release(&text);
    return error;
}

static int record(struct drill_command *drill, json_t *report)
{
    const struct cli_call call = {.method = "POST",
                                  .path = "/api/v1/drills",
                                  .body = json_incref(report),
                                  .idempotency_key = drill->setup.id};
    struct cli_reply reply;
    const char *id;
    int code = cli_send(&drill->client, &call, &reply);

    id = json_member_string(reply.body, "id");
    if (code == CLI_OK && id != NULL) {
        fprintf(stderr, "The result is stored in the cluster as drill %s\n", id);
        json_object_set_new(report, "id", json_string(id));
    }
    cli_reply_release(&reply);
    return code;
}

static int conclude(struct drill_command *drill, const struct drill_result *result)
{
    json_t *report = drill_report_json(&drill->setup, result, &drill->limits);
    struct reason why = {""};
    int code = CLI_OK;

    if (!given.is_local && !given.is_unrecorded) {
        code = record(drill, report);
    }
    if (given.report != NULL && write_reports(drill, result, report, &why) != OK) {
        code = cli_fail(CLI_FAILED, "%s", why.text);
    }
    if (cli_wants_data()) {
        cli_print_data(report);
    } else if (cli_is_quiet()) {
        cli_line("%s", cli_text_or(report, "id", drill->setup.id));
    } else {
        drill_report_print(report);
    }
    if (!drill_report_is_safe(report)) {
        code = CLI_UNSAFE;
    } else if (code == CLI_OK && !drill_report_passed(report)) {
        code = result->unread > 0 ? CLI_FAILED : CLI_BLOCKED;
    }
    json_decref(report);
    return code;
}

/* --- the whole command ------------------------------------------------------------------------ */

/* A drill that failed after its first fault is a result, too: otherwise a gate would use the
 * previous one. An interrupted drill is not. */
static int end(struct drill_command *drill, const struct drill_result *result, enum error error,
               const struct reason *why)
{
    const struct drill_check *check = &result->check;
    int code;

    if ((error == ERROR_CANCELED || result->n_steps == 0) &&
        (!drill_check_passed(check) || result->lost_content > 0)) {
        return cli_fail(CLI_UNSAFE, "%s; and before that: %s", why->text,
                        check->first[0] != '\0' ? check->first : "acknowledged content was lost");
    }
    if (error == ERROR_CANCELED || result->n_steps == 0) {
        return cli_fail_with(error, why);
    }
    code = conclude(drill, result);
    return error == OK || code == CLI_UNSAFE ? code : cli_fail_with(error, why);
}

static int run_faults(struct drill_command *drill, struct reason *why)
{
    struct drill_result *result = memory_zero(sizeof *result);
    enum error error;
    int code;

    random_hex(drill->setup.id, 16);
    drill->setup.start_wall_ms = clock_wall_ms();
    drill->setup.start_ns = clock_monotonic_ns();
    fprintf(stderr, "Drilling %zu node%s\n", drill_count_nodes(&drill->setup),
            cli_plural((int64_t)drill_count_nodes(&drill->setup)));
    error = drill_run(&drill->setup, &drill->injector, drill->faults, drill->n_faults, tell, result,
                      why);
    if (error != OK) {
        const struct reason stored = *why;

        drill_reason_shown(stored.text, why);
    }
    code = end(drill, result, error, why);
    if (result->not_deleted > 0) {
        fprintf(stderr, "%zu canary manifests could not be deleted from %s\n", result->not_deleted,
                drill->setup.repository);
    }
    if (result->has_left_promotions) {
        fprintf(stderr,
                "The drill could not clean up: delete the pipeline " DRILL_PIPELINE
                " and the repository %s/promoted\n",
                drill->setup.repository);
    }
    drill_result_release(result);
    free(result);
    return code;
}

static int show_dry_run(const struct drill_command *drill)
{
    json_t *kinds = json_array();
    size_t n_nodes = given.is_local
                         ? drill->n_local + (wants_standby_site(drill) ? DRILL_LOCAL_STANDBY : 0)
                         : drill_count_nodes(&drill->setup);

    for (size_t i = 0; i < drill->n_faults; i++) {
        json_array_append_new(kinds, json_string(drill_fault_name(drill->faults[i])));
    }
    return cli_show_local_dry_run(
        "drill", "(new)", NULL,
        json_pack("{s:o, s:s*, s:s, s:I, s:s}", "kinds", kinds, "zone", given.zone, "cluster",
                  given.is_local ? "a temporary one" : drill->client.server, "nodes",
                  (json_int_t)n_nodes, "repository", drill->setup.repository));
}

/* A real run checks the repository once the cluster is well. A dry run needs only its server. */
static int dry_run(struct drill_command *drill, struct reason *why)
{
    const char *server = drill->client.server;
    size_t size = strlen(server);
    enum error error;

    snprintf(drill->setup.nodes[0].url, sizeof drill->setup.nodes[0].url, "%.*s",
             (int)size - (server[size - 1] == '/'), server);
    error = wants(drill, DRILL_ZONE) ? drill_wait_zone_safe(&drill->setup, 0, why) : OK;
    error = error == OK ? drill_repository_check(&drill->setup, why) : error;
    return error == OK ? show_dry_run(drill) : cli_fail_with(error, why);
}

static int run_drill_command(struct drill_command *drill)
{
    struct reason why = {""};
    enum error error = OK;
    int code;

    drill->injector.setup = &drill->setup;
    drill->injector.hook = given.hook;
    drill->setup.ca_file = drill->client.ca_file;
    drill->client.ignores_login = true; /* The test clients have only the login found by now. */
    if (given.directory != NULL) {      /* scripts/cluster identifies its nodes by full path. */
        drill->injector.directory = realpath(given.directory, drill->real_directory);
        if (drill->injector.directory == NULL) {
            error = fail_errno(&why, errno, "cannot find %s", given.directory);
            return cli_fail_with(error, &why);
        }
    }
    if (given.is_local) {
        error = make_local(drill, &why);
    } else {
        drill->setup.user = drill->client.user;
        drill->password = cli_client_password(&drill->client);
        drill->setup.password = drill->password;
        error = drill->password == NULL ? ERROR_INVALID : OK;
    }
    code = error == OK ? find_cluster(drill, &why) : cli_fail_with(error, &why);
    for (size_t i = 0; code == CLI_OK && i < drill->n_faults; i++) {
        if (drill_faults_can(&drill->injector, drill->faults[i], &why) != OK) {
            code = cli_fail(CLI_FAILED, "%s", why.text);
        }
    }
    if (code == CLI_OK) {
        code = drill->is_dry_run ? dry_run(drill, &why) : run_faults(drill, &why);
    }
    if (given.is_local) {
        drill_local_stop(&drill->local, &drill->injector);
    }
    if (drill->password != NULL) {
        memory_wipe(drill->password, strlen(drill->password));
        free(drill->password);
    }
    return code;
}

/* Signals are handled only where it is safe to stop, so that no node is left broken. For the same
 * reason, a closed output does not end the drill. */
static void block_signals(void)
{
    sigset_t signals;

    drill_signals(&signals);
    (void)pthread_sigmask(SIG_BLOCK, &signals, NULL);
    (void)signal(SIGPIPE, SIG_IGN);
}

static const struct cli_option options[] = {
    CLI_OPTION("--hook", given.hook),
    CLI_OPTION("--cluster-dir", given.directory),
    CLI_OPTION("--local", given.is_local),
    CLI_OPTION("--nodes", given.nodes),
    CLI_OPTION("--zone", given.zone),
    CLI_OPTION("--balancer", given.balancer),
    CLI_OPTION("--repository", given.repository),
    CLI_DURATION_OPTION("--hold", given.hold),
    CLI_DURATION_OPTION("--calm", given.calm),
    CLI_DURATION_OPTION("--timeout", given.timeout),
    CLI_DURATION_OPTION("--max-write-gap", given.write_gap),
    CLI_DURATION_OPTION("--max-read-gap", given.read_gap),
    CLI_OPTION("--max-errors", given.errors),
    CLI_DURATION_OPTION("--max-lag", given.lag),
    CLI_DURATION_OPTION("--max-recovery", given.recovery),
    CLI_OPTION("--report", given.report),
    CLI_OPTION("--no-record", given.is_unrecorded),
    {},
};

/* A handover only makes writes wait for a moment. */
static int confirm(const struct cli_args *args, const struct drill_command *drill)
{
    for (size_t i = 0; !given.is_local && i < drill->n_faults; i++) {
        if (drill->faults[i] != DRILL_HANDOVER && drill->faults[i] != DRILL_SWITCH_OVER) {
            return cli_confirm(args, CLI_TEXT_OF("Make nodes of the cluster at %s fail on purpose?",
                                                 drill->client.server));
        }
    }
    if (!given.is_local && wants(drill, DRILL_SWITCH_OVER)) {
        return cli_confirm(args,
                           CLI_TEXT_OF("Switch the cluster at %s to its standby site and back?",
                                       drill->client.server));
    }
    return CLI_OK;
}

static int run_drill(const struct cli_args *args)
{
    struct drill_command *drill = memory_zero(sizeof *drill);
    struct reason why = {""};
    struct own_key key;
    bool has_key = !given.is_local && args->client->user == NULL &&
                   own_key_find_at(args->client->server, &key);
    int code;

    drill->client = *args->client;
    drill->is_dry_run = args->is_dry_run;
    if (has_key) {
        drill->client.user = key.user;
        drill->client.password = key.password;
    }
    if (read_faults(drill, args->n, args->items, &why) != OK || read_options(drill, &why) != OK) {
        code = cli_fail(CLI_USAGE, "%s", why.text);
    } else {
        code = confirm(args, drill);
    }
    if (code == CLI_OK && given.is_local && args->is_dry_run) {
        code = show_dry_run(drill);
    } else if (code == CLI_OK) {
        block_signals();
        code = run_drill_command(drill);
    }
    if (has_key) {
        own_key_release(&key);
    }
    free(drill);
    return code;
}

const struct cli_command cli_drill_commands[] = {
    {"drill run", "inject failures under load and measure the effects", usage,
     CLI_ACTION(run_drill, {0, CLI_ANY, "specify the kinds of failure"}, options, .changes = true)},
    {},
};
