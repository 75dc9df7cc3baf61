#include "store/catalog/scans/database_guard.h"

#include "base/bytes.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/level.h"
#include "store/catalog/repositories/resolution.h"
#include "store/catalog/scans/scanners.h"
#include "store/catalog/table.h"

struct search {
    struct bytes repository;
    bool is_found;
};

static void visit_source(void *data, struct bytes repository)
{
    struct search *search = data;

    search->is_found = search->is_found || bytes_equal(repository, search->repository);
}

/* image: REPOSITORY:TAG, or empty. */
static void search_sources(struct catalog_txn *txn, struct bytes image, struct search *search)
{
    ptrdiff_t colon = bytes_find(image, ':');

    if (colon > 0) {
        name_resolve_each(txn, bytes_slice(image, 0, (size_t)colon), visit_source, search);
    }
}

bool repository_has_database(struct catalog_txn *txn, struct bytes repository)
{
    struct search search = {repository, false};
    struct scanner_record scanner;

    if (table_count(txn, TABLE_SCANNERS) == 0 || catalog_level(txn) < LEVEL_12) {
        return false;
    }
    SCANNER_FOR_EACH (scanner, txn) {
        search_sources(txn, scanner.database, &search);
        search_sources(txn, scanner.java_database, &search);
    }
    return search.is_found;
}

struct exact_search {
    struct bytes repository;
    unsigned actions;
};

static void add_exact_grants(void *data, struct bytes through, struct bytes grants)
{
    struct exact_search *search = data;
    struct grant grant;

    GRANT_FOR_EACH (grant, grants) {
        if ((grant.bits & GRANT_DENIES) == 0 && bytes_equal(grant.glob, search->repository) &&
            !bytes_equal_string(through, SUBJECT_ANONYMOUS)) {
            search->actions |= grant.bits & ACTIONS_ALL;
        }
    }
}

void database_guard(struct catalog_txn *txn, struct bytes subject, struct bytes repository,
                    struct rights *rights)
{
    constexpr unsigned writing = ACTION_ADMIN | ACTION_PUSH | ACTIONS_UPLOAD | ACTION_DELETE;
    struct exact_search exact = {repository, 0};

    if ((rights->allowed & writing) != 0 && !rights->is_administrator &&
        repository_has_database(txn, repository)) {
        subject_walk(txn, subject, add_exact_grants, &exact);
        rights->allowed = (rights_settle(rights) & ~writing) | exact.actions;
    }
}
