#ifndef NODE_API_VERDICTS_H
#define NODE_API_VERDICTS_H

#include "base/bytes.h"

#include <jansson.h>

/* Which checks and signed results a caller may see. */

struct catalog_txn;
struct digest;
struct exchange;
struct verdict_scope;

/* May the caller see, or give, a verdict about the digest in this scope? That takes the right to
 * pull from or push to the repository where it is given, or to one that has the digest and in which
 * the verdict counts. Callers must also check that the digest itself is readable. */
bool verdict_is_visible(const struct exchange *exchange, struct catalog_txn *txn,
                        const struct verdict_scope *scope, const struct digest *digest);
/* Add "pipelines" to the object: the names of the pipelines in which the verdict was given, or null
 * if it is about the digest alone. */
void verdict_show_scope(const struct verdict_scope *scope, json_t *object);
/* The checks about the digest that the caller may see, as a new list. Unless repository is empty,
 * only those that count in it. */
json_t *verdict_checks_json(const struct exchange *exchange, struct catalog_txn *txn,
                            const struct digest *digest, struct bytes repository);

#endif
