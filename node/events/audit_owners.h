#ifndef NODE_EVENTS_AUDIT_OWNERS_H
#define NODE_EVENTS_AUDIT_OWNERS_H

#include "store/catalog/config/team_reading.h"

#include <jansson.h>
#include <stdint.h>

/* Which records of the audit trail belong to a team. What counts is the owner that a setting had
 * when the record was written, because a setting can change hands, and another team can take the
 * name of a deleted one. That owner follows from the present one and the later "owner.*" records.
 */

struct audit_record;
struct catalog_txn;

/* Set the first three members, and leave the others zero. It lasts as long as its transaction. */
struct audit_owners {
    struct catalog_txn *txn;
    pattern_is_audited is_audited;
    const void *reader;
    /* Private. */
    json_t *changes;         /* By setting: [log index, former owner], newest first. */
    uint64_t newest, oldest; /* The numbers of the records that were read for them. */
    uint64_t oldest_index;
};

/* Is the record about a setting, and does the reader audit each owner whose values it has? False
 * for a setting that had no owner, and for a record that more than 100,000 others follow. */
bool audit_owners_show(struct audit_owners *owners, const struct audit_record *record);
void audit_owners_release(struct audit_owners *owners);

#endif
