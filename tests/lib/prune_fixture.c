#include "tests/lib/prune_fixture.h"

enum error keep_history(struct catalog_fixture *fixture, uint64_t audit_ms, uint64_t tags_ms,
                        uint64_t promotions_ms)
{
    const struct history_lifetimes change = {{audit_ms, tags_ms, promotions_ms}};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_history_lifetimes_put(&command, &id, text_of("admin"), &change);
    return fixture_apply(fixture, &command);
}

uint64_t prune_at(struct catalog_fixture *fixture, uint64_t by_ms, const struct prune_place *place)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    uint64_t n_pruned = 0;

    command_history_prune(&command, &id, text_of("caisson"), by_ms, place);
    assert_int_equal(fixture_apply(fixture, &command), OK);
    assert_int_equal(prune_result_read(fixture->result.body, &n_pruned), OK);
    assert_in_range(n_pruned, 0, PRUNE_WORK_MAX);
    return n_pruned;
}

uint64_t prune_all(struct catalog_fixture *fixture)
{
    const uint64_t by_ms = fixture->time_ms;
    enum prune_search result = PRUNE_LATER;
    struct prune_place place = {};
    struct catalog_txn txn;
    uint64_t all = 0;

    while (result != PRUNE_END) {
        catalog_read(fixture->catalog, &txn);
        result = prune_search(&txn, by_ms, &place);
        catalog_read_end(&txn);
        if (result == PRUNE_FOUND) {
            uint64_t n_pruned = prune_at(fixture, by_ms, &place);

            assert_int_not_equal(n_pruned, 0); /* Both judge alike. */
            all += n_pruned;
        }
    }
    return all;
}
