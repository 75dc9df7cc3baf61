#ifndef CLI_PROXY_H
#define CLI_PROXY_H

/* The proxy of the environment (node/core/peers/environment_proxy.h), for people. */

constexpr int CLI_PROXY_HINT_MAX = 400;

/* A hint for messages about failed requests: "; https_proxy is http://proxy:3128", or "". */
void cli_proxy_hint(const char *url, char out[CLI_PROXY_HINT_MAX]);
/* Files with variables (Docker's --env-file, scripts with Windows line ends) leave quotes and
 * carriage returns in values: remove them from the variables that clients read. */
void cli_environment_clean(void);

#endif
