#include "tests/lib/site_fixture.h"

#include <string.h>

enum error site_join_only(struct catalog_fixture *fixture, uint64_t id, struct label_change labels)
{
    struct member_record member = {.id = id, .raft_address = text_of("127.0.0.1:1")};
    struct command_id command_id = fixture_id(fixture);
    struct buffer command = fixture_command();
    char name[16];

    snprintf(name, sizeof name, "node-%u", (unsigned)(id % 100));
    member.name = text_of(name);
    command_member_put(&command, &command_id, text_of("node/x"), &member, BYTES_NONE, &labels);
    return fixture_apply(fixture, &command);
}

static unsigned level_of(struct catalog_fixture *fixture)
{
    struct catalog_txn txn;
    unsigned level;

    catalog_read(fixture->catalog, &txn);
    level = catalog_level(&txn);
    catalog_read_end(&txn);
    return level;
}

void site_join(struct catalog_fixture *fixture, uint64_t id, struct label_change labels)
{
    struct command_id command_id = fixture_id(fixture);
    struct buffer command = fixture_command();

    assert_int_equal(site_join_only(fixture, id, labels), OK);
    command_member_announce(&command, &command_id, text_of("node/x"), id, level_of(fixture),
                            text_of("1.0"));
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

enum error site_update_member(struct catalog_fixture *fixture, uint64_t id,
                              struct label_change labels)
{
    struct command_id command_id = fixture_id(fixture);
    struct buffer command = fixture_command();

    command_member_update(&command, &command_id, text_of("admin"), id, &labels);
    return fixture_apply(fixture, &command);
}

enum error site_remove_member(struct catalog_fixture *fixture, uint64_t id)
{
    struct command_id command_id = fixture_id(fixture);
    struct buffer command = fixture_command();

    command_member_remove(&command, &command_id, text_of("admin"), id, UINT64_MAX);
    return fixture_apply(fixture, &command);
}

enum error site_create(struct catalog_fixture *fixture, const char *name, unsigned copies)
{
    struct command_id id = fixture_id(fixture);
    struct buffer command = fixture_command();

    command_site_put(&command, &id, text_of("admin"),
                     &(struct site_record){.name = text_of(name), .copies = copies});
    return fixture_apply(fixture, &command);
}

enum error site_switch_to(struct catalog_fixture *fixture, const char *name)
{
    struct command_id id = fixture_id(fixture);
    struct buffer command = fixture_command();

    command_site_switch_over(&command, &id, text_of("admin"), text_of(name));
    return fixture_apply(fixture, &command);
}

enum error site_push(struct catalog_fixture *fixture, const char *content, const uint64_t *holders,
                     size_t n)
{
    const struct digest digest = digest_of_text(content);
    struct command_id id = fixture_id(fixture);
    struct buffer command = fixture_command();

    command_blob_commit(&command, &id, text_of("ci"), text_of("dev/a"), &digest, strlen(content),
                        SITE_SLOT, holders, n, fixture->time_ms);
    return fixture_apply(fixture, &command);
}

void site_hold(struct catalog_fixture *fixture, uint64_t member, const struct digest *digest,
               bool is_present)
{
    struct command_id id = fixture_id(fixture);
    struct buffer command = fixture_command();

    command_blob_holders(&command, &id, member, digest, 1, is_present, fixture->time_ms);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}
