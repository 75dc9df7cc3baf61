#ifndef PROMOTION_RECORD_APPLY_H
#define PROMOTION_RECORD_APPLY_H

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/command.h"

/* The apply functions of promotion/'s commands, and their shared helpers. Private to promotion/. */

struct digest;
struct promotion;
struct unpacker;

void apply_pipeline_put(const struct command_context *context, struct unpacker *body,
                        struct outcome *outcome);
void apply_pipeline_delete(const struct command_context *context, struct unpacker *body,
                           struct outcome *outcome);
void apply_pipeline_decide(const struct command_context *context, struct unpacker *body,
                           struct outcome *outcome);
void apply_promotion_create(const struct command_context *context, struct unpacker *body,
                            struct outcome *outcome);
void apply_promotion_decide(const struct command_context *context, struct unpacker *body,
                            struct outcome *outcome);
void apply_promotion_commit(const struct command_context *context, struct unpacker *body,
                            struct outcome *outcome);
void apply_promotion_cancel(const struct command_context *context, struct unpacker *body,
                            struct outcome *outcome);

void apply_promotion_automatic(const struct command_context *context, struct unpacker *body,
                               struct outcome *outcome);
void apply_promotion_await(const struct command_context *context, struct unpacker *body,
                           struct outcome *outcome);
void apply_promotion_sync_evidence(const struct command_context *context, struct unpacker *body,
                                   struct outcome *outcome);
void apply_webhook_answer(const struct command_context *context, struct unpacker *body,
                          struct outcome *outcome);
void apply_attachment_merge(const struct command_context *context, struct unpacker *body,
                            struct outcome *outcome);
void apply_candidate_put(const struct command_context *context, struct unpacker *body,
                         struct outcome *outcome);
void apply_stage_import(const struct command_context *context, struct unpacker *body,
                        struct outcome *outcome);
void apply_stage_receipt(const struct command_context *context, struct unpacker *body,
                         struct outcome *outcome);
void apply_retention_batch(const struct command_context *context, struct unpacker *body,
                           struct outcome *outcome);
void apply_history_prune(const struct command_context *context, struct unpacker *body,
                         struct outcome *outcome);
void apply_promotion_override(const struct command_context *context, struct unpacker *body,
                              struct outcome *outcome);
void apply_copies_bad(const struct command_context *context, struct unpacker *body,
                      struct outcome *outcome);
void apply_status_put(const struct command_context *context, struct unpacker *body,
                      struct outcome *outcome);
void apply_hold_put(const struct command_context *context, struct unpacker *body,
                    struct outcome *outcome);
void apply_hold_lift(const struct command_context *context, struct unpacker *body,
                     struct outcome *outcome);

void apply_evidence_record(const struct command_context *context, struct unpacker *body,
                           struct outcome *outcome);

void apply_signing_key_put(const struct command_context *context, struct unpacker *body,
                           struct outcome *outcome);
void apply_signing_key_prepare(const struct command_context *context, struct unpacker *body,
                               struct outcome *outcome);
void apply_signing_key_rotate(const struct command_context *context, struct unpacker *body,
                              struct outcome *outcome);
void apply_signing_key_forget(const struct command_context *context, struct unpacker *body,
                              struct outcome *outcome);
void apply_drill_result(const struct command_context *context, struct unpacker *body,
                        struct outcome *outcome);
void apply_proof_ask(const struct command_context *context, struct unpacker *body,
                     struct outcome *outcome);
void apply_proof_answer(const struct command_context *context, struct unpacker *body,
                        struct outcome *outcome);

void apply_manifest_expire(const struct command_context *context, struct unpacker *body,
                           struct outcome *outcome);

void apply_voted_rule_put(const struct command_context *context, struct unpacker *body,
                          struct outcome *outcome);
void apply_voted_rule_delete(const struct command_context *context, struct unpacker *body,
                             struct outcome *outcome);
void apply_voted_untagged_put(const struct command_context *context, struct unpacker *body,
                              struct outcome *outcome);
void apply_voted_untagged_delete(const struct command_context *context, struct unpacker *body,
                                 struct outcome *outcome);
void apply_voted_history_put(const struct command_context *context, struct unpacker *body,
                             struct outcome *outcome);
void apply_voted_scanner_put(const struct command_context *context, struct unpacker *body,
                             struct outcome *outcome);
void apply_voted_scanner_set(const struct command_context *context, struct unpacker *body,
                             struct outcome *outcome);
void apply_collect_after_holds(const struct command_context *context, struct unpacker *body,
                               struct outcome *outcome);

/* Apply a command by the row of store/ that one of promotion/ replaces. */
void apply_by_store(const struct command_context *context, enum command_kind kind,
                    struct bytes body, struct outcome *outcome);
/* Answer with a promotion_result. */
void apply_answer(struct outcome *outcome, struct bytes id, enum error error, const char *code,
                  const char *text, bool is_repeat);
/* Load an open promotion, or fail the outcome. */
bool apply_load_open(const struct command_context *context, struct bytes id, struct promotion *out,
                     struct outcome *outcome);
/* The same, but the promotion must also still have the plan that the user decided about. */
bool apply_load_plan(const struct command_context *context, struct bytes id,
                     const struct digest *plan_hash, struct promotion *out,
                     struct outcome *outcome);
/* End an open promotion as cancelled, with an audit record. It borrows the reason. */
void apply_cancel(const struct command_context *context, struct promotion *promotion,
                  struct bytes reason);

#endif
