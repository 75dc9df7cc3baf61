#ifndef NODE_CORE_CONTROL_SITE_LINK_H
#define NODE_CORE_CONTROL_SITE_LINK_H

#include <stdint.h>

/* How old the state of a member in the standby site can be (docs/decisions/0075-sites.md). Such a
 * member asks the quorum for a read index several times a second. A success proves that its catalog
 * has everything that was acknowledged before it asked, and the time since then is the age of its
 * state. The other members learn that age, from which they compute the site's lag.
 *
 * The member keeps a recent proof in SITE_LINK_FILE, so that the age survives a restart. It does
 * nothing while it belongs to the active site. */

#define SITE_LINK_FILE "standby.json"
/* A member whose state is older than this has lost the active site. An election there, or a round
 * trip around the world, takes less. */
constexpr unsigned SITE_LINK_CUT_OFF_MS = 2000;

struct site_link;
struct worker;

/* Runs on the first worker. directory is the node's data directory, and is borrowed. */
struct site_link *site_link_open(struct worker *first, const char *directory);
void site_link_close(struct site_link *link, void (*closed_cb)(void *data), void *data);
/* Call it after the close, when no worker runs any more. link may be NULL. */
void site_link_release(struct site_link *link);

/* Returns true if the member's site has a stale_for, and the member's state is not older than that.
 * *age_ms is then the age of the state. Any thread may call it, and link may be NULL. */
bool site_link_allows_stale(const struct site_link *link, uint64_t *age_ms);
/* Returns true if the member should answer pulls from its own state without trying the quorum,
 * because that is allowed and it has lost the active site. */
bool site_link_serves_stale(const struct site_link *link);

#endif
