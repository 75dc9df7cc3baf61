#include "store/catalog/config/team_reading.h"

#include "store/catalog/access/groups.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/access/users.h"
#include "store/catalog/config/owners.h"
#include "store/catalog/name.h"

static struct bytes grants_of(struct catalog_txn *txn, enum owned_kind kind, struct bytes name)
{
    struct group_record group;
    struct user_record robot;

    if (!owned_exists(txn, kind, name) || bytes_equal_string(name, SUBJECT_ANONYMOUS)) {
        return NO_GRANTS;
    }
    if (kind == OWNED_GROUP && catalog_group(txn, name, &group) == OK) {
        return group.grants;
    }
    return kind == OWNED_ROBOT && catalog_user(txn, name, &robot) == OK ? robot.bindings
                                                                        : NO_GRANTS;
}

bool team_reads(struct catalog_txn *txn, enum owned_kind kind, struct bytes name,
                pattern_is_audited is_audited, const void *reader)
{
    struct bytes owner = catalog_owner(txn, kind, name);
    bool has_grants = false;
    struct grant grant;

    if (owner.size > 0) {
        return is_audited(reader, owner);
    }
    GRANT_FOR_EACH (grant, grants_of(txn, kind, name)) {
        if (grant.glob.size == 0 || grant.glob.size > NAME_MAX_SIZE ||
            !is_audited(reader, grant.glob)) {
            return false;
        }
        has_grants = true;
    }
    return has_grants;
}
