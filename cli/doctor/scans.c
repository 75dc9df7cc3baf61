#include "cli/doctor/scans.h"

#include "base/clock.h"
#include "base/json.h"
#include "cli/answers.h"
#include "cli/doctor/findings.h"
#include "cli/quantity.h"
#include "cli/report.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

constexpr uint64_t ABSENT_MS = 10 * 60 * 1000; /* Until then, the leader may just be new. */
constexpr uint64_t LATE_MS = 24 * 60 * 60 * 1000;

static uint64_t age_of(const json_t *object, const char *key)
{
    uint64_t time_ms = cli_time_of(json_object_get(object, key)), now_ms = clock_wall_ms();

    return time_ms != 0 && time_ms < now_ms ? now_ms - time_ms : 0;
}

/* The first of the scanner's present workers that cannot load its database; NULL: none. */
static const json_t *troubled_worker(const json_t *answer, const char *scanner)
{
    const json_t *worker;
    size_t i;

    json_array_foreach(json_object_get(answer, "workers"), i, worker)
    {
        if (strcmp(cli_text(worker, "scanner"), scanner) == 0 &&
            strcmp(cli_text(worker, "state"), "absent") != 0 &&
            cli_text(worker, "database_error")[0] != '\0') {
            return worker;
        }
    }
    return NULL;
}

static void find_one(const json_t *answer, const json_t *scanner, struct findings *out)
{
    const char *name = cli_text(scanner, "name");
    const json_t *troubled = troubled_worker(answer, name);
    int64_t n_workers = json_member_int(scanner, "workers", 0);
    int64_t n_waiting = json_member_int(scanner, "waiting", 0);
    int64_t n_failed = json_member_int(scanner, "failed", 0);

    if (troubled != NULL) {
        findings_add(out, n_workers == 0 ? FINDING_BAD : FINDING_SOON, "scanner",
                     "the worker %s of %s: %s", cli_text(troubled, "name"), name,
                     cli_text(troubled, "database_error"));
        findings_fix(out, "caisson scanner show %s shows the database.", name);
    } else if (n_workers == 0) {
        findings_add(out, age_of(scanner, "absent_since") >= ABSENT_MS ? FINDING_BAD : FINDING_SOON,
                     "scanner", "%s has no worker with a database; queued images: %" PRId64, name,
                     n_waiting);
        findings_fix(out, "Start one: systemctl enable --now caisson-scan-worker@%s", name);
    } else if (json_is_true(json_object_get(scanner, "database_is_old"))) {
        findings_add(out, FINDING_SOON, "scanner", "the database of %s is %s old", name,
                     CLI_DURATION(age_of(scanner, "database_time")));
        findings_fix(out, "Check its remote, or push a newer one: caisson scanner show %s", name);
    } else if (age_of(scanner, "oldest") > LATE_MS) {
        findings_add(out, FINDING_SOON, "scanner", "%s is %s behind; queued images: %" PRId64, name,
                     CLI_DURATION(age_of(scanner, "oldest")), n_waiting);
        findings_fix(out, "Start more workers, or limit the scanner to fewer repositories.");
    } else if (n_failed > 0) {
        findings_add(out, FINDING_SOON, "scanner", "%s could not scan %" PRId64 " image%s", name,
                     n_failed, cli_plural(n_failed));
        findings_fix(out,
                     "Run caisson scan list for the cause, and caisson scan run IMAGE to retry.");
    } else {
        findings_add(out, FINDING_GOOD, "scanner",
                     "%s has %" PRId64 " worker%s; queued images: %" PRId64, name, n_workers,
                     cli_plural(n_workers), n_waiting);
    }
}

static void find_blocked(const json_t *scanner, struct findings *out)
{
    const json_t *pipelines = json_object_get(scanner, "blocked_by_old_workers");
    size_t n = json_array_size(pipelines), used = 0, i;
    char names[256] = "";

    for (i = 0; i < n && used < sizeof names / 2; i++) {
        snprintf(names + used, sizeof names - used, "%s" BYTES_FMT, i > 0 ? ", " : "",
                 BYTES_ARG(json_bytes(json_array_get(pipelines, i))));
        used = strlen(names);
    }
    if (i < n) {
        snprintf(names + used, sizeof names - used, " and %zu more", n - i);
    }
    if (n > 0) {
        findings_add(out, FINDING_SOON, "scanner",
                     "%s has only workers of an earlier version; their "
                     "results are incomplete and block the pipeline%s %s",
                     cli_text(scanner, "name"), cli_plural((int64_t)n), names);
        findings_fix(out,
                     "Upgrade the workers, or add old_worker to allow_incomplete in the gates.");
    }
}

static void find_upgrading(const json_t *scanner, struct findings *out)
{
    int64_t n = json_member_int(scanner, "upgrading", 0);

    if (n > 0) {
        findings_add(out, FINDING_SOON, "scanner",
                     "%s must match %" PRId64
                     " image%s again after the upgrade; gates wait for that",
                     cli_text(scanner, "name"), n, cli_plural(n));
        findings_fix(out, "Keep its workers running: caisson scan list shows the progress.");
    }
}

void scans_find(const json_t *answer, struct findings *out)
{
    const json_t *scanner;
    size_t i;

    json_array_foreach(json_object_get(answer, "scanners"), i, scanner)
    {
        find_one(answer, scanner, out);
        find_blocked(scanner, out);
        find_upgrading(scanner, out);
    }
}
