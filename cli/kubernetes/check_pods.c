/* `caisson cluster check-pods`: the chart's check, before an upgrade or a rollback, that each
 * member keeps its pod (docs/decisions/0068-kubernetes.md). */

#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/input.h"
#include "cli/member_labels.h"
#include "cli/place.h"
#include "cli/report.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <uv.h>

constexpr int TIMEOUT_MS = 3000;
constexpr int POLL_MS = 1000;
constexpr int NAMES_MAX = 1024;
constexpr int CHANGES_MAX = 2048;
constexpr int ID_MAX = 1024;

static struct {
    const char *name, *replicas, *voters, *recover_of, *id_file, *wait;
    struct cli_list configs;
    bool is_tls_by_default;
    struct cli_client client;
} given;

static const char *const usage =
    "Usage: caisson cluster check-pods --name NAME --replicas N [OPTIONS]\n"
    "\n"
    "  --name NAME             the name of the StatefulSet, whose pods are NAME-0,\n"
    "                          NAME-1, ...\n"
    "  --replicas N            the new number of pods\n"
    "  --voters N              the number of pods that should vote, from NAME-0 on\n"
    "  --config FILE           a file whose join.peers lists the current pods; if\n"
    "                          repeated, the first existing file with peers is used\n"
    "  --recover-of ID         this cluster is being replaced, so its nodes need no\n"
    "                          pods\n"
    "  --cluster-id-file FILE  a file with the current cluster ID, if it exists\n"
    "  --tls-by-default        the new pods serve TLS, although no value asks for it;\n"
    "                          fail if the first --config is for plain HTTP\n"
    "  --wait DURATION         how long to retry if pods would be removed (default\n"
    "                          15s)\n"
    "\n"
    "The Helm chart runs this check. It fails if a node of the cluster would have no\n"
    "pod, or if its vote contradicts --voters. If no node with a quorum responds, it\n"
    "fails only if pods would be removed.\n"
    "\n"
    "Exit codes: 0 on success; 2 if a node would have no pod, has the wrong vote, or\n"
    "would begin to serve TLS; 5 if pods would be removed and no node with a quorum\n"
    "responds.\n"
    "\n"
    "Example:\n"
    "  caisson cluster check-pods --name caisson --replicas 3 --config caisson.yaml\n";

struct plan {
    size_t n_now; /* 0: no file tells, as before the first install. */
    size_t n_next;
    size_t n_voters; /* 0: votes are not checked. */
    uint64_t wait_ms;
    bool
        is_recovery; /* The cluster of --recover-of is the present one, as far as anything tells. */
};

static bool parse_count(const char *text, size_t *out)
{
    size_t digits = strspn(text, "0123456789");

    *out = strtoul(text, NULL, 10);
    return digits > 0 && digits < 6 && text[digits] == '\0';
}

/* A file that cannot be read for another reason is not missing: reading it reports why. */
static bool is_missing(const char *path)
{
    return access(path, F_OK) != 0 && errno == ENOENT;
}

/* --- the plan --------------------------------------------------------------------------------- */

/* The chart passes two files. The first is from the nodes' ConfigMap. While replicaCount is 0, a
 * second ConfigMap remembers the previous number of pods. That ConfigMap is a Helm hook, so Helm
 * does not delete it.
 *
 * The files are not read with config_load(), which needs the files that only the nodes have. */
static int count_present_pods(size_t *out)
{
    for (size_t i = 0; i < given.configs.n && *out == 0; i++) {
        const char *path = given.configs.items[i];
        json_t *config, *peers;
        bool has_peers;

        if (is_missing(path)) {
            continue;
        }
        config = cli_read_yaml(path);
        peers = json_object_get(json_object_get(config, "join"), "peers");
        has_peers = json_is_array(peers);
        *out = json_array_size(peers);
        json_decref(config);
        if (!has_peers) {
            return cli_fail(CLI_USAGE, "%s does not list the pods in join.peers", path);
        }
    }
    return CLI_OK;
}

/* The values of a recovery may stay in Git, and a rollback brings them back. */
static int find_recovery(bool *out)
{
    struct buffer id;
    int code;

    *out = given.recover_of != NULL;
    if (!*out || given.id_file == NULL || is_missing(given.id_file)) {
        return CLI_OK;
    }
    code = cli_read_file(given.id_file, ID_MAX, &id);
    *out = code == CLI_OK && strstr(buffer_string(&id), given.recover_of) != NULL;
    buffer_release(&id);
    return code;
}

/* Clients that use plain HTTP would fail. With TLS, each version of the chart sets the key tls. */
static int check_scheme(const char *path)
{
    json_t *config;
    bool has_tls;

    if (!given.is_tls_by_default || is_missing(path)) {
        return CLI_OK;
    }
    config = cli_read_yaml(path);
    has_tls = json_object_get(config, "tls") != NULL;
    json_decref(config);
    return has_tls ? CLI_OK
                   : cli_fail(CLI_BLOCKED,
                              "the nodes serve plain HTTP, and these values would switch them to "
                              "HTTPS. Set tls.plainHttp=true to keep plain HTTP, or "
                              "tls.plainHttp=false to switch. See docs/install/kubernetes.md");
}

static int read_plan(struct plan *plan)
{
    struct reason why;
    int code;

    if (given.name == NULL || given.replicas == NULL || given.configs.n == 0 ||
        !parse_count(given.replicas, &plan->n_next)) {
        return cli_fail(CLI_USAGE, "--name, --config and a numeric --replicas are required");
    }
    if (given.voters != NULL &&
        (!parse_count(given.voters, &plan->n_voters) || plan->n_voters == 0)) {
        return cli_fail(CLI_USAGE, "--voters must be a whole number of at least 1");
    }
    if (cli_parse_duration(given.wait != NULL ? given.wait : "15s", &plan->wait_ms, &why) != OK) {
        return cli_fail(CLI_USAGE, "--wait: %s", why.text);
    }
    code = count_present_pods(&plan->n_now);
    code = code == CLI_OK ? check_scheme(given.configs.items[0]) : code;
    return code == CLI_OK ? find_recovery(&plan->is_recovery) : code;
}

/* --- asking ----------------------------------------------------------------------------------- */

/* The answer of a node that has a majority, since others may not know all members. The caller
 * releases it. NULL after a message: there is none. Any answer can end plan->is_recovery. */
static json_t *ask(struct plan *plan)
{
    const struct cli_call call = {
        .method = "GET", .path = "/api/v1/cluster", .timeout_ms = TIMEOUT_MS};
    json_t *cluster;

    if (cli_fetch(&given.client, &call, &cluster) != CLI_OK) {
        return NULL;
    }
    if (plan->is_recovery && strcmp(cli_text(cluster, "cluster"), given.recover_of) != 0) {
        plan->is_recovery = false;
    }
    if (!json_is_true(json_object_get(cluster, "has_quorum"))) {
        cli_note("the responding node has no quorum");
        json_decref(cluster);
        return NULL;
    }
    return cluster;
}

/* Asks again only if the result depends on it: the service may lead to a node that just left. */
static json_t *ask_patiently(struct plan *plan)
{
    uint64_t began_ms = clock_monotonic_ms();
    json_t *cluster;

    if (cli_client_ready(&given.client) != CLI_OK) {
        return NULL;
    }
    while ((cluster = ask(plan)) == NULL && plan->n_next < plan->n_now &&
           clock_monotonic_ms() - began_ms < plan->wait_ms) {
        uv_sleep(POLL_MS);
    }
    return cluster;
}

/* --- judging ---------------------------------------------------------------------------------- */

/* False: the member runs outside the StatefulSet. */
static bool pod_number(const char *member, size_t *out)
{
    size_t size = strlen(given.name);

    return strncmp(member, given.name, size) == 0 && member[size] == '-' &&
           parse_count(member + size + 1, out);
}

/* The check compares names, not counts, because Kubernetes always removes the highest-numbered
 * pods. For example, if you delete the node caisson-1 and scale from four pods to three, the
 * counts match. But Kubernetes removes caisson-3, which is still a member. */
static int judge_members(const struct plan *plan, const json_t *members)
{
    size_t n_kept = 0, number;
    struct buffer lost;
    int code = CLI_OK;

    buffer_init(&lost, NAMES_MAX);
    for (size_t i = 0; i < json_array_size(members); i++) {
        const char *name = cli_text(json_array_get(members, i), "name");

        if (!pod_number(name, &number)) {
            continue;
        }
        if (number < plan->n_next) {
            n_kept++;
        } else {
            buffer_print(&lost, "%s%s", lost.size > 0 ? ", " : "", name);
        }
    }
    if (lost.size > 0) {
        code = cli_fail(CLI_BLOCKED,
                        "with replicaCount %zu, these nodes of the cluster would have no pod: %s. "
                        "Raise replicaCount, or first remove them with `caisson node delete`. See "
                        "docs/install/kubernetes.md",
                        plan->n_next, buffer_string(&lost));
    } else if (n_kept == 0) {
        code = cli_fail(CLI_NO_QUORUM, "%s leads to a cluster in which no pod of %s is a member",
                        given.client.server, given.name);
    } else {
        cli_line("With replicaCount %zu, each node keeps its pod.", plan->n_next);
    }
    buffer_release(&lost);
    return code;
}

/* The pods may be the standby site, which votes only once it is active. */
static bool is_meant_to_vote(const json_t *member)
{
    return !json_is_false(
        json_object_get(member, cli_member_is_standby(member) ? "votes_when_active" : "votes"));
}

/* Lists the members that should change their vote to this one. */
static void list_vote_changes(const struct plan *plan, const json_t *members, bool votes,
                              struct buffer *out)
{
    for (size_t i = 0, number; i < json_array_size(members); i++) {
        const json_t *member = json_array_get(members, i);
        const char *name = cli_text(member, "name");

        if (pod_number(name, &number) && (number < plan->n_voters) == votes &&
            is_meant_to_vote(member) != votes) {
            buffer_print(out, "%s`caisson node update %s --votes %s`", out->size > 0 ? ", " : "",
                         name, votes ? "yes" : "no");
        }
    }
}

/* --voters takes effect only when a pod joins, and only a person changes the quorum. */
static int judge_votes(const struct plan *plan, const json_t *members)
{
    struct buffer changes;
    int code = CLI_OK;

    buffer_init(&changes, CHANGES_MAX);
    list_vote_changes(plan, members, true, &changes);
    list_vote_changes(plan, members, false, &changes);
    if (changes.size > 0) {
        code = cli_fail(CLI_BLOCKED,
                        "the votes of the nodes do not match voters: %zu. Correct that value, or "
                        "first run %s. See docs/install/kubernetes-zones.md",
                        plan->n_voters, buffer_string(&changes));
    }
    buffer_release(&changes);
    return code;
}

static int judge_without_answer(const struct plan *plan)
{
    if (plan->n_next < plan->n_now) {
        return cli_fail(CLI_NO_QUORUM,
                        "replicaCount would fall from %zu to %zu, and no node with a quorum "
                        "confirms that the removed pods have left the cluster. Keep replicaCount "
                        "at %zu until the cluster works, and then change only that value. If most "
                        "volumes are lost, see docs/install/kubernetes-recovery.md",
                        plan->n_now, plan->n_next, plan->n_now);
    }
    cli_line("The nodes could not be checked, but this change removes no pod.");
    return CLI_OK;
}

static int run(const struct cli_args *)
{
    struct plan plan = {};
    int code = read_plan(&plan);
    json_t *cluster;

    if (code != CLI_OK) {
        return code;
    }
    cluster = ask_patiently(&plan);
    if (plan.is_recovery) {
        cli_line("recovery.of replaces cluster %s, so its nodes need no pods.", given.recover_of);
    } else if (cluster != NULL) {
        const json_t *members = json_object_get(cluster, "members");

        code = judge_members(&plan, members);
        if (code == CLI_OK && plan.n_voters > 0) {
            code = judge_votes(&plan, members);
        }
    } else {
        code = judge_without_answer(&plan);
    }
    json_decref(cluster);
    return code;
}

static const struct cli_option options[] = {
    CLI_OPTION("--name", given.name),
    CLI_OPTION("--replicas", given.replicas),
    CLI_OPTION("--voters", given.voters),
    CLI_OPTION("--config", given.configs),
    CLI_OPTION("--recover-of", given.recover_of),
    CLI_OPTION("--cluster-id-file", given.id_file),
    CLI_OPTION("--tls-by-default", given.is_tls_by_default),
    CLI_DURATION_OPTION("--wait", given.wait),
    CLI_CLIENT_OPTIONS(given.client),
    {},
};

/* Standalone, because a login or a CA that does not exist yet must not stop a first install. */
const struct cli_command cli_check_pods_commands[] = {
    {"cluster check-pods", "check that each node keeps its pod", usage,
     CLI_ACTION(run, CLI_NONE("cluster check-pods"), options, .is_standalone = true,
                .has_no_results = true, .is_hidden = true)},
    {},
};
