#ifndef RAFT_STATUS_H
#define RAFT_STATUS_H

struct consensus;
struct gossip_links;

/* Publish the copy that consensus_status() returns. */
void status_publish(struct consensus *consensus);
/* The same for a caller that has just looked at this member's own links. */
void status_publish_with(struct consensus *consensus, const struct gossip_links *own);
/* Keeps readers from taking a busy loop for a blocked one (raft/busy.h). */
void status_renew(struct consensus *consensus);

#endif
