/* Stored pipelines are parsed once, and the cache never gives another answer than the parser. */

#include "promotion/pipelines/pipeline_parse.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/policy.h"
#include "store/catalog/config/bundle.h"
#include "store/catalog/machine/catalog_restore.h"
#include "store/catalog/machine/catalog_snapshot.h"
#include "tests/lib/promotion_fixture.h"
#include "tests/lib/seeds.h"

constexpr int NAMES = 2;
constexpr int DOCUMENT_SIZE = 512;

static const char *const names[NAMES] = {"blue", "green"};

static unsigned draw(uint64_t *seed, unsigned n)
{
    *seed = *seed * 6364136223846793005u + 1442695040888963407u;
    return (unsigned)(*seed >> 33) % n;
}

/* The variants of a pipeline differ only in the digit in the id of its gate. */
static void write_document(const char *name, unsigned variant, char out[DOCUMENT_SIZE])
{
    snprintf(out, DOCUMENT_SIZE,
             "{\"stages\":[{\"name\":\"dev\",\"repos\":\"%s/dev/*\",\"write\":\"open\"},"
             "{\"name\":\"prod\",\"repos\":\"%s/prod/*\",\"write\":\"promotion-only\","
             "\"from\":\"dev\",\"gates\":[{\"id\":\"g%u\",\"type\":\"soak\",\"min\":\"1h\"}]}]}",
             name, name, variant);
}

/* Returns 0 if there is no such pipeline. */
static unsigned variant_in(struct catalog_txn *txn, const char *name)
{
    struct pipeline *pipeline, *again;
    unsigned variant;

    if (policy_load(txn, text_of(name), &pipeline, NULL) != OK) {
        return 0;
    }
    assert_int_equal(policy_load(txn, text_of(name), &again, NULL), OK);
    assert_ptr_equal(pipeline, again);
    assert_string_equal(pipeline->name, name);
    variant = (unsigned)(pipeline->stages[1].gates[0].id[1] - '0');
    pipeline_release(again);
    pipeline_release(pipeline);
    return variant;
}

static struct buffer put_command(struct catalog_fixture *fixture, const char *name,
                                 const char *document)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_pipeline_put(&command, &id, text_of("admin"), text_of(name), text_of(document),
                         &(struct digest){});
    return command;
}

/* --- generated histories ---------------------------------------------------------------------- */

struct member {
    struct catalog_fixture fixture;
    unsigned variants[NAMES]; /* What its catalog must have. */
};

static unsigned tried_name, tried_variant;

static void inspect(struct catalog_txn *txn, struct json_t *)
{
    assert_int_equal(variant_in(txn, names[tried_name]), tried_variant);
}

static void try_put(struct catalog_fixture *fixture, struct buffer *put)
{
    struct buffer result = fixture_command();
    json_t *difference =
        catalog_try(fixture->catalog, buffer_view(put), fixture->time_ms + 1, inspect, &result);

    assert_non_null(difference);
    json_decref(difference);
    buffer_release(&result);
}

/* The second command of the bundle loads what the first has stored, and the third fails. */
static void abort_put(struct catalog_fixture *fixture, const char *name, struct buffer *put)
{
    struct buffer bundle = fixture_command(), bad = put_command(fixture, name, "{}");
    const struct bytes commands[] = {buffer_view(put), buffer_view(put), buffer_view(&bad)};
    struct command_id id = fixture_id(fixture);
    struct catalog_txn txn;

    catalog_read(fixture->catalog, &txn);
    command_bundle(&bundle, &id, text_of("admin"), catalog_settings_index(&txn), commands, 3);
    catalog_read_end(&txn);
    assert_int_equal(fixture_apply(fixture, &bundle), ERROR_INVALID);
    assert_non_null(strstr(fixture->result.why.text, "stages must be"));
    buffer_release(&bad);
}

static enum error sink(void *data, struct bytes piece)
{
    buffer_append(data, piece);
    return buffer_status(data);
}

static enum error source(void *data, void *out, size_t size, size_t *n)
{
    struct bytes *rest = data;

    *n = size < rest->size ? size : rest->size;
    if (*n > 0) {
        memcpy(out, rest->data, *n);
        *rest = bytes_slice(*rest, *n, rest->size);
    }
    return OK;
}

static void install_snapshot(struct member *from, struct member *to)
{
    struct catalog_view *view = catalog_view_open(from->fixture.catalog, &to->fixture.index);
    struct buffer snapshot;
    struct bytes rest;
    struct reason why;

    buffer_init(&snapshot, (size_t)1 << 24);
    assert_int_equal(catalog_view_write(view, sink, &snapshot, &why), OK);
    catalog_view_close(view);
    rest = buffer_view(&snapshot);
    assert_int_equal(catalog_restore(to->fixture.catalog, to->fixture.index, source, &rest, &why),
                     OK);
    buffer_release(&snapshot);
    to->fixture.time_ms = from->fixture.time_ms;
    to->fixture.ids = from->fixture.ids;
    memcpy(to->variants, from->variants, sizeof to->variants);
}

static void take_step(struct member *member, struct member *other, uint64_t *seed)
{
    unsigned name = draw(seed, NAMES), variant = 1 + draw(seed, 4), what = draw(seed, 12);
    char document[DOCUMENT_SIZE];
    struct buffer put;

    write_document(names[name], variant, document);
    put = put_command(&member->fixture, names[name], document);
    if (what == 0) {
        install_snapshot(other, member);
    } else if (what < 5) {
        tried_name = name;
        tried_variant = variant;
        try_put(&member->fixture, &put);
    } else if (what < 8) {
        abort_put(&member->fixture, names[name], &put);
    } else {
        assert_int_equal(shop_pipeline(&member->fixture, names[name], document), OK);
        member->variants[name] = variant;
    }
    buffer_release(&put);
}

static void check_member(struct member *member)
{
    struct catalog_txn txn;

    catalog_read(member->fixture.catalog, &txn);
    for (size_t i = 0; i < NAMES; i++) {
        assert_int_equal(variant_in(&txn, names[i]), member->variants[i]);
    }
    catalog_read_end(&txn);
}

/* Two catalogs give the same names, numbers and indexes to different documents. */
static void test_policy_load__follows_each_catalog(void **)
{
    for (uint64_t number = 1; number <= SEEDS_OF(6); number++) {
        struct member members[2] = {{.variants = {}}, {.variants = {}}};
        uint64_t seed = number;

        shop_open(&members[0].fixture);
        shop_open(&members[1].fixture);
        for (unsigned step = 0; step < 80; step++) {
            unsigned i = draw(&seed, 2);

            take_step(&members[i], &members[1 - i], &seed);
            check_member(&members[0]);
            check_member(&members[1]);
        }
        fixture_end(&members[0].fixture);
        fixture_end(&members[1].fixture);
    }
}

/* --- generated records ------------------------------------------------------------------------ */

static void check_same_as_parser(const struct policy_record *record)
{
    struct pipeline *expected = NULL, *found = NULL;
    struct reason expected_why = {""}, why = {""};

    assert_int_equal(policy_parse(record, &found, &why),
                     pipeline_parse(record->document, record->name, &expected, &expected_why));
    assert_string_equal(why.text, expected_why.text);
    assert_true(expected == NULL || digest_equal(&found->revision, &expected->revision));
    pipeline_release(expected);
    pipeline_release(found);
}

/* All records claim the same revision, and some have a changed byte. */
static void test_policy_parse__does_not_trust_the_revision(void **)
{
    uint64_t seed = 1;

    for (unsigned step = 0; step < 2000; step++) {
        struct policy_record record = {.name = text_of(names[draw(&seed, NAMES)]),
                                       .revision = digest_of_text("any")};
        char document[DOCUMENT_SIZE];

        write_document("any", draw(&seed, 2), document);
        record.document = text_of(document);
        if (draw(&seed, 3) == 0) {
            document[draw(&seed, (unsigned)record.document.size)] = 'x';
        }
        check_same_as_parser(&record);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_policy_load__follows_each_catalog),
        cmocka_unit_test(test_policy_parse__does_not_trust_the_revision),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
