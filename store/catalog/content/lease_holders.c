/* Holders that sync their leases: lease.sync.
 *   TABLE_LEASE_HOLDERS  account, holder -> [synced_ms, for_ms, due_ms] */

#include "store/catalog/content/lease_holders.h"

#include "base/assert.h"
#include "base/error.h"
#include "base/json.h"
#include "base/pack.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/command.h"
#include "store/catalog/content/leases.h"
#include "store/catalog/keys.h"
#include "store/catalog/stamps.h"

/* --- holders ---------------------------------------------------------------------------------- */

static void holder_value_read(struct bytes value, struct lease_holder *out)
{
    struct unpacker in;

    unpack_start(&in, value);
    unpack_array_of(&in, 3);
    out->synced_ms = unpack_uint(&in);
    out->for_ms = unpack_uint(&in);
    out->due_ms = unpack_uint(&in);
    record_check(&in, TABLE_LEASE_HOLDERS);
}

/* Fill in the holder with this account and name. False: there is none. */
static bool holder_find(struct catalog_txn *txn, struct lease_holder *holder)
{
    struct table_key key = key_of_names(holder->account, holder->name);
    struct bytes value;

    if (table_get(txn, TABLE_LEASE_HOLDERS, table_key_view(&key), &value) != OK) {
        return false;
    }
    holder_value_read(value, holder);
    return true;
}

static void holder_store(struct catalog_txn *txn, const struct lease_holder *holder)
{
    struct table_key key = key_of_names(holder->account, holder->name);
    struct buffer value;

    buffer_init(&value, 32);
    pack_array(&value, 3);
    pack_uint(&value, holder->synced_ms);
    pack_uint(&value, holder->for_ms);
    pack_uint(&value, holder->due_ms);
    CHECK(buffer_status(&value) == OK);
    table_put(txn, TABLE_LEASE_HOLDERS, table_key_view(&key), buffer_view(&value));
    buffer_release(&value);
}

bool lease_holder_next(struct table_cursor *cursor, struct lease_holder *out)
{
    if (!table_cursor_next(cursor)) {
        return false;
    }
    out->name = cursor->key;
    out->account = key_take_name(&out->name);
    holder_value_read(cursor->value, out);
    return true;
}

bool lease_holder_is_silent(struct catalog_txn *txn, const struct lease_holder *holder,
                            uint64_t now_ms)
{
    return stamp_age(txn, holder->synced_ms, now_ms) >= holder->for_ms;
}

static bool may_add_holder(struct catalog_txn *txn, struct bytes account)
{
    struct table_key prefix = key_of_names(account, BYTES_NONE);
    size_t n = 0;

    ROW_FOR_EACH (row, table_cursor_under(txn, TABLE_LEASE_HOLDERS, table_key_view(&prefix))) {
        n++;
    }
    return n < LEASE_HOLDERS_MAX && account.size > 0 && bytes_find(account, ' ') < 0 &&
           bytes_find(account, 0) < 0;
}

/* --- the accounts of a lease ------------------------------------------------------------------ */

/* The offset of the account in the list; -1: it is not there. */
static ptrdiff_t account_find(struct bytes accounts, struct bytes account)
{
    struct bytes rest = accounts;
    ptrdiff_t end;

    while ((end = bytes_find(rest, ' ')) >= 0) {
        if (bytes_equal(bytes_slice(rest, 0, (size_t)end), account)) {
            return (ptrdiff_t)(accounts.size - rest.size);
        }
        rest = bytes_slice(rest, (size_t)end + 1, rest.size);
    }
    return -1;
}

/* If the list is full, the accounts in it keep the lease. */
static void account_add(struct catalog_txn *txn, const struct lease *lease, struct bytes account)
{
    struct bytes old = catalog_lease_accounts(txn, lease);
    struct buffer accounts;

    buffer_init(&accounts, LEASE_ACCOUNTS_MAX);
    buffer_append(&accounts, old);
    buffer_append(&accounts, account);
    buffer_append_byte(&accounts, ' ');
    if (account_find(old, account) < 0 && buffer_status(&accounts) == OK) {
        lease_set_accounts(txn, lease, buffer_view(&accounts));
    }
    buffer_release(&accounts);
}

/* Returns true if the lease was deleted, because the account was its last one. */
static bool account_remove(struct catalog_txn *txn, const struct lease *lease, struct bytes account)
{
    struct bytes old = catalog_lease_accounts(txn, lease);
    size_t at = (size_t)account_find(old, account);
    struct buffer accounts;

    if (old.size == account.size + 1 && lease->until_ms != 0) {
        return catalog_lease_delete(txn, lease) == OK;
    }
    buffer_init(&accounts, LEASE_ACCOUNTS_MAX);
    buffer_append(&accounts, bytes_slice(old, 0, at));
    buffer_append(&accounts, bytes_slice(old, at + account.size + 1, old.size));
    lease_set_accounts(txn, lease, buffer_view(&accounts));
    buffer_release(&accounts);
    return false;
}

/* Find the holder's next lease after *key, whatever its end. out borrows its names from *key, so
 * that the caller can change the table. */
static bool next_lease(struct catalog_txn *txn, const struct lease_holder *holder,
                       struct table_key *key, struct lease *out)
{
    ROW_FOR_EACH (row, table_cursor_page(txn, TABLE_LEASES, BYTES_NONE, table_key_view(key))) {
        struct bytes accounts = lease_record_unpack(row.key, row.value, out);

        if (bytes_equal(out->holder, holder->name) &&
            account_find(accounts, holder->account) >= 0) {
            *key = key_of_name(row.key);
            lease_record_unpack(table_key_view(key), row.value, out);
            return true;
        }
    }
    return false;
}

/* Give up the holder's leases that end by this time of day; UINT64_MAX: all. Returns how many were
 * deleted. This reads the leases of all holders, which due_ms makes rare. */
static size_t give_up_leases(struct catalog_txn *txn, struct lease_holder *holder, uint64_t by_ms)
{
    struct table_key key = {.size = 0};
    struct lease lease;
    size_t n = 0;

    if (by_ms < holder->due_ms) {
        return 0;
    }
    holder->due_ms = UINT64_MAX;
    while (next_lease(txn, holder, &key, &lease)) {
        uint64_t end_ms = lease.until_ms == 0 ? UINT64_MAX : lease.until_ms;

        if (end_ms <= by_ms) {
            n += account_remove(txn, &lease, holder->account);
        } else if (end_ms < holder->due_ms) {
            holder->due_ms = end_ms;
        }
    }
    return n;
}

/* --- lease.sync: [step, [...]] ---------------------------------------------------------------- */

enum step {
    STEP_LEASE,  /* [for_ms, will_finish, the body of pin.put] */
    STEP_FINISH, /* [holder, started_ms] */
    STEP_FORGET, /* [account, holder] */
};

static void step_begin(struct buffer *out, const struct command_id *id, struct bytes actor,
                       enum step step)
{
    command_begin(out, COMMAND_LEASE_SYNC, id, actor);
    pack_array(out, 2);
    pack_uint(out, step);
}

/* For a client that does not report the end of a sync. */
static bool is_note_due(struct catalog_txn *txn, const struct lease_holder *holder,
                        const struct lease_sync *sync, uint64_t now_ms)
{
    return !sync->will_finish && stamp_age(txn, holder->synced_ms, now_ms) >= sync->for_ms / 4;
}

bool lease_sync_is_news(struct catalog_txn *txn, struct bytes account,
                        const struct lease_sync *sync, uint64_t now_ms)
{
    struct lease_holder holder = {.account = account, .name = sync->lease->holder};

    return !holder_find(txn, &holder) || holder.for_ms != sync->for_ms ||
           is_note_due(txn, &holder, sync, now_ms) ||
           account_find(catalog_lease_accounts(txn, sync->lease), account) < 0;
}

void command_lease_sync(struct buffer *out, const struct command_id *id, struct bytes actor,
                        const struct lease_sync *sync)
{
    step_begin(out, id, actor, STEP_LEASE);
    pack_array(out, 3);
    pack_uint(out, sync->for_ms);
    pack_bool(out, sync->will_finish);
    lease_pack(out, sync->lease, false);
}

static void apply_lease(const struct command_context *context, struct unpacker *body,
                        struct outcome *outcome)
{
    struct catalog_txn *txn = context->txn;
    struct lease lease = {.until_ms = 0};
    struct lease_sync sync = {.lease = &lease};
    struct lease_holder holder = {.account = context->actor, .synced_ms = context->stamp_ms};

    unpack_array_of(body, 3);
    sync.for_ms = unpack_uint(body);
    sync.will_finish = unpack_bool(body);
    if (!lease_unpack(body, &lease, NULL, outcome) || !lease_take(context, lease, true, outcome)) {
        return;
    }
    holder.name = lease.holder;
    if (!holder_find(txn, &holder) && !may_add_holder(txn, holder.account)) {
        return;
    }
    account_add(txn, &lease, holder.account);
    holder.for_ms = sync.for_ms;
    holder.due_ms = lease.until_ms < holder.due_ms ? lease.until_ms : holder.due_ms;
    if (is_note_due(txn, &holder, &sync, context->now_ms)) {
        if (!lease_holder_is_silent(txn, &holder, context->now_ms)) {
            (void)give_up_leases(txn, &holder, stamp_time(txn, holder.synced_ms));
        }
        holder.synced_ms = context->stamp_ms;
    }
    holder_store(txn, &holder);
}

/* False: the outcome has failed. */
static bool holder_check(struct catalog_txn *txn, struct lease_holder *holder,
                         struct outcome *outcome)
{
    if (!holder_find(txn, holder)) {
        (void)outcome_fail(outcome, ERROR_NOT_FOUND,
                           BYTES_FMT " has no synced leases as " BYTES_FMT
                                     ": the holder was removed, or the account has reached the "
                                     "limit of %u holders",
                           BYTES_ARG(holder->account), BYTES_ARG(holder->name), LEASE_HOLDERS_MAX);
    }
    return outcome->error == OK;
}

void command_lease_sync_finish(struct buffer *out, const struct command_id *id, struct bytes actor,
                               struct bytes holder, uint64_t started_ms)
{
    step_begin(out, id, actor, STEP_FINISH);
    pack_array(out, 2);
    pack_string(out, holder);
    pack_uint(out, started_ms);
}

static void apply_finish(const struct command_context *context, struct unpacker *body,
                         struct outcome *outcome)
{
    struct lease_holder holder = {.account = context->actor};
    uint64_t started_ms;

    unpack_array_of(body, 2);
    holder.name = unpack_string(body, LEASE_HOLDER_MAX);
    started_ms = unpack_uint(body);
    if (!body_check(body, outcome) || !holder_check(context->txn, &holder, outcome)) {
        return;
    }
    (void)give_up_leases(context->txn, &holder,
                         started_ms < context->now_ms ? started_ms : context->now_ms);
    holder.synced_ms = context->stamp_ms;
    holder_store(context->txn, &holder);
}

void command_lease_holder_forget(struct buffer *out, const struct command_id *id,
                                 struct bytes actor, struct bytes account, struct bytes holder)
{
    step_begin(out, id, actor, STEP_FORGET);
    pack_array(out, 2);
    pack_string(out, account);
    pack_string(out, holder);
}

static void apply_forget(const struct command_context *context, struct unpacker *body,
                         struct outcome *outcome)
{
    struct lease_holder holder = {.due_ms = 0};
    struct table_key key;
    json_t *before;
    size_t n;

    unpack_array_of(body, 2);
    holder.account = unpack_string(body, ACTOR_MAX);
    holder.name = unpack_string(body, LEASE_HOLDER_MAX);
    if (!body_check(body, outcome) || !holder_check(context->txn, &holder, outcome)) {
        return;
    }
    n = give_up_leases(context->txn, &holder, UINT64_MAX);
    key = key_of_names(holder.account, holder.name);
    (void)table_delete(context->txn, TABLE_LEASE_HOLDERS, table_key_view(&key));
    before =
        json_pack("{s:o, s:I}", "account", json_of_text(holder.account), "leases", (json_int_t)n);
    audit_append_change(context, "lease-holder.removed", holder.name, before, NULL);
    json_decref(before);
}

void apply_lease_sync(const struct command_context *context, struct unpacker *body,
                      struct outcome *outcome)
{
    unpack_array_of(body, 2);
    switch (unpack_uint(body)) {
    case STEP_LEASE:
        apply_lease(context, body, outcome);
        break;
    case STEP_FINISH:
        apply_finish(context, body, outcome);
        break;
    case STEP_FORGET:
        apply_forget(context, body, outcome);
        break;
    default:
        (void)outcome_fail(outcome, ERROR_INVALID, "the step of the sync is unknown");
    }
}
