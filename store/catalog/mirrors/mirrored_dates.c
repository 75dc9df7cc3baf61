/* mirror.dated: [repository, tag, digest, date_ms] */

#include "store/catalog/mirrors/mirrored_dates.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/apply.h"
#include "store/catalog/command.h"
#include "store/catalog/content/migrations/tag_order.h"
#include "store/catalog/content/newest.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/name.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/stamps.h"

void command_mirror_dated(struct buffer *out, const struct command_id *id, struct bytes actor,
                          struct bytes repository, struct bytes tag, const struct digest *digest,
                          uint64_t date_ms)
{
    command_begin(out, COMMAND_MIRROR_DATED, id, actor);
    pack_array(out, 4);
    pack_string(out, repository);
    pack_string(out, tag);
    pack_digest(out, digest);
    pack_uint(out, date_ms);
}

static bool has_named_another(struct catalog_txn *txn, struct bytes repository, struct bytes tag,
                              const struct digest *digest)
{
    struct tag_interval interval;

    INTERVAL_FOR_EACH_BACK (interval, txn, repository, tag, 2) {
        if (!digest_equal(&interval.digest, digest)) {
            return true;
        }
    }
    return false;
}

void apply_mirror_dated(const struct command_context *context, struct unpacker *body,
                        struct outcome *outcome)
{
    struct catalog_txn *txn = context->txn;
    struct bytes repository, tag;
    struct tag_record record;
    struct digest digest;
    uint64_t date_ms;

    unpack_array_of(body, 4);
    repository = unpack_string(body, NAME_MAX_SIZE);
    tag = unpack_string(body, TAG_MAX_SIZE);
    unpack_digest(body, &digest);
    date_ms = stamp_at(txn, unpack_uint(body));
    /* While tag.order runs, it would add the tag a second time. */
    if (body_check(body, outcome) && catalog_tag(txn, repository, tag, &record) == OK &&
        remote_of_repository(txn, repository, NULL) && !catalog_order_is_due(txn) &&
        record.date.ms == 0 && date_ms > TAG_DATE_UNKNOWN && date_ms < record.time_ms &&
        !has_named_another(txn, repository, tag, &digest)) {
        tag_give_date(context, repository, tag, &record, date_ms);
    }
}
