#include "node/api/content/lease_holders.h"

#include "base/json.h"
#include "node/api/operation.h"
#include "node/core/log_time.h"
#include "node/http/key_limits.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/content/lease_holders.h"
#include "store/catalog/content/leases.h"
#include "store/catalog/stamps.h"

/* The end of a sync releases leases of the holder in all repositories. */
static bool key_allows_holder(struct api_call *call, struct bytes holder)
{
    const struct lease start = {.repository = BYTES_NONE};
    struct lease lease;

    if (exchange_key_allows(call->exchange, call->txn, ACTION_LEASE, BYTES_NONE)) {
        return true;
    }
    LEASE_FOR_EACH_AFTER(lease, call->txn, BYTES_NONE, &start, agreed_time_ms(call->worker))
    {
        if (bytes_equal(lease.holder, holder) &&
            !exchange_key_allows(call->exchange, call->txn, ACTION_LEASE, lease.repository)) {
            return false;
        }
    }
    return true;
}

enum error lease_sync_finish(struct api_call *call)
{
    static const char *const allowed[] = {"holder", "started_ms", NULL};
    const char *text = json_member_string(call->body, "holder");
    struct bytes holder = bytes_of_string(text != NULL ? text : "");
    json_int_t started_ms = json_integer_value(json_object_get(call->body, "started_ms"));
    enum error error = api_check_members(call, "the sync", allowed);

    if (error != OK) {
        return error;
    }
    if (holder.size == 0 || holder.size > LEASE_HOLDER_MAX || started_ms <= 0) {
        return fail(call->why, ERROR_INVALID,
                    "a sync needs its holder, and the started_ms from its first lease");
    }
    if (!key_allows_holder(call, holder)) {
        return fail(
            call->why, ERROR_DENIED,
            "this holder has leases in repositories that are beyond the limits of this key");
    }
    command_lease_sync_finish(call->command, call->id, call->actor, holder, (uint64_t)started_ms);
    return OK;
}

enum error lease_holders_list(struct api_call *call)
{
    uint64_t now_ms = agreed_time_ms(call->worker);
    struct lease_holder holder;
    json_t *list = json_array();

    LEASE_HOLDER_FOR_EACH (holder, call->txn) {
        json_array_append_new(list,
                              json_pack("{s:o, s:o, s:o, s:b}", "holder", json_of_text(holder.name),
                                        "account", json_of_text(holder.account), "last_sync",
                                        stamp_json(call->txn, holder.synced_ms), "silent",
                                        (int)lease_holder_is_silent(call->txn, &holder, now_ms)));
    }
    call->answer = json_pack("{s:o}", "holders", list);
    return OK;
}

enum error lease_holder_forget(struct api_call *call)
{
    struct bytes name = api_query(call, "holder"), account = api_query(call, "account");
    struct lease_holder holder, found = {.for_ms = 0};

    LEASE_HOLDER_FOR_EACH (holder, call->txn) {
        if (!bytes_equal(holder.name, name) ||
            (account.size > 0 && !bytes_equal(holder.account, account))) {
            continue;
        }
        if (found.name.size > 0) {
            return fail(call->why, ERROR_CONFLICT,
                        "both " BYTES_FMT " and " BYTES_FMT " sync leases as " BYTES_FMT
                        ": specify the account",
                        BYTES_ARG(found.account), BYTES_ARG(holder.account), BYTES_ARG(name));
        }
        found = holder;
    }
    if (found.name.size == 0) {
        return fail(call->why, ERROR_NOT_FOUND,
                    "no such holder syncs leases: see `caisson lease list --holders`");
    }
    command_lease_holder_forget(call->command, call->id, call->actor, found.account, found.name);
    return OK;
}
