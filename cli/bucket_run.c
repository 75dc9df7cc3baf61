#include "cli/bucket_run.h"

#include "base/clock.h"
#include "base/json.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/progress.h"
#include "cli/quantity.h"
#include "cli/report.h"

#include <inttypes.h>
#include <uv.h>

#define PATH "/api/v1/bucket"
constexpr unsigned POLL_FIRST_MS = 50;
constexpr unsigned POLL_MAX_MS = 1000;

/* Replace *run with newer reports until it has finished. path: where they are. */
static int await_end(const struct cli_client *client, const char *path, json_t **run)
{
    const struct cli_call poll = {.method = "GET", .path = path};
    uint64_t began_ms = clock_monotonic_ms();
    int code = CLI_OK;

    for (unsigned ms = POLL_FIRST_MS; code == CLI_OK && cli_text(*run, "finished")[0] == '\0';
         ms = ms < POLL_MAX_MS ? ms + ms / 4 : ms) {
        const json_t *good = json_object_get(*run, "good");
        int64_t n = json_member_int(good, "objects", 0);

        progress_wait(began_ms, "%s; %" PRId64 " object%s (%s) checked", cli_text(*run, "step"), n,
                      cli_plural(n), CLI_SIZE((uint64_t)json_member_int(good, "bytes", 0)));
        uv_sleep(ms);
        json_decref(*run);
        code = cli_fetch(client, &poll, run);
    }
    progress_wait_end();
    return code;
}

int cli_bucket_run(const struct cli_client *client, const char *verb, json_t *body, json_t **out)
{
    const struct cli_call start = {
        .method = "POST", .path = CLI_PATH(PATH "/%s", verb), .body = body};
    int code = cli_fetch(client, &start, out);

    return code != CLI_OK
               ? code
               : await_end(client, CLI_PATH(PATH "/verify?id=%s", cli_text(*out, "id")), out);
}

int cli_bucket_await_idle(const struct cli_client *client)
{
    const struct cli_call call = {.method = "GET", .path = PATH "/verify"};
    struct cli_reply reply;
    int code = cli_request(client, &call, &reply);

    if (code == CLI_OK && reply.status != 404) { /* 404: this leader has had no run. */
        code = cli_reply_check(&reply);
        code = code != CLI_OK ? code : await_end(client, call.path, &reply.body);
    }
    cli_reply_release(&reply);
    return code;
}
