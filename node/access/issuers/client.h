#ifndef NODE_ACCESS_ISSUERS_CLIENT_H
#define NODE_ACCESS_ISSUERS_CLIENT_H

#include "base/bytes.h"
#include "base/error.h"
#include "node/access/issuers/discovery.h"
#include "node/access/issuers/issuer.h"
#include "node/access/issuers/request.h"
#include "node/core/failure_kind.h"
#include "store/catalog/access/providers.h"

#include <jansson.h>

/* The registry as a client of an issuer (OAuth 2.0): the one way to ask its endpoints. It needs no
 * exchange, and has one request at a time, on its worker's loop:
 *
 *   issuer_client_open() --> issuer_client_discover() --> (fields) --> issuer_client_post() ...
 *
 * An issuer's document lists the ways to send a secret that it knows, not the one that our client
 * was registered with. So with client_auth "auto", a request whose client is refused is repeated in
 * the other way; for a device also without the secret, which Entra ID and Auth0 refuse there. */

struct issuer_client;
struct worker;

constexpr int ISSUER_ASK_MS = 8000;

/* OK: client->body is the answer. ERROR_UNAVAILABLE: there is none, or one that says "try later".
 * Other errors: a refusal. After an error, client->why names the issuer and quotes it; the owner
 * adds advice, and reports it (provider_failed()). The callback may release the client. */
typedef void (*issuer_client_cb)(struct issuer_client *client, enum error error);

struct issuer_client {
    void *data; /* The owner's. */
    char name[PROVIDER_NAME_MAX + 1];
    struct issuer issuer;
    const char *id;     /* Our client id: the audience of ID tokens. */
    bool is_device;     /* The login is, or was, one on another device. */
    json_t *discovery;  /* The issuer's OpenID configuration. */
    struct buffer form; /* The fields of the next POST. */
    /* The last answer, until the next request. */
    unsigned status;        /* 0: none came. */
    json_t *body;           /* NULL: not a JSON object. */
    struct bytes code;      /* Its "error", such as invalid_grant; empty: none. */
    enum failure_kind kind; /* The kind of failure. FAILURE_PERSON: only the grant was refused. */
    bool is_refused;        /* The error is about our id or secret. */
    struct reason why;
    enum client_auth auth; /* How the secret was sent. */
    struct errand_turn
        turn; /* Which member asks first. The owner may keep it for another client. */
    /* Private. */
    struct worker *worker;
    char *secret, *grant;
    const char *endpoint;
    enum client_auth ways[3];
    size_t n_ways, n_tried;
    struct reason first_why;
    char url[DISCOVERY_URL_MAX];
    struct buffer sent;
    struct issuer_request request;
    issuer_client_cb cb;
};

/* Read the issuer's settings and secret; call it without an open transaction. ERROR_NOT_FOUND:
 * people cannot log in there. Release the client even after an error. */
enum error issuer_client_open(struct issuer_client *client, struct worker *worker,
                              struct bytes name, bool is_device, struct reason *why);
/* Only when no request is under way. */
void issuer_client_release(struct issuer_client *client);

/* Get client->discovery, which the requests below need. */
void issuer_client_discover(struct issuer_client *client, issuer_client_cb cb);
/* Add "key=value" to the form. */
void issuer_client_field(struct issuer_client *client, const char *key, const char *value);
/* The same for a code or a refresh token, which is kept out of reasons if the issuer quotes it. */
void issuer_client_grant(struct issuer_client *client, const char *key, const char *value);
/* Send the form, with our id and secret, and empty it. endpoint: a literal such as
 * "token_endpoint". ERROR_UNSUPPORTED, before this call returns: the issuer has none. */
void issuer_client_post(struct issuer_client *client, const char *endpoint, issuer_client_cb cb);
/* Ask the userinfo endpoint. ERROR_UNSUPPORTED, before this call returns: the issuer has none, or
 * the access token (may be NULL) cannot be sent. */
void issuer_client_userinfo(struct issuer_client *client, const char *token, issuer_client_cb cb);

#endif
