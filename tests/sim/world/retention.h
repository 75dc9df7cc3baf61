#ifndef TESTS_SIM_WORLD_RETENTION_H
#define TESTS_SIM_WORLD_RETENTION_H

#include <stdint.h>

/* Retention, in one seed of seven: clients push builds, each under a tag of its own, a rule keeps
 * the newest of them, and whoever leads proposes the removal of the others. However often that
 * changes, and whatever is pushed or deleted meanwhile, no build goes while fewer than so many
 * newer ones are there. */

constexpr unsigned RETENTION_NEWEST = 3;
constexpr unsigned RETENTION_TAG_MAX = 32;

struct catalog_txn;
struct host;
struct operation;

bool retention_is_there(void);
/* The tag of a build. */
const char *retention_tag(uint64_t value, char out[RETENTION_TAG_MAX]);
/* For the client that sets the cluster up. */
void retention_build_rule(struct operation *operation);
/* The leader's part of node/content/upkeep/retention_job.c. In the host's loop, if it proposes
 * nothing.
 */
void retention_turn(struct host *host, struct catalog_txn *txn);
void retention_check(struct catalog_txn *txn);

#endif
