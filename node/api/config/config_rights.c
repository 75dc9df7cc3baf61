#include "node/api/config/config_rights.h"

#include "base/json.h"
#include "node/api/owned.h"
#include "node/api/readable.h"
#include "node/api/setting.h"
#include "node/api/setting_patterns.h"
#include "node/http/exchange.h"
#include "promotion/changes/retention_vote.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/access/users.h"
#include "store/catalog/command.h"
#include "store/catalog/config/lead_commands.h"
#include "store/catalog/glob_pairs.h"
#include "store/catalog/level.h"
#include "store/catalog/name.h"
#include "store/catalog/name_set.h"

#include <stdlib.h>

static bool may_change(const struct config_rights *rights, struct bytes owner)
{
    return rights->exchange == NULL || owner_may_change(&rights->view, owner);
}

void config_rights_open(struct config_rights *rights, const struct exchange *exchange,
                        struct catalog_txn *txn)
{
    *rights = (struct config_rights){.txn = txn, .reader.reads_all = true, .exchange = exchange};
    if (exchange != NULL) {
        exchange_view_access(exchange, txn, &rights->view);
        owner_reader_open(&rights->reader, &rights->view);
        rights->is_auditor = !may_change(rights, BYTES_NONE) &&
                             !owner_rights_exist(&rights->view, ACTION_ADMIN);
    }
}

void config_rights_close(struct config_rights *rights)
{
    owner_reader_close(&rights->reader);
}

bool config_rights_manage(const struct config_rights *rights, struct bytes owner)
{
    return rights->is_auditor ? owner_reader_sees_owner(&rights->reader, owner)
                              : may_change(rights, owner);
}

bool config_rights_review_team(const struct config_rights *rights)
{
    return owner_rights_exist(&rights->view, ACTION_AUDIT);
}

/* --- reading ---------------------------------------------------------------------------------- */

/* A team's files often have its quota, which the team can list. */
static json_t *find_quota(const struct config_rights *rights, const struct setting_handler *handler,
                          struct bytes name)
{
    json_t *list = handler->list(rights->txn);
    const json_t *stored = setting_find(handler->kind, list, name, NULL);
    struct settings_viewer viewer;
    json_t *quota = NULL;

    settings_viewer_init(&viewer, rights->exchange, rights->txn);
    if (stored != NULL && setting_is_visible(&viewer, ACTIONS_PUSH, name)) {
        quota = json_deep_copy(stored);
    }
    json_decref(list);
    return quota;
}

static enum error find_owned(const struct config_rights *rights,
                             const struct setting_handler *handler, struct bytes name, json_t **out,
                             struct reason *why)
{
    json_t *stored = owned_find(rights->txn, handler, name);
    /* Users and trust rules share their names with robots. */
    bool is_taken = stored != NULL ||
                    (handler->owned == OWNED_ROBOT &&
                     catalog_user(rights->txn, name, &(struct user_record){}) == OK);

    if (stored != NULL && owned_is_readable(rights->exchange, rights->txn, handler->owned, name)) {
        *out = stored;
        return OK;
    }
    json_decref(stored);
    /* The checks of a new pipeline would name those of other teams. */
    if (handler->owned == OWNED_PIPELINE) {
        return fail(
            why, ERROR_DENIED,
            "you may read no pipeline with this name, and only an administrator of the "
            "cluster may create one: ask one to apply it, with your team's pattern as its owner");
    }
    return !is_taken ? OK
                     : fail(why, ERROR_DENIED,
                            "this name belongs to a setting that you may not read: choose another "
                            "name, or remove the document from the files");
}

enum error config_rights_find(const struct config_rights *rights,
                              const struct setting_handler *handler, struct bytes name,
                              json_t **out, struct reason *why)
{
    *out = NULL;
    if (rights->reader.reads_all) {
        *out = handler->hidden != NULL ? handler->hidden(rights->txn, name) : NULL;
        return OK;
    }
    if (handler->owned != OWNED_NONE) {
        return find_owned(rights, handler, name, out, why);
    }
    if (handler->kind == &form_kinds[KIND_QUOTA]) {
        *out = find_quota(rights, handler, name);
    }
    return *out != NULL ? OK
                        : fail(why, ERROR_DENIED,
                               "this kind belongs to the cluster, not to a team: remove the "
                               "document from the files, and give it to an administrator");
}

/* --- the owner of a new setting --------------------------------------------------------------- */

struct own_patterns {
    unsigned action;
    struct names names;
};

static void add_own_pattern(void *data, struct bytes glob, unsigned actions)
{
    struct own_patterns *own = data;

    if ((actions & own->action) != 0) {
        names_add(&own->names, glob);
    }
}

json_t *config_rights_led_owners(const struct config_rights *rights)
{
    struct own_patterns own = {ACTION_ADMIN};
    json_t *owners = json_array();
    struct reason unused;

    if (catalog_level(rights->txn) >= LEVEL_12) {
        access_view_patterns(&rights->view, add_own_pattern, &own);
    }
    for (size_t i = 0; i < own.names.n; i++) {
        struct bytes pattern = names_at(&own.names, i);

        if (owner_check_form(pattern, &unused) == OK && may_change(rights, pattern)) {
            json_array_append_new(owners, json_of_text(pattern));
        }
    }
    free(own.names.more);
    return owners;
}

struct fit {
    struct bytes owner;
    bool is_within;
};

static void check_fit(void *data, const struct setting_pattern *pattern)
{
    struct fit *fit = data;

    fit->is_within = fit->is_within && pattern->problem.text[0] == '\0' &&
                     repository_glob_covers(fit->owner, pattern->glob);
}

struct bytes config_rights_default_owner(const struct config_rights *rights,
                                         const struct setting_handler *handler,
                                         const json_t *object)
{
    struct own_patterns own = {rights->is_auditor ? ACTION_AUDIT : ACTION_ADMIN};
    struct bytes owner = BYTES_NONE;
    size_t n = 0;

    if (config_rights_manage(rights, BYTES_NONE)) {
        return BYTES_NONE;
    }
    access_view_patterns(&rights->view, add_own_pattern, &own);
    for (size_t i = 0; i < own.names.n; i++) {
        struct fit fit = {names_at(&own.names, i), true};

        setting_patterns_walk(&(struct pattern_scope){}, handler->kind->list, object, check_fit,
                              &fit);
        if (fit.is_within && config_rights_manage(rights, fit.owner)) {
            owner = fit.owner;
            n++;
        }
    }
    free(own.names.more);
    return n == 1 ? owner : BYTES_NONE;
}

/* --- changing --------------------------------------------------------------------------------- */

enum error config_rights_check_change(const struct config_rights *rights,
                                      const struct setting_handler *handler, const json_t *before,
                                      const json_t *after, struct reason *why)
{
    struct bytes owner = json_member_bytes(before != NULL ? before : after, "owner");
    bool gets_default = before == NULL && owner.size == 0 && handler->owned != OWNED_NONE;

    if ((rights->is_auditor || (owner.size > 0 && !may_change(rights, owner))) &&
        owner_explain_obstacle(&rights->view, owner, why)) {
        return ERROR_DENIED;
    }
    if (rights->is_auditor) {
        return fail(why, ERROR_DENIED,
                    "you may read settings, but not change them: to see what would change, run "
                    "`caisson config diff`");
    }
    if (gets_default || may_change(rights, owner)) {
        return OK;
    }
    if (owner.size == 0) {
        return fail(why, ERROR_DENIED,
                    "it has no owner, so only an administrator of the cluster may change it: ask "
                    "one to do that, or leave it as it is");
    }
    return fail(why, ERROR_DENIED,
                "this needs admin on all of its owner " BYTES_FMT
                ": ask a lead of that team, or an administrator",
                BYTES_ARG(owner));
}

enum error config_rights_check_removal(const struct config_rights *rights, struct bytes actor,
                                       const struct ownership *setting, struct reason *why)
{
    const struct command_context context = {.txn = rights->txn, .actor = actor};
    struct outcome outcome = {.error = OK};

    if (config_rights_manage(rights, BYTES_NONE)) {
        return OK;
    }
    if (!lead_may_delete(&context, setting, &outcome)) {
        *why = outcome.why;
        return ERROR_DENIED;
    }
    return setting->kind == OWNED_RETENTION
               ? retention_check_lead_deletion(rights->txn, setting, why)
               : OK;
}
