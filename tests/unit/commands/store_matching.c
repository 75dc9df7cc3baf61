/* The loops that skip names and globs, against plain walks over whole tables. */

#include "base/bytes.h"
#include "base/pack.h"
#include "store/catalog/config/bundle.h"
#include "store/catalog/content/caches.h"
#include "store/catalog/content/repository_record.h"
#include "store/catalog/content/rules.h"
#include "store/catalog/matching.h"
#include "store/catalog/name.h"
#include "store/catalog/replay.h"
#include "store/catalog/stage_rules.h"
#include "tests/lib/catalog_fixture.h"

constexpr int TEXT_MAX = 64;
constexpr unsigned NAMES_N = 2000;

static unsigned seed;
static void (*step)(struct catalog_txn *txn);

static unsigned draw(unsigned n)
{
    return (unsigned)rand_r(&seed) / 8 % n;
}

/* Few different characters, so that names and globs have much in common. */
static struct bytes random_text(char text[TEXT_MAX], const char *characters, size_t most)
{
    size_t size = 1 + draw((unsigned)most);

    for (size_t i = 0; i < size; i++) {
        text[i] = characters[draw((unsigned)strlen(characters))];
    }
    return bytes_of(text, size);
}

static struct bytes random_name(char text[TEXT_MAX])
{
    return random_text(text, "ab-c/", 8);
}

static struct bytes random_glob(char text[TEXT_MAX])
{
    return random_text(text, "ab-c/**", 7);
}

static void apply_step(const struct command_context *context, struct unpacker *, struct outcome *)
{
    step(context->txn);
}

/* Run the function in a bundle, in the place of a command that store/ does not have. */
static void run_in_bundle(void (*function)(struct catalog_txn *txn))
{
    static const struct command_row row = {COMMAND_PIPELINE_PUT, "step", apply_step};
    struct buffer command = fixture_command(), inner = fixture_command();
    struct catalog_fixture fixture;
    struct command_id id;

    seed = 1;
    step = function;
    fixture_init(&fixture);
    catalog_close(fixture.catalog);
    fixture_add_rows(&fixture, &row, 1);
    fixture_open(&fixture);
    fixture_set_level(&fixture, LEVEL_6);
    id = fixture_id(&fixture);
    command_begin(&inner, row.kind, &id, text_of("admin"));
    pack_nil(&inner);
    command_bundle(&command, &id, text_of("admin"), 0, &(struct bytes){inner.data, inner.size}, 1);
    buffer_release(&inner);
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    fixture_end(&fixture);
}

/* --- the repositories of a glob --------------------------------------------------------------- */

/* Checks the walk, and returns the number of names that it has read. */
static size_t check_walk(struct catalog_txn *txn, struct bytes glob)
{
    struct match_walk walk = match_walk_start(txn, TABLE_USAGE, glob);
    struct bytes name;

    TABLE_FOR_EACH (row, txn, TABLE_USAGE) {
        if (repository_glob_match(glob, row.key)) {
            assert_true(match_walk_next(&walk, &name));
            assert_true(bytes_equal(name, row.key) && bytes_equal(walk.value, row.value));
        }
    }
    assert_false(match_walk_next(&walk, &name));
    match_walk_close(&walk);
    return walk.n_read;
}

static void compare_walks(struct catalog_txn *txn)
{
    char text[TEXT_MAX];

    for (unsigned i = 0; i < NAMES_N; i++) {
        number_put(txn, TABLE_USAGE, random_name(text), i);
    }
    for (unsigned i = 0; i < 1000; i++) {
        (void)check_walk(txn, random_glob(text));
        (void)table_delete(txn, TABLE_USAGE, random_name(text));
        if (draw(50) == 0) {
            number_put(txn, TABLE_USAGE, random_name(text), i);
        }
    }
}

static void test_matches__equal_the_plain_walk_while_the_table_changes(void **)
{
    run_in_bundle(compare_walks);
}

static void count_reads(struct catalog_txn *txn)
{
    char text[TEXT_MAX];
    size_t n_read = 0;

    for (unsigned i = 0; i < NAMES_N; i++) {
        snprintf(text, sizeof text, "dev/team%u/service%u", i % 200, i);
        number_put(txn, TABLE_USAGE, text_of(text), i);
    }
    assert_int_equal(check_walk(txn, text_of("dev/team7/**")), NAMES_N / 200);
    assert_int_equal(check_walk(txn, text_of("dev/team7")), 1);
    for (unsigned i = 0; i < 200; i++) {
        snprintf(text, sizeof text, "*/team%u/**", i);
        n_read += check_walk(txn, text_of(text));
    }
    assert_in_range(n_read, NAMES_N, 10 * NAMES_N);
    number_put(txn, TABLE_USAGE, text_of("new/team7/web"), 1); /* The index lacks it. */
    (void)check_walk(txn, text_of("*/team7/**"));
}

static void test_matches__many_globs_without_a_prefix_share_a_few_walks(void **)
{
    run_in_bundle(count_reads);
}

/* --- the globs of a repository ---------------------------------------------------------------- */

static void compare_globs(struct catalog_txn *txn)
{
    char text[TEXT_MAX];

    for (unsigned i = 0; i < 500; i++) {
        number_put(txn, TABLE_CACHES, random_glob(text), i);
    }
    for (unsigned i = 0; i < 500; i++) {
        struct bytes name = random_name(text);
        SCOPED_CURSOR(found) = table_cursor_under(txn, TABLE_CACHES, BYTES_NONE);

        TABLE_FOR_EACH (row, txn, TABLE_CACHES) {
            if (repository_glob_match(row.key, name)) {
                assert_true(glob_row_next(&found, name) && bytes_equal(found.key, row.key));
                assert_true(repository_globs_may_meet(row.key, name));
            }
        }
        assert_false(glob_row_next(&found, name));
    }
    table_delete_under(txn, TABLE_CACHES, BYTES_NONE);
}

static void test_globs__of_a_name_equal_the_plain_walk(void **)
{
    run_in_bundle(compare_globs);
}

/* --- the rules of pipelines ------------------------------------------------------------------- */

static struct stage_rule plain_rule(struct catalog_txn *txn, struct bytes name)
{
    struct stage_rule rule, found = {.mode = WRITE_OPEN};

    STAGE_RULE_FOR_EACH (rule, txn) {
        if (repository_glob_match(rule.pattern, name) && found.mode == WRITE_OPEN &&
            (rule.mode != WRITE_OPEN || found.pipeline.size == 0)) {
            found = rule;
        }
    }
    return found;
}

static void check_rules(struct catalog_txn *txn, struct bytes glob)
{
    struct write_rules rules = write_rules_of(txn, glob);
    struct bytes name;

    REPOSITORY_FOR_EACH_MATCH (name, txn, glob) {
        struct stage_rule expected = plain_rule(txn, name);
        struct write_rule found[2];

        catalog_write_rule(txn, name, &found[0]);
        write_rules_find(&rules, name, &found[1]);
        for (size_t i = 0; i < 2; i++) {
            assert_int_equal(found[i].mode, expected.mode);
            assert_true(bytes_equal(found[i].pipeline, expected.pipeline) &&
                        bytes_equal(found[i].stage, expected.stage));
        }
    }
    write_rules_release(&rules);
}

/* Sets the rules, and returns how many repositories became caches. Each must have been noted. */
static size_t set_random_rules(struct catalog_txn *txn, struct bytes pipeline)
{
    const struct bytes stages[] = {text_of("dev"), text_of("prod")};
    const enum write_mode modes[] = {WRITE_OPEN, (enum write_mode)draw(2)};
    char texts[2][TEXT_MAX];
    const struct bytes patterns[] = {random_glob(texts[0]), random_glob(texts[1])};
    bool was_cache[NAMES_N] = {false};
    size_t n = draw(3), i = 0, n_freed = 0;
    struct buffer leaving;
    struct bytes name;

    REPOSITORY_FOR_EACH (name, txn, BYTES_NONE) {
        was_cache[i++] = catalog_is_cache(txn, name);
    }
    caches_note_leaving(txn, pipeline, patterns, n, &leaving);
    catalog_set_rules(txn, pipeline, patterns, stages, modes, n);
    i = 0;
    REPOSITORY_FOR_EACH (name, txn, BYTES_NONE) {
        bool is_noted = false;

        for (size_t at = 0; at < leaving.size; at += NAME_MAX_SIZE + 1) {
            is_noted = is_noted || bytes_equal_string(name, (const char *)leaving.data + at);
        }
        assert_int_equal(is_noted && catalog_is_cache(txn, name),
                         !was_cache[i] && catalog_is_cache(txn, name));
        n_freed += !was_cache[i++] && is_noted;
    }
    buffer_release(&leaving);
    return n_freed;
}

static void compare_rules(struct catalog_txn *txn)
{
    char text[TEXT_MAX];
    size_t n_freed = 0;

    for (unsigned i = 0; i < 200; i++) {
        repository_store(txn, random_name(text), &(struct repository_record){.created_ms = 1});
    }
    number_put(txn, TABLE_CACHES, text_of("a**"), 1);
    number_put(txn, TABLE_CACHES, text_of("**b"), 1);
    for (unsigned i = 0; i < 200; i++) {
        n_freed += set_random_rules(txn, random_text(text, "pq", 2));
        check_rules(txn, random_glob(text));
    }
    assert_true(n_freed > 0);
    table_delete_under(txn, TABLE_CACHES, BYTES_NONE);
}

static void test_rules__and_released_caches_equal_the_plain_walk(void **)
{
    run_in_bundle(compare_rules);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_matches__equal_the_plain_walk_while_the_table_changes),
        cmocka_unit_test(test_matches__many_globs_without_a_prefix_share_a_few_walks),
        cmocka_unit_test(test_globs__of_a_name_equal_the_plain_walk),
        cmocka_unit_test(test_rules__and_released_caches_equal_the_plain_walk),
    };

    return cmocka_run_group_tests_name("store/matching", tests, NULL, NULL);
}
