/* Which identities a certificate of a CI run has, and whether its provenance agrees with it. */

#include "base/json.h"
#include "promotion/evidence/evidence.h"
#include "promotion/evidence/trust.h"
#include "promotion/evidence/trust_verify.h"
#include "tests/lib/quoted_json.h"
#include "tests/lib/x509_fixture.h"

#include <string.h>

#define GITHUB   "https://token.actions.githubusercontent.com"
#define SHOP     "https://github.com/acme/shop"
#define WORKFLOW "https://github.com/acme/ci/.github/workflows/build.yml@refs/tags/v1"
#define COMMIT   "1a2b3c4d5e6f1a2b3c4d5e6f1a2b3c4d5e6f1a2b"
#define OTHERS                                                                                     \
    "9=" WORKFLOW " 11=github-hosted 13=" COMMIT " 15=15 16=https://github.com/acme 17=17 20=push"
#define MAIN    "12=" SHOP " 14=refs/heads/main " OTHERS
#define SIGN    "https://sigstore.dev/cosign/sign/v1"
#define SLSA_1  "https://slsa.dev/provenance/v1"
#define SLSA_02 "https://slsa.dev/provenance/v0.2"

struct signing {
    const char *claims;           /* As in struct x509_spec. */
    const char *identities;       /* Quoted JSON. Each gets the root, and the issuer. */
    const char *type, *predicate; /* NULL: a plain signature. */
    const char *san, *issuer;     /* NULL: those of GitHub's workflow. */
    bool is_below_level_12;
};

static void add_trust(json_t *document, const struct x509_pair *root, const char *identities,
                      const char *issuer)
{
    json_t *all = quoted_json(identities), *identity;
    char *pem = x509_pem(&root, 1);
    const char *id;

    json_object_foreach(all, id, identity)
    {
        json_object_update_new(identity, json_pack("{s:s, s:s}", "root", "ca", "issuer", issuer));
    }
    json_object_del(document, "keys");
    json_object_update_new(
        document, json_pack("{s:o, s:{s:{s:s}}}", "identities", all, "roots", "ca", "pem", pem));
    free(pem);
}

/* The names under which the statement counts, with a '~' if one expires before the certificate. If
 * there is none, it writes the refusal. */
static void verify(const struct signing *how, char *out, size_t size)
{
    const char *issuer = how->issuer != NULL ? how->issuer : GITHUB;
    struct x509_pair root = x509_make(&(struct x509_spec){.name = "ca", .is_ca = true}, NULL);
    struct x509_pair leaf =
        x509_make(&(struct x509_spec){.san = how->san != NULL ? how->san : "critical,URI:" WORKFLOW,
                                      .login = issuer,
                                      .claims = how->claims},
                  &root);
    json_t *predicate = quoted_json(how->predicate != NULL ? how->predicate : "{}");
    char *text = json_dumps(predicate, 0), *der = x509_base64(&leaf), *statement;
    struct evidence_fixture fixture;
    size_t used = 0;

    evidence_setup(&fixture);
    add_trust(fixture.document, &root, how->identities, issuer);
    statement = statement_for(fixture.subject_text + strlen("sha256:"),
                              how->type != NULL ? how->type : SIGN, text);
    fixture_layer(&fixture, BUNDLE,
                  json_pack("{s:s, s:o, s:{s:{s:s}}}", "mediaType", BUNDLE, "dsseEnvelope",
                            make_envelope(statement, &leaf.key, 1), "verificationMaterial",
                            "certificate", "rawBytes", der));
    if (how->is_below_level_12) {
        assert_int_equal(trust_open(fixture.document, 1, &fixture.opened, NULL), OK);
        fixture.opened->verifier_revision = EVIDENCE_LEVEL_12_VERIFIER - 1;
    }
    assert_int_equal(fixture_verify(&fixture), OK);
    for (size_t i = 0; i < fixture.facts.n_facts; i++) {
        const struct evidence_fact *fact = &fixture.facts.facts[i];

        used += (size_t)snprintf(out + used, size - used, BYTES_FMT "%s;", BYTES_ARG(fact->signer),
                                 fact->valid_until_ms < NOW_MS + 86400000 ? "~" : "");
    }
    if (used == 0) {
        snprintf(out, size, "%s: %s", fixture.facts.refused[0].refusal.code,
                 fixture.facts.refused[0].refusal.why.text);
    }
    free(statement);
    free(text);
    free(der);
    json_decref(predicate);
    trust_free(fixture.opened);
    evidence_teardown(&fixture);
    x509_release(&leaf);
    x509_release(&root);
}

/* An answer that ends with ';' is complete. Any other is the beginning of a refusal. */
static unsigned differs(const struct signing *how, const char *wanted)
{
    char answer[1024];

    verify(how, answer, sizeof answer);
    if (strncmp(answer, wanted, strlen(wanted) + (wanted[strlen(wanted) - 1] == ';')) == 0) {
        return 0;
    }
    print_error("%s, %s, %s: \"%s\" instead of \"%s\"\n", how->claims, how->identities,
                how->predicate != NULL ? how->predicate : "signed", answer, wanted);
    return 1;
}

#define CI(members) "{'ci':{" members "}}"
#define OF_SHOP     "'repository':'acme/shop'"
#define RAN_WITH    "IDENTITY_UNTRUSTED: it was signed in a run with the "

static void test_identity__requires_what_the_ca_certified(void **)
{
    static const char *const rows[][3] = {
        {MAIN,
         CI("'subject':'" WORKFLOW "'," OF_SHOP ",'repositoryId':15,'owner':'acme','ownerId':'17',"
            "'ref':'refs/heads/main','trigger':'push','runner':'github-hosted'"),
         "ci;"},
        {MAIN, CI("'repository':'https://github.com/ACME/*'"), "ci;"},
        {"12=https://github.com/Acme/Shop", CI(OF_SHOP), "ci;"},
        {MAIN, CI("'owner':'https://github.com/acme'"), "ci;"},
        {MAIN, CI("'repository':['acme/web','acme/shop'],'ref':['refs/heads/*','refs/tags/v*']"),
         "ci;"},
        {MAIN, CI("'repository':'https://gitlab.com/acme/shop'"), RAN_WITH "repository " SHOP},
        {MAIN, CI("'repository':'acme/sho'"), RAN_WITH "repository"},
        {MAIN, CI("'repositoryId':17"), RAN_WITH "repository_id 15"},
        {MAIN, CI(OF_SHOP ",'repositoryId':'1*'"), RAN_WITH "repository_id"},
        {MAIN, CI("'owner':'acme/shop'"), RAN_WITH "owner"},
        {MAIN, CI("'ownerId':15"), RAN_WITH "owner_id 17"},
        {MAIN, CI(OF_SHOP ",'ref':'refs/heads/MAIN'"), RAN_WITH "ref refs/heads/main"},
        {MAIN, CI(OF_SHOP ",'trigger':['release','schedule']"),
         RAN_WITH "trigger push, but the identity ci accepts only release or schedule; sign"},
        {MAIN, CI("'repository':'acme/web','subject':'x'"), RAN_WITH "repository"},
        {MAIN, "{'a':{'owner':'x','subject':'x'},'b':{'subject':'x'}}",
         "IDENTITY_UNTRUSTED: the signer is"},
        {MAIN, CI("'subject':'https://github.com/ACME/**'"), "IDENTITY_UNTRUSTED"},
        {MAIN, CI(OF_SHOP ",'runner':'self-hosted'"), RAN_WITH "runner github-hosted"},
        {MAIN, CI(OF_SHOP ",'subject':'" SHOP "/**'"), "IDENTITY_UNTRUSTED: the signer is"},
        /* The refusal is about the nearest identity that could accept it. */
        {MAIN, "{'a':{'owner':'x','ref':'refs/x'},'b':{" OF_SHOP ",'runner':'x'}}",
         RAN_WITH "runner"},
        {MAIN, "{'a':{" OF_SHOP ",'runner':'x'},'b':{'owner':'x','ref':'refs/x'}}",
         RAN_WITH "runner"},
        {MAIN, "{'a':{'owner':'x','revoked':true},'b':{'ownerId':1}}", RAN_WITH "owner_id"},
        /* What a certificate does not say meets no requirement. */
        {"", CI("'subject':'" WORKFLOW "'"), "ci;"},
        {"12=" SHOP, CI(OF_SHOP ",'ref':'**'"), "IDENTITY_UNTRUSTED: the certificate has no ref"},
        {"12=" SHOP " 14=", CI(OF_SHOP ",'ref':'**'"),
         "IDENTITY_UNTRUSTED: the certificate has no"},
        /* The deprecated extensions count only without the new ones. */
        {"2=push 5=acme/shop 6=refs/heads/main",
         CI("'repository':'" SHOP "','owner':'acme','ref':'refs/heads/main','trigger':'push'"),
         "ci;"},
        {"5=acme/shop 12=https://github.com/evil/shop", CI(OF_SHOP), RAN_WITH "repository"},
        {"12=" SHOP " 6=refs/heads/main 14=refs/heads/x", CI(OF_SHOP ",'ref':'refs/heads/main'"),
         RAN_WITH "ref refs/heads/x"},
        /* Unreadable claims. */
        {"12=" SHOP " 14=refs/heads/gr\xc3\xbcn", CI(OF_SHOP), "ci;"},
        {"12=" SHOP " 14!refs/heads/main", CI(OF_SHOP), "CERTIFICATE_INVALID"},
        {"12=" SHOP " 14=refs/heads/a\tb", CI(OF_SHOP), "CERTIFICATE_INVALID"},
        {"12=" SHOP " 12=https://github.com/evil/shop", CI(OF_SHOP), "CERTIFICATE_INVALID"},
        {"5=acme/\tshop", CI("'subject':'**'"), "CERTIFICATE_INVALID"},
    };
    unsigned n_wrong = 0;

    for (size_t i = 0; i < COUNT(rows); i++) {
        n_wrong += differs(&(struct signing){rows[i][0], rows[i][1]}, rows[i][2]);
    }
    for (int extra = 0; extra < 2; extra++) {
        char claims[1024];

        snprintf(claims, sizeof claims, "12=" SHOP " 14=%0*d", CI_CLAIM_MAX + extra, 0);
        n_wrong += differs(&(struct signing){claims, CI(OF_SHOP)},
                           extra == 0 ? "ci;" : "CERTIFICATE_INVALID");
    }
    n_wrong +=
        differs(&(struct signing){"", CI("'subject':'ci!acme.example'"),
                                  .san = "otherName:1.3.6.1.4.1.57264.1.7;UTF8:ci!acme.example"},
                "ci;");
    n_wrong +=
        differs(&(struct signing){"", CI("'subject':'ci!acme.example'"),
                                  .san = "otherName:1.3.6.1.4.1.57264.1.8;UTF8:ci!acme.example"},
                "IDENTITY_UNTRUSTED");
    assert_int_equal(n_wrong, 0);
}

#define OF_CI(ref)   "12=https://github.com/acme/ci 14=" ref
#define BY_SUBJECT   "'subject':'" WORKFLOW "'"
#define ON_GITLAB    "https://git.example/acme/team/shop//.gitlab-ci.yml@refs/heads/main"
#define ON_BUILDKITE "https://buildkite.com/acme/shop"
#define OF_PULL      "12=" SHOP " 14=refs/pull/7/merge 20=pull_request"
#define IN_PULL      SHOP "/.github/workflows/a.yml@refs/pull/7/merge"
#define TWO_REFS     SHOP "/.github/workflows/a.yml@refs/heads/x@refs/heads/main"

static void test_identity__means_the_repository_and_ref_of_its_subject(void **)
{
    static const char *const rows[][4] = {
        {OF_CI("refs/tags/v1"), CI(BY_SUBJECT), "ci;"},
        {"12=https://github.com/ACME/CI 14=refs/tags/v1", CI(BY_SUBJECT), "ci;"},
        {OF_CI("refs/heads/test"), CI(BY_SUBJECT), RAN_WITH "ref refs/heads/test, which"},
        {"12=https://github.com/evil/ci 14=refs/tags/v1", CI(BY_SUBJECT), RAN_WITH "repository"},
        {"5=evil/ci 6=refs/tags/v1", CI(BY_SUBJECT), RAN_WITH "repository"},
        {MAIN, CI(BY_SUBJECT), RAN_WITH "repository " SHOP ", which the identity ci does not name"},
        {MAIN, CI(BY_SUBJECT "," OF_SHOP), RAN_WITH "ref"},
        {MAIN, CI(BY_SUBJECT ",'ref':'**'"), RAN_WITH "repository"},
        {MAIN, CI(BY_SUBJECT ",'ref':'**','repository':'**'"), "ci;"},
        {MAIN, CI(BY_SUBJECT ",'ref':'**','ownerId':17"), "ci;"},
        /* A pattern names all that it matches. */
        {MAIN, CI("'subject':'https://github.com/acme/**'"), "ci;"},
        {MAIN, CI("'subject':'https://github.com/acme/ci/**'"), RAN_WITH "repository"},
        {"12=https://github.com/evil/ci", CI("'subject':'https://github.com/acme/**'"),
         RAN_WITH "repository"},
        {OF_CI("refs/tags/v2"), CI("'subject':'https://github.com/acme/**@refs/tags/v*'"), "ci;"},
        {MAIN, CI("'subject':'https://github.com/acme/**@refs/tags/v*'"), RAN_WITH "ref"},
        {"12=" SHOP " 14=refs/heads/x@refs/heads/main",
         CI("'subject':'" SHOP "/**@refs/heads/main'"), RAN_WITH "ref", "URI:" TWO_REFS},
        {"12=https://gitlab.com/acme/team/shop 14=refs/heads/main", CI("'subject':'" ON_GITLAB "'"),
         "ci;", "URI:" ON_GITLAB},
        {"12=https://gitlab.com/acme/team 14=refs/heads/main", CI("'subject':'" ON_GITLAB "'"),
         RAN_WITH "repository", "URI:" ON_GITLAB},
        /* Events that outsiders can cause. */
        {OF_CI("refs/tags/v1") " 20=pull_request_target", CI(BY_SUBJECT), RAN_WITH "trigger"},
        {"12=" SHOP " 20=merge_request_event", CI(OF_SHOP), RAN_WITH "trigger"},
        {"12=" SHOP " 20=workflow_run", CI(OF_SHOP ",'trigger':'*'"), "ci;"},
        {"12=" SHOP " 20=pull_request", CI(OF_SHOP), RAN_WITH "trigger"},
        {"12=" SHOP " 20=check_run", CI(OF_SHOP), RAN_WITH "trigger"},
        {"12=" SHOP " 20=a_future_event", CI(OF_SHOP), RAN_WITH "trigger"},
        {"12=" SHOP " 20=a_future_event", CI(OF_SHOP), RAN_WITH "trigger", "URI:" ON_GITLAB},
        {"12=" SHOP " 20=container_registry_push", CI(OF_SHOP), "ci;", "URI:" ON_GITLAB},
        {"12=" SHOP " 20=release", CI(OF_SHOP), "ci;"},
        {"20=trigger_job", CI("'subject':'" ON_BUILDKITE "'"), "ci;", "URI:" ON_BUILDKITE},
        {"20=pull_request", CI("'subject':'" ON_BUILDKITE "'"), RAN_WITH "trigger",
         "URI:" ON_BUILDKITE},
        /* The ref of a pull request admits that pull request, and nothing else. */
        {OF_PULL, CI(OF_SHOP ",'ref':['refs/heads/main','refs/pull/**']"), "ci;"},
        {OF_PULL, CI("'subject':'" SHOP "/**@refs/pull/*/merge'"), "ci;", "URI:" IN_PULL},
        {OF_PULL, CI("'subject':'" SHOP "/**'"), RAN_WITH "trigger", "URI:" IN_PULL},
        {OF_PULL, CI(OF_SHOP ",'ref':['**','refs/pull/8/merge']"), RAN_WITH "trigger"},
        {"12=" SHOP " 14=refs/heads/main 20=pull_request_target",
         CI(OF_SHOP ",'ref':['refs/heads/main','refs/pull/**']"), RAN_WITH "trigger"},
        /* A revocation stays as wide as it was. */
        {"12=" SHOP " 14=refs/heads/main 20=workflow_run",
         "{'ci':{" OF_SHOP ",'trigger':'*'},'gone':{" BY_SUBJECT ",'revoked':true}}",
         "IDENTITY_REVOKED"},
    };
    unsigned n_wrong = 0;

    for (size_t i = 0; i < COUNT(rows); i++) {
        struct signing how = {rows[i][0], rows[i][1], .san = rows[i][3]};

        n_wrong += differs(&how, rows[i][2]);
        how.is_below_level_12 = true;
        n_wrong += differs(&how, strstr(rows[i][2], RAN_WITH) != NULL ? "ci;" : rows[i][2]);
    }
    assert_int_equal(n_wrong, 0);
}

static void test_repository__of_circleci_has_no_scheme(void **)
{
    static const char *const rows[][2] = {
        {CI(OF_SHOP), "ci;"},
        {CI("'repository':'https://bitbucket.org/ACME/*'"), "ci;"},
        {CI("'repository':'bitbucket.org/acme/shop'"), "ci;"},
        {CI("'repository':'" SHOP "'"), RAN_WITH "repository"},
        {CI("'repository':'acme/web'"), RAN_WITH "repository"},
        {"{'ci':{'subject':'**'},'gone':{" OF_SHOP ",'revoked':true}}", "IDENTITY_REVOKED"},
    };
    unsigned n_wrong = 0;

    for (size_t i = 0; i < COUNT(rows); i++) {
        n_wrong += differs(&(struct signing){"12=bitbucket.org/acme/shop", rows[i][0],
                                             .san = "URI:https://circleci.com/api/v2/projects/1"},
                           rows[i][1]);
    }
    assert_int_equal(n_wrong, 0);
}

#define ALL     "'subject':'**'"
#define REVOKED ALL ",'revoked':true"
#define EXPIRED ALL ",'notAfter':'2020-01-01T00:00:00Z'"
#define ENDING  ALL ",'notAfter':'2027-01-15T09:00:00Z'" /* An hour after NOW_MS. */

static void test_identities__all_apply_and_a_revoked_one_wins(void **)
{
    static const char *const rows[][2] = {
        {"{'a':{" ALL "},'b':{" OF_SHOP "}}", "a;b;"},
        {"{'a':{'owner':'x'},'b':{" ALL "}}", "b;"},
        {"{'a':{" REVOKED "},'b':{'subject':'" WORKFLOW "'}}",
         "IDENTITY_REVOKED: it is signed by a"},
        {"{'a':{'subject':'" WORKFLOW "'},'b':{" REVOKED "}}",
         "IDENTITY_REVOKED: it is signed by b"},
        {"{'a':{'subject':'https://github.com/ACME/**','revoked':true},'b':{" ALL "}}",
         "IDENTITY_REVOKED"},
        {"{'a':{" EXPIRED ",'revoked':true},'b':{" ALL "}}", "IDENTITY_REVOKED"},
        {"{'a':{" REVOKED ",'ref':'refs/heads/x'},'b':{" ALL "}}", "b;"},
        {"{'a':{" EXPIRED "},'b':{" ALL "}}", "b;"},
        {"{'a':{" ALL "},'b':{" EXPIRED "}}", "a;"},
        {"{'a':{" EXPIRED "},'b':{" EXPIRED "}}", "IDENTITY_EXPIRED"},
        {"{'a':{" ENDING "},'b':{" ALL "}}", "a~;b;"},
        {"{'a':{" ALL "},'b':{" ENDING "}}", "a;b~;"},
    };
    unsigned n_wrong = 0;

    for (size_t i = 0; i < COUNT(rows); i++) {
        n_wrong += differs(&(struct signing){MAIN, rows[i][0]}, rows[i][1]);
    }
    assert_int_equal(n_wrong, 0);
}

#define BUILDS CI(ALL ",'builders':['*']")
#define V1(builder, definition)                                                                    \
    "{'runDetails':{'builder':{'id':'" builder "'}},'buildDefinition':{" definition "}}"
#define V02(invocation)   "{'builder':{'id':'b'},'invocation':{" invocation "}}"
#define FROM(uri)         V1("b", "'externalParameters':{'source':'" uri "'}")
#define INTERNAL(members) V1("b", "'internalParameters':{'github':{" members "}}")
#define NEEDS(dependencies)                                                                        \
    V1("b", "'externalParameters':{'source':{}},'resolvedDependencies':[" dependencies "]")
#define AT_COMMIT(uri, commit) "{'uri':'" uri "','digest':{'gitCommit':'" commit "'}}"
#define HAS                    "PROVENANCE_CONTRADICTED: the provenance has the "

static void test_provenance__must_agree_with_its_certificate(void **)
{
    static const char *const rows[][2] = {
        {FROM("git+" SHOP "@refs/heads/main"), "ci;"},
        {FROM(SHOP ".git#main"), "ci;"},
        {FROM(SHOP ".git#" COMMIT ":web"), "ci;"},
        {FROM("git@github.com:Acme/Shop.git"), "ci;"},
        {FROM("ssh://git@github.com:22/acme/shop/"), "ci;"},
        {FROM("github.com/acme/shop@1a2b3c4"), "ci;"},
        {FROM("pkg:docker/alpine@3.20"), "ci;"},
        {FROM(SHOP "-2"), HAS "repository " SHOP "-2, but its certificate has " SHOP},
        {FROM("https://gitlab.com/acme/shop"), HAS "repository"},
        {FROM("github.com/acme/web/" SHOP), HAS "repository"},
        {FROM(SHOP "@x/web"), HAS "repository"},
        {FROM("git+" SHOP "@refs/tags/main"), HAS "ref refs/tags/main"},
        {FROM(SHOP "#feature"), HAS "ref feature"},
        {FROM(SHOP "#v1-1a2b3c4"), HAS "ref"},
        {FROM(SHOP "#1a2b3c5"), HAS "ref"},
        {V1(WORKFLOW, ""), "ci;"},
        {V1("https://github.com/acme/ci/.github/workflows/build.yml", ""), "ci;"},
        {V1("https://github.com/acme/ci/.github/workflows/build.yml@refs/tags/v", ""),
         HAS "workflow"},
        {V1(SHOP "/.github/workflows/build.yml@refs/tags/v1", ""), HAS "workflow"},
        {V1("https://github.com/actions/runner/github-hosted", ""), "ci;"},
        {V1("https://github.com/actions/runner/self-hosted", ""), HAS "runner"},
        {INTERNAL("'event_name':'push','runner_environment':'github-hosted','repository_id':'15','"
                  "repository_owner_id':'17'"),
         "ci;"},
        {INTERNAL("'event_name':'release'"), HAS "trigger"},
        {INTERNAL("'runner_environment':'self-hosted'"), HAS "runner"},
        {INTERNAL("'repository_id':'17'"), HAS "repository_id"},
        {INTERNAL("'repository_owner_id':'15'"), HAS "owner_id"},
        {NEEDS(AT_COMMIT(SHOP "@refs/heads/main", COMMIT) "," AT_COMMIT(
             SHOP "@refs/heads/x", "1") "," AT_COMMIT(SHOP "2@refs/heads/main",
                                                      "1") "," AT_COMMIT(SHOP, "1")),
         "ci;"},
        {NEEDS("{}," AT_COMMIT("git+" SHOP "@refs/heads/main", "1")), HAS "commit 1"},
        {NEEDS(AT_COMMIT("git+" SHOP "@refs/heads/main", "1") ",{}"), HAS "commit 1"},
        {V02("'configSource':{'uri':'git+" SHOP "@refs/heads/main','digest':{'sha1':'" COMMIT
             "'}}"),
         "ci;"},
        {V02("'configSource':{'uri':'git+" SHOP "@refs/heads/main','digest':{'sha1':'1'}}"),
         HAS "commit"},
        {V02("'configSource':{'uri':'git+" SHOP "@refs/heads/x'}"), HAS "ref"},
        {V02("'environment':{'github_ref':'refs/heads/x'}"), HAS "ref"},
        {V02("'environment':{'github_event_name':'release'}"), HAS "trigger"},
    };
    unsigned n_wrong = 0;

    for (size_t i = 0; i < COUNT(rows); i++) {
        const char *type = strstr(rows[i][0], "runDetails") != NULL ? SLSA_1 : SLSA_02;

        n_wrong += differs(&(struct signing){MAIN, BUILDS, type, rows[i][0]}, rows[i][1]);
        /* A certificate without claims contradicts nothing. */
        n_wrong += differs(&(struct signing){"", BUILDS, type, rows[i][0]}, "ci;");
    }
    assert_int_equal(n_wrong, 0);
}

static void test_provenance__of_other_runs_and_names(void **)
{
    static const struct {
        struct signing how;
        const char *answer;
    } rows[] = {
        {{"14=refs/heads/refs/heads/main", BUILDS, SLSA_1, FROM(SHOP "@refs/heads/main")},
         HAS "ref"},
        {{"12=https://gitlab.com/acme/shop", BUILDS, SLSA_1,
          FROM("https://git.acme.example/acme/shop"), .issuer = "https://git.acme.example"},
         "ci;"},
        {{"9=https://github.com/slsa-framework/slsa-github-generator/.github/workflows/"
          "delegator_generic_slsa3.yml@refs/tags/v2.0.0",
          BUILDS, SLSA_1, V1(WORKFLOW, "")},
         "ci;"},
        {{MAIN, BUILDS, SIGN, INTERNAL("'event_name':'release'")}, "ci;"},
        /* Each name has its own builders. A name that lacks them hides no other refusal. */
        {{MAIN, "{'a':{" ALL "},'b':{" ALL ",'builders':['b']}}", SLSA_1, FROM(SHOP)}, "b;"},
        {{MAIN, "{'a':{" ALL ",'builders':['b']},'b':{" ALL "}}", SLSA_1, FROM(SHOP)}, "a;"},
        {{MAIN, "{'a':{" ALL "},'b':{" ALL ",'builders':['b']}}", SLSA_1, FROM(SHOP "2")}, HAS},
        {{MAIN, "{'a':{" ALL ",'builders':['b']},'b':{" ALL "}}", SLSA_1, FROM(SHOP "2")}, HAS},
    };
    unsigned n_wrong = 0;

    for (size_t i = 0; i < COUNT(rows); i++) {
        n_wrong += differs(&rows[i].how, rows[i].answer);
    }
    assert_int_equal(n_wrong, 0);
}

static void test_identity__has_a_shape(void **)
{
    static const char *const rows[][2] = {
        {"{'ownerId':17}", ""},
        {"{" ALL ",'repository':'*/shop'}", ""},
        {"{'repository':['acme/shop','*/shop']}", "unless it names a repository or an owner"},
        {"{'repository':'https://github.com/acme*/shop'}", "unless it names"},
        {"{'owner':'https://github.com'}", "unless it names"},
        {"{" ALL ",'repository':'**'}", ""},
        {"{'repository':['acme/shop','shop']}", "repository must be a name"},
        {"{'repository':'https://github.com/acme/shop.git'}", "repository must be a name"},
        {"{'repository':'acme/shop/'}", "repository must be a name"},
        {"{'repository':'github.com/acme/shop'}", "repository must be a name"},
        {"{'repository':'gitlab.com/acme/shop'}", "repository must be a name"},
        {"{'ref':'refs/heads/main'}", "unless it names"},
        {"{" OF_SHOP "," ALL ",'x509Subject':{'O':'Acme'}}", "either subject or"},
        {"{" OF_SHOP ",'ref':['refs/heads/main','main']}", "ref must be a full name"},
        {"{" OF_SHOP ",'trigger':[]}", "trigger must have 1 to"},
        {"{" OF_SHOP ",'runner':['x','']}", "runner must be a text"},
        {"{'owner':17," ALL "}", "owner must be a text"},
    };

    for (size_t i = 0; i < COUNT(rows); i++) {
        json_t *identity = quoted_json(rows[i][0]), *document;
        struct reason why = {""};
        enum error error;

        json_object_set_new(identity, "root", json_string("ca"));
        document = json_pack("{s:{s:o}, s:{s:{s:s}}}", "identities", "ci", identity, "roots", "ca",
                             "pem", "x");
        error = trust_check(document, "trust", &why);
        if ((error == OK) != (rows[i][1][0] == '\0') || strstr(why.text, rows[i][1]) == NULL) {
            fail_msg("%s: %s", rows[i][0], why.text);
        }
        json_decref(document);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_identity__requires_what_the_ca_certified),
        cmocka_unit_test(test_identity__means_the_repository_and_ref_of_its_subject),
        cmocka_unit_test(test_repository__of_circleci_has_no_scheme),
        cmocka_unit_test(test_identities__all_apply_and_a_revoked_one_wins),
        cmocka_unit_test(test_provenance__must_agree_with_its_certificate),
        cmocka_unit_test(test_provenance__of_other_runs_and_names),
        cmocka_unit_test(test_identity__has_a_shape),
    };

    return cmocka_run_group_tests_name("promotion/identities", tests, NULL, NULL);
}
