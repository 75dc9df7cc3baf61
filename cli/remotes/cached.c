/* The commands of `caisson remote` about its images: those that are cached, and those that are
 * missing. */

#include "base/json.h"
#include "cli/answers.h"
#include "cli/change.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/id_argument.h"
#include "cli/image_argument.h"
#include "cli/options.h"
#include "cli/output.h"
#include "cli/remotes/nodes.h"
#include "cli/remotes/remote.h"
#include "cli/report.h"
#include "cli/table.h"

#include <stdio.h>
#include <string.h>

static struct {
    const char *reason;
    bool lists_gone, lists_refused;
} given;

/* An image of a remote. */
struct target {
    char remote[64];
    const char *image; /* Without the remote's name: "library/nginx:1.27". */
};

/* From "hub/library/nginx:1.27", or the same as two arguments. CLI_USAGE after a message. */
static int read_target(const struct cli_args *args, struct target *out)
{
    const char *first = args->items[0];
    size_t size = args->n == 2 ? strlen(first) : strcspn(first, "/");

    snprintf(out->remote, sizeof out->remote, "%.*s", (int)size, first);
    out->image = args->n == 2 ? args->items[1] : first[size] == '/' ? first + size + 1 : "";
    return size < sizeof out->remote && remote_is_name(out->remote) && out->image[0] != '\0'
               ? CLI_OK
               : cli_usage(args);
}

/* {"reason"}, if one was given. NULL: after a message. */
static json_t *reason_body(void)
{
    json_t *body = json_pack("{s:s*}", "reason", given.reason);

    if (body == NULL) {
        (void)cli_fail(CLI_USAGE, "the reason is not valid UTF-8");
    }
    return body;
}

/* --- test, refresh ---------------------------------------------------------------------------- */

/* {"repository", "tag"} for "library/nginx:1.27". NULL: after a message. */
static json_t *image_body(const char *image)
{
    const char *colon = strrchr(image, ':');
    json_t *body = colon == NULL ? json_pack("{s:s}", "repository", image)
                                 : json_pack("{s:s#, s:s}", "repository", image,
                                             (int)(colon - image), "tag", colon + 1);

    if (body == NULL) {
        (void)cli_fail(CLI_USAGE, "the name is not valid UTF-8");
    }
    return body;
}

static void ok_cell(struct cli_table *table, const json_t *is_ok)
{
    if (json_is_boolean(is_ok)) {
        cli_table_cell(table, "%s", json_is_true(is_ok) ? "ok" : "FAILED");
    } else {
        cli_table_cell(table, "unknown");
    }
}

static void print_nodes(const json_t *nodes)
{
    static const struct cli_column columns[] = {
        {"NODE", "node"},
        {"", "ok", ok_cell},
        {"PROBLEM", "trouble"},
        {},
    };
    struct remote_nodes found;

    remote_nodes_read(nodes, &found);
    if (!cli_is_quiet()) {
        cli_line("%s", "");
        cli_table_list(columns, nodes);
    }
    if (found.unknown[0] != '\0') {
        cli_note(REMOTE_NODE_UNKNOWN, found.unknown);
    }
    if (found.failed[0] != '\0' && found.has_good) {
        cli_note(REMOTE_NODE_ADVICE, found.failed);
    }
}

static void print_check(const json_t *body)
{
    static const struct cli_column columns[] = {
        {"STEP", "step"},
        {"", "ok", ok_cell},
        {"RESULT", "text"},
        {},
    };

    cli_table_list(columns, json_object_get(body, "steps"));
    if (json_array_size(json_object_get(body, "nodes")) > 1) {
        print_nodes(json_object_get(body, "nodes"));
    }
}

static int judge_check(const json_t *reply)
{
    return json_is_true(json_object_get(reply, "ok")) ? CLI_OK : CLI_FAILED;
}

static void print_refresh(const json_t *reply)
{
    const char *warning = json_member_string(reply, "warning");

    if (cli_is_quiet()) {
        cli_line("%s", cli_text(reply, "digest"));
    } else {
        cli_line("%s:%s is %s", cli_text(reply, "repository"), cli_text(reply, "tag"),
                 cli_text(reply, "digest"));
    }
    if (warning != NULL) {
        cli_note("not confirmed: %s", warning);
    }
}

static int ask_upstream(const struct cli_args *args, const char *end, void (*print)(const json_t *),
                        int (*judge)(const json_t *))
{
    struct cli_call call = {.method = "POST", .timeout_ms = REMOTE_LONG_MS};
    struct target target;
    int code = read_target(args, &target);

    if (code != CLI_OK) {
        return code;
    }
    call.path = CLI_PATH(REMOTE_PATH "%s", target.remote, end);
    call.body = image_body(target.image);
    return call.body != NULL ? cli_show(args->client, &call, print, judge) : CLI_USAGE;
}

static int run_test(const struct cli_args *args)
{
    return ask_upstream(args, "/check", print_check, judge_check);
}

/* The test shows what the tag is at the registry, and stores nothing. */
static int run_refresh(const struct cli_args *args)
{
    return args->is_dry_run ? run_test(args) : ask_upstream(args, "/refresh", print_refresh, NULL);
}

/* --- tags ------------------------------------------------------------------------------------- */

static void print_gone(const json_t *body)
{
    static const struct cli_column columns[] = {
        {"REPOSITORY", "repository"},
        {"TAG", "tag"},
        {"DELETED SINCE", "since", cli_cell_time},
        {},
    };

    cli_table_list(columns, json_object_get(body, "gone"));
}

static int run_gone(const struct cli_args *args)
{
    return cli_get(args->client, CLI_PATH(REMOTE_PATH "/gone", args->items[0]), print_gone);
}

static void remedy_cell(struct cli_table *table, const json_t *entry)
{
    const char *reference = cli_text(entry, "reference");
    const char *place = json_member_string(entry, "promoted_to");

    if (place != NULL) {
        cli_table_cell(table, "nothing: it is %s:%s", place, reference);
    } else {
        cli_table_cell(table, "caisson promote %s%s%s --to %s", cli_text(entry, "repository"),
                       strchr(reference, ':') != NULL ? "@" : ":", reference,
                       cli_text_or(entry, "stage", "STAGE"));
    }
}

static void print_wanted(const json_t *body)
{
    static const struct cli_column columns[] = {
        {"USER", "user"},
        {"TIMES", "count", cli_cell_number},
        {"LAST", "last", cli_cell_time},
        {"PROMOTE IT WITH", .cell = remedy_cell},
        {},
    };

    cli_table_list(columns, json_object_get(body, "wanted"));
}

static int run_wanted(const struct cli_args *args)
{
    return cli_get(args->client, CLI_PATH(REMOTE_PATH "/wanted", args->items[0]), print_wanted);
}

static int run_tags(const struct cli_args *args)
{
    if (given.lists_gone == given.lists_refused) {
        return cli_fail(CLI_USAGE, "specify --deleted-upstream or --refused; `caisson tag list "
                                   "REPOSITORY` lists the cached tags");
    }
    return given.lists_gone ? run_gone(args) : run_wanted(args);
}

/* --- block, unblock --------------------------------------------------------------------------- */

/* The text after the last '@', or all of it. */
static const char *digest_part(const char *image)
{
    const char *at = strrchr(image, '@');

    return at != NULL ? at + 1 : image;
}

static int block(const struct cli_args *args, const char *remote, const char *digest)
{
    struct cli_change change = {
        .call = {.method = "POST",
                 .path = CLI_PATH(REMOTE_PATH "/drops", remote),
                 .body = reason_body(),
                 .timeout_ms = REMOTE_LONG_MS},
        .name = digest,
        .done = CLI_TEXT_OF("%s is removed from %s and blocked.", digest, remote),
        .question = CLI_TEXT_OF(
            "Remove it from all repositories of %s, with its tags, and block it?", remote)};

    if (change.call.body == NULL) {
        return CLI_USAGE;
    }
    cli_add_text(change.call.body, "digest", digest);
    return cli_change(args, &change);
}

static int unblock(const struct cli_args *args, const char *remote, const char *digest)
{
    const struct cli_change change = {
        .call = {.method = "DELETE",
                 .path = CLI_PATH(REMOTE_PATH "/drops/%s", remote, digest),
                 .timeout_ms = REMOTE_LONG_MS},
        .name = digest,
        .done = CLI_TEXT_OF("%s is no longer blocked.", digest)};

    return cli_change(args, &change);
}

static int run_block(const struct cli_args *args)
{
    struct cli_image image;
    struct target target;
    int code = read_target(args, &target);
    bool is_digest;

    if (code != CLI_OK) {
        return code;
    }
    is_digest = strpbrk(target.image, "/@:") == NULL || strncmp(target.image, "sha256:", 7) == 0 ||
                strncmp(target.image, "sha512:", 7) == 0;
    code = cli_image_read(
        args->client, is_digest ? target.image : CLI_TEXT_OF("%s/%s", target.remote, target.image),
        &image);
    return code != CLI_OK ? code : block(args, target.remote, image.digest);
}

/* A blocked image is gone, so only the list of blocks can complete its digest. */
static int run_unblock(const struct cli_args *args)
{
    struct cli_id_kind kind = {"blocked digest", .key = "digest"};
    json_t *answer, *drop = NULL;
    struct target target;
    int code = read_target(args, &target);

    if (code != CLI_OK) {
        return code;
    }
    code = cli_fetch(
        args->client,
        &(struct cli_call){.method = "GET", .path = CLI_PATH(REMOTE_PATH "/drops", target.remote)},
        &answer);
    kind.lister = CLI_TEXT_OF("remote show %s", target.remote);
    code = code != CLI_OK ? code
                          : cli_id_find(&kind, json_object_get(answer, "drops"),
                                        digest_part(target.image), &drop);
    code = code != CLI_OK ? code : unblock(args, target.remote, cli_text(drop, "digest"));
    json_decref(answer);
    return code;
}

/* --- freeze, unfreeze ------------------------------------------------------------------------- */

static int run_unfreeze(const struct cli_args *args)
{
    const char *name = args->items[0];
    const struct cli_change change = {
        .call = {.method = "DELETE", .path = CLI_PATH(REMOTE_PATH "/freeze", name)},
        .name = name,
        .done = CLI_TEXT_OF("The tags of %s follow the upstream registry again.", name)};

    return cli_change(args, &change);
}

static int run_freeze(const struct cli_args *args)
{
    const char *name = args->items[0];
    struct cli_change change = {
        .call = {.method = "PUT", .path = CLI_PATH(REMOTE_PATH "/freeze", name)},
        .name = name,
        .done = CLI_TEXT_OF("The tags of %s are frozen, and no longer move.", name)};

    change.call.body = reason_body();
    return change.call.body != NULL ? cli_change(args, &change) : CLI_USAGE;
}

/* --- the commands ----------------------------------------------------------------------------- */

#define ONE_IMAGE {1, 2, "specify a remote and an image, such as hub/library/nginx:1.27"}

static const struct cli_option tags_options[] = {CLI_OPTION("--deleted-upstream", given.lists_gone),
                                                 CLI_OPTION("--refused", given.lists_refused),
                                                 {}};
static const struct cli_option reason_options[] = {CLI_OPTION("--reason", given.reason), {}};

const struct cli_command cli_cached_commands[] = {
    {"remote test", "test a pull from the upstream registry",
     "Usage: caisson remote test NAME/REPOSITORY[:TAG]\n"
     "\n"
     "Tests each step of a pull (login, tag, manifest, content and signatures) on\n"
     "every node, but stores nothing. A registry with rate limits may count two pulls\n"
     "for each node. The exit code is 1 if a step failed on any node. A node that\n"
     "cannot be asked is listed as unknown.\n"
     "\n"
     "Example:\n  caisson remote test hub/library/nginx\n",
     CLI_ACTION(run_test, ONE_IMAGE)},
    {"remote refresh", "check a tag at the upstream registry now",
     "Usage: caisson remote refresh NAME/REPOSITORY[:TAG]\n"
     "\n"
     "Without a refresh, a cached tag is used for the duration set with --fresh, or\n"
     "forever if it matches --fixed. A dry run is the same as `caisson remote test`.\n"
     "\n"
     "Example:\n  caisson remote refresh hub/library/nginx:1.27\n",
     CLI_ACTION(run_refresh, ONE_IMAGE, .changes = true)},
    {"remote tags", "list rejected pulls, or tags deleted upstream",
     "Usage: caisson remote tags NAME [OPTIONS]\n"
     "\n"
     "  --deleted-upstream   tags that were deleted upstream; the cluster serves them\n"
     "                       for the duration set with --keep-gone\n"
     "  --refused            pulls that were rejected because of --direct no, with the\n"
     "                       command that promotes each image; a restart clears this\n"
     "                       list\n"
     "\n"
     "Example:\n  caisson remote tags hub --deleted-upstream\n",
     CLI_ACTION(run_tags, ONE_REMOTE, tags_options)},
    {"remote block", "remove an image from a remote, and block it",
     "Usage: caisson remote block NAME/IMAGE [OPTIONS]\n"
     "       caisson remote block NAME DIGEST [OPTIONS]\n"
     "\n"
     "  --reason TEXT   a reason to display in `caisson remote show`\n"
     "\n"
     "No node serves the image's digest from any repository of the remote until you\n"
     "unblock it. Promoted images are not affected: see `caisson image quarantine`.\n"
     "\n"
     "Example:\n"
     "  caisson remote block hub/library/nginx:1.27 --reason 'has a backdoor'\n",
     CLI_ACTION(run_block, ONE_IMAGE, reason_options, .changes = true)},
    {"remote unblock", "let a remote serve a blocked digest again",
     "Usage: caisson remote unblock NAME DIGEST\n"
     "\n"
     "`caisson remote show` lists the blocked digests; a prefix is enough.\n"
     "\n"
     "Example:\n  caisson remote unblock hub 6af7c1\n",
     CLI_ACTION(run_unblock, {1, 2, "specify a remote and one of its blocked digests"},
                .changes = true)},
    {"remote freeze", "stop the tags of a remote from moving",
     "Usage: caisson remote freeze NAME [OPTIONS]\n"
     "\n"
     "  --reason TEXT   a reason to display in `caisson remote show`\n"
     "\n"
     "Cached tags keep their images, even if the upstream registry moves them.\n"
     "\n"
     "Example:\n  caisson remote freeze hub --reason 'attack on the official images'\n",
     CLI_ACTION(run_freeze, ONE_REMOTE, reason_options, .changes = true)},
    {"remote unfreeze", "let a remote's tags follow the upstream again",
     "Usage: caisson remote unfreeze NAME\n\nExample:\n  caisson remote unfreeze hub\n",
     CLI_ACTION(run_unfreeze, ONE_REMOTE, .changes = true)},
    {},
};
