#include "node/s3/sign.h"

#include "base/bytes.h"
#include "base/clock.h"
#include "base/escape.h"
#include "base/hex.h"
#include "base/memory.h"
#include "base/password.h"
#include "base/sha256.h"
#include "node/core/peers/url_place.h"
#include "node/core/secret_file.h"
#include "node/s3/s3.h"

#include <stdio.h>
#include <string.h>

#define ALGORITHM "AWS4-HMAC-SHA256"
#define NO_BODY   "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"
/* The signed Content-MD5 stands for the body. */
#define ANY_BODY "UNSIGNED-PAYLOAD"
constexpr int HEX_SIZE = 2 * SHA256_SIZE + 1;

struct signing {
    const struct sign_request *request;
    char day[9], time[17]; /* "20130524", "20130524T000000Z". */
    struct bytes scheme;   /* With "://". */
    struct buffer host, path, scope;
    struct buffer lines, names; /* The signed headers: "a:1\nb:2\n", "a;b". */
};

void sign_escape(struct buffer *out, const char *text)
{
    escape_form(out, bytes_of_string(text));
}

static void locate(struct signing *signing, const struct s3_place *place, const char *key)
{
    const char *start = url_without_scheme(place->endpoint);
    struct bytes host, path, usual;

    signing->scheme = bytes_of(place->endpoint, (size_t)(start - place->endpoint));
    host = bytes_of(start, strcspn(start, "/"));
    path = bytes_of_string(start + host.size);
    /* Clients leave the usual port out of the header Host. */
    usual = bytes_of_string(bytes_equal_string(signing->scheme, "http://") ? ":80" : ":443");
    host.size -= bytes_ends_with(host, usual) ? usual.size : 0;
    path.size -= bytes_ends_with(path, BYTES_LITERAL("/")) ? 1 : 0;
    buffer_append(&signing->path, path);
    if (place->is_path_style) {
        buffer_append_byte(&signing->path, '/');
        sign_escape(&signing->path, place->name);
    } else {
        sign_escape(&signing->host, place->name);
        buffer_append_byte(&signing->host, '.');
    }
    buffer_append(&signing->host, host);
    if (key[0] != '\0' || !place->is_path_style) {
        buffer_append_byte(&signing->path, '/');
        escape_append(&signing->path, bytes_of_string(key));
    }
}

static void begin(struct signing *signing, const struct sign_request *request)
{
    char now[CLOCK_TEXT_MAX];

    signing->request = request;
    clock_format(request->wall_ms, now);
    snprintf(signing->day, sizeof signing->day, "%.4s%.2s%.2s", now, now + 5, now + 8);
    snprintf(signing->time, sizeof signing->time, "%.4s%.2s%.2sT%.2s%.2s%.2sZ", now, now + 5,
             now + 8, now + 11, now + 14, now + 17);
    buffer_init(&signing->host, SIGN_TEXT_MAX);
    buffer_init(&signing->path, SIGN_TEXT_MAX);
    buffer_init(&signing->scope, SIGN_TEXT_MAX);
    buffer_init(&signing->lines, SIGN_TEXT_MAX);
    buffer_init(&signing->names, SIGN_TEXT_MAX);
    locate(signing, request->place, request->key);
    buffer_print(&signing->scope, "%s/%s/s3/aws4_request", signing->day, request->place->region);
}

/* Append the URL, and release signing. */
static void end(struct signing *signing, const char *query, struct buffer *url)
{
    buffer_print(url, BYTES_FMT "%s%s%s%s", BYTES_ARG(signing->scheme),
                 buffer_string(&signing->host), buffer_string(&signing->path),
                 query[0] != '\0' ? "?" : "", query);
    buffer_release(&signing->host);
    buffer_release(&signing->path);
    buffer_release(&signing->scope);
    secret_release(&signing->lines);
    buffer_release(&signing->names);
}

/* Call it in the order of the names. headers may be NULL. */
static void add(struct signing *signing, struct buffer *headers, const char *name,
                const char *value)
{
    if (value == NULL || value[0] == '\0') {
        return;
    }
    buffer_print(&signing->lines, "%s:%s\n", name, value);
    buffer_print(&signing->names, "%s%s", signing->names.size > 0 ? ";" : "", name);
    if (headers != NULL) {
        buffer_print(headers, "%s: %s\n", name, value);
    }
}

static void compute(const struct signing *signing, const char *query, const char *payload,
                    char out[HEX_SIZE])
{
    const struct sign_request *request = signing->request;
    const char *steps[] = {request->place->region, "s3", "aws4_request", NULL};
    char secret[SIGN_KEY_MAX + 5];
    uint8_t key[SHA256_SIZE], next[SHA256_SIZE];
    struct buffer text;
    struct bytes view;

    buffer_init(&text, 4 * SIGN_TEXT_MAX);
    buffer_print(&text, "%s\n%s\n%s\n%s\n%s\n%s", request->method, buffer_string(&signing->path),
                 query, buffer_string(&signing->lines), buffer_string(&signing->names), payload);
    view = buffer_view(&text);
    sha256_of(&view, 1, next);
    hex_format(bytes_of(next, sizeof next), out);
    buffer_clear(&text);
    buffer_print(&text, ALGORITHM "\n%s\n%s\n%s", signing->time, buffer_string(&signing->scope),
                 out);
    steps[3] = buffer_string(&text);
    snprintf(secret, sizeof secret, "AWS4%s", request->keys->secret);
    password_mac(bytes_of_string(secret), bytes_of_string(signing->day), key);
    for (size_t i = 0; i < sizeof steps / sizeof steps[0]; i++) {
        password_mac(bytes_of(key, sizeof key), bytes_of_string(steps[i]), next);
        memcpy(key, next, sizeof key);
    }
    hex_format(bytes_of(key, sizeof key), out);
    memory_wipe(secret, sizeof secret);
    secret_release(&text);
}

void sign_headers(const struct sign_request *request, struct buffer *url, struct buffer *headers)
{
    const char *payload = request->md5 != NULL ? ANY_BODY : NO_BODY;
    struct signing signing;
    char signature[HEX_SIZE];

    begin(&signing, request);
    add(&signing, headers, "content-md5", request->md5);
    add(&signing, headers, "host", buffer_string(&signing.host));
    add(&signing, headers, "range", request->range);
    add(&signing, headers, "x-amz-content-sha256", payload);
    add(&signing, headers, "x-amz-date", signing.time);
    add(&signing, headers, "x-amz-optional-object-attributes", request->attributes);
    add(&signing, headers, "x-amz-security-token", request->keys->token);
    if (request->makes_object) {
        const struct s3_place *place = request->place;

        add(&signing, headers, "x-amz-server-side-encryption", place->encryption);
        add(&signing, headers, "x-amz-server-side-encryption-aws-kms-key-id", place->kms_key);
        add(&signing, headers, "x-amz-storage-class", place->storage_class);
    }
    compute(&signing, request->query, payload, signature);
    buffer_print(
        headers, "authorization: " ALGORITHM " Credential=%s/%s, SignedHeaders=%s, Signature=%s\n",
        request->keys->id, buffer_string(&signing.scope), buffer_string(&signing.names), signature);
    end(&signing, request->query, url);
}

void sign_link(const struct sign_request *request, unsigned seconds, struct buffer *url)
{
    struct signing signing;
    struct buffer query;
    char signature[HEX_SIZE];

    begin(&signing, request);
    add(&signing, NULL, "host", buffer_string(&signing.host));
    buffer_init(&query, SIGN_TEXT_MAX);
    buffer_append_string(&query, "X-Amz-Algorithm=" ALGORITHM "&X-Amz-Credential=");
    sign_escape(&query, request->keys->id);
    sign_escape(&query, "/");
    sign_escape(&query, buffer_string(&signing.scope));
    buffer_print(&query, "&X-Amz-Date=%s&X-Amz-Expires=%u", signing.time, seconds);
    if (request->keys->token[0] != '\0') {
        buffer_append_string(&query, "&X-Amz-Security-Token=");
        sign_escape(&query, request->keys->token);
    }
    buffer_append_string(&query, "&X-Amz-SignedHeaders=host");
    compute(&signing, buffer_string(&query), ANY_BODY, signature);
    buffer_print(&query, "&X-Amz-Signature=%s", signature);
    end(&signing, buffer_string(&query), url);
    secret_release(&query);
}
