#include "tests/lib/report_fixture.h"

#include "base/json.h"
#include "base/text/package_url.h"
#include "promotion/evaluation/evidence_wanted.h"
#include "promotion/evidence/report.h"
#include "promotion/gates/scan_judge.h"
#include "promotion/record/scan_excerpts.h"
#include "promotion/reports/scan_builder.h"
#include "promotion/reports/scan_report.h"
#include "promotion/reports/severity.h"
#include "store/catalog/level.h"
#include "tests/lib/finding_fixture.h"

static json_t *blobs; /* The texts that nodes can read, by their digests. */

bool has_report_blobs(struct catalog_fixture *fixture)
{
    struct catalog_txn txn;
    unsigned level;

    catalog_read(fixture->catalog, &txn);
    level = catalog_level(&txn);
    catalog_read_end(&txn);
    return level >= LEVEL_12;
}

/* --- reports ---------------------------------------------------------------------------------- */

static void add_entry(struct scan_builder *builder, const json_t *details, const char *entry,
                      struct reported_finding finding)
{
    char *id = memory_string(entry), *name = id + strcspn(id, " "), purl[400];
    const char *arch = json_member_string(details, "arch");
    struct reported_package package = {};
    const json_t *modules;
    struct package_url url;

    if (*name == ' ') {
        *name++ = '\0';
    }
    package.name = name;
    package.version = json_string_value(
        json_array_get(json_object_get(json_object_get(details, "versions"), name), 0));
    if (package_url_read(name, &url)) {
        package.purl = name;
        package.name = strrchr(url.name, '/') != NULL ? strrchr(url.name, '/') + 1 : url.name;
        package.version = url.version;
    } else if (arch != NULL) {
        snprintf(purl, sizeof purl, "pkg:deb/debian/%s?arch=%s", name, arch);
        package.purl = purl;
    }
    finding.id = id;
    finding.aliases = json_object_get(json_object_get(details, "aliases"), id);
    modules = json_object_get(json_object_get(details, "modules"), package.name);
    for (size_t i = 0; i == 0 || i < json_array_size(modules); i++) {
        package.module = json_string_value(json_array_get(modules, i));
        scan_builder_add(builder, &package, &finding);
    }
    free(id);
}

static void add_entries(struct scan_builder *builder, const json_t *details, size_t severity,
                        bool is_fixable)
{
    const struct reported_finding finding = {.severity = severity, .is_fixable = is_fixable};
    const json_t *entries = json_object_get(
        json_object_get(json_object_get(details, "vulnerabilities"), severity_names[severity]),
        is_fixable ? "fixable" : "unfixable");
    char id[64];

    for (size_t i = 0; i < json_array_size(entries); i++) {
        add_entry(builder, details, json_string_value(json_array_get(entries, i)), finding);
    }
    for (json_int_t i = 0; i < json_integer_value(entries); i++) {
        snprintf(id, sizeof id, "COUNTED-%zu-%d-%d", severity, is_fixable, (int)i);
        add_entry(builder, details, id, finding);
    }
}

/* Turns the details into the summary. */
static void write_blob(json_t *details, struct buffer *out)
{
    static const char *const tables[] = {"aliases", "versions", "modules", "arch"};
    struct scan_builder builder;

    scan_builder_open(&builder);
    if (json_object_get(details, "result") != NULL) {
        report_vulnerabilities(details, details, &builder, details);
        json_object_del(details, "result");
    }
    for (size_t i = 0; i < 2 * (size_t)SEVERITIES; i++) {
        add_entries(&builder, details, i / 2, i % 2 == 0);
    }
    assert_int_equal(scan_builder_close(&builder, out, details, NULL), OK);
    for (size_t i = 0; i < sizeof tables / sizeof tables[0]; i++) {
        json_object_del(details, tables[i]);
    }
}

static void store_report(struct catalog_fixture *fixture, json_t *details, struct scan_blob *out)
{
    static const uint64_t holders[] = {1, 2};
    char key[DIGEST_TEXT_MAX];
    struct buffer blob;

    write_blob(details, &blob);
    *out =
        (struct scan_blob){.size = blob.size, .claim = {holders, 2, fixture->time_ms, BYTES_NONE}};
    digest_of(DIGEST_SHA256, buffer_view(&blob), &out->digest);
    digest_format(&out->digest, key);
    blobs = blobs != NULL ? blobs : json_object();
    json_object_set_new(blobs, key, json_of_text(buffer_view(&blob)));
    buffer_release(&blob);
}

struct scan_report *report_open(struct catalog_fixture *fixture, const char *details)
{
    struct scan_report *report;
    struct buffer blob;
    json_t *parsed;

    if (!has_report_blobs(fixture)) {
        return scan_report_open(text_of(details));
    }
    parsed = json_loads(details, 0, NULL);
    write_blob(parsed, &blob);
    report = scan_report_open(buffer_view(&blob));
    buffer_release(&blob);
    json_decref(parsed);
    return report;
}

struct bytes report_blob(const struct digest *blob)
{
    char key[DIGEST_TEXT_MAX];

    digest_format(blob, key);
    return json_member_bytes(blobs, key);
}

void report_hide(const struct digest *blob)
{
    char key[DIGEST_TEXT_MAX];

    digest_format(blob, key);
    json_object_del(blobs, key);
}

/* --- OpenVEX ---------------------------------------------------------------------------------- */

/* key: "debian/git?arm64". version may be NULL. */
static json_t *purl_of(const char *key, const char *version)
{
    const char *arch = strchr(key, '?');

    if (strncmp(key, "pkg:", 4) == 0) {
        return json_string(key);
    }
    return json_sprintf("pkg:%s/%.*s%s%s%s%s", strncmp(key, "org.", 4) == 0 ? "maven" : "deb",
                        (int)strcspn(key, "?"), key, version != NULL ? "@" : "",
                        version != NULL ? version : "", arch != NULL ? "?arch=" : "",
                        arch != NULL ? arch + 1 : "");
}

static void number_packages(json_t *statement, const char *list, json_t *purls)
{
    json_t *numbers = json_array(), *versions;
    const char *key;

    json_object_foreach(json_object_get(statement, list), key, versions)
    {
        for (size_t i = 0; i == 0 || i < json_array_size(versions); i++) {
            json_array_append_new(numbers, json_integer((json_int_t)json_array_size(purls)));
            json_array_append_new(purls,
                                  purl_of(key, json_string_value(json_array_get(versions, i))));
        }
    }
    if (json_array_size(numbers) > 0) {
        json_object_set(statement, list, numbers);
    }
    json_decref(numbers);
}

/* Returns false if the document names no package. */
static bool convert_vex(json_t *vex)
{
    json_t *purls = json_array(), *statement;
    size_t i;

    json_array_foreach(json_object_get(vex, "statements"), i, statement)
    {
        number_packages(statement, "packages", purls);
        number_packages(statement, "products", purls);
    }
    if (json_array_size(purls) == 0) {
        json_decref(purls);
        return false;
    }
    json_object_set_new(vex, "purls", purls);
    return true;
}

/* --- both ------------------------------------------------------------------------------------- */

char *report_details(struct catalog_fixture *fixture, const char *details, struct scan_blob *blob)
{
    json_t *parsed = has_report_blobs(fixture) ? json_loads(details, 0, NULL) : NULL;
    bool is_report = json_object_get(parsed, "vulnerabilities") != NULL &&
                     json_object_get(parsed, "report") == NULL;
    char *text, *padded;

    *blob = (struct scan_blob){};
    if (is_report) {
        store_report(fixture, parsed, blob);
    }
    text = is_report || convert_vex(json_object_get(parsed, "vex"))
               ? json_dumps(parsed, JSON_COMPACT)
               : memory_string(details);
    /* Some tests fill their details with spaces to reach a limit. */
    assert_true(asprintf(&padded, "%-*s", strstr(details, "}  ") != NULL ? (int)strlen(details) : 0,
                         text) >= 0);
    json_decref(parsed);
    free(text);
    return padded;
}

/* --- excerpts --------------------------------------------------------------------------------- */

static void find_questions(struct catalog_fixture *fixture, const struct promotion_request *request,
                           struct evidence_wanted *out)
{
    struct pipeline *pipeline = NULL;
    struct promotion promotion;
    struct catalog_txn txn;

    promotion_init(&promotion, request->n_items);
    catalog_read(fixture->catalog, &txn);
    if (policy_load(&txn, request->pipeline, &pipeline, NULL) == OK &&
        plan_make(&txn, pipeline, request, &promotion, NULL) == OK) {
        evidence_wanted_add_excerpts(&txn, pipeline, &promotion, fixture->time_ms, out);
    }
    catalog_read_end(&txn);
    pipeline_release(pipeline);
    promotion_destroy(&promotion);
}

static void record_excerpt(struct catalog_fixture *fixture, const struct evidence_task *task,
                           struct bytes blob)
{
    struct buffer command = fixture_command(), answer = fixture_command();
    struct scan_report *report = scan_report_open(blob);
    struct command_id id = fixture_id(fixture);

    scan_judge_answer(task->question, report, &answer);
    command_excerpt_record(&command, &id, text_of("caisson"), &task->evidence,
                           &task->question_digest, buffer_view(&answer));
    fixture->time_ms -= 10; /* What fixture_apply() adds. */
    assert_int_equal(fixture_apply(fixture, &command), OK);
    buffer_release(&answer);
    scan_report_close(report);
}

void reports_read(struct catalog_fixture *fixture, const struct promotion_request *request)
{
    struct evidence_wanted wanted = {};
    char key[DIGEST_TEXT_MAX];

    if (blobs != NULL) {
        find_questions(fixture, request, &wanted);
    }
    for (size_t i = 0; i < wanted.n; i++) {
        digest_format(&wanted.tasks[i].evidence, key);
        if (json_object_get(blobs, key) != NULL) {
            record_excerpt(fixture, &wanted.tasks[i], json_member_bytes(blobs, key));
        }
    }
    evidence_wanted_release(&wanted);
}
