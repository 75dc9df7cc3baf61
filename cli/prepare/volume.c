#include "cli/prepare/volume.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/json.h"
#include "node/cluster/files.h"
#include "node/core/config.h"
#include "node/core/secret_file.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

constexpr int NOTE_MAX = 1024;

/* Each step takes the node's own lock for itself, so this one is on the directory. */
enum error volume_lock(const char *directory, int *lock, struct reason *why)
{
    enum error error = durable_make_directory(directory, why);
    int of_node = -1;

    *lock = -1;
    if (error != OK) {
        reason_prefix(why, "user %u cannot use the volume (does the pod have an fsGroup?)",
                      geteuid());
        return error;
    }
    *lock = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (*lock < 0) {
        return fail_errno(why, errno, "open %s", directory);
    }
    /* NFS locks only files; there, the locks of the steps remain. */
    error = flock(*lock, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK
                ? fail(why, ERROR_BUSY, "another process is preparing %s; stop it first", directory)
                : durable_lock(directory, &of_node, why);
    if (error == OK) {
        close(of_node);
    } else {
        close(*lock);
        *lock = -1;
    }
    return error;
}

/* --- the note --------------------------------------------------------------------------------- */

enum error volume_begin(const char *directory, const char *replaces, const char *password,
                        struct reason *why)
{
    json_t *note = json_pack("{s:s, s:s*}", "replaces", replaces, "password", password);
    struct buffer text;
    enum error error;

    CHECK(note != NULL);
    buffer_init(&text, NOTE_MAX);
    json_write(&text, note);
    error = durable_write(directory, PREPARING_FILE, 0600, buffer_view(&text), why);
    secret_release(&text);
    json_decref(note);
    return error;
}

static enum error remove_file(const char *directory, const char *name, struct reason *why)
{
    char path[PATH_MAX];

    snprintf(path, sizeof path, "%s/%s", directory, name);
    if (unlink(path) != 0) {
        return errno == ENOENT ? OK : fail_errno(why, errno, "remove %s", path);
    }
    return durable_sync_directory(directory, why);
}

/* A restore that was killed at its very end has left its mark, too. */
enum error volume_settle(const char *directory, struct reason *why)
{
    enum error error = remove_file(directory, RESTORING_FILE, why);

    return error == OK ? remove_file(directory, PREPARING_FILE, why) : error;
}

/* If the node is the one that the note wanted to replace, its recovery has not happened. */
static enum error read_note(const char *directory, struct volume *volume, struct reason *why)
{
    json_t *note = NULL;
    struct buffer text;
    enum error error = durable_read(directory, PREPARING_FILE, NOTE_MAX, &text, why);
    const char *replaces, *password;

    if (error == OK && json_parse(buffer_view(&text), NOTE_MAX, &note, NULL) != OK) {
        note = NULL;
    }
    replaces = json_member_string(note, "replaces");
    password = json_member_string(note, "password");
    if (error == OK && replaces == NULL) {
        error = fail(why, ERROR_CORRUPT,
                     "%s/" PREPARING_FILE
                     " is damaged; remove it, and the node is treated as having run before",
                     directory);
    } else if (error == OK && strcmp(replaces, volume->cluster) != 0) {
        volume->state = VOLUME_NEW_NODE;
        volume->sets_password = password != NULL;
        snprintf(volume->replaces, sizeof volume->replaces, "%s", replaces);
        snprintf(volume->password, sizeof volume->password, "%s", password != NULL ? password : "");
    }
    json_decref(note);
    secret_release(&text);
    return error == ERROR_NOT_FOUND ? OK : error;
}

/* --- the state -------------------------------------------------------------------------------- */

static enum error read_node(const struct config *config, struct volume *out, struct reason *why)
{
    const struct node_identity identity = out->data_state.identity;

    if (strcmp(identity.name, config->name) != 0) {
        return fail(why, ERROR_FOREIGN,
                    "%s belongs to node '%s' of cluster %s, not to '%s': reattach each volume to "
                    "its original pod",
                    config->data_dir, identity.name, identity.cluster, config->name);
    }
    out->state = VOLUME_NODE;
    memcpy(out->cluster, identity.cluster, sizeof out->cluster);
    return read_note(config->data_dir, out, why);
}

/* A volume that was used without the chart has its node at the top, and must not pass as empty. */
static enum error check_parent(const char *directory, struct reason *why)
{
    char copy[PATH_MAX], path[PATH_MAX];
    const char *parent;

    snprintf(copy, sizeof copy, "%s", directory);
    parent = dirname(copy);
    snprintf(path, sizeof path, "%.4000s/" IDENTITY_FILE, parent);
    return access(path, F_OK) != 0 ? OK
                                   : fail(why, ERROR_FOREIGN,
                                          "%s is empty, but a node exists in %s: move its files "
                                          "into %s, or use another volume",
                                          directory, parent, directory);
}

enum error volume_read(const struct config *config, struct volume *out, struct reason *why)
{
    const struct data_state *data_state = &out->data_state;

    *out = (struct volume){.state = VOLUME_EMPTY};
    data_state_read(config->data_dir, &out->data_state);
    if (data_state_has_member(data_state) && data_state->has_identity) {
        return read_node(config, out, why);
    }
    if (data_state->kind == DATA_EMPTY) {
        return check_parent(config->data_dir, why);
    }
    if (data_state->kind == DATA_RECOVERING) {
        out->state = VOLUME_RECOVERING;
    } else if (data_state->kind == DATA_RESTORING) {
        out->state = VOLUME_RESTORING;
    } else if (data_state->kind == DATA_GIVEN_UP || data_state->error == ERROR_CORRUPT) {
        out->state = VOLUME_DAMAGED;
    } else {
        return data_state_has_member(data_state)
                   ? fail(why, data_state->error, "%.300s. " PREPARE_NEW_VOLUME,
                          data_state->finding.text)
                   : data_state_fail(data_state, config->file, why);
    }
    return OK;
}
