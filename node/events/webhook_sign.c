#include "node/events/webhook_sign.h"

#include "base/assert.h"
#include "base/base64.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/hex.h"
#include "base/password.h"
#include "node/core/secret_file.h"

#include <stdio.h>

constexpr int MAC_SIZE = 32;

/* --- the secret ------------------------------------------------------------------------------- */

/* Remove the blanks and quotes that come along when users copy a line. */
static struct bytes trim(struct bytes text)
{
    while (text.size > 0 && strchr(" \t\r\n\"'", text.data[0]) != NULL) {
        text = bytes_slice(text, 1, text.size);
    }
    while (text.size > 0 && strchr(" \t\r\n\"'", text.data[text.size - 1]) != NULL) {
        text.size--;
    }
    return text;
}

static enum error decode(struct bytes text, struct buffer *out)
{
    enum error error = base64_decode(text, BASE64_EITHER, out);

    if (error != OK) {
        buffer_clear(out);
        error = base64_decode(text, BASE64_LOOSE, out);
    }
    if (error != OK) {
        buffer_clear(out);
    }
    return error;
}

enum error webhook_file_read(uv_loop_t *loop, struct file_read *read, const char *directory,
                             const char *name, size_t limit, file_read_cb cb, struct reason *why)
{
    if (directory[0] == '\0') {
        return fail(why, ERROR_NOT_FOUND,
                    "webhook_secrets is not configured on this node, so it cannot read secret %s",
                    name);
    }
    file_read_start(loop, read, &(struct operator_file){FILE_SECRET, directory, name, limit}, cb);
    return OK;
}

enum error webhook_secret_parse(const struct file_copy *file, const char *name,
                                struct webhook_secret *out, struct reason *why)
{
    const struct bytes prefix = BYTES_LITERAL("whsec_"), whole = buffer_view(&file->text);
    const struct bytes text = trim(whole);

    buffer_init(&out->key, WEBHOOK_SECRET_MAX);
    buffer_init(&out->decoded, WEBHOOK_SECRET_MAX);
    buffer_init(&out->text, WEBHOOK_SECRET_MAX);
    if (file->error != OK) {
        *why = file->why;
        return file->error;
    }
    buffer_append(&out->text, whole);
    if (!bytes_starts_with(text, prefix)) {
        buffer_append(&out->key, whole);
        (void)decode(text, &out->decoded);
    } else if (decode(bytes_slice(text, prefix.size, text.size), &out->key) != OK ||
               out->key.size == 0) {
        return fail(why, ERROR_INVALID, "secret %s is empty, or is not valid base64 after whsec_",
                    name);
    }
    return OK;
}

void webhook_secret_release(struct webhook_secret *secret)
{
    secret_release(&secret->key);
    secret_release(&secret->decoded);
    secret_release(&secret->text);
}

/* --- signing ---------------------------------------------------------------------------------- */

static void mac_of(const struct buffer *secret, const struct buffer *text, uint8_t mac[MAC_SIZE])
{
    CHECK(buffer_status(text) == OK);
    password_mac(buffer_view(secret), buffer_view(text), mac);
}

void webhook_sign(const struct webhook_secret *secret, const char *id, uint64_t time_s,
                  struct bytes body, char out[WEBHOOK_SIGNATURE_MAX])
{
    const struct buffer *const keys[] = {&secret->key, &secret->decoded};
    struct buffer text, header;
    uint8_t mac[MAC_SIZE];

    buffer_init(&text, body.size + 128);
    buffer_init(&header, WEBHOOK_SIGNATURE_MAX - 1);
    buffer_print(&text, "%s.%llu.", id, (unsigned long long)time_s);
    buffer_append(&text, body);
    for (size_t i = 0; i < 2; i++) {
        if (keys[i]->size > 0) {
            mac_of(keys[i], &text, mac);
            buffer_append_string(&header, i == 0 ? "v1," : " v1,");
            base64_encode(bytes_of(mac, sizeof mac), &header);
        }
    }
    CHECK(buffer_status(&header) == OK);
    snprintf(out, WEBHOOK_SIGNATURE_MAX, "%s", buffer_string(&header));
    buffer_release(&header);
    buffer_release(&text);
}

void webhook_headers(const struct webhook_secret *secret, const char *id, uint64_t time_s,
                     struct bytes body, char out[3][WEBHOOK_HEADER_MAX])
{
    char signature[WEBHOOK_SIGNATURE_MAX];

    snprintf(out[0], WEBHOOK_HEADER_MAX, "webhook-id: %s", id);
    snprintf(out[1], WEBHOOK_HEADER_MAX, "webhook-timestamp: %llu", (unsigned long long)time_s);
    out[2][0] = '\0';
    if (secret != NULL) {
        webhook_sign(secret, id, time_s, body, signature);
        snprintf(out[2], WEBHOOK_HEADER_MAX, "webhook-signature: %s", signature);
    }
}

void webhook_body_signature(const struct webhook_secret *secret, struct bytes body,
                            char out[WEBHOOK_HEADER_MAX])
{
    uint8_t mac[MAC_SIZE];
    char hex[2 * MAC_SIZE + 1];

    password_mac(buffer_view(&secret->text), body, mac);
    hex_format(bytes_of(mac, sizeof mac), hex);
    snprintf(out, WEBHOOK_HEADER_MAX, "X-Signature: sha256=%s", hex);
}

void webhook_token(const struct webhook_secret *secret, const char *id,
                   char out[WEBHOOK_TOKEN_SIZE + 1])
{
    uint8_t mac[MAC_SIZE];
    struct buffer text;

    buffer_init(&text, 128);
    buffer_print(&text, "answer.%s", id);
    mac_of(&secret->key, &text, mac);
    buffer_release(&text);
    hex_format(bytes_of(mac, sizeof mac), out);
}
