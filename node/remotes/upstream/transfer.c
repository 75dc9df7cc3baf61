#include "node/remotes/upstream/transfer.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/list.h"
#include "base/log.h"
#include "node/core/peers/hop.h"
#include "node/remotes/upstream/answers.h"
#include "node/remotes/upstream/lists.h"
#include "node/remotes/upstream/location.h"
#include "node/remotes/upstream/patience.h"
#include "node/remotes/upstream/private.h"
#include "node/remotes/upstream/registry.h"
#include "node/remotes/upstream/repositories.h"
#include "node/remotes/upstream/transfer_url.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

constexpr int QUEUE_RETRY_MS = 5000;
/* How long a request waits for an upstream that limits requests: if nothing gets through, and if
 * something does. */
constexpr unsigned STUCK_MS = 5000;
constexpr unsigned PATIENCE_MS = 15000;
#define ACCEPT_MANIFEST                                                                            \
    "Accept: application/vnd.oci.image.index.v1+json, "                                            \
    "application/vnd.docker.distribution.manifest.list.v2+json, "                                  \
    "application/vnd.oci.image.manifest.v1+json, "                                                 \
    "application/vnd.docker.distribution.manifest.v2+json, "                                       \
    "application/vnd.oci.artifact.manifest.v1+json"

static bool is_blob(const struct upstream_transfer *transfer)
{
    return transfer->kind == UPSTREAM_BLOB;
}

static enum registry_class class_of(const struct upstream_transfer *transfer)
{
    return !is_blob(transfer)   ? REGISTRY_DOCUMENTS
           : transfer->is_small ? REGISTRY_SMALL_BLOBS
                                : REGISTRY_BLOBS;
}

bool transfer_is_head(const struct upstream_transfer *transfer)
{
    return transfer->kind == UPSTREAM_TAG && !transfer->is_get && transfer->proof == PROOF_NONE;
}

bool transfer_has_progress(const struct upstream_transfer *transfer)
{
    return transfer->has_header || transfer->n_pages > 0;
}

void transfer_progress(struct upstream_transfer *transfer)
{
    transfer->n_tries = transfer->n_logins = 0;
    transfer->limited_ms = 0;
    transfer->patience = (struct transfer_patience){};
}

/* --- steps ------------------------------------------------------------------------------------ */

void transfer_aim(struct upstream_transfer *transfer, const char *path)
{
    char host[LOCATION_HOST_MAX];
    struct buffer url;
    struct reason why;

    PRE(transfer->step == TRANSFER_NOTED && transfer->start == NULL);
    buffer_init(&url, LOCATION_MAX);
    buffer_print(&url, "%s%s",
                 strncmp(path, "/v2/", 4) == 0 ? transfer->registry->root
                 : path[0] == '/'              ? transfer->registry->origin
                                               : "",
                 path);
    transfer->start = bytes_to_string(buffer_view(&url));
    buffer_release(&url);
    if (!registry_trusts(transfer->registry, transfer->start)) {
        location_host(transfer->start, host);
        reason_set(&why, "%s may not receive %s", host, registry_login_name(transfer->registry));
        transfer_end(transfer, ERROR_DENIED, 0, &why);
    }
}

bool transfer_is_home(const struct upstream_transfer *transfer)
{
    return location_is_same_origin(
        transfer->url, transfer->start != NULL ? transfer->start : transfer->registry->origin);
}

void transfer_go_on(struct upstream_transfer *transfer)
{
    transfer->step = TRANSFER_READY;
    upstream_kick(transfer->upstream);
}

void transfer_end_hidden(struct upstream_transfer *transfer, const struct reason *why)
{
    /* A command must not take a repository that it may not read for an empty one. */
    bool is_command = transfer->upstream->command != NULL;

    transfer->request->answer.is_hidden = true;
    transfer_end(transfer, is_command ? ERROR_UNAUTHORIZED : ERROR_NOT_FOUND, 0, why);
}

void transfer_wait(struct upstream_transfer *transfer, uint64_t wait_ms)
{
    transfer->step = TRANSFER_WAITING;
    transfer->wake_ms = clock_monotonic_ms() + wait_ms;
    upstream_kick(transfer->upstream);
}

void transfer_limited(struct upstream_transfer *transfer, uint64_t wait_ms,
                      const struct reason *why)
{
    uint64_t now = clock_monotonic_ms(), waited_ms;
    bool is_moving;

    transfer->limited_ms = transfer->limited_ms != 0 ? transfer->limited_ms : now;
    waited_ms = now + wait_ms - transfer->limited_ms;
    is_moving = transfer->registry->limits[transfer->kind].passed_ms > transfer->limited_ms;
    if (transfer_has_progress(transfer)
            ? waited_ms <= PATIENCE_MS
            : wait_ms <= REGISTRY_SHORT_MS && waited_ms <= (is_moving ? PATIENCE_MS : STUCK_MS)) {
        transfer_wait(transfer, wait_ms);
    } else {
        transfer_end(transfer, ERROR_BUSY, wait_ms, why);
    }
}

void transfer_ask_by_get(struct upstream_transfer *transfer)
{
    transfer->is_get = true;
    transfer_restart(transfer);
    transfer_go_on(transfer);
}

void transfer_end(struct upstream_transfer *transfer, enum error error, uint64_t retry_ms,
                  const struct reason *why)
{
    transfer->step = TRANSFER_OVER;
    transfer->error = error;
    transfer->retry_ms = retry_ms;
    transfer->why = why != NULL ? *why : (struct reason){""};
    upstream_kick(transfer->upstream);
}

void transfer_restart(struct upstream_transfer *transfer)
{
    free(transfer->url);
    transfer->url = NULL;
}

void transfer_drop(struct upstream_transfer *transfer)
{
    list_remove(&transfer->link);
    list_remove(&transfer->turn);
    login_leave(&transfer->login);
    repositories_free(transfer->listing);
    if (transfer->hop != NULL) {
        hop_drop(transfer->hop);
    }
    if (transfer->has_place) {
        registry_leave(transfer->registry, class_of(transfer), transfer->origin.account);
        upstream_kick(transfer->upstream);
    }
    transfer->request->transfer = NULL;
    buffer_release(&transfer->body);
    free(transfer->url);
    free(transfer->start);
    free(transfer->next);
    free(transfer->page);
    free(transfer->repository);
    free(transfer->reference);
    free(transfer);
}

/* Count the result for the remote, and put its name into the reason. */
static void account(const struct upstream_transfer *transfer, struct reason *why)
{
    const char *name = transfer->registry->status.name;

    registry_count(transfer->registry, transfer->kind, transfer->error,
                   transfer->request->answer.is_final, transfer->is_well ? NULL : why);
    if (transfer->error == ERROR_DENIED) {
        LOG_WARN("remote %s: %s", name, why->text);
    } else if (transfer->error != OK) {
        LOG_DEBUG("remote %s: %s", name, why->text);
    }
    if (transfer->error != OK) {
        reason_prefix(why, "%s", name);
    }
}

/* See struct upstream_answer. */
static bool is_final(const struct upstream_transfer *transfer)
{
    const struct upstream_answer *answer = &transfer->request->answer;

    if (answer->is_quarantined) {
        return true;
    }
    if (transfer->error == OK || transfer->is_local) {
        return false;
    }
    switch (transfer->error) {
    case ERROR_NOT_FOUND:
    case ERROR_BUSY:
    case ERROR_INVALID:
    case ERROR_TOO_LARGE:
    case ERROR_UNSUPPORTED:
        return true;
    case ERROR_UNAUTHORIZED: /* Each node reads the login from a file of its own. */
        return !registry_has_login(transfer->registry);
    default: /* A success with unusable content may have been damaged or replaced on the way. */
        return answer->status >= 300 || answer->token_status >= 300 ||
               transfer->registry->settings.is_offline;
    }
}

/* Call the last event, in which the owner may free the request. */
static void report(struct upstream_transfer *transfer)
{
    struct upstream_request *request = transfer->request;
    const struct upstream_events *events = transfer->events;
    const struct log_origin origin = transfer->origin;
    enum error error = transfer->error;
    struct reason why = transfer->why;
    struct buffer body = transfer->body;
    json_t *list = request->answer.list;
    char *next = transfer->next;

    PRE(transfer->step == TRANSFER_OVER);
    request->answer.is_final = is_final(transfer);
    if (!transfer->is_api && transfer->upstream->command == NULL) {
        account(transfer, &why);
    }
    request->answer.retry_ms = transfer->retry_ms;
    request->answer.body =
        error == OK && (transfer->kind == UPSTREAM_MANIFEST || transfer->kind == UPSTREAM_DOCUMENT)
            ? buffer_view(&body)
            : BYTES_NONE;
    request->answer.next = next;
    transfer->body = (struct buffer){.size = 0};
    transfer->next = NULL;
    transfer_drop(transfer);
    log_origin_set(&origin);
    events->done(request, error, &why);
    log_origin_set(&log_origin_none);
    buffer_release(&body);
    json_decref(list);
    free(next);
}

void transfer_fail(struct upstream_transfer *transfer, const struct reason *why)
{
    transfer->request->answer.status = transfer->request->answer.token_status = 0;
    transfer_end(transfer, ERROR_UNAVAILABLE, 0, why);
    report(transfer);
}

/* --- receiving -------------------------------------------------------------------------------- */

static void header_cb(struct hop *, void *data)
{
    struct upstream_transfer *transfer = data;

    answer_begins(transfer);
    if (transfer->is_content && !transfer->has_header) {
        transfer->has_header = true;
        if (transfer->events->header != NULL) {
            transfer->events->header(transfer->request); /* The transfer may be freed now. */
        }
    }
}

static void deliver(struct upstream_transfer *transfer, struct bytes piece)
{
    uint64_t wanted = transfer->end - transfer->position;
    size_t old = transfer->skip < piece.size ? (size_t)transfer->skip : piece.size;

    if (registry_pay(transfer->registry, piece.size)) {
        transfer->is_slowed = true;
        hop_pause(transfer->hop);
    }
    transfer->skip -= old;
    piece = bytes_slice(piece, old, wanted < piece.size ? (size_t)wanted : piece.size);
    transfer->position += piece.size;
    if (transfer->position == transfer->end) {
        hop_enough(transfer->hop);
    }
    if (piece.size > 0) {
        transfer_progress(transfer);
        transfer->events->piece(transfer->request, piece); /* The transfer may be freed now. */
    }
}

static void piece_cb(struct hop *hop, void *data, struct bytes piece)
{
    struct upstream_transfer *transfer = data;

    if (transfer->is_content) {
        deliver(transfer, piece);
        return;
    }
    transfer->is_cut = piece.size > transfer->body_max - transfer->body.size;
    buffer_append(&transfer->body, bytes_slice(piece, 0, transfer->body_max - transfer->body.size));
    if (transfer->is_tag_page ? !list_take_tags(transfer, piece) : transfer->is_cut) {
        hop_enough(hop);
    }
}

static void done_cb(struct hop *hop, void *data, enum error error, const struct reason *why)
{
    struct upstream_transfer *transfer = data;

    transfer->request->answer.status = error == OK ? hop_status(hop) : 0;
    transfer->request->answer.token_status = 0;
    transfer->is_local = hop_may_be_proxy_error(hop);
    if (error == OK) {
        answer_judge(transfer);
    } else {
        if (hop_status(hop) == 0 && error != ERROR_DENIED) {
            registry_failed(transfer->registry, why);
        }
        transfer->is_untrusted = hop_is_untrusted(hop);
        answer_broke(transfer, error, why);
    }
    transfer->hop = NULL;
}

/* --- sending ---------------------------------------------------------------------------------- */

/* "Range: bytes=100-"; "": all of it. */
static void write_range(const struct upstream_transfer *transfer, char *out, size_t size)
{
    out[0] = '\0';
    if (is_blob(transfer) && transfer->end != UINT64_MAX) {
        snprintf(out, size, "Range: bytes=%" PRIu64 "-%" PRIu64, transfer->position,
                 transfer->end - 1);
    } else if (is_blob(transfer) && transfer->position > 0) {
        snprintf(out, size, "Range: bytes=%" PRIu64 "-", transfer->position);
    }
}

static bool is_json(const struct upstream_transfer *transfer)
{
    return transfer->kind == UPSTREAM_TAGS || transfer->kind == UPSTREAM_DOCUMENT;
}

/* After a redirect, the server has chosen the address. */
static struct admin_route *admin_route_of(const struct upstream_transfer *transfer)
{
    const struct upstream_command *command = transfer->upstream->command;

    return command != NULL && transfer->n_hops == 0 ? command->admin : NULL;
}

static void ask(struct upstream_transfer *transfer, const char *authorization)
{
    static const struct hop_events events = {
        .header = header_cb, .piece = piece_cb, .done = done_cb};
    const char *headers[4] = {NULL}, **next = headers;
    char range[80];

    PRE(transfer->step == TRANSFER_READY && transfer->url != NULL);
    *next++ = is_blob(transfer)   ? "Accept: */*"
              : is_json(transfer) ? "Accept: application/json"
                                  : ACCEPT_MANIFEST;
    write_range(transfer, range, sizeof range);
    if (range[0] != '\0' && transfer->proof == PROOF_NONE) {
        *next++ = range;
    }
    if (authorization != NULL) {
        *next++ = authorization;
    }
    transfer->step = TRANSFER_ASKING;
    transfer->is_content = false;
    registry_asked(transfer->registry);
    transfer->hop = registry_hop(transfer->registry,
                                 (struct hop_ask){.url = transfer->url,
                                                  .admin = admin_route_of(transfer),
                                                  .headers = headers,
                                                  .is_head = transfer_is_head(transfer)},
                                 &events, transfer);
    if (transfer->is_paused || transfer->is_slowed) {
        hop_pause(transfer->hop);
    }
}

/* Only records the result: see login.h. */
static void login_cb(struct login_wait *wait, enum error error, uint64_t retry_ms,
                     const struct reason *why)
{
    struct upstream_transfer *transfer = container_of(wait, struct upstream_transfer, login);

    transfer->request->answer.status = 0;
    transfer->request->answer.token_status = error != OK ? wait->status : 0;
    transfer->is_local = error != OK && wait->may_be_proxy_error;
    if (error == OK) {
        transfer_go_on(transfer);
    } else if (error == ERROR_NOT_FOUND) {
        transfer_end_hidden(transfer, why);
    } else if (error == ERROR_BUSY) {
        transfer->n_logins--;
        transfer_limited(transfer, retry_ms, why);
    } else {
        transfer_end(transfer, error, retry_ms, why);
    }
}

bool transfer_log_in(struct upstream_transfer *transfer)
{
    transfer->login.cb = login_cb;
    transfer->n_logins++;
    if (login_start(transfer->registry, transfer->repository, transfer->serial, &transfer->login)) {
        return false;
    }
    transfer->step = TRANSFER_WAITING;
    transfer->wake_ms = 0;
    return true;
}

/* True: the transfer waits for the end of a pause after 429, or has ended because of it. */
static bool is_held(struct upstream_transfer *transfer, enum upstream_kind kind)
{
    uint64_t pause_ms = registry_pause_ms(transfer->registry, kind);

    if (pause_ms > 0) {
        struct reason why;

        reason_set(&why, "%s limits requests (429)", registry_who(transfer->registry));
        transfer_limited(transfer, pause_ms, &why);
    }
    return pause_ms > 0;
}

static void send_next(struct upstream_transfer *transfer)
{
    struct registry *registry = transfer->registry;
    struct login_token token = {};

    if (transfer->is_fallback && transfer->upstream->command != NULL) {
        /* A command copies that tag like any other. */
        transfer->request->answer.lacks_api = clock_monotonic_ms() < registry->no_referrers_ms;
        transfer_end(transfer, OK, 0, NULL);
        return;
    }
    if (transfer->url == NULL) {
        if (is_held(transfer, transfer->kind)) {
            return;
        }
        transfer->url = transfer_url(transfer);
        transfer->n_hops = 0;
    }
    transfer->serial = 0;
    if (transfer_is_home(transfer) && transfer->proof != PROOF_WITHOUT_LOGIN) {
        if (login_is_due(registry, transfer->repository) &&
            (is_held(transfer, REGISTRY_LOGINS) || transfer_log_in(transfer))) {
            return;
        }
        token = login_token(registry, transfer->repository);
    }
    transfer->serial = token.serial;
    transfer->is_own = token.is_own;
    transfer->is_bearer = token.is_bearer;
    ask(transfer, token.header);
}

/* --- turns ------------------------------------------------------------------------------------ */

/* In order of arrival, but requests with a waiting client first. */
static void queue_up(struct upstream_transfer *transfer)
{
    struct list *before = &transfer->registry->waiting;

    if (!transfer->is_background) {
        LIST_FOR_EACH (item, &transfer->registry->waiting) {
            if (container_of(item, struct upstream_transfer, turn)->is_background) {
                before = item;
                break;
            }
        }
    }
    list_append(before, &transfer->turn);
    transfer->step = TRANSFER_QUEUED;
}

static void begin(struct upstream_transfer *transfer)
{
    struct registry *registry = transfer->registry;
    struct reason why;
    uint64_t retry_ms;
    enum error error = registry_judge(registry, transfer->kind, &retry_ms, &why);

    transfer->is_fallback = transfer->kind == UPSTREAM_REFERRERS &&
                            clock_monotonic_ms() < registry->no_referrers_ms;
    if (error != OK) {
        transfer_end(transfer, error, retry_ms, &why);
    } else if (transfer->upstream->command != NULL) {
        transfer->step = TRANSFER_READY;
    } else if (registry_enter(registry, class_of(transfer), transfer->origin.account)) {
        transfer->has_place = true;
        transfer->step = TRANSFER_READY;
    } else {
        queue_up(transfer);
    }
}

/* Connections became free: start the next requests. Blobs may have to wait while others go
 * first. */
static void take_turns(struct registry *registry)
{
    uint64_t n = 0;

    LIST_FOR_EACH (item, &registry->waiting) {
        struct upstream_transfer *transfer = container_of(item, struct upstream_transfer, turn);
        struct reason why;
        uint64_t retry_ms;
        enum error error =
            registry_judge_queued(registry, transfer->kind, transfer->started_ms, &retry_ms, &why);

        if (error != OK) {
            list_remove(&transfer->turn);
            transfer_end(transfer, error, retry_ms, &why);
        } else if (registry_enter(registry, class_of(transfer), transfer->origin.account)) {
            list_remove(&transfer->turn);
            transfer->has_place = true;
            transfer_go_on(transfer);
        } else {
            n++;
        }
    }
    uv_mutex_lock(&registry->upstream->lock);
    registry->status.waiting = n;
    uv_mutex_unlock(&registry->upstream->lock);
}

/* --- all transfers ---------------------------------------------------------------------------- */

static void transfer_kick(struct upstream_transfer *transfer)
{
    log_origin_set(&transfer->origin);
    if (transfer->step == TRANSFER_NOTED && transfer->kind == UPSTREAM_REPOSITORIES) {
        transfer->step = TRANSFER_WAITING;
        transfer->listing = repositories_begin(transfer);
    } else if (transfer->step == TRANSFER_NOTED) {
        begin(transfer);
    }
    if (transfer->step == TRANSFER_WAITING && transfer->wake_ms != 0 &&
        clock_monotonic_ms() >= transfer->wake_ms) {
        transfer->step = TRANSFER_READY;
    }
    if (transfer->step == TRANSFER_READY) {
        send_next(transfer);
    }
    if (transfer->step == TRANSFER_OVER &&
        (transfer->upstream->command == NULL || !patience_waits(transfer))) {
        report(transfer);
    }
    log_origin_set(&log_origin_none);
}

void transfers_kick(struct upstream *upstream)
{
    struct list waiting;

    LIST_FOR_EACH (item, &upstream->registries) {
        take_turns(container_of(item, struct registry, link));
    }
    /* An event may cancel any transfer, which removes it from its list, and start new ones, which
     * wait for the next kick. */
    list_move(&upstream->transfers, &waiting);
    while (!list_is_empty(&waiting)) {
        struct upstream_transfer *transfer =
            container_of(waiting.next, struct upstream_transfer, link);

        list_remove(&transfer->link);
        list_append(&upstream->transfers, &transfer->link);
        transfer_kick(transfer);
    }
}

static void queue_tick(struct upstream_transfer *transfer, uint64_t now)
{
    uint64_t most = transfer->upstream->times.queue_ms;
    struct reason why;

    if (now - transfer->started_ms > most) {
        list_remove(&transfer->turn);
        reason_set(&why, "all %u connections to %s were busy for %" PRIu64 " s",
                   REGISTRY_CONNECTIONS(class_of(transfer)), registry_who(transfer->registry),
                   most / 1000);
        transfer->is_local = true;
        transfer_end(transfer, ERROR_BUSY, QUEUE_RETRY_MS, &why);
    }
}

void transfers_tick(struct upstream *upstream)
{
    uint64_t now = clock_monotonic_ms();

    LIST_FOR_EACH (item, &upstream->transfers) {
        struct upstream_transfer *transfer = container_of(item, struct upstream_transfer, link);

        if (transfer->step == TRANSFER_QUEUED) {
            queue_tick(transfer, now);
        } else if (transfer->step == TRANSFER_WAITING && transfer->wake_ms != 0 &&
                   now >= transfer->wake_ms) {
            upstream_kick(upstream);
        } else if (transfer->is_slowed && registry_has_rate(transfer->registry)) {
            transfer->is_slowed = false;
            if (transfer->hop != NULL && !transfer->is_paused) {
                hop_resume(transfer->hop);
            }
        }
    }
}
