#include "promotion/evidence/scan_result.h"

#include "base/assert.h"
#include "base/base64.h"
#include "base/clock.h"
#include "base/json.h"
#include "base/memory.h"
#include "promotion/evidence/private.h"
#include "promotion/evidence/refusal.h"
#include "promotion/evidence/report.h"
#include "promotion/evidence/scan_trim.h"
#include "promotion/evidence/statement.h"
#include "promotion/reports/scan_builder.h"
#include "promotion/reports/scan_gaps.h"
#include "promotion/reports/scan_report.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The predicates:
 *
 *   a result:  {"scanner": {"uri", "version", "db": {"lastUpdate"}, "result": the tool's JSON},
 *               "metadata": {"scanFinishedOn", "system", "packages", "installed", "packageList",
 *                            "nothing", "incomplete"}}
 *   the same:  {"scanner": {"version", "db": {"lastUpdate"}}}, and each subject has
 *              "annotations": {"findings": fingerprint} */

#define STATEMENT_TYPE "https://in-toto.io/Statement/v1"
#define PAYLOAD_TYPE   "application/vnd.in-toto+json"
constexpr int NOTHING_MAX = 200;

static const struct tool {
    const char *name, *uri;
    json_t *(*trim)(const json_t *report);
    bool names_groups; /* Its findings say "org.yaml:snakeyaml", and not "snakeyaml". */
} tools[] = {{"trivy", "pkg:github/aquasecurity/trivy", scan_trim_trivy, true},
             {"grype", "pkg:github/anchore/grype", scan_trim_grype, false},
             {}};

const char *scan_tool_uri(const char *name)
{
    const struct tool *tool = tools;

    while (tool->name != NULL && strcmp(tool->name, name) != 0) {
        tool++;
    }
    return tool->uri;
}

/* --- writing ---------------------------------------------------------------------------------- */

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

json_t *scan_result_statement(const struct scan_run *run)
{
    const struct tool *tool = tools;

    while (tool->name != NULL && strcmp(tool->name, run->tool) != 0) {
        tool++;
    }
    PRE(tool->name != NULL);
    return json_pack("{s:s, s:[o], s:s, s:{s:{s:s, s:s, s:{s:o}, s:o},"
                     " s:{s:o, s:s, s:I, s:s*, s:o*, s:s*, s:o*}}}",
                     "_type", STATEMENT_TYPE, "subject", subject_json(&run->subject),
                     "predicateType", SCAN_RESULT_TYPE, "predicate", "scanner", "uri", tool->uri,
                     "version", run->tool_version, "db", "lastUpdate", time_json(run->database_ms),
                     "result", tool->trim(run->report), "metadata", "scanFinishedOn",
                     time_json(run->finished_ms), "system", run->system, "packages",
                     (json_int_t)run->n_packages, "installed", run->installed, "packageList",
                     digest_json(&run->packages), "nothing", run->nothing, "incomplete",
                     json_deep_copy(run->gaps));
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
        json_object_set_new(result->summary, "nothing", json_string(text));
    } else if (result->n_packages == 0 && json_object_get(result->summary, "nothing") == NULL) {
        json_object_set_new(result->summary, "nothing",
                            json_string("the scanner found no packages that it knows"));
    } else if (result->n_packages > 0 && strcmp(result->tool, "grype") == 0) {
        /* Its report on a clean image without a system looks like one on nothing. */
        json_object_del(result->summary, "nothing");
    }
}

/* Only the worker knows all gaps, so the report alone does not make a list. A reason that this
 * version does not know is refused, since leaving it out would make the result look complete. */
static enum error note_gaps(const json_t *metadata, json_t *summary, struct reason *why)
{
    const json_t *given = json_object_get(metadata, "incomplete"), *entry;
    enum scan_gap gap;
    size_t i;

    if (given == NULL) {
        json_object_del(summary, "incomplete");
        return OK;
    }
    if (json_object_get(summary, "incomplete") == NULL) {
        json_object_set_new(summary, "incomplete", json_array());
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
        scan_gaps_add(json_object_get(summary, "incomplete"), gap, text != NULL ? text : "");
    }
    return json_is_array(given) ? OK
                                : fail(why, ERROR_INVALID, "metadata.incomplete must be a list");
}

/* Returns false if the list is not whole: workers of 0.11 end it with an empty name after 128 KiB.
 */
static bool add_installed(const struct tool *tool, struct bytes installed,
                          struct scan_builder *builder)
{
    char *lines = bytes_to_string(installed), *rest = lines;
    bool is_whole = true;

    while (rest != NULL && *rest != '\0' && !scan_builder_has_failed(builder)) {
        char *version = strsep(&rest, "\n"), *name = strsep(&version, "\t");
        const char *colon = tool->names_groups ? NULL : strchr(name, ':');

        if (*name != '\0' && version != NULL) {
            scan_builder_add_installed(builder, colon != NULL ? colon + 1 : name, version);
        } else {
            is_whole = false;
        }
    }
    free(lines);
    return is_whole;
}

static enum error build_report(const struct tool *tool, const json_t *predicate,
                               struct scan_reduced *out, struct reason *why)
{
    struct bytes installed = json_member_bytes(json_object_get(predicate, "metadata"), "installed");
    struct scan_builder builder;
    enum error error;

    scan_builder_open(&builder);
    report_vulnerabilities(predicate, json_object_get(predicate, "scanner"), &builder,
                           out->summary);
    builder.lists_packages = add_installed(tool, installed, &builder) &&
                             (installed.size > 0 || out->n_packages == 0);
    error = scan_builder_close(&builder, &out->report, out->summary, why);
    if (error == ERROR_TOO_LARGE) {
        reason_prefix(why, "the result is too large");
    }
    return error;
}

static void take_fingerprint(struct scan_reduced *result)
{
    json_t *timeless = json_copy(result->summary);
    struct buffer text;

    json_object_del(timeless, "time");
    json_object_del(timeless, "dbTime");
    buffer_init(&text, SCAN_STATEMENT_MAX);
    json_write(&text, timeless);
    digest_of(DIGEST_SHA256, buffer_view(&text), &result->fingerprint);
    buffer_release(&text);
    json_decref(timeless);
}

static enum error read_report(const json_t *predicate, struct scan_reduced *out, struct reason *why)
{
    const json_t *scanner = json_object_get(predicate, "scanner");
    const json_t *metadata = json_object_get(predicate, "metadata");
    const json_t *report = json_object_get(scanner, "result");
    const struct tool *tool = tools;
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
    out->summary = json_object();
    error = build_report(tool, predicate, out, why);
    error = error != OK ? error : note_gaps(metadata, out->summary, why);
    if (error != OK) {
        scan_reduced_release(out);
        return error;
    }
    CHECK(scan_summary_report(out->summary, &out->digest));
    note_nothing(metadata, out);
    take_fingerprint(out);
    return OK;
}

void scan_reduced_release(struct scan_reduced *result)
{
    buffer_release(&result->report);
    json_decref(result->summary);
    result->summary = NULL;
}

enum error scan_result_read(const json_t *statement, const struct digest *subject,
                            struct scan_reduced *out, struct reason *why)
{
    struct statement read;
    struct refusal refusal;

    *out = (struct scan_reduced){};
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
               : fail(why, ERROR_TOO_LARGE,
                      "the result is too large: its statement takes more than %zu MiB",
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
        error = json_parse_foreign(buffer_view(&payload), SCAN_STATEMENT_MAX, SCAN_VALUES_MAX, out,
                                   why);
    }
    buffer_release(&payload);
    return error;
}
