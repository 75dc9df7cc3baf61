#include "promotion/migrations/level_12.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/json.h"
#include "base/text/name.h"
#include "promotion/gates/gate_kinds.h"
#include "promotion/gates/migrations/rollback_gates.h"
#include "promotion/migrations/level_12_people.h"
#include "promotion/migrations/level_12_scans.h"
#include "promotion/migrations/level_12_signers.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/policy.h"
#include "promotion/policy/stage_tags.h"
#include "store/catalog/access/external_identities.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/metrics_robots.h"
#include "store/catalog/access/providers.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/access/trust.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/command.h"
#include "store/catalog/content/collection.h"
#include "store/catalog/content/untagged.h"
#include "store/catalog/level.h"
#include "store/catalog/matching.h"
#include "store/catalog/name.h"
#include "store/catalog/remotes/known_settings.h"
#include "store/catalog/remotes/remote_settings.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/retention/retention_rules.h"
#include "store/catalog/scans/scanners.h"
#include "store/catalog/table.h"

#include <stdio.h>

/* What one setting meant below the level, and what it means now. */
struct meanings {
    json_t *before, *after;
};

static struct meanings meanings_new(void)
{
    return (struct meanings){json_object(), json_object()};
}

static void change(struct meanings *meanings, const char *key, const char *before,
                   const char *after)
{
    json_object_set_new(meanings->before, key, json_string(before));
    json_object_set_new(meanings->after, key, json_string(after));
}

/* Writes the entry about KIND/NAME if a meaning has changed, and releases the meanings. */
static void record(const struct command_context *context, const char *kind, struct bytes name,
                   struct meanings *meanings)
{
    struct buffer object;

    buffer_init(&object, 2 * (size_t)NAME_MAX_SIZE);
    buffer_print(&object, "%s/" BYTES_FMT, kind, BYTES_ARG(name));
    CHECK(buffer_status(&object) == OK);
    if (json_object_size(meanings->after) > 0) {
        audit_append_change(context, "default.changed", buffer_view(&object), meanings->before,
                            meanings->after);
    }
    buffer_release(&object);
    json_decref(meanings->before);
    json_decref(meanings->after);
}

static void record_one(const struct command_context *context, const char *kind, struct bytes name,
                       const char *key, const char *before, const char *after)
{
    struct meanings meanings = meanings_new();

    change(&meanings, key, before, after);
    record(context, kind, name, &meanings);
}

/* These have no stored setting, so they change for every cluster. */
static void audit_cluster(const struct command_context *context)
{
    struct meanings meanings = meanings_new();

    change(&meanings, "undo", "grace-period", "7d");
    change(&meanings, "expiry_labels", "everywhere", "under-retention-rules");
    record(context, "cluster", BYTES_LITERAL("deletion"), &meanings);

    meanings = meanings_new();
    change(&meanings, "full_metrics", "everyone", "auditors");
    change(&meanings, "cluster_totals", "all-accounts", "auditors");
    change(&meanings, "pipelines", "all-accounts", "their-readers");
    change(&meanings, "names_of_people", "everyone", "all-accounts");
    record(context, "cluster", BYTES_LITERAL("visibility"), &meanings);
}

static void audit_retention_rules(const struct command_context *context)
{
    /* The loop of the rules would already give the new default for undo. */
    TABLE_FOR_EACH (row, context->txn, TABLE_RETENTION_RULES) {
        struct meanings meanings = meanings_new();
        struct retention_rule rule;

        retention_rule_unpack(row.key, row.value, &rule);
        if (rule.keeps_all) {
            change(&meanings, "wins_over", "less-specific-rules", "all-rules");
        } else {
            change(&meanings, "tags_pulled_within_7d", "may-be-removed", "kept");
            change(&meanings, "channels_of_kept_images", "may-be-removed", "kept");
        }
        if (!rule.keeps_all && rule.versions > 0) {
            change(&meanings, "doubtful_versions", "may-be-removed", "kept");
        }
        if (!rule.keeps_all && rule.undo_ms == UNDO_PERIOD_11_MS) {
            change(&meanings, "undo", "3d", "7d");
        }
        record(context, "retention", rule.name, &meanings);
    }
}

static void audit_untagged_limits(const struct command_context *context)
{
    struct bytes glob;
    uint64_t kept_ms;

    UNTAGGED_LIFETIME_FOR_EACH (glob, kept_ms, context->txn) {
        if (kept_ms > 0) {
            record_one(context, "untagged", glob.size > 0 ? glob : BYTES_LITERAL("**"), "undo",
                       "grace-period", "7d");
        }
    }
}

/* Does a grant of "anonymous" reach into the remote without naming a path inside it? */
static bool is_granted_whole(struct catalog_txn *txn, struct bytes remote)
{
    struct group_record anonymous;
    struct grant grant;

    if (catalog_group(txn, BYTES_LITERAL(SUBJECT_ANONYMOUS), &anonymous) != OK) {
        return false;
    }
    GRANT_FOR_EACH (grant, anonymous.grants) {
        if ((grant.bits & GRANT_DENIES) == 0 && repository_glob_reaches(grant.glob, remote) &&
            repository_glob_prefix(grant.glob).size <= remote.size + 1) {
            return true;
        }
    }
    return false;
}

static void audit_remotes(const struct command_context *context)
{
    struct remote_record remote;

    REMOTE_FOR_EACH (remote, context->txn) {
        const struct remote_settings *settings = known_settings(remote.settings, NULL);

        if ((settings == NULL || settings->credentials[0] != '\0') &&
            is_granted_whole(context->txn, remote.name)) {
            record_one(context, "remote", remote.name, "anonymous_pulls", "all", "public-upstream");
        }
    }
}

/* Lists the gates that rollbacks have by default: those of the former rule, or of the new one. */
static json_t *rollback_gate_ids(const struct stage *stage, bool (*applies)(const struct gate *))
{
    json_t *ids = json_array();

    for (size_t i = 0; i < stage->n_gates; i++) {
        if (applies(&stage->gates[i])) {
            json_array_append_new(ids, json_string(stage->gates[i].id));
        }
    }
    return ids;
}

static void audit_stage(const struct stage *stage, struct meanings *meanings)
{
    json_t *before = rollback_gate_ids(stage, gate_judged_rollbacks);
    json_t *after = rollback_gate_ids(stage, gate_has_approvals);
    char key[PIPELINE_NAME_MAX + 32];

    if (stage->rollback_gates == NULL && !json_equal(before, after)) {
        snprintf(key, sizeof key, "%s.rollback.gates", stage->name);
        json_object_set(meanings->before, key, before);
        json_object_set(meanings->after, key, after);
    }
    json_decref(before);
    json_decref(after);
    if (stage->from != NULL && !stage->states_forward_only) {
        change(meanings, "forward_only", "false", "true");
    }
    /* A stage with tag rules has decided this already. */
    if (stage->version == NULL && stage->channels == NULL &&
        stage_tag_is_fixed(stage, BYTES_LITERAL("1.0.0"))) {
        snprintf(key, sizeof key, "%s.full_versions", stage->name);
        change(meanings, key, "may-move", "fixed");
    }
}

static void audit_pipelines(const struct command_context *context)
{
    struct policy_record policy;

    POLICY_FOR_EACH (policy, context->txn) {
        struct pipeline *pipeline = NULL;
        struct meanings meanings;
        struct reason why;

        if (policy_parse(&policy, &pipeline, &why) != OK) {
            continue;
        }
        meanings = meanings_new();
        for (size_t i = 0; i < pipeline->n_stages; i++) {
            audit_stage(&pipeline->stages[i], &meanings);
        }
        level_12_people_changes(context->txn, pipeline, meanings.before, meanings.after);
        level_12_scans_changes(context->txn, pipeline, meanings.before, meanings.after);
        level_12_signers_changes(context->txn, pipeline, meanings.before, meanings.after);
        record(context, "pipeline", bytes_of_string(pipeline->name), &meanings);
        pipeline_release(pipeline);
    }
}

static void audit_scanners(const struct command_context *context)
{
    struct scanner_record scanner;

    SCANNER_FOR_EACH (scanner, context->txn) {
        if (scanner.tool != SCANNER_NO_TOOL) {
            record_one(context, "scanner", scanner.name, "database_writers", "any-grant",
                       "exact-grants");
        }
    }
}

static void audit_trust_rules(const struct command_context *context)
{
    struct trust_rule rule;

    TRUST_RULE_FOR_EACH (rule, context->txn) {
        struct meanings meanings = meanings_new();

        level_12_people_trust_changes(context->txn, &rule, meanings.before, meanings.after);
        record(context, "trust", rule.name, &meanings);
    }
}

static void audit_provider(const struct command_context *context,
                           const struct identity_provider *provider)
{
    bool is_directory = provider->kind == PROVIDER_DIRECTORY;
    struct meanings meanings = meanings_new();
    json_t *settings = NULL;

    /* An issuer without a secret and without people is one for jobs, which are never rechecked. */
    if ((is_directory || provider->secret.size > 0 ||
         catalog_provider_has_people(context->txn, provider->name, true)) &&
        json_parse(provider->settings, PROVIDER_SETTINGS_SIZE, &settings, NULL) == OK) {
        if (json_object_get(settings, "recheck") == NULL) {
            change(&meanings, "recheck", "15m", "5m");
        }
        if (json_object_get(settings, "lapse") == NULL) {
            change(&meanings, "lapse", is_directory ? "never" : "30d", "1d");
        }
    }
    json_decref(settings);
    record(context, is_directory ? "directory" : "issuer", provider->name, &meanings);
}

void level_12_audit_defaults(const struct command_context *context, unsigned former_level)
{
    struct identity_provider provider;

    if (former_level >= LEVEL_12 || catalog_level(context->txn) < LEVEL_12) {
        return;
    }
    audit_cluster(context);
    audit_retention_rules(context);
    audit_untagged_limits(context);
    audit_remotes(context);
    level_12_people_record(context);
    audit_pipelines(context);
    audit_scanners(context);
    audit_trust_rules(context);
    PROVIDER_FOR_EACH (provider, context->txn) {
        audit_provider(context, &provider);
    }
    TABLE_FOR_EACH (row, context->txn, TABLE_ROBOTS) {
        if (robot_has_no_permission(context->txn, row.key)) {
            record_one(context, "robot", row.key, "full_metrics", "by-login", "kept-at-upgrade");
        }
    }
}
