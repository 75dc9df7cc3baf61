#ifndef NODE_API_CONFIG_CONFIG_PLAN_H
#define NODE_API_CONFIG_CONFIG_PLAN_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"

#include <jansson.h>
#include <stddef.h>
#include <stdint.h>

/* A plan: the changes, and their commands, that turn the cluster's settings into those of the given
 * files. It is based on one view of the catalog, and on what its caller may read. */

struct config_rights;
struct setting_handler;

enum config_action {
    CONFIG_ADD = 1,
    CONFIG_CHANGE,
    CONFIG_REMOVE,
    /* End the actor's change that waits for a vote. The step has no after, and its before is
     * {"name", "owner", "pending_change": the revision}. */
    CONFIG_WITHDRAW,
};

struct config_step {
    const struct setting_handler *handler;
    enum config_action action;
    struct bytes name;      /* Borrowed from before or after. */
    json_t *before, *after; /* NULL: the object does not exist. */
    struct buffer command;  /* Empty: only the owner changes. */
    bool states_owner;      /* The bundle must state the owner of after (node/http/caller.h). */
    bool is_ending;         /* The command was applied, and must be repeated to remove the rest. */
    json_t *waits; /* It was applied, but only waits for a vote: api_waiting_json(). Else NULL. */
};

struct config_plan {
    uint64_t seen;  /* catalog_settings_index() of the view. */
    bool is_narrow; /* It is right as long as its own settings stay: command_narrow_bundle(). */
    struct config_step *steps;
    size_t n;
    json_t *patterns; /* The patterns of the steps, as setting_patterns_check() has seen them. */
    json_t *kept; /* [{"kind", "name", "deny"}]: deny rules that stay although files lack them. */
    /* [{"kind", "name"}]: settings that the files lack, but that stay. One may have "reason", which
     * says why the caller may not remove it, or "needed_by", a pipeline that it has a vote in. */
    json_t *leftovers;
    /* [{"kind", "name", "author", "pipeline", "revision"}]: changes that the files lack, but that
     * go on waiting for a vote. */
    json_t *waiting;
    /* The owners whose settings are pruned, if the caller could have pruned others. Else NULL. */
    json_t *prunes_only;
    json_t *refused; /* config_plan_step_detail() of the object that caused an error, or NULL. */
};

struct config_request {
    struct bytes actor;
    /* {"groups": [...], ...}, with the lists of form_kinds[]. Other kinds stay unchanged. */
    const json_t *settings;
    /* Remove objects that are not in their list, as far as node/api/config/prune.h allows. */
    bool prunes;
    bool prunes_all_kinds; /* Also those that have an owner, and whose kind has no list. */
    const json_t *skipped; /* For prune_scope_make(); may be NULL. */
    const json_t *remove;  /* {"groups": ["web"], ...}: remove these objects; may be NULL. */
    uint64_t now_ms;
};

/* Errors such as ERROR_INVALID name the object. Release *out in any case. */
enum error config_plan_make(const struct config_rights *rights,
                            const struct config_request *request, struct config_plan *out,
                            struct reason *why);
/* ERROR_DENIED: the plan has a change that its caller may see, but not make. */
enum error config_plan_check_rights(struct config_plan *plan, const struct config_rights *rights,
                                    struct reason *why);
/* Plans have the same digest if they change the same settings from and to the same values. It
 * depends on no secret. */
void config_plan_digest(const struct config_plan *plan, struct digest *out);
void config_plan_release(struct config_plan *plan);
/* [{"kind", "name", "action", "before", "after"}], one for each step. before and after contain only
 * members that differ, and no secrets. as_documents: spelled as in files, and without defaults. */
json_t *config_plan_json(const struct config_plan *plan, bool as_documents);
/* "the group web", for sentences. */
void config_plan_step_name(const struct config_step *step, struct reason *out);
/* {"kind", "name"}, for the detail of an error. The caller owns it. */
json_t *config_plan_step_detail(const struct config_step *step);

/* All settings that the caller may read: {"groups": [...], ...}. */
json_t *config_export(const struct config_rights *rights);

#endif
