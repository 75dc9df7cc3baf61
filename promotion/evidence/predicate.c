#include "promotion/evidence/predicate.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/wildcard.h"
#include "promotion/evidence/evidence.h"
#include "promotion/evidence/facts.h"
#include "promotion/evidence/private.h"
#include "promotion/evidence/refusal.h"
#include "promotion/evidence/report.h"
#include "promotion/evidence/sbom.h"
#include "promotion/evidence/scan_statement.h"
#include "promotion/evidence/source.h"
#include "promotion/evidence/trust.h"
#include "promotion/evidence/vex.h"

#include <stdio.h>

/* Provenance and summaries (VSA) count only from a key that the trust lets speak for that builder
 * or verifier: a valid signature alone does not prove the builder. */

static enum error need_text(const json_t *value, const char *what, const char **out,
                            struct refusal *refusal)
{
    *out = json_string_value(value);
    return *out != NULL && **out != '\0'
               ? OK
               : evidence_refuse(refusal, "PREDICATE_INVALID", "%s of the predicate must be text",
                                 what);
}

static void set_text(json_t *details, const char *key, const json_t *value)
{
    if (json_is_string(value)) {
        json_object_set(details, key, (json_t *)(uintptr_t)value);
    }
}

static enum error check_builder(const struct signer *signer, const json_t *builder, json_t *details,
                                struct refusal *refusal)
{
    const char *id;
    enum error error;

    if (json_is_string(builder) && json_string_length(builder) == 0) {
        return evidence_refuse(refusal, "PREDICATE_INVALID",
                               "the provenance names no builder; docker buildx takes its id from "
                               "--provenance=builder-id=URL");
    }
    error = need_text(builder, "the builder's id", &id, refusal);

    if (error != OK) {
        return error;
    }
    if (!signer_is_granted(signer, "builders", id, false)) {
        return evidence_refuse(
            refusal, "BUILDER_UNTRUSTED",
            "the key %s is not trusted for the builder %.200s; add it to the key's builders",
            signer->id, id);
    }
    set_text(details, "builder", builder);
    return OK;
}

static enum error read_provenance_v1(const json_t *predicate, const struct signer *signer,
                                     json_t *details, struct refusal *refusal)
{
    const json_t *run = json_object_get(predicate, "runDetails");
    const json_t *build = json_object_get(predicate, "buildDefinition");
    json_t *parameters = json_object_get(build, "externalParameters");

    set_text(details, "buildType", json_object_get(build, "buildType"));
    if (json_is_object(parameters)) {
        json_object_set(details, "externalParameters", parameters);
    }
    source_of_v1(details, build);
    report_set_time(details, "time",
                    json_object_get(json_object_get(run, "metadata"), "finishedOn"));
    return check_builder(signer, json_object_get(json_object_get(run, "builder"), "id"), details,
                         refusal);
}

static enum error read_provenance_v02(const json_t *predicate, const struct signer *signer,
                                      json_t *details, struct refusal *refusal)
{
    set_text(details, "buildType", json_object_get(predicate, "buildType"));
    source_of_v02(details, predicate);
    report_set_time(details, "time",
                    json_object_get(json_object_get(predicate, "metadata"), "buildFinishedOn"));
    return check_builder(signer, json_object_get(json_object_get(predicate, "builder"), "id"),
                         details, refusal);
}

constexpr int LEVELS_MAX = 64; /* Levels of a summary that are read; SLSA has a handful. */
constexpr int LEVEL_SIZE_MAX = 64;

/* A level includes those below it: "SLSA_BUILD_LEVEL_3" implies 2 and 1. */
static json_t *with_lower_levels(const json_t *levels)
{
    json_t *all = json_copy((json_t *)(uintptr_t)levels);
    const json_t *level;
    size_t i;

    json_array_foreach(levels, i, level)
    {
        const char *text = json_string_value(level);
        size_t size = text != NULL ? strlen(text) : 0;

        if (i == LEVELS_MAX) {
            break;
        }
        if (size < 7 || size > LEVEL_SIZE_MAX || strncmp(text, "SLSA_", 5) != 0 ||
            strncmp(text + size - 7, "LEVEL_", 6) != 0) {
            continue;
        }
        for (char lower = (char)(text[size - 1] - 1); lower >= '1' && lower < '9'; lower--) {
            json_array_append_new(all, json_sprintf("%.*s%c", (int)size - 1, text, lower));
        }
    }
    return all;
}

/* The details of a failed summary stay so short that they are never cut. */
constexpr int VERIFIER_SIZE_MAX = 400;

/* Do the steps of SLSA's verification that need no settings; the gate compares resourceUri and
 * levels. For a summary that did not pass, see evidence_fact_is_failure(). */
static enum error read_vsa(const json_t *predicate, const struct signer *signer, json_t *details,
                           struct refusal *refusal)
{
    const json_t *verifier = json_object_get(json_object_get(predicate, "verifier"), "id");
    const char *result = json_member_string(predicate, "verificationResult"), *id;
    const json_t *levels = json_object_get(predicate, "verifiedLevels");
    enum error error = need_text(verifier, "verifier.id", &id, refusal);

    if (error != OK) {
        return error;
    }
    if (!signer_is_granted(signer, "verifiers", id, false)) {
        return evidence_refuse(
            refusal, "VERIFIER_UNTRUSTED",
            "the key %s is not trusted for the verifier %.200s; add it to the key's verifiers",
            signer->id, id);
    }
    if (result == NULL || strcmp(result, "PASSED") != 0) {
        json_object_set_new(details, "failed", json_true());
        report_set_time(details, "time", json_object_get(predicate, "timeVerified"));
        if (json_dumpb(verifier, NULL, 0, JSON_ENCODE_ANY) <= VERIFIER_SIZE_MAX) {
            set_text(details, "verifier", verifier);
        }
        return OK;
    }
    if (!json_is_array(levels)) {
        return evidence_refuse(refusal, "PREDICATE_INVALID", "verifiedLevels must be a list");
    }
    set_text(details, "verifier", verifier);
    set_text(details, "resourceUri", json_object_get(predicate, "resourceUri"));
    report_set_time(details, "time", json_object_get(predicate, "timeVerified"));
    json_object_set_new(details, "verifiedLevels", with_lower_levels(levels));
    json_object_set(details, "policy", json_object_get(predicate, "policy"));
    return OK;
}

static enum error read_test_result(const json_t *predicate, const struct signer *, json_t *details,
                                   struct refusal *refusal)
{
    static const char *const lists[] = {"configuration", "failedTests", "warnedTests"};
    const char *result;
    enum error error = need_text(json_object_get(predicate, "result"), "result", &result, refusal);

    if (error != OK) {
        return error;
    }
    if (strcmp(result, "PASSED") != 0 && strcmp(result, "WARNED") != 0 &&
        strcmp(result, "FAILED") != 0) {
        return evidence_refuse(refusal, "PREDICATE_INVALID",
                               "result must be PASSED, WARNED or FAILED");
    }
    set_text(details, "result", json_object_get(predicate, "result"));
    for (size_t i = 0; i < sizeof lists / sizeof lists[0]; i++) {
        json_t *list = json_object_get(predicate, lists[i]);

        if (list != NULL && !json_is_array(list)) {
            return evidence_refuse(refusal, "PREDICATE_INVALID", "%s must be a list", lists[i]);
        }
        if (list != NULL) {
            json_object_set(details, lists[i], list);
        }
    }
    return OK;
}

static enum error read_review(const json_t *predicate, const struct signer *, json_t *details,
                              struct refusal *refusal)
{
    const char *result;
    enum error error = need_text(json_object_get(predicate, "result"), "result", &result, refusal);

    set_text(details, "result", json_object_get(predicate, "result"));
    report_set_time(details, "time", json_object_get(predicate, "timestamp"));
    return error;
}

static enum error read_sbom(const json_t *predicate, const struct signer *, json_t *details,
                            struct refusal *refusal)
{
    return report_sbom(predicate, details, refusal);
}

/* The largest predicates that are kept beside their summary, in bytes. An image may get hundreds of
 * results over time, which must all fit into FINDINGS_DETAILS_MAX. An SBOM is never kept, because
 * some of its lists were emptied before it was parsed. */
constexpr size_t PROVENANCE_KEPT_MAX = 48 * 1024;
constexpr size_t RESULT_KEPT_MAX = 4 * 1024;

static const struct reader {
    const char *type;
    size_t kept_max;
    enum error (*read)(const json_t *predicate, const struct signer *signer, json_t *details,
                       struct refusal *refusal);
} readers[] = {
    {"https://slsa.dev/provenance/v1", PROVENANCE_KEPT_MAX, read_provenance_v1},
    {"https://slsa.dev/provenance/v0.2", PROVENANCE_KEPT_MAX, read_provenance_v02},
    {EVIDENCE_VSA, RESULT_KEPT_MAX, read_vsa},
    {"https://in-toto.io/attestation/test-result/v0.1", RESULT_KEPT_MAX, read_test_result},
    {"https://in-toto.io/attestation/human-review/v0.1", RESULT_KEPT_MAX, read_review},
    /* Versions of the format may follow. */
    {"https://spdx.dev/Document*", 0, read_sbom},
    {"https://cyclonedx.org/bom*", 0, read_sbom},
};

/* NULL: the type is unknown, or that of scan reports, of which a statement may hold several. */
static const struct reader *reader_of(const char *type)
{
    for (size_t i = 0; i < sizeof readers / sizeof readers[0]; i++) {
        if (wildcard_matches(readers[i].type, type)) {
            return &readers[i];
        }
    }
    return NULL;
}

/* For the conditions of a gate. It never takes the room that the summary needs. */
static void keep_beside_summary(size_t max, json_t *predicate, json_t *details)
{
    size_t size;

    if (max == 0 || json_object_get(details, "failed") != NULL) {
        return;
    }
    size = json_dumpb(predicate, NULL, 0, JSON_COMPACT);
    if (size <= max &&
        size + json_dumpb(details, NULL, 0, JSON_COMPACT) <= EVIDENCE_DETAILS_MAX - 1024) {
        json_object_set(details, "predicate", predicate);
    }
}

bool predicate_shorten(const struct evidence_fact *fact, struct buffer *out)
{
    char type[EVIDENCE_PREDICATE_MAX + 1];
    json_t *details = NULL;
    bool is_shorter;

    snprintf(type, sizeof type, BYTES_FMT, BYTES_ARG(fact->predicate_type));
    if (json_parse(fact->details, EVIDENCE_PACKAGES_MAX, &details, NULL) != OK) {
        return false;
    }
    is_shorter = sbom_omit_files(details) ||
                 ((reader_of(type) != NULL || scan_statement_is_type(fact->predicate_type)) &&
                  json_object_del(details, "predicate") == 0);
    if (is_shorter) {
        json_write(out, details);
    }
    json_decref(details);
    return is_shorter && buffer_status(out) == OK;
}

/* Keep a predicate of unknown type as it is, for the conditions of a gate. */
static void keep_predicate(const struct statement *statement, uint64_t revision, json_t *details)
{
    json_t *predicate = (json_t *)(uintptr_t)statement->predicate;
    char found[80];

    if (vex_is_type(bytes_of_string(statement->predicate_type))) {
        vex_read(predicate, statement->subject, revision, details);
        if (json_dumpb(details, NULL, 0, JSON_COMPACT) +
                json_dumpb(predicate, NULL, 0, JSON_COMPACT | JSON_ENCODE_ANY) >
            EVIDENCE_DETAILS_MAX - 1024) {
            return;
        }
    } else if (report_recognise(predicate, found, sizeof found)) {
        json_object_set_new(details, "found", json_string(found));
    }
    if (predicate != NULL) {
        json_object_set(details, "predicate", predicate);
    }
}

enum error evidence_predicate(const struct statement *statement, const struct signer *signer,
                              uint64_t revision, struct scan_statement *scans, json_t **list,
                              struct refusal *refusal)
{
    json_t *predicate = (json_t *)(uintptr_t)statement->predicate, *details;
    const struct reader *reader = reader_of(statement->predicate_type);
    enum error error;

    *list = json_array();
    if (scan_statement_is_type(bytes_of_string(statement->predicate_type))) {
        error = scan_statement_read(scans, predicate, signer, revision, *list, refusal);
        if (error == OK && !statement->is_shortened) {
            keep_beside_summary(RESULT_KEPT_MAX, predicate, json_array_get(*list, 0));
        }
        return error;
    }
    details = json_object();
    json_array_append_new(*list, details);
    if (reader != NULL) {
        error =
            json_is_object(predicate) || reader->read == read_sbom
                ? reader->read(predicate, signer, details, refusal)
                : evidence_refuse(refusal, "PREDICATE_INVALID", "the predicate must be an object");
        if (error == OK) {
            keep_beside_summary(reader->kept_max, predicate, details);
        }
        return error;
    }
    keep_predicate(statement, revision, details);
    /* cosign 3 puts the annotations from `cosign sign -a` here; a gate may require them. */
    if (json_is_object(statement->annotations)) {
        json_object_set(details, "annotations", (json_t *)(uintptr_t)statement->annotations);
    }
    return OK;
}
