#include "base/json.h"
#include "base/text/byte_size.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/input.h"
#include "cli/options.h"
#include "cli/output.h"
#include "cli/report.h"
#include "cli/retention/image_name.h"
#include "cli/table.h"
#include "node/api/retention/rule_body.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* `caisson retention ...`: rules for the tags to keep. */

#define POLL_MS      250u
#define WAIT_MS      60000u
#define SEARCH_MS    300000u /* Checking a million tags takes a while. */
#define ROWS_MAX     10000u  /* To list of a run that removes them. */
#define PREVIEW_PATH "/api/v1/retention-preview"
#define RULE_PATH    "/api/v1/retention/"

static struct {
    bool is_dry;
} given;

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
        {0},
    };
    const json_t *list = json_object_get(page, "remove");
    json_t **first = data;

    if (json_array_size(list) > 0) {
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
        cli_line("\"versions\" cannot rank %" PRId64 " tag%s (%" PRId64 " to go)%s:", n,
                 cli_plural(n), json_member_int(unranked, "removed", 0),
                 n > (int64_t)json_array_size(examples) ? ", such as" : "");
    }
    for (size_t i = 0; i < json_array_size(examples); i++) {
        const json_t *example = json_array_get(examples, i);

        cli_line("  %s:%s is no version, and %s", cli_text(example, "repository"),
                 cli_text(example, "tag"),
                 json_is_true(json_object_get(example, "stays")) ? "stays" : "goes");
    }
}

static void print_totals(const json_t *body, const char *label)
{
    int64_t n = json_member_int(body, "tags", 0), bytes = json_member_int(body, "bytes", 0);
    char size[BYTE_SIZE_TEXT_MAX];

    print_unranked(body);
    byte_size_format(bytes > 0 ? (uint64_t)bytes : 0, size);
    cli_line("%s %" PRId64 " tag%s, %s%s", label, n, cli_plural(n), size,
             json_is_true(json_object_get(body, "is_complete")) ? "" : " at least");
}

/* List what the rules would remove, together with a draft (NULL: none) of this name. */
static int dry_run(const struct cli_client *client, json_t *draft_taken, const char *name)
{
    json_t *first = NULL;
    struct cli_call call = {.method = draft_taken != NULL ? "POST" : "GET",
                            .path = PREVIEW_PATH,
                            .body = draft_taken,
                            .timeout_ms = SEARCH_MS};
    int code;

    if (cli_wants_data()) {
        return cli_show(client, &call, NULL, NULL);
    }
    call.page_cb = print_page;
    call.data = &first;
    code = cli_fetch(client, &call, NULL);
    if (code == CLI_OK) {
        print_totals(first, "Would go:");
    }
    if (code == CLI_OK && name != NULL) {
        cli_line("%" PRId64 " of them by %s. Nothing was changed",
                 json_member_int(first, "removes", 0), name);
    }
    json_decref(first);
    return code;
}

static const struct cli_option dry_options[] = {CLI_OPTION("--dry-run", given.is_dry), {0}};

/* --- put -------------------------------------------------------------------------------------- */

static const char *const put_usage =
    "Usage: caisson retention put FILE.yaml [--dry-run] [-o json] [CLIENT OPTIONS]\n"
    "\n"
    "The rule takes effect at once, and other tags are removed within minutes. Images stay in\n"
    "any case if they have a lease, are in a later stage, are under a channel, are needed for a\n"
    "rollback, or are frozen. If several rules match a tag, the one with the longest patterns\n"
    "applies. A rule for a stage of a pipeline with \"changes\" waits for approval: exit code 3.\n"
    "\n"
    "  --dry-run                    change nothing; list what would go with the rule in force\n"
    "\n"
    "  retention: builds            the rule's name\n"
    "  repositories: dev/**         a pattern, or a list of them\n"
    "  tags: \"pr-*\"                 likewise; without it, all\n"
    "  kinds: [image, chart]        likewise; also artifact types and media types of configs\n"
    "  keep:                        a tag stays if one of these applies\n"
    "    newest: 5                  it is among the last ones that were pushed (default: 1)\n"
    "    images: 5                  in place of newest: an image with five tags counts once\n"
    "    versions: 10               it is among the highest releases of its variant\n"
    "    within: 30d                it was pushed within this time\n"
    "    pulled: 90d                it was pushed or pulled within this time\n"
    "  stages: [prod]               only in promotion-only repositories of these stages\n"
    "  undo: 3d                     how long `caisson undelete` can restore an image\n"
    "\n"
    "Examples:\n"
    "  caisson retention put builds.yaml --dry-run\n"
    "  caisson retention put builds.yaml\n";

static void print_put(const json_t *rule)
{
    int64_t n = json_member_int(rule, "removes", 0);

    cli_line("%s is in force: it removes %" PRId64 " tag%s", cli_text(rule, "retention"), n,
             cli_plural(n));
    print_unranked(rule);
}

static int run_put(const struct cli_args *args)
{
    struct cli_call call = {.method = "PUT", .timeout_ms = SEARCH_MS};
    const char *name;

    call.body = cli_read_yaml(args->items[0]);
    if (call.body == NULL) {
        return CLI_USAGE;
    }
    name = json_member_string(call.body, "retention");
    if (name == NULL || !is_rule_name(name)) {
        json_decref(call.body);
        return cli_fail(CLI_USAGE, "%s: retention must be the rule's name, such as builds",
                        args->items[0]);
    }
    rule_body_expand(call.body);
    if (given.is_dry) {
        json_t *rule = json_incref(call.body); /* Has the name. */
        int code = dry_run(args->client, call.body, name);

        json_decref(rule);
        return code;
    }
    call.path = CLI_PATH(RULE_PATH "%s", name);
    return cli_show(args->client, &call, print_put, NULL);
}

/* --- list, remove ----------------------------------------------------------------------------- */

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
        {"KINDS", "kinds", cli_cell_list, .absent = "all"},
        {0},
    };

    cli_table_list(columns, json_object_get(body, "retention"));
}

static int run_list(const struct cli_args *args)
{
    return cli_get(args->client, "/api/v1/retention", print_rules);
}

static int run_remove(const struct cli_args *args)
{
    const struct cli_call call = {.method = "DELETE",
                                  .path = CLI_PATH(RULE_PATH "%s", args->items[0])};

    return cli_send_and_say(args->client, &call, "removed the rule %s; it removes no more tags",
                            args->items[0]);
}

/* --- run -------------------------------------------------------------------------------------- */

static const char *const run_usage =
    "Usage: caisson retention run [--dry-run] [-o json] [CLIENT OPTIONS]\n"
    "\n"
    "Removes all tags that no rule keeps, now instead of within minutes, and lists them.\n"
    "\n"
    "  --dry-run       only list the tags and their size\n"
    "\n"
    "Example:\n"
    "  caisson retention run --dry-run\n";

static void print_removed(const json_t *body)
{
    int64_t more = json_member_int(body, "tags", 0) -
                   (int64_t)json_array_size(json_object_get(body, "remove"));

    (void)print_page(NULL, body);
    if (more > 0) {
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
                            "not all tags are removed yet: the rest follows automatically");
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
    const struct cli_call call = {
        .method = "GET", .path = PREVIEW_PATH, .timeout_ms = SEARCH_MS, .most = ROWS_MAX};
    struct cli_reply reply;
    int code;

    if (given.is_dry) {
        return dry_run(args->client, NULL, NULL);
    }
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

static const char *const why_usage =
    "Usage: caisson retention why REPOSITORY:TAG [-o json] [CLIENT OPTIONS]\n"
    "\n"
    "Says which rule keeps or removes the tag, why, and until when.\n"
    "\n"
    "Example:\n"
    "  caisson retention why dev/web:pr-42\n";

static void print_why(const json_t *body)
{
    const char *rule = cli_text(body, "retention"), *until = cli_text(body, "until");
    const char *ends = cli_text(body, "ends"), *waits = cli_text(body, "waits_until");
    bool stays = json_is_true(json_object_get(body, "stays"));

    cli_line("%s:%s %s: %s", cli_text(body, "repository"), cli_text(body, "tag"),
             stays              ? "stays"
             : waits[0] != '\0' ? "is removed by the next run"
                                : "is removed within minutes",
             cli_text(body, "why"));
    if (rule[0] != '\0') {
        cli_line("The rule %s applies to it%s%s", rule, until[0] != '\0' ? ", until " : "", until);
    }
    if (ends[0] != '\0') {
        cli_line("The tag expires at %s", ends);
    }
    if (waits[0] != '\0') {
        cli_line("This cluster was restored: until %s, only `caisson retention run` removes tags",
                 waits);
    }
}

static int run_why(const struct cli_args *args)
{
    struct cli_call call = {.method = "GET", .timeout_ms = SEARCH_MS};
    struct image_name name;

    if (!image_name_read(args->items[0], &name) || name.tag[0] == '\0') {
        return cli_usage(args);
    }
    call.path = CLI_PATH("/api/v1/retention-why?repository=%s&tag=%s", name.repository, name.tag);
    return cli_show(args->client, &call, print_why, NULL);
}

const struct cli_command cli_retention_commands[] = {
    {"retention put", CLI_KEPT, "set a rule for the tags to keep", put_usage,
     CLI_ACTION(run_put, {1, 1, "name the file with the rule: caisson retention put builds.yaml"},
                dry_options)},
    {"retention list", CLI_KEPT, "list the retention rules",
     "Usage: caisson retention list [-o json] [CLIENT OPTIONS]\n\nExample:\n"
     "  caisson retention list\n",
     CLI_ACTION(run_list)},
    {"retention remove", CLI_KEPT, "remove a retention rule",
     "Usage: caisson retention remove NAME [CLIENT OPTIONS]\n\nExample:\n"
     "  caisson retention remove builds\n",
     CLI_ACTION(run_remove, {1, 1, "name one rule: see caisson retention list", is_rule_name})},
    {"retention run", CLI_KEPT, "remove tags that no rule keeps, or list them", run_usage,
     CLI_ACTION(run_run, CLI_NONE("run"), dry_options)},
    {"retention why", CLI_KEPT, "show which rule keeps or removes a tag, and when", why_usage,
     CLI_ACTION(run_why, {1, 1, "name one tag: caisson retention why dev/web:pr-42"})},
    {0},
};
