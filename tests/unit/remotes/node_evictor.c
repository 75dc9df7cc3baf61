/* When a node evicts images of remotes, and how many. The test plays the disk, so an eviction frees
 * no space unless the test says so. */

#include "node/remotes/evictor.h"

#include "node/remotes/private.h"
#include "tests/lib/content_fixture.h"
#include "tests/lib/remote_fixture.h"
#include "tests/lib/scripted_log.h"

#include <sys/statvfs.h>

constexpr unsigned IMAGES_N = 20; /* Each has 100 bytes. Two remotes share them. */
constexpr unsigned MARK = 1000;   /* The free space mark. */
constexpr unsigned ENOUGH = 1500; /* The free space that the evictor aims at. */
constexpr unsigned ROUND_MS = 60000;
constexpr unsigned ROOM_MS = 2000; /* How often the disks and the size of the cache are checked. */
constexpr unsigned HERE_MS = 4000; /* The pause after an eviction for a layer, */
constexpr unsigned MEMBERS_MS = 15000; /* and after one for a full disk. */

static struct remotes remotes;
static struct digest images[IMAGES_N]; /* The least recently pulled one is the first. */
static uint64_t free_bytes;

/* --- in place of the disk and the peers ------------------------------------------------------- */

int fstatvfs(int fd, struct statvfs *out)
{
    (void)fd;
    *out = (struct statvfs){.f_frsize = 1, .f_bavail = free_bytes};
    return 0;
}

size_t peers_of_site(struct peers *peers, uint64_t ids[PEERS_MAX])
{
    size_t n = 0;

    for (uint64_t id = 1; id <= scripted_log.status.n_members; id++) {
        if (!peers_is_far(peers, id)) {
            ids[n++] = id;
        }
    }
    return n;
}

/* --- the node --------------------------------------------------------------------------------- */

static const char *repository_of(unsigned image)
{
    return image % 2 == 0 ? "hub/library/web" : "quay/team/api";
}

static void cache_images(void)
{
    assert_int_equal(put_remote(&scripted.fixture, "hub", HUB_SETTINGS), OK);
    assert_int_equal(put_remote(&scripted.fixture, "quay", "{\"upstream\": \"https://quay.test\"}"),
                     OK);
    for (unsigned i = 0; i < IMAGES_N; i++) {
        char manifest[16], layer[96];
        const struct cached_parts parts = {
            .manifest = manifest, .layers = {layer}, .here = {layer}};

        snprintf(manifest, sizeof manifest, "%010u", i);
        snprintf(layer, sizeof layer, "%090u", i);
        assert_int_equal(cache_parts(&scripted.fixture, repository_of(i), &parts), OK);
        images[i] = digest_of_text(manifest);
    }
}

static void tick(struct periodic *)
{
    evictor_tick(remotes.evictor);
}

/* The node follows, and has just enough free space. */
static void begin(const char *members)
{
    free_bytes = ENOUGH;
    scripted_log_open(members);
    cache_images();
    remotes = (struct remotes){.home = &scripted.worker, .free_min = MARK};
    remotes.evictor = evictor_open(&remotes, ROUND_MS);
    periodic_open(&remotes.job, JOB_CACHES, remotes.home, tick, NULL);
    periodic_every(&remotes.job, REMOTES_TICK_MS);
}

static void end(void)
{
    bool is_closed = false;

    periodic_close(&remotes.job, scripted_closed_cb, &is_closed);
    scripted_settle();
    assert_true(is_closed);
    evictor_close(remotes.evictor);
    scripted_close();
}

static bool is_cached(unsigned image)
{
    return fixture_manifest(&scripted.fixture, repository_of(image), &images[image]) == OK;
}

/* Returns the number of images that are gone after this time. They must be the oldest ones. */
static unsigned evicted_after(uint64_t ms)
{
    const uint64_t index = scripted.fixture.index, before = remotes.evicted;
    unsigned n = 0;

    scripted_log_run(ms);
    while (n < IMAGES_N && !is_cached(n)) {
        n++;
    }
    assert_int_equal(remotes.evicted, n);
    assert_int_equal(scripted.fixture.index > index, n > before); /* No proposal is empty. */
    return n;
}

static bool ask(const char *layer, uint64_t size)
{
    const struct room_wish wish = {.digest = digest_of_text(layer), .size = size, .copies = 3};

    return evictor_make_room(remotes.evictor, &wish);
}

/* --- room for layers -------------------------------------------------------------------------- */

static void test_wish__evicts_what_the_layer_needs(void **)
{
    static const struct {
        const char *name, *members;
        uint64_t free_bytes;
        struct room_wish wish;
        unsigned evicted; /* 0: the wish is refused. */
    } rows[] = {
        {"the layer's size", "---", ENOUGH, {.size = 300, .copies = 3}, 3},
        {"one byte more", "---", ENOUGH, {.size = 301, .copies = 3}, 4},
        {"a part fits", "---", ENOUGH + 200, {.size = 300, .copies = 3}, 1},
        {"all of it fits", "---", ENOUGH + 300, {.size = 300, .copies = 3}, 0},
        {"the disk is at its mark", "---", MARK, {.size = 300, .copies = 3}, 8},
        {"other downloads", "---", ENOUGH, {.size = 300, .coming = 200, .copies = 3}, 5},
        {"a third of the images is here", "---", ENOUGH, {.size = 300, .copies = 1}, 9},
        {"half of them is here", "----", ENOUGH, {.size = 300, .copies = 2}, 6},
        {"more copies than members", "--", ENOUGH, {.size = 300, .copies = 3}, 3},
        {"half of the cache", "---", ENOUGH, {.size = 1000, .copies = 3}, 10},
        {"more than half", "---", ENOUGH, {.size = 1001, .copies = 3}, 0},
        {"more than half of this disk's part", "---", ENOUGH, {.size = 334, .copies = 1}, 0},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct room_wish wish = rows[i].wish;

        begin(rows[i].members);
        free_bytes = rows[i].free_bytes;
        wish.digest = digest_of_text("layer");
        EXPECT(rows[i].name, evictor_make_room(remotes.evictor, &wish), rows[i].evicted > 0);
        EXPECT(rows[i].name, evicted_after(REMOTES_TICK_MS), rows[i].evicted);
        EXPECT(rows[i].name, evicted_after(2 * HERE_MS), rows[i].evicted);
        end();
    }
}

static void test_wish__counts_each_layer_once(void **)
{
    begin("---");
    assert_true(ask("one", 200));
    assert_true(ask("two", 300));
    assert_true(ask("one", 200));
    assert_false(ask("too much with the others", 501));
    assert_int_equal(evicted_after(REMOTES_TICK_MS), 5);
    end();
}

static void test_wish__waits_until_the_freed_space_shows(void **)
{
    begin("---");
    assert_true(ask("one", 200));
    assert_int_equal(evicted_after(REMOTES_TICK_MS), 2);
    for (unsigned ms = REMOTES_TICK_MS; ms < HERE_MS; ms += REMOTES_TICK_MS) {
        assert_true(ask("huge", 5000));
        assert_true(ask("one", 200));
        assert_int_equal(evicted_after(REMOTES_TICK_MS), 2);
    }
    assert_true(ask("one", 200));
    assert_int_equal(evicted_after(REMOTES_TICK_MS), 4);
    assert_int_equal(evicted_after(HERE_MS), 4);
    assert_false(ask("huge", 5000));
    end();
}

static void test_wish__the_size_of_the_cache_is_counted_only_now_and_then(void **)
{
    begin("---");
    assert_false(ask("one", 1001));
    (void)cache_one(&scripted.fixture, repository_of(0), "new", NULL);
    scripted_pass(ROOM_MS - 1);
    assert_false(ask("one", 1001));
    scripted_pass(1);
    assert_false(ask("two", 1100));
    assert_true(ask("one", 1001));
    end();
}

static void test_wish__waits_for_the_last_proposal(void **)
{
    begin("---");
    assert_true(ask("one", 200));
    scripted_pass(2 * HERE_MS);
    assert_true(ask("two", 300));
    scripted_pass(REMOTES_TICK_MS);
    assert_int_equal(scripted_log.n_proposals, 1);
    assert_int_equal(evicted_after(HERE_MS), 2);
    end();
}

/* --- the leader's rounds ---------------------------------------------------------------------- */

static void test_disks__the_leader_evicts_for_the_fullest_one_of_its_site(void **)
{
    static const struct {
        const char *name;
        bool leads;
        uint64_t lacking[4]; /* For each member. The last one is in the standby site. */
        uint64_t silent;     /* A member that has not reported. */
        unsigned evicted;
    } rows[] = {
        {"all have room", true, {}, 0, 0},
        {"its own disk", true, {200}, 0, 2},
        {"the second disk", true, {100, 300, 200}, 0, 3},
        {"the third disk", true, {100, 200, 400}, 0, 4},
        {"no report", true, {0, 100, 400}, 3, 1},
        {"the standby site", true, {0, 0, 0, 400}, 0, 0},
        {"a follower", false, {200, 300}, 0, 0},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        begin("---S");
        scripted_log.status.role = rows[i].leads ? ROLE_LEADER : ROLE_FOLLOWER;
        free_bytes = ENOUGH - rows[i].lacking[0];
        for (size_t m = 1; m < 4; m++) {
            struct member_status *member = &scripted_log.status.members[m];

            member->has_told = member->member.id != rows[i].silent;
            member->kept_free = 2 * MARK;
            member->free_bytes = 2 * ENOUGH - rows[i].lacking[m];
        }
        EXPECT(rows[i].name, evicted_after(REMOTES_TICK_MS), rows[i].evicted);
        EXPECT(rows[i].name, evicted_after(MEMBERS_MS - REMOTES_TICK_MS), rows[i].evicted);
        EXPECT(rows[i].name, evicted_after(ROOM_MS), 2 * rows[i].evicted);
        end();
    }
}

static void test_disks__are_not_checked_at_every_tick(void **)
{
    begin("---");
    scripted_log.status.role = ROLE_LEADER;
    assert_int_equal(evicted_after(REMOTES_TICK_MS), 0);
    free_bytes = ENOUGH - 100;
    assert_int_equal(evicted_after(ROOM_MS - REMOTES_TICK_MS), 0);
    assert_int_equal(evicted_after(REMOTES_TICK_MS), 1);
    end();
}

static void test_round__does_not_evict_again_for_the_same_full_disk(void **)
{
    begin("---");
    scripted_log.status.role = ROLE_LEADER;
    assert_int_equal(evicted_after(ROUND_MS - 2 * ROOM_MS), 0);
    free_bytes = ENOUGH - 100;
    assert_int_equal(evicted_after(ROOM_MS), 1);
    assert_int_equal(evicted_after(2 * ROOM_MS), 1);
    end();
}

static void test_round__the_leader_applies_the_limits_of_a_remote(void **)
{
    static const struct {
        const char *keep;
        bool leads;
        unsigned evicted;
    } rows[] = {
        {"\"bytes\": 1000", true, 0},
        {"\"bytes\": 700", true, 3},
        {"\"bytes\": 700", false, 0},
        {"\"unused_ms\": 3600000", true, 0},
        {"\"unused_ms\": 1000", true, IMAGES_N / 2},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char settings[128];

        begin("---");
        scripted_log.status.role = rows[i].leads ? ROLE_LEADER : ROLE_FOLLOWER;
        snprintf(settings, sizeof settings, "{\"upstream\": \"https://quay.test\", \"keep\": {%s}}",
                 rows[i].keep);
        assert_int_equal(put_remote(&scripted.fixture, "quay", settings), OK);
        scripted.fixture.time_ms += ROUND_MS;
        EXPECT(rows[i].keep, evicted_after(ROUND_MS - REMOTES_TICK_MS), 0);
        scripted_log_run(REMOTES_TICK_MS);
        for (unsigned image = 0; image < IMAGES_N; image++) {
            EXPECT(rows[i].keep, is_cached(image), image % 2 == 0 || image / 2 >= rows[i].evicted);
        }
        end();
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_wish__evicts_what_the_layer_needs),
        cmocka_unit_test(test_wish__counts_each_layer_once),
        cmocka_unit_test(test_wish__waits_until_the_freed_space_shows),
        cmocka_unit_test(test_wish__the_size_of_the_cache_is_counted_only_now_and_then),
        cmocka_unit_test(test_wish__waits_for_the_last_proposal),
        cmocka_unit_test(test_disks__the_leader_evicts_for_the_fullest_one_of_its_site),
        cmocka_unit_test(test_disks__are_not_checked_at_every_tick),
        cmocka_unit_test(test_round__does_not_evict_again_for_the_same_full_disk),
        cmocka_unit_test(test_round__the_leader_applies_the_limits_of_a_remote),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
