#ifndef STORE_CATALOG_AUDIT_TRANSFERS_H
#define STORE_CATALOG_AUDIT_TRANSFERS_H

#include "base/bytes.h"

/* Audit records of images that leave or enter the cluster in bulk. To the catalog these are pulls
 * and pushes, which have no records, so they take a command of their own. */

struct command_id;

/* Numbers are in the log: append only. */
enum transfer_kind : uint8_t { TRANSFER_EXPORT, TRANSFER_IMPORT, TRANSFER_RESTORE, TRANSFER_KINDS };

constexpr unsigned TRANSFER_ITEMS_MAX = 400;
constexpr unsigned TRANSFER_TEXT_MAX = 1024;

struct transfer_note {
    enum transfer_kind kind;
    struct bytes object;       /* The source; for an export, its first repository. */
    const struct bytes *items; /* Images of an export, otherwise repositories that got some. */
    size_t n;
};

/* From LEVEL_7 on. ERROR_INVALID: a limit above is exceeded. */
void command_transfer_note(struct buffer *out, const struct command_id *id, struct bytes actor,
                           const struct transfer_note *note);

#endif
