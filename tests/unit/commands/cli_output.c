/* The forms of output: tables at a width, ages, and the progress line. */

#include "base/bytes.h"
#include "cli/progress.h"
#include "cli/quantity.h"
#include "cli/table_layout.h"
#include "cli/width.h"
#include "tests/lib/test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

constexpr uint64_t MIB = 1 << 20;

/* The caller frees the text. */
static char *laid_out(const char *const *cells, size_t n, size_t columns, size_t width)
{
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);

    assert_non_null(out);
    table_layout_print(out, (char *const *)(uintptr_t)cells, n / columns, columns, width);
    assert_int_equal(fclose(out), 0);
    return text;
}

static void check_table(const char *const *cells, size_t n, size_t columns, size_t width,
                        const char *expected)
{
    char *text = laid_out(cells, n, columns, width);

    assert_string_equal(text, expected);
    free(text);
}

static const char *const holds[] = {
    "ID",
    "SINCE",
    "REASON",
    "BY",
    "01JFX3Q9ZK",
    "2026-12-26 05:11",
    "a leak in the parser of tokens,see CVE-1",
    "ann",
};

static void test_table__is_whole_in_a_pipe(void **)
{
    check_table(holds, COUNT(holds), 4, 0,
                "ID          SINCE             REASON                                    BY\n"
                "01JFX3Q9ZK  2026-12-26 05:11  a leak in the parser of tokens,see CVE-1  ann\n");
}

static void test_table__wraps_the_widest_column(void **)
{
    check_table(holds, COUNT(holds), 4, 52,
                "ID          SINCE             REASON             BY\n"
                "01JFX3Q9ZK  2026-12-26 05:11  a leak in the      ann\n"
                "                              parser of tokens,\n"
                "                              see CVE-1\n");
}

static void test_table__continues_below_if_it_must(void **)
{
    check_table(holds, COUNT(holds), 4, 40,
                "ID          SINCE\n"
                "    REASON                           BY\n"
                "01JFX3Q9ZK  2026-12-26 05:11\n"
                "    a leak in the parser of tokens,  ann\n"
                "    see CVE-1\n");
}

static void test_table__gives_a_long_name_a_line_of_its_own(void **)
{
    static const char *const cells[] = {
        "TAG", "SIZE", "1.0", "3 MiB", "a-branch-with-a-long-name", "4 MiB", "1.1", "5 MiB"};

    check_table(cells, COUNT(cells), 2, 30,
                "TAG  SIZE\n"
                "1.0  3 MiB\n"
                "a-branch-with-a-long-name\n"
                "     4 MiB\n"
                "1.1  5 MiB\n");
}

static void test_table__fits_and_keeps_every_word(void **)
{
    static const char *const words[] = {
        "01JFX3Q9ZK", "2026-12-26 05:11", "leak", "parser", "tokens,", "CVE-1", "ann"};

    for (size_t width = 1; width < 90; width++) {
        char *text = laid_out(holds, COUNT(holds), 4, width);

        for (size_t i = 0; i < COUNT(words); i++) {
            assert_non_null(strstr(text, words[i]));
        }
        for (const char *line = text; *line != '\0'; line = strchr(line, '\n') + 1) {
            assert_true(strcspn(line, "\n") <= (width > 20 ? width : 20));
        }
        free(text);
    }
}

/* One character for each column of holds: '-' if it is hidden. marks: 'm' for a minor column,
 * 'i' for an important one and 'e' for an essential one. */
static const char *shown_at(size_t width, const char *marks)
{
    static char shown[5];
    enum column_priority priorities[4];
    bool is_hidden[4];

    for (size_t i = 0; i < 4; i++) {
        priorities[i] = marks[i] == 'm'   ? COLUMN_MINOR
                        : marks[i] == 'i' ? COLUMN_IMPORTANT
                        : marks[i] == 'e' ? COLUMN_ESSENTIAL
                                          : COLUMN_NORMAL;
    }
    table_layout_choose((char *const *)(uintptr_t)holds, 2, 4, width, priorities, is_hidden);
    for (size_t i = 0; i < 4; i++) {
        shown[i] = is_hidden[i] ? '-' : 'x';
    }
    return shown;
}

static void test_table__hides_minor_columns_before_it_wraps(void **)
{
    assert_string_equal(shown_at(75, ".m.m"), "xxxx");
    assert_string_equal(shown_at(74, ".m.m"), "xxx-");
    assert_string_equal(shown_at(60, ".m.m"), "x-xx");
    assert_string_equal(shown_at(40, ".m.m"), "x-x-");
}

static void test_table__hides_other_columns_only_to_avoid_a_second_line(void **)
{
    assert_string_equal(shown_at(52, "...."), "xxxx");
    assert_string_equal(shown_at(50, "...."), "xxx-");
    assert_string_equal(shown_at(40, "...."), "xx-x");
    assert_string_equal(shown_at(20, "...."), "xxxx");
}

static void test_table__hides_columns_by_priority(void **)
{
    assert_string_equal(shown_at(50, "...i"), "xx-x");
    assert_string_equal(shown_at(40, "..i."), "xx-x");
    assert_string_equal(shown_at(50, "..e."), "xxx-");
    assert_string_equal(shown_at(40, "..e."), "xxxx");
}

#define HEX_31 "0123456789abcdef0123456789abcde"

static void test_table__shortens_long_hexadecimal_runs(void **)
{
    static const char *const cases[][2] = {
        {"", ""},
        {HEX_31, HEX_31},
        {HEX_31 "f", "0123456789ab…"},
        {"main-" HEX_31 "f0-arm, " HEX_31 "f", "main-0123456789ab…-arm, 0123456789ab…"},
    };

    for (size_t i = 0; i < COUNT(cases); i++) {
        char cell[128];

        snprintf(cell, sizeof cell, "%s", cases[i][0]);
        assert_int_equal(table_layout_shorten_hex(cell), strcmp(cases[i][0], cases[i][1]) != 0);
        assert_string_equal(cell, cases[i][1]);
    }
}

static void test_table__counts_columns_not_bytes(void **)
{
    static const char *const cells[] = {"J\u00fcrgen", "a", "\u674e\u660e", "b", "Zoe\u0308", "c"};

    check_table(cells, COUNT(cells), 2, 80, "J\u00fcrgen  a\n\u674e\u660e    b\nZoe\u0308     c\n");
    assert_int_equal(width_cut(BYTES_LITERAL("\u674e\u660e"), 3), 3);
    assert_int_equal(width_of(BYTES_LITERAL("a\xff\xe6")), 3);
}

static void test_age__has_one_unit(void **)
{
    static const struct {
        int64_t seconds; /* From now. */
        const char *text;
    } rows[] = {{0, "0s ago"},     {-59, "59s ago"},           {-60, "1m ago"},
                {-7199, "1h ago"}, {-400 * 86400, "400d ago"}, {30, "in 30s"},
                {3599, "in 1h"},   {3 * 86400 - 2, "in 3d"},   {2 * 86400 + 43200, "in 2d"}};
    const int64_t now_ms = INT64_C(1798000000000);
    char text[QUANTITY_TEXT_MAX];

    for (size_t i = 0; i < COUNT(rows); i++) {
        uint64_t then_ms = (uint64_t)(now_ms + rows[i].seconds * 1000);

        assert_string_equal(quantity_age_at(then_ms, (uint64_t)now_ms, text), rows[i].text);
    }
    assert_string_equal(CLI_AGE(0), "-");
}

static void check_line(const struct progress *progress, uint64_t rate, const char *expected)
{
    char text[PROGRESS_TEXT_MAX];

    progress_format(progress, rate, text);
    assert_string_equal(text, expected);
}

static void test_progress__tells_total_rate_and_time_left(void **)
{
    struct progress progress;
    struct progress_item item = {.progress = &progress};

    progress_begin(&progress, "Copying", 1000 * MIB);
    progress_item_add(&item, 300 * MIB);
    progress_item_seek(&item, 100 * MIB); /* The transfer was cut. */
    check_line(&progress, 10 * MIB,
               "Copying  100.0 MiB of 1000.0 MiB  10%  10.0 MiB/s  1m30s left");
    check_line(&progress, 0, "Copying  100.0 MiB of 1000.0 MiB  10%");
    progress_item_seek(&item, 500 * MIB);
    progress_expect(&progress, 24 * MIB);
    check_line(&progress, 0, "Copying  500.0 MiB of 1.0 GiB so far");
    assert_int_equal(progress_add(&progress, 0), 300 * MIB);
    progress_end(&progress);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_table__is_whole_in_a_pipe),
        cmocka_unit_test(test_table__wraps_the_widest_column),
        cmocka_unit_test(test_table__continues_below_if_it_must),
        cmocka_unit_test(test_table__gives_a_long_name_a_line_of_its_own),
        cmocka_unit_test(test_table__fits_and_keeps_every_word),
        cmocka_unit_test(test_table__hides_minor_columns_before_it_wraps),
        cmocka_unit_test(test_table__hides_other_columns_only_to_avoid_a_second_line),
        cmocka_unit_test(test_table__hides_columns_by_priority),
        cmocka_unit_test(test_table__shortens_long_hexadecimal_runs),
        cmocka_unit_test(test_table__counts_columns_not_bytes),
        cmocka_unit_test(test_age__has_one_unit),
        cmocka_unit_test(test_progress__tells_total_rate_and_time_left),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
