/* Which attachments stay after their deletion, so that nobody can hide a failed result, and where
 * a result counts. */

#include "store/catalog/content/attachment_tag.h"
#include "store/catalog/content/collection.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/kept_evidence.h"
#include "store/catalog/content/result_scope.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"
#include "tests/lib/content_fixture.h"
#include "tests/lib/nested_fixture.h"

#define APP         "dev/app"
#define CONFIG      {REFERENCE_CONFIG, "{}"}
#define LAYER(name) {REFERENCE_LAYER, name}

static struct catalog_fixture fixture;
static struct catalog_txn txn;
static struct digest image;

static void begin(unsigned level)
{
    content_fixture_init(&fixture, level);
    image = fixture_image(&fixture, APP, "image", "v1");
}

static void create_pipeline(void)
{
    content_set_rules(&fixture, "shop", (const struct content_rule[]){{"dev/*", "dev"}, {NULL}});
}

/* The tag under which cosign attaches something to the image. It lasts until the next call. */
static const char *attachment_tag(const char *suffix)
{
    static char tag[DIGEST_TEXT_MAX + 8];
    char hex[DIGEST_HEX_MAX];

    digest_format_hex(&image, hex);
    snprintf(tag, sizeof tag, "sha256-%s%s", hex, suffix);
    return tag;
}

static bool is_kept(const char *content)
{
    const struct digest digest = digest_of_text(content);
    struct kept_evidence kept;
    bool is_found = false;

    catalog_read(fixture.catalog, &txn);
    KEPT_EVIDENCE_FOR_EACH_OF (kept, &txn, &image, &digest) {
        is_found = true;
    }
    catalog_read_end(&txn);
    return is_found;
}

static bool exists(const char *content)
{
    const struct digest digest = digest_of_text(content);
    struct blob_record blob;

    return READ(catalog_blob(&txn, &digest, &blob)) == OK;
}

static void collect(void)
{
    fixture.time_ms += 2 * GRACE_DEFAULT_MS;
    MUST(command_collect, ADMIN, UINT64_MAX, COLLECT_MAX);
}

static void test_tag__stands_for_a_digest_only_if_it_has_all_of_it(void **)
{
    struct digest subject;
    struct bytes tag;

    image = digest_of_text("image");
    tag = text_of(attachment_tag(".att"));
    assert_true(attachment_subject(tag, &subject));
    assert_true(digest_equal(&subject, &image));
    assert_true(attachment_subject(bytes_slice(tag, 0, tag.size - 4), &subject));
    assert_false(attachment_subject(bytes_slice(tag, 0, tag.size - 5), &subject));
    assert_false(attachment_subject(text_of(attachment_tag("0.att")), &subject));
}

static void test_push__keeps_what_a_gate_could_read_as_evidence(void **)
{
    static const struct {
        struct content_shape shape;
        const char *suffix; /* NULL: the image is its subject, and it has no tag. */
        bool is_kept;
    } rows[] = {
        {{"a referrer", {CONFIG, LAYER("a")}}, NULL, true},
        {{"attestations of cosign", {CONFIG, LAYER("a")}}, ".att", true},
        {{"a signature of cosign", {CONFIG, LAYER("a")}}, ".sig", false},
        {{"a runnable image", {{REFERENCE_CONFIG, "{}", true}, {REFERENCE_LAYER, "a", true}}},
         NULL,
         false},
        {{"an attestation of BuildKit",
          {CONFIG, LAYER("a")},
          .artifact_type = "application/vnd.docker.attestation.manifest.v1+json"},
         NULL,
         false},
        {{"the subject as a layer", {CONFIG, LAYER("a"), LAYER("image")}}, NULL, false},
        {{"a missing layer", {CONFIG, LAYER("a"), {REFERENCE_LAYER, "far", .is_external = true}}},
         NULL,
         false},
        {{"a missing config", {{REFERENCE_CONFIG, "far", .is_external = true}, LAYER("a")}},
         NULL,
         true},
    };

    for (unsigned level = LEVEL_8; level <= LEVEL_9; level++) {
        begin(level);
        create_pipeline();
        for (size_t i = 0; i < COUNT(rows); i++) {
            struct content_shape shape = rows[i].shape;

            shape.subject = rows[i].suffix == NULL ? "image" : NULL;
            (void)content_push(&fixture, APP, &shape,
                               rows[i].suffix != NULL ? attachment_tag(rows[i].suffix) : NULL);
            EXPECT(shape.content, is_kept(shape.content), rows[i].is_kept && level == LEVEL_9);
        }
        fixture_end(&fixture);
    }
}

static void expect_kept_up_to(unsigned level, uint64_t most)
{
    const struct {
        const char *name;
        size_t n_layers;
        uint64_t layer_size;
        bool is_kept;
    } rows[] = {
        {"the most layers", KEPT_EVIDENCE_LAYERS_MAX, 1, true},
        {"too many layers", KEPT_EVIDENCE_LAYERS_MAX + 1, 1, false},
        {"the most bytes", 2, most / 2, true},
        {"too many bytes", 2, most / 2 + 1, false},
    };
    struct reference layers[KEPT_EVIDENCE_LAYERS_MAX + 1];

    begin(level);
    create_pipeline();
    for (size_t i = 0; i < COUNT(rows); i++) {
        struct manifest_put put = fixture_put_of(APP, rows[i].name);
        const struct digest layer = nested_digest((unsigned)i);

        MUST(command_blob_commit, ADMIN, text_of(APP), &layer, rows[i].layer_size, 0, put.holders,
             put.n_holders, 0);
        for (size_t k = 0; k < rows[i].n_layers; k++) {
            layers[k] = (struct reference){REFERENCE_LAYER, layer, rows[i].layer_size};
        }
        put.subject = image;
        put.references = layers;
        put.n_references = rows[i].n_layers;
        assert_int_equal(fixture_put(&fixture, &put), OK);
        EXPECT(rows[i].name, is_kept(rows[i].name), rows[i].is_kept);
    }
    fixture_end(&fixture);
}

static void test_push__keeps_evidence_up_to_the_size_that_gates_read(void **)
{
    expect_kept_up_to(LEVEL_9, 60 * 1024 * 1024);
    expect_kept_up_to(LEVEL_12, KEPT_EVIDENCE_BYTES_MAX);
}

/* It was pushed before its repository joined the pipeline, so only the deletion can keep it. */
static void test_deleted_evidence__stays_with_all_layers_as_long_as_its_subject(void **)
{
    static const struct {
        const char *name;
        bool has_tag, deletes_tag;
    } rows[] = {{"a referrer"}, {"by a tag", true}, {"the tag goes first", true, true}};

    for (size_t i = 0; i < COUNT(rows); i++) {
        const struct content_shape shape = {"evidence",
                                            {CONFIG, LAYER("first"), LAYER("last")},
                                            .subject = rows[i].has_tag ? NULL : "image"};
        struct digest evidence;

        begin(LEVEL_9);
        evidence =
            content_push(&fixture, APP, &shape, rows[i].has_tag ? attachment_tag(".att") : NULL);
        EXPECT(rows[i].name, is_kept("evidence"), false);
        create_pipeline();
        if (rows[i].deletes_tag) {
            MUST(command_tag_delete, ADMIN, text_of(APP), text_of(attachment_tag(".att")), NULL);
        }
        assert_int_equal(fixture_delete_manifest(&fixture, APP, &evidence), OK);
        collect();
        EXPECT(rows[i].name, is_kept("evidence"), true);
        EXPECT(rows[i].name, exists("evidence") + exists("first") + exists("last"), 3);
        assert_int_equal(fixture_delete_manifest(&fixture, APP, &image), OK);
        collect();
        collect();
        EXPECT(rows[i].name, exists("evidence") + exists("first") + exists("last"), 0);
        fixture_end(&fixture);
    }
}

static void test_replaced_evidence__goes_only_if_its_successor_repeats_all_layers(void **)
{
    static const struct {
        struct content_shape successor;
        bool keeps_earlier;
    } rows[] = {
        {{"it adds a layer", {CONFIG, LAYER("first"), LAYER("last"), LAYER("new")}}, false},
        {{"it changes their order", {CONFIG, LAYER("last"), LAYER("first")}}, false},
        {{"it drops the first", {CONFIG, LAYER("last"), LAYER("new")}}, true},
        {{"it drops the last", {CONFIG, LAYER("first"), LAYER("new")}}, true},
        {{"it is not kept itself", {CONFIG, LAYER("first"), LAYER("last"), LAYER("image")}}, true},
    };
    static const struct content_shape earlier = {"earlier",
                                                 {CONFIG, LAYER("first"), LAYER("last")}};

    for (size_t i = 0; i < COUNT(rows); i++) {
        begin(LEVEL_9);
        create_pipeline();
        (void)content_push(&fixture, APP, &earlier, attachment_tag(".att"));
        (void)content_push(&fixture, APP, &rows[i].successor, attachment_tag(".att"));
        EXPECT(rows[i].successor.content, is_kept("earlier"), rows[i].keeps_earlier);
        fixture_end(&fixture);
    }
}

/* --- scopes ----------------------------------------------------------------------------------- */

static bool counts_in(struct catalog_txn *view, const struct result_scope *scope,
                      const void *repository)
{
    return result_counts_in(view, scope, text_of(repository));
}

static bool evidence_counts_in(const struct digest *evidence, const char *repository)
{
    return READ(evidence_has_scope(&txn, &image, evidence, counts_in, repository));
}

static void test_evidence__counts_in_its_repository_and_in_the_pipeline_of_that(void **)
{
    static const struct content_shape shape = {"evidence", {CONFIG}, .subject = "image"};
    struct digest evidence;

    begin(LEVEL_9);
    evidence = content_push(&fixture, APP, &shape, NULL);
    (void)content_push(&fixture, "a/first", &shape, NULL);
    assert_true(evidence_counts_in(&evidence, "a/first"));
    assert_true(evidence_counts_in(&evidence, APP));
    assert_false(evidence_counts_in(&evidence, "dev/other"));
    create_pipeline();
    assert_true(evidence_counts_in(&evidence, "dev/other"));
    assert_false(evidence_counts_in(&evidence, "team/app"));
    assert_true(READ(counts_in(&txn, &(struct result_scope){.renames = 0}, "team/app")));
    fixture_end(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_tag__stands_for_a_digest_only_if_it_has_all_of_it),
        cmocka_unit_test(test_push__keeps_what_a_gate_could_read_as_evidence),
        cmocka_unit_test(test_push__keeps_evidence_up_to_the_size_that_gates_read),
        cmocka_unit_test(test_deleted_evidence__stays_with_all_layers_as_long_as_its_subject),
        cmocka_unit_test(test_replaced_evidence__goes_only_if_its_successor_repeats_all_layers),
        cmocka_unit_test(test_evidence__counts_in_its_repository_and_in_the_pipeline_of_that),
    };

    return cmocka_run_group_tests_name("store/kept_evidence", tests, NULL, NULL);
}
