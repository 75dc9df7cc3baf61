#include "node/core/control/announcer.h"

#include "base/address.h"
#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/log.h"
#include "node/core/build.h"
#include "node/core/control/command_tables.h"
#include "raft/consensus.h"
#include "store/catalog/access/joining.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/level.h"
#include "store/catalog/members.h"
#include "store/catalog/table.h"

#include <stdio.h>

constexpr int TRY_MS = 5000;   /* How long one attempt waits for a leader. */
constexpr int PAUSE_MS = 1000; /* Pause before the next attempt. */

/* 0.0.0.0 and [::] are valid to listen on, but useless to advertise. */
static bool is_anywhere(const char *text)
{
    return address_check(text, NULL) != OK || address_is_wildcard(text);
}

/* The version to announce, followed by a space and the commit if it is known. */
static struct bytes announced_version(char text[VERSION_MAX + 1])
{
    snprintf(text, VERSION_MAX + 1, "%s%s%s", program_version, build_commit[0] == '\0' ? "" : " ",
             build_commit);
    return bytes_of_string(text);
}

void announcer_init(struct announcer *announcer, struct consensus *consensus,
                    struct catalog *catalog, const struct own_member *self)
{
    *announcer = (struct announcer){.consensus = consensus, .catalog = catalog, .self = *self};
    if (is_anywhere(self->client_address)) {
        announcer->self.client_address = "";
    }
}

static void proposed_cb(struct proposal *proposal, enum error error, uint64_t index,
                        struct bytes result)
{
    struct announcer *announcer = proposal->data;
    struct command_result decoded;

    (void)index;
    announcer->is_proposing = false;
    announcer->not_before_ms = clock_monotonic_ms() + PAUSE_MS;
    if (error == OK && command_result_read(result, &decoded) == OK && decoded.error != OK) {
        LOG_WARN("this node could not be announced: %s", decoded.why.text);
    }
}

static struct bytes actor_of(struct bytes name, char text[ACTOR_MAX])
{
    snprintf(text, ACTOR_MAX, "node/" BYTES_FMT, BYTES_ARG(name));
    return bytes_of_string(text);
}

void announcer_pack(struct buffer *out, const struct catalog *catalog, uint64_t member,
                    struct bytes name)
{
    struct command_id id;
    char actor[ACTOR_MAX], version[VERSION_MAX + 1];

    command_id_make(&id);
    command_member_announce(out, &id, actor_of(name, actor), member, catalog_own_level(catalog),
                            announced_version(version));
}

/* Proposes the command, and releases it. */
static void submit(struct announcer *announcer, struct buffer *command)
{
    PRE(!announcer->is_proposing);
    announcer->is_proposing = true;
    announcer->proposal.data = announcer;
    consensus_propose(announcer->consensus, &announcer->proposal, buffer_view(command), TRY_MS,
                      proposed_cb);
    buffer_release(command);
}

/* Propose this member's version, or else its updated record. */
static void propose(struct announcer *announcer, const struct member_record *member,
                    bool is_version)
{
    struct command_id id;
    struct buffer command;
    char actor[ACTOR_MAX];

    buffer_init(&command, COMMAND_SIZE_MAX);
    if (is_version) {
        announcer_pack(&command, announcer->catalog, member->id, member->name);
    } else {
        command_id_make(&id);
        command_member_put(&command, &id, actor_of(member->name, actor), member, BYTES_NONE, NULL);
    }
    submit(announcer, &command);
}

static void correct_zone(struct announcer *announcer, const struct member_record *member)
{
    struct label_change change = {.has_zone = true};
    struct command_id id;
    struct buffer command;
    char actor[ACTOR_MAX];

    snprintf(change.zone, sizeof change.zone, "%s", announcer->self.zone);
    if (change.zone[0] == '\0' || bytes_equal_string(member->labels.zone, change.zone)) {
        return;
    }
    LOG_INFO("announcing that this node is in the zone %s", change.zone);
    command_id_make(&id);
    buffer_init(&command, COMMAND_SIZE_MAX);
    command_member_update(&command, &id, actor_of(member->name, actor), member->id, &change);
    submit(announcer, &command);
}

/* Update an address of the record; "" leaves it. True: it has changed. */
static bool correct(struct bytes *field, const char *address)
{
    if (address[0] == '\0' || bytes_equal_string(*field, address)) {
        return false;
    }
    *field = bytes_of_string(address);
    return true;
}

static bool correct_addresses(const struct announcer *announcer, struct member_record *member)
{
    bool has_moved = correct(&member->raft_address, announcer->self.raft_address);

    has_moved |= correct(&member->data_address, announcer->self.data_address);
    return correct(&member->client_address, announcer->self.client_address) || has_moved;
}

void announcer_tick(struct announcer *announcer)
{
    struct member_record member;
    struct catalog_txn txn;
    struct bytes version;
    char own[VERSION_MAX + 1];
    unsigned level = 0;
    bool is_told;

    if (announcer->is_proposing || clock_monotonic_ms() < announcer->not_before_ms) {
        return;
    }
    catalog_read(announcer->catalog, &txn);
    if (catalog_member(&txn, announcer->self.id, &member) == OK) {
        is_told = catalog_member_level(&txn, announcer->self.id, &level, &version) == OK &&
                  level == catalog_own_level(announcer->catalog) &&
                  bytes_equal(version, announced_version(own));
        if (!is_told) {
            propose(announcer, &member, true);
        } else if (catalog_level(&txn) < LEVEL_FLOOR) {
            /* Those levels may refuse host names and zones. */
        } else if (correct_addresses(announcer, &member)) {
            propose(announcer, &member, false);
        } else {
            correct_zone(announcer, &member);
        }
    }
    catalog_read_end(&txn);
}
