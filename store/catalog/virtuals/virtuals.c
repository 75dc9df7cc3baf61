/* Virtual repositories: virtual.put and virtual.delete.
 *
 *   TABLE_VIRTUALS: name -> [push, changed_ms, [[member, [claim, ...]], ...]] */

#include "store/catalog/virtuals/virtuals.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/apply.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/name.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/stage_rules.h"
#include "store/catalog/table.h"
#include "store/catalog/virtuals/owners.h"

constexpr unsigned RECORD_MAX = VIRTUAL_MEMBERS_MAX * (VIRTUAL_NAME_MAX + 16u) +
                                VIRTUAL_CLAIMS_SIZE + VIRTUAL_NAME_MAX + 64u;

/* --- records ---------------------------------------------------------------------------------- */

static void members_pack(struct buffer *out, const struct virtual_record *record)
{
    pack_array(out, record->n_members);
    for (size_t i = 0; i < record->n_members; i++) {
        const struct virtual_member *member = &record->members[i];

        pack_array(out, 2);
        pack_string(out, member->name);
        if (member->claims.size > 0) {
            buffer_append(out, member->claims);
        } else {
            pack_array(out, 0);
        }
    }
}

/* False: there are too many. */
static bool members_unpack(struct unpacker *in, struct virtual_record *out)
{
    size_t n = unpack_array(in);

    if (n > VIRTUAL_MEMBERS_MAX) {
        return false;
    }
    for (out->n_members = 0; out->n_members < n; out->n_members++) {
        unpack_array_of(in, 2);
        out->members[out->n_members].name = unpack_string(in, NAME_MAX_SIZE);
        out->members[out->n_members].claims = unpack_raw(in);
    }
    return true;
}

void virtual_unpack(struct bytes name, struct bytes value, struct virtual_record *out)
{
    struct unpacker in;
    bool is_whole;

    out->name = name;
    unpack_start(&in, value);
    unpack_array_of(&in, 3);
    out->push = unpack_string(&in, NAME_MAX_SIZE);
    out->changed_ms = unpack_uint(&in);
    is_whole = members_unpack(&in, out);
    CHECK(is_whole);
    record_check(&in, TABLE_VIRTUALS);
}

enum error catalog_virtual(struct catalog_txn *txn, struct bytes name, struct virtual_record *out)
{
    struct bytes value;

    if (name.size == 0 || name.size > VIRTUAL_NAME_MAX ||
        table_get(txn, TABLE_VIRTUALS, name, &value) != OK) {
        return ERROR_NOT_FOUND;
    }
    virtual_unpack(name, value, out);
    return OK;
}

bool virtual_next(struct table_cursor *cursor, struct virtual_record *out)
{
    if (!table_cursor_next(cursor)) {
        return false;
    }
    virtual_unpack(cursor->key, cursor->value, out);
    return true;
}

bool virtual_of_repository(struct catalog_txn *txn, struct bytes repository,
                           struct virtual_record *out, struct bytes *name)
{
    ptrdiff_t end = bytes_find(repository, '/');

    if (end <= 0 || catalog_virtual(txn, bytes_slice(repository, 0, (size_t)end), out) != OK ||
        stage_overrules(txn, repository)) {
        return false;
    }
    *name = bytes_slice(repository, (size_t)end + 1, repository.size);
    return true;
}

size_t virtual_find_member(const struct virtual_record *record, struct bytes member)
{
    size_t i = 0;

    while (i < record->n_members && !bytes_equal(record->members[i].name, member)) {
        i++;
    }
    return i;
}

bool virtual_with_member(struct catalog_txn *txn, struct bytes member, struct buffer *out)
{
    struct virtual_record record;

    VIRTUAL_FOR_EACH (record, txn) {
        if (virtual_find_member(&record, member) < record.n_members) {
            buffer_append(out, record.name);
            return true;
        }
    }
    return false;
}

/* --- virtual.put: [name, push, members as in the record] -------------------------------------- */

void command_virtual_put(struct buffer *out, const struct command_id *id, struct bytes actor,
                         const struct virtual_record *record)
{
    PRE(record->n_members <= VIRTUAL_MEMBERS_MAX);
    command_begin(out, COMMAND_VIRTUAL_PUT, id, actor);
    pack_array(out, 3);
    pack_string(out, record->name);
    pack_string(out, record->push);
    members_pack(out, record);
}

static bool is_first_part(struct bytes name)
{
    return name.size <= VIRTUAL_NAME_MAX && repository_name_is_valid(name) &&
           bytes_find(name, '/') < 0;
}

/* Only characters of names, and '*'. */
static bool claim_is_valid(struct bytes claim)
{
    for (size_t i = 0; i < claim.size; i++) {
        uint8_t c = claim.data[i];

        if ((c < 'a' || c > 'z') && (c < '0' || c > '9') && c != '/' && c != '*' && c != '.' &&
            c != '_' && c != '-') {
            return false;
        }
    }
    return claim.size > 0 && claim.data[0] != '/' && claim.data[claim.size - 1] != '/';
}

static bool claims_are_valid(const struct virtual_member *member, struct outcome *outcome)
{
    struct unpacker in;
    size_t n;

    unpack_start(&in, member->claims);
    n = unpack_array(&in);
    for (size_t i = 0; i < n && outcome->error == OK; i++) {
        struct bytes claim = unpack_string(&in, NAME_MAX_SIZE);

        if (!claim_is_valid(claim)) {
            (void)outcome_fail(
                outcome, ERROR_INVALID,
                "the claim '" BYTES_FMT
                "' is not a valid repository pattern: leave out the member's name, as in 'acme/**'",
                BYTES_ARG(claim));
        }
    }
    if (outcome->error == OK && unpack_end(&in) != OK) {
        (void)outcome_fail(outcome, ERROR_INVALID, "the claims must be a list of patterns");
    }
    return outcome->error == OK;
}

static bool member_is_valid(struct catalog_txn *txn, const struct virtual_record *record, size_t i,
                            struct outcome *outcome)
{
    const struct virtual_member *member = &record->members[i];
    struct virtual_record other;

    if (!is_first_part(member->name)) {
        (void)outcome_fail(outcome, ERROR_INVALID,
                           "a member must be a remote or the first part of repository names, such "
                           "as apps for apps/acme/web");
    } else if (virtual_find_member(record, member->name) != i) {
        (void)outcome_fail(outcome, ERROR_INVALID, "the member " BYTES_FMT " is listed twice",
                           BYTES_ARG(member->name));
    } else if (bytes_equal(member->name, record->name) ||
               catalog_virtual(txn, member->name, &other) == OK) {
        (void)outcome_fail(outcome, ERROR_INVALID,
                           "the member " BYTES_FMT
                           " is a virtual repository: list its members instead",
                           BYTES_ARG(member->name));
    }
    return outcome->error == OK && claims_are_valid(member, outcome);
}

static bool members_are_valid(struct catalog_txn *txn, const struct virtual_record *record,
                              struct outcome *outcome)
{
    struct remote_record remote;
    size_t size = 0;

    if (record->n_members == 0) {
        (void)outcome_fail(outcome, ERROR_INVALID,
                           "a virtual repository requires at least one member");
    }
    for (size_t i = 0; i < record->n_members && outcome->error == OK; i++) {
        (void)member_is_valid(txn, record, i, outcome);
        size += record->members[i].claims.size;
    }
    if (outcome->error == OK && size > VIRTUAL_CLAIMS_SIZE) {
        (void)outcome_fail(outcome, ERROR_INVALID,
                           "the claims are longer than %u bytes: use wider patterns",
                           VIRTUAL_CLAIMS_SIZE);
    }
    if (outcome->error != OK || record->push.size == 0) {
        return outcome->error == OK;
    }
    if (virtual_find_member(record, record->push) == record->n_members) {
        (void)outcome_fail(outcome, ERROR_INVALID, "the push target " BYTES_FMT " is not a member",
                           BYTES_ARG(record->push));
    } else if (catalog_remote(txn, record->push, &remote) == OK) {
        (void)outcome_fail(outcome, ERROR_INVALID,
                           BYTES_FMT " is a remote, which accepts no pushes: choose another member",
                           BYTES_ARG(record->push));
    }
    return outcome->error == OK;
}

static bool has_repositories(struct catalog_txn *txn, struct bytes name)
{
    struct table_key prefix = remote_prefix(name);
    struct bytes view = table_key_view(&prefix);

    return catalog_next_repository(txn, view, view).size > 0;
}

/* Can a new virtual have this name? */
static bool name_is_free(struct catalog_txn *txn, struct bytes name, struct outcome *outcome)
{
    struct remote_record remote;
    struct buffer other;

    buffer_init(&other, VIRTUAL_NAME_MAX);
    if (table_count(txn, TABLE_VIRTUALS) >= VIRTUALS_MAX) {
        (void)outcome_fail(outcome, ERROR_DENIED,
                           "a cluster can have at most %u virtual repositories", VIRTUALS_MAX);
    } else if (catalog_remote(txn, name, &remote) == OK) {
        (void)outcome_fail(outcome, ERROR_CONFLICT, "a remote named " BYTES_FMT " already exists",
                           BYTES_ARG(name));
    } else if (virtual_with_member(txn, name, &other)) {
        (void)outcome_fail(outcome, ERROR_CONFLICT,
                           BYTES_FMT " is a member of the virtual repository %s, so it cannot be a "
                                     "virtual repository itself",
                           BYTES_ARG(name), buffer_string(&other));
    } else if (has_repositories(txn, name)) {
        (void)outcome_fail(outcome, ERROR_CONFLICT,
                           "there are repositories under " BYTES_FMT
                           "/: choose another name for the "
                           "virtual repository, or delete them first",
                           BYTES_ARG(name));
    } else if (owners_are_left(txn, name)) {
        (void)outcome_fail(outcome, ERROR_BUSY,
                           "the virtual repository " BYTES_FMT
                           " is still being deleted: repeat the deletion, then create it again",
                           BYTES_ARG(name));
    }
    buffer_release(&other);
    return outcome->error == OK;
}

static void virtual_store(const struct command_context *context,
                          const struct virtual_record *record)
{
    struct buffer value;

    buffer_init(&value, RECORD_MAX);
    pack_array(&value, 3);
    pack_string(&value, record->push);
    pack_uint(&value, context->stamp_ms);
    members_pack(&value, record);
    CHECK(buffer_status(&value) == OK);
    table_put(context->txn, TABLE_VIRTUALS, record->name, buffer_view(&value));
    buffer_release(&value);
}

void apply_virtual_put(const struct command_context *context, struct unpacker *body,
                       struct outcome *outcome)
{
    struct virtual_record record = {.n_members = 0}, old;
    bool is_whole;

    unpack_array_of(body, 3);
    record.name = unpack_string(body, NAME_MAX_SIZE);
    record.push = unpack_string(body, NAME_MAX_SIZE);
    is_whole = members_unpack(body, &record);
    if (!is_whole) {
        (void)outcome_fail(outcome, ERROR_INVALID,
                           "a virtual repository can have at most %u members", VIRTUAL_MEMBERS_MAX);
        return;
    }
    if (!body_check(body, outcome)) {
        return;
    }
    if (!is_first_part(record.name) || bytes_equal_string(record.name, "v2")) {
        (void)outcome_fail(outcome, ERROR_INVALID,
                           "invalid name for a virtual repository: it becomes the first part of "
                           "repository names, so use lower-case letters and digits with '.', '_' "
                           "or '-' between them, at most %u bytes, and not v2",
                           VIRTUAL_NAME_MAX);
    } else if ((catalog_virtual(context->txn, record.name, &old) == OK ||
                name_is_free(context->txn, record.name, outcome)) &&
               members_are_valid(context->txn, &record, outcome)) {
        virtual_store(context, &record);
    }
}

/* --- virtual.delete: [name] -> is more left? -------------------------------------------------- */

void command_virtual_delete(struct buffer *out, const struct command_id *id, struct bytes actor,
                            struct bytes name)
{
    command_begin(out, COMMAND_VIRTUAL_DELETE, id, actor);
    pack_array(out, 1);
    pack_string(out, name);
}

bool virtual_delete_has_more(const struct command_result *result)
{
    struct unpacker in;
    bool has_more;

    unpack_start(&in, result->body);
    has_more = unpack_bool(&in);
    return unpack_end(&in) == OK && has_more;
}

void apply_virtual_delete(const struct command_context *context, struct unpacker *body,
                          struct outcome *outcome)
{
    const size_t most = context->is_carried ? VIRTUAL_DELETE_MAX / VIRTUALS_MAX
                                            : VIRTUAL_DELETE_MAX;
    struct bytes name;
    bool is_there;

    unpack_array_of(body, 1);
    name = unpack_string(body, NAME_MAX_SIZE);
    if (!body_check(body, outcome)) {
        return;
    }
    is_there = is_first_part(name) && table_delete(context->txn, TABLE_VIRTUALS, name) == OK;
    if (!is_there && (!is_first_part(name) || !owners_are_left(context->txn, name))) {
        (void)outcome_fail(outcome, ERROR_NOT_FOUND, "there is no virtual repository " BYTES_FMT,
                           BYTES_ARG(name));
        return;
    }
    pack_bool(&outcome->body, !owners_forget(context->txn, name, most));
}
