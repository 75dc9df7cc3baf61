#include "cli/access/repository_access.h"

#include "base/bytes.h"
#include "base/json.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/image_argument.h"
#include "cli/output.h"
#include "cli/report.h"
#include "cli/table.h"

#include <string.h>

constexpr size_t CELL_MAX = 64 * 1024;

static bool has(const json_t *actions, const char *name)
{
    for (size_t i = 0; i < json_array_size(actions); i++) {
        if (bytes_equal_string(json_bytes(json_array_get(actions, i)), name)) {
            return true;
        }
    }
    return false;
}

static void pull_cell(struct cli_table *table, const json_t *actions)
{
    cli_table_cell(table, "%s", has(actions, "pull") ? "yes" : "no");
}

static void approve_cell(struct cli_table *table, const json_t *actions)
{
    cli_table_cell(table, "%s", has(actions, "approve") ? "yes" : "no");
}

/* Without all of push, the parts of it that change the repository. */
static void push_cell(struct cli_table *table, const json_t *actions)
{
    static const char *const parts[] = {"add", "retag", "delete", "attach"};
    struct buffer text;

    buffer_init(&text, CELL_MAX);
    for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++) {
        if (has(actions, parts[i])) {
            buffer_print(&text, "%s%s", text.size > 0 ? "," : "", parts[i]);
        }
    }
    cli_table_cell(table, "%s",
                   has(actions, "push") ? "yes"
                   : text.size > 0      ? buffer_string(&text)
                                        : "no");
    buffer_release(&text);
}

static void append_grants(struct buffer *text, const json_t *grants, const char *prefix)
{
    for (size_t i = 0; i < json_array_size(grants); i++) {
        const json_t *grant = json_array_get(grants, i);
        const char *through = json_member_string(grant, "through");
        char actions[128];

        cli_join(json_object_get(grant, "actions"), ",", actions, sizeof actions);
        buffer_print(text, "%s%s%s:%s", text->size > 0 ? "; " : "", prefix, actions,
                     cli_text(grant, "repositories"));
        if (through != NULL) {
            buffer_print(text, " (%s)", through);
        }
    }
}

static void grants_cell(struct cli_table *table, const json_t *account)
{
    struct buffer text;

    buffer_init(&text, CELL_MAX);
    append_grants(&text, json_object_get(account, "grants"), "");
    append_grants(&text, json_object_get(account, "deny"), "not ");
    if (json_is_true(json_object_get(account, "pull_only"))) {
        buffer_print(&text, "; its key is pull only");
    }
    cli_table_cell(table, "%s", text.size > 0 ? buffer_string(&text) : "-");
    buffer_release(&text);
}

static void print_notes(const json_t *reply)
{
    const char *repository = cli_text(reply, "repository"), *open = cli_text(reply, "open_to");

    if (!json_is_true(json_object_get(reply, "accepts_pushes"))) {
        cli_note("%s accepts no pushes from anybody; `caisson access why push %s` has details",
                 repository, repository);
    }
    if (strcmp(open, "everybody") == 0 || strcmp(open, "loopback") == 0) {
        cli_note("this registry is open: clients %sneed neither a login nor a grant",
                 strcmp(open, "loopback") == 0 ? "on a node's own machine " : "");
    }
}

static void print_accounts(const json_t *reply)
{
    static const struct cli_column columns[] = {
        {"SUBJECT", "name"},
        {"KIND", "kind", .is_minor = true},
        {"PULL", "actions", pull_cell},
        {"PUSH", "actions", push_cell},
        {"APPROVE", "actions", approve_cell},
        {"GRANTS", NULL, grants_cell},
        {},
    };
    const json_t *anonymous = json_object_get(reply, "anonymous");
    const json_t *accounts = json_object_get(reply, "accounts");
    struct cli_table table;

    cli_table_open(&table, columns);
    if (json_array_size(json_object_get(anonymous, "grants")) > 0) {
        cli_table_row(&table, columns, anonymous);
    }
    for (size_t i = 0; i < json_array_size(accounts); i++) {
        cli_table_row(&table, columns, json_array_get(accounts, i));
    }
    cli_table_print(&table);
    print_notes(reply);
}

int cli_repository_access_list(const struct cli_client *client, const char *text)
{
    struct cli_image image;
    int code = cli_image_split(client, text, &image);

    if (code != CLI_OK) {
        return code;
    }
    if (image.tag[0] != '\0' || image.digest[0] != '\0') {
        return cli_fail(CLI_USAGE, "permissions apply to a whole repository: specify %s",
                        image.repository);
    }
    return cli_get(client, CLI_PATH("/api/v1/access/repository?repository=%s", image.repository),
                   print_accounts);
}
