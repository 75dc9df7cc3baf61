#include "node/remotes/upstream/location.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "node/core/peers/url_place.h"

#include <curl/curl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

/* NULL: not a URL. The caller cleans it up. */
static CURLU *parse(const char *url)
{
    CURLU *parts = curl_url();

    CHECK(parts != NULL);
    if (curl_url_set(parts, CURLUPART_URL, url, 0) != CURLUE_OK) {
        curl_url_cleanup(parts);
        return NULL;
    }
    return parts;
}

/* The caller curl_free()s the text; NULL: there is no such part. */
static char *part_of(CURLU *parts, CURLUPart part)
{
    char *text = NULL;

    return curl_url_get(parts, part, &text, CURLU_DEFAULT_PORT) == CURLUE_OK ? text : NULL;
}

static bool has_same(CURLU *a, CURLU *b, CURLUPart part)
{
    char *first = part_of(a, part), *second = part_of(b, part);
    bool is_same = first != NULL && second != NULL && strcasecmp(first, second) == 0;

    curl_free(first);
    curl_free(second);
    return is_same;
}

static bool is_same_origin(CURLU *a, CURLU *b)
{
    return has_same(a, b, CURLUPART_SCHEME) && has_same(a, b, CURLUPART_HOST) &&
           has_same(a, b, CURLUPART_PORT);
}

bool location_is_same_origin(const char *a, const char *b)
{
    CURLU *first = parse(a), *second = parse(b);
    bool is_same = first != NULL && second != NULL && is_same_origin(first, second);

    curl_url_cleanup(first);
    curl_url_cleanup(second);
    return is_same;
}

/* Resolve a link on the page at this URL; NULL: invalid. */
static CURLU *resolve(const char *from, struct bytes link)
{
    CURLU *parts = parse(from);
    char *text;
    CURLUcode code;

    if (parts == NULL || link.size == 0 || link.size > LOCATION_MAX ||
        bytes_find(link, '\0') >= 0) {
        curl_url_cleanup(parts);
        return NULL;
    }
    text = bytes_to_string(link);
    code = curl_url_set(parts, CURLUPART_URL, text, CURLU_URLENCODE);
    free(text);
    if (code != CURLUE_OK) {
        curl_url_cleanup(parts);
        return NULL;
    }
    (void)curl_url_set(parts, CURLUPART_USER, NULL, 0);
    (void)curl_url_set(parts, CURLUPART_PASSWORD, NULL, 0);
    (void)curl_url_set(parts, CURLUPART_OPTIONS, NULL, 0);
    (void)curl_url_set(parts, CURLUPART_FRAGMENT, NULL, 0);
    return parts;
}

static enum error write_url(CURLU *parts, struct buffer *out, struct reason *why)
{
    char *url = NULL;

    if (curl_url_get(parts, CURLUPART_URL, &url, 0) != CURLUE_OK || strlen(url) > LOCATION_MAX) {
        curl_free(url);
        return fail(why, ERROR_DENIED, "the registry sent an address that cannot be used");
    }
    buffer_append_string(out, url);
    curl_free(url);
    return buffer_status(out);
}

static bool has_scheme(CURLU *parts, const char *scheme)
{
    char *own = part_of(parts, CURLUPART_SCHEME);
    bool is_it = own != NULL && strcasecmp(own, scheme) == 0;

    curl_free(own);
    return is_it;
}

static enum error judge(const char *from, CURLU *to, struct reason *why)
{
    char *host = part_of(to, CURLUPART_HOST);
    enum error error = OK;

    if (host == NULL || (!has_scheme(to, "https") && !has_scheme(to, "http"))) {
        error =
            fail(why, ERROR_DENIED, "the registry redirects to a URL that is not http or https");
    } else if (strncasecmp(from, "https:", 6) == 0 && !has_scheme(to, "https")) {
        error =
            fail(why, ERROR_DENIED, "the registry redirects from https to http, at %.200s", host);
    }
    curl_free(host);
    return error;
}

bool location_is_redirect(unsigned status)
{
    return status == 301 || status == 302 || status == 303 || status == 307 || status == 308;
}

enum error location_follow(const char *from, struct bytes location, struct buffer *out,
                           struct reason *why)
{
    CURLU *to = resolve(from, location);
    enum error error =
        to != NULL ? judge(from, to, why)
                   : fail(why, ERROR_DENIED, "the registry sent a redirect without a location");

    if (error == OK) {
        error = write_url(to, out, why);
    }
    curl_url_cleanup(to);
    return error;
}

enum error location_page(const char *from, struct bytes link, struct buffer *out,
                         struct reason *why)
{
    CURLU *to = resolve(from, link), *page = parse(from);
    char *path = to != NULL ? part_of(to, CURLUPART_PATH) : NULL;
    char *query = to != NULL ? part_of(to, CURLUPART_QUERY) : NULL;
    enum error error = ERROR_INVALID;

    if (page != NULL && path != NULL && curl_url_set(page, CURLUPART_PATH, path, 0) == CURLUE_OK &&
        curl_url_set(page, CURLUPART_QUERY, query, 0) == CURLUE_OK) {
        error = write_url(page, out, why);
    }
    curl_free(path);
    curl_free(query);
    curl_url_cleanup(to);
    curl_url_cleanup(page);
    return error != OK ? fail(why, ERROR_INVALID, "the registry's link to the next page is invalid")
                       : OK;
}

/* The last part of a URL's path, with its slash. */
static struct bytes last_part(const char *url)
{
    size_t end = strcspn(url, "?"), start = end;

    while (start > 0 && url[start] != '/') {
        start--;
    }
    return bytes_of(url + start, end - start);
}

enum error location_next_page(const char *from, struct bytes link, struct buffer *out,
                              struct reason *why)
{
    struct buffer page;
    enum error error;

    buffer_init(&page, LOCATION_MAX);
    error = location_page(from, link, &page, why);
    if (error == OK) {
        const char *url = buffer_string(&page);
        const char *path = bytes_equal(last_part(url), last_part(from)) ? from : url;

        buffer_append(out, bytes_of(path, strcspn(path, "?")));
        buffer_append_string(out, url + strcspn(url, "?"));
        error = buffer_status(out) == OK
                    ? OK
                    : fail(why, ERROR_INVALID, "the registry's link to the next page is too long");
    }
    buffer_release(&page);
    return error;
}

/* The length of the start of the path that comes before "/v2/". */
static size_t root_length(const char *path)
{
    /* Each is followed by the name of one of the product's registries. */
    static const char *const starts[] = {"/artifactory/api/docker/", "/api/docker/",
                                         "/nexus/repository/", "/repository/"};

    for (size_t i = 0; i < sizeof starts / sizeof starts[0]; i++) {
        size_t n = strlen(starts[i]);

        if (strncmp(path, starts[i], n) == 0 && path[n] != '\0') {
            return n + strcspn(path + n, "/");
        }
    }
    return 0;
}

struct location_parts location_split(const char *url)
{
    const char *host = url_without_scheme(url);
    const char *path = host + strcspn(host, "/"), *end = path + strlen(path);
    const char *root_end = path + root_length(path), *below = root_end + (*root_end == '/');

    while (end > below && end[-1] == '/') {
        end--;
    }
    if (bytes_ends_with(bytes_of(path, (size_t)(end - path)), BYTES_LITERAL("/v2"))) {
        root_end = end - strlen("/v2");
        below = end;
    }
    return (struct location_parts){.origin = bytes_of(url, (size_t)(path - url)),
                                   .root = bytes_of(url, (size_t)(root_end - url)),
                                   .below = bytes_of(below, (size_t)(end - below))};
}

void location_host(const char *url, char out[LOCATION_HOST_MAX])
{
    CURLU *parts = parse(url);
    char *host = parts != NULL ? part_of(parts, CURLUPART_HOST) : NULL;
    char *port = NULL;

    if (parts != NULL && curl_url_get(parts, CURLUPART_PORT, &port, 0) != CURLUE_OK) {
        port = NULL;
    }
    snprintf(out, LOCATION_HOST_MAX, "%.255s%s%.8s", host != NULL ? host : "?",
             port != NULL ? ":" : "", port != NULL ? port : "");
    curl_free(host);
    curl_free(port);
    curl_url_cleanup(parts);
}

/* host: without a trailing dot; port: always with a colon. */
static bool is_entry(const char *host, const char *port, const char *entry, size_t n)
{
    size_t size = strlen(host), n_port = strlen(port);

    if (n > n_port && strncmp(entry + n - n_port, port, n_port) == 0) {
        n -= n_port;
    }
    return n > 0 && (entry[0] == '.' && n > 1 ? size > n : size == n) &&
           strncasecmp(host + size - n, entry, n) == 0;
}

bool location_is_listed(const char *url, const char *list)
{
    CURLU *parts = parse(url);
    char *host = parts != NULL ? part_of(parts, CURLUPART_HOST) : NULL;
    char *number = parts != NULL ? part_of(parts, CURLUPART_PORT) : NULL;
    size_t size = host != NULL ? strlen(host) : 0;
    bool is_listed = false;
    char port[16];

    snprintf(port, sizeof port, ":%.8s", number != NULL ? number : "");
    if (size > 0 && host[size - 1] == '.') {
        host[--size] = '\0';
    }
    while (size > 0 && *list != '\0' && !is_listed) {
        size_t n = strcspn(list, " ");

        is_listed = is_entry(host, port, list, n);
        list += n + (list[n] == ' ');
    }
    curl_free(host);
    curl_free(number);
    curl_url_cleanup(parts);
    return is_listed;
}
