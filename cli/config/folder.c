#include "cli/config/folder.h"

#include "base/assert.h"
#include "cli/config/schema.h"
#include "cli/report.h"

#include <dirent.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

constexpr int ID_SIZE = 40;

static void id_of(const struct stat *status, char id[ID_SIZE])
{
    snprintf(id, ID_SIZE, "%llx:%llx", (unsigned long long)status->st_dev,
             (unsigned long long)status->st_ino);
}

static bool was_seen(const struct config_folder *folder, const struct stat *status)
{
    char id[ID_SIZE];

    id_of(status, id);
    return json_object_get(folder->seen, id) != NULL;
}

/* False: it was seen before. */
static bool see(struct config_folder *folder, const struct stat *status)
{
    bool is_new = !was_seen(folder, status);
    char id[ID_SIZE];

    id_of(status, id);
    json_object_set_new(folder->seen, id, json_true());
    return is_new;
}

/* Paths need not be UTF-8, hence "nocheck". */
static void skip(struct config_folder *folder, const char *path, const char *reason)
{
    json_object_set_new_nocheck(folder->skipped, path, json_string(reason));
}

static bool has_ending(const char *name)
{
    const char *end = strrchr(name, '.');

    return end != NULL && (strcasecmp(end, ".yaml") == 0 || strcasecmp(end, ".yml") == 0 ||
                           strcasecmp(end, ".json") == 0);
}

static int is_of_interest(const struct dirent *item)
{
    const char *name = item->d_name;

    return strcmp(name, ".") != 0 && strncmp(name, "..", 2) != 0 && strncmp(name, ".git", 4) != 0 &&
           strcmp(name, CONFIG_SCHEMA_FILE) != 0;
}

/* False after a message: the command cannot do without it. */
static bool skip_unreadable(struct config_folder *folder, const char *path, bool is_needed)
{
    if (is_needed || folder->needs_all) {
        (void)cli_fail(CLI_USAGE, "cannot read %s: %m", path);
        return false;
    }
    skip(folder, path, "it cannot be read");
    return true;
}

/* Adds the path of a subfolder to below. */
static bool visit(struct config_folder *folder, const char *parent, const char *name, json_t *below)
{
    char *path;
    struct stat status;
    bool is_good = true;

    CHECK(asprintf(&path, "%s/%s", parent, name) > 0);
    if (name[0] == '.' || strcmp(name, "lost+found") == 0) {
        skip(folder, path, name[0] == '.' ? "it is hidden" : "it belongs to the file system");
    } else if (stat(path, &status) != 0) {
        /* Also a link to nothing, which may stand for a folder. */
        is_good = skip_unreadable(folder, path, has_ending(name));
    } else if (S_ISDIR(status.st_mode) && !see(folder, &status)) {
        skip(folder, path,
             "it was already read under another name, or it contains the whole folder");
    } else if (S_ISDIR(status.st_mode)) {
        json_array_append_new(below, json_string_nocheck(path));
    } else if (!has_ending(name)) {
        skip(folder, path, "its name does not end in .yaml, .yml or .json");
    } else if (!S_ISREG(status.st_mode)) {
        skip(folder, path, "it is not a regular file");
    } else if (see(folder, &status)) {
        json_array_append_new(folder->files, json_string_nocheck(path));
    }
    free(path);
    return is_good;
}

/* Files come first, so that a link into a subfolder is read under the name of the link, which its
 * password_file is relative to. The length of paths limits the depth. */
static bool walk(struct config_folder *folder, const char *path, bool is_top)
{
    struct dirent **items = NULL;
    int n = scandir(path, &items, is_of_interest, alphasort);
    bool is_good = true;
    json_t *below;

    if (n < 0) {
        return skip_unreadable(folder, path, is_top);
    }
    below = json_array();
    if (n == 0 && !is_top) { /* Such as a submodule of Git that was not checked out. */
        skip(folder, path, "the folder is empty");
    }
    for (int i = 0; i < n; i++) {
        is_good = is_good && visit(folder, path, items[i]->d_name, below);
        free(items[i]);
    }
    free(items);
    if (is_top) {
        folder->n_top = json_array_size(folder->files);
    }
    for (size_t i = 0; is_good && i < json_array_size(below); i++) {
        is_good = walk(folder, json_string_value(json_array_get(below, i)), false);
    }
    json_decref(below);
    return is_good;
}

/* A link to a folder further up is a loop, and must not bring in the neighbours of ours. */
static void see_parents(struct config_folder *folder, const char *path)
{
    char above[PATH_MAX];
    size_t size = (size_t)snprintf(above, sizeof above, "%s", path);
    struct stat status;

    while (size < sizeof above && stat(above, &status) == 0 && see(folder, &status)) {
        size += (size_t)snprintf(above + size, sizeof above - size, "/..");
    }
}

bool config_folder_open(const char *path, bool needs_all, struct config_folder *out)
{
    *out = (struct config_folder){.files = json_array(),
                                  .needs_all = needs_all,
                                  .skipped = json_object(),
                                  .seen = json_object()};
    see_parents(out, path);
    return walk(out, path, true);
}

static void use_file(struct config_folder *folder, const char *path)
{
    struct stat status;

    if (stat(path, &status) == 0) {
        (void)see(folder, &status);
    }
}

bool config_folder_locate(struct config_folder *folder, const char *from, const char *name,
                          char path[PATH_MAX])
{
    const char *slash = strrchr(from, '/');
    int size = name[0] == '/' || slash == NULL ? 0 : (int)(slash + 1 - from);

    if (snprintf(path, PATH_MAX, "%.*s%s", size, from, name) >= PATH_MAX) {
        return false;
    }
    if (folder != NULL) {
        use_file(folder, path);
    }
    return true;
}

void config_folder_report(const struct config_folder *folder)
{
    const char *path;
    json_t *reason;

    json_object_foreach(folder->skipped, path, reason)
    {
        struct stat status;

        if (stat(path, &status) != 0 || !S_ISREG(status.st_mode) || !was_seen(folder, &status)) {
            cli_note("%s is skipped: %s", path, json_string_value(reason));
        }
    }
}

void config_folder_close(struct config_folder *folder)
{
    json_decref(folder->files);
    json_decref(folder->skipped);
    json_decref(folder->seen);
}
