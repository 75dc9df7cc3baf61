#include "cli/promotion/linked.h"

#include "base/json.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/output.h"
#include "cli/promotion/ids.h"
#include "cli/promotion/plan_items.h"
#include "cli/promotion/promotion.h"
#include "cli/report.h"

#include <stdio.h>
#include <string.h>

/* --- requesting ------------------------------------------------------------------------------- */

int cli_linked_stages(const struct cli_list *options, json_t **out)
{
    *out = json_array();
    for (size_t i = 0; i < options->n; i++) {
        const char *text = options->items[i];

        do {
            size_t size = strcspn(text, ",");
            json_t *name = json_stringn(text, size);

            if (name == NULL) {
                return cli_fail(CLI_USAGE, "names and texts must be valid UTF-8");
            }
            /* For a single name, the server can tell which stages there are. */
            if ((options->n > 1 || strchr(options->items[i], ',') != NULL) &&
                !cli_is_pipeline_name(json_string_value(name))) {
                json_decref(name);
                return cli_fail(
                    CLI_USAGE,
                    "--to '%.80s' has an empty or invalid stage name: specify a list such as eu,us",
                    options->items[i]);
            }
            if (!json_list_has(*out, json_bytes(name))) {
                json_array_append(*out, name);
            }
            json_decref(name);
            text += size;
        } while (*text++ == ',');
    }
    return CLI_OK;
}

void cli_linked_print(const json_t *request)
{
    const json_t *promotions = json_object_get(request, "promotions");

    if (cli_wants_data()) {
        cli_print_data(request);
        return;
    }
    for (size_t i = 0; i < json_array_size(promotions); i++) {
        json_t *promotion = json_copy(json_array_get(promotions, i));

        (void)json_object_del(promotion, "linked"); /* They are all printed here. */
        if (!cli_plan_is_said(promotion)) {
            cli_promotion_print_result(promotion);
            printf("%s", cli_is_quiet() ? "" : "\n");
        }
        json_decref(promotion);
    }
    if (!cli_is_quiet()) {
        cli_line("%s", cli_text(request, "summary"));
    }
}

void cli_linked_report_commit(const json_t *promotion)
{
    if (json_object_get(promotion, "commit_error") != NULL) {
        cli_note("the promotion to %s could not be committed, and remains open: %s",
                 cli_text(promotion, "to"), cli_text(promotion, "commit_error"));
    }
}

/* --- deciding --------------------------------------------------------------------------------- */

bool cli_linked_may(const json_t *promotion, const char *verb)
{
    return json_list_has(json_object_get(json_object_get(promotion, "you"), "may"),
                         bytes_of_string(verb));
}

/* named: the promotion that the user named. */
static void report_left_out(const json_t *named, const json_t *promotion, const char *verb)
{
    const json_t *you = json_object_get(promotion, "you");
    const char *to = cli_text(promotion, "to");

    if (cli_is_brief() && strcmp(cli_text(named, "state"), cli_text(promotion, "state")) == 0 &&
        cli_promotion_is_closed(promotion)) {
        return; /* The decision is a repetition for both. */
    }
    if (cli_promotion_is_closed(promotion)) {
        cli_note("your decision does not apply to %s: that promotion is already %s", to,
                 cli_text(promotion, "state"));
    } else if (strcmp(verb, "cancel") == 0) {
        cli_note("your decision does not apply to %s: you may not cancel that promotion", to);
    } else {
        cli_note("your decision does not apply to %s: %s", to,
                 cli_text_or(you, "explanation", cli_text(you, "why_not")));
    }
}

int cli_linked_fetch(const struct cli_client *client, const json_t *promotion, const char *verb,
                     json_t **out)
{
    const json_t *links = json_object_get(promotion, "linked");
    json_int_t omitted = json_integer_value(json_object_get(promotion, "linked_omitted"));

    *out = json_array();
    for (size_t i = 0; i < json_array_size(links); i++) {
        const char *id = cli_text(json_array_get(links, i), "id");
        const struct cli_call call = {.method = "GET",
                                      .path = CLI_PATH("/api/v1/promotions/%s", id)};
        json_t *other = NULL;
        int code = cli_is_id(id) ? cli_fetch(client, &call, &other)
                                 : cli_fail(CLI_FAILED, "the server's response has no id");

        if (code != CLI_OK) {
            return code;
        }
        if (!cli_linked_may(other, verb)) {
            report_left_out(promotion, other, verb);
        } else if (cli_promotion_is_closed(promotion)) {
            cli_note("the linked promotion to %s is still open: to %s it, specify %s",
                     cli_text(other, "to"), verb, id);
        } else {
            json_array_append(*out, other);
        }
        json_decref(other);
    }
    if (omitted > 0) {
        cli_note("your decision does not apply to %lld linked promotion%s that you may not see, or "
                 "that the history no longer has",
                 (long long)omitted, cli_plural(omitted));
    }
    return CLI_OK;
}

int cli_linked_report_decisions(const json_t *answer)
{
    const json_t *results = json_object_get(answer, "linked_decisions");
    int code = CLI_OK;

    cli_linked_report_commit(answer);
    for (size_t i = 0; i < json_array_size(results); i++) {
        const json_t *result = json_array_get(results, i);
        const json_t *promotion = json_object_get(result, "promotion");

        cli_linked_report_commit(promotion);
        if (!json_is_true(json_object_get(result, "is_recorded"))) {
            code = cli_fail(strcmp(cli_text(result, "code"), "NOT_ELIGIBLE") == 0 ? CLI_BLOCKED
                                                                                  : CLI_CONFLICT,
                            "your decision was not recorded for %s: %s", cli_text(promotion, "to"),
                            cli_text(result, "message"));
        }
    }
    return code;
}
