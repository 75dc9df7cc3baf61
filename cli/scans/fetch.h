#ifndef CLI_SCANS_FETCH_H
#define CLI_SCANS_FETCH_H

#include "base/digest.h"
#include "base/error.h"

#include <jansson.h>

/* Downloads the image of a scan, with the key that opens this image alone. */

struct cli_client;

/* Write an OCI layout with this one image into an empty directory. Only the client's server and
 * CA are used. ERROR_FULL, before any layer is read: the disk has no room for it. Otherwise the
 * errors of node/remotes/upstream/reader.h. Appends to gaps what coverage_of_image() finds. */
enum error fetch_image(const struct cli_client *client, const char *key, const char *repository,
                       const struct digest *digest, const char *directory, json_t *gaps,
                       struct reason *why);

#endif
