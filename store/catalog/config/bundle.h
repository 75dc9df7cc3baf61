#ifndef STORE_CATALOG_CONFIG_BUNDLE_H
#define STORE_CATALOG_CONFIG_BUNDLE_H

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/command.h"

#include <stddef.h>
#include <stdint.h>

/* Bundles: several changes of settings as one entry of the log, all or nothing. A bundle contains
 * whole commands, and each is checked by its own apply, so a bundle cannot do more than they could
 * alone. It also names the version of the settings that its author saw: if any have changed since,
 * it is refused. A narrow bundle is only refused if those that it changes itself have, so that the
 * bundles of different teams cannot starve each other. */

struct catalog_txn;

/* Commands in one bundle. Together they take at most the size of a command. */
constexpr unsigned BUNDLE_MAX = 2000;

/* The index of the last entry that changed settings; 0: none since LEVEL_6. */
uint64_t catalog_settings_index(struct catalog_txn *txn);
/* ERROR_CONFLICT if settings have changed after this index. 0 passes always. */
enum error settings_check_seen(struct catalog_txn *txn, uint64_t seen, struct reason *why);

/* seen: catalog_settings_index() of the view that the commands were made from. commands: from their
 * encoders; the bundle's id, actor and address replace theirs. ERROR_CONFLICT: settings have
 * changed since. ERROR_INVALID: a kind that bundles cannot have. Otherwise the error of the first
 * command that was refused; the text begins with its place: bundle_refused(). */
void command_bundle(struct buffer *out, const struct command_id *id, struct bytes actor,
                    uint64_t seen, const struct bytes *commands, size_t n);
/* From LEVEL_12 on, which the view must have. At that level, a command in any bundle may be empty:
 * it does nothing, and stands for a setting of which only the owner changes. */
void command_narrow_bundle(struct buffer *out, const struct command_id *id, struct bytes actor,
                           uint64_t seen, const struct bytes *commands, size_t n);
/* Was the bundle refused because settings have changed since its view? Even for a narrow one, they
 * may be others than its own, so its author should look again. */
bool bundle_is_outdated(const struct command_result *result);
/* The kind and the borrowed body of an encoded command, as a bundle carries it. ERROR_INVALID. */
enum error command_body_read(struct bytes command, enum command_kind *kind, struct bytes *body);
/* The number of the refused command, from 0 on; *text: why. -1: the bundle itself was refused. */
int bundle_refused(const struct command_result *result, const char **text);
/* The result of each command: a packed array of their bodies, nil for none. n: of the bundle.
 * ERROR_INVALID. */
enum error bundle_bodies(struct bytes body, struct bytes *out, size_t n);

/* --- for the catalog's own files -------------------------------------------------------------- */

/* At the end of each successful command: records the entry if the command changes settings. */
void settings_see_command(const struct command_context *context, enum command_kind kind,
                          struct bytes body);

#endif
