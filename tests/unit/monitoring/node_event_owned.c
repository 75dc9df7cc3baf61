/* What is left of an event for a webhook that has an owner. */

#include "base/json.h"
#include "node/events/event.h"
#include "node/events/owned.h"
#include "tests/lib/test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The text has ' for ". */
static json_t *parse(const char *text)
{
    char copy[1024];
    json_t *value;

    snprintf(copy, sizeof copy, "%s", text);
    for (char *at = strchr(copy, '\''); at != NULL; at = strchr(at, '\'')) {
        *at = '"';
    }
    value = json_loads(copy, 0, NULL);
    assert_non_null(value);
    return value;
}

/* expected: NULL if the event is not sent. */
static void expect(const char *type, const char *data, const char *expected)
{
    struct event event = {.data = parse(data)};

    snprintf(event.type, sizeof event.type, "%s", type);
    assert_int_equal(event_keep_owned(&event, BYTES_LITERAL("*/shop/**")), expected != NULL);
    if (expected != NULL) {
        json_t *wanted = parse(expected);

        if (!json_equal(event.data, wanted)) {
            fail_msg("%s is left", json_dumps(event.data, 0));
        }
        json_decref(wanted);
    }
    event_release(&event);
}

static void expect_whole(const char *type, const char *data)
{
    expect(type, data, data);
}

#define SHOP  "{'repository': 'prod/shop/web', 'from': 'dev/shop/web', 'version': '1'}"
#define PAY   "{'repository': 'prod/pay/web', 'from': 'dev/pay/web', 'version': '2'}"
#define TEXTS "'reason': 'r', 'details': {'gate': 'g', 'text': 't', 'new': 1}"
#define BARE  "'reason': null, 'details': {'gate': 'g'}"

static void test_owned__a_promotion_loses_the_images_of_others_and_its_texts(void **)
{
    expect_whole("promotion.refused", "{'images': [" SHOP "], " TEXTS "}");
    expect("promotion.refused", "{'images': [" PAY "], " TEXTS "}", NULL);
    expect("promotion.refused", "{'images': [" PAY ", " SHOP ", " PAY "], " TEXTS "}",
           "{'images': [" SHOP "], " BARE "}");
    expect("promotion.committed",
           "{'images': [], 'withdrawn': [" SHOP "], 'deleted_tags': [" PAY "], " TEXTS "}",
           "{'images': [], 'withdrawn': [" SHOP "], 'deleted_tags': [], " BARE "}");
}

static void test_owned__an_image_that_crosses_the_pattern_keeps_what_its_team_knows(void **)
{
    expect("promotion.committed",
           "{'images': [{'repository': 'prod/shop/a', 'from': 'dev/pay/a'}], " TEXTS "}",
           "{'images': [{'repository': 'prod/shop/a', 'from': null}], " BARE "}");
    expect(
        "promotion.committed",
        "{'images': [{'repository': 'prod/a', 'from': 'dev/shop/a', 'version': '1'}], " TEXTS "}",
        "{'images': [{'repository': 'prod/a', 'from': 'dev/shop/a', 'version': null}], " BARE "}");
    expect("stage.imported", "{'repository': 'prod/shop/a', 'details': {'from': 'old/pay/a'}}",
           "{'repository': 'prod/shop/a', 'details': {'from': null}}");
    expect("repository.renamed", "{'repository': 'dev/shop/a', 'after': {'name': 'dev/pay/a'}}",
           "{'repository': 'dev/shop/a', 'after': {'name': null}}");
    expect("repository.renamed", "{'repository': 'dev/pay/a', 'after': {'name': 'dev/shop/a'}}",
           NULL);
}

static void test_owned__an_exception_must_lie_within_the_pattern(void **)
{
    expect_whole("exception.expired", "{'details': {'repositories': 'prod/shop/*'}}");
    expect("exception.added", "{'after': {'repositories': 'prod/**'}}", NULL);
    expect("exception.changed",
           "{'before': {'repositories': '**'}, 'after': {'repositories': 'prod/shop/a'}}",
           "{'before': null, 'after': {'repositories': 'prod/shop/a'}}");
}

static void test_owned__a_vulnerability_keeps_the_places_of_the_team(void **)
{
    expect(EVENT_VULNERABILITY,
           "{'repository': 'prod/pay/a', 'details': {'repository': 'prod/pay/a', 'other_places': ["
           "{'repository': 'prod/shop/a', 'pipeline': 'shop'}, {'repository': 'prod/pay/b'}]}}",
           "{'repository': 'prod/shop/a', 'object': 'shop', "
           "'details': {'repository': 'prod/shop/a', 'other_places': []}}");
    expect(EVENT_VULNERABILITY, "{'repository': 'prod/pay/a'}", NULL);
}

static void test_owned__other_events_need_a_repository_of_the_team(void **)
{
    expect_whole("manifest.removed", "{'repository': 'dev/shop/a'}");
    expect("manifest.removed", "{'repository': 'dev/shopping/a'}", NULL);
    expect("promotion.left-out", "{'repository': 'dev/pay/a', 'images': [" SHOP "]}", NULL);
    expect("group.changed", "{'repository': null, 'object': 'dev/shop/a'}", NULL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_owned__a_promotion_loses_the_images_of_others_and_its_texts),
        cmocka_unit_test(test_owned__an_image_that_crosses_the_pattern_keeps_what_its_team_knows),
        cmocka_unit_test(test_owned__an_exception_must_lie_within_the_pattern),
        cmocka_unit_test(test_owned__a_vulnerability_keeps_the_places_of_the_team),
        cmocka_unit_test(test_owned__other_events_need_a_repository_of_the_team),
    };

    return cmocka_run_group_tests_name("node/event_owned", tests, NULL, NULL);
}
