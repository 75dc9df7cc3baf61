#ifndef CLI_KUBERNETES_API_H
#define CLI_KUBERNETES_API_H

#include "base/error.h"

#include <jansson.h>
#include <stdint.h>

/* The API server of the Kubernetes in which this program runs, as its pod's service account.
 * Blocking. */

constexpr int KUBERNETES_NAME_MAX = 253;

struct kubernetes;

/* Can a secret or a Node have this name? Such a name needs no escaping in a path. */
bool kubernetes_is_name(const char *name);

/* Reads the environment and the account's files; sends nothing. ERROR_NOT_FOUND: this is no pod, or
 * it has no token. */
enum error kubernetes_open(struct kubernetes **out, struct reason *why);
/* api may be NULL. */
void kubernetes_close(struct kubernetes *api);
/* The pod's own. */
const char *kubernetes_namespace(const struct kubernetes *api);

/* path: such as "/api/v1/pods?limit=500", already escaped. The caller releases *out.
 * A failure that may pass is retried for retry_ms (cli/retry.h).
 * ERROR_NOT_FOUND: the server says that there is no such object; ERROR_DENIED: the account lacks a
 * right; ERROR_UNAVAILABLE: no answer, or one that may be different later;
 * ERROR_TOO_LARGE: over 64 MiB, so ask for lists in pages. */
enum error kubernetes_get(struct kubernetes *api, const char *path, uint64_t retry_ms, json_t **out,
                          struct reason *why);
/* Create or change the object at path by server-side apply: the only way to create an object with a
 * role that is limited to its name. ERROR_CONFLICT: it exists, and has another
 * metadata.resourceVersion than object. Other errors as above. */
enum error kubernetes_apply(struct kubernetes *api, const char *path, const json_t *object,
                            struct reason *why);

#endif
