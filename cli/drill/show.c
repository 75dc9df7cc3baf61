#include "base/bytes.h"
#include "base/json.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/drill/report.h"
#include "cli/limit_option.h"
#include "cli/output.h"
#include "cli/quantity.h"
#include "cli/report.h"
#include "cli/table.h"

#include <inttypes.h>
#include <stdio.h>

/* `caisson drill list` and `show`: the results stored in the cluster. */

static struct {
    const char *output;
} given;

static const char *const list_usage =
    "Usage: caisson drill list\n"
    "\n"
    "Lists the stored drills, newest first. SIGNATURE is \"valid\" if the cluster\n"
    "signed the result. VERDICT is \"unproven\" if an older Caisson passed the drill\n"
    "without checking that its faults happened.\n"
    "\n"
    "Example:\n"
    "  caisson drill list\n";

static const char *const show_usage =
    "Usage: caisson drill show ID [-o FORMAT]\n"
    "\n"
    "  -o, --output FORMAT    text (the default), html, json or yaml\n"
    "\n"
    "Shows the report of a drill, and who recorded it. ID is an ID from `drill list`,\n"
    "a prefix of one, or \"latest\" for the newest drill.\n"
    "\n"
    "Examples:\n"
    "  caisson drill show latest\n"
    "  caisson drill show latest -o html > drill.html\n";

static void gap_cell(struct cli_table *table, const json_t *ms)
{
    cli_table_cell(table, "%" JSON_INTEGER_FORMAT " ms", json_integer_value(ms));
}

static void result_cell(struct cli_table *table, const json_t *drill)
{
    const char *passed = json_is_false(json_object_get(drill, "proven")) ? "unproven" : "passed";

    cli_table_cell(table, "%s", drill_report_passed(drill) ? passed : "not passed");
}

static const char *figure_text(const json_t *drill, const char *key, char out[32])
{
    int64_t ms = json_member_int(drill, key, -1);

    snprintf(out, 32, "%" PRId64 " ms", ms);
    return ms < 0 ? "unknown" : out;
}

/* "handover,zone (a: node-1,node-4)", or "standby (point 900 ms, rehearsed 400 ms)". */
static void kinds_cell(struct cli_table *table, const json_t *drill)
{
    const json_t *nodes;
    const char *zone;
    char text[512], names[256];

    cli_join(json_object_get(drill, "kinds"), ",", text, sizeof text);
    json_object_foreach(json_object_get(drill, "zones"), zone, nodes)
    {
        size_t used = strlen(text);

        cli_join(nodes, ",", names, sizeof names);
        snprintf(text + used, sizeof text - used, " (%s: %s)", zone, names);
    }
    if (json_object_get(drill, "recovery_point_ms") != NULL) {
        size_t used = strlen(text);
        char point[32], time[32];

        snprintf(text + used, sizeof text - used, " (point %s, rehearsed %s)",
                 figure_text(drill, "recovery_point_ms", point),
                 figure_text(drill, "rehearsed_recovery_ms", time));
    }
    cli_table_cell(table, "%s", text);
}

static void print_list(const json_t *body)
{
    static const struct cli_column columns[] = {
        {"ID", "id", .absent = "-"},
        {"RECORDED", "recorded", cli_cell_time, .absent = "-"},
        {"BY", "actor", .absent = "-", .is_minor = true},
        {"KINDS", .cell = kinds_cell, .is_minor = true},
        {"GAP", "write_gap_ms", gap_cell},
        {"VERDICT", .cell = result_cell},
        {"SIGNATURE", "signature", .absent = "-"},
        {},
    };

    cli_limited_list(columns, json_object_get(body, "drills"), NULL);
}

static int run_list(const struct cli_args *args)
{
    return cli_get(args->client, "/api/v1/drills", print_list);
}

/* Accept only letters and digits, since the id becomes part of a path. */
static bool is_id(const char *id)
{
    return id[0] != '\0' && strlen(id) <= 64 &&
           strspn(id, "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz") ==
               strlen(id);
}

static void print_report(const json_t *body, void (*write)(const json_t *, struct buffer *))
{
    const json_t *report = json_object_get(body, "report");
    struct buffer text;

    buffer_init(&text, (size_t)1 << 22);
    write(report, &text);
    fputs(buffer_string(&text), stdout);
    buffer_release(&text);
}

static void print_text(const json_t *body)
{
    drill_report_print(json_object_get(body, "report"));
}

static void print_html(const json_t *body)
{
    print_report(body, drill_report_html);
}

static void print_show(const json_t *body)
{
    if (cli_is_quiet()) {
        cli_line("%s", cli_text(body, "id"));
        return;
    }
    print_text(body);
    printf("\nRecorded %s by %s, at log index %" PRId64 ". Signature: %s (Ed25519 key %.16s...)\n",
           CLI_TIME(cli_time_of(json_object_get(body, "recorded"))),
           cli_text_or(body, "actor", "-"), json_member_int(body, "index", 0),
           cli_text_or(body, "signature", "-"), cli_text_or(body, "key", "-"));
}

#define ONE_DRILL {1, 1, "specify one drill, or \"latest\"", is_id}

static int show(const struct cli_args *args, void (*print)(const json_t *))
{
    return cli_get(args->client, CLI_PATH("/api/v1/drills/%s", args->items[0]), print);
}

static int run_show(const struct cli_args *args)
{
    int code = cli_output_take(given.output, "text, html");
    bool is_html = given.output != NULL && strcmp(given.output, "html") == 0;

    return code == CLI_OK ? show(args, is_html ? print_html : print_show) : code;
}

static const struct cli_option show_options[] = {
    CLI_OPTION("--output", given.output),
    CLI_OPTION("-o", given.output),
    {},
};

const struct cli_command cli_drill_show_commands[] = {
    {"drill list", "list the stored drills", list_usage, CLI_ACTION(run_list)},
    {"drill show", "show a drill, and who recorded it", show_usage,
     CLI_ACTION(run_show, ONE_DRILL, show_options)},
    {},
};
