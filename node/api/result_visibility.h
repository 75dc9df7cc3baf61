#ifndef NODE_API_RESULT_VISIBILITY_H
#define NODE_API_RESULT_VISIBILITY_H

#include "base/bytes.h"

#include <jansson.h>

/* Which checks and signed results a caller may see. */

struct catalog_txn;
struct digest;
struct exchange;
struct result_scope;

/* May the caller see, or give, a result about the digest in this scope? That takes the right to
 * pull from or push to the repository where it is given, or to one that has the digest and in which
 * the result counts. Callers must also check that the digest itself is readable. */
bool result_is_visible(const struct exchange *exchange, struct catalog_txn *txn,
                       const struct result_scope *scope, const struct digest *digest);
/* Add "pipelines" to the object: the names of the pipelines in which the result was given, or null
 * if it is about the digest alone. */
void result_show_scope(const struct result_scope *scope, json_t *object);
/* The checks about the digest that the caller may see, as a new list. Unless repository is empty,
 * only those that count in it. */
json_t *result_checks_json(const struct exchange *exchange, struct catalog_txn *txn,
                           const struct digest *digest, struct bytes repository);

#endif
