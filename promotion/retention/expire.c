/* manifest.expire: [by_ms, [[repository, digest], ...]] -> number deleted. store/ decides which
 * manifests may be deleted; this adds an audit record for each that arrived by promotion. */

#include "promotion/retention/expire.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "promotion/receipts/stage_receipts.h"
#include "promotion/record/apply.h"
#include "promotion/retention/protection.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/command.h"
#include "store/catalog/content/collection.h"
#include "store/catalog/content/content.h"
#include "store/catalog/content/retired.h"
#include "store/catalog/content/rules.h"
#include "store/catalog/content/untagged.h"
#include "store/catalog/untagged_lifetime.h"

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

/* A retired manifest passed the checks of promotion/retention/protection.h when it lost its last
 * tag. Since then it may have come under a hold or reached a later stage. */
static bool is_protected(const struct command_context *context, const struct content_name *name,
                         uint64_t by_ms)
{
    struct reason why;
    struct protection protection;
    bool stays;

    if (retired_until(context->txn, name->repository, &name->digest) == 0) {
        return false;
    }
    protection_open(context->txn, name->repository, by_ms, &protection);
    stays = protection_find(&protection, BYTES_NONE, &name->digest, &why) != PROTECTION_NONE;
    protection_close(&protection);
    return stays;
}

void apply_manifest_expire(const struct command_context *context, struct unpacker *body,
                           struct outcome *outcome)
{
    size_t n, n_gone = 0;
    uint64_t by_ms;

    unpack_array_of(body, 2);
    by_ms = unpack_uint(body);
    by_ms = by_ms < context->stamp_ms ? by_ms : context->stamp_ms;
    n = unpack_array(body);
    for (size_t i = 0; i < n && i < EXPIRE_MAX && unpack_status(body) == OK; i++) {
        struct content_name name;

        if (content_name_unpack(body, &name) && !is_protected(context, &name, by_ms) &&
            catalog_expire_manifest(context, name.repository, &name.digest, by_ms)) {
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
