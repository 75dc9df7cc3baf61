#ifndef CLI_ACCESS_PASSWORD_H
#define CLI_ACCESS_PASSWORD_H

#include "base/error.h"
#include "cli/cli.h"

#include <jansson.h>

/* Passwords that a command sends to be stored: from a file, or typed at the terminal. */

struct cli_password {
    const char *owner;  /* For the question: "alice". */
    const char *option; /* That names a file with it. */
    const char *file;   /* The value of that option; NULL: ask. */
    bool is_new;        /* Made up now, and so asked for twice. */
};

/* Add it to the body as "password". A dry run asks for none, and sends a stand-in. CLI_OK, or an
 * exit code after a message, which names the option if there is no terminal. */
[[nodiscard]] int cli_add_password(const struct cli_args *args, json_t *body,
                                   const struct cli_password *password);

#endif
