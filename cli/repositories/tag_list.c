/* `caisson tag list`, `show` and `history`. */

#include "base/json.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/image_argument.h"
#include "cli/limit_option.h"
#include "cli/options.h"
#include "cli/output.h"
#include "cli/report.h"
#include "cli/repositories/repositories.h"
#include "cli/table.h"

#include <stdio.h>
#include <string.h>

static struct {
    const char *order, *type, *search, *since, *limit;
    bool is_deleted, is_expiring;
} given;

/* --- tag list --------------------------------------------------------------------------------- */

static void note_unlisted(const json_t *tags)
{
    json_t *names = json_array(), *tag;
    char text[512];
    size_t i;

    json_array_foreach(tags, i, tag)
    {
        if (json_is_true(json_object_get(tag, "is_unlisted"))) {
            json_array_append(names, json_object_get(tag, "tag"));
        }
    }
    if (json_array_size(names) > 0) {
        cli_join(names, ", ", text, sizeof text);
        cli_note("these tags can be pulled, but are not listed for tools such as Flux: %s", text);
    }
    json_decref(names);
}

/* Models have many types. */
static void type_cell(struct cli_table *table, const json_t *tag)
{
    const char *kind = cli_text(tag, "kind");

    cli_table_cell(table, "%s", strcmp(kind, "model") == 0 ? kind : cli_text(tag, "type"));
}

static void print_tags(const json_t *document)
{
    static const struct cli_column columns[] = {
        {"TAG", "tag"},
        {"TYPE", NULL, type_cell, .blank = "-", .is_minor = true},
        {"SIZE", "bytes", cli_cell_size, .absent = "-"},
        {"PLATFORMS", "platforms", cli_cell_words, .blank = "-", .is_minor = true},
        {"SINCE", "since", cli_cell_time, .absent = "-"},
        {"BY", "by", .is_minor = true},
        {"DIGEST", "digest", cli_cell_digest},
        {},
    };

    cli_limited_list(columns, json_object_get(document, "tags"), given.limit);
    note_unlisted(json_object_get(document, "tags"));
}

static const struct cli_option list_options[] = {
    CLI_OPTION("--order", given.order),          CLI_OPTION("--type", given.type),
    CLI_OPTION("--search", given.search),        CLI_OPTION("--limit", given.limit),
    CLI_OPTION("--deleted", given.is_deleted),   CLI_DURATION_OPTION("--since", given.since),
    CLI_OPTION("--expiring", given.is_expiring), {},
};

static int list_present(const struct cli_client *client, const char *repository)
{
    const char *order = given.order != NULL ? given.order : "newest";
    const char *type = given.type != NULL ? given.type : "";
    const char *search = given.search != NULL ? given.search : "";
    struct cli_call call = {.method = "GET"};
    json_t *document;
    int code;

    if (!cli_is_plain(order, "", 20) || (type[0] != '\0' && !cli_is_plain(type, "/", 200)) ||
        (search[0] != '\0' && !cli_is_plain(search, "", 128))) {
        return cli_fail(
            CLI_USAGE,
            "--order, --type and --search accept only letters, digits, '.', '_' and '-'");
    }
    call.path = CLI_PATH("/api/v1/repositories/%s/tags?order=%s&type=%s&q=%s", repository, order,
                         type, search);
    code = cli_limit_read(given.limit, &call.most);
    code = code != CLI_OK ? code : cli_fetch(client, &call, &document);
    if (code == CLI_OK) {
        cli_platforms_fill(client, repository, json_object_get(document, "tags"));
        cli_list_print(document, print_tags);
        json_decref(document);
    }
    return code;
}

static int run_list(const struct cli_args *args)
{
    bool is_filtered = given.order != NULL || given.type != NULL || given.search != NULL ||
                       given.limit != NULL;
    struct cli_image name;
    int code;

    if (is_filtered + given.is_deleted + given.is_expiring > 1) {
        return cli_fail(CLI_USAGE, "--deleted and --expiring cannot be combined with each other, "
                                   "or with --order, --type, --search or --limit");
    }
    if (given.since != NULL && !given.is_deleted) {
        return cli_fail(CLI_USAGE, "--since requires --deleted");
    }
    if (given.is_expiring) {
        return cli_expiring_list(args);
    }
    if (args->n == 0) {
        return cli_usage(args);
    }
    code = cli_repository_read(args->client, args->items[0], &name);
    if (code != CLI_OK) {
        return code;
    }
    return given.is_deleted ? cli_deleted_list(args, name.repository, given.since)
                            : list_present(args->client, name.repository);
}

/* --- tag show --------------------------------------------------------------------------------- */

static int run_show(const struct cli_args *args)
{
    static const struct cli_column columns[] = {
        {"TAG", "tag"},
        {"DIGEST", "digest", cli_cell_digest},
        {"TYPE", NULL, type_cell},
        {"SIZE", "bytes", cli_cell_size, .absent = ""},
        {"PLATFORMS", "platforms", cli_cell_list},
        {"SINCE", "since", cli_cell_time},
        {"BY", "by"},
        {"PROMOTION", "promotion"},
        {"EXPIRES", "ends", cli_cell_time, .absent = ""},
        {"SAME IMAGE", "also_in", cli_cell_list},
        {},
    };
    struct cli_call call = {.method = "GET"};
    json_t *document = NULL, *tags;
    struct cli_image name;
    int code = cli_tag_read(args->client, args->items[0], &name);

    call.path = CLI_PATH("/api/v1/repositories/%s/tags?tag=%s", name.repository, name.tag);
    code = code != CLI_OK ? code : cli_fetch(args->client, &call, &document);
    tags = json_object_get(document, "tags");
    if (code == CLI_OK && strcmp(cli_text(json_array_get(tags, 0), "tag"), name.tag) != 0) {
        code = cli_fail(CLI_FAILED, "there is no tag %s: see `caisson tag list %s`",
                        CLI_IMAGE_TEXT(&name), name.repository);
    } else if (code == CLI_OK && cli_wants_data()) {
        cli_print_data(json_array_get(tags, 0));
    } else if (code == CLI_OK) {
        cli_platforms_fill(args->client, name.repository, tags);
        cli_fields_print(columns, json_array_get(tags, 0));
    }
    json_decref(document);
    return code;
}

/* --- tag history ------------------------------------------------------------------------------ */

#define ANNOTATION "org.opencontainers.distribution.tag."

static void print_history(const json_t *document)
{
    static const struct cli_column digests[] = {{"DIGEST", "digest"}, {}};
    static const struct cli_column columns[] = {
        {"TIME", ANNOTATION "timestamp", cli_cell_time, .in = "annotations"},
        {"EVENT", ANNOTATION "event", .in = "annotations"},
        {"BY", "caisson.by", .in = "annotations"},
        {"PROMOTION", "caisson.promotion", .in = "annotations", .blank = "-", .is_minor = true},
        {"DIGEST", "digest", cli_cell_digest},
        {},
    };
    const char *cut_until =
        json_member_string(json_object_get(document, "annotations"), "caisson.cut_until");

    cli_limited_list(cli_is_quiet() ? digests : columns, json_object_get(document, "manifests"),
                     NULL);
    if (cut_until != NULL) {
        fflush(stdout);
        cli_note("up to %s, events about deleted images have been removed from the history",
                 cut_until);
    }
}

static int run_history(const struct cli_args *args)
{
    struct cli_image name;
    int code = cli_tag_read(args->client, args->items[0], &name);

    return code != CLI_OK
               ? code
               : cli_get(args->client,
                         CLI_PATH("/v2/%s/_oci/tag-history/%s", name.repository, name.tag),
                         print_history);
}

const struct cli_command cli_tag_list_commands[] = {
    {"tag list", "list the tags of a repository with their images",
     "Usage: caisson tag list REPOSITORY [OPTIONS]\n"
     "\n"
     "  --order ORDER   newest (the default), version (the highest first) or name\n"
     "  --type TYPE     only this type: image, chart, model, or part of an artifact\n"
     "                  type\n"
     "  --search TEXT   only tags that contain this text\n"
     "  --limit N       list only the first N tags in this order\n"
     "  --deleted       list deleted tags, and until when they can be restored\n"
     "  --since TIME    with --deleted, only tags deleted since this time, such as 7d\n"
     "  --expiring      list tags that expire; without REPOSITORY, in all repositories\n"
     "\n"
     "Examples:\n"
     "  caisson tag list dev/shop/web\n"
     "  caisson tag list charts/web --order version\n"
     "  caisson tag list dev/shop/web --deleted --since 7d\n",
     CLI_ACTION(run_list, {0, 1, "specify one repository, such as dev/web"}, list_options)},
    {"tag show", "show the image of a tag, and who set it",
     "Usage: caisson tag show REPOSITORY:TAG\n"
     "\n"
     "For more about the image, use `caisson image show`.\n"
     "\n"
     "Example:\n  caisson tag show dev/shop/web:latest\n",
     CLI_ACTION(run_show, ONE_TAG)},
    {"tag history", "show the history of a tag, and who moved it",
     "Usage: caisson tag history REPOSITORY:TAG\n"
     "\n"
     "The newest image is listed first. This also works for deleted tags.\n"
     "\n"
     "Example:\n  caisson tag history dev/shop/web:latest\n",
     CLI_ACTION(run_history, ONE_TAG)},
    {},
};
