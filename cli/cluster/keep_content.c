#include "cli/cluster/keep_content.h"

#include "base/durable.h"
#include "base/json.h"
#include "cli/answers.h"
#include "cli/cluster/lost_changes.h"
#include "cli/output.h"
#include "cli/report.h"
#include "node/cluster/files.h"
#include "node/cluster/fork_report.h"
#include "node/cluster/fork_summary.h"
#include "node/cluster/join.h"

#include <stdio.h>
#include <string.h>

/* Standard output belongs to the script, but its log should still show what was lost. */
static void note_lists(const json_t *report)
{
    const json_t *item;
    size_t i;

    json_array_foreach(json_object_get(report, "audit"), i, item)
    {
        cli_note("  %s  %s  %s  %s", cli_text(item, "time"), cli_text(item, "actor"),
                 cli_text(item, "action"), cli_text(item, "object"));
    }
    json_array_foreach(json_object_get(report, "tags"), i, item)
    {
        cli_note("  %s:%s  %s", cli_text(item, "repository"), cli_text(item, "tag"),
                 cli_text(item, "digest"));
    }
}

static void print_report(const json_t *report)
{
    const char *damage = json_member_string(report, "damage");
    const char *layout = json_member_string(report, "layout");
    int64_t n_missing = json_member_int(report, "missing_files", 0);
    bool is_for_scripts = cli_wants_data() || cli_is_quiet();
    void (*print)(const char *format, ...) = is_for_scripts ? cli_note : cli_line;
    size_t n = json_array_size(json_object_get(report, "audit")) +
               json_array_size(json_object_get(report, "tags")) +
               json_array_size(json_object_get(report, "images"));

    if (damage != NULL) {
        print("The log of this node is damaged, so it may have known more: %s", damage);
    }
    if (n == 0) {
        print("This node has no audit record and no tag that the new cluster lacks.");
    } else {
        print("This node has %zu change%s that the new cluster lacks. Once it runs there, `caisson "
              "status` warns of this until an administrator has dealt with it.",
              n, cli_plural((int64_t)n));
    }
    if (is_for_scripts) {
        note_lists(report);
    } else if (n > 0) {
        lost_changes_print_lists(report);
        print("%s", "");
    }
    if (json_member_string(report, "file") != NULL) {
        print("The full report is saved as %s.", cli_text(report, "file"));
    }
    if (json_member_int(report, "importable", 0) > 0) {
        print("The images stay until you delete them. To import them, run: caisson image import %s",
              layout);
    }
    if (n_missing > 0) {
        print("This node lacks %lld of their files, which the new cluster or another old node may "
              "have.",
              (long long)n_missing);
    }
}

static void keep_labels(const struct label_change *old, struct label_change *labels)
{
    if (labels->site[0] == '\0') {
        memcpy(labels->site, old->site, sizeof labels->site);
    }
    if (!labels->has_zone) {
        labels->has_zone = old->has_zone;
        memcpy(labels->zone, old->zone, sizeof labels->zone);
    }
    labels->weight = labels->weight > 0 ? labels->weight : old->weight;
    labels->votes = labels->votes != VOTES_KEEP ? labels->votes : old->votes;
}

enum error keep_content_prepare(struct cluster_files *files, struct join_options *join,
                                char cluster[33], bool is_dry_run, struct reason *why)
{
    struct fork_report fork = {.directory = files->directory,
                               .peers = join->peers,
                               .n_peers = join->n_peers,
                               .is_dry_run = is_dry_run};
    enum error error = fork_report_make(&fork, why);

    if (error == OK) {
        print_report(fork.report);
    }
    if (error == OK && cluster[0] != '\0' &&
        strcmp(cluster, cli_text(fork.report, "cluster")) != 0) {
        error = fail(why, ERROR_FOREIGN,
                     "the token is for cluster %s, but %s has taken over from this node's cluster: "
                     "create a token there, unless it was taken over as well",
                     cluster, cli_text(fork.report, "cluster"));
    }
    if (error == OK && !is_dry_run) {
        error = durable_write(files->directory, FORK_SUMMARY_FILE, 0600, buffer_view(&fork.summary),
                              why);
    }
    if (error == OK) {
        snprintf(cluster, 33, "%s", cli_text(fork.report, "cluster"));
        keep_labels(&fork.labels, &files->labels);
        join->cluster = cluster;
        join->is_witness |= fork.is_witness;
    }
    fork_report_release(&fork);
    return error;
}
