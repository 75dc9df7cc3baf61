/* `caisson statistics show`: the figures behind the page's plots. */

#include "base/bytes.h"
#include "base/error.h"
#include "base/escape.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/output.h"
#include "cli/report.h"
#include "cli/table.h"

#include <stdio.h>

static struct {
    const char *remote, *pipeline, *step, *since;
} given;

static const struct cli_column cluster_columns[] = {
    {.heading = "FROM", .key = "time", .cell = cli_cell_time},
    {.heading = "STORED", .key = "stored_bytes", .cell = cli_cell_size, .absent = "-"},
    {.heading = "PUSHES", .key = "pushes", .cell = cli_cell_number},
    {.heading = "PULLS", .key = "pulls", .cell = cli_cell_number},
    {},
};

static const struct cli_column remote_columns[] = {
    {.heading = "FROM", .key = "time", .cell = cli_cell_time},
    {.heading = "HITS", .key = "hits", .cell = cli_cell_number},
    {.heading = "MISSES", .key = "misses", .cell = cli_cell_number},
    {},
};

static const struct cli_column pipeline_columns[] = {
    {.heading = "FROM", .key = "time", .cell = cli_cell_time},
    {.heading = "RELEASES", .key = "releases", .cell = cli_cell_number},
    {.heading = "ROLLBACKS", .key = "rollbacks", .cell = cli_cell_number},
    {.heading = "LEAD TIME", .key = "lead_seconds", .cell = cli_cell_seconds, .absent = "-"},
    {},
};

static const struct cli_column wait_columns[] = {
    {.heading = "STAGE", .key = "stage"},
    {.heading = "GATE", .key = "gate"},
    {.heading = "WAITED", .key = "seconds", .cell = cli_cell_seconds},
    {},
};

static void print_statistics(const json_t *answer)
{
    const json_t *waits = json_object_get(answer, "waits");
    json_t *rows = json_array(), *time, *values;
    const char *key;
    size_t i;

    json_array_foreach(json_object_get(answer, "times"), i, time)
    {
        json_t *row = json_pack("{s:O}", "time", time);

        json_object_foreach(json_object_get(answer, "series"), key, values)
        {
            json_object_set(row, key, json_array_get(values, i));
        }
        json_array_append_new(rows, row);
    }
    cli_table_list(given.remote != NULL     ? remote_columns
                   : given.pipeline != NULL ? pipeline_columns
                                            : cluster_columns,
                   rows);
    json_decref(rows);
    if (json_array_size(waits) > 0 && !cli_is_quiet()) {
        printf("\n");
        cli_table_list(wait_columns, waits);
    }
}

static int run_show(const struct cli_args *args)
{
    const char *name = given.remote != NULL ? given.remote : given.pipeline;
    const char *of = given.remote != NULL ? "remote" : name != NULL ? "pipeline" : "cluster";
    struct buffer path;
    int code;

    if (given.remote != NULL && given.pipeline != NULL) {
        return cli_fail(CLI_USAGE, "specify either --remote or --pipeline, not both");
    }
    buffer_init(&path, CLI_URL_MAX);
    buffer_print(&path, "/api/v1/statistics?of=%s", of);
    escape_parameter(&path, "name", name);
    escape_parameter(&path, "step", given.step);
    escape_parameter(&path, "since", given.since);
    code = buffer_status(&path) != OK
               ? cli_fail(CLI_USAGE, "the options are too long")
               : cli_get(args->client, buffer_string(&path), print_statistics);
    buffer_release(&path);
    return code;
}

static const struct cli_option show_options[] = {CLI_OPTION("--remote", given.remote),
                                                 CLI_OPTION("--pipeline", given.pipeline),
                                                 CLI_OPTION("--step", given.step),
                                                 CLI_DURATION_OPTION("--since", given.since),
                                                 {}};

const struct cli_command cli_statistics_commands[] = {
    {"statistics show", "show storage, pulls and releases over time",
     "Usage: caisson statistics show [--remote NAME | --pipeline NAME] [OPTIONS]\n"
     "\n"
     "  --remote NAME    show the cache hits and misses for a remote's blobs\n"
     "  --pipeline NAME  show a pipeline's releases, and how long promotions waited at\n"
     "                   each gate\n"
     "  --step STEP      day (the default; kept for 400 days) or hour (for 8 days)\n"
     "  --since TIME     a time, or a duration before now (default: 30 days, or\n"
     "                   48 hours)\n"
     "\n"
     "Without --remote or --pipeline, shows the cluster's stored bytes, pushes and\n"
     "pulls, which requires the permission audit:**. Days are in UTC. Nodes report\n"
     "once a minute. If a node stops, its unreported counts are lost.\n"
     "\n"
     "Example:\n"
     "  caisson statistics show --pipeline shop --since 90d\n",
     CLI_ACTION(run_show, CLI_NONE("statistics show"), show_options)},
    {},
};
