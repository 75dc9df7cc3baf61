#include "store/catalog/content/commits.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/apply.h"
#include "store/catalog/command.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/keys.h"
#include "store/catalog/table.h"

/* TABLE_COMMITS: commit, digest -> (nothing).
 * TABLE_COMMIT_OF: digest -> [commit]. */

bool commit_is_valid(struct bytes commit)
{
    if (commit.size < COMMIT_SIZE_MIN || commit.size > COMMIT_SIZE_MAX) {
        return false;
    }
    for (size_t i = 0; i < commit.size; i++) {
        uint8_t c = commit.data[i];

        if ((c < '0' || c > '9') && (c < 'a' || c > 'f')) {
            return false;
        }
    }
    return true;
}

struct table_cursor image_commit_cursor(struct catalog_txn *txn, struct bytes prefix)
{
    return prefix.size <= COMMIT_SIZE_MAX ? table_cursor_under(txn, TABLE_COMMITS, prefix)
                                          : table_cursor_none();
}

bool image_commit_next(struct table_cursor *cursor, struct bytes *commit, struct digest *digest)
{
    if (!table_cursor_next(cursor)) {
        return false;
    }
    *commit = key_take_name(&cursor->key);
    key_take_digest(&cursor->key, digest);
    return true;
}

enum error catalog_commit_of(struct catalog_txn *txn, const struct digest *digest,
                             struct bytes *commit)
{
    struct table_key key = key_of_digest(digest);
    struct unpacker in;
    struct bytes value;
    enum error error = table_get(txn, TABLE_COMMIT_OF, table_key_view(&key), &value);

    if (error != OK) {
        return error;
    }
    unpack_start(&in, value);
    unpack_array_of(&in, 1);
    *commit = unpack_string(&in, COMMIT_SIZE_MAX);
    record_check(&in, TABLE_COMMIT_OF);
    return OK;
}

void commit_forget(struct catalog_txn *txn, const struct digest *digest)
{
    struct table_key key = key_of_digest(digest), by_commit;
    struct bytes commit;
    enum error error;

    if (catalog_commit_of(txn, digest, &commit) != OK) {
        return;
    }
    by_commit = key_of_name_digest(commit, digest);
    error = table_delete(txn, TABLE_COMMITS, table_key_view(&by_commit));
    CHECK(error == OK);
    error = table_delete(txn, TABLE_COMMIT_OF, table_key_view(&key));
    CHECK(error == OK);
}

/* --- image.commit: [digest, commit] ----------------------------------------------------------- */

void command_image_commit(struct buffer *out, const struct command_id *id, struct bytes actor,
                          const struct digest *digest, struct bytes commit)
{
    command_begin(out, COMMAND_IMAGE_COMMIT, id, actor);
    pack_array(out, 2);
    pack_digest(out, digest);
    pack_string(out, commit);
}

static void commit_put(struct catalog_txn *txn, const struct digest *digest, struct bytes commit)
{
    struct table_key key = key_of_name_digest(commit, digest);
    struct buffer value;

    table_put(txn, TABLE_COMMITS, table_key_view(&key), BYTES_NONE);
    buffer_init(&value, COMMIT_SIZE_MAX + 8);
    pack_array(&value, 1);
    pack_string(&value, commit);
    CHECK(buffer_status(&value) == OK);
    key = key_of_digest(digest);
    table_put(txn, TABLE_COMMIT_OF, table_key_view(&key), buffer_view(&value));
    buffer_release(&value);
}

void apply_image_commit(const struct command_context *context, struct unpacker *body,
                        struct outcome *outcome)
{
    struct blob_record blob;
    struct digest digest;
    struct bytes commit, known;

    unpack_array_of(body, 2);
    unpack_digest(body, &digest);
    commit = unpack_string(body, COMMIT_SIZE_MAX);
    if (unpack_end(body) != OK || digest.algorithm == 0 || !commit_is_valid(commit)) {
        (void)outcome_fail(outcome, ERROR_INVALID, "invalid source commit for an image");
    } else if (catalog_blob(context->txn, &digest, &blob) != OK) {
        (void)outcome_fail(outcome, ERROR_MANIFEST_UNKNOWN, "the image was deleted");
    } else if (catalog_commit_of(context->txn, &digest, &known) != OK) {
        commit_put(context->txn, &digest, commit);
    }
}
