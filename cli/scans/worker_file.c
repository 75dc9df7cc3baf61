#include "cli/scans/worker_file.h"

#include "base/durable.h"
#include "base/hex.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/plain_text.h"
#include "base/text/document.h"
#include "cli/client.h"
#include "cli/input.h"
#include "node/api/forms/yaml_write.h"
#include "node/core/secret_file.h"
#include "node/core/yaml_json.h"
#include "store/catalog/access/account_name.h"

#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

constexpr size_t FILE_MAX = 1024 * 1024;
constexpr int64_t LEAST_MAX = 1 << 20; /* The smallest limit in bytes. */

static const char head[] = "# For `caisson scan worker --config`. Keep it secret: anyone who has "
                           "it can report\n# that an image is clean.\n";

/* --- writing ---------------------------------------------------------------------------------- */

/* The directory of a file, or its name: part is dirname() or basename(). */
static const char *part_of(const char *path, char *(*part)(char *path), char copy[PATH_MAX])
{
    snprintf(copy, PATH_MAX, "%s", path);
    return part(copy);
}

enum error worker_file_check_new(const char *path, struct reason *why)
{
    struct stat status;

    if (lstat(path, &status) == 0) {
        return fail(why, ERROR_EXISTS,
                    "%s exists, and may be the only copy of a key: move it elsewhere", path);
    }
    if (errno != ENOENT || path[0] == '\0' || path[strlen(path) - 1] == '/') {
        return fail_errno(why, errno != ENOENT ? errno : EISDIR, "cannot write '%s'", path);
    }
    return OK;
}

enum error worker_file_prepare(const char *path, struct reason *why)
{
    char copy[PATH_MAX];
    const char *directory = part_of(path, dirname, copy);
    enum error error = worker_file_check_new(path, why);

    error = error != OK ? error : durable_make_directory(directory, why);
    return error == OK && access(directory, W_OK | X_OK) != 0
               ? fail_errno(why, errno, "cannot write %s", path)
               : error;
}

void worker_file_make(struct worker_file *out, const char *scanner, const struct cli_client *client,
                      struct buffer *public_pem)
{
    uint8_t public_key[SIGNATURE_KEY_SIZE];

    *out = (struct worker_file){.document = json_object()};
    cli_add_text(out->document, "scanner", scanner);
    cli_add_text(out->document, "server", client->server);
    out->scanner = json_member_string(out->document, "scanner");
    out->server = json_member_string(out->document, "server");
    out->ca_file = strncmp(client->server, "https:", 6) == 0 ? client->ca_file : NULL;
    signature_make_key(out->private_key, public_key);
    signature_key_pem(bytes_of(public_key, sizeof public_key), public_pem);
}

enum error worker_file_write(const struct worker_file *file, const char *password, const char *path,
                             struct reason *why)
{
    char key[2 * SIGNATURE_KEY_SIZE + 1], directory[PATH_MAX], name[PATH_MAX];
    json_t *document = json_copy(file->document);
    struct buffer text;
    enum error error;

    if (file->ca_file != NULL && !cli_add_pem(document, "ca", file->ca_file)) {
        json_decref(document);
        return fail(why, ERROR_INVALID, "%s needs the CA of the registry", path);
    }
    hex_format(bytes_of(file->private_key, sizeof file->private_key), key);
    cli_add_text(document, "password", password);
    cli_add_text(document, "private_key", key);
    buffer_init(&text, FILE_MAX);
    buffer_append_string(&text, head);
    yaml_write(&text, document);
    error = durable_write(part_of(path, dirname, directory), part_of(path, basename, name), 0600,
                          buffer_view(&text), why);
    secret_release(&text);
    memory_wipe(key, sizeof key);
    json_decref(document);
    return error;
}

/* --- reading ---------------------------------------------------------------------------------- */

static enum error read_texts(const char *path, struct worker_file *out, struct reason *why)
{
    const char *key = NULL;
    const struct {
        const char *name, **value;
        bool is_needed;
    } texts[] = {
        {"scanner", &out->scanner, true},
        {"server", &out->server, true},
        {"password", &out->password, true},
        {"private_key", &key, true},
        {"ca", &out->ca, false},
        {"program", &out->program, false},
    };

    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        enum error error = document_string(out->document, path, texts[i].name, texts[i].value, why);

        if (error != OK) {
            return error;
        }
        if (texts[i].is_needed && *texts[i].value == NULL) {
            return fail(why, ERROR_INVALID,
                        "%s has no %s: `caisson scanner create --worker-file` writes such a file",
                        path, texts[i].name);
        }
    }
    if (!account_name_is_plain(json_member_bytes(out->document, "scanner"))) {
        return fail(why, ERROR_INVALID, "%s: scanner must be a name of letters, digits and '._-@~'",
                    path);
    }
    return hex_parse(json_member_bytes(out->document, "private_key"), out->private_key,
                     sizeof out->private_key)
               ? OK
               : fail(why, ERROR_INVALID, "%s: private_key must be 64 hex digits", path);
}

static enum error read_limits(const char *path, struct worker_file *out, struct reason *why)
{
    int64_t memory = 0, scratch = 0;
    enum error error = document_duration(out->document, path, "timeout", &out->timeout_ms, why);

    if (error == OK || error == ERROR_NOT_FOUND) {
        error = document_size(out->document, path, "max_memory", LEAST_MAX, &memory, why);
    }
    if (error == OK) {
        error = document_size(out->document, path, "max_scratch", LEAST_MAX, &scratch, why);
    }
    out->max_memory = (uint64_t)memory;
    out->max_scratch = (uint64_t)scratch;
    return error;
}

enum error worker_file_read(const char *path, struct worker_file *out, struct reason *why)
{
    static const char *const members[] = {"scanner", "server",  "password",   "private_key", "ca",
                                          "program", "timeout", "max_memory", "max_scratch", NULL};
    struct buffer text;
    enum error error = plain_text_read("", path, FILE_MAX, &text, why);

    *out = (struct worker_file){};
    if (error == OK) {
        struct yaml_json file;

        error = yaml_json_read(path, buffer_view(&text), YAML_READ_ONE, &file, why);
        out->document = json_incref(file.written);
        yaml_json_release(&file);
        if (error != OK) {
            reason_prefix(why, "%s", path);
        }
    }
    secret_release(&text);
    if (error == OK) {
        error = document_check_members(out->document, path, members, NULL, why);
    }
    if (error == OK) {
        error = read_texts(path, out, why);
    }
    return error == OK ? read_limits(path, out, why) : error;
}

void worker_file_release(struct worker_file *file)
{
    json_decref(file->document);
    memory_wipe(file, sizeof *file);
}
