#ifndef NODE_HTTP_HIDDEN_NAMES_H
#define NODE_HTTP_HIDDEN_NAMES_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>

/* A refusal repeats only the names that the caller used, and not the repositories behind them
 * (node/http/remote_name.h), which the caller may not be allowed to know. Every error passes
 * through here on its way out (node/http/response.c), whoever wrote its text. */

struct exchange;

/* Replace each repository in the text by the name that the request has for it. size: of the
 * buffer. */
void names_hide(const struct exchange *exchange, char *text, size_t size);
/* The same for the members of an object (NULL: none) that are texts. */
void names_hide_in(const struct exchange *exchange, json_t *object);
/* For answers that are no refusals: has the caller used the repository's own name, or the right to
 * learn it? */
bool exchange_may_know(const struct exchange *exchange, struct bytes repository);
/* The name that the request has for a repository; that is usually its own. */
struct bytes exchange_name_used(const struct exchange *exchange, struct bytes repository);
/* The error for a caller who was refused a pull. For a name in a virtual repository, ERROR_DENIED
 * becomes ERROR_REPOSITORY_UNKNOWN, so that it does not show that some member has the name. */
enum error names_hide_owner(const struct exchange *exchange, struct bytes repository,
                            enum error error, struct reason *why);

#endif
