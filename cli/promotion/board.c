#include "cli/promotion/board.h"

#include "base/bytes.h"
#include "base/json.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/limit_option.h"
#include "cli/output.h"
#include "cli/promotion/ids.h"
#include "cli/promotion/promotion.h"
#include "cli/promotion/stage_argument.h"
#include "cli/quantity.h"
#include "cli/report.h"
#include "cli/table.h"

#include <stdio.h>
#include <string.h>

/* node/api/lists/board.c decides what the cells say; docs/openapi.yaml describes its members. */

constexpr int STAGES_ACROSS = 6; /* A pipeline with more stages continues in another table. */
constexpr int CELL_MAX = 1024;

/* --- reading ---------------------------------------------------------------------------------- */

/* Add the promotions that match the query to the board, under this key. All are read, since some
 * blocked ones are removed again. */
static int add_promotions(const struct cli_client *client, const char *pipeline, const char *query,
                          json_t *board, const char *key)
{
    struct cli_call call = {.method = "GET"};
    char path[CLI_URL_MAX];
    json_t *answer;
    int code;

    call.path = cli_path(path, "/api/v1/promotions?order=newest&%s%s%s", query,
                         pipeline != NULL ? "&pipeline=" : "", pipeline != NULL ? pipeline : "");
    code = cli_fetch(client, &call, &answer);
    json_object_set(board, key, json_object_get(answer, "promotions"));
    json_decref(answer);
    return code;
}

/* The services in open promotions come first. The server lists these a second time by name. */
static json_t *moving_first(const json_t *answer)
{
    static const char *const keys[] = {"moving", "images"};
    json_t *rows = json_array(), *seen = json_object(), *row;
    size_t i;

    for (size_t k = 0; k < sizeof keys / sizeof keys[0]; k++) {
        json_array_foreach(json_object_get(answer, keys[k]), i, row)
        {
            if (json_object_get(seen, cli_text(row, "name")) == NULL) {
                json_object_set_new(seen, cli_text(row, "name"), json_true());
                json_array_append(rows, row);
            }
        }
    }
    json_decref(seen);
    return rows;
}

/* Everybody can list the pipelines. Those in which the user sees no service are left out. */
static int add_pipeline(const struct cli_client *client, const char *name, json_t *pipelines)
{
    const struct cli_call call = {.method = "GET",
                                  .path = CLI_PATH("/api/v1/board?pipeline=%s", name),
                                  .most = cli_limit_default()};
    json_t *answer, *services;
    int code = cli_fetch(client, &call, &answer);

    if (code != CLI_OK) {
        return code;
    }
    services = moving_first(answer);
    if (json_array_size(services) > 0) {
        json_array_append_new(pipelines,
                              json_pack("{s:s, s:O*, s:O}", "pipeline", name, "stages",
                                        json_object_get(answer, "stages"), "services", services));
    }
    json_decref(services);
    json_decref(answer);
    return CLI_OK;
}

static void remove_listed(json_t *promotions, const json_t *listed)
{
    for (size_t i = json_array_size(promotions); i > 0; i--) {
        if (cli_find(listed, "id", cli_text(json_array_get(promotions, i - 1), "id")) != NULL) {
            json_array_remove(promotions, i - 1);
        }
    }
}

static int read_board(const struct cli_client *client, const char *pipeline, json_t *board)
{
    json_t *pipelines = json_array(), *names;
    int code = cli_pipelines_find(client, pipeline, NULL, NULL, &names);

    json_object_set_new(board, "pipelines", pipelines);
    for (size_t i = 0; i < json_array_size(names) && code == CLI_OK; i++) {
        code = add_pipeline(client, json_string_value(json_array_get(names, i)), pipelines);
    }
    json_decref(names);
    if (code != CLI_OK) {
        return code;
    }
    code = add_promotions(client, pipeline, "state=open&waits_for=me", board, "waiting_for_you");
    code = code != CLI_OK ? code
                          : add_promotions(client, pipeline, "state=blocked", board, "blocked");
    remove_listed(json_object_get(board, "blocked"), json_object_get(board, "waiting_for_you"));
    return code;
}

/* --- promotions ------------------------------------------------------------------------------- */

/* "; warning from size, scan", for the ids of gates that fail without stopping the promotion. */
static void write_warned(struct buffer *out, const json_t *ids)
{
    char text[CLI_PROMOTION_TEXT_MAX];

    cli_join(ids, ", ", text, sizeof text);
    buffer_print(out, "%s%s", text[0] != '\0' ? "; warning from " : "", text);
}

static void needs_cell(struct cli_table *table, const json_t *promotion)
{
    bool is_last =
        json_is_true(json_object_get(json_object_get(promotion, "you"), "approval_finishes"));
    json_t *warned = json_array(), *gate;
    struct buffer text;
    size_t i;

    json_array_foreach(json_object_get(promotion, "gates"), i, gate)
    {
        if (strcmp(cli_text(gate, "result"), "warn") == 0) {
            json_array_append(warned, json_object_get(gate, "id"));
        }
    }
    buffer_init(&text, CELL_MAX);
    buffer_append_string(&text, is_last ? "only your approval" : CLI_PROMOTION_WAITS(promotion));
    write_warned(&text, warned);
    cli_table_cell(table, "%s", buffer_string(&text));
    buffer_release(&text);
    json_decref(warned);
}

static void print_promotions(const char *title, const json_t *list)
{
    static const struct cli_column columns[] = {
        {"PROMOTION", "id"},
        {"PIPELINE", "pipeline"},
        {"IMAGE", .cell = cli_promotion_image_cell},
        {"NEEDS", .cell = needs_cell},
        {"AGE", "created", cli_cell_age, .is_minor = true},
        {"BY", "requester", .is_minor = true},
        {},
    };

    if (json_array_size(list) > 0) {
        cli_line("%s", title);
        cli_ids_shorten(list, "id", CLI_ID_SHORT);
        cli_limited_list(columns, list, NULL);
        printf("\n");
    }
}

/* --- services down, stages across ------------------------------------------------------------- */

/* image: a tag or a promotion of a cell. */
static void write_version(struct buffer *out, const json_t *image)
{
    const char *version = json_member_string(image, "version");

    if (version != NULL) {
        buffer_append_string(out, version);
    } else {
        buffer_print(out, "%.*s", CLI_DIGEST_SHORT, cli_text(image, "digest"));
    }
}

static void write_other_channel(struct buffer *out, const json_t *channel, const json_t *current)
{
    if (strcmp(cli_text(channel, "digest"), cli_text(current, "digest")) != 0) {
        buffer_print(out, ", %s=", cli_text(channel, "tag"));
        write_version(out, channel);
    }
}

/* "1.5.0", followed by the channels that point to other versions: "1.5.0, stable=1.4.0". */
static void write_current(struct buffer *out, const json_t *cell)
{
    const json_t *current = json_object_get(cell, "current"), *channel;
    size_t i;

    current = json_is_object(current) ? current : json_object_get(cell, "newest");
    if (!json_is_object(current)) {
        buffer_append_string(out, "-");
        return;
    }
    write_version(out, current);
    if (strcmp(cli_text(current, "state"), "withdrawn") == 0) {
        buffer_append_string(out, " (withdrawn)");
    }
    json_array_foreach(json_object_get(current, "channels"), i, channel)
    {
        write_other_channel(out, channel, current);
    }
}

/* A rollback may only take images out of a repository. */
static bool is_withdrawal(const json_t *promotion)
{
    const char *digest = cli_text(promotion, "digest");

    return json_member_string(promotion, "tag") == NULL &&
           (cli_find(json_object_get(promotion, "withdrawn"), "digest", digest) != NULL ||
            cli_find(json_object_get(promotion, "deleted_tags"), "digest", digest) != NULL);
}

/* " -> 1.6.0 (0 of 1 approval)" for the newest open promotion that changes the service. Returns
 * false if there is none. */
static bool write_coming(struct buffer *out, const json_t *promotions)
{
    const json_t *promotion;
    size_t i, n = 0;

    json_array_foreach(promotions, i, promotion)
    {
        if (!json_is_true(json_object_get(promotion, "is_unchanged")) && ++n == 1) {
            buffer_append_string(out, is_withdrawal(promotion) ? " -> withdraw " : " -> ");
            write_version(out, promotion);
            buffer_print(out, " (%s", cli_text(promotion, "short"));
            write_warned(out, json_object_get(promotion, "warned"));
            buffer_append_string(out, ")");
        }
    }
    if (n > 1) {
        buffer_print(out, " and %zu more", n - 1);
    }
    return n > 0;
}

static void add_cell(struct cli_table *table, const json_t *service, const json_t *stage,
                     const json_t *cell)
{
    struct buffer text;

    buffer_init(&text, CELL_MAX);
    if (json_list_has(json_object_get(service, "hidden_in"), json_member_bytes(stage, "name"))) {
        buffer_append_string(&text, "(no permission)");
    } else {
        write_current(&text, cell);
    }
    if (!write_coming(&text, json_object_get(cell, "promotions")) &&
        json_is_true(json_object_get(cell, "is_behind"))) {
        buffer_print(&text, " (behind %s)", cli_text(stage, "from"));
    }
    cli_table_cell(table, "%s", buffer_string(&text));
    buffer_release(&text);
}

/* Print the stages from this position on, as far as one table takes them. */
static void print_stages(const json_t *pipeline, size_t first)
{
    const json_t *stages = json_object_get(pipeline, "stages");
    const json_t *services = json_object_get(pipeline, "services");
    size_t left = json_array_size(stages) - first, n = left < STAGES_ACROSS ? left : STAGES_ACROSS;
    const char *headings[1 + STAGES_ACROSS] = {"SERVICE"};
    struct cli_table table;

    for (size_t k = 0; k < n; k++) {
        headings[1 + k] = cli_text(json_array_get(stages, first + k), "name");
    }
    cli_table_init(&table, 1 + n, headings);
    for (size_t i = 0; i < cli_limit_rows(services, NULL); i++) {
        const json_t *service = json_array_get(services, i);

        cli_table_cell(&table, "%s", cli_text(service, "name"));
        for (size_t k = first; k < first + n; k++) {
            add_cell(&table, service, json_array_get(stages, k),
                     json_array_get(json_object_get(service, "cells"), k));
        }
    }
    cli_table_print(&table);
}

static void print_freeze(const json_t *stage, const json_t *freeze)
{
    const char *repositories = cli_text(freeze, "repositories");
    const char *what = repositories[0] != '\0' ? repositories : cli_text(stage, "name");
    const json_t *until = json_object_get(freeze, "until");
    bool is_pause = strcmp(cli_text(freeze, "kind"), "automatic") == 0;
    bool is_scheduled = json_is_true(json_object_get(freeze, "scheduled"));

    cli_line("%s%s %s by %s%s%s%s%s: %s", is_pause ? "automatic promotions to " : "", what,
             is_pause       ? "were paused"
             : is_scheduled ? "will be frozen"
                            : "is frozen",
             cli_text(freeze, "by"), is_scheduled ? " from " : "",
             is_scheduled ? CLI_TIME(cli_time_of(json_object_get(freeze, "since"))) : "",
             json_is_string(until) ? " until " : "",
             json_is_string(until) ? CLI_TIME(cli_time_of(until)) : "", cli_text(freeze, "reason"));
}

static void print_pipeline(const json_t *pipeline)
{
    const json_t *stages = json_object_get(pipeline, "stages"), *stage, *freeze;
    size_t i, k;

    cli_line("Pipeline %s", cli_text(pipeline, "pipeline"));
    json_array_foreach(stages, i, stage)
    {
        json_array_foreach(json_object_get(stage, "freezes"), k, freeze)
        {
            print_freeze(stage, freeze);
        }
    }
    for (i = 0; i < json_array_size(stages); i += STAGES_ACROSS) {
        print_stages(pipeline, i);
    }
    cli_limit_note(json_object_get(pipeline, "services"), NULL);
}

static void print_board(const json_t *board)
{
    const json_t *pipelines = json_object_get(board, "pipelines");

    print_promotions("Waiting for you", json_object_get(board, "waiting_for_you"));
    print_promotions("Blocked", json_object_get(board, "blocked"));
    for (size_t i = 0; i < json_array_size(pipelines); i++) {
        printf("%s", i > 0 ? "\n" : "");
        print_pipeline(json_array_get(pipelines, i));
    }
    if (json_array_size(pipelines) == 0) {
        cli_note("no service has an image that you have permission to pull");
    }
}

int cli_board_show(const struct cli_client *client, const char *pipeline)
{
    json_t *board = json_object();
    int code = read_board(client, pipeline, board);

    if (code == CLI_OK) {
        (cli_wants_data() ? cli_print_data : print_board)(board);
    }
    json_decref(board);
    return code;
}
