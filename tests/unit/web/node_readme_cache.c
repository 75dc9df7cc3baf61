/* READMEs are parsed in a child process, and their results are cached. */

#include "base/json.h"
#include "node/api/lists/markdown.h"
#include "node/api/lists/markdown_process.h"
#include "node/api/lists/readme_cache.h"
#include "tests/lib/test.h"

#include <signal.h>
#include <sys/resource.h>

static void check_same_tree(const char *repeated)
{
    json_t *apart, *expected;
    struct buffer text;

    buffer_init(&text, MARKDOWN_TEXT_MAX + 100);
    while (buffer_status(&text) == OK) {
        buffer_append_string(&text, repeated);
    }
    expected = markdown_json(buffer_view(&text), false);
    assert_int_equal(markdown_parse_apart(buffer_view(&text), &apart, NULL), OK);
    assert_true(json_equal(apart, expected));
    json_decref(apart);
    json_decref(expected);
    buffer_release(&text);
}

static void test_markdown_parse_apart__gives_the_same_tree(void **)
{
    check_same_tree("# A *b*\n\n|a|b|\n|---|---|\n|`c`|d|\n\n");
    check_same_tree("[a](https://x.example) b ");
    check_same_tree("> ");
    /* Process 1 of a container gets no exit status. */
    assert_true(signal(SIGCHLD, SIG_IGN) != SIG_ERR);
    check_same_tree("\xff\x01");
    assert_true(signal(SIGCHLD, SIG_DFL) != SIG_ERR);
}

static bool is_cached(struct bytes content, enum readme_kind kind)
{
    struct readme readme = {};
    struct digest digest;
    bool is_found;

    digest_of(DIGEST_SHA256, content, &digest);
    is_found = readme_cache_find(&digest, kind, &readme);
    buffer_release(&readme.json);
    return is_found;
}

static bool result_has(struct bytes content, enum readme_kind kind, const char *part)
{
    struct readme readme;
    struct digest digest;
    bool has;

    digest_of(DIGEST_SHA256, content, &digest);
    readme_make(&digest, kind, content, &readme);
    has = strstr(buffer_string(&readme.json), part) != NULL ||
          strstr(readme.problem.text, part) != NULL;
    buffer_release(&readme.json);
    return has;
}

static void test_readme_make__caches_only_lasting_results(void **)
{
    struct bytes text = BYTES_LITERAL("# A");
    struct rlimit files;
    bool has_problem;

    assert_int_equal(getrlimit(RLIMIT_NOFILE, &files), 0);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &(struct rlimit){0, files.rlim_max}), 0);
    has_problem = result_has(text, README_MARKDOWN, "could not run its Markdown parser");
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &files), 0);
    assert_true(has_problem && !is_cached(text, README_MARKDOWN));

    assert_true(result_has(text, README_MARKDOWN, "heading") && is_cached(text, README_MARKDOWN));
    assert_false(is_cached(text, README_CHART));
    assert_true(result_has(text, README_CHART, "not a valid") && is_cached(text, README_CHART));
}

static void test_readme_make__evicts_the_least_recently_used(void **)
{
    static char text[MARKDOWN_TEXT_MAX];
    struct bytes kept = BYTES_LITERAL("kept"), unused = BYTES_LITERAL("unused");

    memset(text, 'a', sizeof text);
    assert_true(result_has(kept, README_PLAIN, "pre") && result_has(unused, README_PLAIN, "pre"));
    for (size_t i = 0; i < README_CACHE_BYTES / sizeof text; i++) {
        assert_true(result_has(bytes_of(text, sizeof text - i), README_PLAIN, "pre"));
        assert_true(is_cached(kept, README_PLAIN));
    }
    assert_false(is_cached(unused, README_PLAIN));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_markdown_parse_apart__gives_the_same_tree),
        cmocka_unit_test(test_readme_make__caches_only_lasting_results),
        cmocka_unit_test(test_readme_make__evicts_the_least_recently_used),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
