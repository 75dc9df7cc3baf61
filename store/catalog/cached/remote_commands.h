#ifndef STORE_CATALOG_CACHED_REMOTE_COMMANDS_H
#define STORE_CATALOG_CACHED_REMOTE_COMMANDS_H

#include "base/bytes.h"

/* Commands on remotes (store/catalog/remotes/remotes.h). */

struct command_id;
struct command_result;

/* Add or change a remote. settings: from remote_settings_write(). ERROR_CONFLICT: there are
 * repositories under the name (the message lists them), or a virtual repository has it, or another
 * remote serves one of the hosts. ERROR_INVALID: the name or the settings are invalid. ERROR_BUSY:
 * it is being deleted. ERROR_DENIED: there are REMOTES_MAX already. */
void command_remote_put(struct buffer *out, const struct command_id *id, struct bytes actor,
                        struct bytes name, struct bytes settings);
/* Delete a remote with all its content. One command removes at most REMOTE_DELETE_MAX manifests and
 * links: while remote_delete_has_more(), send it again. From the first one on, the remote serves
 * nothing. ERROR_NOT_FOUND. ERROR_CONFLICT: it is a member of a virtual repository, or a mirror
 * fetches images of it. */
constexpr unsigned REMOTE_DELETE_MAX = 1000;
void command_remote_delete(struct buffer *out, const struct command_id *id, struct bytes actor,
                           struct bytes name);
bool remote_delete_has_more(const struct command_result *result);
/* Freeze or unfreeze a remote. why: for people, at most REMOTE_REASON_MAX bytes. */
void command_remote_freeze(struct buffer *out, const struct command_id *id, struct bytes actor,
                           struct bytes name, bool is_frozen, struct bytes why);

#endif
