#ifndef NODE_REMOTES_UPSTREAM_LOCATION_H
#define NODE_REMOTES_UPSTREAM_LOCATION_H

#include "base/bytes.h"
#include "base/error.h"

/* URLs that a registry redirects to. Pure: nothing is looked up. */

constexpr size_t LOCATION_MAX = 16 * 1024; /* Signed URLs of object stores have a few KiB. */

/* Are scheme, host and port the same? Only then may a login be sent. */
bool location_is_same_origin(const char *a, const char *b);
/* Append the target of a redirect from this URL to out, without a fragment, user or password.
 * ERROR_DENIED: not a URL, not http(s), or http after https. The reason names only the host, since
 * the rest may contain a signature. */
enum error location_follow(const char *from, struct bytes location, struct buffer *out,
                           struct reason *why);
/* The URL of the next page of a list: path and query of the link, but always the host of from,
 * whatever name the registry uses for itself. ERROR_INVALID. */
enum error location_page(const char *from, struct bytes link, struct buffer *out,
                         struct reason *why);
/* The same for a link that continues the list at from: if it names the same list, only its query
 * counts. Artifactory leaves a part out of the path, and Nexus adds one. */
enum error location_next_page(const char *from, struct bytes link, struct buffer *out,
                              struct reason *why);
/* A registry's URL has three parts: "https://host" is its origin, "/artifactory/api/docker/KEY" the
 * path before "/v2/", and "team" the first part of all names. Borrowed from the URL. */
struct location_parts {
    struct bytes origin;
    struct bytes root;  /* The origin and the path before "/v2/". */
    struct bytes below; /* Without slashes at its ends. */
};
struct location_parts location_split(const char *url);
/* The host and port of a URL for people: "cdn.example", "10.0.0.1:5000". */
constexpr int LOCATION_HOST_MAX = 280;
void location_host(const char *url, char out[LOCATION_HOST_MAX]);
/* Is the URL's host in the list, "a.example a.example:5000 .b.example"? An entry with a port only
 * matches this port; an entry with a leading dot matches all subdomains. */
bool location_is_listed(const char *url, const char *list);

/* Does an answer with this status send the request to its Location? */
bool location_is_redirect(unsigned status);

#endif
