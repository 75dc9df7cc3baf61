#ifndef CLI_SCANS_ZIP_FILES_H
#define CLI_SCANS_ZIP_FILES_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>

/* Lists what the ZIP files of an image contain, since Trivy does not open them. Many images have
 * harmless ones, such as Go's time zones, so the name of the ZIP file alone says nothing. Only the
 * directory of a ZIP file is read; its content is not unpacked. All input may be hostile. */

/* Sets *out to a new object. For each ZIP file that has wanted names and that no later layer
 * deletes, it maps the file's path to a list of the first of these names. layout is a directory
 * from fetch_image(). Each compressed layer is unpacked into a temporary file in turn. Returns the
 * errors of spool_archive() and tar_read_layer(), or ERROR_TOO_LARGE for too many such files. The
 * caller owns *out in any case. */
enum error zip_files_search(const char *layout, bool (*is_wanted)(struct bytes name), json_t **out,
                            struct reason *why);

/* Returns true if the path ends in ".zip", in any case. */
bool zip_files_is_zip(struct bytes path);

#endif
