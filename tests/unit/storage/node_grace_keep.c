/* Before a client is told that a manifest exists, its grace period must be renewed if any leader
 * could delete the manifest within that period. */

#include "node/content/grace_keep.h"

#include "node/core/log_time.h"
#include "node/core/worker.h"
#include "store/catalog/content/collection.h"
#include "store/catalog/content/untagged.h"
#include "store/catalog/replay.h"
#include "tests/lib/content_fixture.h"
#include "tests/lib/retention_fixture.h"
#include "tests/lib/site_fixture.h"

constexpr uint64_t GRACE_MS = (uint64_t)GRACE_DEFAULT_MS;
#define IMAGE "image"

static struct catalog_fixture fixture;
static struct log_time log_time;
static struct worker worker = {.log_time = &log_time};

/* --- in place of the log ---------------------------------------------------------------------- */

/* How far each of the node's two clocks is ahead of the newest entry. */
static uint64_t steady_lead_ms, agreed_lead_ms;
static enum error log_error;

uint64_t log_time_now(struct log_time *)
{
    return fixture.time_ms + steady_lead_ms;
}

uint64_t agreed_time_ms(const struct worker *)
{
    return fixture.time_ms + agreed_lead_ms;
}

void control_propose(struct worker *, struct control_propose *request, control_propose_cb cb)
{
    assert_int_equal(fixture_apply(&fixture, &request->bytes), OK);
    cb(request, log_error, &fixture.result);
}

/* --- what may have happened to the image ------------------------------------------------------ */

/* Lets time pass, and writes an entry so that the catalog is up to date. */
static void wait_for(uint64_t ms)
{
    fixture.time_ms += ms;
    assert_int_equal(fixture_blob(&fixture, "other/web", "news"), OK);
}

static void push_tagged(void)
{
    fixture_image(&fixture, WEB, IMAGE, "1.0");
}

static void push_untagged(void)
{
    fixture_image(&fixture, WEB, IMAGE, NULL);
}

static void push_long_ago(void)
{
    push_untagged();
    wait_for(2 * GRACE_MS);
}

static void renew_grace(void)
{
    MUST(command_grace_renew, ADMIN, &(struct content_name){text_of(WEB), digest_of_text(IMAGE)},
         1);
}

static void renew_after_push(void)
{
    push_long_ago();
    renew_grace();
}

static void lift_time_limit(void)
{
    push_long_ago();
    MUST(command_untagged_lifetime_put, ADMIN, text_of("dev/**"), 0);
}

static void put_lease(const struct command_context *context, const void *holder)
{
    catalog_lease_put(context->txn, &(struct lease){.repository = text_of(WEB),
                                                    .holder = text_of(holder),
                                                    .digest = digest_of_text(IMAGE),
                                                    .time_ms = context->stamp_ms});
}

static void lease_for_cluster(void)
{
    push_long_ago();
    content_run(&fixture, put_lease, "cluster/eu");
}

static void keep_as_revision(void)
{
    push_long_ago();
    content_run(&fixture, put_lease, LEASE_REVISION "1.0");
}

static void quarantine(void)
{
    push_long_ago();
    put_hold(&fixture, "H",
             (struct hold){.kind = HOLD_QUARANTINE, .digest = digest_of_text(IMAGE)});
}

/* An expired tag can be restored for some days, unless a release ends that. */
static void expire_its_tag(void)
{
    push_tagged();
    assert_int_equal(expire_tag(&fixture, WEB, "1.0", NULL, GRACE_MS), OK);
    wait_for(2 * GRACE_MS);
    assert_int_equal(retention_end(&fixture, "1.0"), 1);
    wait_for(2 * GRACE_MS);
}

static void renew_after_expiry(void)
{
    expire_its_tag();
    renew_grace();
}

static void delete_its_index(void)
{
    const struct content_shape shape = {"index", {{REFERENCE_MANIFEST, IMAGE}}};
    struct digest index;

    push_untagged();
    index = content_push(&fixture, WEB, &shape, "1.0");
    wait_for(2 * GRACE_MS);
    assert_int_equal(fixture_delete_manifest(&fixture, WEB, &index), OK);
}

/* --- tests ------------------------------------------------------------------------------------ */

/* Untagged images are kept for as short a time as possible. */
static void open_catalog(unsigned level)
{
    content_fixture_init(&fixture, level);
    catalog_close(fixture.catalog);
    fixture_add_rows(&fixture, promotion_commands, promotion_commands_n);
    fixture_open(&fixture);
    site_join(&fixture, 2, (struct label_change){});
    MUST(command_untagged_lifetime_put, ADMIN, text_of("dev/**"), LIFETIME_MIN_MS);
    worker.catalog = fixture.catalog;
    steady_lead_ms = agreed_lead_ms = 0;
}

static bool needs_renewal(void)
{
    const struct digest digest = digest_of_text(IMAGE);
    struct catalog_txn txn;

    return READ(manifest_grace_is_short(&worker, &txn, text_of(WEB), &digest));
}

static void test_manifest__needs_a_renewal_unless_something_lasting_keeps_it(void **)
{
    static const struct {
        const char *name;
        void (*prepare)(void);
        unsigned level;
        bool needs_renewal;
    } rows[] = {
        {"a tag", push_tagged, LEVEL_10, false},
        {"a recent renewal", renew_after_push, LEVEL_10, false},
        {"no time limit", lift_time_limit, LEVEL_10, false},
        {"a lease", lease_for_cluster, LEVEL_10, false},
        {"nothing", push_long_ago, LEVEL_10, true},
        {"a hold, which may be lifted", quarantine, LEVEL_10, true},
        {"a revision, which may be displaced", keep_as_revision, LEVEL_10, true},
        {"an undo period", expire_its_tag, LEVEL_10, true},
        {"a renewal within an undo period", renew_after_expiry, LEVEL_10, false},
        {"the grace period of a deletion", delete_its_index, LEVEL_10, true},
    };

    for (size_t i = 0; i < COUNT(rows); i++) {
        open_catalog(rows[i].level);
        rows[i].prepare();
        EXPECT(rows[i].name, needs_renewal(), rows[i].needs_renewal);
        fixture_end(&fixture);
    }
}

static void test_manifest__needs_a_renewal_if_either_clock_finds_the_catalog_old(void **)
{
    open_catalog(LEVEL_10);
    push_tagged();
    steady_lead_ms = agreed_lead_ms = GRACE_MS / 2;
    assert_false(needs_renewal());
    steady_lead_ms++;
    assert_true(needs_renewal());
    steady_lead_ms--;
    agreed_lead_ms++;
    assert_true(needs_renewal());
    fixture_end(&fixture);
}

static void renewed_cb(struct grace_keep *keep)
{
    *(enum error *)keep->data = keep->status;
}

static enum error renew(const char *content, enum error answer)
{
    const struct digest digest = digest_of_text(content);
    enum error status = ERROR_INVALID;
    struct grace_keep keep = {.data = &status};

    log_error = answer;
    grace_keep_start(&worker, &keep, text_of(WEB), &digest, renewed_cb);
    return status;
}

static void test_renewal__succeeds_only_for_content_that_the_log_still_has(void **)
{
    open_catalog(LEVEL_10);
    push_long_ago();
    assert_int_equal(renew(IMAGE, OK), OK);
    assert_false(needs_renewal());
    assert_int_equal(renew("collected", OK), ERROR_BLOB_UNKNOWN);
    assert_int_equal(renew(IMAGE, ERROR_UNAVAILABLE), ERROR_UNAVAILABLE);
    fixture_end(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_manifest__needs_a_renewal_unless_something_lasting_keeps_it),
        cmocka_unit_test(test_manifest__needs_a_renewal_if_either_clock_finds_the_catalog_old),
        cmocka_unit_test(test_renewal__succeeds_only_for_content_that_the_log_still_has),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
