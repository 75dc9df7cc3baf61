#ifndef CLI_LOGIN_KUBELET_H
#define CLI_LOGIN_KUBELET_H

#include "base/error.h"

#include <jansson.h>
#include <stdint.h>

/* The messages between a kubelet and its credential provider, which it runs before it pulls an
 * image: a CredentialProviderRequest on standard input, a CredentialProviderResponse on standard
 * output. The kubelet logs standard error if the provider fails.
 *
 * This module is linked statically into cli/program/credential_provider_main.c, so it may use no
 * library but jansson. */

#define KUBELET_API "credentialprovider.kubelet.k8s.io/v1"

struct kubelet_request {
    char *registry;    /* From the image's name. */
    const char *token; /* The token of the pod's service account; not empty. */
    json_t *document;  /* Private. */
};

/* Read standard input. CLI_OK, or CLI_FAILED after a message. Release the request either way. */
[[nodiscard]] int kubelet_read(struct kubelet_request *out);
void kubelet_release(struct kubelet_request *request);
/* Print the login for the request's registry, which the kubelet may keep for kept_s seconds.
 * user and password are UTF-8. CLI_OK, or CLI_FAILED after a message. */
[[nodiscard]] int kubelet_answer(const struct kubelet_request *request, const char *user,
                                 const char *password, uint64_t kept_s);

/* The registry in an image's name, such as "registry.example.com:5000". The caller free()s it;
 * NULL: the name has none. */
char *kubelet_registry(const char *image);
/* How long the kubelet may keep a key with the member "expires": half of its remaining time, so
 * that a late pull can still finish. */
uint64_t kubelet_kept_s(const json_t *key, uint64_t now_ms);

#endif
