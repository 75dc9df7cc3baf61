#include "promotion/changes/policy_put.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "base/text/name.h"
#include "promotion/automatic/automatic.h"
#include "promotion/changes/exception_commands.h"
#include "promotion/changes/import.h"
#include "promotion/changes/lead_pipeline.h"
#include "promotion/changes/policy_delete.h"
#include "promotion/changes/retention_vote.h"
#include "promotion/changes/scanner_vote.h"
#include "promotion/changes/stage_rename.h"
#include "promotion/changes/vote.h"
#include "promotion/pipelines/pipeline_parse.h"
#include "promotion/pipelines/pipeline_people.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/listed_accounts.h"
#include "promotion/policy/people.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/policy.h"
#include "promotion/policy/policy_change.h"
#include "promotion/receipts/stage_receipts.h"
#include "promotion/record/apply.h"
#include "store/catalog/access/places.h"
#include "store/catalog/access/robots.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/command.h"
#include "store/catalog/config/owners.h"
#include "store/catalog/config/owners_check.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"

/* pipeline.put: [name, document, expected revision or nil]; pipeline.decide: [name, revision of the
 * waiting change, yes or no]. Both answer with a policy_result.
 *
 *   put --> in force                           the first document, or no agreement is needed
 *   put --> waits --> enough agree --> in force
 *
 * A waiting change ends without effect if one of the people (or its author) rejects it, its time
 * runs out, someone proposes another one, or another document comes into force.
 *
 * pipeline.decide also decides about pending changes (promotion/changes/vote.h). */

struct putting {
    const struct command_context *context;
    struct bytes name;
    struct policy_record before; /* Zeros: there was none. */
    const struct pipeline *pipeline;
    struct outcome *outcome;
};

static void answer(const struct putting *putting, uint64_t number, unsigned given, unsigned wanted)
{
    policy_result_write(&putting->outcome->body,
                        &(struct policy_result){.number = number,
                                                .revision = putting->pipeline->revision,
                                                .given = given,
                                                .wanted = wanted});
}

/* Bring the document into force. change: NULL if no agreement was needed. */
static void put_in_force(const struct putting *putting, const struct policy_change *change)
{
    const struct command_context *context = putting->context;
    char now[DIGEST_TEXT_MAX], previous[DIGEST_TEXT_MAX] = "";
    json_t *people = change != NULL ? policy_change_people(change) : json_array();
    uint64_t number;

    if (putting->before.revision.algorithm != 0) {
        digest_format(&putting->before.revision, previous);
    }
    digest_format(&putting->pipeline->revision, now);
    automatic_begin(context, putting->pipeline);
    number = policy_save(context, putting->pipeline);
    pipeline_people_retain(context->txn, putting->pipeline);
    stage_rename_apply(context, putting->pipeline, number);
    stage_receipts_configure(context, putting->name, putting->pipeline);
    policy_change_drop(context->txn, putting->name);
    if (putting->pipeline->changes.min == 0) {
        pending_changes_drop(context->txn, putting->name);
    }
    audit_append(context, "policy.changed", putting->name, BYTES_NONE,
                 json_pack("{s:I, s:s, s:s, s:o}", "number", (json_int_t)number, "revision", now,
                           "previous", previous, "agreed", people));
    answer(putting, number, 0, 0);
}

static void audit_change(const struct putting *putting, const char *kind)
{
    char now[DIGEST_TEXT_MAX], base[DIGEST_TEXT_MAX];

    digest_format(&putting->pipeline->revision, now);
    digest_format(&putting->before.revision, base);
    audit_append(putting->context, kind, putting->name, BYTES_NONE,
                 json_pack("{s:s, s:s}", "revision", now, "base", base));
}

/* Add the actor's agreement. With enough of them the document comes into force, and the audit
 * record names all who agreed; otherwise it waits. The change is borrowed from the state: write
 * nothing before its last use. */
static void agree(const struct putting *putting, const struct pipeline *in_force,
                  struct policy_change *change, const char *kind)
{
    const struct command_context *context = putting->context;
    unsigned given, wanted = policy_change_quorum(context->txn, in_force);

    if (!policy_change_agree(context, change, putting->outcome)) {
        return;
    }
    given = policy_change_count(context->txn, change, &in_force->changes);
    if (given >= wanted) {
        put_in_force(putting, change);
        return;
    }
    policy_change_save(context->txn, putting->name, change);
    audit_change(putting, kind);
    answer(putting, putting->before.number, given, wanted);
}

/* owners_check() does this for a document that comes into force. Voters must not wait for one that
 * cannot. */
static bool check_listed(const struct putting *putting)
{
    json_t *subjects = listed_subjects(putting->pipeline->document), *unused;
    struct outcome *outcome = putting->outcome;
    const char *subject;

    json_object_foreach(subjects, subject, unused)
    {
        if (outcome->error == OK) {
            outcome->error = owners_check_listing(putting->context, putting->name,
                                                  bytes_of_string(subject), &outcome->why);
        }
    }
    json_decref(subjects);
    return outcome->error == OK;
}

/* Everyone who may put a document may propose it. Whether an agreement counts is decided later,
 * when they are counted. */
static void propose(const struct putting *putting, const struct pipeline *in_force)
{
    const struct command_context *context = putting->context;
    const char *kind = "policy.change-approved";
    struct policy_change change;
    struct buffer document;
    struct bytes owner = catalog_owner(context->txn, OWNED_PIPELINE, putting->name);
    bool waits = policy_change_find(context->txn, putting->name, context->now_ms, &change) == OK;

    if (!waits || !digest_equal(&change.revision, &putting->pipeline->revision) ||
        policy_change_has_lapsed(context->txn, &change) ||
        policy_change_check_owner(&change, owner, NULL) != OK) {
        if (waits && !policy_change_may_end(context, &change, putting->outcome)) {
            return;
        }
        kind = "policy.change-proposed";
        change = (struct policy_change){.revision = putting->pipeline->revision,
                                        .base = putting->before.revision,
                                        .author = context->actor,
                                        .rights = context->rights,
                                        .owner = owner,
                                        .is_delegated = context->is_delegated,
                                        .time_ms = context->stamp_ms,
                                        .until_ms = context->stamp_ms + in_force->changes_ms};
    }
    buffer_init(&document, (size_t)PIPELINE_SIZE_MAX * 6);
    pipeline_write(putting->pipeline, &document);
    CHECK(buffer_status(&document) == OK);
    change.document = buffer_view(&document);
    agree(putting, in_force, &change, kind);
    buffer_release(&document);
}

static void put(const struct putting *putting)
{
    struct pipeline *in_force = NULL;
    struct reason why = {""};
    enum error error;

    if (digest_equal(&putting->before.revision, &putting->pipeline->revision)) {
        answer(putting, putting->before.number, 0, 0);
        return;
    }
    if (putting->before.revision.algorithm == 0) {
        put_in_force(putting, NULL);
        return;
    }
    error = policy_load(putting->context->txn, putting->name, &in_force, &why);
    if (error != OK) {
        (void)outcome_fail(putting->outcome, error, "%s", why.text);
    } else if (in_force->changes.min == 0) {
        put_in_force(putting, NULL);
    } else if (check_listed(putting)) {
        propose(putting, in_force);
    }
    pipeline_release(in_force);
}

static enum error check_document(const struct command_context *context,
                                 const struct pipeline *pipeline, struct reason *why)
{
    enum error error = policy_check(context->txn, pipeline, why);

    error = error != OK ? error : stage_receipts_check(context->txn, pipeline, why);
    return error != OK ? error : stage_rename_check(context->txn, pipeline, context->now_ms, why);
}

static void put_document(struct putting *putting, struct bytes document)
{
    struct pipeline *pipeline = NULL;
    struct reason why = {""};
    enum error error = pipeline_parse_at(catalog_level(putting->context->txn), document,
                                         putting->name, &pipeline, &why);

    if (error == OK && !lead_pipeline_check(putting->context, pipeline, putting->outcome)) {
        pipeline_release(pipeline);
        return;
    }
    if (error == OK) {
        error = check_document(putting->context, pipeline, &why);
    }
    putting->pipeline = pipeline;
    if (error == OK) {
        put(putting);
    } else {
        (void)outcome_fail(putting->outcome, error, "%s", why.text);
    }
    pipeline_release(pipeline);
}

struct digest policy_put_expect_none(void)
{
    struct digest none;

    digest_of(DIGEST_SHA256, BYTES_LITERAL(""), &none);
    return none;
}

static bool is_as_expected(const struct putting *putting, const struct digest *expected)
{
    const struct digest none = policy_put_expect_none();

    if (putting->before.revision.algorithm == 0 && digest_equal(expected, &none)) {
        return catalog_level(putting->context->txn) >= LEVEL_12;
    }
    return expected->algorithm == 0 || digest_equal(expected, &putting->before.revision);
}

void apply_pipeline_put(const struct command_context *context, struct unpacker *body,
                        struct outcome *outcome)
{
    struct putting putting = {.context = context, .outcome = outcome};
    struct digest expected;
    struct bytes document;

    unpack_array_of(body, 3);
    putting.name = unpack_string(body, PIPELINE_NAME_MAX);
    document = unpack_string(body, PIPELINE_SIZE_MAX);
    unpack_digest(body, &expected);
    if (unpack_end(body) != OK) {
        (void)outcome_fail(outcome, ERROR_INVALID, "pipeline.put: malformed command");
        return;
    }
    if (policy_find(context->txn, putting.name, &putting.before) != OK) {
        putting.before = (struct policy_record){};
    }
    if (!is_as_expected(&putting, &expected)) {
        (void)outcome_fail(outcome, ERROR_CONFLICT,
                           "pipeline %.*s was changed in the meantime: read it again, and apply "
                           "your change to the current version",
                           BYTES_ARG(putting.name));
        return;
    }
    put_document(&putting, document);
}

/* --- deciding about a waiting change ---------------------------------------------------------- */

static void reject(const struct putting *putting)
{
    policy_change_drop(putting->context->txn, putting->name);
    audit_change(putting, "policy.change-rejected");
    answer(putting, putting->before.number, 0, 0);
}

/* Load the document in force, and check that it gives the actor a say. Authors may withdraw.
 * Approving takes no right, so the change rests on that of its author. */
static enum error check_say(const struct putting *putting, const struct policy_change *change,
                            bool is_approval, struct pipeline **in_force, struct reason *why)
{
    struct catalog_txn *txn = putting->context->txn;
    struct bytes actor = putting->context->actor;
    enum error error = policy_load(txn, putting->name, in_force, why);

    if (error == OK &&
        (!approvers_include(txn, &(*in_force)->changes, actor) || catalog_is_robot(txn, actor)) &&
        (is_approval || !bytes_equal(actor, change->author))) {
        error = fail(why, ERROR_NOT_ELIGIBLE,
                     "%.*s cannot approve or reject changes to pipeline %.*s: its \"changes\" "
                     "setting lists who can",
                     BYTES_ARG(actor), BYTES_ARG(putting->name));
        if (place_is_vacant(txn, putting->name, actor)) {
            (void)people_explain_exclusion(txn, &(*in_force)->changes, actor, why);
        }
    }
    if (error == OK && is_approval && policy_change_has_lapsed(txn, change)) {
        return fail(
            why, ERROR_CONFLICT,
            "%.*s, who proposed this change, was removed or disabled, or lost the permission to "
            "make it: reject the change, or have a user with that permission submit it again",
            BYTES_ARG(change->author));
    }
    return error;
}

static void approve_pending_change(const struct putting *putting,
                                   const struct waiting_change *pending)
{
    const struct digest *revision = &pending->change.revision;
    struct buffer body;

    buffer_init(&body, pending->body.size);
    buffer_append(&body, pending->body); /* Its record is about to change. */
    if (pending->kind == COMMAND_STAGE_IMPORT) {
        import_apply(putting->context, buffer_view(&body), revision, putting->outcome);
    } else if (pending->kind == COMMAND_PIPELINE_DELETE) {
        policy_delete_apply(putting->context, buffer_view(&body), revision, putting->outcome);
    } else if (pending->kind == COMMAND_EXCEPTION_PUT) {
        exception_put_apply(putting->context, buffer_view(&body), revision, putting->outcome);
    } else if (command_is_of_scanner(pending->kind)) {
        scanner_apply(putting->context, pending->kind, buffer_view(&body), revision,
                      putting->outcome);
    } else {
        retention_apply(putting->context, pending->kind, buffer_view(&body), revision,
                        putting->outcome);
    }
    buffer_release(&body);
}

static void decide_pending_change(const struct putting *putting,
                                  const struct waiting_change *pending, bool is_approval)
{
    struct outcome *outcome = putting->outcome;
    struct pipeline *in_force = NULL;
    struct policy_result result;

    outcome->error = check_say(putting, &pending->change, is_approval, &in_force, &outcome->why);
    pipeline_release(in_force);
    if (outcome->error != OK) {
        return;
    }
    if (is_approval) {
        approve_pending_change(putting, pending);
    } else {
        pending_change_reject(putting->context, putting->name, pending);
    }
    if (outcome->error == OK && !policy_result_waits(buffer_view(&outcome->body), &result)) {
        result = (struct policy_result){.number = putting->before.number,
                                        .revision = pending->change.revision};
        buffer_clear(&outcome->body);
        policy_result_write(&outcome->body, &result);
    }
}

static void decide(struct putting *putting, struct policy_change *change, bool is_approval)
{
    struct pipeline *in_force = NULL, *pipeline = NULL;
    struct reason why = {""};
    enum error error = check_say(putting, change, is_approval, &in_force, &why);

    if (error == OK && is_approval) {
        error = policy_change_check_owner(
            change, catalog_owner(putting->context->txn, OWNED_PIPELINE, putting->name), &why);
    }
    if (error == OK) {
        error = pipeline_parse(change->document, putting->name, &pipeline, &why);
    }
    if (error == OK && is_approval) {
        error = check_document(putting->context, pipeline, &why);
    }
    putting->pipeline = pipeline;
    if (error != OK) {
        (void)outcome_fail(putting->outcome, error, "%s", why.text);
    } else if (is_approval) {
        agree(putting, in_force, change, "policy.change-approved");
    } else {
        reject(putting);
    }
    pipeline_release(pipeline);
    pipeline_release(in_force);
}

void apply_pipeline_decide(const struct command_context *context, struct unpacker *body,
                           struct outcome *outcome)
{
    struct putting putting = {.context = context, .outcome = outcome};
    struct waiting_change pending;
    struct policy_change change;
    struct digest revision;
    bool is_approval;

    unpack_array_of(body, 3);
    putting.name = unpack_string(body, PIPELINE_NAME_MAX);
    unpack_digest(body, &revision);
    is_approval = unpack_bool(body);
    if (unpack_end(body) != OK) {
        (void)outcome_fail(outcome, ERROR_INVALID, "pipeline.decide: malformed command");
        return;
    }
    /* An approval carries out somebody else's command, which neither a bundle's other commands
     * nor the checks of a lead expect. */
    if (is_approval && (context->is_carried || context->is_delegated)) {
        (void)outcome_fail(outcome, ERROR_DENIED, "an approval needs a request of its own");
        return;
    }
    if (policy_find(context->txn, putting.name, &putting.before) == OK &&
        pending_change_find(context->txn, putting.name, &revision, context->now_ms, &pending)) {
        decide_pending_change(&putting, &pending, is_approval);
        return;
    }
    if (policy_change_find(context->txn, putting.name, context->now_ms, &change) != OK) {
        (void)outcome_fail(outcome, ERROR_NOT_FOUND,
                           "no change of this pipeline waits: put one with caisson %s",
                           !replays_below(context->txn, LEVEL_7) ? "apply" : "pipeline apply");
        return;
    }
    if (!digest_equal(&change.revision, &revision)) {
        (void)outcome_fail(outcome, ERROR_CONFLICT,
                           "the pending change of pipeline %.*s is not the one that you reviewed: "
                           "review it again, then decide",
                           BYTES_ARG(putting.name));
        return;
    }
    decide(&putting, &change, is_approval);
}
