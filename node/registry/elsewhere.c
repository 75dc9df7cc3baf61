#include "node/registry/elsewhere.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "node/core/route.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/remote_name.h"
#include "node/http/virtual_name.h"
#include "node/registry/stored.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/name.h"
#include "store/catalog/table.h"
#include "store/catalog/virtuals/owners.h"
#include "store/catalog/virtuals/virtuals.h"

static bool has_content(struct catalog_txn *txn, struct bytes repository,
                        const struct digest *digest)
{
    struct manifest_record manifest;

    return catalog_link(txn, repository, digest) == OK ||
           catalog_manifest(txn, repository, digest, &manifest) == OK;
}

/* Could this request be part of a push to the route's repository? Clients do not push content that
 * a HEAD finds, and the repository would then lack it. A token that only allows pulls rules this
 * out. */
static bool may_be_pushing(struct exchange *exchange, struct catalog_txn *txn,
                           const struct virtual_record *record, struct bytes name)
{
    struct bytes owner = exchange_parameter(exchange, "name");
    size_t push = virtual_find_member(record, record->push);
    struct buffer pushed;
    bool is_owner;

    if (exchange_method(exchange) != HTTP_HEAD_ || record->push.size == 0 ||
        push == record->n_members) {
        return false;
    }
    buffer_init(&pushed, NAME_MAX_SIZE);
    virtual_repository(txn, &record->members[push], name, &pushed);
    is_owner = bytes_equal(buffer_view(&pushed), owner);
    buffer_release(&pushed);
    return is_owner && exchange_may_in(exchange, txn, ACTIONS_UPLOAD, owner);
}

/* Append the name of another repository that has the content. */
static void find(struct exchange *exchange, struct catalog_txn *txn, const struct digest *digest,
                 struct buffer *out)
{
    struct virtual_record record;
    struct bytes name;

    if (!virtual_of_repository(txn, exchange_named(exchange), &record, &name) ||
        may_be_pushing(exchange, txn, &record, name)) {
        return;
    }
    for (size_t i = 0; i < record.n_members; i++) {
        buffer_clear(out);
        virtual_repository(txn, &record.members[i], name, out);
        if (buffer_status(out) == OK && has_content(txn, buffer_view(out), digest) &&
            exchange_may_in(exchange, txn, ACTION_PULL, buffer_view(out)) &&
            remote_lets_pull(txn, buffer_view(out))) {
            return;
        }
    }
    buffer_clear(out);
}

bool content_is_elsewhere(struct exchange *exchange, struct catalog_txn *txn,
                          const struct digest *digest, struct buffer *out)
{
    /* Remotes ask their registry instead. */
    if (exchange_virtual(exchange) == VIRTUAL_SETTLED && exchange_remote(exchange) == REMOTE_NONE &&
        !exchange_wants_stored(exchange) &&
        !has_content(txn, exchange_parameter(exchange, "name"), digest)) {
        find(exchange, txn, digest, out);
    }
    return out->size > 0;
}

bool content_find_elsewhere(struct exchange *exchange)
{
    struct bytes text = exchange_parameter(exchange, "digest");
    struct catalog_txn txn;
    struct buffer other;
    struct digest digest;
    bool is_found;

    text = text.size > 0 ? text : exchange_parameter(exchange, "reference");
    if (exchange_virtual(exchange) == VIRTUAL_NONE || digest_parse(text, &digest) != OK) {
        return false;
    }
    buffer_init(&other, NAME_MAX_SIZE);
    catalog_read(exchange_worker(exchange)->catalog, &txn);
    is_found = content_is_elsewhere(exchange, &txn, &digest, &other);
    catalog_read_end(&txn);
    if (is_found) {
        exchange_serve_from(exchange, buffer_view(&other));
    }
    buffer_release(&other);
    return is_found;
}
