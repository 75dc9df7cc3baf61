#ifndef CLI_CONFIG_FILES_H
#define CLI_CONFIG_FILES_H

#include "base/bytes.h"
#include "base/error.h"
#include "cli/cli.h"

#include <jansson.h>

/* Reads files of settings. Their names have no meaning, and their documents may have any of these
 * forms, of which the last two are older:
 *
 *   kind: group           groups:               pipeline: shop       (also remote, mirror,
 *   name: web             - name: web           stages: ...           retention and directory)
 *
 * Secrets are in separate files: password_file and its kin are paths relative to the file that
 * names them. */

struct config_choice {
    struct cli_list paths; /* Files, folders (folder.h), or "-" for standard input. */
    /* Read only these kinds, by their noun or their list; both empty: all. With prunes, those of
     * `kinds` count even if no file has one. "all" stands for every kind. */
    struct cli_list kinds, only;
    bool prunes;        /* What the files lack will be removed. */
    bool is_strict;     /* Check the older forms too, which otherwise the server does. */
    bool skips_secrets; /* Leave password_file and its kin unread. */
};

struct config_files {
    json_t *settings; /* For /api/v1/config: {"groups": [...], ...}. */
    json_t *places;   /* {"groups": {"web": "teams.yaml, document 2"}}, for messages. */
    bool has_new_form;
};

/* CLI_OK, or CLI_USAGE after a message. Call config_files_release() either way. */
[[nodiscard]] int config_files_read(const struct config_choice *choice, struct config_files *out);
void config_files_release(struct config_files *files);

/* word: a list, or a noun, which is chosen if one of its lists is. */
bool config_is_chosen(const struct config_choice *choice, const char *word);
/* CLI_OK, or CLI_USAGE after a message: a chosen kind does not exist. settings: its lists count
 * too, since a newer server may know them. */
[[nodiscard]] int config_choice_check(const struct config_choice *choice, const json_t *settings);

/* A file with one document, as it is written. */
struct config_single {
    struct buffer text;
    json_t *document;
};

/* False: after a message. Call config_single_release() either way. */
[[nodiscard]] bool config_single_read(const char *path, struct config_single *out);
void config_single_release(struct config_single *single);
/* For the old spellings that take one object of this kind: a document of any form as they expect
 * it, with its name under the noun. The caller owns *out. ERROR_INVALID. */
enum error config_single_as(const char *noun, const struct config_single *single, json_t **out,
                            struct reason *why);
/* The same for a file; NULL after a message. */
json_t *config_file_as(const char *noun, const char *path);

#endif
