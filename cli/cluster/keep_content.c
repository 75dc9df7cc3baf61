#include "cli/cluster/keep_content.h"

#include "base/json.h"
#include "cli/answers.h"
#include "cli/output.h"
#include "cli/report.h"
#include "node/cluster/damaged_member.h"
#include "node/cluster/files.h"
#include "node/cluster/fork_report.h"
#include "node/cluster/join.h"

#include <stdio.h>
#include <string.h>

typedef void (*print_line)(const char *format, ...);

static void print_records(const json_t *audit, bool is_urgent, const char *heading,
                          print_line print)
{
    bool is_first = true;
    const json_t *record;
    size_t i;

    json_array_foreach(audit, i, record)
    {
        if (json_is_true(json_object_get(record, "is_urgent")) != is_urgent) {
            continue;
        }
        if (is_first) {
            print("%s", heading);
            is_first = false;
        }
        print("  %s  %s  %s  %s", cli_text(record, "time"), cli_text(record, "actor"),
              cli_text(record, "action"), cli_text(record, "object"));
    }
}

static void print_report(const struct fork_report *fork)
{
    const json_t *audit = json_object_get(fork->report, "audit"), *tag;
    const json_t *tags = json_object_get(fork->report, "tags");
    const char *damage = json_member_string(fork->report, "damage");
    print_line print = cli_wants_data() || cli_is_quiet() ? cli_note : cli_line;
    size_t i;

    if (damage != NULL) {
        print("The log of this node is damaged, so it may have known more: %s", damage);
    }
    if (json_array_size(audit) + json_array_size(tags) == 0) {
        print("This node has no audit record and no tag from after the take-over.");
    }
    print_records(audit, true,
                  "These revocations, changes of access and quarantines did not reach the new "
                  "cluster. Repeat them there:",
                  print);
    print_records(audit, false, "These other changes did not reach the new cluster:", print);
    if (json_array_size(tags) > 0) {
        print("These tags were set only in the old cluster:");
    }
    json_array_foreach(tags, i, tag)
    {
        print("  %s:%s  %s", cli_text(tag, "repository"), cli_text(tag, "tag"),
              cli_text(tag, "digest"));
    }
    if (!fork->is_dry_run) {
        print("The full report is saved as %s.", fork->path);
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
    struct node_identity old;
    enum error error = cluster_files_identity(files->directory, &old, why);

    if (error == ERROR_NOT_FOUND && damaged_member_is_marked(files->directory)) {
        return OK; /* An interrupted attempt has saved the report, and given up the member. */
    }
    if (error == OK && strcmp(old.cluster, cluster) == 0) {
        return fail(why, ERROR_EXISTS, "%s is already a node of that cluster: start it", old.name);
    }
    error = error != OK ? error : fork_report_make(&fork, why);
    if (error == OK) {
        print_report(&fork);
    }
    if (error == OK && cluster[0] != '\0' &&
        strcmp(cluster, cli_text(fork.report, "cluster")) != 0) {
        error = fail(why, ERROR_FOREIGN,
                     "the token is for cluster %s, but %s has taken over from this node's cluster: "
                     "create a token there. If that cluster was taken over as well, move the "
                     "data directory aside, and join with an empty one",
                     cluster, cli_text(fork.report, "cluster"));
    }
    if (error == OK) {
        snprintf(cluster, 33, "%s", cli_text(fork.report, "cluster"));
        keep_labels(&fork.labels, &files->labels);
        join->cluster = cluster;
        join->is_witness |= fork.is_witness;
        files->gives_up = true;
    }
    json_decref(fork.report);
    return error;
}
