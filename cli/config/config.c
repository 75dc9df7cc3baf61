#include "cli/cli.h"
#include "cli/client.h"
#include "cli/config/apply.h"
#include "cli/config/document.h"
#include "cli/config/export.h"
#include "cli/config/files.h"
#include "cli/config/lint.h"
#include "cli/config/schema.h"
#include "cli/options.h"
#include "cli/output.h"
#include "cli/report.h"
#include "node/api/forms/documents.h"
#include "node/api/forms/form.h"

#include <stdio.h>

/* `caisson apply` and `caisson config ...`: the settings of a cluster as files. */

#define FILES {0, 1, "specify the files with -f FILE, -f DIR, or -f - for standard input"}

static struct {
    struct config_choice choice;
    const char *folder;
} given;

/* The files come with -f, or as the argument. */
static int take_paths(const struct cli_args *args)
{
    if ((args->n == 1) == (given.choice.paths.n > 0)) {
        return cli_usage(args);
    }
    if (args->n == 1) {
        given.choice.paths = (struct cli_list){{args->items[0]}, 1};
    }
    return CLI_OK;
}

/* --- apply, diff ------------------------------------------------------------------------------ */

static const char *const apply_usage =
    "Usage: caisson apply -f FILE|DIR [OPTIONS]\n"
    "\n"
    "  -f, --file PATH   a file, a folder, or - for standard input; may be repeated\n"
    "  --kind KIND       only this kind; may be repeated\n"
    "  --prune           remove settings that are not in the files. This applies to\n"
    "                    the kinds in the files, and to all settings of their owners.\n"
    "                    With --kind, it applies to those kinds, or to all\n"
    "\n"
    "Changes the cluster's settings to match the files. The change is atomic: either\n"
    "all settings change, or none does. A field that a document omits is set to its\n"
    "default, but omitted deny rules are kept, and a list that restricts a setting\n"
    "cannot be dropped. A sample file:\n"
    "\n"
    "    kind: group\n"
    "    name: web\n"
    "    members: [alice, bob]\n"
    "    grants: [\"pull,push:dev/web/**\"]\n"
    "    ---\n"
    "    kind: pipeline\n"
    "    name: shop\n"
    "    stages:\n"
    "    - {name: dev, repositories: \"dev/shop/*\"}\n"
    "    - name: prod\n"
    "      repositories: \"prod/shop/*\"\n"
    "      gates:\n"
    "      - {id: soak, type: soak, min: 24h}\n"
    "      - {id: 4eyes, type: approvals, rules: [{users: [\"group:web\"], min: 1}]}\n"
    "\n"
    "Kinds: user, group, robot, everybody, link, directory, issuer, trust, pipeline,\n"
    "remote, mirror, virtual, signing-key, webhook, bucket, retention, scanner,\n"
    "exception, site, quota, cache, replication, gc. For quota, cache, replication\n"
    "and gc, the name is a repository pattern. \"caisson NOUN show NAME -o yaml\" and\n"
    "\"caisson config export\" print such documents.\n"
    "\n"
    "--prune removes only settings whose owner occurs in the files, and that you may\n"
    "change. Once any setting has an owner, those without one are removed only if the\n"
    "files have a user or group with admin:**. Pipelines, the voters that they need,\n"
    "links and the bucket are never pruned. The command fails if it would remove your\n"
    "own access.\n"
    "\n"
    "If you proposed a change that still waits for a vote, and the files no longer\n"
    "have it, the change is withdrawn.\n"
    "\n"
    "Exit codes: 0 done, 3 a change is waiting for a pipeline's approvers, 4 someone\n"
    "else changed the same settings in the meantime, 64 the files are invalid.\n"
    "\n"
    "Example:\n"
    "  caisson apply -f settings --prune --dry-run\n";

#define FILE_OPTIONS                                                                               \
    CLI_OPTION("-f", given.choice.paths), CLI_OPTION("--file", given.choice.paths),                \
        CLI_OPTION("--kind", given.choice.kinds)

static const struct cli_option apply_options[] = {
    FILE_OPTIONS,
    CLI_OPTION("--prune", given.choice.prunes),
    {},
};

static int run_apply(const struct cli_args *args)
{
    int code = take_paths(args);

    return code != CLI_OK ? code : config_apply(args, &given.choice);
}

static const char *const diff_usage =
    "Usage: caisson config diff -f FILE|DIR [OPTIONS]\n"
    "\n"
    "  -f, --file PATH   a file, a folder, or - for standard input; may be repeated\n"
    "  --kind KIND       only this kind; may be repeated\n"
    "  --prune           also show what `caisson apply --prune` would remove\n"
    "\n"
    "Shows what caisson apply would change. It needs only the permission audit. With\n"
    "--prune --kind all, it finds what was changed manually since an export. That\n"
    "includes settings that apply cannot remove, such as pipelines, and changes that\n"
    "wait for a vote but are not in the files.\n"
    "\n"
    "Exit codes: 0 no differences, 1 differences, 2 the login was rejected, 64 the\n"
    "files are invalid.\n"
    "\n"
    "Example:\n"
    "  caisson config diff -f settings --prune --kind all\n";

static int run_diff(const struct cli_args *args)
{
    int code = take_paths(args);

    return code != CLI_OK ? code : config_diff(args, &given.choice);
}

/* --- export ----------------------------------------------------------------------------------- */

static const char *const export_usage =
    "Usage: caisson config export [OPTIONS]\n"
    "\n"
    "  --to DIR      write a file for each kind, and replace an earlier export\n"
    "  --kind KIND   only this kind, such as group; may be repeated\n"
    "\n"
    "Prints the settings that you may read, as YAML for `caisson apply`. You can keep\n"
    "the output in Git, or use it to set up another cluster. Passwords and secret\n"
    "keys are not included, and URLs of webhooks and gates end after the host.\n"
    "\n"
    "Example:\n"
    "  caisson config export --to settings\n";

static const struct cli_option export_options[] = {
    CLI_OPTION("--to", given.folder),
    CLI_OPTION("--kind", given.choice.kinds),
    {},
};

static int print_settings(const json_t *settings)
{
    json_t *documents = json_array();
    int code = CLI_OK;

    FORM_KIND_FOR_EACH (kind) {
        if (form_kind_find(kind->noun) == kind && config_is_chosen(&given.choice, kind->noun)) {
            json_t *some = documents_of(settings, kind->noun, NULL);

            (void)json_array_extend(documents, some);
            json_decref(some);
        }
    }
    if (cli_wants_data() && !cli_wants_yaml()) {
        cli_print_data(documents);
    } else if (cli_is_quiet()) {
        documents_print_names(documents);
    } else {
        code = documents_print(documents);
    }
    json_decref(documents);
    return code;
}

/* An export that silently lacked a kind could not restore the cluster. */
static int check_known(const json_t *settings)
{
    const char *key;
    json_t *list;

    json_object_foreach((json_t *)(uintptr_t)settings, key, list)
    {
        if (form_kind_find(key) == NULL && json_array_size(list) > 0 &&
            config_is_chosen(&given.choice, key)) {
            return cli_fail(CLI_FAILED,
                            "the cluster has %s, which requires a newer version of caisson", key);
        }
    }
    return CLI_OK;
}

static int export_settings(const json_t *settings, const char *folder)
{
    int code = config_choice_check(&given.choice);

    code = code != CLI_OK ? code : check_known(settings);
    if (code != CLI_OK) {
        return code;
    }
    return folder != NULL ? config_export_documents(folder, settings, &given.choice)
                          : print_settings(settings);
}

static int run_export(const struct cli_args *args)
{
    const struct cli_call call = {.method = "GET", .path = "/api/v1/config"};
    const char *folder = given.folder;
    json_t *answer = NULL;
    int code = cli_fetch(args->client, &call, &answer);

    code = code != CLI_OK ? code : export_settings(json_object_get(answer, "settings"), folder);
    if (code == CLI_OK && json_is_true(json_object_get(answer, "partial")) && !cli_is_quiet()) {
        (void)fflush(stdout);
        cli_note("this export has only the settings of your teams: all settings need audit:**");
    }
    json_decref(answer);
    if (code != CLI_OK || folder == NULL) {
        return code;
    }
    if (cli_wants_data()) {
        answer = json_pack("{s:o?}", "folder", json_string(folder));
        cli_print_data(answer);
        json_decref(answer);
    } else if (cli_is_quiet()) {
        cli_line("%s", folder);
    } else {
        cli_line("The settings were written to %s.", folder);
    }
    return CLI_OK;
}

/* --- lint, schema ----------------------------------------------------------------------------- */

static const char *const lint_usage =
    "Usage: caisson config lint -f FILE|DIR [OPTIONS]\n"
    "\n"
    "  -f, --file PATH   a file, a folder, or - for standard input; may be repeated\n"
    "  --kind KIND       only this kind; may be repeated\n"
    "\n"
    "Checks the keys and types of every kind, and all rules of pipelines. Warns\n"
    "about settings that are more permissive than they look, such as a final stage\n"
    "without approvals. The command does not contact a server or read password_file.\n"
    "Only `caisson apply --dry-run` checks all limits, and the names in a cluster.\n"
    "\n"
    "Example:\n"
    "  caisson config lint -f settings\n";

static const struct cli_option lint_options[] = {FILE_OPTIONS, {}};

static void print_lint(json_t *warnings)
{
    size_t n = json_array_size(warnings);
    /* There are no notes, but scripts may read the member. */
    json_t *result = json_pack("{s:b, s:O, s:[]}", "valid", 1, "warnings", warnings, "notes");

    if (cli_wants_data()) {
        cli_print_data(result);
    } else if (!cli_is_quiet()) {
        for (size_t i = 0; i < n; i++) {
            cli_line("%s", json_string_value(json_array_get(warnings, i)));
        }
        cli_line("The files are valid: %zu warning%s.", n, cli_plural((int64_t)n));
    }
    json_decref(result);
}

static int run_lint(const struct cli_args *args)
{
    struct config_files files = {};
    json_t *warnings = json_array();
    int code = take_paths(args);

    given.choice.skips_secrets = true;
    code = code != CLI_OK ? code : config_files_read(&given.choice, &files);
    code = code != CLI_OK ? code : config_lint(&files, warnings);
    if (code == CLI_OK) {
        print_lint(warnings);
    }
    config_files_release(&files);
    json_decref(warnings);
    return code;
}

static const char *const schema_usage =
    "Usage: caisson config schema\n"
    "\n"
    "Prints the JSON Schema of the files that caisson apply reads. If you save the\n"
    "schema, editors can complete and validate a file that begins with this line:\n"
    "\n"
    "    # yaml-language-server: $schema=" CONFIG_SCHEMA_FILE "\n"
    "\n"
    "Example:\n"
    "  caisson config schema\n";

static int run_schema(const struct cli_args *)
{
    json_t *schema = config_schema();

    cli_print_data(schema);
    json_decref(schema);
    return CLI_OK;
}

const struct cli_command cli_config_commands[] = {
    {"apply", "apply settings from YAML files", apply_usage,
     CLI_ACTION(run_apply, FILES, apply_options, .changes = true)},
    {"config export", "export the cluster's settings as YAML", export_usage,
     CLI_ACTION(run_export, .options = export_options)},
    {"config diff", "show differences between the cluster and files", diff_usage,
     CLI_ACTION(run_diff, FILES, apply_options)},
    {"config lint", "validate settings files without a server", lint_usage,
     CLI_ACTION(run_lint, FILES, lint_options, .is_standalone = true)},
    {"config schema", "print the JSON Schema of settings files", schema_usage,
     CLI_ACTION(run_schema, CLI_NONE("config schema"), .is_standalone = true)},
    {},
};
