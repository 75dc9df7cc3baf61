#include "tests/lib/content_fixture.h"

#include "base/pack.h"
#include "store/catalog/content/rules.h"

#include <string.h>

#define COMMAND_STEP ((enum command_kind)900)
constexpr unsigned RULES_MAX = 8;

/* --- commands --------------------------------------------------------------------------------- */

static struct buffer pending;

struct buffer *content_command(void)
{
    pending = fixture_command();
    return &pending;
}

const struct command_id *content_command_id(struct catalog_fixture *fixture)
{
    static struct command_id id;

    id = fixture_id(fixture);
    return &id;
}

enum error content_apply(struct catalog_fixture *fixture)
{
    return fixture_apply(fixture, &pending);
}

uint64_t content_read_end(struct catalog_txn *txn, uint64_t value)
{
    catalog_read_end(txn);
    return value;
}

void content_expect(const char *row, const char *what, uint64_t actual, uint64_t expected)
{
    if (actual != expected) {
        fail_msg("%s: %s is %llu instead of %llu", row, what, (unsigned long long)actual,
                 (unsigned long long)expected);
    }
}

/* --- functions inside apply ------------------------------------------------------------------- */

static content_step next_step;
static const void *next_data;

static void apply_step(const struct command_context *context, struct unpacker *body,
                       struct outcome *)
{
    (void)unpack_nil(body);
    next_step(context, next_data);
}

void content_fixture_init(struct catalog_fixture *fixture, unsigned level)
{
    static const struct command_row row = {COMMAND_STEP, "test.step", apply_step, 0, NULL};

    fixture_init(fixture);
    fixture_add_rows(fixture, &row, 1);
    catalog_close(fixture->catalog);
    fixture_open(fixture);
    if (level > 0) {
        fixture_set_level(fixture, level);
    }
}

enum error content_try(struct catalog_fixture *fixture, content_step step, const void *data)
{
    enum error error;

    next_step = step;
    next_data = data;
    command_begin(content_command(), COMMAND_STEP, content_command_id(fixture), ADMIN);
    pack_nil(&pending);
    error = content_apply(fixture);
    next_data = NULL;
    return error;
}

void content_run(struct catalog_fixture *fixture, content_step step, const void *data)
{
    assert_int_equal(content_try(fixture, step, data), OK);
}

struct pipeline_rules {
    const char *pipeline;
    const struct content_rule *rules;
};

static void set_rules(const struct command_context *context, const void *data)
{
    const struct pipeline_rules *given = data;
    struct bytes patterns[RULES_MAX], stages[RULES_MAX];
    enum write_mode modes[RULES_MAX];
    size_t n = 0;

    for (; n < RULES_MAX && given->rules[n].pattern != NULL; n++) {
        patterns[n] = text_of(given->rules[n].pattern);
        stages[n] = text_of(given->rules[n].stage);
        modes[n] = given->rules[n].mode;
    }
    catalog_set_rules(context->txn, text_of(given->pipeline), patterns, stages, modes, n);
}

void content_set_rules(struct catalog_fixture *fixture, const char *pipeline,
                       const struct content_rule *rules)
{
    content_run(fixture, set_rules, &(struct pipeline_rules){pipeline, rules});
}

static void count_work(void *data)
{
    ++*(unsigned *)data;
}

void content_count_work(struct catalog_fixture *fixture, unsigned *count)
{
    catalog_watch_progress(fixture->catalog, count != NULL ? count_work : NULL, count);
}

/* --- manifests -------------------------------------------------------------------------------- */

static struct reference reference_of(const struct content_part *part)
{
    struct reference reference = {.kind = part->kind,
                                  .digest = digest_of_text(part->content),
                                  .size = strlen(part->content),
                                  .external = part->is_external,
                                  .is_runnable = part->is_runnable};

    if (part->platform != NULL) {
        snprintf(reference.platform, sizeof reference.platform, "%s", part->platform);
    }
    if (part->note != NULL) {
        reference.note = reference_note(text_of(part->note));
    }
    return reference;
}

struct digest content_push(struct catalog_fixture *fixture, const char *repository,
                           const struct content_shape *shape, const char *tag)
{
    struct manifest_put put = fixture_put_of(repository, shape->content);
    const struct bytes name = tag != NULL ? text_of(tag) : BYTES_NONE;
    struct reference references[CONTENT_PARTS_MAX];
    size_t n = 0;

    for (; n < CONTENT_PARTS_MAX && shape->parts[n].content != NULL; n++) {
        const struct content_part *part = &shape->parts[n];

        references[n] = reference_of(part);
        if (part->kind != REFERENCE_MANIFEST && !part->is_external) {
            assert_int_equal(fixture_blob(fixture, repository, part->content), OK);
        }
    }
    if (shape->media_type != NULL) {
        put.media_type = text_of(shape->media_type);
    } else if (shape->parts[0].kind == REFERENCE_MANIFEST) {
        put.media_type = text_of(INDEX_TYPE);
    }
    if (shape->artifact_type != NULL) {
        put.artifact_type = text_of(shape->artifact_type);
    }
    if (shape->subject != NULL) {
        put.subject = digest_of_text(shape->subject);
    }
    put.references = references;
    put.n_references = n;
    put.tags = &name;
    put.n_tags = tag != NULL;
    put.allow_missing = true;
    assert_int_equal(fixture_put(fixture, &put), OK);
    return put.digest;
}

struct filling {
    const char *repository;
    unsigned n;
    const struct digest *subject;
};

static void fill(const struct command_context *context, const void *data)
{
    const struct filling *filling = data;
    struct manifest_record facts = {.size = 1, .media_type = text_of(IMAGE_TYPE)};
    struct buffer references = fixture_command();

    if (filling->subject != NULL) {
        facts.subject = *filling->subject;
    }
    references_pack(&references, NULL, 0);
    facts.references = buffer_view(&references);
    for (unsigned i = 0; i < filling->n; i++) {
        struct digest digest;
        char content[256];

        snprintf(content, sizeof content, "%s %u", filling->repository, i);
        digest = digest_of_text(content);
        manifest_make(context->txn, text_of(filling->repository), &digest, &facts,
                      context->stamp_ms);
    }
    buffer_release(&references);
}

void content_fill(struct catalog_fixture *fixture, const char *repository, unsigned n,
                  const struct digest *subject)
{
    content_run(fixture, fill, &(struct filling){repository, n, subject});
}

struct bytes content_overlong_name(void)
{
    static char name[2 * TABLE_KEY_MAX];

    memset(name, 'a', sizeof name);
    return bytes_of(name, sizeof name);
}
