#include "node/api/config/prune.h"

#include "base/json.h"
#include "node/access/bindings.h"
#include "node/api/config/config_rights.h"
#include "node/api/config/kinds.h"
#include "node/api/owned.h"
#include "store/catalog/access/external_identities.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/access/users.h"
#include "store/catalog/glob_pairs.h"
#include "store/catalog/name.h"
#include "store/catalog/name_set.h"
#include "store/catalog/table.h"

#include <stdlib.h>

static bool has_key(const json_t *object, struct bytes key)
{
    return json_object_getn(object, key.size > 0 ? (const char *)key.data : "", key.size) != NULL;
}

static bool is_kind(const struct setting_handler *handler, enum kind_id id)
{
    return handler->kind == &form_kinds[id];
}

/* --- the owners in the files ------------------------------------------------------------------ */

struct survey {
    const struct config_rights *rights;
    json_t *owners, *pipeline_owners; /* As keys. */
    bool has_administrator;
};

static bool administers_cluster(const json_t *subject)
{
    struct grant_list list = {.n = 0};
    struct reason unused;

    if (grants_read(subject, "bindings", 0, &list, &unused) != OK) {
        return false;
    }
    for (size_t i = 0; i < list.n; i++) {
        if ((list.items[i].grant & ACTION_ADMIN) != 0 &&
            rights_match(list.items[i].glob, list.items[i].grant, BYTES_NONE)) {
            return true;
        }
    }
    return false;
}

/* The owner that the setting has once its document is applied. */
static struct bytes owner_of(const struct config_rights *rights,
                             const struct setting_handler *handler, const json_t *object)
{
    struct bytes name = json_member_bytes(object, form_api_name(handler->kind->fields)), stated;
    struct reason unused;

    if (owned_read_owner(rights->txn, object, &stated, &unused) != OK || stated.data != NULL) {
        return stated;
    }
    return owned_exists(rights->txn, handler->owned, name)
               ? catalog_owner(rights->txn, handler->owned, name)
               : config_rights_default_owner(rights, handler, object);
}

static void survey_kind(struct survey *survey, const struct setting_handler *handler,
                        const json_t *settings)
{
    json_t *owners = handler->owned == OWNED_PIPELINE ? survey->pipeline_owners : survey->owners;
    const json_t *object;
    size_t i;

    json_array_foreach(json_object_get(settings, handler->kind->list), i, object)
    {
        struct bytes owner =
            handler->owned != OWNED_NONE ? owner_of(survey->rights, handler, object) : BYTES_NONE;

        if (owner.size > 0) {
            json_object_setn_new(owners, (const char *)owner.data, owner.size, json_true());
        }
        /* Robots do not count: a team's job may have that right, too. */
        if (is_kind(handler, KIND_USER) || is_kind(handler, KIND_GROUP)) {
            survey->has_administrator = survey->has_administrator || administers_cluster(object);
        }
    }
}

void prune_scope_make(struct prune_scope *scope, const struct config_rights *rights,
                      const json_t *settings, const json_t *skipped)
{
    struct survey survey = {rights, json_object(), json_object()};
    const char *owner;
    json_t *value;

    for (size_t i = 0; i < KINDS; i++) {
        survey_kind(&survey, setting_handlers[i], settings);
        survey_kind(&survey, setting_handlers[i], skipped);
    }
    *scope = (struct prune_scope){.owners = json_object(), .partial = json_object()};
    json_object_foreach(survey.pipeline_owners, owner, value)
    {
        if (json_object_size(survey.pipeline_owners) > 1 &&
            json_object_get(survey.owners, owner) == NULL) {
            json_object_set(scope->partial, owner, value);
        }
    }
    if (survey.has_administrator && config_rights_manage(rights, BYTES_NONE)) {
        scope->compares_teams = json_object_size(survey.owners) > 0;
        scope->compares_pipelines = json_object_size(survey.pipeline_owners) > 0;
    } else {
        json_object_update(survey.owners, survey.pipeline_owners);
    }
    if (survey.has_administrator ||
        json_object_size(survey.owners) + table_count(rights->txn, TABLE_SETTING_OWNERS) == 0) {
        json_object_set_new(survey.owners, "", json_true());
    }
    json_object_foreach(survey.owners, owner, value)
    {
        if (config_rights_manage(rights, bytes_of_string(owner))) {
            json_object_set(scope->owners, owner, value);
        }
    }
    json_decref(survey.owners);
    json_decref(survey.pipeline_owners);
}

void prune_scope_release(struct prune_scope *scope)
{
    json_decref(scope->owners);
    json_decref(scope->partial);
    *scope = (struct prune_scope){};
}

bool prune_scope_has(const struct prune_scope *scope, struct bytes owner)
{
    return has_key(scope->owners, owner);
}

bool prune_scope_has_all_kinds(const struct prune_scope *scope, struct bytes owner)
{
    return owner.size > 0 && !has_key(scope->partial, owner);
}

enum prune_verdict prune_judge(const struct prune_scope *scope,
                               const struct setting_handler *handler, struct bytes owner)
{
    if (prune_scope_has(scope, owner)) {
        return handler->remove != NULL ? PRUNE_REMOVE : PRUNE_REPORT;
    }
    /* The cluster's files have other teams, so this one was removed from them, or never added. */
    return scope->compares_teams || (scope->compares_pipelines && handler->owned == OWNED_PIPELINE)
               ? PRUNE_REPORT
               : PRUNE_SPARE;
}

/* --- the caller's own access ------------------------------------------------------------------ */

static void add_admin_patterns(void *patterns, struct bytes, struct bytes grants)
{
    struct grant grant;

    GRANT_FOR_EACH (grant, grants) {
        if ((grant.bits & (ACTION_ADMIN | GRANT_DENIES)) == ACTION_ADMIN) {
            names_add(patterns, grant.glob);
        }
    }
}

/* The patterns on which the account still has admin without the removed groups. */
static void find_remaining(struct catalog_txn *txn, struct bytes account, const json_t *removed,
                           struct names *patterns)
{
    struct names groups = {.n = 0};
    struct user_record user;

    if (catalog_user(txn, account, &user) == OK) {
        add_admin_patterns(patterns, BYTES_NONE, user.bindings);
    }
    subject_listing_groups(txn, account, &groups);
    external_groups(txn, account, &groups);
    for (size_t i = 0; i < groups.n; i++) {
        struct bytes name = names_at(&groups, i);
        struct group_record group;
        struct group_subject text;

        if (!has_key(removed, name) && catalog_group(txn, name, &group) == OK) {
            add_admin_patterns(patterns, name, group.grants);
            subject_listing_groups(txn, subject_of_group(name, &text), &groups);
        }
    }
    free(groups.more);
}

static bool is_member(struct catalog_txn *txn, struct bytes account, struct bytes group)
{
    struct names groups = {.n = 0};
    bool is_found = false;

    subject_groups(txn, account, &groups);
    for (size_t i = 0; i < groups.n && !is_found; i++) {
        is_found = bytes_equal(names_at(&groups, i), group);
    }
    free(groups.more);
    return is_found;
}

static bool loses_admin(struct catalog_txn *txn, struct bytes account, struct bytes group,
                        const json_t *removed)
{
    struct names given = {.n = 0}, remaining = {.n = 0};
    struct group_subject text;
    bool is_lost = false;

    if (!is_member(txn, account, group)) {
        return false;
    }
    subject_walk(txn, subject_of_group(group, &text), add_admin_patterns, &given);
    find_remaining(txn, account, removed, &remaining);
    for (size_t i = 0; i < given.n && !is_lost; i++) {
        is_lost = true;
        for (size_t k = 0; k < remaining.n && is_lost; k++) {
            is_lost = !repository_glob_covers(names_at(&remaining, k), names_at(&given, i));
        }
    }
    free(given.more);
    free(remaining.more);
    return is_lost;
}

enum error prune_check_own_access(struct catalog_txn *txn, struct bytes actor,
                                  const struct setting_handler *handler, struct bytes name,
                                  const json_t *groups, struct reason *why)
{
    bool is_account = is_kind(handler, KIND_USER) || is_kind(handler, KIND_ROBOT) ||
                      is_kind(handler, KIND_TRUST);
    bool is_provider = is_kind(handler, KIND_DIRECTORY) || is_kind(handler, KIND_ISSUER);
    struct external_identity person;
    const char *loss;

    if (is_account && account_delete_check(txn, actor, name, NULL) != OK) {
        loss = bytes_equal(name, actor) ? "your own account" : "the person behind your account";
    } else if (is_provider && catalog_external_identity(txn, actor, name, &person) == OK) {
        loss = "what you log in with";
    } else if (is_kind(handler, KIND_GROUP) && loses_admin(txn, actor, name, groups)) {
        loss = "a group that gives you admin";
    } else {
        return OK;
    }
    return fail(
        why, ERROR_CONFLICT,
        "this would delete %s: add it to the files, or let another administrator apply them", loss);
}
