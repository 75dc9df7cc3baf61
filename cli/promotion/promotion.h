#ifndef CLI_PROMOTION_PROMOTION_H
#define CLI_PROMOTION_PROMOTION_H

#include "base/clock.h"
#include "base/error.h"

#include <jansson.h>
#include <stdint.h>

/* Functions that the commands about promotions share. */

struct cli_call;
struct cli_client;
struct cli_reply;
struct cli_table;

constexpr int CLI_DIGEST_SHORT = 19; /* "sha256:" and twelve digits. */

/* Print a promotion as text, as data, or for -q its id. */
void cli_promotion_print(const json_t *promotion);
/* Print a promotion that was just requested. A terminal gets only what moves, the gates that do not
 * simply pass, and the summary. Otherwise this is the same as cli_promotion_print(). Without -o
 * wide, several services are printed by cli_plan_print_services(). */
void cli_promotion_print_result(const json_t *promotion);
/* What the stage's record says against the promotion's images, borrowed from it; NULL: nothing. */
const char *cli_promotion_warning(const json_t *promotion);
/* Print the plan that a decision is about, and that warning. A terminal gets what moves, without
 * the plan's hash. */
void cli_promotion_print_plan(const json_t *promotion, const char *hash);
/* Print how the promotion ended and who rejected it, or the ids of the gates that it waits for. */
void cli_promotion_print_summary(const json_t *promotion);
/* Print the promotion's gates as a table, with a remedy for each that does not pass. */
void cli_promotion_print_gates(const json_t *promotion);
/* The gates that an open promotion has yet to pass: "e2e, 4eyes", or "". And its first image as the
 * target will name it: "prod/web:1.0", "prod/web:1.0 +2". If no image enters, that is the first one
 * that it withdraws. The storage lasts until the end of the enclosing block. */
constexpr int CLI_PROMOTION_TEXT_MAX = 512;
#define CLI_PROMOTION_WAITS(promotion)                                                             \
    cli_promotion_waits(promotion, (char[CLI_PROMOTION_TEXT_MAX]){""})
#define CLI_PROMOTION_IMAGE(promotion)                                                             \
    cli_promotion_image(promotion, (char[CLI_PROMOTION_TEXT_MAX]){""})
const char *cli_promotion_waits(const json_t *promotion, char text[CLI_PROMOTION_TEXT_MAX]);
const char *cli_promotion_image(const json_t *promotion, char text[CLI_PROMOTION_TEXT_MAX]);
/* " rollback" or " sync" for these kinds of a promotion or a revision, else "": to follow its
 * images. It is " withdrawal" for a promotion in which no image enters. */
const char *cli_promotion_mark(const json_t *promotion);
/* The state of a release with its reason, such as "replaced by 1.5.0 (revision 4)". It is "-" if
 * release is NULL. */
const char *cli_release_state(const json_t *release, char text[CLI_PROMOTION_TEXT_MAX]);
/* "prod/web:1.0", or the repository and a short digest, for an entry of "withdrawn" or
 * "deleted_tags". */
const char *cli_leaving_image(const json_t *image, char text[CLI_PROMOTION_TEXT_MAX]);
/* Is stdout a terminal at which a table of promotions or revisions has no room for all columns?
 * They would take a second line in each row. */
bool cli_promotion_is_narrow(void);
/* Add a cell with the promotion's first image and its mark. */
void cli_promotion_image_cell(struct cli_table *table, const json_t *promotion);
/* The exit code for the promotion's state. */
int cli_promotion_exit(const json_t *promotion);
/* Is the promotion closed? */
bool cli_promotion_is_closed(const json_t *promotion);
/* Convert a day, or a time in any form, to UTC in the buffer. Anything else is returned unchanged,
 * for the server to refuse; NULL stays NULL. */
const char *cli_utc(const char *text, char utc[CLOCK_TEXT_MAX]);

#define ONE_PROMOTION                                                                              \
    {1, 1, "specify one promotion by its id or its image: see caisson promotion list"}
#define ONE_STAGE {1, 1, "specify one stage: see caisson stage list", cli_is_pipeline_name}
bool cli_is_digest(const char *text);
/* Is it the name of a pipeline or a stage? NULL is none. */
bool cli_is_pipeline_name(const char *text);

#define PROMOTION_EXIT_CODES                                                                       \
    "\nExit codes: 0 committed, 2 blocked or rejected, 3 waiting, 4 a tag moved,\n5 no quorum.\n"

/* The candidate whose id begins with text, in a pipeline with a valid name; the caller owns *out.
 * CLI_OK, or an exit code after a message. */
[[nodiscard]] int cli_candidate_get(const struct cli_client *client, const char *pipeline,
                                    const char *text, json_t **out);

/* Like cli_request(), for a change that is safe to repeat. It is repeated for up to 15 s while the
 * cluster has no leader or a proxy answers with 502 or 504, and while the registry fetches an
 * image. The call's body is borrowed. *is_first: the first attempt was answered. */
[[nodiscard]] int cli_request_retrying(const struct cli_client *client, struct cli_call call,
                                       struct cli_reply *reply, bool *is_first);
/* Request a promotion, and return the exit code. Takes ownership of body. The request is retried
 * as in cli_request_retrying(). key: the idempotency key, or NULL for a random one. wait_ms: how
 * long to wait until the promotion is closed. results: a list that gets the promotion; NULL: print
 * it. */
[[nodiscard]] int cli_promotion_request(const struct cli_client *client, json_t *body,
                                        const char *key, uint64_t wait_ms, json_t *results);
/* The same for a promotion that was requested earlier. Takes ownership of its document. */
[[nodiscard]] int cli_promotion_resume(const struct cli_client *client, json_t *promotion,
                                       uint64_t wait_ms, json_t *results);

#endif
