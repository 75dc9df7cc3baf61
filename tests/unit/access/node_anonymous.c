#include "base/bytes.h"
#include "node/core/config.h"
#include "node/http/anonymous.h"
#include "tests/lib/test.h"

#include <string.h>
#include <unistd.h>

#define NEAR    "127.0.0.1:40000"
#define FAR     "10.0.0.7:40000"
#define ALL     "0.0.0.0:5000"
#define GONE    "(gone)"
#define NO_HOST NULL

struct call {
    enum open_access open;
    const char *listen, *peer, *host;
    bool is_forwarded;
    const char *words; /* Words that the refusal contains; NULL: the caller may do everything. */
};

static void expect(const struct call *call)
{
    const struct anonymous_caller caller = {
        .peer = bytes_of_string(call->peer),
        .listen = bytes_of_string(call->listen),
        .host = call->host == NULL ? BYTES_NONE : bytes_of_string(call->host),
        .is_forwarded = call->is_forwarded};
    const char *refusal = anonymous_refusal(call->open, &caller);

    if ((refusal == NULL) != (call->words == NULL) ||
        (refusal != NULL && strstr(refusal, call->words) == NULL)) {
        fail_msg("%s from %s to %s: %s", call->host, call->peer, call->listen,
                 refusal == NULL ? "taken" : refusal);
    }
}

static void test_anonymous_refusal__loopback_trusts_this_machine_alone(void **)
{
    static const struct call calls[] = {
        {OPEN_LOOPBACK, ALL, NEAR, "127.0.0.1:5000", false, NULL},
        {OPEN_LOOPBACK, ALL, NEAR, "localhost:5000", false, NULL},
        {OPEN_LOOPBACK, ALL, NEAR, "registry.localhost", false, NULL},
        {OPEN_LOOPBACK, "[::]:5000", "[::1]:40000", "[::1]:5000", false, NULL},
        {OPEN_LOOPBACK, "[::]:5000", "[::ffff:127.0.0.1]:40000", "127.0.0.1", false, NULL},
        {OPEN_LOOPBACK, ALL, FAR, "127.0.0.1:5000", false, "own machine"},
        {OPEN_LOOPBACK, ALL, GONE, "127.0.0.1:5000", false, "own machine"},
        {OPEN_LOOPBACK, ALL, "[::ffff:10.0.0.7]:40000", "localhost", false, "own machine"},
        {OPEN_LOOPBACK, ALL, NEAR, "127.0.0.1:5000", true, "proxy"},
        {OPEN_LOOPBACK, ALL, NEAR, "evil.example", false, "Host"},
        {OPEN_LOOPBACK, ALL, NEAR, "10.0.0.7:5000", false, "Host"},
        {OPEN_LOOPBACK, ALL, NEAR, "", false, "Host"},
        {OPEN_LOOPBACK, ALL, NEAR, NO_HOST, false, "Host"},
    };
    size_t i;

    for (i = 0; i < sizeof calls / sizeof calls[0]; i++) {
        expect(&calls[i]);
    }
}

static void test_anonymous_refusal__true_trusts_all_but_rebound_names(void **)
{
    static const struct call calls[] = {
        {OPEN_EVERYBODY, ALL, FAR, "registry.example", true, NULL},
        {OPEN_EVERYBODY, ALL, NEAR, "localhost:5000", true, NULL},
        {OPEN_EVERYBODY, ALL, NEAR, "10.0.0.7:5000", false, NULL},
        {OPEN_EVERYBODY, ALL, NEAR, NO_HOST, false, NULL},
        {OPEN_EVERYBODY, ALL, NEAR, "evil.example", false, "Host"},
        {OPEN_EVERYBODY, ALL, NEAR, "a b", false, "Host"},
        {OPEN_EVERYBODY, ALL, GONE, "evil.example", false, "Host"},
        {OPEN_EVERYBODY, "127.0.0.1:0", NEAR, "localhost", false, NULL},
        {OPEN_EVERYBODY, "127.0.0.1:5000", NEAR, "10.0.0.7:5000", false, "Host"},
        {OPEN_EVERYBODY, "[::1]:5000", "[::1]:40000", "evil.example", false, "Host"},
    };
    char own[256] = "";
    size_t i;

    for (i = 0; i < sizeof calls / sizeof calls[0]; i++) {
        expect(&calls[i]);
    }
    assert_int_equal(gethostname(own, sizeof own - 1), 0);
    expect(&(struct call){OPEN_EVERYBODY, ALL, NEAR, own, false, NULL});
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_anonymous_refusal__loopback_trusts_this_machine_alone),
        cmocka_unit_test(test_anonymous_refusal__true_trusts_all_but_rebound_names),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
