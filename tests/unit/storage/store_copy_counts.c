/* Which copies of content count: for releases and removals, for gates, and for each site. */

#include "base/assert.h"
#include "base/pack.h"
#include "store/catalog/content/copy_rule.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/movement.h"
#include "store/catalog/content/object_names.h"
#include "store/catalog/content/replication.h"
#include "store/catalog/content/site_content.h"
#include "store/catalog/content/unfiled.h"
#include "store/catalog/keys.h"
#include "store/catalog/placement.h"
#include "store/catalog/replay.h"
#include "tests/lib/content_fixture.h"
#include "tests/lib/old_commands.h"
#include "tests/lib/site_fixture.h"

#include <fcntl.h>
#include <sys/wait.h>

constexpr unsigned LARGE = OBJECT_SMALL_MAX + 1;

static struct catalog_fixture fixture;
static struct catalog_txn txn;
static struct digest layer;
/* The members in the order of SITE_SLOT. The first three should hold its content. */
static uint64_t rank[MEMBERS_MAX];

static void begin(uint64_t n_members)
{
    struct placement placement;

    content_fixture_init(&fixture, LEVEL_8);
    for (uint64_t id = 2; id <= n_members; id++) {
        site_join(&fixture, id, (struct label_change){});
    }
    catalog_read(fixture.catalog, &txn);
    catalog_placement(&txn, &placement);
    catalog_read_end(&txn);
    assert_int_equal(placement_rank(&placement, SITE_SLOT, rank), n_members);
    layer = digest_of_text("layer");
}

static struct blob_record record(void)
{
    struct blob_record blob;

    assert_int_equal(READ(catalog_blob(&txn, &layer, &blob)), OK);
    return blob;
}

static bool holds(uint64_t member)
{
    const struct blob_record blob = record();

    return members_contain(blob.holders, blob.n_holders, member);
}

/* --- the rule for giving up a copy ------------------------------------------------------------ */

/* Places in rank, as the bits of a set. */
enum { A = 1, B = 2, C = 4, D = 8, E = 16, OBJECT = 32 };

static size_t members_of(unsigned set, uint64_t out[HOLDERS_MAX])
{
    size_t n = 0;

    for (size_t i = 0; i < 5; i++) {
        if ((set >> i & 1) != 0) {
            out[n++] = rank[i];
        }
    }
    return n;
}

static const struct exit_case {
    const char *name;
    enum copy_exit exit;
    unsigned member, recorded, read;
    bool may_go;
    bool is_unfiled, is_replaceable;
} exit_cases[] = {
    {"a surplus copy", COPY_RELEASE, D, A | B | C | D, A | B | C, true},
    {"the first copy was not read", COPY_RELEASE, D, A | B | C | D, B | C, false},
    {"the last copy was not read", COPY_RELEASE, D, A | B | C | D, A | B, false},
    {"a copy was read but is not recorded", COPY_RELEASE, D, A | B | D, A | B | C, false},
    {"another surplus copy is no substitute", COPY_RELEASE, D, A | B | D | E, A | B | E, false},
    {"a wanted copy", COPY_RELEASE, A, A | B | C | D, B | C | D, false},
    {"two other copies", COPY_REMOVAL, A, A | B | D, B | D, true},
    {"one other copy", COPY_REMOVAL, A, A | B, B, false},
    {"two others, of which one was read", COPY_REMOVAL, A, A | B | C, C, false},
    {"the member's own copy was read", COPY_REMOVAL, A, A | B | C, A | B, false},
    {"the member has no copy", COPY_REMOVAL, A, B, 0, true},
    {"an object that was read", COPY_REMOVAL, A, A | OBJECT, OBJECT, true},
    {"an object that was not read", COPY_REMOVAL, A, A | OBJECT, 0, false},
    {"the log has the bytes", COPY_REMOVAL, A, A, 0, true, .is_unfiled = true},
    {"it can be fetched again", COPY_REMOVAL, A, A, 0, true, .is_replaceable = true},
    {"one copy is enough for a write-off", COPY_WRITE_OFF, A, A | B, B, true},
    {"that copy was not read", COPY_WRITE_OFF, A, A | B, 0, false},
    {"the last copy", COPY_WRITE_OFF, A, A, B, false},
};

static void test_copy__may_go_only_for_copies_that_are_recorded_and_were_read(void **)
{
    begin(5);
    for (size_t i = 0; i < COUNT(exit_cases); i++) {
        const struct exit_case *row = &exit_cases[i];
        struct blob_record blob = {.slot = SITE_SLOT,
                                   .has_object = (row->recorded & OBJECT) != 0,
                                   .object = row->recorded & OBJECT,
                                   .is_unfiled = row->is_unfiled,
                                   .is_replaceable = row->is_replaceable};
        struct copy_evidence evidence = {.object = row->read & OBJECT};
        uint64_t member[HOLDERS_MAX];

        blob.n_holders = members_of(row->recorded, blob.holders);
        evidence.n_holders = members_of(row->read, evidence.holders);
        assert_int_equal(members_of(row->member, member), 1);
        EXPECT(row->name, READ(copy_may_go(&txn, &blob, member[0], row->exit, &evidence)),
               row->may_go);
    }
    fixture_end(&fixture);
}

static void test_copy__of_a_former_member_neither_counts_nor_needs_a_substitute(void **)
{
    const struct copy_evidence evidence = {.holders = {2, 3}, .n_holders = 2};
    struct blob_record blob;

    begin(4);
    assert_int_equal(site_push(&fixture, "layer", IDS(1, 2, 3)), OK);
    blob = record();
    assert_true(READ(copy_may_go(&txn, &blob, 1, COPY_REMOVAL, &evidence)));
    assert_int_equal(site_remove_member(&fixture, 3), OK);
    assert_false(READ(copy_may_go(&txn, &blob, 1, COPY_REMOVAL, &evidence)));
    assert_true(READ(copy_may_go(&txn, &blob, 3, COPY_REMOVAL, &(struct copy_evidence){})));
    fixture_end(&fixture);
}

static void test_wanted_copies__are_fewer_for_cold_content_and_small_settings(void **)
{
    assert_int_equal(blob_copies(&(struct blob_record){.store = STORE_BUCKET}, 3), 3);
    assert_int_equal(
        blob_copies(&(struct blob_record){.store = STORE_BUCKET, .has_object = true}, 3), 0);
    assert_int_equal(other_copies_wanted(0, 2), 2);
    assert_int_equal(other_copies_wanted(1, 2), 1);
    assert_int_equal(other_copies_wanted(2, 2), 1);
    assert_int_equal(other_copies_wanted(5, 2), 2);
}

/* --- holders ---------------------------------------------------------------------------------- */

/* All five members hold the layer, and then the last two release it, one after the other. */
static void begin_with_two_releases(uint64_t *between_ms)
{
    begin(5);
    assert_int_equal(site_push(&fixture, "layer", rank, 5), OK);
    MUST(command_blob_release, rank[3], &layer, 1);
    *between_ms = fixture.time_ms;
    MUST(command_blob_release, rank[4], &layer, 1);
    assert_int_equal(record().n_holders, 3);
}

static void test_claim__is_void_if_its_own_member_released_the_copy_later(void **)
{
    uint64_t between_ms;

    begin_with_two_releases(&between_ms);
    MUST(command_blob_holders, rank[4], &layer, 1, true, between_ms);
    assert_false(holds(rank[4]));
    MUST(command_blob_holders, rank[3], &layer, 1, true, between_ms);
    assert_true(holds(rank[3]));
    site_hold(&fixture, rank[4], &layer, true);
    assert_true(holds(rank[4]));
    fixture_end(&fixture);
}

static void test_claim__stays_void_when_another_member_that_released_leaves(void **)
{
    uint64_t between_ms;

    begin_with_two_releases(&between_ms);
    assert_int_equal(site_remove_member(&fixture, rank[3]), OK);
    MUST(command_blob_holders, rank[4], &layer, 1, true, between_ms);
    assert_false(holds(rank[4]));
    fixture_end(&fixture);
}

static void test_claim__records_no_former_member_wherever_it_is_listed(void **)
{
    static const struct {
        const char *name;
        uint64_t holders[3];
    } rows[] = {{"first", {4, 1, 2}}, {"last", {1, 2, 4}}};

    begin(4);
    assert_int_equal(site_remove_member(&fixture, 4), OK);
    for (size_t i = 0; i < COUNT(rows); i++) {
        layer = digest_of_text(rows[i].name);
        EXPECT(rows[i].name, site_push(&fixture, rows[i].name, rows[i].holders, 3), OK);
        EXPECT(rows[i].name, record().n_holders, 2);
        EXPECT(rows[i].name, holds(4), false);
    }
    fixture_end(&fixture);
}

static void test_holders__never_exceed_their_limit(void **)
{
    struct buffer packed = fixture_command();
    uint64_t ids[HOLDERS_MAX + 1];
    struct unpacker in;

    begin(1);
    pack_array(&packed, HOLDERS_MAX + 1);
    for (size_t i = 0; i <= HOLDERS_MAX; i++) {
        ids[i] = i + 1;
        pack_uint(&packed, ids[i]);
    }
    assert_int_equal(site_push(&fixture, "layer", ids, HOLDERS_MAX), OK);
    site_hold(&fixture, HOLDERS_MAX + 1, &layer, true);
    assert_int_equal(record().n_holders, HOLDERS_MAX);
    unpack_start(&in, buffer_view(&packed));
    assert_int_equal(holders_unpack(&in, ids), 0);
    assert_int_equal(unpack_status(&in), ERROR_INVALID);
    buffer_release(&packed);
    fixture_end(&fixture);
}

static void note_proof(const struct command_context *context, const void *member)
{
    catalog_note_proof(context->txn, &layer, *(const uint64_t *)member, context->stamp_ms);
}

/* Only one member has proved its copy, and then the list of holders changes. */
static void test_proof__stays_with_the_member_that_gave_it(void **)
{
    static const struct {
        const char *name;
        uint64_t prover, member;
        bool is_present;
        size_t proven;
    } rows[] = {
        {"the first proves, and a middle one loses its copy", 2, 3, false, 1},
        {"the last proves, and the first loses its copy", 4, 2, false, 1},
        {"the first proves, and loses its copy", 2, 2, false, 0},
        {"the first proves, and a lower id gets a copy", 2, 1, true, 1},
        {"the last proves, and a higher id gets a copy", 4, 5, true, 1},
        {"a member without a copy proves, and gets one", 5, 5, true, 0},
    };

    begin(5);
    for (size_t i = 0; i < COUNT(rows); i++) {
        layer = digest_of_text(rows[i].name);
        assert_int_equal(site_push(&fixture, rows[i].name, IDS(2, 3, 4)), OK);
        content_run(&fixture, note_proof, &rows[i].prover);
        site_hold(&fixture, rows[i].member, &layer, rows[i].is_present);
        EXPECT(rows[i].name, READ(catalog_proven_copies(&txn, &layer, 0)), rows[i].proven);
        site_hold(&fixture, rows[i].prover, &layer, false);
        EXPECT(rows[i].name, READ(catalog_proven_copies(&txn, &layer, 0)), 0);
    }
    fixture_end(&fixture);
}

static void test_report__changes_the_groups_only_if_it_is_news(void **)
{
    uint64_t stamp;

    begin(3);
    assert_int_equal(site_push(&fixture, "layer", IDS(1, 2)), OK);
    stamp = catalog_replication_stamp(fixture.catalog);
    site_hold(&fixture, 2, &layer, true);
    assert_int_equal(catalog_replication_stamp(fixture.catalog), stamp);
    site_hold(&fixture, 3, &layer, true);
    assert_int_not_equal(catalog_replication_stamp(fixture.catalog), stamp);
    assert_int_equal(READ(table_count(&txn, TABLE_HOLDER_SETS)), 1);
    fixture_end(&fixture);
}

/* --- counts ----------------------------------------------------------------------------------- */

static void test_count__tells_missing_copies_from_misplaced_ones(void **)
{
    static const struct {
        const char *name;
        unsigned holders;
        uint64_t under_replicated, misplaced;
    } rows[] = {
        {"in place", A | B | C, 0, 0},
        {"too few", A | D, 1, 0},
        {"on a wrong member", A | B | D, 0, 1},
        {"too many", A | B | C | D, 0, 1},
    };

    for (size_t i = 0; i < COUNT(rows); i++) {
        struct replication_count count;
        uint64_t holders[HOLDERS_MAX];

        begin(4);
        assert_int_equal(
            site_push(&fixture, "layer", holders, members_of(rows[i].holders, holders)), OK);
        catalog_read(fixture.catalog, &txn);
        catalog_count_replication(&txn, 3, &count);
        catalog_read_end(&txn);
        EXPECT(rows[i].name, count.under_replicated, rows[i].under_replicated);
        EXPECT(rows[i].name, count.misplaced, rows[i].misplaced);
        fixture_end(&fixture);
    }
}

static size_t count_owed(uint64_t member, const uint64_t *away, size_t n_away)
{
    struct digest digest;
    size_t n = 0;

    BLOB_OWED_FOR_EACH(digest, &txn, member, 4, away, n_away)
    {
        n++;
    }
    return n;
}

static void test_repair__is_owed_only_while_a_member_with_a_copy_is_there(void **)
{
    begin(4);
    assert_int_equal(site_push(&fixture, "layer", IDS(1, 2, 9)), OK); /* 9 is no member. */
    assert_int_equal(READ(count_owed(3, IDS(1))), 1);
    assert_int_equal(READ(count_owed(3, IDS(2))), 1);
    assert_int_equal(READ(count_owed(3, IDS(1, 2))), 0);
    assert_int_equal(READ(count_owed(1, IDS(3))), 0);
    fixture_end(&fixture);
}

static void push_unfiled(void)
{
    MUST(command_blob_commit_content, ADMIN, text_of("dev/a"), &layer, SITE_SLOT, text_of("layer"));
}

static void test_unfiled_content__is_listed_and_left_out_of_the_repair(void **)
{
    struct member_share share;
    struct digest digest;
    size_t n = 0;

    begin(3);
    push_unfiled();
    site_hold(&fixture, 1, &layer, true);
    catalog_read(fixture.catalog, &txn);
    catalog_count_share(&txn, 2, 3, &share);
    UNFILED_FOR_EACH(digest, &txn)
    {
        assert_true(digest_equal(&digest, &layer));
        assert_int_equal(++n, 1);
    }
    catalog_read_end(&txn);
    assert_int_equal(n, 1);
    assert_int_equal(share.missing.blobs, 0);
    fixture_end(&fixture);
}

/* --- sites ------------------------------------------------------------------------------------ */

/* Content in any state, with at most two holders. */
struct situation {
    const char *name;
    uint64_t holders[2];
    enum content_store store; /* Other than STORE_DISK: it has an object. */
    bool is_unfiled;
    unsigned slot;
};

static void add_content(const struct command_context *context, const void *data)
{
    const struct situation *given = data;
    const struct digest digest = digest_of_text(given->name);
    const struct claim claim = {
        given->holders, (size_t)(given->holders[0] != 0) + (given->holders[1] != 0),
        context->stamp_ms, given->is_unfiled ? text_of(given->name) : BYTES_NONE};

    blob_register(context->txn, &digest, given->is_unfiled ? claim.content.size : LARGE,
                  given->slot, &claim, context->stamp_ms);
    if (given->store != STORE_DISK) {
        blob_set_copies(context->txn, &digest, 0, false, given->store);
        blob_set_object(context->txn, &digest, 10, true);
    }
}

/* The members 1 and 2 are in the active site, and 3 and 4 in the standby site. */
static void begin_with_two_sites(void)
{
    begin(2);
    assert_int_equal(site_create(&fixture, "far", 0), OK);
    site_join(&fixture, 3, (struct label_change){.site = "far"});
    site_join(&fixture, 4, (struct label_change){.site = "far"});
}

static struct site_content standby_content(void)
{
    struct site_content content;

    catalog_read(fixture.catalog, &txn);
    catalog_site_content(&txn, true, &content);
    catalog_read_end(&txn);
    return content;
}

static void test_site__lacks_what_exists_only_elsewhere(void **)
{
    static const struct {
        struct situation content;
        uint64_t missing, unsafe, cold;
    } rows[] = {
        {{"on both of its disks", {3, 4}}, 0, 0, 0},
        {{"on one of its disks", {1, 3}}, 0, 1, 0},
        {{"only in the other site", {1, 2}}, 1, 1, 0},
        {{"only in the bucket, but wanted on disks", {}, STORE_BOTH}, 1, 1, 0},
        {{"cold", {1}, STORE_BUCKET}, 0, 0, 1},
        {{"in the log", {1}, .is_unfiled = true}, 0, 0, 0},
        {{"lost everywhere", {9}}, 0, 0, 0},
    };

    for (size_t i = 0; i < COUNT(rows); i++) {
        const char *name = rows[i].content.name;

        begin_with_two_sites();
        content_run(&fixture, add_content, &rows[i].content);
        EXPECT(name, standby_content().missing.blobs, rows[i].missing);
        EXPECT(name, standby_content().unsafe, rows[i].unsafe);
        EXPECT(name, standby_content().cold.blobs, rows[i].cold);
        fixture_end(&fixture);
    }
}

static void test_proof__counts_while_it_is_recent_and_from_the_active_site(void **)
{
    uint64_t proven_ms;

    begin_with_two_sites();
    assert_int_equal(site_push(&fixture, "layer", IDS(1, 2, 3)), OK);
    content_run(&fixture, note_proof, &(uint64_t){2});
    proven_ms = fixture.time_ms;
    content_run(&fixture, note_proof, &(uint64_t){3});
    assert_int_equal(READ(catalog_proven_copies(&txn, &layer, proven_ms)), 1);
    assert_int_equal(READ(catalog_proven_copies(&txn, &layer, proven_ms + 1)), 0);
    site_join(&fixture, 102, (struct label_change){}); /* It replaces the member 2. */
    assert_int_equal(READ(catalog_proven_copies(&txn, &layer, proven_ms)), 0);
    fixture_end(&fixture);
}

static void test_site__reports_the_oldest_missing_content_in_any_slot(void **)
{
    uint64_t oldest_ms;

    begin_with_two_sites();
    content_run(&fixture, add_content, &(struct situation){"oldest", {1, 2}, .slot = 2});
    oldest_ms = fixture.time_ms;
    content_run(&fixture, add_content, &(struct situation){"before it", {1, 2}, .slot = 1});
    content_run(&fixture, add_content, &(struct situation){"after it", {1, 2}, .slot = 3});
    assert_int_equal(standby_content().oldest_missing_ms, oldest_ms);
    fixture_end(&fixture);
}

/* The members that should hold the slot in the future, but neither should nor do hold it now. */
static uint64_t count_new_holders(const struct placement *present, const struct placement *future,
                                  const struct situation *content)
{
    uint64_t n = 0;

    for (uint64_t member = 1; member <= 5; member++) {
        n += placement_wants(future, content->slot, 2, member) &&
             !placement_wants(present, content->slot, 2, member) && member != content->holders[0];
    }
    return n;
}

static void test_movement__counts_the_copies_that_members_would_have_to_fetch(void **)
{
    struct placement present, future;
    uint64_t expected = 0;

    begin(5);
    catalog_read(fixture.catalog, &txn);
    catalog_placement(&txn, &present);
    catalog_read_end(&txn);
    future = present;
    for (size_t i = 0; i < future.n; i++) {
        future.keys[i] = present.keys[(i + 2) % present.n]; /* Each takes another's place. */
    }
    for (unsigned slot = 0; slot < 30; slot++) {
        char name[16];
        const struct situation content = {name, {1 + slot % 5}, .slot = slot};

        snprintf(name, sizeof name, "%u", slot);
        content_run(&fixture, add_content, &content);
        expected += count_new_holders(&present, &future, &content);
    }
    content_run(&fixture, add_content, &(struct situation){"cold", {}, STORE_BUCKET});
    assert_true(expected > 0);
    assert_int_equal(READ(catalog_count_movement(&txn, &future, 2).bytes), expected * LARGE);
    fixture_end(&fixture);
}

/* --- damage ----------------------------------------------------------------------------------- */

/* Returns true if the function stops the node. It runs in a child process. */
static bool stops(void (*read_catalog)(void))
{
    pid_t child;
    int status;

    catalog_read(fixture.catalog, &txn);
    fflush(NULL);
    child = fork();
    assert_true(child >= 0);
    if (child == 0) {
        dup2(open("/dev/null", O_WRONLY), STDERR_FILENO);
        read_catalog();
        _exit(0);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    catalog_read_end(&txn);
    return WIFEXITED(status) && WEXITSTATUS(status) == EXIT_FAIL_STOP;
}

static void read_groups(void)
{
    (void)catalog_stored_bytes(&txn);
}

static void read_unfiled(void)
{
    struct buffer content = fixture_command();

    (void)catalog_unfiled_read(&txn, &layer, &content);
    buffer_release(&content);
}

/* Flip the lowest bit of the first record: of its number of holders, or of its content. */
static void flip_first(enum table table)
{
    catalog_read(fixture.catalog, &txn);
    TABLE_FOR_EACH (row, &txn, table) {
        fixture_flip_bit(table == TABLE_HOLDER_SETS ? row.key.data + 3 : row.value.data, 0);
        break;
    }
    catalog_read_end(&txn);
}

static void test_damage__stops_the_node_before_it_counts_or_serves_a_wrong_copy(void **)
{
    static const struct {
        const char *name;
        enum table table;
        void (*read_catalog)(void);
    } rows[] = {{"a group", TABLE_HOLDER_SETS, read_groups},
                {"unfiled content", TABLE_UNFILED, read_unfiled}};

    begin(3);
    push_unfiled();
    site_hold(&fixture, 1, &layer, true);
    for (size_t i = 0; i < COUNT(rows); i++) {
        EXPECT(rows[i].name, stops(rows[i].read_catalog), false);
        flip_first(rows[i].table);
        EXPECT(rows[i].name, stops(rows[i].read_catalog), true);
        flip_first(rows[i].table);
    }
    fixture_end(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_copy__may_go_only_for_copies_that_are_recorded_and_were_read),
        cmocka_unit_test(test_copy__of_a_former_member_neither_counts_nor_needs_a_substitute),
        cmocka_unit_test(test_wanted_copies__are_fewer_for_cold_content_and_small_settings),
        cmocka_unit_test(test_claim__is_void_if_its_own_member_released_the_copy_later),
        cmocka_unit_test(test_claim__stays_void_when_another_member_that_released_leaves),
        cmocka_unit_test(test_claim__records_no_former_member_wherever_it_is_listed),
        cmocka_unit_test(test_holders__never_exceed_their_limit),
        cmocka_unit_test(test_proof__stays_with_the_member_that_gave_it),
        cmocka_unit_test(test_report__changes_the_groups_only_if_it_is_news),
        cmocka_unit_test(test_count__tells_missing_copies_from_misplaced_ones),
        cmocka_unit_test(test_repair__is_owed_only_while_a_member_with_a_copy_is_there),
        cmocka_unit_test(test_unfiled_content__is_listed_and_left_out_of_the_repair),
        cmocka_unit_test(test_site__lacks_what_exists_only_elsewhere),
        cmocka_unit_test(test_proof__counts_while_it_is_recent_and_from_the_active_site),
        cmocka_unit_test(test_site__reports_the_oldest_missing_content_in_any_slot),
        cmocka_unit_test(test_movement__counts_the_copies_that_members_would_have_to_fetch),
        cmocka_unit_test(test_damage__stops_the_node_before_it_counts_or_serves_a_wrong_copy),
    };

    return cmocka_run_group_tests_name("store/copy_counts", tests, NULL, NULL);
}
