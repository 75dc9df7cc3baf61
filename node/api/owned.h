#ifndef NODE_API_OWNED_H
#define NODE_API_OWNED_H

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/config/owners.h"

#include <jansson.h>

/* The member "owner" of settings in the API, and what a team's leads and auditors get to see.
 * Routes (node/api/operation.h) and files of settings share this code. No handler stores the
 * member: it travels in the auth context (store/catalog/config/owners.h). */

struct api_call;
struct catalog_txn;
struct exchange;
struct owner_reader;
struct setting_handler;

/* Adds "owner" to the object if the setting has one. Returns the object, which may be NULL. */
json_t *owned_show(struct catalog_txn *txn, enum owned_kind kind, struct bytes name,
                   json_t *object);
/* A new object in the form of handler->list(), with its owner, whoever asks. NULL: there is no such
 * setting. The kind must be one that can have owners. */
json_t *owned_find(struct catalog_txn *txn, const struct setting_handler *handler,
                   struct bytes name);
/* A new list with the settings that the reader reviews, and their owners. It works for any kind,
 * and builds nothing for the settings of others. */
json_t *owned_list(struct catalog_txn *txn, const struct setting_handler *handler,
                   const struct owner_reader *reader);
/* owner_reader_open() for the caller of a step. */
void owned_open_reader(const struct api_call *call, struct owner_reader *out);
/* May the caller read this setting, if it exists? Beyond what owner_reader_sees(), that includes
 * the pipelines and exceptions that apply to the caller (node/api/readable.h). */
bool owned_is_readable(const struct exchange *exchange, struct catalog_txn *txn,
                       enum owned_kind kind, struct bytes name);

/* Reads the owner that a body states, which is borrowed from it. out->data is NULL if it states
 * none, so that the setting keeps its owner. An empty text removes the owner. ERROR_INVALID: it is
 * no pattern, or the cluster's level has no owners. */
enum error owned_read_owner(struct catalog_txn *txn, const json_t *body, struct bytes *out,
                            struct reason *why);

/* Does the body state another owner than the setting has? The handler must then write a command,
 * even if nothing else changes. */
bool owned_changes_owner(const struct api_call *call, enum owned_kind kind);

/* The check step of a route that any account may call, but that shows settings according to the
 * caller's permissions. ERROR_UNAVAILABLE: the caller's directory cannot confirm those. */
enum error owned_check_online(struct api_call *call);
/* Is call->name the caller's own account, and may this login read it? */
bool owned_reads_own_account(const struct api_call *call);

/* These admit a request to one setting before its handler reads anything. To a caller who may not
 * read all settings, one that is hidden gives the same ERROR_NOT_FOUND as one that is missing.
 * Whether a change takes effect is still decided by store/catalog/config/lead_commands.h. */

enum error owned_check_read(struct api_call *call, const struct setting_handler *handler,
                            struct bytes name);
/* For a draft of a setting that need not exist. ERROR_DENIED: a hidden one has the name. */
enum error owned_check_name(struct api_call *call, const struct setting_handler *handler,
                            struct bytes name);
/* The setting must exist. ERROR_DENIED: the caller may only read it. */
enum error owned_check_change(struct api_call *call, const struct setting_handler *handler,
                              struct bytes name);
/* For a PUT of call->name. It also states the body's owner for the next command. ERROR_DENIED, or
 * an error of owned_read_owner(). */
enum error owned_check_put(struct api_call *call, const struct setting_handler *handler);

#endif
