#include "cli/remotes/remote.h"

#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/config/edit.h"
#include "cli/config/setting.h"
#include "cli/output.h"
#include "cli/quantity.h"
#include "cli/report.h"
#include "cli/table.h"
#include "node/remotes/upstream/location.h"
#include "node/remotes/upstream/presets.h"

#include <stdio.h>
#include <string.h>

/* `caisson remote`: the settings of other registries that the cluster caches. */

#define LETTERS "abcdefghijklmnopqrstuvwxyz0123456789._-"

bool remote_is_name(const char *text)
{
    return text[0] != '\0' && strlen(text) <= 63 && text[strspn(text, LETTERS)] == '\0';
}

static struct {
    const char *upstream, *preset, *credentials, *fresh, *rate, *copies, *direct, *offline;
    const char *unused, *bytes, *gone;
    struct edit_list serves, auth_hosts, fixed, allow, deny;
} given;

/* --- showing ---------------------------------------------------------------------------------- */

static const char *state_of(const json_t *remote)
{
    const json_t *state = json_object_get(remote, "state");

    if (json_is_true(json_object_get(state, "ending"))) {
        return "is being removed";
    }
    if (json_object_get(state, "frozen") != NULL) {
        return "frozen";
    }
    if (json_is_true(json_object_get(remote, "offline"))) {
        return "offline";
    }
    if (json_object_get(state, "up") == NULL) {
        return "not asked lately";
    }
    return json_is_false(json_object_get(state, "up")) ? cli_text(state, "trouble") : "ok";
}

static void state_cell(struct cli_table *table, const json_t *remote)
{
    cli_table_cell(table, "%s", state_of(remote));
}

static void print_remotes(const json_t *body)
{
    static const struct cli_column columns[] = {
        {"REMOTE", "name"},
        {"UPSTREAM", "upstream"},
        {"SERVES", "serves", cli_cell_list, .blank = "-", .is_minor = true},
        {"SIZE", "bytes", cli_cell_size, .in = "state"},
        {"STATE", .cell = state_cell},
        {},
    };

    cli_table_list(columns, json_object_get(body, "remotes"));
}

static int run_list(const struct cli_args *args)
{
    return cli_get(args->client, REMOTES_PATH "?nodes=all", print_remotes);
}

static void print_blocked(const json_t *list)
{
    static const struct cli_column columns[] = {
        {"DIGEST", "digest"},
        {"SINCE", "time", cli_cell_time},
        {"BY", "by"},
        {"REASON", "reason"},
        {},
    };

    cli_table_list(columns, list);
}

static void freeze_cell(struct cli_table *table, const json_t *freeze)
{
    const char *reason = cli_text(freeze, "reason");

    cli_table_cell(table, "since %s, by %s%s%s",
                   CLI_TIME(cli_time_of(json_object_get(freeze, "since"))), cli_text(freeze, "by"),
                   reason[0] != '\0' ? ": " : "", reason);
}

static void rate_cell(struct cli_table *table, const json_t *rate)
{
    json_int_t bytes = json_integer_value(rate);

    cli_table_cell(table, "%s%s", bytes > 0 ? CLI_SIZE((uint64_t)bytes) : "",
                   bytes > 0 ? "/s" : "");
}

static void print_remote(const json_t *remote)
{
    static const struct cli_column columns[] = {
        {"NAME", "name"},
        {"UPSTREAM", "upstream"},
        {"PRESET", "preset"},
        {"SERVES", "serves", cli_cell_list},
        {"CREDENTIALS", "credentials"},
        {"AUTH HOSTS", "auth_hosts", cli_cell_list},
        {"FRESH", "fresh"},
        {"FIXED", "fixed", cli_cell_list},
        {"ALLOW", "allow", cli_cell_list},
        {"DENY", "deny", cli_cell_list},
        {"RATE", "rate", rate_cell},
        {"COPIES", "copies", cli_cell_number},
        {"DIRECT", "direct", cli_cell_yes},
        {"OFFLINE", "offline", cli_cell_yes},
        {"KEEP UNUSED", "unused", .in = "keep"},
        {"KEEP BYTES", "bytes", cli_cell_size, .in = "keep", .absent = ""},
        {"KEEP GONE", "gone", .in = "keep"},
        {"STATE", .cell = state_cell},
        {"UP", "up", cli_cell_yes, .in = "state", .absent = ""},
        {"FROZEN", "frozen", freeze_cell, .in = "state", .absent = ""},
        {"PROBLEM", "trouble", .in = "state"},
        {"BLOCKED", "barred", .in = "state"},
        {"LAST RESPONSE", "answered", cli_cell_age, .in = "state", .absent = ""},
        {"PULLS LEFT", "limit_remaining", cli_cell_number, .in = "state", .absent = ""},
        {"TAGS", "tags", cli_cell_number, .in = "state"},
        {"SIZE", "bytes", cli_cell_size, .in = "state"},
        {"PUBLIC", "anonymous", cli_cell_yes, .in = "state"},
        {},
    };
    const json_t *blocked = json_object_get(json_object_get(remote, "state"), "blocked");

    cli_fields_print(columns, remote);
    if (blocked != NULL) {
        cli_line("%s", "");
        cli_line("Blocked:");
        print_blocked(blocked);
    }
}

/* The remote as all nodes know it, with its blocked digests in its state. */
static int find_with_blocked(const struct cli_client *client, const char *name, json_t **out,
                             uint64_t *seen)
{
    struct cli_call call = {.method = "GET", .path = CLI_PATH(REMOTE_PATH "/drops", name)};
    json_t *answer, *blocked;
    int code = cli_fetch(client, &call, &answer);

    *seen = 0;
    call.path = CLI_PATH(REMOTE_PATH "?nodes=all", name);
    code = code != CLI_OK ? code : cli_fetch(client, &call, out);
    blocked = json_object_get(answer, "drops");
    if (code == CLI_OK && json_array_size(blocked) > 0) {
        json_object_set(json_object_get(*out, "state"), "blocked", blocked);
    }
    json_decref(answer);
    return code;
}

static const struct cli_setting shown = {"remote", REMOTES_PATH, .find = find_with_blocked,
                                         .print = print_remote};

/* --- changing --------------------------------------------------------------------------------- */

static const struct edit_member members[] = {
    {"upstream", "upstream", &given.upstream, .is_fixed = true},
    {"preset", "preset", &given.preset},
    {"credentials", "credentials", &given.credentials},
    {"fresh", "fresh", &given.fresh},
    {"rate", "rate", &given.rate, EDIT_SIZE},
    {"copies", "copies", &given.copies, EDIT_NUMBER, .is_fixed = true},
    {"direct", "direct", &given.direct, EDIT_YES_NO},
    {"offline", "offline", &given.offline, EDIT_YES_NO},
    {"keep-unused", "unused", &given.unused, .in = "keep"},
    {"keep-bytes", "bytes", &given.bytes, EDIT_SIZE, .in = "keep"},
    {"keep-gone", "gone", &given.gone, .in = "keep"},
    {"serves", "serves", .list = &given.serves},
    {"auth-host", "auth_hosts", .list = &given.auth_hosts},
    {"fixed", "fixed", .list = &given.fixed},
    {"allow", "allow", .list = &given.allow},
    {"deny", "deny", .list = &given.deny},
    {},
};

/* If the upstream changes to another registry, drop the old login and the hosts that may receive
 * it. */
static void forget_login(json_t *body)
{
    const char *upstream = given.upstream;

    if (upstream == NULL || json_object_get(body, "credentials") == NULL ||
        location_is_same_origin(upstream, cli_text(body, "upstream"))) {
        return;
    }
    if (given.credentials == NULL) {
        cli_note("%s will not receive the credentials %s, which belong to another registry: "
                 "specify its own with --credentials",
                 upstream, cli_text(body, "credentials"));
    }
    json_object_del(body, "credentials");
    json_object_del(body, "auth_hosts");
}

static void forget_registry(json_t *body)
{
    forget_login(body);
    /* A preset and its hosts belong to one registry. */
    if (given.upstream != NULL && strcmp(given.upstream, cli_text(body, "upstream")) != 0) {
        json_object_del(body, "preset");
        json_object_del(body, "serves");
    }
}

void remote_warn_of_logins(const json_t *remote)
{
    const char *name = cli_text(remote, "name");

    if (json_array_size(json_object_get(remote, "serves")) == 0 ||
        json_is_false(json_object_get(remote, "direct")) ||
        !json_is_false(json_object_get(json_object_get(remote, "state"), "anonymous"))) {
        return;
    }
    (void)fflush(stdout);
    cli_note("%s requires a login, but container engines do not send one to a mirror", name);
    cli_note("to let everyone pull its public images, run:");
    cli_note("  caisson access grant anonymous 'pull:%s/**'", name);
}

static void prepare_delete(struct setting_call *call)
{
    call->change.call.timeout_ms = REMOTE_LONG_MS;
    edit_done(call, "Deleted the remote %s and its images.", call->name);
}

static int prepare(struct setting_call *call)
{
    json_t *body = call->change.call.body;

    if (call->verb == SETTING_DELETE) {
        prepare_delete(call);
        return CLI_OK;
    }
    json_object_del(edit_keep(call), "state"); /* All other members are settings. */
    forget_registry(body);
    return edit_apply(call, members);
}

static const struct cli_setting remote = {"remote", REMOTES_PATH, .prepare = prepare};

static int suggest_test(const struct cli_args *args, int code)
{
    if (code == CLI_OK && !args->is_dry_run && !cli_wants_data() && !cli_is_quiet()) {
        cli_line("To test it, run: caisson remote test %s/REPOSITORY:TAG", args->items[0]);
    }
    return code;
}

static int run_create(const struct cli_args *args)
{
    return suggest_test(args, cli_setting_create(args));
}

static int run_update(const struct cli_args *args)
{
    int code = cli_setting_update(args);

    return given.upstream != NULL ? suggest_test(args, code) : code;
}

/* --- the commands ----------------------------------------------------------------------------- */

#define FIRST_OPTIONS                                                                              \
    CLI_OPTION("--upstream", given.upstream), CLI_OPTION("--preset", given.preset),                \
        CLI_OPTION("--credentials", given.credentials),                                            \
        CLI_DURATION_OPTION("--fresh", given.fresh)
#define MORE_OPTIONS                                                                               \
    CLI_OPTION("--rate", given.rate), CLI_OPTION("--copies", given.copies),                        \
        CLI_OPTION("--direct", given.direct), CLI_OPTION("--offline", given.offline),              \
        CLI_DURATION_OPTION("--keep-unused", given.unused),                                        \
        CLI_OPTION("--keep-bytes", given.bytes), CLI_DURATION_OPTION("--keep-gone", given.gone)
#define LIST_OPTIONS                                                                               \
    CLI_OPTION("--serves", given.serves.all), CLI_OPTION("--fixed", given.fixed.all),              \
        CLI_OPTION("--allow", given.allow.all), CLI_OPTION("--deny", given.deny.all)
#define OPTIONS_HELP                                                                               \
    "  --upstream URL            the upstream registry; optional if NAME is a preset\n"            \
    "  --preset NAME             docker-hub, ghcr, quay, mcr, ecr, ecr-public, acr,\n"             \
    "                            gar, gitlab, k8s, caisson or generic; default:\n"                 \
    "                            detected from the URL\n"                                          \
    "  --credentials NAME        the name of a file with the login, in the nodes'\n"               \
    "                            remote_credentials directory\n"                                   \
    "  --fresh DURATION          how long a cached tag is used before it is checked\n"             \
    "                            again; default: 1m\n"                                             \
    "  --rate SIZE               each node's limit in bytes per second, such as 50MB\n"            \
    "  --copies N                the number of copies of each image; default: 2\n"                 \
    "  --direct yes|no           with \"no\", images can be promoted but not pulled\n"             \
    "  --offline yes|no          with \"yes\", never contact the upstream registry\n"              \
    "  --keep-unused DURATION    remove images that nobody has pulled for this long\n"             \
    "  --keep-bytes SIZE         above this size, remove the least recently pulled\n"              \
    "                            images\n"                                                         \
    "  --keep-gone DURATION      how long to keep tags that were deleted upstream\n"

static const struct cli_option create_options[] = {
    FIRST_OPTIONS, MORE_OPTIONS, LIST_OPTIONS, CLI_OPTION("--auth-host", given.auth_hosts.all), {}};
static const struct cli_option update_options[] = {
    FIRST_OPTIONS,
    MORE_OPTIONS,
    EDIT_LIST_OPTIONS("serves", given.serves),
    EDIT_LIST_OPTIONS("auth-host", given.auth_hosts),
    EDIT_LIST_OPTIONS("fixed", given.fixed),
    EDIT_LIST_OPTIONS("allow", given.allow),
    EDIT_LIST_OPTIONS("deny", given.deny),
    EDIT_UNSET_OPTION,
    {},
};

static const char create_usage[] =
    "Usage: caisson remote create NAME [OPTIONS]\n"
    "\n" OPTIONS_HELP "  --serves HOST             act as the mirror for this registry host\n"
    "  --auth-host HOST          another host that may receive the credentials\n"
    "  --fixed PATTERN           tags that never move, such as 'v#.#.#' (#: digits)\n"
    "  --allow PATTERN           names that may be pulled; default: all\n"
    "  --deny PATTERN            names that may not be pulled; overrides --allow\n"
    "\n"
    "Creates a pull-through cache. It serves the images of another registry as\n"
    "NAME/... to users who have permission to pull those names. The last five options\n"
    "may be repeated. If the registry has a private address, allow it with\n"
    "remote_networks in the configuration of every node.\n"
    "\n"
    "Examples:\n"
    "  caisson remote create hub --preset docker-hub --credentials hub\n"
    "  caisson remote create ghcr --allow 'our-company/**'\n";

static const char update_usage[] =
    "Usage: caisson remote update NAME [OPTIONS]\n"
    "\n" OPTIONS_HELP "  --add-serves HOST         act as the mirror for this registry host\n"
    "  --remove-serves HOST      remove a host\n"
    "  --add-auth-host HOST      another host that may receive the credentials\n"
    "  --remove-auth-host HOST   remove a host\n"
    "  --add-fixed PATTERN       tags that never move, such as 'v#.#.#' (#: digits)\n"
    "  --remove-fixed PATTERN    remove a pattern\n"
    "  --add-allow PATTERN       names that may be pulled; if the list is empty, all\n"
    "                            names are allowed\n"
    "  --remove-allow PATTERN    remove a pattern\n"
    "  --add-deny PATTERN        names that may not be pulled\n"
    "  --remove-deny PATTERN     remove a pattern\n"
    "  --unset NAME              reset an option to its default, such as keep-bytes\n"
    "\n"
    "If you change the upstream registry, the new registry does not receive the old\n"
    "credentials.\n"
    "\n"
    "Example:\n"
    "  caisson remote update hub --add-allow 'grafana/**' --keep-unused 90d\n";

const struct cli_command cli_remote_commands[] = {
    {"remote list", "list remotes (pull-through caches)",
     "Usage: caisson remote list\n\nExample:\n  caisson remote list\n", CLI_ACTION(run_list)},
    {"remote show", "show a remote's settings, state and blocked digests",
     "Usage: caisson remote show NAME\n\nExample:\n  caisson remote show hub\n",
     CLI_SETTING_SHOW(shown, ONE_REMOTE)},
    {"remote create", "create a pull-through cache of another registry", create_usage,
     CLI_ACTION(run_create, ONE_REMOTE, create_options, .changes = true, .setting = &remote)},
    {"remote update", "change the settings of a remote", update_usage,
     CLI_ACTION(run_update, ONE_REMOTE, update_options, .changes = true, .setting = &remote)},
    {"remote delete", "delete a remote and its cached images",
     "Usage: caisson remote delete NAME\n"
     "\n"
     "The images cannot be restored. Promoted images remain in their stages.\n"
     "\n"
     "Example:\n  caisson remote delete hub\n",
     CLI_SETTING(delete, remote, ONE_REMOTE)},
    {},
};
