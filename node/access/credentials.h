#ifndef NODE_ACCESS_CREDENTIALS_H
#define NODE_ACCESS_CREDENTIALS_H

#include "base/bytes.h"
#include "base/error.h"

/* The Authorization header of a client: Basic credentials or a bearer token. */

constexpr int CREDENTIALS_MAX = 1024; /* Size of the decoded "user:password". */
constexpr unsigned CREDENTIALS_TOKEN_MAX = 241 *
                                           1024; /* The same with a job's token as the password. */

/* A user's name and password. */
struct credentials {
    struct buffer text;          /* "user:password" */
    struct bytes user, password; /* In text. */
};

/* Wipe and free them; also works on zeroed credentials. */
void credentials_release(struct credentials *credentials);
/* Replace the credentials by a user name of at most ACTOR_MAX bytes; the password is wiped. */
void credentials_become(struct credentials *credentials, struct bytes user);

/* Is the header "Bearer ..."? token: the rest of it. */
bool token_is_given(struct bytes header, struct bytes *token);

/* Make credentials of a user and a password that did not come in this header. The caller releases
 * them after OK. ERROR_UNAUTHORIZED: empty or too long. */
enum error credentials_set(struct bytes user, struct bytes password, struct credentials *out);

/* Read "Basic ..." into a user and a password. The caller releases them after OK. ERROR_NOT_FOUND:
 * no credentials, or empty ones; ERROR_UNAUTHORIZED: another scheme, or malformed. */
enum error credentials_read(struct bytes header, struct credentials *out);

#endif
