#ifndef NODE_HTTP_HANDLER_RESTART_WAIT_H
#define NODE_HTTP_HANDLER_RESTART_WAIT_H

#include <stdint.h>

/* A member that restarts, for example in an upgrade, announces this before it stops, and returns
 * with its unfinished uploads (node/content/uploads_left.h). Requests for these wait for it,
 * unless it says that it still accepts them. */

struct exchange;
struct member_status;

/* How long to wait for a member that is away, from its last report. */
constexpr int RESTART_WAIT_MS = 30000;
/* In the answer to a ping: the member is leaving, but its port will stay open for a request that
 * is sent now. */
#define FINISHING_UPLOADS_HEADER "X-Caisson-Finishing-Uploads"

/* Is it reached or at least heard, and not about to stop? */
bool member_is_running(const struct member_status *member);

typedef void (*restart_wait_cb)(struct exchange *exchange, uint64_t member);
/* Call go_on once the member is back and reached, or was away for too long; if it has not been
 * away lately, before this returns. Meanwhile, the request's body is not read. */
void restart_wait(struct exchange *exchange, uint64_t member, restart_wait_cb go_on);

#endif
