/* TABLE_COLLECTION: "history", the name of a part -> how long it is kept; no record: for ever. */

#include "store/catalog/history_lifetimes.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/apply.h"
#include "store/catalog/command.h"
#include "store/catalog/keys.h"
#include "store/catalog/table.h"

const char *const history_part_names[HISTORY_PARTS + 1] = {
    [HISTORY_AUDIT] = "audit", [HISTORY_TAGS] = "tag_history", [HISTORY_PROMOTIONS] = "promotions"};

static struct table_key lifetime_key(size_t part)
{
    return key_of_names(BYTES_LITERAL("history"), bytes_of_string(history_part_names[part]));
}

struct history_lifetimes catalog_history_lifetimes(struct catalog_txn *txn)
{
    struct history_lifetimes lifetimes;

    for (size_t i = 0; i < HISTORY_PARTS; i++) {
        struct table_key key = lifetime_key(i);

        lifetimes.ms[i] = number_get(txn, TABLE_COLLECTION, table_key_view(&key));
    }
    return lifetimes;
}

struct history_lifetimes history_lifetimes_after(struct catalog_txn *txn,
                                                 const struct history_lifetimes *change)
{
    struct history_lifetimes after = catalog_history_lifetimes(txn);

    for (size_t i = 0; i < HISTORY_PARTS; i++) {
        if (change->ms[i] != HISTORY_UNCHANGED) {
            after.ms[i] = change->ms[i];
        }
    }
    return after;
}

bool history_lifetimes_shorten(struct catalog_txn *txn, const struct history_lifetimes *change)
{
    const struct history_lifetimes now = catalog_history_lifetimes(txn);
    const struct history_lifetimes after = history_lifetimes_after(txn, change);

    for (size_t i = 0; i < HISTORY_PARTS; i++) {
        if (after.ms[i] != 0 && (now.ms[i] == 0 || after.ms[i] < now.ms[i])) {
            return true;
        }
    }
    return false;
}

/* --- history.settings: [milliseconds or nil, ...], one for each part -------------------------- */

void command_history_lifetimes_put(struct buffer *out, const struct command_id *id,
                                   struct bytes actor, const struct history_lifetimes *change)
{
    command_begin(out, COMMAND_HISTORY_LIFETIMES_PUT, id, actor);
    pack_array(out, HISTORY_PARTS);
    for (size_t i = 0; i < HISTORY_PARTS; i++) {
        if (change->ms[i] == HISTORY_UNCHANGED) {
            pack_nil(out);
        } else {
            pack_uint(out, change->ms[i]);
        }
    }
}

bool history_lifetimes_put_read(struct unpacker *body, struct history_lifetimes *out,
                                struct outcome *outcome)
{
    unpack_array_of(body, HISTORY_PARTS);
    for (size_t i = 0; i < HISTORY_PARTS; i++) {
        out->ms[i] = unpack_nil(body) ? HISTORY_UNCHANGED : unpack_uint(body);
    }
    if (!body_check(body, outcome)) {
        return false;
    }
    for (size_t i = 0; i < HISTORY_PARTS; i++) {
        uint64_t ms = out->ms[i];

        if (ms != 0 && ms != HISTORY_UNCHANGED &&
            (ms < HISTORY_LIFETIME_MIN_MS || ms > HISTORY_LIFETIME_MAX_MS)) {
            (void)outcome_fail(outcome, ERROR_INVALID,
                               "%s: history can be kept for between 30d and 36500d, or forever",
                               history_part_names[i]);
            return false;
        }
    }
    return true;
}

void apply_history_lifetimes_put(const struct command_context *context, struct unpacker *body,
                                 struct outcome *outcome)
{
    struct history_lifetimes change;

    if (!history_lifetimes_put_read(body, &change, outcome)) {
        return;
    }
    for (size_t i = 0; i < HISTORY_PARTS; i++) {
        struct table_key key = lifetime_key(i);

        if (change.ms[i] == 0) {
            (void)table_delete(context->txn, TABLE_COLLECTION, table_key_view(&key));
        } else if (change.ms[i] != HISTORY_UNCHANGED) {
            number_put(context->txn, TABLE_COLLECTION, table_key_view(&key), change.ms[i]);
        }
    }
}
