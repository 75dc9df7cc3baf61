#include "cli/promotion/plan_items.h"

#include "base/bytes.h"
#include "cli/answers.h"
#include "cli/output.h"
#include "cli/promotion/promotion.h"
#include "cli/promotion/tag_move.h"
#include "cli/report.h"
#include "cli/table.h"

#include <stdio.h>
#include <string.h>

/* "sha256:0123456789ab" */
static const char *short_digest(const json_t *object, const char *key, char text[24])
{
    snprintf(text, 24, "%.*s", CLI_DIGEST_SHORT, cli_text(object, key));
    return text[0] != '\0' ? text : "absent";
}

/* --- what changes ----------------------------------------------------------------------------- */

/* The promotion made its changes for an earlier request, and this request makes none. */
static bool is_achieved(const json_t *promotion)
{
    return strcmp(cli_text(promotion, "repetition"), "achieved") == 0;
}

bool cli_plan_is_said(const json_t *promotion)
{
    return cli_is_brief() && is_achieved(promotion);
}

static bool moves_tag(const json_t *item)
{
    const json_t *tag;
    size_t i;

    json_array_foreach(json_object_get(item, "tags"), i, tag)
    {
        if (strcmp(cli_text(tag, "expect"), cli_text(item, "digest")) != 0) {
            return true;
        }
    }
    return false;
}

static bool has_tags(const json_t *item)
{
    return json_array_size(json_object_get(item, "tags")) > 0;
}

bool cli_plan_leaves_all_tags(const json_t *promotion)
{
    const json_t *item;
    bool has_some = false;
    size_t i;

    if (is_achieved(promotion)) {
        return true;
    }
    json_array_foreach(json_object_get(promotion, "items"), i, item)
    {
        if (moves_tag(item)) {
            return false;
        }
        has_some |= has_tags(item);
    }
    return has_some;
}

/* The short form only counts the images that stay as they are. item may be NULL. */
static bool is_left_out(const json_t *item)
{
    return cli_is_brief() && json_is_true(json_object_get(item, "is_unchanged"));
}

const json_t *cli_plan_first_item(const json_t *promotion, size_t *others)
{
    const json_t *items = json_object_get(promotion, "items"), *item, *first = NULL;
    size_t i, n = 0;

    json_array_foreach(items, i, item)
    {
        if (!is_left_out(item) && ++n == 1) {
            first = item;
        }
    }
    n = first != NULL ? n : json_array_size(items);
    *others = n > 0 ? n - 1 : 0;
    return first != NULL ? first : json_array_get(items, 0);
}

/* --- printing --------------------------------------------------------------------------------- */

static struct cli_tag_move move_of(const char *repository, const json_t *item, const json_t *tag)
{
    return (struct cli_tag_move){.repository = repository,
                                 .tag = cli_text(tag, "name"),
                                 .from = {cli_text(tag, "expect"), cli_text(tag, "expect_version")},
                                 .to = {cli_text(item, "digest"), cli_text(item, "version")}};
}

/* Say where the item's tags move. Below the table, which has only digests, shows_all is false, and
 * only the channels that move between versions are printed. */
static void print_tag_moves(const json_t *item, bool shows_all)
{
    const json_t *tags = json_object_get(item, "tags");
    char text[CLI_TAG_MOVE_TEXT_MAX];

    for (size_t i = 0; i < json_array_size(tags); i++) {
        const struct cli_tag_move move =
            move_of(cli_text(item, "target"), item, json_array_get(tags, i));

        if (shows_all || (strcmp(move.tag, move.to.version) != 0 &&
                          (move.from.version[0] != '\0' || move.to.version[0] != '\0'))) {
            cli_line("%s", cli_tag_move_text(&move, text));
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

static void print_effects(const json_t *promotion)
{
    const json_t *effects = json_object_get(promotion, "releases");

    for (size_t i = 0; i < json_array_size(effects) && !is_achieved(promotion); i++) {
        const json_t *effect = json_array_get(effects, i);
        const char *repository = cli_text(effect, "repository");

        if (!is_left_out(cli_find(json_object_get(promotion, "items"), "target", repository))) {
            cli_line("%s: %s", repository, cli_text(effect, "summary"));
        }
    }
}

/* One line for each tag, instead of the table. Returns the number of images that were left out. */
static size_t print_entering_briefly(const json_t *promotion)
{
    const json_t *item;
    size_t i, n_left_out = 0;
    char digest[24];

    json_array_foreach(json_object_get(promotion, "items"), i, item)
    {
        if (is_left_out(item)) {
            n_left_out++;
        } else if (has_tags(item)) {
            print_tag_moves(item, true);
        } else {
            cli_line("%s@%s", cli_text(item, "target"), short_digest(item, "digest", digest));
        }
    }
    return n_left_out;
}

static void print_left_out(size_t n)
{
    if (n > 0) {
        cli_line("%zu unchanged image%s not shown: to see all, add -o wide", n,
                 n == 1 ? " is" : "s are");
    }
}

void cli_plan_print_items(const json_t *promotion)
{
    size_t n_left_out = 0;

    if (cli_is_brief()) {
        n_left_out = print_entering_briefly(promotion);
    } else if (json_array_size(json_object_get(promotion, "items")) > 0) {
        print_entering(promotion);
    }
    print_leaving(promotion);
    print_effects(promotion);
    print_left_out(n_left_out);
}

/* --- a set of services ------------------------------------------------------------------------ */

static bool is_for(const json_t *entry, const char *target)
{
    return strcmp(cli_text(entry, "target"), target) == 0;
}

bool cli_plan_is_set(const json_t *promotion)
{
    const json_t *items = json_object_get(promotion, "items"), *item;
    size_t i;

    json_array_foreach(items, i, item)
    {
        if (!is_for(item, cli_text(json_array_get(items, 0), "target"))) {
            return true;
        }
    }
    return false;
}

/* One line with all tags of the image. */
static void print_image_of_service(const json_t *item)
{
    char text[CLI_TAG_MOVE_TEXT_MAX];
    struct buffer line;
    const json_t *tag;
    size_t i;

    buffer_init(&line, 65536);
    json_array_foreach(json_object_get(item, "tags"), i, tag)
    {
        const struct cli_tag_move move = move_of(NULL, item, tag);

        buffer_print(&line, "%s%s", i > 0 ? ", " : "", cli_tag_move_text(&move, text));
    }
    cli_line("  %s", has_tags(item) ? buffer_string(&line) : short_digest(item, "digest", text));
    buffer_release(&line);
}

static bool has_failures(const json_t *gates, const char *target)
{
    for (size_t i = 0; i < json_array_size(gates); i++) {
        if (cli_find(json_object_get(json_array_get(gates, i), "failures"), "target", target) !=
            NULL) {
            return true;
        }
    }
    return false;
}

static void print_failures(const json_t *gates, const char *target)
{
    const json_t *gate, *failure;
    size_t i, k;

    json_array_foreach(gates, i, gate)
    {
        json_array_foreach(json_object_get(gate, "failures"), k, failure)
        {
            if (is_for(failure, target)) {
                cli_line("  gate %s: %s", cli_text(gate, "id"), cli_text(failure, "detail"));
            }
        }
    }
}

static void print_service(const json_t *promotion, const char *target)
{
    const json_t *effect = cli_find(json_object_get(promotion, "releases"), "repository", target);
    const json_t *item;
    size_t i;

    if (effect != NULL && !is_achieved(promotion)) {
        cli_line("%s: %s", target, cli_text(effect, "summary"));
    } else {
        cli_line("%s", target);
    }
    json_array_foreach(json_object_get(promotion, "items"), i, item)
    {
        if (is_for(item, target)) {
            print_image_of_service(item);
        }
    }
    print_failures(json_object_get(promotion, "gates"), target);
}

void cli_plan_print_services(const json_t *promotion)
{
    const json_t *items = json_object_get(promotion, "items"), *item;
    size_t i, n_left_out = 0;

    json_array_foreach(items, i, item)
    {
        const char *target = cli_text(item, "target");

        if (is_left_out(item) && !has_failures(json_object_get(promotion, "gates"), target)) {
            n_left_out++;
        } else if (cli_find(items, "target", target) == item) {
            print_service(promotion, target);
        }
    }
    print_leaving(promotion);
    print_left_out(n_left_out);
}
