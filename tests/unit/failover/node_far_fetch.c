/* Which member of a standby site fetches a blob over the link, in generated outages. */

#include "node/content/far_fetch.h"
#include "store/catalog/content/holders.h"
#include "tests/lib/test.h"

#include <stdlib.h>

constexpr unsigned TICK_MS = 250;
constexpr unsigned SELF = 5;  /* The members 1 to 3 are in the other site. */
constexpr unsigned FIRST = 4; /* It comes before SELF in the order of the blob's slot. */
constexpr unsigned FAR_SET = 7;

static const uint64_t far[] = {1, 2, 3};
static const struct blob_record blob = {.size = 1000, .holders = {1, 2}, .n_holders = 2};

struct view {
    struct consensus_status log;
    struct far_watch watch;
    struct member_status *first;
    uint64_t now_ms;
};

static void view_open(struct view *view)
{
    *view = (struct view){.log = {.id = SELF, .n_members = SELF}, .now_ms = 1};
    for (size_t i = 0; i < SELF; i++) {
        view->log.members[i] = (struct member_status){.member.id = i + 1,
                                                      .connected = true,
                                                      .health = HEALTH_GOOD,
                                                      .has_report = true,
                                                      .free_bytes = 1u << 30,
                                                      .reaches = FAR_SET};
    }
    view->first = &view->log.members[FIRST - 1];
}

/* Lets a tick pass, in which this node and FIRST reach these members of the other site. Returns
 * true if this node would fetch the blob. */
static bool tick(struct view *view, uint32_t linked, uint32_t reached)
{
    for (size_t i = 0; i < 3; i++) {
        view->log.members[i].connected = (linked >> i & 1) != 0;
    }
    view->first->reaches = reached;
    view->now_ms += TICK_MS;
    far_watch_update(&view->watch, &view->log, far, 3, view->now_ms);
    return (linked & 3) != 0 && !far_watch_relies_on(&view->watch, &view->log, FIRST, &blob);
}

static unsigned draw_ms(unsigned *seed, unsigned most)
{
    return (unsigned)rand_r(seed) % most;
}

/* Each of the six connections notices the outage and its end at a time of its own. */
static void play_outage(struct view *view, unsigned *seed)
{
    unsigned length = 3000 + draw_ms(seed, 60000), down[6], up[6];
    unsigned behind_until = length + draw_ms(seed, 8000);

    for (size_t i = 0; i < 6; i++) {
        down[i] = draw_ms(seed, 2500);
        up[i] = length + draw_ms(seed, 8000);
    }
    for (unsigned ms = 0; ms < length + 9000; ms += TICK_MS) {
        uint32_t set = 0;

        for (size_t i = 0; i < 6; i++) {
            set |= (uint32_t)(ms < down[i] || ms >= up[i]) << i;
        }
        view->first->health = ms >= length && ms < behind_until ? HEALTH_BEHIND : HEALTH_GOOD;
        assert_false(tick(view, set & FAR_SET, set >> 3));
    }
}

static void test_far_fetch__no_outage_makes_a_second_member_fetch(void **)
{
    for (unsigned i = 1; i <= 500; i++) {
        unsigned seed = i;
        struct view view;

        view_open(&view);
        for (unsigned k = 0; k < 4; k++) {
            play_outage(&view, &seed);
        }
    }
}

static void test_far_fetch__a_member_that_stays_unable_is_passed_over(void **)
{
    static const struct {
        enum member_health health;
        uint32_t reached;
        unsigned after_ms;
    } cases[] = {
        {HEALTH_GOOD, 0, FAR_PATIENCE_MS},
        {HEALTH_GOOD, 4, FAR_PATIENCE_MS}, /* It reaches only a member without the blob. */
        {HEALTH_BEHIND, FAR_SET, FAR_PATIENCE_MS},
        {HEALTH_UNKNOWN, FAR_SET, 0},
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct view view;

        view_open(&view);
        view.first->health = cases[i].health;
        for (unsigned ms = 0; ms < 2 * FAR_PATIENCE_MS; ms += TICK_MS) {
            assert_int_equal(tick(&view, FAR_SET, cases[i].reached), ms >= cases[i].after_ms);
        }
        view.first->health = HEALTH_GOOD;
        assert_false(tick(&view, FAR_SET, FAR_SET));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_far_fetch__no_outage_makes_a_second_member_fetch),
        cmocka_unit_test(test_far_fetch__a_member_that_stays_unable_is_passed_over),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
