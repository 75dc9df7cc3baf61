#include "promotion/evidence/report.h"

#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"
#include "promotion/reports/readers.h"
#include "promotion/reports/scan_builder.h"
#include "promotion/reports/scan_gaps.h"

#include <stdio.h>

/* This reads in-toto's vulns v0.1 and v0.2, and the results of the tools in forms[], as cosign's
 * vuln holds them or signed as they are. Reports in other formats are refused: a report that is not
 * understood must not look clean. */

/* Times are stored as clock_format() writes them. */
bool report_take_time(json_t *details, const char *key, const json_t *value)
{
    char utc[CLOCK_TEXT_MAX];
    uint64_t time_ms;

    if (clock_parse(json_bytes(value), &time_ms) != OK) {
        return false;
    }
    clock_format(time_ms, utc);
    json_object_set_new(details, key, json_string(utc));
    return true;
}

/* Go programs, such as cosign, write the first day of the year 1 for a time that was not set. */
static bool is_stated(const json_t *time)
{
    return json_is_string(time)
               ? json_string_length(time) > 0 &&
                     !bytes_starts_with(json_bytes(time), BYTES_LITERAL("0001-01-01T"))
               : time != NULL && !json_is_null(time);
}

void report_set_time(json_t *details, const char *key, const json_t *value)
{
    if (!report_take_time(details, key, value) && is_stated(value) &&
        json_object_get(details, key) == NULL) {
        json_object_set_new(details, key, json_string(REPORT_TIME_UNREADABLE));
    }
}

/* --- recognising the format ------------------------------------------------------------------- */

static bool is_list(const json_t *result, const char *key)
{
    return json_is_array(json_object_get(result, key));
}

static bool is_of_gitlab(const json_t *result)
{
    return is_list(result, "vulnerabilities") && json_object_get(result, "scan") != NULL;
}

/* A result is one project or a list of them. A failed scan has an error in place of the
 * vulnerabilities. */
static bool is_of_snyk(const json_t *result)
{
    const json_t *project = json_is_array(result) ? json_array_get(result, 0) : result;

    return is_list(project, "vulnerabilities") &&
           (json_object_get(project, "ok") != NULL ||
            json_object_get(project, "packageManager") != NULL);
}

static bool is_of_scout(const json_t *result)
{
    return is_list(json_array_get(result, 0), "vulnerabilities") &&
           json_object_get(json_array_get(result, 0), "purl") != NULL;
}

static bool is_of_clair(const json_t *result)
{
    return json_object_get(result, "manifest_hash") != NULL &&
           json_object_get(result, "vulnerabilities") != NULL &&
           !is_list(result, "vulnerabilities");
}

static bool is_of_grype(const json_t *result)
{
    return is_list(result, "matches");
}

/* "results" alone is not enough: other tools have it, too. */
static bool is_of_osv(const json_t *result)
{
    const json_t *results = json_object_get(result, "results");

    return json_is_array(results) &&
           (json_array_size(results) > 0 ? is_list(json_array_get(results, 0), "packages")
                                         : json_object_get(result, "experimental_config") != NULL);
}

static bool is_of_trivy(const json_t *result)
{
    return is_list(result, "Results") || (json_object_get(result, "Results") == NULL &&
                                          json_object_get(result, "SchemaVersion") != NULL);
}

static bool is_of_in_toto(const json_t *result)
{
    return json_is_array(result);
}

/* The first match counts. */
static const struct form {
    const char *name, *uri;
    bool (*is_one)(const json_t *result);
    void (*read)(struct scan_builder *builder, const json_t *result);
} forms[] = {
    {"GitLab", "https://gitlab.com", is_of_gitlab, scan_read_gitlab},
    {"Snyk", "pkg:github/snyk/cli", is_of_snyk, scan_read_snyk},
    {"Docker Scout", "pkg:github/docker/scout-cli", is_of_scout, scan_read_scout},
    {"Clair", "pkg:github/quay/clair", is_of_clair, scan_read_clair},
    {"Grype", "pkg:github/anchore/grype", is_of_grype, scan_read_grype},
    {"OSV-Scanner", "pkg:github/google/osv-scanner", is_of_osv, scan_read_osv},
    {"Trivy", "pkg:github/aquasecurity/trivy", is_of_trivy, scan_read_trivy},
    {"in-toto", "", is_of_in_toto, scan_read_in_toto},
};

static const struct form *form_of(const json_t *result)
{
    for (size_t i = 0; i < sizeof forms / sizeof forms[0]; i++) {
        if (forms[i].is_one(result)) {
            return &forms[i];
        }
    }
    return NULL;
}

/* The scanner's result, or scanner itself if a report was signed as it is. */
static const json_t *result_of(const json_t *scanner)
{
    const json_t *result = json_object_get(scanner, "result");

    return result != NULL ? result : scanner;
}

/* Tools wrap SARIF into "report" or "content". */
static const json_t *sarif_of(const json_t *value)
{
    static const char *const wrappers[] = {"report", "content"};

    for (size_t i = 0; i < 2 && !is_list(value, "runs"); i++) {
        if (is_list(json_object_get(value, wrappers[i]), "runs")) {
            return json_object_get(value, wrappers[i]);
        }
    }
    return is_list(value, "runs") ? value : NULL;
}

/* The tool that wrote the SARIF. */
static const char *driver_of(const json_t *sarif)
{
    const json_t *run = json_array_get(json_object_get(sarif, "runs"), 0);
    const char *name =
        json_member_string(json_object_get(json_object_get(run, "tool"), "driver"), "name");

    return name != NULL ? name : "an unknown tool";
}

bool report_recognise(const json_t *predicate, char *text, size_t size)
{
    const json_t *result = result_of(json_object_get(predicate, "scanner") != NULL
                                         ? json_object_get(predicate, "scanner")
                                         : predicate);
    const json_t *sarif = sarif_of(result);
    const struct form *form = json_is_object(result) ? form_of(result) : NULL;

    if (sarif != NULL) {
        snprintf(text, size, "SARIF by %.40s", driver_of(sarif));
    } else if (form != NULL) {
        snprintf(text, size, "a report by %s", form->name);
    }
    return sarif != NULL || form != NULL;
}

/* Refuse the format, naming it and the supported ones. */
static void refuse_form(struct scan_builder *builder, const json_t *result)
{
    static const char wanted[] = "attach the JSON of Trivy, Grype, OSV-Scanner, Snyk or Clair, or "
                                 "in-toto's vulns";
    char text[300];

    if (sarif_of(result) != NULL) {
        snprintf(text, sizeof text, "it is SARIF by %.40s, which does not say what was scanned: %s",
                 driver_of(sarif_of(result)), wanted);
    } else if (json_member_string(result, "bomFormat") != NULL ||
               json_member_string(result, "spdxVersion") != NULL) {
        snprintf(text, sizeof text, "it is an SBOM and no scan report: %s", wanted);
    } else if (result == NULL || json_is_null(result) || json_object_get(result, "db") != NULL) {
        snprintf(
            text, sizeof text,
            "it has no scanner.result: `cosign attest --type vuln` drops other forms; use --type "
            "https://cosign.sigstore.dev/attestation/vuln/v1");
    } else {
        snprintf(text, sizeof text, "its form is unknown: %s", wanted);
    }
    scan_builder_refuse(builder, text);
}

/* --- the whole report ------------------------------------------------------------------------- */

const char *report_scanner(const json_t *scanner)
{
    const char *uri = json_member_string(scanner, "uri");
    const struct form *form = uri == NULL || *uri == '\0' ? form_of(result_of(scanner)) : NULL;

    return form != NULL ? form->uri : uri != NULL ? uri : "";
}

/* The times of the database in Grype's result (descriptor.db.status.built, in older versions
 * descriptor.db.built), and in the statement. The caller owns the list. */
static json_t *database_times(const json_t *scanner)
{
    const json_t *database =
        json_object_get(json_object_get(result_of(scanner), "descriptor"), "db");

    return json_pack("[O*, O*, O*]", json_object_get(database, "built"),
                     json_object_get(json_object_get(database, "status"), "built"),
                     json_object_get(json_object_get(scanner, "db"), "lastUpdate"));
}

static void set_database_time(json_t *details, const json_t *scanner)
{
    json_t *times = database_times(scanner);

    for (size_t i = 0; i < json_array_size(times); i++) {
        (void)report_take_time(details, "dbTime", json_array_get(times, i));
    }
    json_decref(times);
}

/* GitLab's schema demands UTC, written without a zone. Returns a new reference, or NULL. */
static json_t *time_of_gitlab(json_t *time)
{
    json_t *with_zone = json_is_string(time) ? json_sprintf("%sZ", json_string_value(time)) : NULL;
    uint64_t time_ms;

    if (clock_parse(json_bytes(with_zone), &time_ms) == OK) {
        return with_zone;
    }
    json_decref(with_zone);
    return json_incref(time);
}

/* The times of the scan in the results of Trivy, Grype and GitLab, and in the statement. The caller
 * owns the list. */
static json_t *scan_times(const json_t *predicate, const json_t *result)
{
    return json_pack("[O*, O*, o*, O*]", json_object_get(result, "CreatedAt"),
                     json_object_get(json_object_get(result, "descriptor"), "timestamp"),
                     time_of_gitlab(json_object_get(json_object_get(result, "scan"), "end_time")),
                     json_object_get(json_object_get(predicate, "metadata"), "scanFinishedOn"));
}

static void set_time(json_t *details, const json_t *predicate, const json_t *result)
{
    json_t *times = scan_times(predicate, result);

    for (size_t i = 0; i < json_array_size(times); i++) {
        report_set_time(details, "time", json_array_get(times, i));
    }
    json_decref(times);
}

/* Takes the list. */
static void set_earliest(json_t *details, const char *key, json_t *times)
{
    for (size_t i = 0; i < json_array_size(times); i++) {
        const json_t *time = json_array_get(times, i);
        uint64_t time_ms, kept_ms;

        if (clock_parse(json_member_bytes(details, key), &kept_ms) != OK ||
            (clock_parse(json_bytes(time), &time_ms) == OK && time_ms < kept_ms)) {
            report_set_time(details, key, time);
        }
    }
    json_decref(times);
}

void report_date_strictly(const json_t *predicate, const json_t *scanner, json_t *details)
{
    set_earliest(details, "time", scan_times(predicate, result_of(scanner)));
    set_earliest(details, "dbTime", database_times(scanner));
}

/* A report cannot show that it has no gap, so it never gets an empty list. */
static void set_gaps(json_t *details, const json_t *result)
{
    json_t *gaps = json_array();

    scan_gaps_add_reported(gaps, result);
    if (json_array_size(gaps) > 0) {
        json_object_set(details, "incomplete", gaps);
    }
    json_decref(gaps);
}

void report_vulnerabilities(const json_t *predicate, const json_t *scanner,
                            struct scan_builder *builder, json_t *summary)
{
    const json_t *result = result_of(scanner);
    const struct form *form = form_of(result);

    if (form != NULL) {
        form->read(builder, result);
    } else {
        refuse_form(builder, result);
    }
    json_object_set_new(summary, "scanner", json_string(report_scanner(scanner)));
    set_time(summary, predicate, result);
    set_database_time(summary, scanner);
    set_gaps(summary, result);
}
