#ifndef PROMOTION_WORDING_MIGRATIONS_FORMER_SENTENCE_H
#define PROMOTION_WORDING_MIGRATIONS_FORMER_SENTENCE_H

#include <stdint.h>

/* Below LEVEL_12, apply stores the messages of gates as the sentences of earlier releases. */

struct catalog_txn;

/* Replaces the written messages of a gate by those sentences. detail has MESSAGE_SIZE bytes, and
 * fix half as many. created_ms: the time of the promotion, or 0 if it is only planned. */
void former_sentences_write(struct catalog_txn *txn, uint64_t created_ms, char *detail, char *fix);

#endif
