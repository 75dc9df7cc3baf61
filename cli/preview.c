#include "cli/preview.h"

#include "cli/answers.h"
#include "cli/change.h"
#include "cli/cli.h"
#include "cli/difference.h"
#include "cli/output.h"
#include "cli/report.h"

#include <stdio.h>

void cli_preview_print(json_t *changes)
{
    if (cli_wants_data()) {
        json_t *document = json_pack("{s:O}", "changes", changes);

        cli_print_data(document);
        json_decref(document);
    } else if (cli_is_quiet()) {
        for (size_t i = 0; i < json_array_size(changes); i++) {
            cli_line("%s", cli_text(json_array_get(changes, i), "name"));
        }
    } else {
        cli_difference_print(stdout, changes);
        cli_line("This was a dry run: nothing was changed.");
    }
}

int cli_preview(const struct cli_args *args, json_t *changes, const char *question)
{
    if (args->is_dry_run) {
        cli_preview_print(changes);
    } else if (question != NULL && cli_asks(args)) {
        cli_difference_print(stderr, changes);
        return cli_confirm(args, question);
    }
    return CLI_OK;
}
