#include "cli/access/password.h"

#include "base/memory.h"
#include "cli/change.h"
#include "cli/input.h"
#include "cli/prompt.h"
#include "cli/report.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static void forget(char *secret)
{
    if (secret != NULL) {
        memory_wipe(secret, strlen(secret));
        free(secret);
    }
}

static int ask(json_t *body, const struct cli_password *password)
{
    char *first = cli_ask(
        CLI_TEXT_OF("%s for %s: ", password->is_new ? "New password" : "Password", password->owner),
        true);
    char *second = first != NULL && password->is_new ? cli_ask("Once more: ", true) : NULL;
    int code = CLI_OK;

    if (first == NULL) {
        code = cli_fail(CLI_FAILED, "no password was entered, so nothing was changed");
    } else if (password->is_new && (second == NULL || strcmp(first, second) != 0)) {
        code = cli_fail(CLI_FAILED, "the passwords do not match, so nothing was changed");
    } else if (json_object_set_new(body, "password", json_string(first)) != 0) {
        code = cli_fail(CLI_USAGE, "the password must be valid UTF-8");
    }
    forget(first);
    forget(second);
    return code;
}

int cli_add_password(const struct cli_args *args, json_t *body, const struct cli_password *password)
{
    if (password->file != NULL) {
        return cli_add_secret(body, "password", password->file) ? CLI_OK : CLI_USAGE;
    }
    if (args->is_dry_run) {
        json_object_set_new(body, "password", json_string("only for a dry run"));
        return CLI_OK;
    }
    if (isatty(STDIN_FILENO) != 1) {
        return cli_fail(CLI_USAGE,
                        "cannot prompt for the password of %s without a terminal: use %s FILE",
                        password->owner, password->option);
    }
    return ask(body, password);
}
