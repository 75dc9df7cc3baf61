#ifndef CLI_DOCTOR_SERVICES_H
#define CLI_DOCTOR_SERVICES_H

#include <jansson.h>

struct findings;

/* For GET /api/v1/cluster/services. It reports the nodes that cannot use a service that works for
 * others. A service that works for no node is left to the check of its kind. */
void services_find(const json_t *answer, struct findings *out);

#endif
