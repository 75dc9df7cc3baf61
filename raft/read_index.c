/* See read_index.h. Why a round is proof: voters that answer with our term after the read arrived
 * have not voted in a later one, and any later leader needs the vote of one of them. */

#include "raft/read_index.h"

#include "base/assert.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "base/list.h"
#include "base/random.h"
#include "raft/consensus.h"
#include "raft/core.h"
#include "raft/guard.h"
#include "raft/links/frame.h"
#include "raft/links/transport.h"
#include "raft/peer_message.h"

constexpr unsigned ANSWER_MS = 250; /* Ask again if there is no answer; see answer_ms(). */
constexpr unsigned RETRY_MS = 50;   /* The leader had no answer: pause before the next try. */

void reads_init(struct reads *reads)
{
    /* Answers to questions and rounds from before a restart may still arrive, but an answer given
     * before a read arrived proves nothing for it. */
    *reads = (struct reads){.nonce = random_u64() >> 1};
    list_init(&reads->waiting);
    list_init(&reads->round);
    list_init(&reads->asked);
    list_init(&reads->settled);
    list_init(&reads->applied);
}

static void finish(struct read_index *read, enum error error)
{
    list_remove(&read->link);
    /* May free the read. */
    read->cb(read, error, read->index);
}

static void move_all(struct list *from, struct list *to)
{
    while (!list_is_empty(from)) {
        struct list *link = from->next;

        list_remove(link);
        list_append(to, link);
    }
}

static void settle_all(struct reads *reads, struct list *from, uint64_t index)
{
    LIST_FOR_EACH (link, from) {
        container_of(link, struct read_index, link)->index = index;
    }
    move_all(from, &reads->settled);
}

/* --- rounds, at the leader ------------------------------------------------------------------- */

static void answer(struct consensus *consensus, const struct reads_asker *asker, enum error error,
                   uint64_t index)
{
    struct peer_message message = {.number = asker->number, .status = error, .index = index};

    (void)core_send(consensus, asker->from, FRAME_READ_INDEX_RESULT, &message);
}

static void answer_round(struct consensus *consensus, enum error error, uint64_t index)
{
    struct reads *reads = &consensus->reads;

    for (size_t i = 0; i < reads->n_round_askers; i++) {
        answer(consensus, &reads->round_askers[i], error, index);
    }
    reads->n_round_askers = 0;
}

static bool has_confirmed(const struct reads *reads, uint64_t id)
{
    for (size_t i = 0; i < reads->n_confirmed; i++) {
        if (reads->confirmed[i] == id) {
            return true;
        }
    }
    return false;
}

/* Are this member and that one a majority by themselves? */
static bool is_majority(const struct consensus *consensus, uint64_t id)
{
    return core_is_voter(consensus, consensus->id) && core_is_voter(consensus, id) &&
           core_voters(consensus) <= 3;
}

static void try_to_end_round(struct consensus *consensus)
{
    struct reads *reads = &consensus->reads;
    size_t votes = core_is_voter(consensus, consensus->id) ? 1 : 0;

    for (size_t i = 0; i < reads->n_confirmed; i++) {
        votes += core_is_voter(consensus, reads->confirmed[i]);
    }
    if (votes <= core_voters(consensus) / 2) {
        return;
    }
    FAILPOINT("read.after_round");
    reads->has_round = false;
    settle_all(reads, &reads->round, reads->round_index);
    answer_round(consensus, OK, reads->round_index);
    core_schedule(consensus);
}

static bool send_confirm(struct consensus *consensus, uint64_t id)
{
    const struct peer_message message = {.number = consensus->reads.nonce,
                                         .term = consensus->reads.round_term};

    return core_send(consensus, id, FRAME_CONFIRM, &message);
}

static void ask_all(struct consensus *consensus)
{
    struct reads *reads = &consensus->reads;
    const struct raft_configuration *configuration = &consensus->raft.configuration;

    reads->round_ms = reads->asked_all_ms = core_now(consensus);
    reads->quickest = 0;
    for (unsigned i = 0; i < configuration->n; i++) {
        const struct raft_server *server = &configuration->servers[i];

        if (server->role == RAFT_VOTER && server->id != consensus->id &&
            !has_confirmed(reads, server->id)) {
            (void)send_confirm(consensus, server->id);
        }
    }
}

/* Each message costs two members a turn of their loops, so ask no more voters than a majority
 * needs. */
static void ask_voters(struct consensus *consensus)
{
    struct reads *reads = &consensus->reads;
    uint64_t now = core_now(consensus);

    if (reads->quickest != 0 && now - reads->asked_all_ms < consensus->heartbeat_ms &&
        is_majority(consensus, reads->quickest) && send_confirm(consensus, reads->quickest)) {
        reads->round_ms = now;
    } else {
        ask_all(consensus);
    }
}

static void start_round(struct consensus *consensus)
{
    struct reads *reads = &consensus->reads;

    PRE(!reads->has_round && guard_is_ready(&consensus->guard));
    reads->has_round = true;
    reads->nonce++;
    reads->round_index = replay_committed(consensus);
    reads->round_term = consensus->raft.current_term;
    reads->n_confirmed = 0;
    move_all(&reads->waiting, &reads->round);
    memcpy(reads->round_askers, reads->askers, sizeof reads->askers);
    reads->n_round_askers = reads->n_askers;
    reads->n_askers = 0;
    FAILPOINT("read.before_round");
    ask_voters(consensus);
    try_to_end_round(consensus);
}

void reads_confirm(struct consensus *consensus, uint64_t from, const struct peer_message *message)
{
    struct peer_message reply = {.number = message->number, .term = consensus->raft.current_term};

    (void)core_send(consensus, from, FRAME_CONFIRM_RESULT, &reply);
}

void reads_confirmed(struct consensus *consensus, uint64_t from, const struct peer_message *message)
{
    struct reads *reads = &consensus->reads;

    if (!reads->has_round || message->number != reads->nonce ||
        message->term != reads->round_term || consensus->raft.current_term != reads->round_term ||
        consensus->raft.state != RAFT_LEADER || has_confirmed(reads, from) ||
        reads->n_confirmed == CONSENSUS_MEMBERS_MAX || !core_is_voter(consensus, from)) {
        return;
    }
    reads->confirmed[reads->n_confirmed++] = from;
    if (reads->quickest == 0) {
        reads->quickest = from;
    }
    try_to_end_round(consensus);
}

/* A question has the sender's term from after its reads arrived. If it is ours, and sender and
 * leader are a majority, the question itself confirms the leader, but only for these reads. */
static bool is_confirmed(const struct consensus *consensus, uint64_t from,
                         const struct peer_message *question)
{
    return guard_is_ready(&consensus->guard) && question->term == consensus->raft.current_term &&
           is_majority(consensus, from);
}

void reads_asked(struct consensus *consensus, uint64_t from, const struct peer_message *message)
{
    struct reads *reads = &consensus->reads;
    struct reads_asker asker = {.from = from, .number = message->number};

    if (consensus->raft.state != RAFT_LEADER || consensus->life != LIFE_RUNNING ||
        reads->n_askers == READS_ASKERS_MAX) {
        answer(consensus, &asker, ERROR_UNAVAILABLE, 0);
        return;
    }
    if (is_confirmed(consensus, from, message)) {
        answer(consensus, &asker, OK, replay_committed(consensus));
        return;
    }
    reads->askers[reads->n_askers++] = asker;
    core_schedule(consensus);
}

/* --- questions, elsewhere -------------------------------------------------------------------- */

static void ask_leader(struct consensus *consensus)
{
    struct reads *reads = &consensus->reads;
    uint64_t leader = core_leader(consensus), now = core_now(consensus);
    struct peer_message message = {.number = reads->nonce + 1,
                                   .term = consensus->raft.current_term};

    if (leader == 0 || leader == consensus->id || reads->question != 0 ||
        now < reads->not_before_ms) {
        return;
    }
    if (!core_send(consensus, leader, FRAME_READ_INDEX, &message)) {
        reads->not_before_ms = now + RETRY_MS;
        return;
    }
    reads->question = ++reads->nonce;
    reads->question_ms = now;
    move_all(&reads->waiting, &reads->asked);
}

static void forget_question(struct reads *reads)
{
    reads->question = 0;
    /* In front of later ones. */
    move_all(&reads->waiting, &reads->asked);
    move_all(&reads->asked, &reads->waiting);
}

void reads_answered(struct consensus *consensus, uint64_t from, const struct peer_message *message)
{
    struct reads *reads = &consensus->reads;

    (void)from;
    if (reads->question == 0 || message->number != reads->question) {
        return;
    }
    if (message->status == OK) {
        reads->question = 0;
        settle_all(reads, &reads->asked, message->index);
    } else {
        reads->not_before_ms = core_now(consensus) + RETRY_MS;
        forget_question(reads);
    }
    core_schedule(consensus);
}

/* --- turn, tick ------------------------------------------------------------------------------ */

static void call_back_applied(struct consensus *consensus, struct list *list)
{
    LIST_FOR_EACH (link, list) {
        struct read_index *read = container_of(link, struct read_index, link);

        if (read->index <= raft_last_applied(&consensus->raft)) {
            consensus_publish(consensus);
            finish(read, OK);
        }
    }
}

void reads_turn(struct consensus *consensus)
{
    struct reads *reads = &consensus->reads;
    bool is_wanted = !list_is_empty(&reads->waiting) || reads->n_askers > 0;

    if (consensus->life != LIFE_RUNNING) {
        return;
    }
    if (is_wanted && guard_is_ready(&consensus->guard)) {
        if (!reads->has_round) {
            start_round(consensus);
        }
    } else if (!list_is_empty(&reads->waiting) && consensus->raft.state != RAFT_LEADER) {
        ask_leader(consensus);
    }
    call_back_applied(consensus, &reads->settled);
    call_back_applied(consensus, &reads->applied);
}

static void expire(struct list *list, uint64_t now, enum error error)
{
    LIST_FOR_EACH (link, list) {
        struct read_index *read = container_of(link, struct read_index, link);

        if (now >= read->deadline_ms) {
            finish(read, error);
        }
    }
}

/* Only the answer to the newest question counts, so a far member must wait long enough for it: one
 * round trip to the leader, and one from there to voters that may be as far away. */
static uint64_t answer_ms(const struct consensus *consensus)
{
    struct transport_peer peer;

    return transport_peer(consensus->io.transport, consensus->leader, &peer)
               ? ANSWER_MS + 2 * peer.round_trip_us / 1000
               : ANSWER_MS;
}

void reads_tick(struct consensus *consensus)
{
    struct reads *reads = &consensus->reads;
    uint64_t now = core_now(consensus);

    expire(&reads->waiting, now, ERROR_UNAVAILABLE);
    expire(&reads->round, now, ERROR_UNAVAILABLE);
    expire(&reads->asked, now, ERROR_UNAVAILABLE);
    expire(&reads->settled, now, ERROR_UNAVAILABLE);
    expire(&reads->applied, now, ERROR_TIMEOUT);
    /* The round may be waiting for a member that has lost its vote since. */
    if (reads->has_round && guard_is_ready(&consensus->guard) &&
        reads->round_term == consensus->raft.current_term) {
        try_to_end_round(consensus);
    }
    if (reads->has_round && now - reads->round_ms >= consensus->heartbeat_ms) {
        ask_all(consensus);
    }
    if (reads->question != 0 && now - reads->question_ms >= answer_ms(consensus)) {
        forget_question(reads);
    }
    core_schedule(consensus);
}

void reads_link_lost(struct consensus *consensus)
{
    if (consensus->reads.has_round) {
        ask_all(consensus);
    }
}

void reads_again(struct consensus *consensus)
{
    struct reads *reads = &consensus->reads;

    answer_round(consensus, ERROR_UNAVAILABLE, 0);
    for (size_t i = 0; i < reads->n_askers; i++) {
        answer(consensus, &reads->askers[i], ERROR_UNAVAILABLE, 0);
    }
    reads->n_askers = 0;
    reads->has_round = false;
    move_all(&reads->round, &reads->waiting);
    forget_question(reads);
    reads->not_before_ms = 0;
    core_schedule(consensus);
}

void reads_cut_off(struct consensus *consensus)
{
    struct list *lists[] = {&consensus->reads.waiting, &consensus->reads.round,
                            &consensus->reads.asked};
    uint64_t now = core_now(consensus);

    for (size_t i = 0; i < sizeof lists / sizeof lists[0]; i++) {
        LIST_FOR_EACH (link, lists[i]) {
            struct read_index *read = container_of(link, struct read_index, link);

            if (now - read->asked_ms >= CUT_OFF_PATIENCE_MS) {
                finish(read, ERROR_UNAVAILABLE);
            }
        }
    }
}

void reads_cancel(struct consensus *consensus)
{
    struct reads *reads = &consensus->reads;

    reads_again(consensus);
    expire(&reads->waiting, UINT64_MAX, ERROR_CANCELED);
    expire(&reads->settled, UINT64_MAX, ERROR_CANCELED);
    expire(&reads->applied, UINT64_MAX, ERROR_CANCELED);
}

/* --- raft/consensus.h ------------------------------------------------------------------------ */

static void enqueue(struct consensus *consensus, struct read_index *read, struct list *list,
                    uint64_t timeout_ms, read_index_cb cb)
{
    PRE(cb != NULL);
    read->cb = cb;
    read->asked_ms = core_now(consensus);
    read->deadline_ms = read->asked_ms + timeout_ms;
    list_init(&read->link);
    list_append(list, &read->link);
    core_schedule(consensus);
}

void consensus_read_index(struct consensus *consensus, struct read_index *read, uint64_t timeout_ms,
                          read_index_cb cb)
{
    read->index = 0;
    enqueue(consensus, read, &consensus->reads.waiting, timeout_ms, cb);
}

void consensus_wait_applied(struct consensus *consensus, struct read_index *read, uint64_t index,
                            uint64_t timeout_ms, read_index_cb cb)
{
    read->index = index;
    enqueue(consensus, read, &consensus->reads.applied, timeout_ms, cb);
}
