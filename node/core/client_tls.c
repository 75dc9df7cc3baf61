#include "node/core/client_tls.h"

#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/plain_text.h"
#include "base/sha256.h"
#include "base/tls/tls.h"
#include "base/tls/tls_clock.h"
#include "base/tls/tls_context.h"
#include "node/core/config.h"
#include "node/core/secret_file.h"

#include <string.h>

/* Do clients accept it now? */
static bool is_good(struct tls_context *context)
{
    uint64_t now_ms = tls_clock_ms();
    struct tls_period period;

    tls_context_period(context, &period);
    return tls_period_has_begun(&period, now_ms) && !tls_period_has_ended(&period, now_ms);
}

bool client_tls_has_validity_problem(const struct config *config, struct tls_context *context,
                                     struct reason *why)
{
    const char *path = config->tls_certificate;
    uint64_t now_ms = tls_clock_ms();
    char begins[CLOCK_TEXT_MAX], ends[CLOCK_TEXT_MAX];
    struct tls_period period;

    if (context == NULL || path[0] == '\0') { /* No file: see node/cluster/acme/acme.c. */
        return false;
    }
    tls_context_period(context, &period);
    clock_format((uint64_t)period.begins_s * 1000, begins);
    clock_format((uint64_t)period.ends_s * 1000, ends);
    if (tls_period_has_ended(&period, now_ms)) {
        reason_set(why, "the TLS certificate %s expired at %s, so clients reject it: replace it",
                   path, ends);
    } else if (!tls_period_has_begun(&period, now_ms)) {
        reason_set(why,
                   "the TLS certificate %s is not valid until %s, so clients reject it (is a clock "
                   "wrong?)",
                   path, begins);
    } else if (tls_period_ends_soon(&period, now_ms)) {
        reason_set(why, "the TLS certificate %s expires at %s: replace it", path, ends);
    } else {
        return false;
    }
    return true;
}

/* --- the files -------------------------------------------------------------------------------- */

void client_tls_pair_release(struct client_tls_pair *pair)
{
    buffer_release(&pair->certificate);
    secret_release(&pair->key);
    *pair = (struct client_tls_pair){};
}

static bool is_worse(struct tls_context *fresh, struct tls_context *present)
{
    return present != NULL && is_good(present) && !is_good(fresh);
}

static enum error open_pair(const struct config *config, const struct client_tls_pair *pair,
                            struct tls_context *present, struct tls_context **out,
                            struct reason *why)
{
    const struct tls_options options = {.role = TLS_CLIENTS,
                                        .certificate = buffer_view(&pair->certificate),
                                        .key = buffer_view(&pair->key)};
    enum error error = tls_context_open(&options, out, why);

    if (error != OK) {
        reason_prefix(why, "tls.certificate %s with tls.key %s", config->tls_certificate,
                      config->tls_key);
    } else if (is_worse(*out, present) && client_tls_has_validity_problem(config, *out, why)) {
        tls_context_release(*out);
        *out = NULL;
        error = ERROR_DENIED;
    }
    return error;
}

enum error client_tls_take(const struct config *config, const struct client_tls_pair *pair,
                           struct tls_context *present, struct client_tls_files *files,
                           enum client_tls_when when, struct tls_context **out, struct reason *why)
{
    const struct bytes texts[] = {buffer_view(&pair->certificate), buffer_view(&pair->key)};
    uint8_t digest[SHA256_SIZE];
    enum error error;

    *out = NULL;
    if (config->tls_certificate[0] == '\0') {
        return OK;
    }
    sha256_of(texts, 2, digest);
    if (when == CLIENT_TLS_SETTLED && (memcmp(digest, files->in_use, SHA256_SIZE) == 0 ||
                                       memcmp(digest, files->last_seen, SHA256_SIZE) != 0)) {
        error = OK;
    } else if (pair->error != OK) {
        error = fail(why, pair->error, "%s", pair->why.text);
    } else {
        error = open_pair(config, pair, present, out, why);
    }
    memcpy(files->last_seen, digest, SHA256_SIZE);
    if (*out != NULL) {
        memcpy(files->in_use, digest, SHA256_SIZE);
    }
    return error;
}

static void read_pair(const struct config *config, struct client_tls_pair *pair)
{
    pair->error = plain_text_read("", config->tls_certificate, CLIENT_TLS_PEM_MAX,
                                  &pair->certificate, &pair->why);
    if (pair->error == OK) {
        pair->error =
            plain_text_read("", config->tls_key, CLIENT_TLS_PEM_MAX, &pair->key, &pair->why);
    }
}

enum error client_tls_start(const struct config *config, struct client_tls_files *files,
                            struct tls_context **out, struct reason *why)
{
    struct client_tls_pair pair = {};
    enum error error;

    if (config->tls_certificate[0] != '\0') {
        read_pair(config, &pair);
    }
    error = client_tls_take(config, &pair, NULL, files, CLIENT_TLS_NOW, out, why);
    client_tls_pair_release(&pair);
    return error;
}

enum error client_tls_open(const struct config *config, struct tls_context **out,
                           struct reason *why)
{
    struct client_tls_files files = {{}, {}};

    return client_tls_start(config, &files, out, why);
}
