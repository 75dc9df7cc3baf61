#include "cli/cluster/certificate_warning.h"

#include "base/bytes.h"
#include "base/memory.h"
#include "cli/doctor/findings.h"
#include "cli/doctor/member_tls.h"
#include "cli/own_node.h"
#include "cli/report.h"
#include "node/core/config.h"

#include <stdlib.h>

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
