#include "cli/cluster/members.h"

#include "cli/answers.h"
#include "cli/report.h"
#include "cli/table.h"

#include <string.h>

static void up_cell(struct cli_table *table, const json_t *is_reachable)
{
    cli_table_cell(table, "%s", json_is_true(is_reachable) ? "yes" : "NO");
}

/* A node knows only the URL scheme of its own clients. */
static void clients_cell(struct cli_table *table, const json_t *member)
{
    cli_table_cell(table, "%s", cli_text_or(member, "url", cli_text_or(member, "address", "-")));
}

const struct cli_column cli_member_brief_columns[] = {
    {"NAME", "name", .absent = "-"},
    {"ROLE", "role", .absent = "-"},
    {"UP", "reachable", up_cell},
    {"FREE", "free_bytes", cli_cell_size, .absent = "-"},
    {"VERSION", "version", .absent = "-"},
    {"CLIENTS", .cell = clients_cell},
    {0},
};

const struct cli_column cli_member_columns[] = {
    {"NAME", "name", .absent = "-"},
    {"ID", "id", .absent = "-"},
    {"ROLE", "role", .absent = "-"},
    {"UP", "reachable", up_cell},
    {"TERM", "term", cli_cell_number, .absent = "-"},
    {"COMMIT", "commit_index", cli_cell_number, .absent = "-"},
    {"APPLIED", "applied_index", cli_cell_number, .absent = "-"},
    {"FREE", "free_bytes", cli_cell_size, .absent = "-"},
    {"VERSION", "version", .absent = "-"},
    {"BUILD", "build", .absent = "-"},
    {"CLIENTS", .cell = clients_cell},
    {0},
};

static void trip_cell(struct cli_table *table, const json_t *us)
{
    if (json_integer_value(us) == 0) {
        cli_table_cell(table, "-");
    } else {
        cli_table_cell(table, "%.2f ms", (double)json_integer_value(us) / 1000);
    }
}

static void skew_cell(struct cli_table *table, const json_t *ms)
{
    cli_table_cell(table, "%+" JSON_INTEGER_FORMAT " ms", json_integer_value(ms));
}

const struct cli_column cli_member_report_columns[] = {
    {"NAME", "name", .absent = "-"},
    {"ROUND TRIP", "round_trip_us", trip_cell},
    {"CLOCK", "clock_skew_ms", skew_cell, .absent = "-"},
    {"LOG", "log_bytes", cli_cell_size, .absent = "-"},
    {"SNAPSHOT", "snapshot_bytes", cli_cell_size, .absent = "-"},
    {0},
};

const json_t *cli_member_find(const json_t *cluster, const char *name)
{
    const json_t *members = json_object_get(cluster, "members"), *found = NULL;
    size_t n = 0;

    for (size_t i = 0; i < json_array_size(members); i++) {
        const json_t *member = json_array_get(members, i);

        if (strcmp(cli_text(member, "name"), name) == 0) {
            return member;
        }
        if (name[0] != '\0' && strncmp(cli_text(member, "id"), name, strlen(name)) == 0) {
            found = member;
            n++;
        }
    }
    if (n > 1) {
        cli_note("the ids of %zu nodes begin with %s", n, name);
    } else if (n == 0) {
        cli_note("there is no node %s: see `caisson node list`", name);
    }
    return n == 1 ? found : NULL;
}
