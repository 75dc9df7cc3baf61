#ifndef CLI_CONFIG_LINT_H
#define CLI_CONFIG_LINT_H

#include "base/error.h"

#include <jansson.h>
#include <stdbool.h>

/* What can be said about settings without a server. Warnings are about valid settings that let more
 * through than they seem to. */

struct config_files;

/* Parse a pipeline as the API takes it, and append sentences to warnings. ERROR_INVALID. Both are
 * in the words of the API. */
enum error config_lint_pipeline(const json_t *document, json_t *warnings,
                                struct reason *why) MUST_USE;
/* The same for all files, in the new words. CLI_OK, or CLI_USAGE after a message. */
int config_lint(const struct config_files *files, json_t *warnings) MUST_USE;
/* The same for the repository patterns. `caisson apply` leaves these to the server, which knows the
 * patterns that are stored already. */
int config_lint_patterns(const struct config_files *files, json_t *warnings) MUST_USE;

#define CONFIG_BACKWARD_RISK "a job that runs again can undo a release or a rollback"

/* Does a pipeline, as the API has it, promote images without deciding for or against that setting?
 * This is the default, so it is worth a note but no warning. */
bool config_lacks_forward_only(const json_t *document);
/* The notes about valid files, as a list of sentences that the caller owns. */
json_t *config_lint_notes(const struct config_files *files);

#endif
