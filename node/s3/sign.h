#ifndef NODE_S3_SIGN_H
#define NODE_S3_SIGN_H

#include "base/bytes.h"

#include <stdint.h>

/* Amazon's Signature Version 4, for headers and for links. Pure. */

struct s3_place;

constexpr int SIGN_KEY_MAX = 256;
constexpr int SIGN_TOKEN_MAX = 8192;
constexpr size_t SIGN_TEXT_MAX = 64 * 1024; /* A limit for buffers that take a URL or headers. */

struct sign_keys {
    char id[SIGN_KEY_MAX + 1], secret[SIGN_KEY_MAX + 1];
    char token[SIGN_TOKEN_MAX + 1]; /* "": none. */
};

struct sign_request {
    const struct s3_place *place;
    const struct sign_keys *keys;
    uint64_t wall_ms;
    const char *method;
    const char *key;   /* "": the bucket itself. */
    const char *query; /* Sorted by name, each name with "=", values by sign_escape(). */
    /* Values of headers; NULL: none. A request without md5 has no body. */
    const char *md5, *range, *attributes;
    bool makes_object; /* It names the place's storage class and encryption. */
};

/* Append text with all but letters, digits and "-._~" percent-encoded. */
void sign_escape(struct buffer *out, const char *text);
/* Append the URL to url, and all headers to headers, each as "name: value\n". */
void sign_headers(const struct sign_request *request, struct buffer *url, struct buffer *headers);
/* Append a URL that is valid for some seconds. The request has no query and no headers. */
void sign_link(const struct sign_request *request, unsigned seconds, struct buffer *url);

#endif
