/* session.end. TABLE_ENDED_SESSIONS: id -> nothing. */

#include "store/catalog/access/sessions.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/access/seal_secrets.h"
#include "store/catalog/apply.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/keys.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"

/* The most old ids that one command removes: more than the one it adds, so that the table
 * shrinks. */
constexpr int REMOVED_MAX = 4;

bool catalog_session_has_ended(struct catalog_txn *txn, struct bytes session)
{
    struct bytes value;

    /* Stamps never go back, so a session stays ended after its id has left the table. */
    return table_get(txn, TABLE_ENDED_SESSIONS, session, &value) == OK ||
           key_number(session, 0) < catalog_keys_forgotten(txn) ||
           (!replays_below(txn, LEVEL_9) &&
            key_number(session, 0) + SESSION_MOST_MS < catalog_last_stamp(txn));
}

void command_session_end(struct buffer *out, const struct command_id *id, struct bytes actor,
                         struct bytes session)
{
    command_begin(out, COMMAND_SESSION_END, id, actor);
    pack_array(out, 1);
    pack_bin(out, session);
}

static void remove_old(const struct command_context *context)
{
    /* Sessions that began earlier have ended by themselves. An id begins with that time. */
    uint64_t before_ms = context->stamp_ms > SESSION_MOST_MS ? context->stamp_ms - SESSION_MOST_MS
                                                             : 0;
    struct table_key id;

    for (size_t n = 0; n < REMOVED_MAX; n++) {
        if (!table_first_key(table_cursor_under(context->txn, TABLE_ENDED_SESSIONS, BYTES_NONE),
                             &id) ||
            key_number(table_key_view(&id), 0) >= before_ms) {
            return;
        }
        CHECK(table_delete(context->txn, TABLE_ENDED_SESSIONS, table_key_view(&id)) == OK);
    }
}

/* session.end: [session] */
void apply_session_end(const struct command_context *context, struct unpacker *body,
                       struct outcome *outcome)
{
    struct bytes session;

    unpack_array_of(body, 1);
    session = unpack_bin(body, SESSION_ID_SIZE);
    if (!body_check(body, outcome)) {
        return;
    }
    if (session.size != SESSION_ID_SIZE) {
        (void)outcome_fail(outcome, ERROR_INVALID, "a session id must have %u bytes",
                           SESSION_ID_SIZE);
        return;
    }
    remove_old(context);
    table_put(context->txn, TABLE_ENDED_SESSIONS, session, BYTES_NONE);
}
