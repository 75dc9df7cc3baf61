#include "node/core/peers/url_place.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "node/core/host.h"

#include <curl/curl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

static bool read_part(CURLU *parts, CURLUPart part, char *out, size_t size)
{
    char *text = NULL;
    bool is_read = curl_url_get(parts, part, &text, CURLU_PUNYCODE) == CURLUE_OK &&
                   snprintf(out, size, "%s", text) < (int)size;

    curl_free(text);
    return is_read;
}

static bool read_place(const char *url, unsigned plain_port, struct url_place *out)
{
    CURLU *parts = curl_url();
    char port[8];
    bool is_read;

    CHECK(parts != NULL);
    is_read = curl_url_set(parts, CURLUPART_URL, url,
                           CURLU_GUESS_SCHEME | CURLU_NON_SUPPORT_SCHEME) == CURLUE_OK &&
              read_part(parts, CURLUPART_SCHEME, out->scheme, sizeof out->scheme) &&
              read_part(parts, CURLUPART_HOST, out->host, sizeof out->host);
    if (!is_read) {
        *out = (struct url_place){.port = 0};
    } else if (read_part(parts, CURLUPART_PORT, port, sizeof port)) {
        out->port = (unsigned)strtoul(port, NULL, 10);
    } else {
        out->port = url_place_has_tls(out) ? 443 : plain_port;
    }
    curl_url_cleanup(parts);
    return is_read;
}

bool url_place_read(const char *url, struct url_place *out)
{
    return read_place(url, 80, out);
}

bool url_place_read_proxy(const char *url, struct url_place *out)
{
    return read_place(url, 1080, out);
}

bool url_place_is_same(const struct url_place *a, const struct url_place *b)
{
    return strcmp(a->scheme, b->scheme) == 0 && strcasecmp(a->host, b->host) == 0 &&
           a->port == b->port;
}

bool url_place_has_tls(const struct url_place *place)
{
    return strcmp(place->scheme, "https") == 0;
}

bool url_place_is_loopback(const struct url_place *place)
{
    struct host host;

    return host_read(bytes_of_string(place->host), &host) && host_is_loopback(&host);
}

const char *url_without_scheme(const char *text)
{
    const char *end = strstr(text, "://");

    return end != NULL ? end + strlen("://") : text;
}
