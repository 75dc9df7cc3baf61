/* The settings and states of webhooks, what the audit trail learns of them, and their backlogs. */

#include "base/bytes.h"
#include "base/pack.h"
#include "node/events/backlog.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/config/bundle.h"
#include "store/catalog/events/event_log.h"
#include "store/catalog/events/webhook_states.h"
#include "store/catalog/events/webhooks.h"
#include "store/catalog/replay.h"
#include "tests/lib/catalog_fixture.h"
#include "tests/lib/catalog_fuzz.h"

#define HOOK        BYTES_LITERAL("hook")
#define SECRET_URL  BYTES_LITERAL("https://me:s3cret@hooks.example/s3cret?s3cret")
#define ONLY_PROD   BYTES_LITERAL("\x91\xa7prod/**")
#define RECORD(...) (&(struct webhook_record){.name = HOOK, __VA_ARGS__})

static struct catalog_fixture fixture;

static int begin(void **)
{
    fixture_init(&fixture);
    fixture_set_level(&fixture, LEVEL_7);
    return 0;
}

static int end(void **)
{
    fixture_end(&fixture);
    return 0;
}

static enum error put(const struct webhook_record *record)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(&fixture);

    command_webhook_put(&command, &id, text_of("ann"), record);
    return fixture_apply(&fixture, &command);
}

static enum error delete_hook(void)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(&fixture);

    command_webhook_delete(&command, &id, text_of("ann"), HOOK);
    return fixture_apply(&fixture, &command);
}

static enum error resend(uint64_t after)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(&fixture);

    command_webhook_resend(&command, &id, text_of("ann"), HOOK, after);
    return fixture_apply(&fixture, &command);
}

static void report(const struct webhook_state *state)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(&fixture);

    command_webhook_progress(&command, &id, &(struct webhook_progress){HOOK, *state}, 1);
    assert_int_equal(fixture_apply(&fixture, &command), OK);
}

/* Return the webhook's stored state. Its texts are no longer valid, but their sizes are. */
static struct webhook_state stored(void)
{
    struct webhook_state state;
    struct catalog_txn txn;

    catalog_read(fixture.catalog, &txn);
    catalog_webhook_state(&txn, HOOK, &state);
    catalog_read_end(&txn);
    return state;
}

static uint64_t read_number(uint64_t (*read)(struct catalog_txn *txn))
{
    struct catalog_txn txn;
    uint64_t number;

    catalog_read(fixture.catalog, &txn);
    number = read(&txn);
    catalog_read_end(&txn);
    return number;
}

/* Each makes one event. */
static void push(const char *repository, unsigned n)
{
    for (unsigned i = 0; i < n; i++) {
        char tag[32];

        snprintf(tag, sizeof tag, "t%llu", (unsigned long long)fixture.index);
        (void)fixture_image(&fixture, repository, "image", tag);
    }
}

static struct backlog backlog_after(uint64_t position)
{
    struct webhook_record record;
    struct backlog backlog;
    struct catalog_txn txn;

    catalog_read(fixture.catalog, &txn);
    assert_int_equal(catalog_webhook(&txn, HOOK, &record), OK);
    backlog = backlog_count(&txn, &record, position);
    catalog_read_end(&txn);
    return backlog;
}

/* --- settings --------------------------------------------------------------------------------- */

static void test_url__only_scheme_and_host_are_shown(void **)
{
    static const char *const cases[][2] = {{"https://a.example", "https://a.example"},
                                           {"http://a:8080?x=/y@z", "http://a:8080"},
                                           {"https://u:p@q@[::1]:1/@x", "https://[::1]:1"},
                                           {"https://user:pass/word@a.example", ""},
                                           {"https://a.example\\secret", ""},
                                           {"https://a:65536/", ""},
                                           {"https://a/b c", ""},
                                           {"https:///x", ""},
                                           {"https://[]", ""},
                                           {"ftp://a/", ""}};

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct buffer origin;

        buffer_init(&origin, WEBHOOK_URL_MAX);
        assert_int_equal(webhook_url_origin(text_of(cases[i][0]), &origin), cases[i][1][0] != '\0');
        assert_string_equal(buffer_string(&origin), cases[i][1]);
        buffer_release(&origin);
    }
}

static void test_put__refuses_what_could_not_be_sent(void **)
{
    const struct webhook_record *const wrong[] = {
        RECORD(.is_paused = true),
        RECORD(.url = SECRET_URL, .url_secret = HOOK),
        RECORD(.url = text_of("https://s3cret@/")),
        RECORD(.url_secret = text_of("../s3cret")),
        RECORD(.url = SECRET_URL, .format = WEBHOOK_FORMAT_N),
        RECORD(.url = SECRET_URL, .events = text_of("\x91\x01")),
        RECORD(.url = SECRET_URL, .events = text_of("\x01")),
        RECORD(.url = SECRET_URL, .repositories = text_of("\x91\xa5prod/")),
        RECORD(.url = SECRET_URL, .registry = text_of("https://registry.example")),
        RECORD(.url = SECRET_URL, .secret = text_of("a/b")),
        RECORD(.url = SECRET_URL, .secret_header = text_of("X-Key")),
        RECORD(.url = SECRET_URL, .secret = HOOK, .secret_header = text_of("X: y\r\nZ")),
        RECORD(.url = SECRET_URL, .secret = HOOK, .secret_header = text_of("content-length")),
        &(struct webhook_record){.name = text_of("Hook"), .url = SECRET_URL}};

    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        assert_int_equal(put(wrong[i]), ERROR_INVALID);
        assert_null(strstr(fixture.result.why.text, "s3cret"));
    }
    assert_int_equal(delete_hook(), ERROR_NOT_FOUND);
    assert_int_equal(resend(0), ERROR_NOT_FOUND);
}

static void test_put__has_a_limit(void **)
{
    for (unsigned i = 1; i < WEBHOOKS_11_MAX; i++) {
        char name[16];

        snprintf(name, sizeof name, "n%u", i);
        assert_int_equal(put(&(struct webhook_record){.name = text_of(name), .url = SECRET_URL}),
                         OK);
    }
    assert_int_equal(put(RECORD(.url = SECRET_URL)), OK);
    assert_int_equal(put(&(struct webhook_record){.name = text_of("more"), .url = SECRET_URL}),
                     ERROR_DENIED);
    assert_int_equal(put(RECORD(.url_secret = HOOK)), OK);
}

static void test_progress__of_all_webhooks_is_cut_to_one_command(void **)
{
    static struct webhook_progress all[WEBHOOKS_MAX];
    static char text[WEBHOOK_ERROR_MAX];
    struct webhook_state state = {.error = bytes_of(text, sizeof text)};
    struct command_id id = fixture_id(&fixture);
    struct buffer command;

    memset(text, 'x', sizeof text);
    while (state.n_skipped < WEBHOOK_SKIPPED_MAX) {
        state.skipped[state.n_skipped++] =
            (struct webhook_skip){UINT64_MAX, UINT64_MAX, state.error};
    }
    for (size_t i = 0; i < WEBHOOKS_MAX; i++) {
        all[i] = (struct webhook_progress){bytes_of(text, WEBHOOK_NAME_MAX), state};
    }
    buffer_init(&command, WEBHOOK_PROGRESS_SIZE);
    command_webhook_progress(&command, &id, all, WEBHOOKS_MAX);
    assert_int_equal(buffer_status(&command), OK);
    assert_true(command.size > WEBHOOKS_11_MAX * WEBHOOK_SKIPPED_MAX * sizeof text);
    assert_int_equal(fixture_apply(&fixture, &command), OK);
}

static void test_trail__has_each_change_and_no_secret(void **)
{
    struct audit_record record;
    struct catalog_txn txn;
    struct buffer kinds;

    assert_int_equal(put(RECORD(.url = SECRET_URL)), OK);
    assert_int_equal(put(RECORD(.url = SECRET_URL)), OK);
    assert_int_equal(put(RECORD(.url = text_of("https://hooks.example/s3cret2"))), OK);
    assert_int_equal(resend(read_number(event_log_last)), OK);
    assert_int_equal(delete_hook(), OK);
    buffer_init(&kinds, 1024);
    catalog_read(fixture.catalog, &txn);
    AUDIT_FOR_EACH (record, &txn, 0) {
        assert_null(memmem(record.packed.data, record.packed.size, "s3cret", 6));
        if (bytes_equal(record.object, HOOK)) {
            buffer_print(&kinds, BYTES_FMT " ", BYTES_ARG(record.kind));
        }
    }
    catalog_read_end(&txn);
    assert_string_equal(buffer_string(&kinds),
                        "webhook.added webhook.changed webhook.resent webhook.removed ");
    buffer_release(&kinds);
}

/* --- states ----------------------------------------------------------------------------------- */

static void test_progress__only_goes_forward_and_leaves_no_trace(void **)
{
    char error[WEBHOOK_ERROR_MAX + 2] = "";
    uint64_t start, last, settings, generation;

    push("dev/a", 2);
    start = read_number(event_log_last);
    assert_int_equal(put(RECORD(.url = SECRET_URL)), OK);
    assert_int_equal(stored().position, start);
    push("dev/a", 3);
    last = read_number(event_log_last);
    settings = read_number(catalog_settings_index);
    generation = stored().generation;
    memset(error, 'x', WEBHOOK_ERROR_MAX - 1);
    memcpy(error + WEBHOOK_ERROR_MAX - 1, "\xc3\xa4", 2);
    report(&(struct webhook_state){generation, start + 2, 7, text_of(error), 5});
    report(&(struct webhook_state){generation, start + 1});
    report(&(struct webhook_state){generation, last + 1});
    report(&(struct webhook_state){generation + 1, last});
    assert_int_equal(read_number(event_log_last), last);
    assert_int_equal(read_number(catalog_settings_index), settings);
    assert_int_equal(put(RECORD(.url = SECRET_URL, .is_paused = true)), OK);
    assert_int_equal(stored().position, start + 2);
    assert_int_equal(stored().dropped, 7);
    assert_int_equal(stored().error.size, WEBHOOK_ERROR_MAX - 1);

    assert_int_equal(delete_hook(), OK);
    report(&(struct webhook_state){generation, last});
    assert_int_equal(put(RECORD(.url = SECRET_URL)), OK);
    assert_true(stored().generation != generation && stored().error.size == 0);
}

static void test_resend__outdates_progress_and_skipped_events(void **)
{
    struct webhook_state news = {.n_skipped = 1};
    uint64_t start;

    assert_int_equal(put(RECORD(.url = SECRET_URL)), OK);
    start = stored().position;
    news.generation = stored().generation;
    push("dev/a", WEBHOOK_SKIPPED_MAX + 5);
    for (news.position = start + 1; news.position <= start + WEBHOOK_SKIPPED_MAX + 2;
         news.position++) {
        news.skipped[0] = (struct webhook_skip){news.position, 1, text_of("400")};
        report(&news);
        report(&news);
    }
    assert_int_equal(stored().n_skipped, WEBHOOK_SKIPPED_MAX);
    assert_int_equal(stored().skipped[0].number, start + 3);
    assert_int_equal(resend(read_number(event_log_last) + 1), ERROR_INVALID);
    assert_int_equal(resend(start + 4), OK);
    report(&news);
    assert_int_equal(stored().position, start + 4);
    assert_int_equal(stored().n_skipped, 2);
}

static void test_commands__survive_damage(void **)
{
    struct fuzz fuzz;

    fuzz_init(&fuzz, 46);
    assert_int_equal(put(RECORD(.url = SECRET_URL)), OK);
    for (unsigned i = 0; i < 600; i++) {
        struct webhook_progress progress = {HOOK, stored()};
        struct buffer command = fixture_command();
        struct command_id id = fixture_id(&fixture);

        progress.state.error = progress.state.skipped[0].why = HOOK;
        progress.state.skipped[0].number = progress.state.skipped[0].time_ms = i;
        progress.state.n_skipped = 1;
        if (i % 3 == 0) {
            command_webhook_put(&command, &id, HOOK,
                                RECORD(.url = SECRET_URL, .repositories = ONLY_PROD));
        } else if (i % 3 == 1) {
            command_webhook_progress(&command, &id, &progress, 1);
        } else {
            command_webhook_resend(&command, &id, HOOK, HOOK, 1);
        }
        fuzz_damage(&fuzz, &command);
        (void)fixture_apply(&fixture, &command);
    }
    fuzz_release(&fuzz);
}

static void test_put__json_waits_until_all_members_know_it(void **)
{
    fixture_set_level(&fixture, LEVEL_10);
    assert_int_equal(put(RECORD(.url = SECRET_URL, .format = WEBHOOK_JSON)), ERROR_INVALID);
    fixture_set_level(&fixture, LEVEL_11);
    assert_int_equal(put(RECORD(.url = SECRET_URL, .format = WEBHOOK_JSON)), OK);
}

/* --- backlogs --------------------------------------------------------------------------------- */

static void test_backlog__counts_what_the_webhook_wants(void **)
{
    uint64_t start;

    assert_int_equal(put(RECORD(.url = SECRET_URL)), OK);
    start = read_number(event_log_last);
    assert_int_equal(backlog_after(start).waiting + backlog_after(start).oldest_ms, 0);
    push("dev/a", 3);
    push("prod/a", 2);
    assert_int_equal(backlog_after(start).waiting, 5);
    /* The changes of the webhook are events, too, for which this format has nothing. */
    assert_int_equal(put(RECORD(.url = SECRET_URL, .format = WEBHOOK_DOCKER_REGISTRY)), OK);
    assert_int_equal(backlog_after(start).waiting, 5);
    assert_int_equal(put(RECORD(.url = SECRET_URL, .repositories = ONLY_PROD)), OK);
    assert_int_equal(backlog_after(start).waiting, 2);
    assert_int_equal(backlog_after(start).oldest_ms, backlog_after(start + 3).oldest_ms);
    assert_true(backlog_after(start).oldest_ms < backlog_after(start + 4).oldest_ms);
    assert_false(backlog_after(start).is_partial);
}

static void test_backlog__of_many_events_is_partial(void **)
{
    for (unsigned i = 0; i <= BACKLOG_WORK_MAX; i++) {
        assert_int_equal(put(RECORD(.url = SECRET_URL, .is_paused = i % 2 == 0)), OK);
    }
    assert_int_equal(backlog_after(0).waiting, read_number(event_log_last));
    assert_false(backlog_after(0).is_partial);
    assert_int_equal(put(RECORD(.url = SECRET_URL, .repositories = ONLY_PROD)), OK);
    assert_true(backlog_after(0).is_partial);
}

#define T(test) cmocka_unit_test_setup_teardown(test, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_url__only_scheme_and_host_are_shown),
        T(test_put__refuses_what_could_not_be_sent),
        T(test_put__has_a_limit),
        T(test_progress__of_all_webhooks_is_cut_to_one_command),
        T(test_put__json_waits_until_all_members_know_it),
        T(test_trail__has_each_change_and_no_secret),
        T(test_progress__only_goes_forward_and_leaves_no_trace),
        T(test_resend__outdates_progress_and_skipped_events),
        T(test_commands__survive_damage),
        T(test_backlog__counts_what_the_webhook_wants),
        T(test_backlog__of_many_events_is_partial),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
