#include "cli/doctor/webhooks.h"

#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"
#include "cli/answers.h"
#include "cli/client.h"
#include "cli/doctor/findings.h"
#include "cli/quantity.h"

#include <inttypes.h>
#include <string.h>

constexpr uint64_t LATE_MS = 15 * 60 * 1000;         /* Longer than a receiver's restart. */
constexpr uint64_t SKIPPED_MS = 24 * 60 * 60 * 1000; /* Older refusals are history. */

#define WAITING(state)                                                                             \
    CLI_PATH("%" PRId64 "%s", json_member_int(state, "waiting", 0),                                \
             json_is_true(json_object_get(state, "partial")) ? "+" : "")

static uint64_t age_of(const json_t *object, const char *key)
{
    uint64_t time_ms = cli_time_of(json_object_get(object, key)), now_ms = clock_wall_ms();

    return time_ms != 0 && time_ms < now_ms ? now_ms - time_ms : 0;
}

/* Returns FINDING_GOOD if the receiver gets its events. Otherwise sets the fault and its remedy. */
static enum finding_level judge_receiver(const char *name, const json_t *state, struct reason *what,
                                         struct reason *fix)
{
    const json_t *skipped = json_object_get(state, "skipped");
    const json_t *refused = json_array_get(skipped, json_array_size(skipped) - 1);

    if (strcmp(cli_text(state, "condition"), "failing") == 0) {
        reason_set(what, "has failed for %s: %s; pending events: %s",
                   CLI_DURATION(age_of(state, "failing_since")), cli_text(state, "error"),
                   WAITING(state));
        reason_set(fix, "After you fix the cause, test it with caisson webhook test %s.", name);
        return age_of(state, "failing_since") > LATE_MS ? FINDING_BAD : FINDING_SOON;
    }
    if (age_of(state, "oldest") > LATE_MS) {
        reason_set(what, "is %s behind; pending events: %s", CLI_DURATION(age_of(state, "oldest")),
                   WAITING(state));
        reason_set(fix,
                   "If it does not catch up, limit its events with --events or --repositories.");
        return FINDING_SOON;
    }
    if (refused != NULL && age_of(refused, "time") < SKIPPED_MS) {
        reason_set(what, "skipped the event %s: %s", cli_text(refused, "id"),
                   cli_text(refused, "why"));
        reason_set(fix, "caisson webhook show %s lists the skipped events.", name);
        return FINDING_SOON;
    }
    return FINDING_GOOD;
}

/* A team's receiver is no part of the cluster, so its faults are notes. Those that work are left
 * out, because there may be hundreds. */
static void find_receiver(const char *name, const char *owner, const json_t *state,
                          struct findings *out)
{
    struct reason what = {"is receiving its events"}, fix = {""};
    enum finding_level level = judge_receiver(name, state, &what, &fix);

    if (owner == NULL) {
        findings_add(out, level, "webhook", "%s %s", name, what.text);
        findings_fix(out, "%s", fix.text);
    } else if (level != FINDING_GOOD) {
        findings_add(out, FINDING_GOOD, "webhook", "%s of the team %s %s", name, owner, what.text);
        findings_fix(out, "%s", fix.text);
        findings_mark_note(out);
    }
}

static void find_one(const json_t *webhook, struct findings *out)
{
    const char *name = cli_text(webhook, "name");
    const json_t *state = json_object_get(webhook, "state");

    if (json_is_true(json_object_get(state, "recovered"))) {
        findings_add(out, FINDING_SOON, "webhook",
                     "%s is paused, because the cluster was restored or recovered", name);
        findings_fix(out,
                     "Unless this cluster is a copy, run caisson webhook update %s --paused no. To "
                     "skip the pending events, first run caisson webhook resend %s --after now",
                     name, name);
    } else if (strcmp(cli_text(state, "condition"), "paused") == 0) {
        findings_add(out, FINDING_GOOD, "webhook", "%s is paused; pending events: %s", name,
                     WAITING(state));
    } else {
        find_receiver(name, json_member_string(webhook, "owner"), state, out);
    }
}

void webhooks_find(const json_t *answer, struct findings *out)
{
    const json_t *webhook;
    size_t i;

    json_array_foreach(json_object_get(answer, "webhooks"), i, webhook)
    {
        find_one(webhook, out);
    }
}
