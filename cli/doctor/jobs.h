#ifndef CLI_DOCTOR_JOBS_H
#define CLI_DOCTOR_JOBS_H

#include <jansson.h>

struct cli_client;
struct findings;

/* Reports the background jobs that are failing or stuck on any node. cluster is the borrowed answer
 * to GET /api/v1/cluster. Only administrators learn which job it is, and why it fails. */
void background_jobs_ask(const struct cli_client *client, const json_t *cluster,
                         struct findings *out);

#endif
