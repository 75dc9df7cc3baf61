#ifndef PROMOTION_CHANGES_SCANNER_VOTE_H
#define PROMOTION_CHANGES_SCANNER_VOTE_H

#include "base/bytes.h"
#include "store/catalog/command.h"
#include "store/catalog/scans/scanners.h"

/* The commands of store/ that create, change or delete a scanner, as pending changes
 * (promotion/changes/vote.h). From LEVEL_8 on, they concern every pipeline that has the
 * scanner among its keys. People agree to the whole command, so new settings of scanners need
 * nothing here.
 *
 * The scanner's robot needs no vote. Results count because of the scanner's key, and without a
 * worker there are none, which passes no gate. */

struct digest;

struct scanner_change {
    bool is_deletion;
    struct scanner_record scanner; /* The new settings; only the name for a deletion. */
};

bool command_is_of_scanner(enum command_kind kind);
/* Decode and check the body of such a command; *out borrows from it. False: the outcome has
 * failed. */
bool scanner_change_read(enum command_kind kind, struct bytes body, struct scanner_change *out,
                         struct outcome *outcome);

/* Apply the command if its vote passes. approved: as in struct pending_change. */
void scanner_apply(const struct command_context *context, enum command_kind kind, struct bytes body,
                   const struct digest *approved, struct outcome *outcome);

/* A scanner with many results takes several commands to delete. Find one whose deletion was
 * approved and is not complete: further commands need no vote. *name is borrowed. False: none. */
bool scanner_find_half_deleted(struct catalog_txn *txn, struct bytes *name);

#endif
