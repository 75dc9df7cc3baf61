#ifndef CLI_CLUSTER_FIRST_TOKEN_H
#define CLI_CLUSTER_FIRST_TOKEN_H

#include "base/error.h"
#include "node/cluster/join_token.h"

/* The join token that `caisson cluster init` has printed for the installed node. The cluster has
 * only its hash, so it is kept for a repeated command, which must not change anything. The file is
 * beside the node's key, which gives more access than the token. */

struct config;
struct installed;
struct node_identity;

/* Returns false, and an empty token, if there is none for the member's cluster. sha256 gets the
 * hash by which the cluster knows it. */
bool first_token_read(const struct installed *node, const struct node_identity *member,
                      char token[JOIN_TOKEN_MAX], uint8_t sha256[32]);
enum error first_token_write(const struct installed *node, const char *token, struct reason *why);
/* Gets a new token from the node, which runs with this configuration, and writes it. With a ttl_ms
 * of 0, it does not expire. Prints any error, and returns the exit code. */
[[nodiscard]] int first_token_renew(const struct installed *node, const struct config *config,
                                    uint64_t ttl_ms, char token[JOIN_TOKEN_MAX]);

#endif
