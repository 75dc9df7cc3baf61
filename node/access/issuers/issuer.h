#ifndef NODE_ACCESS_ISSUERS_ISSUER_H
#define NODE_ACCESS_ISSUERS_ISSUER_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>

/* The settings of an issuer in its catalog record (store/catalog/access/providers.h):
 *
 *   {"url": "https://...",     as tokens name it (iss)
 *    "preset": "github",       node/access/issuers/preset.h; left out: none
 *    "client_id": "...",       of logins; and the audience of jobs' tokens,
 *    "audience": "...",        unless they have one of their own
 *    "device_client_id": "...", of logins on another device, if they need a client of their own
 *    "client_auth": "basic",   or "post": how secrets are sent; left out: see client.h
 *    "name_claim": "upn",      of people; left out: the usual claims
 *    "groups_claim": "a.b",    likewise
 *    "ca": "-----BEGIN ...",   left out: the system's
 *    "has_fixed_keys": true}   the keys came from a file: nothing is fetched */

struct catalog_txn;
struct issuer_preset;
struct identity_provider;

constexpr unsigned ISSUER_URL_MAX = 500;

enum client_auth { CLIENT_AUTH_AUTO, CLIENT_AUTH_BASIC, CLIENT_AUTH_POST, CLIENT_AUTH_NONE };

struct issuer {
    const char *url, *client_id; /* Borrowed from settings. client_id: NULL if there is none. */
    const char *audience;        /* The audience of jobs' tokens; NULL: jobs cannot log in. */
    struct bytes ca;             /* PEM; empty: the system's. */
    const struct issuer_preset *preset;                       /* NULL: none. */
    const char *device_client_id, *name_claim, *groups_claim; /* NULL: not set. */
    enum client_auth client_auth;
    bool has_fixed_keys;
    json_t *settings;
};

/* Returns false if it is not an issuer. Otherwise release it. */
bool issuer_open(const struct identity_provider *provider, struct issuer *out);
void issuer_release(struct issuer *issuer);
/* Can people log in at the provider, or only jobs? */
bool issuer_is_for_people(const struct identity_provider *provider);
/* Is it Microsoft's Entra ID, by its preset or its address? */
bool issuer_is_entra(const struct issuer *issuer);

#define ISSUER_SECRET "issuer" /* The purpose for sealing its secrets. */

/* The secrets of an issuer's two clients; empty: none. The record has them sealed as one text, with
 * a NUL before the second. */
struct issuer_secrets {
    struct bytes client, device;
    struct buffer text; /* Private. */
};
/* Errors as in node/core/cluster_seal.h. Release them even then. */
enum error issuer_secrets_open(struct catalog_txn *txn, struct bytes sealed,
                               struct issuer_secrets *out);
void issuer_secrets_release(struct issuer_secrets *secrets);
/* Append them sealed; nothing if both are empty. */
enum error issuer_secrets_seal(struct catalog_txn *txn, const struct issuer_secrets *secrets,
                               struct buffer *out);

/* Check new settings, and write them in the form above. name: the issuer's. The preset is the one
 * with this name if there is one, else the one for the url, if any. ERROR_INVALID with a
 * sentence. */
enum error issuer_settings(const json_t *body, struct bytes name, struct buffer *out,
                           struct reason *why);
/* Accepts "https://...", and "http://..." on this machine, where nobody else can change the
 * response. */
enum error issuer_url_check(const char *url, const char *what, struct reason *why);

#endif
