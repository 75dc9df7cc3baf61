#include "cli/program/tables.h"

#include "cli/cli.h"

/* The tables of commands. The help sorts their rows by noun (cli/program/grammar.c). */
/* clang-format off */
#define TABLES(X)                                                                                  \
    X(cli_program_commands) X(cli_logout_commands) X(cli_whoami_commands)                          \
    X(cli_serve_commands) X(cli_health_commands) X(cli_cluster_init_commands)                      \
    X(cli_cluster_join_commands) X(cli_status_commands) X(cli_recover_commands)                    \
    X(cli_doctor_commands) X(cli_config_commands) X(cli_leader_commands) X(cli_node_commands)      \
    X(cli_ca_commands) X(cli_join_token_commands) X(cli_prepare_commands)                          \
    X(cli_check_pods_commands) X(cli_check_unused_commands) X(cli_robot_secret_commands)           \
    X(cli_drill_commands) X(cli_drill_show_commands) X(cli_scrub_commands) X(cli_user_commands)    \
    X(cli_user_import_commands) X(cli_login_commands) X(cli_key_commands)                          \
    X(cli_provider_commands) X(cli_robot_commands) X(cli_group_commands) X(cli_issuer_commands)    \
    X(cli_trust_commands) X(cli_directory_commands)                                                \
    X(cli_trial_commands) X(cli_user_link_commands) X(cli_access_commands)                         \
    X(cli_explain_commands) X(cli_promotion_commands) X(cli_promote_commands)                      \
    X(cli_decision_commands) X(cli_stage_commands) X(cli_lockfile_commands)                        \
    X(cli_rollback_commands) X(cli_withdraw_commands) X(cli_hold_commands) X(cli_check_commands)   \
    X(cli_candidate_commands) X(cli_stage_report_commands)                                         \
    X(cli_pipelines_commands) X(cli_pipeline_change_commands)                                      \
    X(cli_quota_commands) X(cli_repository_commands)                                               \
    X(cli_cache_commands) X(cli_lease_commands) X(cli_lease_sync_commands) X(cli_replication_commands)                        \
    X(cli_read_only_commands) X(cli_proof_commands) X(cli_gc_commands) X(cli_uploads_commands)     \
    X(cli_audit_commands) X(cli_event_commands)                                                    \
    X(cli_remote_commands) X(cli_cached_commands)                                                  \
    X(cli_mirror_config_commands) X(cli_import_commands) X(cli_export_commands)                    \
    X(cli_signing_key_commands) X(cli_key_rotation_commands)                                       \
    X(cli_virtual_commands) X(cli_backup_commands)                                                 \
    X(cli_backups_commands) X(cli_verify_commands) X(cli_restore_commands)                         \
    X(cli_backup_repair_commands)                                                                  \
    X(cli_mirror_commands) X(cli_retention_commands) X(cli_scanner_commands)                       \
    X(cli_exception_commands) X(cli_site_commands) X(cli_take_over_commands)                       \
    X(cli_scan_worker_commands) X(cli_scan_queue_commands) X(cli_scan_show_commands)               \
    X(cli_alias_commands) X(cli_image_commands) X(cli_image_show_commands) X(cli_tag_commands)     \
    X(cli_tag_list_commands) X(cli_tag_restore_commands) X(cli_webhook_commands) \
    X(cli_statistics_commands) X(cli_bucket_commands) X(cli_bucket_test_commands)                  \
    X(cli_bucket_verify_commands)
/* clang-format on */

#define DECLARE(table) extern const struct cli_command table[];
#define LIST(table)    table,

TABLES(DECLARE)
const struct cli_command *const cli_tables[] = {TABLES(LIST) NULL};
