#include "node/events/audit_account.h"

#include "base/bytes.h"
#include "base/json.h"
#include "node/events/audit_lists.h"
#include "store/catalog/audit/trail.h"

#include <string.h>

static bool is_kind(const struct audit_record *record, const char *start)
{
    return bytes_starts_with(record->kind, bytes_of_string(start));
}

/* Returns the account that the record's object stands for; empty if it is none. */
static struct bytes account_of_object(const struct audit_record *record)
{
    static const char *const kinds[] = {"user.", "robot-key.", "link.", "login.", "trust."};
    const struct bytes object = record->object, robot = BYTES_LITERAL("robot ");

    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        if (is_kind(record, kinds[i])) {
            return object;
        }
    }
    if (is_kind(record, "key.") && object.size > 0) { /* "alice@example.com@laptop" */
        const uint8_t *at = memrchr(object.data, '@', object.size);

        return bytes_slice(object, 0, at != NULL ? (size_t)(at - object.data) : 0);
    }
    return is_kind(record, "owner.") && bytes_starts_with(object, robot)
               ? bytes_slice(object, robot.size, object.size)
               : BYTES_NONE;
}

static bool mentions(struct bytes text, struct bytes account)
{
    return text.size > 0 && memmem(text.data, text.size, account.data, account.size) != NULL;
}

static json_t *parse(struct bytes text)
{
    return json_loadb((const char *)text.data, text.size, 0, NULL);
}

static bool has_member(struct bytes text, const char *key, struct bytes account)
{
    json_t *document = mentions(text, account) ? parse(text) : NULL;
    bool has = bytes_equal(json_member_bytes(document, key), account);

    json_decref(document);
    return has;
}

static bool is_only_in(const json_t *group, const json_t *other, struct bytes account)
{
    json_t *extra =
        audit_list_extra(json_object_get(group, "members"), json_object_get(other, "members"));
    bool is_extra = json_list_has(extra, account);

    json_decref(extra);
    return is_extra;
}

static bool joins_or_leaves(const struct audit_record *record, struct bytes account)
{
    json_t *before, *after;
    bool moves;

    if (!mentions(record->before, account) && !mentions(record->after, account)) {
        return false;
    }
    before = parse(record->before);
    after = parse(record->after);
    moves = is_only_in(after, before, account) || is_only_in(before, after, account);
    json_decref(before);
    json_decref(after);
    return moves;
}

bool audit_concerns_account(const struct audit_record *record, struct bytes account)
{
    return bytes_equal(record->actor, account) || bytes_equal(account_of_object(record), account) ||
           (is_kind(record, "group.") && joins_or_leaves(record, account)) ||
           (is_kind(record, "user.reinstated") && has_member(record->details, "user", account)) ||
           (is_kind(record, "lease-holder.") && has_member(record->before, "account", account));
}
