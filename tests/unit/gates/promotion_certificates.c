/* Signers whom a CA vouches for: chains, usages, identities, revocation and timestamps, good and
 * bad, in each format that carries them. */

#include "base/base64.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "promotion/evidence/evidence.h"
#include "promotion/evidence/facts.h"
#include "promotion/evidence/trust.h"
#include "promotion/evidence/trust_verify.h"
#include "tests/lib/x509_fixture.h"

#define MAIL "ci@acme.example"

enum stamp { STAMP_NONE, STAMP_GOOD, STAMP_OF_ANOTHER, STAMP_BY_A_STRANGER, STAMP_SHA1 };
enum crl { CRL_NONE, CRL_CLEAN, CRL_REVOKED, CRL_MIDDLE_REVOKED, CRL_OLD, CRL_OF_ROOT_ONLY };

/* Who signs, what comes with it, whom the trust knows; zeros: all is well. */
struct certified {
    struct x509_spec signer;
    const char *identity; /* Its entry; NULL: the mail address, without a login. */
    bool is_forged;       /* By a CA of the same names. */
    bool signs_other;     /* The key is not the certificate's. */
    enum stamp stamp;
    int stamp_days;
    enum crl crl;
    const char *code; /* NULL: believed. */
};

struct scene {
    struct evidence_fixture fixture;
    struct x509_pair root, middle, tsa, strange_root, strange_middle, strange_tsa;
};

static const struct x509_spec root_spec = {.name = "root", .is_ca = true, .to_days = 900};
static const struct x509_spec middle_spec = {.name = "middle", .is_ca = true, .to_days = 900};
static const struct x509_spec tsa_spec = {
    .name = "tsa", .extended = "critical,timeStamping", .from_days = -900, .to_days = 900};

static int setup(void **state)
{
    struct scene *scene = memory_zero(sizeof *scene);
    struct x509_spec old_root = root_spec, old_middle = middle_spec;

    old_root.from_days = old_middle.from_days = -900;
    evidence_setup(&scene->fixture);
    scene->root = x509_make(&old_root, NULL);
    scene->middle = x509_make(&old_middle, &scene->root);
    scene->tsa = x509_make(&tsa_spec, &scene->root);
    scene->strange_root = x509_make(&old_root, NULL);
    scene->strange_middle = x509_make(&old_middle, &scene->strange_root);
    scene->strange_tsa = x509_make(&tsa_spec, &scene->strange_root);
    *state = scene;
    return 0;
}

static int teardown(void **state)
{
    struct scene *scene = *state;
    struct x509_pair *pairs[] = {&scene->root,         &scene->middle,         &scene->tsa,
                                 &scene->strange_root, &scene->strange_middle, &scene->strange_tsa};

    for (size_t i = 0; i < sizeof pairs / sizeof pairs[0]; i++) {
        x509_release(pairs[i]);
    }
    evidence_teardown(&scene->fixture);
    free(scene);
    return 0;
}

static void set_text(json_t *object, const char *key, char *text)
{
    json_object_set_new(object, key, json_string(text));
    free(text);
}

static json_t *parse(const char *text)
{
    json_t *value = json_loads(text, 0, NULL);

    assert_non_null(value);
    return value;
}

/* Both lists that a chain of three needs, unless the case says otherwise. */
static char *make_crls(const struct scene *scene, const struct x509_pair *signer, enum crl how)
{
    char *of_root = x509_crl(&scene->root, how == CRL_MIDDLE_REVOKED ? &scene->middle : NULL, 30);
    char *of_middle =
        x509_crl(&scene->middle, how == CRL_REVOKED ? signer : NULL, how == CRL_OLD ? -1 : 5);
    size_t size = strlen(of_root) + strlen(of_middle) + 1;
    char *both = memory_alloc(size);

    snprintf(both, size, "%s%s", of_root, how == CRL_OF_ROOT_ONLY ? "" : of_middle);
    free(of_root);
    free(of_middle);
    return both;
}

static void make_trust(struct scene *scene, const struct x509_pair *signer,
                       const struct certified *how)
{
    json_t *document = scene->fixture.document, *root = json_object(), *tsa = json_object();
    const struct x509_pair *anchors[] = {&scene->root};

    set_text(root, "pem", x509_pem(anchors, 1));
    set_text(tsa, "pem", x509_pem(anchors, 1));
    if (how->crl != CRL_NONE) {
        set_text(root, "crls", make_crls(scene, signer, how->crl));
    }
    json_object_del(document, "keys");
    json_object_set_new(document, "roots", json_pack("{s:o}", "acme", root));
    json_object_set_new(document, "timestamps", json_pack("{s:o}", "tsa", tsa));
    json_object_set_new(document, "identities",
                        json_pack("{s:o}", "release",
                                  parse(how->identity != NULL
                                            ? how->identity
                                            : "{\"root\": \"acme\", \"subject\": \"" MAIL "\"}")));
}

static char *make_stamp(const struct scene *scene, const struct certified *how,
                        struct bytes signature)
{
    const struct x509_pair *by = how->stamp == STAMP_BY_A_STRANGER ? &scene->strange_tsa
                                                                   : &scene->tsa;

    return x509_stamp(by, how->stamp == STAMP_SHA1 ? EVP_sha1() : EVP_sha256(),
                      how->stamp == STAMP_OF_ANOTHER ? BYTES_LITERAL("another") : signature,
                      how->stamp_days, false);
}

static void add_stamp(const struct scene *scene, const struct certified *how, json_t *annotations)
{
    const char *text = json_member_string(annotations, "dev.cosignproject.cosign/signature");
    struct buffer signature;
    char *stamp, annotation[16384];

    buffer_init(&signature, 1024);
    assert_int_equal(base64_decode(bytes_of_string(text), BASE64_STANDARD, &signature), OK);
    stamp = make_stamp(scene, how, buffer_view(&signature));
    snprintf(annotation, sizeof annotation, "{\"SignedRFC3161Timestamp\":\"%s\"}", stamp);
    json_object_set_new(annotations, "dev.sigstore.cosign/rfc3161timestamp",
                        json_string(annotation));
    free(stamp);
    buffer_release(&signature);
}

/* A layer as cosign sign writes it with a certificate. */
static void sign(struct scene *scene, const struct x509_pair *signer, const struct certified *how)
{
    const struct x509_pair *chain[] = {how->is_forged ? &scene->strange_middle : &scene->middle,
                                       how->is_forged ? &scene->strange_root : &scene->root};
    EVP_PKEY *other = EVP_EC_gen("P-256");
    char *payload = payload_for(scene->fixture.subject_text);
    json_t *layer =
        fixture_cosign(&scene->fixture, how->signs_other ? other : signer->key, "SHA256", payload);
    json_t *annotations = json_object_get(layer, "annotations");

    set_text(annotations, "dev.sigstore.cosign/certificate", x509_pem(&signer, 1));
    set_text(annotations, "dev.sigstore.cosign/chain", x509_pem(chain, 2));
    if (how->stamp != STAMP_NONE) {
        add_stamp(scene, how, annotations);
    }
    free(payload);
    EVP_PKEY_free(other);
}

static void assert_answer(const struct evidence_facts *facts, const char *code)
{
    if (code != NULL) {
        assert_int_equal(facts->n_facts, 0);
        assert_int_equal(facts->n_refused, 1);
        assert_string_equal(facts->refused[0].refusal.code, code);
        return;
    }
    if (facts->n_refused > 0) {
        fail_msg("%s: %s", facts->refused[0].refusal.code, facts->refused[0].refusal.why.text);
    }
    assert_int_equal(facts->n_facts, 1);
    assert_int_equal(facts->facts[0].signer_kind, SIGNER_CERTIFICATE);
    assert_true(bytes_equal_string(facts->facts[0].signer, "release"));
}

static void certified(void **state, const struct certified *how)
{
    struct scene *scene = *state;
    struct x509_spec spec = how->signer;
    struct x509_pair signer;

    spec.name = spec.name == NULL ? "ci" : spec.name;
    spec.san = spec.san == NULL ? "email:" MAIL : spec.san;
    signer = x509_make(&spec, how->is_forged ? &scene->strange_middle : &scene->middle);
    make_trust(scene, &signer, how);
    sign(scene, &signer, how);
    x509_release(&signer);
    assert_int_equal(fixture_verify(&scene->fixture), OK);
    assert_answer(&scene->fixture.facts, how->code);
}

#define CERTIFIED(name, ...)                                                                       \
    static void test_certificate__##name(void **state)                                             \
    {                                                                                              \
        certified(state, &(const struct certified){__VA_ARGS__});                                  \
    }

#define LOGIN  "https://login.acme.example"
#define FLOW   "https://git.acme.example/shop/build.yml@main"
#define OLD    {.from_days = -400, .to_days = -300}
#define LOGGED {.login = LOGIN, .san = "URI:" FLOW}
#define BY_LOGIN(issuer, subject)                                                                  \
    "{\"root\": \"acme\", \"issuer\": \"" issuer "\", \"subject\": \"" subject "\"}"
#define BY_NAME(parts) "{\"root\": \"acme\", \"x509Subject\": {" parts "}}"

CERTIFIED(of_a_forged_ca_is_refused, .is_forged = true, .code = "CERTIFICATE_UNTRUSTED")
CERTIFIED(of_another_key_is_refused, .signs_other = true, .code = "SIGNATURE_INVALID")
CERTIFIED(that_ended_is_refused, .signer = OLD, .code = "CERTIFICATE_EXPIRED")
CERTIFIED(to_come_is_refused, .signer = {.from_days = 1, .to_days = 9},
          .code = "CERTIFICATE_NOT_YET_VALID")
CERTIFIED(that_ended_counts_with_a_timestamp, .signer = OLD, .stamp = STAMP_GOOD,
          .stamp_days = -350)
CERTIFIED(signed_after_its_end_is_refused, .signer = OLD, .stamp = STAMP_GOOD, .stamp_days = -200,
          .code = "CERTIFICATE_EXPIRED")
CERTIFIED(with_a_timestamp_of_another_signature, .signer = OLD, .stamp = STAMP_OF_ANOTHER,
          .stamp_days = -350, .code = "CERTIFICATE_EXPIRED")
CERTIFIED(with_a_timestamp_by_a_stranger, .signer = OLD, .stamp = STAMP_BY_A_STRANGER,
          .stamp_days = -350, .code = "CERTIFICATE_EXPIRED")
CERTIFIED(with_a_timestamp_by_sha1, .signer = OLD, .stamp = STAMP_SHA1, .stamp_days = -350,
          .code = "CERTIFICATE_EXPIRED")
CERTIFIED(with_a_timestamp_from_the_future, .signer = {.from_days = 1, .to_days = 9},
          .stamp = STAMP_GOOD, .stamp_days = 5, .code = "CERTIFICATE_NOT_YET_VALID")
CERTIFIED(for_servers_is_refused, .signer = {.extended = "serverAuth"}, .code = "CERTIFICATE_USAGE")
CERTIFIED(for_anything_is_refused, .signer = {.extended = "codeSigning,anyExtendedKeyUsage"},
          .code = "CERTIFICATE_USAGE")
CERTIFIED(without_extended_usage_is_refused, .signer = {.extended = ""},
          .code = "CERTIFICATE_USAGE")
CERTIFIED(that_may_not_sign_is_refused, .signer = {.usage = "keyAgreement"},
          .code = "CERTIFICATE_USAGE")
CERTIFIED(of_a_ca_does_not_sign,
          .signer = {.is_ca = true, .usage = "digitalSignature", .extended = "codeSigning"},
          .code = "CERTIFICATE_USAGE")
CERTIFIED(not_revoked_counts, .crl = CRL_CLEAN)
CERTIFIED(revoked_is_refused, .crl = CRL_REVOKED, .code = "CERTIFICATE_REVOKED")
CERTIFIED(revoked_is_refused_with_a_timestamp_too, .crl = CRL_REVOKED, .stamp = STAMP_GOOD,
          .stamp_days = -9, .code = "CERTIFICATE_REVOKED")
CERTIFIED(under_a_revoked_ca_is_refused, .crl = CRL_MIDDLE_REVOKED, .code = "CERTIFICATE_REVOKED")
CERTIFIED(with_an_old_list_is_refused, .crl = CRL_OLD, .code = "REVOCATION_LIST_EXPIRED")
CERTIFIED(without_its_list_is_refused, .crl = CRL_OF_ROOT_ONLY, .code = "REVOCATION_UNKNOWN")
CERTIFIED(of_a_stranger_is_refused, .signer = {.san = "email:eve@acme.example"},
          .code = "IDENTITY_UNTRUSTED")
CERTIFIED(with_two_names_is_refused, .signer = {.san = "email:eve@acme.example,email:" MAIL},
          .code = "IDENTITY_UNTRUSTED")
CERTIFIED(of_a_login_counts, .signer = LOGGED, .identity = BY_LOGIN(LOGIN, FLOW))
CERTIFIED(of_a_login_by_glob, .signer = LOGGED,
          .identity = BY_LOGIN(LOGIN, "https://git.acme.example/shop/*@main"))
CERTIFIED(of_a_login_by_part_is_refused, .signer = LOGGED,
          .identity = BY_LOGIN(LOGIN, "https://git.acme.example/shop"),
          .code = "IDENTITY_UNTRUSTED")
CERTIFIED(of_another_login_is_refused, .signer = LOGGED,
          .identity = BY_LOGIN("https://login.example", FLOW), .code = "IDENTITY_UNTRUSTED")
CERTIFIED(of_a_login_that_nobody_expects, .signer = {.login = LOGIN}, .code = "IDENTITY_UNTRUSTED")
CERTIFIED(by_its_subject, .identity = BY_NAME("\"O\": \"Acme\", \"CN\": \"ci\""))
CERTIFIED(by_another_subject, .identity = BY_NAME("\"O\": \"Acme\", \"CN\": \"c\""),
          .code = "IDENTITY_UNTRUSTED")
CERTIFIED(by_a_part_that_it_lacks, .identity = BY_NAME("\"O\": \"Acme\", \"C\": \"DE\""),
          .code = "IDENTITY_UNTRUSTED")
CERTIFIED(of_a_revoked_identity,
          .identity = "{\"root\": \"acme\", \"subject\": \"" MAIL "\", \"revoked\": true}",
          .code = "IDENTITY_REVOKED")
CERTIFIED(of_an_expired_identity,
          .identity = "{\"root\": \"acme\", \"subject\": \"" MAIL
                      "\", \"notAfter\": \"2026-01-01T00:00:00Z\"}",
          .code = "IDENTITY_EXPIRED")

static void test_certificate__says_who_and_until_when(void **state)
{
    struct scene *scene = *state;
    const struct certified how = {.signer = LOGGED, .identity = BY_LOGIN(LOGIN, FLOW)};
    const struct evidence_fact *fact;
    uint64_t day_ms = 86400000;

    certified(state, &how);
    fact = &scene->fixture.facts.facts[0];
    assert_true(bytes_equal_string(fact->issuer, LOGIN));
    assert_true(bytes_equal_string(fact->identity, FLOW));
    assert_int_equal(fact->valid_until_ms, NOW_MS + 10 * day_ms);
    assert_false(fact->has_unverified_extras);
    /* Once more by a new certificate: the same signer. */
    json_array_clear(scene->fixture.layers);
    evidence_facts_release(&scene->fixture.facts);
    certified(state, &how);
}

static void test_certificate__one_identity_with_two_keys_counts_once(void **state)
{
    struct scene *scene = *state;
    const struct certified how = {.code = NULL};
    const struct x509_spec spec = {.name = "ci", .san = "email:" MAIL};
    const struct evidence_filter all = {.predicate_type = ""};
    struct x509_pair first = x509_make(&spec, &scene->middle);
    struct x509_pair second = x509_make(&spec, &scene->middle);

    make_trust(scene, &first, &how);
    sign(scene, &first, &how);
    sign(scene, &second, &how);
    x509_release(&first);
    x509_release(&second);
    assert_int_equal(fixture_verify(&scene->fixture), OK);
    assert_int_equal(scene->fixture.facts.n_facts, 2);
    assert_int_equal(evidence_count_signers(scene->fixture.facts.facts, 2, &all), 1);
}

static void test_certificate__with_the_key_revoked_alone(void **state)
{
    struct scene *scene = *state;
    const struct certified how = {.code = NULL};
    const struct x509_spec spec = {.name = "ci", .san = "email:" MAIL};
    struct x509_pair signer = x509_make(&spec, &scene->middle);

    make_trust(scene, &signer, &how);
    json_object_set_new(scene->fixture.document, "keys", json_object());
    json_object_set_new(fixture_trust(&scene->fixture, "stolen", signer.key), "revoked",
                        json_true());
    sign(scene, &signer, &how);
    x509_release(&signer);
    assert_int_equal(fixture_verify(&scene->fixture), OK);
    assert_answer(&scene->fixture.facts, "KEY_REVOKED");
}

/* Seven certificates from the root to the signer: more than anybody needs. */
static void test_certificate__of_a_long_chain_is_refused(void **state)
{
    struct scene *scene = *state;
    const struct certified how = {.code = NULL};
    const struct x509_spec spec = {.name = "ci", .san = "email:" MAIL};
    struct x509_pair above[4], signer;
    const struct x509_pair *chain[4];
    json_t *root;

    for (size_t i = 0; i < 4; i++) {
        struct x509_spec ca = {.name = (const char *const[]){"a", "b", "c", "d"}[i], .is_ca = true};

        above[i] = x509_make(&ca, i == 0 ? &scene->middle : &above[i - 1]);
        chain[i] = &above[i];
    }
    signer = x509_make(&spec, &above[3]);
    make_trust(scene, &signer, &how);
    root = json_object_get(json_object_get(scene->fixture.document, "roots"), "acme");
    chain[0] = &scene->root;
    chain[1] = &above[0];
    chain[2] = &above[1];
    chain[3] = &above[2];
    set_text(root, "pem", x509_pem(chain, 4));
    sign(scene, &signer, &how);
    chain[0] = &scene->middle;
    chain[1] = &above[3];
    set_text(json_object_get(json_array_get(scene->fixture.layers, 0), "annotations"),
             "dev.sigstore.cosign/chain", x509_pem(chain, 2));
    x509_release(&signer);
    for (size_t i = 0; i < 4; i++) {
        x509_release(&above[i]);
    }
    assert_int_equal(fixture_verify(&scene->fixture), OK);
    assert_answer(&scene->fixture.facts, "CERTIFICATE_INVALID");
}

/* A bundle has the signer's certificate alone; the rest is in the trust. */
static void test_bundle__with_a_certificate_and_a_timestamp(void **state)
{
    struct scene *scene = *state;
    const struct certified how = {.stamp = STAMP_GOOD, .stamp_days = -350};
    const struct x509_spec spec = {
        .name = "ci", .san = "email:" MAIL, .from_days = -400, .to_days = -300};
    const struct x509_pair *cas[] = {&scene->root, &scene->middle};
    struct x509_pair signer = x509_make(&spec, &scene->middle);
    char *signature = sign_base64(signer.key, "SHA256", bytes_of_string(subject_manifest));
    char *certificate = x509_base64(&signer), *stamp;
    struct buffer raw;

    make_trust(scene, &signer, &how);
    set_text(json_object_get(json_object_get(scene->fixture.document, "roots"), "acme"), "pem",
             x509_pem(cas, 2));
    buffer_init(&raw, 1024);
    assert_int_equal(base64_decode(bytes_of_string(signature), BASE64_STANDARD, &raw), OK);
    stamp = make_stamp(scene, &how, buffer_view(&raw));
    fixture_layer(&scene->fixture, BUNDLE,
                  json_pack("{s:s,s:{s:{s:s},s:{s:[{s:s}]}},s:{s:s}}", "mediaType", BUNDLE,
                            "verificationMaterial", "certificate", "rawBytes", certificate,
                            "timestampVerificationData", "rfc3161Timestamps", "signedTimestamp",
                            stamp, "messageSignature", "signature", signature));
    buffer_release(&raw);
    free(signature);
    free(certificate);
    free(stamp);
    x509_release(&signer);
    assert_int_equal(fixture_verify(&scene->fixture), OK);
    assert_answer(&scene->fixture.facts, NULL);
    assert_int_equal(scene->fixture.facts.facts[0].valid_until_ms, 0);
}

/* Older versions of cosign attest have the envelope stamped, not the signature in it. */
static void test_attestation__with_a_certificate_and_a_timestamp(void **state)
{
    struct scene *scene = *state;
    const struct certified how = {.stamp = STAMP_GOOD, .stamp_days = -350};
    const struct x509_spec spec = {
        .name = "ci", .san = "email:" MAIL, .from_days = -400, .to_days = -300};
    struct x509_pair signer = x509_make(&spec, &scene->middle);
    const struct x509_pair *chain[] = {&signer, &scene->middle};
    char *text = statement_for(scene->fixture.subject_text + 7, "https://example.com/v1", "{}");
    json_t *annotations = json_object();
    char *stamp, annotation[16384];

    make_trust(scene, &signer, &how);
    fixture_layer(&scene->fixture, DSSE, make_envelope(text, &signer.key, 1));
    stamp = make_stamp(scene, &how, scene->fixture.blobs[scene->fixture.n_blobs - 1]);
    snprintf(annotation, sizeof annotation, "{\"SignedRFC3161Timestamp\":\"%s\"}", stamp);
    json_object_set_new(annotations, "dev.sigstore.cosign/rfc3161timestamp",
                        json_string(annotation));
    set_text(annotations, "dev.sigstore.cosign/certificate", x509_pem(chain, 1));
    set_text(annotations, "dev.sigstore.cosign/chain", x509_pem(chain + 1, 1));
    json_object_set_new(json_array_get(scene->fixture.layers, 0), "annotations", annotations);
    free(stamp);
    free(text);
    x509_release(&signer);
    assert_int_equal(fixture_verify(&scene->fixture), OK);
    assert_answer(&scene->fixture.facts, NULL);
}

/* Each is wrong in one thing. */
static void test_trust__bad_documents_are_refused(void **state)
{
    static const struct {
        const char *member, *id, *entry;
    } bad[] = {
        {"identities", "release", "{\"root\": \"other\", \"subject\": \"a\"}"},
        {"identities", "release", "{\"root\": \"acme\"}"},
        {"identities", "release", BY_NAME("\"C\": \"DE\"")},
        {"identities", "release", BY_NAME("\"mail\": \"a\"")},
        {"roots", "acme", "{\"pem\": \"\"}"},
        {"roots", "acme", "{\"pem\": \"-----BEGIN CERTIFICATE-----\"}"},
        {"roots", "acme", "{}"},
        {"timestamps", "tsa", "{\"pem\": \"x\", \"crls\": \"x\"}"},
        {"keys", "release", "{\"pem\": \"x\"}"},
    };
    struct scene *scene = *state;
    const struct certified how = {.code = NULL};
    struct reason why;
    struct trust *trust;

    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        make_trust(scene, &scene->tsa, &how);
        assert_int_equal(trust_open(scene->fixture.document, 1, &trust, &why), OK);
        trust_free(trust);
        if (i == sizeof bad / sizeof bad[0] - 1) {
            json_object_set_new(scene->fixture.document, "keys", json_object());
        }
        json_object_set_new(json_object_get(scene->fixture.document, bad[i].member), bad[i].id,
                            parse(bad[i].entry));
        assert_int_equal(trust_open(scene->fixture.document, 1, &trust, &why), ERROR_INVALID);
    }
}

/* A signer's certificate is no root, and one CA has one id. */
static void test_trust__roots_are_cas_and_distinct(void **state)
{
    struct scene *scene = *state;
    const struct certified how = {.code = NULL};
    const struct x509_spec spec = {.name = "alone"};
    struct x509_pair alone = x509_make(&spec, NULL);
    const struct x509_pair *pairs[] = {&alone, &scene->root};
    struct reason why;
    struct trust *trust;

    for (size_t i = 0; i < 2; i++) {
        json_t *root = json_object();

        make_trust(scene, &alone, &how);
        set_text(root, "pem", x509_pem(&pairs[i], 1));
        json_object_set_new(json_object_get(scene->fixture.document, "roots"), "again", root);
        assert_int_equal(trust_open(scene->fixture.document, 1, &trust, &why), ERROR_INVALID);
        assert_non_null(strstr(why.text, i == 0 ? "is not a CA" : "the same authority"));
    }
    x509_release(&alone);
}

#define T(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(test_certificate__of_a_forged_ca_is_refused),
        T(test_certificate__of_another_key_is_refused),
        T(test_certificate__that_ended_is_refused),
        T(test_certificate__to_come_is_refused),
        T(test_certificate__that_ended_counts_with_a_timestamp),
        T(test_certificate__signed_after_its_end_is_refused),
        T(test_certificate__with_a_timestamp_of_another_signature),
        T(test_certificate__with_a_timestamp_by_a_stranger),
        T(test_certificate__with_a_timestamp_by_sha1),
        T(test_certificate__with_a_timestamp_from_the_future),
        T(test_certificate__for_servers_is_refused),
        T(test_certificate__for_anything_is_refused),
        T(test_certificate__without_extended_usage_is_refused),
        T(test_certificate__that_may_not_sign_is_refused),
        T(test_certificate__of_a_ca_does_not_sign),
        T(test_certificate__not_revoked_counts),
        T(test_certificate__revoked_is_refused),
        T(test_certificate__revoked_is_refused_with_a_timestamp_too),
        T(test_certificate__under_a_revoked_ca_is_refused),
        T(test_certificate__with_an_old_list_is_refused),
        T(test_certificate__without_its_list_is_refused),
        T(test_certificate__of_a_stranger_is_refused),
        T(test_certificate__with_two_names_is_refused),
        T(test_certificate__of_a_login_counts),
        T(test_certificate__of_a_login_by_glob),
        T(test_certificate__of_a_login_by_part_is_refused),
        T(test_certificate__of_another_login_is_refused),
        T(test_certificate__of_a_login_that_nobody_expects),
        T(test_certificate__by_its_subject),
        T(test_certificate__by_another_subject),
        T(test_certificate__by_a_part_that_it_lacks),
        T(test_certificate__of_a_revoked_identity),
        T(test_certificate__of_an_expired_identity),
        T(test_certificate__says_who_and_until_when),
        T(test_certificate__one_identity_with_two_keys_counts_once),
        T(test_certificate__with_the_key_revoked_alone),
        T(test_certificate__of_a_long_chain_is_refused),
        T(test_bundle__with_a_certificate_and_a_timestamp),
        T(test_attestation__with_a_certificate_and_a_timestamp),
        T(test_trust__bad_documents_are_refused),
        T(test_trust__roots_are_cas_and_distinct),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
