#ifndef NODE_HTTP_ORIGIN_H
#define NODE_HTTP_ORIGIN_H

/* Protection against cross-site requests: browsers let pages of any web site send requests to this
 * registry, with the user's stored password or cookie. */

struct exchange;

/* May this request continue, judging by its origin? False: a page of another web site tried to
 * change something, and 403 CROSS_SITE was answered. Reading (GET, HEAD, OPTIONS) is always
 * allowed: such a page cannot see the answer, unless the configuration lists its site
 * (node/http/cors.h). Programs send no origin. */
bool origin_check(struct exchange *exchange);

#endif
