#ifndef STORE_CATALOG_SCANS_EXCEPTIONS_H
#define STORE_CATALOG_SCANS_EXCEPTIONS_H

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/table.h"

#include <stdint.h>

/* An exception accepts one vulnerability in some repositories until a fixed time, optionally only
 * in one package. It is not part of a pipeline's document, so it changes no plan and voids no
 * approval. promotion/record/scan_exceptions.h decides which findings it covers. Exceptions exist
 * from LEVEL_8 on. An expired exception is kept, but has no effect. */

constexpr unsigned EXCEPTIONS_MAX = 1000;
constexpr unsigned EXCEPTION_NAME_MAX = 128;
constexpr unsigned EXCEPTION_TEXT_MAX =
    200; /* Bytes of a vulnerability's id, or of a package's name. */
constexpr unsigned EXCEPTION_REASON_MAX = 512;

struct exception_record {
    struct bytes name;
    struct bytes vulnerability; /* Its id, in capitals. */
    struct bytes repositories;  /* A glob. For a promotion, the target must match. */
    struct bytes package;       /* The name as scanners report it; empty: any package. */
    struct bytes reason;
    uint64_t until_ms;
    /* Set by apply. */
    struct bytes author; /* The user who proposed its current form, not the last who agreed. */
    uint64_t time_ms;    /* When its current form took effect. */
    uint64_t notices;    /* The last enum exception_state that an event has reported. */
};

/* All strings are borrowed from the transaction. May return ERROR_NOT_FOUND. */
enum error catalog_exception(struct catalog_txn *txn, struct bytes name,
                             struct exception_record *out);
/* All exceptions by name, including expired ones. Borrowed. */
#define EXCEPTION_FOR_EACH(record, txn)                                                            \
    RECORD_FOR_EACH (record, table_cursor_under(txn, TABLE_EXCEPTIONS, BYTES_NONE), exception_next)
bool exception_next(struct table_cursor *cursor, struct exception_record *out);
/* Read a record of TABLE_EXCEPTIONS. */
void exception_unpack(struct bytes name, struct bytes value, struct exception_record *out);

/* Is the exception in force for the repository at now_ms? */
bool exception_applies(const struct exception_record *exception, struct bytes repository,
                       uint64_t now_ms);

/* In apply: store or replace the record, whose texts must be within the limits. */
void exception_save(struct catalog_txn *txn, const struct exception_record *exception);

#endif
