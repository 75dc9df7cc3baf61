/* `caisson image export`: images as a file, for air-gapped networks. */

#include "base/bytes.h"
#include "base/capped.h"
#include "base/digest.h"
#include "base/digest_set.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/text/platform.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/image_argument.h"
#include "cli/options.h"
#include "cli/output.h"
#include "cli/parallel.h"
#include "cli/progress.h"
#include "cli/quantity.h"
#include "cli/report.h"
#include "cli/transfer/counted.h"
#include "cli/transfer/export_plan.h"
#include "cli/transfer/layout_files.h"
#include "cli/transfer/layout_writer.h"
#include "cli/transfer/registry_source.h"
#include "cli/transfer/signed_list.h"
#include "cli/transfer/source.h"
#include "cli/transfer/target.h"
#include "store/catalog/remotes/remote_settings.h"

#include <stdlib.h>
#include <sys/stat.h>

constexpr int SIGNED_AT_ONCE = 400; /* Images: EXPORT_IMAGES_MAX in node/api/exports/exports.h. */
constexpr int ATTEMPTS = 5; /* To get a list whose tags do not change before it is signed. */
constexpr uint64_t ROOM_KEPT = 1 << 20; /* Space for headers and lists. */
/* A larger blob is requested only in its turn, so that the node does not wait for us to read it. */
constexpr uint64_t AHEAD_MAX = 4 << 20;

static struct {
    const char *to, *base;
    struct cli_list platforms;
} given;

static const char *const export_usage =
    "Usage: caisson image export IMAGE... --to FILE [OPTIONS]\n"
    "\n"
    "  --to FILE           the output file, or a directory if the path is an existing\n"
    "                      directory or ends with '/'\n"
    "  --base FILE         omit the layers that are in this earlier export\n"
    "  --platform OS/ARCH  export only this platform, such as linux/arm64;\n"
    "                      repeatable. An image without all its platforms gets a\n"
    "                      different digest when it is imported\n"
    "\n"
    "Writes images to a file, with all platforms, signatures, SBOMs and other\n"
    "attachments, and a list signed by the cluster. The file is an OCI image layout,\n"
    "which `caisson image import`, podman and skopeo can read. If the export is\n"
    "interrupted, run the command again to resume.\n"
    "\n"
    "IMAGE may also be a repository, for all its tags, or a pattern such as 'apps/**'\n"
    "or 'apps/**:1.4'. Matching repositories that do not have the image are reported\n"
    "and skipped. An argument that matches nothing is an error.\n"
    "\n"
    "Example:\n"
    "  caisson image export apps/web:1.4 'base/**' --to bundle.tar\n";

struct export {
    struct cli_client client;
    struct target *cluster;
    struct source *source; /* The cluster as a source. */
    struct digest_set elsewhere;
    struct remote_names platforms;
    struct export_plan plan;
    json_t *envelopes; /* Signed by the cluster. */
    struct layout_writer *writer;
    struct progress progress;
};

/* --- planning --------------------------------------------------------------------------------- */

static void add_elsewhere(void *data, const struct digest *digest, uint64_t size)
{
    (void)size;
    digest_set_add(data, digest);
}

/* Do both names lead to the same file? The new export would then overwrite the one that it is based
 * on. */
static bool is_same(const char *a, const char *b)
{
    struct stat left, right;

    return stat(a, &left) == 0 && stat(b, &right) == 0 && left.st_dev == right.st_dev &&
           left.st_ino == right.st_ino;
}

static enum error read_base(struct export *export, struct reason *why)
{
    struct layout_files *files;
    enum error error;

    if (given.base == NULL) {
        return OK;
    }
    if (is_same(given.base, given.to)) {
        return fail(why, ERROR_INVALID,
                    "--to and --base are the same: the new export needs the old one");
    }
    error = layout_files_open(given.base, &files, why);
    if (error != OK) {
        return error;
    }
    error = layout_blobs_each(files, add_elsewhere, &export->elsewhere, why);
    if (error == OK) {
        error = layout_left_out_each(files, add_elsewhere, &export->elsewhere, why);
    }
    layout_files_close(files);
    return error;
}

/* Have the next images signed. CLI_OK with *moved: a tag has changed meanwhile. */
static int sign_some(struct export *export, size_t from, bool *moved)
{
    json_t *some = json_array(), *platforms = export->platforms.n > 0 ? json_array() : NULL;
    struct cli_call call = {.method = "POST", .path = "/api/v1/exports"};
    struct cli_reply reply;
    int code;

    for (size_t i = from; i < from + SIGNED_AT_ONCE; i++) {
        json_array_append(some, json_array_get(export->plan.images, i));
    }
    for (size_t i = 0; i < export->platforms.n; i++) {
        json_array_append_new(platforms, json_string(export->platforms.items[i]));
    }
    call.body = json_pack("{s:o, s:o*}", "images", some, "platforms", platforms);
    code = cli_request(&export->client, &call, &reply);
    *moved = code == CLI_OK && reply.status == 412;
    if (code == CLI_OK && !*moved) {
        code = cli_reply_check(&reply);
    }
    if (code == CLI_OK && !*moved) {
        json_array_append(export->envelopes, reply.body);
    }
    cli_reply_release(&reply);
    return code;
}

/* Plan the export, and have its list signed. Starts again if tags change meanwhile. */
static int plan(struct export *export, const struct cli_args *args)
{
    const struct export_request request = {.source = export->source,
                                           .arguments = args->items,
                                           .n = args->n,
                                           .platforms = &export->platforms,
                                           .elsewhere = &export->elsewhere};

    for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
        struct reason why = {""};
        bool moved = false;
        enum error error;
        int code = CLI_OK;

        export_plan_release(&export->plan);
        json_array_clear(export->envelopes);
        error = export_plan_make(&request, &export->plan, &why);
        if (error != OK) {
            return cli_fail_with(error, &why);
        }
        if (json_array_size(export->plan.images) > LAYOUT_IMAGES_MAX) {
            return cli_fail(CLI_FAILED,
                            "an export can contain at most %u images: specify fewer repositories",
                            LAYOUT_IMAGES_MAX);
        }
        if (args->is_dry_run) {
            return CLI_OK;
        }
        for (size_t i = 0; i < json_array_size(export->plan.images) && code == CLI_OK && !moved;
             i += SIGNED_AT_ONCE) {
            code = sign_some(export, i, &moved);
        }
        if (code != CLI_OK || !moved) {
            return code;
        }
    }
    return cli_fail(CLI_CONFLICT,
                    "tags change faster than they can be read: specify individual tags");
}

/* --- copying ---------------------------------------------------------------------------------- */

/* Items are requested in parallel, but written in turn, so that the file is always the same. */

static enum error copy_manifest(struct export *export, const struct export_item *item,
                                struct reason *why)
{
    struct source_manifest manifest = {.media_type = ""};
    char text[DIGEST_TEXT_MAX];
    enum error error;

    digest_format(&item->digest, text);
    error = export->source->kind->manifest(export->source, item->repository, text, &manifest, why);
    error = error != OK ? error : parallel_await_turn();
    if (error == OK) {
        error = layout_writer_put(export->writer, &item->digest, buffer_view(&manifest.body), why);
    }
    buffer_release(&manifest.body);
    return error;
}

static enum error copy_blob(struct export *export, const struct export_item *item,
                            struct progress_item *progress, struct reason *why)
{
    struct source_stream *stream = NULL;
    enum error error = item->size > AHEAD_MAX ? parallel_await_turn() : OK;

    if (error == OK) {
        error = export->source->kind->blob(export->source, item->repository, &item->digest,
                                           item->size, 0, &stream, why);
    }
    if (error == OK) {
        stream = counted_stream(stream, 0, progress);
        error = parallel_await_turn();
        error = error != OK
                    ? error
                    : layout_writer_take(export->writer, &item->digest, item->size, stream, why);
        stream->close(stream);
    }
    return error == ERROR_NOT_FOUND && item->is_external ? OK : error;
}

/* Marks the files of an earlier attempt, which need no further space. */
static enum error check_room(struct export *export, struct reason *why)
{
    uint64_t needed = ROOM_KEPT, room = layout_writer_room(export->writer);

    for (size_t i = 0; i < export->plan.n; i++) {
        struct export_item *item = &export->plan.items[i];

        item->is_written = layout_writer_has(export->writer, &item->digest, item->size);
        needed = capped_add(needed, item->is_written ? 0 : item->size);
    }
    return needed <= room
               ? OK
               : fail(why, ERROR_FULL, "%s: %s are needed, and the disk has only %s free", given.to,
                      CLI_SIZE(needed), CLI_SIZE(room));
}

static enum error copy_item_cb(void *data, size_t i, struct reason *why)
{
    struct export *export = data;
    const struct export_item *item = &export->plan.items[i];
    struct progress_item progress = {.progress = &export->progress};
    char text[DIGEST_TEXT_MAX];
    enum error error = OK;

    if (!item->is_written) {
        error = item->is_manifest ? copy_manifest(export, item, why)
                                  : copy_blob(export, item, &progress, why);
    }
    if (error != OK) {
        digest_format(&item->digest, text);
        reason_prefix(why, "%s@%s", item->repository, text);
    }
    progress_item_seek(&progress, item->size);
    return error;
}

static enum error copy_all(struct export *export, struct reason *why)
{
    enum error error = check_room(export, why);

    progress_begin(&export->progress, "Exporting", export->plan.bytes);
    error = error != OK ? error : parallel_run(export->plan.n, copy_item_cb, export, why);
    progress_end(&export->progress);
    return error;
}

static enum error finish(struct export *export, struct reason *why)
{
    json_t *index = json_pack("{s:i, s:s, s:O}", "schemaVersion", 2, "mediaType",
                              "application/vnd.oci.image.index.v1+json", "manifests",
                              export->plan.index);
    json_t *list = json_pack("{s:O}", "signed", export->envelopes);
    struct bytes files[LAYOUT_NAMES] = {[LAYOUT_MARK] = BYTES_LITERAL(LAYOUT_VERSION)};
    struct buffer index_text, list_text;
    enum error error;

    buffer_init(&index_text, LAYOUT_INDEX_MAX);
    buffer_init(&list_text, SIGNED_LIST_MAX);
    json_write(&index_text, index);
    json_write(&list_text, list);
    files[LAYOUT_INDEX] = buffer_view(&index_text);
    files[LAYOUT_LIST] = buffer_view(&list_text);
    files[LAYOUT_LEFT_OUT] = buffer_view(&export->plan.left_out);
    error = buffer_status(&index_text) != OK || buffer_status(&list_text) != OK
                ? fail(why, ERROR_TOO_LARGE, "there are too many images for one export")
                : layout_writer_finish(export->writer, files, why);
    buffer_release(&index_text);
    buffer_release(&list_text);
    json_decref(index);
    json_decref(list);
    return error;
}

/* --- the command ------------------------------------------------------------------------------ */

static void report(const struct export *export, bool is_dry_run)
{
    const struct export_plan *plan = &export->plan;
    size_t images = json_array_size(plan->images);

    if (cli_wants_data()) {
        json_t *body = json_pack("{s:s, s:I, s:I, s:I, s:I, s:O}", "file", given.to, "images",
                                 (json_int_t)images, "blobs", (json_int_t)plan->n, "bytes",
                                 (json_int_t)plan->bytes, "left_out", (json_int_t)plan->n_left_out,
                                 "skipped", plan->skipped);

        cli_print_data(body);
        json_decref(body);
        return;
    }
    for (size_t i = 0; i < json_array_size(plan->skipped); i++) {
        cli_note("skipped %s", json_string_value(json_array_get(plan->skipped, i)));
    }
    if (cli_is_quiet()) {
        cli_line("%s", given.to);
        return;
    }
    cli_line("%s %s %zu image%s and attachments, %s", given.to, is_dry_run ? "would have" : "has",
             images, cli_plural((int64_t)images), CLI_SIZE(plan->bytes));
    if (plan->n_left_out > 0) {
        cli_line("%zu layer%s omitted (already in %s)", plan->n_left_out,
                 plan->n_left_out == 1 ? " was" : "s were", given.base);
    }
    if (is_dry_run) {
        cli_line("This was a dry run: nothing was written.");
    }
}

static int run_all(struct export *export, const struct cli_args *args)
{
    struct reason why = {""};
    enum error error = read_base(export, &why);
    int code;

    if (error == OK) {
        error = target_open(&export->client, &export->cluster, &why);
    }
    if (error != OK) {
        return error == ERROR_INVALID ? cli_fail(CLI_USAGE, "%s", why.text)
                                      : cli_fail_with(error, &why);
    }
    export->source = registry_source_on(target_endpoint(export->cluster));
    code = plan(export, args);
    if (code != CLI_OK) {
        return code;
    }
    if (!args->is_dry_run) {
        error = layout_writer_open(given.to, &export->plan.wanted, &export->writer, &why);
        error = error != OK ? error : copy_all(export, &why);
        error = error != OK ? error : finish(export, &why);
    }
    if (error != OK) {
        return cli_fail_with(error, &why);
    }
    report(export, args->is_dry_run);
    return CLI_OK;
}

static const struct cli_option options[] = {
    CLI_OPTION("--to", given.to),
    CLI_OPTION("--base", given.base),
    CLI_OPTION("--platform", given.platforms),
    {},
};

static int read_platforms(struct remote_names *out)
{
    for (size_t i = 0; i < given.platforms.n; i++) {
        const char *text = given.platforms.items[i];
        size_t k = 0;

        if (!platform_is_valid(text) || strchr(text, ',') != NULL) {
            return cli_fail(CLI_USAGE,
                            "--platform requires one platform, such as linux/amd64 or "
                            "linux/arm/v7, not '%.100s'",
                            text);
        }
        while (k < out->n && strcmp(out->items[k], text) != 0) {
            k++;
        }
        if (k == out->n) {
            out->items[out->n++] = text;
        }
    }
    return CLI_OK;
}

static int run_export(const struct cli_args *args)
{
    struct export export = {.client = *args->client};
    int code;

    if (given.to == NULL || given.to[0] == '\0') {
        return cli_usage(args);
    }
    code = read_platforms(&export.platforms);
    if (code != CLI_OK) {
        return code;
    }
    export.envelopes = json_array();
    code = run_all(&export, args);
    layout_writer_close(export.writer);
    export_plan_release(&export.plan);
    digest_set_release(&export.elsewhere);
    json_decref(export.envelopes);
    if (export.source != NULL) {
        export.source->kind->close(export.source);
    }
    target_close(export.cluster);
    return code;
}

/* Without a repository, a few hex digits are rather the name of one. */
static bool has_digest(const char *text)
{
    return strchr(text, '@') != NULL || strncmp(text, "sha256:", 7) == 0 ||
           (strlen(text) >= 12 && text[strspn(text, "0123456789abcdef")] == '\0');
}

/* *out: the argument as export_choices_read() takes it, to be freed. */
static int spell_out(const struct cli_client *client, const char *text, char **out)
{
    struct cli_image image;
    int code;

    if (strchr(text, '*') != NULL) {
        *out = memory_string(text);
        return CLI_OK;
    }
    code = has_digest(text) ? cli_image_locate(client, text, &image)
                            : cli_image_split(client, text, &image);
    if (code == CLI_OK && image.digest[0] != '\0') {
        *out = memory_string(CLI_PATH("%s@%s", image.repository, image.digest));
    } else if (code == CLI_OK) {
        *out = memory_string(
            CLI_PATH("%s%s%s", image.repository, image.tag[0] != '\0' ? ":" : "", image.tag));
    }
    return code;
}

static int run_image_export(const struct cli_args *args)
{
    char **items = memory_zero_array(args->n, sizeof *items);
    struct cli_args whole = *args;
    int code = CLI_OK;

    for (size_t i = 0; i < args->n && code == CLI_OK; i++) {
        code = spell_out(args->client, args->items[i], &items[i]);
    }
    whole.items = items;
    code = code == CLI_OK ? run_export(&whole) : code;
    for (size_t i = 0; i < args->n; i++) {
        free(items[i]);
    }
    free(items);
    return code;
}

#define NAME_IMAGES "specify what to export, REPOSITORY or REPOSITORY:TAG, and --to FILE"

static_assert(CLI_LIST_MAX <= REMOTE_NAMES_MAX, "all platforms fit");

const struct cli_command cli_export_commands[] = {
    {"image export", "write images to a file, for an air-gapped network", export_usage,
     CLI_ACTION(run_image_export, {1, CLI_ANY, NAME_IMAGES}, options, .changes = true)},
    {},
};
