#include "base/json.h"
#include "cli/answers.h"
#include "cli/change.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/image_argument.h"
#include "cli/output.h"
#include "cli/promotion/promotion.h"
#include "cli/promotion/rollback_request.h"
#include "cli/promotion/stage_argument.h"
#include "cli/report.h"
#include "store/catalog/name.h"

#include <stdio.h>
#include <string.h>

/* `caisson image withdraw`. It is a rollback that does not hold automatic promotions. */

constexpr unsigned SHOWN_MAX = 20; /* Releases and tags, before the question. */

static struct {
    const char *pipeline, *reason, *wait, *key;
    bool deletes_tags;
} given;

struct withdrawing {
    struct cli_rollback rollback;
    struct cli_image image; /* Only its repository is set for a retirement. */
    char pipeline[CLI_NAME_MAX], stage[CLI_NAME_MAX];
    bool is_retirement;
    json_t *choice; /* What the server knows about the named release, or NULL. */
};

/* The tags and even the image may be gone after the first run, so only the record can tell. If this
 * request fails, the others say why. */
static bool is_done(const struct cli_args *args, struct withdrawing *withdrawing)
{
    const struct cli_image *image = &withdrawing->image;
    const struct cli_call call = {
        .method = "GET",
        .path = CLI_PATH("/api/v1/environments/"
                         "%s?pipeline=%s&rollback=true&choose=true&repository=%s&release=%s",
                         withdrawing->stage, withdrawing->pipeline, image->repository,
                         image->digest[0] != '\0' ? image->digest : image->tag),
        .is_quiet = true};
    struct cli_reply reply;
    json_t *choice = cli_request(args->client, &call, &reply) == CLI_OK
                         ? json_object_get(reply.body, "choice")
                         : NULL;
    bool is_withdrawn =
        strcmp(cli_text(choice, "outcome"), "withdrawn") == 0 &&
        (!given.deletes_tags || json_array_size(json_object_get(choice, "tags")) == 0);

    withdrawing->choice = json_incref(choice);
    cli_reply_release(&reply);
    return is_withdrawn;
}

static void say_nothing_changed(const struct cli_args *args, const struct withdrawing *withdrawing)
{
    cli_note("nothing to withdraw, so nothing changed: %s %s", args->items[0],
             withdrawing->is_retirement ? "has no tags" : "is withdrawn already");
    if (cli_wants_data()) {
        json_t *nothing = json_pack("{s:[], s:[]}", "withdrawn", "deleted_tags");

        cli_print_data(nothing);
        json_decref(nothing);
    }
}

/* The image is not looked up yet, unless its repository is not known otherwise. */
static int read_argument(const struct cli_args *args, struct withdrawing *withdrawing)
{
    const char *text = args->items[0];

    withdrawing->is_retirement = repository_name_is_valid(bytes_of_string(text));
    if (!withdrawing->is_retirement) {
        return strchr(text, '@') != NULL ? cli_image_split(args->client, text, &withdrawing->image)
                                         : cli_image_name(args->client, text, &withdrawing->image);
    }
    if (!given.deletes_tags) {
        return cli_fail(CLI_USAGE,
                        "specify one release, such as %s:1.4.2, or add --delete-tags to retire the "
                        "whole service",
                        text);
    }
    snprintf(withdrawing->image.repository, sizeof withdrawing->image.repository, "%s", text);
    return CLI_OK;
}

/* An image that has an earlier release too keeps the tags of that one. */
static bool is_own_tag(const struct withdrawing *withdrawing, const json_t *tag)
{
    return strcmp(cli_text(tag, "digest"), withdrawing->image.digest) == 0 &&
           (json_object_get(withdrawing->choice, "name") == NULL ||
            json_list_has(json_object_get(withdrawing->choice, "tags"),
                          json_member_bytes(tag, "name")));
}

/* content: the stage's tags in the repository, whose name may be another than the user gave. */
static void add_images(struct withdrawing *withdrawing, const json_t *content)
{
    const json_t *repository = json_array_get(json_object_get(content, "repositories"), 0), *tag;
    const char *name = repository != NULL ? cli_text(repository, "name")
                                          : withdrawing->image.repository;
    struct cli_rollback *rollback = &withdrawing->rollback;
    json_t *seen = json_object();
    size_t i;

    if (!withdrawing->is_retirement) {
        cli_rollback_withdraw(rollback, name, withdrawing->image.digest,
                              cli_text_or(withdrawing->choice, "name", NULL));
    }
    json_array_foreach(json_object_get(repository, "tags"), i, tag)
    {
        const char *digest = cli_text(tag, "digest");

        if (withdrawing->is_retirement && json_object_get(seen, digest) == NULL) {
            json_object_set_new(seen, digest, json_true());
            cli_rollback_withdraw(rollback, name, digest, NULL);
        }
        if (given.deletes_tags && (withdrawing->is_retirement || is_own_tag(withdrawing, tag))) {
            cli_rollback_delete_tag(rollback, name, digest, cli_text(tag, "name"));
        }
    }
    json_decref(seen);
}

static int make_plan(const struct cli_args *args, struct withdrawing *withdrawing)
{
    const char *repository = withdrawing->image.repository;
    json_t *content = NULL;
    bool is_named = json_object_get(withdrawing->choice, "name") != NULL;
    int code = withdrawing->is_retirement || is_named
                   ? CLI_OK
                   : cli_image_locate(args->client, args->items[0], &withdrawing->image);

    if (is_named) { /* The stage may have the release without a tag of that name. */
        snprintf(withdrawing->image.digest, sizeof withdrawing->image.digest, "%s",
                 cli_text(withdrawing->choice, "digest"));
    }
    if (code == CLI_OK) {
        const struct cli_call call = {
            .method = "GET",
            .path = CLI_PATH("/api/v1/environments/%s?pipeline=%s&repository=%s",
                             withdrawing->stage, withdrawing->pipeline, repository)};

        code = cli_fetch(args->client, &call, &content);
    }
    if (code == CLI_OK) {
        add_images(withdrawing, content);
        json_object_update_new(withdrawing->rollback.body,
                               json_pack("{s:O*, s:b}", "preview_index",
                                         is_named ? NULL : json_object_get(content, "raft_index"),
                                         "retire", withdrawing->is_retirement));
    }
    json_decref(content);
    return code;
}

/* The entries of this list in all promotions. The caller owns the result. */
static json_t *collect(const json_t *promotions, const char *key)
{
    json_t *all = json_array();

    for (size_t i = 0; i < json_array_size(promotions); i++) {
        json_array_extend(all, json_object_get(json_array_get(promotions, i), key));
    }
    return all;
}

static void show_deleted(const json_t *tags)
{
    for (size_t i = 0; i < json_array_size(tags) && i < SHOWN_MAX; i++) {
        const json_t *tag = json_array_get(tags, i);

        cli_note("deletes the tag %s:%s", cli_text(tag, "repository"), cli_text(tag, "tag"));
    }
    if (json_array_size(tags) > SHOWN_MAX) {
        cli_note("and %zu more tags", json_array_size(tags) - SHOWN_MAX);
    }
}

/* promotions: the dry runs of the plan. */
static int confirm_and_request(const struct cli_args *args, const struct withdrawing *withdrawing,
                               const json_t *promotions)
{
    json_t *withdrawn = collect(promotions, "withdrawn"), *stops = collect(promotions, "stops");
    json_t *deleted = collect(promotions, "deleted_tags");
    int code = CLI_OK;

    if (json_array_size(deleted) == 0 &&
        !json_is_true(json_object_get(withdrawing->choice, "is_predicted")) &&
        (json_array_size(withdrawn) == 0 ||
         json_is_true(json_object_get(json_array_get(withdrawn, 0), "is_withdrawn")))) {
        say_nothing_changed(args, withdrawing);
    } else {
        if (cli_asks(args)) {
            show_deleted(deleted);
        }
        cli_rollback_note_stops(stops);
        code = cli_confirm(args, withdrawing->is_retirement
                                     ? CLI_TEXT_OF("Retire %s, and withdraw its %zu release%s?",
                                                   args->items[0], json_array_size(withdrawn),
                                                   cli_plural((int64_t)json_array_size(withdrawn)))
                                     : CLI_TEXT_OF("Withdraw %s from stage %s?", args->items[0],
                                                   withdrawing->stage));
        code = code != CLI_OK ? code : cli_rollback_request(&withdrawing->rollback);
    }
    json_decref(withdrawn);
    json_decref(stops);
    json_decref(deleted);
    return code;
}

static int run_withdraw(const struct cli_args *args)
{
    struct withdrawing withdrawing = {.is_retirement = false};
    json_t *promotions = json_array();
    int code = cli_rollback_open(args, given.reason, given.wait, given.key, &withdrawing.rollback);

    code = code != CLI_OK ? code : read_argument(args, &withdrawing);
    code = code != CLI_OK ? code
                          : cli_stage_of(args->client, given.pipeline, withdrawing.image.repository,
                                         withdrawing.pipeline, withdrawing.stage);
    if (code == CLI_OK) {
        json_object_update_new(
            withdrawing.rollback.body,
            json_pack("{s:s, s:s}", "pipeline", withdrawing.pipeline, "to", withdrawing.stage));
    }
    if (code == CLI_OK && !withdrawing.is_retirement && is_done(args, &withdrawing)) {
        say_nothing_changed(args, &withdrawing);
    } else {
        code = code != CLI_OK ? code : make_plan(args, &withdrawing);
        code = code != CLI_OK ? code : cli_rollback_try(&withdrawing.rollback, promotions);
        code = code != CLI_OK ? code : confirm_and_request(args, &withdrawing, promotions);
    }
    if (code == CLI_OK && json_object_get(withdrawing.choice, "name") != NULL &&
        !args->is_dry_run) {
        code = cli_rollback_check_gone(&withdrawing.rollback, withdrawing.image.repository,
                                       cli_text(withdrawing.choice, "name"));
    }
    cli_rollback_close(&withdrawing.rollback);
    json_decref(withdrawing.choice);
    json_decref(promotions);
    return code;
}

#define ONE_RELEASE {1, 1, "specify one image of a stage, such as prod/shop/web:15.0.0"}

static const struct cli_option options[] = {
    CLI_OPTION("--delete-tags", given.deletes_tags), CLI_OPTION("--reason", given.reason),
    CLI_DURATION_OPTION("--wait", given.wait),       CLI_OPTION("--pipeline", given.pipeline),
    CLI_OPTION("--idempotency-key", given.key),      {}};

const struct cli_command cli_withdraw_commands[] = {
    {"image withdraw", "take a release out of a stage, or retire a service",
     "Usage: caisson image withdraw IMAGE [OPTIONS]\n"
     "       caisson image withdraw REPOSITORY --delete-tags [OPTIONS]\n"
     "\n"
     "  --delete-tags          also delete its tags; requires the permission delete\n"
     "  --reason TEXT          a reason to show to the approvers\n"
     "  --wait DURATION        how long to wait for the result, such as 90s\n"
     "  --pipeline NAME        required if several pipelines have the repository\n"
     "  --idempotency-key KEY  a retry with the same key returns the same promotion\n"
     "\n"
     "This is the rollback of a named release, except that it does not hold automatic\n"
     "promotions. It needs the same permission and approvals. The release's channels\n"
     "go to their best remaining release. Its tags leave the tag list, but can be\n"
     "pulled. Even after --delete-tags, no other image can use its version tag.\n"
     "With only a repository, the command retires the service: it withdraws every\n"
     "release and deletes all their tags.\n" PROMOTION_EXIT_CODES "\nExamples:\n"
     "  caisson image withdraw test/shop/web:15.0.0 --reason 'meant 1.5.0'\n"
     "  caisson image withdraw prod/shop/fax --delete-tags\n",
     CLI_ACTION(run_withdraw, ONE_RELEASE, options, .changes = true)},
    {},
};
