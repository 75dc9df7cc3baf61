#include "promotion/machine/command_table.h"

#include "promotion/changes/exception_commands.h"
#include "promotion/evaluation/evidence_record.h"
#include "promotion/gates/gate_kinds.h"
#include "promotion/lifecycle/create.h"
#include "promotion/lifecycle/linked_decide.h"
#include "promotion/migrations/level_12.h"
#include "promotion/migrations/release_migration.h"
#include "promotion/record/apply.h"
#include "promotion/record/scan_excerpts.h"
#include "promotion/scans/scan_record.h"
#include "store/catalog/command.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"

const struct command_row promotion_commands[] = {
    {COMMAND_PIPELINE_PUT, "pipeline.put", apply_pipeline_put, .body_level = gate_kinds_level},
    {COMMAND_PIPELINE_DELETE, "pipeline.delete", apply_pipeline_delete, LEVEL_7},
    {COMMAND_PROMOTION_CREATE, "promotion.create", apply_promotion_create},
    {COMMAND_PROMOTION_APPROVE, "promotion.approve", apply_promotion_decide},
    {COMMAND_PROMOTION_CREATE_LINKED, "promotion.create-linked", apply_promotion_create_linked,
     LEVEL_8},
    {COMMAND_PROMOTION_DECIDE_LINKED, "promotion.decide-linked", apply_promotion_decide_linked,
     LEVEL_8},
    {COMMAND_PROMOTION_CREATE_ROLLBACK, "promotion.create-rollback",
     apply_promotion_create_rollback, LEVEL_9},
    {COMMAND_RELEASES_MIGRATE, "releases.migrate", apply_releases_migrate, LEVEL_9,
     .upgrade = release_migration_begin},
    {COMMAND_PROMOTION_COMMIT, "promotion.commit", apply_promotion_commit,
     .body_level = needs_level_11},
    {COMMAND_PROMOTION_CANCEL, "promotion.cancel", apply_promotion_cancel},
    {COMMAND_PIPELINE_DECIDE, "pipeline.decide", apply_pipeline_decide},
    {COMMAND_PROMOTION_OVERRIDE, "promotion.override", apply_promotion_override},
    {COMMAND_COPIES_BAD, "copies.bad", apply_copies_bad},
    {COMMAND_STATUS_PUT, "status.put", apply_status_put, .body_level = needs_level_9},
    {COMMAND_HOLD_PUT, "hold.put", apply_hold_put, .body_level = needs_level_12},
    {COMMAND_HOLD_LIFT, "hold.lift", apply_hold_lift},
    {COMMAND_EXCEPTION_PUT, "exception.put", apply_exception_put, LEVEL_8},
    {COMMAND_EXCEPTION_DELETE, "exception.delete", apply_exception_delete, LEVEL_8},
    {COMMAND_EXCEPTION_NOTICE, "exception.notice", apply_exception_notice, LEVEL_8},
    {COMMAND_SIGNING_KEY_PUT, "signing-key.put", apply_signing_key_put},
    {COMMAND_SIGNING_KEY_PREPARE, "signing-key.prepare", apply_signing_key_prepare, LEVEL_9},
    {COMMAND_SIGNING_KEY_ROTATE, "signing-key.rotate", apply_signing_key_rotate, LEVEL_9},
    {COMMAND_SIGNING_KEY_FORGET, "signing-key.forget", apply_signing_key_forget, LEVEL_9},
    {COMMAND_MANIFEST_EXPIRE, "manifest.expire", apply_manifest_expire},
    {COMMAND_DRILL_RESULT, "drill.result", apply_drill_result},
    {COMMAND_EVIDENCE_RECORD, "evidence.record", apply_evidence_record,
     .body_level = evidence_record_level},
    {COMMAND_EXCERPT_RECORD, "excerpt.record", apply_excerpt_record, LEVEL_12},
    {COMMAND_PROOF_ASK, "proof.ask", apply_proof_ask},
    {COMMAND_PROOF_ANSWER, "proof.answer", apply_proof_answer},
    {COMMAND_PROMOTION_AUTOMATIC, "promotion.automatic", apply_promotion_automatic},
    {COMMAND_WEBHOOK_ANSWER, "webhook.answer", apply_webhook_answer},
    {COMMAND_ATTACHMENT_MERGE, "attachment.merge", apply_attachment_merge},
    {COMMAND_CANDIDATE_PUT, "candidate.put", apply_candidate_put},
    {COMMAND_STAGE_IMPORT, "stage.import", apply_stage_import, LEVEL_5},
    {COMMAND_RETENTION_BATCH, "tags.sweep", apply_retention_batch, LEVEL_6},
    {COMMAND_HISTORY_PRUNE, "history.cut", apply_history_prune, LEVEL_7},
    {COMMAND_PROMOTION_AWAIT, "promotion.await", apply_promotion_await, LEVEL_7},
    {COMMAND_PROMOTION_SYNC_EVIDENCE, "promotion.sync-evidence", apply_promotion_sync_evidence,
     LEVEL_12},
    {COMMAND_STAGE_RECEIPT, "stage.receipt", apply_stage_receipt, LEVEL_7},
    /* These replace the rows of store/, which knows no votes. */
    {COMMAND_RETENTION_RULE_PUT, "keep-rule.put", apply_voted_rule_put, LEVEL_6},
    {COMMAND_RETENTION_RULE_DELETE, "keep-rule.delete", apply_voted_rule_delete, LEVEL_6},
    {COMMAND_UNTAGGED_LIFETIME_PUT, "retention.put", apply_voted_untagged_put},
    {COMMAND_UNTAGGED_LIFETIME_DELETE, "retention.delete", apply_voted_untagged_delete},
    {COMMAND_HISTORY_LIFETIMES_PUT, "history.settings", apply_voted_history_put, LEVEL_7},
    {COMMAND_SCANNER_PUT, "scanner.put", apply_voted_scanner_put, LEVEL_7, needs_level_8},
    {COMMAND_SCANNER_SET, "scanner.set", apply_voted_scanner_set, LEVEL_7},
    /* So does this: store/ knows no quarantines. */
    {COMMAND_COLLECT, "gc.collect", apply_collect_after_holds, .upgrade = level_12_audit_defaults},
    /* So does this: store/ knows no pipelines. */
    {COMMAND_SCAN_RECORD, "scan.record", apply_scan_record_with_changes, LEVEL_7},
};

const size_t promotion_commands_n = sizeof promotion_commands / sizeof promotion_commands[0];
