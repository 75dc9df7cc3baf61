#include "node/api/cluster/cluster_view.h"

#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"
#include "node/api/cluster/capacity.h"
#include "node/api/cluster/certificate_view.h"
#include "node/api/cluster/cluster_health.h"
#include "node/content/content.h"
#include "node/content/repair.h"
#include "node/content/upkeep/collector.h"
#include "node/content/upkeep/file_deleter.h"
#include "node/content/upkeep/upkeep.h"
#include "node/content/uploads.h"
#include "node/core/control/control.h"
#include "node/core/control/troubles.h"
#include "node/core/deletion_time.h"
#include "node/core/log_time.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "promotion/record/receipted.h"
#include "promotion/retention/prune.h"
#include "raft/consensus.h"
#include "store/blobs/blob_store.h"
#include "store/catalog/backup/backups.h"
#include "store/catalog/bucket/objects.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/collection.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/replication.h"
#include "store/catalog/content/settings.h"
#include "store/catalog/events/event_log.h"
#include "store/catalog/level.h"
#include "store/catalog/members.h"
#include "store/catalog/placement.h"
#include "store/catalog/recovery/adoption.h"
#include "store/catalog/stamps.h"
#include "store/catalog/table.h"

#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

/* More entries than are ever in progress at once. Another member's report is up to a second old. */
constexpr int OWN_LAG_MAX = 1000;
constexpr int OTHER_LAG_MAX = 10000;

constexpr int LACKING_EXAMINED =
    100; /* Blobs with too few copies that are examined for their age. */

/* --- lag of members --------------------------------------------------------------------------- */

const struct member_status *view_status(const struct cluster_view *view, uint64_t id)
{
    return consensus_find_member(&view->log, id);
}

bool member_is_behind(const struct consensus_status *log, uint64_t id, uint64_t *lag)
{
    const struct member_status *member = consensus_find_member(log, id);
    const struct member_status *leader = consensus_find_member(log, log->leader);
    uint64_t newest = 0;

    *lag = 0;
    if (member == NULL || !member->has_told || leader == NULL || !leader->has_told) {
        return true;
    }
    for (size_t i = 0; i < log->n_members; i++) {
        uint64_t commit_index = log->members[i].progress.commit_index;

        newest = commit_index > newest ? commit_index : newest;
    }
    *lag = newest > member->progress.applied_index ? newest - member->progress.applied_index : 0;
    return *lag > (id == log->id ? OWN_LAG_MAX : OTHER_LAG_MAX);
}

/* --- the view --------------------------------------------------------------------------------- */

bool view_has_labels(const struct cluster_view *view)
{
    for (size_t i = 0; i < view->n_members; i++) {
        const struct member_view *member = &view->members[i];

        if (member->zone[0] != '\0' || member->weight > 1 || member->is_nonvoting ||
            member->is_standby) {
            return true;
        }
    }
    return false;
}

bool view_is_from_standby(const struct cluster_view *view)
{
    for (size_t i = 0; i < view->n_members; i++) {
        if (view->members[i].id == view->log.id) {
            return view->members[i].is_standby;
        }
    }
    return false;
}

bool view_share(const struct cluster_view *view, uint64_t id, double *out)
{
    for (size_t i = 0; i < view->placement.n; i++) {
        if (view->placement.ids[i] == id) {
            *out = view->capacity.shares[i];
            return true;
        }
    }
    return false;
}

static void copy_text(char *out, size_t size, struct bytes text)
{
    snprintf(out, size, BYTES_FMT, BYTES_ARG(text));
}

static void add_member(struct cluster_view *view, const struct member_record *record)
{
    struct member_view *member = &view->members[view->n_members];
    const struct member_status *in_log = view_status(view, record->id);

    *member = (struct member_view){.id = record->id,
                                   .is_witness = record->is_witness,
                                   .weight = member_weight(&record->labels),
                                   .is_nonvoting = record->labels.is_nonvoting,
                                   .is_standby = record->labels.is_standby};
    copy_text(member->zone, sizeof member->zone, record->labels.zone);
    copy_text(member->name, sizeof member->name, record->name);
    copy_text(member->client_address, sizeof member->client_address, record->client_address);
    copy_text(member->data_address, sizeof member->data_address, record->data_address);
    if (record->id == view->log.id) {
        snprintf(member->url, sizeof member->url, "%s://" BYTES_FMT,
                 view->is_tls ? "https" : "http", BYTES_ARG(record->client_address));
    }
    member->role = record->id == view->log.leader                   ? "leader"
                   : in_log != NULL && in_log->role == MEMBER_VOTER ? "follower"
                                                                    : "learner";
    member->reachable = record->id == view->log.id || (in_log != NULL && in_log->connected);
    member->match_index = in_log != NULL ? in_log->match_index : 0;
    member->round_trip_us = in_log != NULL ? in_log->round_trip_us : 0;
    if (record->id == view->log.id) {
        member->match_index = view->log.progress.last_index;
    }
    view->n_members++;
}

static void fill_versions(struct catalog_txn *txn, struct cluster_view *view)
{
    size_t i;

    for (i = 0; i < view->n_members; i++) {
        struct member_view *member = &view->members[i];
        struct bytes version;

        if (catalog_member_level(txn, member->id, &member->level, &version) == OK) {
            /* In the format of node/core/control/announcer.c. */
            ptrdiff_t space = bytes_find(version, ' ');
            size_t size = space < 0 ? version.size : (size_t)space;

            copy_text(member->version, sizeof member->version, bytes_slice(version, 0, size));
            copy_text(member->build, sizeof member->build,
                      bytes_slice(version, size + 1, VIEW_NAME_MAX));
        }
    }
}

/* Resident set size in bytes; 0 if the kernel does not tell. */
static uint64_t resident_bytes(void)
{
    unsigned long size = 0, resident = 0;
    FILE *file = fopen("/proc/self/statm", "re");

    if (file == NULL) {
        return 0;
    }
    if (fscanf(file, "%lu %lu", &size, &resident) != 2) {
        resident = 0;
    }
    fclose(file);
    return (uint64_t)resident * (uint64_t)sysconf(_SC_PAGESIZE);
}

/* The leader collects, so its report is used. All nodes agree on the content that is due. */
static void judge_collection(struct cluster_view *view)
{
    struct collection_view *collection = &view->collection;
    const struct member_status *leader = view_status(view, view->log.leader);
    const char *why;

    collection->waits_ms = leader != NULL ? leader->note : 0;
    if (!view->log.has_quorum) {
        collection->state = "stopped";
        why = "no quorum now";
    } else if (view->collector.due == 0) {
        collection->state = "idle";
        why = "nothing is due";
    } else if (collection->is_held_up) {
        collection->state = "waiting";
        why = "a backup is running";
    } else if (collection->waits_ms > 0) {
        collection->state = "waiting";
        why = "the leader has just started, or a clock was changed";
    } else {
        collection->state = "running";
        why = "expired leases are being collected";
    }
    snprintf(collection->why, sizeof collection->why, "%s", why);
}

/* The age of the oldest among the first blobs that have too few copies. */
static uint64_t lacking_age_ms(struct catalog_txn *txn, unsigned copies, uint64_t now_ms)
{
    uint64_t oldest_ms = now_ms;
    struct digest digest;
    unsigned n = 0;

    BLOB_LACKING_FOR_EACH (digest, txn, copies) {
        struct blob_record blob;

        if (catalog_blob(txn, &digest, &blob) == OK && blob.created_ms < oldest_ms) {
            oldest_ms = blob.created_ms;
        }
        if (++n == LACKING_EXAMINED) {
            break;
        }
    }
    return now_ms - oldest_ms;
}

static void count_copies(struct catalog_txn *txn, uint64_t now_ms, struct cluster_view *view)
{
    struct replication_setting setting, other;
    struct replication_count replication;
    struct bytes glob;

    catalog_setting(txn, BYTES_NONE, &setting);
    setting = setting_for_members(setting, view->placement.n);
    view->write_quorum = catalog_write_quorum(txn, &setting);
    REPLICATION_SETTING_FOR_EACH (glob, other, txn) {
        unsigned quorum = catalog_write_quorum(txn, &other);

        view->write_quorum = quorum > view->write_quorum ? quorum : view->write_quorum;
    }
    for (size_t i = 0; i < view->n_members; i++) {
        struct member_view *member = &view->members[i];
        struct member_share share;

        if (member->is_witness) {
            const struct blobs_count cache = catalog_count_cache(txn, member->id);

            catalog_count_share(txn, member->id, setting.copies, &share);
            member->held_blobs = share.held.blobs - cache.blobs;
            member->held_bytes = share.held.bytes - cache.bytes;
        }
    }
    catalog_count_replication(txn, setting.copies, &replication);
    view->under_replicated = replication.under_replicated;
    view->misplaced = replication.misplaced;
    view->single = replication.single;
    view->lost = replication.lost;
    view->in_one_zone = replication.in_one_zone;
    view->copies = setting.copies;
    view->under_replicated_ms =
        view->under_replicated > 0 ? lacking_age_ms(txn, setting.copies, now_ms) : 0;
}

static void measure_capacity(struct cluster_view *view)
{
    uint64_t disks[MEMBERS_MAX] = {};

    for (size_t i = 0; i < view->placement.n; i++) {
        const struct member_status *told = view_status(view, view->placement.ids[i]);

        disks[i] = told != NULL && told->has_told
                       ? capacity_of_disk(told->total_bytes, told->kept_free)
                       : CAPACITY_UNREPORTED;
    }
    capacity_compute(&view->placement, view->copies, disks, &view->capacity);
}

void cluster_view_take(struct worker *worker, struct cluster_view *view)
{
    struct member_record member;
    struct catalog_txn txn;

    *view = (struct cluster_view){.n_members = 0};
    view->is_tls = worker->self->is_tls;
    view->refuses_certificate = worker->self->refuses_certificate;
    control_status(worker->control, &view->log);
    snprintf(view->cluster, sizeof view->cluster, "%s", worker->self->cluster);
    snprintf(view->node_name, sizeof view->node_name, "%s", worker->self->name);
    view->uptime_ms = clock_monotonic_ms() - worker->self->started_ms;
    view->time_ms = agreed_time_ms(worker);
    view->cleanup_time_ms = deletion_time_preview_ms(worker);
    view->resident_bytes = resident_bytes();
    blob_store_space(worker->content->blobs, &view->space);
    view->quarantined = blob_store_quarantined(worker->content->blobs);
    view->kept_free = uploads_kept_free(worker->content->uploads);
    if (worker->content->repair != NULL) {
        repair_status(worker->content->repair, &view->repair);
    }
    collector_status(worker->upkeep->collector, &view->collector);
    file_deleter_status(worker->upkeep->deleter, &view->deleter);
    catalog_read(worker->catalog, &txn);
    /* The catalog does not count the log's own entries, such as the first one of a new leader. It
     * may also have advanced since the log's status was taken. */
    view->applied_index = catalog_txn_index(&txn);
    if (view->applied_index < view->log.progress.applied_index) {
        view->applied_index = view->log.progress.applied_index;
    }
    catalog_txn_hash(&txn, view->state_hash);
    view->level = catalog_level(&txn);
    view->own_level = catalog_own_level(worker->catalog);
    MEMBER_FOR_EACH (member, &txn) {
        if (view->n_members < CONSENSUS_MEMBERS_MAX) {
            add_member(view, &member);
        }
    }
    catalog_placement(&txn, &view->placement);
    sites_view_of(&txn, &view->log, agreed_stamp_ms(worker), &view->sites);
    fill_versions(&txn, view);
    certificates_take(&txn, view);
    count_copies(&txn, agreed_stamp_ms(worker), view);
    catalog_collected(&txn, &view->collection.last);
    view->collection.last.began_ms = stamp_time(&txn, view->collection.last.began_ms);
    view->collection.last.ended_ms = stamp_time(&txn, view->collection.last.ended_ms);
    for (size_t i = 0; i < HISTORY_PARTS; i++) {
        view->history_records[i] = history_count(&txn, (enum history_part)i);
    }
    view->receipts_pending = receipted_count_waiting(&txn);
    view->last_event = event_log_last(&txn);
    view->collection.backup_ms = stamp_time(&txn, catalog_last_backup(&txn));
    view->collection.created_ms = stamp_time(&txn, catalog_created(&txn));
    view->collection.partial_backup = catalog_partial_backup(&txn);
    view->collection.is_held_up =
        catalog_backups_until(&txn, stamp_now(&txn, agreed_time_ms(worker))) > 0;
    catalog_read_end(&txn);
    judge_collection(view);
    measure_capacity(view);
    cluster_health_judge(view, &view->health);
}

/* --- JSON ------------------------------------------------------------------------------------- */

static json_t *json_id(uint64_t id)
{
    return id == 0 ? json_null() : json_sprintf("%016" PRIx64, id);
}

/* The member's report about itself, a second or two old. */
static void add_told(json_t *object, const struct member_status *told)
{
    const struct log_progress *log;

    if (told == NULL || !told->has_told) {
        return;
    }
    log = &told->progress;
    json_object_update_new(
        object,
        json_pack("{s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I}", "term",
                  (json_int_t)log->term, "commit_index", (json_int_t)log->commit_index,
                  "applied_index", (json_int_t)log->applied_index, "last_index",
                  (json_int_t)log->last_index, "snapshot_index", (json_int_t)log->snapshot_index,
                  "log_bytes", (json_int_t)log->log_bytes, "snapshot_bytes",
                  (json_int_t)log->snapshot_bytes, "free_bytes", (json_int_t)told->free_bytes,
                  "total_bytes", (json_int_t)told->total_bytes, "kept_free_bytes",
                  (json_int_t)told->kept_free, "fsync_p99_us", (json_int_t)told->fsync_p99_us,
                  "clock_skew_ms", (json_int_t)told->clock_skew_ms, "told_ms_ago",
                  (json_int_t)told->told_ms_ago));
}

static void add_health(json_t *object, const struct member_status *told)
{
    enum member_health health = told != NULL ? told->health : HEALTH_UNKNOWN;

    json_object_set_new(object, "health", json_string(health_name(health)));
    if (told != NULL && health_is_reported(health)) {
        json_object_set_new(object, "disk_wait_ms", json_integer((json_int_t)told->disk_wait_ms));
    }
    if (told != NULL && (told->troubles & TROUBLE_NO_INODES) != 0) {
        json_object_set_new(object, "out_of_inodes", json_true());
    }
    if (told != NULL && (told->troubles & TROUBLE_JOB_FAILS) != 0) {
        json_object_set_new(object, "has_failing_job", json_true());
    }
}

static void add_labels(json_t *object, const struct cluster_view *view,
                       const struct member_view *member)
{
    const struct site_view *site = member->is_standby ? &view->sites.standby : &view->sites.active;
    double share;

    json_object_update_new(
        object,
        json_pack("{s:b, s:i, s:o*, s:s*, s:s}", "votes",
                  !member->is_nonvoting && !member->is_standby, "weight", (int)member->weight,
                  "share", view_share(view, member->id, &share) ? json_real(share) : NULL, "zone",
                  member->zone[0] != '\0' ? member->zone : NULL, "site", site->name));
    if (member->is_standby) {
        json_object_update_new(object, json_pack("{s:b, s:b}", "standby", 1, "votes_when_active",
                                                 !member->is_nonvoting));
    }
}

static json_t *member_json(const struct cluster_view *view, const struct member_view *member)
{
    json_t *object = json_pack("{s:o, s:s, s:s, s:s, s:b}", "id", json_id(member->id), "name",
                               member->name, "role", member->role, "address",
                               member->client_address, "reachable", (int)member->reachable);
    json_t *certificates;

    if (member->url[0] != '\0') {
        json_object_set_new(object, "url", json_string(member->url));
    }
    add_labels(object, view, member);
    if (member->is_witness) {
        json_object_update_new(object, json_pack("{s:b, s:I, s:I}", "witness", 1, "held_blobs",
                                                 (json_int_t)member->held_blobs, "held_bytes",
                                                 (json_int_t)member->held_bytes));
    }
    if (member->level > 0) {
        json_object_set_new(object, "version", json_string(member->version));
        if (member->build[0] != '\0') {
            json_object_set_new(object, "build", json_string(member->build));
        }
        json_object_set_new(object, "level", json_integer((json_int_t)member->level));
    }

    if (view->log.role == ROLE_LEADER || member->id == view->log.id) {
        json_object_set_new(object, "stored_index", json_integer((json_int_t)member->match_index));
    }
    if (member->round_trip_us > 0) {
        json_object_set_new(object, "round_trip_us",
                            json_integer((json_int_t)member->round_trip_us));
    }
    certificates = certificates_json(member);
    if (certificates != NULL) {
        json_object_set_new(object, "certificates", certificates);
    }
    add_told(object, view_status(view, member->id));
    add_health(object, view_status(view, member->id));
    return object;
}

static json_t *node_json(const struct cluster_view *view)
{
    const struct log_progress *log = &view->log.progress;

    return json_pack(
        "{s:o, s:s, s:s, s:I, s:I, s:I, s:I, s:s, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I,"
        " s:o, s:o}",
        "id", json_id(view->log.id), "name", view->node_name, "role",
        consensus_role_name(view->log.role), "last_index", (json_int_t)log->last_index,
        "commit_index", (json_int_t)log->commit_index, "applied_index",
        (json_int_t)view->applied_index, "snapshot_index", (json_int_t)log->snapshot_index,
        "state_hash", view->state_hash, "log_bytes", (json_int_t)log->log_bytes, "snapshot_bytes",
        (json_int_t)log->snapshot_bytes, "fsync_p50_us", (json_int_t)view->log.fsync_p50_us,
        "fsync_p99_us", (json_int_t)view->log.fsync_p99_us, "free_bytes",
        (json_int_t)view->space.free_bytes, "total_bytes", (json_int_t)view->space.total_bytes,
        "kept_free_bytes", (json_int_t)view->kept_free, "resident_bytes",
        (json_int_t)view->resident_bytes, "uptime_ms", (json_int_t)view->uptime_ms, "time",
        json_of_time(view->time_ms), "cleanup_time", json_of_time(view->cleanup_time_ms));
}

/* seconds_left: null if nothing is moving. */
static json_t *repair_json(const struct cluster_view *view)
{
    const struct repair_status *repair = &view->repair;
    const char *failure = repair->write_failure.text;
    json_t *left = json_null();

    if (repair->missing == 0) {
        left = json_integer(0);
    } else if (repair->bytes_per_second > 0) {
        uint64_t seconds = repair->missing_bytes / repair->bytes_per_second + 1;

        left = json_integer((json_int_t)seconds);
    }
    return json_pack(
        "{s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:b, s:s?, s:o}", "missing_blobs",
        (json_int_t)repair->missing, "missing_bytes", (json_int_t)repair->missing_bytes,
        "moving_blobs", (json_int_t)repair->moving, "moving_bytes",
        (json_int_t)repair->moving_bytes, "bytes_per_second", (json_int_t)repair->bytes_per_second,
        "fetched_blobs", (json_int_t)repair->fetched, "lost_blobs", (json_int_t)repair->lost,
        "quarantined_blobs", (json_int_t)view->quarantined, "is_full", (int)repair->is_full,
        "write_failure", failure[0] != '\0' ? failure : NULL, "seconds_left", left);
}

static json_t *collection_json(const struct cluster_view *view)
{
    const struct collection_view *collection = &view->collection;
    const struct collected *last = &collection->last;
    json_t *json = json_pack("{s:s, s:s, s:I, s:I, s:I}", "state", collection->state, "why",
                             collection->why, "due_leases", (json_int_t)view->collector.due,
                             "lag_seconds", (json_int_t)(view->collector.lag_ms / 1000),
                             "starts_in_seconds", (json_int_t)(collection->waits_ms / 1000));

    if (last->ended_ms > 0) {
        json_object_set_new(
            json, "last",
            json_pack("{s:o, s:o, s:I, s:I, s:I, s:I}", "began", json_of_time(last->began_ms),
                      "ended", json_of_time(last->ended_ms), "manifests",
                      (json_int_t)last->manifests, "links", (json_int_t)last->links, "blobs",
                      (json_int_t)last->blobs, "bytes", (json_int_t)last->bytes));
    }
    return json;
}

/* NULL: no such member. */
static const char *name_of(const struct cluster_view *view, uint64_t id)
{
    for (size_t i = 0; i < view->n_members; i++) {
        if (view->members[i].id == id) {
            return view->members[i].name;
        }
    }
    return NULL;
}

static json_t *problems_json(const struct cluster_view *view)
{
    json_t *list = json_array();

    for (size_t i = 0; i < view->health.n_problems; i++) {
        const struct problem *problem = &view->health.problems[i];
        const struct problem_words *words = &problem_words[problem->kind];

        json_array_append_new(
            list, json_pack("{s:s, s:b, s:s*, s:s*, s:s, s:s*}", "kind", words->name, "urgent",
                            (int)words->is_urgent, "node", name_of(view, problem->member), "other",
                            name_of(view, problem->other), "text", problem->text, "remedy",
                            words->remedy[0] != '\0' ? words->remedy : NULL));
    }
    return list;
}

static json_t *answer_json(enum health_answer answer, const char *why)
{
    return json_pack("{s:b, s:s, s:s}", "yes", answer == HEALTH_ANSWER_YES, "answer",
                     health_answer_name(answer), "why", why);
}

static json_t *space_json(const struct cluster_view *view)
{
    const struct capacity *capacity = &view->capacity;
    json_t *json =
        json_pack("{s:I}", "copies", (json_int_t)placement_wanted(&view->placement, view->copies));

    if (capacity->is_known) {
        json_object_update_new(
            json, json_pack("{s:I, s:I, s:s}", "usable_bytes", (json_int_t)capacity->usable_bytes,
                            "disk_bytes", (json_int_t)capacity->disk_bytes, "limited_by",
                            name_of(view, view->placement.ids[capacity->limiting])));
    }
    return json;
}

static json_t *zone_json(const struct cluster_view *view, const struct zone_summary *zone)
{
    json_t *nodes = json_array();

    for (size_t i = 0; i < zone->n_members; i++) {
        json_array_append_new(nodes, json_string(name_of(view, zone->members[i])));
    }
    return json_pack("{s:s*, s:o, s:I, s:I}", "name", zone->name[0] != '\0' ? zone->name : NULL,
                     "nodes", nodes, "voters", (json_int_t)zone->n_voters, "running",
                     (json_int_t)zone->n_running);
}

static void add_zones(json_t *object, const struct cluster_view *view)
{
    const struct zone_health *zones = &view->health.zones;
    json_t *list;

    if (zones->n == 0) {
        return;
    }
    list = json_array();
    for (size_t i = 0; i < zones->n; i++) {
        json_array_append_new(list, zone_json(view, &zones->list[i]));
    }
    json_object_update_new(object,
                           json_pack("{s:o, s:o, s:I}", "can_lose_a_zone",
                                     answer_json(zones->can_lose_a_zone, zones->why), "zones", list,
                                     "in_one_zone", (json_int_t)view->in_one_zone));
}

json_t *cluster_view_json(const struct cluster_view *view)
{
    json_t *members = json_array(), *json;
    size_t i;

    for (i = 0; i < view->n_members; i++) {
        json_array_append_new(members, member_json(view, &view->members[i]));
    }
    json = json_pack(
        "{s:s, s:I, s:I, s:o, s:b, s:o, s:I, s:I, s:I, s:o, s:o, s:o, s:o, s:o, s:o, s:o}",
        "cluster", view->cluster, "level", (json_int_t)view->level, "term",
        (json_int_t)view->log.progress.term, "leader", json_id(view->log.leader), "has_quorum",
        (int)view->log.has_quorum, "members", members, "under_replicated",
        (json_int_t)view->under_replicated, "under_replicated_seconds",
        (json_int_t)(view->under_replicated_ms / 1000), "misplaced", (json_int_t)view->misplaced,
        "can_lose_a_node", answer_json(view->health.can_lose_a_node, view->health.why), "problems",
        problems_json(view), "node", node_json(view), "repair", repair_json(view), "collection",
        collection_json(view), "warnings", json_array(), "last_backup",
        json_of_time(view->collection.backup_ms));
    json_object_set_new(json, "last_partial_backup",
                        json_of_time(view->collection.partial_backup.ended_ms));
    json_object_set_new(json, "created", json_of_time(view->collection.created_ms));
    json_object_set_new(json, "write_quorum", json_integer(view->write_quorum));
    json_object_set_new(json, "space", space_json(view));
    json_object_set_new(json, "warning_codes", json_array());
    certificates_warn(view, json);
    add_zones(json, view);
    return json;
}

void cluster_add_warning(json_t *cluster, const char *code, json_t *sentence_taken)
{
    if (json_array_append_new(json_object_get(cluster, "warnings"), sentence_taken) == 0) {
        json_array_append_new(json_object_get(cluster, "warning_codes"), json_string(code));
    }
}
