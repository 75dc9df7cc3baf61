#include "cli/doctor/checklist.h"

#include "base/address.h"
#include "base/json.h"
#include "cli/client.h"
#include "cli/doctor/ask.h"
#include "cli/doctor/findings.h"

#include <string.h>

#define UNKNOWN (-1)

static void note(struct findings *out, const char *about, const char *what, const char *fix)
{
    findings_add(out, FINDING_GOOD, about, "%s", what);
    findings_fix(out, "%s", fix);
    findings_mark_note(out);
}

/* Somebody who tries Caisson has one node, on loopback or in a container that has no address. */
static bool is_trial(const json_t *members)
{
    const char *address = json_member_string(json_array_get(members, 0), "address");

    return json_array_size(members) <= 1 &&
           (address == NULL || address[0] == '\0' || address_is_loopback(address) ||
            address_is_wildcard(address));
}

/* The number of items in the list /api/v1/NAME, of which two are enough to know. UNKNOWN if the
 * caller may not read the list, or the request fails. */
static int count(const struct cli_client *client, const char *name, struct findings *out)
{
    const struct cli_call call = {
        .method = "GET", .path = CLI_PATH("/api/v1/%s", name), .is_quiet = true, .most = 2};
    struct cli_reply reply;
    int n = UNKNOWN;

    if (cli_request(client, &call, &reply) == CLI_OK && reply.status == 200) {
        n = (int)json_array_size(json_object_get(reply.body, name));
    } else {
        findings_unanswered(call.path, &reply, out);
    }
    cli_reply_release(&reply);
    return n;
}

static bool serves(const struct cli_client *client, const char *architecture)
{
    const struct cli_call call = {.method = "GET",
                                  .path = CLI_PATH("/cli/linux-%s.sha256", architecture),
                                  .is_quiet = true,
                                  .text_type = "text/plain"};
    struct cli_reply reply;
    bool is_served = cli_request(client, &call, &reply) == CLI_OK && reply.status == 200;

    cli_reply_release(&reply);
    return is_served;
}

static void find_in_status(const struct cli_client *client, const json_t *cluster,
                           struct findings *out)
{
    if (json_array_size(json_object_get(cluster, "members")) == 1) {
        note(out, "nodes", "the registry is down whenever its only node is down",
             "Add two machines with caisson join-token create and caisson cluster join.");
    }
    if (strncmp(client->server, "http://", 7) == 0) {
        note(out, "tls", "this node serves plain HTTP, so passwords are sent in clear text",
             "Unless a load balancer provides TLS, set tls or acme in each node's configuration.");
    }
    if (json_is_null(json_object_get(cluster, "last_backup"))) {
        note(out, "backup", "no complete backup has been created",
             "Enable caisson-backup.timer on one node, or run caisson backup create every night. "
             "Store the backups on a machine that is not a node, or in a bucket.");
    }
}

/* Others see only some pipelines, so an empty list would tell them nothing. */
static void ask_as_administrator(const struct cli_client *client, struct findings *out)
{
    int users = count(client, "users", out);

    if (users == UNKNOWN) {
        return;
    }
    if (users <= 1 && count(client, "directories", out) == 0 &&
        count(client, "issuers", out) == 0) {
        note(out, "users", "there is only one user",
             "Run caisson user create for each person, or connect LDAP or single sign-on.");
    }
    if (count(client, "pipelines", out) == 0) {
        note(out, "pipelines", "there is no pipeline, so no gate protects any repository",
             "Create one with caisson apply. Its help has an example.");
    }
    if (count(client, "retention", out) == 0) {
        note(out, "retention", "there is no retention rule, so tags are kept forever",
             "Create one with caisson retention create.");
    }
    if (count(client, "drills", out) == 0) {
        note(out, "drill", "no failover drill has been recorded",
             "When the cluster has three nodes, run caisson drill run.");
    }
}

/* This is the default, and scrapers rely on it, so it is no fault. */
static void find_public_metrics(const json_t *cluster, bool is_step, struct findings *out)
{
    if (json_is_false(json_object_get(cluster, "metrics_login"))) {
        findings_add(out, FINDING_GOOD, "metrics",
                     "/metrics needs no login, and shows the names of pipelines and webhooks and "
                     "the vulnerabilities of stages; to require one, set metrics_login: true");
        if (is_step) {
            findings_mark_note(out);
        }
    }
}

void checklist_ask(const struct cli_client *client, const json_t *cluster, struct findings *out)
{
    bool applies = !is_trial(json_object_get(cluster, "members"));

    find_public_metrics(cluster, applies, out);
    if (!applies) {
        return;
    }
    find_in_status(client, cluster, out);
    if (!serves(client, "amd64") && !serves(client, "arm64")) {
        note(out, "download",
             "this node does not serve the caisson command, which the CI recipes download",
             "Install the package caisson-cli on every node.");
    }
    ask_as_administrator(client, out);
}
