#ifndef PROMOTION_RECORD_WEBHOOK_ANSWER_H
#define PROMOTION_RECORD_WEBHOOK_ANSWER_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"

/* The answer of an external system for a gate of type "webhook", in the replicated state. */

struct catalog_txn;

enum webhook_answer_state : uint8_t {
    WEBHOOK_APPROVED = 1,
    WEBHOOK_REJECTED,
    WEBHOOK_ASKED,  /* The system got the request and will call back. */
    WEBHOOK_FAILED, /* All attempts failed. */
};

constexpr int WEBHOOK_TEXT_MAX = 1536;
constexpr int WEBHOOK_TEXT_BEFORE = 256; /* The limit below LEVEL_7. */

struct webhook_answer {
    enum webhook_answer_state state;
    struct digest plan_hash;
    uint64_t until_ms; /* 0: as long as the plan. */
    /* Time of the latest decision about this plan, this one included; 0: none yet. */
    uint64_t round_ms;
    struct bytes text;
};

/* ERROR_NOT_FOUND: the webhook was not asked about any plan of the promotion. Borrowed. */
enum error webhook_find(struct catalog_txn *txn, struct bytes promotion, const char *gate,
                        struct webhook_answer *out);
/* In apply: store the answer, replacing an earlier one. */
void webhook_save(struct catalog_txn *txn, struct bytes promotion, struct bytes gate,
                  const struct webhook_answer *answer);
/* In apply: delete all answers about the promotion. */
void webhook_answers_delete(struct catalog_txn *txn, struct bytes promotion);

#endif
