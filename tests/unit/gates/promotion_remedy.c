#include "base/assert.h"
#include "base/bytes.h"
#include "base/json.h"
#include "promotion/wording/migrations/remedy.h"
#include "promotion/wording/migrations/remedy_wordings.h"
#include "tests/lib/test.h"

#include <glob.h>
#include <stdio.h>
#include <string.h>

constexpr unsigned SOURCES_SIZE = 4 << 20;

/* rows: a stored text and the shown one, which is NULL if it is the same; the last row is empty. */
static void assert_rows(const char *(*reword)(const char *, char *, size_t),
                        const char *const rows[][2])
{
    char text[REMEDY_SIZE];

    for (size_t i = 0; rows[i][0] != NULL; i++) {
        assert_string_equal(reword(rows[i][0], text, sizeof text), rows[i][rows[i][1] != NULL]);
    }
}

static const char *reword_fix(const char *fix, char *out, size_t size)
{
    json_t *gate = json_pack("{s:s}", "fix", fix);

    remedy_reword_gate(gate);
    snprintf(out, size, "%s", json_member_string(gate, "fix"));
    json_decref(gate);
    return out;
}

static void test_remedy__only_the_recommended_command_changes(void **)
{
    static const char *const rows[][2] = {
        {"ci has to run: caisson status-check D --context 'caisson status-check x'",
         "ci has to run: caisson check create D --context 'caisson status-check x'"},
        {"caisson verify-copies --copies 2 web@D", "caisson image verify --copies 2 web@D"},
        {"an administrator has to run: caisson drill handover",
         "an administrator has to run: caisson drill run handover"},
        {"somebody who may lifts it: caisson freeze lift 7",
         "ask an administrator to run: caisson hold delete 7"},
        {"attach an SBOM; the promotion then goes on",
         "attach an SBOM; the promotion then continues"},
        {"ask an administrator to run: caisson freeze lifts all"},
        {NULL},
    };

    assert_rows(reword_fix, rows);
}

static void test_remedy__a_detail_is_reworded_at_every_depth_but_not_in_quotes(void **)
{
    static const char *const rows[][2] = {
        {"overridden by ann, ben: none of them passes; nearest is signed: web sha256:12 "
         "(linux/arm64): 1 of 2 signers that are wanted; sha256:34 does not count: nobody signed "
         "it",
         "overridden by ann, ben: none of its gates passes; the closest is signed: web sha256:12 "
         "(linux/arm64): signed by 1 of 2 required signers; sha256:34 is not accepted: it is not "
         "signed"},
        {"a digest of it is quarantined by ann: x; nobody signed it",
         "a part of the image is quarantined by ann: x; nobody signed it"},
        {"frozen by ann: the SBOM is missing; nobody signed it"},
        {"by rejected: nobody signed it"},
        {"ticket: is in test for 1s, of 2s wanted"},
        {""},
        {NULL},
    };
    char small[8];

    assert_rows(remedy_reword_detail, rows);
    assert_string_equal(remedy_reword_detail("nobody signed it", small, sizeof small), "it is n");
}

static void test_remedy__an_error_keeps_what_it_quotes(void **)
{
    static const char *const rows[][2] = {
        {"stage prod is frozen (x): wait for the end, or run caisson freeze lift 1; y): wait for "
         "the end, or run caisson freeze lift 7",
         "stage prod is frozen (x): wait for the end, or run caisson freeze lift 1; y): wait until "
         "the freeze expires, or run caisson hold delete 7"},
        {"repository web is read-only: ci is a robot: approvals come from people"},
        {NULL},
    };

    assert_rows(remedy_respell_in_error, rows);
}

/* Append a C file with adjacent string literals joined, and without backslashes. */
static void append_source(const char *path, struct buffer *out)
{
    static char text[1 << 17];
    FILE *file = fopen(path, "r");

    CHECK(file != NULL);
    text[fread(text, 1, sizeof text - 1, file)] = '\0';
    fclose(file);
    for (const char *at = text; *at != '\0'; at++) {
        size_t gap = *at == '"' ? strspn(at + 1, " \n") : 0;

        if (gap > 0 && at[1] == '\n' && at[1 + gap] == '"') {
            at += 1 + gap;
        } else if (*at != '\\') {
            buffer_append(out, bytes_of(at, 1));
        }
    }
}

/* Print the pieces between the placeholders of a pattern that the sources lack, and count them. */
static size_t count_lost_pieces(const char *pattern, struct bytes sources)
{
    size_t n = 0;

    for (const char *at = pattern; *at != '\0';) {
        size_t size = strcspn(at, "%|");

        if (memmem(sources.data, sources.size, at, size) == NULL) {
            print_error("no source has \"%.*s\" of \"%s\"\n", (int)size, at, pattern);
            n++;
        }
        at += size;
        at += *at == '%' ? 2 : *at == '|';
    }
    return n;
}

/* A failure means that a row has a typo, or that a stored error was reworded in place. */
static void test_remedy__each_stored_error_is_in_the_sources(void **)
{
    struct buffer sources;
    size_t n_lost = 0;
    glob_t files;

    assert_int_equal(glob("promotion/*/*.c", 0, NULL, &files), 0);
    assert_int_equal(glob("store/catalog/content/read_only.c", GLOB_APPEND, NULL, &files), 0);
    buffer_init(&sources, SOURCES_SIZE);
    for (size_t i = 0; i < files.gl_pathc; i++) {
        append_source(files.gl_pathv[i], &sources);
    }
    assert_int_equal(buffer_status(&sources), OK);
    for (const struct wording *row = remedy_errors; row->stored != NULL; row++) {
        n_lost += count_lost_pieces(row->stored, buffer_view(&sources));
    }
    buffer_release(&sources);
    globfree(&files);
    assert_int_equal(n_lost, 0);
}

/* Every row makes the display of all texts slower, and depends on the exact words of a source
 * file. Do not raise these numbers: store a code with its values, and word it when it is shown. */
static void test_remedy__the_tables_are_frozen(void **)
{
    const struct {
        const struct wording *rows;
        size_t n;
    } tables[] = {{remedy_details, 108}, {remedy_fixes, 63}, {remedy_errors, 35}};

    for (size_t i = 0; i < sizeof tables / sizeof tables[0]; i++) {
        size_t n = 0;

        while (tables[i].rows[n].stored != NULL) {
            n++;
        }
        assert_int_equal(n, tables[i].n);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_remedy__only_the_recommended_command_changes),
        cmocka_unit_test(test_remedy__a_detail_is_reworded_at_every_depth_but_not_in_quotes),
        cmocka_unit_test(test_remedy__an_error_keeps_what_it_quotes),
        cmocka_unit_test(test_remedy__each_stored_error_is_in_the_sources),
        cmocka_unit_test(test_remedy__the_tables_are_frozen),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
