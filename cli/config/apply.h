#ifndef CLI_CONFIG_APPLY_H
#define CLI_CONFIG_APPLY_H

#include "base/error.h"
#include "cli/config/setting.h"

#include <jansson.h>

/* Changes the cluster's settings to those of files:
 *
 *   read --> plan --> (try it, and ask) --> one entry of the log, if the changes are still those
 *                          `--> --dry-run: show, and stop
 *
 * Functions return the exit code. */

struct config_choice;

[[nodiscard]] int config_apply(const struct cli_args *args, const struct config_choice *choice);
/* Only print the plan. CLI_FAILED: there are differences. */
[[nodiscard]] int config_diff(const struct cli_args *args, const struct config_choice *choice);

/* For `NOUN create -f` and `NOUN update -f`: the file has one object, of this kind and, unless
 * name is NULL, of this name. SETTING_CREATE refuses one that exists, SETTING_UPDATE one that does
 * not. */
[[nodiscard]] int config_apply_one(const struct cli_args *args, enum setting_verb verb,
                                   const char *noun, const char *name, const char *path);
/* The same for `NOUN create` without a file. object_taken: the setting, as the API has it. */
[[nodiscard]] int config_create(const struct cli_args *args, const char *noun,
                                json_t *object_taken);

#endif
