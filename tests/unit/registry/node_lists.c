/* What lists for people do without a cluster: pages, and what differs between two images. */

#include "base/bytes.h"
#include "node/api/list_page.h"
#include "node/api/lists/image_differences.h"
#include "node/api/lists/image_view.h"
#include "node/api/lists/page.h"
#include "store/catalog/content/newest.h"
#include "tests/lib/test.h"

#include <jansson.h>
#include <string.h>

static void test_page__finds_text_in_large_and_small_letters(void **)
{
    assert_true(text_contains(BYTES_LITERAL("dev/Shop/web"), BYTES_LITERAL("shop")));
    assert_true(text_contains(BYTES_LITERAL("web"), BYTES_LITERAL("WEB")));
    assert_true(text_contains(BYTES_LITERAL("web"), BYTES_NONE));
    assert_false(text_contains(BYTES_LITERAL("web"), BYTES_LITERAL("webs")));
    assert_false(text_contains(BYTES_NONE, BYTES_LITERAL("w")));
    assert_true(text_contains(BYTES_LITERAL("dev/shop/web"), BYTES_LITERAL("*SHOP**b*")));
    assert_false(text_contains(BYTES_LITERAL("dev/shop/web"), BYTES_LITERAL("web*shop")));
    assert_false(text_contains(BYTES_LITERAL("web"), BYTES_LITERAL("we*eb")));
}

static void test_page__goes_on_from_the_place_that_it_gave(void **)
{
    static const char *const wrong[] = {"x", "7", "7:", ":web", "x:web", "-1:web"};
    struct newest_place place = {1766567890123, BYTES_LITERAL("dev/web")}, again;
    json_t *text = place_json(&place);

    assert_string_equal(json_string_value(text), "1766567890123:dev/web");
    assert_true(place_read(bytes_of_string(json_string_value(text)), &again));
    assert_true(again.since_ms == place.since_ms && bytes_equal(again.name, place.name));
    json_decref(text);
    assert_true(place_read(BYTES_NONE, &again));
    assert_int_equal(again.since_ms + again.name.size, 0);
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        assert_false(place_read(bytes_of_string(wrong[i]), &again));
    }
}

/* --- images ----------------------------------------------------------------------------------- */

/* Return the view of an image with two layers, as image_view_make() leaves it. */
static struct image_view view_of(const char *second, const char *config)
{
    struct image_view view = {
        .document = json_pack("{s:s, s:s, s:[{s:s, s:s, s:i}], s:i, s:[{s:s, s:i, s:n}, {s:s, s:i, "
                              "s:n}], s:n, s:n}",
                              "repository", "dev/web", "digest", second, "platforms", "platform",
                              "linux/amd64", "digest", second, "bytes", 30, "bytes",
                              (int)(10 + strlen(second)), "layers", "digest", "base", "bytes", 10,
                              "command", "digest", second, "bytes", (int)strlen(second), "command",
                              "config", "commit")};

    assert_non_null(view.document);
    image_view_add_config(&view, bytes_of_string(config));
    return view;
}

#define CONFIG(settings, history)                                                                  \
    "{\"rootfs\":{},\"config\":" settings ",\"history\":[" history "]}"

static const char *text_at(const json_t *list, size_t i, const char *key)
{
    return json_string_value(json_object_get(json_array_get(list, i), key));
}

static void test_image__names_the_line_that_made_each_layer(void **)
{
    struct image_view view =
        view_of("one", CONFIG("{\"Labels\":{\"org.opencontainers.image.revision\":\"abc\"},"
                              "\"Env\":[\"A=1=2\",\"B\"],\"ExposedPorts\":{\"80/tcp\":{}}}",
                              "{\"created_by\":\"FROM\"},{\"created_by\":\"ENV\",\"empty_layer\":"
                              "true},{\"created_by\":\"RUN\"},{\"created_by\":\"too many\"}"));
    const json_t *layers = json_object_get(view.document, "layers");
    const json_t *config = json_object_get(view.document, "config");
    const json_t *variables = json_object_get(config, "environment");

    assert_string_equal(text_at(layers, 0, "command"), "FROM");
    assert_string_equal(text_at(layers, 1, "command"), "RUN");
    assert_string_equal(json_string_value(json_object_get(view.document, "commit")), "abc");
    assert_string_equal(json_string_value(json_object_get(variables, "A")), "1=2");
    assert_string_equal(json_string_value(json_object_get(variables, "B")), "");
    assert_string_equal(json_string_value(json_array_get(json_object_get(config, "ports"), 0)),
                        "80/tcp");
    assert_true(json_is_null(json_object_get(config, "user")));
    image_view_release(&view);
}

static void test_image__takes_nothing_from_what_is_no_config(void **)
{
    static const char *const wrong[] = {
        "",
        "[]",
        "{}",
        "{\"config\":{\"User\":\"x\"}}",
        CONFIG("[1]", "7, null, {\"created_by\":[]}"),
        CONFIG("{\"Env\":{\"A\":1},\"Labels\":[\"x\"],\"Volumes\":\"x\",\"Cmd\":{}}", "")};

    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        struct image_view view = view_of("one", wrong[i]);
        const json_t *config = json_object_get(view.document, "config");

        assert_int_equal(json_is_null(config), i < 4);
        assert_int_equal(json_object_size(json_object_get(config, "labels")), 0);
        assert_true(i < 4 || json_is_null(json_object_get(config, "command")));
        image_view_release(&view);
    }
}

static void test_image__tells_what_differs(void **)
{
    struct image_view before = view_of("one", CONFIG("{\"User\":\"root\",\"Env\":[\"A=1\"]}", ""));
    struct image_view after = view_of("three", CONFIG("{\"User\":\"app\",\"Env\":[\"A=1\"]}", ""));
    json_t *differences = image_differences(before.document, after.document);
    const json_t *layers = json_object_get(differences, "layers");
    const json_t *settings = json_object_get(differences, "settings");

    assert_non_null(differences);
    assert_int_equal(json_integer_value(json_object_get(layers, "same")), 1);
    assert_string_equal(text_at(json_object_get(layers, "added"), 0, "digest"), "three");
    assert_string_equal(text_at(json_object_get(layers, "removed"), 0, "digest"), "one");
    assert_int_equal(json_integer_value(json_object_get(differences, "bytes")), 2);
    assert_int_equal(json_array_size(settings), 1);
    assert_string_equal(text_at(settings, 0, "name"), "user");
    assert_string_equal(text_at(settings, 0, "before"), "root");
    assert_string_equal(text_at(settings, 0, "after"), "app");
    json_decref(differences);
    /* What is not known is not different. */
    json_object_set_new(before.document, "config", json_null());
    differences = image_differences(before.document, after.document);
    assert_int_equal(json_array_size(json_object_get(differences, "settings")), 0);
    json_decref(differences);
    image_view_release(&before);
    image_view_release(&after);
}

static void test_list_position__keeps_colons_in_its_name_and_refuses_other_forms(void **)
{
    static const char *const wrong[] = {
        "",         "7",     "7:a/b",  "7:a/b:", ":a/b:c",      "7::c",
        "-7:a/b:c", "7:A:c", "7:a/:c", "x:a:c",  "7:a/b:123456"};
    struct list_position position;

    assert_true(list_position_read(BYTES_LITERAL("7:a/b:c:d/e"), 5, &position));
    assert_int_equal(position.number, 7);
    assert_true(bytes_equal_string(position.repository, "a/b"));
    assert_true(bytes_equal_string(position.name, "c:d/e"));
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        assert_false(list_position_read(bytes_of_string(wrong[i]), 5, &position));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_list_position__keeps_colons_in_its_name_and_refuses_other_forms),
        cmocka_unit_test(test_page__finds_text_in_large_and_small_letters),
        cmocka_unit_test(test_page__goes_on_from_the_place_that_it_gave),
        cmocka_unit_test(test_image__names_the_line_that_made_each_layer),
        cmocka_unit_test(test_image__takes_nothing_from_what_is_no_config),
        cmocka_unit_test(test_image__tells_what_differs),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
