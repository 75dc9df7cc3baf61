#include "base/tls/tls_clock.h"

#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/tls/tls.h"
#include "base/tls/tls_openssl.h"
#include "base/tls/tls_verify.h"

#include <stdatomic.h>

constexpr long DAY_SECONDS = 24 * 3600;
constexpr long SOON_SECONDS = 30 * DAY_SECONDS;

static _Atomic int64_t offset_ms; /* From the monotonic clock; 0: unknown. */

uint64_t tls_clock_ms(void)
{
    int64_t offset = atomic_load_explicit(&offset_ms, memory_order_relaxed);

    return offset == 0 ? clock_wall_ms() : (uint64_t)((int64_t)clock_monotonic_ms() + offset);
}

void tls_clock_set(uint64_t now_ms)
{
    int64_t offset = now_ms == 0 ? 0 : (int64_t)now_ms - (int64_t)clock_monotonic_ms();

    atomic_store_explicit(&offset_ms, offset, memory_order_relaxed);
}

/* --- periods ---------------------------------------------------------------------------------- */

enum error tls_certificate_period(struct bytes certificate, struct tls_period *out,
                                  struct reason *why)
{
    X509 *read = tls_read_certificate(certificate, "certificate", why);

    *out = (struct tls_period){0, 0};
    if (read == NULL) {
        return ERROR_INVALID;
    }
    tls_read_period(read, out);
    X509_free(read);
    return OK;
}

bool tls_period_has_begun(const struct tls_period *period, uint64_t now_ms)
{
    return (int64_t)(now_ms / 1000) >= period->begins_s;
}

bool tls_period_is_ahead(const struct tls_period *period, uint64_t not_before_ms)
{
    uint64_t now_ms = tls_clock_ms();

    now_ms = now_ms > not_before_ms ? now_ms : not_before_ms;
    return atomic_load_explicit(&offset_ms, memory_order_relaxed) != 0 &&
           period->begins_s - (int64_t)(now_ms / 1000) > DAY_SECONDS;
}

bool tls_period_has_ended(const struct tls_period *period, uint64_t now_ms)
{
    return (int64_t)(now_ms / 1000) > period->ends_s;
}

unsigned tls_period_left(const struct tls_period *period, uint64_t now_ms)
{
    int64_t whole = period->ends_s - period->begins_s;
    int64_t left = period->ends_s - (int64_t)(now_ms / 1000);

    if (whole <= 0 || left <= 0) {
        return 0;
    }
    return left >= whole ? 100 : (unsigned)(left * 100 / whole);
}

bool tls_period_ends_soon(const struct tls_period *period, uint64_t now_ms)
{
    int64_t left = period->ends_s - (int64_t)(now_ms / 1000);

    return left < (period->ends_s - period->begins_s) / 6 && left < SOON_SECONDS;
}
