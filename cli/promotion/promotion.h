#ifndef CLI_PROMOTION_PROMOTION_H
#define CLI_PROMOTION_PROMOTION_H

#include "base/clock.h"
#include "base/error.h"
#include "cli/cli.h"

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

/* Functions that the commands about promotions share. */

struct cli_client;
struct cli_table;

/* Print a promotion as text. */
void cli_promotion_print(const json_t *promotion);
/* Print the promotion's summary, and who rejected it. */
void cli_promotion_print_summary(const json_t *promotion);
/* Print the promotion's images, with their source and target. */
void cli_promotion_print_items(const json_t *promotion);
/* Print the promotion's gates as a table, with a remedy for each that does not pass. */
void cli_promotion_print_gates(const json_t *promotion);
/* Add a cell with the promotion's two stages. */
void cli_promotion_stages_cell(struct cli_table *table, const json_t *promotion);
/* The exit code for the promotion's state. */
int cli_promotion_exit(const json_t *promotion);
/* Is the promotion closed? */
bool cli_promotion_is_closed(const json_t *promotion);
/* Convert a time with any offset to UTC, in the buffer. Anything else is returned unchanged, for
 * the server to refuse; NULL stays NULL. */
const char *cli_utc(const char *text, char utc[CLOCK_TEXT_MAX]);

#define ONE_PROMOTION {1, 1, "name one promotion by its id: see caisson promotions"}
#define ONE_DIGEST    {1, 1, "name the digest: sha256: and 64 hex digits", cli_is_digest}
bool cli_is_digest(const char *text);
/* Is it the name of a pipeline or a stage? NULL is none. */
bool cli_is_pipeline_name(const char *text);

/* Write "/api/v1/promotions/ID" and suffix to path. False after a message if id is invalid. */
bool cli_promotion_path(const char *id, const char *suffix, char *path, size_t size);

/* Request a promotion and print the result; returns the exit code. Takes ownership of body. While
 * the cluster has no leader, the request is repeated for up to 15 s. key: idempotency key, NULL:
 * generate one; wait_ms: how long to wait until the promotion is closed. */
int cli_promotion_request(const struct cli_client *client, json_t *body, const char *key,
                          uint64_t wait_ms) MUST_USE;

/* The actions of other files, for the table in promotions.c. */
extern const struct cli_action cli_promote_action;
extern const struct cli_action cli_approve_action, cli_reject_action, cli_override_action,
    cli_cancel_action;

#endif
