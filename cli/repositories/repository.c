/* `caisson repository`. */

#include "base/clock.h"
#include "base/json.h"
#include "cli/answers.h"
#include "cli/change.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/image_argument.h"
#include "cli/options.h"
#include "cli/output.h"
#include "cli/preview.h"
#include "cli/progress.h"
#include "cli/quantity.h"
#include "cli/report.h"
#include "cli/repositories/repositories.h"
#include "cli/table.h"
#include "store/catalog/name.h"

#include <string.h>

static struct {
    const char *alias_for;
    bool is_usage;
} given;

/* --- list, show ------------------------------------------------------------------------------- */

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
        {"UNSHARED", "alone", cli_cell_size, .absent = "-"},
        {"TAGS", "tags", cli_cell_number},
        {"LAST PUSH", "pushed", cli_cell_time, .absent = "-", .is_minor = true},
        {"LAST PULL", "pulled", cli_cell_time, .absent = "-"},
        {},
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
    if (json_array_size(list) != 1 && !cli_is_quiet()) {
        sum = sum_of(list);
        cli_table_row(&table, columns, sum);
        json_decref(sum);
    }
    cli_table_print(&table);
}

static void print_list(const json_t *document)
{
    static const struct cli_column columns[] = {
        {"REPOSITORY", "name"},
        {"TAGS", "tags", cli_cell_number},
        {"SIZE", "bytes", cli_cell_size},
        {"NEWEST", "tag", .in = "newest", .blank = "-"},
        {"SINCE", "since", cli_cell_age, .in = "newest", .absent = "-", .is_minor = true},
        {"STAGE", "stage", .blank = "-", .is_minor = true},
        {},
    };

    cli_table_list(columns, json_object_get(document, "repositories"));
}

static bool is_pattern(const char *text)
{
    return cli_is_plain(text, "*/", NAME_MAX_SIZE);
}

#define PATTERN {0, 1, "specify at most one repository pattern, such as 'dev/**'", is_pattern}

static const struct cli_option list_options[] = {CLI_OPTION("--usage", given.is_usage), {}};

static int run_list(const struct cli_args *args)
{
    const char *pattern = args->n == 1 ? args->items[0] : "";
    const struct cli_call usage = {.method = "GET",
                                   .path = CLI_PATH("/api/v1/usage?repositories=%s", pattern)};
    json_t *document;
    int code = given.is_usage ? cli_fetch(args->client, &usage, &document)
                              : cli_repositories_fetch(args->client, pattern, &document);

    if (code == CLI_OK) {
        cli_list_print(document, given.is_usage ? print_usage : print_list);
    }
    json_decref(document);
    return code;
}

static int run_show(const struct cli_args *args)
{
    static const struct cli_column columns[] = {
        {"REPOSITORY", "name"},
        {"PIPELINE", "pipeline"},
        {"STAGE", "stage"},
        {"TAGS", "tags", cli_cell_number},
        {"SIZE", "bytes", cli_cell_size},
        {"NEWEST TAG", "tag", .in = "newest"},
        {"NEWEST DIGEST", "digest", cli_cell_short, .in = "newest", .absent = ""},
        {"SINCE", "since", cli_cell_time, .in = "newest", .absent = ""},
        {"KIND", "kind"},
        {"PULLS", "pulls", cli_cell_number, .absent = ""},
        {"LAST PULL", "pulled", cli_cell_time, .absent = ""},
        {"DESCRIPTION", "description"},
        {},
    };
    struct cli_image name;
    json_t *entry = NULL;
    int code = cli_repository_read(args->client, args->items[0], &name);

    code = code != CLI_OK ? code : cli_repository_fetch(args->client, name.repository, &entry);
    if (code == CLI_OK && cli_wants_data()) {
        cli_print_data(entry);
    } else if (code == CLI_OK) {
        cli_fields_print(columns, entry);
    }
    json_decref(entry);
    return code;
}

/* --- delete ----------------------------------------------------------------------------------- */

/* The server's dry run only judges: of a large repository it would list the first tags. */
static int preview_deletion(const struct cli_args *args, const struct cli_call *call,
                            const json_t *entry)
{
    const char *name = cli_text(entry, "name");
    int64_t tags = json_member_int(entry, "tags", 0);
    const char *size = CLI_SIZE((uint64_t)json_member_int(entry, "bytes", 0));
    json_t *trial, *changes;
    int code = cli_dry_run(args->client, call, &trial);

    json_decref(trial);
    if (code != CLI_OK) {
        return code;
    }
    changes = json_pack("[{s:s, s:s, s:s, s:{s:I, s:s}, s:n}]", "kind", "repository", "name", name,
                        "action", "remove", "before", "tags", (json_int_t)tags, "size", size,
                        "after");
    code = cli_preview(args, changes,
                       CLI_TEXT_OF("Delete %s with its %lld tag%s (%s)?", name, (long long)tags,
                                   cli_plural(tags), size));
    json_decref(changes);
    return code;
}

static void add_number(json_t *sum, const json_t *part, const char *key)
{
    json_object_set_new(sum, key,
                        json_integer(json_member_int(sum, key, 0) + json_member_int(part, key, 0)));
}

static const char *undo_of(const json_t *sum, char text[CLI_URL_MAX])
{
    return cli_path(text, "caisson tag restore %s --since %s", cli_text(sum, "repository"),
                    cli_text(sum, "since"));
}

/* Ask until nothing is left. *sum: the first answer with the numbers of all; NULL: none came. */
static int delete_all(const struct cli_client *client, const struct cli_call *call, int64_t tags,
                      json_t **sum)
{
    uint64_t began_ms = clock_monotonic_ms();
    char undo[CLI_URL_MAX];
    int code = cli_fetch(client, call, sum);

    if (code == CLI_OK && !json_is_true(json_object_get(*sum, "is_done"))) {
        cli_note("if the command is interrupted, run it again, or undo it with: %s",
                 undo_of(*sum, undo));
    }
    while (code == CLI_OK && !json_is_true(json_object_get(*sum, "is_done"))) {
        json_t *part;

        progress_wait(began_ms, "deleted %lld of %lld tags",
                      (long long)json_member_int(*sum, "tags", 0), (long long)tags);
        code = cli_fetch(client, call, &part);
        add_number(*sum, part, "tags");
        add_number(*sum, part, "manifests");
        json_object_set(*sum, "is_done", json_object_get(part, "is_done"));
        json_decref(part);
    }
    progress_wait_end();
    return code;
}

static void print_deleted(const json_t *sum)
{
    int64_t tags = json_member_int(sum, "tags", 0);
    char undo[CLI_URL_MAX];

    if (cli_wants_data()) {
        cli_print_data(sum);
    } else if (cli_is_quiet()) {
        cli_line("%s", cli_text(sum, "repository"));
    } else {
        cli_line("Deleted the repository %s with %lld tag%s.", cli_text(sum, "repository"),
                 (long long)tags, cli_plural(tags));
        cli_print_undo_heading(sum);
        cli_line("  %s", undo_of(sum, undo));
    }
}

static int run_delete(const struct cli_args *args)
{
    char path[CLI_URL_MAX];
    const struct cli_call call = {.method = "DELETE", .path = path};
    json_t *entry = NULL, *sum = NULL;
    struct cli_image name;
    int code = cli_repository_read(args->client, args->items[0], &name);

    (void)cli_path(path, "/api/v1/repositories/%s/content", name.repository);
    code = code != CLI_OK ? code : cli_repository_fetch(args->client, name.repository, &entry);
    code = code != CLI_OK ? code : preview_deletion(args, &call, entry);
    if (code == CLI_OK && !args->is_dry_run) {
        code = delete_all(args->client, &call, json_member_int(entry, "tags", 0), &sum);
    }
    if (code == CLI_OK && sum != NULL) {
        print_deleted(sum);
    }
    json_decref(sum);
    json_decref(entry);
    return code;
}

/* --- rename ----------------------------------------------------------------------------------- */

static const struct cli_option rename_options[] = {
    CLI_DURATION_OPTION("--for", given.alias_for),
    {},
};

static int run_rename(const struct cli_args *args)
{
    const char *from = args->items[0], *to = args->items[1];
    json_t *body =
        json_pack("{s:s, s:s, s:s*}", "from", from, "to", to, "alias_for", given.alias_for);
    struct cli_change change = {.call = {.method = "POST", .path = "/api/v1/renames", .body = body},
                                .name = to,
                                .done = CLI_TEXT_OF("renamed %s to %s", from, to)};

    return cli_change(args, &change);
}

#define ONE_REPOSITORY {1, 1, "specify one repository: see caisson repository list"}

const struct cli_command cli_repository_commands[] = {
    {"repository list", "list the repositories that you can pull from",
     "Usage: caisson repository list [PATTERN] [OPTIONS]\n"
     "\n"
     "  --usage   also show the last pull and the unshared size (administrators only).\n"
     "            Deleting the repository frees that size, counting one copy\n"
     "\n"
     "SIZE includes content that the repository shares with other repositories.\n"
     "\n"
     "Examples:\n"
     "  caisson repository list\n"
     "  caisson repository list 'team-a/**' --usage\n",
     CLI_ACTION(run_list, PATTERN, list_options)},
    {"repository show", "show a repository's size, stage and newest tag",
     "Usage: caisson repository show REPOSITORY\n\nExample:\n  caisson repository show dev/web\n",
     CLI_ACTION(run_show, ONE_REPOSITORY)},
    {"repository delete", "delete a repository with all its tags and images",
     "Usage: caisson repository delete REPOSITORY\n"
     "\n"
     "You cannot delete a repository that is promotion-only, is read-only, belongs to\n"
     "a remote, or has an image with a lease. If the command is interrupted, run it\n"
     "again. You can restore the repository with `caisson tag restore` for seven days.\n"
     "\n"
     "Example:\n  caisson repository delete dev/old-web\n",
     CLI_ACTION(run_delete, ONE_REPOSITORY, .changes = true)},
    {"repository rename", "rename a repository",
     "Usage: caisson repository rename FROM TO [OPTIONS]\n"
     "\n"
     "  --for DURATION   keep the old name as an alias for this long, such as 90d;\n"
     "                   clients that use it get a warning\n"
     "\n"
     "The tags, their history and the images move to the new name immediately and\n"
     "permanently.\n"
     "\n"
     "Example:\n  caisson repository rename dev/web dev/site --for 90d\n",
     CLI_ACTION(run_rename, {2, 2, "specify the repository and its new name"}, rename_options,
                .changes = true)},
    {},
};
