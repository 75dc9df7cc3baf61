#include "cli/doctor/ask.h"

#include "base/clock.h"
#include "cli/client.h"
#include "cli/doctor/cluster.h"
#include "cli/doctor/findings.h"
#include "cli/filtered_list.h"
#include "cli/parallel.h"

#include <uv.h>

constexpr unsigned SETTLE_MS = 2500; /* Nodes report once a second. */
constexpr unsigned AGAIN_MS = 200;

void findings_unanswered(const char *path, const struct cli_reply *reply, struct findings *out)
{
    const struct doctor_finding *worst = findings_worst(out);

    /* 404: a node of 0.11 lacks the route. 503: what is bad already explains it. */
    if (reply->status == 401 || reply->status == 403 || reply->status == 404 ||
        (reply->status == 503 && worst != NULL && worst->level == FINDING_BAD)) {
        return;
    }
    if (reply->why.text[0] != '\0') {
        findings_add(out, FINDING_BAD, "checks", "a check failed: %s", reply->why.text);
    } else {
        findings_add(out, reply->status == 503 ? FINDING_SOON : FINDING_BAD, "checks",
                     "a check failed: GET %s returned status %ld", path, reply->status);
    }
    findings_mark_skipped(out);
}

bool findings_ask(const struct cli_client *client, const struct doctor_check *check,
                  struct findings *out)
{
    const struct cli_call call = {.method = "GET", .path = check->path, .is_quiet = true};
    struct cli_reply reply;
    bool is_answered = cli_request(client, &call, &reply) == CLI_OK && reply.status == 200;

    (void)parallel_await_turn();
    if (is_answered) {
        check->find(reply.body, out);
        if (check->is_filtered && cli_filtered_list_is_cut(reply.body)) {
            findings_add(out, FINDING_SOON, "checks", "GET %s: " CLI_FILTERED_LIST_CUT,
                         check->path);
            findings_mark_skipped(out);
        }
    } else {
        findings_unanswered(check->path, &reply, out);
    }
    cli_reply_release(&reply);
    return is_answered;
}

void cluster_await_reports(const struct cli_client *client, struct cli_reply *reply)
{
    const struct cli_call call = {.method = "GET", .path = "/api/v1/cluster", .is_quiet = true};
    uint64_t until_ms = clock_monotonic_ms() + SETTLE_MS;

    while (cluster_is_settling(reply->body) && clock_monotonic_ms() < until_ms) {
        struct cli_reply newer;

        uv_sleep(AGAIN_MS);
        if (cli_request(client, &call, &newer) != CLI_OK || newer.status != 200) {
            cli_reply_release(&newer);
            return;
        }
        cli_reply_release(reply);
        *reply = newer;
    }
}
