/* `caisson lease`. */

#include "base/json.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/options.h"
#include "cli/report.h"
#include "cli/table.h"

#include <stdio.h>
#include <string.h>

static struct {
    const char *holder, *time;
} given;

/* Can the text stand in a query without encoding? Names, digests and patterns can. */
static bool is_plain(const char *text)
{
    return text != NULL && cli_is_plain(text, "*/:@", SIZE_MAX);
}

static bool is_short_and_plain(const char *text)
{
    return is_plain(text) && strlen(text) <= 200;
}

#define ABOUT_LEASES                                                                               \
    "A lease marks an image as in use: its manifest and content stay, even without a tag.\n"       \
    "\n"

static const char *const list_usage = "Usage: caisson lease list [REPOSITORY] [CLIENT OPTIONS]\n"
                                      "\n" ABOUT_LEASES "Example:\n"
                                      "  caisson lease list prod/web\n";

static const char *const put_usage =
    "Usage: caisson lease put REPOSITORY DIGEST --holder NAME [--for TIME] [CLIENT OPTIONS]\n"
    "\n" ABOUT_LEASES "  --holder NAME   the user of the image, such as cluster/prod-eu\n"
    "  --for TIME      how long the lease lasts; put it again before it ends (default: until it\n"
    "                  is ended)\n"
    "\n"
    "Example:\n"
    "  caisson lease put prod/web sha256:4f1c... --holder cluster/prod-eu --for 7d\n";

static const char *const end_usage =
    "Usage: caisson lease end REPOSITORY DIGEST --holder NAME [CLIENT OPTIONS]\n"
    "\n" ABOUT_LEASES "  --holder NAME   the holder that stopped running it\n"
    "\n"
    "Example:\n"
    "  caisson lease end prod/web sha256:4f1c... --holder cluster/prod-eu\n";

static void print_leases(const json_t *body)
{
    static const struct cli_column columns[] = {
        {"REPOSITORY", "repository"},
        {"HOLDER", "holder"},
        {"UNTIL", "until", .absent = "(no end)"},
        {"DIGEST", "digest"},
        {0},
    };

    cli_table_list(columns, json_object_get(body, "leases"));
}

static int run_list(const struct cli_args *args)
{
    return cli_get(args->client,
                   args->n == 1 ? CLI_PATH("/api/v1/leases?repository=%s", args->items[0])
                                : "/api/v1/leases",
                   print_leases);
}

static void print_put(const json_t *body)
{
    printf("%s keeps %s until %s\n", cli_text_or(body, "holder", "?"),
           cli_text_or(body, "digest", "?"), cli_text_or(body, "until", "it ends the lease"));
}

#define LEASE {2, 2, "name a repository, a digest and --holder", is_plain}

static bool names_lease(const struct cli_args *args)
{
    return is_plain(args->items[1]) && is_plain(given.holder) &&
           strlen(args->items[0]) + strlen(args->items[1]) + strlen(given.holder) <= 600;
}

static const struct cli_option put_options[] = {
    CLI_OPTION("--holder", given.holder),
    CLI_OPTION("--for", given.time),
    {0},
};

static int run_put(const struct cli_args *args)
{
    struct cli_call call = {.method = "PUT", .path = "/api/v1/leases"};

    if (!names_lease(args)) {
        return cli_usage(args);
    }
    call.body = json_pack("{s:s, s:s, s:s, s:s*}", "repository", args->items[0], "digest",
                          args->items[1], "holder", given.holder, "for", given.time);
    return cli_show(args->client, &call, print_put, NULL);
}

static const struct cli_option end_options[] = {CLI_OPTION("--holder", given.holder), {0}};

static int run_end(const struct cli_args *args)
{
    struct cli_call call = {.method = "DELETE"};

    if (!names_lease(args)) {
        return cli_usage(args);
    }
    call.path = CLI_PATH("/api/v1/leases?repository=%s&digest=%s&holder=%s", args->items[0],
                         args->items[1], given.holder);
    return cli_send_and_say(args->client, &call, "ended");
}

const struct cli_command cli_lease_commands[] = {
    {"lease list", CLI_KEPT, "list the leases: which images are running, and where", list_usage,
     CLI_ACTION(run_list, {0, 1, "name one repository, or none", is_short_and_plain})},
    {"lease put", CLI_KEPT, "keep an image while it is running", put_usage,
     CLI_ACTION(run_put, LEASE, put_options)},
    {"lease end", CLI_KEPT, "end the lease of an image that no longer runs", end_usage,
     CLI_ACTION(run_end, LEASE, end_options)},
    {0},
};
