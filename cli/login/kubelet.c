#include "cli/login/kubelet.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "cli/cli.h"
#include "cli/report.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* A service account may have 256 KiB of annotations, which the request can include. */
constexpr size_t REQUEST_MAX = 1024 * 1024;

char *kubelet_registry(const char *image)
{
    struct bytes first = bytes_of(image, strcspn(image, "/"));

    if (image[first.size] != '/' || (bytes_find(first, '.') < 0 && bytes_find(first, ':') < 0 &&
                                     !bytes_equal_string(first, "localhost"))) {
        return NULL; /* "library/debian" belongs to Docker Hub. */
    }
    return first.size > 0 ? bytes_to_string(first) : NULL;
}

uint64_t kubelet_kept_s(const json_t *key, uint64_t now_ms)
{
    uint64_t ends_ms;

    if (clock_parse(json_member_bytes(key, "expires"), &ends_ms) != OK || ends_ms < now_ms) {
        return 0; /* The clocks differ: make the kubelet ask at each pull. */
    }
    return (ends_ms - now_ms) / 2000;
}

static int read_document(json_t **out)
{
    char *text = memory_alloc(REQUEST_MAX + 1);
    size_t size = fread(text, 1, REQUEST_MAX + 1, stdin);
    struct reason why = {""};
    enum error error = json_parse(bytes_of(text, size), REQUEST_MAX, out, &why);

    memory_wipe(text, size);
    free(text);
    return error == OK ? CLI_OK
                       : cli_fail(CLI_FAILED,
                                  "standard input does not contain a CredentialProviderRequest: %s",
                                  why.text);
}

int kubelet_read(struct kubelet_request *out)
{
    const char *version, *image;

    *out = (struct kubelet_request){};
    if (read_document(&out->document) != CLI_OK) {
        return CLI_FAILED;
    }
    version = json_member_string(out->document, "apiVersion");
    if (version == NULL || strcmp(version, KUBELET_API) != 0) {
        return cli_fail(CLI_FAILED,
                        "the request's apiVersion must be " KUBELET_API ", not '%.100s'",
                        version != NULL ? version : "");
    }
    image = json_member_string(out->document, "image");
    out->registry = image != NULL ? kubelet_registry(image) : NULL;
    if (out->registry == NULL) {
        return cli_fail(CLI_FAILED, "the image '%.200s' does not include a registry host",
                        image != NULL ? image : "");
    }
    out->token = json_member_string(out->document, "serviceAccountToken");
    return out->token != NULL && out->token[0] != '\0'
               ? CLI_OK
               : cli_fail(
                     CLI_FAILED,
                     "the kubelet sent no serviceAccountToken for %.200s: its configuration needs "
                     "tokenAttributes for this provider, and the pod needs a service account",
                     image);
}

void kubelet_release(struct kubelet_request *request)
{
    free(request->registry);
    json_decref(request->document);
}

int kubelet_answer(const struct kubelet_request *request, const char *user, const char *password,
                   uint64_t kept_s)
{
    json_t *answer;
    char kept[32];
    bool is_written;

    snprintf(kept, sizeof kept, "%llus", (unsigned long long)kept_s);
    answer = json_pack("{s:s, s:s, s:s, s:s, s:{s:{s:s, s:s}}}", "kind",
                       "CredentialProviderResponse", "apiVersion", KUBELET_API, "cacheKeyType",
                       "Registry", "cacheDuration", kept, "auth", request->registry, "username",
                       user, "password", password);
    CHECK(answer != NULL);
    is_written = json_dumpf(answer, stdout, JSON_COMPACT) == 0 && putchar('\n') != EOF &&
                 fflush(stdout) == 0;
    json_decref(answer);
    return is_written ? CLI_OK : cli_fail(CLI_FAILED, "cannot write the response: %m");
}
