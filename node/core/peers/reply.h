#ifndef NODE_CORE_PEERS_REPLY_H
#define NODE_CORE_PEERS_REPLY_H

#include "base/bytes.h"

/* Extracts the error message of a registry or another service, for our own reasons and logs. Pure.
 */

constexpr size_t REPLY_BODY_MAX = 8 * 1024; /* Read of an error's body. */
constexpr int REPLY_LINE_MAX = 161;

/* One line of text from the body of an error: the message in a registry's JSON or a store's XML,
 * the title of a web page, or its first text. Printable ASCII; "" if there is none. */
void reply_line(struct bytes body, char out[REPLY_LINE_MAX]);
/* Is the error's code one of these, "NAME_UNKNOWN NAME_INVALID"? */
bool reply_has_code(struct bytes body, const char *codes);
/* Does the error say that no repository has this name, or can have it? Most registries require a
 * certain number of parts. */
bool reply_denies_name(struct bytes body);

#endif
