#include "store/catalog/shared_view.h"

#include "base/assert.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/table.h"

static thread_local struct {
    struct catalog_txn txn;
    unsigned depth, n_lent;
} shared;

void shared_view_begin(struct catalog *catalog)
{
    if (shared.depth == 0) {
        catalog_read(catalog, &shared.txn);
    }
    PRE(shared.txn.catalog == catalog);
    shared.depth++;
}

void shared_view_end(void)
{
    PRE(shared.depth > 0);
    if (--shared.depth == 0) {
        PRE(shared.n_lent == 0);
        catalog_read_end(&shared.txn);
    }
}

bool shared_view_lend(const struct catalog *catalog, struct catalog_txn *out)
{
    if (shared.depth == 0 || shared.txn.catalog != catalog) {
        return false;
    }
    *out = shared.txn;
    shared.n_lent++;
    return true;
}

bool shared_view_take_back(const struct catalog_txn *txn)
{
    if (shared.depth == 0 || txn->mdb != shared.txn.mdb) {
        return false;
    }
    shared.n_lent--;
    return true;
}
