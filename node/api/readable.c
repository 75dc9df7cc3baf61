#include "node/api/readable.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/text/name.h"
#include "node/http/exchange.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/people.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/policy.h"
#include "promotion/policy/repository_map.h"
#include "store/catalog/access/account_name.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/wanted_copies.h"
#include "store/catalog/glob_pairs.h"
#include "store/catalog/matching.h"
#include "store/catalog/name.h"
#include "store/catalog/name_set.h"
#include "store/catalog/stage_rules.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* --- content ---------------------------------------------------------------------------------- */

bool digest_is_readable(const struct exchange *exchange, struct catalog_txn *txn,
                        const struct digest *digest)
{
    struct bytes repository;

    if (exchange_may_in(exchange, txn, ACTION_ADMIN, BYTES_NONE)) {
        return true;
    }
    CONTENT_USER_FOR_EACH (repository, txn, digest) {
        if (exchange_may_in(exchange, txn, ACTION_PULL | ACTIONS_UPLOAD, repository)) {
            return true;
        }
    }
    return false;
}

bool totals_are_visible(const struct exchange *exchange, struct catalog_txn *txn)
{
    return txn != NULL ? exchange_may_in(exchange, txn, ACTION_AUDIT, BYTES_NONE)
                       : exchange_may(exchange, ACTION_AUDIT, BYTES_NONE);
}

/* --- settings --------------------------------------------------------------------------------- */

constexpr unsigned WORK_MAX = 250000; /* Names to read for one request: about 50 ms. */
constexpr unsigned WORK_OF_RIGHTS =
    20; /* A check of rights takes about as long as this many names. */

struct search {
    struct settings_viewer *viewer;
    unsigned actions;
    struct bytes setting;
    bool is_found;
};

static void add_pattern(void *data, struct bytes granted, unsigned)
{
    struct settings_viewer *viewer = data;

    if (viewer->n_patterns++ < VIEWER_PATTERNS_MAX) {
        viewer->patterns[viewer->n_patterns - 1] = granted;
    }
}

void settings_viewer_init(struct settings_viewer *viewer, const struct exchange *exchange,
                          struct catalog_txn *txn)
{
    *viewer = (struct settings_viewer){
        .exchange = exchange,
        .txn = txn,
        .sees_all = exchange_may_in(exchange, txn, ACTION_ADMIN | ACTION_AUDIT, BYTES_NONE)};
    exchange_view_access(exchange, txn, &viewer->access);
    if (!viewer->sees_all) {
        access_view_patterns(&viewer->access, add_pattern, viewer);
    }
}

/* True if no grant of the caller overlaps the glob. That rules out the settings of other teams
 * without a walk over the caller's groups for each. */
static bool is_out_of_reach(const struct settings_viewer *viewer, struct bytes glob)
{
    if (viewer->n_patterns > VIEWER_PATTERNS_MAX || glob.size > NAME_MAX_SIZE) {
        return false;
    }
    for (size_t i = 0; i < viewer->n_patterns; i++) {
        if (repository_globs_overlap(viewer->patterns[i], glob)) {
            return false;
        }
    }
    return true;
}

/* name may be a pattern, which stands for repositories that do not exist yet. */
static void try_name(struct search *search, struct bytes name)
{
    search->is_found = search->is_found ||
                       (repository_glob_match(search->setting, name) &&
                        access_view_may(&search->viewer->access, search->actions, name));
}

static void try_repositories(struct search *search, struct bytes granted)
{
    struct bytes a = repository_glob_prefix(granted), b = repository_glob_prefix(search->setting);
    struct settings_viewer *viewer = search->viewer;
    struct bytes name;

    REPOSITORY_FOR_EACH_UNDER (name, viewer->txn, a.size > b.size ? a : b) {
        if (++viewer->work > WORK_MAX) {
            viewer->is_cut = true;
            return;
        }
        if (repository_glob_match(search->setting, name) && repository_glob_match(granted, name)) {
            viewer->work += WORK_OF_RIGHTS;
            try_name(search, name);
        }
        if (search->is_found) {
            return;
        }
    }
}

static void try_grant(void *data, struct bytes granted, unsigned actions)
{
    struct search *search = data;
    struct stage_rule rule;

    if (search->is_found || (actions & search->actions) == 0 ||
        !repository_globs_overlap(granted, search->setting)) {
        return;
    }
    try_name(search, granted);
    STAGE_RULE_FOR_EACH_NEAR (rule, search->viewer->txn, granted) {
        try_name(search, rule.pattern);
    }
    if (!search->is_found) {
        try_repositories(search, granted);
    }
}

bool setting_is_visible(struct settings_viewer *viewer, unsigned actions, struct bytes glob)
{
    struct search search = {viewer, actions, glob, false};

    if (viewer->sees_all || glob.size == 0) {
        return true;
    }
    if (is_out_of_reach(viewer, glob)) {
        return false;
    }
    if (access_view_may(&viewer->access, actions, glob)) {
        return true;
    }
    if (glob.size <= NAME_MAX_SIZE && bytes_find(glob, '*') >= 0) {
        access_view_patterns(&viewer->access, try_grant, &search);
    }
    return search.is_found;
}

/* --- pipelines -------------------------------------------------------------------------------- */

/* Two patterns can overlap although neither covers the other, and although no repository has such a
 * name yet. A stage's pattern has one wildcard, so a common name has a piece of the granted pattern
 * in that place. Deny rules and the limits of keys then judge that name like any other. */
static void try_common_names(void *data, struct bytes granted, unsigned actions)
{
    struct search *search = data;
    struct settings_viewer *viewer = search->viewer;
    struct repository_pattern stage;
    char name[2 * NAME_MAX_SIZE + 1];

    if (search->is_found || (actions & search->actions) == 0 ||
        !repository_globs_overlap(granted, search->setting) ||
        repository_pattern_parse(search->setting, &stage, NULL) != OK) {
        return;
    }
    for (size_t from = 0; from < granted.size; from++) {
        for (size_t cut = 0; cut <= stage.suffix.size && from + cut < granted.size; cut++) {
            viewer->work += WORK_OF_RIGHTS;
            viewer->is_cut = viewer->is_cut || viewer->work > WORK_MAX;
            if (search->is_found || viewer->is_cut) {
                return;
            }
            snprintf(name, sizeof name, BYTES_FMT BYTES_FMT BYTES_FMT, BYTES_ARG(stage.prefix),
                     BYTES_ARG(bytes_slice(granted, from, granted.size - from - cut)),
                     BYTES_ARG(stage.suffix));
            if (strlen(name) <= NAME_MAX_SIZE) {
                try_name(search, bytes_of_string(name));
            }
        }
    }
}

static bool stage_is_visible(struct settings_viewer *viewer, struct bytes pattern)
{
    struct search search = {viewer, ACTIONS_ALL, pattern, false};

    if (is_out_of_reach(viewer, pattern)) {
        return false;
    }
    access_view_patterns(&viewer->access, try_common_names, &search);
    return search.is_found || setting_is_visible(viewer, ACTIONS_ALL, pattern);
}

static void find_subjects(struct settings_viewer *viewer)
{
    struct names groups = {.n = 0};

    viewer->subjects[0] = exchange_actor(viewer->exchange);
    subject_groups(viewer->txn, viewer->subjects[0], &groups);
    viewer->n_subjects = 1 + groups.n;
    for (size_t i = 1; i < viewer->n_subjects && i < VIEWER_PATTERNS_MAX; i++) {
        viewer->subjects[i] = names_at(&groups, i - 1);
    }
    free(groups.more);
}

/* False only if no string in the JSON ends with the name. JSON escapes nothing in a plain name. */
static bool may_have_name(struct bytes json, struct bytes name)
{
    char end[ACCOUNT_NAME_PLAIN_MAX + 1];

    if (!account_name_is_plain(name)) {
        return true;
    }
    memcpy(end, name.data, name.size);
    end[name.size] = '"';
    return memmem(json.data, json.size, end, name.size + 1) != NULL;
}

/* A pipeline lists its voters or their groups by name, so those of other teams need no parsing. */
static bool may_list_caller(struct settings_viewer *viewer, struct bytes document)
{
    if (viewer->n_subjects == 0) {
        find_subjects(viewer);
    }
    for (size_t i = 0; i < viewer->n_subjects; i++) {
        if (i == VIEWER_PATTERNS_MAX || may_have_name(document, viewer->subjects[i])) {
            return true;
        }
    }
    return false;
}

/* Voters need no grant. Those who approve or override promotions have one on the stage. */
static bool is_voter(struct settings_viewer *viewer, struct bytes name)
{
    struct pipeline *pipeline = NULL;
    struct policy_record record;
    bool is_voter =
        policy_find(viewer->txn, name, &record) == OK && may_list_caller(viewer, record.document) &&
        policy_parse(&record, &pipeline, NULL) == OK && pipeline->changes.min > 0 &&
        approvers_include(viewer->txn, &pipeline->changes, exchange_actor(viewer->exchange)) &&
        access_key_allows(&viewer->access, ACTION_APPROVE, BYTES_NONE);

    pipeline_release(pipeline);
    return is_voter;
}

bool pipeline_is_visible(struct settings_viewer *viewer, struct bytes name)
{
    struct stage_rule rule;

    if (viewer->sees_all) {
        return true;
    }
    if (!pipeline_name_is_valid(name)) {
        return false;
    }
    STAGE_RULE_FOR_EACH_OF (rule, viewer->txn, name) {
        /* The repository for receipts is in no stage, and is often public. */
        if (rule.stage.size > 0 && stage_is_visible(viewer, rule.pattern)) {
            return true;
        }
    }
    return is_voter(viewer, name);
}

enum error pipeline_check_visible(const struct exchange *exchange, struct catalog_txn *txn,
                                  struct bytes name, struct reason *why)
{
    struct settings_viewer viewer;

    settings_viewer_init(&viewer, exchange, txn);
    return pipeline_is_visible(&viewer, name) ? OK : policy_fail_unknown(name, why);
}
