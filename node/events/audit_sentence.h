#ifndef NODE_EVENTS_AUDIT_SENTENCE_H
#define NODE_EVENTS_AUDIT_SENTENCE_H

#include "base/bytes.h"

#include <jansson.h>

struct audit_record;
struct catalog_txn;

/* Returns a record of the audit trail as one sentence: the words of its event
 * (node/events/sentence.h), and then its values, such as "ann changed the quota dev/web: max_tags
 * from 10 to 20". The result is a string without control characters, of at most EVENT_SENTENCE_MAX
 * bytes, and the caller owns it.
 *
 * The values of a pipeline come from its stored documents, whose size is added to *n_read unless
 * that is NULL. */
json_t *audit_sentence_json(struct catalog_txn *txn, const struct audit_record *record,
                            size_t *n_read);
/* The same, with the present name of a quarantined image, such as "dev/web:1.0". Its record has
 * only the digest, and which names may be told depends on the reader. image may be empty. */
json_t *audit_sentence_naming(struct catalog_txn *txn, const struct audit_record *record,
                              struct bytes image, size_t *n_read);

#endif
