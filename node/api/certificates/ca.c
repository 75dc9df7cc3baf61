#include "node/api/certificates/certificates.h"

#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/hex.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/tls/tls.h"
#include "base/tls/tls_authority.h"
#include "base/tls/tls_clock.h"
#include "node/api/operation.h"
#include "node/cluster/tls_identity.h"
#include "node/core/route.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/response.h"
#include "store/catalog/access/authorities.h"
#include "store/catalog/access/seal_secrets.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/members.h"
#include "store/catalog/stamps.h"

#include <string.h>

constexpr unsigned PEM_MAX = 64 * 1024;

static json_t *answer_of(struct bytes certificate)
{
    struct tls_period period;
    char ends[CLOCK_TEXT_MAX] = "";

    if (tls_certificate_period(certificate, &period, NULL) == OK) {
        clock_format((uint64_t)period.ends_s * 1000, ends);
    }
    return json_pack("{s:s}", "ends", ends);
}

/* The members whose certificates this CA has signed, as far as they have reported. */
static json_t *members_of(struct catalog_txn *txn, const uint8_t ca[SHA256_SIZE])
{
    json_t *names = json_array();
    struct member_record member;

    MEMBER_FOR_EACH (member, txn) {
        struct member_certificates certificates;

        if (catalog_member_certificates(txn, member.id, &certificates) == OK &&
            memcmp(certificates.ca, ca, SHA256_SIZE) == 0) {
            json_array_append_new(names, json_of_text(member.name));
        }
    }
    return names;
}

/* replaced_ms: 0 for the present one. */
static json_t *authority_json(struct catalog_txn *txn, struct bytes certificate,
                              uint64_t replaced_ms)
{
    json_t *authority = answer_of(certificate);
    char text[2 * SHA256_SIZE + 1];
    uint8_t id[SHA256_SIZE];

    ca_identify(certificate, id);
    hex_format(bytes_of(id, sizeof id), text);
    json_object_update_new(authority,
                           json_pack("{s:s, s:s, s:o, s:o}", "id", text, "state",
                                     replaced_ms == 0 ? "present" : "former", "replaced",
                                     replaced_ms == 0 ? json_null() : stamp_json(txn, replaced_ms),
                                     "nodes", members_of(txn, id)));
    return authority;
}

static enum error ca_view(struct api_call *call)
{
    json_t *list = json_array();
    struct cluster_record cluster;
    struct former_ca former;

    if (catalog_cluster(call->txn, &cluster) == OK) {
        json_array_append_new(list, authority_json(call->txn, cluster.ca_certificate, 0));
    }
    FORMER_CA_FOR_EACH_BACK (former, call->txn) {
        json_array_append_new(list,
                              authority_json(call->txn, former.certificate, former.replaced_ms));
    }
    call->answer = json_pack("{s:o, s:b, s:b}", "authorities", list, "rotates_keys", true,
                             "has_former_keys",
                             catalog_keys_replaced(call->txn) > catalog_keys_forgotten(call->txn));
    return OK;
}

static enum error replace(struct api_call *call, const struct cluster_cas *cas)
{
    struct buffer certificate, key, bridge;
    uint8_t present[SHA256_SIZE];
    enum error error;

    buffer_init(&certificate, PEM_MAX);
    buffer_init(&key, PEM_MAX);
    buffer_init(&bridge, PEM_MAX);
    error = tls_make_next_ca(buffer_view(&cas->certificate), buffer_view(&cas->key), &certificate,
                             &key, &bridge, call->why);
    if (error == OK) {
        ca_identify(buffer_view(&cas->certificate), present);
        command_ca_replace(call->command, call->id, call->actor, present, buffer_view(&certificate),
                           buffer_view(&key), buffer_view(&bridge));
        memory_wipe(key.data, key.size);
        call->answer = answer_of(buffer_view(&certificate));
    }
    buffer_release(&bridge);
    buffer_release(&key);
    buffer_release(&certificate);
    return error;
}

static enum error ca_post(struct api_call *call)
{
    struct cluster_cas cas;
    enum error error = cluster_cas_read(call->txn, &cas) == OK
                           ? replace(call, &cas)
                           : fail(call->why, ERROR_UNAVAILABLE,
                                  "this node does not know its cluster yet; try again");

    cluster_cas_release(&cas);
    return error;
}

static enum error former_delete(struct api_call *call)
{
    command_ca_forget(call->command, call->id, call->actor,
                      bytes_equal_string(api_query(call, "force"), "true"));
    return OK;
}

/* The certificate is no secret. A client compares its fingerprint before it trusts it. */
static void get_certificate(struct exchange *exchange)
{
    struct cluster_record cluster;
    struct catalog_txn txn;

    catalog_read(exchange_worker(exchange)->catalog, &txn);
    if (catalog_cluster(&txn, &cluster) == OK) {
        exchange_set_header(exchange, "Cache-Control", "no-cache");
        exchange_answer(exchange, 200, "application/x-pem-file", cluster.ca_certificate);
    } else {
        exchange_fail(exchange, ERROR_UNAVAILABLE,
                      &(struct reason){"this node does not know its cluster yet; try again"});
    }
    catalog_read_end(&txn);
}

const struct route routes_ca[] = {
    ROUTE(HTTP_GET_ | HTTP_HEAD_, "/ca.crt", ACCESS_PUBLIC, get_certificate),
    API_ROUTE(HTTP_GET_, "/api/v1/cluster/ca", ACCESS_AUDIT, .view = ca_view),
    API_ROUTE(HTTP_POST_, "/api/v1/cluster/ca", ACCESS_ADMIN, .change = ca_post,
              .reads_first = true, .waits_for_all = true, .status = 201),
    API_ROUTE(HTTP_DELETE_, "/api/v1/cluster/ca/former", ACCESS_ADMIN, .change = former_delete,
              .waits_for_all = true),
    {},
};
