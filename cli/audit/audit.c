/* `caisson audit ...`: who changed what, from where, and what it was before. */

#include "cli/audit/audit.h"

#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/escape.h"
#include "base/json.h"
#include "base/text/instant.h"
#include "base/text/letters.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/follow.h"
#include "cli/limit_option.h"
#include "cli/options.h"
#include "cli/output.h"
#include "cli/report.h"
#include "cli/table.h"
#include "cli/terminal.h"
#include "store/catalog/access/account_name.h"
#include "store/catalog/members.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

constexpr int PATH_MAX_SIZE = 4096;
constexpr int COLUMNS = 6;
#define ENTRIES  "/api/v1/audit/entries"
#define ACTIVITY "/api/v1/activity"
constexpr int SUMMARY_MAX = 240;   /* Bytes of a sentence in a terminal's table. */
constexpr int SENTENCE_MAX = 2048; /* More than the server sends. */
constexpr int DIGITS_SHOWN = 12;

enum filter { ACTOR, ACCOUNT, FROM, ACTION, OBJECT, FILTERS };

static const char *const filter_names[FILTERS] = {"actor", "account", "from", "action", "object"};

static struct {
    const char *since, *until, *limit, *filters[FILTERS];
    bool follows;
} given;

struct request {
    struct cli_client client;
    struct buffer path;                  /* With the filters. */
    char after[24];                      /* Number of the last entry read. */
    char cluster[CLUSTER_ID_DIGITS + 1]; /* The one whose numbers these are; "": not known yet. */
    struct cli_follow follow;
    size_t most; /* Entries to print; 0: all. */
    json_t *all; /* Gathers the entries for one document; NULL: each is printed when it comes. */
    bool has_headings;
    bool is_partial; /* It reads ACTIVITY. */
    bool is_cut;     /* The trail no longer has the beginning of what was asked for. */
};

/* Values may contain any character: "dev/web:1.0", "group:a b". */
static void add_query(struct buffer *path, const char *key, const char *value)
{
    buffer_print(path, "%c%s=", bytes_find(buffer_view(path), '?') < 0 ? '?' : '&', key);
    escape_append(path, bytes_of_string(value));
}

/* A duration ("1h") or a time. */
static int add_time(struct request *request, const char *key, const char *text)
{
    char utc[CLOCK_TEXT_MAX];
    struct reason why;
    uint64_t ms;

    if (instant_parse(bytes_of_string(text), clock_wall_ms(), &ms, &why) != OK) {
        return cli_fail(CLI_USAGE, "--%s: %s", key, why.text);
    }
    clock_format(ms, utc);
    add_query(&request->path, key, utc);
    return CLI_OK;
}

/* An empty trail for a person's name in another script would say that they did nothing. Actors such
 * as "mirror hub" are no accounts, so only what is not ASCII is judged. */
static int check_name(enum filter filter)
{
    const char *name = given.filters[filter];
    struct reason why;

    for (const char *at = name; at != NULL && *at != '\0'; at++) {
        if ((unsigned char)*at > 0x7f && account_name_check(bytes_of_string(name), &why) != OK) {
            return cli_fail(CLI_USAGE, "--%s: %s", filter_names[filter], why.text);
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

/* Cut each digest to its first digits, as in other tables: a word cannot wrap. */
static void shorten_digests(char *text)
{
    for (char *at = text; (at = strstr(at, "sha256:")) != NULL;) {
        size_t n;

        at += strlen("sha256:");
        n = strspn(at, "0123456789abcdef");
        if (n > DIGITS_SHOWN) {
            memmove(at + DIGITS_SHOWN, at + n, strlen(at + n) + 1);
        }
    }
}

static void change_cell(struct cli_table *table, const json_t *entry)
{
    char text[SENTENCE_MAX];

    snprintf(text, sizeof text, "%s", cli_text(entry, "sentence"));
    if (terminal_columns(STDOUT_FILENO) > 0) {
        shorten_digests(text);
        text[SUMMARY_MAX - 1] = '\0';
        letters_mark_cut(text, SUMMARY_MAX);
    }
    cli_table_cell(table, "%s", text);
}

static const struct cli_column list_columns[] = {
    {"ENTRY", "number", cli_cell_number},
    {"TIME", "time", cli_cell_time},
    {"BY", "actor", .is_minor = true},
    {"ACTION", "action", .is_minor = true},
    {"OBJECT", "object", .is_minor = true},
    {"CHANGE", NULL, change_cell},
    {},
};

void cli_audit_print(const json_t *entries)
{
    cli_table_list(list_columns, entries);
}

static void print_page(struct request *request, json_t *entries)
{
    struct cli_table table;

    if (request->all != NULL) {
        json_array_extend(request->all, entries);
    } else if (cli_wants_data()) {
        for (size_t i = 0; i < json_array_size(entries); i++) {
            print_json(json_array_get(entries, i));
        }
    } else {
        if (request->has_headings) {
            cli_table_init(&table, COLUMNS, NULL);
        } else {
            cli_table_open(&table, list_columns);
        }
        request->has_headings = true;
        for (size_t i = 0; i < json_array_size(entries); i++) {
            cli_table_row(&table, list_columns, json_array_get(entries, i));
        }
        cli_table_print(&table);
    }
    fflush(stdout);
}

/* --- reading ---------------------------------------------------------------------------------- */

static bool scope_page_cb(void *data, const json_t *page)
{
    *(bool *)data = strcmp(cli_text(page, "scope"), "teams") == 0;
    return false;
}

/* A team's leads and auditors are refused at ENTRIES, and read their part at ACTIVITY. A refusal
 * here is left to the request for the entries, and so is any failure if that will be retried. */
static int find_scope(const struct cli_client *client, bool *is_partial)
{
    const struct cli_call call = {.method = "GET",
                                  .path = ACTIVITY "?before=1",
                                  .is_quiet = given.follows,
                                  .most = 1,
                                  .page_cb = scope_page_cb,
                                  .data = is_partial};
    struct cli_reply reply;
    int code = cli_request(client, &call, &reply);

    cli_reply_release(&reply);
    return given.follows ? CLI_OK : code;
}

static void set_position(struct request *request, int64_t after)
{
    snprintf(request->after, sizeof request->after, "%" PRId64, after);
}

static bool page_cb(void *data, const json_t *page)
{
    struct request *request = data;
    json_t *entries = json_object_get(page, "entries");
    const json_t *cut = json_object_get(page, "cut");
    const char *cluster = cli_text(page, "cluster");

    if (request->cluster[0] == '\0') {
        snprintf(request->cluster, sizeof request->cluster, "%s", cluster);
    } else if (cluster[0] != '\0' && strcmp(cluster, request->cluster) != 0) {
        request->follow.is_over = true;
        return false;
    }
    if (cut != NULL) {
        request->is_cut = true;
        cli_note("the entries up to %s were removed from the audit trail (see caisson gc show)",
                 cli_text(cut, "time"));
    }
    if (json_array_size(entries) > 0) {
        print_page(request, entries);
    }
    if (json_is_integer(json_object_get(page, "last"))) {
        set_position(request, json_member_int(page, "last", 0));
    }
    return ferror(stdout) == 0;
}

/* The search backward for the first entry that --limit shows. */
struct search {
    size_t left;
    int64_t oldest; /* Number of the oldest entry found; 0: none. */
    int64_t before; /* Where the next page begins; 0: at the newest entry, or there is no more. */
};

static bool search_page_cb(void *data, const json_t *page)
{
    const json_t *entries = json_object_get(page, "entries");
    struct search *search = data;

    for (size_t i = 0; i < json_array_size(entries) && search->left > 0; i++, search->left--) {
        search->oldest = json_member_int(json_array_get(entries, i), "number", 0);
    }
    search->before = json_member_int(page, "last", 0);
    return false; /* The client can only page forward. */
}

/* Move the request's position to just before the newest `most` entries that match. */
static int skip_older(struct request *request)
{
    const char *path = buffer_string(&request->path);
    struct search search = {.left = request->most};

    do {
        const struct cli_call call = {.method = "GET",
                                      .path = CLI_PATH("%s%corder=newest&before=%" PRId64, path,
                                                       strchr(path, '?') == NULL ? '?' : '&',
                                                       search.before),
                                      .most = search.left,
                                      .page_cb = search_page_cb,
                                      .data = &search};
        int code = cli_fetch(&request->client, &call, NULL);

        if (code != CLI_OK) {
            return code;
        }
    } while (search.left > 0 && search.before > 0);
    set_position(request, search.left == 0 ? search.oldest - 1 : 0);
    return CLI_OK;
}

/* Print the entries after the request's position. */
static int print_all(struct request *request)
{
    int code;

    if (request->is_partial) {
        add_query(&request->path, "order", "oldest");
    }
    request->follow = (struct cli_follow){.client = &request->client,
                                          .call = {.method = "GET",
                                                   .path = buffer_string(&request->path),
                                                   .after = request->after,
                                                   .most = given.follows ? 0 : request->most,
                                                   .page_cb = page_cb,
                                                   .data = request},
                                          .is_endless = given.follows};
    code = cli_follow(&request->follow);
    if (request->follow.is_over) {
        return cli_fail(CLI_FAILED,
                        "the cluster was taken over, recovered or restored, so its audit trail may "
                        "differ from the entries above: run the command again, with --since set to "
                        "a time before that");
    }
    return code == CLI_OK && request->is_cut && given.since != NULL ? CLI_FAILED : code;
}

static void print_gathered(const struct request *request)
{
    json_t *document = json_pack("{s:O}", "entries", request->all);

    if (request->is_partial) {
        json_object_set_new(document, "partial", json_true());
    }
    if (cli_wants_data()) {
        cli_print_data(document);
    } else {
        cli_limited_log(list_columns, request->all, given.limit);
    }
    json_decref(document);
}

static const struct cli_option options[] = {
    CLI_OPTION("--follow", given.follows),         CLI_DURATION_OPTION("--since", given.since),
    CLI_DURATION_OPTION("--until", given.until),   CLI_OPTION("--limit", given.limit),
    CLI_OPTION("--actor", given.filters[ACTOR]),   CLI_OPTION("--account", given.filters[ACCOUNT]),
    CLI_OPTION("--from", given.filters[FROM]),     CLI_OPTION("--action", given.filters[ACTION]),
    CLI_OPTION("--object", given.filters[OBJECT]), {},
};

/* Put the route before the query, which is all that the path has so far. */
static int choose_route(struct request *request)
{
    struct buffer query = request->path;
    /* Only those who read all entries see addresses. */
    int code = given.filters[FROM] == NULL ? find_scope(&request->client, &request->is_partial)
                                           : CLI_OK;

    buffer_init(&request->path, (size_t)2 * PATH_MAX_SIZE);
    buffer_print(&request->path, "%s%s", request->is_partial ? ACTIVITY : ENTRIES,
                 buffer_string(&query));
    buffer_release(&query);
    if (request->is_partial) {
        cli_note("this list is partial: it has your own actions, your teams' settings, and the "
                 "promotions and deletions that you may see; the whole trail needs audit:**");
    }
    return code;
}

static int run_list(const struct cli_args *args)
{
    struct request request = {.client = *args->client, .after = "0"};
    int code = check_name(ACTOR);

    code = code != CLI_OK ? code : check_name(ACCOUNT);
    if (given.follows && cli_wants_yaml()) {
        return cli_fail(
            CLI_USAGE,
            "--follow supports only a table or -o json, which prints one object per line");
    }
    if (cli_wants_yaml() || ((cli_wants_data() || cli_is_brief()) && !given.follows)) {
        request.all = json_array();
    }
    buffer_init(&request.path, PATH_MAX_SIZE);
    for (size_t i = 0; i < FILTERS; i++) {
        if (given.filters[i] != NULL) {
            add_query(&request.path, filter_names[i], given.filters[i]);
        }
    }
    if (code == CLI_OK && given.since != NULL) {
        code = add_time(&request, "since", given.since);
    }
    if (code == CLI_OK && given.until != NULL) {
        code = given.follows ? cli_fail(CLI_USAGE, "--follow cannot be combined with --until")
                             : add_time(&request, "until", given.until);
    }
    if (!cli_wants_data()) {
        add_query(&request.path, "sentences", "true");
    }
    if (code == CLI_OK && buffer_status(&request.path) != OK) {
        code = cli_fail(CLI_USAGE, "the filter values are too long");
    }
    if (code == CLI_OK && (given.limit != NULL || !given.follows)) {
        code = cli_limit_read(given.limit, &request.most);
    }
    code = code != CLI_OK ? code : choose_route(&request);
    if (code == CLI_OK && request.most > 0) {
        code = skip_older(&request);
    }
    if (code == CLI_OK) {
        code = print_all(&request);
    }
    if (request.all != NULL && (code == CLI_OK || request.is_cut)) {
        print_gathered(&request);
    } else if (code == CLI_OK && !request.has_headings) {
        cli_table_list(list_columns, NULL);
    }
    json_decref(request.all);
    buffer_release(&request.path);
    return code;
}

/* --- one entry -------------------------------------------------------------------------------- */

/* Any value as words. */
static void add_value(struct buffer *text, const json_t *value)
{
    const char *key, *comma = "";
    json_t *member;

    if (json_is_string(value) && json_string_value(value)[0] == '{' &&
        json_parse(bytes_of_string(json_string_value(value)), CLI_REPLY_MAX, &member, NULL) == OK) {
        add_value(text, member); /* The trail has some settings as the text that was stored. */
        json_decref(member);
    } else if (json_is_string(value)) {
        buffer_append_string(text, json_string_value(value));
    } else if (json_is_boolean(value)) {
        buffer_append_string(text, json_is_true(value) ? "yes" : "no");
    } else if (json_is_number(value)) {
        buffer_print(text, "%.16g", json_number_value(value));
    }
    for (size_t i = 0; i < json_array_size(value); i++) {
        buffer_append_string(text, i > 0 ? " " : "");
        add_value(text, json_array_get(value, i));
    }
    json_object_foreach((json_t *)(uintptr_t)value, key, member)
    {
        buffer_print(text, "%s%s=", comma, key);
        add_value(text, member);
        comma = " ";
    }
}

/* "members: ann bob"; nothing if the value is empty. */
static void add_member(struct buffer *text, const char *key, const json_t *value)
{
    size_t start = text->size, empty;

    buffer_print(text, "%s%s: ", start > 0 ? "; " : "", key);
    empty = text->size;
    add_value(text, value);
    if (text->size == empty) {
        buffer_set_size(text, start);
    }
}

static void words_cell(struct cli_table *table, const json_t *value)
{
    struct buffer text;
    const char *key;
    json_t *member;

    buffer_init(&text, CLI_REPLY_MAX);
    json_object_foreach((json_t *)(uintptr_t)value, key, member)
    {
        add_member(&text, key, member);
    }
    cli_table_cell(table, "%s", buffer_string(&text));
    buffer_release(&text);
}

static int run_show(const struct cli_args *args)
{
    static const struct cli_column fields[] = {
        {"Entry", "number", cli_cell_number},
        {"Change", "sentence"},
        {"Time", "time"},
        {"By", "actor"},
        {"Vote", "vote", words_cell},
        {"From", "from"},
        {"Job", "origin", words_cell},
        {"Action", "action"},
        {"Object", "object"},
        {"Before", "before", words_cell},
        {"After", "after", words_cell},
        {"Details", "details", words_cell},
        {},
    };
    const json_t *entry;
    bool is_partial = false;
    json_t *page;
    uint64_t number;
    int code;

    if (bytes_to_uint(bytes_of_string(args->items[0]), &number) != OK || number == 0) {
        return cli_usage(args);
    }
    code = find_scope(args->client, &is_partial);
    if (code != CLI_OK) {
        return code;
    }
    code =
        cli_fetch(args->client,
                  &(struct cli_call){"GET",
                                     CLI_PATH("%s?order=oldest%s", is_partial ? ACTIVITY : ENTRIES,
                                              cli_wants_data() ? "" : "&sentences=true"),
                                     .after = CLI_PATH("%" PRIu64, number - 1), .most = 1},
                  &page);
    entry = json_array_get(json_object_get(page, "entries"), 0);
    if (code == CLI_OK && (uint64_t)json_member_int(entry, "number", 0) != number) {
        code = cli_fail(CLI_FAILED, "there is no entry %" PRIu64 " that you have permission to see",
                        number);
    } else if (code == CLI_OK && cli_wants_data()) {
        cli_print_data(entry);
    } else if (code == CLI_OK) {
        cli_fields_print(fields, entry);
    }
    json_decref(page);
    return code;
}

const struct cli_command cli_audit_commands[] = {
    {"audit list", "list who changed what, and when",
     "Usage: caisson audit list [OPTIONS]\n"
     "\n"
     "  --since TIME     only entries since a time (2026-11-23) or a duration ago (1h)\n"
     "  --until TIME     only entries before this time\n"
     "  --actor NAME     only actions by this user\n"
     "  --account NAME   only what this user or robot did, and what was done to it\n"
     "  --from ADDRESS   only requests from this IP address\n"
     "  --action ACTION  only this action, such as user.changed or tag.removed\n"
     "  --object NAME    only this object: alice, dev/web:1.0 or a promotion id; a\n"
     "                   repository's name also finds the promotions into it\n"
     "  --limit N        only the N newest entries that match\n"
     "  --follow         keep printing new entries; JSON has one object per line\n"
     "\n"
     "Prints the audit trail, oldest entries first. A terminal shows only the newest\n"
     "entries, newest first, unless you use --follow. Long changes are shortened. To\n"
     "see an entry in full, use `caisson audit show`.\n"
     "\n"
     "Examples:\n"
     "  caisson audit list --since 1h\n"
     "  caisson audit list --follow --action user.changed\n",
     CLI_ACTION(run_list,
                {0, 0, "this command accepts no arguments: see caisson audit list --help"},
                options)},
    {"audit show", "show one entry of the audit trail in full",
     "Usage: caisson audit show ENTRY\n"
     "\n"
     "Example:\n"
     "  caisson audit show 42\n",
     CLI_ACTION(run_show, {1, 1, "specify one entry by its number in `caisson audit list`"})},
    {},
};
