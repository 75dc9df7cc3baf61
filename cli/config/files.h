#ifndef CLI_CONFIG_FILES_H
#define CLI_CONFIG_FILES_H

#include "cli/cli.h"

#include <jansson.h>

/* Reads files of settings, in which each document has a `kind` (node/api/forms/form.h).
 *
 * Secrets are in separate files: password_file and its kin are paths relative to the file that
 * names them. */

struct config_choice {
    struct cli_list paths; /* Files, folders (folder.h), or "-" for standard input. */
    /* Read only these kinds, by their noun or their list; empty: all. With prunes, they count even
     * if no file has one. "all" stands for every kind. */
    struct cli_list kinds;
    bool prunes;        /* What the files lack will be removed. */
    bool skips_secrets; /* Leave password_file and its kin unread. */
};

struct config_files {
    json_t *settings; /* For /api/v1/config: {"groups": [...], ...}. */
    json_t *skipped;  /* With prunes: those of other kinds that tell whose files these are. */
    json_t *places;   /* {"groups": {"web": "teams.yaml, document 2"}}, for messages. */
};

/* CLI_OK, or CLI_USAGE after a message. Call config_files_release() either way. */
[[nodiscard]] int config_files_read(const struct config_choice *choice, struct config_files *out);
void config_files_release(struct config_files *files);

/* word: a list, or a noun, which is chosen if one of its lists is. */
bool config_is_chosen(const struct config_choice *choice, const char *word);
/* CLI_OK, or CLI_USAGE after a message: a chosen kind does not exist. */
[[nodiscard]] int config_choice_check(const struct config_choice *choice);

#endif
