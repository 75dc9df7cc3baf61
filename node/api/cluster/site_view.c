#include "node/api/cluster/site_view.h"

#include "base/bytes.h"
#include "base/text/duration.h"
#include "node/api/cluster/cluster.h"
#include "node/bucket/bucket.h"
#include "node/core/control/control.h"
#include "node/core/control/site_link.h"
#include "node/core/log_time.h"
#include "node/core/worker.h"
#include "raft/consensus.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/members.h"
#include "store/catalog/sites.h"
#include "store/catalog/table.h"

#include <inttypes.h>
#include <stdio.h>

/* A report is sent once a second, and may be about a proof that is a little older. */
constexpr unsigned IN_TOUCH_MS = SITE_LINK_CUT_OFF_MS + 1000u;

static uint64_t newest_commit(const struct consensus_status *log)
{
    uint64_t index = log->progress.commit_index;

    for (size_t i = 0; i < log->n_members; i++) {
        uint64_t its_index = log->members[i].progress.commit_index;

        index = its_index > index ? its_index : index;
    }
    return index;
}

/* The site has the entries that its best member has. */
static void add_progress(struct site_view *site, const struct consensus_status *log,
                         const struct member_status *member)
{
    uint64_t newest = newest_commit(log), applied = member->progress.applied_index;
    uint64_t entries = newest > applied ? newest - applied : 0, age_ms = member->current_ms_ago;

    if (entries == 0 && log->has_quorum && member->connected && age_ms < IN_TOUCH_MS) {
        age_ms = 0;
    }
    site->lag_entries = entries < site->lag_entries ? entries : site->lag_entries;
    site->lag_ms = age_ms < site->lag_ms ? age_ms : site->lag_ms;
}

static void add_member(struct site_view *site, const struct consensus_status *log,
                       const struct member_record *member)
{
    const struct member_status *status = consensus_find_member(log, member->id);

    site->n_nodes++;
    site->n_wanted_voters += member_should_vote(&member->labels);
    if (status != NULL) {
        site->n_voters += status->role == MEMBER_VOTER;
        site->n_without_bucket += (status->signs & BUCKET_SIGN_DOWN) != 0;
        add_progress(site, log, status);
    }
    if (status != NULL && status->connected && !status->is_leaving &&
        health_is_reported(status->health) && !health_is_sick(status->health)) {
        site->n_up++;
    } else {
        snprintf(site->absent, sizeof site->absent, BYTES_FMT, BYTES_ARG(member->name));
    }
}

static void view_site(struct catalog_txn *txn, const struct consensus_status *log,
                      const struct site_record *record, struct site_view *out)
{
    struct member_record member;

    *out = (struct site_view){.is_standby = record->is_standby,
                              .copies = record->copies,
                              .stale_for_ms = record->stale_for_ms,
                              .lag_ms = SITE_LAG_UNKNOWN,
                              .lag_entries = newest_commit(log)};
    snprintf(out->name, sizeof out->name, BYTES_FMT, BYTES_ARG(record->name));
    MEMBER_FOR_EACH (member, txn) {
        if (member.labels.is_standby == record->is_standby) {
            add_member(out, log, &member);
        }
    }
}

void sites_view_of(struct catalog_txn *txn, const struct consensus_status *log, uint64_t now_ms,
                   struct sites_view *out)
{
    struct site_view *standby = &out->standby;
    struct site_record record;
    uint64_t oldest_ms;

    *out = (struct sites_view){.has_quorum = log->has_quorum};
    catalog_active_site(txn, &record);
    view_site(txn, log, &record, &out->active);
    out->has_standby = catalog_standby_site(txn, &record);
    if (!out->has_standby) {
        return;
    }
    view_site(txn, log, &record, standby);
    catalog_site_content(txn, false, &out->active.content);
    catalog_site_content(txn, true, &standby->content);
    oldest_ms = standby->content.oldest_missing_ms;
    if (oldest_ms > 0 && now_ms > oldest_ms && now_ms - oldest_ms > standby->lag_ms) {
        standby->lag_ms = now_ms - oldest_ms;
    }
}

void sites_view_take(struct worker *worker, struct sites_view *out)
{
    uint64_t now_ms = agreed_stamp_ms(worker);
    struct consensus_status log;
    struct catalog_txn txn;

    control_status(worker->control, &log);
    catalog_read(worker->catalog, &txn);
    sites_view_of(&txn, &log, now_ms, out);
    catalog_read_end(&txn);
}

/* --- JSON ------------------------------------------------------------------------------------- */

static json_t *lag_json(const struct site_view *site)
{
    bool is_known = site->lag_ms != SITE_LAG_UNKNOWN;

    return json_pack("{s:o, s:I, s:b, s:I, s:I}", "lag_ms",
                     is_known ? json_integer((json_int_t)site->lag_ms) : json_null(), "lag_entries",
                     (json_int_t)site->lag_entries, "is_behind",
                     (int)(site->lag_ms > SITE_LAG_TOLERATED_MS), "bucket_only_blobs",
                     (json_int_t)site->content.cold.blobs, "bucket_only_bytes",
                     (json_int_t)site->content.cold.bytes);
}

json_t *site_view_json(const struct site_view *site)
{
    char stale_for[DURATION_TEXT_MAX];
    json_t *object;

    duration_format_exact(site->stale_for_ms, stale_for);
    object = json_pack(
        "{s:s, s:s, s:o*, s:s*, s:I, s:I, s:I, s:I, s:I, s:I, s:I}", "name", site->name, "role",
        site->is_standby ? "standby" : "active", "copies",
        site->copies > 0 ? json_integer(site->copies) : NULL, "stale_for",
        site->stale_for_ms > 0 ? stale_for : NULL, "nodes", (json_int_t)site->n_nodes, "nodes_up",
        (json_int_t)site->n_up, "voters", (json_int_t)site->n_voters, "wanted_voters",
        (json_int_t)site->n_wanted_voters, "missing_blobs", (json_int_t)site->content.missing.blobs,
        "missing_bytes", (json_int_t)site->content.missing.bytes, "unsafe_blobs",
        (json_int_t)site->content.unsafe);
    if (site->is_standby) {
        json_object_update_new(object, lag_json(site));
    }
    return object;
}

json_t *sites_view_json(const struct sites_view *view)
{
    return json_pack("[o, o*]", site_view_json(&view->active),
                     view->has_standby ? site_view_json(&view->standby) : NULL);
}

/* --- metrics ---------------------------------------------------------------------------------- */

/* The name of a site needs no escaping. It is empty if there is no such site. */
static void gauge(struct buffer *out, const struct site_view *site, const char *name,
                  const char *help, uint64_t value)
{
    metric_heading(out, name, "gauge", help);
    if (site->name[0] != '\0') {
        buffer_print(out, "%s{site=\"%s\"} %" PRIu64 "\n", name, site->name, value);
    }
}

void sites_view_metrics(const struct sites_view *view, struct buffer *out)
{
    const struct site_view *site = &view->standby;

    metric_heading(
        out, "caisson_site_lag_seconds", "gauge",
        "Age of the oldest acknowledged change or blob that the standby site lacks; +Inf "
        "if it is unknown.");
    if (view->has_standby && site->lag_ms == SITE_LAG_UNKNOWN) {
        buffer_print(out, "caisson_site_lag_seconds{site=\"%s\"} +Inf\n", site->name);
    } else if (view->has_standby) {
        buffer_print(out, "caisson_site_lag_seconds{site=\"%s\"} %" PRIu64 ".%03u\n", site->name,
                     site->lag_ms / 1000, (unsigned)(site->lag_ms % 1000));
    }
    gauge(out, site, "caisson_site_lag_entries",
          "Committed log entries that the standby site lacks.", site->lag_entries);
    gauge(out, site, "caisson_site_missing_bytes",
          "Content that no node of the standby site has, without what is kept in the bucket.",
          site->content.missing.bytes);
    gauge(out, site, "caisson_site_nodes_down",
          "Nodes of the standby site that are unreachable from this node, or unhealthy.",
          site->n_nodes - site->n_up);
}
