#ifndef STORE_CATALOG_APPLY_H
#define STORE_CATALOG_APPLY_H

#include "base/bytes.h"

/* The apply functions of store/'s commands; each command's body is documented beside its function.
 * Private to store/. */

struct command_context;
struct outcome;
struct unpacker;

#define APPLY(name)                                                                                \
    void apply_##name(const struct command_context *context, struct unpacker *body,                \
                      struct outcome *outcome)

APPLY(cluster_create);
APPLY(clock_check);
APPLY(member_put);
APPLY(member_depart);
APPLY(member_remove);
APPLY(member_update);
APPLY(site_put);
APPLY(site_delete);
APPLY(site_switch_over);
APPLY(fence_end);
APPLY(old_node_report);
APPLY(old_node_forget);
APPLY(join_token_put);
APPLY(join_token_delete);
APPLY(member_announce);
APPLY(member_certificates);
APPLY(ca_replace);
APPLY(ca_forget);
APPLY(acme_put);
APPLY(user_put);
APPLY(user_delete);
APPLY(user_import);
APPLY(user_rehash);
APPLY(user_reinstate);
APPLY(robot_put);
APPLY(robot_rotate);
APPLY(robot_delete);
APPLY(group_put);
APPLY(group_delete);
APPLY(blob_commit);
APPLY(blob_mount);
APPLY(blob_unlink);
APPLY(blob_holders);
APPLY(blob_release);
APPLY(blob_copies);
APPLY(manifest_put);
APPLY(manifest_delete);
APPLY(tag_delete);
APPLY(repository_delete);
APPLY(tag_order);
APPLY(image_commit);
APPLY(settings_put);
APPLY(settings_bundle);
APPLY(read_only_put);
APPLY(read_only_delete);
APPLY(quota_put);
APPLY(quota_delete);
APPLY(collect);
APPLY(grace_renew);
APPLY(drop_unknown);
APPLY(collection_release);
APPLY(push_note);
APPLY(collection_put);
APPLY(untagged_lifetime_put);
APPLY(untagged_lifetime_delete);
APPLY(history_lifetimes_put);
APPLY(lease_put);
APPLY(lease_delete);
APPLY(token_key_put);
APPLY(key_put);
APPLY(key_delete);
APPLY(session_end);
APPLY(provider_put);
APPLY(provider_delete);
APPLY(provider_keys);
APPLY(provider_state);
APPLY(external_put);
APPLY(external_check);
APPLY(external_confirm);
APPLY(external_link);
APPLY(external_unlink);
APPLY(group_map);
APPLY(trust_put);
APPLY(trust_delete);
APPLY(remote_put);
APPLY(remote_delete);
APPLY(remote_freeze);
APPLY(remote_drop);
APPLY(remote_evict);
APPLY(remote_used);
APPLY(remote_manifest);
APPLY(remote_tag);
APPLY(remote_listed);
APPLY(remote_public);
APPLY(known_key_put);
APPLY(virtual_put);
APPLY(virtual_delete);
APPLY(virtual_owner);
APPLY(backup_put);
APPLY(backup_partial);
APPLY(blob_forget);
APPLY(blob_repair);
APPLY(mirror_put);
APPLY(mirror_delete);
APPLY(mirror_run);
APPLY(mirror_synced);
APPLY(mirror_receipt);
APPLY(cache_put);
APPLY(cache_delete);
APPLY(repository_rename);
APPLY(history_move);
APPLY(alias_delete);
APPLY(retention_rule_put);
APPLY(retention_rule_delete);
APPLY(transfer_note);
APPLY(tag_expire);
APPLY(undelete);
APPLY(scanner_set);
APPLY(scanner_put);
APPLY(scanner_loaded);
APPLY(scan_record);
APPLY(scan_same);
APPLY(mirror_dated);
APPLY(webhook_put);
APPLY(webhook_delete);
APPLY(webhook_progress);
APPLY(webhook_resend);
APPLY(statistics_add);
APPLY(bucket_put);
APPLY(bucket_delete);
APPLY(bucket_begin);
APPLY(bucket_stored);
APPLY(bucket_abandon);
APPLY(bucket_lost);
APPLY(bucket_found);
APPLY(bucket_gone);
APPLY(bucket_adopt);
APPLY(bucket_unreadable);
APPLY(bucket_lifecycle);

#undef APPLY

/* A user in cluster.create and user.put: [name, salt, hash, bindings, person]. */
struct user_fields {
    struct bytes name, salt, hash, bindings, person;
};

#endif
