#include "node/access/owner_rights.h"

#include "node/access/access.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/key_holders.h"
#include "store/catalog/access/keys.h"
#include "store/catalog/access/pattern_rights.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/config/team_reading.h"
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

bool caller_reads_self(const struct access_view *view)
{
    struct rights anywhere = {.allowed = 0};
    struct bytes limits;
    struct grant grant;

    if (view->identity->scope != NULL || !access_key_limits(view, &limits)) {
        return view->identity->scope == NULL;
    }
    GRANT_FOR_EACH (grant, limits) {
        anywhere.allowed |= grant.bits & ACTIONS_ALL;
    }
    return (rights_settle(&anywhere) & ACTION_AUDIT) != 0;
}

/* --- leads who are disqualified --------------------------------------------------------------- */

/* Appends "pull,push:shop/dev/x". */
static void write_grant(struct buffer *out, const struct grant *grant)
{
    const char *joint = "";

#define X(name, action)                                                                            \
    if ((grant->bits & (action)) != 0) {                                                           \
        buffer_print(out, "%s" name, joint);                                                       \
        joint = ",";                                                                               \
    }
    ACTION_NAMES(X)
#undef X
    buffer_print(out, ":" BYTES_FMT, BYTES_ARG(grant->glob));
}

struct obstacle {
    struct bytes owner; /* Empty until an admin grant was found, if any will do. */
    bool is_granted;
    struct buffer text;
};

static void find_admin_grant(void *data, struct bytes, struct bytes grants)
{
    struct obstacle *obstacle = data;
    struct grant grant;

    GRANT_FOR_EACH (grant, grants) {
        if ((grant.bits & (ACTION_ADMIN | GRANT_DENIES)) == ACTION_ADMIN && !obstacle->is_granted) {
            obstacle->owner = obstacle->owner.size > 0 ? obstacle->owner : grant.glob;
            obstacle->is_granted = repository_glob_covers(grant.glob, obstacle->owner);
        }
    }
}

static void describe_deny_rule(void *data, struct bytes through, struct bytes grants)
{
    struct obstacle *obstacle = data;
    struct buffer *text = &obstacle->text;
    struct grant grant;

    GRANT_FOR_EACH (grant, bytes_equal_string(through, SUBJECT_ANONYMOUS) ? NO_GRANTS : grants) {
        if ((grant.bits & GRANT_DENIES) != 0 && text->size == 0 &&
            repository_globs_overlap(grant.glob, obstacle->owner)) {
            buffer_print(text, "the deny rule ");
            write_grant(text, &grant);
            buffer_print(
                text,
                " of %s" BYTES_FMT
                " overlaps it: ask an administrator to remove that rule, or to make the change",
                through.size > 0 ? "group " : "this account", BYTES_ARG(through));
        }
    }
}

static void describe_limits(const struct access_view *view, struct obstacle *obstacle)
{
    const char *joint = "this key is limited to ";
    struct bytes limits;
    struct grant grant;

    if (!access_key_limits(view, &limits) ||
        (pattern_rights_of_grants(limits, obstacle->owner) & ACTION_ADMIN) != 0) {
        return;
    }
    if (key_is_demoted(view->txn, bytes_of(view->identity->key, KEY_HASH_SIZE))) {
        buffer_print(&obstacle->text, KEY_DEMOTED_TEXT);
        return;
    }
    GRANT_FOR_EACH (grant, limits) {
        buffer_append_string(&obstacle->text, joint);
        write_grant(&obstacle->text, &grant);
        joint = " and ";
    }
    buffer_print(&obstacle->text, ": log in with your password, or with another key");
}

bool owner_explain_obstacle(const struct access_view *view, struct bytes owner, struct reason *why)
{
    struct bytes subject = bytes_of(view->identity->name, view->identity->size);
    struct obstacle obstacle = {owner};
    bool is_found;

    subject_walk(view->txn, subject, find_admin_grant, &obstacle);
    if (!obstacle.is_granted) {
        return false;
    }
    buffer_init(&obstacle.text, 4 * KEY_LIMITS_SIZE + sizeof why->text);
    if ((pattern_rights_of_subject(view->txn, subject, obstacle.owner) & ACTION_ADMIN) == 0) {
        subject_walk(view->txn, subject, describe_deny_rule, &obstacle);
    } else {
        describe_limits(view, &obstacle);
    }
    is_found = obstacle.text.size > 0;
    if (is_found) {
        reason_set(why, "%s may not change the settings of " BYTES_FMT ", because %s",
                   view->identity->name, BYTES_ARG(obstacle.owner), buffer_string(&obstacle.text));
    }
    buffer_release(&obstacle.text);
    return is_found;
}

/* --- many settings ---------------------------------------------------------------------------- */

void owner_reader_open(struct owner_reader *reader, const struct access_view *view)
{
    const struct identity *identity = view->identity;

    *reader = (struct owner_reader){.reads_all = owner_may_read(view, BYTES_NONE), .view = *view};
    if (!reader->reads_all) {
        find_patterns(view, ACTION_AUDIT, &reader->patterns);
        reader->reads_self = caller_reads_self(view);
    }
    if (reader->reads_self) {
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

static bool audits(const void *reader, struct bytes pattern)
{
    return owner_reader_sees_owner(reader, pattern);
}

bool owner_reader_reviews(const struct owner_reader *reader, enum owned_kind kind,
                          struct bytes name)
{
    return reader->reads_all ||
           (reader->patterns.n > 0 && team_reads(reader->view.txn, kind, name, audits, reader));
}

bool owner_reader_sees(const struct owner_reader *reader, enum owned_kind kind, struct bytes name)
{
    for (size_t i = 0; i < reader->groups.n && kind == OWNED_GROUP; i++) {
        if (bytes_equal(names_at(&reader->groups, i), name)) {
            return true;
        }
    }
    return (kind == OWNED_ROBOT && reader->reads_self &&
            bytes_equal_string(name, reader->view.identity->name)) ||
           owner_reader_reviews(reader, kind, name);
}
