#include "base/json.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/options.h"
#include "cli/output.h"
#include "cli/report.h"
#include "cli/table.h"

#include <stdio.h>
#include <string.h>

/* `caisson settings read-only`. */

#define PATH "/api/v1/read-only"

static struct {
    const char *glob, *text;
} given;

static void print_all(const json_t *answer)
{
    static const struct cli_column columns[] = {
        {"REPOSITORIES", "repositories", .blank = "-"},
        {"SINCE", "since", .blank = "-"},
        {"BY", "by", .blank = "-"},
        {"TEXT", "text", .blank = "-"},
        {0},
    };
    const json_t *list = json_object_get(answer, "read_only");

    if (json_array_size(list) == 0) {
        printf("nothing is read-only\n");
    } else {
        cli_table_list(columns, list);
    }
}

static void print_on(const json_t *answer)
{
    const char *glob = json_member_string(answer, "repositories");

    cli_line("%s is read-only: pulls continue, everything else is refused",
             glob == NULL || strcmp(glob, "**") == 0 ? "every repository" : glob);
}

/* Each pattern is switched on and off separately, so others may remain. */
static void print_rest(const json_t *answer)
{
    if (json_array_size(json_object_get(answer, "read_only")) > 0) {
        printf("Still read-only:\n");
        print_all(answer);
    }
}

static int switch_off(const struct cli_client *client, const char *glob)
{
    const struct cli_call call = {
        .method = "DELETE", .path = glob != NULL ? CLI_PATH(PATH "?repositories=%s", glob) : PATH};
    int code;

    if (glob != NULL && !cli_is_plain(glob, "*/", 200)) {
        return cli_fail(CLI_USAGE, "--repositories is a pattern such as dev/**");
    }
    code = cli_send_and_say(client, &call, "%s is no longer read-only", glob != NULL ? glob : "**");
    return code != CLI_OK || cli_wants_data() ? code : cli_get(client, PATH, print_rest);
}

static const struct cli_option options[] = {
    CLI_OPTION("--repositories", given.glob),
    CLI_OPTION("--text", given.text),
    {0},
};

static int run_read_only(const struct cli_args *args)
{
    struct cli_call call = {.method = "PUT", .path = PATH};

    if (args->n == 0 && given.glob == NULL && given.text == NULL) {
        return cli_get(args->client, PATH, print_all);
    }
    if (args->n == 1 && strcmp(args->items[0], "off") == 0 && given.text == NULL) {
        return switch_off(args->client, given.glob);
    }
    if (args->n != 1 || strcmp(args->items[0], "on") != 0) {
        return cli_usage(args);
    }
    call.body = json_pack("{s:s*, s:s*}", "repositories", given.glob, "text", given.text);
    return cli_show(args->client, &call, print_on, NULL);
}

const struct cli_command cli_read_only_commands[] = {
    {"settings read-only", CLI_KEPT, "refuse all changes to repositories for a while",
     "Usage: caisson settings read-only [on|off] [--repositories GLOB] [--text TEXT]\n"
     "\n"
     "  --repositories GLOB  only these (default: all)\n"
     "  --text TEXT          the message that clients get\n"
     "\n"
     "For a migration: pulls continue, while pushes, deletions and promotions are refused, even\n"
     "for administrators. Remotes still cache images. Without on or off, the command lists the\n"
     "read-only repositories.\n"
     "\n"
     "Example:\n"
     "  caisson settings read-only on --text 'We are moving, back at 9'\n",
     CLI_ACTION(run_read_only, {0, 1, "say on (with --text, if you like) or off"}, options)},
    {0},
};
