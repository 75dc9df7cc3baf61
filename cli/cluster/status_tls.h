#ifndef CLI_CLUSTER_STATUS_TLS_H
#define CLI_CLUSTER_STATUS_TLS_H

#include <jansson.h>

struct cli_client;
struct findings;

/* Adds a warning about each member that lacks the certificate which clients expect. That may be
 * deliberate, so it must not decide an exit code. It connects to the members only if they report
 * different certificates. cluster is the answer of /api/v1/cluster, and is borrowed. */
void status_tls_find(const struct cli_client *client, const json_t *cluster, struct findings *out);

#endif
