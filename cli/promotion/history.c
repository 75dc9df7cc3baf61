#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/options.h"
#include "cli/output.h"
#include "cli/promotion/promotion.h"
#include "cli/report.h"
#include "cli/table.h"

#include <stdio.h>
#include <string.h>

/* `caisson history`, `lock` and `receipt`: the content of stages. */

static struct {
    const char *pipeline, *count, *before, *format, *tag, *registry, *revision, *at;
    bool is_strict;
} given;

/* Can the text stand in a query without encoding? */
static bool is_plain(const char *text)
{
    return cli_is_plain(text, ":/[]", 199);
}

static void add_query(char *path, size_t size, const char *key, const char *value)
{
    size_t used = strlen(path);

    if (value != NULL) {
        snprintf(path + used, size - used, "&%s=%s", key, value);
    }
}

/* --- history ---------------------------------------------------------------------------------- */

#define HISTORY_DEFAULT 50

static void print_history(const json_t *body)
{
    static const struct cli_column columns[] = {
        {"REVISION", "revision", cli_cell_number},
        {"TIME", "time"},
        {"KIND", "kind"},
        {"ASKED BY", "requester"},
        {"PROMOTION", "promotion"},
        {"REASON", "reason"},
        {0},
    };
    const char *cut_until = json_member_string(body, "cut_until");

    cli_table_list(columns, json_object_get(body, "revisions"));
    if (json_is_integer(json_object_get(body, "last"))) {
        fflush(stdout);
        cli_note("older revisions: --before %lld, or a larger -n",
                 (long long)json_member_int(body, "last", 0));
    }
    if (cut_until != NULL) {
        fflush(stdout);
        cli_note("until %s, promotions whose images are gone were cut from the history", cut_until);
    }
}

static const struct cli_option history_options[] = {
    CLI_OPTION("--pipeline", given.pipeline),
    CLI_OPTION("-n", given.count),
    CLI_OPTION("--before", given.before),
    {0},
};

static int run_history(const struct cli_args *args)
{
    struct cli_call call = {.method = "GET", .after = given.before};
    uint64_t most = HISTORY_DEFAULT;

    if (given.pipeline == NULL || !is_plain(given.pipeline) ||
        (given.before != NULL && !is_plain(given.before))) {
        return cli_usage(args);
    }
    if (given.count != NULL &&
        (bytes_to_uint(bytes_of_string(given.count), &most) != OK || most == 0)) {
        return cli_fail(CLI_USAGE, "-n is the number of revisions to list, from 1 on");
    }
    call.path =
        CLI_PATH("/api/v1/environments/%s/history?pipeline=%s", args->items[0], given.pipeline);
    call.most = (size_t)most;
    return cli_show(args->client, &call, print_history, NULL);
}

/* --- lock ------------------------------------------------------------------------------------- */

struct lock_request {
    const struct cli_client *client;
    const char *stage;
    const char *at; /* In UTC. */
};

static const struct cli_option lock_options[] = {
    CLI_OPTION("--pipeline", given.pipeline), CLI_OPTION("--format", given.format),
    CLI_OPTION("--tag", given.tag),           CLI_OPTION("--registry", given.registry),
    CLI_OPTION("--revision", given.revision), CLI_OPTION("--at", given.at),
    CLI_OPTION("--strict", given.is_strict),  {0},
};

static int check_values(const struct cli_args *args, const struct lock_request *request)
{
    const char *const values[] = {given.format, given.tag, given.registry, given.revision,
                                  request->at};
    size_t i;

    if (given.pipeline == NULL || !is_plain(given.pipeline)) {
        return cli_usage(args);
    }
    for (i = 0; i < sizeof values / sizeof values[0]; i++) {
        if (values[i] != NULL && !is_plain(values[i])) {
            return cli_fail(CLI_USAGE, "'%.64s' cannot be a value here", values[i]);
        }
    }
    return CLI_OK;
}

/* Get the list of images, one for each repository that has the tag (NULL: any tag), as of this log
 * index (0: the latest). After CLI_OK the caller releases the reply. */
static int get_lock(const struct lock_request *request, const char *tag, const char *format,
                    int64_t index, struct cli_reply *reply)
{
    char path[1536], number[24];
    struct cli_call call = {.method = "GET", .path = path};
    bool is_earlier = given.revision != NULL || request->at != NULL; /* It never changes. */

    if (format != NULL && strcmp(format, "json") != 0) {
        call.text_type = strcmp(format, "env") == 0 ? "text/plain" : "application/yaml";
    }
    snprintf(number, sizeof number, "%lld", (long long)index);
    snprintf(path, sizeof path, "/api/v1/environments/%s/lock?pipeline=%s", request->stage,
             given.pipeline);
    add_query(path, sizeof path, "format", format);
    add_query(path, sizeof path, "tag", tag);
    add_query(path, sizeof path, "registry", given.registry);
    add_query(path, sizeof path, "revision", given.revision);
    add_query(path, sizeof path, "at", request->at);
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
            fprintf(stderr, "caisson: %s has no tag %s and is left out\n", repository, given.tag);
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
    if (n == 0) {
        fprintf(stderr, "caisson: there is no image in stage %s\n", request->stage);
    }
    return given.is_strict && (n == 0 || n_missing > 0) ? CLI_FAILED : CLI_OK;
}

/* The list is checked as JSON. For another format it is then requested again at the same log index,
 * so that exactly the checked state is printed. */
static int run_lock(const struct cli_args *args)
{
    char utc[CLOCK_TEXT_MAX];
    const struct lock_request request = {args->client, args->items[0], cli_utc(given.at, utc)};
    struct cli_reply reply;
    bool is_checked, is_text;
    int code = check_values(args, &request);

    if (code != CLI_OK) {
        return code;
    }
    is_checked = given.tag != NULL || given.is_strict;
    is_text = given.format != NULL && strcmp(given.format, "json") != 0;
    code = get_lock(&request, given.tag, is_checked ? "json" : given.format, 0, &reply);
    if (code == CLI_OK && is_checked) {
        int64_t index = json_member_int(reply.body, "raft_index", 0);

        code = check_lock(&request, reply.body);
        if (code != CLI_OK || is_text) {
            cli_reply_release(&reply);
        }
        if (code == CLI_OK && is_text) {
            code = get_lock(&request, given.tag, given.format, index, &reply);
        }
    }
    if (code != CLI_OK) {
        return code;
    }
    if (reply.body != NULL) {
        cli_reply_print(&reply);
    } else {
        fputs(reply.text, stdout);
    }
    cli_reply_release(&reply);
    return CLI_OK;
}

/* --- digest, receipt -------------------------------------------------------------------------- */

static int run_receipt(const struct cli_args *args)
{
    char path[128];

    return cli_promotion_path(args->items[0], "/receipt", path, sizeof path)
               ? cli_get(args->client, path, cli_print_data)
               : CLI_USAGE;
}

const struct cli_command cli_history_commands[] = {
    {"history", CLI_KEPT, "list the revisions of a stage",
     "Usage: caisson history STAGE --pipeline NAME [-n N] [--before REVISION]\n"
     "\n"
     "Lists the promotions into the stage, newest first, with their images, times and users.\n"
     "\n"
     "  -n N                 how many; default: 50\n"
     "  --before REVISION    only older ones than this\n"
     "\nExample:\n"
     "  caisson history prod --pipeline shop -n 10\n",
     CLI_ACTION(run_history, {1, 1, "say which: caisson history STAGE --pipeline NAME", is_plain},
                history_options)},
    {"lock", CLI_KEPT, "print a stage's images by digest, for deployment",
     "Usage: caisson lock STAGE --pipeline NAME [OPTIONS]\n"
     "\n"
     "Prints one image for each repository, all from one revision. By default, this is the image\n"
     "whose tag was set last.\n"
     "\n"
     "  --format FORMAT    json (the default), env, kustomize or helm\n"
     "  --tag TAG          the image with this tag\n"
     "  --strict           print nothing and fail if a repository lacks the tag, or there is no\n"
     "                     image\n"
     "  --registry HOST    the registry to pull the images from (default: the server)\n"
     "  --revision N       the images at that revision\n"
     "  --at TIME          the images at that time, such as 2026-11-23T18:00:00Z\n"
     "\n"
     "Examples:\n"
     "  caisson lock prod --pipeline shop --tag stable --strict --format kustomize\n"
     "  caisson lock prod --pipeline shop --format env > images.env\n",
     CLI_ACTION(run_lock, {1, 1, "say which: caisson lock STAGE --pipeline NAME", is_plain},
                lock_options)},
    {"receipt", CLI_KEPT, "print the signed statement about a committed promotion",
     "Usage: caisson receipt ID\n"
     "\n"
     "A DSSE envelope with an in-toto statement: subjects, plan, approvals, results of the\n"
     "gates. keyid is the cluster's Ed25519 key.\n"
     "\nExample:\n"
     "  caisson receipt 01KAEXAMP1E0000000000000AB > receipt.json\n",
     CLI_ACTION(run_receipt, ONE_PROMOTION)},
    {0},
};
