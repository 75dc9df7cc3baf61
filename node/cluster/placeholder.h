#ifndef NODE_CLUSTER_PLACEHOLDER_H
#define NODE_CLUSTER_PLACEHOLDER_H

#include "base/error.h"

#include <jansson.h>

/* What answers at a node's ports while its data directory is empty, so that "empty" does not look
 * like "unreachable". At data_listen it tells its peers so (node/cluster/discovery.h). At listen,
 * /healthz succeeds, and all else gets 503 with what the node waits for. It has its own thread.
 * While data_dir is not empty, as with a damaged node, peers take it for silent. */

struct config;
struct tls_context;
struct placeholder;

/* config is borrowed until the close. text is as for placeholder_tell(). Fails if a port is taken.
 */
enum error placeholder_open(const struct config *config, const char *text, struct placeholder **out,
                            struct reason *why);
/* The same for a fenced member (node/cluster/fence_notice.h). At
 * data_listen it uses its own certificate, so that senders of the notice can believe that it is
 * fenced. It takes over the reference to tls. */
enum error placeholder_open_fenced(const struct config *config, const char *cluster,
                                   struct tls_context *tls, const char *text,
                                   struct placeholder **out, struct reason *why);
/* Set the sentence about what the node waits for; it is copied. */
void placeholder_tell(struct placeholder *placeholder, const char *text);
/* Sets what a fenced member answers to the notice from now on. Any thread may call it. */
void placeholder_set_fence_answer(struct placeholder *placeholder, json_t *answer_taken);
/* The ports are free afterwards. placeholder may be NULL. */
void placeholder_close(struct placeholder *placeholder);

#endif
