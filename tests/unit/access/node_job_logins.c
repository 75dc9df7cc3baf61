/* Jobs log in with the tokens of issuers: which issuer and which rule accept a token, and how an
 * issuer's keys reach the catalog. The issuers are paths of one small server on the worker's loop.
 */

#include "base/base64.h"
#include "base/json.h"
#include "node/access/access.h"
#include "node/access/issuers/check.h"
#include "node/access/issuers/jwk.h"
#include "node/access/issuers/keys.h"
#include "node/access/issuers/preset.h"
#include "node/access/issuers/rules.h"
#include "node/access/job_key.h"
#include "node/access/job_login.h"
#include "node/access/logins.h"
#include "node/access/provider_failures.h"
#include "promotion/evidence/signature.h"
#include "store/catalog/access/token_keys.h"
#include "store/catalog/access/trust.h"
#include "store/catalog/replay.h"
#include "tests/lib/access_fixture.h"
#include "tests/lib/promotion_fixture.h"
#include "tests/lib/small_server.h"

#include <inttypes.h>

static struct {
    bool is_leader, was_asked;
    unsigned n_proposed;
} raft;

/* These stand in for the log. */
void control_propose(struct worker *worker, struct control_propose *request, control_propose_cb cb)
{
    raft.n_proposed++;
    access_propose(worker, request, cb);
}

void control_status(struct control *, struct consensus_status *out)
{
    raft.was_asked = true;
    *out = (struct consensus_status){.role = raft.is_leader ? ROLE_LEADER : ROLE_FOLLOWER};
}

void control_read(struct worker *, struct control_read *request, control_read_cb cb)
{
    cb(request, OK);
}

/* --- an issuer -------------------------------------------------------------------------------- */

struct signer {
    const char *id;
    uint8_t private_key[SIGNATURE_KEY_SIZE];
    char set[256]; /* A key set with its public key. */
};

static struct signer signer_of(const char *id)
{
    uint8_t public_key[SIGNATURE_KEY_SIZE];
    struct signer signer = {.id = id};
    struct buffer x;

    signature_make_key(signer.private_key, public_key);
    buffer_init(&x, 64);
    base64_encode_url(bytes_of(public_key, sizeof public_key), &x);
    snprintf(signer.set, sizeof signer.set,
             "{\"keys\":[{\"kid\":\"%s\",\"kty\":\"OKP\",\"crv\":\"Ed25519\",\"x\":\"%s\"}]}", id,
             buffer_string(&x));
    buffer_release(&x);
    return signer;
}

struct token_text {
    char text[1024];
};

static void append_part(struct buffer *token, json_t *taken)
{
    char *text = json_dumps(taken, JSON_COMPACT);

    base64_encode_url(text_of(text), token);
    free(text);
    json_decref(taken);
}

/* claims: members of a JSON object, beside the issuer and the times. */
static struct token_text sign_as(const struct signer *signer, const char *algorithm,
                                 const char *url, const char *claims)
{
    uint8_t signature[SIGNATURE_SIZE];
    struct token_text out;
    struct buffer token;

    buffer_init(&token, sizeof out.text - 1);
    append_part(&token, access_json("{'alg':'%s','kid':'%s'}", algorithm, signer->id));
    buffer_append_string(&token, ".");
    append_part(&token, access_json("{'iss':'%s','iat':%" PRIu64 ",'exp':%" PRIu64 ",%s}", url,
                                    ACCESS_NOW_S, ACCESS_NOW_S + 7200, claims));
    signature_sign(signer->private_key, buffer_view(&token), signature);
    buffer_append_string(&token, ".");
    base64_encode_url(bytes_of(signature, sizeof signature), &token);
    snprintf(out.text, sizeof out.text, "%s", buffer_string(&token));
    buffer_release(&token);
    return out;
}

static struct token_text sign(const struct signer *signer, const char *url, const char *claims)
{
    return sign_as(signer, "EdDSA", url, claims);
}

/* Nothing connects to this address, because the keys of its issuers are fixed. */
#define FIXED "https://ci.invalid"

static void put_fixed_issuer(struct access_fixture *fixture, const char *name, const char *settings,
                             const struct signer *signer)
{
    json_t *json = access_json("{'url':'" FIXED "','has_fixed_keys':true,%s}", settings);
    char *text = json_dumps(json, 0);
    const struct identity_provider provider = {.name = text_of(name),
                                               .kind = PROVIDER_ISSUER,
                                               .settings = text_of(text),
                                               .keys = text_of(signer->set)};

    ACCESS_APPLY(fixture, command_provider_put, &provider);
    free(text);
    json_decref(json);
}

/* --- a login ---------------------------------------------------------------------------------- */

struct login_outcome {
    bool is_done, may_explain;
    enum error error;
    char user[ACTOR_MAX + 1]; /* It is empty after a refusal. */
    struct reason why;
};

static void checked_cb(struct login_check *check, enum error error)
{
    struct login_outcome *outcome = check->data;

    *outcome = (struct login_outcome){true, check->may_explain, error, "", check->why};
    if (error == OK) {
        snprintf(outcome->user, sizeof outcome->user, BYTES_FMT,
                 BYTES_ARG(check->credentials.user));
    }
    json_decref(check->job);
    check->job = NULL;
}

static struct login_outcome log_in(struct access_fixture *fixture, const char *typed,
                                   struct token_text token)
{
    struct login_outcome outcome = {.is_done = false};
    struct login_check check = {.data = &outcome};
    enum error error;

    assert_int_equal(credentials_set(text_of(typed), text_of(token.text), &check.credentials), OK);
    if (login_check_start(&fixture->worker, &check, &error, checked_cb)) {
        checked_cb(&check, error);
    }
    access_run(fixture, &outcome.is_done);
    credentials_release(&check.credentials);
    return outcome;
}

/* --- issuers and rules ------------------------------------------------------------------------ */

/* Like Kubernetes clusters, these issuers have one URL. Two of them also share their key. */
static void test_token__belongs_to_the_issuer_with_its_key_and_its_audience(void **state)
{
    const struct signer shared = signer_of("k"), own = signer_of("k"), stranger = signer_of("k");
    const struct {
        const char *name;
        const struct signer *signer;
        const char *url, *claims, *user;
    } rows[] = {
        {"the first issuer", &shared, FIXED, "'aud':'a','sub':'job'", "of-a"},
        {"the same key, another audience", &shared, FIXED, "'aud':'b','sub':'job'", "of-b"},
        {"another key with the same id", &own, FIXED, "'aud':'a','sub':'job'", "of-c"},
        {"the audience of another key", &own, FIXED, "'aud':'b','sub':'job'", ""},
        {"a stranger's key", &stranger, FIXED, "'aud':'a','sub':'job'", ""},
        {"another URL", &shared, FIXED "/", "'aud':'a','sub':'job'", ""},
        {"another service", &shared, FIXED, "'aud':'x','sub':'job'", ""},
        {"no rule", &shared, FIXED, "'aud':'a','sub':'other'", ""},
        {"a rule of another issuer", &shared, FIXED, "'aud':'a','sub':'only-b'", ""},
        {"that rule's issuer", &shared, FIXED, "'aud':'b','sub':'only-b'", "special"},
    };
    struct access_fixture *fixture = *state;

    access_put_provider(fixture, "1-directory", PROVIDER_DIRECTORY, "{}");
    put_fixed_issuer(fixture, "a", "'audience':'a'", &shared);
    put_fixed_issuer(fixture, "b", "'audience':'b'", &shared);
    put_fixed_issuer(fixture, "c", "'audience':'a'", &own);
    put_fixed_issuer(fixture, "d", "'audience':'a'", &own);
    access_put_rule(fixture, "of-a", "a", "{'sub':'job'}");
    access_put_rule(fixture, "of-b", "b", "{'sub':'job'}");
    access_put_rule(fixture, "of-c", "c", "{'sub':'job'}");
    access_put_rule(fixture, "special", "b", "{'sub':'only-b'}");
    for (size_t i = 0; i < 2 * COUNT(rows);
         i++) { /* The second round finds the keys in the cache. */
        size_t at = i % COUNT(rows);
        struct login_outcome outcome =
            log_in(fixture, "special", sign(rows[at].signer, rows[at].url, rows[at].claims));

        if (strcmp(outcome.user, rows[at].user) != 0 ||
            outcome.error != (rows[at].user[0] != '\0' ? OK : ERROR_UNAUTHORIZED)) {
            fail_msg("%s: '%s', %s", rows[at].name, outcome.user, outcome.why.text);
        }
    }
}

static void test_token__gets_the_named_rule_or_the_most_exact_one_that_matches(void **state)
{
    static const struct {
        const char *typed, *ref, *user;
    } rows[] = {{"any", "'main'", "release"},
                {"build", "'main'", "build"},
                {"release", "'topic'", "build"},
                {"alice", "'topic'", "build"},
                {"release", "['main']", "build"}};
    const struct signer signer = signer_of("k");
    struct access_fixture *fixture = *state;

    put_fixed_issuer(fixture, "ci", "'audience':'us'", &signer);
    access_put_rule(fixture, "build", "ci", "{'project':'7'}");
    access_put_rule(fixture, "release", "ci", "{'project':'7','ref':'main'}");
    access_put_rule(fixture, "test", "ci", "{'project':'7'}");
    for (size_t i = 0; i < COUNT(rows); i++) {
        struct login_outcome outcome;
        char claims[64];

        snprintf(claims, sizeof claims, "'aud':'us','project':7,'ref':%s", rows[i].ref);
        outcome = log_in(fixture, rows[i].typed, sign(&signer, FIXED, claims));
        if (strcmp(outcome.user, rows[i].user) != 0) {
            fail_msg("%s on %s becomes '%s'", rows[i].typed, rows[i].ref, outcome.user);
        }
    }
}

static void test_token__ends_in_time_and_with_its_key(void **state)
{
    const struct signer old = signer_of("k"), next = signer_of("k");
    const struct token_text token = sign(&old, FIXED, "'aud':'us','sub':'job'");
    struct access_fixture *fixture = *state;

    put_fixed_issuer(fixture, "ci", "'audience':'us'", &old);
    access_put_rule(fixture, "build", "ci", "{'sub':'job'}");
    assert_int_equal(log_in(fixture, "x", token).error, OK);
    put_fixed_issuer(fixture, "ci", "'audience':'us'", &next);
    assert_int_equal(log_in(fixture, "x", token).error, ERROR_UNAUTHORIZED);
    put_fixed_issuer(fixture, "ci", "'audience':'us'", &old);
    assert_int_equal(log_in(fixture, "x", token).error, OK);
    access_set_time(fixture, ACCESS_NOW_MS + 3 * HOUR_MS);
    assert_int_equal(log_in(fixture, "x", token).error, ERROR_UNAUTHORIZED);
}

static void test_token__a_refusal_names_what_does_not_fit(void **state)
{
    const struct signer signer = signer_of("k"), stranger = signer_of("k");
    struct access_fixture *fixture = *state;
    struct login_outcome outcome;

    put_fixed_issuer(fixture, "ci", "'audience':'our-registry'", &signer);
    outcome = log_in(fixture, "x", sign(&signer, "https://other.invalid", "'aud':'x'"));
    assert_non_null(strstr(outcome.why.text, "other.invalid"));
    outcome = log_in(fixture, "x", sign_as(&signer, "HS256", FIXED, "'aud':'our-registry'"));
    assert_non_null(strstr(outcome.why.text, "HS256"));
    outcome = log_in(fixture, "x", sign(&signer, FIXED, "'aud':'x'"));
    assert_non_null(strstr(outcome.why.text, "our-registry"));
    assert_true(outcome.may_explain);
    /* Only the holder of a signed token may learn the reason. */
    assert_false(log_in(fixture, "x", sign(&stranger, FIXED, "'aud':'x'")).may_explain);
}

static void test_token__counts_once_the_node_has_caught_up_with_its_rule(void **state)
{
    const struct signer signer = signer_of("k");
    const struct token_text token = sign(&signer, FIXED, "'aud':'us','sub':'job'");
    struct access_fixture *fixture = *state;
    struct login_check check = {.data = NULL};
    enum error error;

    put_fixed_issuer(fixture, "ci", "'audience':'us'", &signer);
    assert_int_equal(credentials_set(text_of("x"), text_of(token.text), &check.credentials), OK);
    assert_true(login_check_start(&fixture->worker, &check, &error, NULL));
    assert_int_equal(error, ERROR_UNAUTHORIZED);
    access_put_rule(fixture, "build", "ci", "{'sub':'job'}");
    assert_true(login_check_again(&check, &error));
    assert_int_equal(error, OK);
    json_decref(check.job);
    credentials_release(&check.credentials);
}

static void test_id_token__is_for_the_client_and_the_nonce_of_one_issuer(void **state)
{
    static const struct {
        const char *issuer, *client, *claims;
        enum error error;
    } rows[] = {
        {"corp", NULL, "'aud':'web','nonce':'n'", OK},
        {"corp", "cli", "'aud':'cli','nonce':'n'", OK},
        {"corp", "cli", "'aud':'web','nonce':'n'", ERROR_UNAUTHORIZED},
        {"corp", NULL, "'aud':'web','nonce':'m'", ERROR_UNAUTHORIZED},
        {"corp", NULL, "'aud':'jobs','nonce':'n'", ERROR_UNAUTHORIZED},
        {"ci", NULL, "'aud':'web','nonce':'n'", ERROR_UNAUTHORIZED},
        {"ci", NULL, "'aud':'jobs','nonce':'n'", ERROR_UNAUTHORIZED},
    };
    const struct signer signer = signer_of("k");
    struct access_fixture *fixture = *state;

    put_fixed_issuer(fixture, "ci", "'audience':'jobs'", &signer);
    put_fixed_issuer(fixture, "corp", "'audience':'jobs','client_id':'web'", &signer);
    for (size_t i = 0; i < COUNT(rows); i++) {
        const struct token_text token = sign(&signer, FIXED, rows[i].claims);
        struct issuer_check check = {.token = text_of(token.text),
                                     .issuer = text_of(rows[i].issuer),
                                     .is_login = true,
                                     .client = rows[i].client,
                                     .nonce = "n"};
        enum error error;

        assert_true(issuer_check_start(&fixture->worker, &check, &error, NULL));
        if (error != rows[i].error || (check.claims != NULL) != (error == OK)) {
            fail_msg("%s at %s", rows[i].claims, rows[i].issuer);
        }
        json_decref(check.claims);
    }
}

/* That person cannot approve what the job pushed. */
static void test_job__belongs_to_the_person_whom_its_own_issuer_names(void **state)
{
    static const struct {
        const char *claims, *job;
    } rows[] = {
        {"{'actor':'uma','sha':'0af3'}",
         "{'issuer':'ci','commit':'0af3','person':'uma','starter_id':'uma'}"},
        {"{'actor':'vic'}", "{'issuer':'ci','starter_id':'vic'}"},
        {"{'sub':'uma'}", "{'issuer':'ci'}"},
    };
    const struct trust_rule rule = {.issuer = text_of("ci"), .person_claim = text_of("actor")};
    struct access_fixture *fixture = *state;

    access_put_provider(fixture, "ci", PROVIDER_ISSUER, "{'url':'" FIXED "','preset':'github'}");
    access_put_provider(fixture, "other", PROVIDER_ISSUER, "{}");
    access_put_person(fixture, "uma", "ci");
    access_put_person(fixture, "vic", "other");
    for (size_t i = 0; i < COUNT(rows); i++) {
        json_t *claims = access_json("%s", rows[i].claims), *job;
        json_t *expected = access_json("%s", rows[i].job);
        struct catalog_txn txn;

        catalog_read(fixture->catalog.catalog, &txn);
        job = job_of_claims(&txn, &rule, claims);
        catalog_read_end(&txn);
        if (!json_equal(job, expected)) {
            fail_msg("%s", rows[i].claims);
        }
        json_decref(job);
        json_decref(expected);
        json_decref(claims);
    }
}

static void test_job__belongs_to_the_starter_whom_the_preset_finds(void **state)
{
    static const struct {
        const char *preset, *claims, *person;
    } rows[] = {
        {"github", "{'actor_id':'uma','actor':'vic'}", "uma"},
        {"gitlab", "{'user_id':'uma'}", "uma"},
        {"circleci", "{'sub':'org/o/project/p/user/uma'}", "uma"},
        {"circleci", "{'sub':'org/o/project/p/user/uma/vcs-origin/github.com/user/vic'}", "uma"},
        {"circleci", "{'sub':'uma'}", ""},
        {"buildkite", "{'sub':'uma'}", ""},
    };
    const struct trust_rule rule = {.issuer = text_of("ci")};
    struct access_fixture *fixture = *state;

    for (size_t i = 0; i < COUNT(rows); i++) {
        json_t *claims = access_json("%s", rows[i].claims), *job;
        struct catalog_txn txn;
        char settings[128];

        snprintf(settings, sizeof settings, "{'url':'" FIXED "','preset':'%s'}", rows[i].preset);
        access_put_provider(fixture, "ci", PROVIDER_ISSUER, settings);
        access_put_person(fixture, "uma", "ci");
        catalog_read(fixture->catalog.catalog, &txn);
        job = job_of_claims(&txn, &rule, claims);
        catalog_read_end(&txn);
        if (!bytes_equal_string(json_member_bytes(job, "person"), rows[i].person)) {
            fail_msg("%s", rows[i].claims);
        }
        json_decref(job);
        json_decref(claims);
    }
}

/* Members of 0.11 could not read the job's commands. */
static void test_job__has_no_starter_id_below_level_12(void **)
{
    const struct trust_rule rule = {.issuer = text_of("ci"), .person_claim = text_of("actor")};
    json_t *claims = access_json("{'actor':'uma'}"), *job;
    struct catalog_fixture fixture;
    struct catalog_txn txn;

    shop_open_at(&fixture, LEVEL_11);
    catalog_read(fixture.catalog, &txn);
    job = job_of_claims(&txn, &rule, claims);
    catalog_read_end(&txn);
    assert_null(json_object_get(job, "starter_id"));
    json_decref(job);
    json_decref(claims);
    fixture_end(&fixture);
}

static void test_rule__admits_an_event_of_outsiders_only_by_naming_it(void **)
{
    static const struct {
        const char *preset, *rule, *claims;
        bool fits;
    } rows[] = {
        {"github", "{\"id\":\"1\"}", "'event_name':'push'", true},
        {"github", "{\"id\":\"1\"}", "'event_name':'pull_request_target'", false},
        {"github", "{\"id\":\"1\"}", "'event_name':'workflow_run'", false},
        {"github", "{\"id\":\"1\"}", "'event_name':'a_future_event'", false},
        {"github", "{\"event_name\":\"issues\"}", "'event_name':'issues'", true},
        {"github", "{\"event_name\":\"issues\"}", "'event_name':'fork'", false},
        {"gitlab", "{\"id\":\"1\"}", "'pipeline_source':'schedule'", true},
        {"gitlab", "{\"id\":\"1\"}", "'pipeline_source':'merge_request_event'", false},
        {"gitlab", "{\"id\":\"1\"}", "'pipeline_source':'container_registry_push'", true},
        {"gitlab", "{\"id\":\"1\"}", "'pipeline_source':'duo_workflow'", false},
        {"none", "{\"id\":\"1\"}", "'event_name':'pull_request_target'", true},
    };

    for (size_t i = 0; i < COUNT(rows); i++) {
        const struct trust_rule rule = {.claims = text_of(rows[i].rule)};
        json_t *claims = access_json("{'id':'1',%s}", rows[i].claims);
        struct reason why;

        if (rule_fits(&rule, issuer_preset(text_of(rows[i].preset)), claims, &why) !=
            rows[i].fits) {
            fail_msg("%s for %s", rows[i].claims, rows[i].rule);
        }
        json_decref(claims);
    }
}

static void test_job_key__logs_in_but_gets_no_further_key(void **state)
{
    struct access_fixture *fixture = *state;
    json_t *job = access_json("{'issuer':'ci','run':'12'}");
    struct buffer text = fixture_command();
    struct job_login login = {.life_ms = HOUR_MS};
    struct catalog_txn txn;
    struct token_key key;
    uint64_t revision;
    enum error error;

    access_put_provider(fixture, "ci", PROVIDER_ISSUER, "{}");
    access_put_rule(fixture, "build", "ci", "{'sub':'job'}");
    access_put_token_key(fixture);
    revision = access_revision(fixture, "build");
    catalog_read(fixture->catalog.catalog, &txn);
    assert_int_equal(catalog_token_key(&txn, 0, &key), OK);
    assert_int_equal(
        job_key_write(&key, text_of("build"), revision, job, ACCESS_NOW_S, 3600, &text), OK);
    catalog_read_end(&txn);
    login.token = buffer_view(&text);
    assert_true(job_login_start(&fixture->worker, &login, &error, NULL));
    assert_int_equal(error, OK);
    assert_string_equal(login.user, "build");
    assert_int_equal(login.ends_ms, ACCESS_NOW_MS + HOUR_MS);
    assert_int_equal(login.life_ms, 0);
    assert_true(json_equal(login.job, job));
    json_decref(login.job);
    json_decref(job);
    buffer_release(&text);
}

/* --- fetching keys ---------------------------------------------------------------------------- */

/* The issuer "ci" at /ci, and "down" at /down, where the server has nothing. */
struct site {
    struct small_server server;
    struct small_reply replies[3];
    struct small_reply *discovery, *keys;
    char url[64], down_url[64], document[256];
};

static void put_fetched_issuer(struct access_fixture *fixture, const char *name, const char *url)
{
    char settings[128];

    snprintf(settings, sizeof settings, "{'url':'%s','audience':'us'}", url);
    access_put_provider(fixture, name, PROVIDER_ISSUER, settings);
}

static void site_open(struct site *site, struct access_fixture *fixture,
                      const struct signer *signer)
{
    *site = (struct site){
        .replies = {{.request = "GET /ci/.well-known/", .status = "200 OK", .body = site->document},
                    {.request = "GET /keys", .status = "200 OK", .body = signer->set}},
        .discovery = &site->replies[0],
        .keys = &site->replies[1]};
    small_server_open(&site->server, &fixture->worker.loop, site->replies);
    snprintf(site->url, sizeof site->url, "http://127.0.0.1:%u/ci", site->server.port);
    snprintf(site->down_url, sizeof site->down_url, "http://127.0.0.1:%u/down", site->server.port);
    snprintf(site->document, sizeof site->document,
             "{\"issuer\":\"%s\",\"jwks_uri\":\"http://127.0.0.1:%u/keys\"}", site->url,
             site->server.port);
    put_fetched_issuer(fixture, "ci", site->url);
    put_fetched_issuer(fixture, "down", site->down_url);
    access_put_rule(fixture, "build", "ci", "{'sub':'job'}");
    raft.n_proposed = 0;
}

static void site_close(struct site *site)
{
    while (site->server.n_open > 0) {
        (void)uv_run(site->server.loop, UV_RUN_ONCE);
    }
    small_server_close(&site->server);
    (void)uv_run(site->server.loop, UV_RUN_NOWAIT);
}

static enum error log_in_at(struct access_fixture *fixture, const char *url,
                            const struct signer *signer)
{
    return log_in(fixture, "x", sign(signer, url, "'aud':'us','sub':'job'")).error;
}

static void fetched_cb(struct keys_wait *wait)
{
    *(bool *)wait->data = true;
}

/* Fetches the keys of an issuer even within the pause. Returns whether that worked. */
static bool fetch_now(struct access_fixture *fixture, const char *issuer)
{
    bool is_done = false;
    struct keys_wait wait = {.data = &is_done, .is_urgent = true};
    struct reason why;

    assert_true(keys_fetch(&fixture->worker, text_of(issuer), &wait, fetched_cb));
    access_run(fixture, &is_done);
    return !keys_problem(fixture->worker.issuers, text_of(issuer), &why);
}

/* A fetch that is under way can be joined, but none begins after a burst or a failure. */
static bool joins_fetch(struct access_fixture *fixture, const char *issuer)
{
    bool is_done = false;
    struct keys_wait wait = {.data = &is_done};

    if (!keys_fetch(&fixture->worker, text_of(issuer), &wait, fetched_cb)) {
        return false;
    }
    access_run(fixture, &is_done);
    return true;
}

static void test_keys__are_fetched_for_an_unknown_id_and_then_not_for_a_while(void **state)
{
    const struct signer first = signer_of("first"), second = signer_of("second");
    struct access_fixture *fixture = *state;
    struct site site;

    site_open(&site, fixture, &first);
    assert_int_equal(log_in_at(fixture, site.url, &first), OK);
    assert_true(fetch_now(fixture, "ci"));
    assert_int_equal(raft.n_proposed, 1); /* The same keys are not stored again. */
    site.keys->body = second.set;
    assert_int_equal(log_in_at(fixture, site.url, &second), OK);
    for (unsigned i = 1; i < KEYS_BURST; i++) {
        assert_int_equal(log_in_at(fixture, site.url, &first), ERROR_UNAUTHORIZED);
    }
    site.keys->body = first.set;
    assert_int_equal(log_in_at(fixture, site.url, &first), ERROR_UNAUTHORIZED);
    assert_true(fetch_now(fixture, "ci"));
    assert_int_equal(log_in_at(fixture, site.url, &first), OK);
    site_close(&site);
}

/* Strangers can choose an id that does not fit into the label of a cached key. */
static void test_keys__a_too_long_id_matches_no_key(void **state)
{
    char id[JWK_LABEL_MAX + 1] = "";
    struct access_fixture *fixture = *state;
    struct signer signer = signer_of("");

    put_fixed_issuer(fixture, "ci", "'audience':'us'", &signer);
    access_put_rule(fixture, "build", "ci", "{'sub':'job'}");
    assert_int_equal(log_in_at(fixture, FIXED, &signer), OK);
    memset(id, 'k', sizeof id - 1);
    signer.id = id;
    assert_int_equal(log_in_at(fixture, FIXED, &signer), ERROR_UNAUTHORIZED);
}

static void test_keys__are_taken_only_from_good_answers_of_their_issuer(void **state)
{
    const struct signer signer = signer_of("k");
    struct access_fixture *fixture = *state;
    char foreign[256], malformed[256];
    struct site site;
    const struct {
        const char *name, *discovery_status, *document, *keys_status, *set;
    } rows[] = {
        {"an error with a document", "500 Error", site.document, "200 OK", signer.set},
        {"another issuer's document", "200 OK", foreign, "200 OK", signer.set},
        {"a jwks_uri that no issuer may have", "200 OK", malformed, "200 OK", signer.set},
        {"an error with keys", "200 OK", site.document, "404 Not Found", signer.set},
        {"no keys", "200 OK", site.document, "200 OK", "{\"keys\":[]}"},
    };

    site_open(&site, fixture, &signer);
    snprintf(foreign, sizeof foreign,
             "{\"issuer\":\"%s/\",\"jwks_uri\":\"http://127.0.0.1:%u/keys\"}", site.url,
             site.server.port);
    snprintf(malformed, sizeof malformed,
             "{\"issuer\":\"%s\",\"jwks_uri\":\"http://127.0.0.1:%u/keys#a\"}", site.url,
             site.server.port);
    for (size_t i = 0; i < COUNT(rows); i++) {
        site.discovery->status = rows[i].discovery_status;
        site.discovery->body = rows[i].document;
        site.keys->status = rows[i].keys_status;
        site.keys->body = rows[i].set;
        if (fetch_now(fixture, "ci") || raft.n_proposed > 0 ||
            log_in_at(fixture, site.url, &signer) != ERROR_UNAVAILABLE) {
            fail_msg("%s", rows[i].name);
        }
    }
    site.keys->body = signer.set;
    assert_true(fetch_now(fixture, "ci"));
    site_close(&site);
}

static void note_silence(void *data, const char *provider,
                         const struct provider_failure kinds[FAILURE_KINDS])
{
    buffer_print(data, "%s:%u ", provider, (unsigned)kinds[FAILURE_SILENT].n);
}

static void test_keys__the_outage_of_one_issuer_is_reported_and_leaves_the_other(void **state)
{
    const struct signer signer = signer_of("k"), stranger = signer_of("other");
    struct access_fixture *fixture = *state;
    struct buffer silences;
    struct site site;

    site_open(&site, fixture, &signer);
    assert_int_equal(log_in_at(fixture, site.url, &signer), OK);
    assert_int_equal(log_in_at(fixture, site.down_url, &signer), ERROR_UNAVAILABLE);
    assert_int_equal(log_in_at(fixture, site.url, &stranger), ERROR_UNAUTHORIZED);
    assert_false(joins_fetch(fixture, "down")); /* Each issuer has its own pause. */
    buffer_init(&silences, 64);
    provider_failures_walk(access_provider_failures(fixture->worker.access), note_silence,
                           &silences);
    assert_string_equal(buffer_string(&silences), "ci:0 down:1 ");
    buffer_release(&silences);
    site_close(&site);
}

static void hasten_timer(uv_handle_t *handle, void *)
{
    uv_timer_t *timer = (uv_timer_t *)handle;
    uint64_t period_ms = handle->type == UV_TIMER ? uv_timer_get_repeat(timer) : 0;

    if (period_ms > 0) {
        uv_timer_set_repeat(timer, 1);
        assert_int_equal(uv_timer_again(timer), 0);
        uv_timer_set_repeat(timer, period_ms);
    }
}

/* Lets the periodic watch run now. */
static void run_watch(struct access_fixture *fixture, bool is_leader)
{
    raft.is_leader = is_leader;
    raft.was_asked = false;
    uv_walk(&fixture->worker.loop, hasten_timer, NULL);
    access_run(fixture, &raft.was_asked);
}

static void test_keys__are_refreshed_by_the_leader_alone(void **state)
{
    const struct signer signer = signer_of("k");
    struct access_fixture *fixture = *state;
    struct site site;

    site_open(&site, fixture, &signer);
    access_put_provider(fixture, "a-directory", PROVIDER_DIRECTORY, "{}");
    issuers_watch_start(fixture->worker.issuers, &fixture->worker);
    run_watch(fixture, false);
    assert_false(fetch_now(fixture, "down"));
    assert_null(strstr(buffer_string(&site.server.log), "/ci/"));
    run_watch(fixture, true);
    while (raft.n_proposed == 0) {
        (void)uv_run(&fixture->worker.loop, UV_RUN_ONCE);
    }
    assert_true(fetch_now(fixture, "ci"));
    for (unsigned i = 0; i < KEYS_BURST; i++) {
        assert_true(joins_fetch(fixture, "ci"));
    }
    run_watch(fixture, true);
    assert_false(joins_fetch(fixture, "ci"));
    issuers_watch_stop(fixture->worker.issuers);
    site_close(&site);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        ACCESS_TEST(test_token__belongs_to_the_issuer_with_its_key_and_its_audience),
        ACCESS_TEST(test_token__gets_the_named_rule_or_the_most_exact_one_that_matches),
        ACCESS_TEST(test_token__ends_in_time_and_with_its_key),
        ACCESS_TEST(test_token__a_refusal_names_what_does_not_fit),
        ACCESS_TEST(test_token__counts_once_the_node_has_caught_up_with_its_rule),
        ACCESS_TEST(test_id_token__is_for_the_client_and_the_nonce_of_one_issuer),
        ACCESS_TEST(test_job_key__logs_in_but_gets_no_further_key),
        ACCESS_TEST(test_keys__are_fetched_for_an_unknown_id_and_then_not_for_a_while),
        ACCESS_TEST(test_keys__a_too_long_id_matches_no_key),
        ACCESS_TEST(test_keys__are_taken_only_from_good_answers_of_their_issuer),
        ACCESS_TEST(test_keys__the_outage_of_one_issuer_is_reported_and_leaves_the_other),
        ACCESS_TEST(test_keys__are_refreshed_by_the_leader_alone),
        ACCESS_TEST(test_job__belongs_to_the_person_whom_its_own_issuer_names),
        ACCESS_TEST(test_job__belongs_to_the_starter_whom_the_preset_finds),
        cmocka_unit_test(test_job__has_no_starter_id_below_level_12),
        cmocka_unit_test(test_rule__admits_an_event_of_outsiders_only_by_naming_it),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
