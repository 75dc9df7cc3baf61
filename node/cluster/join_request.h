#ifndef NODE_CLUSTER_JOIN_REQUEST_H
#define NODE_CLUSTER_JOIN_REQUEST_H

#include "base/error.h"

/* The request with which a node joins: a new key and its certificate signing request, by which the
 * cluster recognizes a repeated request (docs/decisions/0004). Both are in joining.json (0600) from
 * before the first attempt until the node is complete, so that an interrupted node repeats the same
 * request, and gets the same answer without using the token again.
 *
 * Once a member has run, its request must never be repeated: the node would return with its old id
 * and an empty log, and vote. Therefore a request is only valid for the join that it was made for:
 * the same token, name, addresses and labels, and the same member in the directory, damaged or not.
 * Members also refuse a request for an id that has run.
 *
 * Blocking; the caller holds the directory's lock. */

struct buffer;
struct cluster_files;

/* Read the pending request (*is_old), or make a new one, which is on disk afterwards. Sets
 * files->key and csr (PEM, initialized by the caller). */
enum error join_request_take(struct cluster_files *files, const char *token, struct buffer *csr,
                             bool *is_old, struct reason *why);
/* Delete the request: the node is complete, or was refused. */
enum error join_request_forget(const struct cluster_files *files, struct reason *why);

#endif
