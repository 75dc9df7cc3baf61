#include "cli/doctor/backups.h"

#include "cli/doctor/findings.h"
#include "cli/quantity.h"

constexpr uint64_t DAY_MS = 24 * 3600 * 1000;
constexpr uint64_t OVERDUE_MS = 2 * DAY_MS;
constexpr uint64_t BESIDE_PARTIALS_MS =
    8 * DAY_MS; /* With partial backups, one complete backup a week. */

static bool is_overdue(const char *kind, uint64_t last_ms, uint64_t limit_ms, uint64_t now_ms,
                       struct findings *out)
{
    char age[QUANTITY_TEXT_MAX];

    if (last_ms == 0 || now_ms <= last_ms + limit_ms) {
        return false;
    }
    findings_add(out, FINDING_SOON, "backup", "the last %s backup was created %s", kind,
                 quantity_age_at(last_ms, now_ms, age));
    findings_fix(out, "Run the job with caisson backup create manually, and check its output. "
                      "After an upgrade of the cluster, also upgrade the program that it uses.");
    return true;
}

static bool is_first_overdue(uint64_t created_ms, uint64_t now_ms, struct findings *out)
{
    char age[QUANTITY_TEXT_MAX];

    if (created_ms == 0 || now_ms <= created_ms + OVERDUE_MS) {
        return false;
    }
    findings_add(out, FINDING_SOON, "backup",
                 "the cluster was created %s, and has never had a complete backup",
                 quantity_age_at(created_ms, now_ms, age));
    findings_fix(out, "Enable caisson-backup.timer on one node, or run caisson backup create every "
                      "night. If a job already does that, read its log.");
    return true;
}

void backups_find(const json_t *cluster, uint64_t now_ms, struct findings *out)
{
    uint64_t complete_ms = cli_time_of(json_object_get(cluster, "last_backup")),
             partial_ms = cli_time_of(json_object_get(cluster, "last_partial_backup"));
    bool has_partials = partial_ms > complete_ms;

    if (complete_ms == 0 &&
        is_first_overdue(cli_time_of(json_object_get(cluster, "created")), now_ms, out)) {
        return;
    }
    if (!is_overdue("complete", complete_ms, has_partials ? BESIDE_PARTIALS_MS : OVERDUE_MS, now_ms,
                    out) &&
        has_partials) {
        (void)is_overdue("partial", partial_ms, OVERDUE_MS, now_ms, out);
    }
}
