#ifndef BASE_TLS_TLS_ORDER_H
#define BASE_TLS_TLS_ORDER_H

#include "base/bytes.h"
#include "base/error.h"

#include <stdint.h>

/* Keys, signatures and certificate requests for ACME (node/cluster/acme/). Keys are P-256, as PEM
 * texts. names: host names, separated by single spaces. Any thread. */

constexpr int TLS_COORDINATE_SIZE = 32;
constexpr int TLS_ES256_SIZE = 64;

enum error tls_make_key(struct buffer *key, struct reason *why);
/* The coordinates of the public key. ERROR_INVALID: not a P-256 key. */
enum error tls_public_point(struct bytes key, uint8_t x[TLS_COORDINATE_SIZE],
                            uint8_t y[TLS_COORDINATE_SIZE], struct reason *why);
/* Sign as JOSE's ES256: SHA-256, and two numbers of 32 bytes. */
enum error tls_sign_es256(struct bytes key, struct bytes message, uint8_t signature[TLS_ES256_SIZE],
                          struct reason *why);
/* A new key, and a request in DER for a certificate with all names. */
enum error tls_request_names(const char *names, struct buffer *key, struct buffer *request,
                             struct reason *why);
/* Does the first certificate of the PEM text have all names? */
bool tls_certificate_has_names(struct bytes certificate, const char *names);
/* Append what identifies the first certificate to its authority: the identifier of the authority's
 * key, and the serial number as DER has it, without tag and length. False: it lacks them. */
bool tls_certificate_serial(struct bytes certificate, struct buffer *authority,
                            struct buffer *serial);

#endif
