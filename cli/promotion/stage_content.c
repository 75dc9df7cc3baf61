#include "cli/promotion/stage_content.h"

#include "base/json.h"
#include "cli/answers.h"
#include "cli/client.h"
#include "cli/output.h"
#include "cli/promotion/across_pipelines.h"
#include "cli/promotion/ids.h"
#include "cli/promotion/promotion.h"
#include "cli/report.h"
#include "cli/table.h"

#include <stdio.h>
#include <string.h>

static bool is_in_state(const json_t *tag, const char *state)
{
    return strcmp(cli_text(json_object_get(tag, "release"), "state"), state) == 0;
}

/* --- every tag -------------------------------------------------------------------------------- */

static void print_tags(const json_t *body)
{
    static const char *const headings[] = {"REPOSITORY", "TAG",    "VERSION",
                                           "RELEASE",    "DIGEST", "SINCE"};
    char state[CLI_PROMOTION_TEXT_MAX];
    const json_t *repository, *tag;
    struct cli_table table;
    size_t i, k;

    cli_table_init(&table, 6, headings);
    json_array_foreach(json_object_get(body, "repositories"), i, repository)
    {
        cli_ids_shorten(json_object_get(repository, "tags"), "digest", CLI_DIGEST_SHORT);
        json_array_foreach(json_object_get(repository, "tags"), k, tag)
        {
            /* -q prints the first column, which then names the image. */
            cli_table_cell(&table, "%s%s%s", cli_text(repository, "name"),
                           cli_is_quiet() ? ":" : "", cli_is_quiet() ? cli_text(tag, "name") : "");
            cli_table_cell(&table, "%s", cli_text(tag, "name"));
            cli_table_cell(&table, "%s", cli_text_or(tag, "version", "-"));
            cli_table_cell(&table, "%s", cli_release_state(json_object_get(tag, "release"), state));
            cli_table_cell(&table, "%s", cli_text(tag, "digest"));
            cli_cell_time(&table, json_object_get(tag, "since"));
        }
    }
    cli_table_print(&table);
}

/* --- the current releases --------------------------------------------------------------------- */

/* Returns a new list with a row for each image of the repository, newest first. A row is the
 * image's newest tag. Its member "others" has the names of all tags but the image's version. */
static json_t *images_of(const json_t *repository)
{
    json_t *tags = json_copy(json_object_get(repository, "tags")), *tag;
    json_t *rows = json_array(), *by_digest = json_object();
    size_t i;

    cli_sort(tags, "since", CLI_DESCENDING);
    json_array_foreach(tags, i, tag)
    {
        json_t *row = json_object_get(by_digest, cli_text(tag, "digest"));

        if (row == NULL) {
            row = json_copy(tag);
            json_object_set(row, "repository", json_object_get(repository, "name"));
            json_object_set_new(row, "others", json_array());
            json_object_set(by_digest, cli_text(tag, "digest"), row);
            json_array_append_new(rows, row);
        }
        if (strcmp(cli_text(tag, "name"), cli_text(tag, "version")) != 0) {
            json_array_append(json_object_get(row, "others"), json_object_get(tag, "name"));
        }
    }
    json_decref(by_digest);
    json_decref(tags);
    return rows;
}

/* Only a state other than the usual one is worth a cell. */
static void state_cell(struct cli_table *table, const json_t *release)
{
    bool leads = strcmp(cli_text(release, "reason"), "leads") == 0;

    cli_table_cell(table, "%s", leads ? "current" : cli_text(release, "summary"));
}

/* A withdrawn release stays in the list while it has another tag, since deployments that follow a
 * channel such as "stable" still run it. */
static bool is_over(const json_t *image)
{
    return is_in_state(image, "replaced") ||
           (is_in_state(image, "withdrawn") &&
            json_array_size(json_object_get(image, "others")) == 0);
}

/* Returns the number of releases that were left out. */
static size_t print_current(const json_t *body)
{
    static const struct cli_column columns[] = {
        {"REPOSITORY", "repository"},
        {"VERSION", "version", .blank = "-"},
        {"OTHER TAGS", "others", cli_cell_words, .blank = "-"},
        {"RELEASE", "release", state_cell, .absent = "-"},
        {"SINCE", "since", cli_cell_age, .is_minor = true},
        {"DIGEST", "digest", cli_cell_short, .is_minor = true},
        {},
    };
    const json_t *repository, *image;
    struct cli_table table;
    size_t i, k, n_over = 0;

    cli_table_open(&table, columns);
    json_array_foreach(json_object_get(body, "repositories"), i, repository)
    {
        json_t *images = images_of(repository);

        json_array_foreach(images, k, image)
        {
            if (is_over(image)) {
                n_over++;
            } else {
                cli_table_row(&table, columns, image);
            }
        }
        json_decref(images);
    }
    cli_table_print(&table);
    return n_over;
}

/* --- the stage -------------------------------------------------------------------------------- */

/* Pipelines in which the user sees nothing are left out, unless there is no other. */
static void print_revisions(const json_t *body)
{
    const json_t *answer;

    for (size_t i = 0; (answer = cli_pipelines_answer(body, i)) != NULL; i++) {
        if (answer == body || cli_find(json_object_get(body, "repositories"), "pipeline",
                                       cli_text(answer, "pipeline")) != NULL) {
            cli_line("stage %s%s is at revision %lld now", cli_text(answer, "stage"),
                     CLI_OF_PIPELINE(body, answer),
                     (long long)json_member_int(answer, "revision", 0));
        }
    }
}

void cli_stage_content_print(const json_t *body)
{
    size_t n_over = 0;

    if (cli_is_brief()) {
        n_over = print_current(body);
    } else {
        print_tags(body);
    }
    if (cli_is_quiet()) {
        return;
    }
    print_revisions(body);
    if (n_over > 0) {
        fflush(stdout);
        cli_note("to see %zu replaced or withdrawn release%s too, add -o wide", n_over,
                 cli_plural((int64_t)n_over));
    }
}
