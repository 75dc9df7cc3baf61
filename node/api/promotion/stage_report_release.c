/* One release in the report of a stage: what its receipt has, and the checks behind its gates. */

#include "node/api/promotion/stage_report.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "promotion/gates/scope.h"
#include "promotion/policy/policy.h"
#include "promotion/record/kept_checks.h"
#include "promotion/record/kept_scans.h"
#include "promotion/record/promotion.h"
#include "promotion/record/statuses.h"
#include "promotion/views/view.h"
#include "store/catalog/content/result_scope.h"
#include "store/catalog/stamps.h"

#include <stdlib.h>

constexpr unsigned CHECKS_MAX = KEPT_CHECKS_MAX; /* In one release; further ones are counted. */

/* --- the gates of that time ------------------------------------------------------------------- */

/* The document that was in force at the commit. False: it is not known. */
static bool find_policy(struct catalog_txn *txn, const struct promotion *promotion,
                        struct policy_record *out)
{
    uint64_t least = 1, most;

    if (policy_find(txn, promotion->pipeline, out) != OK) {
        return false;
    }
    for (most = out->number; least < most;) {
        uint64_t middle = most - (most - least) / 2;

        if (policy_find_number(txn, promotion->pipeline, middle, out) != OK ||
            out->index <= promotion->commit_index) {
            least = middle;
        } else {
            most = middle - 1;
        }
    }
    return policy_find_number(txn, promotion->pipeline, least, out) == OK &&
           digest_equal(&out->revision, &promotion->policy_revision);
}

const json_t *stage_report_find(const json_t *list, const char *key, struct bytes name)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        if (bytes_equal(json_member_bytes(json_array_get(list, i), key), name)) {
            return json_array_get(list, i);
        }
    }
    return NULL;
}

/* The stage in that document, borrowed from policy; NULL: it is not known. */
static const json_t *stage_then(struct catalog_txn *txn, const struct promotion *promotion,
                                struct report_policy *policy)
{
    struct policy_record record;

    if (!find_policy(txn, promotion, &record)) {
        return NULL;
    }
    if (record.number != policy->number) {
        json_decref(policy->document);
        policy->document = view_document(record.document, false);
        policy->number = record.number;
        policy->parsed += record.document.size;
    }
    return stage_report_find(json_object_get(policy->document, "stages"), "name", promotion->to);
}

/* --- checks ----------------------------------------------------------------------------------- */

struct checks {
    struct catalog_txn *txn;
    const struct promotion *promotion;
    json_t *list;
    json_int_t n_omitted, n_lost;
    struct kept_check *kept;
    size_t n_kept;
    bool is_all_kept;
    bool has_passed; /* The current gate passed, and is not one of several alternatives. */
};

static void keep_newer(const struct status_record *status, const json_t *context,
                       const json_t *trusted, struct status_record *newest)
{
    if (bytes_equal(status->context, json_member_bytes(context, "name")) &&
        json_list_has(trusted, status->reporter) && status->time_ms >= newest->time_ms) {
        *newest = *status;
    }
}

/* Its time is 0 if there is none. Where the promotion did not keep its reports, only the newest of
 * each reporter is known, which may be later than the commit. */
static struct status_record find_report(const struct checks *checks, const struct digest *digest,
                                        const json_t *context, const json_t *trusted)
{
    struct status_record status, newest = {.time_ms = 0};

    for (size_t i = 0; i < checks->n_kept; i++) {
        if (digest_equal(&checks->kept[i].digest, digest)) {
            keep_newer(&checks->kept[i].status, context, trusted, &newest);
        }
    }
    if (newest.time_ms == 0 && !checks->is_all_kept) {
        STATUS_FOR_EACH (status, checks->txn, digest) {
            if (result_reach(checks->txn, &status.scope, checks->promotion->pipeline) !=
                RESULT_FOREIGN) {
                keep_newer(&status, context, trusted, &newest);
            }
        }
    }
    return newest;
}

static json_t *check_json(struct checks *checks, const struct promotion_item *item,
                          const json_t *context)
{
    json_t *one = json_object_get(context, "reporter"), *report = NULL;
    json_t *trusted = one != NULL ? json_pack("[O]", one)
                                  : json_incref(json_object_get(context, "reporters"));
    struct status_record status = find_report(checks, &item->root, context, trusted);
    bool is_replaced = status.time_ms > checks->promotion->committed_ms, is_lost;

    if (status.time_ms > 0 && !is_replaced) {
        report = json_pack("{s:o, s:s, s:o, s:o}", "reporter", json_of_text(status.reporter),
                           "state", status_state_name(status.state), "url",
                           json_of_text(status.url), "time",
                           stamp_json(checks->txn, status.time_ms));
    }
    /* A gate that passed had a report, which was then cut from the history. */
    is_lost = is_replaced || (report == NULL && checks->has_passed && !checks->is_all_kept);
    checks->n_lost += is_lost;
    return json_pack("{s:O?, s:o, s:o, s:o?, s:o?, s:b, s:b}", "context",
                     json_object_get(context, "name"), "repository", json_of_text(item->target),
                     "digest", json_of_digest(&item->root), "trusted_reporters", trusted, "report",
                     report, "is_replaced", (int)is_replaced, "is_lost", (int)is_lost);
}

/* gate: as the pipeline's document has it. outer: the same gate, or the gate "any" around it. An
 * artifact that is no longer in the stage has an unknown kind, so its checks are listed. */
static void add_checks(struct checks *checks, const json_t *gate, const json_t *outer)
{
    const json_t *kinds = json_object_get(outer, "appliesTo");
    const json_t *contexts = json_object_get(gate, "contexts");

    if (!bytes_equal_string(json_member_bytes(gate, "type"), "status")) {
        return;
    }
    for (size_t i = 0; i < checks->promotion->n_items; i++) {
        const struct promotion_item *item = &checks->promotion->items[i];

        if (!scope_has_artifact(checks->txn, kinds, item->target, &item->root)) {
            continue;
        }
        for (size_t k = 0; k < json_array_size(contexts); k++) {
            json_t *check;

            if (json_array_size(checks->list) == CHECKS_MAX) {
                checks->n_omitted++;
                continue;
            }
            check = check_json(checks, item, json_array_get(contexts, k));
            json_object_set(check, "gate", json_object_get(outer, "id"));
            json_array_append_new(checks->list, check);
        }
    }
}

/* Anybody can report a check, so only those count that a gate of the release asked for. */
static void set_checks(struct catalog_txn *txn, const struct promotion *promotion,
                       const json_t *stage, json_t *release)
{
    const json_t *outcomes = json_object_get(release, "gates");
    struct checks checks = {.txn = txn,
                            .promotion = promotion,
                            .list = json_array(),
                            .kept = memory_alloc_array(KEPT_CHECKS_MAX, sizeof *checks.kept)};

    checks.n_kept = kept_checks_load(txn, promotion->id, checks.kept, &checks.is_all_kept);
    for (size_t i = 0; i < json_array_size(outcomes); i++) {
        const json_t *outcome = json_array_get(outcomes, i), *id = json_object_get(outcome, "id");
        const json_t *gate =
            stage_report_find(json_object_get(stage, "gates"), "id", json_bytes(id));
        const json_t *parts = json_object_get(gate, "gates");

        checks.has_passed = parts == NULL &&
                            bytes_equal_string(json_member_bytes(outcome, "result"), "pass") &&
                            json_member_bytes(outcome, "code").size == 0;
        add_checks(&checks, gate, gate);
        for (size_t k = 0; k < json_array_size(parts); k++) {
            add_checks(&checks, json_array_get(parts, k), gate);
        }
    }
    json_object_set_new(release, "checks", checks.list);
    json_object_set_new(release, "checks_omitted", json_integer(checks.n_omitted));
    json_object_set_new(release, "checks_lost", json_integer(checks.n_lost));
    free(checks.kept);
}

/* --- the release ------------------------------------------------------------------------------ */

static bool omits_evidence(const json_t *release)
{
    const json_t *scans = json_object_get(release, "scans");

    for (size_t i = 0; i < json_array_size(scans); i++) {
        if (json_member_int(json_array_get(scans, i), "exceptions_omitted", 0) > 0) {
            return true;
        }
    }
    return json_member_int(release, "scans_omitted", 0) > 0 ||
           json_member_int(release, "checks_omitted", 0) > 0 ||
           json_member_int(release, "checks_lost", 0) > 0;
}

json_t *stage_report_release(struct catalog_txn *txn, const struct promotion *promotion,
                             struct report_policy *policy)
{
    const json_t *stage = stage_then(txn, promotion, policy);
    json_t *release = view_promotion(txn, promotion, NULL);
    json_t *scans = kept_scans_load(txn, promotion->id);
    /* The record of an import has only its first images. */
    bool may_lack_images = promotion_is(promotion, KIND_IMPORT) &&
                           promotion->n_items == PROMOTION_ITEMS_MAX;

    json_object_del(release, "moved"); /* It repeats the tags of the items, at length. */
    view_reword_former_gates(txn, promotion, release);
    if (scans != NULL) {
        json_object_update_new(release, scans);
    }
    set_checks(txn, promotion, stage, release);
    json_object_set_new(release, "is_abridged",
                        json_boolean(stage == NULL || may_lack_images || omits_evidence(release)));
    return release;
}
