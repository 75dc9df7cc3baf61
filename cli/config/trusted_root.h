#ifndef CLI_CONFIG_TRUSTED_ROOT_H
#define CLI_CONFIG_TRUSTED_ROOT_H

#include "base/bytes.h"

#include <jansson.h>

/* Sigstore's trusted_root.json beside a pipeline's file. It has one document, or several in a row,
 * as `gh attestation trusted-root` prints them; these are joined into one. */

struct config_folder;

/* Is this the content of such a file? */
bool trusted_root_is(struct bytes text);
/* In the roots of a pipeline, replace each trusted_root_file by the file's content. from: the
 * pipeline's file; folder: the one that has it, or NULL. False after a message. */
bool trusted_roots_take(json_t *pipeline, const char *from, struct config_folder *folder);

#endif
