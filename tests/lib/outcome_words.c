#include "tests/lib/outcome_words.h"

#include "promotion/evaluation/evaluate.h"
#include "promotion/gates/gates.h"
#include "promotion/record/promotion.h"
#include "promotion/wording/migrations/former_sentence.h"
#include "promotion/wording/sentence.h"
#include "store/catalog/level.h"

void outcome_to_words(struct catalog_txn *txn, const struct promotion *promotion,
                      struct gate_outcome *outcome)
{
    const struct gate_outcome written = *outcome;

    if (catalog_level(txn) < LEVEL_12) {
        former_sentences_write(txn, promotion->created_ms, outcome->text, outcome->next);
        return;
    }
    sentence_write(bytes_of_string(written.text), outcome->text, sizeof outcome->text);
    sentence_write(bytes_of_string(written.next), outcome->next, sizeof outcome->next);
}

void evaluation_to_words(struct catalog_txn *txn, const struct promotion *promotion,
                         struct evaluation *evaluation)
{
    for (size_t i = 0; i < evaluation->n_gates; i++) {
        outcome_to_words(txn, promotion, &evaluation->gates[i]);
    }
}
