#include "store/catalog/repositories/resolution.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/content/renames.h"
#include "store/catalog/name.h"
#include "store/catalog/remotes/known_settings.h"
#include "store/catalog/remotes/remote_settings.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/virtuals/owners.h"
#include "store/catalog/virtuals/virtuals.h"

#include <string.h>

/* --- virtual repositories --------------------------------------------------------------------- */

/* Index of the member that receives pushes; n_members: none. */
static size_t push_member(const struct virtual_record *record)
{
    return record->push.size > 0 ? virtual_find_member(record, record->push) : record->n_members;
}

static size_t choose_for_push(const struct virtual_record *record, const struct owner *owner,
                              enum virtual_state *state)
{
    size_t push = push_member(record);

    if (push == record->n_members) {
        *state = VIRTUAL_CLOSED;
    } else if (owner->state != OWNER_NOBODY && owner->member != push) {
        *state = VIRTUAL_TAKEN;
    }
    return owner->state != OWNER_NOBODY ? owner->member : push % record->n_members;
}

static size_t choose_for_pull(struct catalog_txn *txn, const struct virtual_record *record,
                              struct bytes name, const struct owner *owner,
                              enum virtual_state *state)
{
    size_t remote;

    if (owner->state != OWNER_NOBODY) {
        *state = owner->state == OWNER_UNSURE ? VIRTUAL_UNSURE : VIRTUAL_SETTLED;
        return owner->member;
    }
    remote = virtual_next_remote(txn, record, name, 0);
    if (remote == record->n_members) {
        return push_member(record) % record->n_members;
    }
    if (virtual_next_remote(txn, record, name, remote + 1) < record->n_members) {
        *state = VIRTUAL_OPEN;
    }
    return remote;
}

/* Append the member's name for the repository, unless the result is VIRTUAL_NONE. */
static enum virtual_state choose_member(struct catalog_txn *txn, struct bytes named, bool is_write,
                                        struct buffer *out)
{
    enum virtual_state state = VIRTUAL_SETTLED;
    struct virtual_record record;
    struct owner owner;
    struct bytes name;
    size_t member;

    if (!virtual_of_repository(txn, named, &record, &name)) {
        return VIRTUAL_NONE;
    }
    virtual_owner(txn, &record, name, &owner);
    member = is_write ? choose_for_push(&record, &owner, &state)
                      : choose_for_pull(txn, &record, name, &owner, &state);
    virtual_repository(txn, &record.members[member], name, out);
    return state;
}

/* --- names ------------------------------------------------------------------------------------ */

/* Only the part after the remote's name can be abbreviated, and only if it is a single
 * component. */
static bool may_be_short(struct bytes name)
{
    ptrdiff_t slash = bytes_find(name, '/');

    return slash >= 0 && bytes_find(bytes_slice(name, (size_t)slash + 1, name.size), '/') < 0;
}

bool name_resolve_member(struct catalog_txn *txn, struct bytes given, struct name_resolution *out)
{
    const struct remote_settings *settings = NULL;
    struct remote_record remote = {.is_ending = false};
    struct buffer whole;
    struct alias alias;
    bool fits;

    *out = (struct name_resolution){.virtual_state = out->virtual_state};
    if (catalog_alias(txn, given, &alias) == OK) {
        out->alias_until_ms = alias.until_ms;
        given = alias.repository;
    }
    if (remote_of_repository(txn, given, &remote)) {
        settings = known_settings(remote.settings, NULL);
        out->remote = settings != NULL && settings->is_direct ? REMOTE_OPEN : REMOTE_CLOSED;
    }
    buffer_init(&whole, NAME_MAX_SIZE);
    /* A name that the remote does not serve, such as a stage's, is short for nothing. */
    if (settings != NULL && !remote.is_ending && may_be_short(given)) {
        remote_repository_whole(settings, given, &whole);
        given = buffer_view(&whole);
    }
    fits = buffer_status(&whole) == OK && given.size > 0 && given.size <= NAME_MAX_SIZE;
    if (fits) {
        memcpy(out->repository, given.data, given.size);
        out->repository[given.size] = '\0';
    }
    buffer_release(&whole);
    return fits;
}

bool name_resolve(struct catalog_txn *txn, struct bytes used, bool is_write,
                  struct name_resolution *out)
{
    struct buffer member;
    bool fits;

    buffer_init(&member, NAME_MAX_SIZE);
    *out = (struct name_resolution){.virtual_state = choose_member(txn, used, is_write, &member)};
    fits = buffer_status(&member) == OK &&
           name_resolve_member(
               txn, out->virtual_state == VIRTUAL_NONE ? used : buffer_view(&member), out);
    buffer_release(&member);
    return fits;
}

static void visit_member(struct catalog_txn *txn, struct bytes name, name_visit visit, void *data)
{
    struct name_resolution resolution = {.virtual_state = VIRTUAL_NONE};

    if (name_resolve_member(txn, name, &resolution)) {
        visit(data, bytes_of_string(resolution.repository));
    }
}

void name_resolve_each(struct catalog_txn *txn, struct bytes named, name_visit visit, void *data)
{
    struct virtual_record record;
    struct owner owner;
    struct bytes name;
    struct buffer whole;
    bool is_settled;

    if (!virtual_of_repository(txn, named, &record, &name)) {
        visit_member(txn, named, visit, data);
        return;
    }
    virtual_owner(txn, &record, name, &owner);
    is_settled = owner.state != OWNER_NOBODY && owner.state != OWNER_UNSURE;
    buffer_init(&whole, NAME_MAX_SIZE);
    for (size_t i = 0; i < record.n_members; i++) {
        if (i != owner.member &&
            (is_settled ||
             (i != push_member(&record) && virtual_next_remote(txn, &record, name, i) != i))) {
            continue;
        }
        buffer_clear(&whole);
        virtual_repository(txn, &record.members[i], name, &whole);
        if (buffer_status(&whole) == OK) {
            visit_member(txn, buffer_view(&whole), visit, data);
        }
    }
    buffer_release(&whole);
}

/* --- patterns --------------------------------------------------------------------------------- */

static bool crosses_parts(struct bytes glob)
{
    for (size_t i = 1; i < glob.size; i++) {
        if (glob.data[i - 1] == '*' && glob.data[i] == '*') {
            return true;
        }
    }
    return false;
}

enum error name_pattern_refuse_virtual(struct bytes glob, struct bytes name, struct reason *why)
{
    return fail(why, ERROR_INVALID,
                BYTES_FMT
                " matches no repository, because " BYTES_FMT
                " is a virtual repository: use the names of its members (`caisson virtual list`)",
                BYTES_ARG(glob), BYTES_ARG(name));
}

/* The sentences name no member and no new name, which the caller may not be allowed to know. */
enum error name_pattern_check(struct catalog_txn *txn, struct bytes glob, struct reason *why)
{
    struct name_resolution whole = {.virtual_state = VIRTUAL_NONE};
    struct virtual_record record;
    struct bytes rest;

    if (glob.size == 0) {
        return OK;
    }
    if (virtual_of_repository(txn, glob, &record, &rest)) {
        return name_pattern_refuse_virtual(glob, record.name, why);
    }
    if (crosses_parts(glob) || !name_resolve_member(txn, glob, &whole) ||
        bytes_equal_string(glob, whole.repository)) {
        return OK;
    }
    return whole.alias_until_ms != 0
               ? fail(why, ERROR_INVALID,
                      BYTES_FMT
                      " is the old name of a repository: use the new name (`caisson alias list`)",
                      BYTES_ARG(glob))
               : fail(why, ERROR_INVALID, BYTES_FMT " is a short name: write %s", BYTES_ARG(glob),
                      whole.repository);
}

bool name_pattern_is_backed(struct catalog_txn *txn, struct bytes glob, struct bytes other)
{
    struct name_resolution whole = {.virtual_state = VIRTUAL_NONE};
    struct virtual_record record;
    struct bytes rest;
    bool is_backed = false;

    if (!virtual_of_repository(txn, glob, &record, &rest)) {
        return name_resolve_member(txn, glob, &whole) &&
               repository_glob_match(other, bytes_of_string(whole.repository));
    }
    for (size_t i = 0; i < record.n_members && !is_backed; i++) {
        is_backed = repository_glob_reaches(other, record.members[i].name);
    }
    return is_backed;
}

/* --- in auth contexts: one [used, is write, repository] after the other ----------------------- */

void name_resolution_pack(struct buffer *out, struct bytes used, bool is_write,
                          const struct name_resolution *resolution)
{
    pack_array(out, 3);
    pack_string(out, used);
    pack_bool(out, is_write);
    pack_text(out, resolution->repository);
}

enum error name_resolutions_check(struct catalog_txn *txn, struct bytes list, struct reason *why)
{
    struct unpacker in;

    unpack_start(&in, list);
    while (in.rest.size > 0) {
        struct bytes used, repository;
        struct name_resolution now;
        bool is_write;

        unpack_array_of(&in, 3);
        used = unpack_string(&in, NAME_MAX_SIZE);
        is_write = unpack_bool(&in);
        repository = unpack_string(&in, NAME_MAX_SIZE);
        if (unpack_status(&in) != OK || !repository_name_is_valid(used)) {
            return fail(why, ERROR_INVALID,
                        "cannot decode the repository names in the authentication context");
        }
        if (!name_resolve(txn, used, is_write, &now) ||
            !bytes_equal_string(repository, now.repository) || now.virtual_state == VIRTUAL_TAKEN ||
            now.virtual_state == VIRTUAL_CLOSED) {
            return fail(why, ERROR_UNAVAILABLE,
                        "the name " BYTES_FMT
                        " has just been reassigned to another repository: try again",
                        BYTES_ARG(used));
        }
    }
    return OK;
}
