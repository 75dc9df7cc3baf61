#ifndef NODE_CORE_LOCAL_URL_H
#define NODE_CORE_LOCAL_URL_H

#include "node/core/config.h"

constexpr int LOCAL_URL_MAX = 96;

/* The URL for programs on the same machine to reach a node with this configuration:
 * "http://127.0.0.1:5000", even if it listens on all addresses, because [::1] may not exist. */
void local_url(const struct config *config, char url[LOCAL_URL_MAX]);

#endif
