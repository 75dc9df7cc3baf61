#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/config/files.h"
#include "cli/options.h"
#include "cli/output.h"
#include "cli/report.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* `caisson config ...`: the settings of a cluster as files. */

#define PATH       "/api/v1/config"
#define ONE_FOLDER {0, 1, "name one folder: -f DIR"}

static struct {
    struct cli_list only;
    const char *folder;
    bool prune;
} given;

/* --- export ----------------------------------------------------------------------------------- */

static const char *const export_usage =
    "Usage: caisson config export DIR [--only KIND]... [CLIENT OPTIONS]\n"
    "\n"
    "  --only KIND   groups, quotas, remotes and so on: only these files\n"
    "\n"
    "Writes the settings of the cluster to YAML files, which you can keep in Git: users, robots,\n"
    "groups and their rights, directories, issuers, trust rules, remotes, virtual repositories,\n"
    "pipelines, copies, quotas, caches, mirrors, retention rules, garbage collection, and public\n"
    "keys of other clusters. Passwords and secret keys are not included.\n"
    "\n"
    "Example:\n"
    "  caisson config export settings\n";

static const struct cli_option export_options[] = {CLI_OPTION("--only", given.only), {0}};

static int run_export(const struct cli_args *args)
{
    json_t *answer;
    int code = cli_fetch(args->client, &(struct cli_call){.method = "GET", .path = PATH}, &answer);

    if (code == CLI_OK) {
        code = config_files_write(args->items[0], json_object_get(answer, "settings"), &given.only);
    }
    if (code == CLI_OK) {
        cli_line("The settings were written to %s.", args->items[0]);
    }
    json_decref(answer);
    return code;
}

/* --- diff, apply ------------------------------------------------------------------------------ */

/* Values that are not printed: the name, which is in the heading, and empty ones. */
static bool is_plain(const json_t *value, const char *name)
{
    return json_is_string(value)
               ? strcmp(json_string_value(value), name) == 0 || json_string_length(value) == 0
               : json_is_array(value) && json_array_size(value) == 0;
}

/* new: the name of an added object, whose members are all printed; NULL: the object is changed. */
static void print_side(char sign, const json_t *members, const char *new)
{
    const char *key;
    json_t *value;

    json_object_foreach((json_t *)(uintptr_t)members, key, value)
    {
        char *text;

        if (new != NULL && is_plain(value, new)) {
            continue;
        }
        text = json_dumps(value, JSON_COMPACT | JSON_ENCODE_ANY | JSON_SORT_KEYS);
        cli_line("    %c %s: %s", sign, key, text != NULL ? text : "?");
        free(text);
    }
}

/* Print a heading such as "+ groups web" for each change, with old and new values below. */
static void print_changes(const json_t *answer)
{
    json_t *change;
    size_t i;

    json_array_foreach(json_object_get(answer, "changes"), i, change)
    {
        const char *action = json_member_string(change, "action");
        const char *kind = json_member_string(change, "kind");
        const char *name = json_member_string(change, "name");
        bool is_change = action != NULL && strcmp(action, "change") == 0;
        bool is_removal = action != NULL && strcmp(action, "remove") == 0;

        name = name != NULL ? name : "";
        cli_line("%c %s %s",
                 is_change    ? '~'
                 : is_removal ? '-'
                              : '+',
                 kind != NULL ? kind : "?", name[0] != '\0' ? name : "(cluster)");
        if (is_change) {
            print_side('-', json_object_get(change, "before"), NULL);
        }
        if (!is_removal) {
            print_side('+', json_object_get(change, "after"), is_change ? NULL : name);
        }
    }
}

static const struct cli_option files_options[] = {
    CLI_OPTION("-f", given.folder),
    CLI_OPTION("--files", given.folder),
    CLI_OPTION("--only", given.only),
    CLI_OPTION("--prune", given.prune),
    {0},
};

/* The folder comes with -f, or as an argument like that of `config export`. */
static int read_files(const struct cli_args *args, json_t **settings)
{
    if ((args->n == 1) == (given.folder != NULL)) {
        return cli_usage(args);
    }
    *settings =
        config_files_read(args->n == 1 ? args->items[0] : given.folder, &given.only, given.prune);
    return *settings != NULL ? CLI_OK : CLI_USAGE;
}

/* revision: of the differences to apply; NULL: only show them. */
static int ask(const struct cli_client *client, json_t *settings, const json_t *revision,
               json_t **answer)
{
    struct cli_call call = {.method = "POST", .path = PATH};

    call.body = json_pack("{s:O, s:b}", "settings", settings, "prune", (int)given.prune);
    if (revision != NULL) {
        json_object_set_new(call.body, "revision", json_integer(json_integer_value(revision)));
    }
    return cli_fetch(client, &call, answer);
}

static void print_json(const json_t *answer)
{
    char *text = json_dumps(answer, JSON_INDENT(2));

    printf("%s\n", text != NULL ? text : "");
    free(text);
}

static const char *const diff_usage =
    "Usage: caisson config diff -f DIR [--prune] [--only KIND]... [CLIENT OPTIONS]\n"
    "\n"
    "  -f, --files DIR   the files, as `caisson config export` writes them\n"
    "  --prune           also show settings to remove, because no file has them\n"
    "  --only KIND       groups, quotas, remotes and so on: only these\n"
    "\n"
    "Shows what `caisson config apply` would change. Exit code 0: nothing; 1: there are\n"
    "differences; 64: the files are invalid.\n"
    "\n"
    "Example:\n"
    "  caisson config diff -f settings --prune\n";

static int run_diff(const struct cli_args *args)
{
    json_t *settings = NULL, *answer = NULL;
    int code = read_files(args, &settings);
    size_t n;

    code = code != CLI_OK ? code : ask(args->client, settings, NULL, &answer);
    json_decref(settings);
    if (code != CLI_OK) {
        return code == CLI_FAILED ? CLI_USAGE : code; /* 1 means that there are differences. */
    }
    n = json_array_size(json_object_get(answer, "changes"));
    if (cli_wants_data()) {
        print_json(answer);
    } else if (n == 0) {
        printf("The cluster has the settings in the files.\n");
    } else {
        print_changes(answer);
    }
    json_decref(answer);
    return n == 0 ? CLI_OK : CLI_FAILED;
}

static const char *const apply_usage =
    "Usage: caisson config apply -f DIR [--prune] [--only KIND]... [CLIENT OPTIONS]\n"
    "\n"
    "  -f, --files DIR   the files, as `caisson config export` writes them\n"
    "  --prune           remove settings that no file has; kinds that are in no file stay\n"
    "  --only KIND       groups, quotas, remotes and so on: only these\n"
    "\n"
    "Changes the cluster's settings to those in the files: all changes at once, or none. If\n"
    "somebody else changes settings at the same moment, it changes nothing and exits with 4.\n"
    "Changes that need the approval of a pipeline's people wait for it: the exit code is 3.\n"
    "New users have no password yet: set it with caisson user passwd NAME.\n"
    "\n"
    "Example:\n"
    "  caisson config apply -f settings --prune\n";

/* Name the changes that only wait for approval, and return their number. */
static size_t report_waiting(const json_t *answer)
{
    json_t *change;
    size_t i, n = 0;

    json_array_foreach(json_object_get(answer, "changes"), i, change)
    {
        const char *message = json_member_string(json_object_get(change, "waits"), "message");

        if (message != NULL) {
            (void)cli_fail(CLI_WAITING, BYTES_FMT " " BYTES_FMT ": %s",
                           BYTES_ARG(json_member_bytes(change, "kind")),
                           BYTES_ARG(json_member_bytes(change, "name")), message);
            n++;
        }
    }
    return n;
}

static int run_apply(const struct cli_args *args)
{
    json_t *settings = NULL, *planned = NULL, *answer = NULL;
    int code = read_files(args, &settings);
    bool wants_json = false;
    size_t n = 0, n_waiting;

    code = code != CLI_OK ? code : ask(args->client, settings, NULL, &planned);
    if (code == CLI_OK) {
        wants_json = cli_wants_data();
        n = json_array_size(json_object_get(planned, "changes"));
        if (!wants_json) {
            print_changes(planned);
        }
    }
    if (code == CLI_OK && n > 0) {
        code = ask(args->client, settings, json_object_get(planned, "revision"), &answer);
    }
    n_waiting = report_waiting(answer);
    if (code == CLI_OK && wants_json) {
        print_json(answer != NULL ? answer : planned);
    } else if (code == CLI_OK && n == 0) {
        printf("The cluster has the settings in the files.\n");
    } else if (code == CLI_OK) {
        printf("%zu change%s made.\n", n - n_waiting, cli_plural((int64_t)(n - n_waiting)));
    }
    json_decref(settings);
    json_decref(planned);
    json_decref(answer);
    return n_waiting > 0 ? CLI_WAITING : code;
}

const struct cli_command cli_config_commands[] = {
    {"config export", CLI_KEPT, "write the cluster's settings to files", export_usage,
     CLI_ACTION(run_export, {1, 1, "name the folder for the files"}, export_options)},
    {"config diff", CLI_KEPT, "show differences between the cluster and the files", diff_usage,
     CLI_ACTION(run_diff, ONE_FOLDER, files_options)},
    {"config apply", CLI_KEPT, "change the cluster's settings to those in the files", apply_usage,
     CLI_ACTION(run_apply, ONE_FOLDER, files_options)},
    {0},
};
