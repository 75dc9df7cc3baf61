#include "tests/lib/mirror_fixture.h"
#include "store/catalog/replay.h"

void mirror_fixture_init(struct catalog_fixture *fixture)
{
    fixture_init(fixture);
    fixture_set_level(fixture, LEVEL_6);
    assert_int_equal(put_remote(fixture, "hub", HUB_SETTINGS), OK);
}

enum error put_mirror(struct catalog_fixture *fixture, const char *name, const char *settings)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_mirror_put(&command, &id, text_of("ann"), text_of(name), text_of(settings));
    return fixture_apply(fixture, &command);
}

uint64_t mirror_revision(struct catalog_fixture *fixture, const char *name)
{
    struct mirror_record mirror;
    struct catalog_txn txn;
    uint64_t revision;

    catalog_read(fixture->catalog, &txn);
    assert_int_equal(catalog_mirror(&txn, text_of(name), &mirror), OK);
    revision = mirror.revision;
    catalog_read_end(&txn);
    return revision;
}

enum error record_sync(struct catalog_fixture *fixture, struct mirror_sync *sync)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    if (sync->revision == 0) {
        sync->revision = mirror_revision(fixture, "nightly");
    }
    sync->mirror = text_of("nightly");
    sync->as_of_ms = sync->began_ms;
    sync->trouble = sync->trouble.data != NULL ? sync->trouble : text_of("");
    command_mirror_synced(&command, &id, text_of("node/1"), sync);
    return fixture_apply(fixture, &command);
}
