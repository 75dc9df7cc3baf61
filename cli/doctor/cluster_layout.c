#include "cli/doctor/cluster_layout.h"

#include "base/json.h"
#include "cli/answers.h"
#include "cli/doctor/findings.h"
#include "cli/member_labels.h"
#include "cli/quantity.h"
#include "cli/report.h"
#include "node/api/cluster/capacity.h"
#include "store/catalog/member_labels.h"
#include "store/catalog/members.h"
#include "store/catalog/placement.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

constexpr double USABLE_PART_LEAST = 2.0 / 3; /* Warn if a smaller part of all disks is usable. */
/* New weights move content, so they must multiply the usable space by at least this much. */
constexpr double GAIN_LEAST = 1.2;
/* The smallest disk is tried with each weight up to this one. A higher weight allows finer ratios,
 * but is suggested only if it multiplies the usable space by FINER_GAIN_LEAST. */
constexpr unsigned SMALLEST_WEIGHT_MOST = 4;
constexpr double FINER_GAIN_LEAST = 1.05;

/* The members with other weights, and the space that would be usable then. */
struct trial {
    struct member_record members[MEMBERS_MAX]; /* They borrow from the cluster's answer. */
    uint64_t disks[MEMBERS_MAX];
    size_t n;
    uint64_t usable_bytes;
};

static void find_zones(const json_t *cluster, struct findings *out)
{
    const json_t *health = json_object_get(cluster, "can_lose_a_zone");
    const char *why = cli_text(health, "why");

    if (json_is_true(json_object_get(health, "yes"))) {
        findings_add(out, FINDING_GOOD, "zones", "%s", why);
    } else if (health != NULL) {
        findings_add(out, FINDING_SOON, "zones", "%s: %s",
                     strcmp(cli_text(health, "answer"), "no") == 0
                         ? "the cluster cannot lose a zone"
                         : "it is not known whether the cluster can lose a zone",
                     why);
    }
}

static void read_members(const json_t *members, struct trial *out)
{
    *out = (struct trial){.n = 0};
    for (; out->n < json_array_size(members) && out->n < MEMBERS_MAX; out->n++) {
        const json_t *member = json_array_get(members, out->n);

        out->members[out->n] =
            (struct member_record){.id = out->n + 1,
                                   .name = json_member_bytes(member, "name"),
                                   .is_witness = json_is_true(json_object_get(member, "witness")),
                                   .labels.zone = json_member_bytes(member, "zone")};
        out->disks[out->n] =
            capacity_of_disk((uint64_t)json_member_int(member, "total_bytes", 0),
                             (uint64_t)json_member_int(member, "kept_free_bytes", 0));
    }
}

/* Weighs the members in proportion to their disks, and asks placement for the result. */
static void try_weights(struct trial *trial, unsigned smallest_weight, unsigned copies)
{
    uint64_t smallest = UINT64_MAX;
    struct placement placement;
    struct capacity capacity;

    for (size_t i = 0; i < trial->n; i++) {
        if (!trial->members[i].is_witness && trial->disks[i] > 0 && trial->disks[i] < smallest) {
            smallest = trial->disks[i];
        }
    }
    for (size_t i = 0; i < trial->n; i++) {
        double weight = (double)trial->disks[i] / (double)smallest * smallest_weight + 0.5;

        trial->members[i].labels.weight = weight < MEMBER_WEIGHT_MAX ? (unsigned)weight
                                                                     : MEMBER_WEIGHT_MAX;
    }
    placement_make(trial->members, trial->n, NULL, 0, &placement);
    capacity_compute(&placement, copies, trial->disks, &capacity);
    trial->usable_bytes = capacity.usable_bytes;
}

static void choose_weights(const json_t *members, unsigned copies, struct trial *best)
{
    read_members(members, best);
    for (unsigned weight = 1; weight <= SMALLEST_WEIGHT_MOST; weight++) {
        struct trial trial = *best;

        try_weights(&trial, weight, copies);
        if ((double)trial.usable_bytes > FINER_GAIN_LEAST * (double)best->usable_bytes) {
            *best = trial;
        }
    }
}

static void suggest_weights(const json_t *members, const struct trial *trial, struct findings *out)
{
    char list[FINDING_TEXT_MAX] = "";

    for (size_t i = 0; i < trial->n; i++) {
        const json_t *member = json_array_get(members, i);
        unsigned weight = member_weight(&trial->members[i].labels);
        size_t used = strlen(list);

        if (!trial->members[i].is_witness && weight != json_member_int(member, "weight", 1)) {
            snprintf(list + used, sizeof list - used, "%s%s %u", used > 0 ? ", " : "",
                     cli_text(member, "name"), weight);
        }
    }
    findings_fix(
        out, "To make %s usable, set these weights with caisson node update NAME --weight N: %s.",
        CLI_SIZE(trial->usable_bytes), list);
}

/* A cluster without labels gets no warning, only the advice, and only if weights would help. */
static void find_space(const json_t *space, const json_t *members, struct findings *out)
{
    uint64_t usable = (uint64_t)json_member_int(space, "usable_bytes", 0);
    uint64_t disks = (uint64_t)json_member_int(space, "disk_bytes", 0);
    unsigned copies = (unsigned)json_member_int(space, "copies", 1);
    bool has_labels = cli_members_have_labels(members), weights_help;
    const char *limiting = cli_text(space, "limited_by");
    double part = disks > 0 ? (double)usable * copies / (double)disks : 1;
    struct trial best;

    if (part >= USABLE_PART_LEAST) {
        return;
    }
    choose_weights(members, copies, &best);
    weights_help = (double)best.usable_bytes > GAIN_LEAST * (double)usable;
    if (!has_labels && !weights_help) {
        return;
    }
    findings_add(
        out, has_labels ? FINDING_SOON : FINDING_GOOD, "space",
        "the disk of %s would be full at %s of content, which leaves %.0f%% of all disk space "
        "unused",
        limiting, CLI_SIZE(usable), 100 * (1 - part));
    if (weights_help) {
        suggest_weights(members, &best, out);
    } else {
        findings_fix(out,
                     "Weights in proportion to the disks would not help. Give %s a larger disk, "
                     "or add a node to its zone.",
                     limiting);
    }
}

/* --- the standby site ------------------------------------------------------------------------- */

/* The caller owns the list. */
static json_t *members_of_site(const json_t *cluster, bool is_standby)
{
    json_t *list = json_array(), *member;
    size_t i;

    json_array_foreach(json_object_get(cluster, "members"), i, member)
    {
        if (cli_member_is_standby(member) == is_standby) {
            json_array_append(list, member);
        }
    }
    return list;
}

/* A member that has not announced a level yet does not count. */
static const json_t *lowest_level(const json_t *members)
{
    const json_t *lowest = NULL, *member;
    size_t i;

    json_array_foreach(members, i, member)
    {
        if (json_member_int(member, "level", INT64_MAX) <
            json_member_int(lowest, "level", INT64_MAX)) {
            lowest = member;
        }
    }
    return lowest;
}

static void find_standby_level(const json_t *active, const json_t *standby, struct findings *out)
{
    const json_t *lowest = lowest_level(standby);
    int64_t possible = json_member_int(lowest_level(active), "level", 0);

    if (json_member_int(lowest, "level", possible) < possible) {
        findings_add(out, FINDING_SOON, "standby",
                     "the standby site holds back feature level %" PRId64 ": %s %s level %" PRId64,
                     possible, cli_text(lowest, "name"),
                     json_is_true(json_object_get(lowest, "reachable"))
                         ? "supports only"
                         : "is not reachable, and last announced",
                     json_member_int(lowest, "level", 0));
        findings_fix(out, "Upgrade and start the nodes of that site. Remove those that will not "
                          "return with caisson node delete.");
    }
}

/* Asks placement how much further content fits into the free space of the members. */
static void find_standby_room(const json_t *site, const json_t *members, int64_t copies,
                              struct findings *out)
{
    uint64_t missing = (uint64_t)json_member_int(site, "missing_bytes", 0);
    int64_t most = json_member_int(site, "copies", copies);
    struct placement placement;
    struct capacity room;
    struct trial now;

    read_members(members, &now);
    for (size_t i = 0; i < now.n; i++) {
        const json_t *member = json_array_get(members, i);
        int64_t left = json_member_int(member, "free_bytes", 0) -
                       json_member_int(member, "kept_free_bytes", 0);

        now.members[i].labels.weight = (unsigned)json_member_int(member, "weight", 1);
        if (now.disks[i] != CAPACITY_UNREPORTED) {
            now.disks[i] = left > 0 ? (uint64_t)left : 0;
        }
    }
    placement_make(now.members, now.n, NULL, 0, &placement);
    capacity_compute(&placement, (unsigned)(most < copies ? most : copies), now.disks, &room);
    if (room.is_known && room.usable_bytes < missing) {
        findings_add(out, FINDING_SOON, "standby",
                     "the disks of the standby site cannot hold the content: it lacks %s, and %s "
                     "would be full after %s",
                     CLI_SIZE(missing), cli_text(json_array_get(members, room.limiting), "name"),
                     CLI_SIZE(room.usable_bytes));
        findings_fix(out,
                     "Use larger disks, add nodes to the site, or keep fewer copies there "
                     "with caisson site update %s --copies N.",
                     cli_text(site, "name"));
    }
}

/* A site with fewer than three voters is a choice, as long as it can become the active one. */
static void find_standby_size(const json_t *site, const json_t *members, int64_t write_quorum,
                              struct findings *out)
{
    const char *name = cli_text(site, "name");
    const json_t *member;
    int64_t n_voters = 0;
    size_t i;

    json_array_foreach(members, i, member)
    {
        n_voters += json_is_true(json_object_get(member, "votes_when_active"));
    }
    if (n_voters == 0) {
        findings_add(out, FINDING_SOON, "standby",
                     "no node of the site %s would vote, so a switch-over is refused", name);
        findings_fix(out, "Run caisson node update NAME --votes yes for three of its nodes.");
    } else if ((int64_t)json_array_size(members) < write_quorum) {
        findings_add(
            out, FINDING_SOON, "standby",
            "the site %s has too few nodes for the copies of a push, so a switch-over is refused",
            name);
        findings_fix(out, "Add nodes with caisson cluster join --site %s.", name);
    } else {
        findings_add(out, FINDING_GOOD, "standby",
                     "after a switch-over, the site %s would have %" PRId64 " voter%s%s", name,
                     n_voters, cli_plural(n_voters),
                     n_voters < 3 ? ", and could not lose a node" : "");
    }
}

void cluster_layout_find(const json_t *cluster, struct findings *out)
{
    json_t *active = members_of_site(cluster, false), *standby = members_of_site(cluster, true);
    const json_t *site = json_array_get(json_object_get(cluster, "sites"), 1);
    const json_t *space = json_object_get(cluster, "space");

    find_zones(cluster, out);
    find_space(space, active, out);
    if (json_array_size(standby) > 0) {
        find_standby_level(active, standby, out);
        find_standby_room(site, standby, json_member_int(space, "copies", 1), out);
        find_standby_size(site, standby, json_member_int(cluster, "write_quorum", 1), out);
    }
    json_decref(active);
    json_decref(standby);
}
