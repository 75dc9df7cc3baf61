#include "base/assert.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/doctor/ask.h"
#include "cli/doctor/backups.h"
#include "cli/doctor/bucket.h"
#include "cli/doctor/checklist.h"
#include "cli/doctor/cluster.h"
#include "cli/doctor/cluster_layout.h"
#include "cli/doctor/exceptions.h"
#include "cli/doctor/findings.h"
#include "cli/doctor/gc_waiting.h"
#include "cli/doctor/holds.h"
#include "cli/doctor/imports.h"
#include "cli/doctor/issuers.h"
#include "cli/doctor/jobs.h"
#include "cli/doctor/keys.h"
#include "cli/doctor/leases.h"
#include "cli/doctor/machine.h"
#include "cli/doctor/member_tls.h"
#include "cli/doctor/openness.h"
#include "cli/doctor/patterns.h"
#include "cli/doctor/remotes.h"
#include "cli/doctor/scans.h"
#include "cli/doctor/services.h"
#include "cli/doctor/trusted_roots.h"
#include "cli/doctor/webhooks.h"
#include "cli/doctor/withdrawn.h"
#include "cli/options.h"
#include "cli/output.h"
#include "cli/own_node.h"
#include "cli/parallel.h"
#include "cli/report.h"
#include "node/core/config.h"
#include "node/core/local_url.h"
#include "node/serve/addresses.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* `caisson doctor`: problems of this machine and the cluster, and their remedies. */

static struct {
    struct cli_client client; /* Prepared only if there is a node to ask. */
    const char *path;
} given;

static const char *const usage =
    "Usage: caisson doctor [--config FILE]\n"
    "\n"
    "  --config FILE   the configuration file of the local node (default\n"
    "                  /etc/caisson/caisson.yaml)\n"
    "\n"
    "Checks this machine and the cluster for problems, and suggests fixes. The first\n"
    "line of the output is a summary. The command changes nothing.\n"
    "\n"
    "On this machine, it checks the configuration, ports, certificates, disk, limits,\n"
    "clock, DNS names and connections to the join peers. You can run it before or\n"
    "after the machine joins a cluster.\n"
    "\n"
    "If this machine has a node, or if you specify --server, it also checks the\n"
    "cluster's nodes, clocks, disks, content, quotas, backups and versions. For\n"
    "administrators, it also checks directories, issuers, remotes, scanners,\n"
    "webhooks, keys and lease holders. On another machine, it also checks that the\n"
    "registry does not take a client without a login for an administrator.\n"
    "\n"
    "Some checks need a login, or permission to read the node's files. If they are\n"
    "skipped and no problem is found, the summary begins with 'Incomplete' and says\n"
    "what was not checked.\n"
    "\n"
    "Lines that begin with 'note' are steps of the production checklist that are\n"
    "still open. They do not change the exit code. A single node that only its own\n"
    "machine can reach gets no notes.\n"
    "\n"
    "Exit codes: 0 if no problem was found; 1 if there is a warning or an error, if\n"
    "the cluster requires a login, or if you may not read the node's data or key.\n"
    "\n"
    "Examples:\n"
    "  sudo caisson doctor\n"
    "  caisson doctor --server https://registry.example --user admin\n";

/* --- the cluster ------------------------------------------------------------------------------ */

/* Did a directory server accept the login and search for the user? */
static bool was_searched(const json_t *test)
{
    json_t *step;
    size_t i;

    json_array_foreach(json_object_get(test, "steps"), i, step)
    {
        const char *name = json_member_string(step, "step");

        if (name != NULL && strcmp(name, "search") == 0) {
            return true;
        }
    }
    return false;
}

/* The cluster knows only the directory's state at its last request, so test it now. Nobody has this
 * user name; the warnings tell what is wrong beyond the connection. */
static void try_directory(const struct cli_client *client, json_t *directory)
{
    const char *name = json_member_string(directory, "name");
    char path[256];
    const struct cli_call call = {.method = "POST",
                                  .path = path,
                                  .body = json_pack("{s:s}", "user", "caisson-doctor"),
                                  .is_quiet = true};
    struct cli_reply reply;

    snprintf(path, sizeof path, "/api/v1/directories/%s/test", name != NULL ? name : "");
    if (cli_request(client, &call, &reply) == CLI_OK && reply.status == 200) {
        if (!was_searched(reply.body)) {
            json_object_set(directory, "problem", json_object_get(reply.body, "problem"));
        }
        json_object_set(directory, "warnings", json_object_get(reply.body, "warnings"));
    }
    cli_reply_release(&reply);
}

/* Report checks that were skipped, so that nobody takes their silence for health. */
static void find_blind_spots(const struct cli_client *client, const struct cli_reply *reply,
                             struct findings *out)
{
    bool is_wrong_login = reply->status == 401 && client->user != NULL;
    const json_t *error = json_array_get(json_object_get(reply->body, "errors"), 0);
    const char *message = json_member_string(error, "message");

    if (reply->status == 401 || reply->status == 403) {
        findings_add(out, is_wrong_login ? FINDING_SOON : FINDING_GOOD, "login",
                     "directories and remotes were not checked, nor was anything else that only "
                     "administrators see: %s",
                     message != NULL ? message : "log in");
        findings_fix(out, "Log in as an administrator, with --user or caisson login.");
        findings_mark_denied(out);
    }
}

/* Returns the list of directories, which the caller releases, or NULL. */
static json_t *ask_directories(const struct cli_client *client, struct findings *out)
{
    const struct cli_call call = {.method = "GET", .path = "/api/v1/directories", .is_quiet = true};
    struct cli_reply reply;
    json_t *directories = NULL, *directory;
    size_t i;

    if (cli_request(client, &call, &reply) == CLI_OK && reply.status == 200) {
        directories = json_incref(json_object_get(reply.body, "directories"));
        json_array_foreach(directories, i, directory)
        {
            try_directory(client, directory);
        }
        directories_find(reply.body, out);
    } else {
        findings_unanswered(call.path, &reply, out);
    }
    find_blind_spots(client, &reply, out);
    cli_reply_release(&reply);
    return directories;
}

static void ask_logins(const struct cli_client *client, const json_t *cluster, struct findings *out)
{
    const struct cli_call call = {
        .method = "GET", .path = "/api/v1/access/failures", .is_quiet = true};
    json_t *directories = ask_directories(client, out);
    struct cli_reply reply;

    (void)cluster;
    issuers_ask(client, out);
    if (cli_request(client, &call, &reply) == CLI_OK && reply.status == 200) {
        failures_find(reply.body, directories, out);
    } else {
        findings_unanswered(call.path, &reply, out);
    }
    cli_reply_release(&reply);
    json_decref(directories);
}

/* The server answered, but not like a node that accepts the request. */
static void find_refusal(const struct cli_client *client, const struct cli_reply *reply,
                         struct findings *out)
{
    const json_t *error = json_array_get(json_object_get(reply->body, "errors"), 0);
    const char *message = json_member_string(error, "message");

    if (reply->status == 401) {
        findings_add(out, FINDING_BAD, "node", "the cluster at %s was not checked: %s",
                     client->server, message != NULL ? message : "the server requires a login");
        findings_fix(out, "%s with --user and --password-file, or run caisson login.",
                     own_node_needs_sudo(client->server) ? "Use sudo, log in" : "Log in");
        findings_mark_denied(out);
        return;
    }
    findings_add(out, FINDING_BAD, "node", "%s responded with status %ld: %s", client->server,
                 reply->status,
                 message != NULL ? message : "this server is not a Caisson cluster node");
}

static void robots_and_keys_find(const json_t *answer, struct findings *out)
{
    robots_find(answer, out);
    robot_keys_find(answer, out);
}

struct checking {
    const struct doctor_check *checks;
    const struct cli_client *client;
    const json_t *cluster;
    struct findings *out;
};

/* Paths are read in parallel, but all checks report in turn. */
static enum error check_cb(void *data, size_t i, struct reason *)
{
    const struct checking *checking = data;
    const struct doctor_check *check = &checking->checks[i];

    if (check->path != NULL) {
        findings_ask(checking->client, check, checking->out);
    } else if (check->ask != NULL && parallel_await_turn() == OK) {
        check->ask(checking->client, checking->cluster, checking->out);
    }
    return OK;
}

static void ask_with_quorum(const struct cli_client *client, const json_t *cluster,
                            struct findings *out)
{
    const struct doctor_check checks[] = {
        {.ask = openness_ask},
        {"/api/v1/lost", lost_images_report},
        {.ask = gc_waiting_ask},
        {"/api/v1/read-only", frozen_find, .is_filtered = true},
        {"/api/v1/holds", rollback_holds_find, .is_filtered = true},
        {"/api/v1/quotas?used=95", quotas_find, .is_filtered = true},
        {"/api/v1/overlaps", overlaps_find},
        {IMPORT_COPIES_PATH, import_copies_find},
        {"/api/v1/withdrawn-tags", withdrawn_tags_find},
        {"/api/v1/access/shortfalls", shortfalls_report},
        {"/api/v1/pipelines", trusted_roots_find, .is_filtered = true},
        {"/api/v1/promotions?state=open&order=newest&n=100", trusted_root_refusals_find},
        {"/api/v1/unmatched-patterns", patterns_find},
        {.ask = ask_logins},
        {"/api/v1/remotes?nodes=all&probe=true", remotes_find},
        {"/api/v1/mirrors", mirrors_find},
        {"/api/v1/scans?n=0", scans_find},
        {"/api/v1/exceptions", exceptions_find, .is_filtered = true},
        {"/api/v1/webhooks", webhooks_find},
        {"/api/v1/cluster/services", services_find},
        {"/api/v1/lease-holders", lease_holders_find},
        {"/api/v1/robots", robots_and_keys_find},
        {"/api/v1/access/keys", person_keys_find},
        {.ask = checklist_ask},
    };
    struct checking checking = {checks, client, cluster, out};

    CHECK(parallel_run(sizeof checks / sizeof checks[0], check_cb, &checking, NULL) == OK);
}

static void ask_cluster(const struct cli_client *client, bool is_own_node, struct findings *out)
{
    const struct cli_call call = {.method = "GET", .path = "/api/v1/cluster", .is_quiet = true};
    struct cli_reply reply;
    int code = cli_request(client, &call, &reply);
    bool is_answered = code == CLI_OK && reply.status == 200;

    if (is_answered) {
        cluster_await_reports(client, &reply);
        cluster_find(reply.body, out);
        if (cluster_is_joining(reply.body)) { /* Its other answers are incomplete, too. */
            cli_reply_release(&reply);
            return;
        }
        cluster_time_find(reply.body, clock_wall_ms(), out);
        cluster_layout_find(reply.body, out);
        bucket_find_lifecycle(reply.body, out);
        background_jobs_ask(client, reply.body, out);
        backups_find(reply.body, clock_wall_ms(), out);
    } else if (code == CLI_OK) {
        find_refusal(client, &reply, out);
    } else {
        findings_add(out, FINDING_BAD, "node", "%s",
                     reply.why.text[0] != '\0' ? reply.why.text
                                               : "cannot query the cluster without a password");
    }
    if (code == CLI_NO_QUORUM) {
        findings_fix(out, "For the cause, run systemctl status caisson and journalctl -u caisson.");
    }
    if (is_answered && json_is_false(json_object_get(reply.body, "has_quorum"))) {
        /* Each of these requests would wait for a leader, and then fail. */
        findings_add(out, FINDING_GOOD, "checks",
                     "content, settings, logins and keys were not checked, because this node has "
                     "no quorum");
        findings_mark_skipped(out);
    } else if (is_answered) {
        ask_with_quorum(client, reply.body, out);
    }
    /* A node's own machine may trust only that node's certificate. */
    if (is_answered && !is_own_node) {
        member_tls_ask(client, reply.body, out);
    }
    cli_reply_release(&reply);
}

/* --- this machine ----------------------------------------------------------------------------- */

/* path NULL: the package's file, if it exists. False: there is no usable configuration. */
static bool check_machine(const char *path, struct config *config, bool *has_node,
                          struct findings *out)
{
    const char *file = path != NULL ? path : INSTALLED_CONFIG;
    struct reason why = {""};
    enum error error;

    config_init(config);
    if (machine_is_denied(file)) {
        /* Anybody on a node's machine may check the cluster, but --config asks for this file. */
        machine_add_denied(path != NULL ? FINDING_BAD : FINDING_GOOD, "configuration",
                           "this machine", file, out);
        return false;
    }
    if (path == NULL && access(file, F_OK) != 0) {
        return false;
    }
    error = config_load(config, file, &why);
    addresses_recall(config);
    error = error != OK ? error : config_check(config, &why);
    if (error != OK) {
        findings_add(out, FINDING_BAD, "configuration", "%s", why.text);
        return false;
    }
    findings_add(out, FINDING_GOOD, "configuration", "%s", file);
    *has_node = machine_find(config, out);
    return true;
}

/* For -q: what has a problem. */
static void print_subjects(const struct findings *found)
{
    for (size_t i = 0; i < found->n; i++) {
        if (found->list[i].level != FINDING_GOOD) {
            cli_line("%s", found->list[i].about);
        }
    }
}

static const struct cli_option options[] = {
    CLI_CLIENT_OPTIONS(given.client),
    CLI_OPTION("--config", given.path),
    {},
};

static int run_doctor(const struct cli_args *)
{
    struct findings *found = memory_zero(sizeof *found);
    struct cli_client client = given.client;
    char url[LOCAL_URL_MAX];
    struct config config;
    bool is_here, has_node = false, is_own_node = false;
    int code;

    is_here = check_machine(given.path, &config, &has_node, found);
    if (client.server == NULL && cli_variable("CAISSON_URL") == NULL && has_node) {
        own_node_find_url(&config, url);
        client.server = url;
        is_own_node = true;
    }
    if (client.server != NULL || cli_variable("CAISSON_URL") != NULL ||
        (!is_here && findings_worst(found) == NULL)) {
        code = cli_client_ready(&client);
        if (code != CLI_OK) {
            free(found);
            return code;
        }
        if (is_own_node) {
            own_node_trust(&client, &config);
            own_node_administer(&client, &config);
        }
        ask_cluster(&client, is_own_node, found);
    }
    if (cli_wants_data()) {
        json_t *json = findings_json(found);

        cli_print_data(json);
        json_decref(json);
    } else if (cli_is_quiet()) {
        print_subjects(found);
    } else {
        findings_print_sentence(found, ".");
        findings_print(found);
    }
    code = findings_worst(found) == NULL ? CLI_OK : CLI_FAILED;
    free(found);
    return code;
}

const struct cli_command cli_doctor_commands[] = {
    {"doctor", "check this machine and the cluster for problems", usage,
     CLI_ACTION(run_doctor, {0, 0, "doctor accepts no arguments"}, options, .is_standalone = true)},
    {},
};
