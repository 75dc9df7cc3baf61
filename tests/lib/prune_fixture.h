#ifndef TESTS_LIB_PRUNE_FIXTURE_H
#define TESTS_LIB_PRUNE_FIXTURE_H

#include "base/error.h"
#include "promotion/retention/prune.h"
#include "store/catalog/history_lifetimes.h"
#include "tests/lib/retention_fixture.h"

/* Pruning of history over the catalog of promotion_fixture.h, as the leader does it. */

constexpr uint64_t MONTH_MS = 30 * DAY_MS;

/* Set the three lifetimes, as the user "admin". */
enum error keep_history(struct catalog_fixture *fixture, uint64_t audit_ms, uint64_t tags_ms,
                        uint64_t promotions_ms);

/* One history.cut; returns how many records went. */
uint64_t prune_at(struct catalog_fixture *fixture, uint64_t by_ms, const struct prune_place *place);

/* A whole pass at the fixture's time; returns how many records went. */
uint64_t prune_all(struct catalog_fixture *fixture);

#endif
