#ifndef STORE_CATALOG_CONTENT_READ_ONLY_H
#define STORE_CATALOG_CONTENT_READ_ONLY_H

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/command.h"
#include "store/catalog/table.h"

#include <stdint.h>

/* Read-only mode: clients cannot change repositories that match a pattern, for example during a
 * migration; a text can tell when it ends. Pulls still work, remotes still store pulled images, and
 * the collector still removes unreferenced content. Administrators are refused too, so that no push
 * reaches the old registry unnoticed. */

#define READ_ONLY_ALL "**" /* The pattern for the whole cluster. */
constexpr unsigned READ_ONLY_TEXT_MAX = 250;
constexpr unsigned READ_ONLY_MAX = 100; /* Patterns. */

struct read_only {
    struct bytes glob;
    struct bytes text;  /* For people; may be empty. */
    struct bytes actor; /* The user who set it. */
    uint64_t since_ms;
};

/* Is the repository read-only? If several patterns match, out is the first one with a text or,
 * without any, the first one. out may be NULL. All strings are borrowed from the transaction. */
bool catalog_is_read_only(struct catalog_txn *txn, struct bytes repository, struct read_only *out);

/* In bytewise order of the patterns. */
#define READ_ONLY_FOR_EACH(read_only, txn)                                                         \
    RECORD_FOR_EACH (read_only, table_cursor_under(txn, TABLE_READ_ONLY, BYTES_NONE),              \
                     read_only_next)
bool read_only_next(struct table_cursor *cursor, struct read_only *out);

/* The refusal that clients get. */
enum error read_only_refuse(struct bytes repository, const struct read_only *read_only,
                            struct reason *why);

/* Make the matching repositories read-only, or replace the text. ERROR_INVALID: the pattern or the
 * text is too long. ERROR_DENIED: there are READ_ONLY_MAX already. */
void command_read_only_put(struct buffer *out, const struct command_id *id, struct bytes actor,
                           struct bytes glob, struct bytes text);
/* End read-only mode for exactly this pattern. ERROR_NOT_FOUND. */
void command_read_only_delete(struct buffer *out, const struct command_id *id, struct bytes actor,
                              struct bytes glob);

/* --- for the catalog's own files -------------------------------------------------------------- */

/* At the end of a successful command: fails the outcome with ERROR_DENIED if it is a client's
 * command and changed the content of a read-only repository. */
void read_only_check(const struct command_context *context, enum command_kind kind,
                     struct outcome *outcome);
/* Read a record of TABLE_READ_ONLY. */
void read_only_unpack(struct bytes glob, struct bytes value, struct read_only *out);

#endif
