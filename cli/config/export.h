#ifndef CLI_CONFIG_EXPORT_H
#define CLI_CONFIG_EXPORT_H

#include "base/error.h"

#include <jansson.h>

/* Writes the settings of /api/v1/config into a folder, which is made if it is missing: a file for
 * each kind and each pipeline. Functions return CLI_OK, or the exit code after a message. */

struct config_choice;

/* As documents, beside their schema. Files that an earlier export of the chosen kinds wrote are
 * replaced or removed. */
[[nodiscard]] int config_export_documents(const char *folder, const json_t *settings,
                                          const struct config_choice *choice);

#endif
