#include "cli/cluster/certificate_options.h"

#include "base/bytes.h"
#include "base/memory.h"
#include "base/text/shell_word.h"
#include "cli/cli.h"
#include "cli/doctor/findings.h"
#include "cli/doctor/member_tls.h"
#include "cli/installed_config.h"
#include "cli/own_node.h"
#include "cli/report.h"
#include "node/core/config.h"

#include <stdio.h>
#include <stdlib.h>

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

static void warn_if_unusable(const char *cluster_hosts, const char *name, const char *own_hosts)
{
    struct findings *found = memory_zero(sizeof *found);

    member_tls_compare(cluster_hosts, name, own_hosts, found);
    if (found->n > 0) {
        cli_note("warning: %s. %s To do so, repeat this command with --tls-certificate and "
                 "--tls-key, or edit the configuration.",
                 found->list[0].what, found->list[0].fix);
    }
    free(found);
}

void cli_certificate_warn(const char *cluster_hosts, const char *name, const char *config_file)
{
    struct config config;
    struct buffer own;
    struct reason why;

    if (cluster_hosts[0] == '\0') {
        return;
    }
    if (config_file == NULL) {
        cli_note("the cluster serves HTTPS for %s, so set tls or acme in the configuration of %s",
                 cluster_hosts, name);
        return;
    }
    config_init(&config);
    if (config_load(&config, config_file, &why) != OK) {
        cli_note("warning: the certificate of %s was not checked: %s", name, why.text);
        return;
    }
    if (own_node_hosts(&config, &own)) {
        warn_if_unusable(cluster_hosts, name, buffer_string(&own));
    } else {
        cli_note("warning: the certificate of %s was not checked: cannot read %s", name,
                 config.tls_certificate);
    }
    buffer_release(&own);
}
