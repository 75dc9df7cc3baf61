#include "node/cluster/shared_secret.h"

#include "base/assert.h"
#include "base/bytes_trim.h"
#include "base/hex.h"
#include "base/memory.h"
#include "base/password.h"
#include "node/core/files/operator_file.h"
#include "node/core/secret_file.h"

constexpr int TEXT_MAX = 512;
#define REMEDY "generate one with `openssl rand -hex 32`"

enum error shared_secret_check(struct bytes secret, struct reason *why)
{
    secret = bytes_trim(secret);
    if (secret.size < SHARED_SECRET_MIN || secret.size > SHARED_SECRET_MAX) {
        return fail(why, ERROR_INVALID,
                    "the join secret has %zu characters, and needs %d to %d random ones: " REMEDY,
                    secret.size, SHARED_SECRET_MIN, SHARED_SECRET_MAX);
    }
    for (size_t i = 0; i < secret.size; i++) {
        if (secret.data[i] <= ' ' || secret.data[i] > '~') {
            return fail(why, ERROR_INVALID,
                        "the join secret must be one line of ASCII without spaces: " REMEDY);
        }
    }
    return OK;
}

enum error shared_secret_parse(const struct file_copy *file, const char *path,
                               char out[SHARED_SECRET_MAX + 1], struct reason *why)
{
    const struct bytes secret = bytes_trim(buffer_view(&file->text));

    out[0] = '\0';
    if (file->error != OK) {
        return fail(why, file->error, "%s", file->why.text);
    }
    if (shared_secret_check(secret, why) != OK) {
        reason_prefix(why, "%s", path);
        return ERROR_INVALID;
    }
    memcpy(out, secret.data, secret.size);
    out[secret.size] = '\0';
    return OK;
}

enum error shared_secret_read(const char *path, char out[SHARED_SECRET_MAX + 1], struct reason *why)
{
    struct file_copy file = {};
    enum error error;

    file.error = secret_file_read("", path, SHARED_SECRET_FILE_MAX, &file.text, &file.why);
    error = shared_secret_parse(&file, path, out, why);
    file_copy_release(&file);
    return error;
}

/* The first part names the purpose, and each ends with a NUL: no text has two readings. */
static void mac_of(const char *secret, const char *const *parts, size_t n, uint8_t out[32])
{
    struct buffer text;

    buffer_init(&text, TEXT_MAX);
    for (size_t i = 0; i < n; i++) {
        buffer_append(&text, bytes_of(parts[i], strlen(parts[i]) + 1));
    }
    CHECK(buffer_status(&text) == OK);
    password_mac(bytes_trim(bytes_of_string(secret)), buffer_view(&text), out);
    buffer_release(&text);
}

void shared_secret_invitation(const char *secret, const char *cluster, char out[JOIN_SECRET_MAX])
{
    const char *const parts[] = {"caisson-invitation-1", cluster};
    uint8_t mac[32];

    mac_of(secret, parts, sizeof parts / sizeof parts[0], mac);
    hex_format(bytes_of(mac, JOIN_SECRET_MAX / 2), out);
    memory_wipe(mac, sizeof mac);
}

void shared_secret_proof(const char *secret, const char *nonce, const char *name,
                         const struct join_token *token, uint8_t out[32])
{
    char ca[2 * sizeof token->ca_sha256 + 1];
    const char *const parts[] = {"caisson-proof-1", nonce, name, token->cluster, ca};

    hex_format(bytes_of(token->ca_sha256, sizeof token->ca_sha256), ca);
    mac_of(secret, parts, sizeof parts / sizeof parts[0], out);
}
