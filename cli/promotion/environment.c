#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/duration.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/options.h"
#include "cli/output.h"
#include "cli/promotion/promotion.h"
#include "cli/report.h"
#include "cli/table.h"
#include "promotion/record/promotion.h"
#include "store/catalog/name.h"

#include <stdint.h>
#include <stdio.h>

/* `caisson env`, `diff` and `rollback`: the content of a stage now or earlier, and the return to an
 * earlier one. */

static struct {
    const char *pipeline, *revision, *at, *image, *reason, *wait, *key;
    bool is_dry_run;
} given;

/* --- env -------------------------------------------------------------------------------------- */

static void print_environment(const json_t *environment)
{
    static const char *const headings[] = {"REPOSITORY", "TAG", "DIGEST", "SINCE"};
    const json_t *repositories = json_object_get(environment, "repositories");
    struct cli_table table;
    size_t i, k;

    cli_table_init(&table, 4, headings);
    for (i = 0; i < json_array_size(repositories); i++) {
        const json_t *repository = json_array_get(repositories, i);
        const json_t *tags = json_object_get(repository, "tags");

        for (k = 0; k < json_array_size(tags); k++) {
            const json_t *tag = json_array_get(tags, k);

            cli_table_cell(&table, "%s", cli_text(repository, "name"));
            cli_table_cell(&table, "%s", cli_text(tag, "name"));
            cli_table_cell(&table, "%s", cli_text(tag, "digest"));
            cli_table_cell(&table, "%s", cli_text(tag, "since"));
        }
    }
    cli_table_print(&table);
    printf("stage %s is at revision %lld now\n", cli_text(environment, "stage"),
           (long long)json_member_int(environment, "revision", 0));
}

/* Can the value stand in a query without encoding? Times, numbers and names can. */
static bool is_plain(const char *text)
{
    return text == NULL || cli_is_plain(text, ":", 64);
}

static const struct cli_option environment_options[] = {
    CLI_OPTION("--pipeline", given.pipeline),
    CLI_OPTION("--revision", given.revision),
    CLI_OPTION("--at", given.at),
    {0},
};

static int run_environment(const struct cli_args *args)
{
    char utc[CLOCK_TEXT_MAX];
    const char *at = cli_utc(given.at, utc), *revision = given.revision;

    if (!cli_is_pipeline_name(given.pipeline)) {
        return cli_usage(args);
    }
    if ((revision != NULL && at != NULL) || !is_plain(revision) || !is_plain(at)) {
        return cli_fail(CLI_USAGE, "--revision is a number, --at a time such as "
                                   "2026-11-23T18:00:00Z; give one of them");
    }
    return cli_get(args->client,
                   CLI_PATH("/api/v1/environments/%s?pipeline=%s%s%s%s%s", args->items[0],
                            given.pipeline, revision != NULL ? "&revision=" : "",
                            revision != NULL ? revision : "", at != NULL ? "&at=" : "",
                            at != NULL ? at : ""),
                   print_environment);
}

/* --- diff ------------------------------------------------------------------------------------- */

static void side_cell(struct cli_table *table, const json_t *side)
{
    cli_cell_short(table, json_object_get(side, "digest"));
}

static void print_difference(const json_t *body)
{
    const char *from = cli_text(body, "from"), *to = cli_text(body, "to");
    const struct cli_column columns[] = {
        {"REPOSITORY", "to"},
        {"TAG", "tag"},
        {from, "left", side_cell, .absent = "-"},
        {to, "right", side_cell, .absent = "-"},
        {0},
    };
    const json_t *list = json_object_get(body, "differences");

    if (json_array_size(list) == 0) {
        printf("%s and %s have the same tags\n", from, to);
    } else {
        cli_table_list(columns, list);
    }
}

static const struct cli_option diff_options[] = {CLI_OPTION("--pipeline", given.pipeline), {0}};

static int run_diff(const struct cli_args *args)
{
    if (!cli_is_pipeline_name(args->items[1]) || !cli_is_pipeline_name(given.pipeline)) {
        return cli_usage(args);
    }
    return cli_get(args->client,
                   CLI_PATH("/api/v1/diff?pipeline=%s&from=%s&to=%s", given.pipeline,
                            args->items[0], args->items[1]),
                   print_difference);
}

/* --- rollback --------------------------------------------------------------------------------- */

struct rollback_request {
    const struct cli_client *client;
    const char *stage;
    uint64_t wait_ms;
};

static const struct cli_option rollback_options[] = {
    CLI_OPTION("--pipeline", given.pipeline),  CLI_OPTION("--to-revision", given.revision),
    CLI_OPTION("--image", given.image),        CLI_OPTION("--reason", given.reason),
    CLI_OPTION("--wait", given.wait),          CLI_OPTION("--key", given.key),
    CLI_OPTION("--dry-run", given.is_dry_run), {0},
};

static int check_rollback(const struct cli_args *args, struct rollback_request *request)
{
    struct reason why = {""};

    if (!cli_is_pipeline_name(given.pipeline) || given.revision == NULL ||
        !is_plain(given.revision)) {
        return cli_usage(args);
    }
    if (given.image != NULL && !repository_name_is_valid(bytes_of_string(given.image))) {
        return cli_fail(CLI_USAGE, "--image is a repository of the stage without a tag, such as "
                                   "prod/shop/web");
    }
    if (given.wait != NULL &&
        duration_parse(bytes_of_string(given.wait), &request->wait_ms, &why) != OK) {
        return cli_fail(CLI_USAGE, "--wait: %s", why.text);
    }
    return CLI_OK;
}

/* The tags that the rollback restores, by repository. The caller owns *out. Nodes of earlier
 * versions only know "changed", and their answer has no "rollback". */
static int get_tags(const struct rollback_request *request, json_t **out)
{
    char path[1024];
    int code;

    snprintf(path, sizeof path,
             "/api/v1/environments/%s?pipeline=%s&revision=%s&changed=true&rollback=true%s%s",
             request->stage, given.pipeline, given.revision,
             given.image != NULL ? "&repository=" : "", given.image != NULL ? given.image : "");
    code = cli_fetch(request->client, &(struct cli_call){.method = "GET", .path = path}, out);
    if (code == CLI_OK && json_object_get(*out, "rollback") == NULL &&
        (given.image != NULL || !json_is_true(json_object_get(*out, "is_changed_only")))) {
        return cli_fail(CLI_FAILED,
                        "%s is of an earlier version that cannot plan this rollback: "
                        "ask an upgraded node",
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

/* "2 tags are newer than revision 7 and stay: ...". one, many: the verb and what follows it. */
static void print_staying(FILE *out, const json_t *sample, const char *one, const char *many)
{
    const json_t *tags = json_object_get(sample, "tags");
    int64_t n = json_member_int(sample, "count", 0);

    if (n == 0) {
        return;
    }
    fprintf(out, "%lld tag%s %s revision %s and stay%s", (long long)n, cli_plural(n),
            n == 1 ? one : many, given.revision, n == 1 ? "s" : "");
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

/* Split the items into lists that fit in a promotion, between repositories if possible. */
static json_t *parts_of(const json_t *items)
{
    json_t *parts = json_array();

    for (size_t from = 0, n = json_array_size(items); from < n;) {
        size_t end = n - from > PROMOTION_ITEMS_MAX ? from + PROMOTION_ITEMS_MAX : n;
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
static int request_part(const struct rollback_request *request, json_t *items, size_t after)
{
    bool has_suffix = given.key != NULL && after > 0;
    char key[2 * PROMOTION_KEY_MAX];

    snprintf(key, sizeof key, "%s/%zu", has_suffix ? given.key : "", after);
    return cli_promotion_request(request->client,
                                 json_pack("{s:s, s:s, s:s, s:s, s:b, s:O}", "pipeline",
                                           given.pipeline, "kind", "rollback", "to", request->stage,
                                           "reason", given.reason != NULL ? given.reason : "",
                                           "dry_run", given.is_dry_run, "items", items),
                                 has_suffix ? key : given.key, request->wait_ms);
}

static int request_rollback(const struct rollback_request *request, const json_t *items)
{
    json_t *parts = parts_of(items);
    size_t n = json_array_size(parts);
    int code = CLI_OK;

    if (n > 1) {
        cli_note("%zu images go back, and a promotion holds %d: this takes %zu promotions",
                 json_array_size(items), PROMOTION_ITEMS_MAX, n);
    }
    for (size_t i = 0; i < n && (code == CLI_OK || code == CLI_WAITING); i++) {
        int last = request_part(request, json_array_get(parts, i), n - 1 - i);

        code = last != CLI_OK ? last : code;
        if (n > 1 && last != CLI_OK && last != CLI_WAITING) {
            cli_note("stopped at promotion %zu of %zu: the same command does the rest", i + 1, n);
        }
    }
    json_decref(parts);
    return code;
}

static int roll_back(const struct rollback_request *request, const json_t *plan)
{
    FILE *out = cli_wants_data() ? stderr : stdout;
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
        fprintf(out, "nothing to roll back: no tag of revision %s was moved since\n",
                given.revision);
    }
    print_staying(out, json_object_get(survey, "newer"), "is newer than", "are newer than");
    print_staying(out, json_object_get(survey, "left"), "was removed or pushed over after",
                  "were removed or pushed over after");
    print_staying(out, blocked, "is barred by the stage's rules for tags from going back to",
                  "are barred by the stage's rules for tags from going back to");
    if (has_hidden) {
        cli_note("repositories that you may not read have changed too, and are not rolled back");
    }
    json_decref(items);
    return code;
}

static int run_rollback(const struct cli_args *args)
{
    struct rollback_request request = {.client = args->client, .stage = args->items[0]};
    json_t *plan = NULL;
    int code = check_rollback(args, &request);

    code = code != CLI_OK ? code : get_tags(&request, &plan);
    code = code != CLI_OK ? code : roll_back(&request, plan);
    json_decref(plan);
    return code;
}

const struct cli_command cli_environment_commands[] = {
    {"env", CLI_KEPT, "show the images of a stage, now, at a revision or at a time",
     "Usage: caisson env STAGE --pipeline NAME [--revision N | --at TIME]\n"
     "\n"
     "Examples:\n"
     "  caisson env prod --pipeline shop\n"
     "  caisson env prod --pipeline shop --at 2026-11-23T18:00:00Z\n",
     CLI_ACTION(run_environment,
                {1, 1, "say which: caisson env STAGE --pipeline NAME", cli_is_pipeline_name},
                environment_options)},
    {"diff", CLI_KEPT, "show how the tags of two stages differ",
     "Usage: caisson diff STAGE STAGE --pipeline NAME\n\nExample:\n"
     "  caisson diff test prod --pipeline shop\n",
     CLI_ACTION(run_diff,
                {2, 2, "say which: caisson diff STAGE STAGE --pipeline NAME", cli_is_pipeline_name},
                diff_options)},
    {"rollback", CLI_KEPT, "restore the tags of a stage at an earlier revision",
     "Usage: caisson rollback STAGE --pipeline NAME --to-revision N [OPTIONS]\n"
     "\n"
     "Undoes the promotions since then, by a promotion of its own: every tag that they moved gets\n"
     "its image back. Newer tags stay, and tags that retention removed stay removed. It must pass\n"
     "the gates that the stage's \"rollback\" lists, or without such a list all gates except\n"
     "newness gates, such as soak and age. More than 200 images take several promotions.\n"
     "\n"
     "  --to-revision N      a revision of caisson history\n"
     "  --image REPOSITORY   only this repository of the stage\n"
     "  --reason TEXT        shown to the approvers\n"
     "  --wait TIME          how long to wait for the result, such as 90s\n"
     "  --dry-run            show the plan and its gates, and change nothing\n"
     "  --key KEY            Idempotency-Key: the same key gives the same rollback\n"
     "\n"
     "Examples:\n"
     "  caisson rollback prod --pipeline shop --to-revision 88 --image prod/shop/web\n"
     "  caisson rollback prod --pipeline shop --to-revision 88 --reason 'incident 1042'\n",
     CLI_ACTION(
         run_rollback,
         {1, 1,
          "name the stage and the revision: caisson rollback STAGE --pipeline NAME --to-revision N",
          cli_is_pipeline_name},
         rollback_options)},
    {0},
};
