/* `caisson upload`: unfinished uploads of clients. */

#include "base/json.h"
#include "cli/account_argument.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/id_argument.h"
#include "cli/options.h"
#include "cli/output.h"
#include "cli/preview.h"
#include "cli/quantity.h"
#include "cli/report.h"
#include "cli/table.h"

#include <string.h>

static const struct cli_call list_call = {.method = "GET", .path = "/api/v1/uploads"};

/* --- list ------------------------------------------------------------------------------------- */

static void print_uploads(const json_t *body)
{
    static const struct cli_column ids[] = {{"ID", "id"}, {}};
    static const struct cli_column columns[] = {
        {"REPOSITORY", "repository"},
        {"USER", "user"},
        {"NODE", "node", .is_minor = true},
        {"STARTED", "begun", cli_cell_time, .is_minor = true},
        {"BYTES", "bytes", cli_cell_size},
        {"IDLE", "idle_seconds", cli_cell_seconds, .absent = "(sending)"},
        {"ID", "id"},
        {},
    };
    const json_t *list = json_object_get(body, "uploads"),
                 *missing = json_object_get(body, "missing");

    if (json_array_size(list) == 0 && !cli_is_quiet()) {
        cli_line("there are no unfinished uploads");
    } else {
        cli_table_list(cli_is_quiet() ? ids : columns, list);
    }
    for (size_t i = 0; i < json_array_size(missing); i++) {
        const char *node = json_string_value(json_array_get(missing, i));

        cli_note("%s did not respond, so the list may be incomplete.",
                 node != NULL ? node : "a node");
    }
}

static int judge_list(const json_t *body)
{
    return json_array_size(json_object_get(body, "missing")) > 0 ? CLI_FAILED : CLI_OK;
}

static int run_list(const struct cli_args *args)
{
    return cli_show(args->client, &list_call, print_uploads, judge_list);
}

/* --- delete ----------------------------------------------------------------------------------- */

static bool is_id(const char *text)
{
    return cli_is_name(text) && text[strspn(text, "0123456789abcdef-")] == '\0';
}

/* An upload is not in the log, so the server has no dry run for it. */
static int preview(const struct cli_args *args, const json_t *upload)
{
    json_t *changes = json_pack("[{s:s, s:s, s:s, s:{s:s, s:s, s:s}, s:n}]", "kind", "upload",
                                "name", cli_text(upload, "id"), "action", "remove", "before",
                                "repository", cli_text(upload, "repository"), "user",
                                cli_text(upload, "user"), "size",
                                CLI_SIZE((uint64_t)json_member_int(upload, "bytes", 0)), "after");
    int code = cli_preview(args, changes, "Delete this upload, so that its push fails?");

    json_decref(changes);
    return code;
}

static int cancel(const struct cli_client *client, const char *id)
{
    const struct cli_call call = {.method = "DELETE",
                                  .path = CLI_PATH("/api/v1/uploads/%s", CLI_ENCODED(id))};
    int code = cli_fetch(client, &call, NULL);

    if (code == CLI_OK && cli_wants_data()) {
        json_t *document = json_pack("{s:s}", "canceled", id);

        cli_print_data(document);
        json_decref(document);
    } else if (code == CLI_OK) {
        cli_line(cli_is_quiet() ? "%s" : "Cancelled the upload %s.", id);
    }
    return code;
}

static int run_delete(const struct cli_args *args)
{
    static const struct cli_id_kind kind = {"upload", "upload list", "id", {"repository", "user"}};
    json_t *body, *upload = NULL;
    int code;

    code = cli_fetch(args->client, &list_call, &body);
    code = code != CLI_OK
               ? code
               : cli_id_find(&kind, json_object_get(body, "uploads"), args->items[0], &upload);
    code = code != CLI_OK ? code : preview(args, upload);
    if (code == CLI_OK && !args->is_dry_run) {
        code = cancel(args->client, cli_text(upload, "id"));
    }
    json_decref(body);
    return code;
}

const struct cli_command cli_uploads_commands[] = {
    {"upload list", "list unfinished uploads",
     "Usage: caisson upload list\n"
     "\n"
     "Lists unfinished blob uploads on all nodes. Administrators see all uploads, and\n"
     "other users see their own. Abandoned uploads expire, or are removed to make room\n"
     "for new ones. The command fails if a node does not respond.\n"
     "\n"
     "Example:\n  caisson upload list\n",
     CLI_ACTION(run_list)},
    {"upload delete", "cancel an unfinished upload and free its space",
     "Usage: caisson upload delete ID\n"
     "\n"
     "ID can be a unique prefix of the upload's id.\n"
     "\n"
     "Example:\n  caisson upload delete 5e6f0d3c5a1b2c4d-0f1e2d\n",
     CLI_ACTION(run_delete, {1, 1, "specify one upload by its id: see caisson upload list", is_id},
                .changes = true)},
    {},
};
