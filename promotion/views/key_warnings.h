#ifndef PROMOTION_VIEWS_KEY_WARNINGS_H
#define PROMOTION_VIEWS_KEY_WARNINGS_H

#include <jansson.h>
#include <stdint.h>

/* What a dry run says about the keys that a team's leads have received
 * (store/catalog/access/key_holders.h). */

struct account_search;
struct catalog_txn;

/* Keeps in the difference what only the state after the command knows. accounts searches that
 * state. */
void key_warnings_note(struct account_search *accounts, json_t *difference);
/* Appends a sentence for each changed robot whose key leaves a gate with too few approvers. It
 * names only a pipeline that the robot writes to. */
void key_warnings_of_approvers(const json_t *difference, json_t *warnings);
/* Appends a sentence if valid keys stop writing. It names robots of any team. */
void key_warnings_of_demotion(struct catalog_txn *before, const json_t *difference, uint64_t now_ms,
                              json_t *warnings);

#endif
