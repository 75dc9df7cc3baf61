#ifndef BASE_TEXT_NAME_H
#define BASE_TEXT_NAME_H

#include "base/bytes.h"

/* Names in a pipeline document: of pipelines, stages, gates and groups. */

constexpr int PIPELINE_NAME_MAX = 64;
/* For messages: the characters that pipeline_name_is_valid() accepts. */
#define PIPELINE_NAME_CHARACTERS "lower-case letters, digits, '-' and '_'"

bool pipeline_name_is_valid(struct bytes name);

#endif
