#include "cli/follow.h"

#include "cli/client.h"
#include "cli/report.h"

#include <stdio.h>
#include <unistd.h>

constexpr int POLL_US = 500000;
constexpr int TIMEOUT_MS = 15000; /* A frozen node holds a follower up no longer. */

struct rounds {
    const struct cli_follow *follow;
    bool has_answer;
    bool is_waiting; /* The last request failed, and that was reported. */
};

static bool page_cb(void *data, const json_t *page)
{
    struct rounds *rounds = data;

    rounds->has_answer = true;
    return rounds->follow->call.page_cb(rounds->follow->call.data, page);
}

/* Will it pass when the node, or the cluster, is back? Before a first answer, a broken connection
 * rather means a wrong address or certificate. 502 and 504 are a load balancer's. Unlike
 * retry_status_may_pass(), this leaves out a node's own errors, because the wait has no end. */
static bool may_pass(const struct rounds *rounds, int code, const struct cli_reply *reply)
{
    return code == CLI_OK ? reply->status == 429 || (reply->status >= 502 && reply->status <= 504)
                          : code == CLI_NO_QUORUM || (code == CLI_FAILED && rounds->has_answer);
}

/* Read all new pages. For an endless follower, a failure that may pass is CLI_OK. */
static int read_new(const struct cli_call *call, struct rounds *rounds)
{
    const struct cli_follow *follow = rounds->follow;
    struct cli_reply reply;
    int code = cli_request(follow->client, call, &reply);
    bool waits = follow->is_endless && may_pass(rounds, code, &reply);

    if (!waits || !rounds->is_waiting) {
        if (code == CLI_OK) {
            code = cli_reply_check(&reply);
        } else if (reply.why.text[0] != '\0') {
            cli_note("%s", reply.why.text);
        }
    }
    if (waits && !rounds->is_waiting) {
        cli_note("retrying until the server responds; no event will be skipped");
    }
    rounds->is_waiting = waits;
    cli_reply_release(&reply);
    return ferror(stdout) != 0 ? CLI_FAILED : waits ? CLI_OK : code;
}

int cli_follow(const struct cli_follow *follow)
{
    struct rounds rounds = {.follow = follow};
    struct cli_call call = follow->call;
    int code;

    call.is_quiet = true;
    call.timeout_ms = follow->is_endless ? TIMEOUT_MS : 0;
    call.page_cb = page_cb;
    call.data = &rounds;
    while ((code = read_new(&call, &rounds)) == CLI_OK && follow->is_endless && !follow->is_over) {
        usleep(POLL_US);
    }
    return code;
}
