#ifndef CLI_MEMBER_CHECK_H
#define CLI_MEMBER_CHECK_H

#include <jansson.h>

/* Asks a node whether it can be used with a login, without sending the login
 * (node/cluster/member_proof.h). Blocking, for a few seconds at most; prints nothing. */

enum member_state {
    MEMBER_SILENT,    /* No answer, or its certificate is not trusted. */
    MEMBER_SLOW,      /* It is ready, but its proof took too long, as during an election. */
    MEMBER_NOT_READY, /* It answered with a server error. */
    MEMBER_UNPROVEN,  /* It answered, but without a proof for the address at which it was asked. */
    MEMBER_FOREIGN,   /* It knows the key, but is in another cluster, such as a restored one. */
    MEMBER_PROVEN,
};

struct member_question {
    const char *url;      /* The node's URL. */
    const char *ca_file;  /* NULL: the system's CAs. */
    const char *password; /* The login's key. */
    const char *cluster;  /* The id that it must have, if it tells one. NULL: any. */
    bool wants_ready; /* Other nodes could be used: ask /readyz first, and do not wait for a dead
                         address. */
};

/* *facts: {"members": the addresses of all members(, "cluster": the id)}, if the answer comes from
 * the login's cluster, even through a proxy; else NULL. The caller releases it (json_decref). */
enum member_state cli_member_check(const struct member_question *question, json_t **facts);

#endif
