#include "node/access/decision.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "node/access/access.h"
#include "node/access/next_stage.h"
#include "node/access/owner_rights.h"
#include "node/access/token.h"
#include "node/core/route.h"
#include "node/core/worker.h"
#include "promotion/holds/holds.h"
#include "store/catalog/access/auth_context.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/key_holders.h"
#include "store/catalog/access/keys.h"
#include "store/catalog/access/pattern_rights.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/access/users.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/leases.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/quota.h"
#include "store/catalog/content/read_only.h"
#include "store/catalog/content/reserved_names.h"
#include "store/catalog/content/rules.h"
#include "store/catalog/level.h"
#include "store/catalog/name.h"
#include "store/catalog/scans/database_guard.h"
#include "store/catalog/table.h"
#include "store/catalog/untagged_lifetime.h"

#include <stdio.h>

constexpr int ACTIONS_WRITE = ACTION_PUSH | ACTIONS_UPLOAD | ACTION_DELETE;

/* --- helpers ---------------------------------------------------------------------------------- */

static const struct rights *rights_of(struct decision *decision)
{
    const struct identity *identity = decision->view->identity;

    if (!decision->has_rights && decision->view->txn != NULL) {
        struct bytes subject = bytes_of(identity->name, identity->size);

        decision->rights = subject_rights(decision->view->txn, subject, decision->repository);
        database_guard(decision->view->txn, subject, decision->repository, &decision->rights);
    }
    decision->has_rights = true;
    return &decision->rights;
}

static bool is_granted(struct decision *decision)
{
    return decision->view->is_everything ||
           (rights_settle(rights_of(decision)) & decision->action) != 0;
}

/* action: what the limits are needed for; 0: anything. */
static bool find_limits(const struct access_view *view, unsigned action, struct bytes *limits)
{
    struct login_key key;

    *limits = BYTES_NONE;
    if (view->identity->key == NULL || view->txn == NULL) {
        return false;
    }
    if (catalog_login_key(view->txn, bytes_of(view->identity->key, KEY_HASH_SIZE), &key) != OK) {
        return true;
    }
    *limits = key.limits;
    /* A demoted key still pulls, so a pull need not read the receiver's groups. */
    if (key.may_be_limited && (action & ACTION_PULL) == 0 && key_is_demoted(view->txn, key.hash)) {
        *limits = demoted_key_limits();
    }
    return limits->size > 0;
}

bool access_key_limits(const struct access_view *view, struct bytes *limits)
{
    return find_limits(view, 0, limits);
}

bool access_key_allows(const struct access_view *view, unsigned action, struct bytes repository)
{
    struct rights rights = {.allowed = 0};
    struct bytes limits;

    if (!find_limits(view, action, &limits)) {
        return true;
    }
    rights_add(&rights, limits, repository);
    return (rights_settle(&rights) & action) != 0;
}

/* A token never allows approving or administering. */
static bool scope_covers(const json_t *scope, unsigned action, struct bytes repository)
{
    static const struct {
        unsigned actions;
        const char *name;
    } names[] = {{ACTION_PULL, "pull"},
                 {ACTION_PUSH | ACTIONS_UPLOAD | ACTION_LEASE, "push"},
                 {ACTION_DELETE, "delete"}};
    size_t i;

    for (i = 0; scope != NULL && i < sizeof names / sizeof names[0]; i++) {
        if ((action & names[i].actions) != 0 &&
            token_covers(scope, "repository", repository, names[i].name)) {
            return true;
        }
    }
    return scope == NULL;
}

/* The scope "push" is wider than a key's "add", so the limits hold for its tokens, too. */
static bool is_in_scope(const struct decision *decision)
{
    return scope_covers(decision->view->identity->scope, decision->action, decision->repository) &&
           access_key_allows(decision->view, decision->action, decision->repository);
}

/* --- the steps -------------------------------------------------------------------------------- */

static bool caller_passes(struct decision *decision)
{
    return decision->view->identity->kind != IDENTITY_ANONYMOUS || is_granted(decision);
}

/* Keys and sessions may outlive their account. */
static bool account_passes(struct decision *decision)
{
    return decision->view->is_everything || decision->view->identity->kind != IDENTITY_USER ||
           rights_of(decision)->is_known;
}

/* If the caller lacks the right itself, another token would not help: let the next steps refuse. */
static bool scope_passes(struct decision *decision)
{
    return is_in_scope(decision) || !is_granted(decision);
}

static bool deny_passes(struct decision *decision)
{
    return decision->view->is_everything ||
           (decision->action & ~rights_refused(rights_of(decision))) != 0;
}

static bool stage_passes(struct decision *decision)
{
    struct write_rule rule;

    if ((decision->action & ACTIONS_WRITE) == 0) {
        return true;
    }
    catalog_write_rule(decision->view->txn, decision->repository, &rule);
    return rule.mode == WRITE_OPEN &&
           ((decision->action & ACTION_DELETE) != 0 ||
            !name_is_reserved(decision->view->txn, decision->repository, NULL));
}

static bool read_only_passes(struct decision *decision)
{
    return (decision->action & ACTIONS_WRITE) == 0 ||
           !catalog_is_read_only(decision->view->txn, decision->repository, NULL);
}

static bool freeze_passes(struct decision *decision)
{
    struct hold hold;

    return (decision->action & ACTION_PROMOTE) == 0 ||
           !next_stage_is_frozen(decision->view->txn, decision->repository, decision->now_ms,
                                 &hold);
}

static bool has_lease(const struct decision *decision)
{
    struct lease lease;

    LEASE_FOR_EACH (lease, decision->view->txn, decision->repository, &decision->digest,
                    decision->now_ms) {
        if (!lease_is_reserved(lease.holder)) {
            return true;
        }
    }
    return false;
}

/* Version tags name one image forever, and content in use stays. */
static bool immutability_passes(struct decision *decision)
{
    struct catalog_txn *txn = decision->view->txn;
    struct reason why;

    if (decision->digest.algorithm == 0) {
        return true;
    }
    if ((decision->action & ACTION_PROMOTE) != 0 && decision->tag.size > 0) {
        return next_stage_takes_tag(txn, decision->repository, decision->tag, &decision->digest,
                                    &why) == OK;
    }
    if ((decision->action & ACTION_DELETE) == 0 || decision->tag.size > 0) {
        return true;
    }
    return !has_lease(decision) &&
           !catalog_is_referred(txn, decision->repository, &decision->digest);
}

bool decision_is_full(const struct decision *decision, struct bytes *glob)
{
    bool is_new = (decision->action & (ACTION_PUSH | ACTION_ADD)) != 0;
    struct bytes pattern;
    struct quota quota;

    QUOTA_FOR_EACH (pattern, quota, decision->view->txn) {
        if (repository_glob_match(pattern, decision->repository) &&
            (quota.used.bytes - quota.used.unnamed >= quota.max_bytes ||
             (is_new && quota.used.tags >= quota.max_tags))) {
            *glob = pattern;
            return true;
        }
    }
    return false;
}

/* Here, a quota is either full or not; whether a request fits is decided once its size is known:
 * store/catalog/content/quota.h. */
static bool quota_passes(struct decision *decision)
{
    struct bytes glob;

    return (decision->action & (ACTION_PUSH | ACTIONS_UPLOAD)) == 0 ||
           !decision_is_full(decision, &glob);
}

static bool (*const steps[DECISION_STEPS])(struct decision *decision) = {
    [STEP_CALLER] = caller_passes,
    [STEP_ACCOUNT] = account_passes,
    [STEP_SCOPE] = scope_passes,
    [STEP_DENY] = deny_passes,
    [STEP_GRANTS] = is_granted,
    [STEP_STAGE] = stage_passes,
    [STEP_READ_ONLY] = read_only_passes,
    [STEP_FREEZE] = freeze_passes,
    [STEP_IMMUTABILITY] = immutability_passes,
    [STEP_QUOTA] = quota_passes,
};

enum decision_step decision_take(struct decision *decision, enum decision_step first,
                                 enum decision_step last)
{
    const struct access_view *view = decision->view;
    enum decision_step step;

    PRE(decision->action != 0 && last < DECISION_STEPS);
    for (step = first; step <= last; step++) {
        if (!steps[step](decision)) {
            return step;
        }
    }
    if (view->identity->rights != NULL && !view->is_everything && first <= STEP_GRANTS &&
        last >= STEP_GRANTS) {
        auth_context_add_right(view->identity->rights, decision->action, decision->repository);
    }
    return DECISION_STEPS;
}

/* --- views ------------------------------------------------------------------------------------ */

void access_view_open(struct access_view *view, struct worker *worker,
                      const struct identity *identity, struct catalog_txn *txn)
{
    bool is_everything = identity->kind == IDENTITY_NODE || identity->kind == IDENTITY_TRUSTED;

    /* If everybody may do everything, logging in must not take rights away. */
    is_everything |= identity->kind == IDENTITY_USER &&
                     access_openness(worker->access) == OPEN_EVERYBODY;
    *view = (struct access_view){identity, txn, is_everything};
}

bool access_view_may(const struct access_view *view, unsigned action, struct bytes repository)
{
    struct decision decision = {.view = view, .action = action, .repository = repository};

    return decision_take(&decision, STEP_CALLER, STEP_GRANTS) == DECISION_STEPS;
}

bool access_view_depends_on_upstream(const struct access_view *view, struct bytes repository)
{
    struct decision decision = {.view = view, .action = ACTION_PULL, .repository = repository};

    return !view->is_everything && rights_of(&decision)->depends_on_upstream &&
           account_passes(&decision) && is_in_scope(&decision);
}

bool access_view_may_all(const struct access_view *view, unsigned action, struct bytes glob)
{
    struct bytes subject = bytes_of(view->identity->name, view->identity->size), limits;

    /* Taken as a name, the glob passes all other steps, and enters the auth context. */
    if (glob.size == 0 || glob.size > NAME_MAX_SIZE || !access_view_may(view, action, glob)) {
        return false;
    }
    if (access_key_limits(view, &limits)) {
        action &= pattern_rights_of_grants(limits, glob);
    }
    if (!view->is_everything) {
        action &= pattern_rights_of_subject(view->txn, subject, glob);
    }
    return action != 0;
}

struct pattern_walk {
    access_pattern_visit visit;
    void *data;
};

static void visit_patterns(void *data, struct bytes through, struct bytes grants)
{
    const struct pattern_walk *walk = data;
    struct grant grant;

    (void)through;
    GRANT_FOR_EACH (grant, grants) {
        if ((grant.bits & GRANT_DENIES) == 0) {
            walk->visit(walk->data, grant.glob,
                        rights_settle(&(struct rights){.allowed = grant.bits & ACTIONS_ALL}));
        }
    }
}

void access_view_patterns(const struct access_view *view, access_pattern_visit visit, void *data)
{
    struct pattern_walk walk = {visit, data};
    struct bytes limits;

    if (access_key_limits(view, &limits)) {
        visit_patterns(&walk, BYTES_NONE, limits);
    }
    subject_walk(view->txn, bytes_of(view->identity->name, view->identity->size), visit_patterns,
                 &walk);
}

/* Decide by the steps up to last, none of which need more than rights. */
static enum decision_step decide(struct worker *worker, const struct identity *identity,
                                 unsigned action, struct bytes repository, enum decision_step last)
{
    struct decision decision = {.action = action, .repository = repository};
    struct access_view view;
    struct catalog_txn txn;
    enum decision_step step;

    access_view_open(&view, worker, identity, &txn);
    decision.view = &view;
    /* There is no catalog in unit tests. */
    if (view.is_everything || worker->catalog == NULL || identity->txn != NULL) {
        view.txn = identity->txn;
        return decision_take(&decision, STEP_CALLER, last);
    }
    catalog_read(worker->catalog, &txn);
    step = decision_take(&decision, STEP_CALLER, last);
    catalog_read_end(&txn);
    return step;
}

bool access_may(struct worker *worker, const struct identity *identity, unsigned action,
                struct bytes repository)
{
    return decide(worker, identity, action, repository, STEP_GRANTS) == DECISION_STEPS;
}

bool access_depends_on_upstream(struct worker *worker, const struct identity *identity,
                                struct bytes repository)
{
    struct access_view view;
    struct catalog_txn txn;
    bool depends;

    access_view_open(&view, worker, identity, identity->txn);
    if (view.is_everything || worker->catalog == NULL || identity->txn != NULL) {
        return access_view_depends_on_upstream(&view, repository);
    }
    view.txn = &txn;
    catalog_read(worker->catalog, &txn);
    depends = access_view_depends_on_upstream(&view, repository);
    catalog_read_end(&txn);
    return depends;
}

/* --- requests --------------------------------------------------------------------------------- */

static enum error refuse(const struct identity *identity, const char *what, struct reason *why)
{
    if (identity->kind == IDENTITY_ANONYMOUS) {
        return fail(why, ERROR_UNAUTHORIZED, "log in to %s", what);
    }
    return fail(why, ERROR_DENIED, "%s may not %s; an administrator can grant it", identity->name,
                what);
}

/* Admin on the cluster is nothing to ask for in order to get one thing done. */
static enum error refuse_on_cluster(const struct identity *identity, unsigned action,
                                    const char *what, struct reason *why)
{
    return action == ACTION_ADMIN && identity->kind != IDENTITY_ANONYMOUS
               ? fail(why, ERROR_DENIED, "%s may not %s: ask an administrator to do this",
                      identity->name, what)
               : refuse(identity, what, why);
}

static const char *verb_of(unsigned action)
{
    return action == ACTION_PULL      ? "pull from"
           : action == ACTION_DELETE  ? "delete from"
           : action == ACTION_RETAG   ? "move a tag in"
           : action == ACTION_PROMOTE ? "promote from"
           : action == ACTION_APPROVE ? "approve for"
           : action == ACTION_LEASE   ? "lease images of"
                                      : "push to";
}

static bool has_demoted_key(struct worker *worker, const struct identity *identity)
{
    struct catalog_txn txn;
    bool is_demoted;

    if (identity->key == NULL) {
        return false;
    }
    if (identity->txn != NULL) {
        return key_is_demoted(identity->txn, bytes_of(identity->key, KEY_HASH_SIZE));
    }
    catalog_read(worker->catalog, &txn);
    is_demoted = key_is_demoted(&txn, bytes_of(identity->key, KEY_HASH_SIZE));
    catalog_read_end(&txn);
    return is_demoted;
}

/* As access_limit_note(), for a decision that ended at this step. */
static const char *note_of(struct worker *worker, const struct identity *identity,
                           enum decision_step step, unsigned action, struct bytes repository)
{
    if (step != STEP_SCOPE) {
        return "";
    }
    /* Another token would not help either, so the client must not be told to get one. */
    if ((action & (ACTION_PULL | ACTION_AUDIT | ACTION_LEASE)) == 0 &&
        has_demoted_key(worker, identity)) {
        return ", but " KEY_DEMOTED_TEXT;
    }
    return scope_covers(identity->scope, action, repository)
               ? ", but this key is limited to fewer permissions"
               : "";
}

const char *access_limit_note(struct worker *worker, const struct identity *identity,
                              unsigned action, struct bytes repository)
{
    enum decision_step step = decide(worker, identity, action, repository, STEP_GRANTS);

    return note_of(worker, identity, step, action, repository);
}

enum error access_check_action(struct worker *worker, const struct identity *identity,
                               unsigned action, struct bytes repository, struct reason *why)
{
    enum decision_step step = decide(worker, identity, action, repository, STEP_GRANTS);
    const char *note = note_of(worker, identity, step, action, repository);
    const char *verb = verb_of(action);
    char what[NAME_MAX_SIZE + 32];

    if (step == DECISION_STEPS) {
        return OK;
    }
    if (note[0] != '\0') {
        return fail(why, ERROR_DENIED, "%s may %s %.*s%s", identity->name, verb,
                    BYTES_ARG(repository), note);
    }
    if (step == STEP_SCOPE) {
        return fail(why, ERROR_UNAUTHORIZED, "this token may not %s %.*s: get one with that scope",
                    verb, BYTES_ARG(repository));
    }
    snprintf(what, sizeof what, "%s %.*s", verb, BYTES_ARG(repository));
    return refuse(identity, what, why);
}

/* May the caller use calls that are open to everybody with an account? */
static enum error check_account(struct worker *worker, const struct identity *identity,
                                struct reason *why)
{
    if (identity->kind == IDENTITY_ANONYMOUS) {
        return refuse(identity, "use this", why);
    }
    if (decide(worker, identity, ACTIONS_ALL, BYTES_NONE, STEP_ACCOUNT) != DECISION_STEPS) {
        return fail(why, ERROR_DENIED,
                    "%s was deleted from this registry, or is disabled or deleted in the directory "
                    "or at the issuer that this account is linked to",
                    identity->name);
    }
    return OK;
}

static enum error check_on_cluster(struct worker *worker, const struct identity *identity,
                                   unsigned action, const char *what, struct reason *why)
{
    enum decision_step step = decide(worker, identity, action, BYTES_NONE, STEP_GRANTS);

    if (step == DECISION_STEPS) {
        return OK;
    }
    if (step == STEP_SCOPE && identity->scope == NULL) {
        return fail(why, ERROR_DENIED, "%s may %s%s", identity->name, what,
                    note_of(worker, identity, step, action, BYTES_NONE));
    }
    return action == ACTION_ADMIN && has_demoted_key(worker, identity)
               ? fail(why, ERROR_DENIED, KEY_DEMOTED_TEXT)
               : refuse_on_cluster(identity, action, what, why);
}

/* Admits those who have the action on the cluster, or on all of some pattern. */
static enum error check_on_pattern(struct worker *worker, const struct identity *identity,
                                   unsigned action, const char *what, struct reason *why)
{
    enum error error = check_on_cluster(worker, identity, action, what, why);
    struct catalog_txn own, *txn = identity->txn;
    struct access_view view;

    if (error != ERROR_DENIED || worker->catalog == NULL) {
        return error;
    }
    if (txn == NULL) {
        txn = &own;
        catalog_read(worker->catalog, txn);
    }
    access_view_open(&view, worker, identity, txn);
    if (owner_rights_exist(&view, action)) {
        error = action == ACTION_AUDIT || catalog_level(txn) >= LEVEL_12
                    ? OK
                    : fail(why, ERROR_DENIED,
                           "a node runs an older version, in which only administrators of the "
                           "cluster change settings: ask one to upgrade that node");
    } else if (action == ACTION_ADMIN && why != NULL && catalog_level(txn) >= LEVEL_12) {
        (void)owner_explain_obstacle(&view, BYTES_NONE, why);
    }
    if (txn == &own) {
        catalog_read_end(txn);
    }
    return error;
}

static bool needs_directory(enum access access)
{
    return access == ACCESS_APPROVE || access == ACCESS_ADMIN || access == ACCESS_AUDIT ||
           access == ACCESS_OWNER || access == ACCESS_REVIEW;
}

enum error access_decide(struct worker *worker, const struct identity *identity, enum access access,
                         struct bytes repository, struct reason *why)
{
    if (identity->is_offline && needs_directory(access)) {
        return fail(why, ERROR_UNAVAILABLE,
                    "your directory is not responding: until it responds, you can push and pull, "
                    "but you cannot approve or administer");
    }
    switch (access) {
    case ACCESS_PUBLIC:
    case ACCESS_JOIN: /* The handler checks the join token. */
        return OK;
    case ACCESS_STATUS:
    case ACCESS_LOGIN:
    case ACCESS_APPROVE:
        return check_account(worker, identity, why);
    case ACCESS_PULL:
        return access_check_action(worker, identity, ACTION_PULL, repository, why);
    case ACCESS_PUSH: /* The handler checks the exact action. */
        return access_check_action(worker, identity, ACTIONS_UPLOAD, repository, why);
    case ACCESS_DELETE:
        return access_check_action(worker, identity, ACTION_DELETE, repository, why);
    case ACCESS_OWNER:
        return check_on_pattern(worker, identity, ACTION_ADMIN, "administer the cluster", why);
    case ACCESS_REVIEW:
        return check_on_pattern(worker, identity, ACTION_AUDIT, "read settings", why);
    case ACCESS_ADMIN:
        return check_on_cluster(worker, identity, ACTION_ADMIN, "administer the cluster", why);
    case ACCESS_AUDIT:
        return check_on_cluster(worker, identity, ACTION_AUDIT, "audit the cluster", why);
    case ACCESS_PEER:
        return identity->kind == IDENTITY_NODE
                   ? OK
                   : fail(why, ERROR_DENIED, "only nodes of the cluster may use this");
    }
    IMPOSSIBLE("an access class that is not in enum access");
}
