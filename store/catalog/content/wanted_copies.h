#ifndef STORE_CATALOG_CONTENT_WANTED_COPIES_H
#define STORE_CATALOG_CONTENT_WANTED_COPIES_H

#include "base/bytes.h"
#include "store/catalog/table.h"

/* The wanted copies of each blob or manifest, from the settings of the repositories that use it. */

struct command_id;
struct digest;

/* A repository now uses the content, as a blob or as a manifest; or no longer does. */
void copies_user_add(struct catalog_txn *txn, struct bytes repository, const struct digest *digest);
void copies_user_remove(struct catalog_txn *txn, struct bytes repository,
                        const struct digest *digest);

/* What all content of a renamed repository has in common. The names are borrowed. */
struct user_renaming {
    /* Private. */
    struct catalog_txn *txn;
    struct bytes from, to;
    bool is_plain;   /* Both names want the same number of copies, and only on the disks. */
    unsigned copies; /* That number, as the record of a blob has it. */
};

struct user_renaming copies_renaming_of(struct catalog_txn *txn, struct bytes from,
                                        struct bytes to);
/* Has the result of copies_user_add() for the new name and copies_user_remove() for the old one,
 * which must have no links and manifests left. */
void copies_user_rename(const struct user_renaming *renaming, const struct digest *digest);

/* A pattern's setting has changed: begin to recount the wanted copies of all blobs. */
void copies_recount(struct catalog_txn *txn);

/* In apply: until copies_end_reservations(), keep at least that many copies of the content on
 * disks, whatever its repositories want; 1 to COPIES_MAX. The content is then not cold, so the
 * repair fetches it and no cache drops it. holder: a short name without NUL. Needs LEVEL_8.
 */
void copies_reserve(struct catalog_txn *txn, struct bytes holder, const struct digest *digest,
                    unsigned copies);
/* In apply: end all reservations of the holder, if it has any. */
void copies_end_reservations(struct catalog_txn *txn, struct bytes holder);
/* Has the holder reserved this content, or any? */
bool catalog_is_reserved(struct catalog_txn *txn, struct bytes holder, const struct digest *digest);
bool catalog_has_reservations(struct catalog_txn *txn, struct bytes holder);
/* Has any holder reserved this content? */
bool catalog_is_reserved_by_any(struct catalog_txn *txn, const struct digest *digest);

/* Is a recount unfinished? Until it is done, the leader proposes blob.copies; each one checks at
 * most COPIES_RECOUNT_MAX blobs. */
bool catalog_copies_are_due(struct catalog_txn *txn);
void command_blob_copies(struct buffer *out, const struct command_id *id, struct bytes actor);

/* The repositories that use the content, as a blob or as a manifest, in bytewise order. */
#define CONTENT_USER_FOR_EACH(repository, txn, digest)                                             \
    CONTENT_USER_FOR_EACH_FROM (repository, txn, digest, BYTES_NONE)
/* The same, from this name on. */
#define CONTENT_USER_FOR_EACH_FROM(repository, txn, digest, from)                                  \
    RECORD_FOR_EACH (repository, content_user_cursor(txn, digest, from), table_cursor_next_rest)
struct table_cursor content_user_cursor(struct catalog_txn *txn, const struct digest *digest,
                                        struct bytes from);
/* The first of them that begins with the prefix; empty: none. Borrowed from the transaction. */
struct bytes catalog_first_user(struct catalog_txn *txn, const struct digest *digest,
                                struct bytes prefix);

#endif
