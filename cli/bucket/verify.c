/* `caisson bucket verify | prune | take-over`: runs of the leader, which these commands follow. */

#include "base/json.h"
#include "cli/answers.h"
#include "cli/bucket/checks.h"
#include "cli/bucket_run.h"
#include "cli/change.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/doctor/bucket.h"
#include "cli/output.h"
#include "cli/quantity.h"
#include "cli/report.h"
#include "cli/table.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

static struct {
    bool content, other_clusters;
} given;

const char *bucket_amount(const json_t *count, char text[BUCKET_AMOUNT_MAX])
{
    int64_t n = json_member_int(count, "objects", 0);

    snprintf(text, BUCKET_AMOUNT_MAX, "%" PRId64 " object%s (%s)", n, cli_plural(n),
             CLI_SIZE((uint64_t)json_member_int(count, "bytes", 0)));
    return text;
}

static int64_t objects_of(const json_t *run, const char *key)
{
    return json_member_int(json_object_get(run, key), "objects", 0);
}

static int64_t faults_of(const json_t *run)
{
    return objects_of(run, "missing") + objects_of(run, "damaged") + objects_of(run, "unreadable");
}

static int check_ended_well(const json_t *run)
{
    const char *error = cli_text(run, "error");

    return error[0] == '\0' ? CLI_OK : cli_fail(CLI_FAILED, "it did not finish: %s", error);
}

static void cell_reason(struct cli_table *table, const json_t *finding)
{
    const char *cause = cli_text(finding, "cause");

    cli_table_cell(table, "%s%s%s", cause, cause[0] != '\0' ? ": " : "",
                   cli_text(finding, "reason"));
}

static void print_findings(const json_t *run)
{
    static const struct cli_column columns[] = {{"KEY", "key"}, {"FINDING", "what"}, {}};
    static const struct cli_column with_reasons[] = {
        {"KEY", "key"}, {"FINDING", "what"}, {"REASON", NULL, cell_reason}, {}};
    const json_t *findings = json_object_get(run, "findings");
    int64_t unlisted = faults_of(run) - (int64_t)json_array_size(findings);

    if (json_array_size(findings) > 0) {
        cli_table_list(objects_of(run, "unreadable") > 0 ? with_reasons : columns, findings);
    }
    if (unlisted > 0 && !cli_is_quiet()) {
        cli_line("The list is truncated. The leader logs each bad object when it first finds it.");
    }
}

static void print_lifecycle(const json_t *run)
{
    const char *finding = cli_text(run, "lifecycle");

    if (strcmp(finding, "rule_found") == 0) {
        cli_line("WARNING: " BUCKET_LIFECYCLE_RULE ". Remove it, or layers will be lost.");
    } else if (strcmp(finding, "unchecked") == 0) {
        cli_line("Lifecycle rules: could not check: %s.", cli_text(run, "lifecycle_reason"));
    } else if (strcmp(finding, "none") == 0) {
        cli_line("Lifecycle rules: none expires or archives these objects.");
    }
}

static void print_run(const json_t *run)
{
    static const struct {
        const char *key, *text;
    } lines[] = {
        {"found", "Found again"},
        {"missing", "Missing"},
        {"damaged", "Damaged"},
        {"unreadable", "Unreadable"},
        {"pending", "Being written, or waiting to be deleted"},
        {"no_sums", "Missing checksums (range requests wait for the whole layer)"},
        {"unknown", "Unknown, which `caisson bucket prune` would delete"},
        {"open_upload", "Abandoned uploads, which `caisson bucket prune` would abort"},
        {"other_cluster",
         "Written by another cluster, which only `prune --other-clusters` would delete"},
        {"unused_adopted",
         "Adopted and no longer used, which `--delete-adopted yes` lets the cluster delete"},
        {"foreign", "Not named like Caisson objects"},
        {"deleted", "Deleted"},
    };

    if (cli_wants_data()) {
        cli_print_data(run);
        return;
    }
    print_findings(run);
    for (size_t i = 0; i < sizeof lines / sizeof lines[0] && !cli_is_quiet(); i++) {
        if (objects_of(run, lines[i].key) > 0) {
            cli_line("%s: %s.", lines[i].text, BUCKET_AMOUNT(json_object_get(run, lines[i].key)));
        }
    }
    if (!cli_is_quiet()) {
        print_lifecycle(run);
    }
    /* After a failure, this last line would read as the result. */
    if (!cli_is_quiet() && cli_text(run, "error")[0] == '\0') {
        if (!given.content) {
            cli_line("Only names and sizes were compared: `caisson bucket verify --content` also "
                     "reads the objects.");
        }
        cli_line("Verified: %s.", BUCKET_AMOUNT(json_object_get(run, "good")));
    }
}

static int run_and_report(const struct cli_client *client, const char *verb, json_t *body)
{
    json_t *run;
    int code = cli_bucket_run(client, verb, body, &run);

    if (code == CLI_OK) {
        print_run(run);
        code = check_ended_well(run);
    }
    if (code == CLI_OK && faults_of(run) > 0) {
        code = cli_fail(CLI_FAILED,
                        "some objects failed verification. Nodes upload lost objects again from "
                        "their disks; `caisson status` lists the images that are not on any disk");
    }
    json_decref(run);
    return code;
}

static void explain_copy(const json_t *run)
{
    static const struct {
        const char *key, *verb, *remedy;
    } kinds[] = {
        {"missing", "lacks", "copy the whole prefix"},
        {"damaged", "has different content for", "copy again"},
        {"unreadable", "does not return",
         "if they are archived, copy them to a storage class that can be read immediately; "
         "otherwise check the permissions"},
    };

    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        int64_t n = objects_of(run, kinds[i].key);
        const json_t *finding, *example = NULL;
        size_t j;

        json_array_foreach(json_object_get(run, "findings"), j, finding)
        {
            if (example == NULL && strcmp(cli_text(finding, "what"), kinds[i].key) == 0) {
                example = finding;
            }
        }
        if (n > 0) {
            const char *cause = cli_text(example, "cause");

            (void)cli_fail(CLI_FAILED, "the new location %s %" PRId64 " object%s%s%s%s%s%s: %s",
                           kinds[i].verb, n, cli_plural(n), example != NULL ? ", such as " : "",
                           cli_text(example, "key"), cause[0] != '\0' ? " (" : "", cause,
                           cause[0] != '\0' ? ")" : "", kinds[i].remedy);
        }
    }
}

int bucket_verify_settings(const struct cli_client *client, json_t *settings)
{
    json_t *run;
    int code = cli_bucket_run(client, "verify", json_pack("{s:O}", "bucket", settings), &run);

    code = code != CLI_OK ? code : check_ended_well(run);
    if (code == CLI_OK && faults_of(run) > 0) {
        explain_copy(run);
        code = cli_fail(CLI_FAILED, "nothing was changed");
    }
    json_decref(run);
    return code;
}

static int run_verify(const struct cli_args *args)
{
    return run_and_report(args->client, "verify", json_pack("{s:b}", "content", given.content));
}

/* For --dry-run and before a question: what a run finds, without any effect. */
static int preview(const struct cli_args *args, json_t **run)
{
    int code = cli_bucket_run(args->client, "verify", json_pack("{s:b}", "report_only", true), run);

    code = code != CLI_OK ? code : check_ended_well(*run);
    if (code == CLI_OK && args->is_dry_run) {
        print_run(*run);
        if (!cli_wants_data() && !cli_is_quiet()) {
            cli_line("This was a dry run: nothing was changed.");
        }
    }
    return code;
}

static int confirm_prune(const struct cli_args *args, const json_t *run)
{
    int64_t uploads = objects_of(run, "open_upload");
    const char *others = given.other_clusters
                             ? CLI_TEXT_OF(", and %s that another cluster may need",
                                           BUCKET_AMOUNT(json_object_get(run, "other_cluster")))
                             : "";

    return cli_confirm(args, CLI_TEXT_OF("Delete %s that this cluster does not know, %" PRId64
                                         " abandoned upload%s%s?",
                                         BUCKET_AMOUNT(json_object_get(run, "unknown")), uploads,
                                         cli_plural(uploads), others));
}

static int run_prune(const struct cli_args *args)
{
    json_t *run = NULL;
    int code = args->is_dry_run || cli_asks(args) ? preview(args, &run) : CLI_OK;

    if (code == CLI_OK && cli_asks(args)) {
        code = confirm_prune(args, run);
    }
    json_decref(run);
    return code != CLI_OK || args->is_dry_run
               ? code
               : run_and_report(args->client, "prune",
                                json_pack("{s:b}", "other_clusters", given.other_clusters));
}

static int run_take_over(const struct cli_args *args)
{
    json_t *run = NULL;
    int code = args->is_dry_run
                   ? preview(args, &run)
                   : cli_confirm(args, "The cluster that owns the bucket stops writing, and this "
                                       "one may delete its layers. Take the bucket over?");

    json_decref(run);
    if (code != CLI_OK || args->is_dry_run) {
        return code;
    }
    cli_note(
        "This waits two minutes for the previous owner to stop, and then verifies the bucket.");
    return run_and_report(args->client, "take-over", NULL);
}

static const struct cli_option verify_options[] = {CLI_OPTION("--content", given.content), {}};
static const struct cli_option prune_options[] = {
    CLI_OPTION("--other-clusters", given.other_clusters), {}};

#define EXIT_CODES                                                                                 \
    "Exit codes: 0 if all objects passed verification; 1 if some did not, or if the\n"             \
    "verification did not finish.\n"

const struct cli_command cli_bucket_verify_commands[] = {
    {"bucket verify", "check the bucket for missing or damaged objects",
     "Usage: caisson bucket verify [--content]\n"
     "\n"
     "  --content   also read every object, and check its digest\n"
     "\n"
     "Compares every key under the prefix with the cluster's metadata, and checks the\n"
     "lifecycle rules. Objects that are missing, damaged or unreadable are uploaded\n"
     "again from a disk. If you have restored such an object in the bucket, it is used\n"
     "again. The leader verifies the bucket weekly, without --content.\n"
     "\n" EXIT_CODES "\n"
     "Example:\n  caisson bucket verify --content\n",
     CLI_ACTION(run_verify, .options = verify_options)},
    {"bucket prune", "delete orphaned objects from the bucket",
     "Usage: caisson bucket prune [--other-clusters]\n"
     "\n"
     "  --other-clusters   also delete objects that another cluster wrote, which that\n"
     "                     cluster then loses; after a restore, these are all objects\n"
     "                     newer than the backup\n"
     "\n"
     "Verifies the bucket, then deletes this cluster's objects and multipart uploads\n"
     "that no content refers to. Interrupted writes leave such objects behind.\n"
     "\n" EXIT_CODES "\n"
     "Example:\n  caisson bucket prune --dry-run\n",
     CLI_ACTION(run_prune, .options = prune_options, .changes = true)},
    {"bucket take-over", "make this cluster the owner of the bucket",
     "Usage: caisson bucket take-over\n"
     "\n"
     "A restored or recovered cluster only reads the bucket. This command rewrites\n"
     "owner.json, waits two minutes for the previous owner to stop, and verifies the\n"
     "bucket. From then on this cluster writes and deletes objects. It may delete\n"
     "layers that the previous owner still needs.\n"
     "\n" EXIT_CODES "\n"
     "Example:\n  caisson bucket take-over\n",
     CLI_ACTION(run_take_over, .changes = true)},
    {},
};
