#include "promotion/changes/exception_commands.h"

#include "base/assert.h"
#include "base/clock.h"
#include "base/pack.h"
#include "base/text/package_url.h"
#include "promotion/changes/vote.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/repository_map.h"
#include "store/catalog/audit/changes/exception_records.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/command.h"
#include "store/catalog/config/leads.h"
#include "store/catalog/glob_pairs.h"
#include "store/catalog/level.h"
#include "store/catalog/name.h"
#include "store/catalog/replay.h"
#include "store/catalog/scans/exceptions.h"
#include "store/catalog/stage_rules.h"
#include "store/catalog/table.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#define CAPITALS_AND_DIGITS "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
#define LETTERS_AND_DIGITS  CAPITALS_AND_DIGITS "abcdefghijklmnopqrstuvwxyz"
constexpr uint64_t UNTIL_MAX_MS = 253402300799999; /* The end of the year 9999. */
constexpr unsigned NOTICES_MAX = 32;               /* Events in one entry of the log. */

/* --- rules ------------------------------------------------------------------------------------ */

enum exception_state exception_state_at(const struct exception_record *exception, uint64_t now_ms)
{
    if (now_ms >= exception->until_ms) {
        return EXCEPTION_EXPIRED;
    }
    return exception->until_ms - now_ms <= EXCEPTION_WARNING_MS ? EXCEPTION_EXPIRING
                                                                : EXCEPTION_ACTIVE;
}

static bool has_only(struct bytes text, const char *characters)
{
    for (size_t i = 0; i < text.size; i++) {
        if (text.data[i] == '\0' || strchr(characters, text.data[i]) == NULL) {
            return false;
        }
    }
    return true;
}

static bool is_text(struct bytes text, size_t max)
{
    return text.size <= max && !has_only(text, " \t\r\n") && bytes_find(text, '\0') < 0;
}

enum error exception_name_check(struct bytes name, struct reason *why)
{
    if (!is_text(name, EXCEPTION_NAME_MAX) ||
        !has_only(bytes_slice(name, 0, 1), LETTERS_AND_DIGITS) ||
        !has_only(name, LETTERS_AND_DIGITS "-_.")) {
        return fail(why, ERROR_INVALID,
                    "the name of an exception must have 1 to %u letters, digits, '-', '_' or '.', "
                    "and begin with a letter or a digit",
                    EXCEPTION_NAME_MAX);
    }
    return OK;
}

static enum error check_settings(const struct exception_record *exception, struct reason *why)
{
    if (!is_text(exception->vulnerability, EXCEPTION_TEXT_MAX) ||
        !has_only(exception->vulnerability, CAPITALS_AND_DIGITS "-_.:")) {
        return fail(why, ERROR_INVALID,
                    "vulnerability must be one id as scanners report it, such as CVE-2026-1111");
    }
    if (exception_name_check(exception->name, why) != OK) {
        return ERROR_INVALID;
    }
    if (!is_text(exception->repositories, NAME_MAX_SIZE)) {
        return fail(why, ERROR_INVALID, "repositories must be a pattern, such as prod/shop/web");
    }
    if (exception->package.size > 0 && !is_text(exception->package, EXCEPTION_TEXT_MAX)) {
        return fail(why, ERROR_INVALID,
                    "package must be a name or a package URL of at most %u bytes",
                    EXCEPTION_TEXT_MAX);
    }
    if (!is_text(exception->reason, EXCEPTION_REASON_MAX)) {
        return fail(why, ERROR_INVALID, "an exception requires a reason of at most %u bytes",
                    EXCEPTION_REASON_MAX);
    }
    if (exception->until_ms == 0 || exception->until_ms > UNTIL_MAX_MS) {
        return fail(why, ERROR_INVALID,
                    "until must be a date such as 2099-01-31, or a time such as "
                    "2099-01-31T18:00:00Z");
    }
    return OK;
}

static bool is_package_url(struct bytes package)
{
    return package.size >= 4 && strncasecmp((const char *)package.data, "pkg:", 4) == 0;
}

/* A package URL that cannot be read would silently cover nothing. */
static enum error check_package_url(struct bytes package, struct reason *why)
{
    char text[EXCEPTION_TEXT_MAX + 1];
    struct package_url url;

    snprintf(text, sizeof text, BYTES_FMT, BYTES_ARG(package));
    if (is_package_url(package) && !package_url_read_normal(text, &url)) {
        return fail(why, ERROR_INVALID,
                    "package begins with pkg:, but is not a package URL such as pkg:npm/lodash");
    }
    return OK;
}

enum error exception_check(const struct exception_record *exception, struct reason *why)
{
    enum error error = check_settings(exception, why);

    return error == OK ? check_package_url(exception->package, why) : error;
}

enum error exception_level_check(struct catalog_txn *txn, const struct exception_record *exception,
                                 struct reason *why)
{
    struct exception_record stored;

    if (catalog_level(txn) >= LEVEL_12 || !is_package_url(exception->package) ||
        (catalog_exception(txn, exception->name, &stored) == OK &&
         bytes_equal(stored.package, exception->package))) {
        return OK;
    }
    return fail(why, ERROR_UNSUPPORTED,
                "an exception by package URL requires version 0.12 on every node: finish the "
                "upgrade, or use the package's name");
}

bool exception_reaches(struct bytes glob, const struct pipeline *pipeline)
{
    for (size_t i = 0; i < pipeline->n_stages; i++) {
        if (repository_pattern_overlap(&(struct repository_pattern){.text = glob},
                                       &pipeline->stages[i].repos)) {
            return true;
        }
    }
    return false;
}

/* True only if `wide` matches every name that `narrow` matches. It recognizes the common cases;
 * the others need a vote. */
static bool glob_includes(struct bytes wide, struct bytes narrow)
{
    ptrdiff_t star = bytes_find(wide, '*');

    if (bytes_find(narrow, '*') < 0) {
        return repository_glob_match(wide, narrow);
    }
    return bytes_equal(wide, narrow) ||
           (star >= 0 && bytes_equal_string(bytes_slice(wide, (size_t)star, wide.size), "**") &&
            bytes_starts_with(narrow, bytes_slice(wide, 0, (size_t)star)));
}

static bool accepts_no_more(const struct exception_record *after,
                            const struct exception_record *before)
{
    return bytes_equal(after->vulnerability, before->vulnerability) &&
           glob_includes(before->repositories, after->repositories) &&
           (before->package.size == 0 || bytes_equal(after->package, before->package)) &&
           after->until_ms <= before->until_ms;
}

static void name_subject(struct bytes name, char out[PENDING_CHANGE_SUBJECT_MAX])
{
    snprintf(out, PENDING_CHANGE_SUBJECT_MAX, "exception " BYTES_FMT, BYTES_ARG(name));
}

/* --- exception.put: [name, vulnerability, repositories, package, reason, until_ms] ------------ */

void command_exception_put(struct buffer *out, const struct command_id *id, struct bytes actor,
                           const struct exception_record *exception)
{
    command_begin(out, COMMAND_EXCEPTION_PUT, id, actor);
    pack_array(out, 6);
    pack_string(out, exception->name);
    pack_string(out, exception->vulnerability);
    pack_string(out, exception->repositories);
    pack_string(out, exception->package);
    pack_string(out, exception->reason);
    pack_uint(out, exception->until_ms);
}

bool exception_put_read(struct bytes body, struct exception_record *out, struct outcome *outcome)
{
    struct unpacker in;

    *out = (struct exception_record){.notices = EXCEPTION_ACTIVE};
    unpack_start(&in, body);
    unpack_array_of(&in, 6);
    out->name = unpack_string(&in, SIZE_MAX);
    out->vulnerability = unpack_string(&in, SIZE_MAX);
    out->repositories = unpack_string(&in, SIZE_MAX);
    out->package = unpack_string(&in, SIZE_MAX);
    out->reason = unpack_string(&in, SIZE_MAX);
    out->until_ms = unpack_uint(&in);
    if (body_check(&in, outcome)) {
        outcome->error = check_settings(out, &outcome->why);
    }
    return outcome->error == OK;
}

enum error exception_time_check(const struct exception_record *exception, uint64_t now_ms,
                                struct reason *why)
{
    char until[CLOCK_TEXT_MAX];

    if (exception_state_at(exception, now_ms) != EXCEPTION_EXPIRED) {
        return OK;
    }
    clock_format(exception->until_ms, until);
    return fail(why, ERROR_INVALID, "the expiry time %s has already passed: specify a later time",
                until);
}

/* An expired exception can be stored, so that an old export can be applied to a new cluster. But a
 * voter must learn that the approval came too late. */
static bool may_store(const struct command_context *context, const struct exception_record *after,
                      bool exists, bool is_approval, struct outcome *outcome)
{
    if (!exists && table_count(context->txn, TABLE_EXCEPTIONS) >= EXCEPTIONS_MAX) {
        (void)outcome_fail(outcome, ERROR_DENIED,
                           "a cluster can have at most %u exceptions: delete expired ones first",
                           EXCEPTIONS_MAX);
    } else if (is_approval) {
        outcome->error = exception_time_check(after, context->now_ms, &outcome->why);
    }
    return outcome->error == OK;
}

static bool have_same_settings(const struct exception_record *a, const struct exception_record *b)
{
    return accepts_no_more(a, b) && accepts_no_more(b, a) && bytes_equal(a->reason, b->reason);
}

/* The voters approved the reason too, and reports quote it. */
static bool needs_no_vote(struct catalog_txn *txn, const struct exception_record *after,
                          const struct exception_record *before)
{
    return accepts_no_more(after, before) &&
           (replays_below(txn, LEVEL_9) || bytes_equal(after->reason, before->reason));
}

static bool concerns_pipeline(const void *data, const struct pipeline *pipeline)
{
    const struct exception_record *exception = data;

    return exception_reaches(exception->repositories, pipeline);
}

/* The voters of a pipeline decide about its stages, but not about repositories that a later
 * pipeline may take. */
static bool check_stage(const struct command_context *context,
                        const struct exception_record *exception, struct outcome *outcome)
{
    struct stage_rule rule;

    if (!context->is_delegated) {
        return true;
    }
    STAGE_RULE_FOR_EACH_NEAR (rule, context->txn, exception->repositories) {
        if (rule.stage.size > 0 && repository_glob_covers(rule.pattern, exception->repositories)) {
            return true;
        }
    }
    return lead_refuse(outcome, OWNED_EXCEPTION, exception->name,
                       BYTES_FMT " is not within one stage of a pipeline: specify the stage's own "
                                 "pattern, or a narrower one",
                       BYTES_ARG(exception->repositories));
}

/* before: NULL if the exception is new. */
static bool check_owner(const struct command_context *context, struct pending_change *pending,
                        const struct exception_record *before, struct outcome *outcome)
{
    const struct exception_record *after = pending->data;
    const struct setting_reach old = {.pattern = before != NULL ? before->repositories
                                                                : BYTES_NONE};
    const struct setting_reach new = {.pattern = after->repositories};
    const struct setting_change change = {OWNED_EXCEPTION, after->name,
                                          before != NULL ? &old : NULL, &new};

    name_subject(after->name, pending->subject);
    return pending_change_check(context, pending, &change, outcome);
}

void exception_put_apply(const struct command_context *context, struct bytes body,
                         const struct digest *approved, struct outcome *outcome)
{
    struct exception_record after, before;
    struct pending_change pending = {.kind = COMMAND_EXCEPTION_PUT,
                                     .body = body,
                                     .approved = approved,
                                     .concerns_pipeline = concerns_pipeline,
                                     .data = &after};
    struct vote vote;
    bool exists, is_expired;

    if (!exception_put_read(body, &after, outcome)) {
        return;
    }
    if (catalog_level(context->txn) >= LEVEL_12) {
        outcome->error = check_package_url(after.package, &outcome->why);
    }
    if (outcome->error != OK) {
        return;
    }
    exists = catalog_exception(context->txn, after.name, &before) == OK;
    if (!check_owner(context, &pending, exists ? &before : NULL, outcome) ||
        !may_store(context, &after, exists, approved != NULL, outcome)) {
        return;
    }
    after.time_ms = context->stamp_ms;
    is_expired = exception_state_at(&after, context->now_ms) == EXCEPTION_EXPIRED;
    if (exists && before.until_ms == after.until_ms) {
        after.notices = before.notices;
    } else if (is_expired) {
        after.notices = EXCEPTION_EXPIRED;
    }
    if (approved == NULL &&
        (is_expired || (exists && needs_no_vote(context->txn, &after, &before)))) {
        /* Whoever repeats the stored settings does not become the author. */
        if (!exists || !have_same_settings(&before, &after)) {
            after.author = context->actor;
            exception_save(context->txn, &after);
            pending_change_withdraw(context, pending.subject, outcome);
        }
        return;
    }
    if (!check_stage(context, &after, outcome)) {
        return;
    }
    pending_change_hash_body(&pending);
    if (vote_passes(context, &pending, &vote, outcome)) {
        after.author = vote.change.author;
        exception_save(context->txn, &after);
    }
    vote_release(&vote);
}

void apply_exception_put(const struct command_context *context, struct unpacker *body,
                         struct outcome *outcome)
{
    exception_put_apply(context, unpack_raw(body), NULL, outcome);
}

/* --- exception.delete: name ------------------------------------------------------------------- */

void command_exception_delete(struct buffer *out, const struct command_id *id, struct bytes actor,
                              struct bytes name)
{
    command_begin(out, COMMAND_EXCEPTION_DELETE, id, actor);
    pack_string(out, name);
}

void apply_exception_delete(const struct command_context *context, struct unpacker *body,
                            struct outcome *outcome)
{
    struct bytes name = unpack_string(body, SIZE_MAX);
    char subject[PENDING_CHANGE_SUBJECT_MAX];
    struct exception_record exception;

    if (!body_check(body, outcome)) {
        return;
    }
    if (catalog_exception(context->txn, name, &exception) != OK) {
        (void)outcome_fail(outcome, ERROR_NOT_FOUND,
                           "there is no such exception: see `caisson exception list`");
        return;
    }
    CHECK(table_delete(context->txn, TABLE_EXCEPTIONS, name) == OK);
    /* Otherwise the approval of an earlier extension would bring the exception back. */
    name_subject(name, subject);
    pending_change_withdraw(context, subject, outcome);
}

/* --- exception.notice: [] --------------------------------------------------------------------- */

void command_exception_notice(struct buffer *out, const struct command_id *id)
{
    command_begin(out, COMMAND_EXCEPTION_NOTICE, id, BYTES_LITERAL("caisson"));
    pack_array(out, 0);
}

/* A record's `notices` is the last state that an event has reported. */
static bool find_due(struct catalog_txn *txn, uint64_t now_ms, struct exception_record *out)
{
    struct exception_record exception;

    EXCEPTION_FOR_EACH (exception, txn) {
        if (exception.notices < exception_state_at(&exception, now_ms)) {
            *out = exception;
            return true;
        }
    }
    return false;
}

bool exception_notice_is_due(struct catalog_txn *txn, uint64_t now_ms)
{
    struct exception_record exception;

    return find_due(txn, now_ms, &exception);
}

void apply_exception_notice(const struct command_context *context, struct unpacker *body,
                            struct outcome *outcome)
{
    struct exception_record exception;

    unpack_array_of(body, 0);
    if (!body_check(body, outcome)) {
        return;
    }
    for (size_t i = 0; i < NOTICES_MAX && find_due(context->txn, context->now_ms, &exception);
         i++) {
        json_t *details = exception_audit_json(&exception);
        char name[EXCEPTION_NAME_MAX + 1]; /* The write invalidates the borrowed name. */

        snprintf(name, sizeof name, BYTES_FMT, BYTES_ARG(exception.name));
        exception.notices = exception_state_at(&exception, context->now_ms);
        exception_save(context->txn, &exception);
        audit_append(context,
                     exception.notices == EXCEPTION_EXPIRED ? "exception.expired"
                                                            : "exception.expiring",
                     BYTES_NONE, bytes_of_string(name), details);
    }
}
