#ifndef CLI_BACKUP_IMAGES_H
#define CLI_BACKUP_IMAGES_H

#include "base/error.h"

/* Copies images from a backup into a running cluster. */

struct cli_args;
struct import_order;

/* The order's location is the place of the backups, and it has one pattern. backup: NULL for the
 * newest. Prints the outcome, and returns the exit code. */
[[nodiscard]] int backup_import(const struct cli_args *args, const struct import_order *order,
                                const char *backup);

#endif
