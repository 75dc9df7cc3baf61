#ifndef CLI_TRANSFER_IMPORT_HISTORY_H
#define CLI_TRANSFER_IMPORT_HISTORY_H

#include "base/digest.h"

/* The images that a source of `caisson image import` had under a tag, in this run and in earlier
 * runs of this user. Some registries, such as zot, forget an image when its tag moves. Without this
 * record, the copied image would look like one that was pushed here.
 *
 * For registries, it is stored in ~/.local/state/caisson/imported ($XDG_STATE_HOME), one image a
 * line. If no file can be written, only this run counts. */

struct import_history;

/* source: its name; a URL for registries. */
struct import_history *import_history_open(const char *source);
void import_history_close(struct import_history *history);
/* Thread-safe. repository: its name at the source. */
void import_history_add(struct import_history *history, const char *repository,
                        const struct digest *digest);
bool import_history_has(struct import_history *history, const char *repository,
                        const struct digest *digest);

#endif
