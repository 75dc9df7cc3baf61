#ifndef CLI_PROMOTION_TWINS_H
#define CLI_PROMOTION_TWINS_H

#include <jansson.h>

/* Twins are open promotions that would make the same change. Each collects its own approvals, and
 * an image no longer identifies one of them, so the command line avoids them where it can. Both
 * functions ignore errors, because a twin does no harm to the stage. */

struct cli_client;

/* Returns the caller's open promotion that this request would only repeat, or NULL. A request is no
 * repetition if it has another reason or other answers, or if a gate that blocks the open promotion
 * would not block a new one, such as a webhook that would be asked again. body: of a request that
 * is no dry run; borrowed. The caller owns the result. */
json_t *cli_twin_find_repeated(const struct cli_client *client, json_t *body);

/* Prints a note if this open promotion has a twin. It lists the open promotions again, so that it
 * also finds a twin that was requested at the same moment. */
void cli_twin_report(const struct cli_client *client, const json_t *promotion);

#endif
