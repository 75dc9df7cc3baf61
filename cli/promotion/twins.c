#include "cli/promotion/twins.h"

#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/promotion/ids.h"
#include "cli/promotion/promotion.h"
#include "cli/report.h"

#include <stdbool.h>
#include <string.h>

#define TIMEOUT_MS 5000
#define OPEN_MAX   100 /* The most open promotions to compare with. */

/* Returns the document in the response, or NULL after an error. The caller owns it. */
static json_t *try_call(const struct cli_client *client, struct cli_call call)
{
    struct cli_reply reply;
    json_t *body = NULL;

    call.is_quiet = true;
    call.timeout_ms = TIMEOUT_MS;
    if (cli_request(client, &call, &reply) == CLI_OK) {
        body = json_incref(cli_promotion_of_reply(&reply));
    }
    cli_reply_release(&reply);
    return body;
}

/* Returns the open promotions from or to a repository, as a list that the caller owns, or NULL. */
static json_t *list_open(const struct cli_client *client, const char *repository)
{
    json_t *page = try_call(
        client, (struct cli_call){
                    .method = "GET",
                    .path = CLI_PATH("/api/v1/promotions?state=open&repository=%s", repository),
                    .most = OPEN_MAX});
    json_t *list = json_incref(json_object_get(page, "promotions"));

    json_decref(page);
    return list;
}

/* keys ends with NULL. A member that both objects lack is equal. */
static bool members_equal(const json_t *a, const json_t *b, const char *const *keys)
{
    for (; *keys != NULL; keys++) {
        const json_t *ours = json_object_get(a, *keys), *theirs = json_object_get(b, *keys);

        if (ours != theirs && !json_equal(ours, theirs)) {
            return false;
        }
    }
    return true;
}

static bool are_twins(const json_t *promotion, const json_t *other)
{
    static const char *const keys[] = {"pipeline",  "to",           "kind", "items",
                                       "withdrawn", "deleted_tags", NULL};

    return members_equal(promotion, other, keys) &&
           strcmp(cli_text(promotion, "id"), cli_text(other, "id")) != 0;
}

/* --- a repeated request ----------------------------------------------------------------------- */

static bool has_same_result(const json_t *promotion, const json_t *gate)
{
    static const char *const keys[] = {"id", "result", "code", NULL};
    const json_t *gates = json_object_get(promotion, "gates");

    for (size_t i = 0; i < json_array_size(gates); i++) {
        if (members_equal(json_array_get(gates, i), gate, keys)) {
            return true;
        }
    }
    return false;
}

/* trial: the dry run of the request. */
static bool is_repeated_by(const json_t *open, const json_t *trial)
{
    static const char *const keys[] = {"plan_hash", "policy_revision", "requester", "reason",
                                       "answers",   "linked",          NULL};
    const json_t *gates = json_object_get(open, "gates");

    if (cli_promotion_is_closed(open) || !members_equal(open, trial, keys)) {
        return false;
    }
    for (size_t i = 0; i < json_array_size(gates); i++) {
        const json_t *gate = json_array_get(gates, i);

        if (strcmp(cli_text(gate, "result"), "fail") == 0 && !has_same_result(trial, gate)) {
            return false;
        }
    }
    return true;
}

static json_t *try_request(const struct cli_client *client, json_t *body)
{
    json_t *dry_run = json_copy(body);

    json_object_set_new(dry_run, "dry_run", json_true());
    return try_call(
        client, (struct cli_call){.method = "POST", .path = "/api/v1/promotions", .body = dry_run});
}

json_t *cli_twin_find_repeated(const struct cli_client *client, json_t *body)
{
    const json_t *item = json_array_get(json_object_get(body, "items"), 0);
    const json_t *leaving = json_array_get(json_object_get(body, "withdraw"), 0);
    json_t *list = list_open(client, cli_text_or(item, "repo", cli_text(leaving, "repo")));
    /* Most requests find nothing open, and need no dry run. */
    json_t *trial = json_array_size(list) > 0 ? try_request(client, body) : NULL, *found = NULL;

    for (size_t i = 0; trial != NULL && i < json_array_size(list) && found == NULL; i++) {
        const char *id = cli_text(json_array_get(list, i), "id");

        if (cli_is_id(id) && are_twins(trial, json_array_get(list, i))) {
            json_t *open = try_call(
                client,
                (struct cli_call){.method = "GET", .path = CLI_PATH("/api/v1/promotions/%s", id)});

            found = is_repeated_by(open, trial) ? json_incref(open) : NULL;
            json_decref(open);
        }
    }
    json_decref(trial);
    json_decref(list);
    return found;
}

/* --- other twins ------------------------------------------------------------------------------ */

void cli_twin_report(const struct cli_client *client, const json_t *promotion)
{
    const json_t *item = json_array_get(json_object_get(promotion, "items"), 0);
    const json_t *withdrawn = json_array_get(json_object_get(promotion, "withdrawn"), 0);
    json_t *list =
        list_open(client, cli_text_or(item, "target", cli_text(withdrawn, "repository")));

    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *other = json_array_get(list, i);

        if (are_twins(promotion, other)) {
            cli_note("an identical promotion is already open: %s, requested by %s. To cancel one "
                     "of them, use `caisson promotion cancel`",
                     cli_text(other, "id"), cli_text(other, "requester"));
            break;
        }
    }
    json_decref(list);
}
