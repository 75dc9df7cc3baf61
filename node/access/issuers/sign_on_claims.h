#ifndef NODE_ACCESS_ISSUERS_SIGN_ON_CLAIMS_H
#define NODE_ACCESS_ISSUERS_SIGN_ON_CLAIMS_H

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/access/account_name.h"
#include "store/catalog/access/external_identities.h"

#include <jansson.h>

/* Reads the identity of a person from the claims of an ID token. Pure.
 *
 * The issuer's settings may name the claims for the name and the groups. A single group may be a
 * text instead of a list, Keycloak may write it with its path, "/developers", and Zitadel has roles
 * as the keys of an object. */

struct catalog_txn;
struct issuer;
struct issuer_client;

constexpr int SIGN_ON_GROUPS_CUT = 100; /* Okta silently sends no more than these. */

struct sign_on_claims {
    char name[ACCOUNT_NAME_PLAIN_MAX + 1]; /* For a new account. */
    struct bytes id;
    uint8_t groups[EXTERNAL_CLAIMED_MAX * EXTERNAL_GROUP_SIZE]; /* The mapped ones, ascending. */
    size_t n_groups;
    size_t n_sent;   /* Number of groups in the claims. */
    bool has_groups; /* The claims had groups, or an empty list. */
};

/* Does the ID token lack the name or the groups? Many providers have these only at their userinfo
 * endpoint. */
bool sign_on_claims_are_thin(const struct issuer *issuer, const json_t *claims);
/* Add what the ID token's claims lack from the answer of that endpoint. False: it is about somebody
 * else (OpenID Connect Core, 5.3.2). */
bool sign_on_claims_add(json_t *claims, const json_t *userinfo);
/* out->id is borrowed from the claims. ERROR_DENIED: why tells what an administrator can do. */
enum error sign_on_claims_read(struct catalog_txn *txn, const struct issuer_client *client,
                               const json_t *claims, struct sign_on_claims *out,
                               struct reason *why);
/* The same without the name, which a person who has an account does not need. */
enum error sign_on_claims_read_groups(struct catalog_txn *txn, const struct issuer_client *client,
                                      const json_t *claims, struct sign_on_claims *out,
                                      struct reason *why);
/* Is the person in the group with this id (store/catalog/access/mappings.h)? */
bool sign_on_claims_have(const struct sign_on_claims *claims, const uint8_t *id);
/* Why the person may have no mapped group, or what to do, as a clause that begins with ": ". */
const char *sign_on_claims_trap(const struct sign_on_claims *claims);

#endif
