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
    bool is_strict, wants_leader;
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
    if (given.wants_leader && given.tag != NULL) {
        return cli_fail(CLI_USAGE, "specify either --tag or --leading, not both");
    }
    code = cli_instant_query(given.revision, given.at, request->instant);
    return code != CLI_OK
               ? code
               : cli_pipeline_find(args->client, given.pipeline, request->stage, request->pipeline);
}

/* Get the list of images, one for each repository that has the tag (NULL: any tag), as of this log
 * index (0: the latest). After CLI_OK the caller releases the reply. */
static int get_lock(const struct lock_request *request, const char *tag, const char *format,
                    int64_t index, struct cli_reply *reply)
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
    add_query(path, sizeof path, "tag", tag);
    add_query(path, sizeof path, "leading", given.wants_leader ? "true" : NULL);
    add_query(path, sizeof path, "registry", given.registry);
    add_query(path, sizeof path, "index", index > 0 && !is_earlier ? number : NULL);
    return cli_send(request->client, &call, reply);
}

/* List on stderr the repositories that are in `all` but not in `tagged`. Returns their number. */
static size_t warn_of_missing(const json_t *all, const json_t *tagged)
{
    json_t *names = json_object();
    const json_t *image;
    size_t n = 0, i;

    json_array_foreach((json_t *)(uintptr_t)tagged, i, image)
    {
        json_object_set_new(names, cli_text(image, "repository"), json_true());
    }
    json_array_foreach((json_t *)(uintptr_t)all, i, image)
    {
        const char *repository = cli_text(image, "repository");

        if (json_object_get(names, repository) == NULL) {
            n++;
            fprintf(stderr, "caisson: %s has no tag %s and is omitted\n", repository, given.tag);
        }
    }
    json_decref(names);
    return n;
}

/* An image that is missing from the list would be deployed without a pinned digest. So warn of each
 * repository without the tag, and fail with --strict. Stages have many tags, so the request is for
 * one image of each repository. */
static int check_lock(const struct lock_request *request, const json_t *lock)
{
    const json_t *images = json_object_get(lock, "images");
    size_t n = json_array_size(images), n_missing = 0;
    struct cli_reply all;

    if (given.tag != NULL) {
        int code = get_lock(request, NULL, "json", json_member_int(lock, "raft_index", 0), &all);

        if (code != CLI_OK) {
            return code;
        }
        n = json_array_size(json_object_get(all.body, "images"));
        n_missing = warn_of_missing(json_object_get(all.body, "images"), images);
        cli_reply_release(&all);
    }
    if (n == 0 && (given.tag != NULL || given.is_strict)) {
        fprintf(stderr, "caisson: there is no image in stage %s\n", request->stage);
    }
    return given.is_strict && (n == 0 || n_missing > 0) ? CLI_FAILED : CLI_OK;
}

static void print_warnings(const json_t *lock)
{
    const json_t *warning;
    size_t i;

    json_array_foreach(json_object_get(lock, "warnings"), i, warning)
    {
        cli_note("warning: %s%s", cli_text(warning, "message"),
                 strcmp(cli_text(warning, "code"), "NOT_LEADING") == 0
                     ? ": add --leading to pin the leader"
                     : "");
    }
}

static int refuse_old_node(const struct lock_request *request)
{
    return cli_fail(CLI_FAILED,
                    "%s runs an older version that ignores --leading: use an upgraded node, or "
                    "select the images with --tag",
                    request->client->server);
}

/* Print the text at the log index of the JSON document, so that it is the state that was checked.
 */
static int print_text(const struct lock_request *request, const json_t *lock)
{
    struct cli_reply reply;
    int code =
        get_lock(request, given.tag, given.format, json_member_int(lock, "raft_index", 0), &reply);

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

/* Only the JSON document has the warnings, so it is requested for every format. */
static int run_lock(const struct cli_args *args)
{
    struct lock_request request = {.client = args->client, .stage = args->items[0]};
    struct cli_reply reply;
    int code = read_request(args, &request);

    code = code != CLI_OK ? code : get_lock(&request, given.tag, "json", 0, &reply);
    if (code != CLI_OK) {
        return code;
    }
    code = given.wants_leader && !json_is_true(json_object_get(reply.body, "leading"))
               ? refuse_old_node(&request)
               : check_lock(&request, reply.body);
    if (code == CLI_OK && given.format != NULL && strcmp(given.format, "json") != 0) {
        code = print_text(&request, reply.body);
    } else if (code == CLI_OK) {
        print_lock(&reply);
    }
    if (code == CLI_OK) {
        fflush(stdout);
        print_warnings(reply.body);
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
    CLI_OPTION("--strict", given.is_strict),
    CLI_OPTION("--leading", given.wants_leader),
    {},
};

const struct cli_command cli_lockfile_commands[] = {
    {"stage lockfile", "print a stage's images by digest, for deployment",
     "Usage: caisson stage lockfile STAGE [OPTIONS]\n"
     "\n"
     "  --format FORMAT   json (the default), env, kustomize or helm\n"
     "  --tag TAG         select the image with this tag\n"
     "  --leading         select the leading release, normally the highest version\n"
     "  --strict          print nothing and fail if a repository lacks the tag, or\n"
     "                    there is no image\n"
     "  --registry HOST   the registry to pull the images from (default: the server)\n"
     "  --revision N      print the images at this revision\n"
     "  --at TIME         print the images at this time, or a duration ago, such as 2h\n"
     "  --pipeline NAME   required if several pipelines have this stage\n"
     "\n"
     "Prints one image for each repository, all from one revision. By default, this is\n"
     "the current release that entered last. The command warns if --leading would\n"
     "select another release, as after a backport. The helm format omits charts.\n"
     "\n"
     "Examples:\n"
     "  caisson stage lockfile prod --tag stable --strict --format kustomize\n"
     "  caisson stage lockfile prod --leading --format env > images.env\n",
     CLI_ACTION(run_lock, ONE_STAGE, options)},
    {},
};
