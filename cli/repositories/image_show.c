/* `caisson image show`: what an image is, all its places, and what is known about it. */

#include "base/bytes.h"
#include "base/json.h"
#include "base/plain_text.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/image_argument.h"
#include "cli/options.h"
#include "cli/output.h"
#include "cli/promotion/promotion.h"
#include "cli/quantity.h"
#include "cli/report.h"
#include "cli/repositories/repositories.h"
#include "cli/repositories/vulnerabilities.h"
#include "cli/table.h"

#include <stdio.h>
#include <string.h>

constexpr unsigned VULNERABILITIES_SHOWN = 10;
constexpr unsigned CARD_LINES_SHOWN = 20;

/* --- its places, and reports about it --------------------------------------------------------- */

/* A signer, or the reason why it does not count. indent: spaces before the line. */
static void print_evidence(const json_t *one, const char *indent)
{
    const char *type = cli_text(one, "type"), *signer = cli_text(one, "signer");
    const char *detail = cli_text(one, "detail");

    cli_line("%sevidence %.19s of pipeline %s: %s%s%s%s%s%s%s", indent, cli_text(one, "evidence"),
             cli_text(one, "pipeline"), type, type[0] != '\0' ? ", " : "", cli_text(one, "state"),
             signer[0] != '\0' ? ", by " : "", signer, detail[0] != '\0' ? ": " : "", detail);
}

/* The evidence that is attached to the images of an index, below each of them. */
static void print_platform_evidence(const json_t *body)
{
    const json_t *image, *one;
    size_t i, k;

    json_array_foreach(json_object_get(body, "platform_evidence"), i, image)
    {
        const char *platform = cli_text(image, "platform");

        cli_line("attached to its image %.19s%s%s:", cli_text(image, "image"),
                 platform[0] != '\0' ? " for " : "", platform);
        json_array_foreach(json_object_get(image, "evidence"), k, one)
        {
            print_evidence(one, "    ");
        }
    }
    if (json_is_true(json_object_get(body, "is_platform_evidence_cut"))) {
        cli_line("the evidence for its other images is omitted: run caisson image show with the "
                 "digest of one of them");
    }
}

/* The job that pushed it. Some issuers leave out some of these claims. */
static void print_origin(const json_t *origin)
{
    static const char *const names[][2] = {{"repository", "from"}, {"ref", "ref"},
                                           {"commit", "commit"},   {"run", "run"},
                                           {"rule", "rule"},       {"person", "started by"}};
    char text[1024] = "";
    size_t used = 0;

    for (size_t i = 0; i < sizeof names / sizeof names[0] && used < sizeof text; i++) {
        const char *value = cli_text(origin, names[i][0]);

        if (value[0] != '\0') {
            used +=
                (size_t)snprintf(text + used, sizeof text - used, ", %s %s", names[i][1], value);
        }
    }
    cli_line("pushed by a job of %s%s", cli_text(origin, "issuer"), text);
}

static void print_check(const json_t *check)
{
    const char *image = cli_text(check, "image"), *platform = cli_text(check, "platform");
    char pipelines[256];

    cli_join(json_object_get(check, "pipelines"), ", ", pipelines, sizeof pipelines);
    cli_line("check %s%s%.19s%s%s: %s, reported by %s%s%s", cli_text(check, "context"),
             image[0] != '\0' ? " of its image " : "", image, platform[0] != '\0' ? " for " : "",
             platform, cli_text(check, "state"), cli_text(check, "reporter"),
             pipelines[0] != '\0' ? " in pipeline " : "", pipelines);
}

static void print_reports(const json_t *body)
{
    const json_t *one;
    size_t i;

    json_array_foreach(json_object_get(body, "origins"), i, one)
    {
        print_origin(one);
    }
    json_array_foreach(json_object_get(body, "evidence"), i, one)
    {
        print_evidence(one, "");
    }
    print_platform_evidence(body);
    json_array_foreach(json_object_get(body, "statuses"), i, one)
    {
        print_check(one);
    }
    json_array_foreach(json_object_get(body, "platform_statuses"), i, one)
    {
        print_check(one);
    }
    if (json_is_true(json_object_get(body, "is_platform_statuses_cut"))) {
        cli_line("checks of its other images may be omitted: run caisson image show with the "
                 "digest of one of them");
    }
    json_array_foreach(json_object_get(body, "holds"), i, one)
    {
        cli_line("%s %s by %s: %s", cli_text(one, "kind"), cli_text(one, "id"),
                 cli_text(one, "actor"), cli_text(one, "reason"));
    }
    json_array_foreach(json_object_get(body, "promotions"), i, one)
    {
        cli_line("promotion %s to %s: %s", cli_text(one, "id"), cli_text(one, "to"),
                 cli_text(one, "state"));
    }
}

/* A promotion in another cluster, and its approvers there. */
static void print_followed(const json_t *promotion)
{
    const char *key = cli_text(promotion, "known_key");
    const json_t *one;
    size_t i;

    cli_line("promotion %s to %s at %s on %s, requested by %s", cli_text(promotion, "promotion"),
             cli_text(promotion, "to"), cli_text(promotion, "remote"),
             cli_text(promotion, "committed"), cli_text(promotion, "requester"));
    json_array_foreach(json_object_get(promotion, "approvals"), i, one)
    {
        const char *comment = cli_text(one, "comment");

        cli_line("    %s by %s%s%s", cli_text(one, "decision"), cli_text(one, "actor"),
                 comment[0] != '\0' ? ": " : "", comment);
    }
    cli_line("    signed with %s%s", key[0] != '\0' ? "the key of " : "an unknown key, ",
             key[0] != '\0' ? key : cli_text(promotion, "key"));
}

static void print_places(const json_t *body)
{
    static const struct cli_column columns[] = {
        {"REPOSITORY", "repository"},
        {"TAG", "tag"},
        {"FROM", "from", cli_cell_time},
        {"TO", "to", cli_cell_time, .absent = "now"},
        {"BY", "by", .is_minor = true},
        {"STAGE", "stage", .blank = "-"},
        {},
    };
    const json_t *promotion;
    size_t i;

    cli_table_list(columns, json_object_get(body, "residence"));
    if (json_is_false(json_object_get(body, "is_complete"))) {
        cli_line("there are too many tags to list all: see caisson tag history");
    }
    print_reports(body);
    json_array_foreach(json_object_get(body, "followed"), i, promotion)
    {
        print_followed(promotion);
    }
}

/* --- the image itself ------------------------------------------------------------------------- */

/* Show the platforms of an index, or else the one in the config. */
static void platforms_cell(struct cli_table *table, const json_t *image)
{
    json_t *names = json_array(), *one;
    size_t i;

    json_array_foreach(json_object_get(image, "platforms"), i, one)
    {
        if (json_is_string(json_object_get(one, "platform"))) {
            json_array_append(names, json_object_get(one, "platform"));
        }
    }
    one = json_object_get(json_object_get(image, "config"), "platform");
    if (json_array_size(names) == 0 && json_is_string(one)) {
        json_array_append(names, one);
    }
    cli_cell_list(table, names);
    json_decref(names);
}

/* Show the size of all platforms, as `tag list` does. */
static void size_cell(struct cli_table *table, const json_t *platforms)
{
    json_t *sum = json_integer(0);

    for (size_t i = 0; i < json_array_size(platforms); i++) {
        json_integer_set(sum, json_integer_value(sum) +
                                  json_member_int(json_array_get(platforms, i), "bytes", 0));
    }
    if (json_array_size(platforms) > 0) {
        cli_cell_size(table, sum);
    } else { /* Its images are missing, or nested too deeply. */
        cli_table_cell(table, "unknown");
    }
    json_decref(sum);
}

static void print_vulnerabilities(const json_t *list)
{
    size_t n = json_array_size(list);

    cli_line("%s", "");
    cli_vulnerabilities_print(list, VULNERABILITIES_SHOWN);
    if (n > VULNERABILITIES_SHOWN) {
        cli_line("and %zu more, which `caisson scan show` lists", n - VULNERABILITIES_SHOWN);
    }
}

static bool is_model(const json_t *image)
{
    return strcmp(cli_text(image, "kind"), "model") == 0;
}

static void kind_cell(struct cli_table *table, const json_t *image)
{
    const char *kind = cli_text(image, "kind");

    cli_table_cell(table, "%s", strcmp(kind, "image") == 0 ? "" : kind);
}

/* Some models state their license only in their card. */
static void licenses_cell(struct cli_table *table, const json_t *image)
{
    const json_t *stated = json_object_get(image, "licenses");

    cli_cell_list(table, json_array_size(stated) > 0
                             ? stated
                             : json_object_get(json_object_get(image, "readme"), "licenses"));
}

static void print_files(const json_t *layers)
{
    static const struct cli_column columns[] = {
        {"FILE", "file", .blank = "-"},
        {"SIZE", "bytes", cli_cell_size},
        {"DIGEST", "digest", cli_cell_short, .is_minor = true},
        {},
    };

    if (cli_list_has_key(layers, "file")) {
        cli_line("%s", "");
        cli_table_list(columns, layers);
    }
}

static void print_card(const json_t *readme)
{
    const char *whole = cli_text(readme, "text");
    struct bytes text = bytes_of_string(whole + strspn(whole, "\r\n"));

    for (unsigned n = 0; text.size > 0; n++) {
        const struct bytes line = plain_text_take_line(&text);

        if (n == 0) {
            cli_line("%s", "");
            cli_line("Model card:");
        }
        if (n == CARD_LINES_SHOWN) {
            cli_line("(the rest is in the web UI, and in the output of -o json)");
            break;
        }
        cli_line("%s" BYTES_FMT, line.size > 0 ? "    " : "", BYTES_ARG(line));
    }
}

static void print_leases(const json_t *image)
{
    const json_t *lease;
    size_t i;

    json_array_foreach(json_object_get(image, "leases"), i, lease)
    {
        uint64_t until_ms = cli_time_of(json_object_get(lease, "until"));
        char until[QUANTITY_TEXT_MAX];

        cli_line("runs in %s as %s@%.19s, leased %s%s", cli_text(lease, "holder"),
                 cli_text(lease, "repository"), cli_text(lease, "digest"),
                 until_ms == 0 ? "indefinitely" : "until ",
                 until_ms == 0 ? "" : quantity_time(until_ms, until));
    }
}

static void print_releases(const json_t *image)
{
    char state[CLI_PROMOTION_TEXT_MAX];
    const json_t *release;
    size_t i;

    json_array_foreach(json_object_get(image, "releases"), i, release)
    {
        cli_line("release in %s: %s", cli_text(release, "repository"),
                 cli_release_state(release, state));
    }
}

/* What the caller can do with the image in its stage, or why not. */
static void print_actions(const json_t *situation)
{
    static const char *const verbs[][2] = {
        {"promote", "promote to"}, {"rollback", "roll back in"}, {"withdraw", "withdraw from"}};
    const json_t *action;
    size_t i;

    json_array_foreach(json_object_get(situation, "actions"), i, action)
    {
        const char *delay = cli_text(action, "delay");

        for (size_t k = 0; k < sizeof verbs / sizeof verbs[0]; k++) {
            if (strcmp(cli_text(action, "action"), verbs[k][0]) != 0) {
                continue;
            }
            cli_line("%s %s: %s%s%s", verbs[k][1], cli_text(action, "to"),
                     cli_text_or(action, "why_not", "possible"),
                     delay[0] != '\0' ? ", but it would wait: " : "", delay);
        }
    }
}

static void print_image(const json_t *image)
{
    static const struct cli_column columns[] = {
        {"REPOSITORY", "repository"},
        {"TAGS", "tags", cli_cell_list},
        {"KIND", NULL, kind_cell},
        {"LICENSE", NULL, licenses_cell},
        {"PLATFORMS", NULL, platforms_cell},
        {"SIZE", "platforms", size_cell, .absent = ""},
        {"BUILT", "created", cli_cell_time, .in = "config", .absent = ""},
        {"COMMIT", "commit"},
        {"VULNERABILITIES", "vulnerabilities", cli_cell_vulnerabilities, .absent = ""},
        {},
    };
    const json_t *list = json_object_get(json_object_get(image, "vulnerabilities"), "list");

    cli_line("%s", cli_text(image, "digest")); /* Beside a label it would not fit in 80 columns. */
    if (cli_is_quiet()) {
        return;
    }
    cli_fields_print(columns, image);
    if (json_array_size(list) > 0) {
        print_vulnerabilities(list);
    }
    print_files(json_object_get(image, "layers"));
    print_card(json_object_get(image, "readme"));
    cli_line("%s", "");
    print_places(image);
    print_releases(image);
    print_actions(json_object_get(image, "situation"));
    print_leases(image);
    cli_vulnerabilities_note_absent(json_object_get(image, "vulnerabilities"));
}

/* --- the commands ----------------------------------------------------------------------------- */

/* Add the description from the named repository, or else from the first that has the digest. It
 * may be that of a blob there, which has none. */
static int add_description(const struct cli_client *client, const struct cli_image *image,
                           json_t *about)
{
    const char *first =
        json_string_value(json_array_get(json_object_get(about, "repositories"), 0));
    bool is_named = image->repository[0] != '\0';
    struct cli_call call = {.method = "GET"};
    struct cli_reply reply;
    int code;

    if (!is_named && (first == NULL || !cli_is_plain(first, "/", NAME_MAX_SIZE))) {
        return CLI_OK;
    }
    call.path = CLI_PATH("/api/v1/repositories/%s/images/%s?vulnerabilities=list",
                         is_named ? image->repository : first, image->digest);
    code = cli_request(client, &call, &reply);
    if (code == CLI_OK && (is_named || reply.status != 404)) {
        code = cli_reply_check(&reply);
        json_object_update(about, reply.body);
    }
    if (code == CLI_OK) {
        code = cli_vulnerabilities_fetch_rest(client, call.path,
                                              json_object_get(about, "vulnerabilities"));
    }
    cli_reply_release(&reply);
    return code;
}

static int add_card(const struct cli_client *client, json_t *about)
{
    const struct cli_call call = {.method = "GET",
                                  .path = CLI_PATH("/api/v1/repositories/%s/readme?digest=%s",
                                                   cli_text(about, "repository"),
                                                   cli_text(about, "digest"))};
    json_t *readme;
    int code = cli_fetch(client, &call, &readme);

    if (code == CLI_OK) {
        json_object_del(readme, "tree");
        json_object_set_new(about, "readme", readme);
    }
    return code;
}

static int run_show(const struct cli_args *args)
{
    struct cli_call call = {.method = "GET"};
    struct cli_image image;
    json_t *about = NULL;
    int code = cli_image_read(args->client, args->items[0], &image);

    call.path = CLI_PATH("/api/v1/digests/%s?repository=%s", image.digest, image.repository);
    code = code != CLI_OK ? code : cli_fetch(args->client, &call, &about);
    code = code != CLI_OK ? code : add_description(args->client, &image, about);
    if (code == CLI_OK && is_model(about)) {
        code = add_card(args->client, about);
    }
    if (code == CLI_OK) {
        (cli_wants_data() ? cli_print_data : print_image)(about);
    }
    json_decref(about);
    return code;
}

const struct cli_command cli_image_show_commands[] = {
    {"image show", "show an image, its stages and its evidence",
     "Usage: caisson image show IMAGE\n"
     "\n"
     "IMAGE is REPOSITORY:TAG, REPOSITORY@DIGEST, or at least six digits of a digest.\n"
     "Shows the image's platforms, size, vulnerabilities, current and former tags,\n"
     "signatures, checks and promotions, its state in each stage, and where it runs.\n"
     "With a repository, it says whether you can promote the image or roll it back.\n"
     "For a model, it shows the license, the files and the model card.\n"
     "With -o json, the output also includes the layers and the config.\n"
     "\n"
     "Examples:\n"
     "  caisson image show dev/shop/web:1.0\n"
     "  caisson image show 4f53cda18c2b\n",
     CLI_ACTION(run_show, ONE_IMAGE)},
    {},
};
