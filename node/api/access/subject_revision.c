#include "node/api/access/subject_revision.h"

#include "base/digest.h"
#include "base/json.h"
#include "node/api/operation.h"
#include "node/http/caller.h"
#include "node/http/exchange.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/robots.h"
#include "store/catalog/access/users.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/config/owners.h"
#include "store/catalog/table.h"

#include <stdio.h>

#define REVISION_NONE "none"
constexpr size_t REVISION_DIGITS = 16;

/* A record's own revision misses what is stored beside it, and members who were deleted. */
static void hash_state(struct hasher *hasher, uint64_t revision, struct bytes owner,
                       struct bytes members)
{
    char numbers[48];

    snprintf(numbers, sizeof numbers, "%llu %zu ", (unsigned long long)revision, owner.size);
    hasher_update(hasher, bytes_of_string(numbers));
    hasher_update(hasher, owner);
    hasher_update(hasher, members);
}

static void find_revision(struct catalog_txn *txn, struct bytes subject, char out[DIGEST_HEX_MAX])
{
    struct bytes name;
    enum owned_kind kind = owned_subject(subject, &name);
    bool is_anonymous = bytes_equal_string(subject, SUBJECT_ANONYMOUS);
    struct robot_key keys[ROBOT_KEYS_MAX];
    struct group_record group;
    struct user_record user;
    struct hasher hasher;
    struct digest digest;

    hasher_init(&hasher, DIGEST_SHA256);
    if ((kind == OWNED_GROUP || is_anonymous) && catalog_group(txn, name, &group) == OK) {
        hash_state(&hasher, group.revision, catalog_owner(txn, OWNED_GROUP, name), group.members);
    } else if (kind != OWNED_GROUP && catalog_user(txn, name, &user) == OK) {
        hash_state(&hasher, user.revision, catalog_owner(txn, OWNED_ROBOT, name), BYTES_NONE);
        for (size_t i = 0, n = catalog_robot_keys(txn, name, keys); i < n; i++) {
            hasher_update(&hasher, keys[i].hash);
        }
    } else if (!is_anonymous) { /* It exists even without a record. */
        snprintf(out, DIGEST_HEX_MAX, REVISION_NONE);
        return;
    }
    hasher_peek(&hasher, &digest);
    digest_format_hex(&digest, out);
    out[REVISION_DIGITS] = '\0';
}

json_t *subject_revision_json(struct catalog_txn *txn, struct bytes subject)
{
    char revision[DIGEST_HEX_MAX];

    find_revision(txn, subject, revision);
    return json_string(revision);
}

enum error subject_revision_check(struct api_call *call, struct bytes subject)
{
    char revision[DIGEST_HEX_MAX];
    struct bytes stated, name;

    if (call->exchange == NULL || !exchange_query(call->exchange, "revision", 0, &stated)) {
        return OK;
    }
    find_revision(call->txn, subject, revision);
    if (bytes_equal_string(stated, revision)) {
        exchange_expect_settings(call->exchange, catalog_txn_index(call->txn));
        return OK;
    }
    (void)owned_subject(subject, &name);
    if (bytes_equal_string(stated, REVISION_NONE)) {
        return fail(call->why, ERROR_CONFLICT,
                    "the name is taken, because " BYTES_FMT " already exists: choose another one",
                    BYTES_ARG(name));
    }
    return fail(call->why, ERROR_CONFLICT,
                "someone else has changed or removed " BYTES_FMT " since you read it, so your "
                "change was not made: look at its current state, and then start again",
                BYTES_ARG(name));
}

enum error subject_revision_check_group(struct api_call *call)
{
    struct group_subject text;

    return subject_revision_check(
        call, subject_of_group(bytes_slice(call->name, 0, GROUP_NAME_MAX), &text));
}
