/* The form of files: its tables agree with the parsers, and its translation loses nothing. */

#include "base/json.h"
#include "base/text/field_name.h"
#include "node/api/forms/form.h"
#include "promotion/gates/gate_kinds.h"
#include "promotion/pipelines/pipeline_parse.h"
#include "tests/lib/catalog_fixture.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

static void test_forms__gates_have_the_fields_of_their_parsers(void **)
{
    const char *const *members;

    for (size_t i = 0; gate_type_at(i, &members) != NULL; i++) {
        for (; *members != NULL; members++) {
            if (form_field_find(form_gate_fields, *members) == NULL) {
                fail_msg("form_gate_fields lacks %s", *members);
            }
        }
    }
    for (const struct form_field *field = form_gate_fields; field->name != NULL; field++) {
        bool is_used = false;
        const char *type;

        for (size_t i = 0; (type = gate_type_at(i, &members)) != NULL; i++) {
            is_used = is_used || form_gate_has(type, field);
        }
        if (!is_used) {
            fail_msg("no gate has %s", field->name);
        }
    }
}

/* An object with every field, in the new words or in those of the API. The user's data in it looks
 * like fields. */
static json_t *every_field(const struct form_field *fields, bool is_new, int depth)
{
    json_t *object = json_object();

    for (const struct form_field *field = fields; field->name != NULL; field++) {
        json_t *value = field->fields != NULL && depth > 0
                            ? every_field(field->fields, is_new, depth - 1)
                            : json_object();

        for (const char *c = field->name; *c != '\0'; c++) {
            assert_false(isupper((unsigned char)*c));
        }
        if (field->type == FORM_OBJECTS) {
            value = json_pack("[o]", value);
        } else if (field->type == FORM_NAMED) {
            value = json_pack("{s:o}", "not_after", value);
        } else if (field->type != FORM_OBJECT) {
            json_object_update_new(value, json_pack("{s:i, s:i}", "max_age", 1, "maxAge", 2));
        }
        json_object_set_new(object, is_new ? field->name : form_api_name(field), value);
    }
    return object;
}

static void test_forms__both_spellings_are_one_pipeline(void **)
{
    const struct form_kind *kind = form_kind_find("pipeline");
    json_t *documents[] = {every_field(kind->fields, false, 5), every_field(kind->fields, true, 5)};
    json_t *written = form_write(kind, documents[0]), *read;
    struct reason why;

    assert_true(json_equal(written, documents[1]));
    for (size_t i = 0; i < 2; i++) {
        assert_int_equal(form_read(kind, documents[i], &read, &why), OK);
        assert_true(json_equal(read, documents[0]));
        json_decref(read);
    }
    json_object_set_new(written, "pipeline", json_string("twice"));
    assert_int_equal(form_read(kind, written, &read, &why), ERROR_INVALID);
    json_decref(written);
    json_decref(documents[0]);
    json_decref(documents[1]);
}

static void test_forms__sentences_get_the_new_words(void **)
{
    const struct bytes document =
        BYTES_LITERAL("{\"pipeline\":\"shop\",\"stages\":[{\"name\":\"repos\"},{\"name\":\"b\"}]}");
    field_spelling previous = field_spelling_use(form_pipeline_spelling);
    struct pipeline *pipeline;
    struct reason why;

    assert_int_equal(pipeline_parse(document, BYTES_NONE, &pipeline, &why), ERROR_INVALID);
    assert_string_equal(why.text, "stage repos: repositories is missing");
    field_spelling_use(previous);
    assert_int_equal(pipeline_parse(document, BYTES_NONE, &pipeline, &why), ERROR_INVALID);
    assert_string_equal(why.text, "stage repos: repos is missing");
}

/* --- empty values ----------------------------------------------------------------------------- */

/* A key that is in none of these lists must be refused when it is empty. Add a key only if leaving
 * it out cannot delete, permit or except more. "*" stands for every place of a gate. */
static const char harmless[] =
    " directory.url directory.user directory.password directory.group_base"
    " directory.login_attribute directory.recheck directory.offline"
    " issuer.preset issuer.url issuer.client_id issuer.client_secret issuer.client_auth"
    " issuer.device_client_id issuer.device_client_secret issuer.name_claim issuer.groups_claim"
    " issuer.recheck issuer.lapse issuer.certificate_ca"
    " remote.upstream remote.preset remote.serves remote.credentials remote.auth_hosts"
    " remote.fresh remote.fixed remote.rate remote.copies remote.keep remote.keep.unused"
    " remote.keep.bytes remote.keep.gone virtual.push"
    " mirror.remote mirror.follow mirror.credentials mirror.every mirror.budget"
    " bucket.endpoint bucket.region bucket.storage_class bucket.encryption bucket.kms_key"
    " bucket.redirect_networks bucket.public_endpoint bucket.adopt_prefix"
    " replication.copies replication.write_quorum replication.store site.copies site.stale_for"
    " retention.stages scanner.tool scanner.database scanner.java_database"
    " scanner.database_max_age scanner.key"
    " webhook.url webhook.url_secret webhook.registry webhook.secret webhook.secret_header"
    " *.ignore *.ignore.by *.conditions.pointer *.conditions.value ";
/* These accept [], {} and "". */
static const char explicit[] =
    " directory.base directory.user_filter"
    " directory.ca issuer.ca user.person user.grants user.deny robot.person robot.grants"
    " robot.deny trust.grants trust.deny group.members group.outside group.grants group.deny"
    " everybody.grants everybody.deny remote.deny virtual.claims mirror.tags mirror.tags.match"
    " mirror.tags.deny mirror.platforms webhook.events webhook.repositories"
    " pipeline.groups pipeline.stages.gates pipeline.stages.rollback.gates"
    " pipeline.stages.sync.gates *.annotations *.conditions *.deny_packages *.max *.max_fixable"
    " *.max_unfixable robot.owner group.owner pipeline.owner retention.owner exception.owner"
    " webhook.owner ";
/* These accept "". */
static const char patterns[] =
    " *.ref *.builder_ids *.build_types *.source_uri *.verifier_ids *.resource_uri ";

static bool is_in(const char *list, const char *path)
{
    char word[160];

    snprintf(word, sizeof word, " %s ", path);
    return strstr(list, word) != NULL;
}

/* Put each kind of empty value under the key, in both spellings. */
static void try_empty_values(const struct form_kind *kind, const json_t *document, json_t *object,
                             const struct form_field *field, const char *path)
{
    bool is_harmless = field->type == FORM_SHOWN || is_in(harmless, path);
    bool is_explicit = is_harmless || is_in(explicit, path);
    const struct {
        const char *json;
        bool is_accepted, is_entry;
    } cases[] = {
        {"null", is_harmless},
        {"\"\"", is_explicit || is_in(patterns, path)},
        {"[]", is_explicit},
        {"{}", is_explicit},
        {"[\"a\", null]", is_harmless, true},
        {"[\"a\", \"\"]", is_harmless, true},
    };

    for (size_t i = 0; i < 2 * (sizeof cases / sizeof cases[0]); i++) {
        const char *key = i % 2 == 0 ? field->name : form_api_name(field);
        json_t *value = json_loads(cases[i / 2].json, JSON_DECODE_ANY, NULL);
        struct form_place at = {NULL};
        struct reason why = {""};

        json_object_set_new(object, key, value);
        if ((form_check_empty(kind, document, &at, &why) == OK) != cases[i / 2].is_accepted) {
            fail_msg("%s: %s: %s", path, cases[i / 2].json,
                     at.parent != NULL ? why.text : "accepted");
        }
        if (!cases[i / 2].is_accepted) {
            assert_non_null(strstr(why.text, "must not be empty; give"));
            assert_true(cases[i / 2].is_entry ? at.parent == value && at.index == 1
                                              : at.parent == object);
        }
        json_object_del(object, key);
    }
}

/* The field takes the other spellings of its type, and the API gets the usual one. */
static void try_spellings(const struct form_kind *kind, const json_t *document, json_t *object,
                          const struct form_field *field, const char *path)
{
    /* The parser of pipelines has always taken one text here, and stores it as it is. */
    static const char kept[] = " pipeline.stages.from *.builder_ids *.build_types *.verifier_ids ";
    const struct {
        enum form_type type;
        const char *written, *sent;
    } cases[] = {
        {FORM_BOOL, "\"no\"", "false"},
        {FORM_BOOL, "\"Yes\"", "true"},
        {FORM_DURATION, "\"1y2w\"", "\"379d\""},
        {FORM_DURATION, "\"2w\"", "\"2w\""},
        {FORM_NUMBER_OR_DURATION, "\"1y\"", "\"365d\""},
        {FORM_NUMBER_OR_DURATION, "2", "2"},
        {FORM_SIZE, "\"1.5Gi\"", "\"1.5GiB\""},
        {FORM_SIZE, "\"1024MiB\"", "\"1024MiB\""},
        {FORM_TEXT, "\"no\"", "\"no\""},
        {FORM_TEXT, "[\"1y\"]", kind->is_verbatim && field->read == NULL ? "[\"1y\"]" : "\"1y\""},
        {FORM_TEXTS, "\"no\"", is_in(kept, path) ? "\"no\"" : "[\"no\"]"},
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        json_t *written, *wanted, *sent;
        struct reason why = {""};

        if (cases[i].type != field->type) {
            continue;
        }
        written = json_loads(cases[i].written, JSON_DECODE_ANY, NULL);
        wanted = json_loads(cases[i].sent, JSON_DECODE_ANY, NULL);
        sent = form_value_read(kind, field, written);
        json_object_set_new(object, field->name, written);
        if (form_check(kind, document, &why) != OK || !json_equal(sent, wanted)) {
            fail_msg("%s: %s: %s", path, cases[i].written, why.text);
        }
        json_object_del(object, field->name);
        json_decref(wanted);
        json_decref(sent);
    }
}

typedef void field_trial(const struct form_kind *kind, const json_t *document, json_t *object,
                         const struct form_field *field, const char *path);

/* gate_depth: how many gates are around the object, which is a part of the document. */
static size_t walk_fields(field_trial *try, const struct form_kind *kind, const json_t *document,
                          json_t *object, const struct form_field *fields, const char *outer,
                          int gate_depth)
{
    size_t n = 0;

    for (const struct form_field *field = fields; field->name != NULL; field++, n++) {
        bool has_gates = field->fields == form_gate_fields;
        json_t *inner;
        char path[128];

        snprintf(path, sizeof path, "%s.%s", outer, field->name);
        try(kind, document, object, field, path);
        if (field->fields == NULL || (has_gates && gate_depth == 2)) {
            continue;
        }
        inner = json_object();
        json_object_set_new(object, field->name,
                            field->type == FORM_OBJECTS ? json_pack("[o]", inner)
                            : field->type == FORM_NAMED ? json_pack("{s:o}", "one", inner)
                                                        : inner);
        n += walk_fields(try, kind, document, inner, field->fields, has_gates ? "*" : path,
                         gate_depth + has_gates);
        json_object_del(object, field->name);
    }
    return n;
}

static void try_every_field(field_trial *try)
{
    size_t n = 0;

    FORM_KIND_FOR_EACH (kind) {
        json_t *document = json_pack("{s:s}", "kind", kind->noun);

        n += walk_fields(try, kind, document, document, kind->fields, kind->noun, 0);
        json_decref(document);
    }
    assert_true(n > 400);
}

static void test_forms__every_empty_key_is_refused_unless_it_is_harmless(void **)
{
    try_every_field(try_empty_values);
}

static void test_forms__every_field_takes_the_spellings_of_options(void **)
{
    try_every_field(try_spellings);
}

/* These values have no type in the tables, because only the gates' parsers know their form. */
static void test_forms__untyped_lists_take_one_text(void **)
{
    static const struct {
        const struct form_field *fields;
        const char *key, *written, *sent;
    } cases[] = {
        {form_gate_fields, "allow", "[{\"days\":\"mon\"},{}]", "[{\"days\":[\"mon\"]},{}]"},
        {form_gate_fields, "deny", "[{\"days\":\"sun\"}]", "[{\"days\":[\"sun\"]}]"},
        {form_gate_fields, "deny", "\"CVE-1\"", "[\"CVE-1\"]"},
        {form_gate_fields, "deny", "{\"days\":\"*\"}", "{\"days\":\"*\"}"}, /* An annotation. */
        {form_gate_fields, "sites", "\"eu\"", "[\"eu\"]"},
        {form_gate_fields, "sites", "\"all\"", "\"all\""},
        {form_pipeline_fields, "groups", "{\"sre\":\"ann\"}", "{\"sre\":[\"ann\"]}"},
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        json_t *written = json_loads(cases[i].written, JSON_DECODE_ANY, NULL);
        json_t *wanted = json_loads(cases[i].sent, JSON_DECODE_ANY, NULL);
        json_t *sent = form_value_read(form_kind_find("pipeline"),
                                       form_field_find(cases[i].fields, cases[i].key), written);

        if (!json_equal(sent, wanted)) {
            fail_msg("%s: %s", cases[i].key, cases[i].written);
        }
        json_decref(sent);
        json_decref(wanted);
        json_decref(written);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_forms__gates_have_the_fields_of_their_parsers),
        cmocka_unit_test(test_forms__both_spellings_are_one_pipeline),
        cmocka_unit_test(test_forms__sentences_get_the_new_words),
        cmocka_unit_test(test_forms__every_empty_key_is_refused_unless_it_is_harmless),
        cmocka_unit_test(test_forms__every_field_takes_the_spellings_of_options),
        cmocka_unit_test(test_forms__untyped_lists_take_one_text),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
