/* `caisson event list`: the event log, once or for as long as the command runs. */

#include "node/events/event.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/escape.h"
#include "base/json.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/follow.h"
#include "cli/limit_option.h"
#include "cli/output.h"
#include "cli/report.h"
#include "cli/table.h"
#include "node/events/formats.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

constexpr int PATH_SIZE = 6000;
constexpr int COLUMNS = 4;

static struct {
    const char *after;
    struct cli_list events, repositories;
    bool follows;
} given;

struct listing {
    const struct cli_client *client;
    struct buffer path;                /* With the filters. */
    char after[3 * EVENT_CURSOR_SIZE]; /* The cursor up to which everything is printed, encoded. */
    json_t *all; /* Gathers the events to print at the end; NULL: each is printed at once. */
    size_t most; /* It keeps only so many of the newest; 0: all. */
    bool has_headings;
    int64_t dropped;
};

/* --- printing --------------------------------------------------------------------------------- */

static void type_cell(struct cli_table *table, const json_t *value)
{
    struct bytes type = json_bytes(value), prefix = BYTES_LITERAL(EVENT_TYPE_PREFIX);

    type = bytes_starts_with(type, prefix) ? bytes_slice(type, prefix.size, type.size) : type;
    cli_table_cell(table, BYTES_FMT, BYTES_ARG(type));
}

static void sentence_cell(struct cli_table *table, const json_t *event)
{
    struct buffer text;

    buffer_init(&text, EVENT_SENTENCE_MAX + 1);
    event_sentence(&text, event);
    cli_table_cell(table, "%s", buffer_string(&text));
    buffer_release(&text);
}

static const struct cli_column columns[COLUMNS + 1] = {
    {"CURSOR", "id", .is_minor = true},
    {"TIME", "time", cli_cell_time},
    {"TYPE", "type", type_cell, .is_minor = true},
    {"EVENT", NULL, sentence_cell},
    {},
};

static void print_events(struct listing *listing, json_t *events)
{
    struct cli_table table;

    if (listing->all != NULL) {
        json_array_extend(listing->all, events);
        while (listing->most > 0 && json_array_size(listing->all) > listing->most) {
            json_array_remove(listing->all, 0);
        }
    } else if (cli_wants_data()) {
        for (size_t i = 0; i < json_array_size(events); i++) {
            json_dumpf(json_array_get(events, i), stdout, JSON_COMPACT | JSON_SORT_KEYS);
            putchar('\n');
        }
    } else if (json_array_size(events) > 0) {
        if (listing->has_headings) {
            cli_table_init(&table, COLUMNS, NULL);
        } else {
            cli_table_open(&table, columns);
        }
        listing->has_headings = true;
        for (size_t i = 0; i < json_array_size(events); i++) {
            cli_table_row(&table, columns, json_array_get(events, i));
        }
        cli_table_print(&table);
    }
    fflush(stdout);
}

/* --- reading ---------------------------------------------------------------------------------- */

/* Returns false if it is too long. */
static bool set_cursor(struct listing *listing, struct bytes cursor)
{
    struct buffer encoded;
    bool fits;

    buffer_init(&encoded, sizeof listing->after - 1);
    escape_append(&encoded, cursor);
    fits = buffer_status(&encoded) == OK;
    snprintf(listing->after, sizeof listing->after, BYTES_FMT, BYTES_ARG(buffer_view(&encoded)));
    buffer_release(&encoded);
    return fits;
}

static bool page_cb(void *data, const json_t *page)
{
    struct listing *listing = data;
    json_t *events = json_object_get(page, "events");

    print_events(listing, events);
    for (size_t i = 0; i < json_array_size(events); i++) {
        const json_t *event = json_array_get(events, i);

        if (strcmp(cli_text(event, "type"), EVENT_TYPE_PREFIX EVENT_DROPPED) == 0) {
            listing->dropped += json_member_int(json_object_get(event, "data"), "count", 0);
        }
    }
    if (json_member_bytes(page, "last").size > 0) {
        (void)set_cursor(listing, json_member_bytes(page, "last"));
    }
    return ferror(stdout) == 0;
}

static int print_all(struct listing *listing)
{
    struct cli_follow follow = {.client = listing->client,
                                .call = {.method = "GET",
                                         .path = buffer_string(&listing->path),
                                         .after = listing->after,
                                         .page_cb = page_cb,
                                         .data = listing},
                                .is_endless = given.follows};
    int code = cli_follow(&follow);

    if (code == CLI_OK && listing->most > 0) {
        cli_limited_log(columns, listing->all, NULL);
    } else if (code == CLI_OK && listing->all != NULL) {
        json_t *document = json_pack("{s:O}", "events", listing->all);

        cli_print_data(document);
        json_decref(document);
    } else if (code == CLI_OK && !cli_wants_data() && !listing->has_headings) {
        cli_table_list(columns, NULL);
    }
    if (code == CLI_OK && listing->dropped > 0 && given.after != NULL) {
        return cli_fail(CLI_FAILED, "the log no longer has %" PRId64 " event%s after this cursor",
                        listing->dropped, cli_plural(listing->dropped));
    }
    return code;
}

static void add_patterns(struct buffer *path, const char *key, const struct cli_list *patterns)
{
    for (size_t i = 0; i < patterns->n; i++) {
        buffer_print(path, "%c%s=", bytes_find(buffer_view(path), '?') < 0 ? '?' : '&', key);
        escape_append(path, bytes_of_string(patterns->items[i]));
    }
}

static int run_list(const struct cli_args *args)
{
    struct listing listing = {.client = args->client};
    int code;

    if (given.follows && cli_wants_yaml()) {
        return cli_fail(
            CLI_USAGE,
            "--follow supports only a table or -o json, which prints one object per line");
    }
    listing.most = given.follows || given.after != NULL ? 0 : cli_limit_default();
    listing.all = cli_wants_yaml() || listing.most > 0 ? json_array() : NULL;
    buffer_init(&listing.path, PATH_SIZE);
    buffer_append_string(&listing.path, "/api/v1/event-log");
    add_patterns(&listing.path, "events", &given.events);
    add_patterns(&listing.path, "repositories", &given.repositories);
    code = buffer_status(&listing.path) == OK &&
                   set_cursor(&listing, bytes_of_string(given.after != NULL ? given.after : ""))
               ? print_all(&listing)
               : cli_fail(CLI_USAGE, "the filter values are too long");
    buffer_release(&listing.path);
    json_decref(listing.all);
    return code;
}

static const struct cli_option options[] = {
    CLI_OPTION("--follow", given.follows),
    CLI_OPTION("--after", given.after),
    CLI_OPTION("--events", given.events),
    CLI_OPTION("--repositories", given.repositories),
    {},
};

const struct cli_command cli_event_commands[] = {
    {"event list", "show what happened to tags, promotions and settings",
     "Usage: caisson event list [OPTIONS]\n"
     "\n"
     "  --after CURSOR          only events after the one with this id, or after `now`\n"
     "  --follow                keep printing new events, also across a failover\n"
     "  --events PATTERN        only these types: image.tagged, 'promotion.*'\n"
     "  --repositories PATTERN  only events in these repositories: 'prod/**'\n"
     "\n"
     "Prints the events that you have permission to see, oldest first. With -o json,\n"
     "each line is a CloudEvent whose id is its cursor. The pattern options may be\n"
     "repeated. Without --follow, the exit code is 1 if the log no longer has all\n"
     "events after the cursor. Without --after and --follow, a terminal shows only the\n"
     "newest events, newest first.\n"
     "\n"
     "Examples:\n"
     "  caisson event list --events 'promotion.*'\n"
     "  caisson event list --follow --after now --repositories 'prod/**' -o json\n",
     CLI_ACTION(run_list, CLI_NONE("event list"), options)},
    {},
};
