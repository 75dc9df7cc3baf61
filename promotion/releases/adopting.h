#ifndef PROMOTION_RELEASES_ADOPTING_H
#define PROMOTION_RELEASES_ADOPTING_H

#include "promotion/releases/ledger.h"

/* Adds to a ledger the tags that no promotion has recorded in it: those of pushes and imports, and
 * those from before LEVEL_12. A tag's present image goes on top of its channel, so no tag has to
 * move. These rules run in apply, so a change to them needs a feature level. */

struct tag_interval;

/* Opens the ledger with the newest of those tags. now_ms: the stamp of the commit, or 0 for what a
 * commit would find now. The stage and the name are borrowed until ledger_close(). */
void ledger_open(struct catalog_txn *txn, const struct stage *stage, struct bytes repository,
                 uint64_t now_ms, struct ledger *out);

/* The channel, with the moves of its tag that were not recorded. It may be empty. */
struct ledger_channel *ledger_channel(struct ledger *ledger, struct bytes name);
struct ledger_channel *ledger_main(struct ledger *ledger);

/* The release that had the tag in this interval. It is added if the ledger lacks it. */
struct ledger_release *ledger_adopt(struct ledger *ledger, const struct tag_interval *interval);
/* Adds the releases that had this tag, which is no channel, before LEVEL_12. Returns their number.
 */
size_t ledger_adopt_former(struct ledger *ledger, struct bytes tag);
/* The image's last release, which is added if the image has only tags that were not recorded.
 * NULL: it has no tag. */
struct ledger_release *ledger_adopt_image(struct ledger *ledger, const struct digest *digest);

/* In apply, after the tags of an import are set: records and stores them, with any that were pushed
 * before. The main channel lists the final versions, or all images by their dates if there is none.
 * The ledger is from ledger_open_stored(). */
void ledger_import(struct ledger *ledger);

#endif
