#ifndef CLI_DOCTOR_OPENNESS_H
#define CLI_DOCTOR_OPENNESS_H

#include <jansson.h>

struct cli_client;
struct findings;

/* Sends requests without a login to the client's server, and reports an error if the server takes
 * one for an administrator's. This finds a proxy that makes its clients look local, which no node
 * can see in its configuration. A server on loopback is not asked. */
void openness_ask(const struct cli_client *client, const json_t *cluster, struct findings *out);

#endif
