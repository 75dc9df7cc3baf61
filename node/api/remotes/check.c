
#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/mailbox.h"
#include "base/memory.h"
#include "base/text/document.h"
#include "node/api/operation.h"
#include "node/api/remotes/probe.h"
#include "node/api/remotes/remotes.h"
#include "node/core/peers/peers.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/handler/ask_members.h"
#include "node/http/remote_name.h"
#include "node/http/response.h"
#include "node/remotes/tags.h"
#include "node/remotes/upstream/upstream.h"
#include "promotion/record/attachment.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/name.h"
#include "store/catalog/remotes/remote_settings.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/table.h"

#include <stdio.h>
#include <stdlib.h>

/* The image to check: {"repository": "library/nginx", "tag": "latest"}. */
struct target {
    char repository[NAME_MAX_SIZE + 1]; /* "hub/library/nginx". */
    char tag[TAG_MAX_SIZE + 1];
};

static enum error target_read(struct api_call *call, struct target *out)
{
    static const char *const allowed[] = {"repository", "tag", NULL};
    static const char place[] = "the request";
    struct bytes repository = BYTES_NONE, tag = BYTES_LITERAL("latest");
    struct remote_record remote;
    struct buffer given;
    enum error error = api_check_members(call, place, allowed);

    error = error != OK ? error
                        : document_text(call->body, place, "repository", &repository, call->why);
    error = error != OK ? error : document_text(call->body, place, "tag", &tag, call->why);
    buffer_init(&given, NAME_MAX_SIZE);
    buffer_print(&given, BYTES_FMT "/", BYTES_ARG(call->name));
    buffer_append(&given, repository);
    if (error == OK && (buffer_status(&given) != OK || !repository_name_is_valid(repository) ||
                        !repository_name_is_valid(buffer_view(&given)) || !tag_is_valid(tag))) {
        error =
            fail(call->why, ERROR_INVALID,
                 "specify an image of the remote: a repository such as library/nginx, and a tag");
    }
    error = error != OK ? error : remote_of_call(call, &remote);
    if (error == OK) {
        repository = exchange_repository(call->exchange, buffer_view(&given));
        snprintf(out->repository, sizeof out->repository, BYTES_FMT, BYTES_ARG(repository));
        snprintf(out->tag, sizeof out->tag, BYTES_FMT, BYTES_ARG(tag));
    }
    buffer_release(&given);
    return error;
}

/* --- refresh ---------------------------------------------------------------------------------- */

struct refresh {
    struct exchange *exchange;
    struct target target;
    struct remote_tag_request tag;
};

static void refreshed_cb(struct remote_tag_request *request)
{
    struct refresh *refresh = request->data;
    struct exchange *exchange = refresh->exchange;

    if (request->error == OK) {
        exchange_answer_json(
            exchange, 200,
            json_pack("{s:s, s:s, s:o, s:o}", "repository", refresh->target.repository, "tag",
                      refresh->target.tag, "digest", json_of_digest(&request->digest), "warning",
                      request->warning[0] != '\0' ? json_string(request->warning) : json_null()));
    } else if (request->error == ERROR_UNAVAILABLE) {
        exchange_fail_later(exchange, request->retry_s, &request->why);
    } else {
        exchange_fail(exchange, request->error, &request->why);
    }
    exchange_release(exchange);
}

static enum error refresh_read(struct api_call *call)
{
    struct refresh *refresh = call->state;

    return target_read(call, &refresh->target);
}

static void refresh_start(struct api_call *call)
{
    struct refresh *refresh = call->state;

    refresh->exchange = call->exchange;
    refresh->tag.data = refresh;
    exchange_hold(call->exchange);
    remote_tag_again(call->worker, &refresh->tag, bytes_of_string(refresh->target.repository),
                     bytes_of_string(refresh->target.tag), refreshed_cb);
}

const struct api_operation remote_refresh = {.body = API_BODY_JSON,
                                             .state_size = sizeof(struct refresh),
                                             .view = refresh_read,
                                             .then = refresh_start};

/* --- check ------------------------------------------------------------------------------------ */

/*   the exchange's worker --> the first worker, where upstreams are asked: step by step --> back
 *
 * For an index, only the first image is checked. */

constexpr unsigned CHECK_BLOB_BYTES = 1024;

enum check_step {
    CHECK_TAG,
    CHECK_MANIFEST,
    CHECK_IMAGE,
    CHECK_BLOB,
    CHECK_REFERRERS,
    CHECK_SIGNATURE,
    CHECK_DONE
};

struct check {
    struct exchange *exchange;
    struct worker *worker;             /* The worker that runs the exchange. */
    void (*done)(struct check *check); /* Runs on that worker. */
    struct task task;
    struct target target;
    struct upstream_request request;
    enum check_step step;
    struct digest image; /* The image that the tag names. */
    struct digest next;  /* Content for the next step; algorithm 0: none. */
    json_t *steps;
    bool has_failed;
};

static void check_note(struct check *check, bool is_ok, json_t *text_taken)
{
    static const char *const names[] = {"tag",  "manifest",  "image",
                                        "blob", "referrers", "signature"};

    json_array_append_new(check->steps, json_pack("{s:s, s:b, s:o}", "step", names[check->step],
                                                  "ok", is_ok, "text", text_taken));
    check->has_failed = check->has_failed || !is_ok;
}

static void answer_run(struct task *task)
{
    struct check *check = container_of(task, struct check, task);
    struct exchange *exchange = check->exchange;

    check->done(check);
    exchange_release(exchange);
}

static void check_end(struct check *check)
{
    check->task.run = answer_run;
    mailbox_post(&check->worker->mailbox, &check->task);
}

/* The next content in a manifest: the first image of an index, or a config or layer. */
static bool find_next(const json_t *manifest, struct digest *out)
{
    const json_t *images = json_object_get(manifest, "manifests");
    const json_t *config = json_object_get(manifest, "config");
    const json_t *descriptor = json_is_array(images) ? json_array_get(images, 0)
                               : config != NULL
                                   ? config
                                   : json_array_get(json_object_get(manifest, "layers"), 0);

    *out = (struct digest){};
    if (digest_parse(json_member_bytes(descriptor, "digest"), out) != OK) {
        *out = (struct digest){};
    }
    return json_is_array(images);
}

static json_t *say_digest(const char *what, const struct digest *digest)
{
    char text[DIGEST_TEXT_MAX];

    digest_format(digest, text);
    return json_sprintf("%s %s", what, text);
}

static void note_manifest(struct check *check)
{
    struct bytes body = check->request.answer.body;
    struct reason why;
    json_t *manifest = NULL;
    bool is_index;

    if (json_parse(body, UPSTREAM_MANIFEST_MAX, &manifest, &why) != OK) {
        check_note(check, false, json_sprintf("the manifest is not valid JSON: %.200s", why.text));
        check->next = (struct digest){};
        check->step = CHECK_REFERRERS;
        return;
    }
    check_note(check, true, json_sprintf("received %zu bytes", body.size));
    is_index = find_next(manifest, &check->next);
    json_decref(manifest);
    check->step = is_index && check->step == CHECK_MANIFEST ? CHECK_IMAGE : CHECK_BLOB;
}

/* The step succeeded: record the result, and choose the next one. */
static void check_went_well(struct check *check)
{
    const struct upstream_answer *answer = &check->request.answer;

    switch (check->step) {
    case CHECK_TAG:
        check->image = check->next = answer->digest;
        check_note(check, true, say_digest("the tag names", &answer->digest));
        check->step = CHECK_MANIFEST;
        break;
    case CHECK_MANIFEST:
    case CHECK_IMAGE:
        note_manifest(check);
        break;
    case CHECK_BLOB:
        check_note(check, true, say_digest("content comes:", &check->next));
        check->step = CHECK_REFERRERS;
        break;
    case CHECK_REFERRERS:
        check_note(check, true,
                   json_sprintf("%zu attachments are listed", json_array_size(answer->list)));
        check->step = CHECK_SIGNATURE;
        break;
    case CHECK_SIGNATURE:
        check_note(check, true, say_digest("the signature tag names", &answer->digest));
        check->step = CHECK_DONE;
        break;
    case CHECK_DONE:
        break;
    }
}

static void check_continue(struct check *check);

static void done_cb(struct upstream_request *request, enum error error, const struct reason *why)
{
    struct check *check = request->data;

    if (error == OK) {
        check_went_well(check);
    } else if (error == ERROR_NOT_FOUND && check->step == CHECK_SIGNATURE) {
        check_note(check, true, json_string("the image has no signature tag"));
        check->step = CHECK_DONE;
    } else {
        check_note(check, false, json_of_text(bytes_of_string(why->text)));
        /* Referrers have their own URL, which may still work. */
        check->step = check->step == CHECK_TAG || check->step >= CHECK_REFERRERS ? CHECK_DONE
                                                                                 : CHECK_REFERRERS;
    }
    check_continue(check);
}

static void piece_cb(struct upstream_request *, struct bytes piece)
{
    (void)piece;
}

static void check_ask(struct check *check, const struct remote_record *remote)
{
    static const enum upstream_kind kinds[] = {[CHECK_TAG] = UPSTREAM_TAG,
                                               [CHECK_MANIFEST] = UPSTREAM_MANIFEST,
                                               [CHECK_IMAGE] = UPSTREAM_MANIFEST,
                                               [CHECK_BLOB] = UPSTREAM_BLOB,
                                               [CHECK_REFERRERS] = UPSTREAM_REFERRERS,
                                               [CHECK_SIGNATURE] = UPSTREAM_TAG};
    static const struct upstream_events events = {.done = done_cb},
                                        blob_events = {.piece = piece_cb, .done = done_cb};
    struct bytes name = remote_upstream_name(bytes_of_string(check->target.repository));
    char digest[DIGEST_TEXT_MAX], tag[ATTACHMENT_TAG_SIZE];
    struct upstream_ask ask = {.kind = kinds[check->step],
                               /* Terminated by the end of target.repository. */
                               .repository = (const char *)name.data,
                               .reference = check->target.tag};

    if (check->step == CHECK_TAG) {
        upstream_start_afresh(check->worker->first, remote);
    } else if (check->step == CHECK_SIGNATURE) {
        attachment_tag(&check->image, ATTACHMENT_TAG_SIG, tag);
        ask.reference = tag;
    } else {
        digest_format(check->step == CHECK_REFERRERS ? &check->image : &check->next, digest);
        ask.reference = digest;
    }
    ask.length = check->step == CHECK_BLOB ? CHECK_BLOB_BYTES : 0;
    check->request.data = check;
    upstream_start(check->worker->first, remote, &check->request, &ask,
                   check->step == CHECK_BLOB ? &blob_events : &events);
}

static void check_continue(struct check *check)
{
    struct bytes name = bytes_of_string(check->target.repository);
    struct remote_record remote;
    struct catalog_txn txn;

    if (check->step == CHECK_BLOB && check->next.algorithm == 0) {
        check->step = CHECK_REFERRERS; /* The image has no content. */
    }
    if (check->step == CHECK_DONE) {
        check_end(check);
        return;
    }
    catalog_read(check->worker->catalog, &txn);
    if (remote_of_repository(&txn, name, &remote)) {
        check_ask(check, &remote);
    } else {
        check_note(check, false, json_string("there is no such remote"));
        check_end(check);
    }
    catalog_read_end(&txn);
}

static void check_run(struct task *task)
{
    check_continue(container_of(task, struct check, task));
}

/* check->target must be set. */
static void check_start(struct check *check, struct exchange *exchange,
                        void (*done)(struct check *check))
{
    check->exchange = exchange;
    check->worker = exchange_worker(exchange);
    check->done = done;
    check->steps = json_array();
    check->task.run = check_run;
    exchange_hold(exchange);
    mailbox_post(&check->worker->first->mailbox, &check->task);
}

static json_t *check_json(const struct check *check)
{
    return json_pack("{s:b, s:O}", "ok", !check->has_failed, "steps", check->steps);
}

/* --- the check for another member ------------------------------------------------------------- */

static void answer_peer(struct check *check)
{
    exchange_answer_json(check->exchange, 200, check_json(check));
    json_decref(check->steps);
    free(check);
}

void check_get_for_peer(struct exchange *exchange)
{
    struct bytes repository, tag;
    struct check *check;

    if (!exchange_query(exchange, "repository", 0, &repository) ||
        !exchange_query(exchange, "tag", 0, &tag) || !repository_name_is_valid(repository) ||
        !tag_is_valid(tag)) {
        exchange_fail(exchange, ERROR_INVALID, &(struct reason){"repository or tag is not valid"});
        return;
    }
    check = memory_zero(sizeof *check);
    snprintf(check->target.repository, sizeof check->target.repository, BYTES_FMT,
             BYTES_ARG(repository));
    snprintf(check->target.tag, sizeof check->target.tag, BYTES_FMT, BYTES_ARG(tag));
    check_start(check, exchange, answer_peer);
}

/* --- the checks of all nodes ------------------------------------------------------------------ */

constexpr unsigned CHECK_SIZE_MAX = 64 * 1024; /* The size limit for one member's answer. */
constexpr unsigned CHECK_MS = 120000;          /* Each step can take until its timeout. */

struct checks {
    struct check own;
    json_t *nodes;        /* [{"node", "ok", "trouble"}] */
    json_t *failed_steps; /* The steps of a node that failed; NULL: none did. */
    struct asking *asking;
};

static struct checks *checks_of(struct exchange *exchange)
{
    return api_call_of(exchange)->state;
}

static const char *first_failure(const json_t *steps)
{
    for (size_t i = 0; i < json_array_size(steps); i++) {
        if (json_is_false(json_object_get(json_array_get(steps, i), "ok"))) {
            return json_member_string(json_array_get(steps, i), "text");
        }
    }
    return NULL;
}

static void member_answered(struct exchange *exchange, const struct member_answer *answer)
{
    struct checks *checks = checks_of(exchange);
    json_t *ok = json_object_get(answer->json, "ok");
    json_t *steps = json_object_get(answer->json, "steps");

    if (answer->member != peers_self(checks->own.worker->peers) &&
        !member_contacts_upstreams(checks->own.worker, answer->member)) {
        return;
    }
    json_array_append_new(checks->nodes, json_pack("{s:s, s:O?, s:s*}", "node", answer->name, "ok",
                                                   ok, "trouble", first_failure(steps)));
    if (json_is_false(ok) && checks->failed_steps == NULL) {
        checks->failed_steps = json_incref(steps);
    }
}

static void all_answered(struct exchange *exchange)
{
    const struct checks *checks = checks_of(exchange);
    bool is_ok = checks->failed_steps == NULL;

    exchange_answer_json(exchange, 200,
                         json_pack("{s:b, s:O?, s:O}", "ok", is_ok, "steps",
                                   is_ok ? checks->own.steps : checks->failed_steps, "nodes",
                                   checks->nodes));
}

static void own_done(struct check *check)
{
    ask_members_own(checks_of(check->exchange)->asking, check_json(check));
}

static bool own_start(struct exchange *exchange, struct asking *asking)
{
    struct checks *checks = checks_of(exchange);

    checks->asking = asking;
    check_start(&checks->own, exchange, own_done);
    return true;
}

static void checks_release(void *data)
{
    struct checks *checks = data;

    json_decref(checks->own.steps);
    json_decref(checks->nodes);
    json_decref(checks->failed_steps);
}

static enum error checks_read(struct api_call *call)
{
    struct checks *checks = call->state;

    return target_read(call, &checks->own.target);
}

static void checks_start(struct api_call *call)
{
    struct checks *checks = call->state;
    char target[64 + sizeof(struct target)];

    snprintf(target, sizeof target, "/internal/v1/remote/check?repository=%s&tag=%s",
             checks->own.target.repository, checks->own.target.tag);
    checks->nodes = json_array();
    ask_members(call->exchange, &(struct ask_members){.target = target,
                                                      .answer_max = CHECK_SIZE_MAX,
                                                      .idle_ms = CHECK_MS,
                                                      .ask_self = own_start,
                                                      .answered = member_answered,
                                                      .done = all_answered});
}

const struct api_operation remote_check = {.body = API_BODY_JSON,
                                           .state_size = sizeof(struct checks),
                                           .state_release = checks_release,
                                           .view = checks_read,
                                           .then = checks_start};
