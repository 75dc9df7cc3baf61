#ifndef NODE_ACCESS_ROBOT_KEY_H
#define NODE_ACCESS_ROBOT_KEY_H

#include "base/bytes.h"

#include <stdint.h>

/* Keys for robots (store/catalog/access/robots.h): "cai_", 256 random bits and 32 check bits, in
 * hex. Since they cannot be guessed, a plain SHA-256 is enough to check them. The check digits
 * distinguish keys from passwords, and let scanners for leaked secrets recognize them. */

constexpr int ROBOT_KEY_TEXT = 76; /* Without the NUL. */
constexpr int ROBOT_KEY_NAME = 12; /* Size of the prefix that identifies a key in lists and logs. */

/* Random; the caller wipes it. */
void robot_key_make(char text[ROBOT_KEY_TEXT + 1]);
/* Does the text have the form of a key? */
bool robot_key_is_one(struct bytes text);
void robot_key_hash(struct bytes text, uint8_t hash[32]);

#endif
