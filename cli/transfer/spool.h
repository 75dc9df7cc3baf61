#ifndef CLI_TRANSFER_SPOOL_H
#define CLI_TRANSFER_SPOOL_H

#include "base/bytes.h"
#include "base/error.h"

/* Archives are read in place (tar.h). One that is compressed, or comes through a pipe, is first
 * written to a temporary file in $TMPDIR or /var/tmp. That file has no name, so it goes with its
 * descriptor, however the program ends. */

/* The compression of content with this beginning: "gzip", "zstd", "xz" and others; NULL: none. */
const char *spool_compression(struct bytes start);

/* *out: a descriptor of the plain archive that input has, which the caller closes, as it does
 * input. ERROR_UNSUPPORTED: another compression than gzip and zstd, or no tar archive;
 * ERROR_CORRUPT: damaged or cut short; ERROR_FULL. */
enum error spool_archive(int input, int *out, struct reason *why);

#endif
