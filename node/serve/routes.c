#include "node/serve/routes.h"

#include "node/api/access/access.h"
#include "node/api/access/directories.h"
#include "node/api/access/failures.h"
#include "node/api/access/groups.h"
#include "node/api/access/issuers.h"
#include "node/api/access/links.h"
#include "node/api/access/robots.h"
#include "node/api/access/sign_on.h"
#include "node/api/access/subjects.h"
#include "node/api/access/trust.h"
#include "node/api/access/users.h"
#include "node/api/backup/backups.h"
#include "node/api/backup/repair.h"
#include "node/api/bucket/adopt.h"
#include "node/api/bucket/bucket.h"
#include "node/api/certificates/certificates.h"
#include "node/api/cluster/cluster.h"
#include "node/api/cluster/errands.h"
#include "node/api/cluster/job_view.h"
#include "node/api/cluster/lost_changes.h"
#include "node/api/cluster/outside.h"
#include "node/api/cluster/reach.h"
#include "node/api/cluster/sites.h"
#include "node/api/cluster/take_over.h"
#include "node/api/config/config.h"
#include "node/api/content/content.h"
#include "node/api/content/gc.h"
#include "node/api/content/gc_release.h"
#include "node/api/content/lost_tags.h"
#include "node/api/content/settings.h"
#include "node/api/events/event_log.h"
#include "node/api/events/webhook_test.h"
#include "node/api/events/webhooks.h"
#include "node/api/exports/exports.h"
#include "node/api/exports/signing_keys.h"
#include "node/api/lists/lists.h"
#include "node/api/mirrors/mirrors.h"
#include "node/api/openapi.h"
#include "node/api/promotion/pipeline_edit.h"
#include "node/api/promotion/promotion.h"
#include "node/api/remotes/remotes.h"
#include "node/api/renames/renames.h"
#include "node/api/repositories/caches.h"
#include "node/api/repositories/repositories.h"
#include "node/api/retention/retention.h"
#include "node/api/scans/exceptions.h"
#include "node/api/scans/intake.h"
#include "node/api/scans/queue.h"
#include "node/api/scans/scanners.h"
#include "node/api/service/service.h"
#include "node/api/statistics/statistics.h"
#include "node/api/virtuals/virtuals.h"
#include "node/bucket/cold.h"
#include "node/core/control/command_tables.h"
#include "node/registry/registry.h"
#include "node/remotes/internal.h"
#include "node/serve/cli_files.h"
#include "node/serve/manual_files.h"
#include "node/serve/page/page.h"
#include "node/serve/take_over.h"

/* One per line, so that an addition changes one line. */
/* clang-format off */
#define CLIENT_ROUTES \
    routes_page, \
    routes_cli_files, \
    routes_manual_files, \
    routes_status, \
    routes_manifests, \
    routes_blobs, \
    routes_promotion, \
    routes_pipeline_edit, \
    routes_lists, \
    routes_event_log, \
    routes_webhooks, \
    routes_webhook_test, \
    routes_statuses, \
    routes_holds, \
    routes_webhook, \
    routes_candidates, \
    routes_users, \
    routes_robots, \
    routes_groups, \
    routes_directories, \
    routes_links, \
    routes_subjects, \
    routes_keys, \
    routes_session, \
    routes_sign_on, \
    routes_sign_on_device, \
    routes_sign_on_trial, \
    routes_explain, \
    routes_repository_access, \
    routes_token, \
    routes_issuers, \
    routes_failures, \
    routes_outside, \
    routes_trust, \
    routes_job_keys, \
    routes_remotes, \
    routes_virtuals, \
    routes_mirrors, \
    routes_caches, \
    routes_renames, \
    routes_repository_content, \
    routes_overlaps, \
    routes_join_tokens, \
    routes_leader, \
    routes_jobs, \
    routes_members, \
    routes_sites, \
    routes_lost_changes, \
    routes_take_over, \
    routes_member_update, \
    routes_ca, \
    routes_challenge, \
    routes_drill, \
    routes_proofs, \
    routes_exports, \
    routes_transfers, \
    routes_signing_keys, \
    routes_storage, \
    routes_lost_tags, \
    routes_bucket, \
    routes_bucket_test, \
    routes_bucket_runs, \
    routes_bucket_adopt, \
    routes_copies, \
    routes_quotas, \
    routes_gc, \
    routes_gc_release, \
    routes_backups, \
    routes_repair, \
    routes_config, \
    routes_read_only, \
    routes_leases, \
    routes_retention, \
    routes_scan_next, \
    routes_scan_queue, \
    routes_scanners, \
    routes_exceptions, \
    routes_scan_intake, \
    routes_tag_expiries, \
    routes_undelete, \
    routes_statistics, \
    routes_uploads, \
    routes_version, \
    routes_openapi

const struct route *const routes_of_clients[] = {CLIENT_ROUTES, NULL};
const struct route *const routes_of_authorities[] = {routes_challenge, NULL};

const struct route *const routes_of_peers[] = {routes_internal,
                                               routes_remote_of_peers,
                                               routes_cold_of_peers,
                                               routes_uploads_of_peers,
                                               routes_health_of_peers,
                                               routes_failures_of_peers,
                                               routes_errands_of_peers,
                                               routes_outside_of_peers,
                                               routes_gc_release_of_peers,
                                               routes_jobs_of_peers,
                                               routes_refusals_of_peers,
                                               routes_reach_of_peers,
                                               routes_join,
                                               routes_discovery,
                                               routes_take_over_of_peers,
                                               CLIENT_ROUTES,
                                               NULL};
/* clang-format on */
