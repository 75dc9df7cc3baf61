#include "node/access/explain.h"

#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"
#include "node/access/access.h"
#include "node/access/bindings.h"
#include "node/access/decision.h"
#include "node/access/next_stage.h"
#include "promotion/holds/holds.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/repository_map.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/key_holders.h"
#include "store/catalog/access/keys.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/content/read_only.h"
#include "store/catalog/content/reserved_names.h"
#include "store/catalog/content/rules.h"
#include "store/catalog/scans/database_guard.h"

constexpr int TEXT_MAX = 2048;

/* --- grants ----------------------------------------------------------------------------------- */

struct grant_search {
    const struct decision *decision;
    json_t *grants;
    struct bytes through;
    struct buffer allowing, refusing; /* The first decisive grants, as text. */
};

static void describe_grant(const struct grant_search *search, struct bytes glob, unsigned grant,
                           struct buffer *out)
{
    json_t *names = action_names(grant), *name;
    size_t i;

    json_array_foreach(names, i, name)
    {
        buffer_print(out, "%s%s", i > 0 ? "," : "", json_string_value(name));
    }
    json_decref(names);
    buffer_print(out, ":" BYTES_FMT, BYTES_ARG(glob));
    if (bytes_equal_string(search->through, SUBJECT_ANONYMOUS)) {
        buffer_print(out, " for everybody");
    } else if (search->through.size > 0) {
        buffer_print(out, " of group " BYTES_FMT, BYTES_ARG(search->through));
    }
}

static void add_grant(struct grant_search *search, struct bytes glob, unsigned grant)
{
    const struct rights one = {.allowed = grant & ACTIONS_ALL};
    bool denies = (grant & GRANT_DENIES) != 0;
    struct buffer *text = denies ? &search->refusing : &search->allowing;
    json_t *object;

    if (!rights_match(glob, grant, search->decision->repository)) {
        return;
    }
    object = json_pack("{s:s%, s:o}", "pattern", (const char *)glob.data, glob.size, "actions",
                       action_names(grant));
    if (search->through.size > 0) {
        json_object_set_new(object, "through",
                            bytes_equal_string(search->through, SUBJECT_ANONYMOUS)
                                ? json_string(SUBJECT_ANONYMOUS)
                                : json_sprintf("group %.*s", BYTES_ARG(search->through)));
    }
    if (denies) {
        json_object_set_new(object, "denies", json_true());
    }
    json_array_append_new(search->grants, object);
    if (text->size == 0 && (rights_settle(&one) & search->decision->action) != 0) {
        describe_grant(search, glob, grant, text);
    }
}

static void grants_visit(void *data, struct bytes through, struct bytes grants)
{
    struct grant_search *search = data;
    struct grant grant;

    search->through = through;
    GRANT_FOR_EACH (grant, grants) {
        add_grant(search, grant.glob, grant.bits);
    }
}

/* --- reasons ---------------------------------------------------------------------------------- */

void explain_promotion(struct catalog_txn *txn, struct bytes repository,
                       const struct write_rule *rule, struct buffer *out)
{
    struct pipeline *pipeline = NULL;
    const struct stage *stage;
    struct reason why = {""};
    size_t before;

    buffer_print(out, "caisson promote ");
    before = out->size;
    if (policy_load(txn, rule->pipeline, &pipeline, &why) == OK) {
        stage = pipeline_stage(pipeline, rule->stage);
        if (stage != NULL && stage->from != NULL) {
            (void)!repository_pattern_map(&stage->repos, &stage->from->repos, repository, out,
                                          &why);
        }
    }
    if (out->size == before) {
        buffer_print(out, "REPOSITORY");
    }
    pipeline_release(pipeline);
    buffer_print(out, ":TAG --to " BYTES_FMT, BYTES_ARG(rule->stage));
}

static void explain_stage(const struct decision *decision, struct buffer *because,
                          struct buffer *way_out)
{
    struct write_rule rule;
    struct reason why;

    catalog_write_rule(decision->view->txn, decision->repository, &rule);
    if (write_rule_is_of_receipts(&rule, decision->repository, &why) ||
        reserved_name_check(decision->view->txn, decision->repository, &why) != OK) {
        buffer_append_string(because, why.text);
        buffer_print(way_out, "push to a repository of your own");
        return;
    }
    if (rule.mode == WRITE_REMOTE) {
        buffer_print(because,
                     BYTES_FMT " contains only images that a remote fetches from another registry",
                     BYTES_ARG(decision->repository));
        buffer_print(way_out, "push to a repository of your own");
        return;
    }
    buffer_print(because,
                 BYTES_FMT " is written by promotions only (pipeline " BYTES_FMT
                           ", stage " BYTES_FMT ")",
                 BYTES_ARG(decision->repository), BYTES_ARG(rule.pipeline), BYTES_ARG(rule.stage));
    explain_promotion(decision->view->txn, decision->repository, &rule, way_out);
}

static void explain_read_only(const struct decision *decision, struct buffer *because,
                              struct buffer *way_out)
{
    struct read_only read_only;
    struct reason why = {""};

    if (catalog_is_read_only(decision->view->txn, decision->repository, &read_only)) {
        (void)read_only_refuse(decision->repository, &read_only, &why);
        buffer_print(because, "%s", why.text);
        buffer_print(way_out,
                     "wait, or as an administrator: caisson read-only delete '" BYTES_FMT "'",
                     BYTES_ARG(read_only.glob));
    }
}

static void explain_freeze(const struct decision *decision, struct buffer *because,
                           struct buffer *way_out)
{
    char until[CLOCK_TEXT_MAX];
    struct hold hold;

    if (!next_stage_is_frozen(decision->view->txn, decision->repository, decision->now_ms, &hold)) {
        return;
    }
    buffer_print(because, "promotions are stopped by freeze " BYTES_FMT ": " BYTES_FMT,
                 BYTES_ARG(hold.id), BYTES_ARG(hold.reason));
    if (hold.until_ms > 0) {
        clock_format(hold.until_ms, until);
        buffer_print(way_out, "wait until %s, or as an administrator: ", until);
    }
    buffer_print(way_out, "caisson hold delete " BYTES_FMT, BYTES_ARG(hold.id));
}

static void explain_immutability(const struct decision *decision, struct buffer *because,
                                 struct buffer *way_out)
{
    struct reason why = {""};

    if ((decision->action & ACTION_PROMOTE) != 0 &&
        next_stage_takes_tag(decision->view->txn, decision->repository, decision->tag,
                             &decision->digest, &why) != OK) {
        buffer_print(because, "%s", why.text);
        buffer_print(way_out, "promote the image under another tag");
        return;
    }
    buffer_print(because, "the image is in use, or an index refers to it");
    buffer_print(way_out, "caisson lease list shows who uses it");
}

static void explain_quota(const struct decision *decision, struct buffer *because,
                          struct buffer *way_out)
{
    struct bytes glob = BYTES_NONE;

    (void)decision_is_full(decision, &glob);
    buffer_print(because, "the quota of " BYTES_FMT " is used up", BYTES_ARG(glob));
    buffer_print(way_out, "delete images that are not needed, or ask an administrator for a larger "
                          "quota");
}

static void explain_account(const struct decision *decision, struct buffer *because,
                            struct buffer *way_out)
{
    const struct identity *identity = decision->view->identity;
    struct user_record user;

    if (catalog_user(decision->view->txn, bytes_of(identity->name, identity->size), &user) == OK) {
        buffer_print(because,
                     "%s is disabled or deleted in the directory or at the issuer that this "
                     "account is linked to",
                     identity->name);
        buffer_print(
            way_out,
            "enable the account there, or run caisson user unlink %s --directory DIRECTORY",
            identity->name);
        return;
    }
    buffer_print(because, "there is no user %s", identity->name);
    buffer_print(way_out, "caisson user create %s", identity->name);
}

static void explain_upstream(const struct decision *decision, struct buffer *because,
                             struct buffer *way_out)
{
    buffer_print(because,
                 "the grant for everybody covers only public images of the remote, and its "
                 "upstream has not served " BYTES_FMT
                 ", or an image cached under this name, without credentials",
                 BYTES_ARG(decision->repository));
    buffer_print(way_out,
                 "if it is public there, pull it; otherwise ask an administrator to remove the "
                 "cached image that the nodes' logs name, or to run: caisson access "
                 "grant %s 'pull:" BYTES_FMT "'",
                 decision->view->identity->name, BYTES_ARG(decision->repository));
}

static void explain_scope(const struct decision *decision, const char *verb, struct buffer *because,
                          struct buffer *way_out)
{
    const struct access_view *view = decision->view;
    struct bytes repository = decision->repository;

    if (access_key_allows(view, decision->action, repository)) {
        buffer_print(because, "the token is not for %s on " BYTES_FMT, verb, BYTES_ARG(repository));
        buffer_print(way_out, "get a token with that scope");
    } else if (key_is_demoted(view->txn, bytes_of(view->identity->key, KEY_HASH_SIZE))) {
        buffer_print(because, "the account that received the key no longer leads the robot's team");
        buffer_print(way_out, "ask a lead for a new key: caisson robot rotate %s",
                     view->identity->name);
    } else {
        buffer_print(because, "the limits of the key do not include %s on " BYTES_FMT, verb,
                     BYTES_ARG(repository));
        buffer_print(way_out, "log in with another key");
    }
}

/* Append the reason for the refusal, and a remedy. */
static void explain_step(const struct decision *decision, enum decision_step step, const char *verb,
                         const struct grant_search *search, struct buffer *because,
                         struct buffer *way_out)
{
    const char *name = decision->view->identity->name;
    struct bytes repository = decision->repository;

    if (step <= STEP_GRANTS && decision->action == ACTION_PULL &&
        access_view_depends_on_upstream(decision->view, repository)) {
        explain_upstream(decision, because, way_out);
        return;
    }
    switch (step) {
    case STEP_CALLER:
        buffer_print(because, "%s on " BYTES_FMT " requires a login", verb, BYTES_ARG(repository));
        buffer_print(way_out, "log in");
        break;
    case STEP_ACCOUNT:
        explain_account(decision, because, way_out);
        break;
    case STEP_SCOPE:
        explain_scope(decision, verb, because, way_out);
        break;
    case STEP_DENY:
        buffer_print(because, "%s is refused by %s", verb,
                     search->refusing.size > 0 ? (const char *)search->refusing.data
                                               : "a narrower action");
        buffer_print(way_out, "ask an administrator: caisson access revoke removes a deny rule");
        break;
    case STEP_GRANTS:
        buffer_print(because, "no grant of %s allows %s on " BYTES_FMT, name, verb,
                     BYTES_ARG(repository));
        if (search->allowing.size > 0 && repository_has_database(decision->view->txn, repository)) {
            buffer_print(because, ", because patterns do not cover the database of a scanner");
        }
        buffer_print(way_out, "ask an administrator: caisson access grant %s '%s:" BYTES_FMT "'",
                     name, verb, BYTES_ARG(repository));
        break;
    case STEP_STAGE:
        explain_stage(decision, because, way_out);
        break;
    case STEP_READ_ONLY:
        explain_read_only(decision, because, way_out);
        break;
    case STEP_FREEZE:
        explain_freeze(decision, because, way_out);
        break;
    case STEP_IMMUTABILITY:
        explain_immutability(decision, because, way_out);
        break;
    case STEP_QUOTA:
        explain_quota(decision, because, way_out);
        break;
    case DECISION_STEPS:
        buffer_print(because, "%s",
                     decision->view->is_everything ? "everybody may do everything here"
                     : search->allowing.size > 0   ? (const char *)search->allowing.data
                                                   : "several grants together");
    }
}

/* True if only the image's absence prevents the action. */
static bool explain_missing(const struct decision *decision, enum decision_step step,
                            struct buffer *because, struct buffer *way_out)
{
    static const unsigned needing = ACTION_PULL | ACTION_RETAG | ACTION_DELETE | ACTION_PROMOTE;

    if (step != DECISION_STEPS || decision->missing.size == 0 ||
        (decision->action & needing) == 0) {
        return false;
    }
    buffer_clear(because);
    buffer_print(because, BYTES_FMT " has no " BYTES_FMT, BYTES_ARG(decision->repository),
                 BYTES_ARG(decision->missing));
    buffer_print(way_out, "push it first, or specify one that exists");
    return true;
}

json_t *decision_explain(struct decision *decision, const char *verb)
{
    const struct identity *identity = decision->view->identity;
    struct grant_search search = {.decision = decision, .grants = json_array()};
    struct buffer because, way_out;
    enum decision_step step = decision_take(decision, STEP_CALLER, STEP_QUOTA);
    json_t *answer;
    bool is_missing;

    /* Where people never write, a grant would not help. Only callers with some right there learn
     * which stages exist. */
    if (step == STEP_GRANTS && access_view_may(decision->view, ACTIONS_ALL, decision->repository) &&
        decision_take(decision, STEP_STAGE, STEP_STAGE) == STEP_STAGE) {
        step = STEP_STAGE;
    }
    buffer_init(&search.allowing, TEXT_MAX);
    buffer_init(&search.refusing, TEXT_MAX);
    buffer_init(&because, TEXT_MAX);
    buffer_init(&way_out, TEXT_MAX);
    subject_walk(decision->view->txn, bytes_of(identity->name, identity->size), grants_visit,
                 &search);
    explain_step(decision, step, verb, &search, &because, &way_out);
    is_missing = explain_missing(decision, step, &because, &way_out);
    answer = json_pack("{s:b, s:o, s:o, s:o}", "allowed", step == DECISION_STEPS && !is_missing,
                       "because", json_of_text(buffer_view(&because)), "grants", search.grants,
                       "way_out", json_of_text_or_null(buffer_view(&way_out)));
    buffer_release(&search.allowing);
    buffer_release(&search.refusing);
    buffer_release(&because);
    buffer_release(&way_out);
    return answer;
}
