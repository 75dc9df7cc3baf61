#ifndef CLI_DOCTOR_CHECKLIST_H
#define CLI_DOCTOR_CHECKLIST_H

#include <jansson.h>

/* The steps of docs/install/checklist.md that are still open. A cluster may do without any of them,
 * so they are notes, which do not change the exit code. */

struct cli_client;
struct findings;

/* Adds a note for each open step that the caller may see. cluster is the answer of /api/v1/cluster,
 * and is borrowed. A single node that other machines cannot reach gets no notes. */
void checklist_ask(const struct cli_client *client, const json_t *cluster, struct findings *out);

#endif
