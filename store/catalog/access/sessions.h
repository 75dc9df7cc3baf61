#ifndef STORE_CATALOG_ACCESS_SESSIONS_H
#define STORE_CATALOG_ACCESS_SESSIONS_H

#include "base/bytes.h"

/* Browser sessions that were ended early. The sessions themselves are in cookies
 * (node/access/session.h); an id begins with the stamp at which its session began, 8 bytes
 * big-endian, and no session lasts longer than SESSION_MOST_MS, however often it is renewed. */

struct catalog_txn;
struct command_id;

constexpr unsigned SESSION_ID_SIZE = 16;
constexpr uint64_t SESSION_MOST_MS = 7 * 24 * 3600 * 1000;

bool catalog_session_has_ended(struct catalog_txn *txn, struct bytes session);

void command_session_end(struct buffer *out, const struct command_id *id, struct bytes actor,
                         struct bytes session);

#endif
