#ifndef CLI_BACKUP_PREVIEW_H
#define CLI_BACKUP_PREVIEW_H

#include "base/error.h"

#include <stdint.h>

struct cli_client;

/* `caisson backup create --dry-run`: print how much a backup would copy to this place, and which
 * backups it would remove in order to keep n_kept (0: all). Writes nothing there. Returns the exit
 * code. */
[[nodiscard]] int backup_preview(const struct cli_client *client, const char *place,
                                 uint64_t n_kept, bool is_without_bucket);

#endif
