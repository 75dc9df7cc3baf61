#ifndef NODE_API_LISTS_ARTIFACT_FILES_H
#define NODE_API_LISTS_ARTIFACT_FILES_H

#include "base/bytes.h"

#include <jansson.h>

/* The files of a model or another artifact, whose layers name them in annotations. The catalog does
 * not keep those, so these functions take the manifest's content, which may be any bytes. */

struct digest;

/* Adds "file" to those of the layers, a list as in the schema Image, that have a name. */
void artifact_files_name(struct bytes manifest, json_t *layers);
/* Finds the layer with README.md. *is_archive: it is a tar archive that holds the file. */
bool artifact_files_find_readme(struct bytes manifest, struct digest *layer, bool *is_archive);

/* Appends the licenses that the config of a ModelPack or a ModelKit states, unless the list has
 * them. */
void model_licenses_add(const json_t *config, json_t *licenses);

#endif
