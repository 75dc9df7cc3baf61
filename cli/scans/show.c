/* `caisson scan show`: who has scanned an image, and all that they found. */

#include "base/bytes.h"
#include "base/error.h"
#include "base/escape.h"
#include "base/json.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/image_argument.h"
#include "cli/output.h"
#include "cli/report.h"
#include "cli/repositories/vulnerabilities.h"
#include "cli/scans/package_list.h"
#include "cli/table.h"
#include "store/catalog/content/artifact_kind.h"

#include <stdint.h>
#include <string.h>

static struct {
    const char *platform, *scanner;
    bool sbom;
} given;

/* "trivy@0.70" for the URI "pkg:github/aquasecurity/trivy@0.70". */
static void cell_tool(struct cli_table *table, const json_t *value)
{
    const char *uri = json_string_length(value) > 0 ? json_string_value(value) : "-";
    const char *slash = memrchr(uri, '/', strcspn(uri, "@"));

    cli_table_cell(table, "%s", slash != NULL && slash[1] != '\0' ? slash + 1 : uri);
}

static const struct cli_column report_columns[] = {
    {.heading = "SCANNER", .key = "signer"},
    {.heading = "TOOL", .key = "scanner", .cell = cell_tool},
    {.heading = "PLATFORM", .key = "platform", .absent = "-"},
    {.heading = "SYSTEM", .key = "system", .absent = "-", .is_minor = true},
    {.heading = "SCANNED", .key = "time", .cell = cli_cell_age, .absent = "-"},
    {.heading = "DATABASE",
     .key = "database_time",
     .cell = cli_cell_age,
     .absent = "-",
     .is_minor = true},
    {.heading = "FOUND", .cell = cli_cell_report},
    {},
};

static void print_scan(const json_t *scan)
{
    const json_t *reports = json_object_get(scan, "reports"), *list = json_object_get(scan, "list");
    const json_t *one;
    size_t i;

    if (cli_is_quiet()) {
        json_array_foreach(list, i, one)
        {
            cli_line("%s", cli_text(one, "vulnerability"));
        }
        return;
    }
    if (json_array_size(reports) > 0) {
        cli_table_list(report_columns, reports);
    }
    if (json_array_size(list) > 0) {
        cli_line("%s", "");
        cli_vulnerabilities_print(list, SIZE_MAX);
    }
}

static void note_gaps(const json_t *reports)
{
    const json_t *report, *gap;
    size_t i, k;

    json_array_foreach(reports, i, report)
    {
        const char *platform = cli_text(report, "platform");

        json_array_foreach(json_object_get(report, "incomplete"), k, gap)
        {
            cli_note("the result of %s%s%s is incomplete (%s): %s", cli_text(report, "signer"),
                     platform[0] != '\0' ? " for " : "", platform, cli_text(gap, "reason"),
                     cli_text(gap, "text"));
        }
    }
}

static void note_causes(const json_t *scan)
{
    const json_t *one;
    size_t i;

    json_array_foreach(json_object_get(scan, "failures"), i, one)
    {
        const char *platform = cli_text(one, "platform");

        cli_note("%s failed%s%s: %s", cli_text(one, "signer"), platform[0] != '\0' ? " for " : "",
                 platform, cli_text(one, "cause"));
    }
    json_array_foreach(json_object_get(scan, "refused"), i, one)
    {
        const char *platform = cli_text(one, "platform");

        cli_note("the report%s%s in %s was refused: %s", platform[0] != '\0' ? " for " : "",
                 platform, cli_text(one, "digest"), cli_text(one, "cause"));
    }
}

/* A list that may be short of findings must not pass for a clean one. */
static int conclude(const struct cli_image *image, const char *kind, const json_t *scan)
{
    const char *gap = cli_vulnerabilities_gap(scan);
    int64_t n_unlisted = cli_vulnerabilities_unlisted(scan);

    note_gaps(json_object_get(scan, "reports"));
    cli_vulnerabilities_note_absent(scan);
    if (json_is_true(json_object_get(scan, "is_unreadable"))) {
        return cli_fail(CLI_FAILED,
                        "%s: some findings could not be read; try again, see `caisson cluster "
                        "status`, or scan it again with `caisson scan run`",
                        CLI_IMAGE_TEXT(image));
    }
    if (n_unlisted > 0) {
        cli_note("%lld more finding%s counted but not listed", (long long)n_unlisted,
                 n_unlisted == 1 ? " is" : "s are");
    }
    note_causes(scan);
    /* An upgrade alone must not make scripts fail that passed before it. */
    if (gap == NULL || cli_vulnerabilities_are_only_old(scan)) {
        return CLI_OK;
    }
    if (json_member_int(scan, "waiting", 0) > 0) {
        return cli_fail(CLI_WAITING, "%s: %s; see `caisson scan list`", CLI_IMAGE_TEXT(image), gap);
    }
    if (json_member_int(scan, "unverified", 0) > 0) {
        return cli_fail(CLI_WAITING, "%s: %s; try again soon", CLI_IMAGE_TEXT(image), gap);
    }
    if (json_array_size(json_object_get(scan, "refused")) > 0) {
        return cli_fail(CLI_FAILED, "%s: %s; attach a newer one that can be read",
                        CLI_IMAGE_TEXT(image), gap);
    }
    if (json_array_size(json_object_get(scan, "reports")) == 0 &&
        strcmp(kind, ARTIFACT_CHART) == 0) {
        return cli_fail(CLI_FAILED,
                        "%s: %s; it is a chart, which the registry's scanners do not scan: look at "
                        "the images that it uses",
                        CLI_IMAGE_TEXT(image), gap);
    }
    if (!json_is_object(scan) || json_is_false(json_object_get(scan, "has_scanner"))) {
        return cli_fail(CLI_FAILED,
                        "%s: %s, and no scanner covers its repository; attach a report that a key "
                        "of its pipeline has signed, or see `caisson help scanner`",
                        CLI_IMAGE_TEXT(image), gap);
    }
    /* Nothing waits, so the queue has no answer; a request makes a scan, or says why not. */
    if (json_array_size(json_object_get(scan, "reports")) == 0) {
        return cli_fail(CLI_FAILED, "%s: %s; try `caisson scan run %s`", CLI_IMAGE_TEXT(image), gap,
                        CLI_IMAGE_TEXT(image));
    }
    return cli_fail(CLI_FAILED, "%s: %s", CLI_IMAGE_TEXT(image), gap);
}

/* --- the package list ------------------------------------------------------------------------- */

/* It is parsed first, because an image can put any bytes into the names of its packages. */
static int print_package_list(struct bytes packed)
{
    struct reason why = {""};
    json_t *list = NULL;
    struct buffer text;
    enum error error;

    buffer_init(&text, PACKAGE_LIST_MAX);
    error = package_list_unpack(packed, &text, &why);
    if (error == OK) {
        error =
            json_parse_foreign(buffer_view(&text), PACKAGE_LIST_MAX, PACKAGE_LIST_MAX, &list, &why);
    }
    buffer_release(&text);
    if (error != OK) {
        return cli_fail(CLI_FAILED,
                        "the stored package list cannot be read (%s); replace it with `caisson "
                        "scan run`",
                        why.text);
    }
    cli_print_data(list);
    json_decref(list);
    return CLI_OK;
}

static int show_sbom(const struct cli_client *client, const struct cli_image *image)
{
    struct cli_call call = {.method = "GET", .text_type = "application/gzip"};
    struct cli_reply reply = {};
    struct buffer path;
    int code;

    buffer_init(&path, CLI_URL_MAX);
    buffer_print(&path, "/api/v1/repositories/%s/images/%s/sbom?platform=", image->repository,
                 image->digest);
    escape_append(&path, bytes_of_string(given.platform != NULL ? given.platform : ""));
    buffer_append_string(&path, "&scanner=");
    escape_append(&path, bytes_of_string(given.scanner != NULL ? given.scanner : ""));
    call.path = buffer_string(&path);
    code = buffer_status(&path) == OK ? cli_send(client, &call, &reply)
                                      : cli_fail(CLI_USAGE, "--platform or --scanner is too long");
    if (code == CLI_OK) {
        code = print_package_list(bytes_of(reply.text, reply.text_size));
        cli_reply_release(&reply);
    }
    buffer_release(&path);
    return code;
}

/* --- the command ------------------------------------------------------------------------------ */

static int run_show(const struct cli_args *args)
{
    struct cli_call call = {.method = "GET"};
    struct cli_image image;
    json_t *answer = NULL;
    int code;

    if (!given.sbom && (given.platform != NULL || given.scanner != NULL)) {
        return cli_fail(CLI_USAGE, "--platform and --scanner require --sbom");
    }
    code = cli_image_locate(args->client, args->items[0], &image);
    if (code != CLI_OK) {
        return code;
    }
    if (given.sbom) {
        return show_sbom(args->client, &image);
    }
    call.path = CLI_PATH("/api/v1/repositories/%s/images/%s?vulnerabilities=list", image.repository,
                         image.digest);
    code = cli_fetch(args->client, &call, &answer);
    if (code == CLI_OK) {
        code = cli_vulnerabilities_fetch_rest(args->client, call.path,
                                              json_object_get(answer, "vulnerabilities"));
    }
    if (code == CLI_OK) {
        const json_t *scan = json_object_get(answer, "vulnerabilities");

        if (json_is_object(scan)) {
            (cli_wants_data() ? cli_print_data : print_scan)(scan);
        }
        code = conclude(&image, cli_text(answer, "type"), scan);
    }
    json_decref(answer);
    return code;
}

static const struct cli_option options[] = {CLI_OPTION("--sbom", given.sbom),
                                            CLI_OPTION("--platform", given.platform),
                                            CLI_OPTION("--scanner", given.scanner),
                                            {}};

const struct cli_command cli_scan_show_commands[] = {
    {"scan show", "show an image's vulnerabilities and their fixes",
     "Usage: caisson scan show IMAGE [OPTIONS]\n"
     "\n"
     "  --sbom               print the scanner's package list (CycloneDX) instead\n"
     "  --platform OS/ARCH   with --sbom, if the image has several platforms\n"
     "  --scanner NAME       with --sbom, if several scanners have scanned the image\n"
     "\n"
     "Summarizes the registry's own scans and the image's verified scan reports. Then\n"
     "lists their findings, most severe first.\n"
     "\n"
     "Exit codes: 0 if the results cover the whole image, regardless of the findings;\n"
     "1 if they do not, for example because a scanner could not evaluate part of the\n"
     "image, or a remote has not fetched one of its platforms; 3 if a scan has not\n"
     "finished, or an attachment is not verified yet. With --sbom, 0 if the package\n"
     "list was printed.\n"
     "\n"
     "Examples:\n"
     "  caisson scan show dev/shop/web:1.0\n"
     "  caisson scan show dev/shop/web:1.0 --sbom > web.cdx.json\n",
     CLI_ACTION(run_show, {1, 1, "specify one image"}, options)},
    {},
};
