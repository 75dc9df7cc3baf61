/* `caisson tag restore`, and the list of what can be restored. */

#include "base/bytes.h"
#include "base/clock.h"
#include "base/escape.h"
#include "cli/answers.h"
#include "cli/change.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/image_argument.h"
#include "cli/options.h"
#include "cli/output.h"
#include "cli/preview.h"
#include "cli/quantity.h"
#include "cli/report.h"
#include "cli/repositories/repositories.h"
#include "cli/table.h"
#include "store/catalog/content/deleted.h"

#include <string.h>

constexpr uint64_t DAY_MS = 24 * 3600 * 1000;

static struct {
    const char *since;
} given;

/* --- what was deleted ------------------------------------------------------------------------- */

static int fetch_deleted(const struct cli_client *client, const char *repository, const char *since,
                         json_t **out)
{
    struct cli_call call = {.method = "GET"};
    struct buffer escaped;

    *out = NULL;
    if (since != NULL && !cli_is_plain(since, ":+,", 40)) {
        return cli_fail(CLI_USAGE, "--since must be a time, or a duration such as 7d");
    }
    buffer_init(&escaped, CLI_URL_MAX);
    escape_append(&escaped, bytes_of_string(since != NULL ? since : ""));
    call.path =
        CLI_PATH("/api/v1/deleted?repository=%s&since=%s", repository, buffer_string(&escaped));
    buffer_release(&escaped);
    return cli_fetch(client, &call, out);
}

void cli_print_undo_heading(const json_t *answer)
{
    uint64_t until_ms = cli_time_of(json_object_get(answer, "until"));

    if (until_ms != 0) {
        cli_line("You can restore it until %s with:", CLI_TIME(until_ms));
    } else { /* Not all nodes are upgraded. */
        cli_line("To restore it before garbage collection removes its content, run:");
    }
}

static void print_deleted(const json_t *document)
{
    static const struct cli_column columns[] = {
        {"TAG", "tag", .blank = "-"},
        {"DIGEST", "digest", cli_cell_digest},
        {"DELETED", "time", cli_cell_time},
        {"BY", "by", .is_minor = true},
        {"RESTORABLE", "can_return", cli_cell_yes},
        {"UNTIL", "until", cli_cell_time},
        {},
    };

    cli_table_list(columns, json_object_get(document, "deleted"));
}

int cli_deleted_list(const struct cli_args *args, const char *repository, const char *since)
{
    json_t *document;
    int code = fetch_deleted(args->client, repository, since, &document);

    if (code == CLI_OK) {
        (cli_wants_data() ? cli_print_data : print_deleted)(document);
    }
    json_decref(document);
    return code;
}

/* --- one tag or image ------------------------------------------------------------------------- */

/* item: {"repository", "tag", "digest"}; the tag may be null. */
static const char *name_of(const json_t *item, char text[CLI_URL_MAX])
{
    const char *tag = cli_text(item, "tag");

    return cli_path(text, "%s%c%s", cli_text(item, "repository"), tag[0] != '\0' ? ':' : '@',
                    tag[0] != '\0' ? tag : cli_text(item, "digest"));
}

static void print_restored(const json_t *item)
{
    const json_t *taken = json_object_get(item, "taken_tags");
    const char *tag = cli_text(item, "tag");
    char name[CLI_URL_MAX];

    if (cli_is_quiet()) {
        cli_line("%s", name_of(item, name));
        return;
    }
    cli_line("%s%s%s is restored, at %s", cli_text(item, "repository"), tag[0] != '\0' ? ":" : "",
             tag, cli_text(item, "digest"));
    for (size_t i = 0; i < json_array_size(taken); i++) {
        const char *lost = json_string_value(json_array_get(taken, i));

        cli_line("  without the tag %s, which was pushed again with another image",
                 lost != NULL ? lost : "?");
    }
}

/* The tag or the digest may be "". */
static struct cli_call call_for(const char *repository, const char *tag, const char *digest)
{
    return (struct cli_call){.method = "POST",
                             .path = "/api/v1/undelete",
                             .body = json_pack("{s:s, s:s*, s:s*}", "repository", repository, "tag",
                                               tag[0] != '\0' ? tag : NULL, "digest",
                                               digest[0] != '\0' ? digest : NULL)};
}

/* The catalog does not record whether an attachment was deleted with its image or on purpose, as a
 * withdrawn signature is. So the user chooses which ones return. */
static void note_attachments(const struct cli_client *client, const struct cli_image *image)
{
    const struct cli_call call = {
        .method = "GET",
        .path = CLI_PATH("/api/v1/deleted?repository=%s&attached_to=%s", image->repository,
                         image->digest[0] != '\0' ? image->digest : image->tag),
        .is_quiet = true};
    struct cli_reply reply;
    bool is_known = cli_request(client, &call, &reply) == CLI_OK && reply.status == 200;
    const json_t *items = json_object_get(reply.body, "deleted");

    for (size_t i = 0; i < json_array_size(items) && is_known; i++) {
        const json_t *item = json_array_get(items, i);
        char name[CLI_URL_MAX];

        if (json_is_true(json_object_get(item, "can_return"))) {
            cli_note("an attachment that was deleted at %s was not restored; to restore it, run: "
                     "caisson tag restore %s",
                     cli_text(item, "time"), name_of(item, name));
        }
    }
    if (!is_known) {
        cli_note("if the image has deleted attachments, they were not restored: see `caisson tag "
                 "list %s --deleted`",
                 image->repository);
    }
    cli_reply_release(&reply);
}

/* An image returns with at most DELETED_TAGS_MAX tags, and without those that a user had deleted
 * before it. */
static void note_other_tags(const struct cli_client *client, const struct cli_image *image)
{
    json_t *document, *item;
    const char *since = "";
    int64_t n = 0;
    size_t i;

    if (fetch_deleted(client, image->repository, NULL, &document) != CLI_OK) {
        cli_note("the image is restored, but some of its tags may still be deleted");
    }
    json_array_foreach(json_object_get(document, "deleted"), i, item)
    {
        if (cli_text(item, "tag")[0] != '\0' &&
            strcmp(cli_text(item, "digest"), image->digest) == 0) {
            since = n++ == 0 || strcmp(cli_text(item, "time"), since) < 0 ? cli_text(item, "time")
                                                                          : since;
        }
    }
    if (n > 0) {
        cli_note("the image has %lld more deleted tag%s: see `caisson tag list %s --deleted`. To "
                 "restore everything that was deleted since the first of them, run: caisson tag "
                 "restore %s --since %s",
                 (long long)n, cli_plural(n), image->repository, image->repository, since);
    }
    json_decref(document);
}

static int restore_one(const struct cli_args *args, struct cli_image *image)
{
    int code = cli_image_recall(args->client, image);
    const char *name = CLI_IMAGE_TEXT(image);

    if (code != CLI_OK) {
        return code;
    }
    code = cli_change(
        args, &(struct cli_change){.call = call_for(image->repository, image->tag, image->digest),
                                   .name = name,
                                   .unchanged = CLI_TEXT_OF(
                                       "%s is not deleted, so there is nothing to restore.", name),
                                   .print = print_restored});
    if (code == CLI_OK && !args->is_dry_run) {
        if (image->tag[0] == '\0') {
            note_other_tags(args->client, image);
        }
        note_attachments(args->client, image);
    }
    return code;
}

/* --- all that a repository has lost ----------------------------------------------------------- */

static struct cli_call call_of(const char *repository, const json_t *item)
{
    return call_for(repository, cli_text(item, "tag"), cli_text(item, "digest"));
}

static json_t *batch_body(const char *repository, const json_t *batch)
{
    json_t *images = json_array(), *item;
    size_t i;

    json_array_foreach(batch, i, item)
    {
        json_array_append_new(images, json_pack("{s:O*, s:O*}", "tag", json_object_get(item, "tag"),
                                                "digest", json_object_get(item, "digest")));
    }
    return json_pack("{s:s, s:o}", "repository", repository, "images", images);
}

/* The server's refusal does not name the image, so this adds the name. */
static int restore_item(const struct cli_client *client, const char *repository, const json_t *item)
{
    const struct cli_call call = call_of(repository, item);
    struct cli_reply reply;
    int code = cli_request(client, &call, &reply);
    json_t *error = json_array_get(json_object_get(reply.body, "errors"), 0);
    char name[CLI_URL_MAX];

    if (error != NULL) {
        json_object_set_new(
            error, "message",
            json_sprintf("%s: %s", name_of(item, name), cli_text(error, "message")));
    }
    code = code != CLI_OK ? code : cli_reply_check(&reply);
    cli_reply_release(&reply);
    return code;
}

/* Restore the items of a batch, and append to done those that are. If the server refuses the batch,
 * each item gets its own chance and its own message. */
static int restore_batch(const struct cli_client *client, const char *repository,
                         const json_t *batch, json_t *done)
{
    const struct cli_call call = {
        .method = "POST", .path = "/api/v1/undelete/batch", .body = batch_body(repository, batch)};
    struct cli_reply reply;
    int code = cli_request(client, &call, &reply);
    bool is_whole = reply.status == 204;

    cli_reply_release(&reply);
    for (size_t i = 0; i < json_array_size(batch) && code != CLI_NO_QUORUM; i++) {
        json_t *item = json_array_get(batch, i);
        int last = is_whole ? CLI_OK : restore_item(client, repository, item);

        if (last != CLI_OK) {
            code = last;
            continue;
        }
        json_array_append(done, item);
        if (!cli_wants_data()) {
            print_restored(item);
        }
    }
    return code;
}

static int restore_all(const struct cli_client *client, const char *repository, const json_t *items)
{
    json_t *document = json_pack("{s:[]}", "restored");
    size_t n = json_array_size(items);
    int code = CLI_OK;

    for (size_t from = 0; from < n && code != CLI_NO_QUORUM; from += UNDELETE_MAX) {
        json_t *batch = json_array();
        int last;

        for (size_t i = from; i < n && i < from + UNDELETE_MAX; i++) {
            json_array_append(batch, json_array_get(items, i));
        }
        last = restore_batch(client, repository, batch, json_object_get(document, "restored"));
        code = last != CLI_OK ? last : code;
        json_decref(batch);
    }
    if (cli_wants_data()) {
        cli_print_data(document);
    }
    json_decref(document);
    return code;
}

/* The server tries the first item, for the caller's rights and the repository's rules. */
static int preview_all(const struct cli_args *args, const char *repository, const json_t *items)
{
    const struct cli_call first = call_of(repository, json_array_get(items, 0));
    json_t *trial, *changes = json_array();
    int code = cli_dry_run(args->client, &first, &trial);

    for (size_t i = 0; i < json_array_size(items); i++) {
        const json_t *item = json_array_get(items, i);
        char name[CLI_URL_MAX];

        json_array_append_new(changes,
                              json_pack("{s:s, s:s, s:s, s:n, s:{s:s}}", "kind",
                                        cli_text(item, "tag")[0] != '\0' ? "tag" : "image", "name",
                                        name_of(item, name), "action", "add", "before", "after",
                                        "digest", cli_text(item, "digest")));
    }
    code = code != CLI_OK ? code : cli_preview(args, changes, NULL);
    json_decref(changes);
    json_decref(trial);
    json_decref(first.body);
    return code;
}

/* An image that had lost its tags before `since` is listed only by those, and so is left out, even
 * if it was itself deleted later. chosen: the list since then. */
static void note_earlier(const char *repository, const json_t *all, const json_t *chosen)
{
    if (json_array_size(json_object_get(all, "deleted")) >
        json_array_size(json_object_get(chosen, "deleted"))) {
        cli_note("tags that were deleted earlier were not restored, and images that had only those "
                 "tags may still be missing: see `caisson tag list %s --deleted`",
                 repository);
    }
}

/* Fetch the deletions of the last day. If there are none, as after a weekend, fetch those of the
 * day before the last deletion that is still in its undo period. The caller owns *out. */
static int fetch_last_deleted(const struct cli_client *client, const char *repository, json_t **out)
{
    int code = fetch_deleted(client, repository, "1d", out);
    char since[CLOCK_TEXT_MAX];
    uint64_t last_ms = 0;
    const json_t *item;
    size_t i;

    if (code != CLI_OK || json_array_size(json_object_get(*out, "deleted")) > 0) {
        return code;
    }
    json_decref(*out);
    code = fetch_deleted(client, repository, "7d", out);
    json_array_foreach(json_object_get(*out, "deleted"), i, item)
    {
        uint64_t time_ms = cli_time_of(json_object_get(item, "time"));

        last_ms = time_ms > last_ms ? time_ms : last_ms;
    }
    if (last_ms <= DAY_MS) {
        return code;
    }
    json_decref(*out);
    clock_format(last_ms - DAY_MS, since);
    return fetch_deleted(client, repository, since, out);
}

static int restore_repository(const struct cli_args *args, const char *repository)
{
    json_t *document, *all = NULL, *items = json_array(), *item;
    int code = given.since != NULL ? fetch_deleted(args->client, repository, given.since, &document)
                                   : fetch_last_deleted(args->client, repository, &document);
    size_t n_lost = 0, i;

    if (code == CLI_OK) {
        code = fetch_deleted(args->client, repository, NULL, &all);
    }
    json_array_foreach(json_object_get(document, "deleted"), i, item)
    {
        if (json_is_true(json_object_get(item, "can_return"))) {
            json_array_append(items, item);
        } else {
            n_lost++;
        }
    }
    if (code == CLI_OK && json_array_size(items) == 0) {
        code = cli_fail(CLI_FAILED, "%s has no recently deleted tags that can be restored",
                        repository);
    } else if (code == CLI_OK) {
        code = args->is_dry_run ? preview_all(args, repository, items)
                                : restore_all(args->client, repository, items);
    }
    note_earlier(repository, all, document);
    if (code == CLI_OK && n_lost > 0) {
        code = cli_fail(CLI_FAILED,
                        "%zu more cannot be restored, because garbage collection removed the "
                        "content: see `caisson tag list %s --deleted`",
                        n_lost, repository);
    }
    json_decref(items);
    json_decref(all);
    json_decref(document);
    return code;
}

static int run_restore(const struct cli_args *args)
{
    struct cli_image image;
    int code = cli_image_split(args->client, args->items[0], &image);

    if (code != CLI_OK) {
        return code;
    }
    if (image.tag[0] != '\0' || image.digest[0] != '\0') {
        return given.since != NULL
                   ? cli_fail(CLI_USAGE, "--since can only be used to restore a whole repository")
                   : restore_one(args, &image);
    }
    return restore_repository(args, image.repository);
}

static const struct cli_option options[] = {CLI_DURATION_OPTION("--since", given.since), {}};

#define ONE_NAME {1, 1, "specify a repository, and optionally the tag or digest to restore"}

const struct cli_command cli_tag_restore_commands[] = {
    {"tag restore", "restore deleted tags, images or a repository",
     "Usage: caisson tag restore REPOSITORY[:TAG|@DIGEST] [OPTIONS]\n"
     "\n"
     "  --since TIME   for a whole repository, restore everything that was deleted\n"
     "                 since this time; default: 1d, or if nothing was deleted since\n"
     "                 then, one day before the last deletion\n"
     "\n"
     "Restores one tag, an image with up to 100 of its tags, or everything that was\n"
     "deleted from a repository. This works for seven days. To see what you can\n"
     "restore, and until when, run `caisson tag list --deleted`.\n"
     "\n"
     "Examples:\n"
     "  caisson tag restore dev/web:1.0\n"
     "  caisson tag restore dev/web --since 2h\n",
     CLI_ACTION(run_restore, ONE_NAME, options, .changes = true)},
    {},
};
