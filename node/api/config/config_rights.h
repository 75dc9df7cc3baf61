#ifndef NODE_API_CONFIG_CONFIG_RIGHTS_H
#define NODE_API_CONFIG_CONFIG_RIGHTS_H

#include "base/bytes.h"
#include "base/error.h"
#include "node/access/decision.h"
#include "node/access/owner_rights.h"

#include <jansson.h>

/* The part of the settings that an export or a plan has for its caller. An auditor gets the plan of
 * somebody who has admin wherever the auditor has audit, and can apply none of it. */

struct catalog_txn;
struct exchange;
struct setting_handler;

/* It lasts as long as its transaction. */
struct config_rights {
    struct catalog_txn *txn;
    struct owner_reader reader;
    bool is_auditor; /* The caller has admin nowhere. */
    /* Private. */
    const struct exchange *exchange;
    struct access_view view;
};

/* exchange NULL: the rights of a cluster's administrator. */
void config_rights_open(struct config_rights *rights, const struct exchange *exchange,
                        struct catalog_txn *txn);
void config_rights_close(struct config_rights *rights);

/* May the caller's plan remove the settings of this owner? Empty: those of the cluster. */
bool config_rights_manage(const struct config_rights *rights, struct bytes owner);
/* Does the caller have audit on all of any pattern? */
bool config_rights_review_team(const struct config_rights *rights);
/* A new list with the patterns of the caller's admin grants whose settings the caller can change as
 * a lead. */
json_t *config_rights_led_owners(const struct config_rights *rights);
/* For a document whose setting is not in owned_list(). *out is a new object if the caller may read
 * the setting all the same, and NULL if the caller may know that there is none. Otherwise
 * ERROR_DENIED, whatever the setting contains. */
enum error config_rights_find(const struct config_rights *rights,
                              const struct setting_handler *handler, struct bytes name,
                              json_t **out, struct reason *why);
/* The owner that a new setting gets if its document states none: a lead's only pattern that it
 * fits. Empty if there is no such pattern. Borrowed from the transaction. */
struct bytes config_rights_default_owner(const struct config_rights *rights,
                                         const struct setting_handler *handler,
                                         const json_t *object);
/* ERROR_DENIED unless the caller may apply a change of this setting. before and after have their
 * owners, and one may be NULL. The log still judges it: store/catalog/config/lead_commands.h. */
enum error config_rights_check_change(const struct config_rights *rights,
                                      const struct setting_handler *handler, const json_t *before,
                                      const json_t *after, struct reason *why);
/* For a stored setting of an owner that the caller manages. ERROR_DENIED, with the sentence of the
 * log: only an administrator of the cluster may delete it, and the caller's plan is not theirs. */
enum error config_rights_check_removal(const struct config_rights *rights, struct bytes actor,
                                       const struct ownership *setting, struct reason *why);

#endif
