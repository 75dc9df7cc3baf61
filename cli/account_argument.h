#ifndef CLI_ACCOUNT_ARGUMENT_H
#define CLI_ACCOUNT_ARGUMENT_H

#include "store/catalog/access/keys.h"

/* The name of an account as the first argument of a command. */

struct cli_args;

/* CLI_USAGE, after a message, if no account can have this name. */
int cli_account_check(const struct cli_args *args);
/* The same for a subject, which may also be "group:NAME" or "anonymous". */
int cli_subject_check(const struct cli_args *args);

/* The name of an account, a subject or a key, encoded for a path or a query. It lasts until the end
 * of the enclosing block. */
constexpr unsigned CLI_ENCODED_MAX = 3 * KEY_NAME_MAX + 1;
#define CLI_ENCODED(name) cli_encoded((char[CLI_ENCODED_MAX]){""}, name)
const char *cli_encoded(char out[CLI_ENCODED_MAX], const char *name);

#endif
