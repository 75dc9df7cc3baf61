#include "node/access/session.h"

#include "base/base64.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/pack.h"
#include "base/random.h"
#include "node/core/cluster_seal.h"
#include "store/catalog/access/auth_context.h"
#include "store/catalog/access/users.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/stamps.h"
#include "store/catalog/table.h"

#include <string.h>

#define PURPOSE "session"

/* The plain text is [id, user, mark, ends_ms]. */

static uint64_t began_ms(const struct session_login *session)
{
    uint64_t began = 0;

    for (size_t i = 0; i < 8; i++) {
        began = began << 8 | session->id[i];
    }
    return began;
}

static bool mark_of(struct catalog_txn *txn, struct bytes name, uint8_t mark[USER_MARK_SIZE])
{
    struct user_record user;

    if (catalog_user(txn, name, &user) != OK || user.is_blocked) {
        return false;
    }
    user_mark(&user, mark);
    return true;
}

void session_begin(struct session_login *session, struct bytes user, uint64_t stamp_ms)
{
    *session = (struct session_login){.user_size = user.size};
    random_bytes(session->id, sizeof session->id);
    for (size_t i = 0; i < 8; i++) {
        session->id[i] = (uint8_t)(stamp_ms >> (56 - 8 * i));
    }
    memcpy(session->user, user.data, user.size);
}

enum error session_write(struct catalog *catalog, struct session_login *session, uint64_t now_ms,
                         struct buffer *out)
{
    uint64_t last_ms;
    struct buffer plain, sealed;
    struct catalog_txn txn;
    uint8_t mark[USER_MARK_SIZE];
    enum error error;
    bool is_known;

    catalog_read(catalog, &txn);
    is_known = mark_of(&txn, session_user(session), mark);
    last_ms = stamp_time(&txn, began_ms(session)) + SESSION_MOST_MS;
    catalog_read_end(&txn);
    if (!is_known) {
        return ERROR_UNAUTHORIZED;
    }
    session->ends_ms = now_ms + SESSION_LIFE_MS < last_ms ? now_ms + SESSION_LIFE_MS : last_ms;
    buffer_init(&plain, SESSION_TEXT_MAX);
    buffer_init(&sealed, SESSION_TEXT_MAX);
    pack_array(&plain, 4);
    pack_bin(&plain, bytes_of(session->id, sizeof session->id));
    pack_string(&plain, session_user(session));
    pack_bin(&plain, bytes_of(mark, sizeof mark));
    pack_uint(&plain, session->ends_ms);
    error = cluster_seal(catalog, PURPOSE, buffer_view(&plain), &sealed);
    if (error == OK) {
        base64_encode(buffer_view(&sealed), out);
    }
    buffer_release(&sealed);
    buffer_release(&plain);
    return error;
}

static enum error session_unpack(struct bytes plain, struct session_login *out)
{
    struct unpacker in;
    struct bytes id, user, mark;

    unpack_start(&in, plain);
    unpack_array_of(&in, 4);
    id = unpack_bin(&in, SESSION_ID_SIZE);
    user = unpack_string(&in, ACTOR_MAX);
    mark = unpack_bin(&in, USER_MARK_SIZE);
    out->ends_ms = unpack_uint(&in);
    if (unpack_end(&in) != OK || id.size != sizeof out->id || mark.size != sizeof out->mark) {
        return ERROR_UNAUTHORIZED;
    }
    memcpy(out->id, id.data, id.size);
    memcpy(out->mark, mark.data, mark.size);
    memcpy(out->user, user.data, user.size);
    out->user_size = user.size;
    return OK;
}

static bool still_counts(struct catalog_txn *txn, const struct session_login *session)
{
    uint8_t now[USER_MARK_SIZE];

    return mark_of(txn, session_user(session), now) &&
           memcmp(session->mark, now, sizeof now) == 0 &&
           !catalog_session_has_ended(txn, bytes_of(session->id, sizeof session->id));
}

enum error session_read(struct catalog *catalog, struct bytes text, uint64_t now_ms,
                        struct session_login *out)
{
    struct buffer plain, sealed;
    struct catalog_txn txn;
    uint64_t replaced_ms;
    bool counts;

    buffer_init(&plain, SESSION_TEXT_MAX);
    buffer_init(&sealed, SESSION_TEXT_MAX);
    catalog_read(catalog, &txn);
    /* A former key counts only for sessions from its own time. These all end when it is forgotten,
     * even if they were renewed with a later key. */
    counts = base64_decode(text, BASE64_STANDARD, &sealed) == OK &&
             cluster_unseal_presented(&txn, PURPOSE, buffer_view(&sealed), &plain, &replaced_ms) ==
                 OK &&
             session_unpack(buffer_view(&plain), out) == OK && began_ms(out) < replaced_ms &&
             out->ends_ms > now_ms && still_counts(&txn, out);
    catalog_read_end(&txn);
    buffer_release(&sealed);
    buffer_release(&plain);
    return counts ? OK : ERROR_UNAUTHORIZED;
}

bool session_wants_renewal(const struct session_login *session, uint64_t now_ms)
{
    return session->ends_ms < now_ms + SESSION_LIFE_MS - SESSION_RENEW_MS &&
           session->ends_ms < began_ms(session) + SESSION_MOST_MS;
}

struct bytes session_user(const struct session_login *session)
{
    return bytes_of(session->user, session->user_size);
}

struct credential session_credential(const struct session_login *session)
{
    struct credential credential = {.ends_ms = session->ends_ms};

    memcpy(credential.mark, session->mark, sizeof credential.mark);
    memcpy(credential.session, session->id, sizeof credential.session);
    return credential;
}
