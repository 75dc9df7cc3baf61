/* The registry that a kubelet asks about, and how long it may keep a key for it. */

#include "base/clock.h"
#include "cli/login/kubelet.h"
#include "tests/lib/test.h"

#include <stdlib.h>

constexpr uint64_t NOW_MS = 1800000000000;

static void test_kubelet__finds_the_registry_in_an_image(void **)
{
    static const struct {
        const char *image, *registry;
    } cases[] = {
        {"registry.example.com/shop/web:1.0", "registry.example.com"},
        {"registry.example.com:5000/web@sha256:00", "registry.example.com:5000"},
        {"localhost/web", "localhost"},
        {"registry:5000/web", "registry:5000"},
        {"[::1]:5000/web", "[::1]:5000"},
        {"library/debian", NULL},
        {"debian:12", NULL},
        {"registry.example.com", NULL},
        {"/web", NULL},
        {"", NULL},
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        char *registry = kubelet_registry(cases[i].image);

        if (cases[i].registry == NULL) {
            assert_null(registry);
        } else {
            assert_non_null(registry);
            assert_string_equal(registry, cases[i].registry);
        }
        free(registry);
    }
}

static void test_kubelet__keeps_a_key_for_half_of_the_time(void **)
{
    static const struct {
        int64_t left_ms;
        uint64_t kept_s;
    } cases[] = {{3600000, 1800}, {60000, 30}, {1999, 0}, {0, 0}, {-60000, 0}};

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        char expires[CLOCK_TEXT_MAX];
        json_t *key;

        clock_format((uint64_t)((int64_t)NOW_MS + cases[i].left_ms), expires);
        key = json_pack("{s:s}", "expires", expires);
        assert_int_equal(kubelet_kept_s(key, NOW_MS), cases[i].kept_s);
        json_decref(key);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_kubelet__finds_the_registry_in_an_image),
        cmocka_unit_test(test_kubelet__keeps_a_key_for_half_of_the_time),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
