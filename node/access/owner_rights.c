#include "node/access/owner_rights.h"

#include "node/access/access.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/glob_pairs.h"

#include <stdlib.h>

/* Like access_view_may_all(), also for the cluster. No command comes to depend on the answer. */
static bool has_right(const struct access_view *view, unsigned action, struct bytes owner)
{
    struct identity identity = *view->identity;
    struct access_view quiet = *view;

    identity.rights = NULL;
    quiet.identity = &identity;
    return access_view_may(&quiet, action, BYTES_NONE) ||
           access_view_may_all(&quiet, action, owner);
}

bool owner_may_read(const struct access_view *view, struct bytes owner)
{
    return has_right(view, ACTION_AUDIT, owner);
}

bool owner_may_change(const struct access_view *view, struct bytes owner)
{
    return access_view_may(view, ACTION_ADMIN, BYTES_NONE) ||
           access_view_may_all(view, ACTION_ADMIN, owner);
}

/* --- the caller's own patterns ---------------------------------------------------------------- */

struct pattern_search {
    unsigned action;
    struct names *found;
};

static void add_pattern(void *data, struct bytes glob, unsigned actions)
{
    const struct pattern_search *search = data;

    if ((actions & search->action) != 0) {
        names_add(search->found, glob);
    }
}

/* Each owner on which the caller has the action lies within one of these patterns. */
static void find_patterns(const struct access_view *view, unsigned action, struct names *out)
{
    access_view_patterns(view, add_pattern, &(struct pattern_search){action, out});
}

bool owner_rights_exist(const struct access_view *view, unsigned action)
{
    struct names patterns = {.n = 0};
    bool exist = false;

    find_patterns(view, action, &patterns);
    for (size_t i = 0; i < patterns.n && !exist; i++) {
        exist = has_right(view, action, names_at(&patterns, i));
    }
    free(patterns.more);
    return exist;
}

/* --- many settings ---------------------------------------------------------------------------- */

void owner_reader_open(struct owner_reader *reader, const struct access_view *view)
{
    const struct identity *identity = view->identity;

    *reader = (struct owner_reader){.reads_all = owner_may_read(view, BYTES_NONE), .view = *view};
    if (!reader->reads_all) {
        find_patterns(view, ACTION_AUDIT, &reader->patterns);
        subject_groups(view->txn, bytes_of(identity->name, identity->size), &reader->groups);
    }
}

void owner_reader_close(struct owner_reader *reader)
{
    free(reader->patterns.more);
    free(reader->groups.more);
}

bool owner_reader_sees_owner(const struct owner_reader *reader, struct bytes owner)
{
    for (size_t i = 0; i < reader->patterns.n && owner.size > 0; i++) {
        if (repository_glob_covers(names_at(&reader->patterns, i), owner)) {
            return owner_may_read(&reader->view, owner);
        }
    }
    return reader->reads_all;
}

bool owner_reader_sees(const struct owner_reader *reader, enum owned_kind kind, struct bytes name)
{
    for (size_t i = 0; i < reader->groups.n && kind == OWNED_GROUP; i++) {
        if (bytes_equal(names_at(&reader->groups, i), name)) {
            return true;
        }
    }
    return reader->reads_all ||
           owner_reader_sees_owner(reader, catalog_owner(reader->view.txn, kind, name));
}
