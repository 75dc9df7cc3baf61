#include "base/bytes.h"
#include "base/error.h"
#include "base/text/document.h"
#include "base/text/duration.h"
#include "base/text/name.h"
#include "base/text/user_value.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/image_argument.h"
#include "cli/input.h"
#include "cli/options.h"
#include "cli/output.h"
#include "cli/promotion/linked.h"
#include "cli/promotion/promotion.h"
#include "cli/promotion/stage_argument.h"
#include "cli/promotion/stage_diff.h"
#include "cli/report.h"

#include <stdio.h>
#include <string.h>

/* `caisson promotion create`: request a promotion of images, a release set or a candidate. */

static struct {
    const char *pipeline, *reason, *wait, *key, *set, *candidate;
    struct cli_list to, tags, answers;
    bool is_sync;
    struct cli_all_from all;
} given;

struct request {
    const struct cli_client *client;
    const char *pipeline, *to, *reason; /* From the options, or else from the set, or found. */
    uint64_t wait_ms;
    json_t *stages; /* All stages of --to. If there are several, `to` is the first. */
    json_t *items;
    json_t *document; /* The set or the candidate, which lends its texts. */
    char found_pipeline[CLI_NAME_MAX], found_to[CLI_NAME_MAX];
};

/* --- images ----------------------------------------------------------------------------------- */

static int add_image(struct request *request, const char *text)
{
    struct cli_image image;
    json_t *item;
    int code = cli_image_name(request->client, text, &image);

    if (code != CLI_OK) {
        return code;
    }
    if (image.digest[0] == '\0') {
        item = json_pack("{s:s, s:s}", "repo", image.repository, "tag", image.tag);
    } else {
        item = json_pack("{s:s, s:s, s:o*}", "repo", image.repository, "digest", image.digest,
                         "tags", image.tag[0] != '\0' ? json_pack("[s]", image.tag) : NULL);
    }
    cli_add_list(item, "tags", &given.tags);
    json_array_append_new(request->items, item);
    return CLI_OK;
}

static int add_images(struct request *request, const struct cli_args *args)
{
    int code = CLI_OK;

    for (size_t i = 0; i < args->n && code == CLI_OK; i++) {
        code = add_image(request, args->items[i]);
    }
    return code;
}

/* --- a release set ---------------------------------------------------------------------------- */

/* A text like an argument, or an object as in the API. */
static int add_image_of_set(struct request *request, json_t *image)
{
    if (json_is_string(image)) {
        return add_image(request, json_string_value(image));
    }
    if (!json_is_object(image)) {
        return cli_fail(CLI_USAGE,
                        "%s: an image must be \"REPOSITORY:TAG\", or an object with repo, digest "
                        "or tag, tags and channels",
                        given.set);
    }
    user_list_read_member(image, "tags");
    user_list_read_member(image, "channels");
    json_array_append(request->items, image);
    return CLI_OK;
}

/* The file also gives the reason and the pipeline if no option does. */
static int add_set(struct request *request)
{
    static const char *const allowed[] = {"pipeline", "reason", "images", NULL};
    json_t *document = cli_read_yaml_texts(given.set);
    const json_t *images;
    const char *reason = NULL, *pipeline = NULL;
    struct reason why = {""};
    int code = CLI_OK;

    if (document == NULL) {
        return CLI_USAGE;
    }
    request->document = document;
    user_list_read_member(document, "images");
    images = json_object_get(document, "images");
    if (document_check_members(document, given.set, allowed, NULL, &why) != OK ||
        document_string(document, given.set, "reason", &reason, &why) != OK ||
        document_string(document, given.set, "pipeline", &pipeline, &why) != OK) {
        return cli_fail(CLI_USAGE, "%s", why.text);
    }
    if (json_array_size(images) == 0) {
        return cli_fail(CLI_USAGE, "%s: \"images\" must list the images to promote", given.set);
    }
    for (size_t i = 0; i < json_array_size(images) && code == CLI_OK; i++) {
        code = add_image_of_set(request, json_array_get(images, i));
    }
    request->reason = request->reason != NULL ? request->reason : reason;
    request->pipeline = request->pipeline != NULL ? request->pipeline : pipeline;
    return code;
}

/* --- a candidate ------------------------------------------------------------------------------ */

static const json_t *stage_in(const json_t *candidate, const char *name)
{
    return cli_find(json_object_get(candidate, "stages"), "name", name);
}

static bool is_complete(const json_t *stage)
{
    return json_is_true(json_object_get(stage, "is_complete"));
}

/* The one stage that lacks the candidate, and follows one that has it. */
static int find_next_stage(struct request *request)
{
    json_t *names = json_array(), *stage;
    char choices[1024];
    size_t i, n;

    json_array_foreach(json_object_get(request->document, "stages"), i, stage)
    {
        if (!is_complete(stage) &&
            is_complete(stage_in(request->document, cli_text(stage, "from")))) {
            request->to = cli_text(stage, "name");
            json_array_append(names, json_object_get(stage, "name"));
        }
    }
    n = json_array_size(names);
    cli_join(names, ", ", choices, sizeof choices);
    json_decref(names);
    return n == 1 ? CLI_OK
           : n > 1
               ? cli_fail(CLI_USAGE, "specify the target stage with --to: %s", choices)
               : cli_fail(CLI_USAGE, "the candidate has no next stage: specify a stage with --to");
}

/* Its images, with their digests and tags in the preceding stage. */
static int add_candidate(struct request *request)
{
    const json_t *from, *images, *image;
    size_t i;
    int code = cli_pipeline_find(request->client, request->pipeline, request->to, NULL,
                                 CLI_STAGE_CHANGE, request->found_pipeline);

    request->pipeline = request->found_pipeline;
    code = code != CLI_OK ? code
                          : cli_candidate_get(request->client, request->pipeline, given.candidate,
                                              &request->document);
    code = code != CLI_OK || request->to != NULL ? code : find_next_stage(request);
    if (code != CLI_OK) {
        return code;
    }
    from = stage_in(request->document, cli_text(stage_in(request->document, request->to), "from"));
    images = json_object_get(from, "images");
    /* A candidate moves as a whole, so refuse if the caller may not see all of its images there. */
    if (!is_complete(from) ||
        json_array_size(images) != json_array_size(json_object_get(request->document, "images"))) {
        return cli_fail(
            CLI_FAILED,
            "the stage before %s does not have all images of the candidate, or you do not have "
            "permission to pull some of them: see caisson candidate show %s --pipeline %s",
            request->to, given.candidate, request->pipeline);
    }
    json_array_foreach(images, i, image)
    {
        json_array_append_new(request->items,
                              json_pack("{s:O, s:O, s:O}", "repo", json_object_get(image, "repo"),
                                        "digest", json_object_get(image, "digest"), "tags",
                                        json_object_get(image, "tags")));
    }
    return CLI_OK;
}

/* --- the request ------------------------------------------------------------------------------ */

/* Fill in the pipeline and the stage, by the first image. */
static int find_way(struct request *request)
{
    int code;

    if (request->pipeline != NULL && request->to != NULL) {
        return CLI_OK;
    }
    code = cli_pipeline_of(request->client, request->pipeline,
                           cli_text(json_array_get(request->items, 0), "repo"),
                           request->found_pipeline, request->to == NULL ? request->found_to : NULL);
    request->pipeline = request->found_pipeline;
    request->to = request->to != NULL ? request->to : request->found_to;
    return code;
}

static int read_request(const struct cli_args *args, struct request *request)
{
    bool is_all = given.all.from != NULL;
    struct reason why = {""};
    int code;

    if ((args->n > 0) + (given.set != NULL) + (given.candidate != NULL) + is_all != 1) {
        return cli_usage(args);
    }
    if (is_all ? given.is_sync : given.all.repositories != NULL || given.all.is_partial) {
        return cli_fail(CLI_USAGE, "--repositories and --partial require --all-from, which cannot "
                                   "be used with --evidence");
    }
    if (given.wait != NULL &&
        duration_parse(bytes_of_string(given.wait), &request->wait_ms, &why) != OK) {
        return cli_fail(CLI_USAGE, "--wait: %s", why.text);
    }
    if (is_all) {
        code = cli_all_from(args->client, &given.all, request->pipeline, request->stages,
                            &given.tags, request->items);
        request->pipeline = given.all.pipeline;
        request->to = given.all.to;
        return code != CLI_OK ? code : cli_all_from_confirm(args, request->items);
    }
    if (given.candidate != NULL) {
        return add_candidate(request);
    }
    code = given.set != NULL ? add_set(request) : add_images(request, args);
    return code != CLI_OK ? code : find_way(request);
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
            (void)cli_fail(CLI_USAGE, "'%.100s': use the form --answer QUESTION=ANSWER", text);
            return NULL;
        }
        snprintf(key, sizeof key, "%.*s", (int)(equals - text), text);
        json_object_set_new(answers, key, json_string(equals + 1));
    }
    return answers;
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
        FILE *out = cli_wants_data() || cli_is_quiet() ? stderr : stdout;

        if (json_array_size(request->stages) > 1) {
            fputs("nothing to promote: these stages already have all attachments\n", out);
        } else {
            fprintf(out, "nothing to promote: stage %s already has all attachments\n", request->to);
        }
    }
    if (is_nothing && cli_wants_data()) {
        cli_reply_print(&reply);
    }
    cli_reply_release(&reply);
    return is_nothing;
}

/* answers: lent. */
static int send_request(const struct request *request, json_t *answers, bool is_dry_run)
{
    json_t *body = json_pack("{s:s, s:s, s:s, s:s, s:O, s:b, s:O}", "pipeline", request->pipeline,
                             "kind", given.is_sync ? "sync" : "promote", "to", request->to,
                             "reason", request->reason != NULL ? request->reason : "", "answers",
                             answers, "dry_run", is_dry_run, "items", request->items);

    if (body == NULL) {
        return cli_fail(CLI_USAGE, "names and texts must be valid UTF-8");
    }
    if (json_array_size(request->stages) > 1) {
        json_object_set(body, "to", request->stages);
    }
    /* A key that was used before returns its promotion, even if there is nothing new. */
    if (given.is_sync && given.key == NULL && brings_nothing(request, body)) {
        json_decref(body);
        return CLI_OK;
    }
    return cli_promotion_request(request->client, body, given.key, request->wait_ms, NULL);
}

static int run_create(const struct cli_args *args)
{
    struct request request = {.client = args->client,
                              .pipeline = given.pipeline,
                              .reason = given.reason,
                              .items = json_array()};
    json_t *answers = read_answers();
    int code = answers != NULL ? cli_linked_stages(&given.to, &request.stages) : CLI_USAGE;

    request.to = json_string_value(json_array_get(request.stages, 0));
    code = code != CLI_OK ? code : read_request(args, &request);
    if (code == CLI_OK && json_array_size(request.items) > 0) {
        code = send_request(&request, answers, args->is_dry_run);
    }
    json_decref(answers);
    json_decref(request.stages);
    json_decref(request.items);
    json_decref(request.document);
    return code;
}

/* --- the commands ----------------------------------------------------------------------------- */

#define ARITY                                                                                      \
    {0, CLI_ANY,                                                                                   \
     "specify what to promote: images such as dev/web:1.0, -f FILE, --candidate ID or "            \
     "--all-from STAGE"}

static const struct cli_option options[] = {CLI_OPTION("--to", given.to),
                                            CLI_OPTION("--pipeline", given.pipeline),
                                            CLI_OPTION("--reason", given.reason),
                                            CLI_DURATION_OPTION("--wait", given.wait),
                                            CLI_OPTION("--idempotency-key", given.key),
                                            CLI_OPTION("-f", given.set),
                                            CLI_OPTION("--file", given.set),
                                            CLI_OPTION("--candidate", given.candidate),
                                            CLI_OPTION("--answer", given.answers),
                                            CLI_OPTION("--tag", given.tags),
                                            CLI_OPTION("--all-from", given.all.from),
                                            CLI_OPTION("--partial", given.all.is_partial),
                                            CLI_OPTION("--repositories", given.all.repositories),
                                            CLI_OPTION("--evidence", given.is_sync),
                                            {}};

#define HELP(name)                                                                                 \
    "Usage: caisson " name " IMAGE... [OPTIONS]\n"                                                 \
    "\n"                                                                                           \
    "  --to STAGE             the target stage; required if several are possible.\n"               \
    "                         Repeat it or use commas to create linked promotions,\n"              \
    "                         which are approved together and commit separately\n"                 \
    "  --tag TAG              a tag to set in the stage (default: that of IMAGE);\n"               \
    "                         may be repeated; a channel keeps IMAGE's version\n"                  \
    "  --reason TEXT          a reason to show to the approvers\n"                                 \
    "  --wait DURATION        how long to wait for the result, such as 90s or 10m\n"               \
    "  --answer Q=TEXT        an answer for the stage's checklist; may be repeated\n"              \
    "  -f, --file FILE        promote a release set instead of IMAGE: a YAML file\n"               \
    "                         with the keys pipeline, reason and images. Each image\n"             \
    "                         is an IMAGE or {repo, tag or digest, tags, channels}\n"              \
    "  --candidate ID         promote a candidate and its tags instead of IMAGE\n"                 \
    "  --all-from STAGE       promote each service's head in STAGE, and variants\n"                \
    "                         such as -alpine; --tag adds a tag to each head\n"                    \
    "  --repositories PATTERN with --all-from: only the services that match\n"                     \
    "  --partial              with --all-from: leave out downgrades and other\n"                   \
    "                         services that cannot be included, instead of failing\n"              \
    "  --evidence             copy only the new attachments of images that are\n"                  \
    "                         already in the stage\n"                                              \
    "  --pipeline NAME        the pipeline; default: the repository's pipeline\n"                  \
    "  --idempotency-key KEY  a retry with the same key returns the same promotion\n"              \
    "\n"                                                                                           \
    "IMAGE is REPOSITORY:TAG or REPOSITORY@DIGEST in the source stage. The promotion\n"            \
    "is atomic: either all images are promoted, with their attachments, or none is. A\n"           \
    "dry run shows the plan and its gates.\n" PROMOTION_EXIT_CODES "\nExamples:\n"                 \
    "  caisson " name " dev/shop/web:1.4.2 --wait 1m\n"                                            \
    "  caisson " name " test/shop/web:1.4.2 --tag 1.4.2 --tag stable\n"                            \
    "  caisson " name " -f release.yaml --to prod --reason CHG-1042\n"

const struct cli_command cli_promote_commands[] = {
    {"promotion create", "promote images to the next stage", HELP("promotion create"),
     CLI_ACTION(run_create, ARITY, options, .changes = true)},
    {"promote", "promote images to the next stage", HELP("promote"),
     CLI_ACTION(run_create, ARITY, options, .changes = true)},
    {},
};
