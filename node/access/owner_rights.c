#include "node/access/owner_rights.h"

#include "node/access/access.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/glob_pairs.h"

#include <stdlib.h>
#include <string.h>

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

/* A pattern can only cover an owner that contains each of its texts between wildcards. This rules
 * out other teams in a fraction of the time of repository_glob_covers(). */
static bool may_cover(struct bytes pattern, struct bytes owner)
{
    while (pattern.size > 0) {
        ptrdiff_t star = bytes_find(pattern, '*');
        size_t size = star >= 0 ? (size_t)star : pattern.size;

        if (size > 0 && memmem(owner.data, owner.size, pattern.data, size) == NULL) {
            return false;
        }
        pattern = star >= 0 ? bytes_slice(pattern, size + 1, pattern.size) : BYTES_NONE;
    }
    return true;
}

bool owner_reader_sees_owner(const struct owner_reader *reader, struct bytes owner)
{
    for (size_t i = 0; i < reader->patterns.n && owner.size > 0; i++) {
        struct bytes pattern = names_at(&reader->patterns, i);

        if (may_cover(pattern, owner) && repository_glob_covers(pattern, owner)) {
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
