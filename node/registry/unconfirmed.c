#include "node/registry/unconfirmed.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "node/core/route.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/registry/elsewhere.h"
#include "node/registry/registry.h"
#include "node/registry/stored.h"
#include "node/remotes/answer.h"
#include "node/remotes/cached.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/artifact_kind.h"
#include "store/catalog/content/attachment_tag.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/name.h"
#include "store/catalog/table.h"

#include <stdlib.h>

/* The artifact type of BuildKit's attestations, if they are not stored with an image's config. */
#define ATTESTATION_TYPE "application/vnd.docker.attestation.manifest.v1+json"

static bool read_subject(struct exchange *exchange, struct digest *subject)
{
    struct bytes tag = exchange_parameter(exchange, "reference");

    if (exchange_route(exchange)->handler == referrers_handler) {
        return digest_parse(exchange_parameter(exchange, "digest"), subject) == OK;
    }
    return exchange_route(exchange)->access == ACCESS_PULL && attachment_tag_is(tag) &&
           bytes_find(tag, '.') < 0 && attachment_subject(tag, subject);
}

/* The catalog does not keep the annotations of an index's entries. What it knows of an attestation
 * is that an index names it, and that it has an image's config but no layer of an image. */
static bool is_attestation(struct catalog_txn *txn, struct bytes repository,
                           const struct digest *digest)
{
    struct manifest_record manifest;

    return catalog_manifest(txn, repository, digest, &manifest) == OK &&
           catalog_is_referred(txn, repository, digest) && !manifest_is_runnable(&manifest) &&
           (artifact_may_run(&manifest) ||
            bytes_equal_string(manifest.artifact_type, ATTESTATION_TYPE));
}

bool unconfirmed_is_allowed(struct exchange *exchange, struct digest *subject)
{
    struct catalog_txn txn;
    struct buffer other;
    bool is_allowed;

    if (!read_subject(exchange, subject)) {
        return false;
    }
    buffer_init(&other, NAME_MAX_SIZE);
    catalog_read(exchange_worker(exchange)->catalog, &txn);
    is_allowed = is_attestation(&txn,
                                content_is_elsewhere(exchange, &txn, subject, &other)
                                    ? buffer_view(&other)
                                    : exchange_parameter(exchange, "name"),
                                subject);
    catalog_read_end(&txn);
    buffer_release(&other);
    return is_allowed;
}

/* Docker fetches the signatures that are listed, so one that is only partly cached is left out. */
json_t *unconfirmed_referrers(struct exchange *exchange, const struct digest *subject)
{
    char *repository = bytes_to_string(exchange_parameter(exchange, "name"));
    json_t *whole = json_array(), *all = NULL, *one;
    char text[DIGEST_TEXT_MAX];
    struct remote_answer *answer;
    struct catalog_txn txn;
    struct digest digest;
    size_t i;

    digest_format(subject, text);
    catalog_read(exchange_worker(exchange)->catalog, &txn);
    answer = cached_answer(&txn, REMOTE_ASK_REFERRERS, repository, text);
    if (answer != NULL) {
        all = json_loadb((const char *)answer->content.data, answer->content.size, 0, NULL);
    }
    json_array_foreach(all, i, one)
    {
        if (digest_parse(json_member_bytes(one, "digest"), &digest) == OK &&
            stored_is_whole(&txn, bytes_of_string(repository), &digest)) {
            json_array_append(whole, one);
        }
    }
    catalog_read_end(&txn);
    json_decref(all);
    remote_answer_release(answer);
    free(repository);
    return whole;
}
