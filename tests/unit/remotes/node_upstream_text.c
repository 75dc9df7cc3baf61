/* What registries write in headers and bodies (node/remotes/upstream/). */

#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "node/core/peers/content_range.h"
#include "node/core/peers/reply.h"
#include "node/core/peers/retry_after.h"
#include "node/remotes/upstream/challenge.h"
#include "node/remotes/upstream/link.h"
#include "node/remotes/upstream/location.h"
#include "node/remotes/upstream/presets.h"
#include "tests/lib/test.h"

#include <stdio.h>
#include <string.h>

constexpr int ROUNDS = 20000;

/* The same numbers in every run. */
static uint32_t next_number(uint32_t *state)
{
    *state = *state * 1664525u + 1013904223u;
    return *state >> 8;
}

static uint32_t below(uint32_t *state, uint32_t n)
{
    return next_number(state) % n;
}

/* --- challenges ------------------------------------------------------------------------------- */

static struct challenge challenge_of(const char *header)
{
    struct challenge challenge = {};

    challenge_read(bytes_of_string(header), &challenge);
    return challenge;
}

static void test_challenge__what_registries_write(void **)
{
    static const struct {
        const char *header, *realm, *service;
        bool has_basic;
    } rows[] = {
        {"Bearer realm=\"https://auth.docker.io/token\",service=\"registry.docker.io\",scope=\""
         "repository:library/nginx:pull\"",
         "https://auth.docker.io/token", "registry.docker.io", false},
        {"Bearer realm=\"https://quay.io/v2/auth\",service=\"quay.io\"", "https://quay.io/v2/auth",
         "quay.io", false},
        {"Bearer realm=https://gcr.io/v2/token,service=gcr.io", "https://gcr.io/v2/token", "gcr.io",
         false},
        {"bearer  Realm = \"https://a.example/t\" , x", "https://a.example/t", "", false},
        {"Basic realm=\"Registry\", Bearer realm=\"https://a.example/t\"", "https://a.example/t",
         "", true},
        {"Bearer realm=\"https://a.example/t\", Basic realm=\"Registry\"", "https://a.example/t",
         "", true},
        {"Basic realm=\"https://not.example/\"", "", "", true},
        {"Negotiate YIIabc==, Basic realm=\"x, Bearer realm=y\"", "", "", true},
        {"Bearer realm=\"https://a.example/\\\"t\\\\\"", "https://a.example/\"t\\", "", false},
        {"Bearer error=\"invalid_token\"", "", "", false},
        {"", "", "", false},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct challenge challenge = challenge_of(rows[i].header);

        assert_string_equal(challenge.realm, rows[i].realm);
        assert_string_equal(challenge.service, rows[i].service);
        assert_int_equal(challenge.has_bearer, rows[i].realm[0] != '\0');
        assert_int_equal(challenge.has_basic, rows[i].has_basic);
    }
}

static void test_challenge__the_first_of_several_headers_counts(void **)
{
    struct challenge challenge = challenge_of("Bearer realm=\"https://a.example/\",service=a");

    challenge_read(BYTES_LITERAL("Bearer realm=\"https://b.example/\",service=b"), &challenge);
    challenge_read(BYTES_LITERAL("Basic realm=c"), &challenge);
    assert_string_equal(challenge.realm, "https://a.example/");
    assert_string_equal(challenge.service, "a");
    assert_true(challenge.has_basic);
}

static void test_challenge__a_realm_that_does_not_fit_is_none(void **)
{
    char header[2000];

    snprintf(header, sizeof header, "Bearer realm=\"https://%0*d\"", 1500, 1);
    assert_false(challenge_of(header).has_bearer);
}

/* However it is written, the same challenge comes out. */
static void test_challenge__any_order_and_any_quotes(void **)
{
    static const char *const blanks[] = {"", " ", "\t", "  "};
    uint32_t seed = 1;

    for (int i = 0; i < ROUNDS; i++) {
        const char *quote = below(&seed, 2) == 0 ? "\"" : "";
        const char *a = blanks[below(&seed, 4)], *b = blanks[below(&seed, 4)];
        uint32_t number = next_number(&seed);
        char realm[100], service[100], header[400];
        struct challenge challenge;

        snprintf(realm, sizeof realm, "https://%u.example/token?x=%u", number, number % 7);
        snprintf(service, sizeof service, "%u", number % 1000);
        if (below(&seed, 2) == 0) {
            snprintf(header, sizeof header, "%sBearer realm=%s%s%s%s,%sservice=%s%s%s", a, quote,
                     realm, quote, b, a, quote, service, quote);
        } else {
            snprintf(header, sizeof header,
                     "Basic realm=x,%sBearer service=%s%s%s%s,%srealm=%s%s%s", a, quote, service,
                     quote, b, a, quote, realm, quote);
        }
        challenge = challenge_of(header);
        assert_true(challenge.has_bearer);
        assert_string_equal(challenge.realm, realm);
        assert_string_equal(challenge.service, service);
    }
}

/* --- any bytes -------------------------------------------------------------------------------- */

/* Runs of what the grammars care about, so that the parsers get far; each read must end, and stay
 * within a copy that is as long as the text. */
static size_t make_junk(uint32_t *seed, char *out, size_t size)
{
    static const char *const parts[] = {"Bearer",     "Basic", " ",    ",",  "=",    "\"",   "\\",
                                        "realm",      "<",     ">",    ";",  "rel",  "next", "\t",
                                        "bytes ",     "-",     "/",    "*",  "1",    "99",   "{",
                                        "\"errors\"", "[",     "</a>", "\n", "\xc3", "GMT",  ":"};
    size_t n = 0;

    for (uint32_t i = below(seed, 24); i > 0; i--) {
        const char *part = parts[below(seed, sizeof parts / sizeof parts[0])];

        if (n + strlen(part) + 1 < size) {
            memcpy(out + n, part, strlen(part));
            n += strlen(part);
        }
    }
    out[n] = '\0';
    return n;
}

static void test_any_bytes__every_parser_ends_within_its_text(void **)
{
    uint32_t seed = 7;
    char text[256], line[REPLY_LINE_MAX];

    for (int i = 0; i < ROUNDS; i++) {
        struct bytes junk = bytes_of(text, make_junk(&seed, text, sizeof text));
        struct challenge challenge = {};
        struct content_range range;
        struct bytes next = link_next(junk);
        uint64_t wait;

        challenge_read(junk, &challenge);
        assert_int_equal(challenge.has_bearer, challenge.realm[0] != '\0');
        assert_true(next.size == 0 ||
                    (next.data >= junk.data && next.data + next.size < junk.data + junk.size));
        if (retry_after_read(junk, 0, &wait)) {
            assert_true(wait <= RETRY_AFTER_MAX_MS);
        }
        if (content_range_read(text, &range)) {
            assert_true(range.size < 0 || (uint64_t)range.size > range.first);
        }
        reply_line(junk, line);
        for (const char *c = line; *c != '\0'; c++) {
            assert_true(*c >= ' ' && *c <= '~');
        }
    }
}

/* --- links ------------------------------------------------------------------------------------ */

static void test_link__the_next_page(void **)
{
    static const struct {
        const char *header, *next;
    } rows[] = {
        {"</v2/app/tags/list?n=50&last=x>; rel=\"next\"", "/v2/app/tags/list?n=50&last=x"},
        {"<https://quay.io/v2/a/tags/list?next_page=a%3D>; rel=next",
         "https://quay.io/v2/a/tags/list?next_page=a%3D"},
        {"</a>; rel=\"first\", </b,c>; title=\"x, <y>; rel=next\"; REL=\"last Next\"", "/b,c"},
        {"/v2/app/tags/list?n=2&last=x; rel=\"next\"", "/v2/app/tags/list?n=2&last=x"},
        {"</a>; rel=\"first\"", ""},
        {"/a; rel=\"first\"", ""},
        {"</a>", ""},
        {"<>; rel=next", ""},
        {"</a; rel=next", ""},
        {"", ""},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct bytes next = link_next(bytes_of_string(rows[i].header));

        assert_true(bytes_equal_string(next, rows[i].next));
    }
}

/* --- pauses ----------------------------------------------------------------------------------- */

static void test_retry_after__seconds_and_times(void **)
{
    static const struct {
        const char *value;
        uint64_t wait_ms; /* UINT64_MAX: cannot be read. */
    } rows[] = {
        {"120", 120000},
        {" 0 ", 0},
        {"1.5", 2000},
        {"Thu, 24 Dec 2026 06:00:30 GMT", 30000},
        {"Thursday, 24-Dec-26 06:00:30 GMT", 30000},
        {"Thu, 24 Dec 2026 05:59:30 GMT", 0},
        {"1798092060", 60000},
        {"999999999", RETRY_AFTER_MAX_MS},
        {"", UINT64_MAX},
        {"soon", UINT64_MAX},
        {"-5", UINT64_MAX},
        {"99999999999999999999999", UINT64_MAX},
    };
    uint64_t now;

    assert_int_equal(clock_parse(BYTES_LITERAL("2026-12-24T06:00:00Z"), &now), OK);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        uint64_t wait = 12345;
        bool is_good = retry_after_read(bytes_of_string(rows[i].value), now, &wait);

        assert_int_equal(is_good, rows[i].wait_ms != UINT64_MAX);
        assert_true(!is_good || wait == rows[i].wait_ms);
    }
}

static void test_content_range__where_it_begins(void **)
{
    struct content_range range;

    assert_true(content_range_read("bytes 100-199/5000", &range));
    assert_int_equal(range.first, 100);
    assert_int_equal(range.size, 5000);
    assert_true(content_range_read("Bytes 0-0/*", &range));
    assert_int_equal(range.size, -1);
    assert_false(content_range_read("bytes */5000", &range));
    assert_false(content_range_read("bytes 5-4/10", &range));
    assert_false(content_range_read("bytes 5-10/10", &range));
    assert_false(content_range_read("items 0-1/2", &range));
    assert_false(content_range_read("", &range));
}

/* --- redirects -------------------------------------------------------------------------------- */

static enum error follow(const char *from, const char *location, char *out, size_t size)
{
    struct reason why = {""};
    struct buffer url;
    enum error error;

    buffer_init(&url, LOCATION_MAX);
    error = location_follow(from, bytes_of_string(location), &url, &why);
    snprintf(out, size, "%s", error == OK ? buffer_string(&url) : why.text);
    buffer_release(&url);
    return error;
}

static void test_location__where_a_redirect_leads(void **)
{
    static const char from[] = "https://registry.example/v2/app/blobs/x?a=b";
    static const struct {
        const char *location, *url; /* url NULL: refused. */
    } rows[] = {
        {"https://cdn.example/x?sig=a%2Fb&c", "https://cdn.example/x?sig=a%2Fb&c"},
        {"//cdn.example/x", "https://cdn.example/x"},
        {"/store/x", "https://registry.example/store/x"},
        {"https://me:secret@cdn.example/x#part", "https://cdn.example/x"},
        {"http://cdn.example/x", NULL},
        {"http://registry.example/v2/app/blobs/x", NULL},
        {"file:///etc/passwd", NULL},
        {"ftp://cdn.example/x", NULL},
        {"", NULL},
    };
    char url[600];

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        enum error error = follow(from, rows[i].location, url, sizeof url);

        assert_int_equal(error, rows[i].url != NULL ? OK : ERROR_DENIED);
        assert_true(error != OK || strcmp(url, rows[i].url) == 0);
        assert_null(strstr(url, "secret"));
    }
    assert_int_equal(follow("http://a.example/", "http://b.example/", url, sizeof url), OK);
    assert_int_equal(follow("http://a.example/", "https://b.example/", url, sizeof url), OK);
}

static void test_location__a_login_stays_at_its_origin(void **)
{
    assert_true(location_is_same_origin("https://a.example/x", "https://A.example:443/y?z"));
    assert_false(location_is_same_origin("https://a.example/", "http://a.example/"));
    assert_false(location_is_same_origin("https://a.example/", "https://a.example:444/"));
    assert_false(location_is_same_origin("https://a.example/", "https://a.example.evil.example/"));
    assert_false(location_is_same_origin("https://a.example/", "https://a.example@b.example/"));
    assert_false(location_is_same_origin("https://a.example/", ""));
}

static void test_location__pages_stay_at_the_host(void **)
{
    static const char from[] = "http://10.0.0.1:5000/v2/app/tags/list?n=2";
    struct buffer url;
    struct reason why;

    buffer_init(&url, LOCATION_MAX);
    assert_int_equal(
        location_page(from, BYTES_LITERAL("https://inner.example/v2/app/tags/list?last=b&n=2"),
                      &url, &why),
        OK);
    assert_string_equal(buffer_string(&url), "http://10.0.0.1:5000/v2/app/tags/list?last=b&n=2");
    buffer_clear(&url);
    assert_int_equal(location_page(from, BYTES_LITERAL("?last=c"), &url, &why), OK);
    assert_string_equal(buffer_string(&url), "http://10.0.0.1:5000/v2/app/tags/list?last=c");
    buffer_release(&url);
}

static void test_location__lists_of_hosts(void **)
{
    assert_true(location_is_listed("https://auth.docker.io/token", "gitlab.com auth.docker.io"));
    assert_true(location_is_listed("https://cdn01.quay.io/x", ".quay.io"));
    assert_false(location_is_listed("https://quay.io/x", ".quay.io"));
    assert_false(location_is_listed("https://notquay.io/x", ".quay.io quay.io"));
    assert_true(location_is_listed("http://127.0.0.1:5001/", "127.0.0.1:5001"));
    assert_false(location_is_listed("http://127.0.0.1:5002/", "127.0.0.1:5001"));
    assert_true(location_is_listed("http://127.0.0.1:5002/", "127.0.0.1"));
    assert_false(location_is_listed("http://127.0.0.1:5002/", ""));
}

/* --- presets ---------------------------------------------------------------------------------- */

static void test_presets__known_by_their_hosts(void **)
{
    static const struct {
        const char *url, *preset;
    } rows[] = {
        {"https://registry-1.docker.io", "docker-hub"},
        {"https://ghcr.io", "ghcr"},
        {"https://public.ecr.aws", "ecr-public"},
        {"https://123456789012.dkr.ecr.eu-west-1.amazonaws.com", "ecr"},
        {"https://acme.azurecr.io", "acr"},
        {"https://europe-west1-docker.pkg.dev/project/images", "gar"},
        {"https://registry.example:5000", "generic"},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        assert_string_equal(preset_of_url(rows[i].url)->name, rows[i].preset);
    }
    for (size_t i = 0; preset_at(i) != NULL; i++) {
        const struct preset *preset = preset_at(i);

        assert_ptr_equal(preset_find(preset->name), preset);
        assert_true(preset->upstream == NULL || preset_of_url(preset->upstream) == preset);
    }
    assert_null(preset_find("hub"));
}

/* --- replies ---------------------------------------------------------------------------------- */

static void test_reply__one_line_for_people(void **)
{
    static const struct {
        const char *body, *line;
    } rows[] = {
        {"{\"errors\":[{\"code\":\"TOOMANYREQUESTS\",\"message\":\"You have reached\\nyour "
         "limit\"}]}",
         "TOOMANYREQUESTS: You have reached your limit"},
        {"{\"errors\":[{\"code\":\"DENIED\"}]}", "DENIED"},
        {"{\"details\":\"incorrect username or password\"}", "incorrect username or password"},
        {"<html><head><title>429 Too Many\r\n Requests</title></head><body>x</body></html>",
         "429 Too Many Requests"},
        {"<?xml version=\"1.0\"?>\n<Error><Code>AccessDenied</Code><Message>Request has "
         "expired</Message></Error>",
         "Request has expired"},
        {"<h1>Bad\tGateway</h1>", "Bad Gateway"},
        {"upstream connect error\n", "upstream connect error"},
        {"\x01 caf\xc3\xa9", "caf??"},
        {"", ""},
        {"<", ""},
    };
    char line[REPLY_LINE_MAX], text[500];

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        reply_line(bytes_of_string(rows[i].body), line);
        assert_string_equal(line, rows[i].line);
    }
    snprintf(text, sizeof text, "%0*d", 400, 7);
    reply_line(bytes_of_string(text), line);
    assert_int_equal(strlen(line), REPLY_LINE_MAX - 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_challenge__what_registries_write),
        cmocka_unit_test(test_challenge__the_first_of_several_headers_counts),
        cmocka_unit_test(test_challenge__a_realm_that_does_not_fit_is_none),
        cmocka_unit_test(test_challenge__any_order_and_any_quotes),
        cmocka_unit_test(test_any_bytes__every_parser_ends_within_its_text),
        cmocka_unit_test(test_link__the_next_page),
        cmocka_unit_test(test_retry_after__seconds_and_times),
        cmocka_unit_test(test_content_range__where_it_begins),
        cmocka_unit_test(test_location__where_a_redirect_leads),
        cmocka_unit_test(test_location__a_login_stays_at_its_origin),
        cmocka_unit_test(test_location__pages_stay_at_the_host),
        cmocka_unit_test(test_location__lists_of_hosts),
        cmocka_unit_test(test_presets__known_by_their_hosts),
        cmocka_unit_test(test_reply__one_line_for_people),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
