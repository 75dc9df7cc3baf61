#ifndef CLI_NODE_SEARCH_H
#define CLI_NODE_SEARCH_H

#include "cli/member_check.h"

#include <jansson.h>

/* Finds a usable node among the addresses of a list of URLs. This blocks for seconds.
 *
 * The addresses are asked in turn until one seems dead. The search then connects to the rest at
 * once, and asks each as it accepts, so that a slow address is used if no better one answers. The
 * process avoids those that failed (base/dead_address.h). If none is usable, it uses those that
 * responded. URLs stay as they are, so every address is verified by the same name. */

struct node_search_result {
    const char *url;         /* Borrowed from the list. NULL: no node is usable. */
    enum member_state first; /* The state of the first address. */
    bool has_waited_in_vain; /* No node is usable, and some addresses stayed silent. */
};

/* Asks the node at url, and returns MEMBER_PROVEN if it is usable. */
typedef enum member_state node_search_ask(const char *url, const void *data);
/* A single URL with a single address leaves no choice, so it is returned without asking. */
struct node_search_result node_search(const json_t *urls, node_search_ask *ask, const void *data);

#endif
