#ifndef CLI_PROMOTION_STAGE_ARGUMENT_H
#define CLI_PROMOTION_STAGE_ARGUMENT_H

#include "base/clock.h"
#include "base/error.h"
#include "base/text/name.h"

#include <jansson.h>

/* Pipelines, stages and their past as arguments: --pipeline and --to are needed only where there is
 * a choice. All functions return CLI_OK, or an exit code after a message: CLI_USAGE if there are
 * several choices, which it lists. What was named needs no request. */

struct cli_args;
struct cli_client;

constexpr int CLI_NAME_MAX = PIPELINE_NAME_MAX + 1;

/* GET /pipelines, narrowed to the named one (NULL: all). An older server answers with all of them.
 * Returns an exit code; after CLI_OK, the caller owns *out. */
int cli_pipelines_get(const struct cli_client *client, const char *named, json_t **out);
/* The pipeline that was named, or else all that have both stages, each of which may be NULL. Those
 * in which the caller is only a guest (node/api/standing.h) are left out with a note, if
 * there are others. *names is a list of at least one valid name, which the caller owns. It is NULL
 * after a failure. */
[[nodiscard]] int cli_pipelines_find(const struct cli_client *client, const char *named,
                                     const char *stage, const char *other, json_t **names);

/* What a command does with a stage. One that reads it has no use for a pipeline in whose stage the
 * caller has no right. One that changes it may rely on a right in another stage. */
enum cli_stage_use { CLI_STAGE_READ, CLI_STAGE_CHANGE };

/* The pipeline that was named, or else the one with both stages in which the caller has the highest
 * standing. Each stage may be NULL. */
[[nodiscard]] int cli_pipeline_find(const struct cli_client *client, const char *named,
                                    const char *stage, const char *other, enum cli_stage_use use,
                                    char pipeline[CLI_NAME_MAX]);
/* The pipeline that was named, or else the one that has the repository. to: NULL, or gets the stage
 * that follows the repository's. */
[[nodiscard]] int cli_pipeline_of(const struct cli_client *client, const char *named,
                                  const char *repository, char pipeline[CLI_NAME_MAX],
                                  char to[CLI_NAME_MAX]);

/* The pipeline and the stage that have the repository. */
[[nodiscard]] int cli_stage_of(const struct cli_client *client, const char *named,
                               const char *repository, char pipeline[CLI_NAME_MAX],
                               char stage[CLI_NAME_MAX]);

#define CLI_INSTANT_MAX (sizeof "&revision=" + 20 + CLOCK_TEXT_MAX)

/* --revision or --at, each of which may be NULL, as the end of a query: "&revision=7", or "". */
[[nodiscard]] int cli_instant_query(const char *revision, const char *at,
                                    char query[CLI_INSTANT_MAX]);

#endif
