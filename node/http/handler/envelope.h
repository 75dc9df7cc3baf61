#ifndef NODE_HTTP_HANDLER_ENVELOPE_H
#define NODE_HTTP_HANDLER_ENVELOPE_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>

/* Statements that the cluster signs for outside readers. */

constexpr size_t STATEMENT_MAX = 4 << 20; /* Size of a statement as text. */

struct signing_key;

/* Put an in-toto statement (taken) into a DSSE envelope, signed with the cluster's key. "keyid" is
 * the public key in hex. The same statement always gives the same bytes. NULL: it is longer than
 * STATEMENT_MAX. */
json_t *envelope_sign(json_t *statement, const struct signing_key *key);
/* Append the statement of such an envelope to out, if that Ed25519 key has signed it. ERROR_DENIED:
 * it names another key. ERROR_CORRUPT: it is not as envelope_sign() made it. */
enum error envelope_open(const json_t *envelope, struct bytes public_key, struct buffer *out,
                         struct reason *why);

#endif
