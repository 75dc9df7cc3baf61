#include "cli/promotion/promotion.h"

#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/instant.h"
#include "base/text/name.h"
#include "cli/answers.h"
#include "cli/change.h"
#include "cli/cli.h"
#include "cli/output.h"
#include "cli/promotion/stage_diff.h"
#include "cli/promotion/tag_move.h"
#include "cli/report.h"
#include "cli/table.h"
#include "cli/terminal.h"
#include "promotion/record/promotion.h"
#include "promotion/wording/remedy.h"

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

/* "sha256:0123456789ab" */
static const char *short_digest(const json_t *object, const char *key, char text[24])
{
    snprintf(text, 24, "%.19s", cli_text(object, key));
    return text[0] != '\0' ? text : "absent";
}

/* Remedies stand below the table, which would wrap them, so that their commands can be pasted. */
static void print_remedies(const json_t *gate)
{
    const json_t *steps = json_object_get(gate, "fixes");
    const char *fix = cli_text_or(gate, "advice", cli_text(gate, "fix"));
    char text[REMEDY_SIZE];

    for (size_t i = 0; i < json_array_size(steps); i++) {
        const char *step = json_string_value(json_array_get(steps, i));

        cli_line("-> %s: %s", cli_text(gate, "id"),
                 step != NULL ? remedy_reword_step(step, text, sizeof text) : "?");
    }
    if (json_array_size(steps) == 0 && fix[0] != '\0') {
        cli_line("-> %s: %s", cli_text(gate, "id"), remedy_respell(fix, text, sizeof text));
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

static void detail_cell(struct cli_table *table, const json_t *gate)
{
    const char *detail = cli_text(gate, "detail");
    char text[REMEDY_SIZE];

    cli_table_cell(table, "%s",
                   is_history(gate) ? detail : remedy_reword_detail(detail, text, sizeof text));
}

static void print_gates(const json_t *gates)
{
    static const struct cli_column columns[] = {
        {"GATE", "id"}, {"RESULT", "result"}, {"WHY", NULL, detail_cell}, {0}};

    cli_table_list(columns, gates);
    for (size_t i = 0; i < json_array_size(gates); i++) {
        print_remedies(json_array_get(gates, i));
    }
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
    char digest[24], more[24] = "";

    if (others > 0) {
        snprintf(more, sizeof more, " +%zu", others);
    }
    snprintf(text, CLI_PROMOTION_TEXT_MAX, "%s%s%s%s", repository, tag[0] != '\0' ? ":" : "@",
             tag[0] != '\0' ? tag : short_digest(image, "digest", digest), more);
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

const char *cli_promotion_image(const json_t *promotion, char text[CLI_PROMOTION_TEXT_MAX])
{
    const json_t *items = json_object_get(promotion, "items"), *item = json_array_get(items, 0);
    const json_t *leaving = json_object_get(promotion, "withdrawn");
    const json_t *tag = json_array_get(json_object_get(item, "tags"), 0);

    if (item == NULL && leaving != NULL) {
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
        item != NULL ? json_array_size(items) - 1 : 0, text);
}

/* Print a sentence below the table of images. Scripts take all lines before the plan's hash for
 * rows of that table, so they get the sentence on stderr. */
static void print_below_images(const char *sentence)
{
    (void)fflush(stdout);
    (cli_prints_as_released() ? cli_note : cli_line)("%s", sentence);
}

/* Say where the item's tags move. Below the table, which has only digests, shows_all is false, and
 * only the channels that move between versions are printed. */
static void print_tag_moves(const json_t *item, bool shows_all)
{
    const json_t *tags = json_object_get(item, "tags");
    char text[CLI_TAG_MOVE_TEXT_MAX];

    for (size_t i = 0; i < json_array_size(tags); i++) {
        const json_t *tag = json_array_get(tags, i);
        const struct cli_tag_move move = {
            .repository = cli_text(item, "target"),
            .tag = cli_text(tag, "name"),
            .from = {cli_text(tag, "expect"), cli_text(tag, "expect_version")},
            .to = {cli_text(item, "digest"), cli_text(item, "version")}};

        if (shows_all || (strcmp(move.tag, move.to.version) != 0 &&
                          (move.from.version[0] != '\0' || move.to.version[0] != '\0'))) {
            print_below_images(cli_tag_move_text(&move, text));
        }
    }
}

static void print_entering(const json_t *promotion)
{
    static const char *const headings[] = {"FROM", "TO", "TAG", "WAS", "BECOMES"};
    const json_t *items = json_object_get(promotion, "items");
    struct cli_table table;
    char was[24], becomes[24];
    size_t i, k;

    cli_table_init(&table, 5, headings);
    for (i = 0; i < json_array_size(items); i++) {
        const json_t *item = json_array_get(items, i);
        const json_t *tags = json_object_get(item, "tags");
        size_t rows = json_array_size(tags) > 0 ? json_array_size(tags) : 1;

        for (k = 0; k < rows; k++) {
            const json_t *tag = json_array_get(tags, k);

            cli_table_cell(&table, "%s", cli_text(item, "repo"));
            cli_table_cell(&table, "%s", cli_text(item, "target"));
            cli_table_cell(&table, "%s", tag != NULL ? cli_text(tag, "name") : "-");
            cli_table_cell(&table, "%s", tag != NULL ? short_digest(tag, "expect", was) : "-");
            cli_table_cell(&table, "%s", short_digest(item, "digest", becomes));
        }
    }
    cli_table_print(&table);
    for (i = 0; i < json_array_size(items); i++) {
        print_tag_moves(json_array_get(items, i), false);
    }
}

static void print_leaving(const json_t *promotion)
{
    char text[CLI_PROMOTION_TEXT_MAX], digest[24];
    const json_t *image;
    size_t i;

    json_array_foreach(json_object_get(promotion, "withdrawn"), i, image)
    {
        const char *version = cli_text(image, "version");

        cli_line("withdraws %s %s%s(%s)", cli_text(image, "repository"), version,
                 version[0] != '\0' ? " " : "", short_digest(image, "digest", digest));
    }
    json_array_foreach(json_object_get(promotion, "deleted_tags"), i, image)
    {
        cli_line("deletes the tag %s", cli_leaving_image(image, text));
    }
}

/* The promotion made its changes for an earlier request, and this request makes none. */
static bool is_achieved(const json_t *promotion)
{
    return strcmp(cli_text(promotion, "repetition"), "achieved") == 0;
}

static void print_effects(const json_t *promotion)
{
    const json_t *effects = json_object_get(promotion, "releases");

    for (size_t i = 0; i < json_array_size(effects) && !is_achieved(promotion); i++) {
        const json_t *effect = json_array_get(effects, i);

        print_below_images(
            CLI_TEXT_OF("%s: %s", cli_text(effect, "repository"), cli_text(effect, "summary")));
    }
}

void cli_promotion_print_items(const json_t *promotion)
{
    if (json_array_size(json_object_get(promotion, "items")) > 0) {
        print_entering(promotion);
    }
    print_leaving(promotion);
    print_effects(promotion);
}

/* A person at a terminal gets the short form, unless they ask for everything with -o wide. */
static bool is_brief(void)
{
    return terminal_columns(STDOUT_FILENO) > 0 && !cli_wants_wide() && !cli_wants_data() &&
           !cli_is_quiet();
}

/* The short form of cli_promotion_print_items() has one line for each tag instead of the table. */
static void print_items_briefly(const json_t *promotion)
{
    const json_t *items = json_object_get(promotion, "items");
    char digest[24];

    for (size_t i = 0; i < json_array_size(items); i++) {
        const json_t *item = json_array_get(items, i);

        print_tag_moves(item, true);
        if (json_array_size(json_object_get(item, "tags")) == 0) {
            cli_line("%s@%s", cli_text(item, "target"), short_digest(item, "digest", digest));
        }
    }
    print_leaving(promotion);
    print_effects(promotion);
}

void cli_promotion_print_plan(const json_t *promotion, const char *hash)
{
    const char *warning = cli_promotion_warning(promotion);

    if (is_brief()) {
        print_items_briefly(promotion);
        printf("\n");
    } else {
        cli_promotion_print_items(promotion);
        printf("plan %s\n\n", hash);
    }
    if (warning != NULL) {
        cli_line("warning: %s", warning);
        printf("\n");
    }
}

const char *cli_promotion_mark(const json_t *promotion)
{
    const json_t *items = json_object_get(promotion, "items");

    if (is_rollback(promotion)) {
        return items != NULL && json_array_size(items) == 0 ? " withdrawal" : " rollback";
    }
    return strcmp(cli_text(promotion, "kind"), "sync") == 0 ? " sync" : "";
}

bool cli_promotion_is_narrow(void)
{
    size_t columns = terminal_columns(STDOUT_FILENO);

    return columns > 0 && columns < 100;
}

void cli_promotion_stages_cell(struct cli_table *table, const json_t *promotion)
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

/* A sync has no tags and brings attachments. */
static bool moves_anything(const json_t *promotion)
{
    const json_t *items = json_object_get(promotion, "items"), *item, *tag;
    size_t i, k, n = 0;

    if (is_achieved(promotion)) {
        return false;
    }
    json_array_foreach((json_t *)(uintptr_t)items, i, item)
    {
        json_array_foreach(json_object_get(item, "tags"), k, tag)
        {
            n++;
            if (strcmp(cli_text(tag, "expect"), cli_text(item, "digest")) != 0) {
                return true;
            }
        }
    }
    return n == 0;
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
    if (is_state(promotion, "committed") && !moves_anything(promotion)) {
        printf("no tag moved: each tag already pointed to the same image\n");
    }
    cli_promotion_print_summary(promotion);
}

void cli_promotion_print(const json_t *promotion)
{
    static const struct cli_column columns[] = {
        {"PROMOTION", "id", .absent = "(dry run)"},
        {"PIPELINE", "pipeline"},
        {"STAGES", .cell = cli_promotion_stages_cell},
        {"STATE", "state"},
        {"ASKED BY", "requester", .at_terminal = "REQUESTED BY"},
        {0},
    };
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
    cli_promotion_print_items(promotion);
    printf("plan %s\n\n", cli_text(promotion, "plan_hash"));
    cli_promotion_print_services(promotion);
    cli_promotion_print_gates(promotion);
    print_end(promotion);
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
    json_t *gates, *gate;
    size_t i;

    if (!is_brief()) {
        cli_promotion_print(promotion);
        return;
    }
    if (is_rollback(promotion)) {
        cli_line("rollback %s of %s", id, cli_text(promotion, "to"));
    } else {
        cli_line("promotion %s from %s to %s", id, cli_text(promotion, "from"),
                 cli_text(promotion, "to"));
    }
    print_links(promotion);
    print_items_briefly(promotion);
    gates = json_array();
    json_array_foreach(json_object_get(promotion, "gates"), i, gate)
    {
        if (is_worth_showing(gate, is_dry_run)) {
            json_array_append(gates, gate);
        }
    }
    if (json_array_size(gates) > 0) {
        printf("\n");
        print_gates(gates);
    }
    json_decref(gates);
    print_end(promotion);
}
