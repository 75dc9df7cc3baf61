/* Scanners, the rows of their scans, and the package lists that rows keep. */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/cached/cache_commands.h"
#include "store/catalog/content/collection.h"
#include "store/catalog/content/content.h"
#include "store/catalog/content/quota.h"
#include "store/catalog/content/renames.h"
#include "store/catalog/replay.h"
#include "store/catalog/repositories/removal.h"
#include "store/catalog/scans/scan_commands.h"
#include "store/catalog/scans/scanners.h"
#include "store/catalog/scans/scans.h"
#include "tests/lib/catalog_fixture.h"
#include "tests/lib/old_commands.h"

#define WEB   "dev/web"
#define OTHER "dev/other"
constexpr uint64_t DAY_MS = 24 * 3600 * 1000;

static struct catalog_fixture fixture;
static struct buffer command, patterns;
static struct command_id id;
static struct scanner_record trivy, grype;
static struct digest web;

/* Apply the command that an encoder writes. */
#define APPLY(encoder, ...)                                                                        \
    (command = fixture_command(), id = fixture_id(&fixture),                                       \
     encoder(&command, &id, text_of("ann"), __VA_ARGS__), fixture_apply(&fixture, &command))

/* --- helpers ---------------------------------------------------------------------------------- */

static struct digest push(const char *repository, const char *name)
{
    const struct reference references[] = {
        {REFERENCE_CONFIG, digest_of_text("config"), 6, .is_runnable = true},
        {REFERENCE_LAYER, digest_of_text("layer"), 5, .is_runnable = true}};
    struct manifest_put put = fixture_put_of(repository, name);

    assert_int_equal(fixture_blob(&fixture, repository, "config"), OK);
    assert_int_equal(fixture_blob(&fixture, repository, "layer"), OK);
    put.references = references;
    put.n_references = 2;
    assert_int_equal(fixture_put(&fixture, &put), OK);
    return put.digest;
}

static struct scan_blob blob_of(const char *content)
{
    static const uint64_t holders[] = {1, 2};

    return (struct scan_blob){
        digest_of_text(content), strlen(content), 0, {holders, 2, fixture.time_ms, BYTES_NONE}};
}

static enum error offer(const struct scanner_record *scanner, const struct digest *image,
                        const char *list)
{
    const struct scan_blob blob = blob_of(list);

    return APPLY(command_scan_list, scanner, image, &blob);
}

/* findings: the details, and the fingerprint. list NULL: none. */
static enum error record(const struct scanner_record *scanner, const struct digest *image,
                         uint64_t database_ms, const char *findings, const char *list)
{
    struct kept_result result = {.tool_version = text_of("1.0"),
                                 .database_ms = database_ms,
                                 .details = text_of(findings),
                                 .fingerprint = text_of(findings)};

    if (list != NULL) {
        result.package_list = digest_of_text(list);
    }
    return APPLY(command_scan_result, scanner, image, &result);
}

static void scan(const struct scanner_record *scanner, const struct digest *image, const char *list)
{
    assert_int_equal(offer(scanner, image, list), OK);
    assert_int_equal(record(scanner, image, 10, "clean", list), OK);
}

static enum error give_up(const struct digest *image, const char *cause)
{
    return APPLY(command_scan_failure, &trivy, image,
                 &(struct scan_failure){.cause = text_of(cause)});
}

static uint64_t same(const struct digest *image, uint64_t database_ms, const char *findings)
{
    const struct scan_renewal renewal = {*image, text_of(findings)};

    assert_int_equal(APPLY(command_scan_same, &trivy, text_of("2.0"), database_ms, &renewal, 1),
                     OK);
    return scan_same_count(fixture.result.body);
}

/* "DETAILS VERSION DATABASE, CAUSE", or "none". */
static const char *row_of(const struct scanner_record *scanner, const struct digest *image)
{
    static char text[200];
    struct catalog_txn txn;
    struct scan_record row;

    catalog_read(fixture.catalog, &txn);
    if (catalog_scan(&txn, image, scanner->name, &row) != OK) {
        snprintf(text, sizeof text, "none");
    } else {
        snprintf(text, sizeof text, BYTES_FMT " " BYTES_FMT " %u, " BYTES_FMT,
                 BYTES_ARG(row.result.details), BYTES_ARG(row.result.tool_version),
                 (unsigned)row.result.database_ms, BYTES_ARG(row.failure.cause));
    }
    catalog_read_end(&txn);
    return text;
}

static uint64_t count(enum table table)
{
    struct catalog_txn txn;
    uint64_t n;

    catalog_read(fixture.catalog, &txn);
    n = table_count(&txn, table);
    catalog_read_end(&txn);
    return n;
}

/* Is the content there after all grace periods have ended? */
static bool outlasts_collection(const char *content)
{
    struct digest digest = digest_of_text(content);
    struct blob_record blob;
    struct catalog_txn txn;
    bool is_there;

    fixture.time_ms += 3 * GRACE_DEFAULT_MS;
    assert_int_equal(APPLY(command_collect, UINT64_MAX, COLLECT_MAX), OK);
    catalog_read(fixture.catalog, &txn);
    is_there = catalog_blob(&txn, &digest, &blob) == OK;
    catalog_read_end(&txn);
    return is_there;
}

static int set_up(void **)
{
    fixture_init(&fixture);
    fixture_set_level(&fixture, LEVEL_7);
    patterns = fixture_command();
    pack_array(&patterns, 1);
    pack_text(&patterns, "dev/**");
    trivy = (struct scanner_record){.name = text_of("trivy"),
                                    .tool = SCANNER_TRIVY,
                                    .key = text_of("a key"),
                                    .repositories = buffer_view(&patterns),
                                    .database = text_of("scan/db:2"),
                                    .database_max_age_ms = DAY_MS};
    grype = trivy;
    grype.name = text_of("trivy2"); /* Its rows begin with the keys of the other's. */
    grype.tool = SCANNER_GRYPE;
    assert_int_equal(APPLY(command_scanner_put, &trivy), OK);
    assert_int_equal(APPLY(command_scanner_put, &grype), OK);
    web = push(WEB, "web");
    return 0;
}

static int tear_down(void **)
{
    buffer_release(&patterns);
    fixture_end(&fixture);
    return 0;
}

/* --- scanners --------------------------------------------------------------------------------- */

static void test_scanner__needs_all_settings_or_none(void **)
{
    struct scanner_record wrong[7];

    for (size_t i = 0; i < 7; i++) {
        wrong[i] = trivy;
    }
    wrong[0].tool = SCANNER_NO_TOOL;
    wrong[1].tool = SCANNER_TOOL_N;
    wrong[2].key = BYTES_NONE;
    wrong[3].repositories = BYTES_NONE;
    wrong[4].database = text_of("ghcr.io:443/db:2");
    wrong[5].database_max_age_ms = 0;
    wrong[6].name = text_of("a/b");
    for (size_t i = 0; i < 7; i++) {
        assert_int_equal(APPLY(command_scanner_put, &wrong[i]), ERROR_INVALID);
    }
    assert_int_equal(APPLY(command_scanner_put, &(struct scanner_record){.name = text_of("bot")}),
                     OK);
}

static void test_scanner__only_few_have_a_tool(void **)
{
    char name[16];

    for (unsigned i = 2; i <= SCANNERS_WITH_TOOL_MAX; i++) {
        snprintf(name, sizeof name, "scanner-%u", i);
        grype.name = text_of(name);
        assert_int_equal(APPLY(command_scanner_put, &grype),
                         i < SCANNERS_WITH_TOOL_MAX ? OK : ERROR_DENIED);
    }
    assert_int_equal(APPLY(command_scanner_put, &trivy), OK);
    assert_int_equal(APPLY(command_scanner_set, grype.name, true), OK);
}

static void test_scanner__keeps_its_results_until_its_tool_changes(void **)
{
    const struct scanner_record before = trivy;

    scan(&trivy, &web, "list");
    scan(&grype, &web, "another list");
    trivy.key = text_of("another key");
    assert_int_equal(APPLY(command_scanner_put, &trivy), OK);
    assert_int_equal(APPLY(command_scanner_set, trivy.name, true), OK);
    /* It was verified before the change, and is applied after it. */
    assert_int_equal(record(&before, &web, 20, "late", NULL), ERROR_DENIED);
    assert_string_equal(row_of(&trivy, &web), "clean 1.0 10, ");
    trivy.tool = SCANNER_GRYPE;
    assert_int_equal(APPLY(command_scanner_put, &trivy), OK);
    assert_string_equal(row_of(&trivy, &web), "none");
    assert_false(outlasts_collection("list"));
    assert_true(outlasts_collection("another list"));
    assert_int_equal(APPLY(command_scanner_set, grype.name, false), OK);
    assert_int_equal(record(&grype, &web, 20, "late", NULL), ERROR_DENIED);
    assert_int_equal(count(TABLE_SCANS), 0);
    assert_false(outlasts_collection("another list"));
}

static void test_scanner__ends_with_many_results_in_several_commands(void **)
{
    struct scanner_record changed = trivy;

    scan(&grype, &web, "list");
    for (unsigned i = 0; i <= SCAN_ENDS_MAX; i++) {
        struct digest image;
        char name[16];

        snprintf(name, sizeof name, "%u", i);
        fixture.is_followed = i < SCAN_ENDS_MAX;
        image = push(WEB, name);
        assert_int_equal(record(&trivy, &image, 10, "clean", NULL), OK);
    }
    changed.tool = SCANNER_GRYPE;
    assert_int_equal(APPLY(command_scanner_put, &changed), ERROR_DENIED);
    assert_int_equal(count(TABLE_SCANS), SCAN_ENDS_MAX + 2);
    assert_int_equal(APPLY(command_scanner_set, trivy.name, false), OK);
    assert_true(scanner_set_has_more(&fixture.result));
    assert_int_equal(count(TABLE_SCANS), 2);
    assert_int_equal(APPLY(command_scanner_set, trivy.name, false), OK);
    assert_false(scanner_set_has_more(&fixture.result));
    assert_int_equal(count(TABLE_SCANS), 1);
    assert_int_equal(count(TABLE_SCANNERS), 1);
}

/* --- rows ------------------------------------------------------------------------------------- */

static void test_row__is_replaced_but_never_by_older_news(void **)
{
    uint64_t audited = count(TABLE_AUDIT), events = count(TABLE_EVENTS);

    assert_int_equal(give_up(&web, "hangs"), OK);
    assert_int_equal(same(&web, 20, ""), 0);
    assert_string_equal(row_of(&trivy, &web), "  0, hangs");
    assert_int_equal(record(&trivy, &web, 20, "bad", NULL), OK);
    assert_int_equal(record(&trivy, &web, 19, "clean", NULL), ERROR_CONFLICT);
    assert_string_equal(row_of(&trivy, &web), "bad 1.0 20, ");
    assert_int_equal(give_up(&web, "floods"), OK);
    assert_int_equal(same(&web, 19, "bad") + same(&web, 30, "clean"), 0);
    assert_string_equal(row_of(&trivy, &web), "bad 1.0 20, floods");
    assert_int_equal(same(&web, 30, "bad"), 1);
    assert_string_equal(row_of(&trivy, &web), "bad 2.0 30, ");
    assert_int_equal(record(&trivy, &web, fixture.time_ms + 2 * DAY_MS, "clean", NULL),
                     ERROR_INVALID);
    assert_int_equal(count(TABLE_SCANS), 1);
    assert_int_equal(count(TABLE_AUDIT), audited);
    assert_int_equal(count(TABLE_EVENTS), events);
}

static void test_row__is_only_for_images_that_the_scanner_covers(void **)
{
    const struct digest others[] = {push("prod/web", "elsewhere"),
                                    push("dev/cache", "cached"),
                                    fixture_image(&fixture, WEB, "chart", "1"),
                                    digest_of_text("layer"),
                                    digest_of_text("unknown"),
                                    {}};

    assert_int_equal(APPLY(command_cache_put, text_of("dev/cache"), 1000), OK);
    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++) {
        assert_int_equal(record(&trivy, &others[i], 1, "clean", NULL), ERROR_MANIFEST_UNKNOWN);
        assert_int_equal(offer(&trivy, &others[i], "list"), ERROR_MANIFEST_UNKNOWN);
        assert_int_equal(give_up(&others[i], "hangs"), ERROR_MANIFEST_UNKNOWN);
        assert_int_equal(same(&others[i], 1, "clean"), 0);
    }
    assert_int_equal(count(TABLE_SCANS), 0);
}

static void test_row__ends_with_the_last_manifest(void **)
{
    struct catalog_txn txn;
    struct digest holds;

    (void)push(OTHER, "web");
    assert_int_equal(fixture_blob(&fixture, "dev/blobs", "web"), OK); /* The same bytes. */
    scan(&trivy, &web, "list");
    assert_int_equal(offer(&grype, &web, "offered"), OK);
    assert_int_equal(fixture_delete_manifest(&fixture, WEB, &web), OK);
    catalog_read(fixture.catalog, &txn);
    catalog_holds_mark(&txn, &holds);
    catalog_read_end(&txn);
    assert_int_equal(
        APPLY(command_repository_rename, text_of(OTHER), text_of("dev/new"), 0, &holds), OK);
    assert_string_equal(row_of(&trivy, &web), "clean 1.0 10, ");
    assert_int_equal(APPLY(command_repository_delete, text_of("dev/new"), &(struct digest){}), OK);
    assert_int_equal(count(TABLE_SCANS), 0);
    assert_false(outlasts_collection("list"));
    assert_false(outlasts_collection("offered"));
}

static void test_row__ends_with_an_eviction(void **)
{
    scan(&trivy, &web, "list");
    assert_int_equal(APPLY(command_cache_put, text_of(WEB), 20), OK);
    (void)push(WEB, "the next");
    assert_int_equal(fixture_manifest(&fixture, WEB, &web), ERROR_MANIFEST_UNKNOWN);
    assert_int_equal(count(TABLE_SCANS), 0);
}

/* --- package lists ---------------------------------------------------------------------------- */

static void test_list__must_be_handed_in_for_that_image(void **)
{
    struct digest other = push(OTHER, "other");

    assert_int_equal(offer(&trivy, &other, "of another image"), OK);
    assert_int_equal(offer(&grype, &web, "of another scanner"), OK);
    assert_string_equal(row_of(&grype, &web), "none");
    assert_int_equal(record(&trivy, &web, 1, "clean", "layer"), ERROR_BLOB_UNKNOWN);
    assert_int_equal(record(&trivy, &web, 1, "clean", "of another image"), ERROR_BLOB_UNKNOWN);
    assert_int_equal(record(&trivy, &web, 1, "clean", "of another scanner"), ERROR_BLOB_UNKNOWN);
    assert_int_equal(record(&grype, &web, 1, "clean", "of another scanner"), OK);
    assert_string_equal(row_of(&trivy, &web), "none");
}

static void test_list__stays_while_a_row_names_it(void **)
{
    struct digest other = push(OTHER, "other");

    assert_int_equal(offer(&trivy, &web, "left behind"), OK);
    scan(&trivy, &web, "shared");
    scan(&trivy, &web, "shared");
    scan(&trivy, &other, "shared");
    assert_false(outlasts_collection("left behind"));
    scan(&trivy, &web, "newer");
    assert_int_equal(record(&trivy, &other, 20, "bad", "shared"), OK);
    assert_int_equal(offer(&trivy, &other, "of a failed scan"), OK);
    assert_int_equal(give_up(&other, "hangs"), OK);
    assert_false(outlasts_collection("of a failed scan"));
    assert_int_equal(fixture_blob(&fixture, WEB, "shared"), OK);
    assert_true(outlasts_collection("shared"));
    assert_int_equal(record(&trivy, &other, 20, "bad", NULL), OK);
    assert_false(outlasts_collection("shared"));
    assert_true(outlasts_collection("newer"));
}

static bool is_replaceable(const char *content)
{
    struct digest digest = digest_of_text(content);
    struct blob_record blob;
    struct catalog_txn txn;

    catalog_read(fixture.catalog, &txn);
    assert_int_equal(catalog_blob(&txn, &digest, &blob), OK);
    catalog_read_end(&txn);
    return blob.is_replaceable;
}

static void test_list__is_replaceable_unless_a_repository_has_it(void **)
{
    scan(&trivy, &web, "layer");
    assert_false(is_replaceable("layer"));
    scan(&trivy, &web, "list");
    assert_true(is_replaceable("list"));
    assert_int_equal(fixture_blob(&fixture, WEB, "list"), OK);
    assert_false(is_replaceable("list"));
}

static void test_list__counts_for_no_quota(void **)
{
    struct usage before, after;
    struct catalog_txn txn;

    catalog_read(fixture.catalog, &txn);
    catalog_usage_of(&txn, text_of("**"), &before);
    catalog_read_end(&txn);
    scan(&trivy, &web, "list");
    catalog_read(fixture.catalog, &txn);
    catalog_usage_of(&txn, text_of("**"), &after);
    catalog_read_end(&txn);
    assert_int_equal(after.bytes, before.bytes);
}

/* --- results as blobs ------------------------------------------------------------------------- */

static enum error store(const struct digest *image, const char *findings, const char *names)
{
    struct kept_result result = {.database_ms = 10, .details = text_of("summary")};
    const struct scan_blob blobs[] = {blob_of(findings), blob_of(names)};

    return APPLY(command_scan_named, &trivy, image, &result, &blobs[0], &blobs[1]);
}

static void test_blobs__are_shared_and_stay_while_a_row_names_them(void **)
{
    struct digest other = push(OTHER, "other");

    assert_int_equal(store(&web, "findings", "names"), ERROR_INVALID);
    fixture_set_level(&fixture, LEVEL_8);
    assert_int_equal(store(&web, "findings", "names"), OK);
    assert_int_equal(store(&other, "findings", "names"), OK);
    assert_int_equal(store(&web, "newer", "names"), OK);
    assert_true(outlasts_collection("findings"));
    assert_int_equal(store(&other, "newer", "names"), OK);
    assert_false(outlasts_collection("findings"));
    assert_true(outlasts_collection("names"));
    assert_int_equal(APPLY(command_scanner_set, trivy.name, false), OK);
    assert_false(outlasts_collection("newer"));
    assert_false(outlasts_collection("names"));
}

static void test_blobs__a_migration_replaces_only_the_row_that_it_has_read(void **)
{
    struct digest seen = digest_of_text("old");
    const struct scan_blob findings = blob_of("findings"), names = blob_of("names");

    assert_int_equal(record(&trivy, &web, 7, "old", NULL), OK);
    fixture_set_level(&fixture, LEVEL_8);
    assert_int_equal(
        APPLY(command_scan_migrate, &trivy, &web, &seen, text_of("summary"), &findings, &names),
        ERROR_CONFLICT);
    assert_int_equal(record(&trivy, &web, 7, "new", NULL), OK);
    assert_int_equal(
        APPLY(command_scan_migrate, &trivy, &web, &seen, text_of("summary"), &findings, NULL),
        ERROR_CONFLICT);
    seen = digest_of_text("new");
    assert_int_equal(
        APPLY(command_scan_migrate, &trivy, &web, &seen, text_of("summary"), &findings, NULL), OK);
    assert_string_equal(row_of(&trivy, &web), "summary 1.0 7, ");
    assert_int_equal(same(&web, 8, "new"), 1);
    assert_true(outlasts_collection("findings"));
}

static void store_summary(const char *summary, const char *report)
{
    const struct kept_result result = {
        .database_ms = 10, .details = text_of(summary), .fingerprint = text_of("same")};
    const struct scan_blob blob = blob_of(report);

    assert_int_equal(APPLY(command_scan_stored, &trivy, &web, &result, &blob, BYTES_NONE), OK);
}

static void test_same__renews_no_former_result_from_level_12_on(void **)
{
    fixture_set_level(&fixture, LEVEL_11);
    assert_int_equal(store(&web, "former", "names"), OK);
    store_summary("{\"modules\":{\"report\":[]}}", "former");
    assert_int_equal(same(&web, 10, "same"), 1);
    fixture_set_level(&fixture, LEVEL_12);
    assert_int_equal(same(&web, 10, "same"), 0);
    assert_int_equal(record(&trivy, &web, 10, "same", NULL), OK);
    assert_int_equal(same(&web, 10, "same"), 0);
    store_summary("{\"report\":\"sha256:0\"}", "report");
    assert_int_equal(same(&web, 10, "same"), 1);
    assert_false(outlasts_collection("former"));
    assert_false(outlasts_collection("names"));
    assert_true(outlasts_collection("report"));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_scanner__needs_all_settings_or_none),
        TEST(test_scanner__only_few_have_a_tool),
        TEST(test_scanner__keeps_its_results_until_its_tool_changes),
        TEST(test_scanner__ends_with_many_results_in_several_commands),
        TEST(test_row__is_replaced_but_never_by_older_news),
        TEST(test_row__is_only_for_images_that_the_scanner_covers),
        TEST(test_row__ends_with_the_last_manifest),
        TEST(test_row__ends_with_an_eviction),
        TEST(test_list__must_be_handed_in_for_that_image),
        TEST(test_list__stays_while_a_row_names_it),
        TEST(test_list__is_replaceable_unless_a_repository_has_it),
        TEST(test_list__counts_for_no_quota),
        TEST(test_blobs__are_shared_and_stay_while_a_row_names_them),
        TEST(test_blobs__a_migration_replaces_only_the_row_that_it_has_read),
        TEST(test_same__renews_no_former_result_from_level_12_on),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
