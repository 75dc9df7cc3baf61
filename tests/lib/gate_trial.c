#include "tests/lib/gate_trial.h"

#include "store/catalog/content/artifact_kind.h"
#include "store/catalog/origins.h"
#include "tests/lib/finding_fixture.h"
#include "tests/lib/registry_scan_fixture.h"
#include "tests/lib/report_fixture.h"

constexpr int ROOTS_MAX = 2;
constexpr int MANIFESTS_MAX = 3 * ROOTS_MAX;
#define CHANNEL "stable"

struct manifest {
    struct trial_image image;
    const struct trial_facts *facts;
    const struct manifest *index;        /* NULL, unless this is a platform. */
    const struct manifest *platforms[2]; /* NULL, unless this is an index. */
};

struct trial {
    struct catalog_fixture fixture;
    struct manifest manifests[MANIFESTS_MAX]; /* An index comes before its platforms. */
    size_t n;
    const struct trial_facts *whole; /* The facts that describe the request. */
};

static const char *or_else(const char *text, const char *usual)
{
    return text != NULL ? text : usual;
}

static const char *tag_of(const struct manifest *root)
{
    return or_else(root->facts->tag, "1.0.0");
}

static void read_layout(struct trial *trial, const char *layout, const struct trial_facts *good,
                        const struct trial_facts *bad)
{
    static const struct trial_facts none;
    struct manifest *index = NULL;

    trial->whole = strchr(layout, 'b') != NULL ? bad : good;
    for (const char *at = layout; *at != '\0'; at++) {
        bool is_last = strchr(at, ' ') == NULL;
        struct manifest *manifest;

        if (strchr("gb-", *at) == NULL) {
            index = *at == '(' ? &trial->manifests[trial->n - 1] : NULL;
            continue;
        }
        assert_true(trial->n < MANIFESTS_MAX);
        manifest = &trial->manifests[trial->n++];
        manifest->facts = *at == 'g' ? good : *at == 'b' ? bad : &none;
        manifest->image.source = is_last ? "dev/shop/web" : "dev/shop/api";
        manifest->image.target = is_last ? "prod/shop/web" : "prod/shop/api";
        snprintf(manifest->image.name, sizeof manifest->image.name, "manifest %u",
                 (unsigned)trial->n);
        manifest->image.digest = digest_of_text(manifest->image.name);
        manifest->index = index;
        if (index != NULL) {
            index->platforms[index->platforms[0] != NULL] = manifest;
        }
    }
}

static json_t *key_of(const char *pem)
{
    return json_pack("{s:s, s:[s], s:[s]}", "pem", pem, "builders", "*", "verifiers", "*");
}

static void put_pipeline(struct catalog_fixture *fixture, const json_t *stage, bool is_forward_only)
{
    json_t *prod = json_deep_copy(stage), *pipeline;
    char *text;

    json_object_update_new(prod,
                           json_pack("{s:s, s:s, s:s, s:s}", "name", "prod", "repos", "prod/shop/*",
                                     "write", "promotion-only", "from", "dev"));
    pipeline = json_pack("{s:b, s:{s:o, s:o, s:o, s:{s:s}}, s:[{s:s, s:s, s:s}, o]}", "forwardOnly",
                         is_forward_only, "keys", "ci", key_of("x"), "qa", key_of("y"), "guest",
                         key_of("z"), "registry", "scanner", "trivy", "stages", "name", "dev",
                         "repos", "dev/shop/*", "write", "open", prod);
    text = json_dumps(pipeline, JSON_COMPACT);
    if (evidence_pipeline(fixture, "shop", text) != OK) {
        fail_msg("%s: %s", text, fixture->result.why.text);
    }
    free(text);
    json_decref(pipeline);
}

/* --- pushing ---------------------------------------------------------------------------------- */

/* Returns the number of references. */
static size_t push_blobs(struct catalog_fixture *fixture, struct manifest *manifest,
                         struct reference out[4])
{
    const struct trial_facts *facts = manifest->facts;
    struct trial_image *image = &manifest->image;
    char config[64], layer[5001];
    const char *contents[] = {config, or_else(facts->base, "debian"), layer};

    snprintf(config, sizeof config, "config of %s", image->name);
    snprintf(layer, sizeof layer, "%*s", facts->is_large ? 5000 : 50, image->name);
    image->n_blobs = 3;
    for (size_t i = 0; i < image->n_blobs; i++) {
        assert_int_equal(fixture_blob(fixture, image->source, contents[i]), OK);
        image->blobs[i] = digest_of_text(contents[i]);
        out[i] = (struct reference){.kind = i == 0 ? REFERENCE_CONFIG : REFERENCE_LAYER,
                                    .digest = image->blobs[i],
                                    .size = strlen(contents[i]),
                                    .is_runnable = facts->artifact_type == NULL};
    }
    if (facts->artifact_type != NULL) {
        out[0].note = artifact_type_note(text_of(facts->artifact_type));
    }
    out[3] = (struct reference){
        .kind = REFERENCE_LAYER, .digest = digest_of_text("foreign"), .size = 7, .external = true};
    return image->n_blobs + facts->has_foreign_layer;
}

static size_t list_platforms(const struct manifest *index, struct reference out[2])
{
    static const char *const usual[] = {"linux/amd64", "linux/arm64"};

    for (size_t i = 0; i < 2; i++) {
        const struct manifest *platform = index->platforms[i];

        out[i] = (struct reference){.kind = REFERENCE_MANIFEST,
                                    .digest = platform->image.digest,
                                    .size = strlen(platform->image.name)};
        snprintf(out[i].platform, sizeof out[i].platform, "%s",
                 or_else(platform->facts->platform, usual[i]));
    }
    return 2;
}

static void add_job(struct buffer *command, const char *job)
{
    json_t *claims = json_loads(job, 0, NULL);
    struct buffer origin = fixture_command();

    assert_non_null(claims);
    origin_pack(&origin, claims, text_of("ci"));
    command_add_origin(command, buffer_view(&origin));
    buffer_release(&origin);
    json_decref(claims);
}

static void push(struct catalog_fixture *fixture, struct manifest *manifest)
{
    const struct trial_facts *facts = manifest->facts;
    struct manifest_put put = fixture_put_of(manifest->image.source, manifest->image.name);
    struct bytes tag = text_of(tag_of(manifest));
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    struct reference references[4];

    if (manifest->platforms[0] != NULL) {
        put.media_type = text_of(or_else(facts->media_type, INDEX_TYPE));
        put.n_references = list_platforms(manifest, references);
    } else {
        put.media_type = text_of(or_else(facts->media_type, IMAGE_TYPE));
        put.artifact_type = text_of(or_else(facts->artifact_type, ARTIFACT_OCI_IMAGE));
        put.n_references = push_blobs(fixture, manifest, references);
    }
    put.references = references;
    put.annotations = text_of(or_else(facts->annotations, ""));
    put.tags = &tag;
    put.n_tags = manifest->index == NULL;
    command_manifest_put(&command, &id, text_of(or_else(facts->pusher, "ci")), &put);
    if (facts->job != NULL) {
        add_job(&command, facts->job);
    }
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

/* Pushes either the old manifests or the others, and each index after its platforms. */
static void push_all(struct trial *trial, bool are_old)
{
    for (size_t i = trial->n; i-- > 0;) {
        struct manifest *manifest = &trial->manifests[i];
        const struct manifest *index = manifest->index;

        if ((manifest->facts->is_old || (index != NULL && index->facts->is_old)) == are_old) {
            push(&trial->fixture, manifest);
        }
    }
}

static void attach_evidence(struct catalog_fixture *fixture, const struct trial_image *image,
                            const struct trial_evidence *evidence)
{
    const struct found found = {.signer = evidence->signer,
                                .predicate_type = evidence->predicate_type,
                                .details = evidence->details};
    struct digest trust = evidence_trust(fixture), attached;
    char name[32];

    snprintf(name, sizeof name, "evidence %u", (unsigned)fixture->index);
    assert_int_equal(shop_attach(fixture, image->source, name, &image->digest, &attached), OK);
    assert_int_equal(evidence_record(fixture, &image->digest, &attached, &trust, &found), OK);
}

static void report(struct catalog_fixture *fixture, const struct manifest *manifest)
{
    const struct trial_facts *facts = manifest->facts;

    for (size_t i = 0; i < 2 && facts->evidence[i].signer != NULL; i++) {
        attach_evidence(fixture, &manifest->image, &facts->evidence[i]);
    }
    for (size_t i = 0; i < 2 && facts->checks[i].reporter != NULL; i++) {
        shop_report_check(fixture, facts->checks[i].reporter, &manifest->image.digest,
                          facts->checks[i].context, facts->checks[i].state);
    }
    if (facts->scan != NULL && manifest->platforms[0] == NULL) {
        scanner_find(fixture, &manifest->image.digest, facts->scan);
    }
}

/* --- promoting -------------------------------------------------------------------------------- */

static struct shop_result request(struct trial *trial)
{
    struct promotion_request_item items[ROOTS_MAX];
    struct promotion_request asked = {.pipeline = text_of("shop"),
                                      .to = text_of("prod"),
                                      .answers = text_of(or_else(trial->whole->answers, "")),
                                      .items = items};
    struct command_id id = fixture_id(&trial->fixture);
    struct buffer command = fixture_command();
    struct digest hash = digest_of_text("request");
    char memory[PROMOTION_ID_SIZE + 1];

    for (const struct manifest *root = trial->manifests; root < trial->manifests + trial->n;
         root++) {
        if (root->index == NULL) {
            assert_true(asked.n_items < ROOTS_MAX);
            items[asked.n_items++] =
                (struct promotion_request_item){.source = text_of(root->image.source),
                                                .root = root->image.digest,
                                                .tags = {text_of(tag_of(root)), text_of(CHANNEL)},
                                                .n_tags = 2};
        }
    }
    reports_read(&trial->fixture, &asked);
    command_promotion_create(&command, &id, text_of(or_else(trial->whole->requester, "ci")),
                             shop_id(TRIAL_PROMOTION, memory), &asked, text_of(""), &hash);
    return shop_result_of(&trial->fixture, &command);
}

static void hear_everybody(struct catalog_fixture *fixture, const struct trial_facts *whole)
{
    for (size_t i = 0; i < 2 && whole->approvers[i] != NULL; i++) {
        assert_int_equal(shop_decide(fixture, whole->approvers[i], TRIAL_PROMOTION, true).error,
                         OK);
    }
    for (size_t i = 0; i < 2 && whole->overriders[i] != NULL; i++) {
        const char *actor = whole->overriders[i];
        struct shop_result result =
            whole->overridden != NULL
                ? shop_override(fixture, actor, TRIAL_PROMOTION, whole->overridden, 0)
                : shop_exempt(fixture, actor, TRIAL_PROMOTION, "", 0);

        assert_int_equal(result.error, OK);
    }
    if (whole->webhook != 0) {
        shop_answer_webhook(fixture, TRIAL_PROMOTION, "g", whole->webhook);
    }
}

static struct shop_result promote(struct trial *trial)
{
    struct shop_result result = request(trial);

    if (result.status != OK) {
        return result;
    }
    hear_everybody(&trial->fixture, trial->whole);
    for (size_t i = 0; i < trial->n; i++) {
        const struct manifest *manifest = &trial->manifests[i];

        if (manifest->facts->before_commit != NULL) {
            manifest->facts->before_commit(&trial->fixture, &manifest->image);
        }
    }
    return shop_commit(&trial->fixture, TRIAL_PROMOTION);
}

/* --- what prod has ---------------------------------------------------------------------------- */

/* The manifests and tags of the request, each with one bit. */
struct arrivals {
    unsigned wanted, present;
};

static void note(struct arrivals *arrivals, bool is_present)
{
    arrivals->wanted = arrivals->wanted << 1 | 1;
    arrivals->present = arrivals->present << 1 | is_present;
}

static bool is_named(struct catalog_fixture *fixture, const struct trial_image *image,
                     const char *tag)
{
    struct digest digest;

    return shop_tag(fixture, image->target, tag, &digest) == OK &&
           digest_equal(&digest, &image->digest);
}

static struct arrivals look_at_prod(struct trial *trial)
{
    struct arrivals arrivals = {0, 0};

    for (size_t i = 0; i < trial->n; i++) {
        const struct manifest *manifest = &trial->manifests[i];
        const struct trial_image *image = &manifest->image;

        note(&arrivals, shop_has_manifest(&trial->fixture, image->target, &image->digest));
        if (manifest->index == NULL) {
            note(&arrivals, is_named(&trial->fixture, image, tag_of(manifest)));
            note(&arrivals, is_named(&trial->fixture, image, CHANNEL));
        }
    }
    return arrivals;
}

static void arrange(struct trial *trial)
{
    struct catalog_fixture *fixture = &trial->fixture;

    if (trial->whole->prepare != NULL) {
        trial->whole->prepare(fixture);
    }
    push_all(trial, true);
    fixture->time_ms += 2 * HOUR_MS;
    push_all(trial, false);
    for (size_t i = 0; i < trial->n; i++) {
        const struct manifest *manifest = &trial->manifests[i];

        report(fixture, manifest);
        if (manifest->facts->before_request != NULL) {
            manifest->facts->before_request(fixture, &manifest->image);
        }
    }
}

struct trial_result gate_trial(const json_t *stage, bool is_forward_only, const char *layout,
                               const struct trial_facts *good, const struct trial_facts *bad)
{
    struct trial trial = {.n = 0};
    struct arrivals before, after;
    struct trial_result out;
    struct shop_result result;

    read_layout(&trial, layout, good, bad);
    shop_open(&trial.fixture);
    shop_user(&trial.fixture, "ci", "dev/**", ACTION_PULL | ACTION_PUSH);
    scanner_cover(&trial.fixture, "**");
    put_pipeline(&trial.fixture, stage, is_forward_only);
    arrange(&trial);
    before = look_at_prod(&trial);
    result = promote(&trial);
    after = look_at_prod(&trial);
    out = (struct trial_result){.is_committed = result.error == OK &&
                                                shop_state(&trial.fixture, TRIAL_PROMOTION) ==
                                                    PROMOTION_COMMITTED,
                                .has_everything = after.present == after.wanted,
                                .is_unchanged = after.present == before.present};
    snprintf(out.code, sizeof out.code, "%s", result.code);
    snprintf(out.text, sizeof out.text, "%s", result.text);
    fixture_release(&trial.fixture);
    return out;
}
