/* Each member reports in the form {"webhook": {"ci": null, "chat": "the problem"}, "gate": ...}. */

#include "node/api/cluster/outside.h"

#include "base/assert.h"
#include "base/json.h"
#include "base/mailbox.h"
#include "base/memory.h"
#include "node/access/access.h"
#include "node/access/directory/request.h"
#include "node/access/directory_login.h"
#include "node/access/issuers/client.h"
#include "node/access/logins.h"
#include "node/core/peers/outbound_rules.h"
#include "node/core/peers/peers.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "node/events/post.h"
#include "node/http/exchange.h"
#include "node/http/handler/ask_members.h"
#include "node/http/response.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/gates/webhook.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/policy.h"
#include "store/catalog/access/providers.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/events/webhooks.h"
#include "store/catalog/table.h"

#include <stdio.h>
#include <stdlib.h>

#define PEER_PATH "/internal/v1/services"
constexpr unsigned CHECKS_MS =
    15000; /* The longest check: a directory, after a slow name server. */

struct round {
    struct exchange *exchange;
    struct worker *worker;
    struct outbound *outbound; /* With the rules for webhooks. */
    json_t *own;               /* This node's report. */
    struct asking *asking;     /* NULL: a member has asked. */
    json_t *reports;           /* By node, or JSON null for none. */
    json_t *gates;             /* The URLs and secrets that are being checked. */
    size_t n_checks, n_pending;
    struct task task;
};

struct check {
    struct round *round;
    const char *kind;
    json_t *name;
    union {
        struct post post;
        struct issuer_request issuer;
        struct directory_lookup lookup;
    };
};

/* --- the answer ------------------------------------------------------------------------------- */

static json_t *nodes_json(json_t *reports, const char *kind, const char *name)
{
    json_t *list = json_array(), *report;
    const char *node;

    json_object_foreach(reports, node, report)
    {
        json_t *problem = json_object_get(json_object_get(report, kind), name);

        if (problem != NULL) {
            json_array_append_new(list, json_pack("{s:s, s:O}", "name", node, "problem", problem));
        }
    }
    return list;
}

static json_t *answer_json(const struct round *round)
{
    json_t *services = json_array(), *unchecked = json_array(), *names, *value;
    const char *kind, *name;

    json_object_foreach(round->own, kind, names)
    {
        json_object_foreach(names, name, value)
        {
            json_array_append_new(services,
                                  json_pack("{s:s, s:s, s:o}", "kind", kind, "name", name, "nodes",
                                            nodes_json(round->reports, kind, name)));
        }
    }
    json_object_foreach(round->reports, name, value)
    {
        if (json_is_null(value)) {
            json_array_append_new(unchecked, json_string(name));
        }
    }
    return json_pack("{s:o, s:o}", "services", services, "unchecked", unchecked);
}

static void closed_cb(void *data)
{
    exchange_release(data);
}

/* Not from the outbound's own callback, which goes on to use it. */
static void answer_run(struct task *task)
{
    struct round *round = container_of(task, struct round, task);

    if (round->asking != NULL) {
        ask_members_own(round->asking, json_incref(round->own));
    } else {
        exchange_answer_json(round->exchange, 200, json_incref(round->own));
    }
    outbound_close(round->outbound, closed_cb, round->exchange);
}

static void round_release(struct round *round)
{
    if (--round->n_pending == 0) {
        round->task.run = answer_run;
        mailbox_post(&round->worker->mailbox, &round->task);
    }
}

/* --- one check -------------------------------------------------------------------------------- */

/* Takes the name. */
static struct check *check_open(struct round *round, const char *kind, json_t *name)
{
    struct check *check = memory_zero(sizeof *check);

    check->round = round;
    check->kind = kind;
    check->name = name;
    round->n_checks++;
    round->n_pending++;
    /* This keeps the order of the catalog. */
    json_object_set_new(json_object_get(round->own, kind), json_string_value(name), json_null());
    return check;
}

/* problem: NULL if there is none. */
static void check_end(struct check *check, const struct reason *problem)
{
    if (problem != NULL) {
        json_object_set_new(json_object_get(check->round->own, check->kind),
                            json_string_value(check->name),
                            json_of_text(bytes_of_string(problem->text)));
    }
    round_release(check->round);
    json_decref(check->name);
    free(check);
}

static void posted_cb(struct post *post, const struct post_outcome *outcome)
{
    check_end(container_of(post, struct check, post),
              outcome->result == POST_DELIVERED ? NULL : &outcome->why);
}

/* Takes the question. */
static void check_post(struct check *check, json_t *question)
{
    struct reason why;

    check->post = (struct post){
        .worker = check->round->worker, .outbound = check->round->outbound, .cb = posted_cb};
    if (post_serve(&check->post, question, &why) != OK) {
        check_end(check, &why);
    }
    json_decref(question);
}

static void discovered_cb(struct outbound_request *http, enum error error, const struct reason *why)
{
    check_end(http->data, error == OK ? NULL : why);
}

static void check_issuer(struct round *round, const struct identity_provider *provider)
{
    char url[DISCOVERY_URL_MAX];
    struct issuer issuer;

    if (!issuer_open(provider, &issuer)) {
        return;
    }
    if (!issuer.has_fixed_keys || issuer_is_for_people(provider)) {
        struct check *check = check_open(round, "issuer", json_of_text(provider->name));

        discovery_url(issuer.url, url);
        check->issuer.errand = (struct errand){.worker = round->worker, .is_local = true};
        check->issuer.http.data = check;
        issuer_request_send(&check->issuer,
                            &(struct outbound_message){.url = url,
                                                       .ca = issuer.ca,
                                                       .answer_max = DISCOVERY_MAX,
                                                       .timeout_ms = ISSUER_ASK_MS},
                            discovered_cb);
    }
    issuer_release(&issuer);
}

static void looked_up_cb(struct directory_lookup *lookup)
{
    check_end(lookup->data,
              directory_lookup_result(lookup) == ERRAND_ANSWERED ? NULL : &lookup->why);
}

static void check_directory(struct round *round, struct bytes name)
{
    struct check *check = check_open(round, "directory", json_of_text(name));
    struct worker *worker = round->worker;

    check->lookup = (struct directory_lookup){.data = check,
                                              .kind = LOOKUP_PERSON,
                                              .is_test = true,
                                              .typed = BYTES_LITERAL("caisson-doctor")};
    snprintf(check->lookup.provider, sizeof check->lookup.provider, BYTES_FMT, BYTES_ARG(name));
    directory_ask(directory_logins_directories(logins_directory(access_logins(worker->access))),
                  &worker->mailbox, &check->lookup, looked_up_cb);
}

/* --- all checks ------------------------------------------------------------------------------- */

static void check_gate(struct round *round, const struct pipeline *pipeline,
                       const struct stage *stage, const struct gate *gate)
{
    const struct webhook_settings *settings = gate->settings;
    json_t *key;

    if (gate->kind != &gate_kind_webhook) {
        return;
    }
    key = json_sprintf("%s %s", settings->secret, settings->url);
    if (json_object_get(round->gates, json_string_value(key)) == NULL) {
        json_t *name = json_sprintf("%s/%s/%s", pipeline->name, stage->name, gate->id);

        json_object_set_new(round->gates, json_string_value(key), json_true());
        check_post(check_open(round, "gate", name), post_check_of_gate(settings));
    }
    json_decref(key);
}

static void check_pipeline(struct round *round, const struct pipeline *pipeline)
{
    for (size_t i = 0; i < pipeline->n_stages; i++) {
        const struct stage *stage = &pipeline->stages[i];

        for (const struct gate *gate = stage->gates; gate < stage->gates + stage->n_gates; gate++) {
            check_gate(round, pipeline, stage, gate);
            for (size_t k = 0; k < gate->n_parts; k++) {
                check_gate(round, pipeline, stage, &gate->parts[k]);
            }
        }
    }
}

static void check_receivers(struct round *round, struct catalog_txn *txn)
{
    struct webhook_record webhook;
    struct policy_record policy;

    WEBHOOK_FOR_EACH (webhook, txn) {
        if (!webhook.is_paused) {
            check_post(check_open(round, "webhook", json_of_text(webhook.name)),
                       post_check_of_webhook(&webhook));
        }
    }
    POLICY_FOR_EACH (policy, txn) {
        struct pipeline *pipeline;
        struct reason why;

        if (policy_parse(&policy, &pipeline, &why) == OK) {
            check_pipeline(round, pipeline);
            pipeline_release(pipeline);
        }
    }
}

/* Returns the query's "source", which limits the checks to one directory or issuer, or nothing. */
static struct bytes only_source(struct exchange *exchange)
{
    struct bytes name;

    return exchange_query(exchange, "source", 0, &name) ? name : BYTES_NONE;
}

static void check_all(struct round *round)
{
    const struct bytes only = only_source(round->exchange);
    struct identity_provider provider;
    struct catalog_txn txn;

    catalog_read(round->worker->catalog, &txn);
    if (only.size == 0) {
        check_receivers(round, &txn);
    }
    PROVIDER_FOR_EACH (provider, &txn) {
        if (only.size > 0 && !bytes_equal(only, provider.name)) {
            continue;
        }
        if (provider.kind == PROVIDER_DIRECTORY) {
            check_directory(round, provider.name);
        } else {
            check_issuer(round, &provider);
        }
    }
    catalog_read_end(&txn);
}

static void round_free(void *data)
{
    struct round *round = data;

    json_decref(round->own);
    json_decref(round->reports);
    json_decref(round->gates);
    free(round);
}

static struct round *round_open(struct exchange *exchange)
{
    struct round *round = memory_zero(sizeof *round);

    *round = (struct round){
        .exchange = exchange,
        .worker = exchange_worker(exchange),
        .reports = json_object(),
        .own = json_pack("{s:{}, s:{}, s:{}, s:{}}", "webhook", "gate", "directory", "issuer"),
        .gates = json_object(),
        .n_pending = 1};
    exchange_set_data(exchange, round, round_free);
    return round;
}

static void round_start(struct round *round)
{
    struct worker *worker = round->worker;
    struct outbound_rules rules;

    outbound_rules_webhooks(worker->self->config, worker->catalog, &rules);
    round->outbound = outbound_open(&worker->loop, &rules);
    exchange_hold(round->exchange);
    check_all(round);
    round_release(round);
}

static void get_for_peer(struct exchange *exchange)
{
    round_start(round_open(exchange));
}

static bool own_start(struct exchange *exchange, struct asking *asking)
{
    struct round *round = exchange_data(exchange);

    round->asking = asking;
    round_start(round);
    return round->n_checks > 0; /* So the source, if any, has a valid name. */
}

static void member_answered(struct exchange *exchange, const struct member_answer *answer)
{
    const struct round *round = exchange_data(exchange);

    json_object_set(round->reports, answer->name,
                    answer->json != NULL ? answer->json : json_null());
}

static void members_answered(struct exchange *exchange)
{
    exchange_answer_json(exchange, 200, answer_json(exchange_data(exchange)));
}

static void get_services(struct exchange *exchange)
{
    char target[sizeof PEER_PATH "?source=" + PROVIDER_NAME_MAX];
    const struct ask_members ask = {.target = target,
                                    .answer_max = ERRAND_TEXT_MAX,
                                    .idle_ms = ASK_MEMBERS_MS + CHECKS_MS,
                                    .skips_silent = true,
                                    .ask_self = own_start,
                                    .answered = member_answered,
                                    .done = members_answered};
    struct round *round = round_open(exchange);
    struct peers *peers = round->worker->peers;
    uint64_t members[PEERS_MAX];

    if (peers_members(peers, members) > 1) {
        snprintf(target, sizeof target, PEER_PATH "?source=" BYTES_FMT,
                 BYTES_ARG(only_source(exchange)));
        ask_members(exchange, &ask);
    } else {
        members_answered(exchange);
    }
}

const struct route routes_outside[] = {
    ROUTE(HTTP_GET_, "/api/v1/cluster/services", ACCESS_ADMIN, get_services),
    {},
};

const struct route routes_outside_of_peers[] = {
    ROUTE(HTTP_GET_, PEER_PATH, ACCESS_PEER, get_for_peer),
    {},
};
