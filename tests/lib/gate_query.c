#include "tests/lib/gate_query.h"

#include "base/json.h"
#include "promotion/gates/gate.h"
#include "promotion/gates/gate_kinds.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "store/catalog/content/artifact_kind.h"
#include "store/catalog/origins.h"
#include "tests/lib/outcome_words.h"
#include "tests/lib/report_fixture.h"

#include <stdlib.h>

constexpr int QUERY_REFERENCES_MAX = 10000;

static const char *or_else(const char *text, const char *fallback)
{
    return text != NULL ? text : fallback;
}

enum error query_pipeline(struct catalog_fixture *fixture, const char *name, const char *document)
{
    char *json = quoted_text(document);
    enum error error = shop_pipeline(fixture, name, json);

    free(json);
    return error;
}

void query_guard_with(struct catalog_fixture *fixture, const char *keys, const char *members)
{
    char gate[2048], *gate_json, *keys_json = quoted_text(keys);
    enum error error;

    snprintf(gate, sizeof gate, "{'id':'g',%s}", members);
    gate_json = quoted_text(gate);
    error = evidence_guard(fixture, keys_json, gate_json);
    free(gate_json);
    free(keys_json);
    if (error != OK) {
        fail_msg("%s: %s", gate, fixture->result.why.text);
    }
}

void query_guard(struct catalog_fixture *fixture, const char *members)
{
    query_guard_with(fixture, KEYS, members);
}

/* --- content ---------------------------------------------------------------------------------- */

static struct reference push_blob(struct catalog_fixture *fixture, const char *repository,
                                  enum reference_kind kind, const char *content)
{
    assert_int_equal(fixture_blob(fixture, repository, content), OK);
    return (struct reference){
        .kind = kind, .digest = digest_of_text(content), .size = strlen(content)};
}

/* These two return the number of references. */
static size_t list_blobs(struct catalog_fixture *fixture, const struct query_manifest *image,
                         struct reference *out)
{
    size_t n = 1;

    out[0] = push_blob(fixture, image->repository, REFERENCE_CONFIG, "config");
    out[0].is_runnable = image->config_type == NULL;
    if (image->config_type != NULL) {
        out[0].note = artifact_type_note(text_of(image->config_type));
    }
    for (const char *layer = or_else(image->layers, "a"); *layer != '\0'; layer++) {
        out[n] = push_blob(fixture, image->repository, REFERENCE_LAYER, (char[]){*layer, '\0'});
        out[n++].is_runnable = image->config_type == NULL;
    }
    return n;
}

static size_t list_entries(struct catalog_fixture *fixture, const struct query_manifest *index,
                           struct reference *out)
{
    size_t n = 0;

    for (size_t i = 0; i < sizeof index->entries / sizeof index->entries[0]; i++) {
        const struct query_entry *entry = &index->entries[i];
        struct reference reference = {.kind = REFERENCE_MANIFEST};

        if (entry->name == NULL) {
            break;
        }
        if (entry->is_blob) {
            reference = push_blob(fixture, index->repository, REFERENCE_LAYER, entry->name);
        }
        reference.digest = digest_of_text(entry->name);
        reference.size = strlen(entry->name);
        snprintf(reference.platform, sizeof reference.platform, "%s", or_else(entry->platform, ""));
        assert_true(n + entry->repeats < QUERY_REFERENCES_MAX);
        for (size_t k = 0; k <= entry->repeats; k++) {
            if (k > 0 && entry->varies) {
                snprintf(reference.platform, sizeof reference.platform, "%s/v%zu",
                         or_else(entry->platform, "any/any"), k);
            }
            out[n++] = reference;
        }
    }
    return n;
}

static void add_job(struct buffer *command, const char *job)
{
    char *text = quoted_text(job);
    json_t *claims = json_loads(text, 0, NULL);
    struct buffer origin = fixture_command();

    assert_non_null(claims);
    origin_pack(&origin, claims, text_of("web-ci"));
    command_add_origin(command, buffer_view(&origin));
    buffer_release(&origin);
    json_decref(claims);
    free(text);
}

struct digest query_push(struct catalog_fixture *fixture, struct query_manifest manifest)
{
    struct reference *references = memory_zero(QUERY_REFERENCES_MAX * sizeof *references);
    char *annotations = quoted_text(or_else(manifest.annotations, ""));
    struct bytes tag = text_of(or_else(manifest.tag, ""));
    struct buffer command = fixture_command();
    const char *type = "";
    struct manifest_put put;
    struct command_id id;

    manifest.repository = or_else(manifest.repository, QUERY_WEB);
    put = fixture_put_of(manifest.repository, manifest.name);
    if (manifest.entries[0].name != NULL) {
        put.media_type = text_of(INDEX_TYPE);
        put.n_references = list_entries(fixture, &manifest, references);
    } else {
        type = or_else(manifest.config_type, ARTIFACT_OCI_IMAGE);
        put.n_references = list_blobs(fixture, &manifest, references);
    }
    put.references = references;
    put.artifact_type = text_of(or_else(manifest.artifact_type, type));
    put.annotations = text_of(annotations);
    put.tags = &tag;
    put.n_tags = tag.size > 0;
    id = fixture_id(fixture);
    command_manifest_put(&command, &id, text_of(or_else(manifest.pusher, "ci")), &put);
    if (manifest.job != NULL) {
        add_job(&command, manifest.job);
    }
    free(annotations);
    free(references);
    assert_int_equal(fixture_apply(fixture, &command), OK);
    return put.digest;
}

struct digest query_attach(struct catalog_fixture *fixture, unsigned position,
                           const struct digest *subject, struct found found)
{
    char name[64], *details = quoted_text(or_else(found.details, "{}"));
    struct digest evidence;
    unsigned attempt = 0;

    assert_true(position <= UINT8_MAX);
    do {
        snprintf(name, sizeof name, "evidence %u.%u", (unsigned)fixture->index, attempt++);
    } while (digest_of_text(name).raw[0] != position);
    found.details = details;
    found.predicate_type = or_else(found.predicate_type, "");
    evidence = evidence_attach(fixture, name, subject, &found);
    free(details);
    return evidence;
}

/* --- asking ----------------------------------------------------------------------------------- */

static struct promotion_request_item item_of(const char *text)
{
    struct promotion_request_item item = {.source = bytes_of(text, strcspn(text, ":@"))};

    text += item.source.size;
    if (*text == '@') {
        assert_int_equal(digest_parse(text_of(text + 1), &item.root), OK);
        return item;
    }
    for (; *text != '\0'; text += item.tags[item.n_tags++].size) {
        text++;
        item.tags[item.n_tags] = bytes_of(text, strcspn(text, "+"));
    }
    item.tag = item.tags[0];
    return item;
}

static struct promotion_request request_of(struct query query,
                                           struct promotion_request_item items[QUERY_IMAGES_MAX])
{
    struct promotion_request request = {.pipeline = text_of(or_else(query.pipeline, "shop")),
                                        .to = text_of(or_else(query.to, "prod")),
                                        .answers = text_of(or_else(query.answers, "")),
                                        .kind = query.kind,
                                        .items = items};

    query.images[0] = or_else(query.images[0], QUERY_WEB ":1.0");
    for (size_t i = 0; i < QUERY_IMAGES_MAX && query.images[i] != NULL; i++) {
        items[request.n_items++] = item_of(query.images[i]);
    }
    return request;
}

void query_open(struct catalog_fixture *fixture, struct query query, struct query_plan *out)
{
    const struct promotion_request request = request_of(query, out->items);
    struct reason why = {""};
    const struct stage *stage;

    reports_read(fixture, &request);
    promotion_init(&out->promotion, request.n_items);
    catalog_read(fixture->catalog, &out->txn);
    assert_int_equal(policy_load(&out->txn, request.pipeline, &out->pipeline, NULL), OK);
    if (plan_make(&out->txn, out->pipeline, &request, &out->promotion, &why) != OK) {
        fail_msg("the promotion cannot be planned: %s", why.text);
    }
    stage = pipeline_stage(out->pipeline, request.to);
    out->input = (struct gate_input){.txn = &out->txn,
                                     .stage = stage,
                                     .gate = &stage->gates[0],
                                     .promotion = &out->promotion,
                                     .now_ms = fixture->time_ms};
}

void query_close(struct query_plan *plan)
{
    catalog_read_end(&plan->txn);
    pipeline_release(plan->pipeline);
    promotion_destroy(&plan->promotion);
}

struct gate_outcome query_decide(struct catalog_fixture *fixture, struct query query)
{
    struct gate_outcome outcome;
    struct query_plan plan;

    query_open(fixture, query, &plan);
    gate_answer(&plan.input, &outcome);
    outcome_to_words(&plan.txn, &plan.promotion, &outcome);
    query_close(&plan);
    if (outcome.text[0] == '\0' ||
        (!gate_result_passes(outcome.result) && outcome.next[0] == '\0')) {
        fail_msg("the gate %s does not explain its result %s", outcome.type, outcome.code);
    }
    return outcome;
}

struct gate_outcome query_web(struct catalog_fixture *fixture)
{
    return query_decide(fixture, (struct query){.kind = KIND_PROMOTE});
}

static void request_and_commit(struct catalog_fixture *fixture,
                               const struct promotion_request *request)
{
    char name[16], memory[PROMOTION_ID_SIZE + 1];
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    struct digest hash = digest_of_text("request");
    struct shop_result result;

    reports_read(fixture, request);
    snprintf(name, sizeof name, "Q%06u", (unsigned)fixture->index);
    command_promotion_create(&command, &id, text_of("ci"), shop_id(name, memory), request,
                             text_of(""), &hash);
    result = shop_result_of(fixture, &command);
    if (result.status == OK) {
        result = shop_commit(fixture, name);
    }
    if (result.status != OK) {
        fail_msg("the promotion is refused: %s", result.text);
    }
}

void query_promote(struct catalog_fixture *fixture, struct query query)
{
    struct promotion_request_item items[QUERY_IMAGES_MAX];
    const struct promotion_request request = request_of(query, items);

    request_and_commit(fixture, &request);
}

void query_withdraw(struct catalog_fixture *fixture, const char *stage, const struct digest *image)
{
    char repository[64];
    struct promotion_request_item item = {.root = *image};
    const struct promotion_request request = {
        .pipeline = text_of("shop"),
        .to = text_of(stage),
        .kind = KIND_ROLLBACK,
        .items = &item,
        .n_leaving = 1,
        .rollback = {.hold = ROLLBACK_HOLDS_NONE, .is_retirement = true}};

    snprintf(repository, sizeof repository, "%s/shop/web", stage);
    item.source = text_of(repository);
    request_and_commit(fixture, &request);
}

void query_expect(const char *row, struct gate_outcome outcome, enum gate_result result,
                  const char *code)
{
    if (outcome.result != result || strcmp(outcome.code, code) != 0) {
        fail_msg("%s: %s \"%s\" instead of %s \"%s\": %s", row, gate_result_name(outcome.result),
                 outcome.code, gate_result_name(result), code, outcome.text);
    }
}

void query_expect_code(const char *row, struct gate_outcome outcome, const char *code)
{
    query_expect(row, outcome, code[0] == '\0' ? GATE_PASS : GATE_FAIL, code);
}

void query_expect_named(const char *text, const char *name)
{
    if (strstr(text, name) == NULL) {
        fail_msg("\"%s\" does not name %s", text, name);
    }
}

void query_expect_digest(const char *text, const struct digest *digest)
{
    char name[DIGEST_TEXT_MAX];

    digest_format(digest, name);
    name[strlen("sha256:") + 12] = '\0';
    query_expect_named(text, name);
}
