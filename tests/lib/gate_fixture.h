#ifndef TESTS_LIB_GATE_FIXTURE_H
#define TESTS_LIB_GATE_FIXTURE_H

#include "promotion/record/hold_records.h"
#include "promotion/record/statuses.h"
#include "promotion/record/webhook_answer.h"
#include "tests/lib/promotion_fixture.h"

/* What people and other systems tell the catalog of promotion_fixture.h before a commit: checks,
 * answers of webhooks, drills, holds, overrides and rollbacks. A name is that of a promotion or of
 * a hold, as for shop_id(). */

/* Report a check about a digest, for all pipelines; it must succeed. */
void shop_report_check(struct catalog_fixture *fixture, const char *reporter,
                       const struct digest *digest, const char *context, enum status_state state);

/* Record the answer for a webhook gate about the stored plan; it must succeed. */
void shop_answer_webhook(struct catalog_fixture *fixture, const char *name, const char *gate,
                         enum webhook_answer_state state);

/* Record a drill that passed with two kinds of faults. It is possible once in a catalog. */
void shop_record_drill(struct catalog_fixture *fixture, const char *kind, const char *other,
                       bool is_proven);

/* Set a hold. Its actor is "admin" and it gets a reason, unless it has these. */
enum error shop_put_hold(struct catalog_fixture *fixture, const char *name, struct hold hold);

/* Override gates for the stored plan. gates: their ids, joined by commas. */
struct shop_result shop_override(struct catalog_fixture *fixture, const char *actor,
                                 const char *name, const char *gates, uint64_t ttl_ms);

/* The same, with an exemption from the present freezes. gates may be "". */
struct shop_result shop_exempt(struct catalog_fixture *fixture, const char *actor, const char *name,
                               const char *gates, uint64_t ttl_ms);

/* Request and commit a rollback in prod that gives the tag "latest" back to an earlier image. The
 * image is known by its name, as for fixture_image(). */
void shop_restore_latest(struct catalog_fixture *fixture, const char *actor, const char *name,
                         const char *repository, const char *image, enum rollback_hold hold);

#endif
