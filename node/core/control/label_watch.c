#include "node/core/control/label_watch.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/log.h"
#include "node/core/config.h"
#include "raft/consensus.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/members.h"
#include "store/catalog/table.h"

#include <stdio.h>

/* The leader's report may be a second old, and the first member of a new cluster gets its labels
 * only after its record. */
constexpr int SETTLE_MS = 3000;

void label_watch_init(struct label_watch *watch, struct consensus *consensus,
                      struct catalog *catalog, const struct config *config)
{
    *watch = (struct label_watch){.consensus = consensus, .catalog = catalog};
    CHECK(config_labels(config, &watch->configured, NULL) == OK);
    watch->is_done = !watch->configured.has_zone && watch->configured.weight == 0 &&
                     watch->configured.site[0] == '\0';
}

static bool has_caught_up(const struct consensus_status *log)
{
    const struct member_status *leader = consensus_find_member(log, log->leader);

    return leader != NULL && leader->has_told &&
           log->progress.applied_index >= leader->progress.commit_index;
}

static void compare(const struct label_change *configured, const struct member_record *member)
{
    char zone[sizeof " --zone " + ZONE_NAME_MAX] = "", weight[32] = "";

    if (configured->has_zone && !bytes_equal_string(member->labels.zone, configured->zone)) {
        snprintf(zone, sizeof zone, " --zone %s", configured->zone);
    }
    if (configured->weight > 0 && configured->weight != member_weight(&member->labels)) {
        snprintf(weight, sizeof weight, " --weight %u", configured->weight);
    }
    if (zone[0] != '\0' || weight[0] != '\0') {
        LOG_WARN("this node's zone or weight in the cluster differs from join.zone or join.weight, "
                 "which take effect only when a node joins: correct the configuration, or run "
                 "`caisson node update " BYTES_FMT "%s%s`",
                 BYTES_ARG(member->name), zone, weight);
    }
}

/* No command moves a member to another site. */
static void compare_site(const char *configured, const struct member_record *member)
{
    struct bytes site = member_site(&member->labels);

    if (configured[0] != '\0' && !bytes_equal_string(site, configured)) {
        LOG_WARN("this node is in the site " BYTES_FMT ", but join.site is %s, which takes effect "
                 "only when a node joins: correct the configuration, or delete the node and join "
                 "it again",
                 BYTES_ARG(site), configured);
    }
}

void label_watch_tick(struct label_watch *watch)
{
    uint64_t now_ms = clock_monotonic_ms();
    struct consensus_status log;
    struct member_record member;
    struct catalog_txn txn;

    if (watch->is_done || now_ms < watch->due_ms) {
        return;
    }
    consensus_status(watch->consensus, &log);
    if (watch->due_ms == 0) {
        watch->due_ms = has_caught_up(&log) ? now_ms + SETTLE_MS : 0;
        return;
    }
    catalog_read(watch->catalog, &txn);
    if (catalog_member(&txn, log.id, &member) == OK) {
        compare(&watch->configured, &member);
        compare_site(watch->configured.site, &member);
        watch->is_done = true;
    }
    catalog_read_end(&txn);
}
