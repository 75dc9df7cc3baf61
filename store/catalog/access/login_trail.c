/* logins.note. Its records in TABLE_LAST_USES:
 *
 *   "w", account -> the stamp of the account's last audit record about wrong passwords
 *   "h", account -> [n, stamp of the last, its address]: those that are held since that record
 *   "l", account -> the stamp of its last login */

#include "store/catalog/access/login_trail.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/log.h"
#include "base/pack.h"
#include "store/catalog/access/users.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/command.h"
#include "store/catalog/keys.h"
#include "store/catalog/stamps.h"
#include "store/catalog/table.h"

#include <string.h>

#define RECORDED  BYTES_LITERAL("w")
#define HELD      BYTES_LITERAL("h")
#define LOGGED_IN BYTES_LITERAL("l")

/* A record that is written later than this after its login also says when the login was. */
constexpr uint64_t LATE_MS = 60 * 1000;

struct held {
    uint64_t n, last_ms;
    size_t address_size;
    uint8_t address[LOG_ADDRESS_MAX];
};

static void held_set_last(struct held *held, uint64_t stamp_ms, struct bytes address)
{
    held->last_ms = stamp_ms;
    held->address_size = address.size;
    if (address.size > 0) {
        memcpy(held->address, address.data, address.size);
    }
}

static struct held held_read(struct catalog_txn *txn, const struct table_key *key)
{
    struct held held = {.n = 0};
    struct unpacker in;
    struct bytes value;
    uint64_t last_ms;

    if (table_get(txn, TABLE_LAST_USES, table_key_view(key), &value) == OK) {
        unpack_start(&in, value);
        unpack_array_of(&in, 3);
        held.n = unpack_uint(&in);
        last_ms = unpack_uint(&in);
        held_set_last(&held, last_ms, unpack_string(&in, LOG_ADDRESS_MAX));
        record_check(&in, TABLE_LAST_USES);
    }
    return held;
}

static void held_store(struct catalog_txn *txn, const struct table_key *key,
                       const struct held *held)
{
    struct buffer value;

    buffer_init(&value, LOG_ADDRESS_MAX + 32);
    pack_array(&value, 3);
    pack_uint(&value, held->n);
    pack_uint(&value, held->last_ms);
    pack_string(&value, bytes_of(held->address, held->address_size));
    CHECK(buffer_status(&value) == OK);
    table_put(txn, TABLE_LAST_USES, table_key_view(key), buffer_view(&value));
    buffer_release(&value);
}

bool wrong_passwords_are_held(struct catalog_txn *txn, struct bytes account, uint64_t now_ms)
{
    struct table_key key = key_of_names(RECORDED, account);
    uint64_t recorded_ms = number_get(txn, TABLE_LAST_USES, table_key_view(&key));

    return recorded_ms != 0 && stamp_age(txn, recorded_ms, now_ms) < WRONG_PASSWORDS_APART_MS;
}

size_t wrong_passwords_due(struct catalog_txn *txn, uint64_t now_ms,
                           struct login_note out[LOGIN_NOTES_MAX])
{
    struct table_key prefix = key_of_names(HELD, BYTES_NONE);
    size_t n = 0;

    ROW_FOR_EACH (row, table_cursor_under(txn, TABLE_LAST_USES, table_key_view(&prefix))) {
        if (!wrong_passwords_are_held(txn, table_cursor_rest(&row), now_ms)) {
            out[n++] = (struct login_note){LOGIN_WRONG_PASSWORD, table_cursor_rest(&row)};
        }
        if (n == LOGIN_NOTES_MAX) {
            break;
        }
    }
    return n;
}

void last_login_show(json_t *object, struct catalog_txn *txn, struct bytes account)
{
    struct table_key key = key_of_names(LOGGED_IN, account);
    uint64_t stamp_ms = number_get(txn, TABLE_LAST_USES, table_key_view(&key));

    if (stamp_ms != 0) {
        json_object_set_new(object, "last_login", stamp_json(txn, stamp_ms));
    }
}

void login_trail_forget(struct catalog_txn *txn, struct bytes account)
{
    const struct bytes kinds[] = {RECORDED, HELD, LOGGED_IN};

    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        struct table_key key = key_of_names(kinds[i], account);

        (void)!table_delete(txn, TABLE_LAST_USES, table_key_view(&key));
    }
}

/* --- logins.note: [[event, account, address, time_ms, n], ...] -------------------------------- */

void command_logins_note(struct buffer *out, const struct command_id *id,
                         const struct login_note *notes, size_t n)
{
    PRE(n <= LOGIN_NOTES_MAX);
    command_begin(out, COMMAND_LOGINS_NOTE, id, BYTES_LITERAL("caisson"));
    pack_array(out, n);
    for (size_t i = 0; i < n; i++) {
        pack_array(out, 5);
        pack_uint(out, notes[i].event);
        pack_string(out, notes[i].account);
        pack_string(out, notes[i].address);
        pack_uint(out, notes[i].time_ms);
        pack_uint(out, notes[i].n);
    }
}

/* The record names the client, and not the node that has reported it. */
static struct command_context of_client(const struct command_context *context, struct bytes actor,
                                        struct bytes address)
{
    struct command_context client = *context;

    client.actor = actor;
    client.from = address;
    return client;
}

static uint64_t stamp_of_note(const struct command_context *context, const struct login_note *note)
{
    return note->time_ms < context->now_ms ? stamp_at(context->txn, note->time_ms)
                                           : context->stamp_ms;
}

/* The notes of different nodes may arrive in any order. */
static void keep_last_login(const struct command_context *context, const struct login_note *note)
{
    struct table_key key = key_of_names(LOGGED_IN, note->account);
    uint64_t stamp_ms = stamp_of_note(context, note);
    struct user_record user;

    if (catalog_user(context->txn, note->account, &user) == OK &&
        stamp_ms > number_get(context->txn, TABLE_LAST_USES, table_key_view(&key))) {
        number_put(context->txn, TABLE_LAST_USES, table_key_view(&key), stamp_ms);
    }
}

/* The login is recorded even if its account has been removed since. */
static void note_login(const struct command_context *context, const struct login_note *note)
{
    const struct command_context client = of_client(context, note->account, note->address);
    json_t *after =
        json_pack("{s:s}", "method", note->event == LOGIN_BY_SIGN_ON ? "sso" : "password");

    if (note->time_ms < context->now_ms && context->now_ms - note->time_ms > LATE_MS) {
        json_object_set_new(after, "time", json_of_time(note->time_ms));
    }
    audit_append_change(&client, "login.accepted", note->account, NULL, after);
    json_decref(after);
}

static void record_wrong(const struct command_context *context, struct bytes account,
                         const struct held *held)
{
    const struct command_context client =
        of_client(context, BYTES_LITERAL("anonymous"), bytes_of(held->address, held->address_size));
    struct table_key key = key_of_names(RECORDED, account);
    json_t *after = json_pack("{s:I, s:o}", "wrong_passwords", (json_int_t)held->n, "last",
                              stamp_json(context->txn, held->last_ms));

    audit_append_change(&client, "login.refused", account, NULL, after);
    json_decref(after);
    number_put(context->txn, TABLE_LAST_USES, table_key_view(&key), context->stamp_ms);
}

static void note_wrong(const struct command_context *context, const struct login_note *note)
{
    struct catalog_txn *txn = context->txn;
    struct table_key key = key_of_names(HELD, note->account);
    uint64_t stamp_ms = stamp_of_note(context, note);
    struct held held = held_read(txn, &key);
    struct user_record user;

    held.n += note->n;
    if (held.n == 0 || catalog_user(txn, note->account, &user) != OK) {
        return;
    }
    if (note->n > 0 && stamp_ms >= held.last_ms) {
        held_set_last(&held, stamp_ms, note->address);
    }
    if (wrong_passwords_are_held(txn, note->account, context->now_ms)) {
        held_store(txn, &key, &held);
    } else {
        record_wrong(context, note->account, &held);
        (void)!table_delete(txn, TABLE_LAST_USES, table_key_view(&key));
    }
}

static bool note_unpack(struct unpacker *in, struct login_note *out)
{
    uint64_t event, n;

    unpack_array_of(in, 5);
    event = unpack_uint(in);
    out->account = unpack_string(in, ACTOR_MAX);
    out->address = unpack_string(in, LOG_ADDRESS_MAX);
    out->time_ms = unpack_uint(in);
    n = unpack_uint(in);
    if (unpack_status(in) != OK || event > LOGIN_WRONG_PASSWORD || n > UINT32_MAX ||
        out->account.size == 0) {
        return false;
    }
    out->event = (enum login_event)event;
    out->n = (uint32_t)n;
    return true;
}

void apply_logins_note(const struct command_context *context, struct unpacker *body,
                       struct outcome *outcome)
{
    size_t n = unpack_array(body);

    for (size_t i = 0; i < n && i < LOGIN_NOTES_MAX; i++) {
        struct login_note note;

        if (!note_unpack(body, &note)) {
            (void)outcome_fail(outcome, ERROR_INVALID, "logins.note: malformed command");
            return;
        }
        if (note.event == LOGIN_WRONG_PASSWORD) {
            note_wrong(context, &note);
        } else {
            note_login(context, &note);
            keep_last_login(context, &note);
        }
    }
    (void)body_check(body, outcome);
}
