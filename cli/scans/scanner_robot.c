#include "cli/scans/scanner_robot.h"

#include "base/bytes.h"
#include "cli/answers.h"
#include "cli/change.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/grants.h"
#include "cli/report.h"
#include "store/catalog/access/account_name.h"
#include "store/catalog/name.h"

#include <string.h>

#define LONGEST_OVERLAP "3650d" /* No key lives longer. */

/* --- planning --------------------------------------------------------------------------------- */

/* *out NULL: there is none. */
static int find(const struct cli_client *client, const char *path, json_t **out)
{
    int code = cli_fetch_or_new(client, path, out);

    if (code == CLI_OK && json_object_size(*out) == 0) {
        json_decref(*out);
        *out = NULL;
    }
    return code;
}

static int add_caller(const struct cli_client *client, json_t *body)
{
    json_t *caller;
    int code = cli_fetch(client, &(struct cli_call){"GET", "/api/v1/session"}, &caller);
    const char *person = cli_text(caller, "person");

    person = person[0] != '\0' ? person : cli_text(caller, "name");
    if (code == CLI_OK && account_name_check(bytes_of_string(person), NULL) != OK) {
        code = cli_fail(CLI_USAGE,
                        "--person is required: specify the user who is responsible for the robot");
    }
    cli_add_text(body, "person", person);
    json_decref(caller);
    return code;
}

static int plan_creation(struct scanner_robot *robot, const struct cli_client *client,
                         const struct cli_list *grant)
{
    json_t *user = NULL;
    int code = find(client, CLI_PATH("/api/v1/users/%s", robot->name), &user);

    if (user != NULL) {
        json_decref(user);
        return cli_fail(CLI_CONFLICT,
                        "%s is a user, and workers log in as a robot: choose another name",
                        robot->name);
    }
    robot->creation = json_object();
    cli_add_text(robot->creation, "person", robot->person);
    cli_add_text(robot->creation, "expires", robot->life);
    code = code != CLI_OK || robot->person != NULL ? code : add_caller(client, robot->creation);
    return code != CLI_OK ? code : cli_add_grants(robot->creation, "bindings", grant);
}

static int plan_changes(struct scanner_robot *robot, const json_t *present,
                        const struct cli_list *grant)
{
    json_t *body = json_object();
    int code = cli_grants_edit(body, present, grant, &(struct cli_list){.n = 0});

    if (code == CLI_OK &&
        !json_equal(json_object_get(body, "bindings"), json_object_get(present, "bindings"))) {
        robot->grants = json_incref(body);
    }
    json_decref(body);
    if (code == CLI_OK && robot->person != NULL) {
        code = cli_fail(
            CLI_USAGE,
            "the robot %s already exists: change its responsible user with `caisson robot update`",
            robot->name);
    }
    if (robot->needs_key) {
        robot->rotation = json_pack("{s:s}", "overlap", robot->ends_keys ? "0" : LONGEST_OVERLAP);
        cli_add_text(robot->rotation, "expires", robot->life);
    }
    return code;
}

/* The request that makes a key. Its body is borrowed from the robot. */
static struct cli_call key_call(const struct scanner_robot *robot, char path[CLI_URL_MAX])
{
    return robot->creation != NULL
               ? (struct cli_call){"PUT", cli_path(path, "/api/v1/robots/%s", robot->name),
                                   robot->creation}
               : (struct cli_call){"POST", cli_path(path, "/api/v1/robots/%s/keys", robot->name),
                                   robot->rotation};
}

int scanner_robot_plan(struct scanner_robot *robot, const struct cli_args *args,
                       const char *database, const char *java_database)
{
    struct bytes repository = bytes_of(database, strcspn(database, ":"));
    struct bytes of_java =
        java_database != NULL ? bytes_of(java_database, strcspn(java_database, ":")) : repository;
    const struct cli_list grant = {.items = {CLI_TEXT_OF("pull:" BYTES_FMT, BYTES_ARG(repository)),
                                             CLI_TEXT_OF("pull:" BYTES_FMT, BYTES_ARG(of_java))},
                                   .n = bytes_equal(of_java, repository) ? 1 : 2};
    json_t *present = NULL, *tried = NULL;
    char path[CLI_URL_MAX];
    int code;

    if (!repository_name_is_valid(repository) || !repository_name_is_valid(of_java)) {
        return cli_fail(CLI_USAGE, "%s must be REPOSITORY:TAG in this registry, without a host",
                        repository_name_is_valid(repository) ? "--java-database" : "--database");
    }
    code = find(args->client, CLI_PATH("/api/v1/robots/%s", robot->name), &present);
    if (present != NULL) {
        code = plan_changes(robot, present, &grant);
    } else if (code == CLI_OK && robot->needs_key) {
        code = plan_creation(robot, args->client, &grant);
    }
    if (code == CLI_OK && robot->needs_key) {
        struct cli_call call = key_call(robot, path);

        code = cli_dry_run(args->client, &call, &tried);
        cli_print_warnings(json_object_get(tried, "warnings"));
    }
    json_decref(present);
    json_decref(tried);
    return code;
}

/* --- doing ------------------------------------------------------------------------------------ */

static int send_unless_dry(const struct cli_args *args, struct cli_call call, json_t **out)
{
    if (args->is_dry_run) {
        return CLI_OK;
    }
    json_incref(call.body);
    return cli_fetch(args->client, &call, out);
}

int scanner_robot_apply(const struct scanner_robot *robot, const struct cli_args *args,
                        json_t **key)
{
    char path[CLI_URL_MAX];
    int code = CLI_OK;

    *key = NULL;
    if (robot->grants != NULL) {
        const struct cli_call call = {"PUT", cli_path(path, "/api/v1/users/%s", robot->name),
                                      robot->grants};

        code = send_unless_dry(args, call, NULL);
        if (code == CLI_OK) {
            cli_note("The robot %s %s pull the database.", robot->name,
                     args->is_dry_run ? "would be allowed to" : "may now");
        }
    }
    if (code == CLI_OK && robot->needs_key) {
        code = send_unless_dry(args, key_call(robot, path), key);
    }
    if (code == CLI_OK && robot->creation != NULL) {
        cli_note("%s the robot %s of %s, which may pull only the database.",
                 args->is_dry_run ? "Would create" : "Created", robot->name,
                 cli_text(robot->creation, "person"));
    }
    return code;
}

void scanner_robot_keep_keys(struct scanner_robot *robot)
{
    if (robot->rotation != NULL) {
        json_object_set_new(robot->rotation, "overlap", json_string(LONGEST_OVERLAP));
    }
}

void scanner_robot_release(struct scanner_robot *robot)
{
    json_decref(robot->creation);
    json_decref(robot->grants);
    json_decref(robot->rotation);
    *robot = (struct scanner_robot){.name = NULL};
}
