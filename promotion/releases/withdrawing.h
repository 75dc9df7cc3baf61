#ifndef PROMOTION_RELEASES_WITHDRAWING_H
#define PROMOTION_RELEASES_WITHDRAWING_H

#include "base/error.h"
#include "promotion/releases/ledger.h"

/* What a rollback does to a ledger. It withdraws releases, and each channel then has its best
 * remaining release as its head. A rollback to a revision that the user chose also readmits that
 * revision's heads. It leaves alone what has entered since its request, except for rebuilds of
 * what it names. These rules run in apply, so a change to them needs a feature level. */

/* Applies the rollback's own items for the ledger's repository, and not those that its plan has
 * added. The releases that it withdraws or readmits then have has_new_state, and the ledger has
 * read all channels whose head may have changed.
 *
 * ERROR_CONFLICT with a sentence: it would leave the main channel without a head, or undo another
 * rollback without a chosen revision. The ledger is changed all the same. */
enum error withdrawing_run(struct ledger *ledger, const struct promotion *rollback,
                           struct reason *why);

/* True if other rollbacks have withdrawn all that this stored one names in the ledger's repository,
 * and have unlisted its tags. The ledger is changed. */
bool withdrawing_is_done(struct ledger *ledger, const struct promotion *rollback);

/* The last release that a tag or name stands for, in any spelling. NULL: there is none. */
struct ledger_release *withdrawing_find_named(struct ledger *ledger, struct bytes tag);
/* The same for its first build. */
struct ledger_release *withdrawing_find_first(struct ledger *ledger, struct bytes tag);

#endif
