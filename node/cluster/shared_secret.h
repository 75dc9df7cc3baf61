#ifndef NODE_CLUSTER_SHARED_SECRET_H
#define NODE_CLUSTER_SHARED_SECRET_H

#include "base/bytes.h"
#include "base/error.h"
#include "node/cluster/join_token.h"

/* The secret that all nodes share (join.secret_file). It never leaves a node: only values that are
 * derived from it do (docs/decisions/0068-kubernetes.md). */

constexpr int SHARED_SECRET_MIN = 32;
constexpr int SHARED_SECRET_MAX = 256;
constexpr size_t SHARED_SECRET_FILE_MAX = 64 * 1024;

struct file_copy;

/* Is the text fit to be one? ERROR_INVALID; why does not quote it. Spaces around it never count. */
enum error shared_secret_check(struct bytes secret, struct reason *why);
/* Read and check it; the caller wipes out. Blocking. ERROR_NOT_FOUND, ERROR_INVALID. */
enum error shared_secret_read(const char *path, char out[SHARED_SECRET_MAX + 1],
                              struct reason *why);
/* The same, for a copy that an event loop has got as a FILE_SECRET. */
enum error shared_secret_parse(const struct file_copy *file, const char *path,
                               char out[SHARED_SECRET_MAX + 1], struct reason *why);

/* What takes the place of a token's secret in this cluster. */
void shared_secret_invitation(const char *secret, const char *cluster, char out[JOIN_SECRET_MAX]);
/* By this, the member of that name vouches for the cluster and the CA in token, to the node that
 * sent the nonce. */
void shared_secret_proof(const char *secret, const char *nonce, const char *name,
                         const struct join_token *token, uint8_t out[32]);

#endif
