#include "cli/promotion/rollback.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/duration.h"
#include "cli/answers.h"
#include "cli/change.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/output.h"
#include "cli/promotion/promotion.h"
#include "cli/promotion/stage_argument.h"
#include "cli/promotion/tag_move.h"
#include "cli/quantity.h"
#include "cli/report.h"
#include "promotion/record/promotion.h"
#include "store/catalog/name.h"

#include <stdint.h>
#include <stdio.h>
#include <string.h>

/* `caisson stage rollback`. The server says which tags would go back; a promotion of the kind
 * "rollback" then moves them, through the stage's gates and rules. */

/* For the items and expectations of one request. The API accepts 256 KiB with the other members. */
#define PART_BYTES_MAX ((size_t)240 * 1024)

static struct {
    const char *pipeline, *revision, *repository, *reason, *wait, *key;
} given;

struct rollback_request {
    const struct cli_client *client;
    const char *stage, *revision; /* The number to go back to. */
    char pipeline[CLI_NAME_MAX], instant[CLI_INSTANT_MAX], found_stage[CLI_NAME_MAX],
        found_revision[24];
    json_t *expect; /* The digest that each "repository:tag" had in the plan, or null. */
    uint64_t wait_ms;
    enum cli_spelling spelling;
    bool is_dry_run;
};

/* --- the revision before ---------------------------------------------------------------------- */

struct revision_search {
    char real_name[NAME_MAX_SIZE + 1]; /* What a virtual or old name stands for; may be empty. */
    int64_t last;
};

/* If this fails, the history is searched only for the name that the user gave. */
static void find_real_name(const struct cli_client *client, struct revision_search *search)
{
    const struct cli_call call = {
        .method = "GET",
        .path = CLI_PATH("/api/v1/access/explain?action=pull&repository=%s", given.repository),
        .is_quiet = true};
    struct cli_reply reply;

    if (cli_request(client, &call, &reply) == CLI_OK && reply.status == 200) {
        snprintf(search->real_name, sizeof search->real_name, "%s",
                 cli_text(reply.body, "repository"));
    }
    cli_reply_release(&reply);
}

/* name: "repository:tag". */
static bool is_tag_in(const char *name, const char *repository)
{
    size_t size = strlen(repository);

    return strncmp(name, repository, size) == 0 && name[size] == ':';
}

/* Did it set a tag to another image? Some revisions only bring attachments, or the same again. */
static bool moved_tag(const struct revision_search *search, const json_t *revision)
{
    const char *name;
    json_t *move;

    json_object_foreach(json_object_get(revision, "moved"), name, move)
    {
        if ((given.repository == NULL || is_tag_in(name, given.repository) ||
             is_tag_in(name, search->real_name)) &&
            strcmp(cli_text(move, "from"), cli_text(move, "to")) != 0) {
            return true;
        }
    }
    return false;
}

static bool history_page_cb(void *data, const json_t *page)
{
    const json_t *revisions = json_object_get(page, "revisions");
    struct revision_search *search = data;

    for (size_t i = 0; i < json_array_size(revisions) && search->last == 0; i++) {
        if (moved_tag(search, json_array_get(revisions, i))) {
            search->last = json_member_int(json_array_get(revisions, i), "revision", 0);
        }
    }
    return search->last == 0;
}

/* The revision before the last one that moved a tag of the stage, or of the repository. */
static int find_revision(struct rollback_request *request)
{
    const char *what = given.repository != NULL ? given.repository : request->stage;
    struct revision_search search = {.last = 0};
    const struct cli_call call = {.method = "GET",
                                  .path = CLI_PATH("/api/v1/environments/%s/history?pipeline=%s",
                                                   request->stage, request->pipeline),
                                  .page_cb = history_page_cb,
                                  .data = &search};
    int code;

    if (given.repository != NULL) {
        find_real_name(request->client, &search);
        what = search.real_name[0] != '\0' ? search.real_name : what;
    }
    code = cli_fetch(request->client, &call, NULL);
    if (code != CLI_OK) {
        return code;
    }
    if (search.last <= 1) {
        return cli_fail(CLI_FAILED, "%s has no earlier revision: see caisson stage history %s",
                        what, request->stage);
    }
    snprintf(request->found_revision, sizeof request->found_revision, "%lld",
             (long long)search.last - 1);
    request->revision = request->found_revision;
    cli_note("revision %lld last changed %s: rolling back to %s", (long long)search.last, what,
             request->revision);
    return CLI_OK;
}

/* --- the promotions --------------------------------------------------------------------------- */

/* The tags that the rollback restores, by repository. The caller owns *out. Nodes of earlier
 * versions only know "changed", and their answer has no "rollback". */
static int get_tags(const struct rollback_request *request, json_t **out)
{
    const struct cli_call call = {
        .method = "GET",
        .path = CLI_PATH("/api/v1/environments/%s?pipeline=%s%s&changed=true&rollback=true%s%s",
                         request->stage, request->pipeline, request->instant,
                         given.repository != NULL ? "&repository=" : "",
                         given.repository != NULL ? given.repository : "")};
    int code = cli_fetch(request->client, &call, out);

    if (code == CLI_OK && json_object_get(*out, "rollback") == NULL &&
        (given.repository != NULL || !json_is_true(json_object_get(*out, "is_changed_only")))) {
        return cli_fail(
            CLI_FAILED,
            "%s runs an older version that cannot plan this rollback: use an upgraded node",
            request->client->server);
    }
    return code;
}

/* The item of this image, created if need be. An item has a limited number of tags, so an image can
 * have several. open: the last item of each digest in this repository. */
static json_t *item_for(json_t *items, json_t *open, const char *repository, const char *digest)
{
    json_t *item = json_object_get(open, digest);

    if (json_array_size(json_object_get(item, "tags")) >= PROMOTION_TAGS_MAX || item == NULL) {
        item = json_pack("{s:s, s:s, s:[]}", "repo", repository, "digest", digest, "tags");
        json_array_append_new(items, item);
        json_object_set(open, digest, item);
    }
    return item;
}

static json_t *items_of(const json_t *repositories)
{
    json_t *items = json_array();
    const json_t *repository, *tag;
    size_t i, k;

    json_array_foreach((json_t *)(uintptr_t)repositories, i, repository)
    {
        const char *name = cli_text(repository, "name");
        json_t *open = json_object();

        json_array_foreach(json_object_get(repository, "tags"), k, tag)
        {
            json_t *item = item_for(items, open, name, cli_text(tag, "digest"));

            json_array_append(json_object_get(item, "tags"), json_object_get(tag, "name"));
        }
        json_decref(open);
    }
    return items;
}

/* A tag that moves after the plan was read must stop the rollback, which would otherwise undo a
 * release that the user has not seen. Nodes of earlier versions do not report "current". */
static json_t *expectations_of(const json_t *repositories)
{
    json_t *expect = json_object();

    for (size_t i = 0; i < json_array_size(repositories); i++) {
        const json_t *repository = json_array_get(repositories, i), *tag;
        size_t k;

        json_array_foreach(json_object_get(repository, "tags"), k, tag)
        {
            json_t *current = json_object_get(tag, "current");

            json_object_set(
                expect, CLI_TEXT_OF("%s:%s", cli_text(repository, "name"), cli_text(tag, "name")),
                json_is_null(current) ? current : json_object_get(current, "digest"));
        }
    }
    return expect;
}

/* Copy the expectations about the item's tags into the object. */
static void add_expectations(const struct rollback_request *request, const json_t *item,
                             json_t *expect)
{
    const json_t *tags = json_object_get(item, "tags");

    for (size_t i = 0; i < json_array_size(tags); i++) {
        const char *name = CLI_TEXT_OF("%s:%s", cli_text(item, "repo"),
                                       json_string_value(json_array_get(tags, i)));

        json_object_set(expect, name, json_object_get(request->expect, name));
    }
}

/* "2 tags are newer than revision 7 and stay: ...". one, many: the verb and what follows it. */
static void print_staying(const struct rollback_request *request, FILE *out, const json_t *sample,
                          const char *one, const char *many)
{
    const json_t *tags = json_object_get(sample, "tags");
    int64_t n = json_member_int(sample, "count", 0);

    if (n == 0) {
        return;
    }
    fprintf(out, "%lld tag%s %s revision %s and remain%s unchanged", (long long)n, cli_plural(n),
            n == 1 ? one : many, request->revision, n == 1 ? "s" : "");
    for (size_t i = 0; i < json_array_size(tags); i++) {
        const char *tag = json_string_value(json_array_get(tags, i));

        fprintf(out, "%s %s", i == 0 ? ":" : ",", tag != NULL ? tag : "?");
    }
    fprintf(out, "%s\n", (int64_t)json_array_size(tags) < n ? ", ..." : "");
}

static bool is_same_repository(const json_t *items, size_t i, size_t k)
{
    return json_equal(json_object_get(json_array_get(items, i), "repo"),
                      json_object_get(json_array_get(items, k), "repo"));
}

/* The end of the longest run of items that fits in one request. */
static size_t part_end(const struct rollback_request *request, const json_t *items, size_t from)
{
    size_t end = from, size = 0;

    for (; end < json_array_size(items) && end - from < PROMOTION_ITEMS_MAX; end++) {
        json_t *expect = json_object();

        add_expectations(request, json_array_get(items, end), expect);
        size += json_dumpb(json_array_get(items, end), NULL, 0, 0) + json_dumpb(expect, NULL, 0, 0);
        json_decref(expect);
        if (size > PART_BYTES_MAX && end > from) {
            break;
        }
    }
    return end;
}

/* Split the items into lists that fit in a promotion, between repositories if possible. */
static json_t *parts_of(const struct rollback_request *request, const json_t *items)
{
    json_t *parts = json_array();

    for (size_t from = 0, n = json_array_size(items); from < n;) {
        size_t end = part_end(request, items, from);
        json_t *part = json_array();

        if (!is_same_repository(items, from, end)) {
            while (is_same_repository(items, end - 1, end)) {
                end--;
            }
        }
        for (; from < end; from++) {
            json_array_append(part, json_array_get(items, from));
        }
        json_array_append_new(parts, part);
    }
    return parts;
}

/* after: the number of parts that follow. Unlike the number of those before, it is the same when
 * the command is repeated after some were committed, so it tells their keys apart. */
static int request_part(const struct rollback_request *request, json_t *items, size_t after,
                        json_t *results)
{
    bool has_suffix = given.key != NULL && after > 0;
    char key[2 * PROMOTION_KEY_MAX];
    json_t *expect = json_object();

    for (size_t i = 0; i < json_array_size(items); i++) {
        add_expectations(request, json_array_get(items, i), expect);
    }
    snprintf(key, sizeof key, "%s/%zu", has_suffix ? given.key : "", after);
    return cli_promotion_request(request->client,
                                 json_pack("{s:s, s:s, s:s, s:s, s:b, s:O, s:o}", "pipeline",
                                           request->pipeline, "kind", "rollback", "to",
                                           request->stage, "reason",
                                           given.reason != NULL ? given.reason : "", "dry_run",
                                           request->is_dry_run, "items", items, "expect", expect),
                                 has_suffix ? key : given.key, request->wait_ms, results);
}

static int request_rollback(const struct rollback_request *request, const json_t *items)
{
    json_t *parts = parts_of(request, items);
    size_t n = json_array_size(parts);
    /* The released spelling prints a document for each part. */
    json_t *results = n > 1 && cli_wants_data() && request->spelling == CLI_NEW ? json_array()
                                                                                : NULL;
    int code = CLI_OK;

    if (n > 1 && json_array_size(items) <= PROMOTION_ITEMS_MAX) {
        cli_note("the rollback has too many tags for one request, so it needs %zu promotions", n);
    } else if (n > 1) {
        cli_note("the rollback has %zu images, and one promotion can contain at most %d, so it "
                 "needs %zu promotions",
                 json_array_size(items), PROMOTION_ITEMS_MAX, n);
    }
    for (size_t i = 0; i < n && (code == CLI_OK || code == CLI_WAITING); i++) {
        int last = request_part(request, json_array_get(parts, i), n - 1 - i, results);

        code = last != CLI_OK ? last : code;
        if (n > 1 && last != CLI_OK && last != CLI_WAITING) {
            cli_note("stopped at promotion %zu of %zu: run the same command again to continue",
                     i + 1, n);
        }
    }
    if (results != NULL) {
        json_t *all = json_pack("{s:o}", "promotions", results);

        cli_print_data(all);
        json_decref(all);
    }
    json_decref(parts);
    return code;
}

static int roll_back(const struct rollback_request *request, const json_t *plan)
{
    FILE *out = cli_wants_data() || cli_is_quiet() ? stderr : stdout;
    const json_t *survey = json_object_get(plan, "rollback");
    const json_t *blocked = json_object_get(survey, "barred");
    json_t *items = items_of(json_object_get(plan, "repositories"));
    bool has_hidden = json_is_true(json_object_get(survey, "has_hidden"));
    int code = CLI_OK;

    if (json_array_size(items) > 0) {
        code = request_rollback(request, items);
    } else if (has_hidden || json_member_int(blocked, "count", 0) > 0) {
        code = CLI_BLOCKED;
    } else {
        fprintf(out, "nothing to roll back: no tag of revision %s has moved since\n",
                request->revision);
        /* Who names no revision wants the last change undone, and it is not. */
        code = given.revision != NULL ? CLI_OK : CLI_FAILED;
    }
    if (json_array_size(items) == 0 && cli_wants_data()) {
        cli_print_data(plan);
    }
    print_staying(request, out, json_object_get(survey, "newer"), "is newer than",
                  "are newer than");
    print_staying(request, out, json_object_get(survey, "left"), "was removed or overwritten after",
                  "were removed or overwritten after");
    print_staying(request, out, blocked, "is blocked by the stage's tag rules from returning to",
                  "are blocked by the stage's tag rules from returning to");
    if (has_hidden) {
        cli_note("repositories that you cannot read have also changed, and are not rolled back");
    }
    json_decref(items);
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
static void show_moves(const json_t *repositories, bool shows_all)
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
    json_object_foreach(undone, id, one)
    {
        warn_of_undoing(one);
    }
    json_decref(undone);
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

/* data: the digest that each "repository:tag" returns to. A tag is removed at the revision that
 * last moved it away from that digest. */
static bool undone_page_cb(void *data, const json_t *page)
{
    json_t *restored = data, *revision, *move;
    const char *name;
    size_t i;

    json_array_foreach(json_object_get(page, "revisions"), i, revision)
    {
        size_t before = json_object_size(restored);

        json_object_foreach(json_object_get(revision, "moved"), name, move)
        {
            if (json_equal(json_object_get(restored, name), json_object_get(move, "from"))) {
                json_object_del(restored, name);
            }
        }
        if (json_object_size(restored) < before &&
            strcmp(cli_text(revision, "kind"), "rollback") == 0) {
            warn_of_undoing(revision);
        }
    }
    return json_object_size(restored) > 0;
}

void cli_rollback_warn_if_undoing(const struct cli_client *client, const json_t *promotion)
{
    const json_t *item, *tag;
    json_t *restored;
    size_t i, k;

    if (strcmp(cli_text(promotion, "kind"), "rollback") != 0 ||
        cli_promotion_is_closed(promotion)) {
        return;
    }
    restored = json_object();
    json_array_foreach(json_object_get(promotion, "items"), i, item)
    {
        json_array_foreach(json_object_get(item, "tags"), k, tag)
        {
            const char *now = cli_text(tag, "expect");

            if (now[0] != '\0' && strcmp(now, cli_text(item, "digest")) != 0) {
                json_object_set(
                    restored, CLI_TEXT_OF("%s:%s", cli_text(item, "target"), cli_text(tag, "name")),
                    json_object_get(item, "digest"));
            }
        }
    }
    if (json_object_size(restored) > 0) {
        const struct cli_call call = {
            .method = "GET",
            .path = CLI_PATH("/api/v1/environments/%s/history?pipeline=%s",
                             cli_text(promotion, "to"), cli_text(promotion, "pipeline")),
            .page_cb = undone_page_cb,
            .data = restored,
            .is_quiet = true};
        struct cli_reply reply;

        (void)fflush(stdout);
        if (cli_request(client, &call, &reply) != CLI_OK || reply.status != 200) {
            cli_note("the stage's history could not be read, so this may undo an earlier rollback");
        }
        cli_reply_release(&reply);
    }
    json_decref(restored);
}

/* --- the commands ----------------------------------------------------------------------------- */

static bool is_stage_or_repository(const char *text)
{
    return cli_is_pipeline_name(text) ||
           (strchr(text, '/') != NULL && repository_name_is_valid(bytes_of_string(text)));
}

/* A repository in place of the stage stands for both. */
static int find_stage(const struct cli_args *args, struct rollback_request *request)
{
    if (cli_is_pipeline_name(request->stage)) {
        return given.repository != NULL ? cli_pipeline_of(args->client, given.pipeline,
                                                          given.repository, request->pipeline, NULL)
                                        : cli_pipeline_find(args->client, given.pipeline,
                                                            request->stage, request->pipeline);
    }
    if (given.repository != NULL) {
        return cli_fail(CLI_USAGE,
                        "with --repository, also specify the stage: see caisson stage list");
    }
    given.repository = request->stage;
    request->stage = request->found_stage;
    return cli_stage_of(args->client, given.pipeline, given.repository, request->pipeline,
                        request->found_stage);
}

static int read_request(const struct cli_args *args, struct rollback_request *request)
{
    struct reason why = {""};
    int code;

    if (given.repository != NULL && !repository_name_is_valid(bytes_of_string(given.repository))) {
        return cli_fail(
            CLI_USAGE,
            "--repository must be a repository of the stage, without a tag, such as prod/shop/web");
    }
    if (given.wait != NULL &&
        duration_parse(bytes_of_string(given.wait), &request->wait_ms, &why) != OK) {
        return cli_fail(CLI_USAGE, "--wait: %s", why.text);
    }
    code = find_stage(args, request);
    code = code != CLI_OK || request->revision != NULL ? code : find_revision(request);
    return code != CLI_OK ? code
                          : cli_instant_query(args, request->revision, NULL, request->instant);
}

/* Show what moves, and ask if no revision was specified. No release accepted that command line, so
 * every spelling may ask. */
static int confirm_revision(const struct cli_args *args, const struct rollback_request *request,
                            const json_t *plan)
{
    const json_t *repositories = json_object_get(plan, "repositories");
    struct cli_args asking = *args;
    bool asks;

    asking.spelling = CLI_NEW;
    asks = given.revision == NULL && json_array_size(repositories) > 0 && cli_asks(&asking);
    /* Elsewhere, the promotion of a dry run is printed with its versions. */
    show_moves(repositories, asks || (request->is_dry_run && cli_prints_as_released()));
    warn_of_findings(repositories);
    return asks ? cli_confirm(&asking, CLI_TEXT_OF("Roll back to revision %s?", request->revision))
                : CLI_OK;
}

static int run_rollback(const struct cli_args *args)
{
    struct rollback_request request = {.client = args->client,
                                       .stage = args->items[0],
                                       .revision = given.revision,
                                       .spelling = args->spelling,
                                       .is_dry_run = args->is_dry_run};
    json_t *plan = NULL;
    int code = read_request(args, &request);

    code = code != CLI_OK ? code : get_tags(&request, &plan);
    request.expect = expectations_of(json_object_get(plan, "repositories"));
    code = code != CLI_OK ? code : confirm_revision(args, &request, plan);
    code = code != CLI_OK ? code : roll_back(&request, plan);
    json_decref(request.expect);
    json_decref(plan);
    return code;
}

#define ONE_PLACE                                                                                  \
    {1, 1, "specify one stage, or a repository without a tag: see caisson stage list",             \
     is_stage_or_repository}

#define OPTIONS                                                                                    \
    CLI_OPTION("--pipeline", given.pipeline), CLI_OPTION("--to-revision", given.revision),         \
        CLI_OPTION("--repository", given.repository), CLI_OPTION("--reason", given.reason),        \
        CLI_DURATION_OPTION("--wait", given.wait), CLI_OPTION("--idempotency-key", given.key)

static const struct cli_option options[] = {OPTIONS, {0}};
static const struct cli_option released_options[] = {
    OPTIONS, CLI_OLD_OPTION("--image", given.repository), CLI_OLD_OPTION("--key", given.key), {0}};

#define HELP(name)                                                                                 \
    "Usage: caisson " name " STAGE|REPOSITORY [OPTIONS]\n"                                         \
    "\n"                                                                                           \
    "  --repository NAME      roll back only this repository of STAGE\n"                           \
    "  --to-revision N        a revision from `caisson stage history`; default: the\n"             \
    "                         revision before the last change, even if that change\n"              \
    "                         was a rollback\n"                                                    \
    "  --reason TEXT          a reason to show to the approvers\n"                                 \
    "  --wait DURATION        how long to wait for the result, such as 90s\n"                      \
    "  --pipeline NAME        required if several pipelines have this stage\n"                     \
    "  --idempotency-key KEY  a retry with the same key returns the same rollback\n"               \
    "\n"                                                                                           \
    "Creates a promotion that undoes the promotions after the revision. Every tag\n"               \
    "that they moved points to its earlier image again. Newer tags are kept, and tags\n"           \
    "that retention removed are not restored. The rollback must pass the gates in the\n"           \
    "stage's \"rollback\" setting. Without that setting, it must pass all gates except\n"          \
    "soak, age, version, base-image, checklist and vulnerabilities. The command warns\n"           \
    "if scans found critical or high vulnerabilities in an image that it restores.\n"              \
    "A rollback of more than 200 images is split into several promotions.\n" PROMOTION_EXIT_CODES  \
    "\nExamples:\n"                                                                                \
    "  caisson " name " prod/shop/web\n"                                                           \
    "  caisson " name " prod --to-revision 88 --reason 'incident 1042'\n"

const struct cli_command cli_rollback_commands[] = {
    {"stage rollback", CLI_NEW, "roll back a stage or image to an earlier revision",
     HELP("stage rollback"), CLI_ACTION(run_rollback, ONE_PLACE, options, .changes = true)},
    {"rollback", CLI_KEPT, "roll back a stage or image to an earlier revision", HELP("rollback"),
     CLI_ACTION(run_rollback, ONE_PLACE, released_options, .changes = true)},
    {0},
};
