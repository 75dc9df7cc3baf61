#include "node/api/cluster/sites.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/document.h"
#include "base/text/duration.h"
#include "node/api/cluster/lost_changes.h"
#include "node/api/cluster/site_view.h"
#include "node/api/operation.h"
#include "node/api/setting.h"
#include "node/http/dry_run.h"
#include "store/catalog/content/settings.h"
#include "store/catalog/member_labels.h"
#include "store/catalog/placement.h"
#include "store/catalog/sites.h"
#include "store/catalog/table.h"

#define PLACE "the site"
/* What the standby site lacks at a switch-over is not lost, but pulls fetch it over the link. */
constexpr unsigned SWITCH_OVER_LAG_MS = 10000;

/* --- reading ---------------------------------------------------------------------------------- */

/* NULL: no site has that name. */
static const struct site_view *find_site(const struct sites_view *view, struct bytes name)
{
    if (view->has_standby && bytes_equal_string(name, view->standby.name)) {
        return &view->standby;
    }
    return bytes_equal_string(name, view->active.name) ? &view->active : NULL;
}

static enum error site_list(struct api_call *call)
{
    struct sites_view view;

    sites_view_take(call->worker, &view);
    call->answer = json_pack("{s:o, s:b}", "sites", sites_view_json(&view), "has_quorum",
                             (int)view.has_quorum);
    return OK;
}

static enum error site_show(struct api_call *call)
{
    const struct site_view *site;
    struct sites_view view;

    sites_view_take(call->worker, &view);
    site = find_site(&view, call->name);
    if (site == NULL) {
        return api_not_found(call, "site", "site");
    }
    call->answer = site_view_json(site);
    if (lost_changes_exist(call->txn)) {
        json_object_set_new(call->answer, "has_lost_changes", json_true());
    }
    return OK;
}

/* --- settings --------------------------------------------------------------------------------- */

static json_t *settings_json(const struct site_record *site)
{
    char stale_for[DURATION_TEXT_MAX];

    duration_format_exact(site->stale_for_ms, stale_for);
    return json_pack("{s:o, s:o*, s:s*}", "name", json_of_text(site->name), "copies",
                     site->copies > 0 ? json_integer(site->copies) : NULL, "stale_for",
                     site->stale_for_ms > 0 ? stale_for : NULL);
}

/* Two sites are both listed, by name, so that the list does not depend on their roles. */
static json_t *sites_export(struct catalog_txn *txn)
{
    struct site_record active, standby;

    catalog_active_site(txn, &active);
    if (!catalog_standby_site(txn, &standby)) {
        return json_pack("[o*]", site_has_settings(&active) ? settings_json(&active) : NULL);
    }
    return bytes_compare(active.name, standby.name) < 0
               ? json_pack("[o, o]", settings_json(&active), settings_json(&standby))
               : json_pack("[o, o]", settings_json(&standby), settings_json(&active));
}

static json_t *site_find_active(struct catalog_txn *txn, struct bytes name)
{
    struct site_record site;

    catalog_active_site(txn, &site);
    return bytes_equal(site.name, name) ? settings_json(&site) : NULL;
}

static enum error site_put(struct api_call *call)
{
    struct site_record site = {.name = call->name};
    enum error error = site_name_check(call->name, call->why);
    uint64_t copies = 0;

    error = error != OK ? error : setting_check_call(KIND_SITE, call, PLACE);
    error = error != OK
                ? error
                : document_number(call->body, PLACE, "copies", 1, COPIES_MAX, &copies, call->why);
    error = error != OK ? error
                        : document_duration_as(call->body, PLACE, "stale_for", DURATION_OR_ZERO,
                                               &site.stale_for_ms, call->why);
    if (error != OK && error != ERROR_NOT_FOUND) {
        return error;
    }
    site.copies = (unsigned)copies;
    command_site_put(call->command, call->id, call->actor, &site);
    return OK;
}

static enum error site_delete(struct api_call *call)
{
    if (site_name_check(call->name, NULL) != OK) {
        return api_not_found(call, "site", "site");
    }
    command_site_delete(call->command, call->id, call->actor, call->name);
    return OK;
}

/* Nodes are no settings, so a site that has some stays, and only loses its settings. */
static enum error site_remove(struct api_call *call)
{
    struct placement placement;
    struct site_record site;

    if (catalog_site(call->txn, call->name, &site) != OK) {
        return site_delete(call);
    }
    catalog_site_placement(call->txn, site.is_standby, &placement);
    if (placement.n == 0) {
        return site_delete(call);
    }
    if (site_has_settings(&site)) {
        command_site_put(call->command, call->id, call->actor,
                         &(struct site_record){.name = call->name});
    }
    return OK;
}

/* --- switch-over ------------------------------------------------------------------------------ */

/* A smaller site would lower the copies that a push waits for, and nobody would be told. */
static enum error check_size(struct api_call *call, const struct site_view *site)
{
    struct replication_setting setting;
    struct bytes glob;
    unsigned quorum;

    catalog_setting(call->txn, BYTES_NONE, &setting);
    quorum = catalog_write_quorum(call->txn, &setting);
    REPLICATION_SETTING_FOR_EACH (glob, setting, call->txn) {
        unsigned other = catalog_write_quorum(call->txn, &setting);

        quorum = other > quorum ? other : quorum;
    }
    if (site->n_nodes >= quorum) {
        return OK;
    }
    return fail(call->why, ERROR_BUSY,
                "the site %s has %zu of the %u nodes that a push requires: add nodes with `caisson "
                "cluster join --site %s`",
                site->name, site->n_nodes, quorum, site->name);
}

/* A site that is not whole would begin its service without a reserve. */
static enum error check_ready(struct api_call *call, const struct sites_view *view,
                              uint64_t max_lag_ms)
{
    const struct site_view *site = &view->standby;
    char lag[DURATION_TEXT_MAX], limit[DURATION_TEXT_MAX];

    if (site->n_up < site->n_nodes) {
        return fail(call->why, ERROR_BUSY,
                    "%s of the site %s is unreachable or unhealthy: start it, or wait if it is "
                    "starting; `caisson status` shows its state",
                    site->absent, site->name);
    }
    /* If the bucket is down for both sites, the move makes nothing worse. */
    if (site->content.cold.blobs > 0 && site->n_without_bucket > 0 &&
        view->active.n_without_bucket < view->active.n_nodes) {
        return fail(call->why, ERROR_BUSY,
                    "some content is only in the bucket, which %zu of the nodes of the site %s "
                    "cannot reach: fix that first; `caisson bucket test` shows the reason",
                    site->n_without_bucket, site->name);
    }
    if (site->lag_ms == SITE_LAG_UNKNOWN) {
        return fail(
            call->why, ERROR_BUSY,
            "the lag of the site %s is unknown, because none of its nodes has caught up yet: "
            "wait until `caisson site list` shows it",
            site->name);
    }
    if (site->lag_ms > max_lag_ms) {
        duration_format(site->lag_ms, lag);
        duration_format(max_lag_ms, limit);
        return fail(call->why, ERROR_BUSY,
                    "the site %s is %s behind, which is more than %s: wait until it has caught up, "
                    "or allow more with --max-lag (max_lag)",
                    site->name, lag, limit);
    }
    return OK;
}

static json_t *role_change(const struct site_view *site)
{
    return json_pack("{s:s, s:s, s:s, s:{s:s}, s:{s:s}}", "kind", "site", "name", site->name,
                     "action", "change", "before", "role", site->is_standby ? "standby" : "active",
                     "after", "role", site->is_standby ? "active" : "standby");
}

/* Command lines of feature level 8 take the first change for the new active site and the second
 * for the old one. The difference of the records has the opposite order. */
static void preview_roles(struct api_call *call, const struct sites_view *view)
{
    json_t *fields =
        json_pack("{s:[o, o]}", "changes", role_change(&view->standby), role_change(&view->active));

    dry_run_add(call->exchange, fields);
    json_decref(fields);
}

static enum error site_switch_over(struct api_call *call)
{
    static const char *const allowed[] = {"max_lag", NULL};
    uint64_t max_lag_ms = SWITCH_OVER_LAG_MS;
    const struct site_view *site;
    struct sites_view view;
    enum error error = api_check_members(call, "the switch-over", allowed);

    error = error != OK ? error
                        : document_duration(call->body, "the switch-over", "max_lag", &max_lag_ms,
                                            call->why);
    if (error != OK && error != ERROR_NOT_FOUND) {
        return error;
    }
    sites_view_take(call->worker, &view);
    site = find_site(&view, call->name);
    if (site == NULL) {
        return api_not_found(call, "site", "site");
    }
    if (!site->is_standby) {
        return OK;
    }
    error = check_size(call, site);
    error = error != OK ? error : check_ready(call, &view, max_lag_ms);
    if (error == OK) {
        preview_roles(call, &view);
        command_site_switch_over(call->command, call->id, call->actor, call->name);
    }
    return error;
}

const struct setting_handler site_handler = {&form_kinds[KIND_SITE], sites_export, site_put,
                                             site_remove, .hidden = site_find_active};

const struct route routes_sites[] = {
    API_ROUTE(HTTP_GET_, "/api/v1/sites", ACCESS_STATUS, .is_local = true, .view = site_list),
    API_ROUTE(HTTP_GET_, "/api/v1/sites/{site}", ACCESS_STATUS, .is_local = true,
              .view = site_show),
    API_ROUTE(HTTP_PUT_, "/api/v1/sites/{site}", ACCESS_ADMIN, .body = API_BODY_OPTIONAL,
              .change = site_put, .view = site_show, .as_conflict = ERROR_TOO_LARGE),
    API_ROUTE(HTTP_DELETE_, "/api/v1/sites/{site}", ACCESS_ADMIN, .change = site_delete,
              .as_conflict = ERROR_BUSY),
    API_ROUTE(HTTP_POST_, "/api/v1/sites/{site}/switch-over", ACCESS_ADMIN,
              .body = API_BODY_OPTIONAL, .change = site_switch_over, .reads_first = true,
              .view = site_show, .status = 202, .as_conflict = ERROR_BUSY),
    {},
};
