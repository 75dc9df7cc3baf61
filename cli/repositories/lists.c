/* `caisson tag list`, `caisson tag history` and `caisson usage`. */

#include "base/bytes.h"
#include "base/json.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/options.h"
#include "cli/output.h"
#include "cli/report.h"
#include "cli/table.h"
#include "store/catalog/name.h"

#include <string.h>

static struct {
    const char *order, *type, *search;
} given = {.order = "newest", .type = "", .search = ""};

/* Show a whole list, without the position of a next page. */
static int show_list(const struct cli_client *client, const char *path,
                     void (*print)(const json_t *document))
{
    json_t *document;
    int code = cli_fetch(client, &(struct cli_call){.method = "GET", .path = path}, &document);

    if (code == CLI_OK) {
        json_object_del(document, "last");
        (cli_wants_data() ? cli_print_data : print)(document);
        json_decref(document);
    }
    return code;
}

/* --- tag list --------------------------------------------------------------------------------- */

static void print_tags(const json_t *document)
{
    static const struct cli_column columns[] = {
        {"TAG", "tag"},
        {"TYPE", "type", .blank = "-"},
        {"SIZE", "bytes", cli_cell_size, .absent = "-"},
        {"PLATFORMS", "platforms", cli_cell_words, .blank = "-"},
        {"SINCE", "since", cli_cell_minute, .absent = "-"},
        {"BY", "by"},
        {"DIGEST", "digest"},
        {0},
    };

    cli_table_list(columns, json_object_get(document, "tags"));
}

static const struct cli_option list_options[] = {
    CLI_OPTION("--order", given.order),
    CLI_OPTION("--type", given.type),
    CLI_OPTION("--search", given.search),
    {0},
};

static bool is_repository(const char *text)
{
    return repository_name_is_valid(bytes_of_string(text));
}

static int run_tag_list(const struct cli_args *args)
{
    if (!cli_is_plain(given.order, "", 20) ||
        (given.type[0] != '\0' && !cli_is_plain(given.type, "/", 200)) ||
        (given.search[0] != '\0' && !cli_is_plain(given.search, "", 128))) {
        return cli_fail(CLI_USAGE, "--order, --type and --search take letters, digits, '.', '_' "
                                   "and '-'");
    }
    return show_list(args->client,
                     CLI_PATH("/api/v1/repositories/%s/tags?order=%s&type=%s&q=%s", args->items[0],
                              given.order, given.type, given.search),
                     print_tags);
}

/* --- tag history ------------------------------------------------------------------------------ */

#define ANNOTATION "org.opencontainers.distribution.tag."

static void print_history(const json_t *document)
{
    static const struct cli_column columns[] = {
        {"TIME", ANNOTATION "timestamp", .in = "annotations"},
        {"EVENT", ANNOTATION "event", .in = "annotations"},
        {"BY", "caisson.by", .in = "annotations"},
        {"PROMOTION", "caisson.promotion", .in = "annotations", .blank = "-"},
        {"DIGEST", "digest"},
        {0},
    };
    const char *cut_until =
        json_member_string(json_object_get(document, "annotations"), "caisson.cut_until");

    cli_table_list(columns, json_object_get(document, "manifests"));
    if (cut_until != NULL) {
        fflush(stdout);
        cli_note("until %s, events about images that are gone were cut from the history",
                 cut_until);
    }
}

static int run_tag_history(const struct cli_args *args)
{
    char *colon = strrchr(args->items[0], ':');

    if (colon != NULL) {
        *colon = '\0';
    }
    if (colon == NULL || !is_repository(args->items[0]) ||
        !tag_is_valid(bytes_of_string(colon + 1))) {
        return cli_usage(args);
    }
    return cli_get(args->client, CLI_PATH("/v2/%s/_oci/tag-history/%s", args->items[0], colon + 1),
                   print_history);
}

/* --- usage ------------------------------------------------------------------------------------ */

/* Keep the later of two times, both as text of the API. */
static void raise_time(json_t *sum, const json_t *row, const char *key)
{
    if (strcmp(cli_text(row, key), cli_text(sum, key)) > 0) {
        json_object_set(sum, key, json_object_get(row, key));
    }
}

/* The totals of all rows. Content that several repositories share counts once in "alone", but in
 * each of them in "bytes". */
static json_t *sum_of(const json_t *list)
{
    int64_t bytes = 0, alone = 0, tags = 0;
    json_t *sum = json_object(), *row;
    size_t i;

    json_array_foreach(list, i, row)
    {
        bytes += json_member_int(row, "bytes", 0);
        alone += json_member_int(row, "together", 0);
        tags += json_member_int(row, "tags", 0);
        raise_time(sum, row, "pushed");
        raise_time(sum, row, "pulled");
    }
    json_object_set_new(sum, "bytes", json_integer(bytes));
    json_object_set_new(sum, "alone", json_integer(alone));
    json_object_set_new(sum, "tags", json_integer(tags));
    return sum;
}

static void print_usage(const json_t *document)
{
    static const struct cli_column columns[] = {
        {"REPOSITORY", "name", .absent = "(all of these)"},
        {"SIZE", "bytes", cli_cell_size, .absent = "-"},
        {"ALONE", "alone", cli_cell_size, .absent = "-"},
        {"TAGS", "tags", cli_cell_number},
        {"LAST PUSH", "pushed", cli_cell_minute, .absent = "-"},
        {"LAST PULL", "pulled", cli_cell_minute, .absent = "-"},
        {0},
    };
    const json_t *list = json_object_get(document, "repositories");
    struct cli_table table;
    json_t *row, *sum;
    size_t i;

    cli_table_open(&table, columns);
    json_array_foreach(list, i, row)
    {
        cli_table_row(&table, columns, row);
    }
    if (json_array_size(list) != 1) {
        sum = sum_of(list);
        cli_table_row(&table, columns, sum);
        json_decref(sum);
    }
    cli_table_print(&table);
}

static bool is_pattern(const char *text)
{
    return cli_is_plain(text, "*/", NAME_MAX_SIZE);
}

static int run_usage(const struct cli_args *args)
{
    return show_list(
        args->client,
        CLI_PATH("/api/v1/usage?repositories=%s", args->n == 1 ? args->items[0] : "**"),
        print_usage);
}

const struct cli_command cli_list_commands[] = {
    {"usage", CLI_KEPT, "show the size of repositories, and their own part of it",
     "Usage: caisson usage [GLOB] [-o json] [CLIENT OPTIONS]\n"
     "\n"
     "SIZE is all content of a repository, ALONE the part that no other repository uses: deleting\n"
     "the repository frees this much in each copy. The last row is for all of them together.\n"
     "\n"
     "Examples:\n  caisson usage\n  caisson usage 'team-a/**'\n",
     CLI_ACTION(run_usage,
                {0, 1, "name at most one pattern of repositories, such as 'dev/**'", is_pattern})},
    {"tag list", CLI_KEPT, "list the tags of a repository with their images",
     "Usage: caisson tag list REPOSITORY [--order ORDER] [--type TYPE] [--search TEXT] [-o json]\n"
     "                        [CLIENT OPTIONS]\n"
     "\n"
     "  --order ORDER   newest (the default), version (the highest first) or name\n"
     "  --type TYPE     only image, or a part of an artifact's type, such as helm\n"
     "  --search TEXT   only tags with this text\n"
     "\n"
     "Examples:\n  caisson tag list dev/shop/web\n  caisson tag list charts/web --order version\n",
     CLI_ACTION(run_tag_list, {1, 1, "name one repository, such as dev/web", is_repository},
                list_options)},
    {"tag history", CLI_KEPT, "show the history of a tag, and who moved it",
     "Usage: caisson tag history REPOSITORY:TAG [-o json] [CLIENT OPTIONS]\n"
     "\n"
     "The newest image comes first. This also works for deleted tags.\n"
     "\n"
     "Example:\n  caisson tag history dev/shop/web:latest\n",
     CLI_ACTION(run_tag_history, {1, 1, "name one tag with its repository, such as dev/web:1.0"})},
    {0},
};
