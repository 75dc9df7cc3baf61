#ifndef STORE_CATALOG_CONTENT_COPY_RULE_H
#define STORE_CATALOG_CONTENT_COPY_RULE_H

#include "store/catalog/content/holders.h"

/* The one rule that decides whether the cluster may give up a copy on a disk. A record only says
 * where a copy once was, so another copy counts only if it is in the record and somebody has just
 * read it (node/content/confirmation.h). Nodes ask the rule while they gather that evidence, and
 * apply asks it again, so that two members cannot each rely on the other. */

enum copy_exit {
    COPY_RELEASE,   /* The member deletes it: by eviction, by rebalancing, or as a witness. */
    COPY_REMOVAL,   /* The member leaves the cluster. */
    COPY_WRITE_OFF, /* The same for a member that is down, whose copy nobody can read now. */
};

/* The other copies of one blob that were just read. */
struct copy_evidence {
    uint64_t object; /* The number of the object; 0: none. */
    uint64_t holders[HOLDERS_MAX];
    size_t n_holders;
};

/* May the member's copy go?
 * - A release of cold content needs its object.
 * - Any other release needs all members of its site that should hold the content.
 * - A removal needs the object, or catalog_others_needed() holders. It needs nothing for content
 *   that can be fetched again, that is still in the log, or that the member does not hold.
 * - A write-off is a removal for which one holder is enough. A member that is down keeps its share,
 *   so with two of them down, only a removal lets the others make more copies. */
bool copy_may_go(struct catalog_txn *txn, const struct blob_record *blob, uint64_t member,
                 enum copy_exit exit, const struct copy_evidence *evidence);

/* The copies that are worth reading for that question: the evidence if the record is right. */
void copies_to_confirm(struct catalog_txn *txn, const struct blob_record *blob, uint64_t member,
                       enum copy_exit exit, struct copy_evidence *out);

/* The number of other members that must have the content of a member that leaves: the write quorum
 * if there are more copies than that, else one less than the copies, but at least one. */
unsigned catalog_others_needed(struct catalog_txn *txn, uint64_t leaving);

/* The content was uploaded again, perhaps because its object is bad. The record gives the object
 * up, so that the copies on disks count, and a holder writes a new one, even if rewrites are paced.
 * Below LEVEL_8, this happens only to adopted objects. Call it before write_quorum_check().
 */
void blob_renew_object(struct catalog_txn *txn, const struct digest *digest, uint64_t time_ms);

#endif
