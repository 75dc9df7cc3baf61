#ifndef STORE_CATALOG_ACCESS_MAPPINGS_H
#define STORE_CATALOG_ACCESS_MAPPINGS_H

#include "base/bytes.h"
#include "store/catalog/access/external_identities.h"
#include "store/catalog/table.h"

/* Mappings connect groups of identity providers to groups of this cluster: each gives all members
 * of an external group the rights of a group here. */

struct command_context;
struct command_id;
struct group_record;
struct names;

constexpr unsigned MAPPINGS_MAX = 1000;
constexpr unsigned MAPPING_VALUE_MAX = 1024; /* A DN, or the value of a claim. */

/* An external group whose members are in a group of this cluster. */
struct mapping {
    struct bytes group;
    struct bytes provider, value;
    uint8_t id[EXTERNAL_GROUP_SIZE]; /* The hash of provider and value, as in people's records. */
};

void mapping_id(struct bytes provider, struct bytes value, uint8_t id[EXTERNAL_GROUP_SIZE]);
/* The mappings of an identity provider, or (empty) of all, by id and group. Borrowed from the
 * transaction. */
#define MAPPING_FOR_EACH(mapping, txn, provider)                                                   \
    RECORD_FOR_EACH_WHERE (mapping, table_cursor_under(txn, TABLE_MAPPINGS, BYTES_NONE),           \
                           mapping_next, provider)
bool mapping_next(struct table_cursor *cursor, struct bytes provider, struct mapping *out);

/* group.put (store/catalog/access/groups.h) together with all mappings of the group. */
void command_group_map(struct buffer *out, const struct command_id *id, struct bytes actor,
                       const struct group_record *group, const struct mapping *mappings, size_t n);

/* --- for the catalog's own files -------------------------------------------------------------- */

/* Add the groups that an external group is mapped to. */
void mapping_groups(struct catalog_txn *txn, const uint8_t id[EXTERNAL_GROUP_SIZE],
                    struct names *names);
/* Read a record of TABLE_MAPPINGS. */
void mapping_unpack(struct bytes key, struct bytes value, struct mapping *out);
/* The group was removed. */
void mappings_forget(const struct command_context *context, struct bytes group);

#endif
