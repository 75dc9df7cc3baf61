#include "node/core/local_url.h"

#include "base/address.h"
#include "base/assert.h"
#include "node/core/config.h"
#include "node/core/config_tls.h"

#include <stdio.h>
#include <string.h>

void local_url(const struct config *config, char url[LOCAL_URL_MAX])
{
    const char *scheme = config_has_tls(config) ? "https" : "http";
    const char *port = strrchr(config->listen, ':');

    CHECK(port != NULL);
    if (address_is_wildcard(config->listen)) {
        snprintf(url, LOCAL_URL_MAX, "%s://127.0.0.1%s", scheme, port);
    } else {
        snprintf(url, LOCAL_URL_MAX, "%s://%s", scheme, config->listen);
    }
}
