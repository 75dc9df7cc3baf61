#include "base/clock.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/options.h"
#include "cli/output.h"
#include "cli/promotion/promotion.h"
#include "cli/report.h"
#include "cli/retention/image_name.h"
#include "cli/table.h"

#include <stdio.h>

/* `caisson tag expire` and `caisson undelete`. */

static struct {
    const char *in, *since;
    bool is_never, is_list;
} given = {.since = "1d"};

/* --- tag expire ------------------------------------------------------------------------------- */

static const char *const expire_usage =
    "Usage: caisson tag expire REPOSITORY:TAG --in TIME [CLIENT OPTIONS]\n"
    "       caisson tag expire REPOSITORY:TAG --never [CLIENT OPTIONS]\n"
    "       caisson tag expire [REPOSITORY] --list [CLIENT OPTIONS]\n"
    "\n"
    "Removes a tag after a time. A promotion of the image, or a lease on it, cancels this.\n"
    "Images can set the time themselves: by the label or annotation quay.expires-after, such as\n"
    "2w.\n"
    "\n"
    "  --in TIME       time from now on: 14d, 36h\n"
    "  --never         cancel the expiry\n"
    "  --list          list the tags that expire, and when\n"
    "\n"
    "Example:\n"
    "  caisson tag expire dev/web:pr-42 --in 14d\n";

static void print_end(const json_t *body)
{
    cli_line("%s:%s expires at %s", cli_text(body, "repository"), cli_text(body, "tag"),
             cli_text(body, "ends"));
}

static void print_ends(const json_t *body)
{
    static const struct cli_column columns[] = {
        {"REPOSITORY", "repository"},
        {"TAG", "tag"},
        {"ENDS", "ends"},
        {0},
    };

    cli_table_list(columns, json_object_get(body, "ends"));
}

static int list_ends(const struct cli_args *args)
{
    struct image_name name = {.repository = ""};

    if (args->n > 1 ||
        (args->n == 1 && (!image_name_read(args->items[0], &name) || name.tag[0] != '\0'))) {
        return cli_fail(CLI_USAGE, "name one repository, or none");
    }
    return cli_get(args->client, CLI_PATH("/api/v1/tag-ends?repository=%s", name.repository),
                   print_ends);
}

static const struct cli_option expire_options[] = {
    CLI_OPTION("--in", given.in),
    CLI_OPTION("--never", given.is_never),
    CLI_OPTION("--list", given.is_list),
    {0},
};

static int run_expire(const struct cli_args *args)
{
    struct image_name name;
    struct cli_call call = {.method = "PUT", .path = "/api/v1/tag-ends"};

    if ((given.in != NULL) + given.is_never + given.is_list != 1) {
        return cli_fail(CLI_USAGE, "give one of --in TIME, --never and --list");
    }
    if (given.is_list) {
        return list_ends(args);
    }
    if (args->n != 1 || !image_name_read(args->items[0], &name) || name.tag[0] == '\0') {
        return cli_usage(args);
    }
    if (given.is_never) {
        call.method = "DELETE";
        call.path = CLI_PATH("/api/v1/tag-ends?repository=%s&tag=%s", name.repository, name.tag);
        return cli_send_and_say(args->client, &call, "%s does not expire", args->items[0]);
    }
    call.body = json_pack("{s:s, s:s, s:s}", "repository", name.repository, "tag", name.tag, "in",
                          given.in);
    return cli_show(args->client, &call, print_end, NULL);
}

/* --- undelete --------------------------------------------------------------------------------- */

static const char *const undelete_usage =
    "Usage: caisson undelete REPOSITORY:TAG|REPOSITORY@DIGEST [CLIENT OPTIONS]\n"
    "       caisson undelete REPOSITORY [--since TIME] [--list] [CLIENT OPTIONS]\n"
    "\n"
    "Restores deleted or expired tags, as long as their content is there: a single tag, an image\n"
    "with its former tags, or all tags that a repository has lost recently.\n"
    "\n"
    "  --since TIME    for a repository: only tags deleted within this time (default: 1d)\n"
    "  --list          only list them, and the manifests without a tag\n"
    "\n"
    "Examples:\n"
    "  caisson undelete dev/web:1.0\n"
    "  caisson undelete dev/web --list --since 7d\n";

/* Restore one tag or digest; the other is "". */
static int undelete_one(const struct cli_client *client, const char *repository, const char *tag,
                        const char *digest)
{
    struct cli_call call = {.method = "POST", .path = "/api/v1/undelete"};
    json_t *answer;
    int code;

    call.body = json_pack("{s:s}", "repository", repository);
    if (tag[0] != '\0') {
        json_object_set_new(call.body, "tag", json_string(tag));
    }
    if (digest[0] != '\0') {
        json_object_set_new(call.body, "digest", json_string(digest));
    }
    code = cli_fetch(client, &call, &answer);
    if (code == CLI_OK) {
        cli_line("%s%s%s is restored, at %s", repository, tag[0] != '\0' ? ":" : "", tag,
                 cli_text(answer, "digest"));
        json_decref(answer);
    }
    return code;
}

static void print_deleted(const json_t *deleted, const json_t *untagged)
{
    static const struct cli_column columns[] = {
        {"TAG", "tag", .blank = "-"},
        {"DIGEST", "digest"},
        {"SINCE", "time"},
        {"BY", "by"},
        {"CAN RETURN", "can_return", cli_cell_yes},
        {0},
    };
    struct cli_table table;
    json_t *row, *shown = json_object(); /* The digests shown so far, as keys. */
    size_t i;

    cli_table_open(&table, columns);
    json_array_foreach(json_object_get(deleted, "deleted"), i, row)
    {
        cli_table_row(&table, columns, row);
        json_object_set_new(shown, cli_text(row, "digest"), json_true());
    }
    json_array_foreach(json_object_get(untagged, "untagged"), i, row)
    {
        if (json_object_get(shown, cli_text(row, "digest")) != NULL) {
            continue; /* Its deleted tag is in the list already. */
        }
        cli_table_cell(&table, "(untagged)");
        cli_table_cell(&table, "%s", cli_text(row, "digest"));
        cli_table_cell(&table, "%s", cli_text(row, "since"));
        cli_table_cell(&table, "-");
        cli_table_cell(&table, "is there");
    }
    cli_table_print(&table);
    json_decref(shown);
}

static int undelete_all(const struct cli_client *client, const char *repository,
                        const json_t *deleted)
{
    int code = CLI_OK, last = CLI_OK;
    size_t i, n = 0;
    json_t *row;

    json_array_foreach(json_object_get(deleted, "deleted"), i, row)
    {
        if (json_is_true(json_object_get(row, "can_return"))) {
            last = undelete_one(client, repository, cli_text(row, "tag"), cli_text(row, "digest"));
            code = last != CLI_OK ? last : code;
            n++;
        }
    }
    return n > 0 ? code
                 : cli_fail(CLI_FAILED, "%s has no recently deleted tags that can be restored",
                            repository);
}

static int undelete_repository(const struct cli_client *client, const char *repository,
                               const char *since, bool is_list)
{
    char path[400];
    struct cli_call call = {.method = "GET", .path = path};
    json_t *deleted = NULL, *untagged = NULL;
    int code;

    snprintf(path, sizeof path, "/api/v1/deleted?repository=%s&since=%s", repository, since);
    code = cli_fetch(client, &call, &deleted);
    if (code == CLI_OK && is_list) {
        snprintf(path, sizeof path, "/api/v1/untagged?repository=%s", repository);
        code = cli_fetch(client, &call, &untagged);
    }
    if (code == CLI_OK && is_list && cli_wants_data()) {
        json_object_update(deleted, untagged);
        json_dumpf(deleted, stdout, JSON_INDENT(2));
        printf("\n");
    } else if (code == CLI_OK && is_list) {
        print_deleted(deleted, untagged);
    } else if (code == CLI_OK) {
        code = undelete_all(client, repository, deleted);
    }
    json_decref(deleted);
    json_decref(untagged);
    return code;
}

static const struct cli_option undelete_options[] = {
    CLI_OPTION("--since", given.since),
    CLI_OPTION("--list", given.is_list),
    {0},
};

static int run_undelete(const struct cli_args *args)
{
    char utc[CLOCK_TEXT_MAX];
    struct image_name name;

    given.since = cli_utc(given.since, utc);
    if (!image_name_read(args->items[0], &name) || !cli_is_plain(given.since, ":", 40)) {
        return cli_usage(args);
    }
    return name.tag[0] == '\0' && name.digest[0] == '\0'
               ? undelete_repository(args->client, name.repository, given.since, given.is_list)
               : undelete_one(args->client, name.repository, name.tag, name.digest);
}

const struct cli_command cli_undelete_commands[] = {
    {"tag expire", CLI_KEPT, "let a tag expire", expire_usage,
     CLI_ACTION(run_expire, {0, CLI_ANY, "name one tag: caisson tag expire dev/web:pr-42 --in 14d"},
                expire_options)},
    {"undelete", CLI_KEPT, "restore deleted tags and images", undelete_usage,
     CLI_ACTION(run_undelete, {1, 1, "name a repository, with the tag or digest to restore"},
                undelete_options)},
    {0},
};
