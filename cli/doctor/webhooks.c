#include "cli/doctor/webhooks.h"

#include "base/clock.h"
#include "base/json.h"
#include "cli/answers.h"
#include "cli/client.h"
#include "cli/doctor/findings.h"
#include "cli/quantity.h"

#include <inttypes.h>
#include <string.h>

constexpr uint64_t LATE_MS = 15 * 60 * 1000;         /* Longer than a receiver's restart. */
constexpr uint64_t SKIPPED_MS = 24 * 60 * 60 * 1000; /* Older refusals are history. */

static uint64_t age_of(const json_t *object, const char *key)
{
    uint64_t time_ms = cli_time_of(json_object_get(object, key)), now_ms = clock_wall_ms();

    return time_ms != 0 && time_ms < now_ms ? now_ms - time_ms : 0;
}

static void find_one(const char *name, const json_t *state, struct findings *out)
{
    const json_t *skipped = json_object_get(state, "skipped");
    const json_t *refused = json_array_get(skipped, json_array_size(skipped) - 1);
    const char *condition = cli_text(state, "condition");
    const char *waiting = CLI_PATH("%" PRId64 "%s", json_member_int(state, "waiting", 0),
                                   json_is_true(json_object_get(state, "partial")) ? "+" : "");

    if (json_is_true(json_object_get(state, "recovered"))) {
        findings_add(out, FINDING_SOON, "webhook",
                     "%s is paused, because the cluster was restored or recovered", name);
        findings_fix(out,
                     "Unless this cluster is a copy, run caisson webhook update %s --paused no. To "
                     "skip the pending events, first run caisson webhook resend %s --after now",
                     name, name);
    } else if (strcmp(condition, "paused") == 0) {
        findings_add(out, FINDING_GOOD, "webhook", "%s is paused; pending events: %s", name,
                     waiting);
    } else if (strcmp(condition, "failing") == 0) {
        findings_add(out, age_of(state, "failing_since") > LATE_MS ? FINDING_BAD : FINDING_SOON,
                     "webhook", "%s has failed for %s: %s; pending events: %s", name,
                     CLI_DURATION(age_of(state, "failing_since")), cli_text(state, "error"),
                     waiting);
        findings_fix(out, "After you fix the cause, test it with caisson webhook test %s.", name);
    } else if (age_of(state, "oldest") > LATE_MS) {
        findings_add(out, FINDING_SOON, "webhook", "%s is %s behind; pending events: %s", name,
                     CLI_DURATION(age_of(state, "oldest")), waiting);
        findings_fix(out,
                     "If it does not catch up, limit its events with --events or --repositories.");
    } else if (refused != NULL && age_of(refused, "time") < SKIPPED_MS) {
        findings_add(out, FINDING_SOON, "webhook", "%s skipped the event %s: %s", name,
                     cli_text(refused, "id"), cli_text(refused, "why"));
        findings_fix(out, "caisson webhook show %s lists the skipped events.", name);
    } else {
        findings_add(out, FINDING_GOOD, "webhook", "%s is receiving its events", name);
    }
}

void webhooks_find(const json_t *answer, struct findings *out)
{
    const json_t *webhook;
    size_t i;

    json_array_foreach(json_object_get(answer, "webhooks"), i, webhook)
    {
        find_one(cli_text(webhook, "name"), json_object_get(webhook, "state"), out);
    }
}
