#ifndef CLI_KUBERNETES_IDENTITY_SECRET_H
#define CLI_KUBERNETES_IDENTITY_SECRET_H

#include "base/error.h"
#include "base/password.h"
#include "node/cluster/shared_secret.h"

/* The secret in the pod's namespace that says that a cluster exists, and which. Blocking. */

/* A key that is missing, or has no usable value, is "". The caller wipes it. */
struct identity_secret {
    char cluster[33];
    char join_secret[SHARED_SECRET_MAX + 1];
    char password[PASSWORD_SIZE_MAX + 1]; /* The password of 'admin'. */
    char version[64];                     /* "": the secret does not exist. */
};

/* OK also if it does not exist. Other errors as from kubernetes_open() and kubernetes_get(). */
enum error identity_secret_read(const char *name, struct identity_secret *out, struct reason *why);
/* ERROR_CONFLICT: somebody else has created or changed it since it had that version. */
enum error identity_secret_write(const char *name, const struct identity_secret *secret,
                                 struct reason *why);

#endif
