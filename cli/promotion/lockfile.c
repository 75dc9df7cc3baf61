#include "base/json.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/options.h"
#include "cli/output.h"
#include "cli/promotion/promotion.h"
#include "cli/promotion/stage_argument.h"
#include "cli/report.h"

#include <stdio.h>
#include <string.h>

/* `caisson stage lockfile`: the images of a stage by digest, for tools that deploy them. */

static struct {
    const char *pipeline, *format, *tag, *registry, *revision, *at;
    bool is_partial, states_default;
} given;

struct lock_request {
    const struct cli_client *client;
    const char *stage;
    char pipeline[CLI_NAME_MAX], instant[CLI_INSTANT_MAX];
};

static void add_query(char *path, size_t size, const char *key, const char *value)
{
    size_t used = strlen(path);

    if (value != NULL) {
        snprintf(path + used, size - used, "&%s=%s", key, value);
    }
}

static int read_request(const struct cli_args *args, struct lock_request *request)
{
    const char *const values[] = {given.format, given.tag, given.registry};
    bool is_text = given.format != NULL && strcmp(given.format, "json") != 0;
    int code;

    for (size_t i = 0; i < sizeof values / sizeof values[0]; i++) {
        if (values[i] != NULL && !cli_is_plain(values[i], ":/[]", 199)) {
            return cli_fail(CLI_USAGE, "'%.64s' is not a valid value for this option", values[i]);
        }
    }
    if (is_text && (cli_wants_data() || cli_is_quiet())) {
        return cli_fail(CLI_USAGE, "--format cannot be combined with -o or -q");
    }
    if (given.revision != NULL && given.at != NULL) {
        return cli_fail(CLI_USAGE, "specify either --revision or --at, not both");
    }
    code = cli_instant_query(given.revision, given.at, request->instant);
    return code != CLI_OK ? code
                          : cli_pipeline_find(args->client, given.pipeline, request->stage, NULL,
                                              CLI_STAGE_READ, request->pipeline);
}

/* Get the lockfile as of this log index (0: the latest). After CLI_OK the caller releases the
 * reply. */
static int get_lock(const struct lock_request *request, const char *format, int64_t index,
                    struct cli_reply *reply)
{
    char path[1536], number[24];
    struct cli_call call = {.method = "GET", .path = path};
    bool is_earlier = request->instant[0] != '\0'; /* It never changes. */

    if (format != NULL && strcmp(format, "json") != 0) {
        call.text_type = strcmp(format, "env") == 0 ? "text/plain" : "application/yaml";
    }
    snprintf(number, sizeof number, "%lld", (long long)index);
    snprintf(path, sizeof path, "/api/v1/environments/%s/lock?pipeline=%s%s", request->stage,
             request->pipeline, request->instant);
    add_query(path, sizeof path, "format", format);
    /* The Helm format omits charts, so the lists that are checked for it must omit them too. */
    if (given.format != NULL && strcmp(given.format, "helm") == 0) {
        add_query(path, sizeof path, "charts", "false");
    }
    add_query(path, sizeof path, "tag", given.tag);
    /* A node of version 0.11 otherwise pins the release that entered last. */
    add_query(path, sizeof path, "leading", given.tag == NULL ? "true" : NULL);
    add_query(path, sizeof path, "partial", given.is_partial ? "true" : NULL);
    add_query(path, sizeof path, "registry", given.registry);
    add_query(path, sizeof path, "index", index > 0 && !is_earlier ? number : NULL);
    return cli_send(request->client, &call, reply);
}

/* Print the text at the log index of the JSON document, so that it is the state that was checked.
 */
static int print_text(const struct lock_request *request, const json_t *lock)
{
    struct cli_reply reply;
    int code = get_lock(request, given.format, json_member_int(lock, "raft_index", 0), &reply);

    if (code != CLI_OK) {
        return code;
    }
    fputs(reply.text, stdout);
    cli_reply_release(&reply);
    return code;
}

static void print_lock(const struct cli_reply *reply)
{
    const json_t *image;
    size_t i;

    if (!cli_is_quiet()) {
        cli_reply_print(reply);
    } else {
        json_array_foreach(json_object_get(reply->body, "images"), i, image)
        {
            cli_line("%s@%s", cli_text(image, "repository"), cli_text(image, "digest"));
        }
    }
}

/* Only the JSON document shows whether there is an image, so it is requested for every format. */
static int run_lock(const struct cli_args *args)
{
    struct lock_request request = {.client = args->client, .stage = args->items[0]};
    struct cli_reply reply;
    int code = read_request(args, &request);
    const json_t *warning;
    size_t i;

    code = code != CLI_OK ? code : get_lock(&request, "json", 0, &reply);
    if (code != CLI_OK) {
        return code == CLI_CONFLICT ? CLI_FAILED : code; /* No retry helps. */
    }
    json_array_foreach(json_object_get(reply.body, "warnings"), i, warning)
    {
        cli_note("left out: %s", cli_text(warning, "message"));
    }
    if (json_array_size(json_object_get(reply.body, "images")) == 0) {
        code = cli_fail(CLI_FAILED,
                        "stage %s has no image that you may pull: see caisson stage show %s",
                        request.stage, request.stage);
    } else if (!given.is_partial && !json_is_true(json_object_get(reply.body, "is_complete"))) {
        code = cli_fail(CLI_FAILED,
                        "%s runs an older version, which does not check that the lockfile is "
                        "complete: use an upgraded node, or add --partial",
                        request.client->server);
    } else if (given.format != NULL && strcmp(given.format, "json") != 0) {
        code = print_text(&request, reply.body);
    } else {
        print_lock(&reply);
    }
    cli_reply_release(&reply);
    return code;
}

static const struct cli_option options[] = {
    CLI_OPTION("--pipeline", given.pipeline),
    CLI_OPTION("--format", given.format),
    CLI_OPTION("--tag", given.tag),
    CLI_OPTION("--registry", given.registry),
    CLI_OPTION("--revision", given.revision),
    CLI_DURATION_OPTION("--at", given.at),
    CLI_OPTION("--partial", given.is_partial),
    CLI_OPTION("--strict", given.states_default),
    CLI_OPTION("--leading", given.states_default),
    {},
};

const struct cli_command cli_lockfile_commands[] = {
    {"stage lockfile", "print a stage's images by digest, for deployment",
     "Usage: caisson stage lockfile STAGE [OPTIONS]\n"
     "\n"
     "  --format FORMAT   json (the default), env, kustomize or helm\n"
     "  --tag TAG         pin this channel or tag (default: the main channel)\n"
     "  --partial         leave out the services that cannot be pinned\n"
     "  --leading         pin the main channel, which is the default\n"
     "  --strict          fail if a service cannot be pinned, which is the default\n"
     "  --registry HOST   the registry to pull the images from (default: the server)\n"
     "  --revision N      print the images at this revision\n"
     "  --at TIME         print the images at this time, or a duration ago, such as 2h\n"
     "  --pipeline NAME   required if several pipelines have this stage\n"
     "\n"
     "Prints the head of one channel for each repository, all from one revision. The\n"
     "command prints nothing and fails if the stage is empty, or if a repository lacks\n"
     "the tag or has only a withdrawn or quarantined image there. The helm format\n"
     "omits charts.\n"
     "\n"
     "Examples:\n"
     "  caisson stage lockfile prod --format kustomize\n"
     "  caisson stage lockfile prod --tag canary --partial --format env > images.env\n",
     CLI_ACTION(run_lock, ONE_STAGE, options)},
    {},
};
