/* This machine's time zones, as the C library reads them and as a pipeline stores them. */

#include "base/bytes.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/time_zone.h"
#include "node/api/forms/time_zone_file.h"
#include "node/api/forms/zone_rules.h"
#include "promotion/pipelines/pipeline_parse.h"
#include "promotion/policy/pipeline.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"
#include "tests/lib/test.h"

#include <stdlib.h>
#include <time.h>

constexpr uint64_t YEARS_MS = 12 * 365 * 86400000ull;

/* Some of these list future changes that their rule lacks, depending on the version of tzdata. */
static const char *const names[] = {"Africa/Casablanca", "America/Havana",  "America/Vancouver",
                                    "Asia/Gaza",         "Asia/Kathmandu",  "Europe/Dublin",
                                    "Europe/Zurich",     "Pacific/Chatham", "UTC"};

static struct buffer file_of(const char *name)
{
    struct buffer file;

    assert_int_equal(durable_read("/usr/share/zoneinfo", name, 1 << 16, &file, NULL), OK);
    return file;
}

static void expect_offset(const char *name, const struct time_zone *zone, uint64_t time_ms)
{
    time_t at = (time_t)(time_ms / 1000);
    struct tm local;

    assert_non_null(localtime_r(&at, &local));
    if (time_zone_offset(zone, time_ms) * 60L != local.tm_gmtoff) {
        fail_msg("%s at %lld: %d minutes, not %ld", name, (long long)at,
                 time_zone_offset(zone, time_ms), local.tm_gmtoff / 60);
    }
}

static void test_time_zone_file__agrees_with_the_c_library(void **)
{
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        struct buffer file = file_of(names[i]);
        char rule[TIME_ZONE_RULE_MAX + 1];
        struct time_zone zone;

        assert_true(time_zone_file_read(buffer_view(&file), rule, &zone));
        assert_int_equal(setenv("TZ", names[i], 1), 0);
        tzset();
        for (uint64_t ms = TIME_ZONE_FILE_SINCE_MS; ms < TIME_ZONE_FILE_SINCE_MS + YEARS_MS;
             ms += 5 * 3600000) {
            uint64_t next_ms = time_zone_next(&zone, ms);

            expect_offset(names[i], &zone, ms);
            if (next_ms != UINT64_MAX) {
                assert_int_equal(time_zone_offset(&zone, next_ms - 1), time_zone_offset(&zone, ms));
                expect_offset(names[i], &zone, next_ms - 1);
                expect_offset(names[i], &zone, next_ms);
            }
        }
        buffer_release(&file);
    }
}

static void test_time_zone_file__is_refused_if_it_is_cut_off(void **)
{
    struct buffer file = file_of("Africa/Casablanca");
    char rule[TIME_ZONE_RULE_MAX + 1];
    struct time_zone zone;

    for (size_t size = 0; size < file.size; size++) {
        assert_false(time_zone_file_read(bytes_slice(buffer_view(&file), 0, size), rule, &zone));
    }
    buffer_release(&file);
}

/* Returns how many exceptions the node adds to a window in this zone. The result must be valid. */
static size_t count_added(const char *name, unsigned level)
{
    json_t *gate = json_pack("{s:s, s:s, s:s, s:[{s:s}]}", "id", "hours", "type", "window", "tz",
                             name, "allow", "from", "09:00");
    json_t *document = json_pack("{s:s, s:[{s:s, s:s, s:s}, {s:s, s:s, s:s, s:s, s:[o]}]}",
                                 "pipeline", "shop", "stages", "name", "dev", "repos", "dev/*",
                                 "write", "open", "name", "prod", "repos", "prod/*", "write",
                                 "promotion-only", "from", "dev", "gates", gate);
    struct pipeline *pipeline;
    struct buffer text;
    struct reason why;
    size_t n;

    assert_int_equal(zone_rules_add(document, level, &why), OK);
    n = json_array_size(json_object_get(gate, "tzExceptions"));
    buffer_init(&text, PIPELINE_SIZE_MAX);
    json_write(&text, document);
    if (pipeline_parse(buffer_view(&text), BYTES_NONE, &pipeline, &why) != OK) {
        fail_msg("%s: %s", name, why.text);
    }
    pipeline_release(pipeline);
    buffer_release(&text);
    json_decref(document);
    return n;
}

static void test_zone_rules__add_exceptions_only_where_needed_and_understood(void **)
{
    assert_true(count_added("Asia/Gaza", LEVEL_12) > 0);
    assert_int_equal(count_added("Asia/Gaza", LEVEL_11), 0);
    assert_int_equal(count_added("Europe/Zurich", LEVEL_12), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_time_zone_file__agrees_with_the_c_library),
        cmocka_unit_test(test_time_zone_file__is_refused_if_it_is_cut_off),
        cmocka_unit_test(test_zone_rules__add_exceptions_only_where_needed_and_understood),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
