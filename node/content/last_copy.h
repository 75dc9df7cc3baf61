#ifndef NODE_CONTENT_LAST_COPY_H
#define NODE_CONTENT_LAST_COPY_H

struct digest;
struct worker;

/* Returns true unless the content is known to be available without this node: from the catalog,
 * the bucket or a remote, or from a member that has looked and found all of its files. The
 * catalog's list of holders alone does not tell, because several nodes may have started without
 * their disks. Call it on the worker's thread. */
bool may_be_last_copy(struct worker *worker, const struct digest *digest);

#endif
