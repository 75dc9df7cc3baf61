#ifndef BASE_TLS_TLS_SIGNATURE_H
#define BASE_TLS_TLS_SIGNATURE_H

#include "base/bytes.h"
#include "base/error.h"

/* Signatures of a cluster's CA on texts other than certificates. Keys and CAs are PEM texts. */

/* Appends the signature in DER. Returns ERROR_INVALID if the key is damaged. */
enum error tls_sign_text(struct bytes ca_key, struct bytes text, struct buffer *signature,
                         struct reason *why);
/* Returns true if the signature is by one of the CAs, or by a later CA that the bridges lead to
 * (base/tls/tls_authority.h). bridges has the newest first, and may be empty. */
bool tls_text_is_signed(struct bytes cas, struct bytes bridges, struct bytes text,
                        struct bytes signature);

#endif
