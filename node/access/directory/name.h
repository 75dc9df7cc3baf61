#ifndef NODE_ACCESS_DIRECTORY_NAME_H
#define NODE_ACCESS_DIRECTORY_NAME_H

#include "base/bytes.h"

/* Append the normal form of a distinguished name, which is the same for all its spellings, such as
 * "CN=Able\, Alice, OU=People" and "cn=Able\2C Alice,ou=People": ASCII letters in lower case,
 * single spaces, none around parts, and escapes as hex digits. Returns false if it is not such a
 * name; out may then hold a part of it. */
bool dn_normalize(struct bytes dn, struct buffer *out);
/* Is dn the entry base, or one below it? False if either is not a name. */
bool dn_is_within(const char *dn, const char *base);

#endif
