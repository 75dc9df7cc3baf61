#ifndef BASE_TLS_TLS_CLOCK_H
#define BASE_TLS_TLS_CLOCK_H

#include "base/bytes.h"
#include "base/error.h"

#include <stdint.h>

struct tls_period;

/* The clock for dating and checking node certificates: this machine's own, until the node has
 * learned the cluster's time. From then on, a machine clock that jumps to another year or stops
 * cuts no link. Any thread. */

/* Milliseconds since 1970. */
uint64_t tls_clock_ms(void);
/* Set the cluster's time; the monotonic clock continues it. 0: back to the machine's clock. */
void tls_clock_set(uint64_t now_ms);

/* The validity of the first certificate in a PEM text. ERROR_INVALID. */
enum error tls_certificate_period(struct bytes certificate, struct tls_period *out,
                                  struct reason *why);
bool tls_period_has_begun(const struct tls_period *period, uint64_t now_ms);
/* True if it begins more than a day from now: it was made while a clock was wrong. False while only
 * this machine's clock is known, since that one may be wrong. not_before_ms: a time that has
 * certainly passed, in case all clocks were reset. */
bool tls_period_is_ahead(const struct tls_period *period, uint64_t not_before_ms);
bool tls_period_has_ended(const struct tls_period *period, uint64_t now_ms);
/* The remaining percentage of the period: 100 before it begins, 0 after its end. */
unsigned tls_period_left(const struct tls_period *period, uint64_t now_ms);
/* True if it should have been renewed by now: less than a sixth of the period and 30 days are left.
 * The usual tools renew with a third left, so half of their time for it has passed. */
bool tls_period_ends_soon(const struct tls_period *period, uint64_t now_ms);

#endif
