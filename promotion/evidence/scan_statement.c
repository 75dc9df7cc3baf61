#include "promotion/evidence/scan_statement.h"

#include "base/assert.h"
#include "base/digest.h"
#include "base/json.h"
#include "base/memory.h"
#include "promotion/evidence/report.h"
#include "promotion/evidence/trust.h"
#include "promotion/reports/migrations/former_report.h"
#include "promotion/reports/scan_builder.h"
#include "promotion/reports/scan_report.h"

/* The scanners of a predicate. Some users sign a scanner's report as it is. */
struct scanners {
    const json_t *list[SCAN_STATEMENT_SCANNERS_MAX + 1];
    size_t n;
};

bool scan_statement_is_type(struct bytes predicate_type)
{
    static const char *const types[] = {
        "https://in-toto.io/attestation/vulns/v0.1", "https://in-toto.io/attestation/vulns/v0.2",
        "https://cosign.sigstore.dev/attestation/vuln/v1", SCAN_STATEMENT_OF_SCOUT};

    for (size_t i = 0; i < sizeof types / sizeof types[0]; i++) {
        if (bytes_equal_string(predicate_type, types[i])) {
            return true;
        }
    }
    return false;
}

static enum error find_scanners(const json_t *predicate, struct scanners *out,
                                struct refusal *refusal)
{
    const json_t *one = json_object_get(predicate, "scanner");
    const json_t *more = json_object_get(predicate, "scanners");

    out->n = 0;
    if (!json_is_object(predicate) && !json_is_array(predicate)) {
        return evidence_refuse(refusal, "PREDICATE_INVALID", "the predicate must be an object");
    }
    if (json_array_size(more) > SCAN_STATEMENT_SCANNERS_MAX) {
        return evidence_refuse(refusal, "PREDICATE_INVALID",
                               "a statement has the reports of at most %d scanners",
                               SCAN_STATEMENT_SCANNERS_MAX);
    }
    if (one != NULL || json_array_size(more) == 0) {
        out->list[out->n++] = one != NULL ? one : predicate;
    }
    for (size_t i = 0; i < json_array_size(more); i++) {
        out->list[out->n++] = json_array_get(more, i);
    }
    return OK;
}

static enum error check_grants(const struct scanners *scanners, const struct signer *signer,
                               struct refusal *refusal)
{
    for (size_t i = 0; i < scanners->n; i++) {
        const char *uri = report_scanner(scanners->list[i]);

        if (!signer_is_granted(signer, "scanners", uri, true)) {
            return evidence_refuse(
                refusal, "SCANNER_UNTRUSTED",
                "the key %s is not trusted for the scanner %.200s; add it to the key's scanners",
                signer->id, *uri != '\0' ? uri : "(none named)");
        }
    }
    return OK;
}

/* Takes the blob. A short report can make a long table, so all tables of a statement share the
 * limit. Returns false if there is no room. */
static bool keep_report(struct scan_statement *scans, const json_t *summary, struct buffer *blob)
{
    struct evidence_report *report = &scans->reports[scans->n_reports];
    size_t size = blob->size;

    for (size_t i = 0; i < scans->n_reports; i++) {
        size += scans->reports[i].blob.size;
    }
    if (size > SCAN_REPORT_MAX) {
        return false;
    }
    CHECK(scan_summary_report(summary, &report->digest));
    report->blob = *blob;
    *blob = (struct buffer){};
    scans->n_reports++;
    return true;
}

static void read_report(struct scan_statement *scans, const json_t *predicate,
                        const json_t *scanner, uint64_t revision)
{
    bool has_blobs = revision >= EVIDENCE_LEVEL_12_VERIFIER;
    json_t *summary = json_object(), *table = json_object();
    struct scan_builder builder;
    struct buffer blob;
    enum error error;

    scan_builder_open(&builder);
    report_vulnerabilities(predicate, scanner, &builder, summary);
    error = scan_builder_close(&builder, &blob, table, &scans->refusal.why);
    if (has_blobs) {
        report_date_strictly(predicate, scanner, summary);
    }
    if (error == ERROR_INVALID) {
        scans->refusal.code = "PREDICATE_INVALID";
        scans->refused_scanner = report_scanner(scanner);
    } else if (error != OK || (has_blobs && !keep_report(scans, table, &blob))) {
        json_object_set_new(summary, has_blobs ? "isTooLarge" : "truncated", json_true());
    } else {
        json_object_update(summary, table);
        if (!has_blobs) {
            former_report_write(buffer_view(&blob), EVIDENCE_DETAILS_MAX, summary);
        }
    }
    json_array_append_new(scans->summaries, summary);
    json_decref(table);
    buffer_release(&blob);
}

enum error scan_statement_read(struct scan_statement *scans, const json_t *predicate,
                               const struct signer *signer, uint64_t revision, json_t *list,
                               struct refusal *refusal)
{
    struct scanners scanners;

    if (find_scanners(predicate, &scanners, refusal) != OK ||
        check_grants(&scanners, signer, refusal) != OK) {
        return ERROR_DENIED;
    }
    if (scans->summaries == NULL) {
        scans->summaries = json_array();
        for (size_t i = 0; i < scanners.n && scans->refusal.code == NULL; i++) {
            read_report(scans, predicate, scanners.list[i], revision);
        }
    }
    if (scans->refusal.code != NULL) {
        *refusal = scans->refusal;
        return ERROR_DENIED;
    }
    for (size_t i = 0; i < json_array_size(scans->summaries); i++) {
        json_array_append_new(list, json_copy(json_array_get(scans->summaries, i)));
    }
    return OK;
}

static bool has_report(const struct evidence_facts *facts, const struct digest *digest)
{
    for (size_t i = 0; i < facts->n_reports; i++) {
        if (digest_equal(&facts->reports[i].digest, digest)) {
            return true;
        }
    }
    return false;
}

void scan_statement_release(struct scan_statement *scans, struct evidence_facts *out)
{
    for (size_t i = 0; i < scans->n_reports; i++) {
        if (out == NULL || has_report(out, &scans->reports[i].digest)) {
            buffer_release(&scans->reports[i].blob);
            continue;
        }
        out->reports = memory_resize_array(out->reports, out->n_reports + 1, sizeof *out->reports);
        out->reports[out->n_reports++] = scans->reports[i];
    }
    json_decref(scans->summaries);
    *scans = (struct scan_statement){};
}
