#ifndef NODE_CLUSTER_VACANCY_H
#define NODE_CLUSTER_VACANCY_H

#include "base/error.h"

#include <jansson.h>

/* What answers at a node's ports while its data directory is empty, so that "empty" does not look
 * like "unreachable". At data_listen it tells its peers so (node/cluster/discovery.h). At listen,
 * /healthz succeeds, and all else gets 503 with what the node waits for. It has its own thread.
 * While data_dir is not empty, as with a damaged node, peers take it for silent. */

struct config;
struct tls_context;
struct vacancy;

/* config is borrowed until the close. text is as for vacancy_tell(). Fails if a port is taken. */
enum error vacancy_open(const struct config *config, const char *text, struct vacancy **out,
                        struct reason *why) MUST_USE;
/* The same for a fenced member (node/cluster/fence_notice.h). At
 * data_listen it uses its own certificate, so that senders of the notice can believe that it is
 * fenced. It takes over the reference to tls. */
enum error vacancy_open_fenced(const struct config *config, const char *cluster,
                               struct tls_context *tls, const char *text, struct vacancy **out,
                               struct reason *why) MUST_USE;
/* Set the sentence about what the node waits for; it is copied. */
void vacancy_tell(struct vacancy *vacancy, const char *text);
/* Sets what a fenced member answers to the notice from now on. Any thread may call it. */
void vacancy_set_fence_answer(struct vacancy *vacancy, json_t *answer_taken);
/* The ports are free afterwards. vacancy may be NULL. */
void vacancy_close(struct vacancy *vacancy);

#endif
