#ifndef NODE_CORE_CONFIG_TLS_H
#define NODE_CORE_CONFIG_TLS_H

#include "base/error.h"

/* The source of the certificate for clients: two files (tls.*), or a certificate authority
 * (acme.*). */

struct config;

/* Do nodes of this configuration order their certificate by ACME (node/cluster/acme/)? */
bool config_has_acme(const struct config *config);
/* Are clients served over TLS? */
bool config_has_tls(const struct config *config);
/* Check that the settings are consistent; part of config_check(). */
enum error config_tls_check(const struct config *config, struct reason *why);

#endif
