#ifndef CLI_SCANS_DATABASE_H
#define CLI_SCANS_DATABASE_H

#include "base/digest.h"
#include "base/error.h"
#include "cli/scans/tool.h"

/* A scanner's database, from an artifact in the registry whose one layer is the archive that the
 * tool's makers publish. It is unpacked in $TMPDIR or /var/tmp, and goes with this program. */

struct reader;

/* All zeros at first, but for is_java_index. */
struct database {
    bool is_java_index;
    struct tool_database loaded; /* time_ms is 0 until one is loaded. */
    struct digest digest;        /* The digest of its manifest. */
    /* Private. */
    struct digest refused;
    struct reason refusal;
    uint64_t refused_until_ms;
};

/* Load the database that name, REPOSITORY:TAG, stands for now. If it is the loaded one, or the one
 * that was just refused, this costs one HEAD. A new one must not be older than the loaded one, and
 * must find packages bad that are known to be: of Debian 12, and of each system that the loaded one
 * was seen to know; that is not asked of a Java index. After any error the loaded one stays in use.
 * Blocks; main thread only. */
enum error database_refresh(struct database *database, const struct tool *tool,
                            struct reader *reader, const char *name, struct reason *why);
/* It is as at first afterwards. */
void database_release(struct database *database);

#endif
