#ifndef STORE_CATALOG_CONFIG_OWNERS_CHECK_H
#define STORE_CATALOG_CONFIG_OWNERS_CHECK_H

#include "base/bytes.h"
#include "base/error.h"

/* Keeps the owners (store/catalog/config/owners.h) true after every command, whoever sent it:
 *
 * - An owner goes with its setting, and only an administrator changes it.
 * - A robot that is taken from its owner loses its keys, because the leads may know them.
 * - A pipeline lists only robots and groups of its own owner, or of none. Otherwise the leads of
 *   one team would decide who passes the gates of another. */

struct command_context;
struct outcome;

/* At the end of each successful command: delete the owners of deleted settings, and store the
 * stated owners of those that exist. It can fail the outcome. */
void owners_check(const struct command_context *context, struct outcome *outcome);

/* In apply: ERROR_DENIED if the pipeline may not list the subject, by the owners that both have
 * after the command. */
enum error owners_check_listing(const struct command_context *context, struct bytes pipeline,
                                struct bytes subject, struct reason *why);

#endif
