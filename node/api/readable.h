#ifndef NODE_API_READABLE_H
#define NODE_API_READABLE_H

#include "base/bytes.h"

/* Which entries of public lists the caller may see. */

struct catalog_txn;
struct digest;
struct exchange;

/* May the caller pull the content from a repository, or push to one that has it? Otherwise it does
 * not exist for that caller, who can neither read reports about it nor use up the space that others
 * need for theirs. */
bool digest_is_readable(const struct exchange *exchange, struct catalog_txn *txn,
                        const struct digest *digest);
/* May the caller push, or do part of a push, in a repository whose name matches the glob? As exact
 * as pattern_is_readable(). */
bool pattern_is_writable(const struct exchange *exchange, struct catalog_txn *txn,
                         struct bytes glob);
/* May the caller do anything in a repository whose name matches the glob? True for an empty glob.
 * Unless the glob is a plain name, this compares only the text before the first '*' of both
 * patterns, so it may return true where the rest excludes it. */
bool pattern_is_readable(const struct exchange *exchange, struct catalog_txn *txn,
                         struct bytes glob);

#endif
