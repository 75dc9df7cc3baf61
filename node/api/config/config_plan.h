#ifndef NODE_API_CONFIG_CONFIG_PLAN_H
#define NODE_API_CONFIG_CONFIG_PLAN_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>
#include <stddef.h>
#include <stdint.h>

/* A plan: the changes, and their commands, that turn the cluster's settings into those of the given
 * files. It is based on one view of the catalog, and becomes void when settings change
 * (store/catalog/config/bundle.h). */

struct catalog_txn;
struct setting_handler;

enum config_action { CONFIG_ADD = 1, CONFIG_CHANGE, CONFIG_REMOVE };

struct config_step {
    const struct setting_handler *handler;
    enum config_action action;
    struct bytes name;      /* Borrowed from before or after. */
    json_t *before, *after; /* NULL: the object does not exist. */
    struct buffer command;
    bool is_ending; /* The command was applied, and must be repeated to remove the rest. */
    json_t *waits;  /* It was applied, but only waits for a vote: api_waiting_json(). Else NULL. */
};

struct config_plan {
    uint64_t seen; /* catalog_settings_index() of the view. */
    struct config_step *steps;
    size_t n;
    json_t *patterns; /* The patterns of the steps, as setting_patterns_check() has seen them. */
    json_t *kept; /* [{"kind", "name", "deny"}]: deny rules that stay although files lack them. */
    json_t *refused; /* config_plan_step_detail() of the object that caused an error, or NULL. */
};

/* wanted: {"groups": [...], ...}, with the lists of form_kinds[]. Kinds without a list stay
 * unchanged. prune: remove objects that are not in their list. Errors such as ERROR_INVALID name
 * the object. Release *out in any case. */
enum error config_plan_make(struct catalog_txn *txn, const json_t *wanted, bool prune,
                            struct bytes actor, struct config_plan *out, struct reason *why);
void config_plan_release(struct config_plan *plan);
/* [{"kind", "name", "action", "before", "after"}], one for each step. before and after contain only
 * members that differ, and no secrets. as_documents: spelled as in files, and without defaults. */
json_t *config_plan_json(const struct config_plan *plan, bool as_documents);
/* "the group web", for sentences. */
void config_plan_step_name(const struct config_step *step, struct reason *out);
/* {"kind", "name"}, for the detail of an error. The caller owns it. */
json_t *config_plan_step_detail(const struct config_step *step);

/* All settings: {"groups": [...], ...}. */
json_t *config_export(struct catalog_txn *txn);

#endif
