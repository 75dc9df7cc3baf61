/* `caisson backup list`. */

#include "base/error.h"
#include "cli/backup/backup.h"
#include "cli/backup/backup_store.h"
#include "cli/backup/restore_point.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/output.h"
#include "cli/report.h"
#include "cli/table.h"

#include <stdio.h>
#include <string.h>

static const char *const list_usage =
    "Usage: caisson backup list PLACE [-o json]\n"
    "\n"
    "Lists the complete backups in PLACE, the newest first. To create a cluster from one, use\n"
    "`backup restore --data-dir`.\n"
    "\n" BACKUP_PLACE_USAGE "\n"
    "Exit codes: 0, or 1 if one of them is damaged.\n"
    "\n"
    "Example:\n"
    "  caisson backup list /mnt/backup\n";

/* Damaged backups, and those of newer programs, are only reported. */
static enum error gather(struct backup_store *store, json_t *list, int *code, struct reason *why)
{
    struct backup_store_loan loan = {.is_copy = false};
    struct restore_points points;
    enum error error = restore_points_list(store, &points, why);

    if (error == OK && points.n > 0) {
        error = restore_points_lend(store, &points, 0, points.n, RESTORE_POINT_ABOUT, &loan, why);
    }
    for (size_t i = 0; i < points.n && error == OK; i++) {
        json_t *about = NULL;

        error = restore_point_about_lent(&loan, points.names[i], &about, why);
        if (error == OK) {
            json_object_set_new(about, "backup", json_string(points.names[i]));
            json_array_append_new(list, about);
        } else if (error == ERROR_CORRUPT || error == ERROR_UNSUPPORTED) {
            *code = cli_fail_with(error, why);
            error = OK;
        }
    }
    backup_store_return(&loan);
    restore_points_release(&points);
    return error;
}

static void print_list(const json_t *list)
{
    static const struct cli_column columns[] = {
        {"BACKUP", "backup"},
        {"TAKEN", "taken", .absent = "?"},
        {"BLOBS", "blobs", cli_cell_number},
        {"SIZE", "bytes", cli_cell_size},
        {"MISSING", "missing", cli_cell_count},
        {0},
    };

    cli_table_list(columns, list);
}

static int run_list(const struct cli_args *args)
{
    int code = CLI_OK;
    struct backup_store *store = NULL;
    struct reason why = {""};
    json_t *list;
    enum error error;

    list = json_array();
    error = backup_store_open(args->items[0], &store, &why);
    if (error == OK) {
        error = gather(store, list, &code, &why);
    }
    if (error == OK && cli_wants_data()) {
        cli_print_data(list);
    } else if (error == OK && code == CLI_OK && json_array_size(list) == 0) {
        fprintf(stderr, "caisson: there is no complete backup in %s\n", args->items[0]);
    } else if (error == OK) {
        print_list(list);
    }
    backup_store_close(store);
    json_decref(list);
    return error == OK ? code : cli_fail_with(error, &why);
}

const struct cli_command cli_backups_commands[] = {
    {"backup list", CLI_KEPT, "show the backups in a place", list_usage,
     CLI_ACTION(run_list, {1, 1, "name the place of the backups"}, .is_standalone = true)},
    {0},
};
