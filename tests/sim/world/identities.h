#ifndef TESTS_SIM_WORLD_IDENTITIES_H
#define TESTS_SIM_WORLD_IDENTITIES_H

#include "base/bytes.h"

/* The TLS identity of members (node/cluster/tls_identity.h): in some seeds hosts have real ones on
 * their disks, which the product's own code renews, and connect only if both sides accept the
 * other's in a real TLS handshake. In all other seeds everybody knows everybody. */

struct host;
struct tls_context;

/* Has this seed TLS identity? */
bool tls_identity_are_there(void);
/* A seed begins. */
void tls_identity_reset(void);
/* The cluster's first CA, or what stands for one. */
void tls_identity_first_ca(struct bytes *certificate, struct bytes *key);

/* --- a process, in its fibers ----------------------------------------------------------------- */

/* Before its log is opened: read its TLS identity, or make some for a new member. */
void tls_identity_open(struct host *host);
/* For its log. */
struct tls_context *identity_context(struct host *host);
/* Once its log runs: renew them when that is due. */
void tls_identity_start(struct host *host);
void tls_identity_stop(struct host *host);
/* Fibers of this host run next (NULL: none), with its clock for certificates. */
void tls_identity_enter(const struct host *host);
/* The host begins a new cluster with the state in its catalog (node/cluster/recover.c). */
void tls_identity_recover(struct host *host);

/* --- what must hold --------------------------------------------------------------------------- */

/* Do both accept the other's TLS identity? Members must, unless one of their certificates has
 * expired. */
bool tls_identity_agree(struct host *client, struct tls_context *from, struct host *server,
                        struct tls_context *to);
/* All hosts are up, and nobody's TLS identity has expired or is to be renewed. */
bool tls_identity_are_settled(void);
/* Whoever calls whom: members know each other. */
void tls_identity_check(void);
/* No host of the former cluster and this one do. */
void tls_identity_check_former(struct host *recovered);

#endif
