#include "cli/config/files.h"

#include "base/bytes.h"
#include "base/json.h"
#include "base/nearest.h"
#include "cli/answers.h"
#include "cli/config/folder.h"
#include "cli/config/trusted_root.h"
#include "cli/input.h"
#include "cli/report.h"
#include "node/api/forms/form.h"
#include "node/api/forms/form_file.h"
#include "node/core/yaml_json.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

constexpr size_t FILE_SIZE_MAX = 16 * 1024 * 1024;

/* --- kinds ------------------------------------------------------------------------------------ */

static bool has_word(const struct cli_list *list, const char *word)
{
    for (size_t i = 0; i < list->n; i++) {
        if (strcmp(list->items[i], word) == 0) {
            return true;
        }
    }
    return false;
}

static bool names_kind(const struct cli_list *list, const struct form_kind *kind)
{
    return has_word(list, kind->noun) || has_word(list, kind->list) || has_word(list, "all");
}

bool config_is_chosen(const struct config_choice *choice, const char *word)
{
    FORM_KIND_FOR_EACH (kind) {
        if ((strcmp(kind->noun, word) == 0 || strcmp(kind->list, word) == 0) &&
            names_kind(&choice->kinds, kind)) {
            return true;
        }
    }
    return choice->kinds.n == 0 || has_word(&choice->kinds, "all");
}

/* The kind that a word with a typing error may mean; NULL: none. */
static const struct form_kind *nearest_kind(const char *word)
{
    const struct form_kind *found = form_kind_find(word);

    FORM_KIND_FOR_EACH (kind) {
        const char *const names[] = {kind->noun, NULL};

        found = found == NULL && nearest_name(word, names, NULL) != NULL ? kind : found;
    }
    return found;
}

/* The kind that people may mean by this other word; NULL: none. */
static const struct form_kind *kind_by_meaning(const char *word)
{
    static const char *const meanings[][2] = {
        {"team", "group"},         {"service-account", "robot"}, {"proxy", "remote"},
        {"upstream", "remote"},    {"cleanup", "retention"},     {"lifecycle", "retention"},
        {"ldap", "directory"},     {"oidc", "issuer"},           {"notification", "webhook"},
        {"promotion", "pipeline"}, {"stage", "pipeline"},        {"gate", "pipeline"},
    };

    for (size_t i = 0; i < sizeof meanings / sizeof meanings[0]; i++) {
        if (strcmp(meanings[i][0], word) == 0) {
            return form_kind_find(meanings[i][1]);
        }
    }
    return NULL;
}

static enum error refuse_kind(const char *word, struct reason *why)
{
    const struct form_kind *meant = kind_by_meaning(word);

    meant = meant != NULL ? meant : nearest_kind(word);
    return fail(why, ERROR_INVALID, "there is no kind '%.64s'; %s%s%s", word,
                meant != NULL ? "did you mean " : "caisson apply --help lists them",
                meant != NULL ? meant->noun : "", meant != NULL ? "?" : "");
}

int config_choice_check(const struct config_choice *choice)
{
    for (size_t i = 0; i < choice->kinds.n; i++) {
        const char *word = choice->kinds.items[i];
        struct reason why;

        if (form_kind_find(word) == NULL && strcmp(word, "all") != 0) {
            (void)refuse_kind(word, &why);
            return cli_fail(CLI_USAGE, "%s", why.text);
        }
    }
    return CLI_OK;
}

/* --- objects ---------------------------------------------------------------------------------- */

struct reading {
    const struct config_choice *choice;
    struct config_files *out;
    struct config_folder *folder; /* NULL: the file was named. */
    const char *path;             /* The path of the current file. */
    struct form_file file;
    char place[PATH_MAX + 64]; /* The location of the current document. */
};

/* Replace the name of a file by the file's content. False: after a message. */
static bool take_file(struct reading *reading, json_t *object, const char *to,
                      bool (*add)(json_t *body, const char *key, const char *path))
{
    const char *name;
    char from[64], path[PATH_MAX];
    bool is_added;

    snprintf(from, sizeof from, "%s_file", to);
    name = json_member_string(object, from);
    if (name == NULL) {
        return true;
    }
    if (!config_folder_locate(reading->folder, reading->path, name, path)) {
        (void)cli_fail(CLI_USAGE, "%s: %s: the name is too long", reading->place, from);
        return false;
    }
    is_added = reading->choice->skips_secrets || add(object, to, path);
    (void)json_object_del(object, from);
    return is_added;
}

static bool take_files(struct reading *reading, json_t *object)
{
    return take_file(reading, object, "password", cli_add_secret) &&
           take_file(reading, object, "client_secret", cli_add_secret) &&
           take_file(reading, object, "device_client_secret", cli_add_secret) &&
           take_file(reading, object, "certificate_ca", cli_add_pem) &&
           take_file(reading, object, "ca", cli_add_pem);
}

/* The member of this name, which begins as empty_taken. */
static json_t *member_of(json_t *object, const char *key, json_t *empty_taken)
{
    if (json_object_get(object, key) == NULL) {
        json_object_set(object, key, empty_taken);
    }
    json_decref(empty_taken);
    return json_object_get(object, key);
}

static json_t *list_of(struct reading *reading, const char *list)
{
    return member_of(reading->out->settings, list, json_array());
}

static enum error add_object(struct reading *reading, const struct form_kind *kind, json_t *object,
                             struct reason *why)
{
    json_t *places = member_of(reading->out->places, kind->list, json_object());
    const char *name = cli_text(object, form_api_name(kind->fields));

    if (name[0] == '\0' && !kind->may_lack_name) {
        return fail(why, ERROR_INVALID, "it has no name: add \"name: ...\"");
    }
    if (json_object_get(places, name) != NULL) {
        return fail(why, ERROR_INVALID, "it is defined twice, also in %s", cli_text(places, name));
    }
    json_object_set_new(places, name, json_string_nocheck(reading->place));
    json_array_append(list_of(reading, kind->list), object);
    return OK;
}

/* One document of the kind gc stands for objects of several lists. */
static enum error add_part(struct reading *reading, const struct form_kind *kind,
                           const json_t *whole, struct reason *why)
{
    json_t *part = kind->always != NULL ? json_loads(kind->always, 0, NULL) : json_object();
    bool has_name = json_object_get(whole, form_api_name(kind->fields)) != NULL, is_given = false;
    enum error error = OK;

    for (const char *const *key = kind->part; *key != NULL; key++) {
        is_given = json_object_set(part, *key, json_object_get(whole, *key)) == 0 || is_given;
    }
    if (!has_name && !is_given && kind->always == NULL) { /* An omitted limit deletes nothing. */
        is_given = json_object_set_new(part, kind->part[0], json_string("forever")) == 0;
    }
    (void)list_of(reading, kind->list);
    if (has_name && kind->always != NULL && is_given) {
        error = fail(why, ERROR_INVALID,
                     "only untagged can be set for a repository pattern: move the other keys to a "
                     "document without a name");
    } else if (kind->always != NULL ? !has_name : is_given) {
        error = add_object(reading, kind, part, why);
    }
    json_decref(part);
    return error;
}

static enum error add_document(struct reading *reading, const struct form_kind *first,
                               json_t *object, struct reason *why)
{
    enum error error = OK;

    if (first->part == NULL) {
        json_t *always = first->always != NULL ? json_loads(first->always, 0, NULL) : NULL;

        (void)json_object_update_missing(object, always);
        json_decref(always);
        return add_object(reading, first, object, why);
    }
    FORM_KIND_FOR_EACH (kind) {
        if (error == OK && kind->fields == first->fields &&
            config_is_chosen(reading->choice, kind->list)) {
            error = add_part(reading, kind, object, why);
        }
    }
    return error;
}

/* --- documents -------------------------------------------------------------------------------- */

/* False: after a message. */
static bool take_object(struct reading *reading, const struct form_kind *kind,
                        const json_t *document)
{
    const char *name = cli_text(document, "name");
    bool is_good = true;
    struct reason why;
    json_t *object;
    enum error error = form_file_translate(&reading->file, kind, document, &object, &why);

    if (error == OK) {
        is_good = take_files(reading, object) &&
                  trusted_roots_take(object, reading->path, reading->folder);
        error = add_document(reading, kind, object, &why);
    }
    if (error != OK) {
        (void)cli_fail(CLI_USAGE, "%s: %s%s%.64s: %s", reading->place, kind->noun,
                       name[0] != '\0' ? " " : "", name, why.text);
    }
    json_decref(object);
    return is_good && error == OK;
}

static enum error find_kind(const json_t *document, const struct form_kind **out,
                            struct reason *why)
{
    const char *noun = json_member_string(document, "kind");

    if (noun == NULL) {
        return fail(why, ERROR_INVALID,
                    "this document has no kind: write each setting as its own document with "
                    "\"kind: ...\" and \"name: ...\". To get the cluster's settings in this form, "
                    "run caisson config export --to DIR");
    }
    *out = form_kind_find(noun);
    return *out != NULL && strcmp((*out)->noun, noun) == 0 ? OK : refuse_kind(noun, why);
}

/* --kind must not make a team's files look like the cluster's (node/api/config/prune.h). */
static void skip_document(struct reading *reading, const struct form_kind *kind,
                          const json_t *document)
{
    bool tells = kind == &form_kinds[KIND_USER] || form_field_find(kind->fields, "owner") != NULL;
    struct reason unused;
    json_t *object = NULL;

    if (reading->choice->prunes && tells && form_read(kind, document, &object, &unused) == OK) {
        json_array_append(member_of(reading->out->skipped, kind->list, json_array()), object);
    }
    json_decref(object);
}

/* False: after a message. */
static bool take_document(struct reading *reading, json_t *written, const json_t *typed)
{
    const struct form_kind *kind = NULL;
    struct reason why;

    if (find_kind(written, &kind, &why) != OK || kind == NULL) {
        (void)cli_fail(CLI_USAGE, "%s: %s", reading->place, why.text);
        return false;
    }
    form_convert_scalars(kind->fields, written, typed);
    if (!config_is_chosen(reading->choice, kind->noun)) {
        skip_document(reading, kind, written);
        return true;
    }
    return take_object(reading, kind, written);
}

/* --- files of other programs ------------------------------------------------------------------ */

/* Is it a list of a kind, or a setting with its name under the noun, as the API has them? These are
 * refused for their lack of a kind. If they were skipped, --prune would delete what they list. */
static bool is_in_api_form(json_t *document, const struct form_kind *kind)
{
    /* Other nouns, such as `bucket` and `user`, are usual keys of other programs. */
    static const char *const named[] = {"pipeline",  "remote",    "mirror",
                                        "retention", "directory", NULL};
    bool is_named = name_is_listed(kind->noun, named) &&
                    json_member_string(document, kind->noun) != NULL;
    const char *key;
    json_t *value;

    json_object_foreach(document, key, value)
    {
        if (strcmp(key, kind->list) == 0 || (is_named && strcmp(key, kind->noun) != 0 &&
                                             form_field_find(kind->fields + 1, key) != NULL)) {
            return true;
        }
    }
    return false;
}

/* Is it a setting of this kind whose key "kind" is missing or miswritten? */
static bool lacks_only_kind(json_t *document, const struct form_kind *kind)
{
    const char *key;
    json_t *value;

    json_object_foreach(document, key, value)
    {
        if (strcasecmp(key, "kind") != 0 && strcmp(key, "name") != 0 &&
            form_field_find(kind->fields, key) == NULL) {
            return false;
        }
    }
    return json_object_get(document, "name") != NULL && json_object_size(document) > 1;
}

/* Is it ours, perhaps with a mistake, such as a list around it? Kubernetes has kinds too. */
static bool is_of_settings(json_t *document)
{
    const char *noun = json_member_string(document, "kind");

    if (noun != NULL) {
        return json_object_get(document, "apiVersion") == NULL && nearest_kind(noun) != NULL;
    }
    for (size_t i = 0; i < json_array_size(document); i++) {
        if (is_of_settings(json_array_get(document, i))) {
            return true;
        }
    }
    FORM_KIND_FOR_EACH (kind) {
        if (is_in_api_form(document, kind) || lacks_only_kind(document, kind)) {
            return true;
        }
    }
    return false;
}

/* Is the file below the folder "templates" of a Helm chart? */
static bool is_chart_template(const char *path)
{
    for (const char *at = path; (at = strstr(at, "/templates/")) != NULL; at++) {
        char chart[PATH_MAX];

        snprintf(chart, sizeof chart, "%.*s/Chart.yaml", (int)(at - path), path);
        if (access(chart, F_OK) == 0) {
            return true;
        }
    }
    return false;
}

/* A file that cannot be parsed may be settings with a mistake, so it does not count as foreign. The
 * exception is a template of Helm, which is not YAML yet. */
static bool is_foreign(const char *path, struct bytes text)
{
    struct yaml_json file;
    struct reason unused;
    bool is = yaml_json_read(path, text, YAML_READ_FOREIGN, &file, &unused) == OK ||
              is_chart_template(path);

    for (size_t i = 0; is && i < json_array_size(file.written); i++) {
        is = !is_of_settings(json_array_get(file.written, i));
    }
    yaml_json_release(&file);
    return is;
}

/* --- files ------------------------------------------------------------------------------------ */

/* False: after a message. */
static bool take_text(struct reading *reading, const char *path, struct bytes text)
{
    const char *shown = strcmp(path, "-") == 0 ? "standard input" : path;
    struct reason why = {""};
    struct yaml_json file;
    bool is_good = yaml_json_read(path, text, YAML_READ_ALL, &file, &why) == OK;
    size_t n = json_array_size(file.written);

    reading->path = path;
    reading->file = (struct form_file){text, file.written};
    if (!is_good) {
        (void)cli_fail(CLI_USAGE, "%s, %s", shown, why.text);
    } else if (n == 0) {
        cli_note("%s is empty, or has only comments", shown);
    }
    for (size_t i = 0; is_good && i < n; i++) {
        if (n > 1) {
            snprintf(reading->place, sizeof reading->place, "%s, document %zu", shown, i + 1);
        } else {
            snprintf(reading->place, sizeof reading->place, "%s", shown);
        }
        is_good =
            take_document(reading, json_array_get(file.written, i), json_array_get(file.typed, i));
    }
    yaml_json_release(&file);
    return is_good;
}

/* is_below: in a subfolder, which may have the files of other programs. */
static bool read_file(struct reading *reading, const char *path, bool is_below)
{
    struct buffer text;
    bool is_good = cli_read_file(path, FILE_SIZE_MAX, &text) == CLI_OK;

    if (!is_good || (reading->folder != NULL && trusted_root_is(buffer_view(&text)))) {
        buffer_release(&text); /* A trusted root is a file that a pipeline names. */
        return is_good;
    }
    if (is_below && is_foreign(path, buffer_view(&text))) {
        cli_note("%s is skipped: it has no settings", path);
    } else {
        is_good = take_text(reading, path, buffer_view(&text));
        if (!is_good && is_below) {
            cli_note("if %s belongs to another program, move it out of the directory", path);
        }
    }
    buffer_release(&text);
    return is_good;
}

static bool read_path(struct reading *reading, const char *path)
{
    struct config_folder folder;
    struct stat status;
    bool is_good;

    if (strcmp(path, "-") == 0 || stat(path, &status) != 0 || !S_ISDIR(status.st_mode)) {
        return read_file(reading, path, false);
    }
    is_good = config_folder_open(path, reading->choice->prunes, &folder);
    reading->folder = &folder;
    for (size_t i = 0; is_good && i < json_array_size(folder.files); i++) {
        is_good = read_file(reading, json_string_value(json_array_get(folder.files, i)),
                            i >= folder.n_top);
    }
    if (is_good) {
        config_folder_report(&folder);
    }
    reading->folder = NULL;
    config_folder_close(&folder);
    return is_good;
}

/* The files have all of this kind: what every cluster has, and they omit, has its defaults. */
static void complete(struct reading *reading, const struct form_kind *kind)
{
    json_t *list = list_of(reading, kind->list);
    bool is_there = kind->always == NULL;

    for (size_t i = 0; i < json_array_size(list) && !is_there; i++) {
        is_there = json_object_get(json_array_get(list, i), "repositories") == NULL;
    }
    if (!is_there) {
        json_array_append_new(list, json_loads(kind->always, 0, NULL));
    }
}

int config_files_read(const struct config_choice *choice, struct config_files *out)
{
    struct reading reading = {.choice = choice, .out = out};

    *out = (struct config_files){
        .settings = json_object(), .skipped = json_object(), .places = json_object()};
    for (size_t i = 0; i < choice->paths.n; i++) {
        if (!read_path(&reading, choice->paths.items[i])) {
            return CLI_USAGE;
        }
    }
    if (config_choice_check(choice) != CLI_OK) {
        return CLI_USAGE;
    }
    /* An empty folder is more likely a mistake than the wish to remove everything. */
    if (reading.place[0] == '\0') {
        return cli_fail(CLI_USAGE,
                        "%s has no settings: to write the cluster's settings there, run caisson "
                        "config export --to DIR",
                        choice->paths.items[0]);
    }
    FORM_KIND_FOR_EACH (kind) {
        if (choice->prunes && names_kind(&choice->kinds, kind)) {
            complete(&reading, kind);
        }
    }
    return json_object_size(out->settings) > 0
               ? CLI_OK
               : cli_fail(CLI_USAGE, "%s has no settings of these kinds", choice->paths.items[0]);
}

void config_files_release(struct config_files *files)
{
    json_decref(files->settings);
    json_decref(files->skipped);
    json_decref(files->places);
}
