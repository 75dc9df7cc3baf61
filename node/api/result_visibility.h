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
/* Add the same for the images of an index to an object, as "platform_statuses", each with its
 * "image" and "platform". The caller must be allowed to pull the index. The list has at most
 * PLATFORM_CHECKS_MAX entries, and "is_platform_statuses_cut" says whether there may be more. */
void result_show_platform_checks(const struct exchange *exchange, struct catalog_txn *txn,
                                 const struct digest *index, struct bytes repository,
                                 json_t *object);
constexpr size_t PLATFORM_CHECKS_MAX = 1000;

#endif
