#include "node/api/promotion/audit_words.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "node/api/promotion/sight.h"
#include "node/api/readable.h"
#include "node/events/audit_sentence.h"
#include "node/events/audit_vote.h"
#include "node/http/exchange.h"
#include "promotion/record/promotion.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/content/wanted_copies.h"
#include "store/catalog/name.h"
#include "store/catalog/table.h"

constexpr size_t REPOSITORIES_EXAMINED = 100;

/* Returns "dev/web:1.0", or only "in dev/web" if the image has no tag or the caller may not pull
 * it, or NULL. Auditors of the cluster know all repositories. pattern: empty for all repositories.
 */
static json_t *find_name(const struct exchange *caller, struct catalog_txn *txn,
                         const struct digest *digest, struct bytes pattern)
{
    bool knows_all = totals_are_visible(caller, txn);
    struct bytes repository, tag;
    json_t *untagged = NULL;
    size_t n = 0;

    CONTENT_USER_FOR_EACH (repository, txn, digest) {
        bool may_pull;

        if (++n > REPOSITORIES_EXAMINED) {
            break;
        }
        if (pattern.size > 0 && !repository_glob_match(pattern, repository)) {
            continue;
        }
        may_pull = exchange_may_in(caller, txn, ACTION_PULL, repository);
        if (may_pull) {
            TAG_OF_FOR_EACH (tag, txn, repository, digest) {
                json_decref(untagged);
                return json_sprintf(BYTES_FMT ":" BYTES_FMT, BYTES_ARG(repository), BYTES_ARG(tag));
            }
        }
        if (untagged == NULL && (may_pull || knows_all)) {
            untagged = json_sprintf("in " BYTES_FMT, BYTES_ARG(repository));
        }
    }
    return untagged;
}

/* A hidden promotion gives the same answer as a deleted one. */
static bool may_open_promotion(const struct exchange *caller, struct catalog_txn *txn,
                               struct bytes id)
{
    struct promotion promotion;
    bool is_visible;

    if (promotion_load(txn, id, &promotion) != OK) {
        return false;
    }
    is_visible = promotion_is_visible(caller, txn, &promotion);
    promotion_destroy(&promotion);
    return is_visible;
}

void audit_words_add(const struct exchange *caller, struct catalog_txn *txn,
                     const struct audit_record *record, json_t *entry, size_t *n_read)
{
    const json_t *details = json_object_get(entry, "details");
    bool is_quarantine = bytes_starts_with(record->kind, BYTES_LITERAL("quarantine."));
    struct digest digest;
    bool has_image = (is_quarantine || bytes_equal_string(record->kind, "status.reported")) &&
                     digest_parse(json_member_bytes(details, "digest"), &digest) == OK;
    json_t *vote = audit_vote_json(txn, record), *name = NULL;

    if (is_quarantine && has_image) {
        name = find_name(caller, txn, &digest, json_member_bytes(details, "repositories"));
    }
    json_object_set_new(entry, "sentence",
                        audit_sentence_naming(txn, record, json_bytes(name), n_read));
    json_decref(name);
    if (vote != NULL) {
        json_object_set_new(entry, "vote", vote);
    }
    if (record->subject.size > 0 && record->pipeline.size > 0
            ? may_open_promotion(caller, txn, record->subject)
            : has_image && digest_is_readable(caller, txn, &digest)) {
        json_object_set_new(entry, "readable", json_true());
    }
}
