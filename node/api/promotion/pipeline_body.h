#ifndef NODE_API_PROMOTION_PIPELINE_BODY_H
#define NODE_API_PROMOTION_PIPELINE_BODY_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>

/* From the body of a request to the document of a pipeline, as the log stores it. */

struct api_call;
struct catalog_txn;
struct pipeline;

/* Checks call->body as the document of the pipeline call->name, as far as that needs no log entry.
 * Initializes text with the document for the command. The caller releases text and *out, also after
 * an error. */
enum error pipeline_body_check(struct api_call *call, struct buffer *text, struct pipeline **out);
/* The document in force with its secrets, which the caller owns; NULL: there is none. */
json_t *pipeline_body_stored(struct catalog_txn *txn, struct bytes name);

#endif
