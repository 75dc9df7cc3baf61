/* Parses a client's Authorization header. */

#include "node/access/credentials.h"

#include "base/base64.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/memory.h"
#include "store/catalog/access/account_name.h"

#include <strings.h>

/* Allocate the full size at once: a growing buffer would leave copies of passwords in memory. */
static void make_room(struct credentials *out, size_t size)
{
    buffer_init(&out->text, CREDENTIALS_TOKEN_MAX);
    buffer_reserve(&out->text, size < CREDENTIALS_TOKEN_MAX ? size : CREDENTIALS_TOKEN_MAX);
}

void credentials_release(struct credentials *credentials)
{
    if (credentials->text.data != NULL) {
        memory_wipe(credentials->text.data, credentials->text.size);
    }
    buffer_release(&credentials->text);
    credentials->user = credentials->password = BYTES_NONE;
}

void credentials_become(struct credentials *credentials, struct bytes user)
{
    memory_wipe(credentials->text.data, credentials->text.size);
    buffer_clear(&credentials->text);
    buffer_append(&credentials->text, user);
    credentials->user = buffer_view(&credentials->text);
    credentials->password = BYTES_NONE;
}

/* Only a token may be long; it starts with '{"' in base64. */
static bool has_size(struct bytes user, struct bytes password)
{
    size_t size = user.size + 1 + password.size;

    return size <= CREDENTIALS_MAX ||
           (size <= CREDENTIALS_TOKEN_MAX && bytes_starts_with(password, BYTES_LITERAL("eyJ")));
}

bool token_is_given(struct bytes header, struct bytes *token)
{
    bool is_given = header.size >= 7 && strncasecmp((const char *)header.data, "bearer ", 7) == 0;

    *token = is_given ? bytes_slice(header, 7, header.size) : BYTES_NONE;
    return is_given;
}

enum error credentials_set(struct bytes user, struct bytes password, struct credentials *out)
{
    if (user.size == 0 || user.size > ACCOUNT_TYPED_MAX || password.size == 0 ||
        !has_size(user, password) || bytes_find(user, ':') >= 0) {
        return ERROR_UNAUTHORIZED;
    }
    make_room(out, user.size + 1 + password.size);
    buffer_append(&out->text, user);
    buffer_append_byte(&out->text, ':');
    buffer_append(&out->text, password);
    out->user = bytes_slice(buffer_view(&out->text), 0, user.size);
    out->password = bytes_slice(buffer_view(&out->text), user.size + 1, out->text.size);
    return OK;
}

/* Find user and password in the decoded text. */
static enum error split(struct credentials *out)
{
    struct bytes text = buffer_view(&out->text);
    ptrdiff_t colon = bytes_find(text, ':');

    if (colon < 0) {
        return ERROR_UNAUTHORIZED;
    }
    out->user = bytes_slice(text, 0, (size_t)colon);
    out->password = bytes_slice(text, (size_t)colon + 1, text.size);
    if (out->user.size == 0 && out->password.size == 0) { /* Some clients send "Og==". */
        return ERROR_NOT_FOUND;
    }
    return out->user.size > 0 && out->user.size <= ACCOUNT_TYPED_MAX && out->password.size > 0 &&
                   has_size(out->user, out->password)
               ? OK
               : ERROR_UNAUTHORIZED;
}

enum error credentials_read(struct bytes header, struct credentials *out)
{
    struct bytes text;
    enum error error;

    if (header.size == 0) {
        return ERROR_NOT_FOUND;
    }
    if (header.size < 6 || strncasecmp((const char *)header.data, "basic ", 6) != 0) {
        return ERROR_UNAUTHORIZED;
    }
    text = bytes_slice(header, 6, header.size);
    while (text.size > 0 && text.data[0] == ' ') {
        text = bytes_slice(text, 1, text.size);
    }
    make_room(out, text.size);
    error = base64_decode(text, BASE64_LOOSE, &out->text) == OK ? split(out) : ERROR_UNAUTHORIZED;
    if (error != OK) {
        credentials_release(out);
    }
    return error;
}
