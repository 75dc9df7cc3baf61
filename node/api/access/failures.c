/* Members tell each other what they know in this form, which is also the one that is merged:
 *
 *   {"corp": {"setup": {"count": 3, "at_ms": 2, "over_ms": 4, "reason": "...", "stands": false},
 *             ...}, ...} */

#include "node/api/access/failures.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "node/access/access.h"
#include "node/access/provider_failures.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/handler/ask_members.h"
#include "node/http/response.h"
#include "store/catalog/access/providers.h"
#include "store/catalog/catalog_read.h"

constexpr size_t KNOWN_MAX = sizeof(struct reason) * 4 * FAILURE_KINDS * PROVIDERS_MAX;

static void add_known(void *data, const char *provider,
                      const struct provider_failure kinds[FAILURE_KINDS])
{
    json_t *known = json_object();

    for (enum failure_kind kind = 0; kind < FAILURE_KINDS; kind++) {
        json_object_set_new(
            known, failure_kind_name(kind),
            json_pack("{s:I, s:I, s:I, s:s, s:b}", "over_ms", (json_int_t)kinds[kind].over_ms,
                      "count", (json_int_t)kinds[kind].n, "at_ms", (json_int_t)kinds[kind].at_ms,
                      "reason", kinds[kind].reason.text, "stands", kinds[kind].is_standing));
    }
    json_object_set_new(data, provider, known);
}

static json_t *known_here(struct exchange *exchange)
{
    json_t *known = json_object();

    provider_failures_walk(access_provider_failures(exchange_worker(exchange)->access), add_known,
                           known);
    return known;
}

static void get_for_peer(struct exchange *exchange)
{
    exchange_answer_json(exchange, 200, known_here(exchange));
}

/* Add the failures of one kind at one provider, from what all members know. */
static void add_failure(const json_t *members, struct bytes provider, const char *kind,
                        json_t *list)
{
    const json_t *member, *last = NULL;
    int64_t over_ms = 0, at_ms = 0;
    bool is_standing = false;
    uint64_t n = 0;
    size_t i;

    json_array_foreach(members, i, member)
    {
        const json_t *known = json_object_getn(member, (const char *)provider.data, provider.size);
        const json_t *failure = json_object_get(known, kind);

        n += (uint64_t)json_member_int(failure, "count", 0);
        is_standing |= json_is_true(json_object_get(failure, "stands"));
        if (json_member_int(failure, "over_ms", 0) > over_ms) {
            over_ms = json_member_int(failure, "over_ms", 0);
        }
        if (json_member_int(failure, "at_ms", 0) > at_ms) {
            at_ms = json_member_int(failure, "at_ms", 0);
            last = failure;
        }
    }
    if (last != NULL) {
        json_array_append_new(list,
                              json_pack("{s:o, s:s, s:I, s:o, s:o, s:b}", "source",
                                        json_of_text(provider), "kind", kind, "count",
                                        (json_int_t)n, "time", json_of_time((uint64_t)at_ms),
                                        "reason", json_of_text(json_member_bytes(last, "reason")),
                                        "is_over", !is_standing && over_ms >= at_ms));
    }
}

static void answer(struct exchange *exchange)
{
    struct identity_provider provider;
    json_t *list = json_array();
    struct catalog_txn txn;

    catalog_read(exchange_worker(exchange)->catalog, &txn);
    PROVIDER_FOR_EACH (provider, &txn) {
        for (enum failure_kind kind = 0; kind < FAILURE_KINDS; kind++) {
            add_failure(exchange_data(exchange), provider.name, failure_kind_name(kind), list);
        }
    }
    catalog_read_end(&txn);
    exchange_answer_json(exchange, 200, json_pack("{s:o}", "failures", list));
}

static void member_answered(struct exchange *exchange, const struct member_answer *theirs)
{
    if (theirs->json != NULL) {
        json_array_append(exchange_data(exchange), theirs->json);
    }
}

static void members_free(void *data)
{
    json_decref(data);
}

static void get_failures(struct exchange *exchange)
{
    exchange_set_data(exchange, json_pack("[o]", known_here(exchange)), members_free);
    ask_members(exchange, &(struct ask_members){.target = "/internal/v1/failures",
                                                .answer_max = KNOWN_MAX,
                                                .skips_silent = true,
                                                .answered = member_answered,
                                                .done = answer});
}

const struct route routes_failures[] = {
    ROUTE(HTTP_GET_, "/api/v1/access/failures", ACCESS_ADMIN, get_failures),
    {},
};

const struct route routes_failures_of_peers[] = {
    ROUTE(HTTP_GET_, "/internal/v1/failures", ACCESS_PEER, get_for_peer),
    {},
};
