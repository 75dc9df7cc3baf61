#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/filtered_list.h"
#include "cli/options.h"
#include "cli/output.h"
#include "cli/promotion/across_pipelines.h"
#include "cli/promotion/board.h"
#include "cli/promotion/ids.h"
#include "cli/promotion/promotion.h"
#include "cli/promotion/stage_argument.h"
#include "cli/promotion/stage_content.h"
#include "cli/promotion/stage_diff.h"
#include "cli/report.h"
#include "cli/table.h"
#include "promotion/policy/stage_sources.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* `caisson stage list`, `show`, `history` and `diff`: the content of stages, now and earlier. */

constexpr int HISTORY_DEFAULT = 50;
constexpr int MOVES_SHOWN_MAX = 8; /* For one revision. */

static struct {
    const char *pipeline, *revision, *at, *count, *before, *repository, *repositories;
    bool wants_services, wants_tags;
} given;

/* --- list ------------------------------------------------------------------------------------- */

static void add_stages(json_t *list, const json_t *pipeline)
{
    const json_t *stages = json_object_get(json_object_get(pipeline, "document"), "stages");
    const json_t *stage, *gate;
    size_t i, k;

    json_array_foreach(stages, i, stage)
    {
        json_t *gates = json_array();

        json_array_foreach(json_object_get(stage, "gates"), k, gate)
        {
            json_array_append_new(gates,
                                  json_string(cli_text_or(gate, "id", cli_text(gate, "type"))));
        }
        json_array_append_new(list, json_pack("{s:s, s:s, s:s, s:s?, s:o}", "name",
                                              cli_text(stage, "name"), "pipeline",
                                              cli_text(pipeline, "name"), "repositories",
                                              cli_text(stage, "repos"), "from",
                                              stage_document_from(stages, i), "gates", gates));
        if (json_array_size(json_object_get(stage, "from")) > 1) {
            json_t *others = json_copy(json_object_get(stage, "from"));

            json_array_remove(others, 0);
            json_object_set_new(json_array_get(list, json_array_size(list) - 1), "also_from",
                                others);
        }
    }
}

static void sources_cell(struct cli_table *table, const json_t *stage)
{
    json_t *names = json_pack("[s]", cli_text_or(stage, "from", "-"));

    json_array_extend(names, json_object_get(stage, "also_from"));
    cli_cell_list(table, names);
    json_decref(names);
}

static int run_list(const struct cli_args *args)
{
    static const struct cli_column columns[] = {
        {"STAGE", "name"},
        {"PIPELINE", "pipeline"},
        {"REPOSITORIES", "repositories"},
        {"FROM", NULL, sources_cell, .is_minor = true},
        {"GATES", "gates", cli_cell_list, .blank = "-"},
        {},
    };
    json_t *list = json_array(), *result = json_pack("{s:o}", "stages", list), *answer, *pipeline;
    int code = cli_pipelines_get(args->client, given.pipeline, &answer);
    size_t i;

    json_array_foreach(json_object_get(answer, "pipelines"), i, pipeline)
    {
        if (given.pipeline == NULL || strcmp(cli_text(pipeline, "name"), given.pipeline) == 0) {
            add_stages(list, pipeline);
        }
    }
    if (code == CLI_OK && given.pipeline != NULL && json_array_size(list) == 0) {
        code = cli_fail(CLI_FAILED, "there is no pipeline %.64s: see caisson pipeline list",
                        given.pipeline);
    } else if (code == CLI_OK && cli_wants_data()) {
        cli_print_data(result);
    } else if (code == CLI_OK) {
        cli_table_list(columns, list);
    }
    code = code != CLI_OK ? code : cli_filtered_list_check(answer);
    json_decref(answer);
    json_decref(result);
    return code;
}

/* --- show ------------------------------------------------------------------------------------- */

/* Like cli_pipelines_find() for --pipeline. needs_one is for options that mean something in one
 * pipeline only, such as the number of a revision. */
static int find_pipelines(const struct cli_client *client, const char *stage, const char *other,
                          bool needs_one, json_t **names)
{
    char pipeline[CLI_NAME_MAX];
    int code;

    if (!needs_one) {
        return cli_pipelines_find(client, given.pipeline, stage, other, names);
    }
    code = cli_pipeline_find(client, given.pipeline, stage, other, CLI_STAGE_READ, pipeline);
    *names = code == CLI_OK ? json_pack("[s]", pipeline) : NULL;
    return code;
}

static int run_show(const struct cli_args *args)
{
    char instant[CLI_INSTANT_MAX], path[CLI_URL_MAX];
    json_t *names = NULL;
    int code;

    if (args->n == 0) {
        return given.revision != NULL || given.at != NULL || cli_is_quiet()
                   ? cli_fail(CLI_USAGE,
                              "--revision, --at and -q require a stage: see caisson stage list")
                   : cli_board_show(args->client, given.pipeline);
    }
    if (given.revision != NULL && given.at != NULL) {
        return cli_fail(CLI_USAGE, "specify either --revision or --at, not both");
    }
    code = cli_instant_query(given.revision, given.at, instant);
    code = code != CLI_OK
               ? code
               : find_pipelines(args->client, args->items[0], NULL, given.revision != NULL, &names);
    if (code == CLI_OK) {
        const struct cli_call call = {
            "GET",
            cli_path(path, "/api/v1/environments/%s?versions=true%s", args->items[0], instant)};

        code = cli_pipelines_show(args->client, names, &call, cli_stage_content_print);
    }
    json_decref(names);
    return code;
}

/* --- history ---------------------------------------------------------------------------------- */

/* Append the first entries of "withdrawn" or "deleted_tags" after the verb. */
static void write_leaving(struct buffer *out, const char *verb, const json_t *list)
{
    char text[CLI_PROMOTION_TEXT_MAX];
    size_t n = json_array_size(list);

    if (n > 0) {
        buffer_print(out, "%s%s ", out->size > 0 ? "; " : "", verb);
    }
    for (size_t i = 0; i < n && i < MOVES_SHOWN_MAX; i++) {
        buffer_print(out, "%s%s", i > 0 ? ", " : "",
                     cli_leaving_image(json_array_get(list, i), text));
    }
    if (n > MOVES_SHOWN_MAX) {
        buffer_print(out, ", and %zu more", n - MOVES_SHOWN_MAX);
    }
}

/* "prod/web:1.1, prod/web:stable=1.1": the tags that a revision set, each with the version of its
 * image, or else its digest, unless the tag is that version. The short form counts the tags that
 * already had their image. */
static void moved_cell(struct cli_table *table, const json_t *revision)
{
    json_t *moved = json_object_get(revision, "moved"), *move;
    struct buffer text;
    const char *name;
    size_t n = 0, n_same = 0;

    buffer_init(&text, 65536);
    json_object_foreach(moved, name, move)
    {
        const char *version = json_member_string(move, "version"), *tag = strrchr(name, ':');

        if (cli_is_brief() && strcmp(cli_text(move, "from"), cli_text(move, "to")) == 0) {
            n_same++;
            continue;
        }
        if (++n > MOVES_SHOWN_MAX) {
            continue;
        }
        buffer_print(&text, "%s%s", n > 1 ? ", " : "", name);
        if (version == NULL) {
            buffer_print(&text, "@%.*s", CLI_DIGEST_SHORT, cli_text(move, "to"));
        } else if (tag == NULL || strcmp(tag + 1, version) != 0) {
            buffer_print(&text, "=%s", version);
        }
    }
    if (n > MOVES_SHOWN_MAX) {
        buffer_print(&text, ", and %zu more", n - MOVES_SHOWN_MAX);
    }
    if (n_same > 0) {
        buffer_print(&text, "%s(%zu unchanged)", n > 0 ? " " : "", n_same);
    }
    if (n + n_same > 0 || json_object_get(revision, "withdrawn") == NULL) {
        buffer_append_string(&text, cli_promotion_mark(revision));
    }
    write_leaving(&text, "withdrew", json_object_get(revision, "withdrawn"));
    write_leaving(&text, "deleted", json_object_get(revision, "deleted_tags"));
    cli_table_cell(table, "%s", buffer_string(&text));
    buffer_release(&text);
}

static void print_revisions(const struct cli_column *columns, const json_t *body)
{
    const json_t *last = json_object_get(body, "last"), *answer;

    cli_ids_shorten(json_object_get(body, "revisions"), "promotion", CLI_ID_SHORT);
    cli_table_list(columns, json_object_get(body, "revisions"));
    fflush(stdout);
    if (json_is_integer(last)) {
        cli_note("to see older revisions, use --before %lld or a larger -n",
                 (long long)json_integer_value(last));
    } else if (json_is_true(json_object_get(body, "has_more"))) {
        cli_note("to see older revisions, use --pipeline or a larger -n");
    }
    for (size_t i = 0; (answer = cli_pipelines_answer(body, i)) != NULL; i++) {
        if (json_member_string(answer, "cut_until") != NULL) {
            cli_note("up to %s, promotions%s whose images were deleted have been removed from the "
                     "history",
                     cli_text(answer, "cut_until"), CLI_OF_PIPELINE(body, answer));
        }
    }
}

static void print_history(const json_t *body)
{
    const struct cli_column columns[] = {
        {"REVISION", "revision", cli_cell_number},
        CLI_PIPELINE_COLUMN,
        {"TIME", "time", cli_cell_time},
        {"IMAGES", .cell = moved_cell},
        {"BY", "requester", .is_minor = true},
        {"REASON", "reason", .is_minor = true},
        {cli_promotion_is_narrow() ? NULL : "PROMOTION", "promotion"},
        {},
    };

    print_revisions(columns, body);
}

/* Keep the newest revisions of all pipelines. No single number says where the rest begins. */
static void merge_histories(json_t *body, size_t most)
{
    json_t *revisions = json_object_get(body, "revisions");
    bool has_more = json_array_size(revisions) > most;
    const json_t *answer;

    for (size_t i = 0; (answer = cli_pipelines_answer(body, i)) != NULL; i++) {
        has_more |= json_is_integer(json_object_get(answer, "last"));
    }
    cli_sort(revisions, "time", CLI_DESCENDING);
    while (json_array_size(revisions) > most) {
        json_array_remove(revisions, json_array_size(revisions) - 1);
    }
    json_object_set_new(body, "last", json_null());
    json_object_set_new(body, "has_more", json_boolean(has_more));
}

static int run_history(const struct cli_args *args)
{
    struct cli_call call = {.method = "GET", .after = given.before};
    json_t *names, *document = NULL;
    uint64_t most = HISTORY_DEFAULT;
    int code;

    if (given.before != NULL && !cli_is_plain(given.before, "", 64)) {
        return cli_fail(CLI_USAGE, "--before must be a revision number");
    }
    if (given.count != NULL &&
        (bytes_to_uint(bytes_of_string(given.count), &most) != OK || most == 0)) {
        return cli_fail(CLI_USAGE,
                        "-n or --limit must be the number of revisions to list, at least 1");
    }
    call.path = CLI_PATH("/api/v1/environments/%s/history", args->items[0]);
    call.most = (size_t)most;
    code = find_pipelines(args->client, args->items[0], NULL, given.before != NULL, &names);
    code = code != CLI_OK ? code : cli_pipelines_fetch(args->client, names, &call, &document);
    if (code == CLI_OK && json_array_size(names) > 1) {
        merge_histories(document, call.most);
    }
    if (code == CLI_OK && cli_wants_data()) {
        cli_print_data(document);
    } else if (code == CLI_OK) {
        print_history(document);
    }
    json_decref(document);
    json_decref(names);
    return code;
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
        {},
    };
    const json_t *list = json_object_get(body, "differences");

    if (json_array_size(list) == 0 && !cli_is_quiet()) {
        printf("%s and %s have the same tags\n", from, to);
    } else {
        cli_table_list(columns, list);
    }
}

static int show_services(const struct cli_client *client, const struct cli_comparison *comparison)
{
    json_t *document;
    int code = cli_services_fetch(client, comparison, &document);

    if (code == CLI_OK && cli_wants_data()) {
        cli_print_data(document);
    } else if (code == CLI_OK) {
        cli_services_print(document);
        if (json_is_true(json_object_get(document, "has_hidden"))) {
            fflush(stdout);
            cli_note("repositories that you do not have permission to pull were not compared");
        }
    }
    json_decref(document);
    return code;
}

static int show_tags(const struct cli_client *client, const json_t *names, const char *from,
                     const char *to, bool is_default)
{
    const struct cli_call call = {"GET", CLI_PATH("/api/v1/diff?from=%s&to=%s", from, to)};
    int code = cli_pipelines_show(client, names, &call, print_difference);

    if (code == CLI_OK && is_default) {
        fflush(stdout);
        cli_note("to see versions, commits and vulnerabilities for each service, add --services");
    }
    return code;
}

/* Scripts rely on the list of tags, so that remains the default for them. */
static int run_diff(const struct cli_args *args)
{
    const char *from = args->items[0], *to = args->items[1];
    bool wants_services = given.wants_services || given.repository != NULL ||
                          given.repositories != NULL;
    bool is_default = !given.wants_tags && !cli_wants_data() && !cli_is_quiet();
    json_t *names;
    int code;

    if (!cli_is_pipeline_name(to)) {
        return cli_usage(args);
    }
    if (wants_services && given.wants_tags) {
        return cli_fail(CLI_USAGE,
                        "--tags cannot be used with --services, --repository or --repositories");
    }
    code = find_pipelines(args->client, to, from, given.repository != NULL, &names);
    if (code != CLI_OK) {
        return code;
    }
    if (wants_services || (is_default && isatty(STDOUT_FILENO) == 1)) {
        code = show_services(
            args->client,
            &(struct cli_comparison){names, from, to, given.repository, given.repositories});
    } else {
        code = show_tags(args->client, names, from, to, is_default);
    }
    json_decref(names);
    return code;
}

/* --- the commands ----------------------------------------------------------------------------- */

#define PIPELINE_OPTION CLI_OPTION("--pipeline", given.pipeline)
#define PIPELINE_HELP "  --pipeline NAME     only this pipeline; default: all that have the stage\n"

static const struct cli_option options[] = {PIPELINE_OPTION, {}};
static const struct cli_option show_options[] = {PIPELINE_OPTION,
                                                 CLI_OPTION("--revision", given.revision),
                                                 CLI_DURATION_OPTION("--at", given.at),
                                                 {}};
static const struct cli_option history_options[] = {PIPELINE_OPTION,
                                                    CLI_OPTION("-n", given.count),
                                                    CLI_OPTION("--limit", given.count),
                                                    CLI_OPTION("--before", given.before),
                                                    {}};
static const struct cli_option diff_options[] = {PIPELINE_OPTION,
                                                 CLI_OPTION("--services", given.wants_services),
                                                 CLI_OPTION("--tags", given.wants_tags),
                                                 CLI_OPTION("--repository", given.repository),
                                                 CLI_OPTION("--repositories", given.repositories),
                                                 {}};

#define TWO_STAGES {2, 2, "specify two stages: see caisson stage list", cli_is_pipeline_name}

const struct cli_command cli_stage_commands[] = {
    {"stage list", "list the stages of pipelines, with their gates",
     "Usage: caisson stage list [OPTIONS]\n"
     "\n"
     "  --pipeline NAME   list only the stages of this pipeline\n"
     "\n"
     "Example:\n  caisson stage list\n",
     CLI_ACTION(run_list, .options = options)},
    {"stage show", "show the images of a stage, or the board of all stages",
     "Usage: caisson stage show [STAGE] [OPTIONS]\n"
     "\n"
     "  --revision N        show the images at this revision of one pipeline\n"
     "  --at TIME           show the images at this time, or a duration ago, such as\n"
     "                      2h\n" PIPELINE_HELP "\n"
     "Without STAGE, shows the board: the promotions that wait for you or are blocked,\n"
     "and the version of each service in each stage.\n"
     "\n"
     "With STAGE, a terminal shows the current releases. -o wide and -o json show each\n"
     "tag, and whether its release is current, replaced or withdrawn, with the reason.\n"
     "\n"
     "Examples:\n"
     "  caisson stage show\n"
     "  caisson stage show prod\n"
     "  caisson stage show prod --at 2026-11-23T18:00:00Z\n",
     CLI_ACTION(run_show, {0, 1, "specify one stage, or none for all", cli_is_pipeline_name},
                show_options)},
    {"stage history", "list the revisions of a stage, with their images",
     "Usage: caisson stage history STAGE [OPTIONS]\n"
     "\n"
     "  -n, --limit N       the maximum number of revisions to list; default: 50\n"
     "  --before REVISION   list only older revisions, of one pipeline\n" PIPELINE_HELP "\n"
     "Each promotion into the stage creates a revision. The newest revision is listed\n"
     "first. In the IMAGES column, web:stable=1.1 means that the tag stable was set to\n"
     "version 1.1.\n"
     "\n"
     "Example:\n  caisson stage history prod -n 10\n",
     CLI_ACTION(run_history, ONE_STAGE, history_options)},
    {"stage diff", "show what a release from one stage to another changes",
     "Usage: caisson stage diff FROM TO [OPTIONS]\n"
     "\n"
     "  --services          list the services whose current release differs, with\n"
     "                      versions, commits, and added and fixed vulnerabilities\n"
     "  --repository NAME   show one service, with its vulnerabilities and packages\n"
     "  --repositories PATTERN\n"
     "                      list only the services that match, in either stage\n"
     "  --tags              list the tags that differ instead\n" PIPELINE_HELP "\n"
     "The default is --services for a table at a terminal, and --tags in a pipe or\n"
     "with -q or -o json. `caisson promote --all-from STAGE` promotes the difference.\n"
     "\n"
     "Examples:\n"
     "  caisson stage diff test prod\n"
     "  caisson stage diff test prod --repository web\n",
     CLI_ACTION(run_diff, TWO_STAGES, diff_options)},
    {},
};
