#ifndef CLI_CLUSTER_RELOCATION_H
#define CLI_CLUSTER_RELOCATION_H

#include "node/core/config.h"

#include <stdint.h>

/* `caisson cluster init` and `caisson node move` for the installed node (cli/installed.h). Both
 * give it the address at which other machines reach it. */

#define REPEAT_WITH_ADDRESS "repeat this command with the right --address"

struct cli_certificate;
struct cli_labels;

struct relocation_request {
    const char *config_file, *address; /* NULL: the default. */
    const struct cli_labels *labels;
    const struct cli_certificate *tls;
    struct config_places peers; /* Only for a move. */
    uint64_t token_ttl_ms;      /* Not for a move, which creates no token. 0: it never expires. */
    bool is_move, is_dry_run;
};

/* Prints the result or the error, and returns the exit code. */
int relocation_run(const struct relocation_request *request);

#endif
