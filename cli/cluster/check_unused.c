/* `caisson cluster check-unused`: the package's question whether a purge may delete the registry.
 */

#include "base/error.h"
#include "cli/cli.h"
#include "cli/installed.h"
#include "cli/report.h"
#include "node/cluster/data_state.h"

static struct {
    const char *config;
} given;

static const char *const usage =
    "Usage: caisson cluster check-unused [--config FILE]\n"
    "\n"
    "  --config FILE  the node's configuration; default: that of the package\n"
    "\n"
    "The package runs this check when it is removed. If no client has ever changed\n"
    "the registry, it prints the data directory. In any doubt, it fails.\n"
    "\n"
    "Example:\n"
    "  caisson cluster check-unused\n";

static int run(const struct cli_args *)
{
    static struct installed node;
    struct data_state data_state;
    struct reason why = {""};
    enum error error = installed_open(&node, given.config, &why);

    if (error == OK) {
        installed_data_state(&node, &data_state);
        /* An empty directory may be the mount point of a disk that has the registry. */
        error = data_state.kind == DATA_MEMBER
                    ? installed_check_untouched(&node, &data_state, &why)
                    : data_state_fail(&data_state, node.config.file, &why);
    }
    if (error != OK) {
        return cli_fail_with(error, &why);
    }
    cli_line("%s", node.config.data_dir);
    return CLI_OK;
}

static const struct cli_option options[] = {
    CLI_OPTION("--config", given.config),
    {},
};

const struct cli_command cli_check_unused_commands[] = {
    {"cluster check-unused", "check that the installed registry was never used", usage,
     CLI_ACTION(run, CLI_NONE("cluster check-unused"), options, .is_standalone = true,
                .has_no_results = true, .is_hidden = true)},
    {},
};
