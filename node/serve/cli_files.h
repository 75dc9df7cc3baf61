#ifndef NODE_SERVE_CLI_FILES_H
#define NODE_SERVE_CLI_FILES_H

#include "base/digest.h"
#include "base/error.h"
#include "node/core/route.h"

#include <sys/stat.h>

/* Serves the static builds of the command line from cli_dir, without a login: /cli/linux-ARCH and
 * /cli/linux-ARCH.sha256 (docs/install/command-line.md). */

constexpr int CLI_ARCHITECTURES = 2;

struct cli_look;
struct cli_open;

/* The checksum of a file, and what tells whether the file is still the same. */
struct cli_checksum {
    struct stat status;
    char hex[DIGEST_HEX_MAX];
    bool is_lasting; /* Any later change of the file will also change its status. */
};

/* What one worker knows about one file. It starts as zeros, and owns nothing between requests. */
struct cli_file {
    /* Private. */
    struct cli_checksum checksum;
    /* The result of the last look at the file. An error is logged only when it changes, so that
     * strangers cannot fill the log. */
    enum error error;
    struct cli_look *look; /* NULL: no job is looking at the file. */
    struct cli_open *open; /* NULL: its newest version is not being sent. */
};

extern const struct route routes_cli_files[];

#endif
