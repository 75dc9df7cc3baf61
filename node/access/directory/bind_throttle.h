#ifndef NODE_ACCESS_DIRECTORY_BIND_THROTTLE_H
#define NODE_ACCESS_DIRECTORY_BIND_THROTTLE_H

#include "base/error.h"
#include "node/core/peers/socket.h"

#include <stdint.h>

/* Throttles binds (logins) of a directory's search account. Its password may have changed there,
 * and each login with the old one would bring the account closer to being locked. So only one
 * thread of the node logs in at a time, and after a refusal none does for BIND_REFUSED_MS, or until
 * the directory's settings change. Any thread may call these functions. */

constexpr unsigned BIND_REFUSED_MS = 30 * 60 * 1000;

struct bind_throttle; /* One per node. */

struct bind_throttle *bind_throttle_open(void);
void bind_throttle_close(struct bind_throttle *throttle);

/* OK: log in, then call bind_throttle_end(). ERROR_DENIED: the password was refused a while ago,
 * with the reason from then; never with is_test. ERROR_TIMEOUT: another thread's login takes too
 * long. */
enum error bind_throttle_begin(struct bind_throttle *throttle, const char *provider,
                               uint64_t revision, bool is_test, const struct deadline *deadline,
                               struct reason *why);
/* has_worked: the server accepted the password. refusal: its reason for refusing it; NULL: it did
 * not check it. */
void bind_throttle_end(struct bind_throttle *throttle, const char *provider, bool has_worked,
                       const struct reason *refusal);
/* Reports a search on a connection that logged in earlier. While a directory is being restored, it
 * also refuses the right password. So when such searches work again, one more login may be tried,
 * at most once in BIND_REFUSED_MS. A changed password makes no search fail, and gets none. */
void bind_throttle_note_search(struct bind_throttle *throttle, const char *provider,
                               bool has_worked);

#endif
