#include "tests/lib/registry_scan_fixture.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/pack.h"
#include "promotion/reports/scan_report.h"
#include "promotion/reports/severity.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/repositories/manifest_commands.h"
#include "store/catalog/scans/scan_commands.h"
#include "store/catalog/scans/scanners.h"
#include "store/catalog/scans/scans.h"
#include "tests/lib/old_commands.h"
#include "tests/lib/report_fixture.h"

static struct scanner_record trivy(void)
{
    return (struct scanner_record){.name = text_of("trivy"),
                                   .tool = SCANNER_TRIVY,
                                   .key = text_of("key"),
                                   .database = text_of("scan/db:2"),
                                   .database_max_age_ms = SCANNER_DATABASE_AGE_DEFAULT_MS};
}

void scanner_put(struct catalog_fixture *fixture, const char *name, const char *key,
                 const char *pattern)
{
    struct buffer command = fixture_command(), patterns = fixture_command();
    struct command_id id = fixture_id(fixture);
    struct scanner_record scanner = trivy();

    scanner.name = text_of(name);
    scanner.key = text_of(key);
    pack_array(&patterns, 1);
    pack_text(&patterns, pattern);
    scanner.repositories = buffer_view(&patterns);
    command_scanner_put(&command, &id, text_of("admin"), &scanner);
    buffer_release(&patterns);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

void scanner_cover(struct catalog_fixture *fixture, const char *pattern)
{
    scanner_put(fixture, "trivy", "key", pattern);
}

/* blob NULL: the details have the findings. */
static void store_result(struct catalog_fixture *fixture, const char *name,
                         const struct digest *image, const char *details,
                         const struct scan_blob *blob)
{
    struct kept_result result = {.tool_version = text_of("1"),
                                 .database_ms = fixture->time_ms,
                                 .details = text_of(details),
                                 .fingerprint = text_of("findings")};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    struct scanner_record scanner = trivy();

    scanner.name = text_of(name);
    if (blob != NULL) {
        command_scan_stored(&command, &id, scanner.name, &scanner, image, &result, blob,
                            BYTES_NONE);
    } else {
        command_scan_result(&command, &id, scanner.name, &scanner, image, &result);
    }
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

void scanner_find_as(struct catalog_fixture *fixture, const char *name, const struct digest *image,
                     const char *details)
{
    struct scan_blob blob;
    char *stored = report_details(fixture, details, &blob);

    store_result(fixture, name, image, stored, blob.digest.algorithm != 0 ? &blob : NULL);
    free(stored);
}

void scanner_find(struct catalog_fixture *fixture, const struct digest *image, const char *details)
{
    scanner_find_as(fixture, "trivy", image, details);
}

/* Below LEVEL_12, the details themselves are the blob, and the summary counts its lists. */
static char *former_summary(struct catalog_fixture *fixture, const char *details,
                            struct scan_blob *blob)
{
    static const uint64_t holders[] = {1, 2};
    json_t *summary = json_loads(details, 0, NULL), *counts = json_object();
    char *text;

    for (size_t i = 0; i < SEVERITIES; i++) {
        json_object_set_new(counts, severity_names[i],
                            json_pack("{s:i, s:i}", "fixable",
                                      (int)scan_summary_count(summary, i, true), "unfixable",
                                      (int)scan_summary_count(summary, i, false)));
    }
    json_object_set_new(summary, "vulnerabilities", counts);
    text = json_dumps(summary, JSON_COMPACT);
    json_decref(summary);
    *blob = (struct scan_blob){.digest = digest_of_text(details),
                               .size = strlen(details),
                               .claim = {holders, 2, fixture->time_ms, BYTES_NONE}};
    return text;
}

struct digest scanner_hand_in_blob(struct catalog_fixture *fixture, const struct digest *image,
                                   const char *details)
{
    struct scan_blob blob;
    char *summary = report_details(fixture, details, &blob);

    if (blob.digest.algorithm == 0) {
        free(summary);
        summary = former_summary(fixture, details, &blob);
    }
    report_hide(&blob.digest);
    store_result(fixture, "trivy", image, summary, &blob);
    free(summary);
    return blob.digest;
}

void scanner_give_up(struct catalog_fixture *fixture, const struct digest *image, const char *cause)
{
    struct scan_failure failure = {.cause = text_of(cause)};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    struct scanner_record scanner = trivy();

    command_scan_failure(&command, &id, scanner.name, &scanner, image, &failure);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

static struct digest push(struct catalog_fixture *fixture, struct manifest_put put, const char *tag)
{
    struct bytes name = text_of(tag != NULL ? tag : "");

    put.tags = &name;
    put.n_tags = tag != NULL;
    assert_int_equal(fixture_put(fixture, &put), OK);
    return put.digest;
}

struct digest runnable_image(struct catalog_fixture *fixture, const char *repository,
                             const char *name, const char *tag)
{
    struct manifest_put put = fixture_put_of(repository, name);
    struct reference parts[] = {{.kind = REFERENCE_CONFIG,
                                 .digest = digest_of_text("config"),
                                 .size = 6,
                                 .is_runnable = true},
                                {.kind = REFERENCE_LAYER,
                                 .digest = digest_of_text("layer"),
                                 .size = 5,
                                 .is_runnable = true}};

    assert_int_equal(fixture_blob(fixture, repository, "config"), OK);
    assert_int_equal(fixture_blob(fixture, repository, "layer"), OK);
    put.references = parts;
    put.n_references = 2;
    return push(fixture, put, tag);
}

struct digest runnable_index(struct catalog_fixture *fixture, const char *repository,
                             struct digest *amd, struct digest *arm)
{
    struct manifest_put put = fixture_put_of(repository, "index");
    struct digest kit = fixture_image(fixture, repository, "kit", NULL);
    struct reference children[3];

    *amd = runnable_image(fixture, repository, "amd", NULL);
    *arm = runnable_image(fixture, repository, "arm", NULL);
    children[0] = (struct reference){REFERENCE_MANIFEST, *amd, 3, false, "linux/amd64"};
    children[1] = (struct reference){REFERENCE_MANIFEST, *arm, 3, false, "linux/arm64"};
    children[2] = (struct reference){REFERENCE_MANIFEST, kit, 3, false, "unknown/unknown"};
    put.media_type = text_of(INDEX_TYPE);
    put.references = children;
    put.n_references = 3;
    return push(fixture, put, "1.0");
}
