#ifndef NODE_API_PROMOTION_AUDIT_WORDS_H
#define NODE_API_PROMOTION_AUDIT_WORDS_H

#include <jansson.h>

struct audit_record;
struct catalog_txn;
struct exchange;

/* Add what people read to the record's entry (node/events/audit_entry.h): "sentence", "vote" if it
 * had one, and "readable" if the caller can open its promotion or image. *n_read grows as for
 * audit_sentence_json(). */
void audit_words_add(const struct exchange *caller, struct catalog_txn *txn,
                     const struct audit_record *record, json_t *entry, size_t *n_read);

#endif
