#include "promotion/pipelines/policy_load.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/cache.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/text/field_name.h"
#include "promotion/evidence/trust.h"
#include "promotion/gates/gate_kinds.h"
#include "promotion/gates/scan_settings.h"
#include "promotion/pipelines/pipeline_parse.h"
#include "promotion/pipelines/pipeline_people.h"
#include "promotion/pipelines/signer_faults.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/policy.h"
#include "promotion/policy/repository_map.h"
#include "store/catalog/content/rules.h"
#include "store/catalog/level.h"
#include "store/catalog/matching.h"
#include "store/catalog/replay.h"
#include "store/catalog/stage_rules.h"

/* A parsed document takes about this many times the size of its text. */
constexpr int JSON_GROWTH = 16;

static struct cache_kind pipelines = {.limit = 32 * CACHE_MIB,
                                      .reserve = 16 * CACHE_MIB,
                                      .idle_ms = (uint64_t)10 * 1000,
                                      .n_buckets = 1024};

/* A change of a shared pipeline would make apply differ between members. Builds with the address
 * sanitizer therefore check each use. */
static void check_unchanged(const struct pipeline *pipeline)
{
#ifdef __SANITIZE_ADDRESS__
    struct buffer canonical;
    struct digest revision;

    buffer_init(&canonical, PIPELINE_SIZE_MAX);
    pipeline_write(pipeline, &canonical);
    digest_of(DIGEST_SHA256, buffer_view(&canonical), &revision);
    CHECK(digest_equal(&revision, &pipeline->revision));
    buffer_release(&canonical);
#else
    (void)pipeline;
#endif
}

/* The revision only finds the entry. It is used if the whole text and the name are the same, which
 * are all that the parser sees. So it does not matter which catalog the record is from, or whether
 * its transaction was committed. */
enum error policy_parse(const struct policy_record *record, struct pipeline **out,
                        struct reason *why)
{
    const struct cache_key key = {.name = bytes_of(record->revision.raw, record->revision.size),
                                  .version = record->document};
    struct pipeline *cached = cache_find(cache_shared(&pipelines), key);
    enum error error;

    if (cached != NULL && bytes_equal_string(record->name, cached->name)) {
        check_unchanged(cached);
        *out = cached;
        return OK;
    }
    pipeline_release(cached);
    error = pipeline_parse(record->document, record->name, out, why);
    if (error == OK) {
        cache_add(cache_shared(&pipelines), key, *out, JSON_GROWTH * record->document.size);
    }
    return error;
}

enum error policy_fail_unknown(struct bytes name, struct reason *why)
{
    return fail(why, ERROR_NOT_FOUND,
                "there is no pipeline \"%.*s\": see `caisson pipeline list`, or make it with "
                "`caisson pipeline apply -f FILE`",
                name.size > 64 ? 64 : (int)name.size, (const char *)name.data);
}

enum error policy_load(struct catalog_txn *txn, struct bytes name, struct pipeline **out,
                       struct reason *why)
{
    struct policy_record record;

    return policy_find(txn, name, &record) == OK ? policy_parse(&record, out, why)
                                                 : policy_fail_unknown(name, why);
}

static enum error check_apart(const struct pipeline *pipeline, const struct pipeline *other,
                              struct reason *why)
{
    for (size_t i = 0; i < pipeline->n_stages; i++) {
        for (size_t k = 0; k < other->n_stages; k++) {
            const struct stage *ours = &pipeline->stages[i], *theirs = &other->stages[k];

            if (repository_pattern_overlap(&ours->repos, &theirs->repos)) {
                return fail(why, ERROR_INVALID,
                            "stage %s: %s \"%.*s\" overlap \"%.*s\" of pipeline %s: a repository "
                            "can belong to only one pipeline",
                            ours->name, field_name("repos"), BYTES_ARG(ours->repos.text),
                            BYTES_ARG(theirs->repos.text), other->name);
            }
        }
    }
    return OK;
}

static enum error check_receipts(const struct pipeline *pipeline, const struct pipeline *other,
                                 struct reason *why)
{
    enum error error = OK;

    for (size_t i = 0; i < pipeline->n_stages && error == OK; i++) {
        error = pipeline_check_receipts(other, &pipeline->stages[i], why);
    }
    return error;
}

static enum error refuse_groups(const char *place, struct reason *why)
{
    return fail(why, ERROR_INVALID,
                "%s: cluster groups require a newer version on all nodes: upgrade them first",
                place);
}

/* Older members refuse an unknown type of gate with ERROR_INVALID. This one must do the same, since
 * results are part of the state. */
static enum error check_levels(struct catalog_txn *txn, const struct pipeline *pipeline,
                               struct reason *why)
{
    unsigned level = catalog_level(txn);
    const char *time = level < LEVEL_3 ? pipeline_offset_time(pipeline) : NULL;
    size_t i, k;

    if (time != NULL) {
        return fail(
            why, ERROR_INVALID,
            "%s: write it in UTC, such as 2026-12-24T18:00:00Z, until all nodes are upgraded",
            time);
    }
    if (level < LEVEL_7 && trust_has_trusted_root(pipeline->trust)) {
        return fail(why, ERROR_INVALID, "roots: use pem instead of %s until all nodes are upgraded",
                    field_name("trustedRoot"));
    }
    if (level < LEVEL_7 && trust_has_scanner(pipeline->trust)) {
        return fail(why, ERROR_INVALID,
                    "keys: a scanner requires a newer version on all nodes: upgrade them first");
    }
    if (level < LEVEL_11 && trust_has_ci_run(pipeline->trust)) {
        return fail(why, ERROR_INVALID,
                    "identities: repository, owner, ref, trigger and runner require a newer "
                    "version on all nodes: upgrade them first");
    }
    if (pipeline->changes.level > level) {
        return refuse_groups("changes", why);
    }
    for (i = 0; i < pipeline->n_stages; i++) {
        const struct stage *stage = &pipeline->stages[i];

        if (stage->override.level > level) {
            return refuse_groups(stage->name, why);
        }
        if (stage->is_remote && level < LEVEL_5) {
            return fail(
                why, ERROR_INVALID,
                "stage %s: write must be open or promotion-only until all nodes are upgraded",
                stage->name);
        }
        for (k = 0; k < stage->n_gates; k++) {
            unsigned needed = gate_level(&stage->gates[k]);

            if (needed > level) {
                return fail(why, ERROR_INVALID,
                            "stage %s, gate %s: it requires feature level %u, but the cluster is "
                            "at level %u: upgrade all nodes first",
                            stage->name, stage->gates[k].id, needed, level);
            }
        }
    }
    return OK;
}

static enum error check_scan_gates(struct catalog_txn *txn, const struct pipeline *pipeline,
                                   struct reason *why)
{
    struct pipeline *in_force = NULL;
    enum error error;

    if (replays_below(txn, LEVEL_8)) {
        return OK;
    }
    if (policy_load(txn, bytes_of_string(pipeline->name), &in_force, NULL) != OK) {
        in_force = NULL;
    }
    error = scan_settings_check(txn, pipeline, in_force, why);
    if (error == OK && catalog_level(txn) >= LEVEL_12) {
        error = signer_faults_check(pipeline->document,
                                    in_force != NULL ? in_force->document : NULL, why);
    }
    pipeline_release(in_force);
    return error;
}

/* The write rules have the patterns and the receipts of all stages, so most other pipelines need
 * not be parsed. */
static bool may_conflict(const struct pipeline *pipeline, const struct stage_rule *rule)
{
    for (size_t i = 0; i < pipeline->n_stages; i++) {
        const struct stage *stage = &pipeline->stages[i];

        if (repository_globs_may_meet(stage->repos.text, rule->pattern) ||
            (stage->receipts.size > 0 &&
             repository_globs_may_meet(stage->receipts, rule->pattern))) {
            return true;
        }
    }
    return false;
}

static enum error check_other(struct catalog_txn *txn, const struct pipeline *pipeline,
                              struct bytes name, struct reason *why)
{
    struct pipeline *other = NULL;
    enum error error = policy_load(txn, name, &other, why);

    error = error != OK ? error : check_apart(pipeline, other, why);
    error = error != OK ? error : check_receipts(pipeline, other, why);
    error = error != OK ? error : check_receipts(other, pipeline, why);
    pipeline_release(other);
    return error;
}

enum error policy_check(struct catalog_txn *txn, const struct pipeline *pipeline,
                        struct reason *why)
{
    enum error error = check_levels(txn, pipeline, why);
    struct bytes checked = BYTES_NONE;
    struct stage_rule rule;

    error = error != OK ? error : check_scan_gates(txn, pipeline, why);
    error = error != OK ? error : pipeline_people_check(txn, pipeline, why);
    STAGE_RULE_FOR_EACH (rule, txn) {
        if (error != OK) {
            break;
        }
        if (may_conflict(pipeline, &rule) && !bytes_equal(rule.pipeline, checked) &&
            !bytes_equal_string(rule.pipeline, pipeline->name)) {
            checked = rule.pipeline;
            error = check_other(txn, pipeline, checked, why);
        }
    }
    return error;
}

const struct stage *repository_stage(struct catalog_txn *txn, struct bytes repository,
                                     struct pipeline **pipeline)
{
    struct write_rule rule;

    catalog_write_rule(txn, repository, &rule);
    if (*pipeline == NULL || !bytes_equal_string(rule.pipeline, (*pipeline)->name)) {
        pipeline_release(*pipeline);
        if (rule.pipeline.size == 0 || policy_load(txn, rule.pipeline, pipeline, NULL) != OK) {
            *pipeline = NULL;
        }
    }
    return *pipeline != NULL ? pipeline_stage(*pipeline, rule.stage) : NULL;
}
