/* What a manifest is by its references: an image, an artifact, an attestation, or part of an index.
 */

#include "base/pack.h"
#include "store/catalog/content/artifact_kind.h"
#include "store/catalog/content/image_cursor.h"
#include "store/catalog/content/index_parts.h"
#include "store/catalog/content/platforms.h"
#include "store/catalog/replay.h"
#include "tests/lib/content_fixture.h"
#include "tests/lib/nested_fixture.h"

#define APP          "dev/app"
#define ATTESTS      "application/vnd.docker.attestation.manifest.v1+json"
#define UNKNOWN      "unknown/unknown"
#define CONFIG       {REFERENCE_CONFIG, "config", true}
#define OTHER_CONFIG {REFERENCE_CONFIG, "{}"}
#define LAYER(name)  {REFERENCE_LAYER, name, true}
#define STATEMENT(type)                                                                            \
    {REFERENCE_LAYER, "statement", .note = "{\"in-toto.io/predicate-type\":\"" type "\"}"}
#define ENTRY(name, of) {REFERENCE_MANIFEST, name, .platform = (of)}

static struct catalog_fixture fixture;
static struct catalog_txn txn;

static struct manifest_record manifest_of(const struct digest *digest)
{
    struct manifest_record manifest;

    assert_int_equal(catalog_manifest(&txn, text_of(APP), digest, &manifest), OK);
    return manifest;
}

/* --- references ------------------------------------------------------------------------------- */

static void test_references__keep_their_own_fields_at_any_position(void **)
{
    struct reference all[] = {
        {REFERENCE_CONFIG, digest_of_text("a"), 1, false, "", 0, true},
        {REFERENCE_LAYER, digest_of_text("b"), 2, true, "", 7, false},
        {REFERENCE_MANIFEST, digest_of_text("c"), 3, false, "linux/arm64", 0, false},
        {REFERENCE_MANIFEST, digest_of_text("d"), 4, false, UNKNOWN, 8, false},
    };

    for (size_t first = 0; first < COUNT(all); first++) {
        struct buffer packed = fixture_command();
        struct manifest_record manifest = {.size = 0};
        const struct reference *expected = &all[first];
        struct reference read;

        references_pack(&packed, expected, COUNT(all) - first);
        manifest.references = buffer_view(&packed);
        assert_int_equal(references_check(manifest.references), OK);
        REFERENCE_FOR_EACH (read, &manifest) {
            assert_int_equal(read.kind, expected->kind);
            assert_true(digest_equal(&read.digest, &expected->digest));
            assert_int_equal(read.size, expected->size);
            assert_int_equal(read.external, expected->external);
            assert_string_equal(read.platform, expected->platform);
            assert_int_equal(read.note, expected->note);
            assert_int_equal(read.is_runnable, expected->is_runnable);
            expected++;
        }
        assert_ptr_equal(expected, all + COUNT(all));
        buffer_release(&packed);
    }
}

static void test_references__must_be_well_formed_and_within_the_limit(void **)
{
    static const struct {
        const char *name;
        size_t n, fields;
        uint64_t kind, flags;
        bool has_digest;
        enum error error;
    } rows[] = {
        {"the most", REFERENCES_MAX, 4, REFERENCE_MANIFEST, 3, true, OK},
        {"too many", REFERENCES_MAX + 1, 4, REFERENCE_LAYER, 0, true, ERROR_INVALID},
        {"too few fields", 1, 3, REFERENCE_LAYER, 0, true, ERROR_INVALID},
        {"too many fields", 1, 7, REFERENCE_LAYER, 0, true, ERROR_INVALID},
        {"an unknown kind", 1, 4, REFERENCE_MANIFEST + 1, 0, true, ERROR_INVALID},
        {"an unknown flag", 1, 4, REFERENCE_LAYER, 4, true, ERROR_INVALID},
        {"no digest", 1, 4, REFERENCE_LAYER, 0, false, ERROR_INVALID},
    };

    for (size_t i = 0; i < COUNT(rows); i++) {
        const struct digest digest = rows[i].has_digest ? digest_of_text("a") : (struct digest){};
        struct buffer packed = fixture_command();

        pack_array(&packed, rows[i].n);
        for (size_t k = 0; k < rows[i].n; k++) {
            pack_array(&packed, rows[i].fields);
            pack_uint(&packed, rows[i].kind);
            pack_digest(&packed, &digest);
            pack_uint(&packed, 1);
            pack_uint(&packed, rows[i].flags);
            if (rows[i].fields > 4) {
                pack_text(&packed, "linux/amd64");
            }
        }
        EXPECT(rows[i].name, references_check(buffer_view(&packed)), rows[i].error);
        buffer_release(&packed);
    }
}

/* --- kinds ------------------------------------------------------------------------------------ */

enum { IMAGE = 1, MAY_RUN = 2, CHART = 4, ATTESTATION = 8, FINGERPRINT = 16 };

static const struct kind_case {
    struct content_shape shape;
    unsigned traits;
} kind_cases[] = {
    {{"an image", {CONFIG, LAYER("a")}}, IMAGE | MAY_RUN | FINGERPRINT},
    {{"an index", {ENTRY("an image", NULL)}}, IMAGE},
    {{"an index with a type", {ENTRY("an image", NULL)}, .artifact_type = "x/y"}, 0},
    {{"an artifact without a type", {OTHER_CONFIG, {REFERENCE_LAYER, "a"}}}, 0},
    {{"an early OCI image", {OTHER_CONFIG}, .artifact_type = ARTIFACT_OCI_IMAGE}, MAY_RUN},
    {{"an early Docker image", {OTHER_CONFIG}, .artifact_type = ARTIFACT_DOCKER_IMAGE}, MAY_RUN},
    {{"a chart", {OTHER_CONFIG}, .artifact_type = ARTIFACT_CHART}, CHART},
    {{"a chart that states another type",
      {OTHER_CONFIG, {REFERENCE_LAYER, "a", .note = ARTIFACT_CHART}},
      .artifact_type = "x/y"},
     CHART},
    {{"provenance 0.2", {CONFIG, STATEMENT("https://slsa.dev/provenance/v0.2")}},
     MAY_RUN | ATTESTATION | FINGERPRINT},
    {{"provenance 1", {CONFIG, STATEMENT("https://slsa.dev/provenance/v1")}},
     MAY_RUN | ATTESTATION | FINGERPRINT},
    {{"an SBOM", {CONFIG, STATEMENT("https://spdx.dev/Document")}},
     MAY_RUN | ATTESTATION | FINGERPRINT},
    {{"another statement", {CONFIG, STATEMENT("https://example.com")}}, MAY_RUN | FINGERPRINT},
    {{"a statement with another config", {OTHER_CONFIG, STATEMENT("https://spdx.dev/Document")}},
     0},
    {{"a statement with a subject",
      {CONFIG, STATEMENT("https://spdx.dev/Document")},
      .subject = "an image"},
     MAY_RUN | FINGERPRINT},
    {{"an image with a statement", {CONFIG, LAYER("a"), STATEMENT("https://spdx.dev/Document")}},
     IMAGE | MAY_RUN | FINGERPRINT},
    {{"an attestation by its type", {OTHER_CONFIG}, .artifact_type = ATTESTS}, ATTESTATION},
    {{"an image with that type", {CONFIG, LAYER("a")}, .artifact_type = ATTESTS},
     IMAGE | MAY_RUN | FINGERPRINT},
    {{"an index with that type", {ENTRY("an image", NULL)}, .artifact_type = ATTESTS}, 0},
};

static unsigned traits_of(const struct digest *digest)
{
    const struct manifest_record manifest = manifest_of(digest);
    struct digest fingerprint;
    unsigned traits = 0;

    traits |= artifact_is_of_kind(&txn, text_of(APP), digest, text_of(ARTIFACT_IMAGE)) ? IMAGE : 0u;
    traits |= artifact_may_run(&manifest) ? MAY_RUN : 0u;
    traits |= artifact_is_taken_as(&manifest, text_of("chart")) ? CHART : 0u;
    traits |= manifest_is_build_attestation(&txn, &manifest) ? ATTESTATION : 0u;
    traits |= image_fingerprint(&manifest, &fingerprint) ? FINGERPRINT : 0u;
    return traits;
}

static void test_kind__follows_what_tools_do_with_the_manifest(void **)
{
    for (unsigned level = LEVEL_7; level <= LEVEL_8; level++) {
        content_fixture_init(&fixture, level);
        for (size_t i = 0; i < COUNT(kind_cases); i++) {
            const struct kind_case *row = &kind_cases[i];
            const struct digest digest = content_push(&fixture, APP, &row->shape, NULL);

            EXPECT(row->shape.content, READ(traits_of(&digest)),
                   level < LEVEL_8 ? row->traits & ~(unsigned)ATTESTATION : row->traits);
        }
        fixture_end(&fixture);
    }
    assert_true(artifact_is_chart_part(ARTIFACT_CHART));
    assert_true(artifact_is_chart_part("application/vnd.cncf.helm.chart.content.v1.tar+gzip"));
    assert_false(artifact_is_chart_part(ARTIFACT_OCI_IMAGE));
}

/* --- parts under a tag ------------------------------------------------------------------------ */

/* The histories below name these manifests by their first letters. */
static const struct content_shape shapes[] = {
    {"amd64", {CONFIG, LAYER("x86")}},
    {"riscv64", {CONFIG, LAYER("risc")}},
    {"changed amd64", {CONFIG, LAYER("x86"), LAYER("more")}},
    {"sbom", {CONFIG, STATEMENT("https://spdx.dev/Document")}},
    {"typed attestation", {OTHER_CONFIG}, .artifact_type = ATTESTS},
    {"file", {OTHER_CONFIG}},
    {"Index", {ENTRY("amd64", NULL), ENTRY("riscv64", NULL), ENTRY("sbom", UNKNOWN)}},
    {"Other index", {ENTRY("changed amd64", NULL)}},
};

static struct digest push_letter(char letter, const char *tag)
{
    size_t i = 0;

    while (shapes[i].content[0] != letter) {
        assert_true(++i < COUNT(shapes));
    }
    return content_push(&fixture, APP, &shapes[i], tag);
}

/* A letter pushes that manifest under the tag. '.' lets 3 seconds pass, and ':' 11 seconds. '-'
 * deletes the tag. */
static void play(const char *steps)
{
    content_fixture_init(&fixture, LEVEL_8);
    for (; *steps != '\0'; steps++) {
        if (*steps == '.' || *steps == ':') {
            fixture.time_ms += *steps == '.' ? 3000 : 11000;
        } else if (*steps == '-') {
            MUST(command_tag_delete, ADMIN, text_of(APP), text_of("v1"), NULL);
        } else {
            (void)push_letter(*steps, "v1");
        }
    }
}

static void test_tag__names_a_part_only_with_a_sign_from_the_same_push(void **)
{
    static const struct {
        const char *steps;
        bool may_await_index, names_part, names_part_as_version;
    } rows[] = {
        {"a", true, false, false},   {"s", true, true, true},     {"t", true, true, true},
        {"f", false, false, false},  {"sa", true, true, true},    {"sac", true, true, true},
        {"s.a", true, false, false}, {"s-a", true, false, false}, {"ar", true, false, true},
        {"a.r", true, false, false}, {"ac", true, false, false},  {"sO", false, false, false},
    };

    for (size_t i = 0; i < COUNT(rows); i++) {
        const struct bytes app = text_of(APP), tag = text_of("v1");
        const char *steps = rows[i].steps;

        play(steps);
        EXPECT(steps, READ(tag_may_await_index(&txn, app, tag)), rows[i].may_await_index);
        EXPECT(steps, READ(tag_names_part(&txn, app, tag, false)), rows[i].names_part);
        EXPECT(steps, READ(tag_names_part(&txn, app, tag, true)), rows[i].names_part_as_version);
        fixture_end(&fixture);
    }
}

/* The tag's history in the same letters, with '-' for a time in which it did not exist. */
static void describe_history(char out[16])
{
    struct tag_interval interval;
    uint64_t end_ms = 0;

    catalog_read(fixture.catalog, &txn);
    INTERVAL_FOR_EACH (interval, &txn, text_of(APP), text_of("v1")) {
        if (end_ms != 0 && end_ms != interval.from_ms) {
            *out++ = '-';
        }
        for (size_t i = 0; i < COUNT(shapes); i++) {
            const struct digest digest = digest_of_text(shapes[i].content);

            if (digest_equal(&digest, &interval.digest)) {
                *out++ = shapes[i].content[0];
            }
        }
        end_ms = interval.to_ms;
    }
    catalog_read_end(&txn);
    *out = '\0';
}

static void test_index__takes_only_its_own_parts_out_of_the_history(void **)
{
    static const struct {
        const char *steps, *history;
    } rows[] = {
        {"arsI", "I"}, {"carI", "cI"}, {"acI", "acI"},  {"a:I", "aI"},  {"a:rI", "aI"},
        {"s:I", "I"},  {"a-I", "a-I"}, {"a-rI", "a-I"}, {"IarI", "II"},
    };

    for (size_t i = 0; i < COUNT(rows); i++) {
        char history[16];

        play(rows[i].steps);
        describe_history(history);
        if (strcmp(history, rows[i].history) != 0) {
            fail_msg("%s: the history is %s", rows[i].steps, history);
        }
        fixture_end(&fixture);
    }
}

static void set_tag_anew(const struct command_context *context, const void *digest)
{
    assert_int_equal(tag_clear(context, text_of(APP), text_of("v1")), OK);
    tag_set(context, text_of(APP), text_of("v1"), digest);
}

static void test_tag__counts_adjoining_times_of_one_image_as_one_from_level_8_on(void **)
{
    for (unsigned level = LEVEL_7; level <= LEVEL_8; level++) {
        struct digest image;
        uint64_t pushed_ms;

        content_fixture_init(&fixture, level);
        (void)push_letter('r', "v1");
        image = push_letter('a', "v1");
        pushed_ms = fixture.time_ms;
        content_run(&fixture, set_tag_anew, &image);
        assert_int_equal(READ(tag_unchanged_since(&txn, text_of(APP), text_of("v1"))),
                         level < LEVEL_8 ? fixture.time_ms : pushed_ms);
        fixture_end(&fixture);
    }
}

static bool only_attests(const struct digest *index, const struct digest *image)
{
    const struct manifest_record manifest = manifest_of(index);

    return index_only_attests(&txn, text_of(APP), &manifest, image);
}

static void test_index__only_attests_if_nothing_else_can_run_under_it(void **)
{
    static const struct {
        struct content_shape index;
        bool only_attests;
    } rows[] = {
        {{"an attestation", {ENTRY("amd64", NULL), ENTRY("sbom", UNKNOWN)}}, true},
        {{"a type", {ENTRY("amd64", NULL)}, .artifact_type = "x/y"}, false},
        {{"a subject", {ENTRY("amd64", NULL)}, .subject = "riscv64"}, false},
        {{"not the image", {ENTRY("sbom", UNKNOWN)}}, false},
        {{"an image first", {ENTRY("riscv64", UNKNOWN), ENTRY("amd64", NULL)}}, false},
        {{"an image last",
          {ENTRY("amd64", NULL), ENTRY("sbom", UNKNOWN), ENTRY("riscv64", UNKNOWN)}},
         false},
        {{"an attestation for a platform", {ENTRY("amd64", NULL), ENTRY("sbom", "linux/arm64")}},
         false},
    };
    struct digest image;

    content_fixture_init(&fixture, LEVEL_8);
    image = push_letter('a', NULL);
    (void)push_letter('r', NULL);
    (void)push_letter('s', NULL);
    for (size_t i = 0; i < COUNT(rows); i++) {
        const struct digest index = content_push(&fixture, APP, &rows[i].index, NULL);

        EXPECT(rows[i].index.content, READ(only_attests(&index, &image)), rows[i].only_attests);
    }
    fixture_end(&fixture);
}

/* --- walks ------------------------------------------------------------------------------------ */

/* Check that a list of digests has exactly the one of this content. */
static void assert_only(const struct buffer *list, const char *content)
{
    const struct digest expected = digest_of_text(content);
    struct bytes rest = buffer_view(list);
    struct digest digest;

    assert_true(digest_list_take(&rest, &digest));
    assert_true(digest_equal(&digest, &expected));
    assert_int_equal(rest.size, 0);
}

static struct platforms platforms_of(const struct digest *index)
{
    struct buffer list = fixture_command();
    struct platforms platforms;

    pack_digest(&list, index);
    catalog_read(fixture.catalog, &txn);
    platforms_find(&txn, BYTES_NONE, buffer_view(&list), &platforms);
    catalog_read_end(&txn);
    buffer_release(&list);
    return platforms;
}

static void test_platforms__include_an_entry_whose_manifest_is_unknown(void **)
{
    struct platforms platforms;
    struct digest index;

    content_fixture_init(&fixture, LEVEL_10);
    index = push_letter('O', NULL);
    platforms = platforms_of(&index);
    assert_only(&platforms.found, "changed amd64");
    assert_only(&platforms.unread, "changed amd64");
    platforms_release(&platforms);
    fixture_end(&fixture);
}

/* A push of the same bytes with another media type must not hide the platforms of an index. */
static void test_platforms__are_found_whatever_other_types_the_index_has(void **)
{
    static const char *const types[] = {"a/sorts-first", "z/sorts-last"};

    for (size_t i = 0; i < COUNT(types); i++) {
        struct platforms platforms;
        struct digest index;

        content_fixture_init(&fixture, LEVEL_10);
        (void)push_letter('c', NULL);
        index = push_letter('O', NULL);
        (void)content_push(&fixture, "other/app",
                           &(struct content_shape){"Other index", .media_type = types[i]}, NULL);
        platforms = platforms_of(&index);
        assert_only(&platforms.found, "changed amd64");
        platforms_release(&platforms);
        fixture_end(&fixture);
    }
}

static void test_walk__counts_referrers_as_entries_but_not_layers(void **)
{
    struct image_cursor cursor;
    struct digest image;
    size_t n = 0;

    content_fixture_init(&fixture, LEVEL_10);
    image = push_letter('a', NULL);
    (void)content_push(&fixture, APP, &(struct content_shape){"note", .subject = "amd64"}, NULL);
    catalog_read(fixture.catalog, &txn);
    image_cursor_open(&cursor, &txn, text_of(APP), &image, IMAGE_WITH_REFERRERS);
    while (image_cursor_next(&cursor)) {
        n++;
    }
    assert_int_equal(image_cursor_close(&cursor, NULL), OK);
    catalog_read_end(&txn);
    assert_int_equal(n, 2);
    assert_int_equal(cursor.n_entries, 1);
    fixture_end(&fixture);
}

/* The last index has 5^8 paths to the image, which is more than IMAGE_ENTRIES_MAX. */
static void test_depth__is_checked_without_taking_every_path(void **)
{
    content_fixture_init(&fixture, LEVEL_10);
    (void)fixture_image(&fixture, APP, "0", NULL);
    for (unsigned i = 0; i < IMAGE_DEPTH_MAX; i++) {
        assert_int_equal(nested_put(&fixture, APP, i + 1, (unsigned[]){i, i, i, i, i}, 5, NULL),
                         OK);
    }
    fixture_end(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_references__keep_their_own_fields_at_any_position),
        cmocka_unit_test(test_references__must_be_well_formed_and_within_the_limit),
        cmocka_unit_test(test_kind__follows_what_tools_do_with_the_manifest),
        cmocka_unit_test(test_tag__names_a_part_only_with_a_sign_from_the_same_push),
        cmocka_unit_test(test_index__takes_only_its_own_parts_out_of_the_history),
        cmocka_unit_test(test_tag__counts_adjoining_times_of_one_image_as_one_from_level_8_on),
        cmocka_unit_test(test_index__only_attests_if_nothing_else_can_run_under_it),
        cmocka_unit_test(test_platforms__include_an_entry_whose_manifest_is_unknown),
        cmocka_unit_test(test_platforms__are_found_whatever_other_types_the_index_has),
        cmocka_unit_test(test_walk__counts_referrers_as_entries_but_not_layers),
        cmocka_unit_test(test_depth__is_checked_without_taking_every_path),
    };

    return cmocka_run_group_tests_name("store/index_parts", tests, NULL, NULL);
}
