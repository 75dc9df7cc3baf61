#include "cli/kubernetes/identity_secret.h"

#include "base/assert.h"
#include "base/base64.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/hex.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/plain_text.h"
#include "cli/kubernetes/api.h"
#include "node/core/secret_file.h"

#include <stdio.h>
#include <string.h>

constexpr int PATH_SIZE = 400;
constexpr int VALUE_MAX = 4096;

/* No secret ever has this version. Kubernetes ignores it when it creates an object, and refuses to
 * change one that exists. */
#define ONLY_IF_ABSENT "1"

static void path_of(const struct kubernetes *api, const char *name, char path[PATH_SIZE])
{
    PRE(kubernetes_is_name(name));
    snprintf(path, PATH_SIZE, "/api/v1/namespaces/%s/secrets/%s", kubernetes_namespace(api), name);
}

/* Only the first line counts, as in a file: people end values with a line break. */
static void take(const json_t *data, const char *key, char *out, size_t size)
{
    struct buffer text;
    struct bytes line;

    buffer_init(&text, VALUE_MAX);
    if (base64_decode(json_member_bytes(data, key), BASE64_STANDARD, &text) == OK) {
        line = buffer_view(&text);
        if (plain_text_line(&line, NULL) == OK && line.size < size) {
            snprintf(out, size, BYTES_FMT, BYTES_ARG(line));
        }
    }
    secret_release(&text);
}

static enum error take_all(const json_t *object, struct identity_secret *out, struct reason *why)
{
    const json_t *data = json_object_get(object, "data");
    const char *version =
        json_member_string(json_object_get(object, "metadata"), "resourceVersion");
    uint8_t id[16];

    if (version == NULL || version[0] == '\0' || strlen(version) >= sizeof out->version) {
        return fail(why, ERROR_UNAVAILABLE, "the response from Kubernetes is not a secret");
    }
    snprintf(out->version, sizeof out->version, "%s", version);
    take(data, "cluster-id", out->cluster, sizeof out->cluster);
    take(data, "join-secret", out->join_secret, sizeof out->join_secret);
    take(data, "admin-password", out->password, sizeof out->password);
    if (!hex_parse(bytes_of_string(out->cluster), id, sizeof id)) {
        out->cluster[0] = '\0';
    }
    if (shared_secret_check(bytes_of_string(out->join_secret), NULL) != OK) {
        out->join_secret[0] = '\0';
    }
    return OK;
}

enum error identity_secret_read(const char *name, struct identity_secret *out, struct reason *why)
{
    struct kubernetes *api = NULL;
    char path[PATH_SIZE];
    json_t *object = NULL;
    enum error error = kubernetes_open(&api, why);

    memory_wipe(out, sizeof *out);
    if (error != OK) {
        return error;
    }
    path_of(api, name, path);
    /* A node that has its data starts without the secret, and the others ask again. */
    error = kubernetes_get(api, path, 0, &object, why);
    if (error == OK) {
        error = take_all(object, out, why);
    } else if (error == ERROR_NOT_FOUND) {
        error = OK;
    }
    json_decref(object);
    kubernetes_close(api);
    return error;
}

static void put(json_t *data, const char *key, const char *value)
{
    struct buffer text;

    buffer_init(&text, VALUE_MAX);
    base64_encode(bytes_of_string(value), &text);
    if (value[0] != '\0') {
        CHECK(json_object_set_new(data, key, json_string(buffer_string(&text))) == 0);
    }
    secret_release(&text);
}

/* It has no labels of the release: Argo CD would take it for its own, and prune it. */
static json_t *object_of(const char *name, const struct identity_secret *secret)
{
    json_t *data = json_object();

    put(data, "cluster-id", secret->cluster);
    put(data, "join-secret", secret->join_secret);
    put(data, "admin-password", secret->password);
    return json_pack("{s:s, s:s, s:{s:s, s:s}, s:o}", "apiVersion", "v1", "kind", "Secret",
                     "metadata", "name", name, "resourceVersion",
                     secret->version[0] != '\0' ? secret->version : ONLY_IF_ABSENT, "data", data);
}

enum error identity_secret_write(const char *name, const struct identity_secret *secret,
                                 struct reason *why)
{
    struct kubernetes *api = NULL;
    json_t *object = object_of(name, secret);
    char path[PATH_SIZE];
    enum error error = kubernetes_open(&api, why);

    CHECK(object != NULL);
    if (error == OK) {
        path_of(api, name, path);
        error = kubernetes_apply(api, path, object, why);
    }
    json_decref(object);
    kubernetes_close(api);
    return error;
}
