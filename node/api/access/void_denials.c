#include "node/api/access/void_denials.h"

#include "node/api/operation.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/rights.h"

static enum error refuse(struct bytes subject, struct reason *why)
{
    return fail(why, ERROR_INVALID,
                "a deny rule would have no effect, because " BYTES_FMT
                " administers the cluster: first replace admin:** by narrower grants",
                BYTES_ARG(subject));
}

enum error void_denials_check_subject(struct catalog_txn *txn, struct bytes subject,
                                      struct reason *why)
{
    return subject_rights(txn, subject, BYTES_NONE).is_administrator ? refuse(subject, why) : OK;
}

/* Do the grants have a deny rule with this pattern for each of its actions? */
static bool has_rule(struct bytes grants, const struct grant *rule)
{
    struct rights rights = {.denied = 0};
    struct grant grant;

    GRANT_FOR_EACH (grant, grants) {
        if ((grant.bits & GRANT_DENIES) != 0 && bytes_equal(grant.glob, rule->glob)) {
            rights.denied |= grant.bits & ACTIONS_ALL;
        }
    }
    return (rule->bits & ACTIONS_ALL & ~(rights.denied | rights_refused(&rights))) == 0;
}

static void add_inherited(void *rights, struct bytes through, struct bytes grants)
{
    if (through.size > 0) {
        rights_add(rights, grants, BYTES_NONE);
    }
}

enum error void_denials_check(const struct api_call *call, struct bytes subject,
                              struct bytes before, struct bytes after)
{
    struct rights rights = {.is_administrator = false};
    bool has_new_rule = false;
    struct grant grant;

    GRANT_FOR_EACH (grant, after) {
        if ((grant.bits & GRANT_DENIES) != 0) {
            has_new_rule = has_new_rule || !has_rule(before, &grant);
        } else if ((grant.bits & ACTION_ADMIN) != 0 && !bytes_equal_string(grant.glob, "*")) {
            /* "*" gets GRANT_LOCAL only when it is stored. */
            rights.is_administrator |= rights_match(grant.glob, grant.bits, BYTES_NONE);
        }
    }
    /* Files may also take the subject out of its groups, which the catalog does not show yet. */
    if (has_new_rule && call->exchange != NULL) {
        subject_walk(call->txn, subject, add_inherited, &rights);
    }
    return has_new_rule && rights.is_administrator ? refuse(subject, call->why) : OK;
}
