#ifndef CLI_BUCKET_CHECKS_H
#define CLI_BUCKET_CHECKS_H

#include "base/error.h"

#include <jansson.h>

/* The checks before a bucket is used: what `bucket test` and `bucket verify` do, for settings that
 * are not in force yet. They return CLI_OK, or an exit code after saying on stderr what is wrong.
 */

struct cli_client;

#define BUCKET_PATH "/api/v1/bucket"
/* "12 objects (1.2 GiB)", in storage that lasts until the end of the enclosing block. */
#define BUCKET_AMOUNT(count) bucket_amount(count, (char[BUCKET_AMOUNT_MAX]){""})
constexpr int BUCKET_AMOUNT_MAX = 100;
const char *bucket_amount(const json_t *count, char text[BUCKET_AMOUNT_MAX]);

/* Can every node use this bucket? Prints warnings, too. */
[[nodiscard]] int bucket_test_settings(const struct cli_client *client, json_t *settings);
/* Has it all objects that the cluster's bucket should have? */
[[nodiscard]] int bucket_verify_settings(const struct cli_client *client, json_t *settings);

#endif
