#ifndef PROMOTION_EVALUATION_WEBHOOK_H
#define PROMOTION_EVALUATION_WEBHOOK_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "promotion/record/webhook_answer.h"

/* Gates of type "webhook": an external system decides. The leader calls it
 * (node/promoter/webhooks.h) and puts the answer into the log, so the gate reads the same answer at
 * every node. An answer is about one plan. */

struct catalog;
struct catalog_txn;
struct command_id;
struct gate;
struct promotion;
struct stage;
struct webhook_settings;

typedef bool (*webhook_visit)(void *data, const struct gate *gate,
                              const struct webhook_settings *settings);
/* Visit the gates whose webhooks have to be called now, while visit (which may be NULL) returns
 * true. Returns false if there are none. */
bool webhook_wanted(struct catalog_txn *txn, const struct stage *stage,
                    const struct promotion *promotion, uint64_t now_ms, webhook_visit visit,
                    void *data);
/* The webhook gate with this id, even as a part of another; NULL if there is none. */
const struct webhook_settings *webhook_settings_of(const struct stage *stage, struct bytes gate);
/* Does a gate of any pipeline sign with the secret of this name? Loads every pipeline, and fails
 * with a sentence if one cannot be read. */
enum error webhook_secret_is_of_gate(struct catalog_txn *txn, struct bytes secret, bool *out,
                                     struct reason *why);

/* The id of one request: the same at every node and after a change of leader, but new for another
 * plan and after an answer has expired. */
constexpr int WEBHOOK_ID_SIZE = 36;
void webhook_id(struct catalog_txn *txn, const struct promotion *promotion, const char *gate,
                char out[WEBHOOK_ID_SIZE + 1]);

/* The result is a promotion_result. ERROR_CONFLICT: the plan changed meanwhile, or there is an
 * answer already. */
void command_webhook_answer(struct buffer *out, const struct command_id *id, struct bytes actor,
                            struct bytes promotion, struct bytes gate,
                            const struct digest *plan_hash, enum webhook_answer_state state,
                            struct bytes text);
/* The text for that command: itself, or in memory as much of it as the cluster takes. */
struct bytes webhook_text_fit(struct catalog *catalog, struct bytes text,
                              char memory[WEBHOOK_TEXT_MAX + 1]);

#endif
