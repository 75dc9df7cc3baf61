#include "cli/cluster/members.h"

#include "base/assert.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/id_argument.h"
#include "cli/member_labels.h"
#include "cli/table.h"

#include <string.h>

static void up_cell(struct cli_table *table, const json_t *is_reachable)
{
    cli_table_cell(table, "%s", json_is_true(is_reachable) ? "yes" : "NO");
}

static void role_cell(struct cli_table *table, const json_t *member)
{
    const char *role = cli_member_is_storage(member) ? "storage" : cli_text_or(member, "role", "-");

    if (cli_member_is_standby(member) && strcmp(role, "learner") == 0) {
        role = "standby";
    }
    if (!json_is_true(json_object_get(member, "witness"))) {
        cli_table_cell(table, "%s", role);
    } else if (strcmp(role, "follower") == 0) {
        cli_table_cell(table, "witness");
    } else {
        cli_table_cell(table, "witness,%s", role);
    }
}

/* A node knows only the URL scheme of its own clients. */
static void clients_cell(struct cli_table *table, const json_t *member)
{
    cli_table_cell(table, "%s", cli_text_or(member, "url", cli_text_or(member, "address", "-")));
}

const struct cli_column cli_member_brief_columns[] = {
    {"NAME", "name", .absent = "-"},
    {"ROLE", .cell = role_cell},
    {"UP", "reachable", up_cell},
    {"FREE", "free_bytes", cli_cell_size, .absent = "-"},
    {"VERSION", "version", .absent = "-"},
    {"CLIENTS", "address", .absent = "-", .is_minor = true},
    {},
};

const struct cli_column cli_member_columns[] = {
    {"NAME", "name", .absent = "-"},
    {"ID", "id", .absent = "-", .is_minor = true},
    {"ROLE", .cell = role_cell},
    {"UP", "reachable", up_cell},
    {"TERM", "term", cli_cell_number, .absent = "-", .is_minor = true},
    {"COMMIT", "commit_index", cli_cell_number, .absent = "-", .is_minor = true},
    {"APPLIED", "applied_index", cli_cell_number, .absent = "-"},
    {"FREE", "free_bytes", cli_cell_size, .absent = "-"},
    {"VERSION", "version", .absent = "-"},
    {"BUILD", "build", .absent = "-", .is_minor = true},
    {"CLIENTS", .cell = clients_cell, .is_minor = true},
    {},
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
    {},
};

static void share_cell(struct cli_table *table, const json_t *share)
{
    cli_table_cell(table, "%.0f%%", 100 * json_number_value(share));
}

static const struct cli_column label_columns[] = {
    {"ZONE", "zone", .absent = "-"},
    {"WEIGHT", "weight", cli_cell_number, .absent = "-"},
    {"SHARE", "share", share_cell, .absent = "-"},
};

void cli_member_add_label_columns(const json_t *members, struct cli_column *columns)
{
    while (columns->heading != NULL) {
        columns++;
    }
    for (size_t i = 0; i < json_array_size(members); i++) {
        if (cli_member_is_standby(json_array_get(members, i))) {
            *columns++ = (struct cli_column){"SITE", "site", .absent = "-"};
            break;
        }
    }
    if (cli_members_have_labels(members)) {
        memcpy(columns, label_columns, sizeof label_columns);
    }
}

void cli_member_table(const struct cli_column *columns, const json_t *members)
{
    struct cli_column all[CLI_COLUMNS_MAX + 1] = {};

    for (size_t i = 0; columns[i].heading != NULL; i++) {
        PRE(i + 1 + sizeof label_columns / sizeof label_columns[0] < CLI_COLUMNS_MAX);
        all[i] = columns[i];
    }
    cli_member_add_label_columns(members, all);
    cli_table_list(all, members);
}

int cli_member_find(const json_t *cluster, const char *name, json_t **out)
{
    static const struct cli_id_kind kind = {"node", "node list", "id", {"name"}};
    const json_t *members = json_object_get(cluster, "members");

    for (size_t i = 0; i < json_array_size(members); i++) {
        *out = json_array_get(members, i);
        if (strcmp(cli_text(*out, "name"), name) == 0) {
            return CLI_OK;
        }
    }
    return cli_id_find(&kind, members, name, out);
}
