#include "node/access/bindings.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/pack.h"
#include "base/text/document.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/glob_check.h"

/* Roles, then actions. */
static const struct {
    const char *name;
    unsigned actions;
} names[] = {{"reader", ACTION_PULL},
             {"developer", ACTION_PULL | ACTION_PUSH},
             {"approver", ACTION_PULL | ACTION_APPROVE},
             {"auditor", ACTION_PULL | ACTION_AUDIT},
#define X(name, action) {name, action},
             ACTION_NAMES(X)
#undef X
};
constexpr int N_ROLES = 4;
constexpr size_t N_NAMES = sizeof names / sizeof names[0];

unsigned action_of_name(struct bytes name)
{
    for (size_t i = 0; i < N_NAMES; i++) {
        if (bytes_equal_string(name, names[i].name)) {
            return names[i].actions;
        }
    }
    return 0;
}

json_t *action_names(unsigned actions)
{
    json_t *list = json_array();

    for (size_t i = N_ROLES; i < N_NAMES; i++) {
        if ((actions & names[i].actions) != 0) {
            json_array_append_new(list, json_string(names[i].name));
        }
    }
    return list;
}

/* --- JSON ------------------------------------------------------------------------------------- */

static enum error read_actions(const json_t *list, unsigned *actions, struct reason *why)
{
    json_t *item;
    size_t i;

    *actions = 0;
    json_array_foreach(list, i, item)
    {
        const char *text = json_string_value(item);
        unsigned action = text == NULL ? 0 : action_of_name(bytes_of_string(text));

        if (action == 0) {
            return fail(why, ERROR_INVALID,
                        "the action must be pull, push, approve, admin, add, retag, delete, "
                        "attach, promote, audit or lease, or one of the roles reader, developer, "
                        "approver and auditor, not '%.32s'",
                        text == NULL ? "(not a string)" : text);
        }
        *actions |= action;
    }
    return *actions != 0 ? OK : fail(why, ERROR_INVALID, "a grant needs a list of actions");
}

enum error grants_read(const json_t *body, const char *member, unsigned mark,
                       struct grant_list *out, struct reason *why)
{
    static const char *const allowed[] = {"repositories", "actions", NULL};
    const json_t *list = json_object_get(body, member);
    json_t *item;
    size_t i;

    if (list == NULL) {
        return OK;
    }
    if (!json_is_array(list) || out->n + json_array_size(list) > 2 * BINDINGS_MAX ||
        json_array_size(list) > BINDINGS_MAX) {
        return fail(why, ERROR_INVALID, "%s must be a list of at most %d entries", member,
                    BINDINGS_MAX);
    }
    json_array_foreach(list, i, item)
    {
        const char *glob = json_member_string(item, "repositories");
        unsigned actions;
        enum error error = document_check_members(item, member, allowed, NULL, why);

        if (error == OK) {
            error = glob_check_characters(json_member_bytes(item, "repositories"), why);
        }
        if (error == OK) {
            error = read_actions(json_object_get(item, "actions"), &actions, why);
        }
        if (error != OK) {
            return error;
        }
        out->items[out->n].glob = bytes_of_string(glob);
        out->items[out->n++].grant = actions | mark;
    }
    return OK;
}

json_t *grants_json(struct bytes packed, unsigned mark)
{
    json_t *list = json_array();
    struct grant grant;

    GRANT_FOR_EACH (grant, packed) {
        if ((grant.bits & GRANT_DENIES) == mark) {
            json_array_append_new(list, json_pack("{s:s%, s:o}", "repositories",
                                                  (const char *)grant.glob.data, grant.glob.size,
                                                  "actions", action_names(grant.bits)));
        }
    }
    return list;
}

/* --- lists ------------------------------------------------------------------------------------ */

void grants_unpack(struct bytes packed, unsigned mark, struct grant_list *out)
{
    struct grant grant;

    GRANT_FOR_EACH (grant, packed) {
        if ((grant.bits & GRANT_DENIES) == mark && out->n < 2 * BINDINGS_MAX) {
            out->items[out->n].glob = grant.glob;
            out->items[out->n++].grant = grant.bits;
        }
    }
}

void grants_pack(const struct grant_list *list, struct buffer *out)
{
    pack_array(out, list->n);
    for (size_t i = 0; i < list->n; i++) {
        pack_array(out, 2);
        pack_string(out, list->items[i].glob);
        pack_uint(out, list->items[i].grant);
    }
}

/* Remove actions from all items with this pattern and mark: a list that was given as a whole may
 * have several. False: none of them has any of the actions. */
static bool remove_actions(struct grant_list *list, struct bytes glob, unsigned actions,
                           unsigned mark)
{
    bool is_found = false;
    size_t n_kept = 0;

    for (size_t i = 0; i < list->n; i++) {
        unsigned grant = list->items[i].grant;

        if ((grant & GRANT_DENIES) == mark && bytes_equal(list->items[i].glob, glob)) {
            /* Removing one action of a combined one keeps the others. */
            if ((grant & ACTION_PUSH) != 0 && (actions & ACTION_PUSH) == 0 &&
                (actions & ACTIONS_PUSH) != 0) {
                grant = (grant & ~(unsigned)ACTION_PUSH) | ACTIONS_PUSH;
            }
            is_found |= (grant & actions) != 0;
            grant &= ~actions;
            if ((grant & ACTIONS_ALL) == 0) {
                continue;
            }
        }
        list->items[n_kept].glob = list->items[i].glob;
        list->items[n_kept++].grant = grant;
    }
    list->n = n_kept;
    return is_found;
}

enum error grants_add(struct grant_list *list, const struct grant_list *more, struct reason *why)
{
    for (size_t i = 0; i < more->n; i++) {
        struct bytes glob = more->items[i].glob;
        unsigned grant = more->items[i].grant, mark = grant & GRANT_DENIES;
        size_t k = 0;

        while (k < list->n && ((list->items[k].grant & GRANT_DENIES) != mark ||
                               !bytes_equal(list->items[k].glob, glob))) {
            k++;
        }
        if (k == list->n && list->n == 2 * BINDINGS_MAX) {
            return fail(why, ERROR_INVALID,
                        "a subject can have at most %d grants: use wider patterns", BINDINGS_MAX);
        }
        if (k == list->n) {
            list->items[list->n++].glob = glob;
            list->items[k].grant = 0;
        }
        list->items[k].grant |= grant;
    }
    return OK;
}

/* False: the list has nothing that this entry names. */
static bool take_entry(struct grant_list *list, struct bytes glob, unsigned actions, unsigned mark)
{
    unsigned parts = (actions & ACTION_PUSH) != 0 ? ACTIONS_PUSH : 0;

    if (!remove_actions(list, glob, actions, mark)) {
        return remove_actions(list, glob, parts, mark);
    }
    if (mark == 0) { /* After push is revoked, no part of it may remain. */
        (void)remove_actions(list, glob, parts, mark);
    }
    return true;
}

enum error grants_take(struct grant_list *list, const struct grant_list *less, struct reason *why)
{
    for (size_t i = 0; i < less->n; i++) {
        struct bytes glob = less->items[i].glob;
        unsigned actions = less->items[i].grant & ACTIONS_ALL;
        unsigned mark = less->items[i].grant & GRANT_DENIES;

        if (!take_entry(list, glob, actions, mark)) {
            return fail(why, ERROR_NOT_FOUND,
                        "there is no such %s with exactly the pattern " BYTES_FMT
                        ": see caisson access list",
                        mark != 0 ? "deny rule" : "grant", BYTES_ARG(glob));
        }
    }
    return OK;
}

json_t *grant_with_source_json(const struct grant *grant, struct bytes through)
{
    json_t *object = json_pack("{s:o, s:o}", "repositories", json_of_text(grant->glob), "actions",
                               action_names(grant->bits));

    if (through.size > 0) {
        json_object_set_new(
            object, "through",
            json_sprintf("%s" BYTES_FMT,
                         bytes_equal_string(through, SUBJECT_ANONYMOUS) ? "" : SUBJECT_GROUP,
                         BYTES_ARG(through)));
    }
    if ((grant->bits & (ACTION_ADMIN | GRANT_DENIES)) == ACTION_ADMIN &&
        rights_match(grant->glob, grant->bits, BYTES_NONE)) {
        json_object_set_new(object, "administers_cluster", json_true());
    }
    return object;
}
