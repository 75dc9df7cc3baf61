/* Invented rules, tags, pulls and labels go through the real planner and apply. A plain model says
 * which tags must stay, and all others must go. Each world is also run at level 11: with rules from
 * that level, level 12 must keep at least the same tags. A failure names its seed. */

#include "store/catalog/content/pulls.h"
#include "store/catalog/name.h"
#include "store/catalog/replay.h"
#include "tests/lib/retention_fixture.h"
#include "tests/lib/seeds.h"

#include <string.h>

#define REPOSITORY  "team/ui"
#define PICK(array) ((array)[below(COUNT(array))])
constexpr unsigned SEEDS = SEEDS_OF(150);
constexpr unsigned RULES_MAX = 4;
constexpr unsigned IMAGES = 16;

/* A tag that is certainly a version has a series, and a height in it. */
static const struct name {
    const char *text;
    unsigned series, height;
    bool is_channel;
} names[] = {
    {"1.0.0", 1, 1, false},       {"v1.4.2", 1, 2, false},  {"1.5.0", 1, 3, false},
    {"v2.0.0", 1, 4, false},      {"2.10.0", 1, 5, false},  {"1.4", 2, 1, true},
    {"1.5", 2, 2, true},          {"2.0", 2, 3, true},      {"1.0.0-slim", 3, 1, false},
    {"2.0.0-slim", 3, 2, false},  {"latest", 0, 0, true},   {"stable", 0, 0, true},
    {"latest-arm64", 0, 0, true}, {"pr-1", 0, 0, false},    {"pr-2", 0, 0, false},
    {"pr-3", 0, 0, false},        {"a1b2c3d", 0, 0, false}, {"20260115", 0, 0, false},
    {"0.5b", 0, 0, true},         {"1.5b", 0, 0, true},     {"7b", 0, 0, false},
    {"8x7b", 0, 0, false},
};
constexpr size_t TAGS = COUNT(names);
static const char *const repository_globs[] = {"**",       "team/**", "team/*",   "*eam/**",
                                               "**/**/ui", "**/ui",   REPOSITORY, "other/**"};
static const char *const tag_globs[] = {"*",   "*",  "*",     "**",     "v*",  "pr-*",
                                        "*.*", "1*", "*.*.*", "stable", "pr-1"};

struct rule {
    const char *repositories, *tags;
    struct retention_rule keep;
};

struct tag {
    unsigned image;
    uint64_t pushed_ms;
    bool has_label;
};

static struct {
    uint64_t random, now_ms;
    struct rule rules[RULES_MAX];
    size_t n_rules;
    struct tag tags[TAGS];
    uint64_t pulled_ms[IMAGES]; /* 0: never. */
    bool is_upgraded;           /* The rules are from level 11. */
    bool stayed_at_11[TAGS];
} world;

/* How often each reason was the only one for which a tag stayed. */
static struct {
    unsigned pulls, channels, upgrades, removals, expiries;
} seen;

static unsigned below(size_t n)
{
    world.random = world.random * 6364136223846793005u + 1442695040888963407u;
    return (unsigned)((world.random >> 33) % n);
}

/* --- the model -------------------------------------------------------------------------------- */

static bool is_exact(const char *glob)
{
    return strchr(glob, '*') == NULL;
}

static unsigned specificity(const char *glob)
{
    unsigned n = 0;

    for (const char *at = glob; *at != '\0'; at++) {
        n += *at != '*';
    }
    return is_exact(glob) ? 99 : n;
}

static bool matches(const struct rule *rule, size_t tag)
{
    return repository_glob_match(text_of(rule->repositories), text_of(REPOSITORY)) &&
           repository_glob_match(text_of(rule->tags), text_of(names[tag].text));
}

static bool overrules(const struct rule *a, const struct rule *b)
{
    if (a->keep.keeps_all || b->keep.keeps_all) {
        return !b->keep.keeps_all;
    }
    return 100 * specificity(a->repositories) + specificity(a->tags) >
           100 * specificity(b->repositories) + specificity(b->tags);
}

static bool is_best(const struct rule *rule, size_t tag)
{
    for (const struct rule *other = world.rules; other < world.rules + world.n_rules; other++) {
        if (matches(other, tag) && overrules(other, rule)) {
            return false;
        }
    }
    return matches(rule, tag);
}

static bool applies(const struct rule *rule, size_t tag)
{
    for (const struct rule *best = world.rules; best < world.rules + world.n_rules; best++) {
        if (is_best(best, tag) && !best->keep.keeps_all &&
            specificity(rule->tags) > specificity(best->tags) && matches(rule, tag)) {
            return true;
        }
    }
    return is_best(rule, tag);
}

/* The time of the image's newest tag that the rule counts. */
static uint64_t image_time(const struct rule *rule, unsigned image)
{
    uint64_t last_ms = 0;

    for (size_t i = 0; i < TAGS; i++) {
        if (world.tags[i].image == image && applies(rule, i) && world.tags[i].pushed_ms > last_ms) {
            last_ms = world.tags[i].pushed_ms;
        }
    }
    return last_ms;
}

static bool was_pulled(size_t tag, uint64_t within_ms)
{
    uint64_t pulled_ms = world.pulled_ms[world.tags[tag].image];

    return pulled_ms != 0 && world.now_ms < pulled_ms + 12 * HOUR_MS + within_ms;
}

static bool keeps(const struct rule *rule, size_t tag)
{
    const struct retention_rule *keep = &rule->keep;
    uint64_t age_ms = world.now_ms - world.tags[tag].pushed_ms;
    unsigned n_newer = 0, n_higher = 0;

    for (size_t i = 0; i < TAGS; i++) {
        n_newer += !keep->counts_images && applies(rule, i) &&
                   world.tags[i].pushed_ms > world.tags[tag].pushed_ms;
        n_higher += applies(rule, i) && names[i].series == names[tag].series &&
                    names[i].height > names[tag].height;
    }
    for (unsigned image = 0; keep->counts_images && image < IMAGES; image++) {
        n_newer += image_time(rule, image) > image_time(rule, world.tags[tag].image);
    }
    return keep->keeps_all || n_newer < keep->newest || n_higher < keep->versions ||
           age_ms < keep->within_ms || age_ms < keep->pulled_ms ||
           (keep->pulled_ms > 0 && was_pulled(tag, keep->pulled_ms));
}

/* Does a rule that may remove tags apply? */
static bool is_covered(size_t tag)
{
    for (size_t i = 0; i < world.n_rules; i++) {
        if (applies(&world.rules[i], tag) && !world.rules[i].keep.keeps_all) {
            return true;
        }
    }
    return false;
}

static bool rules_keep(size_t tag)
{
    for (size_t i = 0; i < world.n_rules; i++) {
        if (applies(&world.rules[i], tag) && keeps(&world.rules[i], tag)) {
            return true;
        }
    }
    return !is_covered(tag);
}

static bool is_grandfathered(size_t tag)
{
    return world.is_upgraded && world.stayed_at_11[tag];
}

static bool must_stay(size_t tag)
{
    if (rules_keep(tag)) {
        return true;
    }
    if (is_grandfathered(tag)) {
        seen.upgrades++;
        return true;
    }
    if (was_pulled(tag, 7 * DAY_MS)) {
        seen.pulls++;
        return true;
    }
    for (size_t i = 0; names[tag].is_channel && i < TAGS; i++) {
        if (world.tags[i].image == world.tags[tag].image &&
            (rules_keep(i) || is_grandfathered(i))) {
            seen.channels++;
            return true;
        }
    }
    seen.removals++;
    return false;
}

/* --- inventing -------------------------------------------------------------------------------- */

static struct rule invent_rule(void)
{
    struct rule rule = {.repositories = PICK(repository_globs)};

    rule.tags = PICK(tag_globs);
    if (below(10) == 0) {
        rule.keep.keeps_all = true;
        return rule;
    }
    rule.keep.newest = below(5);
    rule.keep.counts_images = rule.keep.newest > 0 && below(3) == 0;
    rule.keep.versions = below(4) == 0 ? 1 + below(2) : 0;
    rule.keep.within_ms = below(4) == 0 ? (1 + below(20)) * DAY_MS : 0;
    rule.keep.pulled_ms = below(4) == 0 ? (1 + below(20)) * DAY_MS : 0;
    if (rule.keep.newest + rule.keep.versions + rule.keep.within_ms + rule.keep.pulled_ms == 0) {
        rule.keep.newest = 1;
    }
    return rule;
}

static void push_tag(struct catalog_fixture *fixture, size_t tag)
{
    const unsigned image = below(IMAGES);
    struct content_name name = {.repository = text_of(REPOSITORY)};

    fixture->time_ms += (1 + below(40)) * HOUR_MS;
    name.digest =
        fixture_image(fixture, REPOSITORY, (char[]){(char)('A' + image), '\0'}, names[tag].text);
    world.tags[tag] = (struct tag){image, fixture->time_ms, below(3) == 0};
    if (below(4) == 0) {
        struct buffer command = fixture_command();
        struct command_id id = fixture_id(fixture);

        world.pulled_ms[image] = fixture->time_ms;
        command_remote_used(&command, &id, text_of("node/1"), fixture->time_ms, &name, 1);
        assert_int_equal(fixture_apply(fixture, &command), OK);
    }
}

/* The same seed gives the same world at any level. */
static void invent(struct catalog_fixture *fixture, unsigned seed, unsigned level)
{
    bool is_pushed[TAGS] = {};

    shop_open_at(fixture, level);
    fixture->time_ms += 100 * DAY_MS; /* Pulls have been recorded for long enough. */
    world.random = seed;
    memset(world.pulled_ms, 0, sizeof world.pulled_ms);
    for (size_t n = 0; n < TAGS;) {
        size_t tag = below(TAGS);

        if (!is_pushed[tag]) {
            is_pushed[tag] = true;
            push_tag(fixture, tag);
            n++;
        }
    }
    world.n_rules = 1 + below(RULES_MAX);
    for (size_t i = 0; i < world.n_rules; i++) {
        world.rules[i] = invent_rule();
        put_rule(fixture, (char[]){(char)('a' + i), '\0'}, world.rules[i].repositories,
                 world.rules[i].tags, world.rules[i].keep);
    }
    /* No limit of time ends within the few seconds that the commands take. */
    world.now_ms = fixture->time_ms += HOUR_MS / 2;
}

/* --- checking --------------------------------------------------------------------------------- */

static bool has(struct catalog_fixture *fixture, size_t tag)
{
    return has_tag(fixture, REPOSITORY, names[tag].text);
}

static void check_rules(struct catalog_fixture *fixture, unsigned seed)
{
    bool is_said_to_stay[TAGS];
    struct retention_reason reason;
    struct catalog_txn txn;

    catalog_read(fixture->catalog, &txn);
    for (size_t i = 0; i < TAGS; i++) {
        assert_int_equal(retention_explain(&txn, text_of(REPOSITORY), text_of(names[i].text),
                                           fixture->time_ms, &reason),
                         OK);
        is_said_to_stay[i] = reason.stays;
    }
    catalog_read_end(&txn);
    (void)retention_run(fixture);
    for (size_t i = 0; i < TAGS; i++) {
        if (has(fixture, i) != must_stay(i) || has(fixture, i) != is_said_to_stay[i]) {
            fail_msg("seed %u: %s %s", seed, names[i].text, has(fixture, i) ? "stays" : "went");
        }
    }
    assert_int_equal(retention_run(fixture), 0);
}

static bool label_acts(size_t tag)
{
    return world.tags[tag].has_label && is_covered(tag) && !was_pulled(tag, 7 * DAY_MS);
}

/* The labels of the tags that the rules have left. */
static void check_labels(struct catalog_fixture *fixture, unsigned seed)
{
    bool is_left[TAGS];
    struct digest digest;

    for (size_t i = 0; i < TAGS; i++) {
        is_left[i] = fixture_tag(fixture, REPOSITORY, names[i].text, &digest) == OK;
        if (is_left[i] && world.tags[i].has_label) {
            assert_int_equal(expire_tag(fixture, REPOSITORY, names[i].text, &digest, 1), OK);
        }
    }
    fixture->time_ms += 10;
    for (size_t i = 0; i < TAGS; i++) {
        bool goes = is_left[i] && label_acts(i);

        for (size_t k = 0; names[i].is_channel && k < TAGS; k++) {
            goes &= !is_left[k] || world.tags[k].image != world.tags[i].image || label_acts(k);
        }
        seen.expiries += goes;
        if (is_left[i] && retention_end_in(fixture, REPOSITORY, names[i].text, false) != goes) {
            fail_msg("seed %u: the label of %s %s", seed, names[i].text, goes ? "failed" : "acted");
        }
    }
}

static void test_random__level_12_removes_just_what_the_model_does(void **)
{
    struct catalog_fixture fixture;

    for (unsigned seed = 1; seed <= SEEDS; seed++) {
        world.is_upgraded = seed % 2 == 0;
        if (world.is_upgraded) {
            invent(&fixture, seed, LEVEL_11);
            (void)retention_run(&fixture);
            for (size_t i = 0; i < TAGS; i++) {
                world.stayed_at_11[i] = has(&fixture, i);
            }
            fixture_release(&fixture);
        }
        invent(&fixture, seed, world.is_upgraded ? LEVEL_11 : LEVEL_12);
        shop_announce(&fixture, 1, LEVEL_12);
        shop_announce(&fixture, 2, LEVEL_12);
        check_rules(&fixture, seed);
        check_labels(&fixture, seed);
        fixture_end(&fixture);
    }
    assert_true(seen.pulls > 0 && seen.channels > 0 && seen.upgrades > 0);
    assert_true(seen.removals > SEEDS && seen.expiries > 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_random__level_12_removes_just_what_the_model_does),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
