#ifndef NODE_CORE_PEERS_URL_PLACE_H
#define NODE_CORE_PEERS_URL_PLACE_H

/* The server of a URL, read by the same parser that libcurl uses to connect. */

struct url_place {
    char scheme[8]; /* In lower case. */
    char host[256]; /* In ASCII. An IPv6 address has brackets. */
    unsigned port;
};

/* Returns false, and leaves *out empty, if the URL names no server. */
bool url_place_read(const char *url, struct url_place *out);
/* The same for the URL of a proxy, which has other defaults. */
bool url_place_read_proxy(const char *url, struct url_place *out);
bool url_place_is_same(const struct url_place *a, const struct url_place *b);
bool url_place_has_tls(const struct url_place *place);
/* Is it localhost, a name below it, or a loopback address? */
bool url_place_is_loopback(const struct url_place *place);

/* What follows "://" in the text, or all of it if it has no scheme. This is for texts that must
 * stay as they were typed. It does not say which host a request would reach. */
const char *url_without_scheme(const char *text);

#endif
