#ifndef PROMOTION_PIPELINES_PIPELINE_PARSE_H
#define PROMOTION_PIPELINES_PIPELINE_PARSE_H

#include "base/bytes.h"
#include "base/error.h"

/* Reading a whole pipeline document (promotion/policy/pipeline.h), with its gates. */

struct pipeline;

/* Parse and check a document. expected_name (may be BYTES_NONE): the required value of "pipeline",
 * and its default. ERROR_INVALID with a sentence that names the place; ERROR_TOO_LARGE. Release it
 * with pipeline_release(). */
enum error pipeline_parse(struct bytes json, struct bytes expected_name, struct pipeline **out,
                          struct reason *why);
/* The same for a document that is about to be stored, by the rules of the cluster's feature level:
 * members of all versions must refuse it with the same error. */
enum error pipeline_parse_at(unsigned level, struct bytes json, struct bytes expected_name,
                             struct pipeline **out, struct reason *why);

#endif
