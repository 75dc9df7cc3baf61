#include "store/catalog/content/unlisted_tags.h"

#include "store/catalog/content/tags.h"
#include "store/catalog/keys.h"
#include "store/catalog/name.h"
#include "store/catalog/table.h"

/* TABLE_UNLISTED_TAGS: repository, tag -> the time of the tag's last push when it was unlisted.
 * Another push of the same image has another time, so it needs no write here. */

bool repository_has_unlisted_tags(struct catalog_txn *txn, struct bytes repository)
{
    struct table_key prefix, first;

    if (table_count(txn, TABLE_UNLISTED_TAGS) == 0) {
        return false;
    }
    prefix = key_of_names(repository, BYTES_LITERAL(""));
    return table_first_key(table_cursor_under(txn, TABLE_UNLISTED_TAGS, table_key_view(&prefix)),
                           &first);
}

bool tag_is_unlisted(struct catalog_txn *txn, struct bytes repository, struct bytes tag)
{
    struct tag_record record;
    struct table_key key;
    uint64_t pushed_ms;

    if (!repository_name_is_valid(repository) || !tag_is_valid(tag)) {
        return false;
    }
    key = key_of_names(repository, tag);
    pushed_ms = number_get(txn, TABLE_UNLISTED_TAGS, table_key_view(&key));
    return pushed_ms != 0 && catalog_tag(txn, repository, tag, &record) == OK &&
           pushed_ms == catalog_tag_pushed(txn, repository, tag, &record);
}

void tag_unlist(struct catalog_txn *txn, struct bytes repository, struct bytes tag)
{
    struct tag_record record;

    if (catalog_tag(txn, repository, tag, &record) == OK) {
        const struct table_key key = key_of_names(repository, tag);

        number_put(txn, TABLE_UNLISTED_TAGS, table_key_view(&key),
                   catalog_tag_pushed(txn, repository, tag, &record));
    }
}

void tag_relist(struct catalog_txn *txn, struct bytes repository, struct bytes tag)
{
    if (table_count(txn, TABLE_UNLISTED_TAGS) > 0) {
        const struct table_key key = key_of_names(repository, tag);

        (void)!table_delete(txn, TABLE_UNLISTED_TAGS, table_key_view(&key));
    }
}
