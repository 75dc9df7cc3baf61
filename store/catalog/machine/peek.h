#ifndef STORE_CATALOG_MACHINE_PEEK_H
#define STORE_CATALOG_MACHINE_PEEK_H

#include "base/error.h"

#include <stdint.h>

/* Looks into a node's catalog, for a command that runs beside the node or while it is stopped. It
 * only reads the file, which an earlier version may have written. */

struct label_change;

struct catalog_peek {
    /* The questions, which may be left out. */
    uint64_t member;
    const struct label_change *labels;
    const uint8_t *token_sha256;
    /* The numbers of records. */
    uint64_t members, users, repositories, blobs, pipelines;
    /* The catalog of a version without events leaves the other results false or 0. */
    bool is_untouched;         /* No client has changed it (store/catalog/audit/client_change.h). */
    bool has_labels;           /* The member already has what `labels` would set. */
    uint64_t token_expires_ms; /* 0: it has no such join token. */
};

/* directory: the node's meta/. The results in *peek must begin as zeros. ERROR_UNAVAILABLE: there
 * is no catalog, or the node is not running (is_running) and was not stopped cleanly, so that only
 * its next start rebuilds the catalog. ERROR_IO, ERROR_CORRUPT. */
enum error catalog_peek(const char *directory, bool is_running, struct catalog_peek *peek,
                        struct reason *why);

#endif
