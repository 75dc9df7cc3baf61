#ifndef STORE_CATALOG_CONTENT_AWAITED_H
#define STORE_CATALOG_CONTENT_AWAITED_H

#include "base/bytes.h"

#include <stdint.h>

/* Content that awaits a manifest: a user has uploaded, mounted or found it, and has not pushed a
 * manifest that refers to it since. While an image keeps such content, it has no grace period, so
 * only this list shows gc.release that a push relies on it (docs/decisions/0019-collection.md).
 *
 * The protocol has no identity for a push. Overlapping pushes of one user to one repository
 * therefore share the entry for a common layer, and the first manifest ends it.
 *
 * The list is in this member's memory, and is no part of the replicated state: apply writes to it,
 * but never reads it. Any thread may call the functions. */

struct awaited;
struct catalog_txn;
struct content_name;

constexpr unsigned AWAITED_MAX = 10000; /* Entries. One more replaces the oldest. */
/* The most bytes that awaited_list() appends. */
constexpr size_t AWAITED_LIST_MAX = (size_t)AWAITED_MAX * 300;

/* The catalog owns the list, and frees it with awaited_close(). */
struct awaited *awaited_open(void);
void awaited_close(struct awaited *awaited);

/* The user relies on the content as of this stamp. The name is copied. */
void awaited_note(struct catalog_txn *txn, struct bytes user, const struct content_name *name,
                  uint64_t stamp_ms);
/* The user has pushed a manifest that is this content, or refers to it. */
void awaited_end(struct catalog_txn *txn, struct bytes user, const struct content_name *name);
/* Append the names that were noted after since_ms to out, one after the other, for
 * content_name_unpack(). Returns false if some of them have been replaced. */
bool awaited_list(struct catalog_txn *txn, uint64_t since_ms, struct buffer *out);

#endif
