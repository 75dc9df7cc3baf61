#include "cli/promotion/promotion.h"

#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/instant.h"
#include "base/text/name.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/output.h"
#include "cli/promotion/plan_items.h"
#include "cli/promotion/stage_diff.h"
#include "cli/report.h"
#include "cli/table.h"
#include "cli/terminal.h"
#include "promotion/record/promotion.h"

#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

bool cli_is_digest(const char *text)
{
    struct digest digest;

    return digest_parse(bytes_of_string(text), &digest) == OK;
}

bool cli_is_pipeline_name(const char *text)
{
    return text != NULL && pipeline_name_is_valid(bytes_of_string(text));
}

const char *cli_utc(const char *text, char utc[CLOCK_TEXT_MAX])
{
    uint64_t time_ms;

    /* Counted back from 0, a duration gives 0. */
    if (text == NULL || instant_parse(bytes_of_string(text), 0, &time_ms, NULL) != OK ||
        time_ms == 0) {
        return text;
    }
    clock_format(time_ms, utc);
    return utc;
}

static bool is_state(const json_t *promotion, const char *state)
{
    return strcmp(cli_text(promotion, "state"), state) == 0;
}

int cli_promotion_exit(const json_t *promotion)
{
    if (is_state(promotion, "committed")) {
        return CLI_OK;
    }
    if (is_state(promotion, "superseded")) {
        return CLI_CONFLICT;
    }
    return is_state(promotion, "blocked") || is_state(promotion, "rejected") ||
                   is_state(promotion, "cancelled")
               ? CLI_BLOCKED
               : CLI_WAITING;
}

bool cli_promotion_is_closed(const json_t *promotion)
{
    return is_state(promotion, "committed") || is_state(promotion, "superseded") ||
           is_state(promotion, "rejected") || is_state(promotion, "cancelled");
}

/* Remedies stand below the table, which would wrap them, so that their commands can be pasted. */
static void print_remedies(const json_t *gate)
{
    const json_t *steps = json_object_get(gate, "fixes");
    const char *fix = cli_text_or(gate, "advice", cli_text(gate, "fix"));

    for (size_t i = 0; i < json_array_size(steps); i++) {
        const char *step = json_string_value(json_array_get(steps, i));

        cli_line("-> %s: %s", cli_text(gate, "id"), step != NULL ? step : "?");
    }
    if (json_object_get(gate, "advice") != NULL ||
        (json_array_size(steps) == 0 && fix[0] != '\0')) {
        cli_line("-> %s: %s", cli_text(gate, "id"), fix);
    }
}

static bool is_history(const json_t *gate)
{
    return strcmp(cli_text(gate, "type"), HISTORY_CHECK) == 0;
}

const char *cli_promotion_warning(const json_t *promotion)
{
    const json_t *gates = json_object_get(promotion, "gates");

    for (size_t i = 0; i < json_array_size(gates); i++) {
        if (is_history(json_array_get(gates, i))) {
            return cli_text(json_array_get(gates, i), "detail");
        }
    }
    return NULL;
}

static void print_gates(const json_t *gates)
{
    static const struct cli_column columns[] = {
        {"GATE", "id"}, {"RESULT", "result"}, {"WHY", "detail"}, {}};

    cli_table_list(columns, gates);
    for (size_t i = 0; i < json_array_size(gates); i++) {
        print_remedies(json_array_get(gates, i));
    }
}

/* A copy of a gate whose failures were printed with the services, which does not repeat them. It
 * sets *lacks_steps if it leaves out a step that is a command for one image. */
static json_t *gate_of_set(const json_t *gate, bool *lacks_steps)
{
    const json_t *failures = json_object_get(gate, "failures"), *failure;
    json_t *copy = json_deep_copy(gate), *steps = json_array();
    size_t i;

    json_array_foreach(failures, i, failure)
    {
        if (strstr(cli_text(failure, "fix"), cli_text(failure, "digest")) != NULL) {
            *lacks_steps = true;
        } else if (!json_list_has(steps, json_member_bytes(failure, "fix"))) {
            json_array_append(steps, json_object_get(failure, "fix"));
        }
    }
    json_object_set_new(copy, "detail",
                        json_sprintf("see the %zu line%s above", i, i == 1 ? "" : "s"));
    json_object_set_new(copy, "fixes", steps);
    (void)json_object_del(copy, "fix");
    return copy;
}

/* is_by_service: cli_plan_print_services() has printed the failures of the gates. */
static void print_gate_table(const json_t *promotion, const json_t *gates, bool is_by_service)
{
    const char *id = json_member_string(promotion, "id");
    json_t *copies = json_array(), *gate;
    bool lacks_steps = false;
    size_t i;

    json_array_foreach(gates, i, gate)
    {
        json_array_append_new(copies, is_by_service && json_object_get(gate, "failures") != NULL
                                          ? gate_of_set(gate, &lacks_steps)
                                          : json_incref(gate));
    }
    print_gates(copies);
    if (lacks_steps && id != NULL) {
        cli_line("-> for the command that each image needs, run: caisson why %s", id);
    } else if (lacks_steps) {
        cli_line("-> for the command that each image needs, add -o json");
    }
    json_decref(copies);
}

void cli_promotion_print_gates(const json_t *promotion)
{
    const json_t *gates = json_object_get(promotion, "gates");

    if (json_array_size(gates) > 0) {
        print_gates(gates);
        printf("\n");
    }
}

const char *cli_promotion_waits(const json_t *promotion, char text[CLI_PROMOTION_TEXT_MAX])
{
    json_t *ids = json_array(), *gate;
    size_t i;

    json_array_foreach(json_object_get(promotion, "gates"), i, gate)
    {
        const char *result = cli_text(gate, "result");

        if (!cli_promotion_is_closed(promotion) &&
            (strcmp(result, "pending") == 0 || strcmp(result, "fail") == 0)) {
            json_array_append(ids, json_object_get(gate, "id"));
        }
    }
    cli_join(ids, ", ", text, CLI_PROMOTION_TEXT_MAX);
    json_decref(ids);
    return text;
}

const char *cli_release_state(const json_t *release, char text[CLI_PROMOTION_TEXT_MAX])
{
    long long revision = json_member_int(release, "revision", 0);

    if (revision == 0) {
        return cli_text_or(release, "summary", "-");
    }
    snprintf(text, CLI_PROMOTION_TEXT_MAX, "%s (revision %lld)", cli_text(release, "summary"),
             revision);
    return text;
}

/* others: the number of further images. */
static const char *image_text(const char *repository, const char *tag, const json_t *image,
                              size_t others, char text[CLI_PROMOTION_TEXT_MAX])
{
    char more[24] = "";

    if (others > 0) {
        snprintf(more, sizeof more, " +%zu", others);
    }
    if (tag[0] != '\0') {
        snprintf(text, CLI_PROMOTION_TEXT_MAX, "%s:%s%s", repository, tag, more);
    } else {
        snprintf(text, CLI_PROMOTION_TEXT_MAX, "%s@%.*s%s", repository, CLI_DIGEST_SHORT,
                 cli_text_or(image, "digest", "absent"), more);
    }
    return text;
}

static const char *leaving_tag(const json_t *image)
{
    return cli_text_or(image, "tag", cli_text(image, "version"));
}

const char *cli_leaving_image(const json_t *image, char text[CLI_PROMOTION_TEXT_MAX])
{
    return image_text(cli_text(image, "repository"), leaving_tag(image), image, 0, text);
}

static bool is_rollback(const json_t *promotion)
{
    return strcmp(cli_text(promotion, "kind"), "rollback") == 0;
}

/* Its items are then only the releases that take over. */
static bool is_withdrawal(const json_t *promotion)
{
    return json_is_true(json_object_get(promotion, "is_withdrawal")) &&
           json_array_size(json_object_get(promotion, "withdrawn")) > 0;
}

const char *cli_promotion_image(const json_t *promotion, char text[CLI_PROMOTION_TEXT_MAX])
{
    size_t others;
    const json_t *item = cli_plan_first_item(promotion, &others);
    const json_t *leaving = json_object_get(promotion, "withdrawn");
    const json_t *tag = json_array_get(json_object_get(item, "tags"), 0);

    if ((item == NULL && leaving != NULL) || is_withdrawal(promotion)) {
        leaving = json_array_size(leaving) > 0 ? leaving
                                               : json_object_get(promotion, "deleted_tags");
        item = json_array_get(leaving, 0);
        return image_text(cli_text(item, "repository"), leaving_tag(item), item,
                          item != NULL ? json_array_size(leaving) - 1 : 0, text);
    }
    /* A rollback restores a release without setting the tag that it has kept. */
    return image_text(
        cli_text(item, "target"),
        cli_text_or(tag, "name", is_rollback(promotion) ? cli_text(item, "version") : ""), item,
        others, text);
}

void cli_promotion_print_plan(const json_t *promotion, const char *hash)
{
    const char *warning = cli_promotion_warning(promotion);

    cli_plan_print_items(promotion);
    if (!cli_is_brief()) {
        printf("plan %s\n", hash);
    }
    printf("\n");
    if (warning != NULL) {
        cli_line("warning: %s", warning);
        printf("\n");
    }
}

const char *cli_promotion_mark(const json_t *promotion)
{
    const json_t *items = json_object_get(promotion, "items");

    if (is_rollback(promotion)) {
        return (items != NULL && json_array_size(items) == 0) || is_withdrawal(promotion)
                   ? " withdrawal"
                   : " rollback";
    }
    return strcmp(cli_text(promotion, "kind"), "sync") == 0 ? " sync" : "";
}

bool cli_promotion_is_narrow(void)
{
    size_t columns = terminal_columns(STDOUT_FILENO);

    return columns > 0 && columns < 100;
}

void cli_promotion_image_cell(struct cli_table *table, const json_t *promotion)
{
    cli_table_cell(table, "%s%s", CLI_PROMOTION_IMAGE(promotion), cli_promotion_mark(promotion));
}

static void stages_cell(struct cli_table *table, const json_t *promotion)
{
    if (is_rollback(promotion)) {
        cli_table_cell(table, "rollback of %s", cli_text(promotion, "to"));
    } else {
        cli_table_cell(table, "%s -> %s", cli_text(promotion, "from"), cli_text(promotion, "to"));
    }
}

void cli_promotion_print_summary(const json_t *promotion)
{
    const json_t *approvals = json_object_get(promotion, "approvals"), *approval;
    const char *waits = CLI_PROMOTION_WAITS(promotion);
    struct buffer line;
    size_t i;

    /* The server's summary would repeat the first of these gates. */
    if (waits[0] != '\0') {
        cli_line("%s %s",
                 is_state(promotion, "blocked") ? "blocked: it still needs to pass" : "waits for",
                 waits);
        return;
    }
    buffer_init(&line, 65536);
    buffer_append_string(&line, cli_text(promotion, "summary"));
    json_array_foreach((json_t *)(uintptr_t)approvals, i, approval)
    {
        if (strcmp(cli_text(approval, "decision"), "reject") == 0) {
            buffer_print(&line, " (by %s)", cli_text(approval, "actor"));
        }
    }
    cli_line("%s", buffer_string(&line));
    buffer_release(&line);
}

static void print_links(const json_t *promotion)
{
    for (size_t i = 0; i < json_array_size(json_object_get(promotion, "linked")); i++) {
        const json_t *link = json_array_get(json_object_get(promotion, "linked"), i);

        cli_line("linked: %s to %s (%s)", cli_text(link, "id"), cli_text(link, "to"),
                 cli_text(link, "state"));
    }
}

static void print_end(const json_t *promotion)
{
    if (is_state(promotion, "committed") && cli_plan_leaves_all_tags(promotion)) {
        printf("no tag moved: each tag already pointed to the same image\n");
    }
    cli_promotion_print_summary(promotion);
}

/* is_by_service: see cli_plan_print_services(). */
static void print_in_full(const json_t *promotion, bool is_by_service)
{
    static const struct cli_column columns[] = {
        {"PROMOTION", "id", .absent = "(dry run)"},
        {"PIPELINE", "pipeline"},
        {"STAGES", .cell = stages_cell},
        {"STATE", "state"},
        {"REQUESTED BY", "requester"},
        {},
    };
    const json_t *gates = json_object_get(promotion, "gates");
    struct cli_table table;

    if (cli_wants_data()) {
        cli_print_data(promotion);
        return;
    }
    if (cli_is_quiet()) {
        if (cli_text(promotion, "id")[0] != '\0') { /* A dry run has none. */
            cli_line("%s", cli_text(promotion, "id"));
        }
        if (cli_promotion_warning(promotion) != NULL) {
            cli_note("warning: %s", cli_promotion_warning(promotion));
        }
        return;
    }
    if (cli_promotion_is_narrow()) {
        cli_fields_print(columns, promotion);
    } else {
        cli_table_open(&table, columns);
        cli_table_row(&table, columns, promotion);
        cli_table_print(&table);
    }
    if (cli_text(promotion, "reason")[0] != '\0') {
        cli_line("reason: %s", cli_text(promotion, "reason"));
    }
    print_links(promotion);
    printf("\n");
    (is_by_service ? cli_plan_print_services : cli_plan_print_items)(promotion);
    printf("plan %s\n\n", cli_text(promotion, "plan_hash"));
    cli_promotion_print_services(promotion);
    if (json_array_size(gates) > 0) {
        print_gate_table(promotion, gates, is_by_service);
        printf("\n");
    }
    print_end(promotion);
}

void cli_promotion_print(const json_t *promotion)
{
    /* The sentence of a gate has room for only some of its failures. */
    print_in_full(promotion, cli_plan_is_set(promotion) && !is_rollback(promotion) &&
                                 json_object_get(promotion, "failed_images") != NULL);
}

/* Gates that pass are left out, except for scans, whose sentence names the exceptions that were
 * used. A dry run is made to see the gates, so it leaves out only the two that every promotion has.
 */
static bool is_worth_showing(const json_t *gate, bool is_dry_run)
{
    const char *id = cli_text(gate, "id");

    return strcmp(cli_text(gate, "result"), "pass") != 0 ||
           strcmp(cli_text(gate, "type"), "vulnerabilities") == 0 ||
           (is_dry_run && strcmp(id, "tags") != 0 && strcmp(id, "replicated") != 0);
}

void cli_promotion_print_result(const json_t *promotion)
{
    const char *id = cli_text_or(promotion, "id", "(dry run)");
    bool is_dry_run = json_member_string(promotion, "id") == NULL;
    bool is_by_service = cli_plan_is_set(promotion) && !is_rollback(promotion) && !cli_wants_wide();
    json_t *gates, *gate;
    size_t i;

    if (!cli_is_brief()) {
        print_in_full(promotion, is_by_service);
        return;
    }
    if (is_rollback(promotion)) {
        cli_line("rollback %s of %s", id, cli_text(promotion, "to"));
    } else {
        cli_line("promotion %s from %s to %s", id, cli_text(promotion, "from"),
                 cli_text(promotion, "to"));
    }
    print_links(promotion);
    (is_by_service ? cli_plan_print_services : cli_plan_print_items)(promotion);
    gates = json_array();
    json_array_foreach(json_object_get(promotion, "gates"), i, gate)
    {
        if (is_worth_showing(gate, is_dry_run)) {
            json_array_append(gates, gate);
        }
    }
    if (json_array_size(gates) > 0) {
        printf("\n");
        print_gate_table(promotion, gates, is_by_service);
    }
    json_decref(gates);
    print_end(promotion);
}
