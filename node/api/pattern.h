#ifndef NODE_API_PATTERN_H
#define NODE_API_PATTERN_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>

/* Settings that are named by a pattern of repositories, such as quotas. */

struct api_call;

/* OK if the text is empty or a valid pattern for repository_glob_match() (store/catalog/name.h),
 * else ERROR_INVALID. */
enum error repositories_check(struct bytes text, struct reason *why);
/* Read the member "repositories" of the call's body: a pattern as above. *out is empty if the
 * member is missing; an empty member is refused. Borrowed from the body. */
enum error repositories_read(struct api_call *call, const char *place, struct bytes *out);
/* The pattern that a removal names: ?repositories=, or the name in a file. Not checked. */
struct bytes repositories_named(const struct api_call *call);
/* The same, if it is valid and not empty; otherwise ERROR_INVALID. */
enum error repositories_required(struct api_call *call, struct bytes *out);

/* A new entry for a file: {"repositories": glob}, or {} for the whole cluster's setting. */
json_t *repositories_entry(struct bytes glob);
/* The entry of the call's pattern in another list of the same files; NULL: none. */
const json_t *repositories_together(const struct api_call *call, const char *kind);

#endif
