#ifndef NODE_CLUSTER_ACME_SCHEDULE_H
#define NODE_CLUSTER_ACME_SCHEDULE_H

#include <jansson.h>
#include <stdint.h>

/* When to order a certificate, to try again, and to ask for advice. Certificates live from a day
 * (step-ca) to months, so the rules follow the lifetime. Times are milliseconds since 1970.
 * Pure. */

struct tls_period;

/* When the authority wants a certificate renewed (ARI, RFC 9773). */
struct advice {
    uint64_t begins_ms, ends_ms; /* Both 0: there is no advice. */
    /* Random, and constant: picks the moment, so that not all clients come at once. */
    uint64_t luck;
};

/* Take the window from the authority's answer. False: it has no valid one; advice is unchanged. */
bool schedule_read_advice(const json_t *answer, struct advice *advice);
/* The pause before the next question for advice. asked_ms: the answer's Retry-After; 0: none. */
uint64_t schedule_advice_pause_ms(uint64_t asked_ms);

/* The time to renew: within the advised window, but with at least a fifth of the lifetime left for
 * retries. Without advice (or NULL), when a third is left. */
uint64_t schedule_renewal_ms(const struct tls_period *held, const struct advice *advice);

/* The pause after this many failures in a row: 1 minute, 10, 100, then a day, as Let's Encrypt asks
 * its clients to do. With a certificate (held; NULL: none) it is at most a 48th of its lifetime,
 * and shrinks to a quarter of an hour around its end. */
uint64_t schedule_pause_ms(unsigned failures, const struct tls_period *held, uint64_t now_ms);

#endif
