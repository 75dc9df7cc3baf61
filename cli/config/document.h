#ifndef CLI_CONFIG_DOCUMENT_H
#define CLI_CONFIG_DOCUMENT_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>

/* Prints settings as the documents that `caisson apply` reads (node/api/forms/form.h). */

struct cli_client;

/* Print one object as YAML, for all who may see it in the API. name "": that of the whole cluster.
 * Returns the exit code. */
int cli_document_show(const struct cli_client *client, const char *noun, const char *name) MUST_USE;

/* settings: the lists of /api/v1/config. Returns the documents of a kind, which the caller owns.
 * name NULL: all but those that say nothing, since they have only the defaults of a new cluster. */
json_t *documents_of(const json_t *settings, const char *noun, const char *name);
/* The document of a pipeline as the API shows it, which the caller owns. */
json_t *document_of_pipeline(const char *name, const json_t *pipeline);
/* Append documents as YAML, with "---" between them. */
void documents_write(struct buffer *out, const json_t *documents);
/* The same on stdout. Returns the exit code. */
int documents_print(const json_t *documents) MUST_USE;
/* For -q: "group/web" for each document, or for each change of one. */
void documents_print_names(const json_t *documents);

#endif
