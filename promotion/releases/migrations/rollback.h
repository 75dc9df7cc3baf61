#ifndef PROMOTION_RELEASES_MIGRATIONS_ROLLBACK_H
#define PROMOTION_RELEASES_MIGRATIONS_ROLLBACK_H

#include "base/bytes.h"
#include "base/error.h"
#include "promotion/releases/rollback_preview.h"

/* Which releases a rollback restores and withdraws below LEVEL_12. These functions make the
 * preview, outside of apply. The request then lists each image. */

struct catalog_txn;
struct digest;
struct environment_instant;
struct stage;

/* rollback_find_releases() of promotion/releases/rollback_preview.h. */
enum error level_11_find_releases(struct catalog_txn *txn, const struct stage *stage,
                                  struct bytes repository,
                                  const struct environment_instant *instant, rollback_visit visit,
                                  void *data, struct reason *why);
/* The same for the rollback of one current release, which leaves other releases as they are.
 * is_retag: as in struct rollback_choice. */
enum error rollback_find_replaced(struct catalog_txn *txn, const struct stage *stage,
                                  struct bytes repository,
                                  const struct environment_instant *instant,
                                  const struct digest *bad, bool is_retag, rollback_visit visit,
                                  void *data, struct reason *why);

#endif
