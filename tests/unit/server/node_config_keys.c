#include "base/bytes.h"
#include "base/error.h"
#include "node/core/config.h"
#include "node/core/config_key.h"
#include "tests/lib/manual.h"
#include "tests/lib/test.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* Each row of node/core/config_keys.def: its limits hold, and docs/reference/configuration.md
 * agrees with it.
 */

static uint64_t number_of(const struct config_key *key, const struct config *config)
{
    const void *field = (const char *)config + key->offset;

    return key->type == KEY_SIZE ? *(const uint64_t *)field : *(const unsigned *)field;
}

static void expect_taken(const struct config_key *key, uint64_t value)
{
    struct config config;
    struct reason why = {""};
    char text[24];

    config_init(&config);
    snprintf(text, sizeof text, "%" PRIu64, value);
    if (config_key_set(key, &config, text, &why) != OK || number_of(key, &config) != value) {
        fail_msg("%s: %s becomes %" PRIu64 ": %s", key->name, text, number_of(key, &config),
                 why.text);
    }
}

static void expect_refused(const struct config_key *key, uint64_t value)
{
    struct config config;
    struct reason why;
    char text[24], limits[64];

    config_init(&config);
    snprintf(text, sizeof text, "%" PRIu64, value);
    snprintf(limits, sizeof limits, "from %" PRIu64 " to %" PRIu64, key->least,
             key->most > 0 ? key->most : UINT64_MAX);
    if (config_key_set(key, &config, text, &why) != ERROR_INVALID) {
        fail_msg("%s takes %s", key->name, text);
    }
    assert_non_null(strstr(why.text, limits));
}

static void test_config_keys__numbers_have_limits(void **)
{
    for (const struct config_key *key = config_keys; key->name != NULL; key++) {
        if (key->type != KEY_UINT && key->type != KEY_SIZE) {
            assert_true(key->least == 0 && key->most == 0);
            continue;
        }
        if (key->type == KEY_UINT && (key->most == 0 || key->most > UINT32_MAX)) {
            fail_msg("%s needs .most", key->name);
        }
        expect_taken(key, key->least);
        expect_taken(key, key->most > 0 ? key->most : UINT64_MAX);
        if (key->least > 0) {
            expect_refused(key, key->least - 1);
        }
        if (key->most > 0) {
            expect_refused(key, key->most + 1);
        }
    }
}

/* --- the manual ------------------------------------------------------------------------------- */

static struct buffer manual;

static int read_manual(void **)
{
    manual_read("docs/reference/configuration.md", &manual);
    return 0;
}

static int release_manual(void **)
{
    buffer_release(&manual);
    return 0;
}

/* "| keys | meaning | default |": the row of the key, and where its last cell begins. */
static struct bytes find_row(const char *name, struct bytes *last)
{
    for (const char *line = buffer_string(&manual); *line != '\0';) {
        size_t size = strcspn(line, "\n");

        if (line[0] == '|' && manual_names(bytes_of(line, strcspn(line + 1, "|") + 1), name)) {
            size_t from = size - 1;

            while (line[from - 1] != '|') {
                from--;
            }
            *last = bytes_of(line + from, size - from);
            return bytes_of(line, size);
        }
        line += size + (line[size] == '\n');
    }
    return BYTES_NONE;
}

static void test_config_keys__the_manual_has_each_with_its_default(void **)
{
    for (const struct config_key *key = config_keys; key->name != NULL; key++) {
        struct bytes last = BYTES_NONE;

        if (find_row(key->name, &last).size == 0) {
            fail_msg("docs/reference/configuration.md: %s has no row in the table", key->name);
        }
        if (key->initial != NULL && !manual_has(last, key->initial)) {
            fail_msg("docs/reference/configuration.md: the default of %s is %s, not %.*s",
                     key->name, key->initial, BYTES_ARG(last));
        }
    }
}

static void test_config_keys__the_manual_lists_those_that_need_no_restart(void **)
{
    struct bytes text = manual_section(&manual, "\n## Changes without a restart\n");

    for (const struct config_key *key = config_keys; key->name != NULL; key++) {
        if (manual_names(text, key->name) != key->is_live) {
            fail_msg("docs/reference/configuration.md, \"Changes without a restart\": %s %s",
                     key->name, key->is_live ? "is missing" : "needs one");
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_config_keys__numbers_have_limits),
        cmocka_unit_test(test_config_keys__the_manual_has_each_with_its_default),
        cmocka_unit_test(test_config_keys__the_manual_lists_those_that_need_no_restart),
    };

    return cmocka_run_group_tests(tests, read_manual, release_manual);
}
