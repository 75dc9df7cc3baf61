#include "base/clock.h"
#include "base/json.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/report.h"

#include <stdio.h>
#include <string.h>
#include <uv.h>

/* `caisson cluster transfer-leader`: requests a new leader, and waits until it leads. */

#define WAIT_MS 10000
#define POLL_MS 50

static const char *const usage =
    "Usage: caisson cluster transfer-leader [NAME] [CLIENT OPTIONS]\n"
    "\n"
    "Moves leadership to the named node, or to any other that has caught up, for example before\n"
    "maintenance of the leader. Writes wait for a moment; none is lost.\n"
    "Exit code 0: another node leads now; 5: no member can take over, or no quorum.\n"
    "\n"
    "Example:\n"
    "  caisson cluster transfer-leader node-2 --user admin --password-file pw\n";

/* The leader's id as the answering node knows it; "": none. */
static int read_leader(const struct cli_client *client, char leader[17], char name[64])
{
    const struct cli_call call = {.method = "GET", .path = "/api/v1/cluster"};
    struct cli_reply reply;
    int code = cli_send(client, &call, &reply);
    json_t *member;
    size_t i;

    leader[0] = name[0] = '\0';
    if (code == CLI_OK && json_member_string(reply.body, "leader") != NULL) {
        snprintf(leader, 17, "%s", json_member_string(reply.body, "leader"));
    }
    json_array_foreach(json_object_get(reply.body, "members"), i, member)
    {
        const char *id = json_member_string(member, "id");
        const char *text = json_member_string(member, "name");

        if (id != NULL && text != NULL && strcmp(id, leader) == 0) {
            snprintf(name, 64, "%s", text);
        }
    }
    cli_reply_release(&reply);
    return code;
}

static int ask(const struct cli_client *client, const char *member)
{
    const struct cli_call call = {.method = "POST",
                                  .path = "/api/v1/cluster/leader",
                                  .body = member == NULL ? json_object()
                                                         : json_pack("{s:s}", "member", member)};

    return cli_fetch(client, &call, NULL);
}

static int wait_for_change(const struct cli_client *client, const char *before)
{
    uint64_t end = clock_monotonic_ms() + WAIT_MS;
    char leader[17], name[64];

    do {
        int code = read_leader(client, leader, name);

        if (code != CLI_OK) {
            return code;
        }
        if (leader[0] != '\0' && strcmp(leader, before) != 0) {
            printf("%s leads now.\n", name);
            return CLI_OK;
        }
        uv_sleep(POLL_MS);
    } while (clock_monotonic_ms() < end);
    return cli_fail(CLI_NO_QUORUM,
                    "leadership did not move within %d s: the other node is not up "
                    "to date, or cannot be reached",
                    WAIT_MS / 1000);
}

static int run_transfer(const struct cli_args *args)
{
    char before[17], name[64];
    int code = read_leader(args->client, before, name);

    if (code == CLI_OK) {
        code = ask(args->client, args->n == 1 ? args->items[0] : NULL);
    }
    return code == CLI_OK ? wait_for_change(args->client, before) : code;
}

const struct cli_command cli_leader_commands[] = {
    {"cluster transfer-leader", CLI_KEPT, "make another node the leader", usage,
     CLI_ACTION(run_transfer, {0, 1, "name one node, or none"})},
    {0},
};
