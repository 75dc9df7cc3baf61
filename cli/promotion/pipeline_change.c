
#include "base/error.h"
#include "base/json.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/output.h"
#include "cli/promotion/promotion.h"
#include "cli/report.h"
#include "cli/table.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* `caisson pipeline change`, `approve`, `reject`: a new document of a pipeline that waits for
 * approvals. */

/* --- differences ------------------------------------------------------------------------------ */

#define PLACE_MAX 512

static void compare(struct cli_table *table, const char *place, const json_t *now,
                    const json_t *then);

/* The name of a stage or the id of a gate; NULL: neither. */
static const char *label_of(const json_t *value)
{
    const char *name = json_member_string(value, "name");

    return name != NULL ? name : json_member_string(value, "id");
}

static const json_t *find_label(const json_t *list, const char *label)
{
    size_t i;

    for (i = 0; i < json_array_size(list); i++) {
        const char *other = label_of(json_array_get(list, i));

        if (other != NULL && strcmp(other, label) == 0) {
            return json_array_get(list, i);
        }
    }
    return NULL;
}

/* Has every item of the list a label? */
static bool is_labelled(const json_t *list)
{
    size_t i;

    for (i = 0; i < json_array_size(list) && label_of(json_array_get(list, i)) != NULL; i++) {
    }
    return json_is_array(list) && i == json_array_size(list);
}

static void value_cell(struct cli_table *table, const json_t *value)
{
    char *text = value != NULL ? json_dumps(value, JSON_ENCODE_ANY | JSON_SORT_KEYS) : NULL;

    cli_table_cell(table, "%s", text != NULL ? text : "-");
    free(text);
}

static void compare_member(struct cli_table *table, const char *place, const char *key,
                           const json_t *now, const json_t *then)
{
    char inner[PLACE_MAX];

    snprintf(inner, sizeof inner, "%s%s%.128s", place, place[0] != '\0' ? "." : "", key);
    compare(table, inner, now, then);
}

static void compare_objects(struct cli_table *table, const char *place, const json_t *now,
                            const json_t *then)
{
    json_t *value;
    const char *key;

    json_object_foreach((json_t *)(uintptr_t)now, key, value)
    {
        compare_member(table, place, key, value, json_object_get(then, key));
    }
    json_object_foreach((json_t *)(uintptr_t)then, key, value)
    {
        if (json_object_get(now, key) == NULL) {
            compare_member(table, place, key, NULL, value);
        }
    }
}

static void compare_lists(struct cli_table *table, const char *place, const json_t *now,
                          const json_t *then)
{
    size_t i;

    for (i = 0; i < json_array_size(now); i++) {
        const json_t *value = json_array_get(now, i);

        compare_member(table, place, label_of(value), value, find_label(then, label_of(value)));
    }
    for (i = 0; i < json_array_size(then); i++) {
        const json_t *value = json_array_get(then, i);

        if (find_label(now, label_of(value)) == NULL) {
            compare_member(table, place, label_of(value), NULL, value);
        }
    }
}

/* Has it only texts? These get a row each, such as the thousand tags of an import. */
static bool is_flat(const json_t *object)
{
    const char *key;
    json_t *value;

    json_object_foreach((json_t *)(uintptr_t)object, key, value)
    {
        if (!json_is_string(value)) {
            return false;
        }
    }
    return json_object_size(object) > 0;
}

/* Add a row for each setting that differs. */
static void compare(struct cli_table *table, const char *place, const json_t *now,
                    const json_t *then)
{
    if (json_is_object(then) && (json_is_object(now) || (now == NULL && is_flat(then)))) {
        compare_objects(table, place, now, then);
    } else if (is_labelled(now) && is_labelled(then)) {
        compare_lists(table, place, now, then);
    } else if (!json_equal(now, then)) {
        cli_table_cell(table, "%s", place);
        value_cell(table, now);
        value_cell(table, then);
    }
}

static void print_change(const json_t *document, const json_t *change)
{
    static const char *const headings[] = {"SETTING", "NOW", "THEN"};
    const char *subject = json_member_string(change, "subject");
    const json_t *after = json_object_get(change, "after");
    struct cli_table table;

    cli_line("%s, revision %s", subject != NULL ? subject : "a new document",
             cli_text(change, "revision"));
    cli_line("by %s, %s; %lld of %lld people agreed", cli_text(change, "author"),
             cli_text(change, "time"), (long long)json_member_int(change, "agreed", 0),
             (long long)json_member_int(change, "wanted", 0));
    printf("\n");
    cli_table_init(&table, 3, headings);
    compare(&table, "", subject != NULL ? json_object_get(change, "before") : document,
            subject != NULL ? after : json_object_get(change, "document"));
    cli_table_print(&table);
    if (json_is_null(json_object_get(after, "tags"))) {
        cli_line("images or attachments have changed since: import them again");
    }
    printf("\n");
}

/* --- the commands ----------------------------------------------------------------------------- */

static struct {
    const char *revision;
    bool is_all;
} given;

struct deciding {
    const struct cli_client *client;
    const char *name;
    const char *decision; /* NULL: only show. */
    json_t *document;     /* In force. */
};

/* revision NULL: the first change, with the list of all. */
static int get_change(const struct deciding *deciding, const char *revision, struct cli_reply *out)
{
    char path[320];
    struct cli_call call = {.method = "GET", .path = path};

    snprintf(path, sizeof path, "/api/v1/pipelines/%s/change%s%.160s", deciding->name,
             revision != NULL ? "?revision=" : "", revision != NULL ? revision : "");
    return cli_send(deciding->client, &call, out);
}

static void print_decided(const json_t *body)
{
    const char *waits_for = json_member_string(body, "pipeline");

    cli_line("the change %s of pipeline %s is %s%s%s", cli_text(body, "revision"),
             cli_text(body, "name"), cli_text(body, "state"),
             waits_for != NULL ? " for the people of pipeline " : "",
             waits_for != NULL ? waits_for : "");
}

static int judge_decided(const json_t *body)
{
    return strcmp(cli_text(body, "state"), "waiting") == 0 ? CLI_WAITING : CLI_OK;
}

/* Show the change. A decision applies to exactly the revision shown. */
static int show_and_decide(struct deciding *deciding, const struct cli_reply *change)
{
    char path[160];
    struct cli_call call = {.method = "POST", .path = path};

    if (!cli_wants_data()) {
        print_change(deciding->document, change->body);
    } else if (deciding->decision == NULL) {
        cli_reply_print(change);
    }
    if (deciding->decision == NULL) {
        return CLI_OK;
    }
    snprintf(path, sizeof path, "/api/v1/pipelines/%s/change", deciding->name);
    call.body = json_pack("{s:s, s:s}", "decision", deciding->decision, "revision",
                          cli_text(change->body, "revision"));
    return cli_show(deciding->client, &call, print_decided, judge_decided);
}

/* One that fails does not stop the others; its exit code wins over CLI_WAITING. */
static int take_all(struct deciding *deciding, const json_t *revisions)
{
    int worst = CLI_OK;

    for (size_t i = 0; i < json_array_size(revisions) && worst != CLI_NO_QUORUM; i++) {
        struct cli_reply change;
        int code = get_change(deciding, json_string_value(json_array_get(revisions, i)), &change);

        if (code == CLI_OK) {
            code = show_and_decide(deciding, &change);
            cli_reply_release(&change);
        }
        worst = code == CLI_OK || (code == CLI_WAITING && worst != CLI_OK) ? worst : code;
    }
    return worst;
}

static int take(struct deciding *deciding, const char *revision, bool is_all)
{
    struct cli_reply first;
    int code = get_change(deciding, revision, &first);
    const json_t *waiting;

    if (code != CLI_OK) {
        return code;
    }
    waiting = json_object_get(first.body, "waiting");
    if (revision != NULL && strcmp(revision, cli_text(first.body, "revision")) != 0) {
        code = cli_fail(CLI_CONFLICT, "another change waits than that of this revision");
    } else if (json_array_size(waiting) <= 1 || (deciding->decision == NULL && cli_wants_data())) {
        code = show_and_decide(deciding, &first);
    } else if (deciding->decision == NULL || is_all) {
        code = take_all(deciding, waiting);
    } else {
        code = cli_fail(CLI_USAGE,
                        "%zu changes wait: see caisson pipeline change %s, then give --revision "
                        "or --all",
                        json_array_size(waiting), deciding->name);
    }
    cli_reply_release(&first);
    return code;
}

static int run(const struct cli_args *args, const char *decision)
{
    struct deciding deciding = {
        .client = args->client, .name = args->items[0], .decision = decision};
    const struct cli_call call = {.method = "GET",
                                  .path = CLI_PATH("/api/v1/pipelines/%s", args->items[0])};
    int code;

    if (given.revision != NULL && (given.is_all || !cli_is_digest(given.revision))) {
        return cli_fail(CLI_USAGE, "give either --all, or --revision with a whole sha256:...");
    }
    code = cli_fetch(args->client, &call, &deciding.document);
    if (code == CLI_OK) {
        code = take(&deciding, given.revision, given.is_all);
        json_decref(deciding.document);
    }
    return code;
}

static int run_change(const struct cli_args *args)
{
    return run(args, NULL);
}

static int run_approve(const struct cli_args *args)
{
    return run(args, "approve");
}

static int run_reject(const struct cli_args *args)
{
    return run(args, "reject");
}

static const struct cli_option show_options[] = {CLI_OPTION("--revision", given.revision), {0}};

static const struct cli_option decide_options[] = {
    CLI_OPTION("--revision", given.revision),
    CLI_OPTION("--all", given.is_all),
    {0},
};

#define ONE_PIPELINE {1, 1, "name one pipeline", cli_is_pipeline_name}

const struct cli_action cli_pipeline_change_action = {run_change, ONE_PIPELINE, show_options};
const struct cli_action cli_pipeline_approve_action = {run_approve, ONE_PIPELINE, decide_options};
const struct cli_action cli_pipeline_reject_action = {run_reject, ONE_PIPELINE, decide_options};

void cli_pipeline_change_note(const struct cli_client *client, const char *pipeline)
{
    char path[160];
    struct cli_call call = {.method = "GET", .path = path, .is_repeated = true};
    struct cli_reply reply;

    snprintf(path, sizeof path, "/api/v1/pipelines/%.64s/change", pipeline);
    if (cli_request(client, &call, &reply) == CLI_OK && reply.status == 200) {
        printf("a change of pipeline %s waits, %lld of %lld people agreed: see caisson pipeline "
               "change %s\n",
               pipeline, (long long)json_member_int(reply.body, "agreed", 0),
               (long long)json_member_int(reply.body, "wanted", 0), pipeline);
    }
    cli_reply_release(&reply);
}
