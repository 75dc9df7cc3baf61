/* Owners of names in virtual repositories: the member that answers, and virtual.owner.
 *
 *   TABLE_OWNERS: virtual, name -> [member, is sure, since_ms] */

#include "store/catalog/virtuals/owners.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/apply.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/keys.h"
#include "store/catalog/level.h"
#include "store/catalog/name.h"
#include "store/catalog/remotes/known_settings.h"
#include "store/catalog/remotes/remote_settings.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"
#include "store/catalog/virtuals/virtuals.h"

#include <stdio.h>

/* The maximum size of a repository's full name, in bytes. */
constexpr unsigned WHOLE_MAX = VIRTUAL_NAME_MAX + 1u + NAME_MAX_SIZE + 32u;

static struct bytes first_part(struct bytes repository)
{
    ptrdiff_t end = bytes_find(repository, '/');

    return end < 0 ? BYTES_NONE : bytes_slice(repository, 0, (size_t)end);
}

/* --- members ---------------------------------------------------------------------------------- */

static void plain_name(struct bytes member, struct bytes name, struct buffer *out)
{
    buffer_append(out, member);
    buffer_append_byte(out, '/');
    buffer_append(out, name);
}

/* The remote's own name for "hub/nginx". */
static void remote_name(const struct remote_record *remote, struct bytes name, struct buffer *out)
{
    const struct remote_settings *settings = known_settings(remote->settings, NULL);
    struct buffer plain;

    buffer_init(&plain, WHOLE_MAX);
    plain_name(remote->name, name, &plain);
    if (settings != NULL) {
        remote_repository_whole(settings, buffer_view(&plain), out);
    } else {
        buffer_append(out, buffer_view(&plain));
    }
    buffer_release(&plain);
}

void virtual_repository(struct catalog_txn *txn, const struct virtual_member *member,
                        struct bytes name, struct buffer *out)
{
    struct remote_record remote;

    /* Only names with one part can have a different one there. */
    if (bytes_find(name, '/') < 0 && catalog_remote(txn, member->name, &remote) == OK) {
        remote_name(&remote, name, out);
    } else {
        plain_name(member->name, name, out);
    }
}

static bool member_has(struct catalog_txn *txn, const struct virtual_member *member,
                       struct bytes name)
{
    struct buffer repository;
    bool has;

    buffer_init(&repository, WHOLE_MAX);
    virtual_repository(txn, member, name, &repository);
    has = catalog_repository_exists(txn, buffer_view(&repository)) == OK;
    buffer_release(&repository);
    return has;
}

size_t virtual_next_remote(struct catalog_txn *txn, const struct virtual_record *record,
                           struct bytes name, size_t from)
{
    size_t i = from;

    for (; i < record->n_members; i++) {
        struct remote_record remote;
        const struct remote_settings *settings;
        struct buffer whole;
        bool may_have;

        if (catalog_remote(txn, record->members[i].name, &remote) != OK) {
            continue;
        }
        buffer_init(&whole, WHOLE_MAX);
        remote_name(&remote, name, &whole);
        settings = known_settings(remote.settings, NULL);
        may_have = settings != NULL && !remote.is_ending &&
                   remote_settings_allow_at(catalog_level(txn), settings,
                                            remote_upstream_name(buffer_view(&whole)));
        buffer_release(&whole);
        if (may_have) {
            break;
        }
    }
    return i;
}

/* --- the owner -------------------------------------------------------------------------------- */

static bool claims(const struct virtual_member *member, struct bytes name)
{
    struct bytes claim;

    NAME_FOR_EACH (claim, member->claims) {
        if (repository_glob_match(claim, name)) {
            return true;
        }
    }
    return false;
}

/* False: there is no decision, or it is for a former member. */
static bool read_decision(struct catalog_txn *txn, const struct virtual_record *record,
                          struct bytes name, struct owner *out)
{
    struct table_key key = key_of_names(record->name, name);
    struct unpacker in;
    struct bytes value, member;
    bool is_sure;

    if (table_get(txn, TABLE_OWNERS, table_key_view(&key), &value) != OK) {
        return false;
    }
    unpack_start(&in, value);
    unpack_array_of(&in, 3);
    member = unpack_string(&in, NAME_MAX_SIZE);
    is_sure = unpack_bool(&in);
    out->since_ms = unpack_uint(&in);
    record_check(&in, TABLE_OWNERS);
    out->state = is_sure ? OWNER_DECIDED : OWNER_UNSURE;
    out->member = virtual_find_member(record, member);
    return out->member < record->n_members;
}

/* The first member that has it. A remote's cached repository does not count while an earlier remote
 * has not been asked. */
static size_t first_with(struct catalog_txn *txn, const struct virtual_record *record,
                         struct bytes name)
{
    struct remote_record remote;
    bool is_open = false;

    for (size_t i = 0; i < record->n_members; i++) {
        bool has_it = member_has(txn, &record->members[i], name), is_remote;

        if (has_it && !is_open) {
            return i;
        }
        is_remote = catalog_remote(txn, record->members[i].name, &remote) == OK;
        if (has_it && !is_remote) {
            return i;
        }
        is_open = is_open || (is_remote && virtual_next_remote(txn, record, name, i) == i);
    }
    return record->n_members;
}

void virtual_owner(struct catalog_txn *txn, const struct virtual_record *record, struct bytes name,
                   struct owner *out)
{
    size_t i = 0;

    *out = (struct owner){.state = OWNER_CLAIMS};
    while (i < record->n_members && !claims(&record->members[i], name)) {
        i++;
    }
    out->member = i;
    if (i < record->n_members || !repository_name_is_valid(name)) {
        out->state = i < record->n_members ? OWNER_CLAIMS : OWNER_NOBODY;
        return;
    }
    if (!read_decision(txn, record, name, out)) {
        out->since_ms = 0;
        out->member = first_with(txn, record, name);
        out->state = out->member < record->n_members ? OWNER_HAS : OWNER_NOBODY;
    }
}

/* --- decisions -------------------------------------------------------------------------------- */

static void decide(struct catalog_txn *txn, const struct virtual_record *record, struct bytes name,
                   size_t member, bool is_sure, uint64_t time_ms)
{
    struct table_key key = key_of_names(record->name, name);
    struct buffer value;

    buffer_init(&value, VIRTUAL_NAME_MAX + 32);
    pack_array(&value, 3);
    pack_string(&value, record->members[member].name);
    pack_bool(&value, is_sure);
    pack_uint(&value, time_ms);
    CHECK(buffer_status(&value) == OK);
    table_put(txn, TABLE_OWNERS, table_key_view(&key), buffer_view(&value));
    buffer_release(&value);
}

/* The key of the virtual's first decision. False: there is none. */
static bool first_decision(struct catalog_txn *txn, struct bytes virtual_name,
                           struct table_key *out)
{
    struct table_key prefix = key_of_names(virtual_name, BYTES_NONE);

    return table_first_key(table_cursor_under(txn, TABLE_OWNERS, table_key_view(&prefix)), out);
}

bool owners_are_left(struct catalog_txn *txn, struct bytes virtual_name)
{
    struct table_key key;

    return first_decision(txn, virtual_name, &key);
}

bool owners_forget(struct catalog_txn *txn, struct bytes virtual_name, size_t max)
{
    struct table_key key;

    for (size_t n = 0; first_decision(txn, virtual_name, &key); n++) {
        if (n == max) {
            return false;
        }
        CHECK(table_delete(txn, TABLE_OWNERS, table_key_view(&key)) == OK);
    }
    return true;
}

/* --- creation and deletion of repositories ---------------------------------------------------- */

/* A name in a virtual that leads to a repository. */
struct way {
    struct virtual_record record;
    struct bytes name;
    size_t member; /* The repository's member. */
};

/* The names in all virtuals that lead to one repository. It holds no cursor and borrows nothing
 * from the catalog, so the caller may write between steps. */
struct ways {
    struct catalog_txn *txn;
    struct bytes member;
    struct bytes names[2]; /* The whole name within the member, and the short one or none. */
    char virtuals[VIRTUALS_MAX][VIRTUAL_NAME_MAX + 1]; /* Those with the member. */
    size_t n_virtuals, step;
};

/* "nginx" for Docker Hub's "library/nginx". Empty: the repository has no short name. */
static struct bytes short_name(struct catalog_txn *txn, struct bytes repository)
{
    const struct bytes library = BYTES_LITERAL("library/");
    struct bytes name = remote_upstream_name(repository), rest;
    struct remote_record remote;
    struct buffer whole;
    bool is_same;

    rest = bytes_slice(name, library.size, name.size);
    if (!bytes_starts_with(name, library) || bytes_find(rest, '/') >= 0 ||
        !remote_of_repository(txn, repository, &remote)) {
        return BYTES_NONE;
    }
    buffer_init(&whole, WHOLE_MAX);
    remote_name(&remote, rest, &whole);
    is_same = bytes_equal(buffer_view(&whole), repository);
    buffer_release(&whole);
    return is_same ? rest : BYTES_NONE;
}

/* The repository need not exist. */
static void ways_start(struct ways *ways, struct catalog_txn *txn, struct bytes repository)
{
    struct virtual_record record;

    ways->txn = txn;
    ways->member = first_part(repository);
    ways->n_virtuals = ways->step = 0;
    if (table_count(txn, TABLE_VIRTUALS) == 0 || ways->member.size == 0) {
        return;
    }
    VIRTUAL_FOR_EACH (record, txn) {
        if (virtual_find_member(&record, ways->member) < record.n_members) {
            CHECK(ways->n_virtuals < VIRTUALS_MAX);
            snprintf(ways->virtuals[ways->n_virtuals++], sizeof ways->virtuals[0], BYTES_FMT,
                     BYTES_ARG(record.name));
        }
    }
    if (ways->n_virtuals > 0) {
        ways->names[0] = remote_upstream_name(repository);
        ways->names[1] = short_name(txn, repository);
    }
}

static bool ways_next(struct ways *ways, struct way *out)
{
    while (ways->step < 2 * ways->n_virtuals) {
        size_t step = ways->step++;

        out->name = ways->names[step % 2];
        if (out->name.size > 0 &&
            catalog_virtual(ways->txn, bytes_of_string(ways->virtuals[step / 2]), &out->record) ==
                OK) {
            out->member = virtual_find_member(&out->record, ways->member);
            return true;
        }
    }
    return false;
}

void owners_see_begin(struct catalog_txn *txn, struct bytes repository, uint64_t time_ms)
{
    struct owner owner;
    struct ways ways;
    struct way way;

    for (ways_start(&ways, txn, repository); ways_next(&ways, &way);) {
        virtual_owner(txn, &way.record, way.name, &owner);
        if (owner.state == OWNER_HAS && way.member < owner.member) {
            decide(txn, &way.record, way.name, owner.member, true, time_ms);
        } else if (owner.state == OWNER_NOBODY) {
            size_t remote = virtual_next_remote(txn, &way.record, way.name, 0);
            bool is_remote = remote_of_repository(txn, repository, NULL);

            if (!is_remote && remote < way.record.n_members) {
                decide(txn, &way.record, way.name, way.member, false, time_ms);
            } else if (is_remote && remote == way.member) {
                /* Another remote may come first after a change of the allowed names. */
                decide(txn, &way.record, way.name, way.member, true, time_ms);
            }
        }
    }
}

void owners_see_end(struct catalog_txn *txn, struct bytes repository, uint64_t time_ms)
{
    struct owner owner;
    struct ways ways;
    struct way way;

    for (ways_start(&ways, txn, repository); ways_next(&ways, &way);) {
        virtual_owner(txn, &way.record, way.name, &owner);
        if (owner.state == OWNER_HAS && way.member == owner.member) {
            decide(txn, &way.record, way.name, owner.member, true, time_ms);
        }
    }
}

/* --- pushes ----------------------------------------------------------------------------------- */

static enum error refuse_taken(struct catalog_txn *txn, const struct way *way,
                               const struct owner *owner, struct reason *why)
{
    const struct virtual_record *record = &way->record;
    struct bytes member = record->members[way->member].name,
                 theirs = record->members[owner->member].name;
    bool is_old = replays_below(txn, LEVEL_7);

    return fail(why, ERROR_NAME_TAKEN,
                BYTES_FMT
                "/" BYTES_FMT " is taken: it is served from " BYTES_FMT ", and a push to " BYTES_FMT
                " would replace it. Choose another name, or ask an administrator to assign this "
                "name to " BYTES_FMT ": caisson virtual %s " BYTES_FMT " --%s " BYTES_FMT
                "='" BYTES_FMT "'",
                BYTES_ARG(record->name), BYTES_ARG(way->name), BYTES_ARG(theirs), BYTES_ARG(member),
                BYTES_ARG(member), is_old ? "put" : "update", BYTES_ARG(record->name),
                is_old ? "claims" : "add-claim", BYTES_ARG(member), BYTES_ARG(way->name));
}

enum error owners_admit(struct catalog_txn *txn, struct bytes repository, struct reason *why)
{
    struct owner owner;
    struct ways ways;
    struct way way;
    struct virtual_record record;
    struct bytes name;

    if (table_count(txn, TABLE_VIRTUALS) == 0 || catalog_repository_exists(txn, repository) == OK) {
        return OK;
    }
    if (virtual_of_repository(txn, repository, &record, &name)) {
        return fail(why, ERROR_DENIED,
                    BYTES_FMT
                    " is a virtual repository, which stores no content: push to one of its members",
                    BYTES_ARG(record.name));
    }
    for (ways_start(&ways, txn, repository); ways_next(&ways, &way);) {
        virtual_owner(txn, &way.record, way.name, &owner);
        if ((owner.state == OWNER_HAS || owner.state == OWNER_DECIDED) &&
            way.member < owner.member) {
            return refuse_taken(txn, &way, &owner, why);
        }
    }
    return OK;
}

bool owners_question(struct catalog_txn *txn, struct bytes repository, struct owner_lookup *out)
{
    struct owner owner;
    struct ways ways;
    struct way way;

    out->name[0] = '\0';
    if (table_count(txn, TABLE_VIRTUALS) == 0 || !repository_name_is_valid(repository) ||
        remote_of_repository(txn, repository, NULL) ||
        catalog_repository_exists(txn, repository) == OK) {
        return false;
    }
    for (ways_start(&ways, txn, repository); ways_next(&ways, &way);) {
        virtual_owner(txn, &way.record, way.name, &owner);
        if (owner.state == OWNER_NOBODY &&
            virtual_next_remote(txn, &way.record, way.name, 0) < way.record.n_members) {
            snprintf(out->name, sizeof out->name, BYTES_FMT, BYTES_ARG(way.name));
            snprintf(out->virtual_name, sizeof out->virtual_name, BYTES_FMT,
                     BYTES_ARG(way.record.name));
            snprintf(out->member, sizeof out->member, BYTES_FMT, BYTES_ARG(ways.member));
            return true;
        }
    }
    return false;
}

/* --- virtual.owner: [virtual, name, member, is sure] ------------------------------------------ */

void command_virtual_owner(struct buffer *out, const struct command_id *id, struct bytes actor,
                           const struct owner_lookup *question, struct bytes member, bool is_sure)
{
    command_begin(out, COMMAND_VIRTUAL_OWNER, id, actor);
    pack_array(out, 4);
    pack_text(out, question->virtual_name);
    pack_text(out, question->name);
    pack_string(out, member);
    pack_bool(out, is_sure);
}

void apply_virtual_owner(const struct command_context *context, struct unpacker *body,
                         struct outcome *outcome)
{
    struct bytes virtual_name, name, member;
    struct virtual_record record;
    struct owner owner;
    bool is_sure;
    size_t at;

    unpack_array_of(body, 4);
    virtual_name = unpack_string(body, NAME_MAX_SIZE);
    name = unpack_string(body, NAME_MAX_SIZE);
    member = unpack_string(body, NAME_MAX_SIZE);
    is_sure = unpack_bool(body);
    if (!body_check(body, outcome)) {
        return;
    }
    if (!repository_name_is_valid(name)) {
        (void)outcome_fail(outcome, ERROR_INVALID, "invalid repository name");
        return;
    }
    if (catalog_virtual(context->txn, virtual_name, &record) != OK) {
        (void)outcome_fail(outcome, ERROR_NOT_FOUND, "there is no virtual repository " BYTES_FMT,
                           BYTES_ARG(virtual_name));
        return;
    }
    at = virtual_find_member(&record, member);
    if (at == record.n_members) {
        (void)outcome_fail(outcome, ERROR_CONFLICT, BYTES_FMT " is not a member of " BYTES_FMT,
                           BYTES_ARG(member), BYTES_ARG(virtual_name));
        return;
    }
    virtual_owner(context->txn, &record, name, &owner);
    if (owner.state == OWNER_NOBODY || (owner.state == OWNER_UNSURE && is_sure)) {
        decide(context->txn, &record, name, at, is_sure, context->stamp_ms);
    }
}
