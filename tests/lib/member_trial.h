#ifndef TESTS_LIB_MEMBER_TRIAL_H
#define TESTS_LIB_MEMBER_TRIAL_H

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "promotion/pipelines/pipeline_parse.h"
#include "promotion/policy/pipeline.h"
#include "tests/lib/test.h"

#include <stdio.h>
#include <string.h>

/* A setting of the wrong type, or one that nobody knows, must never look as if it guarded
 * something: each member of a pipeline document is tried with both. */

/* Returns the number of values that were tried; each has to be refused, except a size in bytes. */
unsigned member_trial(const char *text);

#endif
