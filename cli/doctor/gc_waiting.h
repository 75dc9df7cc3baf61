#ifndef CLI_DOCTOR_GC_WAITING_H
#define CLI_DOCTOR_GC_WAITING_H

#include <jansson.h>

/* Unused content that garbage collection does not remove yet. preview is a borrowed answer of
 * GET /api/v1/gc/preview. */

struct cli_client;
struct findings;

/* Print for each reason how many bytes wait and until when, and how to free them sooner. */
void gc_waiting_print(const json_t *preview);
/* The same for a preview with untagged=unused, after those images were deleted. */
void gc_waiting_print_spared(const json_t *preview);
/* The bytes whose wait `gc run --now` ends. */
json_int_t gc_waiting_releasable(const json_t *preview);

/* If a disk of the cluster is full, add the same as findings. cluster: a borrowed answer of
 * GET /api/v1/cluster. Only administrators get any. */
void gc_waiting_ask(const struct cli_client *client, const json_t *cluster, struct findings *out);
/* Print those findings. */
void gc_waiting_print_if_full(const struct cli_client *client, const json_t *cluster);

#endif
