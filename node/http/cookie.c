#include "node/http/cookie.h"

#include "base/bytes.h"
#include "base/bytes_trim.h"
#include "node/core/host.h"
#include "node/http/exchange.h"
#include "node/http/proxied.h"
#include "node/http/response.h"

#include <stdio.h>

constexpr int NAME_MAX_ = 64;

static void full_name(const struct exchange *exchange, const char *name, char out[NAME_MAX_])
{
    snprintf(out, NAME_MAX_, "%s%s", proxied_is_tls(exchange) ? "__Host-" : "", name);
}

bool cookie_is_safe(const struct exchange *exchange)
{
    struct host host;

    return proxied_is_tls(exchange) ||
           (host_read(exchange_header(exchange, "Host"), &host) && host_is_loopback(&host));
}

bool cookie_read(const struct exchange *exchange, const char *name, struct bytes *value)
{
    struct bytes rest = exchange_header(exchange, "Cookie");
    char full[NAME_MAX_];

    full_name(exchange, name, full);
    while (rest.size > 0) {
        ptrdiff_t end = bytes_find(rest, ';'), equals;
        size_t size = end < 0 ? rest.size : (size_t)end;
        struct bytes pair = bytes_trim(bytes_slice(rest, 0, size));

        rest = end < 0 ? BYTES_NONE : bytes_slice(rest, size + 1, rest.size);
        equals = bytes_find(pair, '=');
        if (equals > 0 && bytes_equal_string(bytes_slice(pair, 0, (size_t)equals), full)) {
            *value = bytes_slice(pair, (size_t)equals + 1, pair.size);
            return true;
        }
    }
    return false;
}

void cookie_set(struct exchange *exchange, const char *name, struct bytes value, bool is_strict,
                unsigned seconds)
{
    char full[NAME_MAX_];

    full_name(exchange, name, full);
    exchange_set_header(exchange, "Set-Cookie",
                        "%s=" BYTES_FMT "; Path=/; Max-Age=%u; HttpOnly; SameSite=%s%s", full,
                        BYTES_ARG(value), seconds, is_strict ? "Strict" : "Lax",
                        proxied_is_tls(exchange) ? "; Secure" : "");
}
