#ifndef NODE_HTTP_HANDLER_CLUSTER_KEY_H
#define NODE_HTTP_HANDLER_CLUSTER_KEY_H

#include "base/bytes.h"

/* Keys of the cluster: the first request that needs one creates it, and the log stores it. */

struct command_id;
struct exchange;

/* Writes a command that carries a new key, such as command_signing_key_put(). */
typedef void (*key_encoder)(struct buffer *out, const struct command_id *id, struct bytes actor,
                            struct bytes private_key, struct bytes public_key);

/* Make a new key, and write the command that adds it to the cluster. */
void key_command(struct buffer *out, struct bytes actor, key_encoder encode);
/* Continue the request with cb once the cluster has a recent key for tokens
 * (store/catalog/access/token_keys.h): at once, or after proposing one as above. */
void cluster_token_key_ensure(struct exchange *exchange, void (*cb)(struct exchange *exchange));

#endif
