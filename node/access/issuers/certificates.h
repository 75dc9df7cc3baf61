#ifndef NODE_ACCESS_ISSUERS_CERTIFICATES_H
#define NODE_ACCESS_ISSUERS_CERTIFICATES_H

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/access/providers.h"
#include "store/catalog/access/trust.h"
#include "store/catalog/command.h"

#include <jansson.h>

/* Logins by client certificates, for programs that speak TLS to a node.
 *
 * An issuer can be an authority that signs certificates instead of tokens. Its settings are
 * {"certificate_ca": "-----BEGIN ..."}, with one or more certificates. The identity in a client's
 * certificate is the only URI in its subject alternative names, as in SPIFFE; trust rules see it as
 * the claim "uri". */

#define CERTIFICATE_CLAIM "uri"
constexpr unsigned CERTIFICATE_CHECK_MS = 60000; /* A checked chain counts this long. */

struct catalog_txn;

/* The authorities of an issuer of certificates, in PEM; false for other issuers. The caller
 * releases out. */
bool certificate_issuer_open(const struct identity_provider *provider, struct buffer *out);
/* Check new settings, and write them in the form above. ERROR_INVALID with a sentence. */
enum error certificate_issuer_settings(const json_t *body, struct buffer *out, struct reason *why);
/* Check the claims that a trust rule for such an issuer requires. ERROR_INVALID with a sentence. */
enum error certificate_claims_check(const json_t *claims, struct reason *why);
/* Append the authorities of all such issuers. */
void certificate_authorities(struct catalog_txn *txn, struct buffer *out);

struct certificate_check {
    char issuer[PROVIDER_NAME_MAX + 1]; /* The issuer that vouches for it; "": none. */
    uint64_t revision;                  /* The revision of the issuer's settings. */
    json_t *claims;                     /* If there is one; the owner frees it (json_decref). */
    struct trust_rule rule;             /* After OK; borrowed from the transaction. */
    struct reason why;                  /* After an error. */
};
/* chain: the client's certificate first (PEM). ERROR_UNAUTHORIZED: no issuer vouches for it, or
 * those that do have no matching rule. */
enum error certificate_check(struct catalog_txn *txn, struct bytes chain, uint64_t now_ms,
                             struct certificate_check *out);

/* The result for a connection's certificate, so that its next request costs only a look-up in the
 * catalog; zeros: none yet. */
struct certificate_login {
    char user[ACTOR_MAX + 1]; /* The rule's user; "": the certificate does not count. */
    struct reason why;        /* The reason, if it does not count. */
    char issuer[PROVIDER_NAME_MAX + 1];
    uint64_t issuer_revision, user_revision;
    /* Private. */
    uint64_t checked_ms;
    /* The revision of all issuers and rules, if the certificate does not count. */
    uint64_t trust_revision;
};
/* True if the earlier result still holds, be it a login or a refusal. */
bool certificate_login_counts(const struct certificate_login *login, struct catalog_txn *txn,
                              uint64_t now_ms);
/* Check the chain. Returns false, with the reason in login->why, if it does not count. */
bool certificate_login_check(struct certificate_login *login, struct catalog_txn *txn,
                             struct bytes chain, uint64_t now_ms);

#endif
