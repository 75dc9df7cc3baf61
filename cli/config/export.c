#include "cli/config/export.h"

#include "base/bytes.h"
#include "base/durable.h"
#include "base/json.h"
#include "base/text/name.h"
#include "cli/answers.h"
#include "cli/client.h"
#include "cli/config/files.h"
#include "cli/config/schema.h"
#include "cli/report.h"
#include "node/api/forms/documents.h"
#include "node/api/forms/form.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

constexpr size_t FILE_SIZE_MAX = 16 * 1024 * 1024;
#define FOR_EDITORS   "# yaml-language-server: $schema=" CONFIG_SCHEMA_FILE "\n"
#define PIPELINE_FILE "pipeline-"

/* A comment for the start of the file about secrets, which it does not contain. */
static const char *note_of(const char *list)
{
    static const struct {
        const char *list, *note;
    } notes[] = {
        {"users",
         "# Passwords are not exported. To set one, run: caisson user update NAME --password\n"},
        {"robots", "# Keys are not exported. To create one, run: caisson robot rotate NAME\n"},
        {"directories", "# Passwords are not exported. For a new directory, set password_file.\n"},
        {"issuers", "# Secrets are not exported. For a new issuer, set client_secret_file.\n"},
    };

    for (size_t i = 0; i < sizeof notes / sizeof notes[0]; i++) {
        if (strcmp(notes[i].list, list) == 0) {
            return notes[i].note;
        }
    }
    return "";
}

static int write_file(const char *folder, const char *name, const char *head,
                      const json_t *documents)
{
    struct reason why = {""};
    struct buffer text;
    enum error error;

    buffer_init(&text, FILE_SIZE_MAX);
    buffer_append_string(&text, head);
    documents_write(&text, documents);
    error = buffer_status(&text) == OK
                ? durable_write(folder, name, 0644, buffer_view(&text), &why)
                : fail(&why, ERROR_TOO_LARGE, "%s would be larger than 16 MiB", name);
    buffer_release(&text);
    return error == OK ? CLI_OK : cli_fail_with(error, &why);
}

static int write_pipelines(const char *folder, const json_t *documents)
{
    int code = CLI_OK;

    for (size_t i = 0; i < json_array_size(documents) && code == CLI_OK; i++) {
        json_t *one = json_pack("[O]", json_array_get(documents, i));
        const char *name = cli_text(json_array_get(one, 0), "name");

        code = pipeline_name_is_valid(bytes_of_string(name))
                   ? write_file(folder, CLI_PATH(PIPELINE_FILE "%s.yaml", name), FOR_EDITORS, one)
                   : cli_fail(CLI_FAILED, "the server sent a pipeline without a valid name");
        json_decref(one);
    }
    return code;
}

static int make_folder(const char *folder)
{
    struct reason why = {""};
    enum error error = durable_make_directory(folder, &why);

    return error == OK ? CLI_OK : cli_fail_with(error, &why);
}

static int remove_file(const char *path)
{
    return unlink(path) == 0 || errno == ENOENT
               ? CLI_OK
               : cli_fail(CLI_FAILED, "cannot remove %s: %m", path);
}

static bool was_exported(const char *path)
{
    FILE *file = fopen(path, "re");
    char line[sizeof FOR_EDITORS];
    bool is;

    if (file == NULL) {
        return false;
    }
    is = fgets(line, sizeof line, file) != NULL && strcmp(line, FOR_EDITORS) == 0;
    (void)fclose(file);
    return is;
}

/* Remove STEM.yaml, which would bring deleted settings back, unless it is somebody's own. */
static int remove_export(const char *folder, const char *stem)
{
    const char *path = CLI_PATH("%s/%s.yaml", folder, stem);

    if (was_exported(path)) {
        return remove_file(path);
    }
    if (access(path, F_OK) == 0) {
        cli_note("%s was not changed, because it was not written by an export", path);
    }
    return CLI_OK;
}

/* The file of a deleted pipeline would bring it back. */
static int remove_old_pipelines(const char *folder, const json_t *documents)
{
    struct dirent **items = NULL;
    int n = scandir(folder, &items, NULL, alphasort);
    int code = n >= 0 ? CLI_OK : cli_fail(CLI_FAILED, "cannot read %s: %m", folder);
    json_t *current = json_object();

    for (size_t i = 0; i < json_array_size(documents); i++) {
        const char *name = cli_text(json_array_get(documents, i), "name");

        json_object_set_new(current, CLI_PATH(PIPELINE_FILE "%s.yaml", name), json_true());
    }
    for (int i = 0; i < n; i++) {
        const char *name = items[i]->d_name;

        if (code == CLI_OK && strncmp(name, PIPELINE_FILE, strlen(PIPELINE_FILE)) == 0 &&
            json_object_get(current, name) == NULL) {
            if (was_exported(CLI_PATH("%s/%s", folder, name))) {
                cli_note("%s/%s was removed: the cluster has no such pipeline", folder, name);
                code = remove_file(CLI_PATH("%s/%s", folder, name));
            }
        }
        free(items[i]);
    }
    free(items);
    json_decref(current);
    return code;
}

/* Files have the names of the lists, unless these mislead. */
static const char *file_of(const struct form_kind *kind)
{
    return kind->may_lack_name ? kind->noun : kind->list;
}

static int write_kind(const char *folder, const struct form_kind *kind, const json_t *settings)
{
    json_t *documents = documents_of(settings, kind->noun, NULL);
    const char *name = CLI_PATH("%s.yaml", file_of(kind));
    int code;

    if (kind->fields == form_pipeline_fields) {
        code = write_pipelines(folder, documents);
        code = code != CLI_OK ? code : remove_old_pipelines(folder, documents);
    } else if (json_array_size(documents) > 0) {
        code = write_file(folder, name, CLI_PATH(FOR_EDITORS "%s", note_of(kind->list)), documents);
    } else {
        code = remove_export(folder, file_of(kind));
    }
    json_decref(documents);
    return code;
}

static int write_schema(const char *folder)
{
    json_t *schema = config_schema();
    struct reason why = {""};
    struct buffer text;
    enum error error;

    buffer_init(&text, FILE_SIZE_MAX);
    json_write(&text, schema);
    buffer_append_byte(&text, '\n');
    error = durable_write(folder, CONFIG_SCHEMA_FILE, 0644, buffer_view(&text), &why);
    buffer_release(&text);
    json_decref(schema);
    return error == OK ? CLI_OK : cli_fail_with(error, &why);
}

int config_export_documents(const char *folder, const json_t *settings,
                            const struct config_choice *choice)
{
    int code = make_folder(folder);

    code = code != CLI_OK ? code : write_schema(folder);
    for (const struct form_kind *kind = form_kinds; kind->noun != NULL && code == CLI_OK; kind++) {
        if (form_kind_find(kind->noun) == kind && config_is_chosen(choice, kind->noun)) {
            code = write_kind(folder, kind, settings);
        }
    }
    return code;
}
