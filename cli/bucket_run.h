#ifndef CLI_BUCKET_RUN_H
#define CLI_BUCKET_RUN_H

#include "base/error.h"

#include <jansson.h>

/* Follows the leader's runs over the bucket (node/bucket/verify.h), with a progress line. Both
 * functions return CLI_OK, or an exit code after a message. */

struct cli_client;

/* Start a run, and wait for its end. verb: "verify", "prune" or "take-over". Takes over body.
 * *out is the run's report, which the caller releases, also after an error. */
[[nodiscard]] int cli_bucket_run(const struct cli_client *client, const char *verb, json_t *body,
                                 json_t **out);
/* Wait until no run is under way, because the leader refuses a second one. */
[[nodiscard]] int cli_bucket_await_idle(const struct cli_client *client);

#endif
