#include "cli/promotion/stage_diff.h"

#include "base/bytes.h"
#include "base/escape.h"
#include "base/json.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/finding_labels.h"
#include "cli/output.h"
#include "cli/promotion/across_pipelines.h"
#include "cli/promotion/promotion.h"
#include "cli/report.h"
#include "cli/table.h"
#include "promotion/reports/severity.h"

#include <stdio.h>
#include <string.h>

constexpr int COMMIT_SHORT = 7;
constexpr int REASONS_SHOWN = 5; /* The most reasons to print for unknown vulnerabilities. */
constexpr int TEXT_MAX = 512;

/* --- requests --------------------------------------------------------------------------------- */

int cli_services_fetch(const struct cli_client *client, const struct cli_comparison *comparison,
                       json_t **out)
{
    const char *repository = comparison->repository, *pattern = comparison->repositories;
    struct buffer path;
    int code;

    *out = NULL;
    buffer_init(&path, CLI_URL_MAX / 2);
    buffer_print(&path, "/api/v1/environments/%s/changes?from=%s", comparison->to,
                 comparison->from);
    escape_parameter(&path, "repository", repository);
    escape_parameter(&path, "repositories", pattern);
    if (buffer_status(&path) != OK || (repository != NULL && repository[0] == '\0') ||
        (pattern != NULL && pattern[0] == '\0')) {
        code = cli_fail(CLI_USAGE, "the repository or the pattern is empty or too long");
    } else {
        code = cli_pipelines_fetch(client, comparison->pipelines,
                                   &(struct cli_call){"GET", buffer_string(&path)}, out);
    }
    buffer_release(&path);
    if (code == CLI_OK && pattern != NULL &&
        json_array_size(json_object_get(*out, "services")) == 0 &&
        json_member_int(json_object_get(*out, "coverage"), "same", 0) == 0) {
        json_decref(*out);
        *out = NULL;
        return cli_fail(CLI_FAILED,
                        "'%.200s' matches no repository of %s or %s that has an image that you "
                        "may pull: see caisson stage show %s",
                        pattern, comparison->from, comparison->to, comparison->from);
    }
    return code;
}

void cli_promotion_add_services(const struct cli_client *client, json_t *promotion)
{
    const struct cli_call call = {
        .method = "GET",
        .path = CLI_PATH("/api/v1/promotions/%s/changes", cli_text(promotion, "id")),
        .is_quiet = true};
    struct cli_reply reply;

    if (cli_promotion_is_closed(promotion) || (cli_is_quiet() && !cli_wants_data())) {
        return;
    }
    if (cli_request(client, &call, &reply) == CLI_OK && reply.status == 200) {
        json_object_set(promotion, "service_changes", reply.body);
    } else {
        cli_note("the versions and vulnerabilities that this promotion changes could not be read");
    }
    cli_reply_release(&reply);
}

/* --- the rows --------------------------------------------------------------------------------- */

static void version_cell(struct cli_table *table, const json_t *image)
{
    const char *version = json_member_string(image, "version");

    if (version != NULL) {
        cli_table_cell(table, "%s", version);
    } else {
        cli_table_cell(table, "%.*s", CLI_DIGEST_SHORT, cli_text_or(image, "digest", "unknown"));
    }
}

static void commits_cell(struct cli_table *table, const json_t *row)
{
    const json_t *before = json_object_get(row, "before"), *after = json_object_get(row, "after");
    const char *old = cli_text_or(before, "commit", "unknown");
    const char *new = cli_text_or(after, "commit", "unknown");

    if (json_is_null(before) || json_is_null(after) || strcmp(old, new) == 0) {
        cli_table_cell(table, "%.*s", COMMIT_SHORT, json_is_null(after) ? old : new);
    } else {
        cli_table_cell(table, "%.*s..%.*s", COMMIT_SHORT, old, COMMIT_SHORT, new);
    }
}

static void change_cell(struct cli_table *table, const json_t *row)
{
    const char *change = cli_text(row, "change");

    cli_table_cell(table, "%s",
                   strcmp(change, "only_in_target") == 0
                       ? json_object_get(row, "withdrawn") != NULL ? "withdrawn" : "target only"
                   : strcmp(change, "other_versions") == 0 ? "other versions"
                                                           : change);
}

/* "1 critical, 3 high (1 with exception)", or "-" if there is nothing to compare. */
static void counts_cell(struct cli_table *table, const json_t *vulnerabilities, const char *key)
{
    const json_t *group = json_object_get(vulnerabilities, key);
    long long n_excepted = json_member_int(group, "excepted", 0);
    struct buffer text;

    if (!json_is_object(group)) {
        cli_table_cell(table, "%s",
                       json_is_null(json_object_get(vulnerabilities, "unknown")) ? "-" : "unknown");
        return;
    }
    buffer_init(&text, TEXT_MAX);
    for (size_t i = 0; i < SEVERITIES; i++) {
        long long n = json_member_int(json_object_get(group, "counts"), severity_names[i], 0);

        if (n > 0) {
            buffer_print(&text, "%s%lld %s", text.size > 0 ? ", " : "", n,
                         i == SEVERITY_UNKNOWN ? "unrated" : severity_names[i]);
        }
    }
    if (n_excepted > 0) {
        buffer_print(&text, " (%lld with exception)", n_excepted);
    }
    cli_table_cell(table, "%s%s", text.size > 0 && strcmp(key, "found") == 0 ? "has " : "",
                   text.size > 0 ? buffer_string(&text) : "none");
    buffer_release(&text);
}

/* If the images cannot be compared, this shows what the new one is known to have. */
static void added_cell(struct cli_table *table, const json_t *vulnerabilities)
{
    counts_cell(table, vulnerabilities,
                json_object_get(vulnerabilities, "found") != NULL ? "found" : "added");
}

static void fixed_cell(struct cli_table *table, const json_t *vulnerabilities)
{
    counts_cell(table, vulnerabilities, "fixed");
}

/* The services of several pipelines may have the same name. */
static const char *service_of(const json_t *row)
{
    return cli_text(row, json_object_get(row, "pipeline") != NULL ? "target" : "name");
}

static void print_notes(const json_t *rows)
{
    const json_t *row, *note;
    size_t i, k;

    json_array_foreach(rows, i, row)
    {
        json_array_foreach(json_object_get(row, "notes"), k, note)
        {
            cli_line("%s: " BYTES_FMT, service_of(row), BYTES_ARG(json_bytes(note)));
        }
    }
}

/* Without scanners, missing scans and lists of packages are expected. */
static bool lacks_scanners(const json_t *vulnerabilities)
{
    return json_is_false(json_object_get(vulnerabilities, "has_scanners"));
}

static void print_reasons(const json_t *rows)
{
    const json_t *row;
    size_t i, n = 0;

    json_array_foreach(rows, i, row)
    {
        const json_t *vulnerabilities = json_object_get(row, "vulnerabilities");
        const char *reason = cli_text(vulnerabilities, "unknown");
        bool is_expected = lacks_scanners(vulnerabilities) &&
                           json_is_true(json_object_get(vulnerabilities, "is_unscanned"));

        if (reason[0] != '\0' && !is_expected && ++n <= REASONS_SHOWN) {
            cli_line("vulnerabilities are unknown for %s: %s", service_of(row), reason);
        }
    }
    if (n > REASONS_SHOWN) {
        cli_line("vulnerabilities are unknown for %zu more: -o json has all reasons",
                 n - REASONS_SHOWN);
    }
}

/* --- the details of one service --------------------------------------------------------------- */

static void add_findings(struct cli_table *table, const char *change, const json_t *group)
{
    json_t *list = cli_findings_labeled(json_object_get(group, "list")), *finding;
    long long more = json_member_int(group, "total", 0) - (long long)json_array_size(list);
    size_t i;

    json_array_foreach(list, i, finding)
    {
        const char *exception = cli_text(json_object_get(finding, "exception"), "name");

        cli_table_cell(table, "%s", cli_text(finding, "vulnerability"));
        cli_table_cell(table, "%s%s%s", change, exception[0] != '\0' ? ", with exception " : "",
                       exception);
        cli_table_cell(table, "%s", cli_text(finding, "severity"));
        cli_table_cell(table, "%s", cli_text_or(finding, "package", "-"));
    }
    if (more > 0) {
        cli_table_cell(table, "(%lld more)", more);
        cli_table_cell(table, "%s", change);
        cli_table_cell(table, "-");
        cli_table_cell(table, "-");
    }
    json_decref(list);
}

static void print_findings(const json_t *vulnerabilities)
{
    static const char *const headings[] = {"VULNERABILITY", "CHANGE", "SEVERITY", "PACKAGE"};
    const json_t *added = json_object_get(vulnerabilities, "added");
    const json_t *fixed = json_object_get(vulnerabilities, "fixed");
    const json_t *found = json_object_get(vulnerabilities, "found");
    struct cli_table table;

    if (json_member_int(added, "total", 0) > 0 || json_member_int(fixed, "total", 0) > 0 ||
        json_member_int(found, "total", 0) > 0) {
        printf("\n");
        cli_table_init(&table, 4, headings);
        add_findings(&table, "added", added);
        add_findings(&table, "found", found);
        add_findings(&table, "fixed", fixed);
        cli_table_print(&table);
    }
}

/* The changed, added and removed packages as a new list, in which namesakes go by their URLs. */
static json_t *package_rows(const json_t *packages)
{
    static const char *const lists[] = {"changed", "added", "removed", NULL};
    json_t *rows = json_array(), *labeled, *row;
    size_t i;

    for (const char *const *list = lists; *list != NULL; list++) {
        json_array_foreach(json_object_get(packages, *list), i, row)
        {
            json_t *copy = json_copy(row);

            json_object_set(copy, "package", json_object_get(row, "name"));
            json_array_append_new(rows, copy);
        }
    }
    cli_sort(rows, "name", CLI_ASCENDING);
    labeled = cli_findings_labeled(rows);
    json_decref(rows);
    return labeled;
}

static void print_packages(const json_t *packages)
{
    static const struct cli_column columns[] = {
        {"PACKAGE", "package"},
        {"WAS", "before", cli_cell_list, .blank = "-"},
        {"BECOMES", "after", cli_cell_list, .blank = "-"},
        {},
    };
    const char *platform = json_member_string(packages, "platform");
    char others[TEXT_MAX];
    json_t *all;

    if (!json_is_array(json_object_get(packages, "changed"))) {
        if (json_member_string(packages, "unknown") != NULL) {
            cli_line("packages are unknown: %s", cli_text(packages, "unknown"));
        }
        return;
    }
    all = package_rows(packages);
    if (json_array_size(all) == 0) {
        cli_line("no package changes%s%s", platform != NULL ? " for " : "",
                 platform != NULL ? platform : "");
    } else {
        printf("\n");
        cli_table_list(columns, all);
        if (platform != NULL) {
            cli_line("packages were compared for %s", platform);
        }
    }
    cli_join(json_object_get(packages, "not_compared"), ", ", others, sizeof others);
    if (others[0] != '\0') {
        cli_line("packages were not compared for %s", others);
    }
    json_decref(all);
}

void cli_services_print(const json_t *document)
{
    static const struct cli_column columns[] = {
        {"SERVICE", "name"},
        CLI_PIPELINE_COLUMN,
        {"WAS", "before", version_cell, .absent = "-"},
        {"BECOMES", "after", version_cell, .absent = "-"},
        {"CHANGE", .cell = change_cell},
        {"COMMITS", .cell = commits_cell, .is_minor = true, .hides_unknown = true},
        {"ADDS", "vulnerabilities", added_cell, .absent = "unknown", .hides_unknown = true},
        {"FIXES", "vulnerabilities", fixed_cell, .absent = "unknown", .hides_unknown = true},
        {},
    };
    const json_t *rows = json_object_get(document, "services"), *first = json_array_get(rows, 0);

    if (json_array_size(rows) > 0) {
        cli_table_list(columns, rows);
    }
    if (cli_is_quiet()) {
        return;
    }
    if (json_array_size(rows) == 0) {
        cli_line("no service%s differs between %s and %s",
                 json_is_true(json_object_get(document, "has_hidden")) ? " that you may pull" : "",
                 cli_text(document, "from"), cli_text(document, "to"));
    }
    print_notes(rows);
    print_reasons(rows);
    if (json_object_get(first, "packages") != NULL) {
        print_findings(json_object_get(first, "vulnerabilities"));
        print_packages(lacks_scanners(json_object_get(first, "vulnerabilities"))
                           ? NULL
                           : json_object_get(first, "packages"));
    }
}

/* The short form leaves out the services that stay as they are. The plan above has counted them. */
void cli_promotion_print_services(const json_t *promotion)
{
    json_t *document = json_copy(json_object_get(promotion, "service_changes"));
    json_t *rows = json_array(), *row;
    size_t i;

    json_array_foreach(json_object_get(document, "services"), i, row)
    {
        if (!cli_is_brief() || strcmp(cli_text(row, "change"), "none") != 0) {
            json_array_append(rows, row);
        }
    }
    if (json_array_size(rows) > 0) {
        json_object_set(document, "services", rows);
        cli_services_print(document);
        printf("\n");
    }
    json_decref(rows);
    json_decref(document);
}
