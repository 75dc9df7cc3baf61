/* Mappings of external groups: group.map.
 *
 *   TABLE_MAPPINGS: id (EXTERNAL_GROUP_SIZE bytes), group -> [provider, value] */

#include "store/catalog/access/mappings.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/pack.h"
#include "base/sha256.h"
#include "store/catalog/access/external_identities.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/apply.h"
#include "store/catalog/command.h"
#include "store/catalog/keys.h"
#include "store/catalog/name_set.h"
#include "store/catalog/table.h"

#include <string.h>

void mapping_id(struct bytes provider, struct bytes value, uint8_t id[EXTERNAL_GROUP_SIZE])
{
    const struct bytes parts[] = {provider, BYTES_LITERAL("\n"), value};
    uint8_t hash[SHA256_SIZE];

    sha256_of(parts, 3, hash);
    memcpy(id, hash, EXTERNAL_GROUP_SIZE);
}

static struct table_key key_of(const struct mapping *mapping)
{
    struct table_key key;

    table_key_init(&key);
    memcpy(key.data, mapping->id, EXTERNAL_GROUP_SIZE);
    memcpy(key.data + EXTERNAL_GROUP_SIZE, mapping->group.data, mapping->group.size);
    key.size = EXTERNAL_GROUP_SIZE + mapping->group.size;
    return key;
}

void mapping_unpack(struct bytes key, struct bytes value, struct mapping *out)
{
    struct unpacker in;

    CHECK(key.size > EXTERNAL_GROUP_SIZE);
    memcpy(out->id, key.data, EXTERNAL_GROUP_SIZE);
    out->group = bytes_slice(key, EXTERNAL_GROUP_SIZE, key.size);
    unpack_start(&in, value);
    unpack_array_of(&in, 2);
    out->provider = unpack_string(&in, PROVIDER_NAME_MAX);
    out->value = unpack_string(&in, MAPPING_VALUE_MAX);
    record_check(&in, TABLE_MAPPINGS);
}

bool mapping_next(struct table_cursor *cursor, struct bytes provider, struct mapping *out)
{
    while (table_cursor_next(cursor)) {
        mapping_unpack(cursor->key, cursor->value, out);
        if (provider.size == 0 || bytes_equal(provider, out->provider)) {
            return true;
        }
    }
    return false;
}

void mapping_groups(struct catalog_txn *txn, const uint8_t id[EXTERNAL_GROUP_SIZE],
                    struct names *names)
{
    ROW_FOR_EACH (row, table_cursor_under(txn, TABLE_MAPPINGS, bytes_of(id, EXTERNAL_GROUP_SIZE))) {
        names_add(names, table_cursor_rest(&row));
    }
}

/* --- changes ---------------------------------------------------------------------------------- */

/* Move *key to the next mapping to the group. False: there is none. */
static bool find_next_of(struct catalog_txn *txn, struct bytes group, struct table_key *key)
{
    ROW_FOR_EACH (row, table_cursor(txn, TABLE_MAPPINGS, table_key_view(key), 0)) {
        if (bytes_equal(bytes_slice(row.key, EXTERNAL_GROUP_SIZE, row.key.size), group)) {
            *key = key_of_name(row.key);
            return true;
        }
    }
    return false;
}

void mappings_forget(const struct command_context *context, struct bytes group)
{
    struct table_key key = {.size = 0};

    while (find_next_of(context->txn, group, &key)) {
        CHECK(table_delete(context->txn, TABLE_MAPPINGS, table_key_view(&key)) == OK);
    }
}

static void mapping_store(struct catalog_txn *txn, const struct mapping *mapping)
{
    struct table_key key = key_of(mapping);
    struct buffer value;

    buffer_init(&value, PROVIDER_NAME_MAX + MAPPING_VALUE_MAX + 16);
    pack_array(&value, 2);
    pack_string(&value, mapping->provider);
    pack_string(&value, mapping->value);
    CHECK(buffer_status(&value) == OK);
    table_put(txn, TABLE_MAPPINGS, table_key_view(&key), buffer_view(&value));
    buffer_release(&value);
}

/* --- group.map: [[name, grants, members, revision], [[provider, value], ...]] ----------------- */

void command_group_map(struct buffer *out, const struct command_id *id, struct bytes actor,
                       const struct group_record *group, const struct mapping *mappings, size_t n)
{
    size_t i;

    command_begin(out, COMMAND_GROUP_MAP, id, actor);
    pack_array(out, 2);
    group_fields_pack(out, group);
    pack_array(out, n);
    for (i = 0; i < n; i++) {
        pack_array(out, 2);
        pack_string(out, mappings[i].provider);
        pack_string(out, mappings[i].value);
    }
}

static void add_mapping(const struct command_context *context, struct mapping *mapping,
                        struct outcome *outcome)
{
    struct identity_provider provider;

    if (catalog_provider(context->txn, mapping->provider, &provider) != OK) {
        (void)outcome_fail(outcome, ERROR_NOT_FOUND, "there is no directory or issuer " BYTES_FMT,
                           BYTES_ARG(mapping->provider));
        return;
    }
    if (mapping->value.size == 0) {
        (void)outcome_fail(outcome, ERROR_INVALID, "an external group requires a name");
        return;
    }
    mapping_id(mapping->provider, mapping->value, mapping->id);
    mapping_store(context->txn, mapping);
}

void apply_group_map(const struct command_context *context, struct unpacker *body,
                     struct outcome *outcome)
{
    struct bytes group, mappings;
    struct mapping mapping;
    struct unpacker in;
    size_t n;

    unpack_array_of(body, 2);
    group = unpack_raw(body);
    mappings = unpack_raw(body);
    if (!body_check(body, outcome)) {
        return;
    }
    unpack_start(&in, group);
    apply_group_put(context, &in, outcome);
    if (outcome->error != OK) {
        return;
    }
    unpack_start(&in, group);
    unpack_array_of(&in, 4);
    mapping.group = unpack_string(&in, SUBJECT_MAX);
    if (bytes_equal_string(mapping.group, SUBJECT_ANONYMOUS)) {
        (void)outcome_fail(outcome, ERROR_INVALID, SUBJECT_ANONYMOUS " has no members");
        return;
    }
    mappings_forget(context, mapping.group);
    unpack_start(&in, mappings);
    for (n = unpack_array(&in); n > 0 && unpack_status(&in) == OK; n--) {
        unpack_array_of(&in, 2);
        mapping.provider = unpack_string(&in, PROVIDER_NAME_MAX);
        mapping.value = unpack_string(&in, MAPPING_VALUE_MAX);
        if (unpack_status(&in) == OK) {
            add_mapping(context, &mapping, outcome);
        }
        if (outcome->error != OK) {
            return;
        }
    }
    if (body_check(&in, outcome) && table_count(context->txn, TABLE_MAPPINGS) > MAPPINGS_MAX) {
        (void)outcome_fail(outcome, ERROR_TOO_LARGE,
                           "at most %u external groups can be mapped to groups", MAPPINGS_MAX);
    }
}
