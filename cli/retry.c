#include "cli/retry.h"

#include "cli/report.h"
#include "node/core/peers/blocking.h"
#include "node/core/peers/reply.h"

#include <uv.h>

void cli_describe_failure(const struct blocking *http, struct bytes body, struct reason *out)
{
    char line[REPLY_LINE_MAX] = "";

    if (http->code != CURLE_OK) {
        reason_set(out, "%s: %s", blocking_symptom(http), blocking_error(http));
        return;
    }
    if (http->status >= 400) { /* Any other response may contain the secret that was requested. */
        reply_line(body, line);
    }
    reason_set(out, "responded with status %ld%s%s", http->status, line[0] != '\0' ? ": " : "",
               line);
}

bool cli_awaits_retry(struct retry *retry, const char *service, const struct blocking *http,
                      struct bytes body)
{
    struct reason what;
    uint64_t pause_ms;

    if (!retry_plan_blocking(retry, http, &pause_ms)) {
        return false;
    }
    if (retry->failures == 1) {
        cli_describe_failure(http, body, &what);
        cli_note("%s %s; retrying", service, what.text);
    }
    uv_sleep((unsigned)pause_ms);
    return true;
}
