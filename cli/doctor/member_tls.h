#ifndef CLI_DOCTOR_MEMBER_TLS_H
#define CLI_DOCTOR_MEMBER_TLS_H

#include <jansson.h>

#define MEMBER_TLS_FIX "Give that node the same certificate as the others."

struct blocking;
struct cli_client;
struct findings;

/* Did this request to a member fail because it has the wrong certificate, or none? */
bool member_tls_is_refused(const struct blocking *http);
/* Connects to every running member, without a login. It names those that this machine cannot
 * connect to, under the subject "network". If some have a valid certificate for the name of the
 * registry, it adds a note under "tls" about each one that has another certificate or none. cluster
 * is the answer of /api/v1/cluster, and is borrowed. */
void member_tls_ask(const struct cli_client *client, const json_t *cluster, struct findings *out);
/* Adds the same note about a member that cannot be asked yet, if its certificate has no host in
 * common with that of another member. Both lists are as tls_chain_hosts() makes them, and are empty
 * without TLS. */
void member_tls_compare(const char *cluster_hosts, const char *member, const char *member_hosts,
                        struct findings *out);

#endif
