#include "node/remotes/upstream/login_source.h"

#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "node/core/secret_file.h"
#include "node/core/secret_program.h"
#include "node/remotes/upstream/login.h"
#include "node/remotes/upstream/private.h"
#include "node/remotes/upstream/registry.h"

#include <stdio.h>

#define KEEP_MS   (UINT64_C(10) * 60 * 1000)
#define PATH_SIZE 1024

enum error login_source_check(struct bytes text, const char *name, struct reason *why)
{
    bool is_login = bytes_find(text, ':') > 0;

    for (size_t i = 0; i < text.size; i++) {
        is_login = is_login && text.data[i] >= ' ' && text.data[i] != 0x7f;
    }
    return is_login ? OK
                    : fail(why, ERROR_INVALID,
                           "%s in remote_credentials must contain one line user:password, or be an "
                           "executable that prints that line (a script needs its #! line)",
                           name);
}

static void program_cb(void *data, enum error error, struct bytes text,
                       const struct reason *failure)
{
    struct registry *registry = data;
    struct reason why = *failure;

    registry->program = NULL;
    if (registry->program_revision != registry->revision) {
        error = fail(&why, ERROR_UNAVAILABLE,
                     "the remote's settings changed in the meantime: try again");
    } else if (error == OK) {
        error = login_source_check(text, registry->settings.credentials, &why);
    }
    login_source_forget(registry);
    if (error == OK) {
        buffer_append(&registry->login, text);
        registry->login_until_ms = clock_monotonic_ms() + KEEP_MS;
    }
    login_continue(registry, error, &why);
}

static enum error program_start(struct registry *registry, const char *path, struct reason *why)
{
    char name[PATH_SIZE];

    snprintf(name, sizeof name, "%s in remote_credentials", registry->settings.credentials);
    registry->program_revision = registry->revision;
    registry->program =
        secret_program_start(registry->upstream->loop,
                             &(struct secret_program_ask){.path = path,
                                                          .argument = registry->settings.upstream,
                                                          .name = name,
                                                          .limit = LOGIN_MAX,
                                                          .done = program_cb,
                                                          .data = registry},
                             why);
    return registry->program != NULL ? ERROR_BUSY : ERROR_UNAVAILABLE;
}

void login_source_forget(struct registry *registry)
{
    secret_release(&registry->login);
    buffer_init(&registry->login, LOGIN_MAX);
}

enum error login_source_read(struct registry *registry, struct buffer *out, struct reason *why)
{
    const char *directory = registry->upstream->credentials;
    const char *name = registry->settings.credentials;
    struct buffer text;
    char path[PATH_SIZE];
    enum error error;

    if (registry->upstream->command != NULL) {
        buffer_append(out, registry->upstream->command->login);
        return OK;
    }
    if (directory[0] == '\0') {
        return fail(why, ERROR_NOT_FOUND,
                    "remote_credentials is not configured on this node, so it cannot read %s",
                    name);
    }
    if (registry->login.size > 0 && clock_monotonic_ms() < registry->login_until_ms) {
        buffer_append(out, buffer_view(&registry->login));
        return OK;
    }
    if (registry->program != NULL) {
        return ERROR_BUSY;
    }
    snprintf(path, sizeof path, "%s/%s", directory, name);
    if (secret_program_is(path)) {
        return program_start(registry, path, why);
    }
    error = secret_file_read(directory, name, LOGIN_MAX, &text, why);
    if (error == OK) {
        error = login_source_check(buffer_view(&text), name, why);
    }
    if (error == OK) {
        buffer_append(out, buffer_view(&text));
    }
    secret_release(&text);
    return error;
}
