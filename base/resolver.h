#ifndef BASE_RESOLVER_H
#define BASE_RESOLVER_H

#include "base/error.h"

#include <netinet/in.h>
#include <stddef.h>
#include <sys/socket.h>

/* The only place that looks up host names. Each lookup runs on its own thread, so that a name
 * server that does not answer blocks no loop. The last answer stays in use until there is a newer
 * one, so that a node survives the failure of its name servers. Any thread may call the functions.
 */

constexpr int RESOLVED_MAX = 64;
constexpr int RESOLVER_FOUND_MAX = 16;

union ip_address {
    struct sockaddr any;
    struct sockaddr_in four;
    struct sockaddr_in6 six;
};

struct resolved {
    union ip_address all[RESOLVER_FOUND_MAX]; /* In the system's order of preference. */
    size_t n;
};

socklen_t ip_address_size(const union ip_address *address);

/* All addresses of a name, or a literal address, which may have brackets. Those that this machine
 * has no route to are left out, unless there are no others. This never waits. ERROR_BUSY: ask again
 * in some milliseconds. That lasts up to a minute for the first lookup of a name, and up to half a
 * second if its last answer is old. ERROR_TIMEOUT, ERROR_UNAVAILABLE. */
enum error resolver_find(const char *host, unsigned port, struct resolved *out, struct reason *why);
/* The same, but it waits instead of returning ERROR_BUSY. */
enum error resolver_find_waiting(const char *host, unsigned port, struct resolved *out,
                                 struct reason *why);

/* A node calls this every second or so. It keeps the answers for rarely used names up to date. */
void resolver_refresh(void);

/* --- for the links between members, which use one address at a time --------------------------- */

/* "node-2.example:5100" gives "10.0.0.2:5100"; an address without a name is copied. This never
 * waits, and returns the last address even if the name has vanished since. ERROR_BUSY: the first
 * lookup is under way. ERROR_TIMEOUT, ERROR_UNAVAILABLE, ERROR_INVALID. */
enum error resolver_get(const char *address, char out[RESOLVED_MAX], struct reason *why);
/* The same, but it waits instead of returning ERROR_BUSY. */
enum error resolver_wait(const char *address, char out[RESOLVED_MAX], struct reason *why);
/* Report that the address from resolver_get() does not answer: switches to the name's next address,
 * if it has several, and soon looks the name up again. */
void resolver_expire(const char *address);
/* True if a newer answer is about to arrive, so that callers can wait for it instead of losing
 * seconds on a stale address. False again after half a second: the name server may be gone. */
bool resolver_is_asking(const char *address);
/* Starts the first lookup of the name, so that resolver_may_be() has an answer when it is asked. */
void resolver_prepare(const char *address);
/* For guards: is wanted one of the addresses in the newest answer? Also true while there is no
 * answer yet and the port is the same. */
bool resolver_may_be(const char *address, const struct sockaddr *wanted);

#endif
