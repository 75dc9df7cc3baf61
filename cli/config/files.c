#include "cli/config/files.h"

#include "base/bytes.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/json.h"
#include "base/nearest.h"
#include "base/text/name.h"
#include "cli/config/folder.h"
#include "cli/input.h"
#include "cli/report.h"
#include "cli/yaml_write.h"
#include "node/api/config/kinds.h"
#include "node/api/yaml_json.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define FILE_SIZE_MAX ((size_t)16 * 1024 * 1024)
#define PIPELINES     "pipelines"

static bool is_wanted(const char *kind, const struct cli_list *only)
{
    for (size_t i = 0; i < only->n; i++) {
        if (strcmp(only->items[i], kind) == 0) {
            return true;
        }
    }
    return only->n == 0;
}

/* --- reading ---------------------------------------------------------------------------------- */

struct reading {
    struct config_folder folder;
    const struct cli_list *only;
    const char *path; /* Of the current file. */
    json_t *all;
};

/* Replace the name of a file by the file's content. False: after a message. */
static bool take_file(struct reading *reading, json_t *object, const char *from, const char *to,
                      bool (*add)(json_t *body, const char *key, const char *path))
{
    const char *name = json_member_string(object, from);
    int folder_size = (int)(strrchr(reading->path, '/') + 1 - reading->path);
    char path[PATH_MAX];
    bool is_added;

    if (name == NULL) {
        return true;
    }
    if (snprintf(path, sizeof path, "%.*s%s", name[0] == '/' ? 0 : folder_size, reading->path,
                 name) >= (int)sizeof path) {
        (void)cli_fail(CLI_USAGE, "%s: the name is too long", from);
        return false;
    }
    config_folder_use(&reading->folder, path);
    is_added = add(object, to, path);
    (void)json_object_del(object, from);
    return is_added;
}

static bool take_files(struct reading *reading, const json_t *list)
{
    json_t *object;
    size_t i;

    json_array_foreach(list, i, object)
    {
        if (json_is_object(object) &&
            (!take_file(reading, object, "password_file", "password", cli_add_secret) ||
             !take_file(reading, object, "client_secret_file", "client_secret", cli_add_secret) ||
             !take_file(reading, object, "device_client_secret_file", "device_client_secret",
                        cli_add_secret) ||
             !take_file(reading, object, "certificate_ca_file", "certificate_ca", cli_add_pem) ||
             !take_file(reading, object, "ca_file", "ca", cli_add_pem))) {
            return false;
        }
    }
    return true;
}

/* The entries of a kind so far. */
static json_t *list_of(struct reading *reading, const char *kind)
{
    if (json_object_get(reading->all, kind) == NULL) {
        json_object_set_new(reading->all, kind, json_array());
    }
    return json_object_get(reading->all, kind);
}

static bool is_known(const char *kind)
{
    for (size_t i = 0; i < setting_kinds_n; i++) {
        if (strcmp(setting_kinds[i].name, kind) == 0) {
            return true;
        }
    }
    return false;
}

/* Is it a kind, or one with a typing error? */
static bool is_like_kind(const char *key)
{
    for (size_t i = 0; i < setting_kinds_n; i++) {
        if (nearest_name(key, (const char *const[]){setting_kinds[i].name, NULL}, NULL) != NULL) {
            return true;
        }
    }
    return is_known(key);
}

/* list: null if all its entries are commented out. False: after a message. */
static bool take_list(struct reading *reading, const char *kind, json_t *list)
{
    if (!json_is_array(list) && !json_is_null(list)) {
        (void)cli_fail(CLI_USAGE, "%s: '%s' is not a list", reading->path, kind);
        return false;
    }
    if (is_wanted(kind, reading->only)) {
        (void)json_array_extend(list_of(reading, kind), list);
        return take_files(reading, list);
    }
    /* The server does not see it, and it may be a wanted kind with a typing error. */
    if (!is_known(kind) && is_like_kind(kind)) {
        (void)cli_fail(CLI_USAGE, "%s: there is no kind of settings '%s'", reading->path, kind);
        return false;
    }
    return true;
}

/* A pipeline that is left out must not take other settings with it. False: after a message. */
static bool has_no_wanted_list(const struct reading *reading, const json_t *pipeline)
{
    for (size_t i = 0; i < reading->only->n; i++) {
        const char *kind = reading->only->items[i];

        if (json_is_array(json_object_get(pipeline, kind))) {
            (void)cli_fail(CLI_USAGE, "%s: '%s' is inside a pipeline: put \"---\" between them",
                           reading->path, kind);
            return false;
        }
    }
    return true;
}

/* False: after a message. */
static bool take_document(struct reading *reading, json_t *document)
{
    const char *kind;
    json_t *list;

    if (!json_is_object(document)) {
        (void)cli_fail(CLI_USAGE, "%s has no lists of settings such as \"groups:\"", reading->path);
        return false;
    }
    if (json_is_string(json_object_get(document, "pipeline"))) {
        if (is_wanted(PIPELINES, reading->only)) {
            json_array_append(list_of(reading, PIPELINES), document);
            return true;
        }
        return has_no_wanted_list(reading, document);
    }
    json_object_foreach(document, kind, list)
    {
        if (!take_list(reading, kind, list)) {
            return false;
        }
    }
    return true;
}

static bool has_settings(const json_t *documents)
{
    for (size_t i = 0; i < json_array_size(documents); i++) {
        json_t *document = json_array_get(documents, i), *value;
        const char *key;

        json_object_foreach(document, key, value)
        {
            if (is_known(key) || (json_is_array(value) && is_like_kind(key))) {
                return true;
            }
        }
        if (json_is_string(json_object_get(document, "pipeline"))) {
            return true;
        }
    }
    return false;
}

/* For a text that is no YAML: it may be settings with a mistake, or a template of Helm. */
static bool mentions_settings(struct bytes text)
{
    for (size_t i = 0; i <= setting_kinds_n; i++) {
        const char *word = i < setting_kinds_n ? setting_kinds[i].name : "pipeline";

        if (memmem(text.data, text.size, word, strlen(word)) != NULL) {
            return true;
        }
    }
    return false;
}

/* is_below: in a subfolder, which may have the files of other programs. */
static bool read_one(struct reading *reading, bool is_below)
{
    struct reason why = {""};
    json_t *documents = NULL;
    struct buffer text;
    bool is_good = cli_read_file(reading->path, FILE_SIZE_MAX, &text) == CLI_OK;

    if (is_good && yaml_all_to_json(buffer_view(&text), &documents, &why) != OK &&
        (!is_below || mentions_settings(buffer_view(&text)))) {
        is_good = false;
        (void)cli_fail(CLI_USAGE, "%s, %s", reading->path, why.text);
    }
    buffer_release(&text);
    if (is_good && is_below && !has_settings(documents)) {
        cli_note("%s is skipped: it has no settings", reading->path);
        (void)json_array_clear(documents);
    } else if (is_good && json_array_size(documents) == 0) {
        cli_note("%s is empty, or has only comments", reading->path);
    }
    for (size_t i = 0; is_good && i < json_array_size(documents); i++) {
        is_good = take_document(reading, json_array_get(documents, i));
    }
    json_decref(documents);
    return is_good;
}

/* A kind that only a newer server knows counts if the files have it. */
static bool check_only(const struct reading *reading)
{
    for (size_t i = 0; i < reading->only->n; i++) {
        const char *kind = reading->only->items[i];

        if (!is_known(kind) && json_object_get(reading->all, kind) == NULL) {
            (void)cli_fail(CLI_USAGE, "--only %s: there is no such kind of settings", kind);
            return false;
        }
    }
    return true;
}

json_t *config_files_read(const char *folder, const struct cli_list *only, bool prunes)
{
    struct reading reading = {.only = only, .all = json_object()};
    bool is_good = config_folder_open(folder, prunes, &reading.folder);

    for (size_t i = 0; is_good && i < json_array_size(reading.folder.files); i++) {
        reading.path = json_string_value(json_array_get(reading.folder.files, i));
        is_good = read_one(&reading, i >= reading.folder.n_top);
    }
    is_good = is_good && check_only(&reading);
    if (is_good) {
        config_folder_report(&reading.folder);
    }
    config_folder_close(&reading.folder);
    if (is_good && json_object_size(reading.all) == 0) {
        is_good = false;
        (void)cli_fail(CLI_USAGE, "%s has no settings: caisson config export %s writes them",
                       folder, folder);
    }
    if (!is_good) {
        json_decref(reading.all);
        return NULL;
    }
    return reading.all;
}

/* --- writing ---------------------------------------------------------------------------------- */

/* A comment for the start of the file about secrets, which it does not contain. */
static const char *note_of(const char *kind)
{
    static const struct {
        const char *kind, *note;
    } notes[] = {
        {"users", "# Passwords are not here: caisson user passwd NAME sets one.\n"},
        {"robots", "# Keys are not here: caisson robot rotate NAME makes one.\n"},
        {"directories",
         "# Passwords stay in the cluster; for a new directory, password_file names a file.\n"},
        {"issuers",
         "# Secrets stay in the cluster; for a new issuer, client_secret_file names a file.\n"},
    };

    for (size_t i = 0; i < sizeof notes / sizeof notes[0]; i++) {
        if (strcmp(notes[i].kind, kind) == 0) {
            return notes[i].note;
        }
    }
    return "";
}

static int write_one(const char *folder, const char *name, const char *note, const json_t *document)
{
    struct reason why = {""};
    struct buffer text;
    enum error error;

    buffer_init(&text, FILE_SIZE_MAX);
    buffer_append_string(&text, note);
    yaml_write(&text, document);
    error = buffer_status(&text) == OK
                ? durable_write(folder, name, 0644, buffer_view(&text), &why)
                : fail(&why, ERROR_TOO_LARGE, "%s would be larger than 16 MiB", name);
    buffer_release(&text);
    return error == OK ? CLI_OK : cli_fail_with(error, &why);
}

static int write_pipelines(const char *folder, const json_t *list)
{
    char name[PIPELINE_NAME_MAX + 32];
    int code = CLI_OK;
    json_t *document;
    size_t i;

    json_array_foreach(list, i, document)
    {
        const char *pipeline = json_member_string(document, "pipeline");

        if (code == CLI_OK && pipeline != NULL &&
            pipeline_name_is_valid(bytes_of_string(pipeline))) {
            snprintf(name, sizeof name, "pipeline-%s.yaml", pipeline);
            code = write_one(folder, name, "", document);
        }
    }
    return code;
}

int config_files_write(const char *folder, const json_t *settings, const struct cli_list *only)
{
    struct reason why = {""};
    enum error error = durable_make_directory(folder, &why);
    int code = error == OK ? CLI_OK : cli_fail_with(error, &why);
    const char *kind;
    json_t *list;

    for (size_t i = 0; i < only->n && code == CLI_OK; i++) {
        if (json_object_get(settings, only->items[i]) == NULL) {
            code =
                cli_fail(CLI_USAGE, "--only %s: there is no such kind of settings", only->items[i]);
        }
    }
    json_object_foreach((json_t *)(uintptr_t)settings, kind, list)
    {
        char name[64];
        json_t *document;

        /* The server's names become file names, so check them. */
        if (code != CLI_OK || !is_wanted(kind, only) || strlen(kind) > 32 ||
            kind[strspn(kind, "abcdefghijklmnopqrstuvwxyz-")] != '\0') {
            continue;
        }
        if (strcmp(kind, PIPELINES) == 0) {
            code = write_pipelines(folder, list);
            continue;
        }
        snprintf(name, sizeof name, "%s.yaml", kind);
        document = json_pack("{s:O}", kind, list);
        code = write_one(folder, name, note_of(kind), document);
        json_decref(document);
    }
    return code;
}
