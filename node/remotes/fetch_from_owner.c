/* Asks one member after another (node/download/owner_order.h), until one gives an answer that
 * counts for the cluster: GET /internal/v1/remote/answers/{question}, or a direct lookup if the
 * member is this node. A member that cannot be reached, or has trouble of its own, passes the turn
 * to the next. Only this node moves the lookup on, and it asks each member once, so it cannot go in
 * circles. */

#include "node/remotes/fetch_from_owner.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/escape.h"
#include "base/memory.h"
#include "node/core/log_time.h"
#include "node/core/peers/peers.h"
#include "node/core/peers/request.h"
#include "node/core/worker.h"
#include "node/download/owner_order.h"
#include "node/download/private.h"
#include "node/http/error.h"
#include "node/http/error_reason.h"
#include "node/remotes/answer.h"
#include "node/remotes/ask.h"
#include "node/remotes/lookups.h"
#include "node/remotes/private.h"
#include "node/remotes/troubles.h"
#include "store/catalog/members.h"
#include "store/catalog/placement.h"

#include <stdlib.h>

/* The fetch owner answers sooner, unless its upstream takes long to send a manifest. */
constexpr unsigned FETCH_OWNER_IDLE_MS = 60000;
constexpr unsigned LISTING_IDLE_MS =
    600000; /* A list of repositories can have thousands of pages. */
/* After this time, two members with trouble are enough: an upstream that hangs for everybody must
 * not cost a timeout for each member. */
constexpr unsigned PATIENCE_MS = 20000;

struct owner_fetch {
    struct lookup *lookup;
    struct peer_request request;
    struct remote_ask ask; /* Used if this node turns out to be the fetch owner. */
    struct buffer bytes;
    uint64_t fetch_owners[MEMBERS_MAX];
    size_t n, next;
    uint64_t started_ms, asked_ms; /* When the first and the current member were asked. */
    struct troubles troubles;
    bool is_asking, is_canceled;
};

static void fetch_over(struct owner_fetch *fetch, struct remote_answer *answer_taken)
{
    struct lookup *lookup = fetch->lookup;
    struct remotes *remotes = lookup->remotes;

    if (answer_taken->error == OK && answer_taken->warning[0] == '\0') {
        lookup->confirmed_ms = agreed_time_ms(remotes->home);
    }
    buffer_release(&fetch->bytes);
    troubles_release(&fetch->troubles);
    free(fetch);
    lookup_answer(lookup, answer_taken);
    remotes_end(remotes);
}

static void ask_next(struct owner_fetch *fetch);

static void pass_on(struct owner_fetch *fetch)
{
    bool is_late = fetch->troubles.n >= 2 && clock_monotonic_ms() - fetch->started_ms > PATIENCE_MS;

    if (!fetch->is_canceled && !is_late && fetch->next < fetch->n) {
        ask_next(fetch);
    } else if (fetch->troubles.n > 0) {
        fetch_over(fetch, troubles_answer(&fetch->troubles, fetch->lookup->remotes->home->peers));
    } else { /* This node has not been asked yet, so the fetch was canceled. */
        fetch_over(fetch, remote_answer_fail(ERROR_UNAVAILABLE,
                                             &(struct reason){"this node is stopping"}, 1));
    }
}

static void take_answer(struct owner_fetch *fetch, struct remote_answer *answer_taken)
{
    struct owner_order *order = fetch->lookup->remotes->downloads->order;
    const char *repository = fetch->lookup->repository;
    uint64_t member = fetch->fetch_owners[fetch->next - 1];

    if (!answer_taken->is_local) {
        owner_order_note_answer(order, repository, member);
        fetch_over(fetch, answer_taken);
        return;
    }
    owner_order_note_trouble(order, repository, member, clock_monotonic_ms() - fetch->asked_ms);
    troubles_add(&fetch->troubles, member, answer_taken);
    pass_on(fetch);
}

static void fetch_owner_piece(struct peer_request *request, struct bytes piece)
{
    struct owner_fetch *fetch = container_of(request, struct owner_fetch, request);

    buffer_append(&fetch->bytes, piece);
}

/* The code that the owner had set in the reason of a failed lookup. A general one is left out, as
 * it is at the owner, because the caller may answer with another error. */
static enum reason_code specific_reason(const struct peer_request *request,
                                        const struct remote_answer *answer)
{
    struct oci_error general = oci_error_of(answer->error, true);
    enum reason_code reason =
        reason_code_parse(bytes_of_string(peer_answer_header(request, REASON_HEADER)));

    return reason != general.reason ? reason : REASON_NONE;
}

static void fetch_owner_done(struct peer_request *request, enum error error, const struct reason *)
{
    struct owner_fetch *fetch = container_of(request, struct owner_fetch, request);
    struct remote_answer *answer;

    fetch->is_asking = false;
    if (error == OK && peer_status(request) == 200 && buffer_status(&fetch->bytes) == OK &&
        remote_answer_read(buffer_view(&fetch->bytes), &answer) == OK) {
        answer->why.code = answer->error != OK ? specific_reason(request, answer) : REASON_NONE;
        remote_answer_set_standing(answer, peer_answer_header(request, REMOTE_STANDING_HEADER));
        take_answer(fetch, answer);
    } else {
        pass_on(fetch);
    }
}

/* Handle the answer of this node's own lookup to the upstream. */
static void own_answer(struct remote_ask *ask, const struct remote_answer *answer, uint64_t age_ms)
{
    struct owner_fetch *fetch = container_of(ask, struct owner_fetch, ask);
    struct remote_answer *copy = NULL;
    struct buffer bytes;

    buffer_init(&bytes, REMOTE_ANSWER_MAX + 4096);
    remote_answer_write(&bytes, answer, age_ms);
    if (remote_answer_read(buffer_view(&bytes), &copy) != OK) {
        copy = remote_answer_fail(ERROR_UNAVAILABLE, &(struct reason){"the response is too long"},
                                  REMOTE_RETRY_S);
    } else {
        copy->why.code = answer->why.code;
        remote_answer_set_standing(copy, remote_answer_standing(answer));
    }
    buffer_release(&bytes);
    take_answer(fetch, copy);
}

static void target_of(const struct lookup *lookup, struct buffer *out)
{
    buffer_print(out,
                 "/internal/v1/remote/answers/%s?repository=", remote_lookup_name(lookup->kind));
    escape_append(out, bytes_of_string(lookup->repository));
    buffer_append_string(out, "&reference=");
    escape_append(out, bytes_of_string(lookup->reference));
    if (lookup->must_revalidate) {
        buffer_append_string(out, "&again=1");
    }
    if (lookup->is_patient) {
        buffer_append_string(out, "&fresh=1");
    }
}

static void ask_next(struct owner_fetch *fetch)
{
    static const struct peer_events events = {.piece = fetch_owner_piece, .done = fetch_owner_done};
    const struct lookup *lookup = fetch->lookup;
    struct worker *home = lookup->remotes->home;
    uint64_t fetch_owner = fetch->fetch_owners[fetch->next++];
    struct buffer target;

    PRE(fetch->next <= fetch->n);
    fetch->asked_ms = clock_monotonic_ms();
    if (fetch_owner == peers_self(home->peers)) {
        remote_ask(home, &fetch->ask, lookup->kind, bytes_of_string(lookup->repository),
                   bytes_of_string(lookup->reference),
                   REMOTE_ASK_DIRECT | (lookup->must_revalidate ? REMOTE_ASK_REVALIDATE : 0) |
                       (lookup->is_patient ? REMOTE_ASK_FRESH : 0),
                   own_answer);
        return;
    }
    buffer_init(&target, 4096);
    target_of(lookup, &target);
    buffer_clear(&fetch->bytes);
    peer_request_init(&fetch->request, fetch_owner, "GET", buffer_string(&target), &events);
    fetch->request.idle_ms = lookup->kind == REMOTE_ASK_REPOSITORIES ? LISTING_IDLE_MS
                                                                     : FETCH_OWNER_IDLE_MS;
    fetch->is_asking = true;
    peer_request_start(home->peers, &fetch->request);
    buffer_release(&target);
}

void fetch_from_owner(struct lookup *lookup)
{
    /* A manifest must be fetched by the member that has just answered for its tag, which records
     * both. */
    const struct owner_request request = {
        .repository = lookup->repository,
        .slot = placement_slot(bytes_of_string(lookup->repository)),
        .is_unshared = !remote_lookup_is_shared(lookup->kind),
        .is_no_trial = lookup->kind == REMOTE_ASK_MANIFEST};
    struct owner_fetch *fetch = memory_zero(sizeof *fetch);

    fetch->lookup = lookup;
    lookup->fetch = fetch;
    buffer_init(&fetch->bytes, REMOTE_ANSWER_MAX + 4096);
    fetch->n = owner_order_of(lookup->remotes->downloads->order, &request, fetch->fetch_owners);
    fetch->started_ms = clock_monotonic_ms();
    remotes_begin(lookup->remotes);
    ask_next(fetch);
}

void fetch_from_owner_cancel(struct lookup *lookup)
{
    struct owner_fetch *fetch = lookup->fetch;

    fetch->is_canceled = true;
    if (fetch->is_asking) { /* Otherwise this node's own lookup is canceled. */
        peer_cancel(&fetch->request);
    }
}
