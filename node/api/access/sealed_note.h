#ifndef NODE_API_ACCESS_SEALED_NOTE_H
#define NODE_API_ACCESS_SEALED_NOTE_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>
#include <stdint.h>

/* An object that a client carries from one node of the cluster to another, and can neither read nor
 * change. It is sealed for one purpose and a limited time, as text for URLs and cookies. */

struct worker;

/* life_ms: how long the note is valid. ERROR_UNAVAILABLE: the node does not know its cluster
 * yet. */
enum error sealed_note_write(struct worker *worker, const char *purpose, const json_t *note,
                             uint64_t life_ms, struct buffer *out);
/* The caller releases *out (json_decref). ERROR_INVALID: not sealed by this cluster, or expired. */
enum error sealed_note_read(struct worker *worker, const char *purpose, struct bytes text,
                            json_t **out);

#endif
