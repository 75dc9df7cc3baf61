/* What a node remembers about access for its operators: refusals, counts of logins, and failures of
 * identity providers. */

#include "node/access/login_counts.h"
#include "node/access/provider_failures.h"
#include "node/access/refusals.h"
#include "tests/lib/test.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* --- refusals --------------------------------------------------------------------------------- */

static bool has_refusal(struct refusals *refusals, const char *request, struct bytes expected)
{
    struct buffer found;
    bool is_found;

    buffer_init(&found, 2 * REFUSAL_SIZE_MAX);
    is_found = refusals_find(refusals, bytes_of_string(request), &found);
    assert_true(bytes_equal(buffer_view(&found), is_found ? expected : BYTES_NONE));
    buffer_release(&found);
    return is_found;
}

static void test_refusals__the_newest_ones_of_a_usual_size_are_found(void **)
{
    static const uint8_t text[REFUSAL_SIZE_MAX + 1];
    struct refusals *refusals = refusals_open();

    refusals_add(refusals, 0, "twice", BYTES_LITERAL("older"));
    refusals_add(refusals, 0, "longest", bytes_of(text, REFUSAL_SIZE_MAX));
    refusals_add(refusals, 0, "twice", BYTES_LITERAL("newer"));
    refusals_add(refusals, 0, "too-long", bytes_of(text, sizeof text));
    refusals_add(refusals, 0, "empty", BYTES_NONE);
    assert_true(has_refusal(refusals, "twice", BYTES_LITERAL("newer")));
    assert_true(has_refusal(refusals, "longest", bytes_of(text, REFUSAL_SIZE_MAX)));
    assert_false(has_refusal(refusals, "too-long", BYTES_NONE));
    assert_false(has_refusal(refusals, "empty", BYTES_NONE));
    for (unsigned i = 1; i < REFUSALS_MAX; i++) {
        refusals_add(refusals, 0, "later", BYTES_LITERAL("text"));
    }
    assert_true(has_refusal(refusals, "twice", BYTES_LITERAL("newer")));
    assert_false(has_refusal(refusals, "longest", BYTES_NONE));
    refusals_close(refusals);
}

static void test_refusals__one_account_displaces_none_of_the_others(void **)
{
    struct refusals *refusals = refusals_open();

    refusals_add(refusals, 1, "first", BYTES_LITERAL("text"));
    refusals_add(refusals, 2, "displaced", BYTES_LITERAL("text"));
    for (unsigned i = 0; i < REFUSALS_MAX; i++) {
        refusals_add(refusals, 2, "flood", BYTES_LITERAL("text"));
    }
    refusals_add(refusals, 3, "last", BYTES_LITERAL("text"));
    assert_true(has_refusal(refusals, "first", BYTES_LITERAL("text")));
    assert_true(has_refusal(refusals, "last", BYTES_LITERAL("text")));
    assert_false(has_refusal(refusals, "displaced", BYTES_NONE));
    refusals_close(refusals);
}

/* --- counts ----------------------------------------------------------------------------------- */

static void note_count(void *data, const char *provider, const char *result, uint64_t n)
{
    assert_string_not_equal(provider, "");
    if (n > 0) {
        buffer_print(data, "%s/%s=%u ", provider, result, (unsigned)n);
    }
}

static void test_login_counts__are_kept_by_provider_and_result(void **)
{
    struct login_counts *counts = login_counts_open();
    struct buffer found;

    login_counts_add(counts, "ldap", RESULT_WRONG);
    login_counts_add(counts, "sso", RESULT_TOO_MANY);
    login_counts_add(counts, "ldap", RESULT_WRONG);
    login_counts_add(counts, "ldap", RESULT_RIGHT);
    buffer_init(&found, 4096);
    login_counts_walk(counts, note_count, &found);
    assert_string_equal(buffer_string(&found), "ldap/right=1 ldap/wrong=2 sso/too_many=1 ");
    buffer_release(&found);
    login_counts_close(counts);
}

/* --- failures of providers -------------------------------------------------------------------- */

/* Writes each kind that has failed, with its count. '!' marks one that is not over, and 's' one
 * that stands. */
static void note_failures(void *data, const char *provider,
                          const struct provider_failure kinds[FAILURE_KINDS])
{
    buffer_print(data, "%s:", provider);
    for (enum failure_kind kind = 0; kind < FAILURE_KINDS; kind++) {
        if (kinds[kind].n > 0) {
            buffer_print(data, "%s=%u%s%s ", failure_kind_name(kind), (unsigned)kinds[kind].n,
                         kinds[kind].over_ms == 0 ? "!" : "", kinds[kind].is_standing ? "s" : "");
        }
    }
}

static void assert_failures(struct provider_failures *failures, const char *expected)
{
    struct buffer found;

    buffer_init(&found, 4096);
    provider_failures_walk(failures, note_failures, &found);
    assert_string_equal(buffer_string(&found), expected);
    buffer_release(&found);
}

static void test_provider_failures__end_by_provider_and_kind(void **)
{
    struct provider_failures *failures = provider_failures_open();

    provider_failed(failures, "ldap", FAILURE_SILENT, "ldap is silent");
    provider_failed(failures, "sso", FAILURE_SILENT, "sso is silent");
    provider_failed(failures, "sso", FAILURE_SILENT, "sso is silent");
    provider_failed(failures, "sso", FAILURE_SETUP, "sso refuses the secret");
    provider_failed(failures, "ldap", FAILURE_PERSON, "ldap has two people of one name");
    assert_failures(failures, "ldap:silent=1! person=1! sso:silent=2! setup=1! ");
    provider_answered(failures, "sso");
    provider_failure_stands(failures, "sso", true);
    assert_failures(failures, "ldap:silent=1! person=1! sso:silent=2 setup=1!s ");
    provider_failure_stands(failures, "sso", false);
    provider_worked(failures, "ldap");
    assert_failures(failures, "ldap:silent=1 person=1 sso:silent=2 setup=1 ");
    provider_failures_close(failures);
}

static void test_provider_failures__a_repeated_reason_is_logged_once(void **)
{
    static const char *const reasons[] = {"first", "first", "second", "second"};
    struct provider_failures *failures = provider_failures_open();
    int saved = dup(STDERR_FILENO);
    FILE *log = tmpfile();
    char line[512];

    assert_non_null(log);
    assert_int_equal(dup2(fileno(log), STDERR_FILENO), STDERR_FILENO);
    for (size_t i = 0; i < sizeof reasons / sizeof reasons[0]; i++) {
        provider_failed(failures, "ldap", FAILURE_SILENT, "%s", reasons[i]);
    }
    assert_int_equal(dup2(saved, STDERR_FILENO), STDERR_FILENO);
    rewind(log);
    assert_true(fgets(line, sizeof line, log) != NULL && strstr(line, "first") != NULL);
    assert_true(fgets(line, sizeof line, log) != NULL && strstr(line, "second") != NULL);
    assert_null(fgets(line, sizeof line, log));
    assert_int_equal(fclose(log), 0);
    assert_int_equal(close(saved), 0);
    provider_failures_close(failures);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_refusals__the_newest_ones_of_a_usual_size_are_found),
        cmocka_unit_test(test_refusals__one_account_displaces_none_of_the_others),
        cmocka_unit_test(test_login_counts__are_kept_by_provider_and_result),
        cmocka_unit_test(test_provider_failures__end_by_provider_and_kind),
        cmocka_unit_test(test_provider_failures__a_repeated_reason_is_logged_once),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
