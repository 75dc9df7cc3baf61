#include "cli/certificate_options.h"

#include "base/text/shell_word.h"
#include "cli/cli.h"
#include "cli/installed_config.h"
#include "cli/report.h"

#include <stdio.h>

int cli_certificate_check(const struct cli_certificate *given, bool is_installed)
{
    if ((given->certificate == NULL) != (given->key == NULL)) {
        return cli_fail(CLI_USAGE, "--tls-certificate and --tls-key must be used together");
    }
    if (given->certificate != NULL && !is_installed) {
        return cli_fail(CLI_USAGE, "--tls-certificate applies to the installed node; with "
                                   "--data-dir, set tls.certificate in the node's configuration");
    }
    return CLI_OK;
}

enum error cli_certificate_use(const struct cli_certificate *given, struct installed *node,
                               bool is_dry_run, struct reason *why)
{
    enum error error;

    if (given->certificate == NULL) {
        return OK;
    }
    error = installed_use_certificate(node, given->certificate, given->key, why);
    if (error == OK && is_dry_run) {
        cli_note("the node would serve HTTPS with the certificate %s", given->certificate);
    }
    return error;
}

void cli_certificate_print(const struct cli_certificate *given)
{
    if (given->certificate != NULL) {
        printf(" --tls-certificate %s --tls-key %s", SHELL_WORD(given->certificate),
               SHELL_WORD(given->key));
    }
}
