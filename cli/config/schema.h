#ifndef CLI_CONFIG_SCHEMA_H
#define CLI_CONFIG_SCHEMA_H

#include <jansson.h>

/* The JSON Schema (draft 7) of a document of settings, made from node/api/forms/form.h. It offers
 * only the new spellings. */

/* Its name in an exported folder, and among the installed docs. */
#define CONFIG_SCHEMA_FILE "caisson.schema.json"

/* The caller owns it. */
json_t *config_schema(void);

#endif
