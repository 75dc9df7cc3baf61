#ifndef NODE_HTTP_CALLER_H
#define NODE_HTTP_CALLER_H

#include "base/bytes.h"
#include "base/error.h"

#include <stdint.h>

/* The caller of a request after it was admitted (node/http/login.h): how it logged in, and whether
 * its login and rights still count. Handlers need not ask: apply checks the auth context of each
 * command (exchange_propose()), and fresh reads, whole answers, bodies of the API and events pass
 * exchange_confirm(). */

enum owned_kind : uint8_t;
struct exchange;
struct identity;
struct login_check;

/* In requests that a member forwards, beside X-Caisson-Actor: the caller's credential. */
#define CREDENTIAL_HEADER "X-Caisson-Credential"

/* The revision of the record that the login was checked with, or 0: if the user's record has
 * another one now, the password may have changed, too. */
uint64_t exchange_login_revision(const struct exchange *exchange);
/* The hash of the client's key, or empty. Nothing created with such a login may outlast the key. */
struct bytes exchange_login_key(const struct exchange *exchange);
/* Did the caller come with the key of a scan job (node/access/image_key.h)? A handler then only
 * gets requests for that image. */
bool exchange_has_image_key(const struct exchange *exchange);
/* For a request that creates a login for later. ERROR_UNAVAILABLE: the caller's directory is
 * silent, and only a cached answer identifies the caller. */
enum error exchange_check_online(const struct exchange *exchange, struct reason *why);

/* Do the login, the route's right and the rights that the handler relied on still count, by this
 * node's catalog? Nearly free if nothing was applied since the last check.
 * ERROR_UNAUTHORIZED, ERROR_DENIED. */
enum error exchange_confirm(struct exchange *exchange, struct reason *why);
/* The same; false: the refusal was answered, without the headers that were set so far. */
bool exchange_is_confirmed(struct exchange *exchange);

/* Pack the auth context (store/catalog/access/auth_context.h) for a command of this request;
 * nothing if there is nothing to check. The command's result then decides the answer, even if it
 * ends the caller's own login. out is initialised here, and overflows if the request relies on too
 * many rights. */
void exchange_issue_auth_context(struct exchange *exchange, struct buffer *out);
/* From now on, auth contexts demand that no setting has changed after this index; 0: no more. */
void exchange_expect_settings(struct exchange *exchange, uint64_t seen);
/* Auth contexts state this owner of a setting (store/catalog/config/owners.h), until
 * exchange_forget_owners(). The driver calls that before each change step. The cluster must have
 * LEVEL_12: see owned_read_owner(). */
void exchange_state_owner(struct exchange *exchange, enum owned_kind kind, struct bytes name,
                          struct bytes owner);
void exchange_forget_owners(struct exchange *exchange);
/* The value of CREDENTIAL_HEADER. */
void exchange_write_credential(const struct exchange *exchange, struct buffer *out);

/* --- for node/http/login.c -------------------------------------------------------------------- */

/* access_decide() for the request's route. identity: the exchange's, or a copy with a view. */
enum error caller_decide(const struct exchange *exchange, const struct identity *identity,
                         struct reason *why);
/* Is the caller a user whose login no longer counts, by this node's catalog? Sets why only then. */
bool caller_login_has_ended(struct exchange *exchange, struct reason *why);
/* Take the credential from a check that succeeded, after exchange_log_in_as(). */
void caller_take_check(struct exchange *exchange, const struct login_check *check);
/* Take it from the exchange's token, with the limits of the key behind that. */
void caller_take_token(struct exchange *exchange);
/* Take it from CREDENTIAL_HEADER, if the request has one. False: the header
 * is malformed. */
bool caller_take_header(struct exchange *exchange);

#endif
