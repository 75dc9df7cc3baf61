#include "cli/grants.h"

#include "base/bytes.h"
#include "base/json.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/output.h"
#include "cli/quantity.h"
#include "cli/report.h"
#include "cli/table.h"
#include "node/access/bindings.h"
#include "node/api/forms/form.h"
#include "store/catalog/access/rights.h"

json_t *cli_grants_read(const char *const *texts, size_t n)
{
    json_t *list = json_array();

    for (size_t i = 0; i < n; i++) {
        json_t *grant = form_grant_read(bytes_of_string(texts[i]));

        if (grant == NULL) {
            cli_fail(
                CLI_USAGE,
                "a grant must have the form ACTIONS:PATTERN, such as pull,push:dev/**, not '%s'",
                texts[i]);
            json_decref(list);
            return NULL;
        }
        json_array_append_new(list, grant);
    }
    return list;
}

int cli_add_grants(json_t *body, const char *key, const struct cli_list *list)
{
    return list->n == 0 ||
                   json_object_set_new(body, key, cli_grants_read(list->items, list->n)) == 0
               ? CLI_OK
               : CLI_USAGE;
}

/* Append ACTIONS:PATTERN. */
static void write_grant(struct buffer *out, const json_t *binding)
{
    char actions[128];

    cli_join(json_object_get(binding, "actions"), ",", actions, sizeof actions);
    buffer_print(out, "%s:%s", actions, cli_text_or(binding, "repositories", "?"));
}

/* The actions that a list of grants has for exactly this pattern, with those that they contain. */
static unsigned actions_at(const struct grant_list *list, struct bytes glob)
{
    unsigned actions = 0;

    for (size_t i = 0; i < list->n; i++) {
        actions |= bytes_equal(list->items[i].glob, glob) ? list->items[i].grant : 0;
    }
    return (actions & ACTION_PUSH) != 0 ? actions | ACTIONS_PUSH : actions;
}

/* texts: what less was read from. */
static int take(struct grant_list *list, const struct grant_list *less,
                const struct cli_list *texts)
{
    struct reason why;

    for (size_t i = 0; i < less->n; i++) {
        if ((less->items[i].grant & ~actions_at(list, less->items[i].glob)) != 0) {
            return cli_fail(CLI_FAILED,
                            "cannot remove %s: there is no such grant with exactly this pattern",
                            texts->items[i]);
        }
    }
    /* A pattern may stand in the list more than once. */
    for (size_t i = 0; i < less->n; i++) {
        const struct grant_list one = {.items = {less->items[i]}, .n = 1};

        while (grants_take(list, &one, &why) == OK) {
        }
    }
    return CLI_OK;
}

static int edit(json_t *body, const json_t *current, const json_t *asked,
                const struct cli_list *texts)
{
    struct grant_list list = {.n = 0}, more = {.n = 0}, less = {.n = 0};
    struct buffer packed;
    struct reason why;

    if (grants_read(current, "bindings", 0, &list, &why) != OK ||
        grants_read(asked, "more", 0, &more, &why) != OK ||
        grants_read(asked, "less", 0, &less, &why) != OK) {
        return cli_fail(CLI_USAGE, "%s", why.text);
    }
    if (take(&list, &less, texts) != CLI_OK) {
        return CLI_FAILED;
    }
    if (grants_add(&list, &more, &why) != OK) {
        return cli_fail(CLI_FAILED, "%s", why.text);
    }
    buffer_init(&packed, (size_t)2 * GRANTS_SIZE_MAX);
    grants_pack(&list, &packed);
    json_object_set_new(body, "bindings", grants_json(buffer_view(&packed), 0));
    buffer_release(&packed);
    return CLI_OK;
}

int cli_grants_edit(json_t *body, const json_t *current, const struct cli_list *more,
                    const struct cli_list *less)
{
    json_t *asked = json_object();
    int code = cli_add_grants(asked, "more", more);

    code = code != CLI_OK ? code : cli_add_grants(asked, "less", less);
    if (code == CLI_OK && json_object_size(asked) > 0) {
        code = edit(body, current, asked, less);
    }
    json_decref(asked);
    return code;
}

/* ACTIONS:PATTERN for each entry of before, as far as after lacks it. */
static json_t *entries_lost(const struct grant_list *before, const struct grant_list *after)
{
    json_t *lost = json_array();

    for (size_t i = 0; i < before->n; i++) {
        struct bytes glob = before->items[i].glob;
        json_t *names = action_names(before->items[i].grant & ~actions_at(after, glob));
        char actions[128];

        if (json_array_size(names) > 0) {
            cli_join(names, ",", actions, sizeof actions);
            json_array_append_new(lost, json_sprintf("%s:" BYTES_FMT, actions, BYTES_ARG(glob)));
        }
        json_decref(names);
    }
    return lost;
}

json_t *cli_grants_lost(const json_t *current, const json_t *body)
{
    struct grant_list before = {.n = 0}, after = {.n = 0};
    struct reason why;

    if (json_object_get(body, "bindings") == NULL ||
        grants_read(current, "bindings", 0, &before, &why) != OK ||
        grants_read(body, "bindings", 0, &after, &why) != OK) {
        return json_array();
    }
    return entries_lost(&before, &after);
}

bool cli_print_only_names(const json_t *list)
{
    for (size_t i = 0; cli_is_quiet() && i < json_array_size(list); i++) {
        cli_line("%s", cli_text(json_array_get(list, i), "name"));
    }
    return cli_is_quiet();
}

void cli_cell_grants(struct cli_table *table, const json_t *bindings)
{
    struct buffer text;

    buffer_init(&text, CLI_REPLY_MAX);
    for (size_t i = 0; i < json_array_size(bindings); i++) {
        const json_t *binding = json_array_get(bindings, i);
        const char *through = json_member_string(binding, "through");

        buffer_append_string(&text, i > 0 ? " " : "");
        write_grant(&text, binding);
        if (through != NULL) {
            buffer_print(&text, " (%s)", through);
        }
    }
    cli_table_cell(table, "%s", buffer_string(&text));
    buffer_release(&text);
}

void cli_grant_cells(struct cli_table *table, const char *prefix, const json_t *binding)
{
    struct buffer actions;
    json_t *action;
    size_t i;

    buffer_init(&actions, 256);
    json_array_foreach(json_object_get(binding, "actions"), i, action)
    {
        buffer_print(&actions, "%s%s", i > 0 ? "," : prefix,
                     json_is_string(action) ? json_string_value(action) : "?");
    }
    cli_table_cell(table, "%s", buffer_string(&actions));
    buffer_release(&actions);
    cli_table_cell(table, "%s", cli_text_or(binding, "repositories", "?"));
}

void cli_cell_person(struct cli_table *table, const json_t *account)
{
    cli_table_cell(table, "%s%s", cli_text_or(account, "person", "-"),
                   json_is_true(json_object_get(account, "person_removed")) ? " (removed)" : "");
}

void cli_cell_valid(struct cli_table *table, const json_t *key)
{
    if (!json_is_true(json_object_get(key, "valid"))) {
        cli_table_cell(table, "no");
        return;
    }
    cli_table_cell(table, "%s%s",
                   json_is_true(json_object_get(key, "pull_only")) ? "pull only" : "yes",
                   json_is_true(json_object_get(key, "ends_soon")) ? ", ends soon" : "");
}

void cli_cell_last_use(struct cli_table *table, const json_t *object)
{
    const json_t *last = json_object_get(object, "last_used");
    uint64_t since_ms = cli_time_of(json_object_get(object, "unused_since"));

    if (last == NULL) {
        cli_table_cell(table, "unknown");
    } else if (!json_is_null(last)) {
        cli_cell_time(table, last);
    } else if (since_ms != 0) {
        cli_table_cell(table, "not since %s", CLI_TIME(since_ms));
    } else {
        cli_table_cell(table, "never");
    }
}
