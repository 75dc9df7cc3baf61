#ifndef PROMOTION_EVIDENCE_AUTHORITY_H
#define PROMOTION_EVIDENCE_AUTHORITY_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>
#include <openssl/x509.h>

/* Certificate and timestamp authorities of a trust: their certificates and revocation lists. */

struct authority;
struct refusal;

/* Add one without certificates to a list of n, which may move, and return it. The caller releases
 * it, also after errors. */
struct authority *authority_append(const char *id, struct authority **list, size_t *n);
/* Read "pem" and "crls" of an entry. May return ERROR_INVALID. */
enum error authority_read(struct authority *authority, const json_t *entry, struct reason *why);
/* Add one certificate. May return ERROR_INVALID. */
enum error authority_add(struct authority *authority, struct bytes der, struct reason *why);
/* The added certificates, at least one, are a whole chain. If none signed itself, the last is the
 * anchor. */
void authority_end_chain(struct authority *authority);
void authority_release(struct authority *authority);

/* Check the chain against the revocation lists. If there are any, they must cover every certificate
 * but the root. *until_ms: the end of their validity; UINT64_MAX without lists. */
enum error authority_check_revoked(const struct authority *authority, STACK_OF(X509) * chain,
                                   uint64_t now_ms, uint64_t *until_ms, struct refusal *refusal);

/* Milliseconds since 1970; 0 for an earlier or an invalid time. */
uint64_t time_of_asn1(const ASN1_TIME *time);
/* The size of a name that leaves room for the rest of a refusal. */
constexpr int NAME_FOR_PEOPLE_SIZE = 288;
/* A certificate's subject in readable form, cut to size. Fulcio's have none: then the URI or mail
 * address. */
void name_for_people(const X509 *certificate, char *out, size_t size);

#endif
