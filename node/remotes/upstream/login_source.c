#include "node/remotes/upstream/login_source.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "node/core/files/operator_file.h"
#include "node/core/secret_file.h"
#include "node/core/secret_program.h"
#include "node/remotes/upstream/login.h"
#include "node/remotes/upstream/private.h"
#include "node/remotes/upstream/registry.h"

#include <stdio.h>

constexpr uint64_t KEEP_MS = 10 * 60 * 1000;
constexpr int PATH_SIZE = 1024;

/* Check the form of a login. ERROR_INVALID. name: of its file, for the reason. */
static enum error login_source_check(struct bytes text, const char *name, struct reason *why)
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

static void take_login(struct registry *registry, enum error error, struct bytes text,
                       uint64_t keep_ms, struct reason why)
{
    if (registry->login_revision != registry->revision) {
        error = fail(&why, ERROR_UNAVAILABLE,
                     "the remote's settings changed in the meantime: try again");
    } else if (error == OK) {
        error = login_source_check(text, registry->settings.credentials, &why);
    }
    login_source_forget(registry);
    if (error == OK) {
        buffer_append(&registry->login, text);
        registry->login_until_ms = clock_monotonic_ms() + keep_ms;
    }
    login_continue(registry, error, &why);
}

static void program_cb(void *data, enum error error, struct bytes text, const struct reason *why)
{
    struct registry *registry = data;

    registry->program = NULL;
    take_login(registry, error, text, KEEP_MS, *why);
}

static enum error program_start(struct registry *registry, struct reason *why)
{
    char name[PATH_SIZE], path[PATH_SIZE];

    snprintf(path, sizeof path, "%s/%s", registry->upstream->credentials,
             registry->settings.credentials);
    snprintf(name, sizeof name, "%s in remote_credentials", registry->settings.credentials);
    registry->program =
        secret_program_start(registry->upstream->loop,
                             &(struct secret_program_ask){.path = path,
                                                          .argument = registry->settings.upstream,
                                                          .name = name,
                                                          .limit = LOGIN_MAX,
                                                          .done = program_cb,
                                                          .data = registry},
                             why);
    return registry->program != NULL ? OK : ERROR_UNAVAILABLE;
}

static void file_cb(struct file_read *read, struct file_copy *copy)
{
    struct registry *registry = container_of(read, struct registry, login_read);

    if (copy->is_program && registry->login_revision == registry->revision) {
        copy->error = program_start(registry, &copy->why);
    }
    if (registry->program == NULL) {
        take_login(registry, copy->error, buffer_view(&copy->text), 0, copy->why);
    }
}

void login_source_forget(struct registry *registry)
{
    secret_release(&registry->login);
    buffer_init(&registry->login, LOGIN_MAX);
}

enum error login_source_read(struct registry *registry, bool has_waited, struct buffer *out,
                             struct reason *why)
{
    const char *directory = registry->upstream->credentials;
    const char *name = registry->settings.credentials;
    const struct operator_file file = {FILE_SECRET_OR_PROGRAM, directory, name, LOGIN_MAX};

    if (registry->upstream->command != NULL) {
        buffer_append(out, registry->upstream->command->login);
        return OK;
    }
    if (directory[0] == '\0') {
        return fail(why, ERROR_NOT_FOUND,
                    "remote_credentials is not configured on this node, so it cannot read %s",
                    name);
    }
    if (registry->login.size > 0 &&
        (has_waited || clock_monotonic_ms() < registry->login_until_ms)) {
        buffer_append(out, buffer_view(&registry->login));
        return OK;
    }
    if (registry->program == NULL && registry->login_read.request == NULL) {
        registry->login_revision = registry->revision;
        file_read_start(registry->upstream->loop, &registry->login_read, &file, file_cb);
    }
    return ERROR_BUSY;
}
