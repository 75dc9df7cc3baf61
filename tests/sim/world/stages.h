#ifndef TESTS_SIM_WORLD_STAGES_H
#define TESTS_SIM_WORLD_STAGES_H

/* Names of stages, in one seed of thirteen: clients move a promotion-only stage among a few names,
 * at once or by a vote, and give the same names to virtual repositories, remotes and aliases, alone
 * or in bundles. In no state does one of these answer for a name of a stage. */

struct catalog_txn;
struct operation;

bool stages_are_contested(void);
/* Encode one such change; txn: what the client's host shows. */
void stages_build(struct operation *operation, struct catalog_txn *txn);
/* For each state. */
void stages_check(struct catalog_txn *txn);

#endif
