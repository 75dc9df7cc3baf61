#include "store/catalog/access/pattern_rights.h"

#include "store/catalog/access/groups.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/glob_pairs.h"

static void add_grants(struct rights *rights, struct bytes grants, struct bytes pattern)
{
    struct grant grant;

    GRANT_FOR_EACH (grant, grants) {
        unsigned actions = grant.bits & ACTIONS_ALL;

        if ((grant.bits & GRANT_DENIES) != 0) {
            rights->denied |= repository_globs_overlap(grant.glob, pattern) ? actions : 0;
        } else {
            rights->allowed |= repository_glob_covers(grant.glob, pattern) ? actions : 0;
            rights->is_administrator |= (actions & ACTION_ADMIN) != 0 &&
                                        rights_match(grant.glob, grant.bits, BYTES_NONE);
        }
    }
}

unsigned pattern_rights_of_grants(struct bytes grants, struct bytes pattern)
{
    struct rights rights = {.allowed = 0};

    add_grants(&rights, grants, pattern);
    rights.is_administrator = false; /* That is a property of subjects. */
    return rights_settle(&rights);
}

struct search {
    struct bytes pattern;
    struct rights rights;
};

static void visit_grants(void *data, struct bytes through, struct bytes grants)
{
    struct search *search = data;

    /* A deny rule for anonymous callers limits only what everybody may do. */
    if (bytes_equal_string(through, SUBJECT_ANONYMOUS)) {
        search->rights.allowed |= pattern_rights_of_grants(grants, search->pattern);
    } else {
        add_grants(&search->rights, grants, search->pattern);
    }
}

static struct rights find_rights(struct catalog_txn *txn, struct bytes subject,
                                 struct bytes pattern)
{
    struct search search = {.pattern = pattern};

    subject_walk(txn, subject, visit_grants, &search);
    return search.rights;
}

unsigned pattern_rights_of_subject(struct catalog_txn *txn, struct bytes subject,
                                   struct bytes pattern)
{
    const struct rights rights = find_rights(txn, subject, pattern);

    return rights.is_administrator ? ACTIONS_ALL : rights_settle(&rights);
}

unsigned pattern_refusals_of_subject(struct catalog_txn *txn, struct bytes subject,
                                     struct bytes pattern)
{
    const struct rights rights = find_rights(txn, subject, pattern);

    return rights_refused(&rights);
}
