#ifndef TESTS_LIB_OUTCOME_WORDS_H
#define TESTS_LIB_OUTCOME_WORDS_H

/* Replaces the messages of outcomes by sentences, so that tests can search them: below LEVEL_12 by
 * those that apply stores, and from then on by those that users see. */

struct catalog_txn;
struct evaluation;
struct gate_outcome;
struct promotion;

void outcome_to_words(struct catalog_txn *txn, const struct promotion *promotion,
                      struct gate_outcome *outcome);
void evaluation_to_words(struct catalog_txn *txn, const struct promotion *promotion,
                         struct evaluation *evaluation);

#endif
