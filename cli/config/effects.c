#include "cli/config/effects.h"

#include "base/json.h"
#include "cli/answers.h"
#include "cli/client.h"
#include "cli/report.h"

#include <string.h>

constexpr unsigned SEARCH_MS = 10 * 60 * 1000; /* A preview reads all tags. */
constexpr int TAGS_SHOWN = 5;

static bool is(const json_t *change, const char *list, const char *action)
{
    return strcmp(cli_text(change, "kind"), list) == 0 &&
           strcmp(cli_text(change, "action"), action) == 0;
}

/* The whole object of a change, as the files have it. key: of its name. */
static json_t *wanted(const json_t *settings, const json_t *change, const char *key)
{
    const json_t *list = json_object_get(settings, cli_text(change, "kind"));

    for (size_t i = 0; i < json_array_size(list); i++) {
        if (strcmp(cli_text(json_array_get(list, i), key), cli_text(change, "name")) == 0) {
            return json_array_get(list, i);
        }
    }
    return NULL;
}

/* The answer, which the caller owns; NULL after a sentence: `what` is unknown. A preview knows
 * nothing of the other changes in the files, so it may be refused although they are good. */
static json_t *preview(const struct cli_client *client, const struct cli_call *call,
                       const char *what, json_t *sentences)
{
    struct cli_reply reply;
    bool is_good = cli_request(client, call, &reply) == CLI_OK && reply.status == 200;
    const json_t *error = json_array_get(json_object_get(reply.body, "errors"), 0);
    json_t *answer = is_good ? json_incref(reply.body) : NULL;

    if (!is_good) {
        json_array_append_new(sentences, json_sprintf("%s cannot be shown in advance: %s", what,
                                                      cli_text_or(error, "message", "no answer")));
    }
    cli_reply_release(&reply);
    return answer;
}

static bool puts_rule(const json_t *change)
{
    return is(change, "retention", "add") || is(change, "retention", "change");
}

/* The rule of a change in the form of the API. The caller owns it. */
static json_t *draft_of(const json_t *settings, const json_t *change)
{
    json_t *rule = json_copy(wanted(settings, change, "retention"));

    if (strcmp(cli_text(rule, "keep"), "all") == 0) {
        json_object_set_new(rule, "keep", json_pack("{s:b}", "all", 1));
    }
    return rule;
}

static bool deletes_rule(const json_t *change)
{
    return is(change, "retention", "remove");
}

/* The previews of the changes, which the caller owns: what goes once all of them are made. NULL if
 * the server gives none. */
static json_t *preview_rules(const struct cli_client *client, const json_t *settings,
                             const json_t *changes)
{
    struct cli_call call = {
        .method = "POST", .path = "/api/v1/retention-preview/batch", .timeout_ms = SEARCH_MS};
    json_t *drafts = json_array(), *deleted = json_array(), *previews = NULL, *change;
    struct cli_reply reply;
    size_t i;

    json_array_foreach(changes, i, change)
    {
        if (deletes_rule(change)) {
            json_array_append(deleted, json_object_get(change, "name"));
        } else {
            json_t *draft = draft_of(settings, change);

            json_array_append_new(drafts, draft != NULL ? draft : json_null());
        }
    }
    call.body =
        json_pack("{s:o, s:o, s:b}", "retention", drafts, "deleted", deleted, "together", 1);
    if (cli_request(client, &call, &reply) == CLI_OK && reply.status == 200) {
        previews = json_incref(json_object_get(reply.body, "previews"));
    }
    cli_reply_release(&reply);
    return previews;
}

static json_t *preview_rule(const struct cli_client *client, const json_t *settings,
                            const json_t *change, json_t *sentences)
{
    const char *name = cli_text(change, "name");
    const bool is_put = puts_rule(change);
    const struct cli_call call = {
        .method = is_put ? "POST" : "GET",
        .path = is_put ? "/api/v1/retention-preview"
                       : CLI_PATH("/api/v1/retention-preview?without=%s", name),
        .body = is_put ? draft_of(settings, change) : NULL,
        .timeout_ms = SEARCH_MS,
        .most = TAGS_SHOWN};

    return preview(
        client, &call,
        CLI_PATH("what %sthe retention rule %s removes", is_put ? "" : "the end of ", name),
        sentences);
}

/* known: the rule's part of preview_rules(). Without one, a request for this rule alone gets the
 * preview, or the reason why there is none. */
static bool removes_tags(const struct cli_client *client, const json_t *settings,
                         const json_t *change, json_t *known, json_t *sentences)
{
    const char *name = cli_text(change, "name");
    json_t *answer = json_is_integer(json_object_get(known, "tags"))
                         ? json_incref(known)
                         : preview_rule(client, settings, change, sentences);
    const json_t *rows;
    struct buffer text;
    bool may_remove;
    int64_t n;

    n = json_member_int(answer, "tags", 0);
    may_remove = n > 0 || answer == NULL;
    rows = json_object_get(answer, "remove");
    buffer_init(&text, 4096);
    for (size_t i = 0; i < json_array_size(rows) && i < TAGS_SHOWN; i++) {
        const json_t *row = json_array_get(rows, i);

        buffer_print(&text, "%s%s:%s", i > 0 ? ", " : "", cli_text(row, "repository"),
                     cli_text(row, "tag"));
    }
    if (n > 0) {
        json_array_append_new(
            sentences,
            json_sprintf("%s the retention rule %s, %lld tag%s will be removed: %s%s",
                         puts_rule(change) ? "with" : "without", name, (long long)n, cli_plural(n),
                         buffer_string(&text), n > TAGS_SHOWN ? ", ..." : ""));
    }
    buffer_release(&text);
    json_decref(answer);
    return may_remove;
}

bool config_effects_on_tags(const struct cli_client *client, const json_t *settings,
                            const json_t *plan, json_t *sentences)
{
    json_t *changes = json_array(), *previews, *change;
    bool destroys = false;
    size_t i, n_put = 0;

    /* The previews of deleted rules come last. */
    json_array_foreach(json_object_get(plan, "changes"), i, change)
    {
        if (puts_rule(change)) {
            json_array_insert(changes, n_put++, change);
        } else if (deletes_rule(change)) {
            json_array_append(changes, change);
        }
    }
    previews = json_array_size(changes) > 0 ? preview_rules(client, settings, changes) : NULL;
    json_array_foreach(changes, i, change)
    {
        destroys = removes_tags(client, settings, change, json_array_get(previews, i), sentences) ||
                   destroys;
    }
    json_decref(previews);
    json_decref(changes);
    return destroys;
}

static json_t *promotion_sentence(const json_t *trial)
{
    const char *code = cli_text(trial, "code"), *gate = cli_text(trial, "gate");
    int64_t n_lost = json_member_int(trial, "lost_approvals", 0);
    struct buffer text;
    json_t *sentence;

    buffer_init(&text, 4096);
    buffer_print(&text, "the promotion %s to %s is %s, and would be %s", cli_text(trial, "id"),
                 cli_text(trial, "to"), cli_text(trial, "now"), cli_text(trial, "then"));
    if (code[0] != '\0') {
        buffer_print(&text, ": %s%s%s", code, gate[0] != '\0' ? " at the gate " : "", gate);
    }
    if (n_lost > 0) {
        buffer_print(&text, "; it would lose %lld approval%s", (long long)n_lost,
                     cli_plural(n_lost));
    }
    sentence = json_of_text(buffer_view(&text));
    buffer_release(&text);
    return sentence;
}

void config_effects_on_promotions(const struct cli_client *client, const json_t *settings,
                                  const json_t *plan, json_t *sentences)
{
    json_t *change, *open;
    size_t i, k;

    json_array_foreach(json_object_get(plan, "changes"), i, change)
    {
        const char *name = cli_text(change, "name");
        struct cli_call call = {.method = "PUT",
                                .path = CLI_PATH("/api/v1/pipelines/%s?dry_run=1", name)};
        json_t *answer;

        if (!is(change, "pipelines", "change")) {
            continue;
        }
        call.body = json_incref(wanted(settings, change, "pipeline"));
        answer =
            preview(client, &call, CLI_PATH("the effect on the promotions of %s", name), sentences);
        json_array_foreach(json_object_get(answer, "open"), k, open)
        {
            json_array_append_new(sentences, promotion_sentence(open));
        }
        json_decref(answer);
    }
}
