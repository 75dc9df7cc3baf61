/* `caisson gc`. */

#include "base/json.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/options.h"
#include "cli/report.h"
#include "cli/table.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

static struct {
    const char *lease, *untagged, *glob;
    const char *audit, *tag_history, *promotions;
    bool is_dry, is_forced;
} given;

/* Can the text stand in a query without encoding? Names, digests and patterns can. */
static bool is_plain(const char *text)
{
    return text != NULL && cli_is_plain(text, "*/:@", SIZE_MAX);
}

static bool is_short_and_plain(const char *text)
{
    return is_plain(text) && strlen(text) <= 200;
}

/* --- gc --------------------------------------------------------------------------------------- */

static const char *const gc_usage =
    "Usage: caisson gc [--dry-run] [CLIENT OPTIONS]\n"
    "\n"
    "Collects unreferenced content now, instead of waiting for the leader to do it by itself.\n"
    "Content with a tag, a manifest or a lease stays.\n"
    "\n"
    "  --dry-run       only show the content to remove, and its size\n"
    "\n"
    "Examples:\n"
    "  caisson gc --dry-run --user admin --password-file pw\n"
    "  caisson gc why sha256:4f1c...   why this content is kept, and until when\n";

static void print_due(const json_t *due)
{
    int64_t blobs = json_member_int(due, "blobs", 0);
    int64_t manifests = json_member_int(due, "manifests", 0);

    printf("%" PRId64 " blob%s (%" PRId64 " bytes), %" PRId64 " untagged manifest%s%s\n", blobs,
           cli_plural(blobs), json_member_int(due, "bytes", 0), manifests, cli_plural(manifests),
           json_is_true(json_object_get(due, "is_complete")) ? "" : ", and more");
}

static void print_preview(const json_t *body)
{
    static const struct cli_column columns[] = {
        {"WHAT", "what"},
        {"REPOSITORY", "repository", .absent = "(none)"},
        {"SIZE", "size", cli_cell_number},
        {"DIGEST", "digest"},
        {0},
    };
    const json_t *items = json_object_get(body, "items");

    if (json_array_size(items) > 0) {
        cli_table_list(columns, items);
    }
    printf("Would go: ");
    print_due(body);
}

static void print_started(const json_t *body)
{
    const char *starts_in = json_member_string(body, "starts_in");

    if (starts_in != NULL) {
        printf("The leader was just started, or a clock was set: it begins when it is sure that "
               "leases are over, in %s.\n",
               starts_in);
    }
    printf("To go: ");
    print_due(json_object_get(body, "due"));
}

static int judge_started(const json_t *body)
{
    return json_member_string(body, "starts_in") != NULL ? CLI_WAITING : CLI_OK;
}

static const struct cli_option gc_options[] = {CLI_OPTION("--dry-run", given.is_dry), {0}};

static int run_gc(const struct cli_args *args)
{
    const struct cli_call call = {.method = "POST", .path = "/api/v1/gc"};

    return given.is_dry ? cli_get(args->client, "/api/v1/gc/preview", print_preview)
                        : cli_show(args->client, &call, print_started, judge_started);
}

/* --- gc why ----------------------------------------------------------------------------------- */

static const char *const why_usage =
    "Usage: caisson gc why DIGEST [CLIENT OPTIONS]\n"
    "\n"
    "Shows which repositories have the content, what keeps it there (tags, manifests that name\n"
    "it, leases), and until when.\n"
    "\n"
    "Example:\n"
    "  caisson gc why sha256:4f1c... --user admin --password-file pw\n";

static void print_names(const json_t *names)
{
    const json_t *name;
    size_t i;

    json_array_foreach(names, i, name)
    {
        printf("%s%s", i == 0 ? ": " : ", ", json_string_value(name));
    }
}

static void print_why(const json_t *body)
{
    json_t *list = json_object_get(body, "repositories"), *row;
    const char *until = json_member_string(body, "lease_until");
    size_t i;

    json_array_foreach(list, i, row)
    {
        const char *end = json_member_string(row, "until");

        printf("%s, as a %s: kept by %s", cli_text_or(row, "repository", "?"),
               cli_text_or(row, "as", "?"), cli_text_or(row, "kept_by", "nothing"));
        print_names(json_object_get(row, "names"));
        printf("%s%s\n",
               end == NULL                                  ? ""
               : json_member_string(row, "kept_by") != NULL ? ", until "
                                                            : " since ",
               end != NULL ? end : "");
    }
    if (until != NULL) {
        printf("The content itself has a lease until %s.\n", until);
    }
    if (json_is_false(json_object_get(body, "is_complete"))) {
        printf("There is too much to search: more may keep it.\n");
    } else if (!json_is_true(json_object_get(body, "is_kept"))) {
        printf("Nothing keeps it: the next collection removes it.\n");
    }
}

static int run_why(const struct cli_args *args)
{
    return cli_get(args->client, CLI_PATH("/api/v1/gc/why/%s", args->items[0]), print_why);
}

/* --- gc settings ------------------------------------------------------------------------------ */

static const char *const settings_usage =
    "Usage: caisson gc settings [--lease TIME | --untagged TIME [--repositories GLOB]]\n"
    "                           [CLIENT OPTIONS]\n"
    "       caisson gc settings [--audit TIME] [--tag-history TIME] [--promotions TIME]\n"
    "                           [CLIENT OPTIONS]\n"
    "\n"
    "  --lease TIME            minimum time that content without a manifest stays after it was\n"
    "                          pushed, mounted or asked for (1h)\n"
    "  --untagged TIME         how long manifests without a tag stay: 30d, or forever (the\n"
    "                          default); at least as long as a lease\n"
    "  --repositories GLOB     only for these; the longest matching pattern applies\n"
    "  --force                 accept less than 10m, although pushes may then fail\n"
    "  --audit TIME            how long entries of the audit trail stay\n"
    "  --tag-history TIME      how long the history of tags stays, if the image is gone\n"
    "  --promotions TIME       how long ended promotions stay, if their images are gone\n"
    "\n"
    "The last three are 30d or more, or forever (the default); what is older is cut for good.\n"
    "Without these options, it shows the settings.\n"
    "\n"
    "Examples:\n"
    "  caisson gc settings --untagged 14d --repositories 'dev/**'\n"
    "  caisson gc settings --audit 730d --tag-history 365d --promotions 365d\n";

static void print_settings(const json_t *body)
{
    const json_t *settings = json_object_get(body, "settings");
    const json_t *history = json_object_get(settings, "history");
    json_t *list = json_object_get(settings, "untagged"), *row;
    size_t i;

    if (settings == NULL) {
        printf("set\n");
        return;
    }
    printf("lease: %s\n", cli_text_or(settings, "lease", "?"));
    json_array_foreach(list, i, row)
    {
        printf("untagged manifests of %s: %s\n", cli_text_or(row, "repositories", "all others"),
               cli_text_or(row, "untagged", "?"));
    }
    if (json_array_size(list) == 0) {
        printf("untagged manifests: forever\n");
    }
    printf("audit trail: %s\n", cli_text_or(history, "audit", "forever"));
    printf("history of tags: %s\n", cli_text_or(history, "tag_history", "forever"));
    printf("ended promotions: %s\n", cli_text_or(history, "promotions", "forever"));
}

static const struct cli_option settings_options[] = {
    CLI_OPTION("--lease", given.lease),           CLI_OPTION("--untagged", given.untagged),
    CLI_OPTION("--repositories", given.glob),     CLI_OPTION("--force", given.is_forced),
    CLI_OPTION("--audit", given.audit),           CLI_OPTION("--tag-history", given.tag_history),
    CLI_OPTION("--promotions", given.promotions), {0},
};

static int run_settings(const struct cli_args *args)
{
    struct cli_call call = {.method = "GET", .path = "/api/v1/gc"};

    if (given.lease != NULL || given.untagged != NULL || given.glob != NULL ||
        given.audit != NULL || given.tag_history != NULL || given.promotions != NULL) {
        call = (struct cli_call){.method = "PUT",
                                 .path = "/api/v1/gc/settings",
                                 .body = json_pack("{s:s*, s:s*, s:s*, s:s*, s:s*, s:s*}", "lease",
                                                   given.lease, "untagged", given.untagged,
                                                   "repositories", given.glob, "audit", given.audit,
                                                   "tag_history", given.tag_history, "promotions",
                                                   given.promotions)};
        cli_add_force(call.body, given.is_forced);
    }
    return cli_show(args->client, &call, print_settings, NULL);
}

const struct cli_command cli_gc_commands[] = {
    {"gc", CLI_KEPT, "collect unreferenced content now, or show it", gc_usage,
     CLI_ACTION(run_gc, CLI_NONE("gc"), gc_options)},
    {"gc why", CLI_KEPT, "show why a blob or manifest is kept, and until when", why_usage,
     CLI_ACTION(run_why, {1, 1, "name one digest: caisson gc why sha256:...", is_short_and_plain})},
    {"gc settings", CLI_KEPT, "show or set how long unused content and history stay",
     settings_usage, CLI_ACTION(run_settings, CLI_NONE("settings"), settings_options)},
    {0},
};
