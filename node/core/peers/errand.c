#include "node/core/peers/errand.h"

#include "base/assert.h"
#include "base/base64.h"
#include "base/clock.h"
#include "base/json.h"
#include "base/memory.h"
#include "node/core/peers/body.h"
#include "node/core/peers/outbound.h"
#include "node/core/peers/peers.h"
#include "node/core/peers/request.h"
#include "node/core/secret_file.h"
#include "node/core/self.h"
#include "node/core/worker.h"

#include <stdlib.h>
#include <string.h>

constexpr unsigned TURN_MS =
    60000; /* How long a member that got an answer stays the first to try. */

static_assert(ERRAND_MEMBERS_MAX >= PEERS_MAX, "an errand can list all members");

/* A request to a member. It outlives an errand that is cancelled. */
struct errand_call {
    struct errand *errand; /* NULL: it was cancelled. */
    struct peer_request request;
    struct buffer question, answer;
};

/* --- whose turn it is ------------------------------------------------------------------------- */

/* Unit tests have no peers. */
static bool is_alone(const struct errand *errand)
{
    const struct worker *worker = errand->worker;

    return errand->is_local || worker->peers == NULL || peers_is_closing(worker->peers) ||
           self_is_draining(worker->self);
}

/* Lists the members as a ring that begins with the one whose turn it is. This node has the id 0. */
static void list_members(struct errand *errand)
{
    struct peers *peers = errand->worker->peers;
    uint64_t all[PEERS_MAX], ring[PEERS_MAX] = {};
    size_t n_all = is_alone(errand) ? 0 : peers_to_wait_for(peers, all), n = 1, first = 0;

    if (errand->turn.until_ms != 0 && errand->turn.until_ms <= clock_monotonic_ms()) {
        errand->turn = (struct errand_turn){};
    }
    for (size_t i = 0; i < n_all && n < PEERS_MAX; i++) {
        if (all[i] != peers_self(peers) && !peers_is_down(peers, all[i])) {
            first = all[i] == errand->turn.member ? n : first;
            ring[n++] = all[i];
        }
    }
    for (size_t i = 0; i < n; i++) {
        errand->members[i] = ring[(first + i) % n];
    }
    errand->n_members = n;
}

static void pass_turn(struct errand *errand)
{
    uint64_t last = errand->members[errand->n_tried - 1];

    if (errand->result != ERRAND_ANSWERED) {
        errand->turn = (struct errand_turn){
            .member = errand->n_tried < errand->n_members ? errand->members[errand->n_tried] : 0};
    } else if (errand->turn.member != last || errand->turn.until_ms == 0) {
        errand->turn = (struct errand_turn){last, clock_monotonic_ms() + TURN_MS};
    }
}

static bool may_go_on(const struct errand *errand)
{
    return errand->n_tried < errand->n_members && !is_alone(errand) &&
           (errand->result == ERRAND_UNSENT ||
            (errand->result == ERRAND_UNCLEAR && errand->may_repeat)) &&
           (errand->until_ms == 0 || clock_monotonic_ms() < errand->until_ms);
}

/* --- attempts --------------------------------------------------------------------------------- */

/* The reasons read "it is too slow (at node-1); it refuses connections (at node-2, node-3)". */
static void note_failure(struct errand *errand, const struct reason *why)
{
    const struct reason before = errand->reasons;
    struct peers *peers = errand->worker->peers;
    uint64_t member = errand->members[errand->n_tried - 1], all[PEERS_MAX];
    struct peer_name name;

    if (errand->n_tried == 1 && (is_alone(errand) || peers_members(peers, all) < 2)) {
        errand->reasons = *why;
        return;
    }
    name = peers_name(peers, member != 0 ? member : peers_self(peers));
    if (errand->n_tried > 1 && strcmp(why->text, errand->last.text) == 0) {
        reason_set(&errand->reasons, "%.*s, %s)", (int)strlen(before.text) - 1, before.text,
                   name.text);
    } else {
        reason_set(&errand->reasons, "%s%s%s (at %s)", before.text, errand->n_tried > 1 ? "; " : "",
                   why->text, name.text);
    }
    errand->last = *why;
}

static void call_start(struct errand *errand, uint64_t member);

/* Returns false if no further attempt could start. */
static bool try_next(struct errand *errand)
{
    do {
        uint64_t member = errand->members[errand->n_tried++];
        struct reason why = {""};

        if (member != 0) {
            call_start(errand, member);
            return true;
        }
        if (errand->kind->try_here(errand, &why) == OK) {
            return true;
        }
        errand->result = ERRAND_UNSENT;
        note_failure(errand, &why);
    } while (may_go_on(errand));
    return false;
}

static void settle(struct errand *errand, enum errand_result result, const json_t *answer,
                   const struct reason *why)
{
    struct reason reasons;

    errand->result = result;
    if (result != ERRAND_ANSWERED) {
        note_failure(errand, why);
    }
    if (may_go_on(errand) && try_next(errand)) {
        return;
    }
    pass_turn(errand);
    reasons = result == ERRAND_ANSWERED ? *why : errand->reasons; /* end() may free the errand. */
    errand->kind->end(errand, answer, &reasons);
}

void errand_tried(struct errand *errand, enum errand_result result, const struct reason *why)
{
    settle(errand, result, NULL, why);
}

enum error errand_start(struct errand *errand, const struct errand_kind *kind, struct reason *why)
{
    PRE(errand->call == NULL);
    errand->kind = kind;
    errand->n_tried = 0;
    errand->reasons = (struct reason){""};
    list_members(errand);
    if (try_next(errand)) {
        return OK;
    }
    *why = errand->reasons;
    return ERROR_UNAVAILABLE;
}

enum errand_result errand_result_of(const struct outbound_request *request, enum error error,
                                    const struct reason *why)
{
    const unsigned status = request->status;
    /* With these, proxies report that they may not or cannot reach the server. */
    const bool may_be_proxy = error == OK && why->text[0] != '\0' &&
                              (status == 403 || (status >= 502 && status <= 504));

    if (!request->way.dial.has_sent || (error != OK && status == 407)) {
        return ERRAND_UNSENT;
    }
    return status == 0 || may_be_proxy ? ERRAND_UNCLEAR : ERRAND_ANSWERED;
}

/* --- another member's attempt ----------------------------------------------------------------- */

static void piece_cb(struct peer_request *request, struct bytes piece)
{
    buffer_append(&container_of(request, struct errand_call, request)->answer, piece);
}

/* A handler refuses a question only before it asks the service. */
static enum errand_result read_answer(struct errand_call *call, enum error error, json_t **answer,
                                      struct reason *why)
{
    unsigned status = error == OK ? peer_status(&call->request) : 0;
    int64_t result;

    if (error == ERROR_UNAVAILABLE || (error == OK && status != 200)) {
        reason_set(why, "the node did not take over the request");
        return ERRAND_UNSENT;
    }
    if (error != OK || buffer_status(&call->answer) != OK ||
        json_parse(buffer_view(&call->answer), ERRAND_TEXT_MAX, answer, NULL) != OK) {
        *answer = NULL;
        reason_set(why, "the node did not report the result");
        return ERRAND_UNCLEAR;
    }
    reason_set(why, BYTES_FMT, BYTES_ARG(json_member_bytes(*answer, "why")));
    result = json_member_int(*answer, "result", ERRAND_UNCLEAR);
    return result == ERRAND_ANSWERED || result == ERRAND_UNSENT ? (enum errand_result)result
                                                                : ERRAND_UNCLEAR;
}

static void done_cb(struct peer_request *request, enum error error, const struct reason *)
{
    struct errand_call *call = container_of(request, struct errand_call, request);
    struct errand *errand = call->errand;

    if (errand != NULL) {
        json_t *answer = NULL;
        struct reason why;
        enum errand_result result = read_answer(call, error, &answer, &why);

        errand->call = NULL;
        settle(errand, result, answer, &why);
        json_decref(answer);
    }
    secret_release(&call->question); /* They may have passwords and tokens. */
    secret_release(&call->answer);
    free(call);
}

static void call_start(struct errand *errand, uint64_t member)
{
    static const struct peer_events events = {.piece = piece_cb, .done = done_cb};
    struct errand_call *call = memory_zero(sizeof *call);
    json_t *question = errand->kind->question(errand);

    call->errand = errand;
    errand->call = call;
    buffer_init(&call->question, ERRAND_TEXT_MAX);
    buffer_init(&call->answer, ERRAND_TEXT_MAX);
    json_write(&call->question, question);
    json_decref(question);
    peer_request_init(&call->request, member, "POST", errand->kind->path, &events);
    peer_request_body(&call->request, buffer_view(&call->question));
    call->request.idle_ms = errand->attempt_ms + PEER_IDLE_MS;
    peer_request_start(errand->worker->peers, &call->request);
}

bool errand_cancel(struct errand *errand)
{
    if (errand->call == NULL) {
        return false;
    }
    errand->call->errand = NULL;
    peer_cancel(&errand->call->request);
    errand->call = NULL;
    return true;
}

/* --- questions and answers -------------------------------------------------------------------- */

json_t *errand_answer(enum errand_result result, const struct reason *why)
{
    return json_pack("{s:i, s:o}", "result", (int)result, "why",
                     json_of_text(bytes_of_string(why->text)));
}

json_t *errand_pack(struct bytes bytes)
{
    struct buffer text;
    json_t *value;

    buffer_init(&text, ERRAND_TEXT_MAX);
    base64_encode(bytes, &text);
    value = json_string(buffer_string(&text));
    secret_release(&text);
    return value;
}

bool errand_unpack(const json_t *object, const char *key, struct buffer *out)
{
    return base64_decode(json_member_bytes(object, key), BASE64_STANDARD, out) == OK;
}
