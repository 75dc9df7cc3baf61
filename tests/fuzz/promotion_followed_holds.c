/* Fuzz target: the list of holds that a followed site sends. Whatever it holds, the changes that
 * follow from it are commands that the log can take, and a malformed list changes nothing. */

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "promotion/holds/followed_holds.h"
#include "tests/lib/promotion_fixture.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void follow(const json_t *answer)
{
    const struct hold_follower follower = {"hub", "hub/web", 1};
    struct catalog_fixture fixture;
    struct catalog_txn txn;
    struct buffer changes;
    enum error error;

    shop_open(&fixture);
    buffer_init(&changes, HOLD_CHANGES_MAX * sizeof(struct hold_change));
    catalog_read(fixture.catalog, &txn);
    error = followed_holds_compare(&txn, &follower, answer, &changes, NULL);
    catalog_read_end(&txn);
    CHECK(buffer_status(&changes) == OK && (error != ERROR_INVALID || changes.size == 0));
    for (size_t at = 0; at < changes.size; at += sizeof(struct hold_change)) {
        struct buffer command = fixture_command();
        struct command_id id = fixture_id(&fixture);
        struct hold_change change;

        memcpy(&change, changes.data + at, sizeof change);
        command_hold_change(&command, &id, &follower, &change);
        CHECK(fixture_apply(&fixture, &command) == OK);
    }
    buffer_release(&changes);
    fixture_release(&fixture);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    json_t *answer;

    if (json_parse_foreign(bytes_of(data, size), size + 1, JSON_TOKENS_MAX, &answer, NULL) == OK) {
        follow(answer);
        json_decref(answer);
    }
    return 0;
}
