#include "promotion/gates/status.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/text/document.h"
#include "promotion/gates/gate.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/gates/gate_kinds.h"
#include "promotion/gates/gates.h"
#include "promotion/gates/scope.h"
#include "promotion/policy/account_search.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/policy.h"
#include "promotion/policy/reporters.h"
#include "promotion/record/kept_checks.h"
#include "promotion/record/promotion.h"
#include "promotion/record/statuses.h"
#include "store/catalog/access/account_name.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/users.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/result_scope.h"
#include "store/catalog/replay.h"
#include "store/catalog/stamps.h"

#include <stdio.h>
#include <stdlib.h>

/* "status": checks reported about the image's digest, by the reporters that the policy trusts. Of
 * several trusted reports for one context the newest counts: a later failure revokes an earlier
 * success. A success counts as long as the account that reported it exists. */

constexpr int CONTEXTS_MAX = 16;

struct wanted_context {
    const char *name;
    const json_t *reporters; /* List of names, or one name. */
    uint64_t max_age_ms;     /* 0: any. */
};

struct status_settings {
    struct wanted_context contexts[CONTEXTS_MAX];
    size_t n;
};

static enum error parse_reporters(const json_t *object, const char *place,
                                  struct wanted_context *out, struct reason *why)
{
    const char *reporter = NULL;
    char list[320];

    out->reporters = json_object_get(object, "reporters");
    if (out->reporters != NULL && json_object_get(object, "reporter") == NULL) {
        snprintf(list, sizeof list, "%s: reporters", place);
        return document_names(out->reporters, list, "user names", why);
    }
    if (out->reporters == NULL &&
        document_string(object, place, "reporter", &reporter, why) != OK) {
        return ERROR_INVALID;
    }
    if (out->reporters != NULL || reporter == NULL) {
        return fail(why, ERROR_INVALID,
                    "%s: specify whose reports are accepted with reporter (a user) or reporters (a "
                    "list), because any user who can log in can report a check",
                    place);
    }
    out->reporters = json_object_get(object, "reporter");
    return OK;
}

static enum error parse_context(const struct gate_document *document, size_t number,
                                struct wanted_context *out, struct reason *why)
{
    static const char *const allowed[] = {"name", "reporter", "reporters", "maxAge", NULL};
    const json_t *object = json_array_get(json_object_get(document->object, "contexts"), number);
    char place[300];
    enum error error;

    snprintf(place, sizeof place, "%s, context %zu", document->place, number + 1);
    error = document_check_members(object, place, allowed, NULL, why);
    if (error == OK) {
        error = document_string(object, place, "name", &out->name, why);
    }
    if (error != OK) {
        return error;
    }
    if (out->name == NULL || !status_context_is_valid(bytes_of_string(out->name))) {
        return fail(why, ERROR_INVALID, "%s: name must be letters, digits and \"._-/ \"", place);
    }
    error = parse_reporters(object, place, out, why);
    if (error == OK) {
        error = pipeline_duration(document->level, object, place, "maxAge", &out->max_age_ms, why);
    }
    return error == ERROR_NOT_FOUND ? OK : error;
}

static enum error parse(const struct gate_document *document, struct gate *gate, struct reason *why)
{
    struct status_settings *settings = gate->settings = memory_zero(sizeof *settings);
    const json_t *list = json_object_get(document->object, "contexts");
    enum error error = OK;

    if (!json_is_array(list) || json_array_size(list) == 0 ||
        json_array_size(list) > CONTEXTS_MAX) {
        return fail(why, ERROR_INVALID,
                    "%s: contexts must be a list of 1 to %d, such as "
                    "[{\"name\": \"e2e\", \"reporter\": \"ci\"}]",
                    document->place, CONTEXTS_MAX);
    }
    for (; settings->n < json_array_size(list) && error == OK; settings->n++) {
        error = parse_context(document, settings->n, &settings->contexts[settings->n], why);
    }
    return error;
}

/* The report that decides a context. */
struct report {
    bool is_found, is_fresh;
    struct status_record status;
};

/* True if an earlier document of the pipeline accepted the report when it was made. */
static bool was_trusted(const struct gate_input *input, const struct status_record *status)
{
    struct bytes pipeline = input->promotion->pipeline;
    struct policy_record then, now;

    return policy_find_for_result(input->txn, pipeline, &status->scope, status->time_ms, &then) ==
               OK &&
           (policy_find(input->txn, pipeline, &now) != OK ||
            !digest_equal(&now.revision, &then.revision)) &&
           reporters_count_gates(&then, input->promotion->to, status->context, status->reporter) >
               0;
}

/* Without logins, everyone reports as "anonymous", which has no account. */
static bool has_reporter(struct catalog_txn *txn, const struct status_record *status)
{
    return replays_below(txn, LEVEL_4) || bytes_equal_string(status->reporter, SUBJECT_ANONYMOUS) ||
           catalog_account_persists(txn, status->reporter, status->time_ms);
}

/* A report that is no success outlives the trust in its reporter. Otherwise the deletion of an
 * account, or its removal from the gate, would uncover an earlier success. */
static bool counts(const struct gate_input *input, const struct wanted_context *wanted,
                   const struct status_record *status)
{
    bool is_trusted = reporters_include(wanted->reporters, status->reporter);

    if (!bytes_equal_string(status->context, wanted->name) ||
        result_reach(input->txn, &status->scope, input->promotion->pipeline) == RESULT_FOREIGN) {
        return false;
    }
    if (status->state != STATUS_SUCCESS && !replays_below(input->txn, LEVEL_9)) {
        return is_trusted || was_trusted(input, status);
    }
    return is_trusted && has_reporter(input->txn, status);
}

/* A report that came into the pipeline with its repository replaces only the reports of its own
 * scope. Suppose that an image fails a check in the pipeline. Later, the image passes the same
 * check in sandbox/web, which is outside the pipeline. Someone then renames sandbox/web so that it
 * belongs to the pipeline. The success does not replace the failure, because the two have different
 * scopes. Otherwise, a rename could clear another team's failure. The gate still fails until a
 * success is reported in the pipeline. The same applies if sandbox/web was in another pipeline. */
static bool is_replaced(const struct gate_input *input, const struct digest *digest,
                        const struct wanted_context *wanted, const struct status_record *status)
{
    struct digest scope_id = result_scope_id(&status->scope);
    struct status_record later;

    STATUS_FOR_EACH (later, input->txn, digest) {
        if (later.time_ms > status->time_ms && counts(input, wanted, &later)) {
            struct digest id = result_scope_id(&later.scope);

            if (digest_equal(&id, &scope_id) ||
                result_reach(input->txn, &later.scope, input->promotion->pipeline) == RESULT_OWN) {
                return true;
            }
        }
    }
    return false;
}

/* If two reports both stand, the one that is not a success decides, or else the newer one. */
static bool outweighs(struct catalog_txn *txn, const struct status_record *a,
                      const struct status_record *b)
{
    if ((a->state == STATUS_SUCCESS) != (b->state == STATUS_SUCCESS) &&
        !replays_below(txn, LEVEL_9)) {
        return b->state == STATUS_SUCCESS;
    }
    return a->time_ms >= b->time_ms;
}

static struct report find_report(const struct gate_input *input, const struct digest *digest,
                                 const struct wanted_context *wanted)
{
    struct report report = {.is_found = false};
    uint64_t now_ms = input->now_ms;
    struct status_record status;

    STATUS_FOR_EACH (status, input->txn, digest) {
        if (!counts(input, wanted, &status) || is_replaced(input, digest, wanted, &status) ||
            (report.is_found && !outweighs(input->txn, &status, &report.status))) {
            continue;
        }
        report.is_found = true;
        report.is_fresh = (status.until_ms == 0 ||
                           now_ms < stamp_deadline(input->txn, status.time_ms, status.until_ms)) &&
                          (wanted->max_age_ms == 0 ||
                           stamp_age(input->txn, status.time_ms, now_ms) <= wanted->max_age_ms);
        report.status = status;
    }
    return report;
}

static_assert(GATE_CHECK_SIZE > STATUS_CONTEXT_MAX, "an outcome has room for the name of a check");

static void decide_context(const struct gate_input *input, const struct promotion_item *item,
                           const struct wanted_context *wanted, bool is_short,
                           struct gate_outcome *out)
{
    struct report report = find_report(input, &item->root, wanted);
    /* A report without a repository would count for all pipelines. */
    struct bytes repository = replays_below(input->txn, LEVEL_9) ? BYTES_NONE : item->source;
    const char *first = json_is_string(wanted->reporters)
                            ? json_string_value(wanted->reporters)
                            : json_string_value(json_array_get(wanted->reporters, 0));
    int width = gate_width(out, 64);
    char text[DIGEST_TEXT_MAX];

    digest_format(&item->root, text);
    if (report.is_found && report.is_fresh && report.status.state == STATUS_SUCCESS) {
        return;
    }
    snprintf(out->check, sizeof out->check, "%s", wanted->name);
    snprintf(out->next, sizeof out->next,
             "%.*s has to run: caisson status-check %.*s%s%.*s%s --context '%.*s' --state success",
             width, first, BYTES_ARG(repository), repository.size > 0 ? "@" : "",
             is_short ? 19 : (int)sizeof text, text, is_short ? "..." : "", width, wanted->name);
    if (report.is_found && report.is_fresh && report.status.state != STATUS_PENDING) {
        gate_refuse(out, GATE_FAIL, "STATUS_FAILED");
        snprintf(out->text, sizeof out->text, "check %.*s of %.19s said %s, by %.*s %.*s", width,
                 wanted->name, text, status_state_name(report.status.state),
                 BYTES_ARG(gate_quote(out, report.status.reporter, 64)),
                 BYTES_ARG(gate_quote(out, report.status.url, 128)));
        snprintf(out->next, sizeof out->next, "put right what the check found, and promote that");
        return;
    }
    gate_refuse(out, GATE_PENDING,
                !report.is_found  ? "STATUS_MISSING"
                : report.is_fresh ? "STATUS_PENDING"
                                  : "STATUS_OUTDATED");
    snprintf(out->text, sizeof out->text, "check %.*s of %.19s %s", width, wanted->name, text,
             !report.is_found  ? "was not reported yet"
             : report.is_fresh ? "is still running"
                               : "was reported too long ago");
}

/* A job that tests one platform may report its digest. That report is valid, since the image can be
 * promoted alone, but people would wait for ever without this hint. */
static void hint_at_part(const struct gate_input *input, const struct promotion_item *item,
                         const struct wanted_context *wanted, struct gate_outcome *out)
{
    size_t used = strlen(out->text);
    struct manifest_record index;
    char text[DIGEST_TEXT_MAX];
    struct reference ref;

    if (out->is_abridged || strcmp(out->code, "STATUS_MISSING") != 0 ||
        catalog_manifest(input->txn, item->source, &item->root, &index) != OK) {
        return;
    }
    REFERENCE_FOR_EACH (ref, &index) {
        if (ref.kind == REFERENCE_MANIFEST && find_report(input, &ref.digest, wanted).is_found) {
            digest_format(&ref.digest, text);
            snprintf(out->text + used, sizeof out->text - used,
                     "; the report about %.19s is about one image in it, not about the index",
                     text);
            return;
        }
    }
}

static void decide(const struct gate_input *input, struct gate_outcome *out)
{
    const struct status_settings *settings = input->gate->settings;
    bool is_short = !gate_has_new_texts(input->txn, input->promotion);
    size_t i, k;

    for (i = 0; i < input->promotion->n_items && out->result == GATE_PASS; i++) {
        for (k = 0; k < settings->n && out->result == GATE_PASS; k++) {
            decide_context(input, &input->promotion->items[i], &settings->contexts[k], is_short,
                           out);
            hint_at_part(input, &input->promotion->items[i], &settings->contexts[k], out);
        }
        gate_blame(out, input->promotion, i);
    }
    if (out->result == GATE_PASS) {
        snprintf(out->text, sizeof out->text, "%zu %s good", settings->n,
                 gate_words(input->txn, input->promotion, settings->n, "check is", "checks are"));
    }
}

static void list_steps(const struct gate_input *input, json_t *steps)
{
    const struct status_settings *settings = input->gate->settings;
    size_t i, k;

    for (i = 0; i < input->promotion->n_items; i++) {
        const struct promotion_item *item = &input->promotion->items[i];

        for (k = 0; k < settings->n; k++) {
            struct gate_outcome one = {.result = GATE_PASS};

            decide_context(input, item, &settings->contexts[k], false, &one);
            if (one.result != GATE_PASS) {
                json_array_append_new(steps, json_sprintf("%.*s: %s; %s", BYTES_ARG(item->source),
                                                          one.text, one.next));
            }
        }
    }
}

struct keeping {
    struct gate_input input;
    struct kept_check *checks; /* NULL until a gate asks for a check. */
    size_t n;
    bool is_cut;
};

static void keep_item(struct keeping *keeping, const struct status_settings *settings,
                      const struct digest *digest)
{
    if (keeping->checks == NULL) {
        keeping->checks = memory_alloc_array(KEPT_CHECKS_MAX, sizeof *keeping->checks);
    }
    for (size_t i = 0; i < settings->n && !keeping->is_cut; i++) {
        struct report report = find_report(&keeping->input, digest, &settings->contexts[i]);

        keeping->is_cut = report.is_found && keeping->n == KEPT_CHECKS_MAX;
        if (report.is_found && !keeping->is_cut) {
            keeping->checks[keeping->n++] = (struct kept_check){*digest, report.status};
        }
    }
}

static void keep_gate(struct keeping *keeping, const struct gate *gate)
{
    const struct promotion *promotion = keeping->input.promotion;

    for (size_t i = 0; i < gate->n_parts; i++) {
        keep_gate(keeping, &gate->parts[i]);
    }
    for (size_t i = 0; i < promotion->n_items && gate->kind == &gate_kind_status; i++) {
        if (scope_has_item(keeping->input.txn, gate, &promotion->items[i])) {
            keep_item(keeping, gate->settings, &promotion->items[i].root);
        }
    }
}

void status_keep_checks(struct catalog_txn *txn, const struct stage *stage,
                        const struct promotion *promotion, uint64_t now_ms)
{
    struct keeping keeping = {.input = {.txn = txn, .promotion = promotion, .now_ms = now_ms}};

    for (size_t i = 0; i < stage->n_gates && !replays_below(txn, LEVEL_9); i++) {
        if (gate_applies(stage, &stage->gates[i], promotion)) {
            keep_gate(&keeping, &stage->gates[i]);
        }
    }
    if (keeping.checks != NULL) {
        kept_checks_save(txn, promotion->id, keeping.checks, keeping.n, !keeping.is_cut);
    }
    free(keeping.checks);
}

static bool can_report(struct catalog_txn *txn, const json_t *reporters)
{
    struct bytes name = bytes_of(json_string_value(reporters), json_string_length(reporters));
    struct user_record user;

    for (size_t i = 0; i < json_array_size(reporters); i++) {
        if (can_report(txn, json_array_get(reporters, i))) {
            return true;
        }
    }
    return bytes_equal_string(name, SUBJECT_ANONYMOUS) ||
           (account_name_is_valid(name) && catalog_user(txn, name, &user) == OK &&
            !user.is_blocked);
}

static bool lacks_people(const struct gate *gate, const struct stage *,
                         struct account_search *accounts, struct reason *why)
{
    const struct status_settings *settings = gate->settings;

    for (size_t i = 0; i < settings->n; i++) {
        if (!can_report(accounts->txn, settings->contexts[i].reporters)) {
            snprintf(why->text, sizeof why->text, "no account exists that may report the check %s",
                     settings->contexts[i].name);
            return true;
        }
    }
    return false;
}

static const char *const members[] = {"contexts", NULL};

const struct gate_kind gate_kind_status = {.name = "status",
                                           .members = members,
                                           .parse = parse,
                                           .decide = decide,
                                           .list_steps = list_steps,
                                           .lacks_people = lacks_people};
