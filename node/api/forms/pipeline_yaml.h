#ifndef NODE_API_FORMS_PIPELINE_YAML_H
#define NODE_API_FORMS_PIPELINE_YAML_H

#include <jansson.h>

/* Add the member "yaml" to an object that has a pipeline's "name" and stored "document". It is the
 * text that `caisson pipeline show -o yaml` prints. */
void pipeline_yaml_add(json_t *object);

#endif
