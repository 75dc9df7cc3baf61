/* `caisson retention`: rules for the tags to keep. */

#include "base/json.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/config/edit.h"
#include "cli/config/setting.h"
#include "cli/image_argument.h"
#include "cli/options.h"
#include "cli/output.h"
#include "cli/quantity.h"
#include "cli/report.h"
#include "cli/table.h"
#include "node/api/forms/form.h"
#include "node/api/removals.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

constexpr unsigned POLL_MS = 250;
constexpr unsigned WAIT_MS = 60000;
constexpr unsigned SEARCH_MS = 300000; /* Checking a million tags takes a while. */
constexpr unsigned ROWS_MAX = 10000;   /* To list of a run that removes them. */
constexpr unsigned NAMED_MAX = 20;     /* Tags to name in a warning. */
#define PREVIEW_PATH "/api/v1/retention-preview"
#define PATH         "/api/v1/retention"

static struct {
    struct edit_list repositories, tags, kinds, stages;
    const char *newest, *images, *versions, *within, *pulled, *undo;
    bool keeps_all;
} given;

static const struct cli_call preview = {
    .method = "GET", .path = PREVIEW_PATH, .timeout_ms = SEARCH_MS};

static bool is_rule_name(const char *text)
{
    return cli_is_plain(text, "", 63);
}

/* --- what goes -------------------------------------------------------------------------------- */

static void note_cell(struct cli_table *table, const json_t *is_unranked)
{
    cli_table_cell(table, "%s", json_is_true(is_unranked) ? "no version" : "");
}

/* Prints each page as it comes. *data: gets the first one, which has the totals. */
static bool print_page(void *data, const json_t *page)
{
    static const struct cli_column columns[] = {
        {"REPOSITORY", "repository"},
        {"TAG", "tag"},
        {"RETENTION", "retention"},
        {"NOTE", "is_unranked", note_cell},
        {},
    };
    const json_t *list = json_object_get(page, "remove");
    json_t **first = data;

    for (size_t i = 0; cli_is_quiet() && i < json_array_size(list); i++) {
        cli_line("%s:%s", cli_text(json_array_get(list, i), "repository"),
                 cli_text(json_array_get(list, i), "tag"));
    }
    if (json_array_size(list) > 0 && !cli_is_quiet()) {
        cli_table_list(columns, list);
    }
    if (first != NULL && *first == NULL) {
        *first = json_incref((json_t *)(uintptr_t)page);
    }
    return true;
}

static void print_unranked(const json_t *body)
{
    const json_t *unranked = json_object_get(body, "unranked");
    const json_t *examples = json_object_get(unranked, "examples");
    int64_t n = json_member_int(unranked, "tags", 0);

    if (n > 0) {
        cli_line("\"versions\" cannot rank %" PRId64 " tag%s (%" PRId64 " to be removed)%s:", n,
                 cli_plural(n), json_member_int(unranked, "removed", 0),
                 n > (int64_t)json_array_size(examples) ? ", such as" : "");
    }
    for (size_t i = 0; i < json_array_size(examples); i++) {
        const json_t *example = json_array_get(examples, i);

        cli_line("  %s:%s is not a version, and %s", cli_text(example, "repository"),
                 cli_text(example, "tag"),
                 json_is_true(json_object_get(example, "stays")) ? "is kept" : "is removed");
    }
}

static void print_totals(const json_t *body, const char *label)
{
    int64_t n = json_member_int(body, "tags", 0), bytes = json_member_int(body, "bytes", 0);

    if (cli_is_quiet()) {
        return;
    }
    print_unranked(body);
    cli_line("%s %" PRId64 " tag%s, %s%s", label, n, cli_plural(n),
             CLI_SIZE(bytes > 0 ? (uint64_t)bytes : 0),
             json_is_true(json_object_get(body, "is_complete")) ? "" : " at least");
}

/* List all tags of a preview. */
static int list_removals(const struct cli_client *client, struct cli_call call)
{
    json_t *first = NULL;
    int code;

    if (cli_wants_data()) {
        return cli_show(client, &call, NULL, NULL);
    }
    call.page_cb = print_page;
    call.data = &first;
    code = cli_fetch(client, &call, NULL);
    if (code == CLI_OK) {
        print_totals(first, "Would remove:");
    }
    json_decref(first);
    return code;
}

/* --- showing ---------------------------------------------------------------------------------- */

/* "newest 5, within 30d" */
static void keep_cell(struct cli_table *table, const json_t *keep)
{
    char out[1000] = "";
    const char *key;
    json_t *value;

    json_object_foreach((json_t *)(uintptr_t)keep, key, value)
    {
        size_t used = strlen(out);
        const char *comma = used > 0 ? ", " : "";

        if (json_is_integer(value)) {
            snprintf(out + used, sizeof out - used, "%s%s %" JSON_INTEGER_FORMAT, comma, key,
                     json_integer_value(value));
        } else {
            snprintf(out + used, sizeof out - used, "%s%s%s%s", comma, key,
                     json_is_string(value) ? " " : "",
                     json_is_string(value) ? json_string_value(value) : "");
        }
    }
    cli_table_cell(table, "%s", out);
}

static void print_rules(const json_t *body)
{
    static const struct cli_column columns[] = {
        {"RETENTION", "retention"},
        {"REPOSITORIES", "repositories", cli_cell_list},
        {"TAGS", "tags", cli_cell_list},
        {"KEEPS", "keep", keep_cell},
        {"KINDS", "kinds", cli_cell_list, .absent = "all", .is_minor = true},
        EDIT_OWNER_COLUMN,
        {},
    };

    cli_table_list(columns, json_object_get(body, "retention"));
}

static int run_list(const struct cli_args *args)
{
    return cli_get(args->client, PATH, print_rules);
}

static void print_rule(const json_t *rule)
{
    static const struct cli_column columns[] = {
        {"NAME", "retention"},
        {"OWNER", "owner"},
        {"REPOSITORIES", "repositories", cli_cell_list},
        {"TAGS", "tags", cli_cell_list},
        {"KINDS", "kinds", cli_cell_list},
        {"STAGES", "stages", cli_cell_list},
        {"KEEPS", "keep", keep_cell},
        {"UNDO", "undo"},
        {"CHANGED", "changed", cli_cell_time},
        {"BY", "by"},
        {},
    };

    cli_fields_print(columns, rule);
}

/* --- changing --------------------------------------------------------------------------------- */

static const struct edit_member members[] = {
    {"repositories", "repositories", .list = &given.repositories, .is_needed = true},
    {"tags", "tags", .list = &given.tags},
    {"kind", "kinds", .list = &given.kinds},
    {"stage", "stages", .list = &given.stages},
    {"keep-newest", "newest", &given.newest, EDIT_NUMBER, .in = "keep"},
    {"keep-images", "images", &given.images, EDIT_NUMBER, .in = "keep"},
    {"keep-versions", "versions", &given.versions, EDIT_NUMBER, .in = "keep"},
    {"keep-within", "within", &given.within, .in = "keep"},
    {"keep-pulled", "pulled", &given.pulled, .in = "keep"},
    {"keep-all", "all", .flag = &given.keeps_all, .in = "keep"},
    {"undo", "undo", &given.undo},
    EDIT_OWNER_MEMBER,
    {},
};

static int read_options(struct setting_call *call)
{
    json_t *body = edit_keep(call);
    int code;

    /* Each of these two replaces the other. */
    if (given.newest != NULL || given.images != NULL) {
        json_object_del(json_object_get(body, "keep"), "newest");
        json_object_del(json_object_get(body, "keep"), "images");
    }
    cli_add_text(body, "retention", call->name);
    code = edit_apply(call, members);
    return code == CLI_OK && json_object_size(json_object_get(body, "keep")) == 0
               ? cli_fail(
                     CLI_USAGE,
                     "specify which tags to keep, such as --keep-newest 5 or --keep-within 30d")
               : code;
}

/* Warn of all that goes after the change: a rule that changes or ends may leave tags to another.
 * The call's body is taken over. */
static int warn_of_removals(struct setting_call *call, struct cli_call request)
{
    static json_t *found; /* The change borrows it. */
    const json_t *list;
    int64_t n;
    int code;

    json_decref(found);
    request.most = call->args->is_dry_run ? 0 : NAMED_MAX;
    code = cli_fetch(call->args->client, &request, &found);
    call->change.details = found;
    list = json_object_get(found, "remove");
    n = json_member_int(found, "tags", 0);
    if (n > 0) {
        edit_warn(call, "%" PRId64 " tag%s (%s) will be removed within seconds:", n, cli_plural(n),
                  CLI_SIZE((uint64_t)json_member_int(found, "bytes", 0)));
    }
    for (size_t i = 0; i < json_array_size(list) && i < NAMED_MAX; i++) {
        const json_t *row = json_array_get(list, i);

        edit_warn(call, "  %s:%s, by the rule %s%s", cli_text(row, "repository"),
                  cli_text(row, "tag"), cli_text(row, "retention"),
                  json_is_true(json_object_get(row, "is_unranked")) ? " (not a version)" : "");
    }
    if (n > NAMED_MAX) {
        edit_warn(call, "  ... and %" PRId64 " more, which --dry-run -o json lists", n - NAMED_MAX);
    }
    return code;
}

static bool drops_restriction(const struct setting_call *call)
{
    const char *unset = strstr(call->path, "?unset=");
    json_t *wanted = json_copy(call->change.call.body);
    enum error error = removals_settle(&form_kinds[KIND_RETENTION], call->current, wanted,
                                       bytes_of_string(unset != NULL ? strchr(unset, '=') + 1 : ""),
                                       NULL);

    json_decref(wanted);
    return error != OK;
}

static int prepare(struct setting_call *call)
{
    struct cli_call request = preview;
    int code;

    call->change.call.timeout_ms = SEARCH_MS;
    if (call->verb == SETTING_DELETE) {
        request.path = CLI_PATH(PREVIEW_PATH "?without=%s", call->name);
        return warn_of_removals(call, request);
    }
    code = read_options(call);
    /* The change itself is refused, with better advice than its preview would give. */
    if (code != CLI_OK || drops_restriction(call)) {
        return code;
    }
    request.method = "POST";
    request.body = json_incref(call->change.call.body);
    return warn_of_removals(call, request);
}

static const struct cli_setting retention = {"retention", PATH, .prepare = prepare,
                                             .print = print_rule, .one = "retention rule"};

/* --- run -------------------------------------------------------------------------------------- */

static void print_removed(const json_t *body)
{
    int64_t more = json_member_int(body, "tags", 0) -
                   (int64_t)json_array_size(json_object_get(body, "remove"));

    (void)print_page(NULL, body);
    if (more > 0 && !cli_is_quiet()) {
        cli_line("... and %" PRId64 " more", more);
    }
    print_totals(body, "Removed:");
}

/* Make the leader check all repositories, and wait until it has finished. */
static int run_now(const struct cli_client *client)
{
    const struct cli_call ask = {.method = "POST", .path = "/api/v1/retention-runs"};
    const struct cli_call state = {.method = "GET", .path = "/api/v1/retention-runs"};
    json_t *answer = NULL;
    int code = cli_fetch(client, &ask, &answer);
    int64_t run = json_member_int(answer, "run", 0), done = 0;

    json_decref(answer);
    for (unsigned waited = 0; code == CLI_OK && done < run; waited += POLL_MS) {
        if (waited >= WAIT_MS) {
            return cli_fail(CLI_WAITING,
                            "some tags are not removed yet: they will be removed automatically");
        }
        (void)usleep(POLL_MS * 1000);
        code = cli_fetch(client, &state, &answer);
        if (code == CLI_OK) {
            done = json_member_int(answer, "done", 0);
            json_decref(answer);
        }
    }
    return code;
}

static int run_run(const struct cli_args *args)
{
    struct cli_call call = preview;
    struct cli_reply reply;
    int code;

    if (args->is_dry_run) {
        return list_removals(args->client, preview);
    }
    call.most = ROWS_MAX;
    code = cli_send(args->client, &call, &reply);
    if (code != CLI_OK) {
        return code;
    }
    code = run_now(args->client);
    if (code == CLI_OK || code == CLI_WAITING) {
        if (cli_wants_data()) {
            cli_reply_print(&reply);
        } else {
            print_removed(reply.body);
        }
    }
    cli_reply_release(&reply);
    return code;
}

/* --- why -------------------------------------------------------------------------------------- */

static void print_why(const json_t *body)
{
    const char *rule = cli_text(body, "retention");
    uint64_t until_ms = cli_time_of(json_object_get(body, "until"));
    uint64_t ends_ms = cli_time_of(json_object_get(body, "ends"));
    uint64_t waits_ms = cli_time_of(json_object_get(body, "waits_until"));
    bool stays = json_is_true(json_object_get(body, "stays"));

    if (cli_is_quiet()) {
        cli_line("%s", rule);
        return;
    }
    cli_line("%s:%s %s: %s", cli_text(body, "repository"), cli_text(body, "tag"),
             stays           ? "is kept"
             : waits_ms != 0 ? "will be removed by the next run"
                             : "will be removed within minutes",
             cli_text(body, "why"));
    if (rule[0] != '\0') {
        cli_line("The rule %s applies to it%s%s", rule, until_ms != 0 ? ", until " : "",
                 until_ms != 0 ? CLI_TIME(until_ms) : "");
    }
    if (ends_ms != 0) {
        cli_line("The tag expires at %s", CLI_TIME(ends_ms));
    }
    if (waits_ms != 0) {
        cli_line("This cluster was restored: until %s, only `caisson retention run` removes tags",
                 CLI_TIME(waits_ms));
    }
}

static int run_why(const struct cli_args *args)
{
    struct cli_call call = {.method = "GET", .timeout_ms = SEARCH_MS};
    struct cli_image name;
    int code = cli_image_split(args->client, args->items[0], &name);

    if (code != CLI_OK || name.tag[0] == '\0') {
        return code != CLI_OK ? code : cli_usage(args);
    }
    call.path = CLI_PATH("/api/v1/retention-why?repository=%s&tag=%s", name.repository, name.tag);
    return cli_show(args->client, &call, print_why, NULL);
}

/* --- the commands ----------------------------------------------------------------------------- */

#define ONE_RULE {1, 1, "specify one rule name of letters, digits and '._-'", is_rule_name}
#define OPTIONS                                                                                    \
    CLI_OPTION("--keep-newest", given.newest), CLI_OPTION("--keep-images", given.images),          \
        CLI_OPTION("--keep-versions", given.versions),                                             \
        CLI_DURATION_OPTION("--keep-within", given.within),                                        \
        CLI_DURATION_OPTION("--keep-pulled", given.pulled),                                        \
        CLI_OPTION("--keep-all", given.keeps_all), CLI_DURATION_OPTION("--undo", given.undo),      \
        EDIT_OWNER_OPTION
#define OPTIONS_HELP                                                                               \
    "  --keep-newest N                 keep the last N pushed tags\n"                              \
    "  --keep-images N                 keep the tags of the last N pushed images\n"                \
    "  --keep-versions N               keep the N highest release versions; variants\n"            \
    "                                  such as -alpine count separately, and tags\n"               \
    "                                  that are not versions are kept\n"                           \
    "  --keep-within DURATION          keep tags that were pushed within this time,\n"             \
    "                                  such as 180d (6m means 6 minutes)\n"                        \
    "  --keep-pulled DURATION          keep tags that were pushed or pulled within\n"              \
    "                                  this time\n"                                                \
    "  --keep-all                      keep all tags, whatever other rules say\n"                  \
    "  --undo DURATION                 how long `caisson tag restore` can restore an\n"            \
    "                                  image; default: 7d\n"                                       \
    "  --owner PATTERN                 the team that manages it: '*/shop/**'\n"

static const struct cli_option create_options[] = {
    CLI_OPTION("--repositories", given.repositories.all),
    CLI_OPTION("--tags", given.tags.all),
    CLI_OPTION("--kind", given.kinds.all),
    CLI_OPTION("--stage", given.stages.all),
    OPTIONS,
    {},
};
static const struct cli_option update_options[] = {
    EDIT_LIST_OPTIONS("repositories", given.repositories),
    EDIT_LIST_OPTIONS("tags", given.tags),
    EDIT_LIST_OPTIONS("kind", given.kinds),
    EDIT_LIST_OPTIONS("stage", given.stages),
    OPTIONS,
    EDIT_UNSET_OPTION,
    {},
};

static const char create_usage[] =
    "Usage: caisson retention create NAME --repositories PATTERN... [OPTIONS]\n"
    "\n"
    "  --repositories PATTERN          where the rule applies, such as 'dev/**'\n"
    "  --tags PATTERN                  only these tags, such as 'pr-*'; default: all\n"
    "  --kind KIND                     only image, chart, model, or this type\n"
    "  --stage STAGE                   only promotion-only repositories of this "
    "stage\n" OPTIONS_HELP "\n"
    "Specify at least one --keep option. --keep-newest defaults to 1, unless you use\n"
    "--keep-images. You can repeat --repositories, --tags, --kind and --stage.\n"
    "\n"
    "A tag is kept if any option keeps it. The command lists the other tags, which\n"
    "are then removed within seconds. Images are always kept if they were pulled in\n"
    "the last 7 days, have a lease, are in a later stage, are needed for a rollback,\n"
    "or are frozen. A channel such as latest stays as long as its image does. If\n"
    "several rules match a tag, one with --keep-all wins, or else the most specific.\n"
    "If the rule affects a stage of a pipeline with a \"changes\" setting, it waits for\n"
    "approval, and the exit code is 3.\n"
    "\n"
    "Example:\n"
    "  caisson retention create builds --repositories 'dev/**' --keep-newest 5\n";

static const char update_usage[] =
    "Usage: caisson retention update NAME [OPTIONS]\n"
    "\n"
    "  --add-repositories PATTERN      also apply the rule to these repositories\n"
    "  --remove-repositories PATTERN   remove a repository pattern\n"
    "  --add-tags PATTERN              apply the rule to these tags ('*' for all)\n"
    "  --remove-tags PATTERN           remove a tag pattern\n"
    "  --add-kind KIND                 apply the rule to image, chart, or this type\n"
    "  --remove-kind KIND              remove a kind\n"
    "  --add-stage STAGE               apply the rule to this stage\n"
    "  --remove-stage STAGE            remove a stage\n" OPTIONS_HELP
    "  --unset NAME                    reset an option to its default, such as tags\n"
    "\n"
    "The command first lists the tags that the change would remove.\n"
    "\n"
    "Example:\n  caisson retention update builds --keep-within 30d --dry-run\n";

const struct cli_command cli_retention_commands[] = {
    {"retention list", "list the retention rules",
     "Usage: caisson retention list\n\nExample:\n  caisson retention list\n", CLI_ACTION(run_list)},
    {"retention show", "show a retention rule",
     "Usage: caisson retention show NAME\n\nExample:\n  caisson retention show builds\n",
     CLI_SETTING_SHOW(retention, ONE_RULE)},
    {"retention create", "create a rule for which tags to keep", create_usage,
     CLI_SETTING(create, retention, ONE_RULE, create_options)},
    {"retention update", "change a retention rule", update_usage,
     CLI_SETTING(update, retention, ONE_RULE, update_options)},
    {"retention delete", "delete a retention rule",
     "Usage: caisson retention delete NAME\n"
     "\n"
     "A wider rule may then apply to the tags. The command first lists the tags that\n"
     "the wider rule would remove.\n"
     "\n"
     "Example:\n  caisson retention delete builds\n",
     CLI_SETTING(delete, retention, ONE_RULE)},
    {"retention run", "apply the retention rules now",
     "Usage: caisson retention run\n"
     "\n"
     "Removes the tags that the rules do not keep, without waiting a few minutes for\n"
     "the next automatic run. Lists the removed tags with their size.\n"
     "\n"
     "Example:\n  caisson retention run --dry-run\n",
     CLI_ACTION(run_run, CLI_NONE("run"), .changes = true)},
    {"retention why", "show which rule keeps or removes a tag, and when",
     "Usage: caisson retention why REPOSITORY:TAG\n"
     "\n"
     "For a tag that was removed, shows when and by what it was removed, and exits\n"
     "with code 1.\n"
     "\n"
     "Example:\n  caisson retention why dev/web:pr-42\n",
     CLI_ACTION(run_why, {1, 1, "specify one tag, such as dev/web:pr-42"})},
    {},
};
