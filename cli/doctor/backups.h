#ifndef CLI_DOCTOR_BACKUPS_H
#define CLI_DOCTOR_BACKUPS_H

#include <jansson.h>
#include <stdint.h>

/* The check of `caisson doctor` for backups that have stopped. It applies the rules of the alerts
 * CaissonBackupOld and CaissonPartialBackupOld, so a cluster without any backup has no finding. */

struct findings;

/* cluster: the answer to GET /api/v1/cluster. now_ms: the time of day. */
void backups_find(const json_t *cluster, uint64_t now_ms, struct findings *out);

#endif
