#ifndef CLI_PROMOTION_LINKED_H
#define CLI_PROMOTION_LINKED_H

#include "base/error.h"

#include <jansson.h>

/* Linked promotions (promotion/plans/linked.h) in the commands that request and decide promotions.
 */

struct cli_client;
struct cli_list;

/* The stages of all --to options, each of which may have several with commas between them. The
 * caller owns *out, a list without repetitions. Returns CLI_OK, or CLI_USAGE after a message. */
[[nodiscard]] int cli_linked_stages(const struct cli_list *options, json_t **out);

/* Print the document of promotion/views/linked_view.h as text or as data, or for -q all ids. */
void cli_linked_print(const json_t *request);
/* If the promotion's commit failed, report why on stderr. */
void cli_linked_report_commit(const json_t *promotion);

/* May the caller "approve", "reject" or "cancel" the promotion? */
bool cli_linked_may(const json_t *promotion, const char *verb);
/* Fetch the linked promotions to which the caller's decision can also apply, and report the others
 * on stderr. The caller owns the list *out. Returns CLI_OK, or an exit code after a message. */
[[nodiscard]] int cli_linked_fetch(const struct cli_client *client, const json_t *promotion,
                                   const char *verb, json_t **out);
/* Report on stderr for which linked promotions a decision was not recorded. answer: the response
 * to the decision. Returns the exit code, which is CLI_OK if there are none. */
[[nodiscard]] int cli_linked_report_decisions(const json_t *answer);

#endif
