/* `caisson webhook`: receivers that the cluster tells of its events. */

#include "base/json.h"
#include "cli/answers.h"
#include "cli/change.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/config/edit.h"
#include "cli/config/setting.h"
#include "cli/options.h"
#include "cli/output.h"
#include "cli/quantity.h"
#include "cli/report.h"
#include "cli/table.h"
#include "store/catalog/events/webhooks.h"

#include <inttypes.h>
#include <string.h>

#define PATH "/api/v1/webhooks"
constexpr int TEST_TIMEOUT_MS = 60000;

static struct {
    const char *url, *url_secret, *format, *registry, *secret, *secret_header, *paused, *after;
    const char *min_severity;
    struct edit_list events, repositories;
} given;

/* --- changing --------------------------------------------------------------------------------- */

/* No pattern has a comma, so one option may have several: --events 'image.*,hold.*'. */
static void split_at_commas(json_t *body, const char *key)
{
    json_t *list = json_array(), *item;
    size_t i;

    json_array_foreach(json_object_get(body, key), i, item)
    {
        for (const char *text = json_string_value(item); text != NULL;) {
            const char *end = strchr(text, ',');

            json_array_append_new(list, json_stringn(text, strcspn(text, ",")));
            text = end != NULL ? end + 1 : NULL;
        }
    }
    json_object_set_new(body, key, list);
}

static int prepare(struct setting_call *call)
{
    static const struct edit_member members[] = {
        {"url", "url", &given.url, .is_fixed = true},
        {"url-secret", "url_secret", &given.url_secret, .is_fixed = true},
        {"format", "format", &given.format},
        {"events", "events", .list = &given.events},
        {"repositories", "repositories", .list = &given.repositories},
        {"min-severity", "min_severity", &given.min_severity},
        {"registry", "registry", &given.registry},
        {"secret", "secret", &given.secret},
        {"secret-header", "secret_header", &given.secret_header},
        {"paused", "paused", &given.paused, EDIT_YES_NO, .is_fixed = true},
        EDIT_OWNER_MEMBER,
        {},
    };
    json_t *body;
    int code;

    if (call->verb == SETTING_DELETE) {
        return CLI_OK;
    }
    if (given.url != NULL ? given.url_secret != NULL
                          : given.url_secret == NULL && call->verb == SETTING_CREATE) {
        return cli_fail(CLI_USAGE, "specify either --url or --url-secret, not both");
    }
    body = edit_keep(call);
    json_object_del(body, "state");
    if (given.url != NULL || given.url_secret != NULL) {
        json_object_del(body, given.url != NULL ? "url_secret" : "url");
    }
    code = edit_apply(call, members);
    split_at_commas(body, "events");
    split_at_commas(body, "repositories");
    return code;
}

static int run_resend(const struct cli_args *args)
{
    const char *name = args->items[0];

    if (given.after == NULL) {
        return cli_fail(CLI_USAGE,
                        "--after is required: specify an id from `caisson event list`, or now");
    }
    return cli_change(
        args, &(struct cli_change){
                  .call = {.method = "POST",
                           .path = CLI_PATH(PATH "/%s/resend", name),
                           .body = json_pack("{s:s}", "after", given.after)},
                  .name = name,
                  .done = CLI_TEXT_OF("The webhook %s continues after %s.", name, given.after)});
}

/* --- showing ---------------------------------------------------------------------------------- */

static void cell_address(struct cli_table *table, const json_t *webhook)
{
    const char *file = cli_text(webhook, "url_secret");

    cli_table_cell(table, "%s%s", file[0] != '\0' ? "in the file " : cli_text(webhook, "url"),
                   file);
}

static void cell_behind(struct cli_table *table, const json_t *state)
{
    int64_t waiting = json_member_int(state, "waiting", 0);
    bool is_partial = json_is_true(json_object_get(state, "partial"));

    if (waiting == 0) {
        cli_table_cell(table, "%s", is_partial ? "unknown" : "nothing");
    } else {
        cli_table_cell(table, "%" PRId64 "%s event%s, from %s", waiting, is_partial ? "+" : "",
                       waiting == 1 && !is_partial ? "" : "s",
                       CLI_AGE(cli_time_of(json_object_get(state, "oldest"))));
    }
}

static void cell_why(struct cli_table *table, const json_t *state)
{
    cli_table_cell(table, "%s",
                   json_is_true(json_object_get(state, "recovered"))
                       ? "the cluster was restored or recovered"
                       : cli_text(state, "error"));
}

static void cell_dropped(struct cli_table *table, const json_t *count)
{
    if (json_integer_value(count) == 0) {
        cli_table_cell(table, "%s", "");
    } else {
        cli_table_cell(table, "%" PRId64 ", which were removed from the log before they were sent",
                       (int64_t)json_integer_value(count));
    }
}

static void print_list(const json_t *reply)
{
    static const struct cli_column columns[] = {
        {"WEBHOOK", "name"},
        {"URL", NULL, cell_address, .is_minor = true},
        {"FORMAT", "format", .is_minor = true},
        {"STATE", "condition", .in = "state"},
        {"BEHIND", "state", cell_behind},
        {"SKIPPED", "skipped", cli_cell_count, .in = "state"},
        EDIT_OWNER_COLUMN,
        {"WHY", "state", cell_why, .blank = "-"},
        {},
    };

    cli_table_list(columns, json_object_get(reply, "webhooks"));
}

static int run_list(const struct cli_args *args)
{
    return cli_get(args->client, PATH, print_list);
}

static void print_webhook(const json_t *webhook)
{
    static const struct cli_column fields[] = {
        {"WEBHOOK", "name"},
        {"OWNER", "owner"},
        {"ADDRESS", NULL, cell_address},
        {"FORMAT", "format"},
        {"EVENTS", "events", cli_cell_list, .blank = "all"},
        {"REPOSITORIES", "repositories", cli_cell_list, .blank = "all"},
        {"MIN SEVERITY", "min_severity"},
        {"REGISTRY", "registry"},
        {"SECRET", "secret"},
        {"SECRET HEADER", "secret_header"},
        {"STATE", "condition", .in = "state"},
        {"WHY", "state", cell_why},
        {"FAILING SINCE", "failing_since", cli_cell_time, .in = "state", .absent = ""},
        {"BEHIND", "state", cell_behind},
        {"CURSOR", "cursor", .in = "state"},
        {"NEWEST EVENT", "newest", .in = "state"},
        {"LOST EVENTS", "dropped", cell_dropped, .in = "state"},
        {},
    };
    static const struct cli_column skipped_columns[] = {
        {"SKIPPED EVENT", "id"}, {"WHEN", "time", cli_cell_time}, {"WHY", "why"}, {}};
    const json_t *skipped = json_object_get(json_object_get(webhook, "state"), "skipped");

    cli_fields_print(fields, webhook);
    if (json_array_size(skipped) > 0) {
        cli_line("%s", "");
        cli_table_list(skipped_columns, skipped);
    }
}

/* --- testing ---------------------------------------------------------------------------------- */

static int run_test(const struct cli_args *args)
{
    const char *name = args->items[0];
    const struct cli_call call = {
        .method = "POST", .path = CLI_PATH(PATH "/%s/test", name), .timeout_ms = TEST_TIMEOUT_MS};
    json_t *answer = NULL;
    int code = cli_fetch(args->client, &call, &answer);

    if (code != CLI_OK) {
        return code;
    }
    if (cli_wants_data()) {
        cli_print_data(answer);
    }
    if (!json_is_true(json_object_get(answer, "delivered"))) {
        code = cli_fail(CLI_FAILED, "the test of the webhook %s failed: %s", name,
                        cli_text(answer, "error"));
    } else if (!cli_wants_data() && !cli_is_quiet()) {
        cli_line("The receiver of %s responded with %" PRId64 " after %" PRId64 " ms.", name,
                 json_member_int(answer, "status", 0), json_member_int(answer, "milliseconds", 0));
    }
    json_decref(answer);
    return code;
}

/* --- the commands ----------------------------------------------------------------------------- */

static const struct cli_setting webhook = {"webhook", PATH, .prepare = prepare,
                                           .print = print_webhook};

static bool is_name(const char *text)
{
    return cli_is_plain(text, "", WEBHOOK_NAME_MAX);
}

#define ONE_WEBHOOK {1, 1, "specify one webhook", is_name}
#define OPTIONS                                                                                    \
    CLI_OPTION("--url", given.url), CLI_OPTION("--url-secret", given.url_secret),                  \
        CLI_OPTION("--format", given.format), CLI_OPTION("--events", given.events.all),            \
        CLI_OPTION("--repositories", given.repositories.all),                                      \
        CLI_OPTION("--min-severity", given.min_severity),                                          \
        CLI_OPTION("--registry", given.registry), CLI_OPTION("--secret", given.secret),            \
        CLI_OPTION("--secret-header", given.secret_header), CLI_OPTION("--paused", given.paused),  \
        EDIT_OWNER_OPTION
#define OPTIONS_HELP                                                                               \
    "  --url URL                       the receiver; only its host is ever shown\n"                \
    "  --url-secret NAME               instead of --url, the name of a file with the\n"            \
    "                                  URL in the nodes' webhook_secrets directory\n"              \
    "  --format FORMAT                 cloudevents (the default), docker-registry,\n"              \
    "                                  slack (also for Mattermost), teams, or json\n"              \
    "                                  (for GitLab and GitHub pipelines)\n"                        \
    "  --events PATTERN                only these types: 'promotion.*'; may be\n"                  \
    "                                  repeated\n"                                                 \
    "  --repositories PATTERN          only events in these repositories; may be\n"                \
    "                                  repeated\n"                                                 \
    "  --min-severity SEVERITY         only vulnerabilities of at least this\n"                    \
    "                                  severity: critical, high, medium or low\n"                  \
    "  --registry HOST                 the registry host to use in payloads\n"                     \
    "  --secret NAME                   sign requests with this file in\n"                          \
    "                                  webhook_secrets\n"                                          \
    "  --secret-header HEADER          also send that secret in this header\n"                     \
    "  --paused yes|no                 with yes, queue events until you set it to no\n"            \
    "  --owner PATTERN                 the team that manages it: '*/shop/**'\n"

static const struct cli_option create_options[] = {OPTIONS, {}};
static const struct cli_option update_options[] = {
    OPTIONS,
    EDIT_LIST_OPTIONS("events", given.events),
    EDIT_LIST_OPTIONS("repositories", given.repositories),
    EDIT_UNSET_OPTION,
    {},
};
static const struct cli_option resend_options[] = {CLI_OPTION("--after", given.after), {}};

const struct cli_command cli_webhook_commands[] = {
    {"webhook list", "list webhooks and their pending events",
     "Usage: caisson webhook list\n\nExample:\n  caisson webhook list\n", CLI_ACTION(run_list)},
    {"webhook show", "show a webhook, its last error and skipped events",
     "Usage: caisson webhook show NAME\n\nExample:\n  caisson webhook show argo\n",
     CLI_SETTING_SHOW(webhook, ONE_WEBHOOK)},
    {"webhook create", "send new events to a URL",
     "Usage: caisson webhook create NAME --url URL [OPTIONS]\n"
     "\n" OPTIONS_HELP "\n"
     "Example:\n"
     "  caisson webhook create argo --url https://updater.example/webhook \\\n"
     "    --events image.tagged --repositories 'prod/**'\n",
     CLI_SETTING(create, webhook, ONE_WEBHOOK, create_options)},
    {"webhook update", "change or pause a webhook",
     "Usage: caisson webhook update NAME [OPTIONS]\n"
     "\n" OPTIONS_HELP "  --add-events PATTERN            add a pattern\n"
     "  --remove-events PATTERN         remove a pattern\n"
     "  --add-repositories PATTERN      add a pattern\n"
     "  --remove-repositories PATTERN   remove a pattern\n"
     "  --unset NAME                    reset an option to its default, such as events\n"
     "\n"
     "An empty pattern list matches everything. The webhook keeps its position in the\n"
     "event log.\n"
     "\n"
     "Example:\n  caisson webhook update argo --paused yes\n",
     CLI_SETTING(update, webhook, ONE_WEBHOOK, update_options)},
    {"webhook delete", "delete a webhook and discard its pending events",
     "Usage: caisson webhook delete NAME\n\nExample:\n  caisson webhook delete argo\n",
     CLI_SETTING(delete, webhook, ONE_WEBHOOK)},
    {"webhook test", "send a test event, and show the response",
     "Usage: caisson webhook test NAME\n"
     "\n"
     "Exit codes: 0 the receiver accepted the event; 1 it did not.\n"
     "\n"
     "Example:\n  caisson webhook test argo\n",
     CLI_ACTION(run_test, ONE_WEBHOOK)},
    {"webhook resend", "resend events, or skip pending events",
     "Usage: caisson webhook resend NAME --after CURSOR\n"
     "\n"
     "  --after CURSOR   continue after this event: an id from `caisson event list` or\n"
     "                   `caisson webhook show`, or `now`\n"
     "\n"
     "An earlier cursor repeats events, and a later cursor skips events. A paused\n"
     "webhook stays paused.\n"
     "\n"
     "Example:\n"
     "  caisson webhook resend argo --after 5f0c9a1e7b3d4c62a08e91d37c5b24f6-1040\n",
     CLI_ACTION(run_resend, ONE_WEBHOOK, resend_options, .changes = true)},
    {},
};
