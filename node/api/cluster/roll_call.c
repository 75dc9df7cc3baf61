#include "node/api/cluster/roll_call.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "node/core/control/periodic.h"
#include "node/core/peers/peers.h"
#include "node/core/peers/request.h"
#include "node/core/worker.h"

#include <stdio.h>
#include <string.h>

static void reply_piece(struct peer_request *request, struct bytes piece)
{
    struct reason *text = &container_of(request, struct roll_reply, request)->text;
    size_t size = strlen(text->text);

    snprintf(text->text + size, sizeof text->text - size, BYTES_FMT, BYTES_ARG(piece));
}

static void reply_done(struct peer_request *request, enum error error, const struct reason *why)
{
    struct roll_reply *reply = container_of(request, struct roll_reply, request);
    struct roll_call *call = request->data;

    reply->is_pending = false;
    if (error == OK) {
        reply->status = peer_status(request);
    } else {
        reply->text = *why;
        reply->is_foreign = peer_is_foreign(request);
    }
    (void)periodic_end(call->job);
}

static void ask(struct roll_call *call, uint64_t member, const char *target)
{
    static const struct peer_events events = {.piece = reply_piece, .done = reply_done};
    struct roll_reply *reply = &call->replies[call->n++];

    *reply = (struct roll_reply){.member = member, .is_pending = true};
    peer_request_init(&reply->request, member, "GET", target, &events);
    reply->request.data = call;
    periodic_begin(call->job);
    peer_request_start(call->worker->peers, &reply->request);
}

void roll_call_init(struct roll_call *call, struct worker *worker, struct periodic *job)
{
    *call = (struct roll_call){.worker = worker, .job = job};
}

void roll_call_start(struct roll_call *call, const char *target)
{
    uint64_t members[PEERS_MAX];
    size_t n;

    if (call->is_started) {
        return;
    }
    call->is_started = true;
    call->n = 0;
    n = peers_of_site(call->worker->peers, members);
    for (size_t i = 0; i < n; i++) {
        if (members[i] == peers_self(call->worker->peers)) {
            call->n_senior = i;
        } else {
            ask(call, members[i], target);
        }
    }
}

bool roll_call_take(struct roll_call *call)
{
    if (!call->is_started || periodic_is_busy(call->job)) {
        return false;
    }
    call->is_started = false;
    return true;
}

void roll_call_cancel(struct roll_call *call)
{
    for (size_t i = 0; i < call->n; i++) {
        if (call->replies[i].is_pending) {
            peer_cancel(&call->replies[i].request);
        }
    }
}
