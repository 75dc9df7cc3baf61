#ifndef CLI_FAILOVER_H
#define CLI_FAILOVER_H

#include <stdint.h>

/* Chooses the node that gets the requests of a command which uses the key of `caisson login`.
 *
 * The login's own server gets them while it is ready. Otherwise another member does
 * (cli/node_search.h), unless --server named the node. Any other host than the login's gets the key
 * only after a recent proof that it is a member (cli/member_check.h), and never by http if the
 * login was made by https.
 *
 * client->server stays as it is, because image names are compared with it. The state is that of the
 * process, for the client of the last cli_failover_setup(). The functions block for seconds if
 * nodes do not answer; all but the first two may be called from any thread. */

constexpr int CLI_SERVER_MAX = 1024;

struct cli_client;
struct own_key;

/* After a login: remember the id and members of its cluster, if the server tells them. */
void cli_failover_learn(const struct own_key *key);

/* After cli_server_find(). typed: the server before that. is_pinned: use no other node. If the
 * server has no login of its own but proves to be a member of a login's cluster, the client gets
 * that login (own_key_lend()), its CA file, and its scheme unless one was typed. With any
 * credentials, a remembered member may show the login's certificate
 * (node/core/peers/node_name.h). */
void cli_failover_setup(struct cli_client *client, const char *typed, bool is_pinned);

/* The URL for the next request with the stored key of server. Says on stderr when that changes.
 * False: the node no longer proves its membership, and no other may be used. */
bool cli_failover_target(const char *server, char url[CLI_SERVER_MAX]);
#define CLI_UNPROVEN                                                                               \
    "%s cannot prove that it is still in the cluster, so your key was not sent to it"
/* Call it before a request to url, with any credentials. If the name has several addresses, this
 * leads connections to one that is ready. ca_file: NULL for the system's CAs. */
void cli_failover_address(const char *url, const char *ca_file);
/* How long a request to url may wait for addresses that seem dead (struct dial_options). This is 0,
 * for the usual time, unless the last search has already waited for them in vain. */
uint64_t cli_failover_patience_ms(const char *url);
/* A request got no answer or a 503: check the nodes again before the next one. */
void cli_failover_doubt(void);
/* The URL at which to log in to the client's server: that of the remembered login, if the server's
 * certificate was verified by its name. Otherwise server itself. */
const char *cli_failover_login_url(const char *server);
/* Did the server lack a proof that it is still a member of a login's cluster? */
bool cli_failover_is_unproven(const char *server);

#endif
