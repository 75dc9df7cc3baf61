#include "node/access/issuers/keys.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"
#include "base/list.h"
#include "base/log.h"
#include "base/memory.h"
#include "node/access/issuers/discovery.h"
#include "node/access/issuers/issuer.h"
#include "node/access/issuers/jwk.h"
#include "node/access/issuers/request.h"
#include "node/core/control/control.h"
#include "node/core/peers/outbound.h"
#include "node/core/peers/retry.h"
#include "node/core/worker.h"
#include "raft/consensus.h"
#include "store/catalog/access/providers.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/table.h"

#include <stdio.h>
#include <stdlib.h>

/* Each issuer has a slot, which is idle or has one fetch. Checks that need its keys meanwhile join
 * that fetch, from any worker:
 *
 *   fetch_start() --> discovered_cb() --> keys_cb() --> store() --> fetch_end()
 *
 * Every failure on the way leads to fetch_end(), too, with its reason. That frees the fetch, which
 * owns the issuer's settings, and calls back all who wait, each on its own worker's loop. The slot
 * stays: it has the times and the last reason. */

constexpr unsigned WATCH_MS = 30000;
constexpr unsigned RETRY_MS = 60000; /* For a refresh. */
constexpr uint64_t BURST_MS = (uint64_t)KEYS_BURST * KEYS_PAUSE_MS;

/* This node's fetches of one issuer's keys. */
struct slot {
    char name[PROVIDER_NAME_MAX + 1]; /* "": free. */
    uint64_t revision;                /* Revision of its settings: new ones are tried at once. */
    uint64_t due_ms, good_ms;         /* The earliest time for a refresh, and the last success. */
    uint64_t rested_ms; /* When a whole burst is allowed again. Each fetch adds KEYS_PAUSE_MS. */
    bool is_running;
    struct list waits;
    struct reason problem;
    struct errand_turn turn; /* Only the running fetch uses it. */
};

struct issuers {
    uv_mutex_t lock; /* Guards the slots. */
    struct slot slots[PROVIDERS_MAX];
    struct jwk_cache *keys;
    struct worker *worker; /* The worker whose loop has the timer. */
    uv_timer_t timer;
};

struct fetch {
    struct worker *worker;
    struct slot *slot;
    char name[PROVIDER_NAME_MAX + 1];
    uint64_t revision;
    struct issuer issuer;
    char url[DISCOVERY_URL_MAX];
    struct issuer_request request;
    bool has_repeated;
    struct control_propose propose;
};

/* --- slots ------------------------------------------------------------------------------------ */

struct issuers *issuers_open(void)
{
    struct issuers *issuers = memory_zero(sizeof *issuers);

    CHECK(uv_mutex_init(&issuers->lock) == 0);
    issuers->keys = jwk_cache_open();
    for (size_t i = 0; i < PROVIDERS_MAX; i++) {
        list_init(&issuers->slots[i].waits);
    }
    return issuers;
}

void issuers_close(struct issuers *issuers)
{
    jwk_cache_close(issuers->keys);
    uv_mutex_destroy(&issuers->lock);
    free(issuers);
}

struct jwk_cache *issuers_keys(struct issuers *issuers)
{
    return issuers->keys;
}

/* The issuer's slot or, if it has none, the least recently used one; NULL if all are in use. */
static struct slot *slot_of(struct issuers *issuers, struct bytes name)
{
    struct slot *oldest = NULL;

    for (size_t i = 0; i < PROVIDERS_MAX; i++) {
        struct slot *slot = &issuers->slots[i];

        if (bytes_equal_string(name, slot->name)) {
            return slot;
        }
        if (!slot->is_running && (oldest == NULL || slot->due_ms < oldest->due_ms)) {
            oldest = slot;
        }
    }
    if (oldest != NULL) {
        snprintf(oldest->name, sizeof oldest->name, BYTES_FMT, BYTES_ARG(name));
        oldest->revision = oldest->due_ms = oldest->good_ms = oldest->rested_ms = 0;
        oldest->problem = (struct reason){""};
    }
    return oldest;
}

bool keys_problem(struct issuers *issuers, struct bytes issuer, struct reason *why)
{
    *why = (struct reason){""};
    uv_mutex_lock(&issuers->lock);
    for (size_t i = 0; i < PROVIDERS_MAX; i++) {
        if (bytes_equal_string(issuer, issuers->slots[i].name)) {
            *why = issuers->slots[i].problem;
        }
    }
    uv_mutex_unlock(&issuers->lock);
    return why->text[0] != '\0';
}

/* --- one fetch -------------------------------------------------------------------------------- */

static void wait_run(struct task *task)
{
    struct keys_wait *wait = container_of(task, struct keys_wait, task);

    wait->cb(wait);
}

/* problem: NULL if the set was fetched. */
static void fetch_end(struct fetch *fetch, const struct reason *problem)
{
    struct issuers *issuers = fetch->worker->issuers;
    struct slot *slot = fetch->slot;

    if (problem != NULL) {
        LOG_WARN("the keys of the issuer %s were not fetched from %s: %s", fetch->name, fetch->url,
                 problem->text);
    }
    uv_mutex_lock(&issuers->lock);
    CHECK(slot->is_running);
    slot->is_running = false;
    slot->turn = fetch->request.errand.turn;
    slot->problem = problem != NULL ? *problem : (struct reason){""};
    if (problem != NULL) {
        slot->rested_ms = clock_monotonic_ms() + BURST_MS;
    } else {
        slot->good_ms = clock_monotonic_ms();
    }
    LIST_FOR_EACH (item, &slot->waits) {
        struct keys_wait *wait = container_of(item, struct keys_wait, link);

        list_remove(item);
        wait->task.run = wait_run;
        mailbox_post(&wait->worker->mailbox, &wait->task);
    }
    uv_mutex_unlock(&issuers->lock);
    issuer_release(&fetch->issuer);
    free(fetch);
}

static void fetch_fail(struct fetch *fetch, const char *text)
{
    struct reason why;

    reason_set(&why, "%s", text);
    fetch_end(fetch, &why);
}

static void proposed_cb(struct control_propose *propose, enum error error,
                        const struct command_result *result)
{
    struct fetch *fetch = propose->data;

    if (error != OK || result->error != OK) {
        fetch_fail(fetch, error != OK ? "the cluster could not store them" : result->why.text);
    } else {
        fetch_end(fetch, NULL);
    }
}

/* True if the catalog has exactly these keys. */
static bool is_stored(struct fetch *fetch, struct bytes keys)
{
    struct identity_provider provider;
    struct catalog_txn txn;
    bool is_same;

    catalog_read(fetch->worker->catalog, &txn);
    is_same = catalog_provider(&txn, bytes_of_string(fetch->name), &provider) == OK &&
              bytes_equal(provider.keys, keys);
    catalog_read_end(&txn);
    return is_same;
}

static void store(struct fetch *fetch, const json_t *set)
{
    struct buffer keys;
    struct command_id id;

    buffer_init(&keys, PROVIDER_KEYS_SIZE);
    json_write(&keys, set);
    if (buffer_status(&keys) != OK) {
        fetch_fail(fetch, "the key set is too long");
    } else if (is_stored(fetch, buffer_view(&keys))) {
        fetch_end(fetch, NULL);
    } else {
        command_id_make(&id);
        buffer_init(&fetch->propose.bytes, COMMAND_SIZE_MAX);
        command_provider_keys(&fetch->propose.bytes, &id, BYTES_LITERAL("caisson"),
                              bytes_of_string(fetch->name), fetch->revision, buffer_view(&keys));
        fetch->propose.data = fetch;
        control_propose(fetch->worker, &fetch->propose, proposed_cb);
    }
    buffer_release(&keys);
}

static void fetch_get(struct fetch *fetch, size_t most, outbound_cb cb);

/* Returns true for a good response. Otherwise it has ended the fetch, or sent the request again
 * with the same arguments. A login is waiting, so a fetch repeats one request, and without a pause.
 */
static bool is_answer(struct fetch *fetch, enum error error, const struct reason *why, size_t most,
                      outbound_cb cb)
{
    struct reason problem = *why;

    if (error == OK && discovery_check_status(&fetch->request.http, &problem) == OK) {
        return true;
    }
    if (error == OK && retry_status_may_pass(fetch->request.http.status) && !fetch->has_repeated) {
        fetch->has_repeated = true;
        fetch_get(fetch, most, cb);
    } else {
        fetch_end(fetch, &problem);
    }
    return false;
}

static void keys_cb(struct outbound_request *request, enum error error, const struct reason *why)
{
    struct fetch *fetch = request->data;
    struct reason problem = {""};
    json_t *set;

    if (!is_answer(fetch, error, why, JWK_SET_MAX, keys_cb)) {
        return;
    }
    if (jwk_set_read(buffer_view(&request->answer), &set, &problem) != OK) {
        fetch_end(fetch, &problem);
        return;
    }
    store(fetch, set);
    json_decref(set);
}

static void fetch_get(struct fetch *fetch, size_t most, outbound_cb cb)
{
    const struct outbound_message message = {.url = fetch->url,
                                             .ca = fetch->issuer.ca,
                                             .answer_max = most,
                                             .timeout_ms = KEYS_TIMEOUT_MS};

    fetch->request.http.data = fetch;
    /* A login may be waiting. If the time runs out, the next fetch begins with the next member. */
    fetch->request.errand.until_ms = clock_monotonic_ms() + KEYS_TIMEOUT_MS;
    issuer_request_send(&fetch->request, &message, cb);
}

static void discovered_cb(struct outbound_request *request, enum error error,
                          const struct reason *why)
{
    struct fetch *fetch = request->data;
    struct reason problem = {""};
    json_t *document = NULL;
    const char *keys;

    if (!is_answer(fetch, error, why, DISCOVERY_MAX, discovered_cb)) {
        return;
    }
    if (discovery_read(request, fetch->issuer.url, &document, &problem) != OK) {
        fetch_end(fetch, &problem);
        return;
    }
    keys = json_member_string(document, "jwks_uri");
    if (keys == NULL || issuer_url_check(keys, "its jwks_uri", &problem) != OK) {
        fetch_fail(fetch, keys == NULL ? "it has no jwks_uri" : problem.text);
    } else {
        snprintf(fetch->url, sizeof fetch->url, "%s", keys);
        fetch_get(fetch, JWK_SET_MAX, keys_cb);
    }
    json_decref(document);
}

static void fetch_start(struct worker *worker, struct slot *slot, struct issuer *issuer,
                        uint64_t revision)
{
    struct fetch *fetch = memory_zero(sizeof *fetch);

    fetch->worker = worker;
    fetch->slot = slot;
    fetch->revision = revision;
    fetch->issuer = *issuer;
    fetch->request.errand = (struct errand){.worker = worker, .turn = slot->turn};
    snprintf(fetch->name, sizeof fetch->name, "%s", slot->name);
    discovery_url(issuer->url, fetch->url);
    fetch_get(fetch, DISCOVERY_MAX, discovered_cb);
}

/* --- starting a fetch ------------------------------------------------------------------------- */

/* Take a slot for a fetch; NULL if it is too early. wait: NULL for a refresh, for which a set
 * younger than KEYS_REFRESH_MS is fresh enough. */
static struct slot *begin(struct issuers *issuers, const struct identity_provider *provider,
                          const struct keys_wait *wait)
{
    struct slot *slot = slot_of(issuers, provider->name);
    uint64_t now_ms = clock_monotonic_ms();

    if (slot == NULL || slot->is_running) {
        return NULL;
    }
    if (slot->revision != provider->revision) {
        slot->rested_ms = 0;
    } else if (wait == NULL) {
        if (now_ms < slot->due_ms ||
            (slot->good_ms != 0 && now_ms < slot->good_ms + KEYS_REFRESH_MS)) {
            return NULL;
        }
    } else if (!wait->is_urgent) {
        uint64_t rested_ms = (slot->rested_ms > now_ms ? slot->rested_ms : now_ms) + KEYS_PAUSE_MS;

        if (rested_ms > now_ms + BURST_MS) {
            return NULL;
        }
        slot->rested_ms = rested_ms;
    }
    slot->revision = provider->revision;
    slot->due_ms = now_ms + RETRY_MS;
    slot->is_running = true;
    return slot;
}

/* Start a fetch if there is none, and join it. */
static bool join(struct worker *worker, const struct identity_provider *provider,
                 struct issuer *issuer, struct keys_wait *wait, struct slot **started)
{
    struct issuers *issuers = worker->issuers;
    struct slot *slot;

    uv_mutex_lock(&issuers->lock);
    *started = issuer->has_fixed_keys ? NULL : begin(issuers, provider, wait);
    slot = issuer->has_fixed_keys ? NULL : slot_of(issuers, provider->name);
    slot = slot != NULL && slot->is_running ? slot : NULL;
    if (slot != NULL && wait != NULL) {
        list_append(&slot->waits, &wait->link);
    }
    uv_mutex_unlock(&issuers->lock);
    return slot != NULL;
}

bool keys_fetch(struct worker *worker, struct bytes issuer, struct keys_wait *wait, keys_wait_cb cb)
{
    struct identity_provider provider;
    struct catalog_txn txn;
    struct issuer settings;
    struct slot *started = NULL;
    bool is_waiting = false;

    if (worker->issuers == NULL) { /* In unit tests. */
        return false;
    }
    wait->worker = worker;
    wait->cb = cb;
    catalog_read(worker->catalog, &txn);
    if (catalog_provider(&txn, issuer, &provider) == OK && issuer_open(&provider, &settings)) {
        is_waiting = join(worker, &provider, &settings, wait, &started);
        if (started != NULL) {
            fetch_start(worker, started, &settings, provider.revision);
        } else {
            issuer_release(&settings);
        }
    }
    catalog_read_end(&txn);
    return is_waiting;
}

static void refresh_all(struct worker *worker, struct catalog_txn *txn)
{
    struct identity_provider provider;

    PROVIDER_FOR_EACH (provider, txn) {
        struct slot *started = NULL;
        struct issuer settings;

        if (!issuer_open(&provider, &settings)) {
            continue;
        }
        (void)join(worker, &provider, &settings, NULL, &started);
        if (started != NULL) {
            fetch_start(worker, started, &settings, provider.revision);
        } else {
            issuer_release(&settings);
        }
    }
}

static void watch_cb(uv_timer_t *timer)
{
    struct worker *worker = container_of(timer, struct issuers, timer)->worker;
    struct consensus_status status;
    struct catalog_txn txn;

    control_status(worker->control, &status);
    if (status.role != ROLE_LEADER) {
        return;
    }
    catalog_read(worker->catalog, &txn);
    refresh_all(worker, &txn);
    catalog_read_end(&txn);
}

void issuers_watch_start(struct issuers *issuers, struct worker *worker)
{
    issuers->worker = worker;
    CHECK(uv_timer_init(&worker->loop, &issuers->timer) == 0);
    CHECK(uv_timer_start(&issuers->timer, watch_cb, WATCH_MS, WATCH_MS) == 0);
}

void issuers_watch_stop(struct issuers *issuers)
{
    uv_close((uv_handle_t *)&issuers->timer, NULL);
}
