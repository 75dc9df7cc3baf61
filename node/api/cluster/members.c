#include "node/api/cluster/cluster.h"

#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/hex.h"
#include "base/json.h"
#include "base/log.h"
#include "node/api/operation.h"
#include "node/cluster/member_proof.h"
#include "node/content/removal_check.h"
#include "node/core/control/control.h"
#include "node/core/route.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "node/http/dry_run.h"
#include "node/http/exchange.h"
#include "node/http/handler/forward.h"
#include "node/http/handler/long_poll.h"
#include "node/http/response.h"
#include "raft/consensus.h"
#include "store/catalog/access/joining.h"
#include "store/catalog/access/keys.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/copy_rule.h"
#include "store/catalog/content/replication.h"
#include "store/catalog/departure.h"
#include "store/catalog/level.h"
#include "store/catalog/members.h"
#include "store/catalog/table.h"

#include <inttypes.h>
#include <stdio.h>

/* While content depends on the member, a removal looks again every LOOK_MS, until there has been no
 * progress for PATIENCE_MS. */
constexpr unsigned LOOK_MS = 200;
constexpr unsigned PATIENCE_MS = 10000;
constexpr unsigned RECENT_MAX = 1000; /* The most blobs whose age a dry run examines. */

/* The state of a request. */
struct removal {
    uint64_t member;
    char name[64];
    /* Members that had left when the check began. Apply refuses the removal if another one has left
     * since, because its copies may have been counted. */
    uint64_t n_left;
    uint64_t began_ms;    /* The log's newest stamp when the request began. */
    bool is_announced;    /* This request has proposed member.depart. */
    uint64_t n_least;     /* The fewest blobs that have depended on the member in this wait. */
    uint64_t progress_ms; /* When that number last fell, by the monotonic clock; 0: no wait. */
    bool is_resting;
    bool is_abandoned; /* The client has hung up, or this node stops. */
    uint64_t checked;  /* The member whose content was checked, with this result; 0: none yet. */
    enum error check_error;
    struct reason check_why;
};

bool member_find(struct catalog_txn *txn, struct bytes wanted, struct member_record *out)
{
    struct member_record member;

    MEMBER_FOR_EACH (member, txn) {
        char id[17];

        snprintf(id, sizeof id, "%016" PRIx64, member.id);
        if (bytes_equal_string(wanted, id) || bytes_equal(wanted, member.name)) {
            *out = member;
            return true;
        }
    }
    return false;
}

enum error member_of_call(struct api_call *call, struct member_record *out)
{
    if (!member_find(call->txn, call->name, out)) {
        return fail(call->why, ERROR_NOT_FOUND,
                    "no node is named \"" BYTES_FMT "\": `caisson cluster status` lists the nodes",
                    BYTES_ARG(call->name));
    }
    return OK;
}

bool member_route(struct exchange *exchange, struct bytes wanted)
{
    struct worker *worker = exchange_worker(exchange);
    struct member_record member;
    struct catalog_txn txn;
    uint64_t id;

    catalog_read(worker->catalog, &txn);
    id = member_find(&txn, wanted, &member) ? member.id : 0;
    catalog_read_end(&txn);
    if (id == worker->self->id) {
        return true;
    }
    if (id == 0 || exchange_is_internal(exchange)) {
        exchange_fail(exchange, ERROR_NOT_FOUND,
                      &(struct reason){"there is no such node: see `caisson node list`"});
    } else {
        proxy_to_member(exchange, id);
    }
    return false;
}

/* --- checks ----------------------------------------------------------------------------------- */

/* The log's roles follow the catalog a moment later, so a member counts only if it votes in both.
 */
enum error member_check_quorum(struct api_call *call, const struct member_record *member,
                               bool will_vote)
{
    unsigned n_voters = 0, n_reachable = 0;
    struct member_record record;
    struct consensus_status log;
    bool is_voter = false;

    control_status(call->worker->control, &log);
    for (size_t i = 0; i < log.n_members; i++) {
        const struct member_status *status = &log.members[i];
        uint64_t id = status->member.id;
        bool votes = status->role == MEMBER_VOTER;

        if (id == member->id) {
            is_voter = votes;
            votes = will_vote;
        } else if (catalog_member(call->txn, id, &record) != OK ||
                   !member_should_vote(&record.labels)) {
            votes = false;
        }
        n_voters += votes;
        n_reachable += votes && (id == log.id || status->connected);
    }
    if (is_voter == will_vote || n_reachable > n_voters / 2) {
        return OK;
    }
    return fail(call->why, ERROR_BUSY,
                "%s " BYTES_FMT
                " there would be %u voting nodes, and this node reaches %u of them: "
                "no quorum. Start the other nodes or add voting nodes first",
                will_vote ? "with" : "without", BYTES_ARG(member->name), n_voters, n_reachable);
}

/* The blobs that have too few other copies in the records. A dry run does not keep pushes from
 * relying on the member, so it leaves out what they have added since it began. */
static uint64_t count_depending(struct api_call *call, const struct removal *removal,
                                unsigned others)
{
    uint64_t n = catalog_count_depending(call->txn, removal->member, others);

    if (exchange_is_dry_run(call->exchange) && n <= RECENT_MAX) {
        n -= catalog_count_depending_since(call->txn, removal->member, others, removal->began_ms);
    }
    return n;
}

/* Are enough other members up to hold the content? */
static bool can_be_copied(struct api_call *call, const struct removal *removal, unsigned others)
{
    struct consensus_status log;
    struct member_record member;
    unsigned n_up = 0;

    control_status(call->worker->control, &log);
    MEMBER_FOR_EACH (member, call->txn) {
        n_up += member.id != removal->member &&
                (member.id == log.id || consensus_is_connected(&log, member.id));
    }
    return n_up >= others;
}

/* Returns LOOK_MS at the first call, and resumes the request at the second. */
static unsigned rest_look(struct exchange *exchange, bool is_over)
{
    struct api_call *call = api_call_of(exchange);
    struct removal *removal = call->state;

    removal->is_abandoned = is_over;
    removal->is_resting = !removal->is_resting;
    if (removal->is_resting) {
        return LOOK_MS;
    }
    api_resume(call);
    return 0;
}

static void rest(struct api_call *call)
{
    long_poll(call->exchange, rest_look);
}

/* What the records already speak against needs no reading of copies. This also sees copies that
 * were lost while others were being read. OK with call->wait: the repair is still making copies. */
static enum error check_records(struct api_call *call, struct removal *removal)
{
    /* Below the floor, more copies are made only after this removal has raised the level. */
    unsigned others = catalog_floor_check(call->txn, NULL) == OK
                          ? catalog_others_needed(call->txn, removal->member)
                          : 1;
    uint64_t n = count_depending(call, removal, others), now = clock_monotonic_ms();

    if (n == 0) {
        removal->progress_ms = 0;
        return OK;
    }
    if (removal->progress_ms == 0 || n < removal->n_least) {
        removal->n_least = n;
        removal->progress_ms = now;
    }
    if (now - removal->progress_ms < PATIENCE_MS && !removal->is_abandoned &&
        can_be_copied(call, removal, others)) {
        call->wait = rest;
        return OK;
    }
    return fail(
        call->why, ERROR_BUSY,
        "without %s, %" PRIu64
        " blob%s would be on fewer than %u nodes, and could be lost: wait until they are copied "
        "(under_replicated of `caisson cluster status`), or use --force (lose_data=true)",
        removal->name, n, n == 1 ? "" : "s", others);
}

static bool is_check_wanted(void *data)
{
    const struct api_call *call = data;

    return !exchange_is_gone(call->exchange) && !self_is_stopping(call->worker->self);
}

static void copies_checked_cb(void *data, enum error error, const struct reason *why)
{
    struct api_call *call = data;
    struct removal *removal = call->state;

    removal->checked = removal->member;
    removal->check_error = error;
    removal->check_why = *why;
    api_resume(call);
}

static void check_copies(struct api_call *call)
{
    const struct removal *removal = call->state;
    struct consensus_status log;
    bool is_down;

    control_status(call->worker->control, &log);
    is_down = removal->member != log.id && !consensus_is_connected(&log, removal->member);
    removal_check_start(&(struct removal_check_options){.worker = call->worker,
                                                        .member = removal->member,
                                                        .is_down = is_down,
                                                        .until_ms = removal->began_ms,
                                                        .is_wanted = is_check_wanted,
                                                        .cb = copies_checked_cb,
                                                        .data = call});
}

/* OK with call->starts_again or call->wait: it is not decided yet. */
static enum error check_content(struct api_call *call, struct removal *removal)
{
    enum error error;

    /* Below the floor, no push can come to rely on the member. */
    if (!removal->is_announced && !exchange_is_dry_run(call->exchange) &&
        catalog_floor_check(call->txn, NULL) == OK) {
        command_member_depart(call->command, call->id, call->actor, removal->member);
        removal->is_announced = call->starts_again = true;
        return OK;
    }
    error = check_records(call, removal);
    if (error != OK || call->wait != NULL) {
        return error;
    }
    if (removal->checked != removal->member) {
        call->wait = check_copies;
        return OK;
    }
    if (removal->check_error == ERROR_BUSY) {
        return fail(
            call->why, ERROR_BUSY,
            "without %s, %.380s: try again when they are repaired, or use --force (lose_data=true)",
            removal->name, removal->check_why.text);
    }
    return removal->check_error == OK
               ? OK
               : fail(call->why, ERROR_UNAVAILABLE, "%.380s: try again", removal->check_why.text);
}

/* --- removal ---------------------------------------------------------------------------------- */

static enum error member_delete(struct api_call *call)
{
    struct removal *removal = call->state;
    struct member_record member;
    enum error error = member_of_call(call, &member);

    if (error != OK) {
        return error;
    }
    if (removal->member != member.id) {
        *removal = (struct removal){.member = member.id, .began_ms = catalog_last_stamp(call->txn)};
    }
    snprintf(removal->name, sizeof removal->name, BYTES_FMT, BYTES_ARG(member.name));
    error = member_check_quorum(call, &member, false);
    if (removal->checked != member.id) {
        removal->n_left = catalog_members_left(call->txn);
    }
    if (error == OK && !bytes_equal_string(api_query(call, "lose_data"), "true")) {
        error = check_content(call, removal);
    }
    if (error == OK && call->wait == NULL && !call->starts_again) {
        command_member_remove(call->command, call->id, call->actor, member.id, removal->n_left);
    }
    return error;
}

static enum error removal_view(struct api_call *call)
{
    const struct removal *removal = call->state;

    LOG_INFO("node %016" PRIx64 " (%s) was removed", removal->member, removal->name);
    call->answer = json_pack("{s:o, s:s}", "removed", json_sprintf("%016" PRIx64, removal->member),
                             "name", removal->name);
    return OK;
}

/* --- proof of membership (node/cluster/member_proof.h) ---------------------------------------- */

static json_t *client_addresses(struct catalog_txn *txn)
{
    json_t *addresses = json_array();
    struct member_record member;

    MEMBER_FOR_EACH (member, txn) {
        json_array_append_new(addresses, json_of_text(member.client_address));
    }
    return addresses;
}

static enum error proof_view(struct api_call *call)
{
    uint8_t prefix[MEMBER_PROOF_KEY_SIZE], nonce[MEMBER_PROOF_NONCE_SIZE];
    struct member_record self;
    struct login_key key;

    if (!hex_parse(api_query(call, "key"), prefix, sizeof prefix) ||
        !hex_parse(api_query(call, "nonce"), nonce, sizeof nonce)) {
        return fail(call->why, ERROR_INVALID, "key needs %zu hex digits, and nonce %zu",
                    2 * sizeof prefix, 2 * sizeof nonce);
    }
    if (catalog_key_starting(call->txn, bytes_of(prefix, sizeof prefix), &key) != OK) {
        return fail(call->why, ERROR_NOT_FOUND, "this cluster has no such key");
    }
    if (catalog_member(call->txn, call->worker->self->id, &self) != OK) {
        return fail(call->why, ERROR_UNAVAILABLE, "this node is not a member");
    }
    exchange_set_header(call->exchange, "Cache-Control", "no-store");
    call->answer = json_pack("{s:o, s:o, s:s}", "address", json_of_text(self.client_address),
                             "members", client_addresses(call->txn), "cluster",
                             call->worker->self->cluster);
    return member_proof_add(call->answer, key.hash, api_query(call, "nonce"))
               ? OK
               : fail(call->why, ERROR_UNAVAILABLE, "a node's address is not a string");
}

const struct route routes_members[] = {
    API_ROUTE(HTTP_GET_ | HTTP_HEAD_, "/api/v1/cluster/proof", ACCESS_PUBLIC, .view = proof_view),
    API_ROUTE(HTTP_DELETE_, "/api/v1/cluster/members/{member}", ACCESS_ADMIN,
              .state_size = sizeof(struct removal), .change = member_delete, .reads_first = true,
              .view = removal_view, .status = 202, .as_conflict = ERROR_BUSY),
    {},
};
