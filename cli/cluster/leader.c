#include "base/clock.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/cluster/local_change.h"
#include "cli/cluster/members.h"
#include "cli/output.h"
#include "cli/report.h"

#include <string.h>
#include <uv.h>

/* `caisson cluster transfer-leader`: requests a new leader, and waits until it leads. */

constexpr int WAIT_MS = 10000;
constexpr int POLL_MS = 50;
constexpr unsigned TRIES = 3;

static const char *const usage =
    "Usage: caisson cluster transfer-leader [NAME]\n"
    "\n"
    "Transfers leadership to the specified node, or to any other node that is up to\n"
    "date. Use it before maintenance on the leader. Writes pause briefly, and none\n"
    "are lost.\n"
    "\n"
    "Exit codes: 0 if the node is now the leader; 5 if it cannot take over, or there\n"
    "is no quorum.\n"
    "\n"
    "Example:\n"
    "  caisson cluster transfer-leader node-2\n";

static int read_cluster(const struct cli_client *client, json_t **out)
{
    return cli_fetch(client, &(struct cli_call){.method = "GET", .path = "/api/v1/cluster"}, out);
}

/* The leader as the answering node knows it; NULL: none. */
static const json_t *leader_of(const json_t *cluster)
{
    json_t *member;
    size_t i;

    json_array_foreach(json_object_get(cluster, "members"), i, member)
    {
        if (json_equal(json_object_get(member, "id"), json_object_get(cluster, "leader"))) {
            return member;
        }
    }
    return NULL;
}

static int ask(const struct cli_client *client, const char *member)
{
    const struct cli_call call = {.method = "POST",
                                  .path = "/api/v1/cluster/leader",
                                  .body = json_pack("{s:s*}", "member", member)};

    return cli_fetch(client, &call, NULL);
}

static void print_leader(const char *id, const char *name)
{
    json_t *leader = json_pack("{s:s, s:s}", "leader", id, "name", name);

    if (cli_wants_data()) {
        cli_print_data(leader);
    } else {
        cli_line("%s%s", name, cli_is_quiet() ? "" : " leads now.");
    }
    json_decref(leader);
}

/* Waits until a node other than before leads. *leader: that member, for the caller to release. */
static int wait_for_change(const struct cli_client *client, const char *before, json_t **leader)
{
    uint64_t end = clock_monotonic_ms() + WAIT_MS;

    *leader = NULL;
    do {
        json_t *cluster;
        int code = read_cluster(client, &cluster);
        const json_t *now = leader_of(cluster);

        if (now != NULL && strcmp(cli_text(now, "id"), before) != 0) {
            *leader = json_deep_copy(now);
        }
        json_decref(cluster);
        if (code != CLI_OK || *leader != NULL) {
            return code;
        }
        uv_sleep(POLL_MS);
    } while (clock_monotonic_ms() < end);
    return cli_fail(CLI_NO_QUORUM,
                    "leadership did not move within %d s: the other node is not up "
                    "to date, or cannot be reached",
                    WAIT_MS / 1000);
}

/* A third node may win the election, and is then asked in turn. wanted: NULL for any node. */
static int transfer(const struct cli_client *client, const char *before, const char *wanted)
{
    json_t *leader = NULL;
    bool is_done = false;
    int code = CLI_OK;

    for (unsigned i = 0; i < TRIES && code == CLI_OK && !is_done; i++) {
        json_t *last = leader;

        leader = NULL;
        code = ask(client, wanted);
        if (code == CLI_OK) {
            code = wait_for_change(client, last != NULL ? cli_text(last, "id") : before, &leader);
        }
        is_done = code == CLI_OK &&
                  (wanted == NULL || strcmp(cli_text(leader, "name"), wanted) == 0);
        json_decref(last);
    }
    if (is_done) {
        print_leader(cli_text(leader, "id"), cli_text(leader, "name"));
    } else if (code == CLI_OK) {
        code = cli_fail(CLI_NO_QUORUM,
                        "%s did not win the election, and %s is now the leader: `caisson doctor` "
                        "shows whether its disk or its links are slow",
                        wanted, cli_text(leader, "name"));
    }
    json_decref(leader);
    return code;
}

static int try_transfer(const struct cli_client *client, const json_t *cluster, const char *wanted)
{
    const struct cli_call call = {.method = "POST",
                                  .path = "/api/v1/dry-run/cluster/leader",
                                  .body = json_pack("{s:s*}", "member", wanted)};
    int code = cli_fetch(client, &call, NULL);

    if (code != CLI_OK) {
        return code;
    }
    return cli_show_local_dry_run(
        "cluster", cli_text(cluster, "cluster"),
        json_pack("{s:s}", "leader", cli_text(leader_of(cluster), "name")),
        json_pack("{s:s}", "leader", wanted != NULL ? wanted : "(any other node)"));
}

static int run_transfer(const struct cli_args *args)
{
    const char *wanted = NULL;
    json_t *cluster, *member = NULL;
    int code = read_cluster(args->client, &cluster);

    if (code == CLI_OK && args->n == 1) {
        code = cli_member_find(cluster, args->items[0], &member);
        wanted = cli_text(member, "name");
    }
    if (code == CLI_OK && args->is_dry_run) {
        code = try_transfer(args->client, cluster, wanted);
    } else if (code == CLI_OK) {
        code = transfer(args->client, cli_text(cluster, "leader"), wanted);
    }
    json_decref(cluster);
    return code;
}

const struct cli_command cli_leader_commands[] = {
    {"cluster transfer-leader", "make another node the leader", usage,
     CLI_ACTION(run_transfer, {0, 1, "specify at most one node"}, .changes = true)},
    {},
};
