#include "node/promoter/webhooks.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "base/json.h"
#include "base/list.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/text/name.h"
#include "node/core/config.h"
#include "node/core/control/control.h"
#include "node/core/log_time.h"
#include "node/core/network.h"
#include "node/core/peers/outbound.h"
#include "node/core/peers/outbound_rules.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "node/events/post.h"
#include "promotion/evaluation/webhook.h"
#include "promotion/gates/webhook.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/promotion.h"
#include "promotion/record/webhook_answer.h"
#include "promotion/views/view.h"
#include "raft/consensus.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/stamps.h"
#include "store/catalog/table.h"

#include <stdio.h>
#include <stdlib.h>

/* A delivery is the request of one gate of one promotion, with all its attempts:
 *
 *   WAITS --> POSTS --> PROPOSES the answer --> ENDS
 *     ^         |
 *     +---------+  no usable answer: try again, after a delay that doubles
 *
 * After the last attempt it proposes WEBHOOK_FAILED, and a later evaluation of the promotion asks
 * again. A request ends early if this node is no longer the leader, or
 * when webhooks close; only a proposal always runs to its end. Each delivery owns its texts,
 * document and timer; delivery_closed_cb() frees them. */

constexpr int DELIVERIES_MAX = 256; /* Later evaluations find the others again. */
constexpr int POSTING_MAX = 8;
constexpr int TURN_MS = 100;
constexpr unsigned BACKOFF_MAX = 60000;

enum delivery_state { DELIVERY_WAITS, DELIVERY_POSTS, DELIVERY_PROPOSES, DELIVERY_ENDS };

struct delivery {
    struct webhooks *webhooks;
    struct list link;
    enum delivery_state state;
    char id[WEBHOOK_ID_SIZE + 1], promotion[PROMOTION_ID_SIZE + 1], gate[PIPELINE_NAME_MAX + 1];
    struct digest plan_hash;
    struct webhook_settings settings; /* The delivery owns url and secret. */
    json_t *document;                 /* The body. */
    unsigned tries;
    uv_timer_t timer;
    struct post post;
    struct control_propose propose;
};

struct webhooks {
    struct worker *worker;
    struct outbound *outbound;
    struct errand_turn turn; /* Where the last attempt of any delivery left off. */
    struct list deliveries;
    unsigned n_deliveries, n_posting;
    /* These belong to the thread that searches. An id stays known if its delivery ends meanwhile,
     * because the search may not see the answer yet. */
    char known[DELIVERIES_MAX][WEBHOOK_ID_SIZE + 1];
    size_t n_known;
    struct list found; /* New deliveries, which have no timer yet. */
    bool is_closing;
    void (*closed_cb)(void *data);
    void *closed_data;
};

/* --- life ------------------------------------------------------------------------------------- */

struct webhooks *webhooks_open(struct worker *worker)
{
    struct webhooks *webhooks = memory_zero(sizeof *webhooks);
    struct outbound_rules rules;

    webhooks->worker = worker;
    outbound_rules_webhooks(worker->self->config, worker->catalog, &rules);
    webhooks->outbound = outbound_open(&worker->loop, &rules);
    list_init(&webhooks->deliveries);
    list_init(&webhooks->found);
    return webhooks;
}

static void outbound_closed_cb(void *data)
{
    struct webhooks *webhooks = data;

    webhooks->closed_cb(webhooks->closed_data);
    free(webhooks);
}

static void delivery_free(struct delivery *delivery)
{
    list_remove(&delivery->link);
    json_decref(delivery->document);
    free((char *)(uintptr_t)delivery->settings.url);
    free((char *)(uintptr_t)delivery->settings.secret);
    free(delivery);
}

static void delivery_closed_cb(uv_handle_t *handle)
{
    struct delivery *delivery = handle->data;
    struct webhooks *webhooks = delivery->webhooks;

    webhooks->n_deliveries--;
    delivery_free(delivery);
    if (webhooks->is_closing && webhooks->n_deliveries == 0) {
        outbound_close(webhooks->outbound, outbound_closed_cb, webhooks);
    }
}

static void delivery_end(struct delivery *delivery)
{
    PRE(delivery->state != DELIVERY_ENDS);
    if (delivery->state == DELIVERY_POSTS) {
        delivery->webhooks->n_posting--;
        post_cancel(&delivery->post);
    }
    delivery->state = DELIVERY_ENDS;
    uv_close((uv_handle_t *)&delivery->timer, delivery_closed_cb);
}

void webhooks_close(struct webhooks *webhooks, void (*closed_cb)(void *data), void *data)
{
    struct list *item, *next;

    PRE(!webhooks->is_closing);
    webhooks->is_closing = true;
    webhooks->closed_cb = closed_cb;
    webhooks->closed_data = data;
    LIST_FOR_EACH (found, &webhooks->found) {
        delivery_free(container_of(found, struct delivery, link));
    }
    if (webhooks->n_deliveries == 0) {
        outbound_close(webhooks->outbound, outbound_closed_cb, webhooks);
        return;
    }
    for (item = webhooks->deliveries.next; item != &webhooks->deliveries; item = next) {
        struct delivery *delivery = container_of(item, struct delivery, link);

        next = item->next;
        /* A proposal ends by itself. */
        if (delivery->state == DELIVERY_WAITS || delivery->state == DELIVERY_POSTS) {
            delivery_end(delivery);
        }
    }
}

/* --- the answer ------------------------------------------------------------------------------- */

static void proposed_cb(struct control_propose *request, enum error error,
                        const struct command_result *result)
{
    struct delivery *delivery = request->data;

    PRE(delivery->state == DELIVERY_PROPOSES);
    if (error == OK && result->error != OK) {
        LOG_INFO("webhook %s of promotion %s: %s", delivery->gate, delivery->promotion,
                 result->why.text);
    }
    delivery_end(delivery);
}

static void delivery_propose(struct delivery *delivery, enum webhook_answer_state state,
                             struct bytes text)
{
    char memory[WEBHOOK_TEXT_MAX + 1];
    struct command_id id;

    PRE(delivery->state == DELIVERY_WAITS);
    delivery->state = DELIVERY_PROPOSES;
    command_id_make(&id);
    buffer_init(&delivery->propose.bytes, COMMAND_SIZE_MAX);
    command_webhook_answer(&delivery->propose.bytes, &id, BYTES_LITERAL("caisson"),
                           bytes_of_string(delivery->promotion), bytes_of_string(delivery->gate),
                           &delivery->plan_hash, state,
                           webhook_text_fit(delivery->webhooks->worker->catalog, text, memory));
    delivery->propose.data = delivery;
    FAILPOINT("webhook.before_propose");
    control_propose(delivery->webhooks->worker, &delivery->propose, proposed_cb);
}

static void try_cb(uv_timer_t *timer);

/* Try again after a delay that doubles; after the last attempt, record the failure. */
static void delivery_retry(struct delivery *delivery, const char *why)
{
    uint64_t wait_ms = delivery->settings.backoff_ms
                       << (delivery->tries < 10 ? delivery->tries : 10);

    if (delivery->tries >= delivery->settings.retries) {
        LOG_WARN("webhook %s of promotion %s: %s", delivery->gate, delivery->promotion, why);
        delivery_propose(delivery, WEBHOOK_FAILED, bytes_of_string(why));
        return;
    }
    delivery->tries++;
    delivery->state = DELIVERY_WAITS;
    uv_timer_start(&delivery->timer, try_cb, wait_ms < BACKOFF_MAX ? wait_ms : BACKOFF_MAX, 0);
}

/* Read {"decision": "approve" or "reject", "reason"}; reason is borrowed from body. */
static bool read_decision(const json_t *body, enum webhook_answer_state *state,
                          struct bytes *reason)
{
    const char *decision = json_is_object(body) ? json_member_string(body, "decision") : NULL;

    if (decision == NULL || (strcmp(decision, "approve") != 0 && strcmp(decision, "reject") != 0)) {
        return false;
    }
    *state = decision[0] == 'a' ? WEBHOOK_APPROVED : WEBHOOK_REJECTED;
    *reason = json_member_bytes(body, "reason");
    return true;
}

static void posted_cb(struct post *post, const struct post_outcome *outcome)
{
    struct delivery *delivery = container_of(post, struct delivery, post);
    enum webhook_answer_state state = WEBHOOK_ASKED;
    struct bytes reason = BYTES_LITERAL("");
    struct reason ignored;
    json_t *body = NULL;

    PRE(delivery->state == DELIVERY_POSTS && delivery->webhooks->n_posting > 0);
    delivery->webhooks->n_posting--;
    delivery->webhooks->turn = post->turn;
    delivery->state = DELIVERY_WAITS;
    if (outcome->result != POST_DELIVERED || !outcome->is_complete) {
        delivery_retry(delivery, outcome->why.text);
        return;
    }
    if (json_parse(outcome->body, OUTBOUND_ANSWER_MAX, &body, &ignored) != OK) {
        body = NULL;
    }
    if (read_decision(body, &state, &reason) || delivery->settings.is_callback) {
        delivery_propose(delivery, state, reason);
    } else {
        delivery_retry(delivery, "it responded without {\"decision\": \"approve\" or \"reject\"}");
    }
    json_decref(body);
}

/* --- the request ------------------------------------------------------------------------------ */

static bool is_leader(const struct webhooks *webhooks)
{
    struct consensus_status status;

    control_status(webhooks->worker->control, &status);
    return status.role == ROLE_LEADER;
}

static void try_cb(uv_timer_t *timer)
{
    struct delivery *delivery = timer->data;
    struct reason why;
    char callback[128 + PIPELINE_NAME_MAX];

    PRE(delivery->state == DELIVERY_WAITS);
    if (!is_leader(delivery->webhooks)) {
        delivery_end(delivery);
        return;
    }
    if (delivery->webhooks->n_posting >= POSTING_MAX) {
        uv_timer_start(&delivery->timer, try_cb, TURN_MS, 0);
        return;
    }
    snprintf(callback, sizeof callback, "/api/v1/promotions/%s/gates/%s", delivery->promotion,
             delivery->gate);
    if (post_start_gate(&delivery->post, &delivery->settings, delivery->id, delivery->document,
                        delivery->settings.is_callback ? callback : NULL, &why) != OK) {
        delivery_retry(delivery, why.text);
        return;
    }
    delivery->state = DELIVERY_POSTS;
    delivery->webhooks->n_posting++;
}

/* {"type", "timestamp", "data": {"gate", "promotion", "callback"}}: the same at every leader. */
static void prepare_body(struct delivery *delivery, struct catalog_txn *txn,
                         const struct promotion *promotion)
{
    delivery->document = json_pack("{s:s, s:o, s:{s:s, s:o}}", "type", "promotion.gate",
                                   "timestamp", stamp_json(txn, promotion->created_ms), "data",
                                   "gate", delivery->gate, "promotion",
                                   view_promotion(txn, promotion, NULL));
}

struct considering {
    struct webhooks *webhooks;
    struct catalog_txn *txn;
    const struct promotion *promotion;
};

void webhooks_begin_search(struct webhooks *webhooks)
{
    PRE(list_is_empty(&webhooks->found));
    webhooks->n_known = 0;
    LIST_FOR_EACH (item, &webhooks->deliveries) {
        memcpy(webhooks->known[webhooks->n_known++], container_of(item, struct delivery, link)->id,
               sizeof webhooks->known[0]);
    }
}

static bool is_known(const struct webhooks *webhooks, const char *id)
{
    for (size_t i = 0; i < webhooks->n_known; i++) {
        if (strcmp(webhooks->known[i], id) == 0) {
            return true;
        }
    }
    return false;
}

static bool visit_gate(void *data, const struct gate *gate, const struct webhook_settings *settings)
{
    const struct considering *considering = data;
    struct webhooks *webhooks = considering->webhooks;
    const struct promotion *promotion = considering->promotion;
    char id[WEBHOOK_ID_SIZE + 1];
    struct delivery *delivery;

    webhook_id(considering->txn, promotion, gate->id, id);
    if (webhooks->n_known >= DELIVERIES_MAX || is_known(webhooks, id)) {
        return webhooks->n_known < DELIVERIES_MAX;
    }
    memcpy(webhooks->known[webhooks->n_known++], id, sizeof id);
    delivery = memory_zero(sizeof *delivery);
    delivery->webhooks = webhooks;
    memcpy(delivery->id, id, sizeof id);
    snprintf(delivery->promotion, sizeof delivery->promotion, "%.*s", BYTES_ARG(promotion->id));
    snprintf(delivery->gate, sizeof delivery->gate, "%s", gate->id);
    delivery->plan_hash = promotion->plan_hash;
    delivery->settings = *settings;
    delivery->settings.url = bytes_to_string(bytes_of_string(settings->url));
    delivery->settings.secret = bytes_to_string(bytes_of_string(settings->secret));
    prepare_body(delivery, considering->txn, promotion);
    list_append(&webhooks->found, &delivery->link);
    return true;
}

void webhooks_search(struct webhooks *webhooks, const char *id)
{
    struct considering considering = {.webhooks = webhooks};
    struct pipeline *pipeline = NULL;
    const struct stage *stage;
    struct promotion promotion;
    struct catalog_txn txn;
    struct reason why;

    catalog_read(webhooks->worker->catalog, &txn);
    if (promotion_load(&txn, bytes_of_string(id), &promotion) == OK) {
        considering.txn = &txn;
        considering.promotion = &promotion;
        if (promotion.state == PROMOTION_OPEN &&
            policy_load(&txn, promotion.pipeline, &pipeline, &why) == OK) {
            stage = pipeline_stage(pipeline, promotion.to);
            if (stage != NULL) {
                (void)webhook_wanted(&txn, stage, &promotion, agreed_time_ms(webhooks->worker),
                                     visit_gate, &considering);
            }
            pipeline_release(pipeline);
        }
        promotion_destroy(&promotion);
    }
    catalog_read_end(&txn);
}

static void delivery_start(struct delivery *delivery)
{
    struct webhooks *webhooks = delivery->webhooks;

    delivery->post = (struct post){.worker = webhooks->worker,
                                   .outbound = webhooks->outbound,
                                   .cb = posted_cb,
                                   .turn = webhooks->turn};
    list_remove(&delivery->link);
    list_append(&webhooks->deliveries, &delivery->link);
    webhooks->n_deliveries++;
    CHECK(uv_timer_init(&webhooks->worker->loop, &delivery->timer) == 0);
    delivery->timer.data = delivery;
    uv_timer_start(&delivery->timer, try_cb, 0, 0);
}

void webhooks_send(struct webhooks *webhooks)
{
    LIST_FOR_EACH (found, &webhooks->found) {
        delivery_start(container_of(found, struct delivery, link));
    }
}
