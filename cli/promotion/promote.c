
#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/document.h"
#include "base/text/duration.h"
#include "base/text/name.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/input.h"
#include "cli/options.h"
#include "cli/output.h"
#include "cli/promotion/promotion.h"
#include "cli/report.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/repository_map.h"
#include "store/catalog/name.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* `caisson promote`: request a promotion of images, a release set or a candidate. */

static struct {
    const char *to, *pipeline, *reason, *wait, *key, *set, *candidate;
    struct cli_list tags, answers;
    bool is_dry_run, is_sync;
} given;

struct request {
    const struct cli_client *client;
    const char *pipeline, *reason; /* From the options, or else from the set. */
    uint64_t wait_ms;
    json_t *document; /* Of the set; lends its texts. */
};

/* One IMAGE argument as an item; NULL after a message. */
static json_t *item_of(const char *image)
{
    const char *at = strchr(image, '@');
    const char *slash = strrchr(image, '/');
    const char *colon = at != NULL ? at : strchr(slash != NULL ? slash : image, ':');
    json_t *item;

    if (colon == NULL || colon == image || colon[1] == '\0') {
        (void)cli_fail(CLI_USAGE, "'%.200s': write REPOSITORY:TAG or REPOSITORY@sha256:...", image);
        return NULL;
    }
    item = json_pack("{s:s%, s:s}", "repo", image, (size_t)(colon - image),
                     at != NULL ? "digest" : "tag", colon + 1);
    if (item == NULL) {
        (void)cli_fail(CLI_USAGE, "'%.200s' is not UTF-8", image);
        return NULL;
    }
    cli_add_list(item, "tags", &given.tags);
    return item;
}

static bool stage_has(const json_t *stage, struct bytes repository)
{
    const char *repos = json_member_string(stage, "repos");
    struct repository_pattern pattern;
    struct bytes capture;

    return repos != NULL &&
           repository_pattern_parse(bytes_of_string(repos), &pattern, NULL) == OK &&
           repository_pattern_match(&pattern, repository, &capture);
}

/* Does one of the stages have the repository? In remotes, "hub/nginx" may be short for
 * "hub/library/nginx"; the cluster resolves that. */
static bool has_repository(const json_t *document, const char *repository)
{
    const json_t *stages = json_object_get(document, "stages"), *stage;
    const char *slash = strchr(repository, '/');
    char whole[NAME_MAX_SIZE + 16];
    size_t i;

    snprintf(whole, sizeof whole, "%.*s/library%.*s", slash == NULL ? 0 : (int)(slash - repository),
             repository, NAME_MAX_SIZE, slash == NULL ? "" : slash);
    json_array_foreach((json_t *)(uintptr_t)stages, i, stage)
    {
        const char *write = json_member_string(stage, "write");

        if (stage_has(stage, bytes_of_string(repository)) ||
            (write != NULL && strcmp(write, "remote") == 0 &&
             stage_has(stage, bytes_of_string(whole)))) {
            return true;
        }
    }
    return false;
}

/* The name of the first pipeline with the repository, owned by the caller; NULL: there is none. */
static char *search_pipelines(const json_t *list, const char *repository)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *pipeline = json_array_get(list, i);

        if (has_repository(json_object_get(pipeline, "document"), repository)) {
            return bytes_to_string(bytes_of_string(cli_text(pipeline, "name")));
        }
    }
    return NULL;
}

/* The repository that a name stands for, owned by the caller; NULL: the cluster does not say. */
static char *name_behind(const struct request *request, const char *repository)
{
    char path[512], *name = NULL;
    const struct cli_call call = {.method = "GET", .path = path};
    struct cli_reply reply;

    if (!repository_name_is_valid(bytes_of_string(repository))) {
        return NULL;
    }
    snprintf(path, sizeof path, "/api/v1/access/explain?action=pull&repository=%s", repository);
    if (cli_request(request->client, &call, &reply) == CLI_OK && reply.status == 200) {
        name = bytes_to_string(json_member_bytes(reply.body, "repository"));
    }
    cli_reply_release(&reply);
    return name;
}

/* The name of the first image's pipeline, owned by the caller; NULL after a message. */
static char *find_pipeline(const struct request *request, const json_t *items, int *code)
{
    const char *repository = json_member_string(json_array_get(items, 0), "repo");
    struct cli_call call = {.method = "GET", .path = "/api/v1/pipelines"};
    struct cli_reply reply;
    char *name, *behind;

    *code = cli_send(request->client, &call, &reply);
    if (*code != CLI_OK) {
        return NULL;
    }
    name = search_pipelines(json_object_get(reply.body, "pipelines"), repository);
    if (name == NULL) {
        behind = name_behind(request, repository);
        name = behind != NULL ? search_pipelines(json_object_get(reply.body, "pipelines"), behind)
                              : NULL;
        free(behind);
    }
    cli_reply_release(&reply);
    if (name == NULL) {
        *code = cli_fail(CLI_FAILED, "no pipeline has the repository %s: see caisson pipeline list",
                         repository);
    }
    return name;
}

/* An image of a release set: "REPOSITORY:TAG", or an object as in the API. NULL after a message. */
static json_t *item_of_set(json_t *image)
{
    if (json_is_string(image)) {
        return item_of(json_string_value(image));
    }
    if (!json_is_object(image)) {
        (void)cli_fail(CLI_USAGE,
                       "%s: an image is \"REPOSITORY:TAG\", or an object with repo, "
                       "digest or tag, tags and channels",
                       given.set);
        return NULL;
    }
    return json_incref(image);
}

/* The images of the release set. The file also gives the reason and the pipeline if no option does.
 * NULL after a message. */
static json_t *items_of_set(struct request *request)
{
    static const char *const allowed[] = {"pipeline", "reason", "images", NULL};
    json_t *document = cli_read_yaml(given.set), *items = NULL, *image, *item;
    const char *reason = NULL, *pipeline = NULL;
    struct reason why = {""};
    size_t i;

    if (document == NULL) {
        return NULL;
    }
    request->document = document;
    if (document_check_members(document, given.set, allowed, NULL, &why) != OK ||
        document_string(document, given.set, "reason", &reason, &why) != OK ||
        document_string(document, given.set, "pipeline", &pipeline, &why) != OK) {
        (void)cli_fail(CLI_USAGE, "%s", why.text);
        return NULL;
    }
    items = json_array();
    json_array_foreach(json_object_get(document, "images"), i, image)
    {
        item = item_of_set(image);
        if (item == NULL) {
            json_decref(items);
            return NULL;
        }
        json_array_append_new(items, item);
    }
    if (json_array_size(items) == 0) {
        (void)cli_fail(CLI_USAGE, "%s: \"images\" lists what is promoted", given.set);
        json_decref(items);
        return NULL;
    }
    request->reason = request->reason != NULL ? request->reason : reason;
    request->pipeline = request->pipeline != NULL ? request->pipeline : pipeline;
    return items;
}

static const json_t *stage_in(const json_t *candidate, const char *name)
{
    const json_t *stages = json_object_get(candidate, "stages"), *stage;
    size_t i;

    json_array_foreach((json_t *)(uintptr_t)stages, i, stage)
    {
        if (strcmp(cli_text(stage, "name"), name) == 0) {
            return stage;
        }
    }
    return NULL;
}

/* The images of a candidate, with their digests and tags in the preceding stage. NULL after a
 * message. */
static json_t *items_of_candidate(const struct request *request)
{
    char path[320];
    struct cli_call call = {.method = "GET", .path = path};
    const json_t *to, *from = NULL, *image;
    json_t *items = NULL;
    struct cli_reply reply;
    size_t i;

    snprintf(path, sizeof path, "/api/v1/candidates/%.140s?pipeline=%.64s", given.candidate,
             request->pipeline);
    if (cli_send(request->client, &call, &reply) != CLI_OK) {
        return NULL;
    }
    to = stage_in(reply.body, given.to);
    from = to != NULL ? stage_in(reply.body, cli_text(to, "from")) : NULL;
    /* A candidate moves as a whole, so refuse if the caller may not see all of its images there. */
    if (from != NULL && json_is_true(json_object_get(from, "is_complete")) &&
        json_array_size(json_object_get(from, "images")) ==
            json_array_size(json_object_get(reply.body, "images"))) {
        items = json_array();
        json_array_foreach(json_object_get(from, "images"), i, image)
        {
            json_array_append_new(items, json_pack("{s:O, s:O, s:O}", "repo",
                                                   json_object_get(image, "repo"), "digest",
                                                   json_object_get(image, "digest"), "tags",
                                                   json_object_get(image, "tags")));
        }
    } else {
        (void)cli_fail(CLI_FAILED,
                       "the stage before %s does not have all images of it, or you may not pull "
                       "some: see caisson candidate show %s --pipeline %s",
                       given.to, given.candidate, request->pipeline);
    }
    cli_reply_release(&reply);
    return items;
}

/* An object such as {"ticket": "CHG-1042"}; NULL after a message. */
static json_t *read_answers(void)
{
    json_t *answers = json_object();
    size_t i;

    for (i = 0; i < given.answers.n; i++) {
        const char *text = given.answers.items[i], *equals = strchr(text, '=');
        char key[PIPELINE_NAME_MAX + 1];

        if (equals == NULL || equals == text || (size_t)(equals - text) >= sizeof key) {
            json_decref(answers);
            (void)cli_fail(CLI_USAGE, "'%.100s': write --answer QUESTION=ANSWER", text);
            return NULL;
        }
        snprintf(key, sizeof key, "%.*s", (int)(equals - text), text);
        json_object_set_new(answers, key, json_string(equals + 1));
    }
    return answers;
}

static json_t *items_of_images(const struct cli_args *args)
{
    json_t *items = json_array();

    for (size_t i = 0; i < args->n; i++) {
        json_t *item = item_of(args->items[i]);

        if (item == NULL) {
            json_decref(items);
            return NULL;
        }
        json_array_append_new(items, item);
    }
    return items;
}

/* The request's body; NULL after a message. */
static json_t *make_body(struct request *request, const struct cli_args *args, int *code)
{
    json_t *answers = read_answers();
    json_t *items = answers == NULL           ? NULL
                    : given.candidate != NULL ? items_of_candidate(request)
                    : given.set != NULL       ? items_of_set(request)
                                              : items_of_images(args);
    json_t *body;
    char *found = NULL;

    if (items == NULL) {
        json_decref(answers);
        *code = CLI_USAGE;
        return NULL;
    }
    if (request->pipeline == NULL) {
        found = find_pipeline(request, items, code);
        if (found == NULL) {
            json_decref(answers);
            json_decref(items);
            return NULL;
        }
    }
    body = json_pack("{s:s, s:s, s:s, s:s, s:o, s:b, s:o}", "pipeline",
                     request->pipeline != NULL ? request->pipeline : found, "kind",
                     given.is_sync ? "sync" : "promote", "to", given.to, "reason",
                     request->reason != NULL ? request->reason : "", "answers", answers, "dry_run",
                     given.is_dry_run, "items", items);
    free(found);
    if (body == NULL) {
        *code = cli_fail(CLI_USAGE, "names and texts have to be UTF-8");
    }
    return body;
}

static const struct cli_option options[] = {
    CLI_OPTION("--to", given.to),
    CLI_OPTION("--pipeline", given.pipeline),
    CLI_OPTION("--reason", given.reason),
    CLI_OPTION("--wait", given.wait),
    CLI_OPTION("--key", given.key),
    CLI_OPTION("--set", given.set),
    CLI_OPTION("--candidate", given.candidate),
    CLI_OPTION("--answer", given.answers),
    CLI_OPTION("--tag", given.tags),
    CLI_OPTION("--dry-run", given.is_dry_run),
    CLI_OPTION("--evidence", given.is_sync),
    {0},
};

static int read_request(const struct cli_args *args, struct request *request)
{
    struct reason why = {""};

    if ((args->n > 0) + (given.set != NULL) + (given.candidate != NULL) != 1 || given.to == NULL) {
        return cli_usage(args);
    }
    if (given.candidate != NULL &&
        (request->pipeline == NULL ||
         given.candidate[strspn(given.candidate, "abcdefghijklmnopqrstuvwxyz0123456789:")] !=
             '\0' ||
         !pipeline_name_is_valid(bytes_of_string(request->pipeline)))) {
        return cli_fail(CLI_USAGE, "--candidate takes an id of caisson candidates, and --pipeline");
    }
    if (given.wait != NULL &&
        duration_parse(bytes_of_string(given.wait), &request->wait_ms, &why) != OK) {
        return cli_fail(CLI_USAGE, "--wait: %s", why.text);
    }
    return CLI_OK;
}

/* Would a sync change nothing? Then it is not requested, since it would only add a revision. Errors
 * are left to the request itself. */
static bool brings_nothing(const struct request *request, const json_t *body)
{
    struct cli_call call = {
        .method = "POST", .path = "/api/v1/promotions?dry_run=1", .is_repeated = true};
    struct cli_reply reply;
    bool is_nothing;

    call.body = json_deep_copy(body);
    is_nothing = cli_request(request->client, &call, &reply) == CLI_OK && reply.status == 200 &&
                 json_is_true(json_object_get(reply.body, "brings_nothing"));
    if (is_nothing) {
        fprintf(cli_wants_data() ? stderr : stdout,
                "nothing to promote: stage %s has everything that is attached\n", given.to);
    }
    if (is_nothing && cli_wants_data()) {
        cli_reply_print(&reply);
    }
    cli_reply_release(&reply);
    return is_nothing;
}

static int run_promote(const struct cli_args *args)
{
    struct request request = {
        .client = args->client, .pipeline = given.pipeline, .reason = given.reason};
    int code = read_request(args, &request);
    json_t *body;

    if (code != CLI_OK) {
        return code;
    }
    body = make_body(&request, args, &code);
    /* A key that was used before returns its promotion, even if there is nothing new. */
    if (body != NULL && given.is_sync && given.key == NULL && brings_nothing(&request, body)) {
        json_decref(body);
    } else if (body != NULL) {
        code = cli_promotion_request(args->client, body, given.key, request.wait_ms);
    }
    json_decref(request.document);
    return code;
}

const struct cli_action cli_promote_action = {
    run_promote,
    {0, CLI_ANY,
     "say what and where to: caisson promote REPOSITORY:TAG --to STAGE, or --set FILE or "
     "--candidate ID instead of the images"},
    options};
