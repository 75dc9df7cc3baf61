#ifndef NODE_HTTP_VIRTUAL_NAME_H
#define NODE_HTTP_VIRTUAL_NAME_H

#include "store/catalog/repositories/resolution.h"

/* Names in virtual repositories (store/catalog/virtuals/virtuals.h): /v2/all/acme/web/... is served
 * from the owning member's repository, such as apps/acme/web. The route gets that name before
 * rights are checked, so that rights, quotas and the audit trail are the member's. */

struct exchange;

enum virtual_state exchange_virtual(const struct exchange *exchange);
/* Is the request part of a push to any repository? */
bool exchange_is_push(const struct exchange *exchange);
/* Does a virtual repository refuse this request? True: 403 was answered. */
bool exchange_writes_to_virtual(struct exchange *exchange);

#endif
