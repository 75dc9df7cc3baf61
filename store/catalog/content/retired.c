/* TABLE_RETIRED: repository, digest -> the stamp in TABLE_UNTAGGED plus the undo period
 *                repository, digest, "tags" -> the time of day of undo_of_tags_until() */

#include "store/catalog/content/retired.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/command.h"
#include "store/catalog/content/collection.h"
#include "store/catalog/content/content.h"
#include "store/catalog/content/deleted.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/content/untagged.h"
#include "store/catalog/keys.h"
#include "store/catalog/replay.h"
#include "store/catalog/stamps.h"
#include "store/catalog/table.h"

#include <string.h>

constexpr unsigned RELATIVES_MAX = 2u * REFERENCES_MAX;
constexpr unsigned ATTACHMENT_TAGS_MAX = 16;

uint64_t retired_until(struct catalog_txn *txn, struct bytes repository,
                       const struct digest *digest)
{
    struct table_key key = key_of_name_digest(repository, digest);

    return number_get(txn, TABLE_RETIRED, table_key_view(&key));
}

static struct table_key tags_key(struct bytes repository, const struct digest *digest)
{
    struct table_key key = key_of_name_digest(repository, digest);

    table_key_add(&key, BYTES_LITERAL("tags"));
    return key;
}

uint64_t undo_of_tags_until(struct catalog_txn *txn, struct bytes repository,
                            const struct digest *digest)
{
    struct table_key key = tags_key(repository, digest);

    return number_get(txn, TABLE_RETIRED, table_key_view(&key));
}

void undo_of_tags_end(struct catalog_txn *txn, struct bytes repository, const struct digest *digest)
{
    struct table_key key = tags_key(repository, digest);

    (void)table_delete(txn, TABLE_RETIRED, table_key_view(&key)); /* Usually there is none. */
}

bool undo_is_released(struct catalog_txn *txn, struct bytes repository, const struct digest *digest)
{
    uint64_t since_ms = untagged_since(txn, repository, digest);

    return since_ms != 0 && since_ms <= catalog_released(txn);
}

bool retired_exist(struct catalog_txn *txn)
{
    return table_count(txn, TABLE_RETIRED) > 0;
}

void retired_end(struct catalog_txn *txn, struct bytes repository, const struct digest *digest)
{
    struct table_key key = key_of_name_digest(repository, digest);

    (void)table_delete(txn, TABLE_RETIRED, table_key_view(&key)); /* Usually there is none. */
}

/* Retire the manifest if it exists and has no tag. */
static void retire(struct catalog_txn *txn, struct bytes repository, const struct digest *digest,
                   uint64_t until_ms)
{
    struct table_key key = key_of_name_digest(repository, digest);

    if (untagged_since(txn, repository, digest) != 0) {
        number_put(txn, TABLE_RETIRED, table_key_view(&key), until_ms);
    }
}

enum error tag_retire(const struct command_context *context, struct bytes repository,
                      struct bytes tag, uint64_t undo_ms)
{
    struct collection_setting setting;
    struct tag_record record;
    struct digest digest;
    enum error error = catalog_tag(context->txn, repository, tag, &record);

    if (error != OK) {
        return error;
    }
    digest = record.digest;
    catalog_collection_setting(context->txn, &setting);
    deleted_note(context, repository, &digest);
    error = tag_clear(context, repository, tag);
    CHECK(error == OK);
    if (!replays_below(context->txn, LEVEL_9) &&
        untagged_since(context->txn, repository, &digest) == 0 &&
        context->now_ms + undo_ms > undo_of_tags_until(context->txn, repository, &digest)) {
        struct table_key key = tags_key(repository, &digest);

        number_put(context->txn, TABLE_RETIRED, table_key_view(&key), context->now_ms + undo_ms);
    }
    retire(context->txn, repository, &digest,
           context->stamp_ms + (undo_ms > setting.grace_ms ? undo_ms : setting.grace_ms));
    return OK;
}

/* --- a shorter undo period -------------------------------------------------------------------- */

/* The latest end that the row with this key may have. UINT64_MAX: any. */
static uint64_t latest_end(struct catalog_txn *txn, struct bytes key, undo_of_cb undo_of,
                           void *data)
{
    struct bytes repository = key_take_name(&key);
    struct collection_setting setting;
    struct deleted_manifest deleted;
    struct digest digest;
    uint64_t undo_ms;

    key_take_digest(&key, &digest);
    undo_ms = undo_of(data, repository, &digest);
    if (undo_ms == UINT64_MAX ||
        catalog_deleted_manifest(txn, repository, &digest, &deleted) != OK) {
        return UINT64_MAX;
    }
    if (key.size > 0) { /* The row of undo_of_tags_until(). */
        return stamp_time(txn, deleted.time_ms) + undo_ms;
    }
    catalog_collection_setting(txn, &setting);
    return untagged_since(txn, repository, &digest) +
           (undo_ms > setting.grace_ms ? undo_ms : setting.grace_ms);
}

void undo_shorten(struct catalog_txn *txn, undo_of_cb undo_of, void *data)
{
    struct buffer changes; /* Packed: key, end, ... */
    struct unpacker in;
    size_t n = 0;

    buffer_init(&changes, (size_t)1 << 40);
    ROW_FOR_EACH (row, table_cursor_under(txn, TABLE_RETIRED, BYTES_NONE)) {
        uint64_t end_ms = latest_end(txn, row.key, undo_of, data);

        if (end_ms < number_read(TABLE_RETIRED, row.value)) {
            pack_bin(&changes, row.key);
            pack_uint(&changes, end_ms);
            n++;
        }
    }
    CHECK(buffer_status(&changes) == OK);
    unpack_start(&in, buffer_view(&changes));
    for (; n > 0; n--) {
        struct bytes key = unpack_bin(&in, changes.size);

        number_put(txn, TABLE_RETIRED, key, unpack_uint(&in));
    }
    buffer_release(&changes);
}

/* --- parts and attachments of an image -------------------------------------------------------- */

/* Append the digests of the manifest's referrers, and of its children if it is retired. The
 * children of other manifests are subject to the same time limit, by their own times. */
static void relatives_list(struct catalog_txn *txn, struct bytes repository,
                           const struct digest *digest, struct buffer *out)
{
    struct manifest_record manifest;
    struct reference reference;
    struct digest referrer;
    bool is_retired = retired_until(txn, repository, digest) != 0;
    enum error error = catalog_manifest(txn, repository, digest, &manifest);

    CHECK(error == OK);
    REFERENCE_FOR_EACH (reference, &manifest) {
        if (is_retired && reference.kind == REFERENCE_MANIFEST) {
            buffer_append(out, bytes_of(&reference.digest, sizeof reference.digest));
        }
    }
    REFERRER_FOR_EACH (referrer, manifest, txn, repository, digest) {
        buffer_append(out, bytes_of(&referrer, sizeof referrer));
        if (out->size >= RELATIVES_MAX * sizeof referrer) {
            break;
        }
    }
    CHECK(buffer_status(out) == OK);
}

/* Retire attachments by tag: "sha256-HEX.sig", and "sha256-HEX" itself. They stay as long as the
 * manifest, which was just removed, can be restored. */
static void retire_attachments(const struct command_context *context, struct bytes repository,
                               const struct digest *digest)
{
    uint64_t until_ms = deleted_until(context->txn, repository, digest);
    uint64_t undo_ms = until_ms > context->stamp_ms ? until_ms - context->stamp_ms : 0;
    struct table_key prefix, key;
    char text[DIGEST_TEXT_MAX];

    if (digest->algorithm != DIGEST_SHA256) {
        return; /* Longer digests do not fit in a tag. */
    }
    digest_format(digest, text);
    text[sizeof "sha256" - 1] = '-';
    prefix = key_of_names(repository, bytes_of_string(text));
    for (size_t n = 0;
         n < ATTACHMENT_TAGS_MAX &&
         table_first_key(table_cursor_under(context->txn, TABLE_TAGS, table_key_view(&prefix)),
                         &key);
         n++) {
        struct bytes tag = bytes_slice(table_key_view(&key), repository.size + 1, key.size);
        enum error error = tag_retire(context, repository, tag, undo_ms);

        CHECK(error == OK);
    }
}

/* It is due at once, unless it has an undo period of its own. */
static void retire_relative(const struct command_context *context, struct bytes repository,
                            const struct digest *digest)
{
    if (!replays_below(context->txn, LEVEL_9)) {
        if (retired_until(context->txn, repository, digest) > context->stamp_ms) {
            return;
        }
        untagged_renew(context->txn, repository, digest);
    }
    retire(context->txn, repository, digest, context->stamp_ms);
}

void retired_remove(const struct command_context *context, struct bytes repository,
                    const struct digest *digest)
{
    struct catalog_txn *txn = context->txn;
    struct buffer relatives;

    buffer_init(&relatives, (RELATIVES_MAX + 1u) * sizeof *digest);
    relatives_list(txn, repository, digest, &relatives);
    manifest_remove(txn, repository, digest);
    for (size_t at = 0; at < relatives.size; at += sizeof *digest) {
        struct digest relative;

        memcpy(&relative, relatives.data + at, sizeof relative);
        if (reference_count(txn, repository, &relative) == 0) {
            retire_relative(context, repository, &relative);
        }
    }
    buffer_release(&relatives);
    retire_attachments(context, repository, digest);
}
