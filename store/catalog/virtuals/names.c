#include "store/catalog/virtuals/names.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/name.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/stage_rules.h"
#include "store/catalog/table.h"
#include "store/catalog/virtuals/owners.h"
#include "store/catalog/virtuals/virtuals.h"

#include <string.h>

/* The member's first name after last; empty: there is none. */
static struct bytes next_of(struct catalog_txn *txn, struct bytes member, struct bytes last)
{
    struct table_key prefix = remote_prefix(member), from = prefix;
    struct bytes found;

    CHECK(from.size + last.size <= sizeof from.data);
    memcpy(from.data + from.size, last.data != NULL ? last.data : from.data, last.size);
    from.size += last.size;
    found = catalog_next_repository(txn, table_key_view(&from), table_key_view(&prefix));
    return bytes_slice(found, prefix.size, found.size);
}

static struct bytes next_name(struct catalog_txn *txn, const struct virtual_record *record,
                              struct bytes last)
{
    struct bytes first = BYTES_NONE;

    for (size_t i = 0; i < record->n_members; i++) {
        struct bytes name = next_of(txn, record->members[i].name, last);

        if (name.size > 0 && (first.size == 0 || bytes_compare(name, first) < 0)) {
            first = name;
        }
    }
    return first;
}

static bool is_overruled(struct catalog_txn *txn, struct bytes virtual_name, struct bytes name)
{
    struct buffer whole;
    bool is_of_stage;

    buffer_init(&whole, virtual_name.size + 1 + name.size);
    buffer_append(&whole, virtual_name);
    buffer_append_byte(&whole, '/');
    buffer_append(&whole, name);
    is_of_stage = stage_overrules(txn, buffer_view(&whole));
    buffer_release(&whole);
    return is_of_stage;
}

static void visit_names(struct catalog_txn *txn, const struct virtual_record *record,
                        struct bytes last, bool with_unsure, visit_virtual_name visit, void *data)
{
    struct bytes name = next_name(txn, record, bytes_slice(last, 0, NAME_MAX_SIZE));
    struct buffer repository;
    bool goes_on = true;

    buffer_init(&repository, 2 * NAME_MAX_SIZE);
    while (name.size > 0 && goes_on) {
        struct owner owner;

        virtual_owner(txn, record, name, &owner);
        if (owner.state != OWNER_NOBODY && (with_unsure || owner.state != OWNER_UNSURE) &&
            !is_overruled(txn, record->name, name)) {
            buffer_clear(&repository);
            virtual_repository(txn, &record->members[owner.member], name, &repository);
            goes_on = catalog_repository_exists(txn, buffer_view(&repository)) != OK ||
                      visit(data, name, buffer_view(&repository));
        }
        name = next_name(txn, record, name);
    }
    buffer_release(&repository);
}

void virtual_names(struct catalog_txn *txn, const struct virtual_record *record, struct bytes last,
                   visit_virtual_name visit, void *data)
{
    visit_names(txn, record, last, false, visit, data);
}

void virtual_names_with_unsure(struct catalog_txn *txn, const struct virtual_record *record,
                               struct bytes last, visit_virtual_name visit, void *data)
{
    visit_names(txn, record, last, true, visit, data);
}
