/* After any sequence of promotions, rollbacks, undone rollbacks and withdrawals, the leading
 * release can be rolled back by its name, and so can the one that this restores. A model that knows
 * only the line of releases says where each rollback must arrive. A failure prints its steps, which
 * release_story.h explains. These are the rules of a cluster that is being upgraded;
 * promotion_channels_random.c has those of the ledger. */

#include "tests/lib/release_story.h"

#include <stdio.h>
#include <string.h>

constexpr unsigned SEEDS = 120;
constexpr unsigned STEPS = 14;

/* Releases are numbered from 1, and 0 stands for none. */
struct model {
    unsigned current;
    unsigned before[STEPS + 2]; /* The release that each one replaced. */
    bool is_bad[STEPS + 2];     /* It was rolled back or withdrawn. */
};

struct run {
    struct story *story;
    uint64_t random;
    bool has_channel, has_commits;
    unsigned n_releases;
    struct model now, earlier; /* earlier: before the last step. */
    bool may_undo;             /* The last step was a rollback or its undoing. */
    char steps[2048];
};

static unsigned draw(struct run *run, unsigned n)
{
    run->random = run->random * 6364136223846793005u + 1442695040888963407u;
    return (unsigned)(run->random >> 33) % n;
}

/* In static storage. */
static const char *name_of(const struct run *run, unsigned release)
{
    static char name[32];

    snprintf(name, sizeof name, run->has_commits ? "abcdef%02u" : "1.%u.0", release);
    return name;
}

static bool take(struct run *run, const char *marks, const char *name, const char *rest)
{
    size_t size = strlen(run->steps);
    char step[64], reason[32];

    snprintf(step, sizeof step, "%s%s%s", marks, name, rest);
    snprintf(run->steps + size, sizeof run->steps - size, "%s, ", step);
    snprintf(reason, sizeof reason, "incident %zu", size);
    run->story->reason = reason;
    run->story->last = release_commit(&run->story->fixture, story_request(run->story, step));
    run->story->reason = "";
    return run->story->last.is_committed;
}

static void check(struct run *run, bool holds, const char *what)
{
    if (!holds) {
        fail_msg("%s%s: %s; %s%s", run->steps, what, story_releases(run->story, "web", 0).text,
                 run->story->last.last.text, run->story->fixture.result.why.text);
    }
}

static void check_stage(struct run *run)
{
    const struct digest wanted = *story_image(run->story, name_of(run, run->now.current));
    struct release_list list;
    struct digest stable;

    release_read_list(&run->story->fixture, "test", 0, &list);
    check(run, list.n == 1 && digest_equal(&list.releases[0].digest, &wanted),
          "another release is current");
    check(run,
          !run->has_channel ||
              (shop_tag(&run->story->fixture, "test/shop/web", "stable", &stable) == OK &&
               digest_equal(&stable, &wanted)),
          "stable names another release");
}

static void promote(struct run *run)
{
    unsigned release = ++run->n_releases;

    check(run, take(run, "", name_of(run, release), run->has_channel ? "+stable" : ""), "refused");
    run->now.before[release] = run->now.current;
    run->now.current = release;
}

/* Returns false if no good release is left before the current one. */
static bool roll_back(struct run *run)
{
    unsigned goal = run->now.before[run->now.current];

    while (goal != 0 && run->now.is_bad[goal]) {
        goal = run->now.before[goal];
    }
    check(run, take(run, "<@", name_of(run, run->now.current), "") == (goal != 0),
          goal != 0 ? "refused" : "a bad release came back");
    if (goal != 0) {
        run->now.is_bad[run->now.current] = true;
        run->now.current = goal;
    }
    return goal != 0;
}

static void undo(struct run *run)
{
    char revision[24];

    snprintf(revision, sizeof revision, "%u",
             (unsigned)release_revision(&run->story->fixture, "test") - 1);
    check(run, take(run, "<", revision, ""), "refused");
    run->now = run->earlier;
}

/* A second withdrawal of a release would change nothing. */
static void withdraw(struct run *run)
{
    unsigned release = 1 + draw(run, run->n_releases);

    if (!run->now.is_bad[release]) {
        check(run, take(run, "-", name_of(run, release), "") == (release != run->now.current),
              "only the current release must stay");
        run->now.is_bad[release] = release != run->now.current;
    }
}

static void take_random_step(struct run *run)
{
    const struct model earlier = run->now;
    unsigned choice = draw(run, 10);
    bool may_undo = false;

    if (choice < 5 && run->may_undo) {
        undo(run);
        may_undo = true;
    } else if (choice < 4 || choice == 5) {
        promote(run);
    } else if (choice < 9) {
        may_undo = roll_back(run);
    } else {
        withdraw(run);
    }
    run->earlier = earlier;
    run->may_undo = may_undo;
}

static void test_rollback__always_leaves_a_release_that_can_be_rolled_back(void **)
{
    for (unsigned seed = 0; seed < SEEDS; seed++) {
        const char *start = seed % 2 == 0 ? "level 11: " : "level 11: =forward, ";
        struct run run = {.story = story_tell(NULL, start),
                          .random = seed,
                          .has_channel = seed / 2 % 2 == 0,
                          .has_commits = seed / 4 % 2 == 0};

        snprintf(run.steps, sizeof run.steps, "%s", start);
        promote(&run);
        for (unsigned step = 0; step < STEPS; step++) {
            take_random_step(&run);
            check_stage(&run);
        }
        while (roll_back(&run)) {
            check_stage(&run);
        }
        story_end(run.story);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_rollback__always_leaves_a_release_that_can_be_rolled_back),
    };

    return cmocka_run_group_tests_name("promotion/rollback_random", tests, NULL, NULL);
}
