#ifndef NODE_REGISTRY_CACHED_H
#define NODE_REGISTRY_CACHED_H

#include <jansson.h>

/* Reads in repositories of remotes, through the cache (node/remotes/). True: the request is
 * answered, now or later. False: the route's repository does not belong to a remote, and nothing
 * was done. */

struct digest;
struct exchange;
struct reference_name;

bool cached_manifest_get(struct exchange *exchange, const struct reference_name *reference);
bool cached_blob_get(struct exchange *exchange, const struct digest *digest);
/* The caller splits lists into pages: answer gets an array of names in bytewise order, or of
 * descriptors. The array is only valid during the call. */
typedef void (*cached_list_answer)(struct exchange *exchange, const json_t *list);
bool cached_tags_get(struct exchange *exchange, cached_list_answer answer);
bool cached_referrers_get(struct exchange *exchange, const struct digest *subject,
                          cached_list_answer answer);

#endif
