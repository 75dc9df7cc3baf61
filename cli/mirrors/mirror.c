/* `caisson mirror`: images of other registries that are fetched on a schedule. */

#include "base/json.h"
#include "cli/answers.h"
#include "cli/change.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/config/edit.h"
#include "cli/config/setting.h"
#include "cli/output.h"
#include "cli/quantity.h"
#include "cli/remotes/remote.h"
#include "cli/report.h"
#include "cli/table.h"

#define PATH "/api/v1/mirrors"

static struct {
    const char *remote, *follow, *credentials, *from, *newest, *every, *budget;
    struct edit_list repositories, tags, denied, platforms;
} given;

/* --- list ------------------------------------------------------------------------------------- */

static void state_cell(struct cli_table *table, const json_t *state)
{
    int64_t failed = json_member_int(state, "failed", 0);
    const char *waits = cli_text(state, "waits");

    if (waits[0] != '\0') {
        cli_table_cell(table, "waits: %.56s", waits);
    } else if (json_is_true(json_object_get(state, "is_empty"))) {
        cli_table_cell(table, "chose nothing");
    } else if (failed > 0) {
        cli_table_cell(table, "%lld failed", (long long)failed);
    } else {
        cli_table_cell(table, "%s", cli_text(state, "complete")[0] != '\0' ? "ok" : "begins");
    }
}

static void print_mirrors(const json_t *body)
{
    static const struct cli_column columns[] = {
        {"MIRROR", "name"},
        {"REMOTE", "remote"},
        {"EVERY", "every", .is_minor = true},
        {"REPOSITORIES", "repositories", cli_cell_number, .in = "state", .is_minor = true},
        {"TAGS", "tags", cli_cell_number, .in = "state"},
        {"AGE", "lag_seconds", cli_cell_seconds, .in = "state"},
        {"STATE", "state", state_cell},
        {},
    };

    cli_table_list(columns, json_object_get(body, "mirrors"));
}

static int run_list(const struct cli_args *args)
{
    return cli_get(args->client, PATH, print_mirrors);
}

/* --- show ------------------------------------------------------------------------------------- */

static void sync_cell(struct cli_table *table, const json_t *sync)
{
    const char *trouble = cli_text(sync, "trouble");
    bool has_run = cli_text(sync, "time")[0] != '\0';
    const char *outcome = json_member_int(sync, "tags", 0) > 0 ||
                                  cli_text(sync, "repository")[0] == '\0'
                              ? "ok"
                              : "no tag is chosen";

    cli_table_cell(table, "%s", trouble[0] != '\0' ? trouble : has_run ? outcome : "is next");
}

/* lists: has "looks" and "quarantines". */
static void print_looks(const json_t *lists, const json_t *state)
{
    static const struct cli_column columns[] = {
        {"REPOSITORY", "repository", .blank = "(their list)"},
        {"TAGS", "tags", cli_cell_number},
        {"NEW", "images", cli_cell_number},
        {"LAST CHECK", "time", cli_cell_time},
        {"STATE", .cell = sync_cell},
        {},
    };
    uint64_t complete_ms = cli_time_of(json_object_get(state, "complete"));
    const char *complete = complete_ms != 0 ? CLI_TIME(complete_ms) : "",
               *waits = cli_text(state, "waits");
    json_t *one;
    size_t i;

    cli_table_list(columns, json_object_get(lists, "looks"));
    if (cli_is_quiet()) {
        return;
    }
    json_array_foreach(json_object_get(lists, "quarantines"), i, one)
    {
        cli_line("quarantined at the followed site (%s): %s: %s", cli_text(one, "mode"),
                 cli_text(one, "digest"), cli_text(one, "reason"));
    }
    if (json_is_true(json_object_get(state, "is_empty"))) {
        cli_line("nothing is selected: no repository has an image that matches `tags`");
    } else if (json_member_int(state, "failed", 0) > 0) {
        cli_line("incomplete%s%s", complete[0] != '\0' ? " since " : "", complete);
    } else if (complete[0] != '\0') {
        cli_line("complete as of %s", complete);
    }
    if (waits[0] != '\0') {
        cli_line("it is paused, because its remote is %s", waits);
    }
}

static void print_status(const json_t *reply)
{
    print_looks(reply, json_object_get(reply, "state"));
}

static int judge_status(const json_t *reply)
{
    return json_member_int(json_object_get(reply, "state"), "failed", 0) == 0 ? CLI_OK : CLI_FAILED;
}

static int run_status(const struct cli_args *args)
{
    const struct cli_call call = {.method = "GET",
                                  .path = CLI_PATH(PATH "/%s/status", args->items[0])};

    return cli_show(args->client, &call, print_status, judge_status);
}

static void print_mirror(const json_t *mirror)
{
    static const struct cli_column columns[] = {
        {"NAME", "name"},
        {"REMOTE", "remote"},
        {"FOLLOW", "follow"},
        {"CREDENTIALS", "credentials"},
        {"REPOSITORIES", "repositories", cli_cell_list},
        {"TAGS", "match", cli_cell_list, .in = "tags"},
        {"DENY TAGS", "deny", cli_cell_list, .in = "tags"},
        {"FROM", "from", .in = "tags"},
        {"NEWEST", "newest", cli_cell_number, .in = "tags", .absent = ""},
        {"PLATFORMS", "platforms", cli_cell_list},
        {"EVERY", "every"},
        {"BUDGET", "budget", cli_cell_number, .absent = ""},
        {},
    };
    const json_t *state = json_object_get(mirror, "state");

    cli_fields_print(columns, mirror);
    cli_line("%s", "");
    print_looks(state, state);
}

/* The mirror, with the lists of its status in its state. */
static int find_with_status(const struct cli_client *client, const char *name, json_t **out,
                            uint64_t *seen)
{
    struct cli_call call = {.method = "GET", .path = CLI_PATH(PATH "/%s/status", name)};
    json_t *status;
    int code = cli_fetch(client, &call, &status);

    *seen = 0;
    call.path = CLI_PATH(PATH "/%s", name);
    code = code != CLI_OK ? code : cli_fetch(client, &call, out);
    if (code == CLI_OK) {
        json_t *state = json_object_get(*out, "state");

        json_object_set(state, "looks", json_object_get(status, "looks"));
        json_object_set(state, "quarantines", json_object_get(status, "quarantines"));
    }
    json_decref(status);
    return code;
}

static const struct cli_setting shown = {"mirror", PATH, .find = find_with_status,
                                         .print = print_mirror};

/* --- changing --------------------------------------------------------------------------------- */

static const struct edit_member members[] = {
    {"remote", "remote", &given.remote, .is_fixed = true},
    {"follow", "follow", &given.follow, .is_fixed = true},
    {"credentials", "credentials", &given.credentials, .is_fixed = true},
    {"repositories", "repositories", .list = &given.repositories, .is_needed = true},
    {"tags", "match", .list = &given.tags, .in = "tags"},
    {"deny-tags", "deny", .list = &given.denied, .in = "tags"},
    {"from", "from", &given.from, .in = "tags"},
    {"newest", "newest", &given.newest, EDIT_NUMBER, .in = "tags"},
    {"platform", "platforms", .list = &given.platforms},
    {"every", "every", &given.every},
    {"budget", "budget", &given.budget, EDIT_NUMBER},
    {},
};

static int prepare(struct setting_call *call)
{
    json_t *body = call->change.call.body;
    int code;

    if (call->verb == SETTING_DELETE) {
        edit_done(call,
                  "Deleted the mirror %s; its images are kept until their remote needs the space.",
                  call->name);
        return CLI_OK;
    }
    json_object_del(edit_keep(call), "state");
    code = edit_apply(call, members);
    if (code == CLI_OK && json_object_get(body, "follow") == NULL &&
        (json_object_get(body, "remote") == NULL || given.credentials != NULL)) {
        return cli_fail(
            CLI_USAGE,
            "a mirror requires --remote NAME, which has its own credentials, or --follow URL");
    }
    return code;
}

static const struct cli_setting mirror = {"mirror", PATH, .prepare = prepare};

static int run_run(const struct cli_args *args)
{
    const char *name = args->items[0];
    const struct cli_change change = {
        .call = {.method = "POST", .path = CLI_PATH(PATH "/%s/run", name)},
        .name = name,
        .done = CLI_TEXT_OF(
            "%s is checking for changes; to see them, run `caisson mirror show %s`.", name, name)};

    return cli_change(args, &change);
}

/* --- the commands ----------------------------------------------------------------------------- */

#define ONE_MIRROR {1, 1, "specify one mirror", remote_is_name}
#define OPTIONS                                                                                    \
    CLI_OPTION("--remote", given.remote), CLI_OPTION("--credentials", given.credentials),          \
        CLI_OPTION("--from", given.from), CLI_OPTION("--newest", given.newest),                    \
        CLI_DURATION_OPTION("--every", given.every), CLI_OPTION("--budget", given.budget)
#define OPTIONS_HELP                                                                               \
    "  --remote NAME                   the remote to fetch images from\n"                          \
    "  --credentials NAME              the login for --follow: the name of a file in\n"            \
    "                                  the nodes' remote_credentials directory\n"                  \
    "  --from VERSION                  only this version and higher ones\n"                        \
    "  --newest N                      only the N highest versions\n"                              \
    "  --every DURATION                the time between two checks; default: 6h\n"                 \
    "  --budget N                      at most about N upstream pulls in 6 hours\n"

static const struct cli_option create_options[] = {
    OPTIONS,
    CLI_OPTION("--follow", given.follow),
    CLI_OPTION("--repositories", given.repositories.all),
    CLI_OPTION("--tags", given.tags.all),
    CLI_OPTION("--deny-tags", given.denied.all),
    CLI_OPTION("--platform", given.platforms.all),
    {},
};
static const struct cli_option update_options[] = {
    OPTIONS,
    EDIT_LIST_OPTIONS("repositories", given.repositories),
    EDIT_LIST_OPTIONS("tags", given.tags),
    EDIT_LIST_OPTIONS("deny-tags", given.denied),
    EDIT_LIST_OPTIONS("platform", given.platforms),
    EDIT_UNSET_OPTION,
    {},
};

static const char create_usage[] =
    "Usage: caisson mirror create NAME --repositories PATTERN... [OPTIONS]\n"
    "\n" OPTIONS_HELP
    "  --follow URL                    instead of --remote, mirror another Caisson\n"
    "                                  cluster, including its promotion receipts\n"
    "  --repositories PATTERN          repositories in the upstream registry\n"
    "  --tags PATTERN                  tags to fetch, such as 'v1.*'; default: all\n"
    "  --deny-tags PATTERN             tags to exclude\n"
    "  --platform PLATFORM             a platform to fetch, such as linux/amd64;\n"
    "                                  default: all\n"
    "\n"
    "Fetches images and their signatures before anyone pulls them, and again when\n"
    "their tags move. Images that are deleted upstream are kept. The last four\n"
    "options may be repeated.\n"
    "\n"
    "Example:\n"
    "  caisson mirror create kube --remote k8s --repositories etcd --newest 5\n";

static const char update_usage[] =
    "Usage: caisson mirror update NAME [OPTIONS]\n"
    "\n" OPTIONS_HELP "  --add-repositories PATTERN      also fetch these repositories\n"
    "  --remove-repositories PATTERN   stop fetching them, but keep their images\n"
    "  --add-tags PATTERN              fetch these tags; default: all\n"
    "  --remove-tags PATTERN           remove a pattern\n"
    "  --add-deny-tags PATTERN         exclude these tags\n"
    "  --remove-deny-tags PATTERN      remove a pattern\n"
    "  --add-platform PLATFORM         fetch this platform; default: all\n"
    "  --remove-platform PLATFORM      remove a platform\n"
    "  --unset NAME                    reset an option, as in --unset from\n"
    "\n"
    "Example:\n  caisson mirror update kube --add-repositories pause --every 1h\n";

const struct cli_command cli_mirror_commands[] = {
    {"mirror list", "list the mirrors, and how far behind they are",
     "Usage: caisson mirror list\n\nExample:\n  caisson mirror list\n", CLI_ACTION(run_list)},
    {"mirror show", "show a mirror, with its last changes and failures",
     "Usage: caisson mirror show NAME\n\nExample:\n  caisson mirror show kube\n",
     CLI_SETTING_SHOW(shown, ONE_MIRROR)},
    {"mirror create", "fetch images of another registry on a schedule", create_usage,
     CLI_SETTING(create, mirror, ONE_MIRROR, create_options)},
    {"mirror update", "change what a mirror fetches, or when", update_usage,
     CLI_SETTING(update, mirror, ONE_MIRROR, update_options)},
    {"mirror delete", "delete a mirror, but not its images",
     "Usage: caisson mirror delete NAME\n\nExample:\n  caisson mirror delete kube\n",
     CLI_SETTING(delete, mirror, ONE_MIRROR)},
    {"mirror run", "make a mirror check for changes now",
     "Usage: caisson mirror run NAME\n\nExample:\n  caisson mirror run kube\n",
     CLI_ACTION(run_run, ONE_MIRROR, .changes = true)},
    {"mirror test", "check that a mirror's last syncs succeeded",
     "Usage: caisson mirror test NAME\n"
     "\n"
     "The exit code is 1 if a repository's last check failed, or no tag is selected.\n"
     "\n"
     "Example:\n"
     "  caisson mirror test kube\n",
     CLI_ACTION(run_status, ONE_MIRROR)},
    {},
};
