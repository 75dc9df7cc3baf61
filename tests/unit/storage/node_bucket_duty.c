/* Which member does the leader's work in the bucket. The linker sends the calls of control_status()
 * and peers_is_far() here (tests/CMakeLists.txt). The loop runs only at the end, so no request is
 * sent. */

#include "node/bucket/private.h"
#include "node/bucket/remover.h"
#include "node/core/log_time.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "raft/consensus.h"
#include "store/catalog/bucket/objects.h"
#include "store/catalog/content/settings.h"
#include "store/catalog/replay.h"
#include "tests/lib/content_fixture.h"

#define CLUSTER "0123456789abcdef0123456789abcdef"
constexpr unsigned SELF = 3;

struct row {
    const char *name;
    uint64_t leader;
    /* One character for each member. It reaches the bucket ('-'), does not ('D'), cannot delete
     * ('N'), finds it slow ('S'), reports nothing about it ('?'), or is not connected ('x'). */
    const char *members;
    bool is_on_duty, deletes; /* The first is for a job that only needs to reach the bucket. */
    uint64_t far;             /* A member in the other site. */
    bool lacks_quorum, is_stopping;
};

static const struct row rows[] = {
    {"it leads", SELF, "-----", true, true},
    {"it leads without a quorum", SELF, "DDD--", false, false, .lacks_quorum = true},
    {"it leads and stops", SELF, "DDD--", false, false, .is_stopping = true},
    {"the leader is well", 5, "DD---", false, false},
    {"the leader is only slow", 5, "DD--S", false, false},
    {"the leader reports nothing", 5, "DD--?", false, false},
    {"there is no leader", 0, "DD-DD", false, false},
    {"all before it are down", 5, "DD--D", true, true},
    {"the leader is one of them", 1, "DD---", true, true},
    {"the leader cannot delete", 5, "DD--N", false, true},
    {"one before it cannot delete", 5, "DN--D", false, true},
    {"the first is well", 5, "-D--D", false, false},
    {"the second is well", 5, "D---D", false, false},
    {"the second is only slow", 5, "DS--D", false, false},
    {"the second reports nothing", 5, "D?--D", true, true},
    {"the second is not connected", 5, "Dx--D", true, true},
    {"the second is far", 5, "D---D", true, true, .far = 2},
    {"the leader is far", 5, "DD--D", false, false, .far = 5},
    {"it has no quorum", 5, "DD--D", false, false, .lacks_quorum = true},
    {"it stops", 5, "DD--D", false, false, .is_stopping = true},
};

static const struct row *row;
static struct catalog_fixture fixture;
static struct log_time log_time;
static struct self self = {.id = SELF, .cluster = CLUSTER};
static struct worker worker = {.self = &self, .log_time = &log_time};
static struct bucket bucket;

/* --- in place of the other members ------------------------------------------------------------ */

void __wrap_control_status(struct control *control, struct consensus_status *out);
bool __wrap_peers_is_far(struct peers *peers, uint64_t member);

void __wrap_control_status(struct control *, struct consensus_status *out)
{
    static const uint64_t troubles[128] = {
        ['D'] = BUCKET_SIGN_DOWN, ['N'] = BUCKET_SIGN_NO_DELETE, ['S'] = BUCKET_SIGN_SLOW};

    *out = (struct consensus_status){.id = SELF,
                                     .leader = row->leader,
                                     .role = row->leader == SELF ? ROLE_LEADER : ROLE_FOLLOWER,
                                     .has_quorum = !row->lacks_quorum,
                                     .n_members = strlen(row->members)};
    for (size_t i = 0; i < out->n_members; i++) {
        const uint8_t kind = (uint8_t)row->members[i];

        out->members[i] =
            (struct member_status){.member.id = i + 1,
                                   .connected = kind != 'x',
                                   .signs = kind == '?' ? 0 : BUCKET_SIGN_EXISTS | troubles[kind]};
    }
}

bool __wrap_peers_is_far(struct peers *, uint64_t member)
{
    return member == row->far;
}

/* --- the node --------------------------------------------------------------------------------- */

/* The catalog has one object that is due for deletion. */
static int group_setup(void **)
{
    const struct bucket_record record = {text_of("images"), text_of("a"), text_of("http://[::1]:9"),
                                         text_of("eu"), .keep_deleted_ms = 3600000};
    const struct object_name name = {digest_of_text("layer"), 10};

    content_fixture_init(&fixture, LEVEL_7);
    MUST(command_bucket_put, ADMIN, &record, false);
    MUST(command_settings_put, ADMIN, text_of(""), &(struct replication_setting){3, 2, STORE_BOTH});
    MUST(command_blob_commit, ADMIN, text_of("dev/a"), &name.digest, OBJECT_SMALL_MAX + 1, 7,
         (uint64_t[]){1}, 1, fixture.time_ms);
    MUST(command_bucket_begin, 1, &name, 1);
    MUST(command_bucket_abandon, 1, &name, 1);
    worker.catalog = fixture.catalog;
    log_time_init(&log_time);
    log_time_tell(&log_time, fixture.time_ms, 0);
    return uv_loop_init(&worker.loop);
}

static int group_teardown(void **)
{
    log_time_release(&log_time);
    fixture_end(&fixture);
    return uv_loop_close(&worker.loop);
}

/* The node has just learned that the bucket is its own. */
static void begin(const struct row *next)
{
    row = next;
    self.is_stopping = row->is_stopping;
    bucket =
        (struct bucket){.home = &worker,
                        .index = catalog_applied_index(fixture.catalog),
                        .exists = true,
                        .kept.record.owner = text_of(CLUSTER),
                        .watch = {.owner = BUCKET_OWNER_SELF, .known_ms = uv_now(&worker.loop)}};
    list_init(&bucket.watch.waiting);
    periodic_open(&bucket.job, JOB_BUCKET_RETRIES, &worker, NULL, NULL);
    bucket.remover = remover_open(&bucket);
}

static void closed_cb(void *)
{
}

static void end(void)
{
    remover_close(bucket.remover, closed_cb, NULL);
    periodic_close(&bucket.job, closed_cb, NULL);
    uv_run(&worker.loop, UV_RUN_DEFAULT);
}

static void test_duty__passes_to_the_first_member_that_can_work(void **)
{
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        begin(&rows[i]);
        EXPECT(row->name, bucket_is_on_duty(&bucket, &bucket.job, BUCKET_SIGN_DOWN),
               row->is_on_duty);
        remover_tick(bucket.remover);
        /* Its first step is to ask who owns the bucket. */
        EXPECT(row->name, !list_is_empty(&bucket.watch.waiting), row->deletes);
        end();
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_duty__passes_to_the_first_member_that_can_work),
    };

    return cmocka_run_group_tests(tests, group_setup, group_teardown);
}
