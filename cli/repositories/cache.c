/* `caisson cache`. */

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/byte_size.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/options.h"
#include "cli/report.h"
#include "cli/table.h"
#include "store/catalog/name.h"

static struct {
    const char *size;
    bool is_forced;
} given;

/* Can the name or pattern stand in a query without encoding? */
static bool is_plain(const char *text)
{
    return cli_is_plain(text, "*/", NAME_MAX_SIZE);
}

static void print_cache(const json_t *body)
{
    char size[BYTE_SIZE_TEXT_MAX];

    byte_size_format((uint64_t)json_member_int(body, "max_bytes", 0), size);
    cli_line("%s: one copy, and at most %s together", cli_text(body, "repositories"), size);
}

static const struct cli_option cache_options[] = {
    CLI_OPTION("--bytes", given.size),
    CLI_OPTION("--force", given.is_forced),
    {0},
};

static int run_cache_put(const struct cli_args *args)
{
    struct cli_call call = {.method = "PUT", .path = "/api/v1/caches"};
    struct reason why;
    uint64_t bytes = 0;

    if (given.size == NULL) {
        return cli_usage(args);
    }
    if (byte_size_parse(bytes_of_string(given.size), INT64_MAX, &bytes, &why) != OK) {
        return cli_fail(CLI_USAGE, "--bytes: %s", why.text);
    }
    call.body =
        json_pack("{s:s, s:I}", "repositories", args->items[0], "max_bytes", (json_int_t)bytes);
    cli_add_force(call.body, given.is_forced);
    return cli_show(args->client, &call, print_cache, NULL);
}

static void print_caches(const json_t *body)
{
    static const struct cli_column columns[] = {
        {"REPOSITORIES", "repositories"},
        {"SIZE", "bytes", cli_cell_size, .absent = "-"},
        {"MAX SIZE", "max_bytes", cli_cell_size, .absent = "-"},
        {"TAGS", "tags", cli_cell_number},
        {0},
    };

    cli_table_list(columns, json_object_get(body, "caches"));
}

static int run_cache_list(const struct cli_args *args)
{
    return cli_get(args->client, "/api/v1/caches", print_caches);
}

static int run_cache_remove(const struct cli_args *args)
{
    const struct cli_call call = {
        .method = "DELETE", .path = CLI_PATH("/api/v1/caches?repositories=%s", args->items[0])};

    return cli_send_and_say(args->client, &call, "%s is no longer a cache; its images stay",
                            args->items[0]);
}

const struct cli_command cli_cache_commands[] = {
    {"cache put", CLI_KEPT, "turn repositories into caches, for content of builds",
     "Usage: caisson cache put GLOB --bytes SIZE [--force] [CLIENT OPTIONS]\n"
     "\n"
     "Caches have one copy of their content. When they are full, the least recently used images\n"
     "are deleted.\n"
     "\n"
     "  --bytes SIZE    the size of all of them together, such as 200GiB\n"
     "  --force         include existing repositories, whose images may then be deleted\n"
     "\n"
     "Example:\n  caisson cache put 'cache/**' --bytes 200GiB\n",
     CLI_ACTION(run_cache_put, {1, 1, "name a pattern of repositories, and its size with --bytes"},
                cache_options)},
    {"cache list", CLI_KEPT, "list the caches and their sizes",
     "Usage: caisson cache list [-o json] [CLIENT OPTIONS]\n\nExample:\n  caisson cache list\n",
     CLI_ACTION(run_cache_list)},
    {"cache remove", CLI_KEPT, "turn caches back into ordinary repositories",
     "Usage: caisson cache remove GLOB [CLIENT OPTIONS]\n\nExample:\n"
     "  caisson cache remove 'cache/**'\n",
     CLI_ACTION(run_cache_remove, {1, 1, "name one pattern: see caisson cache list", is_plain})},
    {0},
};
