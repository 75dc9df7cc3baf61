#include "cli/promotion/stage_argument.h"

#include "base/bytes.h"
#include "base/text/instant.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/promotion/promotion.h"
#include "cli/report.h"
#include "node/api/standing.h"
#include "promotion/policy/repository_map.h"
#include "promotion/policy/stage_sources.h"
#include "store/catalog/name.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

constexpr int CHOICES_TEXT_MAX = 1024;

static int get_pipelines(const struct cli_client *client, const char *query, json_t **out)
{
    const struct cli_call call = {.method = "GET", .path = CLI_PATH("/api/v1/pipelines%s", query)};

    return cli_fetch(client, &call, out);
}

int cli_pipelines_get(const struct cli_client *client, const char *named, json_t **out)
{
    bool is_name = named != NULL && cli_is_pipeline_name(named);

    return get_pipelines(client, is_name ? CLI_PATH("?name=%s", named) : "", out);
}

static const json_t *stages_of(const json_t *pipeline)
{
    return json_object_get(json_object_get(pipeline, "document"), "stages");
}

/* Names become parts of requests, so those from the server are checked, too. */
static int take_name(const char *name, char out[CLI_NAME_MAX])
{
    if (!cli_is_pipeline_name(name)) {
        return cli_fail(CLI_USAGE, "'%.80s' is not a valid pipeline or stage name", name);
    }
    snprintf(out, CLI_NAME_MAX, "%.*s", PIPELINE_NAME_MAX, name);
    return CLI_OK;
}

/* names: one at least. */
static int take_only(const json_t *names, const char *option, char out[CLI_NAME_MAX])
{
    char choices[CHOICES_TEXT_MAX];

    cli_join(names, ", ", choices, sizeof choices);
    return json_array_size(names) == 1
               ? take_name(choices, out)
               : cli_fail(CLI_USAGE, "specify one with %s: %s", option, choices);
}

/* --- by a stage ------------------------------------------------------------------------------- */

/* name: NULL stands for any. */
static bool has_stage(const json_t *pipeline, const char *name)
{
    return name == NULL || cli_find(stages_of(pipeline), "name", name) != NULL;
}

static int add_name(const char *name, json_t *names)
{
    char valid[CLI_NAME_MAX];
    int code = take_name(name, valid);

    if (code == CLI_OK) {
        json_array_append_new(names, json_string(valid));
    }
    return code;
}

static int fail_without(const char *stage, const char *other)
{
    if (other != NULL) {
        return cli_fail(CLI_FAILED,
                        "no pipeline has the stages \"%s\" and \"%s\": see caisson stage list",
                        other, stage);
    }
    if (stage != NULL) {
        return cli_fail(CLI_FAILED, "no pipeline has a stage \"%s\": see caisson stage list",
                        stage);
    }
    return cli_fail(
        CLI_FAILED,
        "there is no pipeline for your repositories: an administrator can create one with "
        "caisson apply -f FILE");
}

/* *out gets the pipelines that have both stages, and is at least one after CLI_OK. The caller owns
 * it in any case. */
static int get_choices(const struct cli_client *client, const char *stage, const char *other,
                       json_t **out)
{
    json_t *answer, *one;
    int code = get_pipelines(client, "", &answer);
    size_t i;

    *out = json_array();
    json_array_foreach(json_object_get(answer, "pipelines"), i, one)
    {
        if (has_stage(one, stage) && has_stage(one, other)) {
            json_array_append(*out, one);
        }
    }
    json_decref(answer);
    return code != CLI_OK || json_array_size(*out) > 0 ? code : fail_without(stage, other);
}

/* stage: NULL asks for the highest in any. */
static unsigned standing_in(const json_t *pipeline, const char *stage)
{
    unsigned best = STANDING_NONE;
    const char *name;
    json_t *value;

    json_object_foreach(json_object_get(pipeline, "standing"), name, value)
    {
        if ((stage == NULL || strcmp(name, stage) == 0) && standing_of_json(value) > best) {
            best = standing_of_json(value);
        }
    }
    return best;
}

typedef unsigned (*pipeline_rank)(const json_t *pipeline, const char *stage);

static unsigned rank_for_list(const json_t *pipeline, const char *)
{
    return standing_in(pipeline, NULL) > STANDING_GUEST;
}

static unsigned rank_for_change(const json_t *pipeline, const char *stage)
{
    return standing_in(pipeline, NULL) * STANDINGS + standing_in(pipeline, stage);
}

static unsigned rank_for_read(const json_t *pipeline, const char *stage)
{
    return standing_in(pipeline, stage) == STANDING_NONE ? 0 : rank_for_change(pipeline, stage);
}

/* Add the names of the choices that have the highest rank. */
static int add_best(const json_t *choices, pipeline_rank rank, const char *stage, json_t *names)
{
    unsigned best = 0;
    int code = CLI_OK;

    for (size_t i = 0; i < json_array_size(choices) && code == CLI_OK; i++) {
        const json_t *pipeline = json_array_get(choices, i);
        unsigned own = rank(pipeline, stage);

        if (own > best) {
            json_array_clear(names);
            best = own;
        }
        code = own == best ? add_name(cli_text(pipeline, "name"), names) : CLI_OK;
    }
    return code;
}

static int add_names(const struct cli_client *client, const char *stage, const char *other,
                     json_t *names)
{
    json_t *choices;
    int code = get_choices(client, stage, other, &choices);

    code = code != CLI_OK ? code : add_best(choices, rank_for_list, stage, names);
    if (code == CLI_OK && json_array_size(names) < json_array_size(choices)) {
        cli_note("pipelines in which you have no rights of your own are left out: to see one, "
                 "specify it with --pipeline");
    }
    json_decref(choices);
    return code;
}

int cli_pipelines_find(const struct cli_client *client, const char *named, const char *stage,
                       const char *other, json_t **names)
{
    int code;

    *names = json_array();
    code = named != NULL ? add_name(named, *names) : add_names(client, stage, other, *names);
    if (code != CLI_OK) {
        json_decref(*names);
        *names = NULL;
    }
    return code;
}

int cli_pipeline_find(const struct cli_client *client, const char *named, const char *stage,
                      const char *other, enum cli_stage_use use, char pipeline[CLI_NAME_MAX])
{
    pipeline_rank rank = use == CLI_STAGE_READ ? rank_for_read : rank_for_change;
    json_t *choices, *names;
    int code;

    if (named != NULL) {
        return take_name(named, pipeline);
    }
    names = json_array();
    code = get_choices(client, stage, other, &choices);
    code = code != CLI_OK ? code : add_best(choices, rank, stage, names);
    code = code != CLI_OK ? code : take_only(names, "--pipeline", pipeline);
    json_decref(choices);
    json_decref(names);
    return code;
}

/* --- by a repository -------------------------------------------------------------------------- */

static bool matches(const json_t *stage, const char *repository)
{
    struct repository_pattern pattern;
    struct bytes capture;

    return repository_pattern_parse(bytes_of_string(cli_text(stage, "repos")), &pattern, NULL) ==
               OK &&
           repository_pattern_match(&pattern, bytes_of_string(repository), &capture);
}

/* In remotes, "hub/nginx" may be short for "hub/library/nginx"; the cluster resolves that. */
static bool has_repository(const json_t *stage, const char *repository)
{
    int first = (int)strcspn(repository, "/");

    return matches(stage, repository) ||
           (strcmp(cli_text(stage, "write"), "remote") == 0 &&
            matches(stage, CLI_PATH("%.*s/library%s", first, repository, repository + first)));
}

struct place {
    const json_t *pipeline, *stage; /* Borrowed; NULL: none has the repository. */
};

static struct place place_of(const json_t *answer, const char *named, const char *repository)
{
    const json_t *pipeline, *stage;
    size_t i, k;

    json_array_foreach(json_object_get(answer, "pipelines"), i, pipeline)
    {
        json_array_foreach(stages_of(pipeline), k, stage)
        {
            if ((named == NULL || strcmp(cli_text(pipeline, "name"), named) == 0) &&
                has_repository(stage, repository)) {
                return (struct place){pipeline, stage};
            }
        }
    }
    return (struct place){NULL, NULL};
}

/* The same for the repository that a virtual or an old name stands for. */
static struct place place_behind(const struct cli_client *client, const json_t *answer,
                                 const char *named, const char *repository)
{
    const struct cli_call call = {
        .method = "GET",
        .path = CLI_PATH("/api/v1/access/explain?action=pull&repository=%s", repository)};
    struct place place = {NULL, NULL};
    struct cli_reply reply;

    if (cli_request(client, &call, &reply) == CLI_OK && reply.status == 200) {
        place = place_of(answer, named, cli_text(reply.body, "repository"));
    }
    cli_reply_release(&reply);
    return place;
}

static int take_next(const struct place *place, char to[CLI_NAME_MAX])
{
    const char *from = cli_text(place->stage, "name");
    json_t *names = json_array(), *stage;
    size_t i;
    int code;

    json_array_foreach(stages_of(place->pipeline), i, stage)
    {
        const char *source = stage_document_from(stages_of(place->pipeline), i);

        if (source != NULL && strcmp(source, from) == 0) {
            json_array_append(names, json_object_get(stage, "name"));
        }
    }
    code = json_array_size(names) > 0
               ? take_only(names, "--to", to)
               : cli_fail(CLI_USAGE, "no stage follows %s: specify the image in its source stage",
                          from);
    json_decref(names);
    return code;
}

/* stage, to: NULL, or get the repository's stage and the one that follows it. */
static int locate(const struct cli_client *client, const char *named, const char *repository,
                  char pipeline[CLI_NAME_MAX], char *stage, char *to)
{
    bool is_valid = repository_name_is_valid(bytes_of_string(repository));
    struct place place;
    json_t *answer;
    int code =
        get_pipelines(client, is_valid ? CLI_PATH("?repository=%s", repository) : "", &answer);

    /* Any pipeline may have the repository for which a short, virtual or old name stands. */
    if (code == CLI_OK && is_valid && place_of(answer, named, repository).stage == NULL) {
        json_decref(answer);
        code = cli_pipelines_get(client, named, &answer);
    }
    if (code != CLI_OK) {
        return code;
    }
    place = place_of(answer, named, repository);
    if (place.stage == NULL && is_valid) {
        place = place_behind(client, answer, named, repository);
    }
    if (place.stage == NULL) {
        code = cli_fail(CLI_FAILED, "no pipeline %s%shas the repository %s: see caisson stage list",
                        named != NULL ? named : "", named != NULL ? " " : "", repository);
    } else {
        code = take_name(cli_text(place.pipeline, "name"), pipeline);
        if (code == CLI_OK && stage != NULL) {
            code = take_name(cli_text(place.stage, "name"), stage);
        }
        code = code != CLI_OK || to == NULL ? code : take_next(&place, to);
    }
    json_decref(answer);
    return code;
}

int cli_pipeline_of(const struct cli_client *client, const char *named, const char *repository,
                    char pipeline[CLI_NAME_MAX], char to[CLI_NAME_MAX])
{
    return named != NULL && to == NULL ? take_name(named, pipeline)
                                       : locate(client, named, repository, pipeline, NULL, to);
}

int cli_stage_of(const struct cli_client *client, const char *named, const char *repository,
                 char pipeline[CLI_NAME_MAX], char stage[CLI_NAME_MAX])
{
    return locate(client, named, repository, pipeline, stage, NULL);
}

/* --- the past --------------------------------------------------------------------------------- */

int cli_instant_query(const char *revision, const char *at, char query[CLI_INSTANT_MAX])
{
    struct reason why = {""};
    char utc[CLOCK_TEXT_MAX];
    uint64_t number;

    query[0] = '\0';
    if (revision != NULL) {
        if (bytes_to_uint(bytes_of_string(revision), &number) != OK) {
            return cli_fail(
                CLI_USAGE, "'%.64s' is not a revision number: see caisson stage history", revision);
        }
        snprintf(query, CLI_INSTANT_MAX, "&revision=%" PRIu64, number);
    } else if (at != NULL) {
        if (instant_parse(bytes_of_string(at), clock_wall_ms(), &number, &why) != OK) {
            return cli_fail(CLI_USAGE, "--at: %s", why.text);
        }
        clock_format(number, utc);
        snprintf(query, CLI_INSTANT_MAX, "&at=%s", utc);
    }
    return CLI_OK;
}
