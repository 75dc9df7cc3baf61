/* `caisson tag create`, `update`, `delete` and `expire`. */

#include "base/memory.h"
#include "cli/answers.h"
#include "cli/change.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/image_argument.h"
#include "cli/output.h"
#include "cli/preview.h"
#include "cli/quantity.h"
#include "cli/report.h"
#include "cli/repositories/repositories.h"
#include "cli/table.h"

#include <stdlib.h>
#include <string.h>

static struct {
    const char *image, *lifetime;
    bool is_never;
} given;

/* Read a tag that exists, with its digest. */
static int read_present(const struct cli_client *client, const char *text, struct cli_image *out)
{
    int code = cli_tag_read(client, text, out);

    return code != CLI_OK ? code : cli_image_read(client, text, out);
}

/* --- create, update --------------------------------------------------------------------------- */

static const struct cli_option put_options[] = {CLI_OPTION("--image", given.image), {}};

/* The tag must still have its digest, or not exist if it has none. */
static int put_tag(const struct cli_args *args, const struct cli_image *tag)
{
    const char *name = CLI_IMAGE_TEXT(tag);
    bool is_new = tag->digest[0] == '\0';
    struct cli_change change = {
        .call = {.method = "PUT", .path = CLI_PATH("/api/v1/repositories/%s/tags", tag->named)},
        .name = name};
    struct cli_image image;
    int code;

    if (given.image == NULL) {
        return cli_fail(CLI_USAGE, "specify the image to tag, such as --image %s:1.0",
                        tag->repository);
    }
    code = cli_image_read(args->client, given.image, &image);
    if (code != CLI_OK) {
        return code;
    }
    change.call.body = json_pack("{s:s, s:s, s:s*}", "tag", tag->tag, "digest", image.digest,
                                 "replaces", is_new ? NULL : tag->digest);
    change.done = CLI_TEXT_OF(
        "The tag %s %s %.19s.", name,
        strcmp(tag->digest, image.digest) == 0 ? "already names" : "now names", image.digest);
    return cli_change(args, &change);
}

static int run_create(const struct cli_args *args)
{
    struct cli_image tag;
    int code = cli_tag_read(args->client, args->items[0], &tag);

    code = code != CLI_OK ? code : put_tag(args, &tag);
    if (code == CLI_CONFLICT) {
        cli_note("to move an existing tag, use `caisson tag update`");
    }
    return code;
}

static int run_update(const struct cli_args *args)
{
    struct cli_image tag;
    int code = read_present(args->client, args->items[0], &tag);

    return code != CLI_OK ? code : put_tag(args, &tag);
}

/* --- delete ----------------------------------------------------------------------------------- */

/* With its digest, so that a tag stays which has moved since it was shown. */
#define DELETION_OF(image)                                                                         \
    (&(struct cli_call){.method = "DELETE",                                                        \
                        .path = CLI_PATH("/api/v1/repositories/%s/tags?tag=%s&digest=%s",          \
                                         (image)->named, (image)->tag, (image)->digest)})

/* Try all, before any is deleted. changes gets one for each of the tags, whose number may be
 * smaller than that of the arguments: two names may stand for one. */
static int try_deletions(const struct cli_args *args, struct cli_image *tags, json_t *changes)
{
    json_t *seen = json_object();
    int code = CLI_OK;

    for (size_t i = 0; i < args->n && code == CLI_OK; i++) {
        struct cli_image *tag = &tags[json_array_size(changes)];
        json_t *trial = NULL, *change;

        code = read_present(args->client, args->items[i], tag);
        code = code != CLI_OK ? code : cli_dry_run(args->client, DELETION_OF(tag), &trial);
        change = json_pack("{s:s, s:s, s:s, s:{s:s}, s:n}", "kind", "tag", "name",
                           CLI_IMAGE_TEXT(tag), "action", "remove", "before", "digest", tag->digest,
                           "after");
        if (code == CLI_OK && json_object_get(seen, cli_text(change, "name")) == NULL) {
            json_object_set_new(seen, cli_text(change, "name"), json_true());
            json_array_append(changes, change);
        }
        json_decref(change);
        json_decref(trial);
    }
    json_decref(seen);
    return code;
}

/* Stops at the first failure; what was deleted until then is printed. */
static int delete_tags(const struct cli_client *client, const struct cli_image *tags,
                       const json_t *changes)
{
    json_t *document = json_pack("{s:[]}", "changes"), *done = json_object_get(document, "changes");
    int code = CLI_OK;

    for (size_t i = 0; i < json_array_size(changes); i++) {
        const char *name = CLI_IMAGE_TEXT(&tags[i]);

        code = cli_fetch(client, DELETION_OF(&tags[i]), NULL);
        if (code != CLI_OK) {
            break;
        }
        json_array_append(done, json_array_get(changes, i));
        if (cli_is_quiet()) {
            cli_line("%s", name);
        } else if (!cli_wants_data()) {
            cli_line("Deleted the tag %s. To undo:", name);
            cli_line("  caisson tag restore %s", name);
        }
    }
    if (cli_wants_data()) {
        cli_print_data(document);
    }
    json_decref(document);
    return code;
}

static int run_delete(const struct cli_args *args)
{
    struct cli_image *tags = memory_zero_array(args->n, sizeof *tags);
    json_t *changes = json_array();
    int code = try_deletions(args, tags, changes);
    size_t n = json_array_size(changes);

    if (code == CLI_OK) {
        code = cli_preview(args, changes,
                           n == 1 ? CLI_TEXT_OF("Delete the tag %s?", CLI_IMAGE_TEXT(tags))
                                  : CLI_TEXT_OF("Delete these %zu tags?", n));
    }
    if (code == CLI_OK && !args->is_dry_run) {
        code = delete_tags(args->client, tags, changes);
    }
    json_decref(changes);
    free(tags);
    return code;
}

/* --- expire ----------------------------------------------------------------------------------- */

static void print_end(const json_t *body)
{
    if (cli_is_quiet()) {
        cli_line("%s:%s", cli_text(body, "repository"), cli_text(body, "tag"));
    } else {
        cli_line("%s:%s expires at %s", cli_text(body, "repository"), cli_text(body, "tag"),
                 CLI_TIME(cli_time_of(json_object_get(body, "ends"))));
    }
}

static void name_cell(struct cli_table *table, const json_t *end)
{
    cli_table_cell(table, "%s:%s", cli_text(end, "repository"), cli_text(end, "tag"));
}

static void print_ends(const json_t *body)
{
    static const struct cli_column names[] = {{"TAG", NULL, name_cell}, {}};
    static const struct cli_column columns[] = {
        {"REPOSITORY", "repository"},
        {"TAG", "tag"},
        {"EXPIRES", "ends", cli_cell_time},
        {},
    };

    cli_table_list(cli_is_quiet() ? names : columns, json_object_get(body, "ends"));
}

int cli_expiring_list(const struct cli_args *args)
{
    struct cli_image name = {.repository = ""};
    int code = args->n == 1 ? cli_repository_read(args->client, args->items[0], &name) : CLI_OK;

    return code != CLI_OK
               ? code
               : cli_get(args->client, CLI_PATH("/api/v1/tag-ends?repository=%s", name.repository),
                         print_ends);
}

static const struct cli_option expire_options[] = {
    CLI_DURATION_OPTION("--for", given.lifetime),
    CLI_OPTION("--never", given.is_never),
    {},
};

static int run_expire(const struct cli_args *args)
{
    struct cli_change change = {.call = {.method = "DELETE"}};
    struct cli_image tag;
    int code;

    if ((given.lifetime != NULL) == given.is_never) {
        return cli_fail(CLI_USAGE, "specify either --for DURATION or --never");
    }
    code = cli_tag_read(args->client, args->items[0], &tag);
    if (code != CLI_OK) {
        return code;
    }
    change.name = CLI_IMAGE_TEXT(&tag);
    change.call.path = CLI_PATH("/api/v1/tag-ends?repository=%s&tag=%s", tag.repository, tag.tag);
    change.done = CLI_TEXT_OF("%s does not expire", change.name);
    if (!given.is_never) {
        change.call = (struct cli_call){"PUT", "/api/v1/tag-ends",
                                        json_pack("{s:s, s:s, s:s}", "repository", tag.repository,
                                                  "tag", tag.tag, "in", given.lifetime)};
        change.print = print_end;
    }
    return cli_change(args, &change);
}

#define IMAGE_OPTION "  --image IMAGE   an image in the same repository, by tag or digest\n"

const struct cli_command cli_tag_commands[] = {
    {"tag create", "add a tag to an image",
     "Usage: caisson tag create REPOSITORY:TAG --image IMAGE\n"
     "\n" IMAGE_OPTION "\n"
     "Creating a tag is treated as a push, so promotion-only stages reject it.\n"
     "\n"
     "Example:\n  caisson tag create dev/web:stable --image dev/web:1.0\n",
     CLI_ACTION(run_create, ONE_TAG, put_options, .changes = true)},
    {"tag update", "move a tag to another image",
     "Usage: caisson tag update REPOSITORY:TAG --image IMAGE\n"
     "\n" IMAGE_OPTION "\n"
     "The previous image is kept. To find it, use `caisson tag history`.\n"
     "\n"
     "Example:\n  caisson tag update dev/web:stable --image dev/web:1.1\n",
     CLI_ACTION(run_update, ONE_TAG, put_options, .changes = true)},
    {"tag delete", "delete tags, but not their images",
     "Usage: caisson tag delete REPOSITORY:TAG...\n"
     "\n"
     "If any tag does not exist or cannot be deleted, no tag is deleted. You can\n"
     "restore a tag with `caisson tag restore` for seven days, and after that as long\n"
     "as its image exists.\n"
     "\n"
     "Example:\n  caisson tag delete dev/web:pr-41 dev/web:pr-42\n",
     CLI_ACTION(run_delete, {1, CLI_ANY, "specify tags with their repository, such as dev/web:1.0"},
                .changes = true)},
    {"tag expire", "set or cancel the expiry of a tag",
     "Usage: caisson tag expire REPOSITORY:TAG [OPTIONS]\n"
     "\n"
     "  --for DURATION   delete the tag after this time, such as 14d or 36h\n"
     "  --never          cancel the expiry\n"
     "\n"
     "Promoting or leasing the image also cancels the expiry. An image can set its own\n"
     "expiry with the label or annotation quay.expires-after, such as 2w, but only\n"
     "where a retention rule may remove the tag. To list the tags that expire, run\n"
     "`caisson tag list --expiring`.\n"
     "\n"
     "Example:\n  caisson tag expire dev/web:pr-42 --for 14d\n",
     CLI_ACTION(run_expire, {1, 1, "specify one tag, such as dev/web:pr-42"}, expire_options,
                .changes = true)},
    {},
};
