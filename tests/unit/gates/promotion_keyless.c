/* Keyless signatures: certificates without a subject, and Sigstore's trusted_root.json. */

#include "base/base64.h"
#include "base/clock.h"
#include "base/json.h"
#include "base/memory.h"
#include "promotion/evidence/facts.h"
#include "promotion/evidence/pem.h"
#include "promotion/evidence/trust_verify.h"
#include "tests/lib/x509_fixture.h"

#define WORKFLOW                                                                                   \
    "https://github.com/acme-corporation/shop-checkout-service/.github/workflows/"                 \
    "build-sign-and-publish-container-images.yml@refs/heads/release/2026-spring-campaign"
#define LOGIN "https://token.actions.githubusercontent.com"
constexpr uint64_t DAY_MS = 24 * 3600 * 1000;

/* As GitHub's: chains of one root, each for its time. The signer's certificate has ended. */
struct scene {
    struct evidence_fixture fixture;
    struct x509_pair root, old_ca, new_ca, old_tsa, new_tsa, signer;
    int other_days;     /* Another timestamp of this day comes first; 0: none. */
    bool has_old_stamp; /* A timestamp of the retired authority comes first. */
};

/* The validFor between these days from now; to_days 0: without an end. */
static json_t *valid_for(int from_days, int to_days)
{
    char start[CLOCK_TEXT_MAX], end[CLOCK_TEXT_MAX];

    clock_format(NOW_MS - (uint64_t)-from_days * DAY_MS, start);
    clock_format(NOW_MS - (uint64_t)-to_days * DAY_MS, end);
    return json_pack("{s:s, s:s*}", "start", start, "end", to_days != 0 ? end : NULL);
}

/* anchor: NULL for a chain of one. */
static json_t *chain_of(const struct x509_pair *first, const struct x509_pair *anchor, json_t *time)
{
    const struct x509_pair *pairs[] = {first, anchor, NULL};
    json_t *list = json_array();

    for (size_t i = 0; pairs[i] != NULL; i++) {
        char *der = x509_base64(pairs[i]);

        json_array_append_new(list, json_pack("{s:s}", "rawBytes", der));
        free(der);
    }
    return json_pack("{s:{s:o}, s:o}", "certChain", "certificates", list, "validFor", time);
}

static json_t *trusted_root(const struct scene *scene)
{
    return json_object_get(
        json_object_get(json_object_get(scene->fixture.document, "roots"), "sigstore"),
        "trustedRoot");
}

static json_t *entry_of(const struct scene *scene, const char *list, size_t i)
{
    return json_array_get(json_object_get(trusted_root(scene), list), i);
}

static int setup(void **state)
{
    struct x509_spec ca = {.name = "root", .is_ca = true, .from_days = -900, .to_days = 900};
    struct x509_spec tsa = {
        .name = "tsa", .extended = "critical,timeStamping", .from_days = -900, .to_days = 900};
    const struct x509_spec signer = {
        .san = "critical,URI:" WORKFLOW, .login = LOGIN, .from_days = -400, .to_days = -300};
    struct scene *scene = memory_zero(sizeof *scene);
    json_t *root;

    evidence_setup(&scene->fixture);
    scene->root = x509_make(&ca, NULL);
    ca.name = "old";
    scene->old_ca = x509_make(&ca, &scene->root);
    ca.name = "new";
    scene->new_ca = x509_make(&ca, &scene->root);
    scene->old_tsa = x509_make(&tsa, &scene->root);
    scene->new_tsa = x509_make(&tsa, &scene->root);
    scene->signer = x509_make(&signer, &scene->new_ca);
    root = json_pack(
        "{s:s, s:[o,o], s:[o,o]}", "mediaType",
        "application/vnd.dev.sigstore.trustedroot+json;version=0.1", "certificateAuthorities",
        chain_of(&scene->old_ca, &scene->root, valid_for(-900, -500)),
        chain_of(&scene->new_ca, &scene->root, valid_for(-500, 0)), "timestampAuthorities",
        chain_of(&scene->old_tsa, &scene->root, valid_for(-900, -500)),
        chain_of(&scene->new_tsa, &scene->root, valid_for(-500, 0)));
    json_decref(scene->fixture.document);
    scene->fixture.document = json_pack("{s:{s:{s:s, s:s, s:s}}, s:{s:{s:o}}}", "identities",
                                        "release", "root", "sigstore", "issuer", LOGIN, "subject",
                                        WORKFLOW, "roots", "sigstore", "trustedRoot", root);
    *state = scene;
    return 0;
}

static int teardown(void **state)
{
    struct scene *scene = *state;
    struct x509_pair *pairs[] = {&scene->root,    &scene->old_ca,  &scene->new_ca,
                                 &scene->old_tsa, &scene->new_tsa, &scene->signer};

    for (size_t i = 0; i < sizeof pairs / sizeof pairs[0]; i++) {
        x509_release(pairs[i]);
    }
    evidence_teardown(&scene->fixture);
    free(scene);
    return 0;
}

static void add_stamp(struct verification_material *verification, const struct x509_pair *tsa,
                      struct bytes signature, int days)
{
    char *text = x509_stamp(tsa, EVP_sha256(), signature, days, false);

    assert_int_equal(base64_decode(bytes_of_string(text), BASE64_STANDARD,
                                   &verification->timestamps[verification->n_timestamps++]),
                     OK);
    free(text);
}

/* Verify a signature that brings its intermediate CA, and a timestamp of 350 days ago unless tsa is
 * NULL. The code is "" if it counts. */
static struct refusal verify(struct scene *scene, const struct x509_pair *tsa)
{
    const struct x509_pair *chain[] = {&scene->signer, &scene->new_ca};
    struct signature_claim claim = {.message = BYTES_LITERAL("message")};
    char *pem = x509_pem(chain, 2), *text = sign_base64(scene->signer.key, "SHA256", claim.message);
    struct refusal refusal = {.code = ""};
    struct buffer signature;
    struct verification_material verification;
    struct signer signer;
    struct trust *trust;

    material_init(&verification);
    buffer_init(&signature, 1024);
    assert_int_equal(base64_decode(bytes_of_string(text), BASE64_STANDARD, &signature), OK);
    assert_int_equal(material_add_pem(&verification, bytes_of_string(pem), &refusal), OK);
    claim.signature = buffer_view(&signature);
    claim.verification = &verification;
    if (scene->has_old_stamp) {
        add_stamp(&verification, &scene->old_tsa, claim.signature, -350);
    }
    if (scene->other_days != 0) {
        add_stamp(&verification, tsa, claim.signature, scene->other_days);
    }
    if (tsa != NULL) {
        add_stamp(&verification, tsa, claim.signature, -350);
    }
    assert_int_equal(trust_open(scene->fixture.document, 1, &trust, NULL), OK);
    if (trust_verify(trust, &claim, NOW_MS, &signer, &refusal) == OK) {
        assert_string_equal(signer.identity, WORKFLOW);
        refusal.code = "";
    }
    trust_free(trust);
    material_release(&verification);
    buffer_release(&signature);
    free(text);
    free(pem);
    return refusal;
}

static void assert_code(struct scene *scene, const struct x509_pair *tsa, const char *code)
{
    struct refusal refusal = verify(scene, tsa);

    assert_string_equal(refusal.code, code);
}

static void test_keyless__a_trusted_root_has_several_chains_of_one_authority(void **state)
{
    struct scene *scene = *state;

    assert_code(scene, &scene->new_tsa, "");
    /* The anchor of a chain may be an intermediate CA. */
    json_array_set_new(json_object_get(trusted_root(scene), "certificateAuthorities"), 1,
                       chain_of(&scene->new_ca, NULL, valid_for(-500, 0)));
    assert_code(scene, &scene->new_tsa, "");
}

/* Even though another chain of the same root is valid, and the signature brings its CA. */
static void test_keyless__authorities_count_only_in_their_time(void **state)
{
    struct scene *scene = *state;

    assert_code(scene, &scene->old_tsa, "TIMESTAMP_UNTRUSTED");
    json_object_set_new(entry_of(scene, "certificateAuthorities", 0), "validFor",
                        valid_for(-900, 0));
    json_object_set_new(entry_of(scene, "certificateAuthorities", 1), "validFor",
                        valid_for(-500, -351));
    assert_code(scene, &scene->new_tsa, "AUTHORITY_NOT_VALID");
    json_object_set_new(entry_of(scene, "certificateAuthorities", 1), "validFor",
                        valid_for(-349, 0));
    assert_code(scene, &scene->new_tsa, "AUTHORITY_NOT_VALID");
    json_object_set_new(entry_of(scene, "certificateAuthorities", 1), "validFor",
                        valid_for(-350, -350));
    assert_code(scene, &scene->new_tsa, "");
}

static void test_keyless__refusals_name_the_signer_and_the_remedy(void **state)
{
    struct scene *scene = *state;
    struct refusal refusal = verify(scene, NULL);

    assert_non_null(strstr(refusal.why.text, "the certificate of " WORKFLOW " ended at"));
    assert_true(bytes_ends_with(bytes_of_string(refusal.why.text),
                                bytes_of_string("outlive the certificate")));
    json_object_set_new(
        json_object_get(json_object_get(scene->fixture.document, "identities"), "release"),
        "subject", json_string("https://github.com/other/**"));
    refusal = verify(scene, &scene->new_tsa);
    assert_non_null(strstr(refusal.why.text, WORKFLOW " (login: " LOGIN ")"));
    assert_true(
        bytes_ends_with(bytes_of_string(refusal.why.text), bytes_of_string("if it may sign")));
}

static void test_keyless__faults_of_a_trusted_root_are_named(void **state)
{
    static const struct {
        const char *member, *value, *words;
    } cases[] = {
        {"mediaType", "\"application/vnd.dev.sigstore.signingconfig.v0.2+json\"", "mediaType"},
        {"certificateAuthorities", "[]", "certificateAuthorities must be a list of 1"},
        {"certificateAuthorities", "[{}]", "certificateAuthorities[0]: certChain has no"},
        {"certificateAuthorities", "[{\"certChain\":{\"certificates\":[{\"rawBytes\":\"AAAA\"}]}}]",
         "readable"},
        {"timestampAuthorities", "[{\"validFor\":{\"end\":\"soon\"}}]", "validFor"},
        {"tlogs", "[{\"publicKey\":{\"rawBytes\":\"?\"}}]", "tlogs[0]: rawBytes"},
        {"tlogs", "[{\"publicKey\":{\"rawBytes\":\"AAAA\"}}]", "publicKey cannot be read"},
        {"tlogs", "{}", "tlogs must be a list"},
    };
    struct scene *scene = *state;
    json_t *good = json_deep_copy(trusted_root(scene));

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct reason why = {""};
        struct trust *trust;

        json_object_clear(trusted_root(scene));
        json_object_update(trusted_root(scene), good);
        json_object_set_new(trusted_root(scene), cases[i].member,
                            json_loads(cases[i].value, JSON_DECODE_ANY, NULL));
        assert_int_equal(trust_open(scene->fixture.document, 1, &trust, &why), ERROR_INVALID);
        if (strstr(why.text, cases[i].words) == NULL) {
            fail_msg("case %zu: %s", i, why.text);
        }
    }
    json_decref(good);
}

static void test_keyless__a_timestamp_counts_after_one_that_does_not(void **state)
{
    struct scene *scene = *state;

    scene->has_old_stamp = true;
    assert_code(scene, NULL, "TIMESTAMP_UNTRUSTED");
    assert_code(scene, &scene->new_tsa, "");
}

static void test_keyless__every_proven_time_must_fit(void **state)
{
    static const struct {
        int days;
        const char *code;
    } rows[] = {
        {-450, "CERTIFICATE_NOT_YET_VALID"}, {-390, "AUTHORITY_NOT_VALID"}, {-360, ""}, {-340, ""},
        {-310, "AUTHORITY_NOT_VALID"},       {-200, "CERTIFICATE_EXPIRED"}};
    struct scene *scene = *state;

    json_object_set_new(entry_of(scene, "certificateAuthorities", 1), "validFor",
                        valid_for(-380, -320));
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        scene->other_days = rows[i].days;
        assert_code(scene, &scene->new_tsa, rows[i].code);
    }
}

static void test_keyless__an_unknown_ca_names_the_trusted_root_that_it_fits(void **state)
{
    struct x509_pair ca = x509_make(&(struct x509_spec){.name = "acme", .is_ca = true}, NULL);
    struct x509_pair former = x509_make(&(struct x509_spec){.name = "new", .is_ca = true}, NULL);
    char *pem = x509_pem(&(const struct x509_pair *){&ca}, 1);
    struct scene *scene = *state;
    struct refusal refusal;

    json_array_set_new(json_object_get(trusted_root(scene), "certificateAuthorities"), 1,
                       chain_of(&former, NULL, valid_for(-500, 0)));
    json_object_set_new(scene->fixture.document, "roots",
                        json_pack("{s:{s:s}, s:{s:O}}", "acme", "pem", pem, "sigstore",
                                  "trustedRoot", trusted_root(scene)));
    refusal = verify(scene, NULL);
    assert_string_equal(refusal.code, "CERTIFICATE_UNTRUSTED");
    assert_non_null(strstr(refusal.why.text, REFUSAL_STALE_ROOT " of sigstore"));
    free(pem);
    x509_release(&ca);
    x509_release(&former);
}

static void test_keyless__each_timestamp_authority_has_its_own_ca(void **state)
{
    const struct x509_spec ca_spec = {.name = "b", .is_ca = true, .from_days = -900, .to_days = 9};
    const struct x509_spec tsa_spec = {
        .name = "tsa", .extended = "critical,timeStamping", .from_days = -900, .to_days = 9};
    struct x509_pair ca = x509_make(&ca_spec, NULL), tsa = x509_make(&tsa_spec, &ca);
    struct scene *scene = *state;

    assert_code(scene, &tsa, "TIMESTAMP_UNTRUSTED");
    json_array_append_new(json_object_get(trusted_root(scene), "timestampAuthorities"),
                          chain_of(&tsa, &ca, valid_for(-500, 0)));
    assert_code(scene, &tsa, "");
    x509_release(&tsa);
    x509_release(&ca);
}

static void test_keyless__a_list_has_at_most_64_entries(void **state)
{
    struct scene *scene = *state;
    json_t *list = json_object_get(trusted_root(scene), "timestampAuthorities");
    struct trust *trust;

    while (json_array_size(list) < 64) {
        json_array_append_new(list, chain_of(&scene->new_tsa, NULL, valid_for(-500, 0)));
    }
    assert_int_equal(trust_open(scene->fixture.document, 1, &trust, NULL), OK);
    trust_free(trust);
    json_array_append(list, json_array_get(list, 0));
    assert_int_equal(trust_open(scene->fixture.document, 1, &trust, NULL), ERROR_INVALID);
}

static void test_keyless__the_chains_of_a_trusted_root_may_follow_another_root(void **state)
{
    struct x509_pair ca = x509_make(&(struct x509_spec){.name = "acme", .is_ca = true}, NULL);
    char *pem = x509_pem(&(const struct x509_pair *){&ca}, 1);
    struct scene *scene = *state;

    json_object_set_new(scene->fixture.document, "roots",
                        json_pack("{s:{s:s}, s:{s:O}}", "acme", "pem", pem, "sigstore",
                                  "trustedRoot", trusted_root(scene)));
    assert_code(scene, &scene->new_tsa, "");
    free(pem);
    x509_release(&ca);
}

#define T(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(test_keyless__a_trusted_root_has_several_chains_of_one_authority),
        T(test_keyless__authorities_count_only_in_their_time),
        T(test_keyless__refusals_name_the_signer_and_the_remedy),
        T(test_keyless__faults_of_a_trusted_root_are_named),
        T(test_keyless__a_timestamp_counts_after_one_that_does_not),
        T(test_keyless__every_proven_time_must_fit),
        T(test_keyless__an_unknown_ca_names_the_trusted_root_that_it_fits),
        T(test_keyless__each_timestamp_authority_has_its_own_ca),
        T(test_keyless__a_list_has_at_most_64_entries),
        T(test_keyless__the_chains_of_a_trusted_root_may_follow_another_root),
    };

    return cmocka_run_group_tests_name("promotion/keyless", tests, NULL, NULL);
}
