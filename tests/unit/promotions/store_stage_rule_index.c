#include "base/bytes.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/catalog_state.h"
#include "store/catalog/content/rules.h"
#include "store/catalog/stage_rule_index.h"
#include "store/catalog/table.h"
#include "store/catalog/table_file.h"
#include "tests/lib/catalog_fixture.h"

/* The index of write rules spares rows, and gives each view the rules of that view. */

static struct catalog_fixture fixture;

static void begin_write(struct catalog_txn *txn)
{
    *txn = (struct catalog_txn){.catalog = fixture.catalog};
    table_file_begin(fixture.catalog->current, true, txn);
}

static void set_rule(struct catalog_txn *txn, const char *pipeline, const char *pattern)
{
    const struct bytes patterns[] = {text_of(pattern)}, stages[] = {text_of("prod")};
    const enum write_mode modes[] = {WRITE_PROMOTION_ONLY};

    catalog_set_rules(txn, text_of(pipeline), patterns, stages, modes, pattern[0] != '\0');
}

static void commit_rule(const char *pipeline, const char *pattern)
{
    struct catalog_txn txn;

    begin_write(&txn);
    set_rule(&txn, pipeline, pattern);
    table_file_commit(&txn, fixture.index);
}

static void assert_pipeline(struct catalog_txn *txn, const char *repository, const char *pipeline)
{
    struct write_rule rule;

    catalog_write_rule(txn, text_of(repository), &rule);
    assert_true(bytes_equal_string(rule.pipeline, pipeline));
}

static size_t count_rows(struct catalog_txn *txn, const char *repository)
{
    size_t n = 0;

    ROW_FOR_EACH (row, stage_rule_index_cursor(txn, text_of(repository))) {
        n++;
    }
    return n;
}

static void test_index__reads_only_the_pipeline_of_a_repository(void **)
{
    struct catalog_txn txn;

    fixture_init(&fixture);
    commit_rule("a", "prod/a/*");
    commit_rule("ab", "prod/ab");
    commit_rule("web", "shared/*/web");
    commit_rule("api", "shared/*/api");
    catalog_read(fixture.catalog, &txn);
    assert_int_equal(count_rows(&txn, "other/app"), 0);
    assert_int_equal(count_rows(&txn, "prod/a/x"), 1);
    assert_pipeline(&txn, "prod/a/x", "a");
    assert_pipeline(&txn, "prod/ab", "ab");
    assert_pipeline(&txn, "prod/abc", "");
    assert_pipeline(&txn, "shared/x/web", "web");
    assert_pipeline(&txn, "shared/x/api", "api");
    catalog_read_end(&txn);
    fixture_end(&fixture);
}

static void test_index__follows_each_view(void **)
{
    struct catalog_txn old, txn;

    fixture_init(&fixture);
    commit_rule("a", "prod/a/*");
    catalog_read(fixture.catalog, &old);
    assert_pipeline(&old, "prod/b/x", "");

    begin_write(&txn);
    set_rule(&txn, "a", "prod/b/*");
    assert_pipeline(&old, "prod/a/x", "a");
    assert_pipeline(&txn, "prod/b/x", "a");
    table_file_commit(&txn, fixture.index);
    catalog_read(fixture.catalog, &txn);
    assert_pipeline(&old, "prod/a/x", "a");
    assert_pipeline(&txn, "prod/b/x", "a");
    assert_pipeline(&old, "prod/a/x", "a");
    catalog_read_end(&txn);
    catalog_read_end(&old);

    /* As a dry run does. */
    begin_write(&txn);
    set_rule(&txn, "a", "");
    assert_pipeline(&txn, "prod/b/x", "");
    table_file_abort(&txn);
    catalog_read(fixture.catalog, &txn);
    assert_pipeline(&txn, "prod/b/x", "a");
    catalog_read_end(&txn);
    fixture_end(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_index__reads_only_the_pipeline_of_a_repository),
        cmocka_unit_test(test_index__follows_each_view),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
