#include "node/api/readable.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "node/http/exchange.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/content/wanted_copies.h"
#include "store/catalog/name.h"

/* --- content ---------------------------------------------------------------------------------- */

bool digest_is_readable(const struct exchange *exchange, struct catalog_txn *txn,
                        const struct digest *digest)
{
    struct bytes repository;

    if (exchange_may_in(exchange, txn, ACTION_ADMIN, BYTES_NONE)) {
        return true;
    }
    CONTENT_USER_FOR_EACH (repository, txn, digest) {
        if (exchange_may_in(exchange, txn, ACTION_PULL | ACTIONS_UPLOAD, repository)) {
            return true;
        }
    }
    return false;
}

/* --- patterns --------------------------------------------------------------------------------- */

struct overlap {
    struct bytes glob;
    unsigned actions; /* One of them is enough. */
    bool is_found;
};

static struct bytes literal_part(struct bytes glob)
{
    ptrdiff_t star = bytes_find(glob, '*');

    return star < 0 ? glob : bytes_slice(glob, 0, (size_t)star);
}

static void check_grants(void *data, struct bytes through, struct bytes grants)
{
    struct overlap *overlap = data;
    struct bytes wanted = literal_part(overlap->glob);
    struct grant grant;

    (void)through;
    if (!rights_are_valid(grants)) {
        return;
    }
    GRANT_FOR_EACH (grant, grants) {
        struct bytes granted = literal_part(grant.glob);

        overlap->is_found |=
            (grant.bits & GRANT_DENIES) == 0 && (grant.bits & overlap->actions) != 0 &&
            (wanted.size == overlap->glob.size
                 ? repository_glob_match(grant.glob, wanted)
                 : bytes_starts_with(granted, wanted) || bytes_starts_with(wanted, granted));
    }
}

static bool may_meet(const struct exchange *exchange, struct catalog_txn *txn, struct bytes glob,
                     unsigned actions)
{
    struct overlap overlap = {glob, actions,
                              exchange_may_in(exchange, txn, ACTION_ADMIN, BYTES_NONE)};

    if (!overlap.is_found) {
        subject_walk(txn, exchange_actor(exchange), check_grants, &overlap);
    }
    return overlap.is_found;
}

bool pattern_is_writable(const struct exchange *exchange, struct catalog_txn *txn,
                         struct bytes glob)
{
    return may_meet(exchange, txn, glob, ACTION_PUSH | ACTIONS_PUSH | ACTION_ADMIN);
}

bool pattern_is_readable(const struct exchange *exchange, struct catalog_txn *txn,
                         struct bytes glob)
{
    return glob.size == 0 || may_meet(exchange, txn, glob, ACTIONS_ALL);
}
