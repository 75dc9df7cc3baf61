#ifndef PROMOTION_RECORD_DRILL_RESULT_H
#define PROMOTION_RECORD_DRILL_RESULT_H

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/table.h"

#include <jansson.h>

/* Stored results of failover drills.
 *
 * The document is the report of `caisson drill` (cli/drill/report.h) in canonical form, with id,
 * actor and cluster added by the node that received it; the signature, by the cluster's key
 * (promotion/record/signing_key.h), covers exactly these bytes. Apply reads the facts for gates
 * from the document once. The newest DRILLS_KEPT are kept. */

struct command_id;

constexpr unsigned DRILL_DOCUMENT_MAX = 128 * 1024;
constexpr int DRILL_KIND_MAX = 32;
constexpr int DRILL_KINDS_MAX = 16;
constexpr unsigned DRILLS_KEPT = 100;

/* Measurements for one kind of fault: the worst of its steps. */
struct drill_fact {
    struct bytes kind;
    uint64_t write_gap_ms, read_gap_ms;
};

struct drill_record {
    struct bytes id; /* A ULID. */
    struct bytes actor, document, signature;
    uint64_t time_ms, index; /* The time and index of the log entry. */
    bool is_passed;          /* It met its own limits, and nothing was lost or stale. */
    struct drill_fact facts[DRILL_KINDS_MAX];
    size_t n_facts;
};

/* ERROR_NOT_FOUND. Bytes are borrowed from the transaction. */
enum error drill_find(struct catalog_txn *txn, struct bytes id, struct drill_record *out);
/* Oldest first. */
#define DRILL_FOR_EACH(drill, txn)                                                                 \
    RECORD_FOR_EACH (drill, table_cursor_under(txn, TABLE_DRILLS, BYTES_LITERAL("r\0")),           \
                     drill_record_next)
bool drill_record_next(struct table_cursor *cursor, struct drill_record *out);
/* True if the document says that each fault was observed, and that layers and tags worked. Parses
 * the document, so that it also holds for records that an older version stored. */
bool drill_is_proven(const struct drill_record *record);

/* ERROR_INVALID: the document is not the report of a drill; ERROR_EXISTS: the id was used;
 * ERROR_DENIED: the signature is not that of the cluster's key. */
void command_drill_result(struct buffer *out, const struct command_id *id, struct bytes actor,
                          struct bytes drill, struct bytes document, struct bytes signature);

/* Read the measurements from a document. ERROR_INVALID names the missing part. facts borrow from
 * document. */
enum error drill_facts_read(const json_t *document, struct drill_record *out, struct reason *why);

#endif
