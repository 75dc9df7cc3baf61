#include "cli/doctor/gc_waiting.h"

#include "base/json.h"
#include "base/memory.h"
#include "cli/answers.h"
#include "cli/config/edit.h"
#include "cli/doctor/ask.h"
#include "cli/doctor/cluster.h"
#include "cli/doctor/findings.h"
#include "cli/quantity.h"
#include "cli/report.h"

#include <stdlib.h>

#define SHORT_LEASE "2m"  /* Frees the space within five minutes. */
#define SAFE_LEASE  "10m" /* The server accepts less only with --force. */
#define DELETE_BY_HAND                                                                             \
    "To find them, run `caisson image list REPOSITORY --untagged`. Delete those that no longer "   \
    "run with `caisson image delete REPOSITORY@DIGEST`, and then run `caisson gc run --now`."

static void advise_release(const json_t *, struct findings *out)
{
    findings_fix(out, "To remove them now, run `caisson gc run --now`. They cannot be "
                      "restored afterwards.");
}

static void advise_lease(const json_t *waiting, struct findings *out)
{
    const char *lease = cli_text(waiting, "lease");

    if (edit_is_shorter(SHORT_LEASE, lease)) {
        findings_fix(
            out,
            "If no push is running, `caisson gc update --lease %s --force` removes them "
            "within 4 minutes. That makes pushes fail if they pause, so afterwards run `caisson gc "
            "update --lease %s`.",
            SHORT_LEASE, edit_is_shorter(lease, SAFE_LEASE) ? SAFE_LEASE : lease);
    }
}

static void advise_untagged(const json_t *, struct findings *out)
{
    findings_fix(out, "To delete them permanently, run `caisson gc run --now --untagged`. It keeps "
                      "images that have a lease, were pulled recently or are being pushed. Add "
                      "--dry-run to list them first.");
}

static const struct wait_reason {
    const char *name, *what;
    /* Sets advice that depends on the cluster. If it is NULL, advice applies. */
    void (*advise)(const json_t *waiting, struct findings *out);
    const char *advice;
} reasons[] = {
    {"deleted", "of deleted images", advise_release},
    {"undo", "of images whose tags a rule or an expiry has removed", advise_release},
    {"push", "that running pushes may need", advise_lease},
    {"pull", "of untagged images that were pulled recently", .advice = DELETE_BY_HAND},
    {"untagged", "of untagged images", advise_untagged},
    {"restored", "of untagged images, because the cluster was restored from a backup",
     .advice = DELETE_BY_HAND},
    {"backup", "that a running backup may need",
     .advice = "The backup extends this time while it runs. Let it finish, or stop it."},
};
constexpr size_t REASONS_N = sizeof reasons / sizeof reasons[0];

static const json_t *row_of(const json_t *waiting, const struct wait_reason *reason)
{
    return json_object_get(json_object_get(waiting, "reasons"), reason->name);
}

/* is_spared: the preview shows what --untagged leaves, so that option is no remedy. */
static void find_reasons(const json_t *preview, bool is_spared, struct findings *out)
{
    const json_t *waiting = json_object_get(preview, "waiting");
    const char *lease = json_member_string(waiting, "lease");

    for (size_t i = 0; i < REASONS_N; i++) {
        const json_t *row = row_of(waiting, &reasons[i]);
        uint64_t until_ms = cli_time_of(json_object_get(row, "until"));

        if (row == NULL) {
            continue;
        }
        findings_add(out, FINDING_SOON, "disk", "kept %s%s: %s%s %s",
                     until_ms != 0 ? "until " : "forever", until_ms != 0 ? CLI_TIME(until_ms) : "",
                     json_is_true(json_object_get(waiting, "is_complete")) ? "" : "at least ",
                     CLI_SIZE((uint64_t)json_member_int(row, "bytes", 0)), reasons[i].what);
        if (is_spared && reasons[i].advise == advise_untagged) {
            findings_fix(out, "Their repositories accept no pushes, or have their own limit of "
                              "forever. To see the limits, run `caisson gc show`.");
        } else if (is_spared && reasons[i].advise == advise_lease) {
            findings_fix(out, "Repeat this command after that time.");
        } else if (reasons[i].advise != NULL) {
            reasons[i].advise(waiting, out);
        } else {
            findings_fix(out, "%s", reasons[i].advice);
        }
    }
    if (lease != NULL && edit_is_shorter(lease, SAFE_LEASE)) {
        findings_add(out, FINDING_SOON, "disk",
                     "the grace period is only %s, so pushes fail if they pause", lease);
        findings_fix(out, "To restore the default, run `caisson gc update --lease 1h`.");
    }
}

static void waiting_find(const json_t *preview, struct findings *out)
{
    find_reasons(preview, false, out);
}

static void print_and_free(struct findings *found)
{
    for (size_t i = 0; i < found->n; i++) {
        cli_line("%s", found->list[i].what);
        if (found->list[i].fix[0] != '\0') {
            cli_line("  %s", found->list[i].fix);
        }
    }
    free(found);
}

void gc_waiting_print(const json_t *preview)
{
    struct findings *found = memory_zero(sizeof *found);

    waiting_find(preview, found);
    print_and_free(found);
}

void gc_waiting_print_spared(const json_t *preview)
{
    struct findings *found = memory_zero(sizeof *found);

    find_reasons(preview, true, found);
    print_and_free(found);
}

json_int_t gc_waiting_releasable(const json_t *preview)
{
    json_int_t bytes = 0;

    for (size_t i = 0; i < REASONS_N; i++) {
        if (reasons[i].advise == advise_release) {
            bytes += json_member_int(row_of(json_object_get(preview, "waiting"), &reasons[i]),
                                     "bytes", 0);
        }
    }
    return bytes;
}

void gc_waiting_ask(const struct cli_client *client, const json_t *cluster, struct findings *out)
{
    if (json_member_string(cluster, "leader") != NULL &&
        (cluster_has_problem(cluster, "no_room") ||
         cluster_has_problem(cluster, "no_room_for_copies"))) {
        (void)findings_ask(client, &(struct doctor_check){"/api/v1/gc/preview", waiting_find}, out);
    }
}

void gc_waiting_print_if_full(const struct cli_client *client, const json_t *cluster)
{
    struct findings *found = memory_zero(sizeof *found);

    gc_waiting_ask(client, cluster, found);
    print_and_free(found);
}
