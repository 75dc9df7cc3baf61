/* What doctor says about a trusted_root.json that is out of date. */

#include "base/clock.h"
#include "cli/doctor/findings.h"
#include "cli/doctor/trusted_roots.h"
#include "tests/lib/x509_fixture.h"

constexpr long DAY_S = 24 * 3600;

/* The days from now until the entry and its certificate end; 0: the entry has no end. */
struct listed {
    const char *uri;
    int days, certificate_days;
};

static json_t *entry_of(struct listed listed)
{
    struct x509_pair ca = x509_make(&(struct x509_spec){.name = "ca", .is_ca = true}, NULL);
    long now_s = (long)(clock_wall_ms() / 1000);
    char end[CLOCK_TEXT_MAX], *der;
    json_t *entry;

    ASN1_TIME_set(X509_getm_notAfter(ca.certificate), now_s + listed.certificate_days * DAY_S);
    CHECK(X509_sign(ca.certificate, ca.key, EVP_sha256()) > 0);
    der = x509_base64(&ca);
    clock_format((uint64_t)(now_s + listed.days * DAY_S) * 1000, end);
    entry = json_pack("{s:s, s:{s:[{s:s}]}, s:{s:s, s:s*}}", "uri", listed.uri, "certChain",
                      "certificates", "rawBytes", der, "validFor", "start", "2001-01-01T00:00:00Z",
                      "end", listed.days == 0 ? NULL : end);
    free(der);
    x509_release(&ca);
    return entry;
}

static void test_doctor__warns_of_a_root_without_a_current_ca(void **)
{
    static const struct {
        struct listed first, second;
        const char *words; /* NULL: no finding. */
    } rows[] = {
        {{"a", -5, 99}, {"a", 0, 99}, NULL},
        {{"a", 0, 99}, {"b", -5, -5}, NULL},
        {{"a", 0, -5}, {"a", 0, 99}, NULL},
        {{"a", -9, 99}, {"a", -5, 99}, "valid now"},
        {{"a", -9, 99}, {"a", 29, 99}, "valid in 30 days"},
        {{"a", 0, 29}, {"b", 0, 99}, "valid in 30 days"},
        {{"a", 0, 99}, {"b", 0, -5}, "valid now"},
    };
    static struct findings found;

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        json_t *answer = json_pack("{s:[{}, {s:s, s:{s:{s:{}, s:{s:{s:[o,o]}}}}}]}", "pipelines",
                                   "name", "shop", "document", "roots", "own", "sigstore",
                                   "trustedRoot", "certificateAuthorities", entry_of(rows[i].first),
                                   entry_of(rows[i].second));

        found.n = 0;
        trusted_roots_find(answer, &found);
        assert_int_equal(findings_count(&found), rows[i].words != NULL);
        if (rows[i].words != NULL) {
            assert_non_null(strstr(found.list[0].what, "shop, the trusted_root of sigstore"));
            assert_non_null(strstr(found.list[0].what, rows[i].words));
        }
        json_decref(answer);
    }
}

static json_t *promotion_of(const char *pipeline, const char *reason)
{
    return json_pack("{s:s, s:[{}, {s:s}]}", "pipeline", pipeline, "gates", "reason", reason);
}

static void test_doctor__names_each_pipeline_with_such_a_refusal_once(void **)
{
    const char *stale = "the CA " REFUSAL_STALE_ROOT " of sigstore";
    json_t *answer = json_pack("{s:[o,o,o,o]}", "promotions", promotion_of("shop", stale),
                               promotion_of("blog", "it is not signed"),
                               promotion_of("shop", stale), promotion_of("bank", stale));
    static struct findings found;

    trusted_root_refusals_find(answer, &found);
    assert_int_equal(findings_count(&found), 2);
    assert_non_null(strstr(found.list[0].what, "pipeline shop may be out of date"));
    assert_non_null(strstr(found.list[1].what, "pipeline bank may be out of date"));
    json_decref(answer);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_doctor__warns_of_a_root_without_a_current_ca),
        cmocka_unit_test(test_doctor__names_each_pipeline_with_such_a_refusal_once),
    };

    return cmocka_run_group_tests_name("cli/doctor_trusted_roots", tests, NULL, NULL);
}
