/* The registry as a client of an issuer: how it sends its secret, which refresh tokens it asks for
 * and keeps, and what it reads from a person's claims. */

#include "base/json.h"
#include "node/access/issuers/client.h"
#include "node/access/issuers/issuer.h"
#include "node/access/issuers/refresh.h"
#include "node/access/issuers/sign_on_claims.h"
#include "store/catalog/access/confirmations.h"
#include "store/catalog/access/external_identities.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/mappings.h"
#include "store/catalog/replay.h"
#include "tests/lib/access_fixture.h"
#include "tests/lib/small_server.h"

/* Tests that send nothing use this address. */
#define NOWHERE "https://sso.invalid"

/* Stores the issuer "corp" with the client "web". more: further settings, each after a comma. */
static void put_issuer(struct access_fixture *fixture, const char *url, const char *more,
                       const char *secret, const char *device_secret)
{
    const struct issuer_secrets secrets = {.client = text_of(secret),
                                           .device = text_of(device_secret)};
    json_t *settings = access_json("{'url':'%s','client_id':'web'%s}", url, more);
    char *text = json_dumps(settings, 0);
    struct identity_provider provider = {
        .name = text_of("corp"), .kind = PROVIDER_ISSUER, .settings = text_of(text)};
    struct buffer sealed = fixture_command();
    struct catalog_txn txn;

    catalog_read(fixture->catalog.catalog, &txn);
    assert_int_equal(issuer_secrets_seal(&txn, &secrets, &sealed), OK);
    catalog_read_end(&txn);
    provider.secret = buffer_view(&sealed);
    ACCESS_APPLY(fixture, command_provider_put, &provider);
    buffer_release(&sealed);
    free(text);
    json_decref(settings);
}

/* The caller releases the client. */
static void open_client(struct access_fixture *fixture, struct issuer_client *client,
                        bool is_device)
{
    struct reason why;

    client->data = NULL;
    assert_int_equal(issuer_client_open(client, &fixture->worker, text_of("corp"), is_device, &why),
                     OK);
}

static void test_client__exists_only_where_people_log_in(void **state)
{
    static const struct {
        enum provider_kind kind;
        const char *settings;
        enum error error;
    } rows[] = {
        {PROVIDER_ISSUER, "{'url':'" NOWHERE "','client_id':'web'}", OK},
        {PROVIDER_ISSUER, "{'url':'" NOWHERE "','client_id':'web','preset':'okta'}", OK},
        {PROVIDER_ISSUER, "{'url':'" NOWHERE "','client_id':'web','preset':'github'}",
         ERROR_NOT_FOUND},
        {PROVIDER_ISSUER, "{'url':'" NOWHERE "','audience':'jobs'}", ERROR_NOT_FOUND},
        {PROVIDER_DIRECTORY, "{'url':'" NOWHERE "','client_id':'web'}", ERROR_NOT_FOUND},
    };
    struct access_fixture *fixture = *state;

    for (size_t i = 0; i < COUNT(rows); i++) {
        struct issuer_client client = {.data = NULL};
        struct reason why;
        char name[8];

        snprintf(name, sizeof name, "p%zu", i);
        access_put_provider(fixture, name, rows[i].kind, rows[i].settings);
        if (issuer_client_open(&client, &fixture->worker, text_of(name), false, &why) !=
            rows[i].error) {
            fail_msg("%s", rows[i].settings);
        }
        issuer_client_release(&client);
    }
}

/* --- requests --------------------------------------------------------------------------------- */

struct answer {
    bool is_done;
    enum error error;
};

static void answered_cb(struct issuer_client *client, enum error error)
{
    *(struct answer *)client->data = (struct answer){true, error};
}

static enum error discover(struct access_fixture *fixture, struct issuer_client *client)
{
    struct answer answer = {.is_done = false};

    client->data = &answer;
    issuer_client_discover(client, answered_cb);
    access_run(fixture, &answer.is_done);
    client->data = NULL;
    return answer.error;
}

static enum error post_code(struct access_fixture *fixture, struct issuer_client *client)
{
    struct answer answer = {.is_done = false};

    client->data = &answer;
    issuer_client_grant(client, "code", "1234");
    issuer_client_post(client, "token_endpoint", answered_cb);
    access_run(fixture, &answer.is_done);
    client->data = NULL;
    return answer.error;
}

static void close_server(struct small_server *server)
{
    while (server->n_open > 0) {
        (void)uv_run(server->loop, UV_RUN_ONCE);
    }
    small_server_close(server);
    (void)uv_run(server->loop, UV_RUN_NOWAIT);
}

static size_t count_lines(const struct buffer *log)
{
    size_t n = 0;

    for (size_t i = 0; i < log->size; i++) {
        n += log->data[i] == '\n';
    }
    return n;
}

#define BY_HEADER "Authorization: Basic d2ViOnNlY3JldA==" /* This is web:secret. */
#define BY_FORM   "client_id=web&client_secret=secret"
#define BY_ID     "Content-Length: 23\r" /* The form has only code=1234&client_id=web. */
#define NEVER     "no request has this"
#define POST_ONLY "'client_secret_post'"

static const struct way {
    const char *name, *settings, *secret;
    const char *methods;  /* The issuer's document lists these. */
    const char *accepted; /* The issuer refuses each request that lacks this text. */
    size_t n_requests;
    bool is_device;
} ways[] = {
    {"the header first", "", "secret", "", BY_HEADER, 1, false},
    {"then the form", "", "secret", "", BY_FORM, 2, false},
    {"the listed form first", "", "secret", "'other'," POST_ONLY, BY_FORM, 1, false},
    {"then the header", "", "secret", POST_ONLY, BY_HEADER, 2, false},
    {"both are refused", "", "secret", "", NEVER, 2, false},
    {"a configured way", ",'client_auth':'post'", "secret", "", BY_FORM, 1, false},
    {"only that way", ",'client_auth':'basic'", "secret", POST_ONLY, NEVER, 1, false},
    {"no secret", "", "", "", BY_ID, 1, false},
    {"no other way without one", "", "", "", NEVER, 1, false},
    {"a device at last without it", "", "secret", "", BY_ID, 3, true},
    {"but first at Entra ID", ",'preset':'entra'", "secret", "", BY_ID, 1, true},
    {"a device's own client", ",'device_client_id':'tv'", "secret", POST_ONLY,
     "client_id=tv&client_secret=of-tv", 1, true},
    {"not for a browser", ",'device_client_id':'tv'", "secret", "", BY_HEADER, 1, false},
};

static void test_client__tries_each_way_to_send_its_secret(void **state)
{
    struct access_fixture *fixture = *state;
    struct small_reply replies[] = {
        {.request = "POST /token", .status = "200 OK", .body = "{}"},
        {.request = "POST /token", .status = "401 No", .body = "{\"error\":\"invalid_client\"}"},
        {}};
    struct small_server server;

    small_server_open(&server, &fixture->worker.loop, replies);
    for (const struct way *way = ways; way < ways + COUNT(ways); way++) {
        bool is_refused = strcmp(way->accepted, NEVER) == 0;
        struct issuer_client client;
        enum error error;

        put_issuer(fixture, NOWHERE, way->settings, way->secret,
                   way->secret[0] != '\0' ? "of-tv" : "");
        open_client(fixture, &client, way->is_device);
        client.discovery = access_json("{'token_endpoint':'http://127.0.0.1:%u/token',"
                                       "'token_endpoint_auth_methods_supported':[%s]}",
                                       server.port, way->methods);
        replies[0].has = way->accepted;
        buffer_clear(&server.log);
        error = post_code(fixture, &client);
        if (error != (is_refused ? ERROR_DENIED : OK) || client.is_refused != is_refused ||
            count_lines(&server.log) != way->n_requests) {
            fail_msg("%s: %s\n%s", way->name, client.why.text, buffer_string(&server.log));
        }
        issuer_client_release(&client);
    }
    close_server(&server);
}

static void test_client__reports_the_first_refusal_of_its_secret(void **state)
{
    static const struct small_reply replies[] = {
        {"POST /token", BY_HEADER, "401 No", "{\"error\":\"invalid_client\"}", 0},
        {"POST /token", NULL, "400 No", "{\"error\":\"invalid_request\"}", 0},
        {}};
    struct access_fixture *fixture = *state;
    struct issuer_client client;
    struct small_server server;

    small_server_open(&server, &fixture->worker.loop, replies);
    put_issuer(fixture, NOWHERE, "", "secret", "");
    open_client(fixture, &client, false);
    client.discovery = access_json("{'token_endpoint':'http://127.0.0.1:%u/token'}", server.port);
    assert_int_equal(post_code(fixture, &client), ERROR_DENIED);
    assert_true(client.is_refused);
    assert_int_equal(client.kind, FAILURE_SETUP);
    assert_non_null(strstr(client.why.text, "invalid_client"));
    issuer_client_release(&client);
    close_server(&server);
}

static void test_client__uses_only_the_document_of_its_own_issuer(void **state)
{
    static const struct {
        const char *status, *suffix;
        enum error error;
    } rows[] = {{"200 OK", "", OK},
                {"200 OK", "/other", ERROR_DENIED},
                {"503 Later", "", ERROR_UNAVAILABLE}};
    struct access_fixture *fixture = *state;
    char url[64], document[128];
    struct small_reply replies[] = {{.request = "GET /.well-known/", .body = document}, {}};
    struct small_server server;

    small_server_open(&server, &fixture->worker.loop, replies);
    snprintf(url, sizeof url, "http://127.0.0.1:%u", server.port);
    put_issuer(fixture, url, "", "", "");
    for (size_t i = 0; i < COUNT(rows); i++) {
        struct issuer_client client;

        snprintf(document, sizeof document, "{\"issuer\":\"%s%s\"}", url, rows[i].suffix);
        replies[0].status = rows[i].status;
        open_client(fixture, &client, false);
        if (discover(fixture, &client) != rows[i].error ||
            (client.discovery != NULL) != (rows[i].error == OK)) {
            fail_msg("%s with %s", rows[i].status, document);
        }
        issuer_client_release(&client);
    }
    close_server(&server);
}

/* --- refresh tokens --------------------------------------------------------------------------- */

static void test_refresh__is_asked_for_in_the_way_of_each_issuer(void **state)
{
    static const struct {
        const char *url, *settings, *scopes, *fields;
    } rows[] = {
        {NOWHERE, "", "'openid'", ""},
        {NOWHERE, "", "'openid','offline_access'", "prompt=consent"},
        {NOWHERE, ",'preset':'entra'", "'offline_access'", ""},
        {"https://accounts.google.com", "", "", "access_type=offline&prompt=consent"},
    };
    struct access_fixture *fixture = *state;

    for (size_t i = 0; i < COUNT(rows); i++) {
        struct issuer_client client;

        put_issuer(fixture, rows[i].url, rows[i].settings, "", "");
        open_client(fixture, &client, false);
        client.discovery = access_json("{'scopes_supported':[%s]}", rows[i].scopes);
        /* A leaver is asked about twice, after up to one interval, within 15 minutes. */
        assert_in_range(refresh_recheck_ms(&client.issuer), 1, 5 * 60 * 1000);
        refresh_add_fields(&client); /* This only fills the form. */
        if (!bytes_equal_string(buffer_view(&client.form), rows[i].fields)) {
            fail_msg("%s%s: %s", rows[i].url, rows[i].settings, buffer_string(&client.form));
        }
        issuer_client_release(&client);
    }
}

/* Returns the sealed refresh token among these tokens, which the caller releases. */
static struct buffer seal(struct access_fixture *fixture, json_t *tokens_taken)
{
    struct buffer sealed = fixture_command();
    struct issuer_client client;

    open_client(fixture, &client, true);
    refresh_seal(fixture->catalog.catalog, &client, tokens_taken, &sealed);
    issuer_client_release(&client);
    json_decref(tokens_taken);
    return sealed;
}

static bool unseals(struct access_fixture *fixture, const struct buffer *sealed)
{
    struct refresh refresh = {.token = NULL};
    struct issuer_client client;
    struct catalog_txn txn;
    bool is_open;

    open_client(fixture, &client, false);
    catalog_read(fixture->catalog.catalog, &txn);
    is_open = refresh_unseal(&txn, &client.issuer, buffer_view(sealed), &refresh);
    catalog_read_end(&txn);
    if (is_open) {
        assert_string_equal(refresh.token, "r1");
        assert_true(refresh.is_device && !refresh.is_held);
    }
    refresh_release(&refresh);
    issuer_client_release(&client);
    return is_open;
}

static void test_refresh__goes_only_to_the_issuer_and_client_that_it_came_from(void **state)
{
    struct access_fixture *fixture = *state;
    struct buffer sealed;

    put_issuer(fixture, NOWHERE, "", "", "");
    sealed =
        seal(fixture,
             access_json("{'refresh_token':'r1','refresh_expires_in':9,'scope':'offline_access'}"));
    assert_true(unseals(fixture, &sealed));
    put_issuer(fixture, NOWHERE "/other", "", "", "");
    assert_false(unseals(fixture, &sealed));
    put_issuer(fixture, NOWHERE, ",'device_client_id':'tv'", "", "");
    assert_false(unseals(fixture, &sealed));
    buffer_release(&sealed);
}

static void test_refresh__is_not_kept_if_it_is_of_no_use(void **state)
{
    struct access_fixture *fixture = *state;
    json_t *useless[] = {
        json_object(),
        access_json("{'refresh_token':'r1','refresh_expires_in':1800,'scope':'openid'}"),
        json_pack("{s:o}", "refresh_token", json_sprintf("%*s", CONFIRMATION_TOKEN_SIZE, "r"))};

    put_issuer(fixture, NOWHERE, "", "", "");
    for (size_t i = 0; i < COUNT(useless); i++) {
        struct buffer sealed = seal(fixture, useless[i]);

        if (sealed.size > 0 || unseals(fixture, &sealed)) {
            fail_msg("answer %zu", i);
        }
        buffer_release(&sealed);
    }
}

static void put_refresh_token(struct access_fixture *fixture, const char *user, bool is_held)
{
    char token[] = "r1";
    const struct refresh refresh = {.token = token, .is_held = is_held};
    struct confirmation_news news = {.event = CONFIRMATION_RENEWED,
                                     .provider = text_of("corp"),
                                     .id = text_of(user),
                                     .revision = CONFIRMATION_ANY};
    struct buffer sealed = fixture_command();
    struct issuer_client client;

    access_put_person(fixture, user, "corp");
    open_client(fixture, &client, false);
    refresh_reseal(fixture->catalog.catalog, &client.issuer, &refresh, &sealed);
    news.token = buffer_view(&sealed);
    ACCESS_APPLY(fixture, command_confirmation, &news);
    issuer_client_release(&client);
    buffer_release(&sealed);
}

static struct reason explain_held(struct access_fixture *fixture, const char *name)
{
    struct identity_provider provider;
    struct reason why = {""};
    struct catalog_txn txn;

    catalog_read(fixture->catalog.catalog, &txn);
    assert_int_equal(catalog_provider(&txn, text_of(name), &provider), OK);
    refresh_explain_held(&txn, &provider, &why);
    catalog_read_end(&txn);
    return why;
}

static void test_refresh__people_with_held_tokens_are_named(void **state)
{
    struct access_fixture *fixture = *state;
    struct reason why;

    put_issuer(fixture, NOWHERE, "", "", "");
    access_put_provider(fixture, "ldap", PROVIDER_DIRECTORY, "{}");
    put_refresh_token(fixture, "ulla", false);
    why = explain_held(fixture, "corp");
    assert_string_equal(why.text, "");
    put_refresh_token(fixture, "vera", true);
    why = explain_held(fixture, "corp");
    assert_non_null(strstr(why.text, "vera"));
    assert_null(strstr(why.text, "ulla"));
    why = explain_held(fixture, "ldap");
    assert_string_equal(why.text, "");
}

/* --- claims ----------------------------------------------------------------------------------- */

static void map_group(struct access_fixture *fixture, const char *name, const char *provider,
                      const char *value)
{
    const struct group_record group = {
        .name = text_of(name), .grants = NO_GRANTS, .members = BYTES_LITERAL("\x90")};
    const struct mapping mapping = {.provider = text_of(provider), .value = text_of(value)};

    ACCESS_APPLY(fixture, command_group_map, &group, &mapping, 1);
}

/* out->id is invalid afterwards. */
static enum error read_claims(struct access_fixture *fixture, json_t *claims_taken,
                              struct sign_on_claims *out)
{
    struct issuer_client client;
    struct catalog_txn txn;
    struct reason why;
    enum error error;

    open_client(fixture, &client, false);
    catalog_read(fixture->catalog.catalog, &txn);
    error = sign_on_claims_read(&txn, &client, claims_taken, out, &why);
    catalog_read_end(&txn);
    issuer_client_release(&client);
    json_decref(claims_taken);
    return error;
}

static bool has_group(const struct sign_on_claims *claims, const char *value)
{
    uint8_t id[EXTERNAL_GROUP_SIZE];

    mapping_id(text_of("corp"), text_of(value), id);
    return sign_on_claims_have(claims, id);
}

static void test_claims__give_only_the_mapped_groups_that_were_sent(void **state)
{
    static const struct {
        const char *settings, *claims;
        bool is_dev, is_ops;
    } rows[] = {
        {"", "'groups':[]", false, false},
        {"", "'groups':['other','dev']", true, false},
        {"", "'groups':['ops','dev','dev']", true, true},
        {"", "'groups':'ops'", false, true},
        {"", "'groups':['/dev'],'roles':['ops']", true, true},
        {"", "'groups':['Dev','devs','/team/dev','',7,'partners']", false, false},
        {",'groups_claim':'a.b'", "'a':{'b':['dev']},'groups':['ops']", true, false},
        {",'groups_claim':'roles'", "'roles':{'ops':{}}", false, true},
    };
    struct access_fixture *fixture = *state;

    put_issuer(fixture, NOWHERE, "", "", "");
    access_put_provider(fixture, "second", PROVIDER_ISSUER, "{}");
    map_group(fixture, "web", "corp", "dev");
    map_group(fixture, "api", "corp", "dev");
    map_group(fixture, "admins", "corp", "ops");
    map_group(fixture, "guests", "second", "partners");
    for (size_t i = 0; i < COUNT(rows); i++) {
        json_t *claims = access_json("{'sub':'7','preferred_username':'uma',%s}", rows[i].claims);
        struct sign_on_claims person;

        put_issuer(fixture, NOWHERE, rows[i].settings, "", "");
        if (read_claims(fixture, claims, &person) != OK ||
            has_group(&person, "dev") != rows[i].is_dev ||
            has_group(&person, "ops") != rows[i].is_ops ||
            person.n_groups != (size_t)rows[i].is_dev + rows[i].is_ops) {
            fail_msg("%s", rows[i].claims);
        }
    }
}

static void test_claims__need_an_id_a_trustworthy_name_and_all_groups(void **state)
{
    static const struct {
        const char *settings, *claims;
        const char *name; /* NULL: the login is denied. */
    } rows[] = {
        {"", "'sub':'7','preferred_username':'Uma'", "uma"},
        {"", "'preferred_username':'uma'", NULL},
        {"", "'sub':'7'", NULL},
        {"", "'sub':'7','email':'uma@a.example','email_verified':true", "uma"},
        {"", "'sub':'7','email':'uma@a.example','email_verified':'true'", "uma"},
        {"", "'sub':'7','email':'uma@a.example','email_verified':false", NULL},
        {"", "'sub':'7','email':'uma@a.example'", NULL},
        {"", "'sub':'vic','email':'vic@a.example','email_verified':true", "vic"},
        {"", "'sub':'7','email':'vic@b.example','email_verified':true", "vic@b.example"},
        {",'name_claim':'upn'", "'sub':'7','upn':'u1','preferred_username':'uma'", "u1"},
        {",'name_claim':'upn'", "'sub':'7','preferred_username':'uma'", NULL},
        {",'name_claim':'email'", "'sub':'7','email':'uma@a.example'", "uma@a.example"},
        {",'name_claim':'email'", "'sub':'7','email':'uma@a.example','email_verified':false", NULL},
        {"", "'sub':'7','preferred_username':'uma','_claim_names':{'groups':'src1'}", NULL},
    };
    struct access_fixture *fixture = *state;
    struct sign_on_claims person;

    put_issuer(fixture, NOWHERE, "", "", "");
    access_put_person(fixture, "vic", "corp");
    for (unsigned size = EXTERNAL_ID_MAX; size <= EXTERNAL_ID_MAX + 1; size++) {
        json_t *claims = access_json("{'sub':'%0*d','preferred_username':'uma'}", (int)size, 7);

        assert_int_equal(read_claims(fixture, claims, &person),
                         size == EXTERNAL_ID_MAX ? OK : ERROR_DENIED);
    }
    for (size_t i = 0; i < COUNT(rows); i++) {
        enum error error;

        put_issuer(fixture, NOWHERE, rows[i].settings, "", "");
        error = read_claims(fixture, access_json("{%s}", rows[i].claims), &person);
        if (rows[i].name == NULL ? error != ERROR_DENIED
                                 : error != OK || strcmp(person.name, rows[i].name) != 0) {
            fail_msg("%s%s", rows[i].claims, rows[i].settings);
        }
    }
}

/* Leaving a group out could leave out its deny rules. */
static void test_claims__with_more_groups_than_an_older_cluster_stores_are_denied(void **state)
{
    const struct group_record group = {
        .name = text_of("web"), .grants = NO_GRANTS, .members = BYTES_LITERAL("\x90")};
    struct access_fixture *fixture = *state;
    struct mapping mappings[EXTERNAL_GROUPS_MAX + 1];
    json_t *claims = access_json("{'sub':'7','preferred_username':'uma','groups':[]}");
    json_t *values = json_object_get(claims, "groups");
    struct sign_on_claims person;

    fixture_release(&fixture->catalog);
    shop_open_at(&fixture->catalog, LEVEL_6);
    fixture->worker.catalog = fixture->catalog.catalog;
    put_issuer(fixture, NOWHERE, "", "", "");
    for (size_t i = 0; i < COUNT(mappings); i++) {
        json_array_append_new(values, json_sprintf("g%zu", i));
        mappings[i] = (struct mapping){.provider = text_of("corp"),
                                       .value = json_bytes(json_array_get(values, i))};
    }
    ACCESS_APPLY(fixture, command_group_map, &group, mappings, COUNT(mappings));
    assert_int_equal(read_claims(fixture, json_incref(claims), &person), ERROR_DENIED);
    json_array_remove(values, 0);
    assert_int_equal(read_claims(fixture, claims, &person), OK);
    assert_int_equal(person.n_groups, EXTERNAL_GROUPS_MAX);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        ACCESS_TEST(test_client__exists_only_where_people_log_in),
        ACCESS_TEST(test_client__tries_each_way_to_send_its_secret),
        ACCESS_TEST(test_client__reports_the_first_refusal_of_its_secret),
        ACCESS_TEST(test_client__uses_only_the_document_of_its_own_issuer),
        ACCESS_TEST(test_refresh__is_asked_for_in_the_way_of_each_issuer),
        ACCESS_TEST(test_refresh__goes_only_to_the_issuer_and_client_that_it_came_from),
        ACCESS_TEST(test_refresh__is_not_kept_if_it_is_of_no_use),
        ACCESS_TEST(test_refresh__people_with_held_tokens_are_named),
        ACCESS_TEST(test_claims__give_only_the_mapped_groups_that_were_sent),
        ACCESS_TEST(test_claims__need_an_id_a_trustworthy_name_and_all_groups),
        ACCESS_TEST(test_claims__with_more_groups_than_an_older_cluster_stores_are_denied),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
