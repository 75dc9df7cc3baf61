/* `caisson uploads`: unfinished uploads of clients. */

#include "cli/cli.h"
#include "cli/client.h"
#include "cli/options.h"
#include "cli/output.h"
#include "cli/table.h"

#include <stdio.h>
#include <string.h>

static const char *const list_usage =
    "Usage: caisson uploads [CLIENT OPTIONS]\n"
    "\n"
    "Lists unfinished uploads of blobs on all nodes: your own, or for administrators all.\n"
    "Abandoned uploads make room for new ones, and expire.\n"
    "\n"
    "Example:\n"
    "  caisson uploads --user admin --password-file pw\n";

static const char *const cancel_usage =
    "Usage: caisson uploads cancel ID [CLIENT OPTIONS]\n"
    "\n"
    "Ends an upload and frees its space. `caisson uploads` shows the ids.\n"
    "\n"
    "Example:\n"
    "  caisson uploads cancel 5e6f0d3c5a1b2c4d-0f1e2d3c4b5a69788796a5b4c3d2e1f0\n";

static void idle_cell(struct cli_table *table, const json_t *seconds)
{
    cli_table_cell(table, "%" JSON_INTEGER_FORMAT " s", json_integer_value(seconds));
}

static void print_uploads(const json_t *body)
{
    static const struct cli_column columns[] = {
        {"REPOSITORY", "repository"},
        {"USER", "user"},
        {"NODE", "node"},
        {"BEGUN", "begun"},
        {"BYTES", "bytes", cli_cell_number},
        {"IDLE", "idle_seconds", idle_cell, .absent = "(sending)"},
        {"ID", "id"},
        {0},
    };
    json_t *list = json_object_get(body, "uploads"), *row;
    size_t i;

    if (json_array_size(list) == 0) {
        printf("there are no unfinished uploads\n");
    } else {
        cli_table_list(columns, list);
    }
    json_array_foreach(json_object_get(body, "missing"), i, row)
    {
        printf("%s did not answer; it may have more.\n", json_string_value(row));
    }
}

static int run_list(const struct cli_args *args)
{
    return cli_get(args->client, "/api/v1/uploads", print_uploads);
}

static bool is_id(const char *text)
{
    return cli_is_name(text) && text[strspn(text, "0123456789abcdef-")] == '\0';
}

static int run_cancel(const struct cli_args *args)
{
    const struct cli_call call = {.method = "DELETE",
                                  .path = CLI_PATH("/api/v1/uploads/%s", args->items[0])};

    return cli_wants_data()
               ? cli_send_and_say(args->client, &call, "{\"canceled\": \"%s\"}", args->items[0])
               : cli_send_and_say(args->client, &call, "canceled");
}

const struct cli_command cli_uploads_commands[] = {
    {"uploads", CLI_KEPT, "list unfinished uploads", list_usage, CLI_ACTION(run_list)},
    {"uploads cancel", CLI_KEPT, "end an unfinished upload", cancel_usage,
     CLI_ACTION(run_cancel, {1, 1, "name one upload by its id: see caisson uploads", is_id})},
    {0},
};
