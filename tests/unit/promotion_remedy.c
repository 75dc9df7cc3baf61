#include "promotion/remedy.h"
#include "tests/lib/test.h"

static void test_remedy__only_the_recommended_command_changes(void **state)
{
    static const char *const rows[][2] = {
        {"ci has to run: caisson status-check D --context 'caisson status-check x'",
         "ci has to run: caisson check create D --context 'caisson status-check x'"},
        {"check caisson status-check of D; ci has to run: caisson status-check D",
         "check caisson status-check of D; ci has to run: caisson check create D"},
        {"caisson verify-copies --copies 2 web@D", "caisson image verify --copies 2 web@D"},
        {"has to run: caisson drill handover", "has to run: caisson drill run handover"},
        {"the drill x: see caisson drill --help", "the drill x: see caisson drill run --help"},
        {"to run: caisson freeze lifts all", "to run: caisson freeze lifts all"},
    };
    char text[REMEDY_SIZE];

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        assert_string_equal(remedy_respell(rows[i][0], text, sizeof text), rows[i][1]);
    }
}

static void test_remedy__an_error_keeps_what_it_quotes(void **state)
{
    static const char *const rows[][2] = {
        {"frozen (run caisson freeze lift x): wait for the end, or run caisson freeze lift 7",
         "frozen (run caisson freeze lift x): wait for the end, or run caisson hold delete 7"},
        {"there is nothing to go back to: see caisson env",
         "there is nothing to go back to: see caisson stage history"},
        {"it is read-only: see caisson env", "it is read-only: see caisson env"},
    };
    char text[REMEDY_SIZE];

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        assert_string_equal(remedy_respell_in_error(rows[i][0], text, sizeof text), rows[i][1]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_remedy__only_the_recommended_command_changes),
        cmocka_unit_test(test_remedy__an_error_keeps_what_it_quotes),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
