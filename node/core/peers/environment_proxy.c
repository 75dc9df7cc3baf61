#include "node/core/peers/environment_proxy.h"

#include "base/bytes.h"
#include "node/core/host.h"
#include "node/core/network.h"
#include "node/core/peers/url_place.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SEPARATORS ", \t\r\n"

static bool is_below(const struct host *host, const struct host *domain)
{
    size_t size = host->name.size, n = domain->name.size;

    return size > n && host->name.data[size - n - 1] == '.' &&
           host_is_same_name(domain, bytes_slice(host->name, size - n, size));
}

static bool entry_covers(const char *entry, const struct host *host, unsigned port)
{
    bool is_only_below = strncmp(entry, "*.", 2) == 0;
    struct network network;
    struct host listed;

    if (strcmp(entry, "*") == 0) {
        return true;
    }
    if (network_parse(entry, &network, NULL) == OK) {
        return host_is_address(host) && network_has_bytes(&network, host->address);
    }
    if (!host_read(bytes_of_string(entry + (is_only_below ? 2 : entry[0] == '.')), &listed) ||
        (listed.port != 0 && listed.port != port)) {
        return false;
    }
    if (host_is_address(&listed)) {
        return host_is_address(host) &&
               memcmp(listed.address, host->address, sizeof listed.address) == 0;
    }
    return is_below(host, &listed) || (!is_only_below && host_is_same_name(host, listed.name));
}

bool no_proxy_lists(const char *list, const struct url_place *server)
{
    char entry[sizeof server->host + 16];
    struct host host;

    if (!host_read(bytes_of_string(server->host), &host)) {
        return strcmp(list, "*") == 0;
    }
    while (*(list += strspn(list, SEPARATORS)) != '\0') {
        size_t size = strcspn(list, SEPARATORS);

        if (size < sizeof entry) {
            snprintf(entry, sizeof entry, "%.*s", (int)size, list);
            if (entry_covers(entry, &host, server->port)) {
                return true;
            }
        }
        list += size;
    }
    return false;
}

static bool is_local(const struct url_place *server)
{
    return url_place_is_loopback(server) || strcmp(server->host, "0.0.0.0") == 0 ||
           strcmp(server->host, "[::]") == 0;
}

bool url_is_local(const char *url)
{
    struct url_place server;

    return url_place_read(url, &server) && is_local(&server);
}

/* Returns the first of the variables that is set and not empty, or NULL. */
static const char *first_set(const char *const *names)
{
    for (; *names != NULL; names++) {
        const char *value = getenv(*names);

        if (value != NULL && value[0] != '\0') {
            break;
        }
    }
    return *names;
}

const char *environment_proxy(const char *url, const char **variable)
{
    static const char *const for_tls[] = {"https_proxy", "HTTPS_PROXY", "all_proxy", "ALL_PROXY",
                                          NULL};
    static const char *const for_plain[] = {"http_proxy", "all_proxy", "ALL_PROXY", NULL};
    static const char *const exceptions[] = {"no_proxy", "NO_PROXY", NULL};
    const char *name, *list = first_set(exceptions);
    struct url_place server;

    if (!url_place_read(url, &server) || is_local(&server) ||
        (list != NULL && no_proxy_lists(getenv(list), &server))) {
        return NULL;
    }
    name = first_set(url_place_has_tls(&server) ? for_tls : for_plain);
    if (variable != NULL) {
        *variable = name;
    }
    return name != NULL ? getenv(name) : NULL;
}
