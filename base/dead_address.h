#ifndef BASE_DEAD_ADDRESS_H
#define BASE_DEAD_ADDRESS_H

/* The rule for addresses that drop all packets, as that of a machine that is off does. It holds for
 * all outgoing connections except those between members, which have one address at a time
 * (base/resolver.h):
 *
 * 1. An address gets DEAD_ADDRESS_MS to accept a connection, and then the next one is tried.
 * 2. The process remembers such an address, and passes over it for DEAD_ADDRESS_KEPT_MS. A node
 * does the same with an address that accepts the connection, and then lets the request time out.
 * 3. If no address accepts, they are tried again with all the time that is left, because an address
 *    that seems dead may only be slow, or may be back.
 *
 * An address includes its port. Any thread may call the functions. */

struct sockaddr;

/* Linux repeats a lost SYN after one second, and the answer to that should still count. */
constexpr unsigned DEAD_ADDRESS_MS = 1300;
constexpr unsigned DEAD_ADDRESS_KEPT_MS = 10 * 60 * 1000;

/* Records that the address did not answer in time, or that it accepted a connection. */
void dead_address_note(const struct sockaddr *address, bool is_dead);
/* Treats an address that accepts connections, but is of no use, as dead. That lasts until the next
 * dead_address_note() for it. */
void dead_address_avoid(const struct sockaddr *address);
bool dead_address_is_known(const struct sockaddr *address);

#endif
