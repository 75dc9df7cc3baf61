#include "base/error.h"
#include "base/log.h"
#include "node/core/config.h"
#include "node/core/config_changes.h"
#include "tests/lib/test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* A file with this text, read over the defaults. */
static enum error load(const char *text, struct config *config, struct reason *why)
{
    char path[] = "/tmp/node_config.XXXXXX";
    int fd = mkstemp(path);
    enum error error;

    assert_true(fd >= 0);
    assert_int_equal(write(fd, text, strlen(text)), strlen(text));
    close(fd);
    config_init(config);
    *why = (struct reason){""};
    error = config_load(config, path, why);
    unlink(path);
    return error;
}

static void expect_error(const char *text, const char *line, const char *words)
{
    struct config config;
    struct reason why;

    assert_int_equal(load(text, &config, &why), ERROR_INVALID);
    if (strstr(why.text, line) == NULL || strstr(why.text, words) == NULL) {
        print_error("wanted '%s' and '%s' in: %s\n", line, words, why.text);
        fail();
    }
}

static void test_config__defaults_are_a_node_on_loopback(void **)
{
    struct config config;
    struct reason why;

    assert_int_equal(load("", &config, &why), OK);
    assert_int_equal(config.workers, 0); /* Only a node that starts counts processors. */
    assert_int_equal(config_check(&config, &why), OK);
    assert_string_equal(config.listen, "127.0.0.1:5000");
    assert_string_equal(config.advertise, "127.0.0.1:5000");
    assert_string_equal(config.data_dir, "./caisson-data");
    assert_int_equal(config.open, OPEN_NOBODY);
    assert_true(config.workers >= 1);
}

static void test_config__each_type_is_read(void **)
{
    struct config config;
    struct reason why;

    assert_int_equal(
        load("# a node\n"
             "data_dir: /tmp\nname: node-7\nlisten: 0.0.0.0:5000\n"
             "advertise: 10.0.0.7:5000\nraft_listen: 10.0.0.7:5100\n"
             "data_listen: '[::1]:5200'\nworkers: 3\nopen: true\nallow_sparse: true\n"
             "join:\n  token: abc\n  peers: [10.0.0.1:5200, 10.0.0.2:5200]\n"
             "election_timeout_ms: 900\nheartbeat_ms: 100\n"
             "snapshot_threshold: 4096\nlog_level: warn\nlog_format: text\nfree_space_mark: 2GiB\n"
             "access_log: /var/log/a.log\nrequests_per_user: 20\nrequests_per_network: 50\n"
             "notice_seconds: 7\ndrain_seconds: 90\n"
             "webhook_secrets: /tmp\nwebhook_networks: [10.1.0.0/16, '::1']\n"
             "trusted_proxies: [10.2.0.0/16, 10.3.0.1, 'fd00::/8']\n"
             "access_networks: [10.2.0.0/16]\n"
             "remote_credentials: /tmp\nremote_networks: [10.4.0.0/16, 10.5.0.0/16]\n"
             "upload_idle_minutes: 5\n",
             &config, &why),
        OK);
    assert_int_equal(config_check(&config, &why), OK);
    assert_string_equal(config.name, "node-7");
    assert_string_equal(config.data_listen, "[::1]:5200");
    assert_int_equal(config.workers, 3);
    assert_int_equal(config.open, OPEN_EVERYBODY);
    assert_true(config.allow_sparse);
    assert_string_equal(config.join_token, "abc");
    assert_int_equal(config.join_peers.n, 2);
    assert_string_equal(config.join_peers.items[1], "10.0.0.2:5200");
    assert_string_equal(config.webhook_secrets, "/tmp");
    assert_int_equal(config.webhook_networks.n, 2);
    assert_int_equal(config.trusted_proxies.n, 3);
    assert_int_equal(config.trusted_proxies.items[1].prefix, 128);
    assert_int_equal(config.access_networks.n, 1);
    assert_int_equal(config.access_networks.items[0].bytes[13], 2);
    assert_string_equal(config.remote_credentials, "/tmp");
    assert_int_equal(config.remote_networks.n, 2);
    assert_int_equal(config.remote_networks.items[1].bytes[13], 5);
    assert_int_equal(config.log_level, LOG_LEVEL_WARN);
    assert_int_equal(config.log_format, LOG_FORMAT_TEXT);
    assert_string_equal(config.access_log, "/var/log/a.log");
    assert_int_equal(config.requests_per_user, 20);
    assert_int_equal(config.requests_per_network, 50);
    assert_true(config.free_space_mark == 2ull << 30);
    assert_int_equal(config.notice_seconds, 7);
    assert_int_equal(config.drain_seconds, 90);
    assert_int_equal(config.upload_idle_minutes, 5);
}

static void test_config__names_where_others_reach_it(void **)
{
    struct config config;
    struct reason why;

    assert_int_equal(load("address: node-1.example\nlisten: 0.0.0.0:5000\n"
                          "join: {token: a, peers: ['node-2.example:5200']}\n",
                          &config, &why),
                     OK);
    assert_int_equal(config_check(&config, &why), OK);
    assert_string_equal(config.advertise, "node-1.example:5000");
    assert_string_equal(config.join_peers.items[0], "node-2.example:5200");
    assert_int_equal(load("address: 2001:db8::1\nadvertise: registry.example:443\n", &config, &why),
                     OK);
    assert_int_equal(config_check(&config, &why), OK);
    assert_string_equal(config.address, "[2001:db8::1]");
    assert_string_equal(config.advertise, "registry.example:443");
    expect_error("address: node-1.example:5000\n", ":1: ", "without a port");
    expect_error("address: 0.0.0.0\n", ":1: ", "without a port");
    expect_error("raft_listen: node-1.example:5100\n", ":1: ", "not an IP address");
}

static void test_config__open_is_a_boolean_or_loopback(void **)
{
    struct config config;
    struct reason why;

    assert_int_equal(load("open: loopback\nlisten: 0.0.0.0:5000\n", &config, &why), OK);
    assert_int_equal(config_check(&config, &why), OK);
    assert_int_equal(config.open, OPEN_LOOPBACK);
    assert_int_equal(load("open: false\n", &config, &why), OK);
    assert_int_equal(config.open, OPEN_NOBODY);
    expect_error("open: Loopback\n", ":1: ", "or loopback");
}

static void test_config__values_are_those_of_yaml(void **)
{
    struct config config;
    struct reason why;

    assert_int_equal(load("---\nopen: True\nworkers: 0x4\nname: 007\nlisten: &a 127.0.0.1:7\n"
                          "advertise: *a\njoin: {token: 1e3}\njoin: {peers: ['[::1]:1']}\n---\n",
                          &config, &why),
                     OK);
    assert_int_equal(config.open, OPEN_EVERYBODY);
    assert_int_equal(config.workers, 4);
    assert_string_equal(config.name, "007");
    assert_string_equal(config.advertise, "127.0.0.1:7");
    assert_string_equal(config.join_token, "1e3");
    assert_int_equal(config.join_peers.n, 1);
}

static void test_config__values_have_the_spellings_of_options(void **)
{
    struct config config;
    struct reason why;

    assert_int_equal(load("open: yes\nscrub_rate: 10Mi\nquarantine_days: 1y\n"
                          "join: {token: x, votes: No, peers: 10.0.0.1:1}\n",
                          &config, &why),
                     OK);
    assert_int_equal(config.open, OPEN_EVERYBODY);
    assert_int_equal(config.scrub_rate, 10 << 20);
    assert_int_equal(config.quarantine_days, 365);
    assert_false(config.join_votes);
    assert_int_equal(config.join_peers.n, 1);
}

static void test_config__what_clients_see_of_the_http_server(void **)
{
    struct config config;
    struct reason why;

    assert_int_equal(load("", &config, &why), OK);
    assert_int_equal(config.http_idle_seconds, 620);
    assert_string_equal(config.http_prefix, "");
    assert_string_equal(config.http_cors_origins, "");
    assert_int_equal(
        load("http:\n  prefix: /a/Registry/\n  idle_seconds: 4000\n  cors_origins:\n"
             "    [https://UI.example:443/, 'http://[::1]:8080', http://two.example]\n",
             &config, &why),
        OK);
    assert_string_equal(config.http_prefix, "/a/Registry");
    assert_int_equal(config.http_idle_seconds, 4000);
    assert_string_equal(config.http_cors_origins,
                        "https://ui.example http://[::1]:8080 http://two.example");
    assert_int_equal(load("http: {prefix: /}", &config, &why), OK);
    assert_string_equal(config.http_prefix, "");
    expect_error("http: {prefix: registry}", ":1: http.prefix", "such as /registry/");
    expect_error("http: {prefix: /a/../b/}", ":1: http.prefix", "such as /registry/");
    expect_error("http: {prefix: /v2/}", ":1: http.prefix", "choose another");
    expect_error("http: {prefix: '/token'}", ":1: http.prefix", "choose another");
    expect_error("http: {cors_origins: ['*']}", ":1: http.cors_origins", "https://ui.example");
    expect_error("http: {cors_origins: [ui.example]}", ":1: http.cors_origins",
                 "https://ui.example");
    expect_error("http: {cors_origins: ['https://ui.example/page']}", ":1: http.cors_origins",
                 "without a path");
    expect_error("http: {cors_origins: ui.example}", ":1: http.cors_origins", "https://ui.example");
}

static void expect_unfit(const char *text, const char *words)
{
    struct config config;
    struct reason why;

    assert_int_equal(load(text, &config, &why), OK);
    assert_int_equal(config_check(&config, &why), ERROR_INVALID);
    if (strstr(why.text, words) == NULL) {
        fail_msg("wanted '%s' in: %s", words, why.text);
    }
}

static void test_config__a_certificate_comes_from_one_place(void **)
{
    struct config config;
    struct reason why;

    assert_int_equal(load("acme:\n  directory: https://ca.example/dir\n  email: a@b.example\n"
                          "  names: [one.example, two.example]\n  listen: 0.0.0.0:80\n",
                          &config, &why),
                     OK);
    assert_int_equal(config_check(&config, &why), OK);
    assert_string_equal(config.acme_names, "one.example two.example");
    assert_string_equal(config.acme_listen, "0.0.0.0:80");
    expect_unfit("acme: {directory: 'http://ca.example', names: [one.example]}", "https://");
    expect_unfit("acme: {directory: 'https://ca.example'}", "acme.names");
    expect_unfit("acme: {names: [one.example]}", "acme.directory");
    expect_unfit("acme: {directory: 'https://ca.example', names: [one.example, 10.1.2.3]}",
                 "not 10.1.2.3");
    expect_unfit("acme: {directory: 'https://ca.example', names: [one.example], eab_key_id: a}",
                 "must be set together");
    expect_unfit("acme: {directory: 'https://ca.example', names: [one.example]}\n"
                 "tls: {certificate: /dev/null, key: /dev/null}",
                 "remove one");
}

static void test_config__errors_name_line_and_key(void **)
{
    expect_error("workers: 2\nlissten: 127.0.0.1:1\n", ":2: ", "lissten");
    expect_error("workers: 2\nlissten: 127.0.0.1:1\n", "the valid keys are: ", "raft_listen");
    expect_error("open: true\n\nopen: false\n", ":3: ", "open: is given twice");
    expect_error("workers: many\n", ":1: ", "workers: must be a whole number");
    expect_error("workers: 0\n", ":1: ", "from 1 to 64");
    expect_error("workers: [1]\n", ":1: ", "single value");
    expect_error("open: maybe\n", ":1: ", "true or false");
    expect_error("a: b\n", ":1: ", "unknown key");
    expect_error("join:\n  tokn: x\n", ":2: ", "join.tokn");
    expect_error("join:\n  tokn: x\n",
                 "the valid keys are: ", "token, token_file, secret_file, peers");
    expect_error("join: x\n", ":1: ", "mapping");
    expect_error("join.token: x\n", ":1: ", "unknown key");
    expect_error("join:\n  peers:\n", ":2: ", "must not be empty");
    expect_error("join:\n  peers:\n    - nonsense\n", ":3: ", "join.peers");
    expect_error("listen: localhost:5000\n", ":1: ", "listen");
    expect_error("- 1\n- 2\n", ":1: ", "mapping");
    expect_error("open: {\n", ":", "");
    expect_error("name: 'a b'\n", ":1: ", "letters");
    expect_error("free_space_mark: 5 parsecs\n", ":1: ", "512MiB");
    expect_error("free_space_mark: 99999999999TiB\n", ":1: ", "free_space_mark");
    expect_error("drain_seconds: 0\n", ":1: ", "from 1 to 3600");
    expect_error("upload_idle_minutes: 0\n", ":1: ", "from 1 to 100000");
    expect_error("log_format: xml\n", ":1: ", "auto, text or json");
    expect_error("log_level: loud\n", ":1: ", "debug, info, warn or error");
    expect_error("name: \"a\\0b\"\n", ":1: ", "single value");
    expect_error("open: true\n---\nlisten: 127.0.0.1:1\n", ":3: ", "second document");
    expect_error("open: true\n---\n]\n", ":3: ", "");
    expect_error("open: true\nname: null\n", ":2: ", "name: must not be empty");
    expect_error("lissten: 127.0.0.1:1\n", ":1: ", "did you mean listen?");
    expect_error("join:\n  tokn: x\n", ":2: ", "did you mean join.token?");
}

static void test_config__missing_directory_and_file_are_named(void **)
{
    struct config config;
    struct reason why;

    assert_int_equal(load("name: n\ndata_dir: /nonexistent/caisson\n", &config, &why),
                     ERROR_INVALID);
    assert_non_null(strstr(why.text, ":2: data_dir: directory /nonexistent/caisson"));
    assert_int_equal(load("tls:\n  certificate: /nonexistent.pem\n", &config, &why), ERROR_INVALID);
    assert_non_null(strstr(why.text, ":2: tls.certificate: file /nonexistent.pem"));
    assert_int_equal(config_load(&config, "/nonexistent.yaml", &why), ERROR_NOT_FOUND);
    assert_non_null(strstr(why.text, "/nonexistent.yaml"));
}

static void test_config__what_belongs_together_is_checked(void **)
{
    struct config config;
    struct reason why;

    assert_int_equal(load("tls:\n  certificate: /dev/null\n", &config, &why), OK);
    assert_int_equal(config_check(&config, &why), ERROR_INVALID);
    assert_non_null(strstr(why.text, "tls.key"));
    assert_int_equal(load("join:\n  token: x\n", &config, &why), OK);
    assert_int_equal(config_check(&config, &why), ERROR_INVALID);
    assert_int_equal(load("heartbeat_ms: 100\nelection_timeout_ms: 200\n", &config, &why), OK);
    assert_int_equal(config_check(&config, &why), ERROR_INVALID);
    assert_non_null(strstr(why.text, "three times"));
    assert_int_equal(load("election_timeout_ms: 200\n", &config, &why), OK);
    assert_int_equal(config_check(&config, &why), ERROR_INVALID);
}

static void note_change(void *data, const char *key, bool is_live)
{
    char *text = data;
    size_t size = strlen(text);

    snprintf(text + size, 200 - size, "%s%s ", key, is_live ? "!" : "");
}

static void test_changes__what_a_running_node_takes_over(void **)
{
    struct config running, fresh;
    struct reason why;
    char told[200] = "";

    assert_int_equal(load("listen: 127.0.0.1:5000\nlog_level: info\n", &running, &why), OK);
    assert_int_equal(load("listen: 127.0.0.1:5000\n", &fresh, &why), OK);
    config_compare(&running, &fresh, note_change, told);
    assert_string_equal(told, "");
    assert_int_equal(load("listen: 127.0.0.1:80\nlog_level: warn\naccess_log: '-'\n"
                          "trusted_proxies: [10.0.0.1]\n",
                          &fresh, &why),
                     OK);
    config_compare(&running, &fresh, note_change, told);
    assert_string_equal(told, "listen trusted_proxies log_level! access_log! ");
    config_take_live(&running, &fresh);
    assert_int_equal(running.log_level, LOG_LEVEL_WARN);
    assert_string_equal(running.access_log, "-");
    assert_string_equal(running.listen, "127.0.0.1:5000");
    told[0] = '\0';
    config_compare(&running, &fresh, note_change, told);
    assert_string_equal(told, "listen trusted_proxies ");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_config__defaults_are_a_node_on_loopback),
        cmocka_unit_test(test_config__each_type_is_read),
        cmocka_unit_test(test_config__a_certificate_comes_from_one_place),
        cmocka_unit_test(test_config__open_is_a_boolean_or_loopback),
        cmocka_unit_test(test_config__names_where_others_reach_it),
        cmocka_unit_test(test_config__values_are_those_of_yaml),
        cmocka_unit_test(test_config__values_have_the_spellings_of_options),
        cmocka_unit_test(test_config__what_clients_see_of_the_http_server),
        cmocka_unit_test(test_config__errors_name_line_and_key),
        cmocka_unit_test(test_config__missing_directory_and_file_are_named),
        cmocka_unit_test(test_config__what_belongs_together_is_checked),
        cmocka_unit_test(test_changes__what_a_running_node_takes_over),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
