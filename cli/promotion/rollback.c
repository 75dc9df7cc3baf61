#include "cli/promotion/rollback.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/escape.h"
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
#include "cli/promotion/tag_move.h"
#include "cli/quantity.h"
#include "cli/report.h"
#include "store/catalog/name.h"

#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* `caisson stage rollback`. The server says how far it goes, which tags would go back, and which
 * releases would be restored and withdrawn. A promotion of the kind "rollback" then does that,
 * through the stage's gates and rules. */

static struct {
    const char *pipeline, *revision, *repository, *reason, *wait, *key;
    bool deletes_tags, prints_each_part;
} given;

struct rollback_request {
    const struct cli_client *client;
    const char *stage, *revision; /* The number to go back to. */
    char pipeline[CLI_NAME_MAX], instant[CLI_INSTANT_MAX], found_stage[CLI_NAME_MAX],
        found_revision[24];
    struct cli_image image;
    const char *release; /* The tag or digest of the bad release; NULL: none was named. */
    struct cli_rollback rollback;
};

/* --- the promotions --------------------------------------------------------------------------- */

/* The member "releases" of the preview. */
static const json_t *releases_of(const json_t *plan)
{
    return json_object_get(json_object_get(plan, "rollback"), "releases");
}

/* The tags that the rollback restores, by repository. The caller owns *out. */
static int get_tags(const struct rollback_request *request, json_t **out)
{
    struct buffer path;
    int code;

    buffer_init(&path, CLI_URL_MAX);
    buffer_print(&path,
                 "/api/v1/environments/%s?pipeline=%s%s&changed=true&rollback=true&choose=true",
                 request->stage, request->pipeline, request->instant);
    escape_parameter(&path, "delete_tags", given.deletes_tags ? "true" : NULL);
    escape_parameter(&path, "repository", given.repository);
    escape_parameter(&path, "release", request->release);
    escape_parameter(&path, "idempotency_key",
                     request->rollback.args->is_dry_run ? NULL : given.key);
    code = cli_fetch(request->client,
                     &(struct cli_call){.method = "GET", .path = buffer_string(&path)}, out);
    buffer_release(&path);
    /* Without these members, only some of the rollback would be requested. */
    if (code == CLI_OK &&
        (json_object_get(*out, "choice") == NULL ||
         (json_object_get(*out, "rollback") != NULL && releases_of(*out) == NULL))) {
        return cli_fail(
            CLI_FAILED,
            "%s runs an older version that cannot plan this rollback: use an upgraded node",
            request->client->server);
    }
    return code;
}

/* A tag that moves after the plan was read must stop the rollback, which would otherwise undo a
 * release that the user has not seen. */
static void add_tags(struct cli_rollback *rollback, const json_t *repositories)
{
    for (size_t i = 0; i < json_array_size(repositories); i++) {
        const json_t *repository = json_array_get(repositories, i), *tag;
        size_t k;

        json_array_foreach(json_object_get(repository, "tags"), k, tag)
        {
            json_t *current = json_object_get(tag, "current");

            cli_rollback_restore(rollback, cli_text(repository, "name"), cli_text(tag, "digest"),
                                 cli_text(tag, "name"),
                                 json_is_null(current) ? current
                                                       : json_object_get(current, "digest"));
        }
    }
}

static void add_releases(struct rollback_request *request, const json_t *releases)
{
    struct cli_rollback *rollback = &request->rollback;
    const json_t *image;
    size_t i;

    json_array_foreach(json_object_get(releases, "restored"), i, image)
    {
        cli_rollback_restore(rollback, cli_text(image, "repository"), cli_text(image, "digest"),
                             NULL, NULL);
    }
    json_array_foreach(json_object_get(releases, "withdrawn"), i, image)
    {
        cli_rollback_withdraw(rollback, cli_text(image, "repository"), cli_text(image, "digest"),
                              NULL);
    }
    json_object_set_new(rollback->body, "revision",
                        json_integer(strtoll(request->revision, NULL, 10)));
    json_object_set(rollback->body, "preview_index", json_object_get(releases, "preview_index"));
    json_object_set(rollback->body, "revision_is_chosen",
                    json_object_get(releases, "revision_is_chosen"));
}

/* A request that names its release is right whatever happens to the stage meanwhile, so it needs
 * neither the revision nor the tags of the preview. */
static void make_request(struct rollback_request *request, const json_t *plan)
{
    const json_t *choice = json_object_get(plan, "choice"), *releases = releases_of(plan), *image;
    struct cli_rollback *rollback = &request->rollback;
    size_t i;

    if (json_object_get(choice, "name") != NULL) {
        cli_rollback_withdraw(rollback, cli_text(choice, "repository"), cli_text(choice, "digest"),
                              cli_text(choice, "name"));
    } else {
        if (!json_is_true(json_object_get(choice, "is_predicted"))) {
            add_tags(rollback, json_object_get(plan, "repositories"));
        }
        add_releases(request, releases);
    }
    json_array_foreach(json_object_get(releases, "newer_tags"), i, image)
    {
        cli_rollback_delete_tag(rollback, cli_text(image, "repository"), cli_text(image, "digest"),
                                cli_text(image, "tag"));
    }
    json_object_set_new(rollback->body, "hold",
                        json_string(given.repository != NULL ? "repository" : "stage"));
}

/* "2 tags are newer than revision 7 and stay: ...". one, many: the verb and what follows it.
 * fate: NULL if they remain unchanged. */
static void print_staying(const struct rollback_request *request, FILE *out, const json_t *sample,
                          const char *one, const char *many, const char *fate)
{
    const json_t *tags = json_object_get(sample, "tags");
    int64_t n = json_member_int(sample, "count", 0);

    if (n == 0) {
        return;
    }
    fprintf(out, "%lld tag%s %s revision %s and %s", (long long)n, cli_plural(n),
            n == 1 ? one : many, request->revision,
            fate != NULL ? fate
            : n == 1     ? "remains unchanged"
                         : "remain unchanged");
    for (size_t i = 0; i < json_array_size(tags); i++) {
        const char *tag = json_string_value(json_array_get(tags, i));

        fprintf(out, "%s %s", i == 0 ? ":" : ",", tag != NULL ? tag : "?");
    }
    fprintf(out, "%s\n", (int64_t)json_array_size(tags) < n ? ", ..." : "");
}

static int roll_back(const struct rollback_request *request, const json_t *plan)
{
    FILE *out = cli_wants_data() || cli_is_quiet() ? stderr : stdout;
    const json_t *survey = json_object_get(plan, "rollback");
    const json_t *blocked = json_object_get(survey, "barred");
    bool is_empty = cli_rollback_is_empty(&request->rollback);
    bool has_hidden = json_is_true(json_object_get(survey, "has_hidden"));
    bool is_said = false; /* A repetition needs no more than one sentence. */
    int code = CLI_OK;

    if (!is_empty) {
        code = cli_rollback_request(&request->rollback);
    } else if (has_hidden || json_member_int(blocked, "count", 0) > 0) {
        code = CLI_BLOCKED;
    } else {
        fprintf(out, "nothing to roll back: no tag of revision %s has moved since\n",
                request->revision);
        /* Who names no revision wants the last change undone, and it is not. */
        code = given.revision != NULL ? CLI_OK : CLI_FAILED;
        is_said = cli_is_brief() && code == CLI_OK;
    }
    if (is_empty && cli_wants_data()) {
        cli_print_data(plan);
    }
    if (!given.deletes_tags && !is_said) {
        print_staying(request, out, json_object_get(survey, "newer"), "is newer than",
                      "are newer than", "can still be pulled");
    }
    print_staying(request, out, json_object_get(survey, "left"), "was removed or overwritten after",
                  "were removed or overwritten after", NULL);
    print_staying(request, out, blocked, "is blocked by the stage's tag rules from returning to",
                  "are blocked by the stage's tag rules from returning to", NULL);
    if (has_hidden) {
        cli_note("repositories that you cannot read have also changed, and are not rolled back");
    }
    return code;
}

/* --- what moves ------------------------------------------------------------------------------- */

static const char *move_text(const json_t *repository, const json_t *tag,
                             char text[CLI_TAG_MOVE_TEXT_MAX])
{
    const json_t *current = json_object_get(tag, "current");
    const struct cli_tag_move move = {
        .repository = cli_text(repository, "name"),
        .tag = cli_text(tag, "name"),
        .from = {current != NULL ? cli_text(current, "digest") : "unknown",
                 cli_text(current, "version")},
        .to = {cli_text(tag, "digest"), cli_text(tag, "version")}};

    return cli_tag_move_text(&move, text);
}

static void warn_of_undoing(const json_t *undone)
{
    const char *reason = cli_text(undone, "reason");

    cli_note("warning: this undoes a rollback, and restores the image that it replaced: revision "
             "%lld, by %s, %s%s%s",
             (long long)json_member_int(undone, "revision", 0), cli_text(undone, "requester"),
             CLI_TIME(cli_time_of(json_object_get(undone, "time"))),
             reason[0] != '\0' ? ", reason: " : "", reason);
}

/* On stderr, since scripts read stdout. Moves that undo a rollback are shown in any case, followed
 * by one warning for each such rollback. */
static void show_moves(const json_t *repositories, const json_t *restored, bool shows_all)
{
    json_t *undone = json_object(), *one;
    char text[CLI_TAG_MOVE_TEXT_MAX];
    const char *id;

    for (size_t i = 0; i < json_array_size(repositories); i++) {
        const json_t *repository = json_array_get(repositories, i), *tag;
        size_t k;

        json_array_foreach(json_object_get(repository, "tags"), k, tag)
        {
            json_t *undoes = json_object_get(tag, "undoes");

            if (json_is_object(undoes)) {
                cli_note("%s (undoes revision %lld)", move_text(repository, tag, text),
                         (long long)json_member_int(undoes, "revision", 0));
                json_object_set(undone, cli_text(undoes, "promotion"), undoes);
            } else if (shows_all) {
                cli_note("%s", move_text(repository, tag, text));
            }
        }
    }
    for (size_t i = 0; i < json_array_size(restored); i++) {
        one = json_object_get(json_array_get(restored, i), "undoes");
        if (json_is_object(one)) {
            json_object_set(undone, cli_text(one, "promotion"), one);
        }
    }
    json_object_foreach(undone, id, one)
    {
        warn_of_undoing(one);
    }
    json_decref(undone);
}

static const char *release_text(const json_t *image, char text[CLI_TAG_MOVE_TEXT_MAX])
{
    const char *version = cli_text(image, "version");

    snprintf(text, CLI_TAG_MOVE_TEXT_MAX, "%s %s%s(%.*s)", cli_text(image, "repository"), version,
             version[0] != '\0' ? " " : "", CLI_DIGEST_SHORT, cli_text(image, "digest"));
    return text;
}

/* Only for a question. Otherwise the promotion is printed with them. */
static void show_releases(const json_t *releases)
{
    char text[CLI_TAG_MOVE_TEXT_MAX];
    const json_t *image;
    size_t i;

    json_array_foreach(json_object_get(releases, "restored"), i, image)
    {
        cli_note("restores %s", release_text(image, text));
    }
    json_array_foreach(json_object_get(releases, "withdrawn"), i, image)
    {
        cli_note("withdraws %s", release_text(image, text));
    }
    json_array_foreach(json_object_get(releases, "newer_tags"), i, image)
    {
        cli_note("deletes the tag %s:%s", cli_text(image, "repository"), cli_text(image, "tag"));
    }
}

static void note_consequences(const struct rollback_request *request, const json_t *releases)
{
    cli_rollback_note_stops(json_object_get(releases, "stops"));
    if (json_is_true(json_object_get(releases, "holds_automatic"))) {
        cli_note("automatic promotions to %s will be held until somebody lifts the hold: see "
                 "caisson hold list",
                 given.repository != NULL ? given.repository : request->stage);
    }
}

/* Rollbacks skip the vulnerabilities gate by default, so nothing else would mention these. */
static void warn_of_findings(const json_t *repositories)
{
    json_t *seen = json_object();
    size_t n_unchecked = 0;

    for (size_t i = 0; i < json_array_size(repositories); i++) {
        const json_t *repository = json_array_get(repositories, i), *tag;
        size_t k;

        json_object_clear(seen);
        json_array_foreach(json_object_get(repository, "tags"), k, tag)
        {
            const json_t *counts = json_object_get(tag, "vulnerability_counts");
            long long critical = json_member_int(counts, "critical", 0);
            long long high = json_member_int(counts, "high", 0);

            if (json_object_get(seen, cli_text(tag, "digest")) != NULL) {
                continue;
            }
            json_object_set_new(seen, cli_text(tag, "digest"), json_true());
            n_unchecked += counts == NULL;
            if (critical > 0 || high > 0) {
                cli_note("warning: %s:%s returns to an image with at least %lld critical and %lld "
                         "high vulnerabilities: see caisson scan show %s@%s",
                         cli_text(repository, "name"), cli_text(tag, "name"), critical, high,
                         cli_text(repository, "name"), cli_text(tag, "digest"));
            }
        }
    }
    if (n_unchecked > 0) {
        cli_note("the server did not look up the vulnerabilities of %zu restored image%s",
                 n_unchecked, cli_plural((int64_t)n_unchecked));
    }
    json_decref(seen);
}

/* --- for approvers ---------------------------------------------------------------------------- */

void cli_rollback_warn_if_undoing(const json_t *promotion)
{
    const json_t *undone = json_object_get(promotion, "undoes");

    if (strcmp(cli_text(promotion, "kind"), "rollback") != 0 ||
        cli_promotion_is_closed(promotion)) {
        return;
    }
    (void)fflush(stdout);
    for (size_t i = 0; i < json_array_size(undone); i++) {
        warn_of_undoing(json_array_get(undone, i));
    }
}

/* --- when there is no revision to go back to -------------------------------------------------- */

/* A repetition that adds --delete-tags does what the first run would have done. */
static int delete_kept_tags(struct rollback_request *request, const json_t *plan)
{
    const json_t *choice = json_object_get(plan, "choice"), *tags = json_object_get(choice, "tags");
    char names[512];
    int code;

    for (size_t i = 0; i < json_array_size(tags); i++) {
        cli_rollback_delete_tag(&request->rollback, cli_text(choice, "repository"),
                                cli_text(choice, "digest"),
                                json_string_value(json_array_get(tags, i)));
    }
    json_object_set(request->rollback.body, "preview_index", json_object_get(plan, "raft_index"));
    cli_join(tags, ", ", names, sizeof names);
    cli_note("%s is withdrawn already, but still has tags to delete: %s",
             CLI_IMAGE_TEXT(&request->image), names);
    code = cli_confirm(request->rollback.args, "Delete these tags?");
    return code != CLI_OK ? code : cli_rollback_request(&request->rollback);
}

static int explain_choice(struct rollback_request *request, const json_t *plan)
{
    const json_t *choice = json_object_get(plan, "choice");
    const char *outcome = cli_text(choice, "outcome"), *image = CLI_IMAGE_TEXT(&request->image);
    FILE *out = cli_wants_data() || cli_is_quiet() ? stderr : stdout;

    if (json_array_size(json_object_get(choice, "promotions")) > 0) {
        return cli_rollback_resume(&request->rollback, json_object_get(choice, "promotions"),
                                   strcmp(outcome, "repeated") == 0);
    }
    if (request->release == NULL) {
        return cli_fail(CLI_FAILED, "%s has no earlier revision: see caisson stage history %s",
                        cli_text_or(choice, "repository", request->stage), request->stage);
    }
    if (strcmp(outcome, "moving_tag") == 0) {
        return cli_fail(CLI_BLOCKED,
                        "the tag %s can name several images, so a repetition could roll back "
                        "another one: specify the bad release by "
                        "a tag that has never moved, or by its digest (see caisson stage show %s)",
                        request->release, request->stage);
    }
    if (strcmp(outcome, "withdrawn") == 0) {
        if (given.deletes_tags && json_array_size(json_object_get(choice, "tags")) > 0) {
            return delete_kept_tags(request, plan);
        }
        fprintf(out, "nothing changed: %s is withdrawn already\n", image);
    } else if (strcmp(outcome, "absent") == 0) {
        fprintf(out, "nothing changed: stage %s does not have %s\n", request->stage, image);
    } else if (strcmp(outcome, "replaced") == 0) {
        fprintf(out, "nothing changed: a later release has replaced %s\n", image);
    } else {
        return cli_fail(
            CLI_BLOCKED,
            "%s has no earlier release to go back to: promote a fix, or restore a withdrawn one "
            "with --to-revision (see caisson stage history). To retire the service, "
            "run caisson image withdraw %s --delete-tags",
            image, request->image.repository);
    }
    if (cli_wants_data()) {
        cli_print_data(plan);
    }
    return CLI_OK;
}

/* A job that gave up waiting for its promotion has not ended it. */
static void warn_of_waiting(const json_t *ids)
{
    (void)fflush(stdout);
    for (size_t i = 0; i < json_array_size(ids); i++) {
        const char *id = json_string_value(json_array_get(ids, i));

        cli_note("warning: a promotion of this release is still open, and can commit later. To "
                 "stop it, run: caisson promotion cancel %s",
                 id != NULL ? id : "ID");
    }
}

/* --- the commands ----------------------------------------------------------------------------- */

static bool is_place(const char *text)
{
    return cli_is_pipeline_name(text) || strpbrk(text, ":@") != NULL ||
           (strchr(text, '/') != NULL && repository_name_is_valid(bytes_of_string(text)));
}

/* A repository or a release in place of the stage stands for the stage too. */
static int find_stage(const struct cli_args *args, struct rollback_request *request)
{
    struct cli_image *image = &request->image;

    if (cli_is_pipeline_name(request->stage)) {
        return given.repository != NULL
                   ? cli_pipeline_of(args->client, given.pipeline, given.repository,
                                     request->pipeline, NULL)
                   : cli_pipeline_find(args->client, given.pipeline, request->stage, NULL,
                                       CLI_STAGE_CHANGE, request->pipeline);
    }
    if (given.repository != NULL) {
        return cli_fail(CLI_USAGE,
                        "with --repository, also specify the stage: see caisson stage list");
    }
    if (cli_image_split(args->client, request->stage, image) != CLI_OK) {
        return CLI_USAGE;
    }
    request->release = image->digest[0] != '\0' ? image->digest
                       : image->tag[0] != '\0'  ? image->tag
                                                : NULL;
    if (request->release != NULL && given.revision != NULL) {
        return cli_fail(CLI_USAGE, "specify either the bad release or --to-revision");
    }
    given.repository = image->repository;
    request->stage = request->found_stage;
    return cli_stage_of(args->client, given.pipeline, given.repository, request->pipeline,
                        request->found_stage);
}

static int read_request(const struct cli_args *args, struct rollback_request *request)
{
    int code = cli_rollback_open(args, given.reason, given.wait, given.key, &request->rollback);

    if (code != CLI_OK) {
        return code;
    }
    request->rollback.prints_each_part = given.prints_each_part;
    if (given.repository != NULL && !repository_name_is_valid(bytes_of_string(given.repository))) {
        return cli_fail(
            CLI_USAGE,
            "--repository must be a repository of the stage, without a tag, such as prod/shop/web");
    }
    code = find_stage(args, request);
    json_object_set_new(request->rollback.body, "pipeline", json_string(request->pipeline));
    json_object_set_new(request->rollback.body, "to", json_string(request->stage));
    return code != CLI_OK ? code : cli_instant_query(request->revision, NULL, request->instant);
}

/* Show what moves, and ask if no revision was specified or tags are deleted. */
static int confirm_revision(const struct cli_args *args, const struct rollback_request *request,
                            const json_t *plan)
{
    const json_t *repositories = json_object_get(plan, "repositories");
    bool asks;

    if (cli_rollback_is_empty(&request->rollback)) {
        return CLI_OK;
    }
    asks = (given.revision == NULL || given.deletes_tags) && cli_asks(args);
    /* Without a question, the promotion is printed with its moves. */
    show_moves(repositories, json_object_get(releases_of(plan), "restored"), asks);
    if (asks) {
        show_releases(releases_of(plan));
    }
    note_consequences(request, releases_of(plan));
    warn_of_findings(repositories);
    if (!asks) {
        return CLI_OK;
    }
    return cli_confirm(args, request->release != NULL
                                 ? CLI_TEXT_OF("Roll back %s?", args->items[0])
                                 : CLI_TEXT_OF("Roll back to revision %s?", request->revision));
}

static int follow_plan(const struct cli_args *args, struct rollback_request *request,
                       const json_t *plan)
{
    const json_t *choice = json_object_get(plan, "choice");
    long long revision = json_member_int(choice, "revision", 0);
    int code;

    if (revision == 0 && json_object_get(plan, "rollback") == NULL) {
        code = explain_choice(request, plan);
        warn_of_waiting(json_object_get(choice, "waiting"));
        return code;
    }
    if (request->revision == NULL) {
        snprintf(request->found_revision, sizeof request->found_revision, "%lld", revision);
        request->revision = request->found_revision;
    }
    if (given.revision == NULL && request->release == NULL) {
        cli_note("revision %lld last changed %s: rolling back to %lld", revision + 1,
                 cli_text_or(choice, "repository", request->stage), revision);
    }
    make_request(request, plan);
    code = confirm_revision(args, request, plan);
    return code != CLI_OK ? code : roll_back(request, plan);
}

/* If two jobs roll back one release at the same moment, the second is superseded. */
static bool is_withdrawn_meanwhile(const struct rollback_request *request)
{
    json_t *plan = NULL;
    bool is_read = request->release != NULL && given.key == NULL &&
                   get_tags(request, &plan) == CLI_OK;
    const json_t *choice = json_object_get(plan, "choice");
    bool is_done = is_read && strcmp(cli_text(choice, "outcome"), "withdrawn") == 0 &&
                   (!given.deletes_tags || json_array_size(json_object_get(choice, "tags")) == 0);

    json_decref(plan);
    return is_done;
}

static int run_rollback(const struct cli_args *args)
{
    struct rollback_request request = {
        .client = args->client, .stage = args->items[0], .revision = given.revision};
    json_t *plan = NULL;
    int code = read_request(args, &request);

    code = code != CLI_OK ? code : get_tags(&request, &plan);
    code = code != CLI_OK ? code : follow_plan(args, &request, plan);
    if (code == CLI_CONFLICT && is_withdrawn_meanwhile(&request)) {
        cli_note("nothing is left to do: another rollback has withdrawn %s meanwhile",
                 args->items[0]);
        code = CLI_OK;
    }
    if (code == CLI_OK && request.release != NULL &&
        !(args->is_dry_run && json_object_get(plan, "rollback") != NULL)) {
        /* A tag that moves may name another image by now. */
        code = cli_rollback_check_gone(
            &request.rollback, given.repository,
            cli_text_or(json_object_get(plan, "choice"), "name", request.release));
    }
    cli_rollback_close(&request.rollback);
    json_decref(plan);
    return code;
}

#define ONE_PLACE                                                                                  \
    {1, 1, "specify one stage, repository or release: see caisson stage list", is_place}

static const struct cli_option options[] = {
    CLI_OPTION("--pipeline", given.pipeline),        CLI_OPTION("--to-revision", given.revision),
    CLI_OPTION("--repository", given.repository),    CLI_OPTION("--reason", given.reason),
    CLI_DURATION_OPTION("--wait", given.wait),       CLI_OPTION("--idempotency-key", given.key),
    CLI_OPTION("--delete-tags", given.deletes_tags), {}};

#define HELP(name)                                                                                 \
    "Usage: caisson " name " STAGE|REPOSITORY|IMAGE [OPTIONS]\n"                                   \
    "\n"                                                                                           \
    "  --repository NAME      roll back only this repository of STAGE\n"                           \
    "  --to-revision N        restore the heads of a revision from\n"                              \
    "                         `caisson stage history`; this can undo a rollback\n"                 \
    "  --delete-tags          also delete the tags of the withdrawn releases\n"                    \
    "  --reason TEXT          a reason to show to the approvers\n"                                 \
    "  --wait DURATION        how long to wait for the result, such as 90s\n"                      \
    "  --pipeline NAME        required if several pipelines have this stage\n"                     \
    "  --idempotency-key KEY  a retry with the same key returns the same rollback\n"               \
    "\n"                                                                                           \
    "Withdraws a release with its variants. Each channel then goes to its best\n"                  \
    "remaining release. Withdrawn tags leave the tag list, but can be pulled.\n"                   \
    "IMAGE names the bad release, as REPOSITORY:TAG or REPOSITORY@DIGEST. Use this in\n"           \
    "CI, because it can be repeated. The exit code is 2 if a channel still serves\n"               \
    "that image. A STAGE or REPOSITORY means what its last promotion brought.\n"                   \
    "Of the stage's gates, a rollback must pass only the approvals, unless the stage\n"            \
    "has a \"rollback\" setting. The command warns if scans found critical or high\n"              \
    "vulnerabilities in an image that it restores.\n"                                              \
    "A rollback of more than 200 images is split into several promotions.\n" PROMOTION_EXIT_CODES  \
    "\nExamples:\n"                                                                                \
    "  caisson " name " prod/shop/web:1.5.0\n"                                                     \
    "  caisson " name " prod --to-revision 88 --reason 'incident 1042'\n"

/* With -o json, `caisson rollback` prints a document for each promotion of a split rollback. */
static int run_short(const struct cli_args *args)
{
    given.prints_each_part = true;
    return run_rollback(args);
}

const struct cli_command cli_rollback_commands[] = {
    {"stage rollback", "take back a bad release, or return to a revision", HELP("stage rollback"),
     CLI_ACTION(run_rollback, ONE_PLACE, options, .changes = true)},
    {"rollback", "take back a bad release, or return to a revision", HELP("rollback"),
     CLI_ACTION(run_short, ONE_PLACE, options, .changes = true)},
    {},
};
