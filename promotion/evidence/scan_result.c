#include "promotion/evidence/scan_result.h"

#include "base/assert.h"
#include "base/base64.h"
#include "base/clock.h"
#include "base/json.h"
#include "base/memory.h"
#include "promotion/evidence/advisories.h"
#include "promotion/evidence/evidence.h"
#include "promotion/evidence/private.h"
#include "promotion/evidence/refusal.h"
#include "promotion/evidence/report.h"
#include "promotion/evidence/scan_gaps.h"
#include "promotion/evidence/statement.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The predicates:
 *
 *   a result:  {"scanner": {"uri", "version", "db": {"lastUpdate"}, "result": the tool's JSON},
 *               "metadata": {"scanFinishedOn", "system", "packages", "installed", "packageList",
 *                            "nothing", "incomplete", "advisories"}}
 *   the same:  {"scanner": {"version", "db": {"lastUpdate"}}}, and each subject has
 *              "annotations": {"findings": fingerprint} */

#define STATEMENT_TYPE "https://in-toto.io/Statement/v1"
#define PAYLOAD_TYPE   "application/vnd.in-toto+json"
constexpr int NOTHING_MAX = 200;

/* The members of a report from which scan_tools.c reads the findings, at any depth. The rest,
 * mostly descriptions and links, is nine tenths of it. */
static const char *const read_of_trivy[] = {
    "SchemaVersion", "Results",          "Class", "Vulnerabilities", "VulnerabilityID",
    "PkgName",       "PkgIdentifier",    "PURL",  "VendorIDs",       "Severity",
    "FixedVersion",  "InstalledVersion", NULL};
static const char *const read_of_grype[] = {
    "matches",  "distro",     "name",    "vulnerability", "artifact", "fix",
    "state",    "id",         "version", "versions",      "purl",     "relatedVulnerabilities",
    "severity", "advisories", NULL};

static const struct tool {
    const char *name, *uri;
    const char *const *members;
} tools[] = {{"trivy", "pkg:github/aquasecurity/trivy", read_of_trivy},
             {"grype", "pkg:github/anchore/grype", read_of_grype},
             {NULL, NULL, NULL}};

const char *scan_tool_uri(const char *name)
{
    const struct tool *tool = tools;

    while (tool->name != NULL && strcmp(tool->name, name) != 0) {
        tool++;
    }
    return tool->uri;
}

/* --- writing ---------------------------------------------------------------------------------- */

static bool is_among(const char *const *names, const char *name)
{
    while (*names != NULL && strcmp(*names, name) != 0) {
        names++;
    }
    return *names != NULL;
}

static json_t *copy_members(const json_t *value, const char *const *members)
{
    json_t *source = (json_t *)(uintptr_t)value, *copy, *part;
    const char *key;
    size_t i;

    if (json_is_array(value)) {
        copy = json_array();
        json_array_foreach(value, i, part)
        {
            json_array_append_new(copy, copy_members(part, members));
        }
        return copy;
    }
    if (!json_is_object(value)) {
        return json_incref(source);
    }
    copy = json_object();
    json_object_foreach(source, key, part)
    {
        if (is_among(members, key)) {
            json_object_set_new(copy, key, copy_members(part, members));
        }
    }
    return copy;
}

static json_t *time_json(uint64_t time_ms)
{
    char text[CLOCK_TEXT_MAX];

    clock_format(time_ms, text);
    return json_string(text);
}

/* NULL for none. */
static json_t *digest_json(const struct digest *digest)
{
    char text[DIGEST_TEXT_MAX];

    if (digest->algorithm == 0) {
        return NULL;
    }
    digest_format(digest, text);
    return json_string(text);
}

static json_t *subject_json(const struct digest *digest)
{
    char hex[DIGEST_HEX_MAX];

    digest_format_hex(digest, hex);
    return json_pack("{s:{s:s}}", "digest", digest_algorithm_name(digest->algorithm), hex);
}

/* NULL for none. Advisories must not take the room that the findings, in `result`, need. */
static json_t *advisories_json(const json_t *report, const json_t *result)
{
    json_t *set, *packed;

    if (json_dumpb(result, NULL, 0, JSON_COMPACT) > SCAN_STATEMENT_MAX / 3) {
        return NULL;
    }
    set = report_advisories(report);
    packed = advisories_pack(set);
    json_decref(set);
    return packed;
}

json_t *scan_result_statement(const struct scan_run *run)
{
    const struct tool *tool = tools;
    json_t *result;

    while (tool->name != NULL && strcmp(tool->name, run->tool) != 0) {
        tool++;
    }
    PRE(tool->name != NULL);
    result = copy_members(run->report, tool->members);
    return json_pack("{s:s, s:[o], s:s, s:{s:{s:s, s:s, s:{s:o}, s:o},"
                     " s:{s:o, s:s, s:I, s:s*, s:o*, s:s*, s:o*, s:o*}}}",
                     "_type", STATEMENT_TYPE, "subject", subject_json(&run->subject),
                     "predicateType", SCAN_RESULT_TYPE, "predicate", "scanner", "uri", tool->uri,
                     "version", run->tool_version, "db", "lastUpdate", time_json(run->database_ms),
                     "result", result, "metadata", "scanFinishedOn", time_json(run->finished_ms),
                     "system", run->system, "packages", (json_int_t)run->n_packages, "installed",
                     run->installed, "packageList", digest_json(&run->packages), "nothing",
                     run->nothing, "incomplete", json_deep_copy(run->gaps), "advisories",
                     advisories_json(run->report, result));
}

json_t *scan_same_statement(const struct scan_unchanged_list *same)
{
    json_t *subjects = json_array();

    for (size_t i = 0; i < same->n_images; i++) {
        json_t *subject = subject_json(&same->images[i].subject);

        json_object_set_new(subject, "annotations",
                            json_pack("{s:o}", "findings", digest_json(&same->images[i].findings)));
        json_array_append_new(subjects, subject);
    }
    return json_pack("{s:s, s:o, s:s, s:{s:{s:s, s:{s:o}}}}", "_type", STATEMENT_TYPE, "subject",
                     subjects, "predicateType", SCAN_SAME_TYPE, "predicate", "scanner", "version",
                     same->tool_version, "db", "lastUpdate", time_json(same->database_ms));
}

/* --- fingerprints ----------------------------------------------------------------------------- */

constexpr int HASH_SIZE = 32;

static int compare_hashes(const void *a, const void *b)
{
    return memcmp(a, b, HASH_SIZE);
}

/* Hash the value under its name. Lists count as sets: Grype sorts by a risk that changes daily. */
static void hash_value(const char *name, const json_t *value, uint8_t out[HASH_SIZE])
{
    size_t n = 0, i;
    uint8_t *parts =
        memory_alloc_array(json_array_size(value) + json_object_size(value) + 1, HASH_SIZE);
    char head[48];
    struct hasher hasher;
    struct digest digest;
    const char *key;
    json_t *part;

    json_array_foreach(value, i, part)
    {
        hash_value("", part, parts + HASH_SIZE * n++);
    }
    json_object_foreach((json_t *)(uintptr_t)value, key, part)
    {
        hash_value(key, part, parts + HASH_SIZE * n++);
    }
    qsort(parts, n, HASH_SIZE, compare_hashes);
    snprintf(head, sizeof head, "%d %lld %zu ", (int)json_typeof(value),
             (long long)json_integer_value(value), strlen(name));
    hasher_init(&hasher, DIGEST_SHA256);
    hasher_update(&hasher, bytes_of_string(head));
    hasher_update(&hasher, bytes_of_string(name));
    hasher_update(&hasher,
                  json_is_string(value) ? json_bytes(value) : bytes_of(parts, n * HASH_SIZE));
    hasher_peek(&hasher, &digest);
    free(parts);
    memcpy(out, digest.raw, HASH_SIZE);
}

void scan_fingerprint(const json_t *details, struct digest *out)
{
    json_t *findings = json_object();

    json_object_update(findings, (json_t *)(uintptr_t)details);
    json_object_del(findings, "time");
    json_object_del(findings, "dbTime");
    json_object_del(findings, "advisories"); /* A stored result, or that of a worker without
                                                "records_gaps", may have none. */
    *out = (struct digest){.algorithm = DIGEST_SHA256, .size = HASH_SIZE};
    hash_value("", findings, out->raw);
    json_decref(findings);
}

/* --- reading ---------------------------------------------------------------------------------- */

/* The name of a system comes from the image, which must not be able to have its result refused. */
static void copy_label(char *out, size_t max, struct bytes text)
{
    size_t n = text.size < max ? text.size : max;

    for (size_t i = 0; i < n; i++) {
        out[i] = text.data[i] >= ' ' && text.data[i] <= '~' ? (char)text.data[i] : (char)'?';
    }
    out[n] = '\0';
}

static enum error read_scanner(const json_t *scanner, char version[SCAN_LABEL_MAX + 1],
                               uint64_t *database_ms, struct reason *why)
{
    copy_label(version, SCAN_LABEL_MAX, json_member_bytes(scanner, "version"));
    if (*version == '\0' || !bytes_equal_string(json_member_bytes(scanner, "version"), version)) {
        return fail(why, ERROR_INVALID, "scanner.version must be plain text of 1 to %d characters",
                    SCAN_LABEL_MAX);
    }
    if (clock_parse(json_member_bytes(json_object_get(scanner, "db"), "lastUpdate"), database_ms) !=
            OK ||
        *database_ms == 0) {
        return fail(why, ERROR_INVALID, "scanner.db.lastUpdate must be the time of the database");
    }
    return OK;
}

static enum error read_metadata(const json_t *metadata, struct scan_reduced *out,
                                struct reason *why)
{
    int64_t n_packages = json_member_int(metadata, "packages", -1);

    if (clock_parse(json_member_bytes(metadata, "scanFinishedOn"), &out->finished_ms) != OK) {
        return fail(why, ERROR_INVALID, "metadata.scanFinishedOn must be a time");
    }
    if (n_packages < 0) {
        return fail(why, ERROR_INVALID, "metadata.packages must be the number of packages");
    }
    if (json_object_get(metadata, "packageList") != NULL &&
        (digest_parse(json_member_bytes(metadata, "packageList"), &out->packages) != OK ||
         out->packages.algorithm != DIGEST_SHA256)) {
        return fail(why, ERROR_INVALID, "metadata.packageList must be a SHA-256 digest");
    }
    out->installed = json_member_bytes(metadata, "installed");
    if (out->installed.size > SCAN_INSTALLED_MAX) {
        return fail(why, ERROR_INVALID, "metadata.installed may have at most %zu KiB",
                    SCAN_INSTALLED_MAX >> 10);
    }
    if (out->installed.size == 0 && n_packages > 0) {
        out->installed = BYTES_LITERAL(SCAN_INSTALLED_CUT);
    }
    out->n_packages = (uint64_t)n_packages;
    copy_label(out->system, SCAN_LABEL_MAX, json_member_bytes(metadata, "system"));
    return OK;
}

/* The worker knows more than the report says: how many packages there were, and whether its
 * database knows their system. */
static void note_nothing(const json_t *metadata, struct scan_reduced *result)
{
    char text[NOTHING_MAX + 1];

    copy_label(text, NOTHING_MAX, json_member_bytes(metadata, "nothing"));
    if (*text != '\0') {
        json_object_set_new(result->details, "nothing", json_string(text));
    } else if (result->n_packages == 0 && json_object_get(result->details, "nothing") == NULL) {
        json_object_set_new(result->details, "nothing",
                            json_string("the scanner found no packages that it knows"));
    } else if (result->n_packages > 0 && strcmp(result->tool, "grype") == 0) {
        /* Its report on a clean image without a system looks like one on nothing. */
        json_object_del(result->details, "nothing");
    }
}

/* Only the worker knows all gaps, so the report alone does not make a list. A reason that this
 * version does not know is refused, since leaving it out would make the result look complete. */
static enum error note_gaps(const json_t *metadata, json_t *details, struct reason *why)
{
    const json_t *given = json_object_get(metadata, "incomplete"), *entry;
    enum scan_gap gap;
    size_t i;

    if (given == NULL) {
        json_object_del(details, "incomplete");
        return OK;
    }
    if (json_object_get(details, "incomplete") == NULL) {
        json_object_set_new(details, "incomplete", json_array());
    }
    json_array_foreach(given, i, entry)
    {
        const char *text = json_member_string(entry, "text");

        if (!scan_gap_parse(json_member_bytes(entry, "reason"), &gap) ||
            gap == SCAN_GAP_OLD_WORKER) {
            return fail(why, ERROR_INVALID,
                        "entry %zu of metadata.incomplete has a reason that this node does not "
                        "know: upgrade the nodes before the workers",
                        i + 1);
        }
        scan_gaps_add(json_object_get(details, "incomplete"), gap, text != NULL ? text : "");
    }
    return json_is_array(given) ? OK
                                : fail(why, ERROR_INVALID, "metadata.incomplete must be a list");
}

/* They are packed anew, so that only what is usable is stored. */
static void note_advisories(const json_t *metadata, json_t *details)
{
    json_t *set = json_object();

    advisories_unpack(set, json_object_get(metadata, "advisories"));
    if (json_object_size(set) > 0) {
        json_object_set_new(details, "advisories", advisories_pack(set));
    }
    json_decref(set);
}

static enum error read_report(const json_t *predicate, struct scan_reduced *out, struct reason *why)
{
    const json_t *scanner = json_object_get(predicate, "scanner");
    const json_t *report = json_object_get(scanner, "result");
    const struct tool *tool = tools;
    struct refusal refusal;
    enum error error;

    while (tool->name != NULL && strcmp(tool->uri, report_scanner(scanner)) != 0) {
        tool++;
    }
    /* For a report alone, report_scanner() goes by its form. */
    if (tool->name == NULL || !json_is_object(report) || json_object_get(report, "uri") != NULL ||
        json_object_get(report, "result") != NULL ||
        strcmp(report_scanner(report), tool->uri) != 0) {
        return fail(why, ERROR_INVALID,
                    "scanner.result must be the JSON of Trivy or Grype, as scanner.uri says");
    }
    snprintf(out->tool, sizeof out->tool, "%s", tool->name);
    out->details = json_object();
    error = report_vulnerabilities(predicate, scanner, out->details, &refusal) == OK
                ? note_gaps(json_object_get(predicate, "metadata"), out->details, why)
                : fail(why, ERROR_INVALID, "%s", refusal.why.text);
    if (error != OK) {
        json_decref(out->details);
        out->details = NULL;
        return error;
    }
    note_nothing(json_object_get(predicate, "metadata"), out);
    note_advisories(json_object_get(predicate, "metadata"), out->details);
    scan_fingerprint(out->details, &out->findings);
    return OK;
}

enum error scan_result_read(const json_t *statement, const struct digest *subject,
                            struct scan_reduced *out, struct reason *why)
{
    struct statement read;
    struct refusal refusal;

    *out = (struct scan_reduced){.details = NULL};
    if (statement_read(statement, subject, &read, &refusal) != OK) {
        return fail(why,
                    strcmp(refusal.code, "SUBJECT_MISMATCH") == 0 ? ERROR_DENIED : ERROR_INVALID,
                    "%s", refusal.why.text);
    }
    if (strcmp(read.predicate_type, SCAN_RESULT_TYPE) != 0) {
        return fail(why, ERROR_INVALID, "predicateType must be " SCAN_RESULT_TYPE);
    }
    if (read_scanner(json_object_get(read.predicate, "scanner"), out->tool_version,
                     &out->database_ms, why) != OK ||
        read_metadata(json_object_get(read.predicate, "metadata"), out, why) != OK) {
        return ERROR_INVALID;
    }
    return read_report(read.predicate, out, why);
}

static bool read_unchanged(const json_t *subject, struct scan_unchanged *out)
{
    json_t *digests = json_object_get(subject, "digest");
    const char *algorithm = json_object_iter_key(json_object_iter(digests));
    const char *hex = algorithm != NULL ? json_member_string(digests, algorithm) : NULL;
    char text[DIGEST_TEXT_MAX];

    return hex != NULL &&
           (size_t)snprintf(text, sizeof text, "%s:%s", algorithm, hex) < sizeof text &&
           digest_parse(bytes_of_string(text), &out->subject) == OK &&
           digest_parse(json_member_bytes(json_object_get(subject, "annotations"), "findings"),
                        &out->findings) == OK;
}

enum error scan_same_read(const json_t *statement, struct scan_unchanged_list *out,
                          struct reason *why)
{
    const json_t *subjects = json_object_get(statement, "subject");
    size_t n = json_array_size(subjects);

    *out = (struct scan_unchanged_list){.images = NULL};
    if (!bytes_equal_string(json_member_bytes(statement, "predicateType"), SCAN_SAME_TYPE)) {
        return fail(why, ERROR_INVALID, "predicateType must be " SCAN_SAME_TYPE);
    }
    if (n == 0 || n > SCAN_UNCHANGED_MAX) {
        return fail(why, ERROR_INVALID, "the statement must have 1 to %d subjects",
                    SCAN_UNCHANGED_MAX);
    }
    if (read_scanner(json_object_get(json_object_get(statement, "predicate"), "scanner"),
                     out->tool_version, &out->database_ms, why) != OK) {
        return ERROR_INVALID;
    }
    out->images = memory_zero_array(n, sizeof *out->images);
    for (size_t i = 0; i < n; i++) {
        if (!read_unchanged(json_array_get(subjects, i), &out->images[i])) {
            free(out->images);
            out->images = NULL;
            return fail(why, ERROR_INVALID, "subject %zu needs a digest and annotations.findings",
                        i + 1);
        }
    }
    out->n_images = n;
    return OK;
}

/* --- envelopes -------------------------------------------------------------------------------- */

/* What DSSE signs. Initialises out. */
static void write_message(struct bytes payload, struct buffer *out)
{
    buffer_init(out, payload.size + 128);
    buffer_print(out, "DSSEv1 %zu " PAYLOAD_TYPE " %zu ", strlen(PAYLOAD_TYPE), payload.size);
    buffer_append(out, payload);
}

enum error scan_envelope_sign(const json_t *statement,
                              const uint8_t private_key[SIGNATURE_KEY_SIZE], struct buffer *out,
                              struct reason *why)
{
    uint8_t signature[SIGNATURE_SIZE];
    struct buffer payload, message;
    bool fits;

    buffer_init(&payload, SCAN_STATEMENT_MAX);
    json_write(&payload, statement);
    fits = buffer_status(&payload) == OK;
    if (fits) {
        write_message(buffer_view(&payload), &message);
        signature_sign(private_key, buffer_view(&message), signature);
        buffer_release(&message);
        buffer_append_string(out, "{\"payloadType\":\"" PAYLOAD_TYPE "\",\"payload\":\"");
        base64_encode(buffer_view(&payload), out);
        buffer_append_string(out, "\",\"signatures\":[{\"sig\":\"");
        base64_encode(bytes_of(signature, sizeof signature), out);
        buffer_append_string(out, "\"}]}");
    }
    buffer_release(&payload);
    return fits && buffer_status(out) == OK
               ? OK
               : fail(why, ERROR_TOO_LARGE, "the findings take more than %zu MiB",
                      SCAN_STATEMENT_MAX >> 20);
}

static bool is_signed(const json_t *envelope, struct bytes payload, struct bytes public_key)
{
    const json_t *entry = json_array_get(json_object_get(envelope, "signatures"), 0);
    struct buffer message, signature;
    bool is_valid;

    write_message(payload, &message);
    buffer_init(&signature, SIGNATURE_SIZE);
    is_valid = base64_decode(json_member_bytes(entry, "sig"), BASE64_EITHER, &signature) == OK &&
               signature_is_valid(public_key, buffer_view(&message), buffer_view(&signature));
    buffer_release(&message);
    buffer_release(&signature);
    return is_valid;
}

enum error scan_envelope_open(struct bytes envelope, struct bytes public_key, json_t **out,
                              struct reason *why)
{
    json_t *object = NULL;
    struct buffer payload;
    enum error error = json_parse(envelope, SCAN_ENVELOPE_MAX, &object, why);

    *out = NULL;
    if (error != OK) {
        return error;
    }
    buffer_init(&payload, SCAN_STATEMENT_MAX);
    if (!bytes_equal_string(json_member_bytes(object, "payloadType"), PAYLOAD_TYPE) ||
        base64_decode(json_member_bytes(object, "payload"), BASE64_EITHER, &payload) != OK) {
        error = fail(why, ERROR_INVALID,
                     "the body must be a DSSE envelope with the payloadType " PAYLOAD_TYPE);
    } else if (!is_signed(object, buffer_view(&payload), public_key)) {
        error = fail(why, ERROR_DENIED, "the statement was not signed with the scanner's key");
    }
    json_decref(object);
    if (error == OK) {
        error = json_parse_foreign(buffer_view(&payload), SCAN_STATEMENT_MAX, EVIDENCE_VALUES_MAX,
                                   out, why);
    }
    buffer_release(&payload);
    return error;
}
