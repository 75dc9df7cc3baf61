#ifndef CLI_CONFIG_DOCUMENT_H
#define CLI_CONFIG_DOCUMENT_H

#include "base/error.h"

#include <jansson.h>

/* Prints settings as the documents that `caisson apply` reads (node/api/forms/form.h). */

struct cli_client;

/* Print one object as YAML, for all who may see it in the API. name "": that of the whole cluster.
 * Returns the exit code. */
[[nodiscard]] int cli_document_show(const struct cli_client *client, const char *noun,
                                    const char *name);

/* The document of a pipeline as the API shows it, which the caller owns. */
json_t *document_of_pipeline(const char *name, const json_t *pipeline);
/* Print documents as YAML. Returns the exit code. */
[[nodiscard]] int documents_print(const json_t *documents);
/* For -q: "group/web" for each document, or for each change of one. */
void documents_print_names(const json_t *documents);

#endif
