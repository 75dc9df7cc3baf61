#include "promotion/gates/status.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/text/document.h"
#include "promotion/gates/failures.h"
#include "promotion/gates/gate.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/gates/gate_kinds.h"
#include "promotion/gates/gates.h"
#include "promotion/gates/scope.h"
#include "promotion/policy/account_search.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/policy.h"
#include "promotion/policy/reporters.h"
#include "promotion/policy/repository_map.h"
#include "promotion/policy/stage_sources.h"
#include "promotion/record/image_walk.h"
#include "promotion/record/kept_checks.h"
#include "promotion/record/promotion.h"
#include "promotion/record/statuses.h"
#include "store/catalog/access/account_name.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/places.h"
#include "store/catalog/access/users.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/result_scope.h"
#include "store/catalog/content/rules.h"
#include "store/catalog/level.h"
#include "store/catalog/name.h"
#include "store/catalog/replay.h"
#include "store/catalog/stamps.h"

#include <stdio.h>
#include <stdlib.h>

/* "status": checks reported about the image's digest, by the reporters that the policy trusts. Of
 * several trusted reports for one context the newest counts: a later failure revokes an earlier
 * success. A success counts as long as the account that reported it exists.
 *
 * From LEVEL_12 on, an index also needs the newest report of each of its images, if there is one,
 * to be a success. And if several stages require a check, each takes only a success from its source
 * stage. */

constexpr int CONTEXTS_MAX = 16;
constexpr int PLATFORM_SIZE = 128;

struct wanted_context {
    const char *name;
    const json_t *reporters; /* List of names, or one name. */
    uint64_t max_age_ms;     /* 0: any. */
    bool is_per_stage;       /* Several stages require it, and "anyStage" is not set. */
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
                                struct gate *gate, struct wanted_context *out, struct reason *why)
{
    static const char *const allowed[] = {"name",   "reporter", "reporters",
                                          "maxAge", "anyStage", NULL};
    const json_t *object = json_array_get(json_object_get(document->object, "contexts"), number);
    bool takes_any_stage = false;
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
    if (error == OK && json_object_get(object, "anyStage") != NULL) {
        gate->level = LEVEL_12;
        error = document_bool(object, place, "anyStage", &takes_any_stage, why);
    }
    out->is_per_stage = !takes_any_stage &&
                        reporters_check_is_repeated(document->pipeline, bytes_of_string(out->name));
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
        error = parse_context(document, settings->n, gate, &settings->contexts[settings->n], why);
    }
    return error;
}

/* The report that decides a context. */
struct report {
    bool is_found, is_fresh;
    struct status_record status;
    struct digest digest;         /* What it is about, even if none was found. */
    char platform[PLATFORM_SIZE]; /* "linux/arm64" for an image in the promoted index. */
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
    return is_trusted && has_reporter(input->txn, status) &&
           !place_is_vacant(input->txn, input->promotion->pipeline, status->reporter);
}

static bool goes_by_stages(const struct gate_input *input, const struct wanted_context *wanted)
{
    return wanted->is_per_stage && input->stage->from != NULL &&
           catalog_level(input->txn) >= LEVEL_12;
}

/* The gate's source stage in which the report was made; NULL: none. It goes by the repository's
 * name at that time, since a rename into a stage tests nothing there. */
static const struct stage *source_of(const struct gate_input *input,
                                     const struct status_record *status)
{
    const struct stage *source;
    struct bytes unused;

    for (size_t i = 0; (source = stage_source_at(input->stage, i)) != NULL; i++) {
        if (repository_pattern_match(&source->repos, status->scope.repository, &unused)) {
            break;
        }
    }
    return source;
}

/* A report from a source stage yields only to a later one from there. Any other also yields to one
 * from its own stage, or else a job that runs again in dev would block prod for good. */
static bool yields_to(const struct gate_input *input, const struct status_record *status,
                      const struct status_record *later)
{
    const struct stage *source = source_of(input, status);
    struct bytes a = status->scope.repository, b = later->scope.repository;

    if (source != NULL || source_of(input, later) != NULL) {
        return source == NULL || source == source_of(input, later);
    }
    return a.size == 0 || b.size == 0 ? a.size == b.size : catalog_same_stage(input->txn, a, b);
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
        if (later.time_ms > status->time_ms && counts(input, wanted, &later) &&
            (!goes_by_stages(input, wanted) || yields_to(input, status, &later))) {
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
    struct report report = {.digest = *digest};
    uint64_t now_ms = input->now_ms;
    struct status_record status;

    STATUS_FOR_EACH (status, input->txn, digest) {
        bool is_success_elsewhere = status.state == STATUS_SUCCESS &&
                                    goes_by_stages(input, wanted) &&
                                    source_of(input, &status) == NULL;

        if (is_success_elsewhere || !counts(input, wanted, &status) ||
            is_replaced(input, digest, wanted, &status) ||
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

/* --- the images of an index ------------------------------------------------------------------- */

/* How much a report speaks against its image. An image in an index needs none of its own, but one
 * that is no success stays until it is replaced, however old it is. */
static enum gate_result objection_of(const struct report *report)
{
    if (!report->is_found || report->status.state == STATUS_SUCCESS) {
        return GATE_PASS;
    }
    return report->status.state == STATUS_PENDING ? GATE_PENDING : GATE_FAIL;
}

/* The reports that decide the contexts of a gate for one promoted image. */
struct reports {
    const struct gate_input *input;
    struct report list[CONTEXTS_MAX];
};

static void visit_part(void *data, const struct image_manifest *manifest)
{
    struct reports *reports = data;
    const struct status_settings *settings = reports->input->gate->settings;

    for (size_t i = 0; i < settings->n && !manifest->is_root; i++) {
        struct report report =
            find_report(reports->input, manifest->digest, &settings->contexts[i]);

        if (objection_of(&report) > objection_of(&reports->list[i])) {
            report.is_fresh = true;
            snprintf(report.platform, sizeof report.platform, "%s", manifest->platform);
            reports->list[i] = report;
        }
    }
}

static bool has_parts(struct catalog_txn *txn, const struct promotion_item *item)
{
    struct manifest_record root;
    struct reference ref;

    if (catalog_manifest(txn, item->source, &item->root, &root) != OK) {
        return false;
    }
    REFERENCE_FOR_EACH (ref, &root) {
        if (ref.kind == REFERENCE_MANIFEST) {
            return true;
        }
    }
    return false;
}

/* Returns false if not all images of an index could be looked at. */
static bool find_reports(const struct gate_input *input, const struct promotion_item *item,
                         struct reports *out)
{
    const struct status_settings *settings = input->gate->settings;

    out->input = input;
    for (size_t i = 0; i < settings->n; i++) {
        out->list[i] = find_report(input, &item->root, &settings->contexts[i]);
    }
    return catalog_level(input->txn) < LEVEL_12 || !has_parts(input->txn, item) ||
           image_walk_present(input->txn, item->source, &item->root, visit_part, out);
}

/* --- deciding --------------------------------------------------------------------------------- */

static_assert(GATE_CHECK_SIZE > STATUS_CONTEXT_MAX, "an outcome has room for the name of a check");

/* Append the repository in which a report counts. A report without one would count for all
 * pipelines. The source of a rollback is in the gate's own stage. */
static void name_repository(const struct gate_input *input, const struct promotion_item *item,
                            const struct wanted_context *wanted, const struct report *report,
                            struct buffer *out)
{
    if (goes_by_stages(input, wanted)) {
        const struct stage *source = report->is_found ? source_of(input, &report->status) : NULL;
        struct reason unused;

        source = source != NULL ? source : input->stage->from;
        if (repository_pattern_map(&input->stage->repos, &source->repos, item->target, out,
                                   &unused) == OK) {
            return;
        }
        buffer_clear(out);
    }
    buffer_append(out, replays_below(input->txn, LEVEL_9) ? BYTES_NONE : item->source);
}

static void ask_for_report(const struct gate_input *input, const struct promotion_item *item,
                           const struct wanted_context *wanted, const struct report *report,
                           struct gate_outcome *out)
{
    const char *first = json_is_string(wanted->reporters)
                            ? json_string_value(wanted->reporters)
                            : json_string_value(json_array_get(wanted->reporters, 0));
    struct buffer repository;

    if (place_is_vacant(input->txn, input->promotion->pipeline, bytes_of_string(first))) {
        gate_advise(out, MESSAGE(FIX_REINSTATE_REPORTER, first));
        return;
    }
    buffer_init(&repository, 2 * (size_t)NAME_MAX_SIZE);
    name_repository(input, item, wanted, report, &repository);
    gate_advise(out, MESSAGE(FIX_REPORT_CHECK, first, buffer_view(&repository), &report->digest,
                             wanted->name));
    buffer_release(&repository);
}

static void decide_context(const struct gate_input *input, const struct promotion_item *item,
                           const struct wanted_context *wanted, const struct report *report,
                           struct gate_outcome *out)
{
    const struct status_record *status = &report->status;
    const bool is_of_part = !digest_equal(&report->digest, &item->root);
    const struct message image =
        is_of_part ? MESSAGE(SAY_MANIFEST, GATE_IMAGE(item), &report->digest, report->platform, "")
                   : MESSAGE(SAY_CHECKED_IMAGE, GATE_IMAGE(item), &item->root);

    if (report->is_found && report->is_fresh && status->state == STATUS_SUCCESS) {
        return;
    }
    snprintf(out->check, sizeof out->check, "%s", wanted->name);
    ask_for_report(input, item, wanted, report, out);
    if (!report->is_found) {
        gate_refuse(out, GATE_PENDING, "STATUS_MISSING");
        gate_say(out, MESSAGE(SAY_CHECK_MISSING, wanted->name, image,
                              goes_by_stages(input, wanted) ? input->stage->from->name : NULL));
    } else if (!report->is_fresh || status->state == STATUS_PENDING) {
        gate_refuse(out, GATE_PENDING, report->is_fresh ? "STATUS_PENDING" : "STATUS_OUTDATED");
        gate_say(out, MESSAGE(report->is_fresh ? SAY_CHECK_RUNNING : SAY_CHECK_OUTDATED,
                              wanted->name, image));
    } else {
        gate_refuse(out, GATE_FAIL, "STATUS_FAILED");
        gate_say(out,
                 MESSAGE(SAY_CHECK_FAILED, wanted->name, image, status_state_name(status->state),
                         status->reporter, status->description, status->url));
        /* The command stays for a platform: nobody would guess that one for the index does not
         * help. */
        gate_advise(out, is_of_part ? MESSAGE(FIX_PLATFORM_FAILED, message_quote(out->next))
                                    : MESSAGE(FIX_CHECK_FAILED));
    }
}

/* A job that tests one platform may report its digest. That report is valid, since the image can be
 * promoted alone, but people would wait for ever without this hint. */
static void hint_at_part(const struct gate_input *input, const struct promotion_item *item,
                         const struct wanted_context *wanted, struct gate_outcome *out)
{
    struct manifest_record index;
    struct reference ref;

    if (replays_below(input->txn, LEVEL_7) || strcmp(out->code, "STATUS_MISSING") != 0 ||
        catalog_manifest(input->txn, item->source, &item->root, &index) != OK) {
        return;
    }
    REFERENCE_FOR_EACH (ref, &index) {
        if (ref.kind == REFERENCE_MANIFEST && find_report(input, &ref.digest, wanted).is_found) {
            gate_say_more(out, MESSAGE(SAY_CHECK_OF_PART, &ref.digest));
            return;
        }
    }
}

static void decide(const struct gate_input *input, struct gate_outcome *out)
{
    const struct status_settings *settings = input->gate->settings;
    struct reports reports;
    size_t i, k;

    for (i = 0; i < input->promotion->n_items && out->result == GATE_PASS; i++) {
        const struct promotion_item *item = &input->promotion->items[i];

        if (!find_reports(input, item, &reports)) {
            gate_fail_incomplete(out, item);
        }
        for (k = 0; k < settings->n && out->result == GATE_PASS; k++) {
            decide_context(input, item, &settings->contexts[k], &reports.list[k], out);
            hint_at_part(input, item, &settings->contexts[k], out);
        }
        gate_blame(out, input->promotion, i);
    }
    if (out->result == GATE_PASS) {
        gate_say(out, MESSAGE(SAY_CHECKS_PASSED, settings->n));
    }
}

static void list_failures(const struct gate_input *input, const struct failure_visitor *visitor)
{
    const struct status_settings *settings = input->gate->settings;
    const struct promotion_item *item = &input->promotion->items[0];
    struct reports reports;

    if (!find_reports(input, item, &reports)) {
        struct gate_outcome one = {};

        gate_fail_incomplete(&one, item);
        visitor->visit(visitor->data, &one);
        return;
    }
    for (size_t i = 0; i < settings->n; i++) {
        struct gate_outcome one = {.result = GATE_PASS, .code = ""};

        decide_context(input, item, &settings->contexts[i], &reports.list[i], &one);
        hint_at_part(input, item, &settings->contexts[i], &one);
        if (one.result != GATE_PASS) {
            visitor->visit(visitor->data, &one);
        }
    }
}

struct keeping {
    struct gate_input input;
    struct kept_check *checks; /* NULL until a gate asks for a check. */
    size_t n;
    bool is_cut;
};

/* If the report for a platform decided, it is kept as that of the index. */
static void keep_item(struct keeping *keeping, const struct gate *gate,
                      const struct promotion_item *item)
{
    const struct status_settings *settings = gate->settings;
    struct reports reports;

    keeping->input.gate = gate;
    (void)find_reports(&keeping->input, item, &reports);
    if (keeping->checks == NULL) {
        keeping->checks = memory_alloc_array(KEPT_CHECKS_MAX, sizeof *keeping->checks);
    }
    for (size_t i = 0; i < settings->n && !keeping->is_cut; i++) {
        const struct report report = reports.list[i];

        keeping->is_cut = report.is_found && keeping->n == KEPT_CHECKS_MAX;
        if (report.is_found && !keeping->is_cut) {
            keeping->checks[keeping->n++] = (struct kept_check){item->root, report.status};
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
            keep_item(keeping, gate, &promotion->items[i]);
        }
    }
}

void status_keep_checks(struct catalog_txn *txn, const struct stage *stage,
                        const struct promotion *promotion, uint64_t now_ms)
{
    struct keeping keeping = {
        .input = {.txn = txn, .stage = stage, .promotion = promotion, .now_ms = now_ms}};

    for (size_t i = 0; i < stage->n_gates && !replays_below(txn, LEVEL_9); i++) {
        if (gate_applies(txn, stage, &stage->gates[i], promotion)) {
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
                                           .judges_each_image = true,
                                           .parse = parse,
                                           .decide = decide,
                                           .list_failures = list_failures,
                                           .lacks_people = lacks_people};
