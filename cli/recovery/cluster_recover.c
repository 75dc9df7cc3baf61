
#include "cli/recovery/cluster_recover.h"

#include "base/bytes.h"
#include "base/crash.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/events/paused.h"
#include "cli/output.h"
#include "cli/place.h"
#include "cli/quantity.h"
#include "cli/recovery/lost.h"
#include "cli/recovery/others.h"
#include "cli/report.h"
#include "node/cluster/file_modes.h"
#include "node/cluster/files.h"
#include "node/cluster/recover.h"
#include "node/core/own_address.h"

#include <inttypes.h>
#include <stdio.h>

/* `caisson cluster recover`: recovery after the permanent loss of a majority of the nodes. */

static struct {
    const char *directory, *address, *ttl, *before;
    bool is_forced;
} given;

static const char *const usage =
    "Usage: caisson cluster recover --data-dir DIR [OPTIONS]\n"
    "\n"
    "  --data-dir DIR          the data directory of the stopped node\n"
    "  --address IP            the address of this machine, if it has changed\n"
    "  --before INDEX          give up this entry of the log and all later ones\n"
    "  --force                 go on although a running node has newer changes, or\n"
    "                          still has a leader\n"
    "  --token-ttl DURATION    lifetime of the join token, such as 30m or 7d; 0 never\n"
    "                          expires (default 24h)\n"
    "\n"
    "Recovers a cluster that has permanently lost a majority of its nodes. The\n"
    "command creates a new single-node cluster from this node's data, including\n"
    "images, users, permissions and promotions. Other nodes join it as usual. Old\n"
    "nodes join with --keep-content.\n"
    "\n"
    "Stop this node, and leave the other remaining nodes of all sites running. The\n"
    "command contacts them, and exits with 4 if one has newer changes or still has a\n"
    "leader. After the recovery, the nodes that answered refuse clients. If the old\n"
    "nodes can still come back, start them instead, so that nothing is lost.\n"
    "\n"
    "The command reports what may be missing, and lists changes that the lost nodes\n"
    "may never have acknowledged. The report is saved as DIR/recovered.json.\n"
    "\n"
    "If every node crashes at the same Raft log entry, the crash message names that\n"
    "entry. Use --before to recover the state before it. The command lists the\n"
    "changes that are given up, and keeps the old log in DIR/quarantine/member.\n"
    "\n"
    "Examples:\n"
    "  caisson cluster recover --data-dir /var/lib/caisson --dry-run\n"
    "  caisson cluster recover --data-dir /var/lib/caisson\n"
    "  caisson cluster recover --data-dir /var/lib/caisson --before 48213 --dry-run\n";

/* --- reports ---------------------------------------------------------------------------------- */

static void print_missing(const json_t *report)
{
    const json_t *change = json_object_get(report, "last_client_change");
    const char *damage = json_member_string(report, "damage");
    int64_t last = json_member_int(report, "last_index", 0);
    int64_t lost = json_member_int(report, "lost_index", 0);
    int64_t readable = json_member_int(report, "given_up_index", last);

    cli_line("The last entry of %s%s is %" PRId64 " of term %" PRId64 ", from %s.",
             cli_text_or(report, "node", "?"), readable > last ? " that is kept" : "", last,
             json_member_int(report, "last_term", 0),
             cli_text_or(report, "last_time", "an unknown time"));
    if (json_is_object(change)) {
        cli_line("The last change by a client is from %s: %s %s, by %s.", cli_text(change, "time"),
                 cli_text(change, "action"), cli_text(change, "object"), cli_text(change, "actor"));
    }
    cli_line("Any changes that the other nodes acknowledged after that entry are missing.");
    if (damage != NULL) {
        cli_line("DAMAGED: %s", damage);
    }
    if (lost > 0) {
        cli_line("Entries %" PRId64 " to %" PRId64
                 " were stored here but cannot be read, so they are also missing.",
                 readable + 1, lost);
    }
}

static void print_changes(const json_t *list)
{
    const json_t *change;
    size_t i;

    json_array_foreach(list, i, change)
    {
        const char *object = cli_text(change, "object");

        cli_line("  %" PRId64 "  %s  %s  %s%s%s", json_member_int(change, "index", 0),
                 cli_text_or(change, "time", "-"), cli_text_or(change, "actor", "-"),
                 cli_text_or(change, "command", "-"), object[0] == '\0' ? "" : "  ", object);
    }
}

static void print_uncommitted(const json_t *report)
{
    const json_t *list = json_object_get(report, "doubtful");
    size_t n = json_array_size(list);

    if (n == 0) {
        cli_line("A majority acknowledged all changes on this node.");
        return;
    }
    cli_line("%zu change%s the lost nodes may never have acknowledged. They are kept:", n,
             n == 1 ? " is here that" : "s are here that");
    print_changes(list);
}

static void print_given_up(const json_t *report)
{
    const json_t *list = json_object_get(report, "given_up");
    int64_t before = json_member_int(report, "before", 0);
    int64_t last = json_member_int(report, "given_up_index", 0);

    if (before == 0) {
        return;
    }
    if (last == 0) {
        cli_line("This node cannot read any entry from %" PRId64
                 " on, so it cannot list the changes that are given up.",
                 before);
        return;
    }
    cli_line("GIVEN UP: entries %" PRId64 " to %" PRId64 ", with %zu change%s.", before, last,
             json_array_size(list), json_array_size(list) == 1 ? "" : "s");
    print_changes(list);
    cli_line("Repeat the changes that you need, above all those that took away access or stopped "
             "an image. Do not repeat a change that made the nodes crash.");
}

static void print_lost(const json_t *report)
{
    int64_t n = json_member_int(report, "lost_blobs", 0);
    int64_t in_bucket = json_member_int(report, "bytes_in_bucket", -1);

    if (in_bucket >= 0) {
        cli_line("%s are only in the bucket. The new cluster can read them, but does not write to "
                 "or delete from the bucket until you run `caisson bucket take-over`.",
                 CLI_SIZE((uint64_t)in_bucket));
    }
    if (n == 0) {
        cli_line("The content of all images is here%s.", in_bucket > 0 ? " or there" : "");
        return;
    }
    cli_line("LOST: %" PRId64 " blob%s only on other nodes. Push these images again:", n,
             n == 1 ? " was" : "s were");
    cli_lost_print(json_object_get(report, "images"));
    cli_line("You can also restore the blobs from a backup with `caisson backup repair PLACE`.");
}

void cli_recovery_print(const json_t *report)
{
    print_missing(report);
    print_uncommitted(report);
    print_given_up(report);
    print_lost(report);
    cli_recovery_print_others(report);
}

static void print_end(const struct cluster_recovery *recovery)
{
    struct node_identity identity = {};
    struct reason why;

    if (recovery->is_check) {
        printf("\nNothing was changed.\n");
        return;
    }
    if (cluster_files_identity(recovery->directory, &identity, &why) != OK) {
        return;
    }
    printf("\n");
    cli_line("%s is cluster %s now. Start it as before.", identity.name, identity.cluster);
    if (recovery->token[0] != '\0') {
        printf("Join token, not shown again:  %s\n", recovery->token);
    } else {
        printf("Create a join token with `caisson join-token create`.\n");
    }
    cli_line("Other nodes join at %s. Add --keep-content for a node of the old cluster.",
             identity.data_address);
    cli_paused_webhooks_print(json_member_int(recovery->report, "paused_webhooks", 0));
    printf("Do not start any node of the old cluster again: its clients would not see changes in "
           "the new cluster.\n");
}

static void print_result(const struct cluster_recovery *recovery)
{
    if (cli_wants_data()) {
        json_t *result = json_pack("{s:O, s:s*}", "report", recovery->report, "token",
                                   recovery->token[0] != '\0' ? recovery->token : NULL);

        cli_print_data(result);
        json_decref(result);
        return;
    }
    if (cli_is_quiet()) {
        cli_line("%s", cli_text(recovery->report, "node"));
        return;
    }
    if (recovery->is_continued) {
        printf("The interrupted recovery is now complete. Its report:\n\n");
    }
    cli_recovery_print(recovery->report);
    print_end(recovery);
}

/* --- the command ------------------------------------------------------------------------------ */

static int recover(struct cluster_recovery *recovery)
{
    struct reason why = {""};
    enum error error = file_modes_become_owner(recovery->directory, &why);

    if (error == OK) {
        error = cluster_recover(recovery, &why);
    }
    if (error != OK) {
        return cli_fail_with(error, &why);
    }
    print_result(recovery);
    json_decref(recovery->report);
    memory_wipe(recovery->token, sizeof recovery->token);
    return recovery->refusal.text[0] == '\0' ? CLI_OK
                                             : cli_fail_with(ERROR_CONFLICT, &recovery->refusal);
}

static const struct cli_option options[] = {
    CLI_OPTION("--data-dir", given.directory),     CLI_OPTION("--address", given.address),
    CLI_OPTION("--before", given.before),          CLI_OPTION("--force", given.is_forced),
    CLI_DURATION_OPTION("--token-ttl", given.ttl), {},
};

static int run_recover(const struct cli_args *args)
{
    struct cluster_recovery recovery = {
        .directory = given.directory, .is_forced = given.is_forced, .is_check = args->is_dry_run};
    struct reason why = {""};
    char host[HOST_MAX];

    if (recovery.directory == NULL) {
        return cli_fail(CLI_USAGE,
                        "--data-dir is required: specify the data directory of the stopped node");
    }
    if ((given.address != NULL && own_address_parse(given.address, host, &why) != OK) ||
        cli_parse_duration(given.ttl == NULL ? "24h" : given.ttl, &recovery.token_ttl_ms, &why) !=
            OK) {
        return cli_fail(CLI_USAGE, "%s", why.text);
    }
    if (given.before != NULL &&
        (bytes_to_uint(bytes_of_string(given.before), &recovery.before) != OK ||
         recovery.before < 2 || recovery.before > INT64_MAX)) {
        return cli_fail(CLI_USAGE, "--before takes the number of a log entry after the first one, "
                                   "as the log of the crashed node names it");
    }
    crash_handle_signals();
    recovery.host = given.address != NULL ? host : NULL;
    return recover(&recovery);
}

const struct cli_command cli_recover_commands[] = {
    {"cluster recover", "create a new cluster after the loss of most nodes", usage,
     CLI_ACTION(run_recover, .options = options, .is_standalone = true, .changes = true)},
    {},
};
