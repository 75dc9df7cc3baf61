#ifndef NODE_HTTP_KEY_LIMITS_H
#define NODE_HTTP_KEY_LIMITS_H

#include "base/bytes.h"
#include "base/error.h"

/* Requests with a limited key. Every check of a permission applies the key's limits
 * (node/access/decision.h). But routes that need only a login may also act in the name of the
 * account, without such a check. This module decides which of them a limited key may use. */

struct catalog_txn;
struct exchange;
struct identity;

/* Returns ERROR_DENIED if the request's route is beyond the limits of the identity's key. */
enum error key_limits_check_route(const struct exchange *exchange, const struct identity *identity,
                                  struct reason *why);
/* access_key_allows() for the caller. With ACTION_ADMIN and an empty repository, it asks whether
 * the login has the whole authority of its account. txn may be NULL for the current catalog. */
bool exchange_key_allows(const struct exchange *exchange, struct catalog_txn *txn, unsigned action,
                         struct bytes repository);
/* access_limit_note() for the caller. */
const char *exchange_limit_note(const struct exchange *exchange, unsigned action,
                                struct bytes repository);

#endif
