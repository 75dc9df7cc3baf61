#ifndef CLI_PROMOTION_ACROSS_PIPELINES_H
#define CLI_PROMOTION_ACROSS_PIPELINES_H

#include "base/error.h"

#include <jansson.h>

/* Reads a list from several pipelines, for commands that were given no --pipeline.
 *
 * The result has the form of one pipeline's answer, so that the same code prints it and the same
 * scripts read it. The lists are joined, "totals" and "coverage" are added up, and other members
 * are null where the pipelines differ. Each item gets a member "pipeline", and the member
 * "pipelines" has each answer without its list. The answer of a single pipeline is not changed. */

struct cli_call;
struct cli_client;

/* Like cli_fetch(). names is from cli_pipelines_find(). The call is a GET of a paginated list, and
 * its path lacks the parameter "pipeline". call->most applies to each pipeline. */
[[nodiscard]] int cli_pipelines_fetch(const struct cli_client *client, const json_t *names,
                                      const struct cli_call *call, json_t **out);
/* The same, and then print the result as data, or else with the function. */
[[nodiscard]] int cli_pipelines_show(const struct cli_client *client, const json_t *names,
                                     const struct cli_call *call,
                                     void (*print)(const json_t *result));

/* The answer of the pipeline at this position, borrowed from such a result; NULL after the last. */
const json_t *cli_pipelines_answer(const json_t *result, size_t i);
/* The pipeline's name for sentences about a stage: " of shop", or "" if there is only one. The
 * storage lasts until the end of the enclosing block. */
#define CLI_OF_PIPELINE(result, answer)                                                            \
    ((result) == (answer) ? "" : CLI_PATH(" of %s", cli_text(answer, "pipeline")))

/* A column that tables have only for several pipelines. */
#define CLI_PIPELINE_COLUMN {"PIPELINE", "pipeline", .is_optional = true}

#endif
