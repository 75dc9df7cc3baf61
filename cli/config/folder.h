#ifndef CLI_CONFIG_FOLDER_H
#define CLI_CONFIG_FOLDER_H

#include <jansson.h>
#include <limits.h>

/* Finds the files of settings in a folder and all folders below it: *.yaml, *.yml and *.json, in
 * small or capital letters. Links are followed, and a file with several names counts once. Because
 * `--prune` removes what no file has, all else is named or is an error, except for the files of Git
 * (.git*), the schema of an export, and the copies that Kubernetes keeps of a mounted ConfigMap
 * (..data). */

struct config_folder {
    json_t *files; /* Paths, by name; those of a folder before those of its subfolders. */
    size_t n_top;  /* How many of them are in no subfolder. */
    /* Private. */
    bool needs_all;
    json_t *skipped; /* Reasons, by path. */
    json_t *seen;    /* Files and folders, by device and inode. */
};

/* False after a message: a file of settings cannot be read or, with needs_all, something that may
 * be a subfolder. Call config_folder_close() in any case. */
bool config_folder_open(const char *path, bool needs_all, struct config_folder *out);
/* The path of a file that the file of settings `from` names, such as a password. It counts as in
 * use in the folder, which may be NULL. False: the path is too long. */
bool config_folder_locate(struct config_folder *folder, const char *from, const char *name,
                          char path[PATH_MAX]);
/* Name on stderr what was skipped and is not in use. */
void config_folder_report(const struct config_folder *folder);
void config_folder_close(struct config_folder *folder);

#endif
