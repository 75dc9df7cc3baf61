#ifndef CLI_DOCTOR_CLUSTER_H
#define CLI_DOCTOR_CLUSTER_H

#include "cli/doctor/findings.h"

#include <jansson.h>
#include <stdint.h>

/* Derives findings from a cluster's answers. Pure. */

/* For the answer to GET /api/v1/cluster. */
void cluster_find(const json_t *cluster, struct findings *out);
/* Returns true if the node that answered has not applied the log up to its own join. The rest of
 * its answer then says nothing about the cluster, and cluster_find() reports only this. */
bool cluster_is_joining(const json_t *cluster);
/* Writes what to do if too few voters can be reached, which is the same at both sites. Returns
 * false if enough can be reached, or if the node is joining and cannot tell. */
bool cluster_advise_without_quorum(const json_t *cluster, char out[FINDING_TEXT_MAX]);
/* Compares the cluster's time with now_ms, the time of day on this machine. The nodes cannot notice
 * that all their clocks are wrong. */
void cluster_time_find(const json_t *cluster, uint64_t now_ms, struct findings *out);
/* Does that answer list a problem of this kind, such as "unknown"? */
bool cluster_has_problem(const json_t *cluster, const char *kind);
/* The number of its members that are not in the standby site. */
size_t cluster_count_active(const json_t *cluster);
/* Are its only problems those that the nodes' next reports may end, as after a start? */
bool cluster_is_settling(const json_t *cluster);
/* For GET /api/v1/read-only, /api/v1/quotas?used=95, /api/v1/directories,
 * /api/v1/mirrors and /api/v1/robots. */
void frozen_find(const json_t *answer, struct findings *out);
void quotas_find(const json_t *answer, struct findings *out);
/* Directories may have a "problem" that was found just now. */
void directories_find(const json_t *answer, struct findings *out);
void mirrors_find(const json_t *answer, struct findings *out);
void robots_find(const json_t *answer, struct findings *out);
/* For GET /api/v1/access/failures. A failure does not say whether its source is a directory or an
 * issuer, so pass the list from GET /api/v1/directories, or NULL if that request failed. */
void failures_find(const json_t *answer, const json_t *directories, struct findings *out);
/* For GET /api/v1/overlaps. */
void overlaps_find(const json_t *answer, struct findings *out);
/* For GET /api/v1/access/shortfalls. */
void shortfalls_report(const json_t *answer, struct findings *out);

#endif
