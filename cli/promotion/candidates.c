#include "base/bytes.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/id_argument.h"
#include "cli/limit_option.h"
#include "cli/options.h"
#include "cli/output.h"
#include "cli/promotion/across_pipelines.h"
#include "cli/promotion/ids.h"
#include "cli/promotion/promotion.h"
#include "cli/promotion/stage_argument.h"
#include "cli/report.h"
#include "cli/table.h"
#include "store/catalog/repositories/digests.h"

#include <stdio.h>
#include <string.h>

/* `caisson candidate`: images that move through a pipeline together, and the
 * stages that they have reached. */

static struct {
    const char *pipeline;
} given;

/* The stages that have the whole candidate, such as "dev, test". Stages with only a part of it are
 * in brackets. */
static void stages_cell(struct cli_table *table, const json_t *stages)
{
    const json_t *stage;
    char text[512] = "";
    size_t used = 0, i;

    json_array_foreach((json_t *)(uintptr_t)stages, i, stage)
    {
        bool is_whole = json_is_true(json_object_get(stage, "is_complete"));

        if (used < sizeof text &&
            (is_whole || json_array_size(json_object_get(stage, "images")) > 0)) {
            used += (size_t)snprintf(text + used, sizeof text - used, is_whole ? "%s%s" : "%s(%s)",
                                     used > 0 ? ", " : "", cli_text(stage, "name"));
        }
    }
    cli_table_cell(table, "%s", text);
}

static void first_cell(struct cli_table *table, const json_t *images)
{
    cli_table_cell(table, "%s", cli_text(json_array_get(images, 0), "repo"));
}

/* node/api/promotion/candidates.c writes these members; docs/openapi.yaml describes them. */
static void print_list(const json_t *body)
{
    static const struct cli_column columns[] = {
        {"CANDIDATE", "id"},
        CLI_PIPELINE_COLUMN,
        {"IMAGES", "images", cli_cell_count},
        {"FIRST", "images", first_cell},
        {"IN", "stages", stages_cell},
        {"SINCE", "time", cli_cell_time, .is_minor = true},
        {"NAME", "name"},
        {},
    };
    json_t *list = json_object_get(body, "candidates");

    if (cli_is_brief()) {
        cli_sort(list, "time", CLI_DESCENDING);
    }
    cli_ids_shorten(list, "id", CLI_DIGEST_SHORT);
    cli_limited_list(columns, list, NULL);
}

static void print_one(const json_t *body)
{
    static const char *const headings[] = {"STAGE", "REPOSITORY", "DIGEST", "TAGS", "SINCE"};
    const json_t *stages = json_object_get(body, "stages"), *stage, *image;
    struct cli_table table;
    size_t i, k;

    cli_table_init(&table, 5, headings);
    json_array_foreach((json_t *)(uintptr_t)stages, i, stage)
    {
        json_array_foreach(json_object_get(stage, "images"), k, image)
        {
            char tags[256];

            cli_join(json_object_get(image, "tags"), ", ", tags, sizeof tags);
            cli_table_cell(&table, "%s", cli_text(stage, "name"));
            cli_table_cell(&table, "%s", cli_text(image, "repo"));
            cli_table_cell(&table, "%.19s", cli_text(image, "digest"));
            cli_table_cell(&table, "%s", tags[0] != '\0' ? tags : "-");
            cli_cell_time(&table, json_object_get(image, "since"));
        }
    }
    cli_table_print(&table);
}

/* The list is in the order of the ids, so those that begin with the digits come right after the
 * lowest such digest. A page begins after its position, so a whole id loses its last digit there.
 */
static int get_by_digits(const struct cli_client *client, const json_t *pipelines,
                         struct bytes digits, json_t **out)
{
    int size = digits.size < 64 ? (int)digits.size : 63;
    const char *lowest = CLI_PATH("sha256:%.*s%0*d", size, (const char *)digits.data, 64 - size, 0);
    const struct cli_call call = {
        .method = "GET", .path = "/api/v1/candidates", .after = lowest, .most = 2};
    const struct cli_id_kind kind = {"candidate", "candidate list", "id", {"pipeline"}};
    json_t *answer;
    int code = cli_pipelines_fetch(client, pipelines, &call, &answer);

    code = code != CLI_OK ? code
                          : cli_id_find(&kind, json_object_get(answer, "candidates"),
                                        CLI_PATH(BYTES_FMT, BYTES_ARG(digits)), out);
    json_incref(*out);
    json_decref(answer);
    return code;
}

static int get_candidate(const struct cli_client *client, const json_t *pipelines, const char *text,
                         json_t **out)
{
    const char *pipeline = json_string_value(json_array_get(pipelines, 0));
    bool has_several = json_array_size(pipelines) > 1;
    struct bytes digits;

    *out = NULL;
    if (digits_read(bytes_of_string(text), &digits) && (digits.size < 64 || has_several)) {
        return get_by_digits(client, pipelines, digits, out);
    }
    if (has_several || !cli_is_plain(text, ":", 140) || strchr(text, '.') != NULL) {
        return cli_fail(CLI_USAGE, "'%.80s' is not a candidate id: see caisson candidate list",
                        text);
    }
    return cli_fetch(client,
                     &(struct cli_call){.method = "GET",
                                        .path = CLI_PATH("/api/v1/candidates/%s%s?pipeline=%s",
                                                         strchr(text, ':') == NULL ? "sha256:" : "",
                                                         text, pipeline)},
                     out);
}

int cli_candidate_get(const struct cli_client *client, const char *pipeline, const char *text,
                      json_t **out)
{
    json_t *names = json_pack("[s]", pipeline);
    int code = get_candidate(client, names, text, out);

    json_decref(names);
    return code;
}

static int run_list(const struct cli_args *args)
{
    const struct cli_call call = {"GET", "/api/v1/candidates"};
    json_t *names;
    int code = cli_pipelines_find(args->client, given.pipeline, NULL, NULL, &names);

    code = code != CLI_OK ? code : cli_pipelines_show(args->client, names, &call, print_list);
    json_decref(names);
    return code;
}

static int run_show(const struct cli_args *args)
{
    json_t *candidate = NULL, *names;
    int code = cli_pipelines_find(args->client, given.pipeline, NULL, NULL, &names);

    code = code != CLI_OK ? code : get_candidate(args->client, names, args->items[0], &candidate);
    json_decref(names);
    if (code == CLI_OK && cli_wants_data()) {
        cli_print_data(candidate);
    } else if (code == CLI_OK && cli_is_quiet()) {
        cli_line("%s", cli_text(candidate, "id"));
    } else if (code == CLI_OK) {
        print_one(candidate);
    }
    json_decref(candidate);
    return code;
}

#define PIPELINE_HELP                                                                              \
    "\n"                                                                                           \
    "  --pipeline NAME   only this pipeline; default: all\n"

static const struct cli_option options[] = {CLI_OPTION("--pipeline", given.pipeline), {}};

const struct cli_command cli_candidate_commands[] = {
    {"candidate list", "list the images in a pipeline and their stages",
     "Usage: caisson candidate list [OPTIONS]\n" PIPELINE_HELP "\n"
     "A candidate is one image or a release set. Its id is derived from its digests,\n"
     "so the id is the same in every stage. A stage shown in brackets has only some of\n"
     "the candidate's images.\n"
     "\n"
     "Example:\n"
     "  caisson candidate list --pipeline shop\n",
     CLI_ACTION(run_list, .options = options)},
    {"candidate show", "show which stages have a candidate's images",
     "Usage: caisson candidate show ID [OPTIONS]\n" PIPELINE_HELP "\nExample:\n"
     "  caisson candidate show 4f53cda18c2b\n",
     CLI_ACTION(run_show, {1, 1, "specify one candidate by its id: see caisson candidate list"},
                options)},
    {},
};
