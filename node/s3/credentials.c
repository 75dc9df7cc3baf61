#include "node/s3/credentials.h"

#include "base/memory.h"
#include "node/core/secret_file.h"
#include "node/s3/keys.h"
#include "node/s3/s3.h"

#include <stdlib.h>

struct s3_credentials {
    const struct s3_options *options;
    struct s3_keys keys;
};

struct s3_credentials *s3_credentials_open(const struct s3_options *options,
                                           void (*ready_cb)(void *data), void *data)
{
    struct s3_credentials *credentials = memory_zero(sizeof *credentials);

    (void)ready_cb, (void)data;
    credentials->options = options;
    return credentials;
}

void s3_credentials_close(struct s3_credentials *credentials)
{
    memory_wipe(credentials, sizeof *credentials);
    free(credentials);
}

enum error s3_credentials_get(struct s3_credentials *credentials, uint64_t least_ms,
                              const struct sign_keys **out, struct reason *why)
{
    struct buffer text;
    enum error error =
        secret_file_read("", credentials->options->credentials, S3_KEYS_TEXT_MAX, &text, why);

    (void)least_ms;
    if (error == OK) {
        error = s3_keys_of_line(buffer_view(&text), &credentials->keys, why);
    }
    if (error != OK) {
        reason_prefix(why, "bucket_credentials");
    }
    secret_release(&text);
    *out = &credentials->keys.keys;
    return error;
}

void s3_credentials_doubt(struct s3_credentials *credentials)
{
    (void)credentials;
}
