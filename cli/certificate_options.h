#ifndef CLI_CERTIFICATE_OPTIONS_H
#define CLI_CERTIFICATE_OPTIONS_H

#include "base/error.h"

/* The options with which `cluster init`, `cluster join` and `backup restore` turn on TLS for the
 * installed node. */

struct installed;

/* The paths as typed; NULL: the option was not given. */
struct cli_certificate {
    const char *certificate, *key;
};

#define CLI_CERTIFICATE_OPTIONS(given)                                                             \
    CLI_OPTION("--tls-certificate", (given).certificate), CLI_OPTION("--tls-key", (given).key)

/* Checks that both options or neither are given, and only for an installed node. Returns CLI_OK, or
 * CLI_USAGE after a message. */
[[nodiscard]] int cli_certificate_check(const struct cli_certificate *given, bool is_installed);
/* If the options were given, passes them to installed_use_certificate(), and returns its error. */
enum error cli_certificate_use(const struct cli_certificate *given, struct installed *node,
                               bool is_dry_run, struct reason *why);
/* Prints the options, if they were given, as the continuation of a shell command. */
void cli_certificate_print(const struct cli_certificate *given);

#endif
