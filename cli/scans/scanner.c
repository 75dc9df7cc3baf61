/* `caisson scanner`: accounts whose pulls do not count as use, and the tools that scan as them. */

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/shell_word.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/config/edit.h"
#include "cli/config/setting.h"
#include "cli/input.h"
#include "cli/options.h"
#include "cli/report.h"
#include "cli/scans/scanner_robot.h"
#include "cli/scans/worker_file.h"
#include "cli/table.h"
#include "store/catalog/scans/scanners.h"

#include <jansson.h>
#include <string.h>

#define PATH "/api/v1/scanners"

static struct {
    const char *tool, *database, *java_database, *max_age, *key_file, *worker_file, *person, *life;
    struct edit_list repositories;
} given;

/* What the steps of one command share. */
static struct {
    struct worker_file file;
    struct scanner_robot robot;
} made;

/* --- showing ---------------------------------------------------------------------------------- */

static void print_scanner(const json_t *scanner)
{
    static const struct cli_column fields[] = {
        {"Scanner", "name"},
        {"Tool", "tool", .absent = "none: it gets no jobs"},
        {"Repositories", "repositories", cli_cell_list},
        {"Database", "database"},
        {"Java database", "java_database"},
        {"Database max age", "database_max_age"},
        {},
    };

    cli_fields_print(fields, scanner);
}

static void print_scanners(const json_t *body)
{
    static const struct cli_column columns[] = {
        {"SCANNER", "name"},
        {"TOOL", "tool", .absent = "-"},
        {"REPOSITORIES", "repositories", cli_cell_words, .absent = "-"},
        {"DATABASE", "database", .absent = "-", .is_minor = true},
        {},
    };

    cli_table_list(columns, json_object_get(body, "scanners"));
}

static int run_list(const struct cli_args *args)
{
    return cli_get(args->client, PATH, print_scanners);
}

/* --- the setting ------------------------------------------------------------------------------ */

static int read_key(const struct setting_call *call, json_t *body)
{
    struct buffer pem;
    struct reason why;

    if (given.worker_file == NULL) {
        return given.key_file == NULL || cli_add_pem(body, "key", given.key_file) ? CLI_OK
                                                                                  : CLI_USAGE;
    }
    if ((call->args->is_dry_run ? worker_file_check_new(given.worker_file, &why)
                                : worker_file_prepare(given.worker_file, &why)) != OK) {
        return cli_fail(CLI_FAILED, "%s", why.text);
    }
    buffer_init(&pem, SCANNER_KEY_MAX);
    worker_file_make(&made.file, call->name, call->args->client, &pem);
    json_object_set_new(body, "key", json_stringn((const char *)pem.data, pem.size));
    buffer_release(&pem);
    return CLI_OK;
}

static int check_options(const json_t *body)
{
    bool has_tool = json_object_get(body, "tool") != NULL;

    if (has_tool && json_object_get(body, "database") == NULL) {
        return cli_fail(CLI_USAGE, "--database is required: REPOSITORY:TAG in this registry");
    }
    if (has_tool && json_object_get(body, "key") == NULL) {
        return cli_fail(CLI_USAGE,
                        "--worker-file is required, or --key-file with a key of your own");
    }
    if (!has_tool && json_object_size(body) > (json_object_get(body, "name") != NULL ? 1u : 0u)) {
        return cli_fail(CLI_USAGE, "--tool is required: trivy or grype");
    }
    return CLI_OK;
}

static int prepare(struct setting_call *call)
{
    static const struct edit_member members[] = {
        {"tool", "tool", &given.tool, .is_fixed = true},
        {"database", "database", &given.database, .is_fixed = true},
        {"java-database", "java_database", &given.java_database},
        {"database-max-age", "database_max_age", &given.max_age},
        {"repositories", "repositories", .list = &given.repositories},
        {},
    };
    const char *tool = cli_text(call->current, "tool");
    json_t *body = call->change.call.body, *key;
    int code;

    if (given.tool == NULL && tool[0] == '\0' && call->verb != SETTING_UPDATE) {
        call->change.question = NULL;
        edit_done(call, "Pulls by %s %s as usage.", call->name,
                  call->verb == SETTING_DELETE ? "count" : "no longer count");
    }
    if (call->verb == SETTING_DELETE) {
        return CLI_OK;
    }
    key = json_incref(json_object_get(body, "key"));
    (void)edit_keep(call);
    if (key != NULL) {
        json_object_set_new(body, "key", key);
    }
    code = edit_apply(call, members);
    code = code != CLI_OK ? code : check_options(body);
    if (code != CLI_OK ||
        (given.worker_file == NULL && given.database == NULL && given.java_database == NULL)) {
        return code;
    }
    scanner_robot_release(&made.robot);
    made.robot = (struct scanner_robot){.name = call->name,
                                        .person = given.person,
                                        .life = given.life,
                                        .needs_key = given.worker_file != NULL,
                                        .ends_keys = tool[0] != '\0'};
    return scanner_robot_plan(&made.robot, call->args, cli_text(body, "database"),
                              json_member_string(body, "java_database"));
}

static const struct cli_setting scanner = {"scanner", PATH, .read = read_key, .prepare = prepare,
                                           .print = print_scanner};

static int write_worker_file(const char *name, const json_t *key)
{
    struct reason why;

    if (worker_file_write(&made.file, cli_text(key, "key"), given.worker_file, &why) != OK) {
        return cli_fail(CLI_FAILED, "%s", why.text);
    }
    cli_note("Wrote %s. Its password, a key of the robot %s, expires on %.10s.", given.worker_file,
             name, cli_text(key, "expires"));
    cli_note("Start a worker with: caisson scan worker --config %s", SHELL_WORD(given.worker_file));
    return CLI_OK;
}

/* The scanner first: it is the change that may be refused, or that is asked about. */
static int change_all(const struct cli_args *args, int (*change)(const struct cli_args *args))
{
    json_t *key = NULL;
    bool is_waiting;
    int code;

    if (given.worker_file != NULL && given.key_file != NULL) {
        return cli_fail(CLI_USAGE, "specify --worker-file or --key-file, not both");
    }
    if (given.worker_file == NULL && (given.person != NULL || given.life != NULL)) {
        return cli_fail(CLI_USAGE, "--person and --for require --worker-file");
    }
    code = change(args);
    is_waiting = code == CLI_WAITING;
    if (is_waiting) { /* The vote is about this very key, so the file must be written now. */
        scanner_robot_keep_keys(&made.robot);
        code = CLI_OK;
    }
    if (code == CLI_OK) {
        code = scanner_robot_apply(&made.robot, args, &key);
        code = code != CLI_OK || key == NULL ? code : write_worker_file(args->items[0], key);
        if (code != CLI_OK && given.worker_file != NULL) {
            cli_note("The scanner %s, but no file has its key. Create a new key with: caisson "
                     "scanner update %s --worker-file FILE",
                     is_waiting ? "waits for approval" : "is set", args->items[0]);
        } else if (is_waiting && given.worker_file != NULL) {
            cli_note("Use that file once the change is approved. Earlier keys of the robot remain "
                     "valid: see `caisson robot show %s`.",
                     args->items[0]);
        }
    }
    json_decref(key);
    scanner_robot_release(&made.robot);
    worker_file_release(&made.file);
    return code == CLI_OK && is_waiting ? CLI_WAITING : code;
}

static int run_create(const struct cli_args *args)
{
    return change_all(args, cli_setting_create);
}

static int run_update(const struct cli_args *args)
{
    return change_all(args, cli_setting_update);
}

/* --- commands --------------------------------------------------------------------------------- */

#define ONE_ACCOUNT CLI_ONE_NAME("user or robot")

static const char create_usage[] =
    "Usage: caisson scanner create ACCOUNT [OPTIONS]\n"
    "\n"
    "  --tool NAME             trivy or grype\n"
    "  --database IMAGE        the tool's database: REPOSITORY:TAG in this registry\n"
    "  --java-database IMAGE   Trivy's Java index, also as REPOSITORY:TAG; without\n"
    "                          it, most images with JAR files get incomplete results\n"
    "  --database-max-age AGE  raise an alert if the database is older than this\n"
    "                          (default 3d)\n"
    "  --repositories PATTERN  scan only matching repositories; repeatable\n"
    "  --worker-file FILE      create a key pair and, if necessary, the robot, and\n"
    "                          write this configuration file for `caisson scan\n"
    "                          worker`\n"
    "  --person USER           the user responsible for a new robot (default: you)\n"
    "  --for DURATION          lifetime of the robot's key (default 90d)\n"
    "  --key-file FILE         use this public Ed25519 key (PEM) instead of\n"
    "                          --worker-file\n"
    "\n"
    "Adds a vulnerability scanner. With --tool, the scanner's workers scan images and\n"
    "the registry stores the results. Without --tool, the command only marks the\n"
    "account as a scanner.\n"
    "\n"
    "Pulls by a scanner are not counted as usage, so they do not protect an image\n"
    "from retention rules or cache eviction.\n"
    "\n"
    "Example:\n"
    "  caisson scanner create trivy --tool trivy \\\n"
    "    --database ghcr/aquasecurity/trivy-db:2 --worker-file trivy.yaml\n";

static const char update_usage[] =
    "Usage: caisson scanner update ACCOUNT [OPTIONS]\n"
    "\n"
    "  --tool NAME                    trivy or grype; changing the tool deletes the\n"
    "                                 existing results\n"
    "  --database IMAGE               REPOSITORY:TAG; the robot is granted permission\n"
    "                                 to pull it\n"
    "  --java-database IMAGE          Trivy's Java index, also as REPOSITORY:TAG\n"
    "  --database-max-age AGE         raise an alert if the database is older\n"
    "  --add-repositories PATTERN     also scan matching repositories\n"
    "  --remove-repositories PATTERN  remove a repository pattern\n"
    "  --unset OPTION                 reset database-max-age, java-database or\n"
    "                                 repositories to the default\n"
    "  --worker-file FILE             write a file with a new key pair and password;\n"
    "                                 the previous ones are revoked immediately\n"
    "  --person USER                  the user responsible for a new robot (default:\n"
    "                                 you)\n"
    "  --for DURATION                 lifetime of the robot's key\n"
    "  --key-file FILE                a new public Ed25519 key (PEM)\n"
    "\n"
    "Changes only the settings that you specify. Changing the key or --java-database\n"
    "requires new scans, which start immediately for images in use. Existing results\n"
    "are kept until those scans finish.\n"
    "\n"
    "Example:\n"
    "  caisson scanner update trivy --database-max-age 7d\n";

#define COMMON_OPTIONS                                                                             \
    CLI_OPTION("--tool", given.tool), CLI_OPTION("--database", given.database),                    \
        CLI_OPTION("--java-database", given.java_database),                                        \
        CLI_DURATION_OPTION("--database-max-age", given.max_age),                                  \
        CLI_OPTION("--worker-file", given.worker_file), CLI_OPTION("--person", given.person),      \
        CLI_DURATION_OPTION("--for", given.life), CLI_OPTION("--key-file", given.key_file)

static const struct cli_option create_options[] = {
    COMMON_OPTIONS, CLI_OPTION("--repositories", given.repositories.all), {}};
static const struct cli_option update_options[] = {
    COMMON_OPTIONS, EDIT_LIST_OPTIONS("repositories", given.repositories), EDIT_UNSET_OPTION, {}};

#define CHANGE(run, ...) CLI_ACTION(run, __VA_ARGS__, .changes = true, .setting = &scanner)

const struct cli_command cli_scanner_commands[] = {
    {"scanner list", "list the scanners and their tools",
     "Usage: caisson scanner list\n\nExample:\n  caisson scanner list\n", CLI_ACTION(run_list)},
    {"scanner show", "show the settings of a scanner",
     "Usage: caisson scanner show ACCOUNT\n\nExample:\n  caisson scanner show trivy\n",
     CLI_SETTING_SHOW(scanner, ONE_ACCOUNT)},
    {"scanner create", "add a vulnerability scanner", create_usage,
     CHANGE(run_create, ONE_ACCOUNT, create_options)},
    {"scanner update", "change the tool, database or key of a scanner", update_usage,
     CHANGE(run_update, ONE_ACCOUNT, update_options)},
    {"scanner delete", "delete a scanner and its results",
     "Usage: caisson scanner delete ACCOUNT\n"
     "\n"
     "Deletes a scanner and its results. The account is kept, and its pulls are\n"
     "counted as usage again.\n"
     "\n"
     "Example:\n"
     "  caisson scanner delete trivy\n",
     CLI_SETTING(delete, scanner, ONE_ACCOUNT)},
    {},
};
