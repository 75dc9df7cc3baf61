#include "node/api/content/gc_release.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/pack.h"
#include "node/api/operation.h"
#include "node/core/peers/peers.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "node/http/dry_run.h"
#include "node/http/exchange.h"
#include "node/http/handler/ask_members.h"
#include "node/http/handler/fresh.h"
#include "node/http/response.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/awaited.h"
#include "store/catalog/content/collection.h"
#include "store/catalog/content/content.h"
#include "store/catalog/content/grace.h"
#include "store/catalog/content/slow_pushes.h"
#include "store/catalog/content/untagged.h"
#include "store/catalog/table.h"

#include <stdlib.h>

#define AWAITED_PATH "/internal/v1/awaited"
constexpr size_t ANSWER_MAX = 1 + AWAITED_LIST_MAX;

/* --- one member's answer ---------------------------------------------------------------------- */

/* Could a release let content go that a push relies on? */
static bool is_endangered(struct catalog_txn *txn, const struct awaited_entry *entry,
                          uint64_t since_ms)
{
    const struct content_name *name = &entry->name;

    return (entry->noted_ms > since_ms ||
            slow_push_relies_on(txn, name->repository, entry->noted_ms, catalog_last_stamp(txn))) &&
           (catalog_grace_is_of_deletion(txn, name->repository, &name->digest) ||
            (untagged_since(txn, name->repository, &name->digest) != 0 &&
             reference_count(txn, name->repository, &name->digest) == 0));
}

/* Initializes out, which the caller releases. */
static void answer_make(struct worker *worker, struct buffer *out)
{
    uint64_t uptime_ms = clock_monotonic_ms() - worker->self->started_ms, now_ms, since_ms;
    struct collection_setting setting;
    struct awaited_entry entry;
    struct catalog_txn txn;
    struct unpacker in;
    struct buffer all;
    bool is_complete;

    buffer_init(&all, AWAITED_LIST_MAX);
    buffer_init(out, ANSWER_MAX);
    catalog_read(worker->catalog, &txn);
    catalog_collection_setting(&txn, &setting);
    now_ms = catalog_last_stamp(&txn);
    since_ms = now_ms > setting.grace_ms ? now_ms - setting.grace_ms : 0;
    is_complete = awaited_list(&txn, since_ms, &all);
    CHECK(buffer_status(&all) == OK);
    pack_bool(out, is_complete && uptime_ms >= setting.grace_ms);
    unpack_start(&in, buffer_view(&all));
    while (awaited_next(&in, &entry)) {
        if (is_endangered(&txn, &entry, since_ms)) {
            pack_array(out, 2);
            pack_string(out, entry.name.repository);
            pack_digest(out, &entry.name.digest);
        }
    }
    catalog_read_end(&txn);
    buffer_release(&all);
}

static void answer_peer(struct exchange *exchange)
{
    struct buffer answer;

    answer_make(exchange_worker(exchange), &answer);
    exchange_answer(exchange, 200, "application/octet-stream", buffer_view(&answer));
    buffer_release(&answer);
}

static void get_for_peer(struct exchange *exchange)
{
    exchange_read_fresh(exchange, FRESH_LATEST, answer_peer);
}

/* --- asking all members ----------------------------------------------------------------------- */

/* The state of a request. */
struct release {
    bool has_stamp;       /* The empty entry was written. */
    uint64_t as_of_ms;    /* A stamp that all answers cover; 0: the members were not asked yet. */
    struct buffer names;  /* From all answers. */
    struct unpacker left; /* The names that have not been renewed yet. */
    unsigned n_unknown;
};

static void release_free(void *state)
{
    buffer_release(&((struct release *)state)->names);
}

static void take_names(struct release *release, struct bytes text)
{
    struct unpacker in;
    bool is_complete;

    unpack_start(&in, text);
    is_complete = unpack_bool(&in);
    release->n_unknown += !is_complete;
    while (unpack_status(&in) == OK && unpack_end(&in) != OK) {
        buffer_append(&release->names, unpack_raw(&in));
    }
}

static void member_answered(struct exchange *exchange, const struct member_answer *answer)
{
    take_names(api_call_of(exchange)->state, answer->text);
}

static void all_answered(struct exchange *exchange)
{
    struct api_call *call = api_call_of(exchange);
    struct release *release = call->state;
    struct buffer answer;

    answer_make(call->worker, &answer);
    take_names(release, buffer_view(&answer));
    buffer_release(&answer);
    CHECK(buffer_status(&release->names) == OK);
    unpack_start(&release->left, buffer_view(&release->names));
    api_resume(call);
}

static void ask_all(struct api_call *call)
{
    struct release *release = call->state;

    buffer_init(&release->names, (PEERS_MAX + 1) * ANSWER_MAX);
    ask_members(call->exchange, &(struct ask_members){.target = AWAITED_PATH,
                                                      .answer_max = ANSWER_MAX,
                                                      .answered = member_answered,
                                                      .done = all_answered});
}

/* --- the commands ----------------------------------------------------------------------------- */

static void renew_some(struct api_call *call, struct release *release)
{
    struct content_name *names = memory_zero_array(GRACE_RENEW_MAX, sizeof *names);
    size_t n = 0;

    while (n < GRACE_RENEW_MAX && unpack_end(&release->left) != OK &&
           content_name_unpack(&release->left, &names[n])) {
        n++;
    }
    command_grace_renew(call->command, call->id, call->actor, names, n);
    call->has_more = true;
    free(names);
}

static enum error release_post(struct api_call *call)
{
    struct release *release = call->state;

    if (exchange_is_dry_run(call->exchange)) {
        /* This ends no wait, but the caller learns whether a release would be accepted. */
        command_collection_release(call->command, call->id, call->actor, 0);
    } else if (!release->has_stamp) {
        /* The last stamp of an idle log may be hours old, and the collector trusts only a recent
         * release (node/content/upkeep/collector.c). An empty entry provides a new stamp. */
        command_grace_renew(call->command, call->id, call->actor, NULL, 0);
        release->has_stamp = call->has_more = true;
    } else if (release->as_of_ms == 0) {
        release->as_of_ms = catalog_last_stamp(call->txn);
        call->wait = ask_all;
    } else if (unpack_status(&release->left) != OK) {
        return fail(call->why, ERROR_UNAVAILABLE,
                    "nothing was released, because a node sent a malformed list of running pushes");
    } else if (unpack_end(&release->left) != OK) {
        renew_some(call, release);
    } else {
        command_collection_release(call->command, call->id, call->actor, release->as_of_ms);
        call->answer = json_pack("{s:i}", "unknown_nodes", (int)release->n_unknown);
    }
    return OK;
}

const struct route routes_gc_release[] = {
    API_ROUTE(HTTP_POST_, "/api/v1/gc/release", ACCESS_ADMIN, .change = release_post,
              .reads_first = true, .waits_for_all = true, .state_size = sizeof(struct release),
              .state_release = release_free),
    {},
};

const struct route routes_gc_release_of_peers[] = {
    ROUTE(HTTP_GET_, AWAITED_PATH, ACCESS_PEER, get_for_peer),
    {},
};
