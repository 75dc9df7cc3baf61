#ifndef CLI_CLUSTER_CERTIFICATE_WARNING_H
#define CLI_CLUSTER_CERTIFICATE_WARNING_H

/* After a join, warns if clients of the cluster could not use the new node. cluster_hosts is the
 * tls_hosts of struct join_options. config_file is NULL for a node that has no such file yet. */
void cli_certificate_warn(const char *cluster_hosts, const char *name, const char *config_file);

#endif
