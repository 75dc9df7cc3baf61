#ifndef CLI_TRANSFER_IMPORT_H
#define CLI_TRANSFER_IMPORT_H

#include "base/error.h"
#include "cli/cli.h"
#include "cli/transfer/source.h"

/* Imports images of other registries. It works in rounds until one copies nothing, because people
 * may push to the source meanwhile. All functions return CLI_OK, or an exit code after a message.
 */

struct copy_options;
struct names;

/* What the user has asked for. */
struct import_order {
    struct source_options from;
    struct cli_list map, only;
    const char *into, *pinned;
    bool is_tagged_only, is_overwriting, is_release, is_in_place;
};

/* The rows of a table of options that say how to reach a registry, and how to rename its
 * repositories. */
#define IMPORT_SOURCE_OPTIONS(order)                                                               \
    CLI_OPTION("--into", (order).into), CLI_OPTION("--map", (order).map),                          \
        CLI_OPTION("--source-user", (order).from.user),                                            \
        CLI_OPTION("--source-password-file", (order).from.password_file),                          \
        CLI_OPTION("--source-ca-file", (order).from.ca_file)

/* Copy the images, and print the outcome. */
[[nodiscard]] int import_images(const struct cli_args *args, const struct import_order *order);

/* Check the login and the CA for a source. */
[[nodiscard]] int import_check_source(const struct source_options *from);
/* If the copy would replace tags whose image the source never had, show them and ask. */
[[nodiscard]] int import_confirm(const struct cli_args *args, const struct copy_options *options,
                                 const struct names *names);

#endif
