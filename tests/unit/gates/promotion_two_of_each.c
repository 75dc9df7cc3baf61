/* Every type of gate, and holds, overrides and forward_only, with two of everything: a release of
 * two images, an image of two platforms, and lists of two entries in the settings. The bad one
 * comes first and then last. Each case commits a real promotion, and looks at what prod has
 * afterwards.
 *
 * To add a row, write the settings, what they judge, the facts of a good and of a bad image
 * (tests/lib/gate_trial.h), and the code of the refusal. If the row is about a list, give that list
 * two entries of which only one decides, and name it in .list. The row then also runs with the list
 * reversed. A new type of gate, or a new list in node/api/forms/form_pipeline.c, needs a row. */

#include "node/api/forms/form.h"
#include "promotion/evaluation/evidence_record.h"
#include "promotion/evidence/evidence.h"
#include "promotion/evidence/facts.h"
#include "promotion/gates/gate_kinds.h"
#include "store/catalog/content/artifact_kind.h"
#include "tests/lib/gate_trial.h"
#include "tests/lib/site_fixture.h"

/* --- what a row judges, and what follows for each layout -------------------------------------- */

enum subject {
    EACH_PLATFORM,       /* One bad platform is enough for a refusal, even in a good index. */
    INDEX_AND_PLATFORMS, /* The same, and the index must be good too. */
    INDEX_OR_PLATFORMS,  /* A good index answers for its platforms. Otherwise, each must be good. */
    INDEX_ONLY,          /* Only the promoted digest counts, and its platforms do not. */
    LIST_OF_PLATFORMS,   /* Only an index has such a list, so a single image never passes. */
    RELEASE,             /* The facts are about a tag or a repository, so a platform has none. */
    WHOLE_REQUEST,       /* The facts are about the request, the cluster or the time. */
};

static const struct {
    const char *committed[4], *refused[7]; /* Layouts; each list ends with NULL. */
} layouts[] = {
    [EACH_PLATFORM] = {{"g g", "g(gg)"}, {"b g", "g b", "g(bg)", "g(gb)", "g(gg) g(gb)"}},
    [INDEX_AND_PLATFORMS] = {{"g g", "g(gg)"}, {"b g", "g b", "b(gg)", "g(bg)", "g(gb)"}},
    [INDEX_OR_PLATFORMS] = {{"g g", "-(gg)", "g(bb)"}, {"b g", "g b", "-(bg)", "-(gb)"}},
    [INDEX_ONLY] = {{"g g", "g(bb)"}, {"b g", "g b", "b(gg)"}},
    [LIST_OF_PLATFORMS] = {{"g(gg) g(gg)"}, {"g(bg) g(gg)", "g(gg) g(gb)", "g g(gg)", "g(gg) g"}},
    [RELEASE] = {{"g g", "g(--)"}, {"b g", "g b", "b(--)"}},
    [WHOLE_REQUEST] = {{"g g", "g(gg)"}, {"b b", "b(bb)"}},
};

struct row {
    const char *name;
    const char *gate;  /* The members of the stage's only gate, except for its id "g". */
    const char *stage; /* Without a gate: the members of the stage. */
    const char *list;  /* A path into these members, such as "contexts.reporters". */
    bool is_forward_only;
    enum subject judges;
    const char *code;
    struct trial_facts good, bad;
};

/* --- steps that rows take --------------------------------------------------------------------- */

constexpr int THIRD_NODE = 3;

static void push_two_bases(struct catalog_fixture *fixture)
{
    static const char *const bases[][2] = {{"base/alpine", "alpine"}, {"base/debian", "debian"}};

    for (size_t i = 0; i < 2; i++) {
        struct manifest_put put = fixture_put_of(bases[i][0], bases[i][0]);
        struct reference layer = {
            .kind = REFERENCE_LAYER, .digest = digest_of_text(bases[i][1]), .size = 6};
        struct bytes tag = text_of("latest");

        assert_int_equal(fixture_blob(fixture, bases[i][0], bases[i][1]), OK);
        put.references = &layer;
        put.tags = &tag;
        put.n_references = put.n_tags = 1;
        assert_int_equal(fixture_put(fixture, &put), OK);
    }
}

static void drill_both(struct catalog_fixture *fixture)
{
    shop_record_drill(fixture, "pause", "handover", true);
}

static void drill_only_pauses(struct catalog_fixture *fixture)
{
    shop_record_drill(fixture, "pause", "pause", true);
}

/* The clock begins on Thursday, 1 January 1970, and a trial commits shortly after 02:00. */
static void wait_a_day(struct catalog_fixture *fixture)
{
    fixture->time_ms += 24 * HOUR_MS;
}

static void add_node(struct catalog_fixture *fixture)
{
    site_join(fixture, THIRD_NODE, (struct label_change){.weight = 0});
}

static void add_standby_site(struct catalog_fixture *fixture)
{
    assert_int_equal(site_create(fixture, "dr", 0), OK);
    site_join(fixture, THIRD_NODE, (struct label_change){.site = "dr"});
}

static void copy_all(struct catalog_fixture *fixture, const struct trial_image *image)
{
    site_hold(fixture, THIRD_NODE, &image->digest, true);
    for (size_t i = 0; i < image->n_blobs; i++) {
        site_hold(fixture, THIRD_NODE, &image->blobs[i], true);
    }
}

/* The third node lacks the image's own layer, or the manifest of an index. */
static void copy_all_but_one(struct catalog_fixture *fixture, const struct trial_image *image)
{
    copy_all(fixture, image);
    site_hold(fixture, THIRD_NODE,
              image->n_blobs > 0 ? &image->blobs[image->n_blobs - 1] : &image->digest, false);
}

static void read_chart(struct catalog_fixture *fixture, const struct trial_image *image)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_subcharts_record(&command, &id, text_of("caisson"), text_of("shop"), &image->digest,
                             text_of("{\"subcharts\": []}"), EVIDENCE_VERIFIER_REVISION);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

/* Afterwards, alice may approve for the other repository of the release, but not for this one. */
static void take_right_away(struct catalog_fixture *fixture, const struct trial_image *image)
{
    bool is_web = strcmp(image->target, "prod/shop/web") == 0;

    shop_user(fixture, "alice", is_web ? "prod/shop/api" : "prod/shop/web", ACTION_APPROVE);
}

static void give_right_back(struct catalog_fixture *fixture, const struct trial_image *)
{
    shop_user(fixture, "alice", "prod/**", ACTION_APPROVE);
}

/* Somebody else gets alice's name, with the same permissions and places. */
static void replace_alice(struct catalog_fixture *fixture, const struct trial_image *image)
{
    shop_remove_user(fixture, "alice");
    fixture->time_ms += 1000;
    give_right_back(fixture, image);
    assert_int_equal(shop_reinstate(fixture, "alice"), OK);
}

/* Names for holds and promotions, which sort by their time. */
static const char *next_name(const struct catalog_fixture *fixture)
{
    static char name[16];

    snprintf(name, sizeof name, "%u", (unsigned)fixture->index);
    return name;
}

static void put_hold(struct catalog_fixture *fixture, enum hold_kind kind, const char *repositories,
                     const struct digest *digest)
{
    struct hold hold = {.kind = kind, .repositories = text_of(repositories), .digest = *digest};

    assert_int_equal(shop_put_hold(fixture, next_name(fixture), hold), OK);
}

static void quarantine(struct catalog_fixture *fixture, const struct trial_image *image)
{
    put_hold(fixture, HOLD_QUARANTINE, "", &image->digest);
}

static void quarantine_layer(struct catalog_fixture *fixture, const struct trial_image *image)
{
    put_hold(fixture, HOLD_QUARANTINE, image->target, &image->blobs[image->n_blobs - 1]);
}

static void quarantine_elsewhere(struct catalog_fixture *fixture, const struct trial_image *image)
{
    put_hold(fixture, HOLD_QUARANTINE, "prod/shop/other", &image->digest);
}

static void freeze(struct catalog_fixture *fixture, const struct trial_image *image)
{
    put_hold(fixture, HOLD_FREEZE, image->target, &(struct digest){});
}

static void freeze_source(struct catalog_fixture *fixture, const struct trial_image *image)
{
    put_hold(fixture, HOLD_FREEZE, image->source, &(struct digest){});
}

static void freeze_elsewhere(struct catalog_fixture *fixture, const struct trial_image *)
{
    put_hold(fixture, HOLD_FREEZE, "prod/shop/other", &(struct digest){});
}

/* Promotes one item into prod, or withdraws it. */
static void commit_earlier(struct catalog_fixture *fixture, struct promotion_request_item item,
                           bool is_withdrawal)
{
    const char *name = next_name(fixture);
    struct promotion_request request = {.pipeline = text_of("shop"),
                                        .to = text_of("prod"),
                                        .kind = is_withdrawal ? KIND_ROLLBACK : KIND_PROMOTE,
                                        .items = &item,
                                        .n_items = !is_withdrawal,
                                        .n_leaving = is_withdrawal};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    char memory[PROMOTION_ID_SIZE + 1];

    if (is_withdrawal) {
        request.rollback =
            (struct rollback_terms){.hold = ROLLBACK_HOLDS_NONE, .is_retirement = true};
    }
    command_promotion_create(&command, &id, text_of("ci"), shop_id(name, memory), &request,
                             text_of(""), &item.root);
    assert_int_equal(shop_result_of(fixture, &command).status, OK);
    assert_int_equal(shop_commit(fixture, name).status, OK);
}

/* Promotes another image of the same repository. channel: "" for none. */
static void release_other(struct catalog_fixture *fixture, const struct trial_image *image,
                          const char *version, const char *channel)
{
    struct promotion_request_item item = {
        .source = text_of(image->source),
        .root = fixture_image(fixture, image->source, version, version),
        .tags = {text_of(version), text_of(channel)},
        .n_tags = channel[0] != '\0' ? 2 : 1};

    commit_earlier(fixture, item, false);
}

static void release_lower_as_stable(struct catalog_fixture *fixture,
                                    const struct trial_image *image)
{
    release_other(fixture, image, "0.9.0", "stable");
}

static void release_small_images(struct catalog_fixture *fixture)
{
    release_lower_as_stable(fixture, &(struct trial_image){.source = "dev/shop/api"});
    release_lower_as_stable(fixture, &(struct trial_image){.source = "dev/shop/web"});
}

static void release_higher_as_stable(struct catalog_fixture *fixture,
                                     const struct trial_image *image)
{
    release_other(fixture, image, "2.0.0", "stable");
}

static void release_higher(struct catalog_fixture *fixture, const struct trial_image *image)
{
    release_other(fixture, image, "2.0.0", "");
}

static void release_and_withdraw(struct catalog_fixture *fixture, const struct trial_image *image)
{
    struct promotion_request_item entering = {.source = text_of(image->source),
                                              .root = image->digest,
                                              .tags = {text_of("1.0.0")},
                                              .n_tags = 1};
    struct promotion_request_item leaving = {.source = text_of(image->target),
                                             .root = image->digest};

    commit_earlier(fixture, entering, false);
    commit_earlier(fixture, leaving, true);
}

/* --- the table -------------------------------------------------------------------------------- */

/* clang-format off */
#define JSON(...) "{" #__VA_ARGS__ "}" /* The text of an object with these members. */

#define SLSA   "https://slsa.dev/provenance/v1"
#define SPDX   "https://spdx.dev/Document"
#define TESTS  "https://in-toto.io/attestation/test-result/v0.1"
#define REVIEW "https://in-toto.io/attestation/human-review/v0.1"
#define VULNS  "https://in-toto.io/attestation/vulns/v0.2"
#define VEX    "https://openvex.dev/ns/v0.2.0"
#define WASM   "application/vnd.wasm.config.v0+json"

/* Facts with one piece of evidence, which has these details. */
#define SIGNED(signer, type, ...) {.evidence = {{signer, type, JSON(__VA_ARGS__)}}}
#define SBOM(signer, package, license) \
    SIGNED(signer, SPDX, "format": "spdx", "packages": ["pkg:npm/a@1", package], "licenses": {"MIT": "a", license: "b"})
#define REPORT(...) JSON("scanner": "trivy", "vulnerabilities": {__VA_ARGS__})
#define SCANNED(...) {.evidence = {{"ci", VULNS, REPORT(__VA_ARGS__)}}}
#define EXCUSED_BY(signer) {.evidence = {{"ci", VULNS, REPORT("high": {"fixable": ["CVE-1 a"]})}, \
    {signer, VEX, JSON("vex": {"id": "", "version": 1, "statements": [ \
        {"ids": ["CVE-1"], "time": "1970-01-01T00:00:01Z", "status": "not_affected"}]})}}}
#define CHART(images) \
    {.artifact_type = ARTIFACT_CHART, .before_request = read_chart, .annotations = "{\"images\": \"" images "\"}"}

/* A stage with these gates, in which alice and bob can override together. */
#define STAGE(gates) \
    "{\"gates\": [" gates "], \"override\": " JSON("users": ["alice", "bob"], "min": 2, "freezes": true) "}"
#define OVERRIDING(gates) .overriders = {"alice", "bob"}, .overridden = gates
#define SMALL    JSON("id": "size", "type": "size", "maxImage": "2kB")
#define NO_DEBUG JSON("id": "debug", "type": "annotations", "deny": {"debug": "*"})
#define DEBUGGED JSON("debug": "yes") /* The annotations that it denies. */

static const struct row rows[] = {
    {"age: too old", JSON("type": "age", "maxAge": "1h"),
     .judges = INDEX_ONLY, "IMAGE_TOO_OLD", .bad = {.is_old = true}},
    {"age: too young", JSON("type": "age", "minAge": "1h"),
     .judges = INDEX_ONLY, "IMAGE_TOO_YOUNG", .good = {.is_old = true}},

    {"annotations: one is missing", JSON("type": "annotations", "require": {"team": "*", "tier": "gold"}),
     .list = "require", .judges = INDEX_OR_PLATFORMS, "ANNOTATION_MISSING",
     {.annotations = JSON("team": "shop", "tier": "gold")}, {.annotations = JSON("team": "shop", "tier": "tin")}},
    {"annotations: one is denied", JSON("type": "annotations", "deny": {"trace": "*", "debug": "y*"}),
     .list = "deny", .judges = INDEX_AND_PLATFORMS, "ANNOTATION_DENIED",
     {.annotations = JSON("debug": "no")}, {.annotations = DEBUGGED}},

    {"any: one gate passes",
     JSON("type": "any",
         "gates": [{"id": "day", "type": "soak", "min": "24h"}, {"id": "size", "type": "size", "maxImage": "2kB"}]),
     .list = "gates", .judges = EACH_PLATFORM, "SOAK_TOO_SHORT", .bad = {.is_large = true}},
    {"any: the same gate must pass for all", JSON("type": "any", "gates": [
         {"id": "a", "type": "annotations", "deny": {"debug": "*"}},
         {"id": "b", "type": "annotations", "deny": {"trace": "*"}}]),
     .list = "gates", .judges = EACH_PLATFORM, "ANNOTATION_DENIED", {.annotations = DEBUGGED},
     {.annotations = JSON("trace": "yes")}},

    {"applies_to: one kind matches", JSON("type": "size", "maxImage": "2kB", "appliesTo": ["chart", "image"]),
     .list = "appliesTo", .judges = EACH_PLATFORM, "IMAGE_TOO_LARGE", .bad = {.is_large = true}},
    {"applies_to: the other artifact is of no listed kind",
     JSON("type": "annotations", "deny": {"debug": "*"}, "appliesTo": ["chart", "image"]),
     .list = "appliesTo", .judges = EACH_PLATFORM, "ANNOTATION_DENIED",
     {.artifact_type = WASM, .annotations = DEBUGGED}, {.annotations = DEBUGGED}},

    {"approvals: one rule is not met",
     JSON("type": "approvals", "rules": [{"users": ["alice", "carol"]}, {"users": ["bob"]}]),
     .list = "rules", .judges = WHOLE_REQUEST, "APPROVALS_MISSING",
     {.approvers = {"alice", "bob"}}, {.approvers = {"alice", "carol"}}},
    {"approvals: one person for two distinct rules",
     JSON("type": "approvals", "distinct": true, "rules": [{"users": ["alice", "bob"]}, {"users": ["alice"]}]),
     .list = "rules", .judges = WHOLE_REQUEST, "APPROVALS_MISSING",
     {.approvers = {"alice", "bob"}}, {.approvers = {"alice", "alice"}}},
    {"approvals: by a listed user", JSON("type": "approvals", "rules": [{"users": ["bob", "alice"]}]),
     .list = "rules.users", .judges = WHOLE_REQUEST, "APPROVALS_MISSING", {.approvers = {"alice"}},
     {.approvers = {"carol"}}},
    {"approvals: by the builder of one image", JSON("type": "approvals", "rules": [{"min": 1}]),
     .judges = INDEX_AND_PLATFORMS, "APPROVALS_MISSING", {.approvers = {"alice"}},
     {.approvers = {"alice"}, .pusher = "alice"}},
    {"approvals: by who started the job of one image", JSON("type": "approvals", "rules": [{"min": 1}]),
     .judges = INDEX_AND_PLATFORMS, "APPROVALS_MISSING",
     {.approvers = {"alice"}, .job = JSON("issuer": "github", "person": "bob")},
     {.approvers = {"alice"}, .job = JSON("issuer": "github", "person": "alice")}},
    {"approvals: by who started the job of one image that has no pusher",
     JSON("type": "approvals", "rules": [{"min": 1}]), .judges = EACH_PLATFORM, "APPROVALS_MISSING",
     {.approvers = {"alice"}, .pusher = ""},
     {.approvers = {"alice"}, .pusher = "", .job = JSON("issuer": "github", "person": "alice")}},
    {"approvals: given without the permission for one repository", JSON("type": "approvals", "rules": [{"min": 1}]),
     .judges = RELEASE, "APPROVALS_MISSING",
     {.approvers = {"alice"}},
     {.approvers = {"alice"}, .before_request = take_right_away, .before_commit = give_right_back}},
    {"approvals: the permission for one repository was lost", JSON("type": "approvals", "rules": [{"min": 1}]),
     .judges = RELEASE, "APPROVALS_MISSING", {.approvers = {"alice"}},
     {.approvers = {"alice"}, .before_commit = take_right_away}},

    {"attestation: signers", JSON("type": "attestation", "predicateType": "t", "signers": ["qa", "ci"]),
     .list = "signers", .judges = INDEX_OR_PLATFORMS, "ATTESTATION_MISSING",
     SIGNED("ci", "t", "predicate": {}), SIGNED("guest", "t", "predicate": {})},
    {"attestation: one condition is not met", JSON("type": "attestation", "predicateType": "t",
         "conditions": [{"pointer": "/by", "value": "gcov"}, {"pointer": "/lines", "op": ">=", "value": 80}]),
     .list = "conditions", .judges = INDEX_AND_PLATFORMS, "ATTESTATION_DENIED",
     SIGNED("ci", "t", "predicate": {"by": "gcov", "lines": 80}),
     SIGNED("ci", "t", "predicate": {"by": "gcov", "lines": 79})},
    {"attestation: a value in a list", JSON("type": "attestation", "predicateType": "t",
         "conditions": [{"pointer": "/by", "op": "in", "value": ["kcov", "gcov"]}]),
     .list = "conditions.value", .judges = INDEX_AND_PLATFORMS, "ATTESTATION_DENIED",
     SIGNED("ci", "t", "predicate": {"by": "gcov"}), SIGNED("ci", "t", "predicate": {"by": "guess"})},

    {"base-image: bases", JSON("type": "base-image", "bases": ["base/alpine", "base/debian"]),
     .list = "bases", .judges = EACH_PLATFORM, "BASE_UNKNOWN",
     {.prepare = push_two_bases, .base = "debian"}, {.prepare = push_two_bases, .base = "ubuntu"}},

    {"chart-images: registries", JSON("type": "chart-images", "registries": ["a.example", "b.example"]),
     .list = "registries", .judges = EACH_PLATFORM, "CHART_IMAGE_FOREIGN",
     CHART("- image: b.example/dev/shop/web:1.0.0"), CHART("- image: c.example/dev/shop/web:1.0.0")},
    {"chart-images: external", JSON("type": "chart-images", "external": ["quay.io/**", "docker.io/library/redis"]),
     .list = "external", .judges = EACH_PLATFORM, "CHART_IMAGE_FOREIGN",
     CHART("- image: redis"), CHART("- image: redis\\n- image: nginx")},

    {"checklist: one answer is wrong",
     JSON("type": "checklist", "questions": [{"id": "why"}, {"id": "ticket", "answer": "CHG-#"}]),
     .list = "questions", .judges = WHOLE_REQUEST, "ANSWER_DENIED",
     {.answers = JSON("why": "a fix", "ticket": "CHG-1")}, {.answers = JSON("why": "a fix", "ticket": "none")}},

    {"drill: one kind is missing", JSON("type": "drill", "maxAge": "7d", "kinds": ["pause", "handover"]),
     .list = "kinds", .judges = WHOLE_REQUEST, "DRILL_MISSING", {.prepare = drill_both},
     {.prepare = drill_only_pauses}},

    {"human-review: signers", JSON("type": "human-review", "signers": ["qa", "ci"]),
     .list = "signers", .judges = INDEX_OR_PLATFORMS, "REVIEW_MISSING",
     SIGNED("ci", REVIEW, "result": "pass"), SIGNED("guest", REVIEW, "result": "pass")},
    {"human-review: one of two reviewers rejects", JSON("type": "human-review", "signers": ["qa", "ci"]),
     .list = "signers", .judges = INDEX_AND_PLATFORMS, "REVIEW_REJECTED", SIGNED("ci", REVIEW, "result": "pass"),
     {.evidence = {{"ci", REVIEW, JSON("result": "pass")}, {"qa", REVIEW, JSON("result": "fail")}}}},

    {"origin: another branch", JSON("type": "origin", "issuer": "github", "ref": "refs/heads/main"),
     .judges = INDEX_AND_PLATFORMS, "ORIGIN_DENIED",
     {.job = JSON("issuer": "github", "ref": "refs/heads/main")},
     {.job = JSON("issuer": "github", "ref": "refs/heads/x")}},
    {"origin: no job", JSON("type": "origin", "issuer": "github"),
     .judges = INDEX_AND_PLATFORMS, "ORIGIN_MISSING", .good = {.job = JSON("issuer": "github")}},

    {"provenance: signers", JSON("type": "provenance", "signers": ["qa", "ci"]),
     .list = "signers", .judges = INDEX_OR_PLATFORMS, "PROVENANCE_MISSING",
     SIGNED("ci", SLSA, "builder": "runner"), SIGNED("guest", SLSA, "builder": "runner")},
    {"provenance: builders", JSON("type": "provenance", "builderIds": ["cloud", "runner"]),
     .list = "builderIds", .judges = INDEX_OR_PLATFORMS, "BUILDER_DENIED",
     SIGNED("ci", SLSA, "builder": "runner"), SIGNED("ci", SLSA, "builder": "laptop")},
    {"provenance: build types", JSON("type": "provenance", "buildTypes": ["tekton", "workflow"]),
     .list = "buildTypes", .judges = INDEX_OR_PLATFORMS, "BUILD_TYPE_DENIED",
     SIGNED("ci", SLSA, "buildType": "workflow"), SIGNED("ci", SLSA, "buildType": "make")},

    {"replicated: one file lacks a copy", JSON("type": "replicated", "nodes": 3),
     .judges = INDEX_AND_PLATFORMS, "REPLICAS_MISSING",
     {.prepare = add_node, .before_request = copy_all}, {.prepare = add_node, .before_request = copy_all_but_one}},
    {"replicated: one site is behind", JSON("type": "replicated", "sites": ["main", "dr"]),
     .list = "sites", .judges = INDEX_AND_PLATFORMS, "SITE_BEHIND",
     {.prepare = add_standby_site, .before_request = copy_all},
     {.prepare = add_standby_site, .before_request = copy_all_but_one}},

    {"sbom: signers", JSON("type": "sbom", "signers": ["qa", "ci"]),
     .list = "signers", .judges = INDEX_OR_PLATFORMS, "SBOM_MISSING", SBOM("ci", "b", "ISC"),
     SBOM("guest", "b", "ISC")},
    {"sbom: formats, for each platform", JSON("type": "sbom", "formats": ["cyclonedx", "spdx"], "perPlatform": true),
     .list = "formats", .judges = EACH_PLATFORM, "SBOM_MISSING", .good = SBOM("ci", "b", "ISC")},
    {"sbom: one license is denied", JSON("type": "sbom", "denyLicenses": ["SSPL-1.0", "AGPL-*"]),
     .list = "denyLicenses", .judges = INDEX_AND_PLATFORMS, "LICENSE_DENIED", SBOM("ci", "b", "ISC"),
     SBOM("ci", "b", "AGPL-3.0-only")},
    {"sbom: one package is denied",
     JSON("type": "sbom", "denyPackages": [{"purl": "pkg:npm/x"}, {"purl": "pkg:npm/y"}]),
     .list = "denyPackages", .judges = EACH_PLATFORM, "PACKAGE_DENIED", SBOM("ci", "pkg:npm/z@1", "ISC"),
     SBOM("ci", "pkg:npm/y@1", "ISC")},
    {"sbom: one version is denied",
     JSON("type": "sbom", "denyPackages": [{"purl": "pkg:npm/y", "versions": ["1.*", "2.*"]}]),
     .list = "denyPackages.versions", .judges = EACH_PLATFORM, "PACKAGE_DENIED",
     SBOM("ci", "pkg:npm/y@3.0", "ISC"), SBOM("ci", "pkg:npm/y@2.0", "ISC")},

    {"shape: media types", JSON("type": "shape", "mediaTypes": ["application/x", "application/vnd.oci.*"]),
     .list = "mediaTypes", .judges = INDEX_ONLY, "MEDIA_TYPE_DENIED",
     .bad = {.media_type = "application/vnd.docker.distribution.manifest.v2+json"}},
    {"shape: artifact types",
     JSON("type": "shape", "artifactTypes": ["application/x", "application/vnd.oci.image.config.v1+json"]),
     .list = "artifactTypes", .judges = EACH_PLATFORM, "ARTIFACT_TYPE_DENIED", .bad = {.artifact_type = WASM}},
    {"shape: one platform is missing", JSON("type": "shape", "platforms": {"require": ["linux/amd64", "linux/arm64"]}),
     .list = "platforms.require", .judges = LIST_OF_PLATFORMS, "PLATFORM_MISSING", .bad = {.platform = "linux/s390x"}},
    {"shape: a foreign layer", JSON("type": "shape", "noForeignLayers": true),
     .judges = EACH_PLATFORM, "FOREIGN_LAYER", .bad = {.has_foreign_layer = true}},
    {"shape: too many layers", JSON("type": "shape", "maxLayers": 2),
     .judges = EACH_PLATFORM, "TOO_MANY_LAYERS", .bad = {.has_foreign_layer = true}},

    {"signature: keys", JSON("type": "signature", "keys": ["qa", "ci"]),
     .list = "keys", .judges = INDEX_ONLY, "SIGNATURE_MISSING", {.evidence = {{"ci", "", "{}"}}},
     {.evidence = {{"guest", "", "{}"}}}},
    {"signature: one of two signers is missing",
     JSON("type": "signature", "keys": ["qa", "ci"], "min": 2, "level": "all-platforms"),
     .list = "keys", .judges = INDEX_AND_PLATFORMS, "SIGNATURE_MISSING",
     {.evidence = {{"ci", "", "{}"}, {"qa", "", "{}"}}}, {.evidence = {{"ci", "", "{}"}, {"ci", "", "{}"}}}},
    {"signature: one annotation is wrong", JSON("type": "signature", "annotations": {"team": "shop", "branch": "main"}),
     .list = "annotations", .judges = INDEX_ONLY, "SIGNATURE_MISSING",
     SIGNED("ci", "", "annotations": {"team": "shop", "branch": "main"}),
     SIGNED("ci", "", "annotations": {"team": "shop", "branch": "x"})},

    {"size: the image", JSON("type": "size", "maxImage": "2kB"),
     .judges = EACH_PLATFORM, "IMAGE_TOO_LARGE", .bad = {.is_large = true}},
    {"size: a layer", JSON("type": "size", "maxLayer": "2kB"),
     .judges = EACH_PLATFORM, "LAYER_TOO_LARGE", .bad = {.is_large = true}},
    {"size: the growth", JSON("type": "size", "maxGrowthVsCurrent": "500%"),
     .judges = EACH_PLATFORM, "IMAGE_GREW", {.prepare = release_small_images},
     {.prepare = release_small_images, .is_large = true}},

    {"soak: too short", JSON("type": "soak", "min": "1h"),
     .judges = INDEX_ONLY, "SOAK_TOO_SHORT", .good = {.is_old = true}},

    {"status: one check failed",
     JSON("type": "status", "contexts": [{"name": "unit", "reporter": "ci"}, {"name": "e2e", "reporter": "ci"}]),
     .list = "contexts", .judges = INDEX_AND_PLATFORMS, "STATUS_FAILED",
     {.checks = {{"ci", "unit", STATUS_SUCCESS}, {"ci", "e2e", STATUS_SUCCESS}}},
     {.checks = {{"ci", "unit", STATUS_SUCCESS}, {"ci", "e2e", STATUS_FAILURE}}}},
    {"status: reporters", JSON("type": "status", "contexts": [{"name": "e2e", "reporters": ["bob", "ci"]}]),
     .list = "contexts.reporters", .judges = INDEX_ONLY, "STATUS_MISSING",
     {.checks = {{"ci", "e2e", STATUS_SUCCESS}}}, {.checks = {{"eve", "e2e", STATUS_SUCCESS}}}},
    {"status: the later of two reporters decides",
     JSON("type": "status", "contexts": [{"name": "e2e", "reporters": ["bob", "ci"]}]),
     .list = "contexts.reporters", .judges = INDEX_AND_PLATFORMS, "STATUS_FAILED",
     {.checks = {{"ci", "e2e", STATUS_FAILURE}, {"bob", "e2e", STATUS_SUCCESS}}},
     {.checks = {{"ci", "e2e", STATUS_SUCCESS}, {"bob", "e2e", STATUS_FAILURE}}}},

    {"test-result: signers", JSON("type": "test-result", "signers": ["qa", "ci"]),
     .list = "signers", .judges = INDEX_OR_PLATFORMS, "TEST_RESULT_MISSING",
     SIGNED("ci", TESTS, "result": "PASSED"), SIGNED("guest", TESTS, "result": "PASSED")},
    {"test-result: one of two signers saw a failure", JSON("type": "test-result", "signers": ["qa", "ci"]),
     .list = "signers", .judges = INDEX_AND_PLATFORMS, "TESTS_FAILED", SIGNED("ci", TESTS, "result": "PASSED"),
     {.evidence = {{"qa", TESTS, JSON("result": "FAILED")}, {"ci", TESTS, JSON("result": "PASSED")}}}},

    {"version: none", JSON("type": "version"), .judges = RELEASE, "VERSION_MISSING", .bad = {.tag = "nightly"}},
    {"version: not later", JSON("type": "version"), .judges = RELEASE, "VERSION_NOT_LATER",
     {.before_request = release_lower_as_stable}, {.before_request = release_higher}},

    {"vsa: signers", JSON("type": "vsa", "signers": ["qa", "ci"]),
     .list = "signers", .judges = INDEX_OR_PLATFORMS, "VSA_MISSING",
     SIGNED("ci", EVIDENCE_VSA, "verifier": "v"), SIGNED("guest", EVIDENCE_VSA, "verifier": "v")},
    {"vsa: verifiers", JSON("type": "vsa", "verifierIds": ["u", "v"]),
     .list = "verifierIds", .judges = INDEX_OR_PLATFORMS, "VERIFIER_DENIED",
     SIGNED("ci", EVIDENCE_VSA, "verifier": "v"), SIGNED("ci", EVIDENCE_VSA, "verifier": "w")},
    {"vsa: one level is missing", JSON("type": "vsa", "levels": ["BUILD_2", "SOURCE_2"]),
     .list = "levels", .judges = INDEX_OR_PLATFORMS, "LEVEL_MISSING",
     SIGNED("ci", EVIDENCE_VSA, "verifiedLevels": ["BUILD_2", "SOURCE_2"]),
     SIGNED("ci", EVIDENCE_VSA, "verifiedLevels": ["BUILD_2", "SOURCE_1"])},

    {"vulnerabilities: signers", JSON("type": "vulnerabilities", "max": {"high": 0}, "signers": ["qa", "ci"]),
     .list = "signers", .judges = EACH_PLATFORM, "SCAN_MISSING", SCANNED("low": {}),
     {.evidence = {{"guest", VULNS, REPORT("low": {})}}}},
    {"vulnerabilities: a report about the index",
     JSON("type": "vulnerabilities", "max": {"high": 0}, "signers": ["ci"], "allPlatforms": false),
     .judges = INDEX_OR_PLATFORMS, "SCAN_MISSING", .good = SCANNED("low": {})},
    {"vulnerabilities: one limit is exceeded",
     JSON("type": "vulnerabilities", "signers": ["ci"], "max": {"critical": 0, "low": 1}),
     .list = "max", .judges = EACH_PLATFORM, "VULNERABILITY_THRESHOLD",
     SCANNED("low": {"fixable": ["CVE-1 a"]}), SCANNED("low": {"fixable": ["CVE-1 a"], "unfixable": ["CVE-2 b"]})},
    {"vulnerabilities: one limit with a fix",
     JSON("type": "vulnerabilities", "signers": ["ci"], "maxFixable": {"critical": 0, "low": 0}),
     .list = "maxFixable", .judges = EACH_PLATFORM, "VULNERABILITY_THRESHOLD",
     SCANNED("low": {"unfixable": ["CVE-1 a"]}), SCANNED("low": {"fixable": ["CVE-1 a"]})},
    {"vulnerabilities: one limit without a fix",
     JSON("type": "vulnerabilities", "signers": ["ci"], "maxUnfixable": {"critical": 0, "low": 0}),
     .list = "maxUnfixable", .judges = EACH_PLATFORM, "VULNERABILITY_THRESHOLD",
     SCANNED("low": {"fixable": ["CVE-1 a"]}), SCANNED("low": {"unfixable": ["CVE-1 a"]})},
    {"vulnerabilities: one is denied", JSON("type": "vulnerabilities", "signers": ["ci"], "deny": ["CVE-8", "CVE-9"]),
     .list = "deny", .judges = EACH_PLATFORM, "VULNERABILITY_DENIED",
     SCANNED("low": {"fixable": ["CVE-1 a"]}), SCANNED("low": {"fixable": ["CVE-1 a", "CVE-9 b"]})},
    {"vulnerabilities: one exception has expired",
     JSON("type": "vulnerabilities", "signers": ["ci"], "max": {"high": 0}, "ignore": [
         {"cve": "CVE-1", "until": "1970-01-01T01:00:00Z", "reason": "r"},
         {"cve": "CVE-2", "until": "1971-01-01T00:00:00Z", "reason": "r"}]),
     .list = "ignore", .judges = EACH_PLATFORM, "VULNERABILITY_THRESHOLD",
     SCANNED("high": {"fixable": ["CVE-2 b"]}), SCANNED("high": {"fixable": ["CVE-2 b", "CVE-1 a"]})},
    {"vulnerabilities: scanners",
     JSON("type": "vulnerabilities", "signers": ["ci"], "max": {"high": 0}, "scanners": ["grype*", "trivy*"]),
     .list = "scanners", .judges = EACH_PLATFORM, "SCAN_MISSING",
     SCANNED("low": {}), SIGNED("ci", VULNS, "scanner": "other", "vulnerabilities": {})},
    {"vulnerabilities: keys for OpenVEX",
     JSON("type": "vulnerabilities", "signers": ["ci"], "max": {"high": 0}, "vex": ["ci", "qa"]),
     .list = "vex", .judges = INDEX_OR_PLATFORMS, "VULNERABILITY_THRESHOLD", EXCUSED_BY("qa"), EXCUSED_BY("guest")},
    {"vulnerabilities: the registry's scanner",
     JSON("type": "vulnerabilities", "max": {"high": 0}, "signers": ["ci", "registry"]),
     .list = "signers", .judges = EACH_PLATFORM, "VULNERABILITY_THRESHOLD",
     {.scan = JSON("scanner": "trivy", "incomplete": [], "vulnerabilities": {})},
     {.scan = JSON("scanner": "trivy", "incomplete": [], "vulnerabilities": {"high": {"fixable": ["CVE-1 a"]}})}},
    {"vulnerabilities: one reason for an incomplete scan is not allowed",
     JSON("type": "vulnerabilities", "max": {"high": 0},
         "signers": ["registry"], "allowIncomplete": ["unknown_layers", "end_of_life"]),
     .list = "allowIncomplete", .judges = EACH_PLATFORM, "SCAN_INCOMPLETE",
     {.scan = JSON("scanner": "trivy", "vulnerabilities": {}, "incomplete": [{"reason": "end_of_life"}])},
     {.scan = JSON("scanner": "trivy", "vulnerabilities": {},
         "incomplete": [{"reason": "end_of_life"}, {"reason": "unread_system"}])}},

    {"webhook: rejected", JSON("type": "webhook", "url": "https://gates.example", "secret": "s"),
     .judges = WHOLE_REQUEST, "WEBHOOK_REJECTED", {.webhook = WEBHOOK_APPROVED}, {.webhook = WEBHOOK_REJECTED}},

    {"window: one period allows", JSON("type": "window", "allow": [{"days": ["mon"]}, {"days": ["thu"]}]),
     .list = "allow", .judges = WHOLE_REQUEST, "WINDOW_CLOSED", .bad = {.prepare = wait_a_day}},
    {"window: one day allows", JSON("type": "window", "allow": [{"days": ["mon", "thu"]}]),
     .list = "allow.days", .judges = WHOLE_REQUEST, "WINDOW_CLOSED", .bad = {.prepare = wait_a_day}},
    {"window: one period denies", JSON("type": "window", "deny": [{"days": ["mon"]}, {"days": ["fri"]}]),
     .list = "deny", .judges = WHOLE_REQUEST, "WINDOW_CLOSED", .bad = {.prepare = wait_a_day}},
    {"window: one exception of the zone opens it",
     JSON("type": "window", "allow": [{"days": ["wed"]}], "tz": "Made/Up", "tzRule": "UTC0", "tzExceptions": [
         {"since": "1970-02-01T00:00:00Z", "until": "1970-02-02T00:00:00Z", "offset": "+01:00"},
         {"since": "1970-01-01T00:00:00Z", "until": "1970-01-03T00:00:00Z", "offset": "-12:00"}]),
     .list = "tzExceptions", .judges = WHOLE_REQUEST, "WINDOW_CLOSED", .bad = {.prepare = wait_a_day}},

    {"stage: one of two gates fails", .stage = STAGE(NO_DEBUG "," SMALL),
     .list = "gates", .judges = EACH_PLATFORM, "IMAGE_TOO_LARGE", .bad = {.is_large = true}},
    {"stage: the other gate only warns",
     .stage = STAGE(JSON("id": "day", "type": "soak", "min": "24h", "mode": "warn") "," SMALL),
     .list = "gates", .judges = EACH_PLATFORM, "IMAGE_TOO_LARGE", .bad = {.is_large = true}},

    /* The good images have holds that do not concern them, so the deciding hold is first and last. */
    {"hold: a quarantined manifest", .stage = "{}", .judges = INDEX_AND_PLATFORMS, "QUARANTINED",
     {.before_commit = quarantine_elsewhere}, {.before_commit = quarantine}},
    {"hold: a quarantined layer", .stage = "{}", .judges = EACH_PLATFORM, "QUARANTINED",
     {.before_commit = quarantine_elsewhere}, {.before_commit = quarantine_layer}},
    {"hold: a frozen target", .stage = "{}", .judges = RELEASE, "FROZEN",
     {.before_commit = freeze_elsewhere}, {.before_commit = freeze}},
    {"hold: a frozen source", .stage = "{}", .judges = RELEASE, "FROZEN",
     {.before_commit = freeze_elsewhere}, {.before_commit = freeze_source}},

    {"exemption: one freeze came later", .stage = STAGE(""), .judges = RELEASE, "FROZEN",
     {OVERRIDING(NULL), .before_request = freeze},
     {OVERRIDING(NULL), .before_request = freeze, .before_commit = freeze}},
    {"exemption: one image is also quarantined", .stage = STAGE(""), .judges = INDEX_AND_PLATFORMS, "QUARANTINED",
     {OVERRIDING(NULL), .before_request = freeze},
     {OVERRIDING(NULL), .before_request = freeze, .before_commit = quarantine}},
    {"exemption: the permission for one repository was lost", .stage = STAGE(""), .judges = RELEASE, "FROZEN",
     {OVERRIDING(NULL), .before_request = freeze},
     {OVERRIDING(NULL), .before_request = freeze, .before_commit = take_right_away}},
    {"exemption: an account was deleted and created again", .stage = STAGE(""), .judges = RELEASE, "FROZEN",
     {OVERRIDING(NULL), .before_request = freeze},
     {OVERRIDING(NULL), .before_request = freeze, .before_commit = replace_alice}},

    {"override: one of two failed gates is not named", .stage = STAGE(NO_DEBUG "," SMALL),
     .list = "gates", .judges = EACH_PLATFORM, "IMAGE_TOO_LARGE",
     {OVERRIDING("debug"), .annotations = DEBUGGED}, {OVERRIDING("debug"), .annotations = DEBUGGED, .is_large = true}},
    {"override: one of two named gates is mandatory",
     .stage = STAGE(NO_DEBUG "," JSON("id": "size", "type": "size", "maxImage": "2kB", "mandatory": true)),
     .list = "gates", .judges = WHOLE_REQUEST, "ANNOTATION_DENIED",
     {OVERRIDING("debug"), .annotations = DEBUGGED}, {OVERRIDING("debug,size"), .annotations = DEBUGGED}},
    {"override: one of two people is not listed", .stage = STAGE(NO_DEBUG),
     .list = "override.users", .judges = WHOLE_REQUEST, "ANNOTATION_DENIED",
     {OVERRIDING("debug"), .annotations = DEBUGGED},
     {.overriders = {"alice", "carol"}, .overridden = "debug", .annotations = DEBUGGED}},
    {"override: given without the permission for one repository", .stage = STAGE(NO_DEBUG),
     .judges = RELEASE, "ANNOTATION_DENIED", {OVERRIDING("debug"), .annotations = DEBUGGED},
     {OVERRIDING("debug"), .annotations = DEBUGGED,
         .before_request = take_right_away, .before_commit = give_right_back}},
    {"override: the permission for one repository was lost", .stage = STAGE(NO_DEBUG),
     .judges = RELEASE, "ANNOTATION_DENIED", {OVERRIDING("debug"), .annotations = DEBUGGED},
     {OVERRIDING("debug"), .annotations = DEBUGGED, .before_commit = take_right_away}},
    {"override: an account was deleted and created again", .stage = STAGE(NO_DEBUG),
     .judges = RELEASE, "ANNOTATION_DENIED", {OVERRIDING("debug"), .annotations = DEBUGGED},
     {OVERRIDING("debug"), .annotations = DEBUGGED, .before_commit = replace_alice}},
    {"override: of approvals, by the requester and the builder of one image",
     .stage = STAGE(JSON("id": "review", "type": "approvals", "rules": [{"min": 1}])),
     .judges = INDEX_AND_PLATFORMS, "APPROVALS_MISSING",
     {OVERRIDING("review"), .requester = "bob"}, {OVERRIDING("review"), .requester = "bob", .pusher = "alice"}},
    {"override: one image is also quarantined", .stage = STAGE(NO_DEBUG),
     .judges = INDEX_AND_PLATFORMS, "QUARANTINED",
     {OVERRIDING("debug"), .annotations = DEBUGGED}, {OVERRIDING("debug"), .before_commit = quarantine}},

    {"forward_only: one release was withdrawn", .stage = "{}", .is_forward_only = true,
     .judges = RELEASE, "WAS_WITHDRAWN",
     {.before_request = release_lower_as_stable}, {.before_request = release_and_withdraw}},
    {"forward_only: one was withdrawn, and the other gets only a warning", .stage = "{}", .is_forward_only = true,
     .judges = RELEASE, "WAS_WITHDRAWN", {.before_request = release_higher}, {.before_request = release_and_withdraw}},
    {"forward_only: one tag would move to a lower version", .stage = "{}", .is_forward_only = true,
     .judges = RELEASE, "OLDER_RELEASE", {.before_request = release_higher},
     {.before_request = release_higher_as_stable}},
    {"forward_only: overridden, but the permission for one repository was lost", .stage = STAGE(""),
     .is_forward_only = true,
     .judges = RELEASE, "WAS_WITHDRAWN", {OVERRIDING("history"), .before_request = release_and_withdraw},
     {OVERRIDING("history"), .before_request = release_and_withdraw, .before_commit = take_right_away}},
};
/* clang-format on */

constexpr size_t ROWS_N = sizeof rows / sizeof rows[0];

/* --- running a row ---------------------------------------------------------------------------- */

/* The members of the row's gate or stage. The caller owns them. */
static json_t *settings_of(const struct row *row)
{
    json_t *settings = json_loads(row->gate != NULL ? row->gate : row->stage, 0, NULL);

    if (settings == NULL) {
        fail_msg("%s: the settings are not JSON", row->name);
    }
    return settings;
}

/* A path leads through a list by its first entry. */
static json_t *find_list(json_t *value, const char *path)
{
    size_t size = strcspn(path, ".");

    value = json_object_getn(json_is_array(value) ? json_array_get(value, 0) : value, path, size);
    return path[size] == '\0' ? value : find_list(value, path + size + 1);
}

/* Moves the first of two entries to the end. The members of an object keep their order, too. */
static void reverse_list(const struct row *row, json_t *settings)
{
    json_t *list = find_list(settings, row->list), *first;
    char key[64];

    if (json_array_size(list) + json_object_size(list) != 2) {
        fail_msg("%s: %s must have two entries", row->name, row->list);
    }
    if (json_is_array(list)) {
        json_array_append(list, json_array_get(list, 0));
        json_array_remove(list, 0);
        return;
    }
    snprintf(key, sizeof key, "%s", json_object_iter_key(json_object_iter(list)));
    first = json_incref(json_object_get(list, key));
    json_object_del(list, key);
    json_object_set_new(list, key, first);
}

/* Returns false, and says why, if the trial does not end with the code; "": it commits. */
static bool ends_with(const struct row *row, bool is_reversed, const char *layout, const char *code)
{
    json_t *stage = settings_of(row);
    struct trial_result result;
    bool is_right;

    if (is_reversed) {
        reverse_list(row, stage);
    }
    if (row->gate != NULL) {
        json_object_set_new(stage, "id", json_string("g"));
        stage = json_pack("{s:[o]}", "gates", stage);
    }
    result = gate_trial(stage, row->is_forward_only, layout, &row->good, &row->bad);
    json_decref(stage);
    is_right = strcmp(result.code, code) == 0 &&
               (code[0] == '\0' ? result.is_committed && result.has_everything
                                : !result.is_committed && result.is_unchanged);
    if (!is_right) {
        print_error("%s%s, with %s: \"%s\" instead of \"%s\", and prod %s: %s\n", row->name,
                    is_reversed ? " (reversed)" : "", layout, result.code, code,
                    result.is_unchanged ? "is unchanged" : "has changed", result.text);
    }
    return is_right;
}

static size_t count_wrong_endings(const struct row *row, const char *const *list, const char *code)
{
    size_t n = 0;

    for (; *list != NULL; list++) {
        n += !ends_with(row, false, *list, code);
        n += row->list != NULL && !ends_with(row, true, *list, code);
    }
    return n;
}

static void test_release__enters_prod_if_everything_is_good(void **)
{
    size_t n_wrong = 0;

    for (const struct row *row = rows; row < rows + ROWS_N; row++) {
        n_wrong += count_wrong_endings(row, layouts[row->judges].committed, "");
    }
    assert_int_equal(n_wrong, 0);
}

static void test_release__stays_out_if_the_first_or_the_last_is_bad(void **)
{
    size_t n_wrong = 0;

    for (const struct row *row = rows; row < rows + ROWS_N; row++) {
        assert_string_not_equal(row->code, "");
        n_wrong += count_wrong_endings(row, layouts[row->judges].refused, row->code);
    }
    assert_int_equal(n_wrong, 0);
}

/* --- the table is complete -------------------------------------------------------------------- */

/* type NULL: a gate of any type. list NULL: with or without a list. */
static bool has_row(const char *type, const char *list)
{
    bool is_found = false;

    for (const struct row *row = rows; row < rows + ROWS_N && !is_found; row++) {
        json_t *settings = settings_of(row);

        is_found = row->gate != NULL &&
                   (type == NULL || strcmp(json_member_string(settings, "type"), type) == 0) &&
                   (list == NULL || (row->list != NULL && strcmp(row->list, list) == 0));
        json_decref(settings);
    }
    if (!is_found) {
        print_error("a row is missing for the type %s and the list %s\n",
                    type != NULL ? type : "(any)", list != NULL ? list : "(any)");
    }
    return is_found;
}

static void test_table__has_every_type_of_gate(void **)
{
    const char *const *members;
    const char *type;
    size_t n_missing = 0;

    for (size_t i = 0; (type = gate_type_at(i, &members)) != NULL; i++) {
        n_missing += !has_row(type, NULL);
    }
    assert_int_equal(n_missing, 0);
}

/* Counts the lists without a row, in the field and below it. A field of the type FORM_ANY counts as
 * a list, because each of them can be a list or a map. */
static size_t count_missing_lists(const char *type, const char *parent,
                                  const struct form_field *field)
{
    const struct form_field *inner;
    char path[128];
    size_t n = 0;

    assert_non_null(field);
    snprintf(path, sizeof path, "%s%s%s", parent, parent[0] != '\0' ? "." : "",
             form_api_name(field));
    if (field->type == FORM_TEXTS || field->type == FORM_OBJECTS || field->type == FORM_NAMED ||
        field->type == FORM_ANY) {
        n += !has_row(type, path);
    }
    /* The gates inside a gate have their own rows. */
    inner = field->fields != form_gate_fields ? field->fields : NULL;
    for (; inner != NULL && inner->name != NULL; inner++) {
        n += count_missing_lists(type, path, inner);
    }
    return n;
}

static size_t count_missing_members(const char *type, const char *const *members)
{
    size_t n = 0;

    for (; *members != NULL; members++) {
        n += count_missing_lists(type, "", form_field_find(form_gate_fields, *members));
    }
    return n;
}

static void test_table__has_every_list_in_the_settings_of_gates(void **)
{
    size_t n_missing = count_missing_members(NULL, gate_common_members);
    const char *const *members;
    const char *type;

    for (size_t i = 0; (type = gate_type_at(i, &members)) != NULL; i++) {
        n_missing += count_missing_members(type, members);
    }
    assert_int_equal(n_missing, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_table__has_every_type_of_gate),
        cmocka_unit_test(test_table__has_every_list_in_the_settings_of_gates),
        cmocka_unit_test(test_release__enters_prod_if_everything_is_good),
        cmocka_unit_test(test_release__stays_out_if_the_first_or_the_last_is_bad),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
