#ifndef NODE_ACCESS_ISSUERS_DISCOVERY_H
#define NODE_ACCESS_ISSUERS_DISCOVERY_H

#include "base/error.h"
#include "node/access/issuers/issuer.h"

#include <jansson.h>

/* The document with the addresses of an issuer's keys and endpoints (OpenID Connect Discovery
 * 1.0). */

struct outbound_request;

constexpr size_t DISCOVERY_MAX = 64 * 1024;
constexpr unsigned DISCOVERY_URL_MAX = ISSUER_URL_MAX + 64u;

/* Its address. issuer: the URL in the settings. */
void discovery_url(const char *issuer, char url[DISCOVERY_URL_MAX]);
/* ERROR_UNAVAILABLE, with the issuer's own explanation, unless the status of the response is 200.
 * Use it only for requests without secrets. The reason starts with "it". */
enum error discovery_check_status(const struct outbound_request *request, struct reason *why);
/* Read the response from that address; the caller frees the document (json_decref). ERROR_DENIED:
 * it is another issuer's. Other errors: it is not such a document. The reason starts with "it". */
enum error discovery_read(const struct outbound_request *request, const char *issuer, json_t **out,
                          struct reason *why);
/* Does the list under key, such as "scopes_supported", have this value? */
bool discovery_lists(const json_t *document, const char *key, const char *value);

#endif
