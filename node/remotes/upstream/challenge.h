#ifndef NODE_REMOTES_UPSTREAM_CHALLENGE_H
#define NODE_REMOTES_UPSTREAM_CHALLENGE_H

#include "base/bytes.h"

/* Parses a registry's requirements for logins from its WWW-Authenticate headers (RFC 9110, 11.6.1).
 * Pure. */

/* Why the registry refused a token (RFC 6750, 3.1). */
enum challenge_error { CHALLENGE_NO_ERROR, CHALLENGE_INVALID_TOKEN, CHALLENGE_INSUFFICIENT_SCOPE };

constexpr int CHALLENGE_SCOPE_MAX = 384;

struct challenge {
    bool has_basic;
    bool has_bearer;   /* With a realm that fits here. */
    char realm[1024];  /* URL of the token service. */
    char service[256]; /* "": none. */
    /* The first scope of a repository, with pull and the other actions that only read:
     * "repository:a/b:pull,metadata_read". "": none. */
    char scope[CHALLENGE_SCOPE_MAX];
    enum challenge_error error;
};

/* Add the challenges of one header; begin with zeros. If several have the same scheme, the first
 * one counts. Accepts headers of real registries: values without quotes, several schemes in a
 * header, missing parameters. */
void challenge_read(struct bytes header, struct challenge *challenge);
/* Does the scope have other actions than pull? */
bool challenge_wants_more(const struct challenge *challenge);

#endif
