#ifndef NODE_API_CONFIG_VERSIONS_H
#define NODE_API_CONFIG_VERSIONS_H

#include "base/error.h"

#include <jansson.h>
#include <stdint.h>

/* The version of one setting, by which an editor notices the changes of others. It covers what an
 * export shows, the hidden part of a webhook's URL, and the changes that wait for a vote, because
 * saving would replace those. It depends on no secret, and on no other setting. */

struct config_rights;
struct setting_handler;

/* A new object with the version of each setting of the kind that the caller reviews, by name. */
json_t *versions_of_kind(const struct config_rights *rights, const struct setting_handler *handler,
                         uint64_t now_ms);

/* Check the member "expect" of a body for POST /api/v1/config, which may lack it: {"webhooks":
 * {"chat": a version, "new": null}}. null: there must be no such setting. ERROR_CONFLICT,
 * ERROR_INVALID. Call it in the plan's transaction: the log refuses the bundle if one of its
 * settings changes after that view (store/catalog/config/bundle.h). */
enum error versions_check(const struct config_rights *rights, const json_t *body, uint64_t now_ms,
                          struct reason *why);

#endif
