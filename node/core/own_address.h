#ifndef NODE_CORE_OWN_ADDRESS_H
#define NODE_CORE_OWN_ADDRESS_H

#include "base/error.h"

/* The IP address or host name at which other machines reach this one. */

constexpr int HOST_MAX = 80;    /* "10.0.0.1", "[2001:db8::1]" or "node-1.example". */
constexpr int ADDRESS_MAX = 80; /* host:port. */

/* Check a host name or an IP address, with or without brackets. ERROR_INVALID. */
enum error own_address_parse(const char *text, char host[HOST_MAX], struct reason *why);
/* This machine's only address that is not loopback. IPv6 addresses count only if there is no IPv4
 * address. ERROR_INVALID: there is none, or several; why lists them. */
enum error own_address_only(char host[HOST_MAX], struct reason *why);
/* The source address of packets to peer ("host:port"). Sends nothing to the peer, but looks up its
 * name. ERROR_UNAVAILABLE, ERROR_TIMEOUT. */
enum error own_address_towards(const char *peer, char host[HOST_MAX], struct reason *why);

/* Returns true if this machine can listen on the host of "host:port". It is false for a name. */
bool own_address_is_local(const char *address);
/* Returns true if host is an IP address that this machine does not have. */
bool own_address_is_forwarded(const char *host);

/* The host of "host:port"; IPv6 addresses keep their brackets. */
void address_host(const char *address, char host[HOST_MAX]);
/* The given host with the port of address. */
void address_at(const char *host, const char *address, char out[ADDRESS_MAX]);
/* The host to listen on so that others reach the node at `host`: the same if this machine has
 * that address, or else all addresses, as for a name or behind NAT. */
const char *address_listen_host(const char *host);
/* The same for "host:port". */
void address_listener(const char *address, char out[ADDRESS_MAX]);

#endif
