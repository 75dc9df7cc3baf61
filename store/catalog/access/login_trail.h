#ifndef STORE_CATALOG_ACCESS_LOGIN_TRAIL_H
#define STORE_CATALOG_ACCESS_LOGIN_TRAIL_H

#include "base/bytes.h"

#include <jansson.h>
#include <stdint.h>

/* Logins in the audit trail, from LEVEL_12 on. Each login to the web UI has a record. Anybody can
 * send wrong passwords, so they have at most one record for each existing account and hour, with
 * their number. Those that come within the hour after a record are held for the next one. */

struct catalog_txn;
struct command_context;
struct command_id;
struct outcome;
struct unpacker;

constexpr uint64_t WRONG_PASSWORDS_APART_MS = 3600 * 1000;
constexpr unsigned LOGIN_NOTES_MAX = 100; /* In one command. */

/* The values are in the log. */
enum login_event : uint8_t { LOGIN_BY_PASSWORD, LOGIN_BY_SIGN_ON, LOGIN_WRONG_PASSWORD };

struct login_note {
    enum login_event event;
    struct bytes account;
    struct bytes address; /* The IP address of the last client; empty: unknown. */
    uint64_t time_ms;     /* The time of day of the last attempt. */
    /* The number of wrong passwords. With 0, the note only asks to record those that are held. */
    uint32_t n;
};

/* Would a wrong password of this account be held, instead of being recorded at once? */
bool wrong_passwords_are_held(struct catalog_txn *txn, struct bytes account, uint64_t now_ms);
/* Fill out with notes for the held wrong passwords whose hour is over, and return their number. The
 * names are borrowed from the transaction. */
size_t wrong_passwords_due(struct catalog_txn *txn, uint64_t now_ms,
                           struct login_note out[LOGIN_NOTES_MAX]);

/* Add "last_login" to the API's object for an account, if a login to the web UI is recorded. */
void last_login_show(json_t *object, struct catalog_txn *txn, struct bytes account);

/* n: at most LOGIN_NOTES_MAX. */
void command_logins_note(struct buffer *out, const struct command_id *id,
                         const struct login_note *notes, size_t n);

/* --- for the catalog's own files -------------------------------------------------------------- */

void apply_logins_note(const struct command_context *context, struct unpacker *body,
                       struct outcome *outcome);
/* The account is being removed. Its name is not borrowed from the catalog. */
void login_trail_forget(struct catalog_txn *txn, struct bytes account);

#endif
