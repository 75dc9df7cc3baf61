#ifndef PROMOTION_PIPELINES_SIGNER_FAULTS_H
#define PROMOTION_PIPELINES_SIGNER_FAULTS_H

#include "base/error.h"

#include <jansson.h>
#include <stdint.h>

/* The faults of a pipeline's identities (promotion/evidence/identity_fault.h) and of the signers of
 * its gates (promotion/gates/gate_signers.h). From LEVEL_12 on, no document may bring one into
 * force. A pipeline keeps those that it has, and a revocation is never refused. All functions are
 * pure, and take the documents of valid pipelines. */

/* ERROR_INVALID with a sentence: the pipeline has a fault that in_force lacks. in_force is the
 * stored document of that name, or NULL. */
enum error signer_faults_check(const json_t *pipeline, const json_t *in_force, struct reason *why);
/* The same for a file without a cluster. It may revoke the signers of a stored gate, so a gate that
 * lacks only those is accepted. */
enum error signer_faults_check_file(const json_t *pipeline, struct reason *why);
/* Appends a sentence to warnings for each such gate. now_ms: the time of day. */
void signer_faults_warn(const json_t *pipeline, uint64_t now_ms, json_t *warnings);
/* For `caisson doctor`: appends {"pipeline", "what", "effect", "because", "remedy"} to the list for
 * each fault. name: the pipeline's. now_ms: the time of day. */
void signer_faults_list(const char *name, const json_t *pipeline, uint64_t now_ms, json_t *list);

#endif
