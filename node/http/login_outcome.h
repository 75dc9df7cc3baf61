#ifndef NODE_HTTP_LOGIN_OUTCOME_H
#define NODE_HTTP_LOGIN_OUTCOME_H

#include "base/error.h"

#include <stdint.h>

struct exchange;

/* Count the check of a password, key or token, by its status (node/access/logins.h). */
void login_count(struct exchange *exchange, enum error status);
/* Answer 429: the password was not checked. is_delayed: because of earlier wrong ones. */
void login_put_off(struct exchange *exchange, uint64_t retry_ms, bool is_delayed);

#endif
