#ifndef BASE_BASE64_H
#define BASE_BASE64_H

#include "base/bytes.h"
#include "base/error.h"

/* Strict base64 (RFC 4648): no white space, no foreign characters, unused bits zero, so that the
 * same bytes have only one text in each form (except BASE64_LOOSE). */

enum base64_form {
    BASE64_STANDARD, /* Section 4: "+" and "/", padded. */
    BASE64_URL,      /* Section 5: "-" and "_", without padding, as JWS writes it. */
    BASE64_EITHER,   /* One alphabet or the other, padding all there or not at all (DSSE). */
    BASE64_LOOSE,    /* "+" and "/", any padding, unused bits ignored: for logins. */
};

/* Decode text and append the bytes. ERROR_INVALID; ERROR_TOO_LARGE if they exceed out's limit
 * (checked before decoding). */
enum error base64_decode(struct bytes text, enum base64_form form, struct buffer *out);
/* Append the text of bytes, standard and padded. */
void base64_encode(struct bytes bytes, struct buffer *out);
/* Append the text of bytes in the form BASE64_URL. */
void base64_encode_url(struct bytes bytes, struct buffer *out);

#endif
