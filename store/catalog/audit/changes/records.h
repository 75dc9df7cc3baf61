#ifndef STORE_CATALOG_AUDIT_CHANGES_RECORDS_H
#define STORE_CATALOG_AUDIT_CHANGES_RECORDS_H

#include "base/bytes.h"
#include "base/json.h"
#include "store/catalog/command.h"
#include "store/catalog/table.h"

/* Records of the catalog's tables as the audit trail shows them, without secrets. */

struct undo_change;

/* A record's name, and JSON. */
struct shown {
    struct catalog_txn *txn; /* For converting stamps. */
    struct buffer object;
    json_t *fields;
};

/* Shows a record, or leaves fields NULL if it is not for the trail. other: the other version of the
 * record; empty: there is none. */
typedef void (*show_record)(struct shown *out, struct bytes key, struct bytes value,
                            struct bytes other);

struct audited {
    show_record show;                      /* NULL: changes of this table are not in the trail. */
    const char *added, *changed, *removed; /* Kinds; NULL: no record. */
    bool has_sums; /* Pushes change its records too, but not the shown fields. */
};
extern const struct audited audited_tables[TABLE_N];

/* The active site exists even without a record. If the command has added or removed the record of a
 * site that exists before and after it, this sets the missing one of *before and *after, which the
 * caller then owns, and returns true. */
bool record_show_implied(struct catalog_txn *txn, const struct undo_change *change,
                         enum command_kind command, json_t **before, json_t **after);

/* A text from the catalog as JSON, even if it is not UTF-8. */
json_t *record_text(struct bytes text);
/* Split "repository NUL rest". */
struct bytes record_key_split(struct bytes key, struct bytes *rest);
/* Append the text of a packed digest. */
void record_digest_print(struct buffer *out, struct bytes packed);

#endif
