#include "node/api/readable.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "node/http/exchange.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/wanted_copies.h"
#include "store/catalog/glob_pairs.h"
#include "store/catalog/matching.h"
#include "store/catalog/name.h"
#include "store/catalog/stage_rules.h"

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

/* --- settings --------------------------------------------------------------------------------- */

constexpr unsigned WORK_MAX = 250000; /* Names to read for one request: about 50 ms. */
constexpr unsigned WORK_OF_RIGHTS =
    20; /* A check of rights takes about as long as this many names. */

struct search {
    struct settings_viewer *viewer;
    unsigned actions;
    struct bytes setting;
    bool is_found;
};

void settings_viewer_init(struct settings_viewer *viewer, const struct exchange *exchange,
                          struct catalog_txn *txn)
{
    *viewer = (struct settings_viewer){
        .txn = txn,
        .sees_all = exchange_may_in(exchange, txn, ACTION_ADMIN | ACTION_AUDIT, BYTES_NONE)};
    exchange_view_access(exchange, txn, &viewer->access);
}

/* name may be a pattern, which stands for repositories that do not exist yet. */
static void try_name(struct search *search, struct bytes name)
{
    search->is_found = search->is_found ||
                       (repository_glob_match(search->setting, name) &&
                        access_view_may(&search->viewer->access, search->actions, name));
}

static void try_repositories(struct search *search, struct bytes granted)
{
    struct bytes a = repository_glob_prefix(granted), b = repository_glob_prefix(search->setting);
    struct settings_viewer *viewer = search->viewer;
    struct bytes name;

    REPOSITORY_FOR_EACH_UNDER (name, viewer->txn, a.size > b.size ? a : b) {
        if (++viewer->work > WORK_MAX) {
            viewer->is_cut = true;
            return;
        }
        if (repository_glob_match(search->setting, name) && repository_glob_match(granted, name)) {
            viewer->work += WORK_OF_RIGHTS;
            try_name(search, name);
        }
        if (search->is_found) {
            return;
        }
    }
}

static void try_grant(void *data, struct bytes granted, unsigned actions)
{
    struct search *search = data;
    struct stage_rule rule;

    if (search->is_found || (actions & search->actions) == 0 ||
        !repository_globs_overlap(granted, search->setting)) {
        return;
    }
    try_name(search, granted);
    STAGE_RULE_FOR_EACH_NEAR (rule, search->viewer->txn, granted) {
        try_name(search, rule.pattern);
    }
    if (!search->is_found) {
        try_repositories(search, granted);
    }
}

bool setting_is_visible(struct settings_viewer *viewer, unsigned actions, struct bytes glob)
{
    struct search search = {viewer, actions, glob, false};

    if (viewer->sees_all || glob.size == 0 || access_view_may(&viewer->access, actions, glob)) {
        return true;
    }
    if (glob.size <= NAME_MAX_SIZE && bytes_find(glob, '*') >= 0) {
        access_view_patterns(&viewer->access, try_grant, &search);
    }
    return search.is_found;
}
