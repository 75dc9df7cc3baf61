#ifndef NODE_CLUSTER_ACME_ACME_H
#define NODE_CLUSTER_ACME_ACME_H

#include <stdint.h>

/* The certificate for clients, if the configuration names an authority that speaks ACME: the leader
 * creates an account there, orders a certificate, and orders again when it is time
 * (schedule.h). Account and certificate are replicated (store/catalog/access/acme.h), so that every
 * member can answer challenges and present the certificate (node/serve/ordered.h). One per node, on
 * the loop of worker 0. */

struct acme;
struct acme_record;
struct advice;
struct worker;

/* The purpose for sealing private keys in the catalog. */
#define ACME_SEAL "acme"

struct acme *acme_open(struct worker *worker);
void acme_close(struct acme *acme, void (*closed_cb)(void *data), void *data);

/* --- for tests, too --------------------------------------------------------------------------- */

/* True if it is time for a new certificate. held: the current one, or NULL; advice: about it, or
 * NULL. */
bool acme_is_due(const struct acme_record *held, const struct advice *advice, const char *directory,
                 const char *names, uint64_t now_ms);

#endif
