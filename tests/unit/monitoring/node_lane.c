#include "node/events/lane.h"

#include "base/pack.h"
#include "node/events/chat_batch.h"
#include "node/events/event.h"
#include "store/catalog/events/event_log.h"
#include "store/catalog/events/webhooks.h"
#include "store/catalog/replay.h"
#include "tests/lib/catalog_fixture.h"
#include "tests/lib/test.h"

/* A leader for the webhook "hook", whose turns the tests take. */
static struct catalog_fixture fixture;
static struct lane lane;
static enum webhook_format format;

/* Add events of a repository, then keep only the newest ones, as a full log does. */
static void apply_events(const struct command_context *context, struct unpacker *body,
                         struct outcome *)
{
    struct digest digest = digest_of_text("image");
    struct bytes repository;
    uint64_t kept;

    unpack_array_of(body, 3);
    repository = unpack_string(body, 100);
    for (uint64_t n = unpack_uint(body); n > 0; n--) {
        event_log_add_tag(context, repository, text_of("latest"), &digest, NULL);
    }
    for (kept = unpack_uint(body); table_count(context->txn, TABLE_EVENTS) > kept;) {
        struct table_key key;

        table_key_init(&key);
        table_key_add_uint(&key, event_log_dropped(context->txn) + 1);
        assert_int_equal(table_delete(context->txn, TABLE_EVENTS, table_key_view(&key)), OK);
    }
}

static const struct command_row row = {(enum command_kind)199, "events", apply_events, 0, NULL};

/* Returns the number of the last one. */
static uint64_t add_events(const char *repository, uint64_t n, uint64_t kept)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(&fixture);
    struct catalog_txn txn;
    uint64_t last;

    command_begin(&command, row.kind, &id, text_of("ci"));
    pack_array(&command, 3);
    pack_string(&command, text_of(repository));
    pack_uint(&command, n);
    pack_uint(&command, kept);
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    catalog_read(fixture.catalog, &txn);
    last = event_log_last(&txn);
    catalog_read_end(&txn);
    return last;
}

static void put_webhook(const char *repositories)
{
    struct buffer command = fixture_command(), patterns = fixture_command();
    struct command_id id = fixture_id(&fixture);

    pack_array(&patterns, 1);
    pack_string(&patterns, text_of(repositories));
    command_webhook_put(&command, &id, text_of("ann"),
                        &(struct webhook_record){.name = text_of("hook"),
                                                 .url = text_of("https://hooks.example/"),
                                                 .format = format,
                                                 .repositories = buffer_view(&patterns)});
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    buffer_release(&patterns);
}

static int set_up(void **)
{
    format = WEBHOOK_CLOUDEVENTS;
    fixture_init(&fixture);
    catalog_close(fixture.catalog);
    fixture_add_rows(&fixture, &row, 1);
    fixture_open(&fixture);
    fixture_set_level(&fixture, LEVEL_7);
    put_webhook("prod/**");
    return 0;
}

static int tear_down(void **)
{
    lane_forget(&lane);
    fixture_end(&fixture);
    return 0;
}

static void follow(struct catalog_txn *txn, struct webhook_record *webhook,
                   struct webhook_state *stored)
{
    catalog_read(fixture.catalog, txn);
    assert_int_equal(catalog_webhook(txn, text_of("hook"), webhook), OK);
    catalog_webhook_state(txn, text_of("hook"), stored);
    (void)lane_follow(&lane, webhook, stored);
}

/* The number of the event whose turn it is, which must be of this type; 0: none. */
static uint64_t next(const char *type)
{
    struct webhook_record webhook;
    struct webhook_state stored;
    struct catalog_txn txn;
    const struct event *event;
    size_t work = SIZE_MAX;

    follow(&txn, &webhook, &stored);
    event = lane_next(&lane, &txn, &webhook, &work);
    catalog_read_end(&txn);
    if (event == NULL) {
        return 0;
    }
    assert_string_equal(event->type, type);
    return event->number;
}

static bool settle(enum post_result result, uint64_t pause_ms)
{
    const struct post_outcome outcome = {.result = result, .pause_ms = pause_ms, .why = {"no"}};

    return lane_settle(&lane, &outcome, 0, fixture.time_ms);
}

/* False: there was nothing to store. out has no texts. */
static bool store(struct webhook_state *out)
{
    struct webhook_progress progress = {.name = text_of("hook")};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(&fixture);
    struct webhook_record webhook;
    struct catalog_txn txn;
    bool has_progress;

    follow(&txn, &webhook, out);
    has_progress = lane_progress(&lane, out, &progress.state);
    catalog_read_end(&txn);
    command_webhook_progress(&command, &id, &progress, has_progress);
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    follow(&txn, &webhook, out);
    assert_false(lane_progress(&lane, out, &progress.state));
    catalog_read_end(&txn);
    return has_progress;
}

static void test_lane__pauses_grow_and_obey_the_receiver(void **)
{
    static const uint64_t pauses_s[] = {1, 2, 4, 8, 16, 32, 64, 128, 256};
    uint64_t first = add_events("prod/web", 2, EVENTS_KEPT) - 1;
    struct webhook_state stored;

    for (size_t i = 0; i < 100; i++) {
        assert_int_equal(next(EVENT_TAGGED), first);
        assert_int_equal(settle(POST_FAILED, 0), i == 0);
        assert_int_equal(lane.due_ms, i < 9 ? pauses_s[i] * 1000 : LANE_PAUSE_MAX_MS);
        assert_int_equal(store(&stored), i == 0);
    }
    assert_true(stored.failing_since_ms > 0);
    assert_true(settle(POST_DELIVERED, 0));
    assert_true(store(&stored) && stored.position == first && stored.failing_since_ms == 0);

    assert_int_equal(next(EVENT_TAGGED), first + 1);
    settle(POST_FAILED, 30000);
    assert_int_equal(lane.due_ms, 30000);
    settle(POST_FAILED, 1);
    assert_int_equal(lane.due_ms, 2000);
    settle(POST_FAILED, UINT64_MAX);
    assert_int_equal(lane.due_ms, LANE_ASKED_MAX_MS);
    put_webhook("prod/*");
    assert_int_equal(next(EVENT_TAGGED), first + 1);
    assert_int_equal(lane.due_ms, 0);
}

static void test_lane__reports_what_was_dropped_and_catches_up(void **)
{
    uint64_t first = add_events("prod/web", 1, 10), last;
    struct webhook_state stored;

    assert_int_equal(next(EVENT_TAGGED), first);
    settle(POST_FAILED, 0);
    last = add_events("prod/web", 100, 10);
    assert_int_equal(next(EVENT_TAGGED), first);
    settle(POST_DELIVERED, 0);
    assert_int_equal(next(EVENT_DROPPED), last - 10);

    /* The log moves on faster than the receiver, which still gets more than gaps. */
    add_events("prod/web", 3, 10);
    settle(POST_DELIVERED, 0);
    assert_int_equal(next(EVENT_TAGGED), last - 9);
    settle(POST_DELIVERED, 0);
    assert_int_equal(next(EVENT_DROPPED), last - 7);
    lane_pass(&lane);
    for (uint64_t number = last - 6; number <= last + 3; number++) {
        assert_int_equal(next(EVENT_TAGGED), number);
        settle(POST_DELIVERED, 0);
    }
    assert_int_equal(next(""), 0);
    assert_true(store(&stored));
    assert_int_equal(stored.dropped, 90 + 2);
    assert_int_equal(stored.position, last + 3);
}

/* The metrics read the events after the stored position, and these cost more than tags. */
static void test_lane__stores_a_position_after_some_unwanted_audit_records(void **)
{
    struct webhook_record other = {.name = text_of("other"), .url = text_of("https://a.example/")};
    struct webhook_state stored;
    unsigned n_stored = 0;

    for (unsigned i = 0; i < 40; i++) {
        struct buffer command = fixture_command();
        struct command_id id = fixture_id(&fixture);

        other.is_paused = i % 2 == 0;
        command_webhook_put(&command, &id, text_of("ann"), &other);
        assert_int_equal(fixture_apply(&fixture, &command), OK);
        assert_int_equal(next(""), 0);
        n_stored += store(&stored);
    }
    assert_int_equal(n_stored, 2);
}

static void test_lane__seldom_stores_a_position_among_unwanted_events(void **)
{
    struct webhook_state stored;
    uint64_t last;

    add_events("dev/web", LANE_UNSTORED_MAX / 2, EVENTS_KEPT);
    assert_int_equal(next(""), 0);
    assert_false(store(&stored));
    last = add_events("dev/web", LANE_UNSTORED_MAX / 2, EVENTS_KEPT);
    assert_int_equal(next(""), 0);
    assert_true(store(&stored) && stored.position == last);

    /* What has passed does not come back with a wider filter, not at the next leader either. */
    add_events("dev/web", 5, EVENTS_KEPT);
    assert_int_equal(next(""), 0);
    put_webhook("**");
    assert_true(store(&stored));
    lane_forget(&lane);
    assert_int_equal(next(""), 0);
}

/* The receiver of serve(): what it took, and when. */
static struct {
    uint64_t now_ms, numbers[200], times_ms[200];
    size_t n;
} room;

/* Play the sender for some time, to a receiver that refuses the events before first_taken. Returns
 * the number of requests that it took. */
static size_t serve(uint64_t duration_ms, uint64_t first_taken)
{
    const uint64_t end_ms = room.now_ms + duration_ms;

    for (room.n = 0; room.now_ms < end_ms; room.now_ms += 100) {
        struct webhook_record webhook;
        struct webhook_state stored;
        struct catalog_txn txn;
        const struct event *event;
        size_t work = SIZE_MAX;

        follow(&txn, &webhook, &stored);
        lane_look_for_news(&lane, &txn, &webhook, &work);
        event = lane.due_ms <= room.now_ms ? lane_next(&lane, &txn, &webhook, &work) : NULL;
        catalog_read_end(&txn);
        if (event != NULL) {
            const struct post_outcome outcome = {
                .result = event->number >= first_taken ? POST_DELIVERED : POST_REFUSED,
                .why = {"no"}};

            assert_true(room.n < 200);
            room.numbers[room.n] = event->number;
            room.times_ms[room.n] = room.now_ms;
            room.n += outcome.result == POST_DELIVERED;
            (void)lane_settle(&lane, &outcome, room.now_ms, fixture.time_ms);
        }
    }
    return room.n;
}

static void test_lane__a_receiver_that_refuses_everything_loses_nothing(void **)
{
    uint64_t first = add_events("prod/web", 10, EVENTS_KEPT) - 9;
    struct webhook_state stored;

    assert_int_equal(serve(3600000, UINT64_MAX), 0);
    assert_true(store(&stored) && stored.position < first && stored.failing_since_ms > 0);
    assert_int_equal(serve(LANE_PAUSE_MAX_MS + 2000, 0), 10);
    for (size_t i = 0; i < 10; i++) {
        assert_int_equal(room.numbers[i], first + i);
    }
    assert_true(store(&stored) && stored.n_skipped == 0 && stored.failing_since_ms == 0);
}

static void test_lane__a_receiver_that_comes_back_among_probes_gets_the_newest_last(void **)
{
    uint64_t first = add_events("prod/web", 2, EVENTS_KEPT) - 1;

    for (size_t i = 0; i < 2; i++) {
        assert_int_equal(next(EVENT_TAGGED), first);
        settle(POST_REFUSED, 0);
    }
    assert_int_equal(serve(2000, 0), 3);
    assert_true(room.numbers[1] == first && room.numbers[2] == first + 1);
}

static void test_lane__a_refused_event_does_not_hold_up_a_new_one(void **)
{
    uint64_t refused = add_events("prod/web", 1, EVENTS_KEPT);
    struct webhook_state stored;

    assert_int_equal(serve(600000, refused + 1), 0);
    add_events("prod/web", 1, EVENTS_KEPT);
    assert_int_equal(serve(2000, refused + 1), 1);
    assert_true(store(&stored) && stored.position == refused + 1 && stored.n_skipped == 1);
}

static void test_lane__chats_get_batches_at_their_pace(void **)
{
    for (format = WEBHOOK_SLACK; format <= WEBHOOK_TEAMS; format++) {
        uint64_t last = add_events("prod/web", 40 * CHAT_BATCH_LINES_MAX, EVENTS_KEPT);

        put_webhook("prod/**");
        assert_int_equal(serve(600000, 0), 40);
        assert_int_equal(room.numbers[39], last);
        for (size_t i = 1; i < 40; i++) {
            assert_true(room.times_ms[i] - room.times_ms[i - 1] >= 1000);
            assert_true(format == WEBHOOK_SLACK || i < 25 ||
                        room.times_ms[i] - room.times_ms[i - 25] > 300000);
        }
    }
}

static void test_lane__keeps_the_last_skipped_events(void **)
{
    uint64_t last = add_events("prod/web", 301, EVENTS_KEPT) - 1;
    struct webhook_state stored;

    assert_int_equal(serve(3600000, last + 1), 1);
    assert_true(store(&stored));
    assert_int_equal(stored.n_skipped, WEBHOOK_SKIPPED_MAX);
    assert_int_equal(stored.skipped[0].number, last - WEBHOOK_SKIPPED_MAX + 1);
    assert_int_equal(stored.failing_since_ms, 0);
}

static void test_lane__the_next_leader_goes_on_from_what_was_stored(void **)
{
    uint64_t first = add_events("prod/web", 3, EVENTS_KEPT) - 2, since_ms;
    struct webhook_state stored;

    assert_int_equal(next(EVENT_TAGGED), first);
    settle(POST_FAILED, 0);
    assert_true(store(&stored));
    since_ms = stored.failing_since_ms;
    settle(POST_DELIVERED, 0);
    lane_forget(&lane);
    assert_int_equal(next(EVENT_TAGGED), first);
    assert_false(settle(POST_FAILED, 0));
    assert_true(!store(&stored) && stored.failing_since_ms == since_ms);

    /* An error ends when its event is no longer wanted. */
    put_webhook("other/**");
    assert_int_equal(next(""), 0);
    assert_true(store(&stored) && stored.failing_since_ms == 0);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(test_lane__pauses_grow_and_obey_the_receiver),
        TEST(test_lane__reports_what_was_dropped_and_catches_up),
        TEST(test_lane__stores_a_position_after_some_unwanted_audit_records),
        TEST(test_lane__seldom_stores_a_position_among_unwanted_events),
        TEST(test_lane__a_receiver_that_refuses_everything_loses_nothing),
        TEST(test_lane__a_receiver_that_comes_back_among_probes_gets_the_newest_last),
        TEST(test_lane__a_refused_event_does_not_hold_up_a_new_one),
        TEST(test_lane__chats_get_batches_at_their_pace),
        TEST(test_lane__keeps_the_last_skipped_events),
        TEST(test_lane__the_next_leader_goes_on_from_what_was_stored),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
