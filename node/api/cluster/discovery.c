#include "node/api/cluster/cluster.h"

#include "base/hex.h"
#include "base/tls/tls_names.h"
#include "node/api/cluster/own_secret.h"
#include "node/cluster/discovery.h"
#include "node/cluster/successor.h"
#include "node/cluster/tls_identity.h"
#include "node/core/control/control.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/response.h"
#include "raft/consensus.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/members.h"
#include "store/catalog/table.h"

#include <stdio.h>

/* A member's answer to node/cluster/discovery.h. It needs no quorum: that a cluster exists matters
 * most when it is down. */

static json_t *hex_json(const uint8_t bytes[32])
{
    char text[65];

    hex_format(bytes_of(bytes, 32), text);
    return json_string(text);
}

/* False: this member has just joined, and its catalog is still empty. */
static bool find_ca(struct worker *worker, uint8_t sha256[32])
{
    struct cluster_cas cas;
    struct catalog_txn txn;
    struct reason why;
    enum error error;

    catalog_read(worker->catalog, &txn);
    error = cluster_cas_read(&txn, &cas);
    catalog_read_end(&txn);
    if (error == OK) {
        error = tls_certificate_sha256(buffer_view(&cas.certificate), sha256, &why);
    }
    cluster_cas_release(&cas);
    return error == OK;
}

static bool take_nonce(struct exchange *exchange, char out[2 * DISCOVERY_NONCE_SIZE + 1])
{
    uint8_t nonce[DISCOVERY_NONCE_SIZE];
    struct bytes text;

    if (!exchange_query(exchange, "nonce", 0, &text) || !hex_parse(text, nonce, sizeof nonce)) {
        return false;
    }
    hex_format(bytes_of(nonce, sizeof nonce), out);
    return true;
}

static void answer_cb(struct exchange *exchange, const char *secret, void *)
{
    struct worker *worker = exchange_worker(exchange);
    const struct self *self = worker->self;
    json_t *body = json_pack("{s:s, s:s, s:s}", "state", "member", "name", self->name, "cluster",
                             self->cluster);
    char nonce[2 * DISCOVERY_NONCE_SIZE + 1];
    struct join_token token = {.cluster = ""};
    uint8_t proof[32];

    snprintf(token.cluster, sizeof token.cluster, "%s", self->cluster);
    if (find_ca(worker, token.ca_sha256)) {
        json_object_set_new(body, "ca", hex_json(token.ca_sha256));
        if (secret != NULL && take_nonce(exchange, nonce)) {
            shared_secret_proof(secret, nonce, self->name, &token, proof);
            json_object_set_new(body, "proof", hex_json(proof));
        }
    }
    exchange_answer_json(exchange, 200, body);
}

static void get_discovery(struct exchange *exchange)
{
    own_secret_read(exchange, answer_cb, NULL);
}

/* See node/cluster/successor.h. */
static void get_successor(struct exchange *exchange)
{
    struct worker *worker = exchange_worker(exchange);
    struct bytes text, name, address;
    struct consensus_status log;
    struct member_record member;
    struct catalog_txn txn;
    bool is_absent;
    uint64_t id;

    if (!exchange_query(exchange, "member", 0, &text) || !hex_parse_u64(text, &id) ||
        !exchange_query(exchange, "name", 0, &name) ||
        !exchange_query(exchange, "raft_address", 0, &address)) {
        exchange_fail(exchange, ERROR_INVALID,
                      &(struct reason){"member, name and raft_address are required"});
        return;
    }
    control_status(worker->control, &log);
    catalog_read(worker->catalog, &txn);
    is_absent = catalog_member_is_retired(&txn, id) && member_find(&txn, name, &member) &&
                bytes_equal(member.raft_address, address) && member.id != log.id &&
                !consensus_is_connected(&log, member.id);
    catalog_read_end(&txn);
    exchange_answer_json(exchange, 200, json_pack("{s:b}", "is_absent", (int)is_absent));
}

const struct route routes_discovery[] = {
    {HTTP_GET_, SUCCESSOR_PATH, ACCESS_JOIN, get_successor},
    {HTTP_GET_, DISCOVERY_PATH, ACCESS_JOIN, get_discovery},
    {},
};
