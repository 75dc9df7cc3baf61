/* `caisson audit`: who changed what, from where, and what it was before. */

#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/escape.h"
#include "base/json.h"
#include "base/text/instant.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/output.h"
#include "cli/report.h"
#include "cli/table.h"
#include "store/catalog/access/account_name.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define PATH_MAX_SIZE 4096
#define POLL_US       (500 * 1000)
#define COLUMNS       6

enum filter { ACTOR, FROM, ACTION, OBJECT, FILTERS };

static const char *const filter_names[FILTERS] = {"actor", "from", "action", "object"};

static struct {
    const char *since, *filters[FILTERS];
    bool follows;
} given;

struct request {
    struct cli_client client;
    struct buffer path; /* With the filters. */
    int64_t after;      /* Number of the last entry read. */
    bool has_headings;
    bool is_cut; /* The trail no longer has the beginning of what was asked for. */
};

/* Values may contain any character: "dev/web:1.0", "group:a b". */
static void add_query(struct buffer *path, const char *key, const char *value)
{
    buffer_print(path, "%c%s=", bytes_find(buffer_view(path), '?') < 0 ? '?' : '&', key);
    escape_append(path, bytes_of_string(value));
}

/* A duration ("1h") or a time. */
static int add_since(struct request *request)
{
    char utc[CLOCK_TEXT_MAX];
    struct reason why;
    uint64_t ms;

    if (instant_parse(bytes_of_string(given.since), clock_wall_ms(), &ms, &why) != OK) {
        return cli_fail(CLI_USAGE, "--since: %s", why.text);
    }
    clock_format(ms, utc);
    add_query(&request->path, "since", utc);
    return CLI_OK;
}

/* An empty trail for a person's name in another script would say that they did nothing. Actors such
 * as "mirror hub" are no accounts, so only what is not ASCII is judged. */
static int check_actor(const char *actor)
{
    struct reason why;

    for (const char *at = actor; at != NULL && *at != '\0'; at++) {
        if ((unsigned char)*at > 0x7f && account_name_check(bytes_of_string(actor), &why) != OK) {
            return cli_fail(CLI_USAGE, "--actor: %s", why.text);
        }
    }
    return CLI_OK;
}

/* --- printing --------------------------------------------------------------------------------- */

/* Decisions about promotions have details instead of before and after. */
static void print_json(const json_t *entry)
{
    static const char *const keys[] = {"time",   "actor",  "from", "action",
                                       "object", "before", "after"};
    json_t *line = json_object(), *details = json_object_get(entry, "details");
    json_t *origin = json_object_get(entry, "origin");

    for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
        json_object_set(line, keys[i], json_object_get(entry, keys[i]));
    }
    if (json_object_size(details) > 0) {
        json_object_set(line, "details", details);
    }
    if (json_is_object(origin)) {
        json_object_set(line, "origin", origin);
    }
    json_dumpf(line, stdout, JSON_COMPACT);
    putchar('\n');
    json_decref(line);
}

static void add_document(struct buffer *text, const char *before, const json_t *document)
{
    if (json_object_size(document) > 0) {
        buffer_append_string(text, text->size > 0 ? before : "");
        json_write(text, document);
    }
}

static void add_row(struct cli_table *table, const json_t *entry)
{
    struct buffer change;

    buffer_init(&change, CLI_REPLY_MAX);
    add_document(&change, "", json_object_get(entry, "before"));
    add_document(&change, " -> ", json_object_get(entry, "after"));
    add_document(&change, " ", json_object_get(entry, "details"));
    cli_table_cell(table, "%s", cli_text(entry, "time"));
    cli_table_cell(table, "%s", cli_text(entry, "actor"));
    cli_table_cell(table, "%s", cli_text(entry, "from"));
    cli_table_cell(table, "%s", cli_text(entry, "action"));
    cli_table_cell(table, "%s", cli_text(entry, "object"));
    cli_table_cell(table, "%s", buffer_string(&change));
    buffer_release(&change);
}

static void print_page(struct request *request, const json_t *entries)
{
    static const char *const headings[COLUMNS] = {"TIME",   "BY",     "FROM",
                                                  "ACTION", "OBJECT", "BEFORE -> AFTER"};
    bool is_json = cli_wants_data();
    struct cli_table table = {0};
    const json_t *entry;
    size_t i;

    if (!is_json) {
        cli_table_init(&table, COLUMNS, request->has_headings ? NULL : headings);
        request->has_headings = true;
    }
    json_array_foreach((json_t *)(uintptr_t)entries, i, entry)
    {
        if (is_json) {
            print_json(entry);
        } else {
            add_row(&table, entry);
        }
    }
    if (!is_json) {
        cli_table_print(&table);
    }
    fflush(stdout);
}

/* --- reading ---------------------------------------------------------------------------------- */

static bool page_cb(void *data, const json_t *page)
{
    struct request *request = data;
    const json_t *entries = json_object_get(page, "entries");
    const json_t *cut = json_object_get(page, "cut");

    if (cut != NULL) {
        request->is_cut = true;
        cli_note("the entries until %s were cut from the audit trail (see caisson gc settings)",
                 cli_text(cut, "time"));
    }
    if (json_array_size(entries) > 0) {
        print_page(request, entries);
    }
    request->after = json_member_int(page, "last", request->after);
    return ferror(stdout) == 0;
}

/* Print the entries after the last one read, page by page. */
static int print_new(struct request *request, bool is_repeated)
{
    char after[24];
    const struct cli_call call = {.method = "GET",
                                  .path = buffer_string(&request->path),
                                  .is_repeated = is_repeated,
                                  .after = after,
                                  .page_cb = page_cb,
                                  .data = request};
    json_t *last;
    int code;

    snprintf(after, sizeof after, "%" PRId64, request->after);
    code = cli_fetch(&request->client, &call, &last);
    json_decref(last);
    return ferror(stdout) == 0 ? code : CLI_FAILED;
}

/* A node may be down for a while; the next answer continues after the last entry read. */
static int print_all(struct request *request)
{
    int code = print_new(request, false);

    while (given.follows && (code == CLI_OK || code == CLI_NO_QUORUM)) {
        usleep(POLL_US);
        code = print_new(request, code != CLI_OK);
    }
    return code == CLI_OK && request->is_cut && given.since != NULL ? CLI_FAILED : code;
}

static const struct cli_option options[] = {
    CLI_OPTION("--follow", given.follows),
    CLI_OPTION("--since", given.since),
    CLI_OPTION("--actor", given.filters[ACTOR]),
    CLI_OPTION("--from", given.filters[FROM]),
    CLI_OPTION("--action", given.filters[ACTION]),
    CLI_OPTION("--object", given.filters[OBJECT]),
    {0},
};

static int run_audit(const struct cli_args *args)
{
    struct request request = {.client = *args->client};
    int code = check_actor(given.filters[ACTOR]);

    buffer_init(&request.path, PATH_MAX_SIZE);
    buffer_append_string(&request.path, "/api/v1/audit/entries");
    for (size_t i = 0; i < FILTERS; i++) {
        if (given.filters[i] != NULL) {
            add_query(&request.path, filter_names[i], given.filters[i]);
        }
    }
    if (code == CLI_OK && given.since != NULL) {
        code = add_since(&request);
    }
    if (code == CLI_OK && buffer_status(&request.path) != OK) {
        code = cli_fail(CLI_USAGE, "these values are too long");
    }
    if (code == CLI_OK) {
        code = print_all(&request);
    }
    buffer_release(&request.path);
    return code;
}

const struct cli_command cli_audit_commands[] = {
    {"audit", CLI_KEPT, "show who changed what, from where, and what it was before",
     "Usage: caisson audit [--follow] [--since TIME] [OPTIONS]\n"
     "\n"
     "Prints the audit trail, oldest entries first. With -o json each line is an object with "
     "time,\n"
     "actor, from, action, object, before and after.\n"
     "\n"
     "  --follow         keep printing new entries, until the command is stopped\n"
     "  --since TIME     only the last 90s, 1h or 7d, or from 2026-11-23T18:00:00Z on\n"
     "  --actor NAME     only actions of this user\n"
     "  --from ADDRESS   only requests from this IP address\n"
     "  --action ACTION  such as user.changed, tag.removed or promotion.committed\n"
     "  --object NAME    such as alice, dev/web:1.0 or the id of a promotion\n"
     "\n"
     "Examples:\n"
     "  caisson audit --since 1h\n"
     "  caisson audit --follow -o json --action user.changed\n",
     CLI_ACTION(run_audit, {0, 0, "this command takes no names: see caisson audit --help"},
                options)},
    {0},
};
