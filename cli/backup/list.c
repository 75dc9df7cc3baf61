/* `caisson backup list`, `show` and `delete`. */

#include "base/error.h"
#include "cli/backup/backup.h"
#include "cli/backup/backup_source.h"
#include "cli/backup/backup_store.h"
#include "cli/backup/choice.h"
#include "cli/backup/prune.h"
#include "cli/backup/restore_point.h"
#include "cli/change.h"
#include "cli/cli.h"
#include "cli/options.h"
#include "cli/output.h"
#include "cli/quantity.h"
#include "cli/report.h"
#include "cli/table.h"

#include <stdio.h>

static struct {
    const char *backup;
} given;

/* --- list ------------------------------------------------------------------------------------- */

static const char *const list_usage =
    "Usage: caisson backup list PLACE\n"
    "\n"
    "Lists the finished backups in PLACE, newest first. KIND is complete, partial\n"
    "(created with --without-bucket), or expired (a partial backup past its expiry\n"
    "date). CLUSTER is the beginning of the cluster's ID; a pipe gets that column\n"
    "only if PLACE has backups of several clusters. To create a cluster from a\n"
    "backup, use `backup restore --data-dir`.\n"
    "\n" BACKUP_PLACE_USAGE "\n"
    "Exit codes: 0 on success; 1 if a backup is damaged.\n"
    "\n"
    "Example:\n"
    "  caisson backup list /mnt/backup\n";

/* Damaged backups, and those of newer programs, are only reported. */
static enum error gather(struct backup_store *store, json_t *list, int *code, struct reason *why)
{
    struct backup_store_batch batch;
    struct restore_points points;
    enum error error = restore_points_list_abouts(store, &points, &batch, why);

    for (size_t i = 0; i < points.n && error == OK; i++) {
        json_t *about = NULL;

        error = restore_point_about_in(&batch, points.items[i].name, &about, why);
        if (error == OK) {
            json_object_set_new(about, "backup", json_string(points.items[i].name));
            json_object_set_new(about, "kind", json_string(restore_point_kind_name(about)));
            json_array_append_new(list, about);
        } else if (error == ERROR_CORRUPT || error == ERROR_UNSUPPORTED) {
            *code = cli_fail_with(error, why);
            error = OK;
        }
    }
    backup_store_read_end(&batch);
    restore_points_release(&points);
    return error;
}

static void cluster_cell(struct cli_table *table, const json_t *value)
{
    cli_table_cell(table, "%.12s", json_is_string(value) ? json_string_value(value) : "?");
}

static void print_list(const json_t *list)
{
    struct cli_column columns[CLI_COLUMNS_MAX] = {
        {"BACKUP", "backup"},
        {"CREATED", "taken", cli_cell_time, .absent = "?", .is_minor = true},
        {"BLOBS", "blobs", cli_cell_number, .is_minor = true},
        {"SIZE", "bytes", cli_cell_size},
        {"MISSING", "missing", cli_cell_count},
        {"AGE", "taken", cli_cell_age},
    };
    bool has_bucket = false;
    struct cli_column *next = columns;

    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *about = json_array_get(list, i);

        has_bucket |= json_object_get(about, ABOUT_WITHOUT_BUCKET) != NULL;
    }
    while (next->heading != NULL) {
        next++;
    }
    if (has_bucket) {
        *next++ = (struct cli_column){"WITHOUT BUCKET, UNTIL", "good_until", cli_cell_time,
                                      ABOUT_WITHOUT_BUCKET, "-"};
    }
    *next++ = (struct cli_column){"KIND", "kind"};
    *next = (struct cli_column){"CLUSTER", "cluster", cluster_cell};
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

/* --- show ------------------------------------------------------------------------------------- */

static const char *const show_usage =
    "Usage: caisson backup show PLACE [--backup NAME]\n"
    "\n"
    "  --backup NAME  a name or a cluster from `backup list`, or a prefix of it\n"
    "                 (default: the newest, unless separate clusters share PLACE)\n"
    "\n"
    "Shows when a backup was taken, and its repositories. With -o json or yaml, it\n"
    "also lists their tags.\n"
    "\n" BACKUP_PLACE_USAGE "\n"
    "Example:\n"
    "  caisson backup show /mnt/backup\n";

static bool add_name(void *data, const char *name)
{
    json_array_append_new(data, json_string(name));
    return true;
}

/* Append {"name", "tags"} for each repository of the source. */
static enum error list_repositories(struct source *source, json_t *list, struct reason *why)
{
    json_t *names = json_array();
    enum error error = source->kind->repositories(source, add_name, names, why);

    for (size_t i = 0; i < json_array_size(names) && error == OK; i++) {
        json_t *name = json_array_get(names, i), *tags = json_array();

        error = source->kind->tags(source, json_string_value(name), add_name, tags, why);
        json_array_append_new(list, json_pack("{s:O, s:o}", "name", name, "tags", tags));
    }
    json_decref(names);
    return error;
}

/* The caller releases *about in any case. */
static enum error describe(struct backup_store *store, json_t **about, struct reason *why)
{
    struct restore_point_state state = {.catalog = NULL};
    char name[RESTORE_POINT_NAME_MAX];
    enum error error = choice_find(store, given.backup, name, why);

    error = error != OK ? error : restore_point_about(store, name, about, why);
    error = error != OK ? error : restore_point_state_open_named(store, name, &state, why);
    if (error == OK) {
        struct source *source = backup_source_new(store, state.catalog, name, NULL);
        json_t *repositories = json_array();

        error = list_repositories(source, repositories, why);
        source->kind->close(source);
        json_object_set_new(*about, "backup", json_string(name));
        json_object_set_new(*about, "kind", json_string(restore_point_kind_name(*about)));
        json_object_set_new(*about, "repositories", repositories);
    }
    restore_point_state_close(&state);
    return error;
}

static void print_backup(const json_t *about)
{
    static const struct cli_column fields[] = {
        {"Backup", "backup"},
        {"Kind", "kind"},
        {"Taken", "taken", cli_cell_time},
        {"Age", "taken", cli_cell_age},
        {"Cluster", "cluster"},
        {"Written by", "program"},
        {"Blobs", "blobs", cli_cell_number},
        {"Size", "bytes", cli_cell_size},
        {"Missing", "missing", cli_cell_count},
        {"Only in the bucket", "bytes", cli_cell_size, ABOUT_WITHOUT_BUCKET, ""},
        {"Good until", "good_until", cli_cell_time, ABOUT_WITHOUT_BUCKET, ""},
        {},
    };
    static const struct cli_column columns[] = {
        {"REPOSITORY", "name"}, {"TAGS", "tags", cli_cell_count}, {}};
    const json_t *repositories = json_object_get(about, "repositories");

    cli_fields_print(fields, about);
    if (!cli_is_quiet() && json_array_size(repositories) > 0) {
        printf("\n");
        cli_table_list(columns, repositories);
    }
}

static int fail_with(enum error error, const struct reason *why)
{
    return error == ERROR_INVALID ? cli_fail(CLI_USAGE, "%s", why->text)
                                  : cli_fail_with(error, why);
}

static int run_show(const struct cli_args *args)
{
    struct backup_store *store = NULL;
    struct reason why = {""};
    json_t *about = NULL;
    enum error error = backup_store_open(args->items[0], &store, &why);

    error = error != OK ? error : describe(store, &about, &why);
    if (error == OK && cli_wants_data()) {
        cli_print_data(about);
    } else if (error == OK) {
        print_backup(about);
    }
    json_decref(about);
    backup_store_close(store);
    return error == OK ? CLI_OK : fail_with(error, &why);
}

/* --- delete ----------------------------------------------------------------------------------- */

static const char *const delete_usage =
    "Usage: caisson backup delete PLACE --backup NAME\n"
    "\n"
    "  --backup NAME  a name from `backup list`, or a prefix of it\n"
    "\n"
    "Permanently deletes a backup, and any content that no other backup needs. While\n"
    "a backup is being written to PLACE, the command fails and deletes nothing.\n"
    "\n" BACKUP_PLACE_USAGE "\n"
    "Example:\n"
    "  caisson backup delete /mnt/backup --backup 20261224T180000123Z\n";

static void print_deletion(FILE *to, const struct prune_order *order)
{
    fprintf(to, "%s the backup %s, and %zu blob%s that no other backup uses (%s).\n",
            order->is_dry_run ? "This would delete" : "Deleted", order->name, order->n_blobs,
            cli_plural((int64_t)order->n_blobs), CLI_SIZE(order->bytes));
    if (order->n_left == 0) {
        fprintf(to, "No backup %s left there.\n", order->is_dry_run ? "would be" : "is");
    }
}

static void report_deletion(const struct prune_order *order)
{
    if (cli_wants_data()) {
        json_t *body = json_pack("{s:s, s:I, s:I, s:I, s:b}", "backup", order->name, "blobs",
                                 (json_int_t)order->n_blobs, "bytes", (json_int_t)order->bytes,
                                 "backups_left", (json_int_t)order->n_left, "dry_run",
                                 order->is_dry_run);

        cli_print_data(body);
        json_decref(body);
    } else if (cli_is_quiet()) {
        cli_line("%s", order->name);
    } else {
        print_deletion(stdout, order);
    }
}

static int delete_backup(const char *place, const char *name)
{
    struct prune_order order = {.name = name};
    struct backup_store *store = NULL;
    struct reason why = {""};
    enum error error = backup_store_begin(place, &store, &why);

    error = error != OK ? error : prune(store, &order, &why);
    backup_store_close(store);
    if (error != OK) {
        return fail_with(error, &why);
    }
    report_deletion(&order);
    return CLI_OK;
}

static int run_delete(const struct cli_args *args)
{
    char name[RESTORE_POINT_NAME_MAX];
    struct prune_order trial = {.name = name, .is_dry_run = true};
    struct backup_store *store = NULL;
    struct reason why = {""};
    enum error error;
    int code;

    if (given.backup == NULL) {
        return cli_usage(args);
    }
    /* Only for reading, so that no backup has to wait for the answer to the question. */
    error = backup_store_open(args->items[0], &store, &why);
    error = error != OK ? error : choice_find_named(store, given.backup, name, &why);
    if (error == OK && (args->is_dry_run || cli_asks(args))) {
        error = prune(store, &trial, &why);
    }
    backup_store_close(store);
    if (error != OK) {
        return fail_with(error, &why);
    }
    if (args->is_dry_run) {
        report_deletion(&trial);
        return CLI_OK;
    }
    if (cli_asks(args)) {
        print_deletion(stderr, &trial);
    }
    code = cli_confirm(args, "Delete it permanently?");
    return code == CLI_OK ? delete_backup(args->items[0], name) : code;
}

static const struct cli_option options[] = {CLI_OPTION("--backup", given.backup), {}};

#define NAME_THE_PLACE "specify the backup location"

const struct cli_command cli_backups_commands[] = {
    {"backup list", "list the backups in a location", list_usage,
     CLI_ACTION(run_list, {1, 1, NAME_THE_PLACE}, .is_standalone = true)},
    {"backup show", "show a backup and its repositories", show_usage,
     CLI_ACTION(run_show, {1, 1, NAME_THE_PLACE}, options, .is_standalone = true)},
    {"backup delete", "delete a backup and the content that only it uses", delete_usage,
     CLI_ACTION(run_delete, {1, 1, NAME_THE_PLACE ", and a backup with --backup NAME"}, options,
                .is_standalone = true, .changes = true)},
    {},
};
