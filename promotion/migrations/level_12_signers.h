#ifndef PROMOTION_MIGRATIONS_LEVEL_12_SIGNERS_H
#define PROMOTION_MIGRATIONS_LEVEL_12_SIGNERS_H

#include <jansson.h>

/* The settings about signers and checks whose meaning changes at LEVEL_12. */

struct catalog_txn;
struct pipeline;

/* Adds the former meaning of each to before, and the new one to after, under keys such as
 * STAGE.GATE.allow_warnings and identities.ID.ref. */
void level_12_signers_changes(struct catalog_txn *txn, const struct pipeline *pipeline,
                              json_t *before, json_t *after);

#endif
