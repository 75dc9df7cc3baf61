#include "node/api/result_visibility.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/pack.h"
#include "node/http/exchange.h"
#include "promotion/record/image_walk.h"
#include "promotion/record/statuses.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/result_scope.h"
#include "store/catalog/content/wanted_copies.h"
#include "store/catalog/name.h"
#include "store/catalog/stamps.h"

bool result_is_visible(const struct exchange *exchange, struct catalog_txn *txn,
                       const struct result_scope *scope, const struct digest *digest)
{
    const unsigned actions = ACTION_PULL | ACTIONS_UPLOAD;
    struct bytes repository;

    if (scope->repository.size == 0 ||
        exchange_may_in(exchange, txn, actions, result_repository(txn, scope))) {
        return true;
    }
    CONTENT_USER_FOR_EACH (repository, txn, digest) {
        if (exchange_may_in(exchange, txn, actions, repository) &&
            result_counts_in(txn, scope, repository)) {
            return true;
        }
    }
    return false;
}

void result_show_scope(const struct result_scope *scope, json_t *object)
{
    json_t *pipelines = scope->repository.size > 0 ? json_array() : json_null();
    struct unpacker in;

    unpack_start(&in, scope->pipelines);
    for (size_t n = unpack_array(&in); n > 0; n--) {
        json_array_append_new(pipelines, json_of_text(unpack_string(&in, NAME_MAX_SIZE)));
    }
    json_object_set_new(object, "pipelines", pipelines);
}

static json_t *status_json(struct catalog_txn *txn, const struct status_record *status)
{
    json_t *object =
        json_pack("{s:o, s:o, s:s, s:o, s:o, s:o, s:o}", "context", json_of_text(status->context),
                  "reporter", json_of_text(status->reporter), "state",
                  status_state_name(status->state), "url", json_of_text(status->url), "description",
                  json_of_text(status->description), "time", stamp_json(txn, status->time_ms),
                  "until", json_of_time(stamp_deadline(txn, status->time_ms, status->until_ms)));

    result_show_scope(&status->scope, object);
    return object;
}

json_t *result_checks_json(const struct exchange *exchange, struct catalog_txn *txn,
                           const struct digest *digest, struct bytes repository)
{
    struct status_record status;
    json_t *list = json_array();

    STATUS_FOR_EACH (status, txn, digest) {
        if ((repository.size == 0 || result_counts_in(txn, &status.scope, repository)) &&
            result_is_visible(exchange, txn, &status.scope, digest)) {
            json_array_append_new(list, status_json(txn, &status));
        }
    }
    return list;
}

struct platform_checks {
    const struct exchange *exchange;
    struct catalog_txn *txn;
    struct bytes repository;
    json_t *list;
    bool is_cut;
};

static void visit_platform(void *data, const struct image_manifest *manifest)
{
    struct platform_checks *all = data;
    json_t *checks;

    if (manifest->is_root || all->is_cut) {
        return;
    }
    checks = result_checks_json(all->exchange, all->txn, manifest->digest, all->repository);
    all->is_cut = json_array_size(all->list) + json_array_size(checks) > PLATFORM_CHECKS_MAX;
    for (size_t i = 0;
         i < json_array_size(checks) && json_array_size(all->list) < PLATFORM_CHECKS_MAX; i++) {
        json_t *check = json_array_get(checks, i);

        json_object_set_new(check, "image", json_of_digest(manifest->digest));
        json_object_set_new(check, "platform",
                            json_of_text_or_null(bytes_of_string(manifest->platform)));
        json_array_append(all->list, check);
    }
    json_decref(checks);
}

void result_show_platform_checks(const struct exchange *exchange, struct catalog_txn *txn,
                                 const struct digest *index, struct bytes repository,
                                 json_t *object)
{
    struct platform_checks all = {exchange, txn, repository, json_array()};
    struct bytes holder;

    CONTENT_USER_FOR_EACH_FROM (holder, txn, index, repository) {
        if (repository.size > 0 && !bytes_equal(holder, repository)) {
            break;
        }
        if (exchange_may_in(exchange, txn, ACTION_PULL, holder) &&
            catalog_manifest(txn, holder, index, &(struct manifest_record){}) == OK) {
            if (!image_walk_present(txn, holder, index, visit_platform, &all)) {
                all.is_cut = true;
            }
            break;
        }
    }
    json_object_set_new(object, "platform_statuses", all.list);
    json_object_set_new(object, "is_platform_statuses_cut", json_boolean(all.is_cut));
}
