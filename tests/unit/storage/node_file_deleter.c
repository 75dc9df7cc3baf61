/* The job that removes a node's files: it follows the list of drops, and walks over the disk to
 * find files that the log does not know. The test plays the timer, the pool, the log and the
 * repair, so everything happens on its own thread. */

#include "node/content/upkeep/file_deleter.h"

#include "base/log.h"
#include "node/content/content.h"
#include "node/content/copy_time.h"
#include "node/content/repair.h"
#include "node/content/uploads.h"
#include "node/core/control/control.h"
#include "node/core/jobs.h"
#include "node/core/log_time.h"
#include "node/core/peers/peers.h"
#include "node/core/peers/request.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "store/blobs/blob_store.h"
#include "store/blobs/place.h"
#include "store/blobs/read.h"
#include "store/blobs/scan.h"
#include "store/catalog/content/collection.h"
#include "store/catalog/content/grace.h"
#include "store/catalog/replay.h"
#include "tests/lib/content_fixture.h"
#include "tests/lib/directory.h"
#include "tests/lib/log_count.h"
#include "tests/lib/site_fixture.h"

#include <fcntl.h>
#include <string.h>
#include <sys/syscall.h>
#include <time.h>

constexpr unsigned SELF = 1;
constexpr unsigned OTHER = 2;
constexpr unsigned INTERVAL_MS = 100;
constexpr int DAY_S = 24 * 3600;

static struct catalog_fixture fixture;

struct blob {
    char text[16];
    struct digest digest;
};

static struct test_node {
    struct worker worker;
    struct content content;
    struct self self;
    struct test_directory directory;
    struct file_deleter *deleter;
    uint64_t now_ms;
    /* What the test tells the job. */
    struct repair_status repair;
    bool lacks_space, lacks_quorum;
    const struct blob *overtaking; /* Its push reaches the log just before the next proposal. */
    /* What the job waits for. */
    uv_timer_t *timer;
    uv_work_t *work;
    struct control_propose *proposal;
    struct control_read *read;
    /* The copies that it has reported. */
    struct digest noted[REPAIR_BATCH_MAX];
    size_t n_noted;
} node;

/* --- in place of the rest of the node --------------------------------------------------------- */

/* The wall clock is a day ahead, so the push of each file is long over. */
int clock_gettime(clockid_t clock, struct timespec *out)
{
    if (clock == CLOCK_REALTIME) {
        assert_int_equal(syscall(SYS_clock_gettime, clock, out), 0);
        out->tv_sec += DAY_S;
    } else {
        *out =
            (struct timespec){(time_t)(node.now_ms / 1000), (long)(node.now_ms % 1000) * 1000000};
    }
    return 0;
}

uint64_t log_time_now(struct log_time *)
{
    return fixture.time_ms + DAY_S * UINT64_C(1000);
}

int uv_timer_start(uv_timer_t *timer, uv_timer_cb cb, uint64_t timeout, uint64_t repeat)
{
    (void)timeout;
    (void)repeat;
    timer->timer_cb = cb;
    node.timer = timer;
    return 0;
}

int uv_queue_work(uv_loop_t *, uv_work_t *work, uv_work_cb work_cb, uv_after_work_cb after_cb)
{
    assert_null(node.work);
    work->work_cb = work_cb;
    work->after_work_cb = after_cb;
    node.work = work;
    return 0;
}

void control_status(struct control *, struct consensus_status *out)
{
    *out = (struct consensus_status){.id = SELF, .has_quorum = true};
}

void control_propose(struct worker *worker, struct control_propose *request, control_propose_cb cb)
{
    request->worker = worker;
    request->cb = cb;
    node.proposal = request;
}

void control_read(struct worker *, struct control_read *request, control_read_cb cb)
{
    assert_null(node.read);
    request->cb = cb;
    node.read = request;
}

uint64_t peers_self(const struct peers *)
{
    return SELF;
}

void peer_request_header(struct peer_request *, const char *name, struct bytes value)
{
    (void)value;
    fail_msg("nothing here sends the header %s", name);
}

enum error uploads_check_space(struct uploads *, struct reason *)
{
    return node.lacks_space ? ERROR_FULL : OK;
}

void repair_status(struct repair *, struct repair_status *out)
{
    *out = node.repair;
}

void repair_note_holder(struct repair *, uint64_t member, const struct digest *digest,
                        uint64_t as_of_ms)
{
    assert_int_equal(member, SELF);
    assert_in_range(as_of_ms, 1, fixture.time_ms);
    assert_true(node.n_noted < COUNT(node.noted));
    node.noted[node.n_noted++] = *digest;
}

/* --- events ----------------------------------------------------------------------------------- */

static void tick(void)
{
    node.now_ms += INTERVAL_MS;
    uv_update_time(&node.worker.loop);
    node.timer->timer_cb(node.timer);
}

static void answer_proposal(struct control_propose *proposal)
{
    if (node.lacks_quorum) {
        buffer_release(&proposal->bytes);
        proposal->cb(proposal, ERROR_UNAVAILABLE, NULL);
        return;
    }
    if (node.overtaking != NULL) {
        assert_int_equal(site_push(&fixture, node.overtaking->text, IDS(SELF, OTHER)), OK);
        node.overtaking = NULL;
    }
    assert_int_equal(fixture_apply(&fixture, &proposal->bytes), OK);
    proposal->cb(proposal, OK, &fixture.result);
}

/* Does the work of the pool and applies proposals, until the job only waits for its timer. */
static void settle(void)
{
    for (unsigned i = 0; node.work != NULL || node.proposal != NULL; i++) {
        struct control_propose *proposal = node.proposal;
        uv_work_t *work = node.work;

        assert_true(i < 100);
        if (work != NULL) {
            node.work = NULL;
            work->work_cb(work);
            work->after_work_cb(work, 0);
        } else {
            node.proposal = NULL;
            answer_proposal(proposal);
        }
    }
    if (node.read != NULL) {
        struct control_read *read = node.read;

        node.read = NULL;
        read->cb(read, node.lacks_quorum ? ERROR_UNAVAILABLE : OK);
    }
}

/* The walk visits one directory in each interval, and begins with 00. */
static void run_for(uint64_t ms)
{
    for (uint64_t passed_ms = 0; passed_ms < ms; passed_ms += INTERVAL_MS) {
        tick();
        settle();
    }
}

static void start_deleter(void)
{
    file_deleter_open(&(struct file_deleter_options){&node.worker, INTERVAL_MS, 7}, &node.deleter);
    node.timer->timer_cb(node.timer); /* It catches up with the log. */
    settle();
}

static void closed_cb(void *)
{
    node.deleter = NULL;
}

static void stop_deleter(void)
{
    file_deleter_close(node.deleter, closed_cb, NULL);
    settle();
    uv_run(&node.worker.loop, UV_RUN_DEFAULT);
    assert_null(node.deleter);
}

static struct file_deleter_status deleted(void)
{
    struct file_deleter_status status;

    file_deleter_status(node.deleter, &status);
    return status;
}

static uint64_t count_errors(void)
{
    struct job_health health;

    job_health(JOB_FILE_DELETION, false, node.now_ms, &health);
    return health.n_errors;
}

static int setup(void **)
{
    log_set_level(LOG_LEVEL_NONE);
    memset(&node, 0, sizeof node);
    node.now_ms = 1000;
    fixture_init(&fixture);
    fixture_set_level(&fixture, LEVEL_10);
    site_join(&fixture, OTHER, (struct label_change){});
    test_directory_make(&node.directory);
    assert_int_equal(blob_store_open(node.directory.path, &node.content.blobs, NULL), OK);
    assert_int_equal(uv_loop_init(&node.worker.loop), 0);
    node.worker.catalog = fixture.catalog;
    node.worker.content = &node.content;
    node.worker.self = &node.self;
    start_deleter();
    return 0;
}

static int teardown(void **)
{
    if (node.deleter != NULL) {
        stop_deleter();
    }
    assert_int_equal(uv_loop_close(&node.worker.loop), 0);
    blob_store_close(node.content.blobs);
    test_directory_remove(&node.directory);
    fixture_release(&fixture);
    return 0;
}

/* --- content ---------------------------------------------------------------------------------- */

/* New content that belongs into this directory of the disk. */
static struct blob blob_in(uint8_t directory)
{
    static unsigned number;
    struct blob blob;

    do {
        snprintf(blob.text, sizeof blob.text, "%08u", number++);
        blob.digest = digest_of_text(blob.text);
    } while (blob.digest.raw[0] != directory);
    return blob;
}

static void write_file(const struct blob *blob)
{
    (void)copy_time_begin(&node.worker);
    assert_int_equal(blob_save(node.content.blobs, &blob->digest, text_of(blob->text), NULL), OK);
}

static bool has_file(const struct blob *blob)
{
    return blob_exists(node.content.blobs, &blob->digest);
}

/* Like a bad disk, it changes only the content. */
static void damage_file(const struct blob *blob)
{
    char hex[DIGEST_HEX_MAX], path[256];
    struct stat info;

    digest_format_hex(&blob->digest, hex);
    snprintf(path, sizeof path, "%s/blobs/sha256/%.2s/%s", node.directory.path, hex, hex);
    assert_int_equal(stat(path, &info), 0);
    assert_int_equal(truncate(path, 1), 0);
    assert_int_equal(utimensat(AT_FDCWD, path, (struct timespec[]){info.st_atim, info.st_mtim}, 0),
                     0);
}

/* Replaces an empty directory of blobs by a link to itself, so that every access fails. */
static void break_directory(uint8_t directory)
{
    char path[256];

    snprintf(path, sizeof path, "%s/blobs/sha256/%02x", node.directory.path, directory);
    assert_int_equal(rmdir(path), 0);
    assert_int_equal(symlink(path, path), 0);
}

enum holders { NOBODY = 0, HERE = 1, ELSEWHERE = 2, BOTH = HERE | ELSEWHERE };

static void record(const struct blob *blob, enum holders holders)
{
    assert_int_equal(site_push(&fixture, blob->text, IDS(SELF, OTHER)), OK);
    if ((holders & HERE) == 0) {
        site_hold(&fixture, SELF, &blob->digest, false);
    }
    if ((holders & ELSEWHERE) == 0) {
        site_hold(&fixture, OTHER, &blob->digest, false);
    }
}

static void drop(struct digest digest)
{
    fixture.time_ms += 5000;
    MUST(command_drop_unknown, ADMIN, &digest, 1);
    fixture.time_ms += 5000;
}

static bool was_noted(const struct blob *blob)
{
    for (size_t i = 0; i < node.n_noted; i++) {
        if (digest_equal(&node.noted[i], &blob->digest)) {
            return true;
        }
    }
    return false;
}

/* --- drops ------------------------------------------------------------------------------------ */

static void test_drops__remove_the_files_of_a_long_list_and_no_other(void **)
{
    const uint64_t n_errors = count_errors();
    const struct blob live = blob_in(0xff);
    struct blob dropped[3];

    write_file(&live);
    record(&live, BOTH);
    for (size_t i = 0; i < COUNT(dropped); i++) {
        for (unsigned k = 0; k < 50; k++) { /* This node never had files of these. */
            char text[32];

            snprintf(text, sizeof text, "absent %zu %u", i, k);
            drop(digest_of_text(text));
        }
        dropped[i] = blob_in(0xff);
        write_file(&dropped[i]);
        drop(dropped[i].digest);
    }
    tick();
    assert_true(deleted().is_behind);
    tick(); /* The disk is slow, and the job must wait for it. */
    settle();
    assert_false(has_file(&dropped[0]) || has_file(&dropped[1]) || has_file(&dropped[2]));
    assert_true(has_file(&live));
    assert_int_equal(deleted().files, 3);
    assert_int_equal(deleted().bytes, 3 * strlen(live.text));
    assert_false(deleted().is_behind);
    assert_int_equal(count_errors(), n_errors);
}

static void test_drops__spare_content_that_was_pushed_again_also_after_a_restart(void **)
{
    const struct blob again = blob_in(0xff), gone = blob_in(0xff);

    write_file(&gone);
    drop(again.digest);
    MUST(command_collection_put, ADMIN, &(struct collection_setting){GRACE_DEFAULT_MS});
    write_file(&again);
    record(&again, BOTH);
    drop(gone.digest);
    run_for(INTERVAL_MS);
    assert_true(has_file(&again));
    assert_false(has_file(&gone));
    stop_deleter();
    start_deleter();
    run_for(INTERVAL_MS);
    assert_true(has_file(&again));
}

static void restart_node(void)
{
    stop_deleter();
    blob_store_close(node.content.blobs);
    assert_int_equal(blob_store_open(node.directory.path, &node.content.blobs, NULL), OK);
    start_deleter();
}

static void test_drops__from_before_a_start_are_decided_again_by_the_log(void **)
{
    const struct blob gone = blob_in(0xff), listed = blob_in(0xff), on_its_way = blob_in(0xff);
    const struct blob gone_too = blob_in(0xff);
    const struct blob *const blobs[] = {&listed, &on_its_way, &gone, &gone_too};
    uint64_t as_of_ms;
    struct catalog_txn txn;

    for (size_t i = 0; i < COUNT(blobs); i++) {
        drop(blobs[i]->digest);
        write_file(blobs[i]);
    }
    as_of_ms = copy_time_begin(&node.worker);
    record(&listed, BOTH);
    node.lacks_quorum = true;
    restart_node();
    run_for(2 * INTERVAL_MS);
    node.lacks_quorum = false;
    run_for(INTERVAL_MS); /* It catches up, and then its proposals fail. */
    node.lacks_quorum = true;
    run_for(2 * INTERVAL_MS);
    assert_true(has_file(&gone) && deleted().is_behind);
    node.lacks_quorum = false;
    node.overtaking = &on_its_way;
    assert_true(log_count_during(run_for, 20 * INTERVAL_MS) > 0);
    assert_true(has_file(&listed) && has_file(&on_its_way));
    assert_false(has_file(&gone) || has_file(&gone_too) || deleted().is_behind);
    catalog_read(fixture.catalog, &txn);
    assert_false(claim_holds(&txn, &gone.digest, as_of_ms)); /* A late push is refused. */
    catalog_read_end(&txn);
}

static void test_drops__spare_an_old_file_of_content_that_the_catalog_has_again(void **)
{
    const struct blob blob = blob_in(0xff);
    uint64_t index;

    write_file(&blob);
    drop(blob.digest);
    record(&blob, BOTH);
    index = fixture.index;
    run_for(INTERVAL_MS);
    assert_true(has_file(&blob));
    assert_int_equal(fixture.index, index); /* Nothing is in doubt, so nothing is proposed. */
}

static void test_drops__an_error_of_the_disk_is_a_failure_of_the_job(void **)
{
    const uint64_t n_errors = count_errors();
    const struct blob blob = blob_in(0xff);

    drop(blob.digest);
    break_directory(0xff);
    run_for(INTERVAL_MS);
    assert_int_equal(count_errors(), n_errors + 1);
    assert_int_equal(deleted().files, 0);
}

/* --- the walk --------------------------------------------------------------------------------- */

static void test_walk__drops_unknown_files_and_reports_only_good_unlisted_copies(void **)
{
    static const struct {
        const char *name;
        bool is_known;
        enum holders holders;
        bool is_damaged, stays, is_noted;
    } rows[] = {
        {"unknown content", .is_known = false},
        {"a listed copy", true, BOTH, .stays = true},
        {"the only copy", true, HERE, .stays = true},
        {"an unlisted copy", true, ELSEWHERE, .stays = true, .is_noted = true},
        {"a damaged, unlisted copy", true, ELSEWHERE, .is_damaged = true},
        {"an unlisted copy of lost content", true, NOBODY, .stays = true, .is_noted = true},
        {"more unknown content", .is_known = false},
    };
    struct blob blobs[COUNT(rows)];

    for (size_t i = 0; i < COUNT(rows); i++) {
        blobs[i] = blob_in(0x01);
        write_file(&blobs[i]);
        if (rows[i].is_known) {
            record(&blobs[i], rows[i].holders);
        }
        if (rows[i].is_damaged) {
            damage_file(&blobs[i]);
        }
    }
    fixture.time_ms += 5000;
    run_for(INTERVAL_MS);
    assert_int_equal(deleted().unknown + node.n_noted, 0);
    run_for(INTERVAL_MS);
    for (size_t i = 0; i < COUNT(rows); i++) {
        EXPECT(rows[i].name, has_file(&blobs[i]), rows[i].stays);
        EXPECT(rows[i].name, was_noted(&blobs[i]), rows[i].is_noted);
    }
    assert_int_equal(deleted().unknown, 2);
    assert_int_equal(node.n_noted, 2);
}

static void test_walk__looks_for_lost_content_out_of_turn(void **)
{
    struct blob blobs[4];

    for (size_t i = 0; i < COUNT(blobs); i++) {
        blobs[i] = blob_in((uint8_t)(0xf0 + i));
        record(&blobs[i], NOBODY);
    }
    write_file(&blobs[0]);
    damage_file(&blobs[0]);
    write_file(&blobs[1]);
    write_file(&blobs[3]);
    node.repair.lost = COUNT(blobs);
    run_for(INTERVAL_MS);
    assert_int_equal(node.n_noted, 2);
    assert_true(was_noted(&blobs[1]) && was_noted(&blobs[3]));
}

static void test_walk__reports_lost_content_in_batches(void **)
{
    static struct small_blob files[REPAIR_BATCH_MAX + 1];
    static struct blob blobs[COUNT(files)];

    for (size_t i = 0; i < COUNT(blobs); i++) {
        snprintf(blobs[i].text, sizeof blobs[i].text, "lost %zu", i);
        blobs[i].digest = digest_of_text(blobs[i].text);
        files[i] =
            (struct small_blob){.digest = blobs[i].digest, .content = text_of(blobs[i].text)};
        record(&blobs[i], NOBODY);
    }
    (void)copy_time_begin(&node.worker);
    assert_int_equal(blob_save_many(node.content.blobs, files, COUNT(files), NULL), OK);
    node.repair.lost = COUNT(blobs);
    run_for(INTERVAL_MS);
    assert_int_equal(node.n_noted, REPAIR_BATCH_MAX);
}

static void test_walk__a_directory_that_cannot_be_read_is_a_failure_of_the_job(void **)
{
    const uint64_t n_errors = count_errors();

    break_directory(0x01);
    run_for(3 * INTERVAL_MS);
    assert_int_equal(count_errors(), n_errors + 1);
}

static void test_walk__drops_nothing_while_the_node_stops_or_the_job_closes(void **)
{
    const struct blob first = blob_in(0x00), second = blob_in(0x01);
    const uint64_t index = fixture.index;

    write_file(&first);
    write_file(&second);
    node.self.is_stopping = true;
    run_for(INTERVAL_MS);
    node.self.is_stopping = false;
    tick();
    node.now_ms += INTERVAL_MS; /* The next directory is due. */
    stop_deleter();
    assert_int_equal(fixture.index, index);
    assert_true(has_file(&first) && has_file(&second));
}

/* --- quarantine ------------------------------------------------------------------------------- */

static void test_quarantine__a_full_disk_keeps_only_the_last_trace_of_content(void **)
{
    static const struct {
        const char *name;
        bool is_known;
        enum holders holders;
        bool has_good_file, is_repair_full, lacks_space, stays;
    } rows[] = {
        {"unknown content", .lacks_space = true},
        {"another holder", true, BOTH, .lacks_space = true},
        {"the repair has no room", true, ELSEWHERE, .is_repair_full = true},
        {"a good file here", true, HERE, .has_good_file = true, .lacks_space = true},
        {"the log still lists the damaged copy", true, HERE, .lacks_space = true, .stays = true},
        {"no holder", true, NOBODY, .lacks_space = true, .stays = true},
        {"the disk has room", true, BOTH, .stays = true},
    };

    for (size_t i = 0; i < COUNT(rows); i++) {
        const size_t n_before = test_directory_count(node.directory.path, "quarantine");
        const struct blob blob = blob_in(0xff);

        if (rows[i].is_known) {
            record(&blob, rows[i].holders);
        }
        write_file(&blob);
        damage_file(&blob);
        assert_int_equal(blob_verify(node.content.blobs, &blob.digest, NULL), ERROR_CORRUPT);
        if (rows[i].has_good_file) {
            write_file(&blob);
        }
        node.repair.is_full = rows[i].is_repair_full;
        node.lacks_space = rows[i].lacks_space;
        EXPECT(rows[i].name, log_count_during(run_for, INTERVAL_MS), !rows[i].stays);
        EXPECT(rows[i].name, test_directory_count(node.directory.path, "quarantine"),
               n_before + rows[i].stays);
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_drops__remove_the_files_of_a_long_list_and_no_other),
        TEST(test_drops__spare_content_that_was_pushed_again_also_after_a_restart),
        TEST(test_drops__from_before_a_start_are_decided_again_by_the_log),
        TEST(test_drops__spare_an_old_file_of_content_that_the_catalog_has_again),
        TEST(test_drops__an_error_of_the_disk_is_a_failure_of_the_job),
        TEST(test_walk__drops_unknown_files_and_reports_only_good_unlisted_copies),
        TEST(test_walk__looks_for_lost_content_out_of_turn),
        TEST(test_walk__reports_lost_content_in_batches),
        TEST(test_walk__a_directory_that_cannot_be_read_is_a_failure_of_the_job),
        TEST(test_walk__drops_nothing_while_the_node_stops_or_the_job_closes),
        TEST(test_quarantine__a_full_disk_keeps_only_the_last_trace_of_content),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
