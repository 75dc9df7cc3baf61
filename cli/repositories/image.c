/* `caisson image list` and `delete`, and `caisson search`. */

#include "base/bytes.h"
#include "base/escape.h"
#include "base/json.h"
#include "cli/answers.h"
#include "cli/change.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/finding_labels.h"
#include "cli/image_argument.h"
#include "cli/limit_option.h"
#include "cli/options.h"
#include "cli/output.h"
#include "cli/report.h"
#include "cli/repositories/repositories.h"
#include "cli/repositories/stage_images.h"
#include "cli/repositories/vulnerabilities.h"
#include "cli/table.h"
#include "node/api/lists/findings.h"
#include "promotion/record/scan_search.h"
#include "store/catalog/content/deleted.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

constexpr int FOUND_MAX = 100; /* The server returns at most this many of each kind. */
constexpr int PART_MIN = 3;    /* Fewer characters are a part of nearly every package's name. */
constexpr int SIMILAR_TEXT_MAX = 256;

static struct {
    const char *cve, *package, *limit;
    bool is_untagged;
    struct cli_stage_images in;
} given;

/* Get the path, and release it. */
static int fetch_query(const struct cli_client *client, struct buffer *path, json_t **out)
{
    const struct cli_call call = {.method = "GET", .path = buffer_string(path)};
    int code;

    *out = NULL;
    code = buffer_status(path) == OK ? cli_fetch(client, &call, out)
                                     : cli_fail(CLI_USAGE, "the search text is too long");
    buffer_release(path);
    return code;
}

/* A name that other commands take: by the first tag, or else by the digest. */
static const char *name_of(const json_t *found, char text[CLI_URL_MAX])
{
    const char *tag = json_string_value(json_array_get(json_object_get(found, "tags"), 0));

    tag = cli_text_or(found, "tag", tag);
    return tag != NULL ? cli_path(text, "%s:%s", cli_text(found, "repository"), tag)
                       : cli_path(text, "%s@%.19s", cli_text(found, "repository"),
                                  cli_text(found, "digest"));
}

static void name_cell(struct cli_table *table, const json_t *found)
{
    char name[CLI_URL_MAX];

    cli_table_cell(table, "%s", name_of(found, name));
}

/* These images are among those that were searched partially. */
static void note_unread(const json_t *coverage)
{
    long long unverified = json_member_int(coverage, "unverified", 0);
    long long too_large = json_member_int(coverage, "too_large", 0);

    if (unverified > 0) {
        cli_note("%lld %s an attachment that is not verified yet, which may be a report: search "
                 "again soon",
                 unverified, unverified == 1 ? "has" : "have");
    }
    if (too_large > 0) {
        cli_note("%lld %s a report that was too large to read in full", too_large,
                 too_large == 1 ? "has" : "have");
    }
}

/* "Nothing to list" must not pass for "not affected". Returns the exit code. */
static int note_coverage(const json_t *document)
{
    const json_t *coverage = json_object_get(document, "coverage");
    long long incomplete = json_member_int(coverage, "incomplete", 0);
    long long outdated = json_member_int(coverage, "outdated", 0);
    long long searched = json_member_int(coverage, "complete", 0) + incomplete + outdated;
    long long unscanned = json_member_int(coverage, "not_scanned", 0);
    long long unreadable = json_member_int(coverage, "unreadable", 0);
    char partly[64] = "";
    /* Data has the numbers, and with -q only a gap is worth a word. */
    bool is_said = !cli_wants_data() && (!cli_is_quiet() || incomplete + outdated + unscanned > 0);

    if (incomplete > 0) {
        snprintf(partly, sizeof partly, ", %lld of them only partially", incomplete);
    }
    if (coverage != NULL && is_said) {
        cli_note("searched %lld scanned image%s%s; %lld %s not scanned. Attached SBOMs are not "
                 "searched.",
                 searched, cli_plural(searched), partly, unscanned,
                 unscanned == 1 ? "was" : "were");
        note_unread(coverage);
    }
    if (unscanned > 0 && is_said) {
        cli_note("an image is scanned only if a scanner covers its repository (see `caisson "
                 "scanner list`), and a platform that a remote has not fetched is not scanned "
                 "until you pull it; `caisson scan show IMAGE` lists these platforms");
    }
    if (outdated > 0 && is_said) {
        cli_note("%lld %s scanned with an older database, which may lack the vulnerability: scan "
                 "again with `caisson scan run IMAGE`",
                 outdated, outdated == 1 ? "was" : "were");
    }
    if (unreadable == 0) {
        return CLI_OK;
    }
    return cli_fail(
        CLI_FAILED,
        "the findings of %lld image%s could not be read in full, so the list may be incomplete: "
        "see `caisson cluster status`, or scan again with `caisson scan run`",
        unreadable, cli_plural(unreadable));
}

/* Scripts rely on exact names, but somebody who asks for log4j also means log4j-core. Names the
 * packages that have the text in their name, except for those of the listed findings (NULL: none).
 * A script neither waits for this second search nor fails with it. */
static int note_similar_packages(const struct cli_client *client, const char *text,
                                 const char *repository, const json_t *listed)
{
    struct cli_call call = {.method = "GET", .most = FOUND_MAX};
    json_t *document, *names, *finding;
    char joined[SIMILAR_TEXT_MAX];
    struct buffer path;
    size_t i;
    int code;

    if (!cli_is_brief() || strlen(text) < PART_MIN || strlen(text) > SCAN_QUERY_MAX ||
        strncasecmp(text, "pkg:", 4) == 0) {
        return CLI_OK;
    }
    buffer_init(&path, CLI_URL_MAX);
    buffer_append_string(&path, "/api/v1/findings?installed=true&match=part");
    escape_parameter(&path, "package", text);
    escape_parameter(&path, "repository", repository);
    call.path = buffer_string(&path);
    code = cli_fetch(client, &call, &document);
    names = json_array();
    json_array_foreach(json_object_get(document, "findings"), i, finding)
    {
        const char *name = cli_text(finding, "package");

        if (!json_list_has(names, bytes_of_string(name)) &&
            cli_find(listed, "package", name) == NULL) {
            json_array_append_new(names, json_string(name));
        }
    }
    cli_join(names, ", ", joined, sizeof joined);
    if (joined[0] != '\0') {
        cli_note("packages with a similar name include %s: to list their images, run caisson image "
                 "list --package NAME",
                 joined);
    }
    json_decref(names);
    json_decref(document);
    buffer_release(&path);
    return code;
}

/* --- image list ------------------------------------------------------------------------------- */

static void print_images(const json_t *document)
{
    static const struct cli_column columns[] = {
        {"DIGEST", "digest", cli_cell_digest},
        {"TAGS", "tags", cli_cell_words, .blank = "-"},
        {"SIZE", "bytes", cli_cell_size, .absent = "-"},
        {"PLATFORMS", "platforms", cli_cell_words, .blank = "-", .is_minor = true},
        {"SINCE", "since", cli_cell_age},
        {"BY", "by", .blank = "-", .is_minor = true},
        {},
    };

    cli_limited_list(columns, json_object_get(document, "images"), given.limit);
}

/* A new list of the wanted images, newest first. most: 0 means all. */
static json_t *images_chosen(json_t *list, size_t most)
{
    json_t *chosen = json_array(), *image;
    size_t i;

    cli_sort(list, "since", CLI_DESCENDING);
    json_array_foreach(list, i, image)
    {
        if ((most == 0 || json_array_size(chosen) < most) &&
            (!given.is_untagged || json_array_size(json_object_get(image, "tags")) == 0)) {
            json_array_append(chosen, image);
        }
    }
    return chosen;
}

static int list_images(const struct cli_client *client, const char *repository)
{
    const struct cli_call call = {.method = "GET",
                                  .path = CLI_PATH("/api/v1/images?repository=%s", repository)};
    json_t *document;
    size_t most;
    int code = cli_limit_read(given.limit, &most);

    code = code != CLI_OK ? code : cli_fetch(client, &call, &document);
    if (code == CLI_OK) {
        json_object_set_new(document, "images",
                            images_chosen(json_object_get(document, "images"), most));
        cli_platforms_fill(client, repository, json_object_get(document, "images"));
        cli_list_print(document, print_images);
        json_decref(document);
    }
    return code;
}

/* A new list. The platforms of an index go by its tag, so their rows would read the same. */
static json_t *distinct_findings(const json_t *findings)
{
    static const char *const unseen[] = {"found_by", "aliases",    "purl",
                                         "paths",    "more_paths", NULL};
    json_t *distinct = json_array(), *seen = json_object(), *finding;
    json_t *labeled = cli_findings_labeled(findings);
    size_t i;

    json_array_foreach(labeled, i, finding)
    {
        json_t *row = json_copy(finding);
        char name[CLI_URL_MAX], *text;

        json_object_set_new(row, "digest", json_string(name_of(finding, name)));
        for (const char *const *key = unseen; *key != NULL; key++) {
            json_object_del(row, *key);
        }
        text = json_dumps(row, JSON_COMPACT | JSON_SORT_KEYS);
        if (text == NULL || json_object_get(seen, text) == NULL) {
            json_object_set_new(seen, text, json_true());
            json_array_append(distinct, finding);
        }
        free(text);
        json_decref(row);
    }
    json_decref(seen);
    json_decref(labeled);
    return distinct;
}

static void print_findings(const json_t *document)
{
    json_t *findings = distinct_findings(json_object_get(document, "findings"));
    const struct cli_column columns[] = {
        {"IMAGE", NULL, name_cell},
        {"VULNERABILITY", "vulnerability", .blank = "-"},
        {"SEVERITY", "severity", .blank = "-"},
        {"PACKAGE", "package", .blank = "-", .is_minor = true},
        {"VERSION", "version", .blank = "-", .is_minor = true},
        {"FIXED IN", "fixed_in", .blank = "-", .is_minor = true},
        {"STAGE", "stage", .blank = "-", .is_minor = true},
        {"RUNS IN", "runs_in", cli_cell_words, .blank = "-", .is_minor = true},
        {"FIXED BY", "mended_by", name_cell, .absent = "-"},
        cli_exception_column(findings),
        {},
    };

    cli_table_list(columns, findings);
    json_decref(findings);
}

/* repository: its full name; "": all. */
static int list_findings(const struct cli_client *client, const char *repository)
{
    json_t *document, *wanted = json_array(), *finding;
    struct buffer path;
    size_t i;
    int code;

    buffer_init(&path, CLI_URL_MAX);
    buffer_append_string(&path, "/api/v1/findings?installed=true");
    escape_parameter(&path, "cve", given.cve);
    escape_parameter(&path, "package", given.package);
    escape_parameter(&path, "repository", repository[0] != '\0' ? repository : NULL);
    code = fetch_query(client, &path, &document);
    json_array_foreach(json_object_get(document, "findings"), i, finding)
    {
        if ((repository[0] == '\0' || strcmp(cli_text(finding, "repository"), repository) == 0) &&
            (!given.is_untagged || json_array_size(json_object_get(finding, "tags")) == 0)) {
            json_array_append(wanted, finding);
        }
    }
    if (code == CLI_OK) {
        findings_sort(wanted);
        json_object_set(document, "findings", wanted);
        cli_list_print(document, print_findings);
        code = note_coverage(document);
    }
    if (code == CLI_OK && given.cve == NULL) {
        code = note_similar_packages(client, given.package,
                                     repository[0] != '\0' ? repository : NULL, wanted);
    }
    json_decref(wanted);
    json_decref(document);
    return code;
}

static const struct cli_option list_options[] = {
    CLI_OPTION("--untagged", given.is_untagged), CLI_OPTION("--cve", given.cve),
    CLI_OPTION("--package", given.package),      CLI_OPTION("--limit", given.limit),
    CLI_OPTION("--stage", given.in.stage),       CLI_OPTION("--pipeline", given.in.pipeline),
    CLI_OPTION("--severity", given.in.severity), CLI_OPTION("--failing", given.in.is_failing),
    CLI_OPTION("--all", given.in.is_all),        {},
};

static int run_list(const struct cli_args *args)
{
    bool is_search = given.cve != NULL || given.package != NULL;
    struct cli_image name;
    json_t *entry = NULL;
    int code;

    if (given.in.stage != NULL &&
        (args->n > 0 || is_search || given.limit != NULL || given.is_untagged)) {
        return cli_fail(CLI_USAGE, "--stage cannot be combined with a repository, --cve, "
                                   "--package, --untagged or --limit");
    }
    if (given.in.stage != NULL || given.in.pipeline != NULL || given.in.severity != NULL ||
        given.in.is_failing || given.in.is_all) {
        return cli_stage_images_list(args->client, &given.in);
    }
    if (is_search && given.limit != NULL) {
        return cli_fail(CLI_USAGE, "--limit cannot be combined with --cve or --package");
    }
    if (args->n == 0) {
        return is_search ? list_findings(args->client, "") : cli_usage(args);
    }
    code = cli_repository_read(args->client, args->items[0], &name);
    if (code != CLI_OK || !is_search) {
        return code != CLI_OK ? code : list_images(args->client, name.repository);
    }
    code = cli_repository_fetch(args->client, name.repository, &entry);
    code = code != CLI_OK ? code : list_findings(args->client, cli_text(entry, "name"));
    json_decref(entry);
    return code;
}

/* --- image delete ----------------------------------------------------------------------------- */

/* For print_deleted(), which only gets the answer. */
static struct cli_image deleted;

static void print_deleted(const json_t *answer)
{
    const char *repository = cli_text(answer, "repository");
    int64_t tags = json_member_int(answer, "tags", 0);

    if (cli_is_quiet()) {
        cli_line("%s@%s", repository, deleted.digest);
        return;
    }
    cli_line("Deleted the image %s@%.19s with %lld tag%s.", repository, deleted.digest,
             (long long)tags, cli_plural(tags));
    cli_print_undo_heading(answer);
    if (tags <= DELETED_TAGS_MAX) {
        cli_line("  caisson tag restore %s@%.19s", repository, deleted.digest);
    } else {
        cli_line("  caisson tag restore %s --since %s", repository, cli_text(answer, "since"));
    }
}

static int run_delete(const struct cli_args *args)
{
    struct cli_change change = {.call = {.method = "DELETE"}, .print = print_deleted};
    int code = cli_image_locate(args->client, args->items[0], &deleted);

    if (code != CLI_OK) {
        return code;
    }
    deleted.tag[0] = '\0';
    change.name = CLI_IMAGE_TEXT(&deleted);
    change.call.path = CLI_PATH("/api/v1/repositories/%s/images?digest=%s",
                                deleted.named[0] != '\0' ? deleted.named : deleted.repository,
                                deleted.digest);
    change.question = CLI_TEXT_OF("Delete %s with all its tags?", change.name);
    return cli_change(args, &change);
}

/* --- search ----------------------------------------------------------------------------------- */

static void add_found(struct cli_table *table, const char *kind, const json_t *list,
                      const char *detail)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *found = json_array_get(list, i);

        if (json_is_string(found)) {
            cli_table_cell(table, "%s", json_string_value(found));
            cli_table_cell(table, "%s", kind);
            cli_table_cell(table, "-");
        } else {
            name_cell(table, found);
            cli_table_cell(table, "%s", kind);
            cli_cell_digest(table, json_object_get(found, "digest"));
        }
        cli_table_cell(table, "%s", detail != NULL ? cli_text_or(found, detail, "-") : "-");
    }
}

static void print_found(const json_t *document)
{
    struct cli_table table;

    cli_table_init(&table, 4, (const char *const[]){"NAME", "FOUND AS", "DIGEST", "DETAIL"});
    add_found(&table, "repository", json_object_get(document, "repositories"), NULL);
    add_found(&table, "tag", json_object_get(document, "tags"), NULL);
    add_found(&table, "image", json_object_get(document, "images"), "commit");
    add_found(&table, "vulnerable", json_object_get(document, "vulnerabilities"), "package");
    cli_table_print(&table);
}

static bool is_nothing_found(const json_t *document)
{
    static const char *const keys[] = {"repositories", "tags", "images", "vulnerabilities"};
    size_t n = 0;

    for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
        n += json_array_size(json_object_get(document, keys[i]));
    }
    return n == 0;
}

static int run_search(const struct cli_args *args)
{
    struct buffer path;
    json_t *document;
    int code;

    buffer_init(&path, CLI_URL_MAX);
    buffer_print(&path, "/api/v1/search?n=%d", FOUND_MAX);
    escape_parameter(&path, "q", args->items[0]);
    code = fetch_query(args->client, &path, &document);
    if (code == CLI_OK) {
        cli_list_print(document, print_found);
        code = note_coverage(document);
    }
    if (code == CLI_OK && is_nothing_found(document)) {
        code = note_similar_packages(args->client, args->items[0], NULL, NULL);
    }
    if (json_is_true(json_object_get(document, "is_cut"))) {
        code = cli_fail(CLI_FAILED, "there are more matches: use a longer search text, `caisson "
                                    "tag list` or `caisson image list --cve`");
    }
    json_decref(document);
    return code;
}

const struct cli_command cli_image_commands[] = {
    {"image list", "list images by repository, stage, CVE or package",
     "Usage: caisson image list [REPOSITORY] [OPTIONS]\n"
     "\n"
     "  --untagged       only images without a tag\n"
     "  --limit N        only the N newest images of the repository\n"
     "  --cve ID         only images with this vulnerability\n"
     "  --package NAME   only images with this package, vulnerable or not; NAME may be\n"
     "                   a package URL, such as pkg:npm/lodash@4.17.20\n"
     "  --stage NAME     the current images of this stage, with their vulnerabilities\n"
     "  --pipeline NAME  with --stage: only this pipeline; default: all\n"
     "  --severity LEVEL with --stage: only images with vulnerabilities of this\n"
     "                   severity or higher (critical, high, medium, low, unknown)\n"
     "  --failing        with --stage: only images that would not pass the stage's\n"
     "                   evidence gates today, even gates that only warn\n"
     "  --all            with --stage: also all other images that have a tag\n"
     "\n"
     "REPOSITORY is optional with --cve and --package. These options search the\n"
     "results of the registry's scanners and the reports that a pipeline has verified.\n"
     "The output shows how many images have no result or an incomplete one. The\n"
     "command fails if a result cannot be read. Running images and images in a final\n"
     "stage are listed first. FIXED BY is the first later release, in the same or an\n"
     "earlier stage, that was scanned and does not have the vulnerability.\n"
     "\n"
     "--stage checks the current releases, plus the highest version that is not\n"
     "withdrawn and images with a channel or lease. Images without a complete, recent\n"
     "scan or with unverified evidence are marked \"unknown\", and are listed even with\n"
     "--severity or --failing.\n"
     "\n"
     "Examples:\n"
     "  caisson image list dev/web\n"
     "  caisson image list --stage prod --severity critical\n"
     "  caisson image list --cve CVE-2026-1111\n",
     CLI_ACTION(run_list, {0, 1, "specify one repository, or use --stage, --cve or --package"},
                list_options)},
    {"image delete", "delete an image and all its tags",
     "Usage: caisson image delete IMAGE\n"
     "\n"
     "IMAGE is REPOSITORY:TAG, REPOSITORY@DIGEST, or a digest that only one repository\n"
     "has. To delete only a tag, use `caisson tag delete`. You can restore the image\n"
     "with `caisson tag restore` for seven days.\n"
     "\n"
     "Example:\n  caisson image delete dev/web@4f53cda18c2b\n",
     CLI_ACTION(run_delete, ONE_IMAGE, .changes = true)},
    {"search", "find images by name, tag, digest, commit or CVE",
     "Usage: caisson search TEXT\n"
     "\n"
     "TEXT is parts of a repository name and tag, with * as wildcard, 6+ digits of a\n"
     "digest, 7+ digits of a commit, or a vulnerability id. You can also use\n"
     "REPOSITORY:TAG, even with the registry host or without the leading folders. The\n"
     "command shows up to 100 matches of each kind, and fails if there are more.\n"
     "\n"
     "Examples:\n"
     "  caisson search web\n"
     "  caisson search CVE-2026-1111\n",
     CLI_ACTION(run_search, {1, 1, "specify one search text"})},
    {},
};
