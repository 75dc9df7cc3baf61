/* manifest.expire: [by_ms, [[repository, digest], ...]] -> number deleted */

#include "promotion/retention/expire.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "promotion/receipts/stage_receipts.h"
#include "promotion/record/apply.h"
#include "promotion/retention/deletion.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/command.h"
#include "store/catalog/content/collection.h"
#include "store/catalog/content/content.h"
#include "store/catalog/content/deleted.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/retired.h"
#include "store/catalog/content/rules.h"
#include "store/catalog/content/untagged.h"
#include "store/catalog/keys.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"
#include "store/catalog/untagged_lifetime.h"

constexpr unsigned WORK_MAX = 1000; /* The work limit for one search, measured in manifests. */
/* Packed references of the manifests in one entry: a few thousand digests, each of which costs
 * apply an update. The last manifest may exceed it. */
constexpr unsigned EXPIRE_BYTES = 64 * 1024;

size_t expire_search(struct catalog_txn *txn, uint64_t by_ms, struct table_key *place,
                     struct content_name out[EXPIRE_BATCH])
{
    struct deletion deletion = {
        .txn = txn, .deleter = DELETER_UNTAGGED, .mode = DELETION_AUTOMATIC, .now_ms = by_ms};
    const struct table_key after = *place;
    size_t n = 0, checked = 0, bytes = 0;
    struct manifest_record manifest;
    struct untagged each;

    place->size = 0;
    if (!catalog_has_untagged_lifetime(txn)) {
        return 0;
    }
    UNTAGGED_FOR_EACH (each, txn, table_key_view(&after)) {
        if (deletion_decide(&deletion, each.repository, BYTES_NONE, &each.digest, NULL).reason ==
                KEEP_REASON_NONE &&
            catalog_manifest(txn, each.repository, &each.digest, &manifest) == OK) {
            out[n++] = (struct content_name){each.repository, each.digest};
            bytes += manifest.references.size;
        }
        if (n == EXPIRE_BATCH || bytes >= EXPIRE_BYTES ||
            ++checked + deletion.n_searches * DELETION_SEARCH_WORK >= WORK_MAX) {
            *place = key_of_name(each.key);
            break;
        }
    }
    deletion_release(&deletion);
    return n;
}

void command_manifest_expire(struct buffer *out, const struct command_id *id, struct bytes actor,
                             uint64_t by_ms, const struct content_name *names, size_t n)
{
    PRE(n <= EXPIRE_MAX);
    command_begin(out, COMMAND_MANIFEST_EXPIRE, id, actor);
    pack_array(out, 2);
    pack_uint(out, by_ms);
    content_names_pack(out, names, n);
}

static void audit_expired(const struct command_context *context, struct bytes repository,
                          const struct digest *digest)
{
    char text[DIGEST_TEXT_MAX];
    struct write_rule rule;

    catalog_write_rule(context->txn, repository, &rule);
    if (rule.mode != WRITE_PROMOTION_ONLY) {
        return;
    }
    digest_format(digest, text);
    audit_append(
        context, "manifest.collected", rule.pipeline, BYTES_NONE,
        json_pack("{s:s%, s:s}", "repository", repository.data, repository.size, "digest", text));
}

/* Returns false if the manifest stays. */
static bool expire(const struct command_context *context, const struct content_name *name,
                   uint64_t by_ms)
{
    struct catalog_txn *txn = context->txn;
    struct deletion deletion = {
        .txn = txn, .deleter = DELETER_UNTAGGED, .mode = DELETION_APPLIED, .now_ms = by_ms};
    struct keep_decision decision;
    struct manifest_record manifest;

    if (catalog_manifest(txn, name->repository, &name->digest, &manifest) != OK) {
        return false;
    }
    decision = deletion_decide(&deletion, name->repository, BYTES_NONE, &name->digest, NULL);
    deletion_release(&deletion);
    if (decision.reason != KEEP_REASON_NONE) {
        return false;
    }
    deleted_keep_expired(context, name->repository, &name->digest);
    if (!replays_below(txn, LEVEL_9) || retired_until(txn, name->repository, &name->digest) != 0) {
        retired_remove(context, name->repository, &name->digest);
    } else {
        manifest_remove(txn, name->repository, &name->digest);
    }
    return true;
}

void apply_manifest_expire(const struct command_context *context, struct unpacker *body,
                           struct outcome *outcome)
{
    size_t n, n_gone = 0;
    uint64_t by_ms;

    unpack_array_of(body, 2);
    by_ms = unpack_uint(body);
    by_ms = by_ms < context->now_ms ? by_ms : context->now_ms;
    n = unpack_array(body);
    for (size_t i = 0; i < n && i < EXPIRE_MAX && unpack_status(body) == OK; i++) {
        struct content_name name;

        if (content_name_unpack(body, &name) && expire(context, &name, by_ms)) {
            audit_expired(context, name.repository, &name.digest);
            stage_receipts_recheck(context, &name.digest);
            n_gone++;
        }
    }
    if (unpack_end(body) != OK) {
        (void)outcome_fail(outcome, ERROR_INVALID, "manifest.expire: malformed command");
        return;
    }
    if (n_gone > 0) {
        collected_add(context, &(struct collected){.manifests = n_gone});
    }
    pack_uint(&outcome->body, n_gone);
}
