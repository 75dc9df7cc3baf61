#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/options.h"
#include "cli/promotion/promotion.h"
#include "cli/table.h"

#include <stdio.h>
#include <string.h>

/* `caisson candidates` and `candidate show`: images that move through a pipeline together, and the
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
        {"IMAGES", "images", cli_cell_count},
        {"FIRST", "images", first_cell},
        {"IN", "stages", stages_cell},
        {"SINCE", "time"},
        {"NAME", "name"},
        {0},
    };

    cli_table_list(columns, json_object_get(body, "candidates"));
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
            cli_table_cell(&table, "%s", cli_text(image, "since"));
        }
    }
    cli_table_print(&table);
}

static bool is_id(const char *text)
{
    return strlen(text) <= 140 &&
           text[strspn(text, "abcdefghijklmnopqrstuvwxyz0123456789:")] == '\0';
}

static const struct cli_option options[] = {CLI_OPTION("--pipeline", given.pipeline), {0}};

static int run_list(const struct cli_args *args)
{
    if (!cli_is_pipeline_name(given.pipeline)) {
        return cli_usage(args);
    }
    return cli_get(args->client, CLI_PATH("/api/v1/candidates?pipeline=%s", given.pipeline),
                   print_list);
}

static int run_show(const struct cli_args *args)
{
    if (!cli_is_pipeline_name(given.pipeline)) {
        return cli_usage(args);
    }
    return cli_get(args->client,
                   CLI_PATH("/api/v1/candidates/%s?pipeline=%s", args->items[0], given.pipeline),
                   print_one);
}

const struct cli_command cli_candidate_commands[] = {
    {"candidates", CLI_KEPT, "list the images in a pipeline, and their stages",
     "Usage: caisson candidates --pipeline NAME\n"
     "\n"
     "A candidate is one image or a release set. Its id is made of its digests, so it is the\n"
     "same in every stage. A stage in brackets has a part of it.\n"
     "\n"
     "Example:\n"
     "  caisson candidates --pipeline shop\n",
     CLI_ACTION(run_list, {0, 0, "say which: caisson candidates --pipeline NAME"}, options)},
    {"candidate show", CLI_KEPT, "show where the images of a candidate are",
     "Usage: caisson candidate show ID --pipeline NAME\n\nExample:\n"
     "  caisson candidate show sha256:4f53... --pipeline shop\n",
     CLI_ACTION(run_show, {1, 1, "say which: caisson candidate show ID --pipeline NAME", is_id},
                options)},
    {0},
};
