#include "cli/promotion/pipeline_change.h"

#include "base/error.h"
#include "base/json.h"
#include "cli/answers.h"
#include "cli/change.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/config/document.h"
#include "cli/difference.h"
#include "cli/id_argument.h"
#include "cli/output.h"
#include "cli/promotion/promotion.h"
#include "cli/promotion/unseen.h"
#include "cli/quantity.h"
#include "cli/report.h"
#include "node/api/forms/form.h"

#include <stdio.h>
#include <string.h>

/* Changes of a pipeline that wait for approvals: `caisson pipeline show --pending`, `approve` and
 * `reject`. */

/* An empty side of a pending change is a setting that does not exist. */
static json_t *side_of(const struct form_kind *kind, const json_t *members)
{
    return json_object_size(members) > 0 ? form_write(kind, members) : NULL;
}

/* The change as cli_difference_print() takes it. document: the one in force. */
static json_t *difference_of(const char *name, const json_t *document, const json_t *change)
{
    const char *subject = json_member_string(change, "subject"), *noun = "pipeline";
    json_t *before = json_object_get(change, "before"), *after = json_object_get(change, "after");

    if (subject == NULL) {
        before = document_of_pipeline(name, document);
        after = document_of_pipeline(name, json_object_get(change, "document"));
        json_object_del(before, "owner"); /* It is no part of a document, and stays. */
    } else if (bytes_starts_with(bytes_of_string(subject), BYTES_LITERAL("retention "))) {
        noun = "retention";
        name = strchr(subject, ' ') + 1;
        before = side_of(form_kind_find(noun), before);
        after = side_of(form_kind_find(noun), after);
    } else {
        if (bytes_starts_with(bytes_of_string(subject), BYTES_LITERAL("exception "))) {
            noun = "exception";
            name = strchr(subject, ' ') + 1;
            before = json_object_size(before) > 0 ? before : NULL;
        }
        json_incref(before);
        json_incref(after);
    }
    return json_pack("[{s:s, s:s, s:s, s:o?, s:o?}]", "kind", noun, "name", name, "action",
                     before == NULL  ? "add"
                     : after == NULL ? "remove"
                                     : "change",
                     "before", before, "after", after);
}

static void print_change(const char *name, const json_t *document, const json_t *change)
{
    const char *subject = json_member_string(change, "subject");
    json_t *changes = difference_of(name, document, change);

    cli_line("%s, revision %s", subject != NULL ? subject : "a new document",
             cli_text(change, "revision"));
    cli_line("by %s, %s; %lld of %lld approvals", cli_text(change, "author"),
             CLI_AGE(cli_time_of(json_object_get(change, "time"))),
             (long long)json_member_int(change, "agreed", 0),
             (long long)json_member_int(change, "wanted", 0));
    cli_difference_print(stdout, changes);
    cli_print_warnings(json_object_get(change, "warnings"));
    if (json_is_null(json_object_get(json_object_get(change, "after"), "tags"))) {
        cli_line("images or attachments have changed since the request: import them again");
    }
    printf("\n");
    json_decref(changes);
}

static struct {
    const char *revision;
    bool is_all;
} given;

struct deciding {
    const struct cli_args *args;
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
    return cli_send(deciding->args->client, &call, out);
}

static void print_decided(const json_t *body)
{
    const char *waits_for = json_member_string(body, "pipeline");

    cli_line("the change %s of pipeline %s is %s%s%s", cli_text(body, "revision"),
             cli_text(body, "name"), cli_text(body, "state"),
             waits_for != NULL ? " for the approvers of pipeline " : "",
             waits_for != NULL ? waits_for : "");
}

static int judge_decided(const json_t *body)
{
    return strcmp(cli_text(body, "state"), "waiting") == 0 ? CLI_WAITING : CLI_OK;
}

static void print_how_to_approve(const char *name, const json_t *change)
{
    cli_line("to approve this change: caisson pipeline approve %s --revision %s", name,
             cli_text(change, "revision"));
    printf("\n");
}

/* Show the change. A decision applies to exactly the revision shown. */
static int show_and_decide(struct deciding *deciding, const struct cli_reply *change)
{
    const char *revision = cli_text(change->body, "revision");
    struct cli_call call = {.method = "POST",
                            .path = CLI_PATH("/api/v1/pipelines/%s/change", deciding->name)};
    int code;

    if (cli_is_quiet()) {
        cli_line("%s", revision);
    } else if (!cli_wants_data()) {
        print_change(deciding->name, deciding->document, change->body);
        if (deciding->decision == NULL) {
            print_how_to_approve(deciding->name, change->body);
        }
    } else if (deciding->decision == NULL) {
        cli_reply_print(change);
    }
    if (deciding->decision == NULL) {
        return CLI_OK;
    }
    code = given.revision == NULL
               ? cli_unseen_confirm_change(deciding->args, change->body, deciding->decision)
               : CLI_OK;
    if (code != CLI_OK) {
        return code;
    }
    call.body = json_pack("{s:s, s:s}", "decision", deciding->decision, "revision", revision);
    if (deciding->args->is_dry_run) {
        return cli_change(deciding->args, &(struct cli_change){.call = call});
    }
    return cli_show(deciding->args->client, &call, cli_is_quiet() ? NULL : print_decided,
                    judge_decided);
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
        code = cli_fail(CLI_CONFLICT, "the pending change has a different revision");
    } else if (json_array_size(waiting) <= 1 || (deciding->decision == NULL && cli_wants_data())) {
        code = show_and_decide(deciding, &first);
    } else if (deciding->decision == NULL || is_all) {
        code = take_all(deciding, waiting);
    } else {
        code = cli_fail(CLI_USAGE,
                        "%zu changes are pending: see caisson pipeline show %s --pending, then "
                        "specify --revision or --all",
                        json_array_size(waiting), deciding->name);
    }
    cli_reply_release(&first);
    return code;
}

/* Take the change whose revision begins with text. */
static int take_by_start(struct deciding *deciding, const char *text)
{
    const struct cli_id_kind kind = {"waiting change",
                                     CLI_TEXT_OF("pipeline show %s --pending", deciding->name)};
    struct cli_reply first;
    json_t *revision;
    int code = get_change(deciding, NULL, &first);

    if (code != CLI_OK) {
        return code;
    }
    code = cli_id_find(&kind, json_object_get(first.body, "waiting"), text, &revision);
    code = code != CLI_OK ? code : take(deciding, json_string_value(revision), false);
    cli_reply_release(&first);
    return code;
}

static int run(const struct cli_args *args, const char *decision, const char *revision)
{
    struct deciding deciding = {.args = args, .name = args->items[0], .decision = decision};
    const struct cli_call call = {.method = "GET",
                                  .path = CLI_PATH("/api/v1/pipelines/%s", args->items[0])};
    bool is_start = revision != NULL && !cli_is_digest(revision);
    bool is_approval = decision != NULL && strcmp(decision, "approve") == 0;
    int code;

    /* An author could put another change in its place, whose revision begins the same. */
    if ((revision != NULL && given.is_all) || (is_start && is_approval)) {
        return cli_fail(CLI_USAGE,
                        "specify either --all, or --revision with a full digest (sha256:...)");
    }
    code = cli_fetch(args->client, &call, &deciding.document);
    if (code == CLI_OK) {
        code = is_start ? take_by_start(&deciding, revision)
                        : take(&deciding, revision, given.is_all);
        json_decref(deciding.document);
    }
    return code;
}

int cli_pipeline_show_pending(const struct cli_args *args, const char *revision)
{
    return run(args, NULL, revision);
}

static int run_approve(const struct cli_args *args)
{
    return run(args, "approve", given.revision);
}

static int run_reject(const struct cli_args *args)
{
    return run(args, "reject", given.revision);
}

static const struct cli_option decide_options[] = {
    CLI_OPTION("--revision", given.revision),
    CLI_OPTION("--all", given.is_all),
    {},
};

const struct cli_command cli_pipeline_change_commands[] = {
    {"pipeline approve", "approve a pending change to a pipeline",
     "Usage: caisson pipeline approve NAME [--revision DIGEST | --all]\n"
     "\n"
     "  --revision DIGEST  only this change, from caisson pipeline show --pending\n"
     "  --all              all pending changes\n"
     "\n"
     "Shows the change, then approves exactly that change. If a pipeline has a\n"
     "\"changes\" setting, a new document takes effect only after enough of the listed\n"
     "approvers have approved it. Their approval is also needed for related changes,\n"
     "such as deleting the pipeline, importing into its promotion-only stages, or\n"
     "changing their retention rules, exceptions or scanners.\n"
     "\n"
     "If the change has replaced an earlier pending change, you are asked to confirm\n"
     "at a terminal. --revision skips this question.\n"
     "\n"
     "Exit codes: 0 applied, 2 not allowed, 3 waiting for more approvals, 4 changed by\n"
     "someone else in the meantime.\n"
     "\n"
     "Example:\n  caisson pipeline approve shop --revision sha256:4f1c...\n",
     CLI_ACTION(run_approve, ONE_PIPELINE, decide_options, .changes = true)},
    {"pipeline reject", "reject a pending change to a pipeline",
     "Usage: caisson pipeline reject NAME [--revision DIGEST | --all]\n"
     "\n"
     "  --revision DIGEST  only this change, from caisson pipeline show --pending\n"
     "  --all              all pending changes\n"
     "\n"
     "Example:\n  caisson pipeline reject shop --revision sha256:4f1c...\n",
     CLI_ACTION(run_reject, ONE_PIPELINE, decide_options, .changes = true)},
    {},
};
